package diagnose

import (
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// Steps that need a running member are tested by TestDiagnose… in final/e2e.

func TestFsyncTimeIsThe99thPercentile(t *testing.T) {
	line := func(le string, n int) string {
		return fmt.Sprintf("etcd_disk_wal_fsync_duration_seconds_bucket{le=%q} %d\n", le, n)
	}
	for _, c := range []struct {
		name, metrics string
		want          time.Duration
		ok            bool
	}{
		{"no such metric", "etcd_server_has_leader 1\n", 0, false},
		{"no fsync yet", line("0.001", 0) + line("+Inf", 0), 0, false},
		{"one of a hundred is slow", line("0.001", 99) + line("0.512", 100) + line("+Inf", 100),
			time.Millisecond, true},
		{"two of a hundred are slow", line("0.001", 98) + line("0.512", 100) + line("+Inf", 100),
			512 * time.Millisecond, true},
		{"slower than any bound", line("0.001", 0) + line("+Inf", 1), math.MaxInt64, true},
	} {
		got, ok := fsyncTime(c.metrics)
		require.Equal(t, c.want, got, c.name)
		require.Equal(t, c.ok, ok, c.name)
	}
}

func member(endpoint string, cluster, id uint64, version string) *visit {
	return &visit{endpoint: endpoint, status: &clientv3.StatusResponse{
		Header: &pb.ResponseHeader{ClusterId: cluster, MemberId: id, Revision: 7}, Version: version}}
}

// Each case is a cluster with at most one problem, which must be the only finding that is not OK. The function
// member takes an endpoint, a cluster ID, a member ID and a version, and returns a member at revision 7.
func TestCompareMembers(t *testing.T) {
	m1 := func() *visit { return member("m1:2379", 1, 1, "3.4.23") }
	known := func(members ...*pb.Member) *visit {
		v := m1()
		v.members = members
		return v
	}
	alarmed := m1()
	alarmed.alarms = &pb.AlarmResponse{Alarms: []*pb.AlarmMember{{MemberID: 1, Alarm: pb.AlarmType_NOSPACE}}}
	for _, c := range []struct {
		name         string
		visits       []*visit
		step, advice string
	}{
		{"all is well", []*visit{m1(), member("m2:2379", 1, 2, "3.4.45")}, "", ""},
		{"two clusters", []*visit{m1(), member("x:2379", 9, 2, "3.4.23")}, "cluster", "--endpoints"},
		{"half an upgrade", []*visit{m1(), member("m2:2379", 1, 2, "3.5.1")}, "versions", "finish the upgrade"},
		{"a member was not asked", []*visit{known(
			&pb.Member{ID: 1, Name: "m1"},
			&pb.Member{ID: 2, Name: "m2", ClientURLs: []string{"http://m2:2379"}},
		)}, "members", "--endpoints=http://m2:2379"},
		{"a member never started", []*visit{known(&pb.Member{ID: 1, Name: "m1"}, &pb.Member{ID: 0xab})},
			"members", "etcdctl member remove ab"},
		{"no space", []*visit{alarmed}, "alarms", "etcdctl compaction 7 "},
	} {
		var bad Report
		for _, f := range compareMembers(c.visits) {
			if f.Outcome != OK {
				bad = append(bad, f)
			}
		}
		if c.step == "" {
			require.Empty(t, bad, c.name)
			continue
		}
		require.Len(t, bad, 1, c.name)
		require.Equal(t, c.step, bad[0].Step, c.name)
		require.Contains(t, bad[0].Advice, c.advice, c.name)
	}
	require.Empty(t, compareMembers([]*visit{{endpoint: "down:1"}}), "an unreachable member is not compared")
}

// Advice suggests a fix for a known error, even one that is wrapped in another. It returns "" for any other error.
func TestAdviceForWrappedErrors(t *testing.T) {
	require.Contains(t, Advice(fmt.Errorf("put: %w", rpctypes.ErrNoSpace)), "defrag")
	silent := &clientv3.EndpointError{Step: clientv3.StepConnect, Err: clientv3.ErrSilent}
	require.Contains(t, Advice(silent), "firewall")
	require.Empty(t, Advice(errors.New("something else")))
	require.Empty(t, Advice(nil))
}

// A member whose clock is an hour off fails the clock check, whereas slow fsyncs cause only a warning. The method
// named machine runs both checks, using the Date header and the body of the member's /metrics response.
func TestClockAndDiskChecks(t *testing.T) {
	slow := `etcd_disk_wal_fsync_duration_seconds_bucket{le="0.512"} 10` + "\n"
	for _, c := range []struct {
		name        string
		behind      time.Duration
		metrics     string
		clock, disk Outcome // empty if there is no such finding
	}{
		{"the clocks agree", 0, "", OK, ""},
		{"an hour behind", time.Hour, "", Failed, ""},
		{"an hour ahead", -time.Hour, "", Failed, ""},
		{"a slow disk", 0, slow, OK, Warning},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Date", time.Now().Add(-c.behind).UTC().Format(http.TimeFormat))
				_, _ = io.WriteString(w, c.metrics)
			}))
			defer s.Close()
			v := &visit{endpoint: s.URL, timeout: time.Minute}
			v.machine(t.Context())
			got := map[string]Outcome{}
			for _, f := range v.findings {
				got[f.Step] = f.Outcome
			}
			require.Equal(t, c.clock, got["clock"])
			require.Equal(t, c.disk, got["disk"])
		})
	}
}
