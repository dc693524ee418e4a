package main

import (
	"fmt"
	"sync"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/memnet"
)

// world is the network of a scene with its members, and the events that were not printed yet.
type world struct {
	lang.Story
	net     *memnet.Network
	members []*member

	mu     sync.Mutex
	events []string
}

// inWorld gives a scene a world of its own.
func inWorld(play func(*world)) func(lang.Story) error {
	return func(story lang.Story) error {
		w := &world{Story: story, net: memnet.New()}
		play(w)
		for _, m := range w.members {
			m.stop()
		}
		return nil
	}
}

// note records an event. It may be called from any goroutine.
func (w *world) note(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, fmt.Sprintf(format, args...))
}

// settle lets all goroutines run until they wait, and prints the events. No time passes.
func (w *world) settle() {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.events {
		w.Show("%s", e)
	}
	w.events = nil
}

// pass lets time pass, and prints the events.
func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	w.settle()
}

// connect makes two members peers of each other, and waits for their streams.
func (w *world) connect(a, b *member) {
	a.addPeer(b)
	b.addPeer(a)
	w.pass(150 * time.Millisecond) // b has refused the first attempt of a; the second comes after 100 ms
}

// must is for errors that mean a mistake in the scene.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
