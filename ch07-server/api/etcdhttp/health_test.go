package etcdhttp

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// The response bodies were recorded with curl from etcd 3.5.21, which lists the checks in no particular order.
func TestProbeResponsesMatchEtcd35(t *testing.T) {
	healthy := member{leader: 1}
	alone, corrupt, full, learner, broken := healthy, healthy, healthy, healthy, healthy
	alone.leader, alone.readErr = 0, context.DeadlineExceeded
	corrupt.alarms = []*pb.AlarmMember{{MemberID: 1, Alarm: pb.AlarmType_CORRUPT}}
	full.alarms = []*pb.AlarmMember{{MemberID: 1, Alarm: pb.AlarmType_NOSPACE}}
	learner.learner, broken.hereErr = true, errors.New("closed")

	for _, c := range []struct {
		name   string
		member member
		target string
		status int
		body   string
	}{
		{"alive", healthy, "/livez", 200, "ok\n"},
		{"alive, in detail", healthy, "/livez?verbose", 200, "[+]serializable_read ok\nok\n"},
		{"alive without a majority", alone, "/livez", 200, "ok\n"},
		{"alive with a full database", full, "/livez", 200, "ok\n"},
		{"cannot read", broken, "/livez", 503, "[-]serializable_read failed: closed\n\n"},
		{"ready", healthy, "/readyz", 200, "ok\n"},
		{"ready, in detail", healthy, "/readyz?verbose", 200,
			"[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n"},
		{"ready for reads with a full database", full, "/readyz", 200, "ok\n"},
		{"not ready without a majority", alone, "/readyz", 503,
			"[+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed: context deadline exceeded\n[+]non_learner ok\n\n"},
		{"the failing check is excluded", alone, "/readyz?exclude=linearizable_read", 200, "ok\n"},
		{"two excluded", alone, "/readyz?exclude=linearizable_read&exclude=data_corruption&verbose", 200,
			"[+]serializable_read ok\n[+]non_learner ok\nok\n"},
		{"a corrupt cluster",
			corrupt, "/readyz/data_corruption", 503, "[-]data_corruption failed: alarm activated: CORRUPT\n\n"},
		{"one check does not run the others", corrupt, "/readyz/linearizable_read", 200, "ok\n"},
		{"one check, in detail", healthy, "/readyz/serializable_read?verbose", 200, "[+]serializable_read ok\nok\n"},
		{"a learner", learner, "/readyz/non_learner", 503, "[-]non_learner failed: not supported for learner\n\n"},
		{"an unknown check", healthy, "/readyz/nothing", 404, "404 page not found\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := ask(t, &c.member, "GET", c.target)
			require.Equal(t, c.status, w.Code, c.name)
			require.Equal(t, c.body, w.Body.String())
			require.Equal(t, "text/plain; charset=utf-8", w.Header().Get("Content-Type"))
		})
	}
	require.Equal(t, 405, ask(t, &healthy, "POST", "/readyz").Code)
}

// The addresses in --listen-metrics-urls serve what monitoring needs, and nothing else.
func TestTheMonitoringPortServesOnlyProbes(t *testing.T) {
	for target, status := range map[string]int{
		"/health": 200, "/livez": 200, "/readyz/data_corruption": 200, "/metrics": 200,
		"/version": 404, "/debug/vars": 404, LogLevelPath: 404,
	} {
		require.Equal(t, status, serve(NewProbesHandler(nil, &member{leader: 1}), "GET", target, "").Code, target)
	}
}
