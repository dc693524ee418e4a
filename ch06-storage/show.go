package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"insideetcd/ch06-storage/demostore"
	"insideetcd/ch06-storage/mvcc"
)

var large = strings.Repeat("x", 512<<10)

// storage adds the output of the demonstration to a member's storage.
type storage struct{ *demostore.Storage }

// read returns and prints a value.
func (s *storage) read(key string, rev int64) string {
	value := s.Value(key, rev)
	if rev > 0 {
		story.Show("%s at %d: %q", key, rev, value)
	}
	return value
}

func (s *storage) hash() uint32 {
	sum, _, _, err := s.HashByRev(0)
	must(err)
	return sum
}

func (s *storage) showRecords() {
	s.Records(func(rev mvcc.Revision, k, v []byte) { story.Show("  %-5v %x → %x", rev, k, v) })
}

// await waits until the goroutines have done something.
func (s *storage) await(done func() bool) {
	for deadline := time.Now().Add(5 * time.Second); !done(); time.Sleep(time.Millisecond) {
		check(time.Now().Before(deadline), "the watcher catches up")
	}
}

// forward sends a client one event after the other, like the goroutine of its stream.
func forward(stream mvcc.WatchStream, events chan<- mvcc.Event) {
	for range stream.Chan() {
		for _, response := range stream.Take() {
			for _, event := range response.Events {
				events <- event
			}
		}
	}
}

func asJSON(v any) string {
	b, err := json.Marshal(v)
	must(err)
	return string(b)
}

func must(err error) { check(err == nil, fmt.Sprintf("no error: %v", err)) }

// check ends the program with status 2 if rule is broken; main still removes the files.
func check(holds bool, rule string) {
	if !holds {
		panic("does not hold: " + rule)
	}
}
