package corruption

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
)

// others plays the other members of a cluster, and records the alarms that are raised. The hash that it
// reports depends on the time since the check began.
type others struct {
	peerhttp.Member
	cluster *membership.RaftCluster
	began   time.Time
	sum     func(since time.Duration) uint32
	alarms  []*pb.AlarmMember
}

func (o *others) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	peerhttp.NewPeerHandler(nil, o.cluster, o, nil).ServeHTTP(w, r)
	return w.Result(), nil
}

func (o *others) HashHere(revision int64) (peerhttp.Hash, error) {
	return peerhttp.Hash{Sum: o.sum(time.Since(o.began)), Revision: revision, CompactRevision: 3}, nil
}

func (o *others) LinearizableReadNotify(context.Context) error { return nil }
func (o *others) Alarms() []*pb.AlarmMember                    { return o.alarms }

func (o *others) Alarm(_ context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	o.alarms = append(o.alarms, &pb.AlarmMember{MemberID: r.MemberID, Alarm: r.Alarm})
	return nil, nil
}

// A difference between hashes can be temporary, so the checker asks the other members again every retryDelay
// before it raises an alarm. In the first two rows, the hash that they report becomes equal to the checker's own,
// after one retry and after four. In the last two rows it never does.
func TestOnlyADifferenceThatLastsRaisesAnAlarm(t *testing.T) {
	const own, retryDelay = 1000, 10 * time.Second
	for _, row := range []struct {
		name   string
		sum    func(since time.Duration) uint32
		alarms int
	}{
		{"a compaction waits for a slow disk", func(since time.Duration) uint32 {
			return own - 1 + uint32(min(since/retryDelay, 1))
		}, 0},
		{"a long compaction makes progress", func(since time.Duration) uint32 {
			return own - 4 + uint32(min(since/retryDelay, 4))
		}, 0},
		{"the data differ", func(time.Duration) uint32 { return 7 }, 1},
		{"a disk returns different data each time", func(since time.Duration) uint32 {
			return uint32(since / retryDelay)
		}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			lg := slog.New(slog.DiscardHandler)
			urls := map[string][]string{"m1": {"http://m1:2380"}, "m2": {"http://m2:2380"}, "m3": {"http://m3:2380"}}
			cluster, err := membership.NewClusterFromURLsMap(lg, "test", urls)
			require.NoError(t, err)
			o := &others{cluster: cluster, began: time.Now(), sum: row.sum}
			c := &Checker{
				Log:        lg,
				ID:         cluster.MemberByName("m1").ID,
				Server:     o,
				Cluster:    cluster,
				Client:     &http.Client{Transport: o},
				RetryDelay: retryDelay,
			}
			c.compactions.add(peerhttp.Hash{Sum: own, Revision: 9, CompactRevision: 3})
			c.CheckCompaction(t.Context())
			require.Len(t, o.alarms, row.alarms, row.name)
		})
	}
}

// A sole member has nobody to compare its data with, which is no reason for a warning.
func TestASoleMemberDoesNotWarn(t *testing.T) {
	var logged strings.Builder
	lg := slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelWarn}))
	cluster, err := membership.NewClusterFromURLsMap(lg, "test", map[string][]string{"m1": {"http://m1:2380"}})
	require.NoError(t, err)

	c := &Checker{Log: lg, ID: cluster.MemberByName("m1").ID, Server: &others{}, Cluster: cluster, KV: ownStore{}}
	c.CheckData(t.Context())
	require.Empty(t, logged.String())
}

// HashHere(0) must return the current hash, and not the one (77) that was saved by a compaction at revision 0. The
// fake store always reports the variable "same" as its current hash.
func TestRevisionZeroIsTheCurrentRevisionEvenAfterACompactionAtZero(t *testing.T) {
	c := &Checker{KV: ownStore{}}
	c.compactions.add(peerhttp.Hash{Sum: 77, Revision: 0, CompactRevision: -1})

	hash, err := c.HashHere(0)
	require.NoError(t, err)
	require.Equal(t, same, hash)
}
