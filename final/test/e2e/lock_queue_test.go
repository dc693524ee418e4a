package e2e

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
)

// Debian's etcdctl, our etcdctl and a program that uses our client all wait for one lock. On both
// servers, they get it in the order in which they asked for it.
func TestAllClientsShareALockQueue(t *testing.T) {
	programs := bothSides(t)
	for side, binary := range programs.Etcd {
		t.Run(Side(side).String(), func(t *testing.T) {
			t.Parallel()
			s := start(t, binary, Options{})
			client, err := clientv3.New(clientv3.Config{Endpoints: []string{s.ClientAddr}})
			require.NoError(t, err)
			t.Cleanup(func() { _ = client.Close() })
			ctx, cancel := context.WithTimeout(t.Context(), clusterTimeout)
			defer cancel()
			queue := func() *concurrency.Mutex {
				session, err := concurrency.NewSession(client)
				require.NoError(t, err)
				return concurrency.NewMutex(session, "q")
			}
			first, last := queue(), queue()
			require.NoError(t, first.Lock(ctx))
			queued := 1
			awaitNextWaiter := func() {
				queued++
				awaitKeys(t, client, "q/", queued)
			}

			var revisions []int64 // the revision at which each etcdctl got the lock
			var holders []<-chan int64
			for _, etcdctl := range []string{
				programs.Etcdctl[Debian], programs.Etcdctl[Ours], programs.Etcdctl[Debian],
			} {
				holders = append(holders, lockBy(t, etcdctl, s.ClientAddr))
				awaitNextWaiter()
			}
			done := make(chan error, 1)
			go func() { done <- last.Lock(ctx) }()
			awaitNextWaiter()
			require.NoError(t, first.Unlock(ctx))
			for _, holder := range holders {
				revisions = append(revisions, <-holder)
			}
			require.NoError(t, <-done)
			require.IsIncreasing(t, append(revisions, last.Header().Revision))
			require.NoError(t, last.Unlock(ctx))
		})
	}
}

// lockBy runs etcdctl lock, and sends the revision that etcdctl passes to its command.
func lockBy(t *testing.T, etcdctl, endpoint string) <-chan int64 {
	t.Helper()
	cmd := testenv.Command(t.Context(), etcdctl, "--endpoints", endpoint,
		"lock", "q", "--", "sh", "-c", "echo $ETCD_LOCK_REV")
	cmd.Env = append(cmd.Env, "ETCDCTL_API=3")
	revisions := make(chan int64, 1)
	go func() {
		out, _ := cmd.Output() // after a failure there is no number
		revision, _ := strconv.ParseInt(strings.TrimSpace(string(out)), 10, 64)
		revisions <- revision
	}()
	return revisions
}

func awaitKeys(t *testing.T, client *clientv3.Client, prefix string, n int) {
	t.Helper()
	require.Eventually(t, func() bool {
		r, err := client.Get(t.Context(), prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		return err == nil && r.Count == int64(n)
	}, clusterTimeout, 10*time.Millisecond)
}
