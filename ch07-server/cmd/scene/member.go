package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/memnet"
	"insideetcd/ch07-server/etcdserver"
)

var (
	ctx   = context.Background()
	quiet = slog.New(slog.DiscardHandler)
)

// member is m1, the only running member of a cluster. Its goroutines can be paused.
type member struct {
	*etcdserver.EtcdServer
	cfg   etcdserver.ServerConfig // for the next open
	pause atomic.Pointer[pause]
}

// pause holds one goroutine at a step of a request, until the scene closes resume.
type pause struct {
	at              hop.Step
	reached, resume chan struct{}
}

// withMember gives a scene a member that is not opened yet, with an empty data directory.
func withMember(play func(lang.Story, *member) error) func(lang.Story) error {
	return withDir(func(story lang.Story, dir string) error {
		m := &member{}
		m.cfg = etcdserver.ServerConfig{
			Name: "m1", DataDir: dir, NewCluster: true, InitialClusterToken: "scene",
			PeerURLs: peerURLs("m1"), InitialPeerURLsMap: map[string][]string{"m1": peerURLs("m1")},
			PeerDial: memnet.New().Host("m1").DialContext,
			// No election timeout and no timed commit falls into a scene.
			TickMs: 10, ElectionTicks: 6000, BackendBatchInterval: time.Hour,
			UnsafeNoFsync: true, Logger: quiet, Hop: m.hop,
		}
		defer m.stop()
		return play(story, m)
	})
}

func peerURLs(host string) []string { return []string{"http://" + host + ":2380"} }

// open reads the data directory. A server that still uses it is stopped first.
func (m *member) open() (err error) {
	m.stop()
	m.EtcdServer, err = etcdserver.NewServer(m.cfg)
	return err
}

// run starts the opened server, and returns when it has applied the entries that it proposes itself.
func (m *member) run() error {
	m.Start()
	select {
	case <-m.Ready():
	case <-m.StoppingNotify():
		return m.Err()
	}
	for m.ClusterVersion() == nil || m.AppliedIndex() < m.CommittedIndex() {
		time.Sleep(time.Millisecond)
	}
	return nil
}

func (m *member) openAndRun() error {
	if err := m.open(); err != nil {
		return err
	}
	return m.run()
}

func (m *member) stop() {
	if m.EtcdServer != nil {
		m.Stop()
	}
}

// pauseAt pauses the next goroutine that comes to a step.
func (m *member) pauseAt(step hop.Step) *pause {
	p := &pause{step, make(chan struct{}), make(chan struct{})}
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

// The kinds of reads, for get.
const linearizable, serializable = false, true

// get reads the key k.
func (m *member) get(mayBeOld bool) string {
	r, err := m.Range(ctx, &pb.RangeRequest{Key: []byte("k"), Serializable: mayBeOld})
	switch {
	case errors.Is(err, etcdserver.ErrLeaderChanged): // a client tries again
		return m.get(mayBeOld)
	case err != nil:
		return err.Error()
	case len(r.Kvs) == 0:
		return "not found"
	}
	return fmt.Sprintf("%s (version %d)", r.Kvs[0].Value(), r.Kvs[0].Version())
}
