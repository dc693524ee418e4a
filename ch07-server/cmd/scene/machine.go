package main

import (
	"path/filepath"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/statemachine"
)

// machine is the state machine of a member without raft: the scene decides what is committed.
type machine struct{ *statemachine.Machine }

// withMachine gives a scene an empty state machine.
func withMachine(play func(lang.Story, machine) error) func(lang.Story) error {
	return withDir(func(story lang.Story, dir string) error {
		cfg := statemachine.Config{
			Logger: quiet, Manual: true, BcryptCost: auth.MinBcryptCost,
			Database: backend.Config{Path: filepath.Join(dir, "db"), UnsafeNoFsync: true, Logger: quiet},
		}
		db, err := cfg.OpenDatabase()
		if err != nil {
			return err
		}
		m, err := statemachine.Open(cfg, db, nil)
		if err != nil {
			return err
		}
		defer m.Close()
		return play(story, machine{m})
	})
}

// commit encodes a request and applies it as the next entry.
func (m machine) commit(encode func() ([]byte, error)) apply.Result {
	data, err := encode()
	if err != nil {
		return apply.Result{Err: err}
	}
	out, err := m.Apply(&raftpb.Entry{Term: 1, Index: m.Applied().Index + 1, Data: data})
	if err != nil {
		return apply.Result{Err: err}
	}
	return out.Result
}
