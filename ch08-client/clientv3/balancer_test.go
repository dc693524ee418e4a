package clientv3

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/balancer"
)

type fakeConn struct{ balancer.SubConn }

// Member 2 of three stops responding. Once it counts as silent, the picker skips it and asks for one probe,
// which is a call that checks whether the member is back. If all members are silent, the picker uses them all
// until one of them responds.
func TestASilentMemberIsSkipped(t *testing.T) {
	probes := make(chan *silence, 1)
	members := make([]connected, 3)
	names := map[balancer.SubConn]int{}
	for i := range members {
		members[i] = connected{"", &fakeConn{}, &silence{probes: probes}}
		names[members[i].conn] = i + 1
	}
	turns := &picker{members: members}
	// calls makes n calls and returns the members that they went to. After each call, the members listed
	// in heard respond.
	calls := func(n int, ctx context.Context, heard ...int) (went []int) {
		for range n {
			r, err := turns.Pick(balancer.PickInfo{Ctx: ctx})
			require.NoError(t, err)
			went = append(went, names[r.SubConn])
			for _, m := range heard {
				members[m-1].silence.answered()
			}
		}
		return went
	}
	// silent makes it look as if member m has not responded for a long time.
	silent := func(m int) { members[m-1].silence.since.Add(-int64(2 * silentAfter)) }

	// The rotation starts at member 2. When a member is skipped, its turn goes to the next one.
	require.Equal(t, []int{2, 3, 1, 2, 3, 1}, calls(6, t.Context(), 1, 2, 3), "the members take turns")
	require.Empty(t, probes)
	require.Equal(t, []int{2, 3, 1, 2, 3, 1}, calls(6, t.Context(), 1, 3),
		"2 is still used, because it may only be slow")
	silent(2)
	require.Equal(t, []int{3, 3, 1, 3, 3, 1}, calls(6, t.Context(), 1, 3), "rule: a silent member is skipped")
	require.Equal(t, []int{2, 2}, calls(2, context.WithValue(t.Context(), probeOf{}, <-probes)),
		"the probe goes to the silent member")
	require.Empty(t, probes, "one probe is enough")
	require.Equal(t, []int{1, 3, 3, 1}, calls(4, t.Context()), "1 and 3 are used until they count as silent")
	silent(1)
	silent(3)
	require.Equal(t, []int{2, 3, 1}, calls(3, t.Context()), "all are silent, so all are used")
	require.Equal(t, []int{2, 2, 2}, calls(3, t.Context(), 2), "only 2 is used once it responds again")
}

// One of two members stops responding. Once it has left a call unanswered for a second, it counts as silent, and
// all calls must go to the other member until it responds again. If the client relied on gRPC's pings alone, calls
// would keep failing for 10 s.
func TestASilentMemberIsSkippedUntilItResponds(t *testing.T) {
	server := startEtcd(t)
	stopped := newProxy(t, server)
	client := open(t, Config{Endpoints: []string{server, stopped.address()}})
	get := func(timeout time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		defer cancel()
		_, err := client.Get(ctx, "a")
		return err
	}
	require.NoError(t, get(time.Minute))
	silence := client.endpoints.silences[stopped.address()]
	// Repeat until a call reaches the stopped member, which happens once the client has connected to it.
	for met := false; !met; {
		stopped.mute.Lock() // The proxy holds back all responses while mute is locked.
		_, _ = get(50*time.Millisecond), get(50*time.Millisecond)
		met = silence.since.Load() != 0
		if !met {
			stopped.mute.Unlock()
		}
	}

	// Keep calling until the member counts as silent.
	for !silence.lasts(time.Since(processStart)) {
		_ = get(100 * time.Millisecond)
	}
	for range 10 {
		require.NoError(t, get(time.Minute), "rule: a silent member is skipped")
	}
	stopped.mute.Unlock()
	responds := func() bool { return !silence.lasts(time.Since(processStart)) }
	require.Eventually(t, responds, time.Minute, time.Millisecond, "the member is used again once it responds")
}
