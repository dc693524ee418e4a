package main

import (
	"context"
	"fmt"

	client "go.etcd.io/etcd/client/v2"
)

func watch(s *env) {
	single := s.keys.Watcher("/watch/k", &client.WatcherOptions{AfterIndex: s.base})
	all := s.keys.Watcher("/watch", &client.WatcherOptions{AfterIndex: s.base, Recursive: true})

	must(s.keys.Set(s.ctx, "/watch/k", "1", nil))
	must(s.keys.Create(s.ctx, "/watch/other/deep", "2"))
	must(s.keys.Update(s.ctx, "/watch/k", "3"))
	must(s.keys.Set(s.ctx, "/watch/k", "4", &client.SetOptions{PrevValue: "3"}))
	must(s.keys.Delete(s.ctx, "/watch/k", &client.DeleteOptions{PrevValue: "4"}))
	must(s.keys.Delete(s.ctx, "/watch/other", &client.DeleteOptions{Recursive: true}))

	for range 4 {
		s.next("one key", single)
	}
	for range 6 {
		s.next("all keys", all)
	}

	s.watchFromNow()
}

// watchFromNow tests a watcher that has no starting index. Such a watcher sees only changes made after
// its request has reached the server. The client cannot tell when the request arrives, so watchFromNow
// writes the key repeatedly until the watcher receives an event.
func (s *env) watchFromNow() {
	w := s.keys.Watcher("/watch/present", nil)
	ctx, cancel := context.WithCancel(s.ctx)
	written := make(chan error)
	go func() {
		var err error
		for err == nil && ctx.Err() == nil {
			// Do not use ctx here. A canceled write could still take effect during the next scenario.
			_, err = s.keys.Set(s.ctx, "/watch/present", "v", nil)
		}
		written <- err
	}()

	r, err := w.Next(s.ctx)
	cancel()
	<-written
	fmt.Println("watch from now:", must(r, err).Action, r.Node.Key)
}

func (s *env) next(what string, w client.Watcher) {
	r, err := w.Next(s.ctx)
	if err == nil {
		r.Index = s.base // the server's index at the time of the request depends on timing
	}
	s.show(what, r, err)
}

// outdated makes more changes than the server's event history can hold, so that a watcher falls behind
// and gets an error. The scenario then recovers as a real program would, by reading the key again and
// watching from the index that the read returned.
func outdated(s *env) {
	must(s.keys.Set(s.ctx, "/outdated/k", "old", nil))
	w := s.keys.Watcher("/outdated/k", &client.WatcherOptions{AfterIndex: s.base})
	for i := range 1100 {
		must(s.keys.Set(s.ctx, "/outdated/other", fmt.Sprint(i), nil))
	}

	_, err := w.Next(s.ctx)
	refusal, ok := err.(client.Error)
	fmt.Println("401:", ok && refusal.Code == client.ErrorCodeEventIndexCleared, refusal.Message, refusal.Index-s.base)

	state := must(s.keys.Get(s.ctx, "/outdated/k", nil))
	w = s.keys.Watcher("/outdated/k", &client.WatcherOptions{AfterIndex: state.Index})
	must(s.keys.Set(s.ctx, "/outdated/k", "new", nil))
	s.next("after recovering", w)
}
