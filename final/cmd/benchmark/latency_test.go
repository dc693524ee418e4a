package main

import (
	"bytes"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
	"insideetcd/final/embed"
)

const ms = time.Millisecond

// startMember starts a complete server in this process, and returns its endpoint.
func startMember(t *testing.T) string {
	cfg := embed.NewConfig()
	cfg.Dir = t.TempDir()
	cfg.Logger = slog.New(slog.DiscardHandler)
	cfg.BcryptCost = 4
	anyPort := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	cfg.ListenClientUrls, cfg.ListenPeerUrls = anyPort, anyPort

	e, err := embed.StartEtcd(cfg)
	require.NoError(t, err)
	t.Cleanup(e.Close)
	<-e.ReadyNotify()
	return e.Clients[0].Addr().String()
}

// Two rounds show that calls such as compact and lease-revoke can be repeated.
func TestEveryCallSucceedsInEveryRound(t *testing.T) {
	for auth, calls := range map[string][]string{
		"on":  allCalls,
		"off": slices.DeleteFunc(slices.Clone(allCalls), needsAuth),
	} {
		t.Run("authentication "+auth, func(t *testing.T) {
			t.Parallel()
			found, err := condition{auth: auth}.measureAt(t.Context(), startMember(t), calls, 2)
			require.NoError(t, err)
			for _, call := range calls {
				require.Len(t, found[call], 2, call)
			}
		})
	}
}

func TestACallWithTheWrongOutcomeIsNotMeasured(t *testing.T) {
	client := v3rpctest.Client(t, startMember(t)) // the member has no users and no leases
	s := session{Client: client, root: client}

	_, err := s.measure(t.Context(), "put-denied", 1)
	require.ErrorContains(t, err, "permission was not denied")
	_, err = s.measure(t.Context(), "lease-renew-1000", 1)
	require.ErrorContains(t, err, "lease 1 no longer exists")
}

// roundTrips estimates how many network round trips a call needed from how long it took. Disks and CPUs only add
// time, so the estimate is rounded down, unless it is within a quarter of the next whole number. A round trip
// takes 20 ms here.
func TestTimeForDisksAndCPUsIsNotARoundTrip(t *testing.T) {
	cond := condition{distance: 20 * ms}
	for took, want := range map[time.Duration]int{0: 0, 14 * ms: 0, 19 * ms: 1, 20 * ms: 1, 34 * ms: 1, 40 * ms: 2} {
		require.Equal(t, want, cond.roundTrips(took, 1), took) // The 1 is the number of calls.
	}
}

// The last column must name each release of etcd that is faster than our server by more than half a round trip per
// call. It stays empty for the put, because etcd 1 is only 5 ms faster, and our earlier build ("before") is not a
// release.
func TestTheTableNamesTheReleasesThatNeedFewerRoundTrips(t *testing.T) {
	var out bytes.Buffer
	c := runner{out: &out, servers: []server{
		{name: "ours"}, {name: "before"}, {name: "etcd 1", reference: true}, {name: "etcd 2", reference: true},
	}}
	c.printLatencies(condition{distance: 50 * ms}, []string{"put", "get", "watch-1000"}, []latencies{
		{"put": {90 * ms, 60 * ms, 900 * ms}, "get": {101 * ms}, "watch-1000": {52 * time.Second}},
		{"put": {1 * ms}, "get": {101 * ms}, "watch-1000": {52 * time.Second}},
		{"put": {85 * ms}, "get": {51 * ms}, "watch-1000": {200 * ms}},
		{"put": {101 * ms}, "get": {101 * ms}, "watch-1000": {300 * ms}},
	})

	// Each cell has the median in milliseconds and, in parentheses, the round trips per call. They are rounded up
	// only from three quarters, so 85 ms is 1 and 90 ms is 2. The row watch-1000 is a series of 1,000 calls, and
	// "~" marks an extrapolated time.
	require.Equal(t, []string{
		"| call | ours | before | etcd 1 | etcd 2 | ours needs more than |",
		"|---|--:|--:|--:|--:|---|",
		"| put | 90.0 (2) | 1.0 (0) | 85.0 (1) | 101.0 (2) | |",
		"| get | 101.0 (2) | 101.0 (2) | 51.0 (1) | 101.0 (2) | etcd 1 |",
		"| watch-1000 | ~52000.0 (1) | ~52000.0 (1) | 200.0 (0) | 300.0 (0) | etcd 1, etcd 2 |",
	}, rowsOf(out.String()))
}

// A put at a follower needs two round trips. A busy machine can only make it slower than that.
func TestTheMembersOfARealClusterAreFarApart(t *testing.T) {
	testenv.Long(t)
	c := runner{rounds: 1, dir: t.TempDir()}
	cond := condition{distance: 50 * ms, auth: "on", client: "follower"}

	found, err := c.measureCluster(t.Context(), server{program: testenv.Reference(t)}, cond, []string{"put"})
	require.NoError(t, err)
	require.GreaterOrEqual(t, found["put"][0], 2*cond.distance)

	left, err := os.ReadDir(c.dir)
	require.NoError(t, err)
	require.Empty(t, left, "the data directories are removed")
}
