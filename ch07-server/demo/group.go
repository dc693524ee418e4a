package demo

import (
	"bytes"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/etcdserver/servertest"
)

// A group is a cluster whose members are named m1, m2 and so on. Its election timeout is one second.
type group struct {
	*servertest.Cluster
	dir   string
	names []string
	m     map[string]*member
}

// withGroup wraps a demo function so that it receives a cluster of n members, none of which has been
// started.
func withGroup(n int, run func(lang.Story, *group) error) func(lang.Story) error {
	return withDir(func(story lang.Story, dir string) error {
		g := &group{Cluster: servertest.New(), dir: dir, m: map[string]*member{}}
		defer g.Close()
		for i := range n {
			g.names = append(g.names, fmt.Sprint("m", i+1))
		}
		for _, name := range g.names {
			g.configure(name, g.names)
		}
		return run(story, g)
	})
}

func (g *group) configure(name string, all []string) *member {
	m := &member{cfg: g.Config(filepath.Join(g.dir, name), name, all...)}
	m.cfg.TickMs = 20
	m.cfg.ElectionTicks = 50
	m.cfg.InitialElectionTickAdvance = true
	m.cfg.StrictReconfigCheck = true
	m.cfg.Hop = m.hop
	m.cfg.Logger = slog.New(slog.NewTextHandler(&m.log, nil))
	g.m[name] = m
	return m
}

// run starts the named members, waits until they are ready, and makes m1 the leader.
func (g *group) run(names ...string) {
	for _, name := range names {
		s, err := g.Start(g.m[name].cfg)
		play.Must(err)
		g.m[name].EtcdServer = s
	}
	for _, name := range names {
		play.Must(g.m[name].awaitReady())
	}

	m1 := g.m["m1"]
	until("m1 leads", func() bool {
		for _, m := range g.m {
			if m.EtcdServer != nil && m != m1 && m.ID() == m1.Leader() {
				_ = m.MoveLeader(ctx, m1.ID()) // a failed transfer is retried on the next poll
			}
		}
		return m1.Leader() == m1.ID()
	})
}

// until waits for a condition to become true, by polling it. If that takes more than 20 seconds, the
// demo fails with the given message.
func until(what string, holds func() bool) {
	deadline := time.Now().Add(20 * time.Second)
	for !holds() {
		play.Check(time.Now().Before(deadline), what)
		time.Sleep(5 * time.Millisecond)
	}
}

// A logBuffer collects a member's log output. It is safe for concurrent use.
type logBuffer struct {
	mu    sync.Mutex
	lines []byte
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lines = append(b.lines, p...)
	return len(p), nil
}

func (b *logBuffer) count(text string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes.Count(b.lines, []byte(text))
}
