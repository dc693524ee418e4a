package concurrency_test

import (
	"errors"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3/concurrency"
)

// TestTransfersKeepTheSum moves money between accounts from many goroutines. No money may be lost at any
// isolation level that detects changes to the keys that were read.
func TestTransfersKeepTheSum(t *testing.T) {
	s := newServer(t)
	c := s.client()
	accounts := []string{"x", "y", "z"}
	for _, a := range accounts {
		_, err := c.Put(soon(t), a, "100")
		require.NoError(t, err)
	}
	levels := []concurrency.Isolation{
		concurrency.SerializableSnapshot, concurrency.Serializable, concurrency.RepeatableReads,
	}
	for _, level := range levels {
		var all sync.WaitGroup
		for i := range 8 {
			all.Go(func() {
				from, to := accounts[i%3], accounts[(i+1)%3]
				_, err := concurrency.NewSTM(c, func(m concurrency.STM) error {
					m.Put(from, strconv.Itoa(balance(m, from)-i))
					m.Put(to, strconv.Itoa(balance(m, to)+i))
					return nil
				}, concurrency.WithIsolation(level), concurrency.WithPrefetch(from),
					concurrency.WithAbortContext(soon(t)))
				require.NoError(t, err)
			})
		}
		all.Wait()
	}
	_, err := concurrency.NewSTM(c, func(m concurrency.STM) error {
		require.Equal(t, 300, balance(m, "x")+balance(m, "y")+balance(m, "z"))
		return nil
	})
	require.NoError(t, err)
	// If the function returns an error, NewSTM gives up and returns that error.
	noMoney := errors.New("no money")
	r, err := concurrency.NewSTM(c, func(concurrency.STM) error { return noMoney })
	require.Nil(t, r)
	require.Equal(t, noMoney, err)
}

func balance(m concurrency.STM, account string) int {
	n, _ := strconv.Atoi(m.Get(account))
	return n
}

// A transaction may have at most 128 comparisons. ReadCommitted does not compare the keys that it has read, so
// it can read 200 of them.
func TestReadCommittedMayReadMoreKeysThanFitInATransaction(t *testing.T) {
	_, err := concurrency.NewSTM(newServer(t).client(), func(m concurrency.STM) error {
		for i := range 200 {
			m.Get(strconv.Itoa(i))
		}
		return nil
	}, concurrency.WithIsolation(concurrency.ReadCommitted))
	require.NoError(t, err)
}

// A transaction is retried if another client changes a key that its isolation level checks. ReadCommitted checks no
// keys. The other levels check the keys that were read, and SerializableSnapshot also checks those that are
// written.
//
// The test tries three cases. The other client changes a key that the transaction has read, a key that it only
// writes, or a key that it is about to read.
func TestIsolation(t *testing.T) {
	s := newServer(t)
	c := s.client()
	put := func(key, value string) {
		_, err := c.Put(soon(t), key, value)
		require.NoError(t, err)
	}
	for name, row := range map[string]struct {
		level                  concurrency.Isolation
		read, written, between int    // the number of attempts in each of the three cases below
		seen                   string // what the first attempt reads from b in the third case
	}{
		"serializable snapshot": {concurrency.SerializableSnapshot, 2, 2, 2, "old"},
		"serializable":          {concurrency.Serializable, 2, 1, 2, "old"},
		"repeatable reads":      {concurrency.RepeatableReads, 2, 1, 1, "new"},
		"read committed":        {concurrency.ReadCommitted, 1, 1, 1, "new"},
	} {
		attempts := func(apply func(m concurrency.STM, attempt int)) (n int) {
			put("a", "old")
			put("b", "old")
			_, err := concurrency.NewSTM(c, func(m concurrency.STM) error {
				n++
				apply(m, n)
				return nil
			}, concurrency.WithIsolation(row.level))
			require.NoError(t, err)
			return n
		}
		require.Equal(t, row.read, attempts(func(m concurrency.STM, attempt int) {
			m.Put("c", m.Get("a"))
			if attempt == 1 {
				put("a", "new")
			}
		}), "%s: others change what was read", name)
		require.Equal(t, row.written, attempts(func(m concurrency.STM, attempt int) {
			m.Put("b", m.Get("a"))
			if attempt == 1 {
				put("b", "new")
			}
		}), "%s: others change what is written", name)

		// The two serializable levels read every key at the revision of their first read. They therefore see the
		// old value of b, and have to retry.
		seen := ""
		require.Equal(t, row.between, attempts(func(m concurrency.STM, attempt int) {
			m.Get("a")
			if attempt == 1 {
				put("b", "new")
				seen = m.Get("b")
			}
			m.Put("c", m.Get("b"))
		}), "%s: others change what is read next", name)
		require.Equal(t, row.seen, seen, "%s: what the second read sees", name)
	}
}

func TestPrefetchedKeysNeedNoRequestsOfTheirOwn(t *testing.T) {
	s := newServer(t)
	_, err := concurrency.NewSTM(s.client(), func(stm concurrency.STM) error {
		stm.Put("all", stm.Get("a")+stm.Get("b")+stm.Get("c"))
		return nil
	}, concurrency.WithPrefetch("a", "b", "c"))
	require.NoError(t, err)
	require.EqualValues(t, 2, s.requests.Load(), "one request to fetch, and one to commit")
}
