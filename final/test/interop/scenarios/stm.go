package main

import (
	"errors"
	"strconv"
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/client/v3/concurrency"
)

// stm uses software transactional memory to transfer money between three accounts from many goroutines.
// The final balances do not depend on the order of the transfers, so they can be part of the transcript.
func stm(s *env) {
	for _, account := range []string{"x", "y", "z"} {
		s.put(account, "100")
	}

	s.transfers("serializable snapshot", concurrency.SerializableSnapshot)
	s.transfers("serializable", concurrency.Serializable)
	s.transfers("repeatable reads", concurrency.RepeatableReads)

	total := 0
	for _, account := range []string{"x", "y", "z"} {
		r, err := s.client.Get(s.ctx, s.key(account))
		s.must(err)
		balance, err := strconv.Atoi(string(r.Kvs[0].Value))
		s.must(err)
		total += balance
		s.record("%s has %d after %d changes", account, balance, r.Kvs[0].Version)
	}
	s.record("together %d", total)

	r, err := concurrency.NewSTM(s.client, func(concurrency.STM) error { return errors.New("no money") })
	s.record("aborted: %s, no answer %t", outcome(err), r == nil)

	_, err = concurrency.NewSTM(s.client, func(m concurrency.STM) error {
		m.Del(s.key("x"))
		m.Put(s.key("new"), "seen inside: "+m.Get(s.key("y")))
		return nil
	})
	s.record("delete and create: %s", outcome(err))
	s.get("created", "new")
	s.get("deleted", "x")
}

// transfers runs eight goroutines that make three transfers each at the given isolation level, and
// adds the number of failed transfers to the transcript.
func (s *env) transfers(label string, level concurrency.Isolation) {
	accounts := []string{s.key("x"), s.key("y"), s.key("z")}
	var failed atomic.Int64
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for n := range 3 {
				from := accounts[n]
				to := accounts[(n+1+i%2)%3]
				if err := s.transfer(level, from, to, i+1); err != nil {
					failed.Add(1)
				}
			}
		})
	}
	wg.Wait()
	s.record("%s: %d of 24 transfers failed", label, failed.Load())
}

// transfer moves an amount from one account to another in a single software transaction.
func (s *env) transfer(level concurrency.Isolation, from, to string, amount int) error {
	apply := func(m concurrency.STM) error {
		for account, change := range map[string]int{from: -amount, to: amount} {
			balance, err := strconv.Atoi(m.Get(account))
			if err != nil {
				return err
			}
			m.Put(account, strconv.Itoa(balance+change))
		}
		return nil
	}
	_, err := concurrency.NewSTM(s.client, apply,
		concurrency.WithIsolation(level), concurrency.WithPrefetch(from), concurrency.WithAbortContext(s.ctx))
	return err
}
