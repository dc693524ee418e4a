package demo

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch07-server/statemachine"
)

var (
	ctx   = context.Background()
	quiet = slog.New(slog.DiscardHandler)
)

// A member is a server that a demo can start, stop and pause. It either runs alone, under the name
// m1, or belongs to a [group].
type member struct {
	*etcdserver.EtcdServer
	cluster *servertest.Cluster
	cfg     etcdserver.ServerConfig // the configuration for the next start
	pause   atomic.Pointer[pause]
	log     logBuffer // filled only if the member belongs to a group
}

// A pause blocks one goroutine at a given step of a request. The goroutine closes the reached channel
// when it gets there, and continues when the demo closes the resume channel.
type pause struct {
	at              hop.Step
	reached, resume chan struct{}
}

// withMember wraps a demo function so that it receives a member that has an empty data directory and
// has not been started.
func withMember(play func(lang.Story, *member) error) func(lang.Story) error {
	return withDir(func(story lang.Story, dir string) error {
		m := &member{cluster: servertest.New()}
		m.cfg = m.cluster.Config(dir, "m1", "m1")
		m.cfg.InitialClusterToken = "scene"
		m.cfg.ClientURLs = nil
		m.cfg.Hop = m.hop

		// Make sure that neither an election timeout nor a periodic commit happens during the demo.
		m.cfg.TickMs = 10
		m.cfg.ElectionTicks = 6000
		m.cfg.BackendBatchInterval = time.Hour

		defer m.stop()
		return play(story, m)
	})
}

// start starts the member, or restarts it if it is running, and waits until it is ready.
func (m *member) start() (err error) {
	m.stop()
	m.EtcdServer, err = m.cluster.Start(m.cfg)
	if err != nil {
		return err
	}
	return m.awaitReady()
}

// open creates the server without starting it, so that a demo can inspect the server between
// NewServer and Start.
func (m *member) open() (err error) {
	m.stop()
	m.EtcdServer, err = etcdserver.NewServer(m.cfg)
	return err
}

// awaitReady waits until the member has published its name and client URLs, knows the cluster
// version, and has applied all committed entries.
func (m *member) awaitReady() error {
	select {
	case <-m.ReadyNotify():
	case <-m.StoppingNotify():
		return m.Err()
	}
	for m.ClusterVersion() == nil || m.AppliedIndex() < m.CommittedIndex() {
		time.Sleep(time.Millisecond)
	}
	return nil
}

func (m *member) stop() {
	m.cluster.Close()
	if m.EtcdServer != nil {
		m.Stop()
	}
}

// pauseAt pauses the next goroutine that reaches the given step.
func (m *member) pauseAt(step hop.Step) *pause {
	p := &pause{at: step, reached: make(chan struct{}), resume: make(chan struct{})}
	m.pause.Store(p)
	return p
}

func (m *member) hop(step hop.Step, _ hop.IDs) {
	if p := m.pause.Load(); p != nil && p.at == step && m.pause.CompareAndSwap(p, nil) {
		close(p.reached)
		<-p.resume
	}
}

func (m *member) put(key, value string) error {
	_, err := m.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: []byte(value)})
	return err
}

// These constants are the possible arguments of [member.get].
const (
	linearizable = false
	serializable = true
)

// get reads the key "k" and describes the result for printing. If mayBeOld is true, the read is
// serializable rather than linearizable.
func (m *member) get(mayBeOld bool) string {
	r, err := m.Range(ctx, &pb.RangeRequest{Key: []byte("k"), Serializable: mayBeOld})
	switch {
	case errors.Is(err, etcdserver.ErrLeaderChanged): // retry, as a client would
		return m.get(mayBeOld)
	case err != nil:
		return err.Error()
	}

	kvs := play.Get(r.Proto()).Kvs
	if len(kvs) == 0 {
		return "not found"
	}
	return fmt.Sprintf("%s (version %d)", kvs[0].Value, kvs[0].Version)
}

// A machine is a state machine without Raft. The demo itself decides which entries are committed.
type machine struct {
	*statemachine.Machine
	film *film // the tell method adds one frame per entry
}

// withMachine wraps a demo function so that it receives an empty state machine.
func withMachine(play func(lang.Story, machine) error) func(lang.Story) error {
	return withDir(func(story lang.Story, dir string) error {
		cfg := statemachine.Config{
			Logger:     quiet,
			Manual:     true,
			BcryptCost: auth.MinBcryptCost,
			Database:   backend.Config{Path: filepath.Join(dir, "db"), UnsafeNoFsync: true, Logger: quiet},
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
		return play(story, machine{Machine: m})
	})
}

// commit calls encode to get a request, and applies that request as the next log entry.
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
