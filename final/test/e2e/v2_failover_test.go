package e2e

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv2"
)

const (
	v2Writers = 4
	v2Ahead   = 300 // how many sets the watcher may fall behind; members keep the last 1000 events
)

// TestV2Failover kills each member of three once, while v2 clients write through all of them and
// one watcher receives the events.
//
//	F1  the watcher reports each event once, in order
//	F2  every set that was answered is reported, at its index
//	F3  a set whose answer was lost is reported once or never
//
// The test calls the watcher's Next again after every error, as a program would.
func TestV2Failover(t *testing.T) {
	// The cluster has either three members of ours (o) or three of Debian's (d).
	for _, makes := range []string{"ooo", "ddd"} {
		t.Run(makes, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, makes, "--enable-v2")
			traffic := startV2Traffic(c)
			for _, m := range c.Members() {
				traffic.await(40) // Wait until 40 more sets have succeeded.
				m.Kill()
				traffic.await(40)
				require.NoError(t, m.Start())
				c.healthy()
			}
			traffic.stop()
			traffic.check()
		})
	}
}

// v2Traffic records what the writers set, and which events the watcher received. Every value is
// written once.
type v2Traffic struct {
	t        *testing.T
	ctx      context.Context // canceled to stop the writers
	stop     func()          // stops the writers, and then the watcher once it has seen their last set
	slots    chan struct{}   // has an element for each set that the watcher has not received yet
	answered chan struct{}

	mu          sync.Mutex
	sets        map[string]uint64 // value → index
	lost        map[string]bool   // values whose answer was lost
	events      []*clientv2.Response
	interrupted int // calls of Next that failed
}

func startV2Traffic(c *testCluster) *v2Traffic {
	ctx, cancel := context.WithCancel(c.t.Context())
	v := &v2Traffic{t: c.t, ctx: ctx, slots: make(chan struct{}, v2Ahead), answered: make(chan struct{}),
		sets: map[string]uint64{}, lost: map[string]bool{}}
	begin, err := v2Keys(c).Set(ctx, "/begin", "", nil)
	require.NoError(c.t, err)
	var writers, watcher sync.WaitGroup
	for i := range v2Writers {
		keys := v2Keys(c)
		writers.Go(func() { v.write(keys, i) })
	}
	watched := v2Keys(c)
	watcher.Go(func() {
		v.watch(watched.Watcher("/sets", &clientv2.WatcherOptions{AfterIndex: begin.Index, Recursive: true}))
	})
	v.stop = func() {
		cancel()
		writers.Wait()
		_, err := v2Keys(c).Set(c.t.Context(), "/sets/end", "end", nil)
		require.NoError(c.t, err)
		watcher.Wait()
	}
	return v
}

func v2Keys(c *testCluster) clientv2.KeysAPI {
	var endpoints []string
	for _, m := range c.Members() {
		endpoints = append(endpoints, m.ClientURL)
	}
	client, err := clientv2.New(clientv2.Config{Endpoints: endpoints})
	require.NoError(c.t, err)
	return clientv2.NewKeysAPI(client)
}

func (v *v2Traffic) write(keys clientv2.KeysAPI, writer int) {
	for i := 0; ; i++ {
		select {
		case v.slots <- struct{}{}:
		case <-v.ctx.Done():
			return
		}
		value := fmt.Sprintf("%d of writer %d", i, writer)
		r, err := keys.Set(v.t.Context(), fmt.Sprintf("/sets/%d", writer), value, nil)
		v.mu.Lock()
		if err == nil {
			v.sets[value] = r.Node.ModifiedIndex
		} else if clientv2.MayHaveTakenEffect(err) {
			v.lost[value] = true
		}
		v.mu.Unlock()
		if err != nil {
			v.freeSlot() // there may be no event for it
			continue
		}
		select {
		case v.answered <- struct{}{}:
		default:
		}
	}
}

func (v *v2Traffic) freeSlot() {
	select {
	case <-v.slots:
	default:
	}
}

func (v *v2Traffic) watch(w clientv2.Watcher) {
	for v.t.Context().Err() == nil {
		r, err := w.Next(v.t.Context())
		v.mu.Lock()
		if err != nil {
			v.interrupted++
		} else {
			v.events = append(v.events, r)
		}
		v.mu.Unlock()
		if clientv2.IsEventIndexCleared(err) || err == nil && r.Node.Value == "end" {
			return
		}
		v.freeSlot()
	}
}

// await waits until the given number of further sets has succeeded.
func (v *v2Traffic) await(answers int) {
	v.t.Helper()
	limit := time.After(clusterTimeout)
	for range answers {
		select {
		case <-v.answered:
		case <-limit:
			v.t.Fatal("no sets were answered")
		}
	}
}

func (v *v2Traffic) check() {
	last, tookEffect, reported := uint64(0), 0, map[string]bool{}
	for _, r := range v.events {
		value, index := r.Node.Value, r.Node.ModifiedIndex
		require.Greater(v.t, index, last, "F1: events arrive once and in order")
		last = index
		require.False(v.t, reported[value], "F3: %q was written once, and reported twice", value)
		reported[value] = true
		if v.lost[value] {
			tookEffect++
		} else if value != "end" {
			require.Equal(v.t, v.sets[value], index, "F2: %q", value)
		}
	}
	for value := range v.sets {
		require.True(v.t, reported[value], "F2: %q was answered, and never reported", value)
	}
	v.t.Logf("%d sets answered, %d answers lost (%d of these sets took effect), %d events, none lost or repeated; %d calls of Next failed",
		len(v.sets), len(v.lost), tookEffect, len(v.events), v.interrupted)
}
