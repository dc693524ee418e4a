package main

import (
	"fmt"

	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"
)

func recipes(s *env) {
	queue := recipe.NewQueue(s.client, s.key("queue"))
	for _, v := range []string{"1", "2", "3"} {
		s.must(queue.Enqueue(v))
	}
	for range 3 {
		v, err := queue.Dequeue()
		s.record("queue: %s %s", v, outcome(err))
	}

	waiting := async(func() error {
		v, err := queue.Dequeue()
		if err == nil && v != "late" {
			return fmt.Errorf("dequeued %q, want \"late\"", v)
		}
		return err
	})
	s.must(queue.Enqueue("late"))
	got, _ := next(s, waiting)
	s.record("one that waited: %s", outcome(got))

	priority := recipe.NewPriorityQueue(s.client, s.key("priority"))
	s.must(priority.Enqueue("later", 5))
	s.must(priority.Enqueue("first", 1))
	s.must(priority.Enqueue("later still", 5))
	for range 3 {
		v, err := priority.Dequeue()
		s.record("priority: %s %s", v, outcome(err))
	}

	barriers(s)
	readersAndWriters(s)
}

func barriers(s *env) {
	barrier := recipe.NewBarrier(s.client, s.key("barrier"))
	s.record("hold: %s", outcome(barrier.Hold()))
	s.record("hold again: %s", outcome(barrier.Hold()))
	passed := async(recipe.NewBarrier(s.newClient(), s.key("barrier")).Wait)
	s.record("release: %s", outcome(barrier.Release()))
	got, _ := next(s, passed)
	s.record("passed: %s", outcome(got))

	one := recipe.NewDoubleBarrier(s.session(s.client, shortTTL), s.key("double"), 2)
	two := recipe.NewDoubleBarrier(s.session(s.newClient(), shortTTL), s.key("double"), 2)
	first := async(one.Enter)
	s.record("two enters: %s", outcome(two.Enter()))
	got, _ = next(s, first)
	s.record("one has entered: %s", outcome(got))
	first = async(one.Leave)
	s.record("two leaves: %s", outcome(two.Leave()))
	got, _ = next(s, first)
	s.record("one has left: %s", outcome(got))
}

func readersAndWriters(s *env) {
	reader := recipe.NewRWMutex(s.session(s.client, shortTTL), s.key("rw"))
	other := recipe.NewRWMutex(s.session(s.newClient(), shortTTL), s.key("rw"))
	writer := recipe.NewRWMutex(s.session(s.newClient(), shortTTL), s.key("rw"))
	s.record("read: %s", outcome(reader.RLock()))
	s.record("read too: %s", outcome(other.RLock()))
	writes := async(writer.Lock)
	s.waitFor(3, "rw/")
	s.record("readers unlock: %s, %s", outcome(reader.RUnlock()), outcome(other.RUnlock()))
	got, _ := next(s, writes)
	s.record("write: %s", outcome(got))
	s.record("writer unlocks: %s", outcome(writer.Unlock()))
}
