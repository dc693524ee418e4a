package concurrency_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3/concurrency"
)

// Two sessions campaign while a third observes every value that the leader announces. The second session is
// elected when the first resigns. Finally, a fourth session uses ResumeElection to proclaim and resign on
// behalf of the second.
func TestElection(t *testing.T) {
	s := newServer(t)
	ctx := soon(t)
	one, two := concurrency.NewElection(s.session(), "e"), concurrency.NewElection(s.session(), "e")
	_, err := one.Leader(ctx)
	require.Equal(t, concurrency.ErrElectionNoLeader, err)
	require.Equal(t, concurrency.ErrElectionNotLeader, one.Proclaim(ctx, "x"))
	require.NoError(t, one.Resign(ctx), "a session that does not lead has nothing to resign")

	observing, stop := context.WithCancel(ctx)
	observed := concurrency.NewElection(s.session(), "e").Observe(observing)
	heard := func() string { return string((<-observed).Kvs[0].Value) }
	require.NoError(t, one.Campaign(ctx, "one"))
	require.Equal(t, "one", heard())
	elected := later(func() error { return two.Campaign(ctx, "two") })
	requireWaiting(t, s.client(), "e", 2)
	require.NoError(t, one.Proclaim(ctx, "still one"))
	require.Equal(t, "still one", heard())
	rev := one.Rev()
	require.NoError(t, one.Resign(ctx))
	require.NoError(t, <-elected)
	require.Equal(t, "two", heard())
	require.Greater(t, two.Rev(), rev, "the revision grows from leader to leader")
	require.Equal(t, concurrency.ErrElectionNotLeader, one.Proclaim(ctx, "lost"))

	resumed := concurrency.ResumeElection(s.session(), "e", two.Key(), two.Rev())
	require.NoError(t, resumed.Proclaim(ctx, "two again"))
	require.Equal(t, "two again", heard())
	require.NoError(t, resumed.Resign(ctx))
	require.Equal(t, concurrency.ErrElectionNotLeader, two.Proclaim(ctx, "lost"))
	stop()
	// Canceling the context must close the channel, or this loop would never end.
	for range observed {
	}
}
