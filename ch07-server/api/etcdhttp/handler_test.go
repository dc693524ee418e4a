package etcdhttp

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch03-etcdraft/raft"
)

// member is a fake Server whose state the test sets.
type member struct {
	cluster *version.Version
	leader  ids.ID
	learner bool
	alarms  []*pb.AlarmMember
	readErr error // returned by a linearizable read
	hereErr error // returned by a read of the member's own store
}

func (m *member) EmulatedVersion() version.Version     { return version.MustParse(version.Compatible) }
func (m *member) ClusterVersion() *version.Version     { return m.cluster }
func (m *member) Leader() ids.ID                       { return m.leader }
func (m *member) IsLearner() bool                      { return m.learner }
func (m *member) Alarms() []*pb.AlarmMember            { return m.alarms }
func (m *member) ReadHere() error                      { return m.hereErr }
func (m *member) RaftStatus() raft.Status              { return raft.Status{} }
func (m *member) ReadWithQuorum(context.Context) error { return m.readErr }

func ask(t *testing.T, m *member, method, target string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	CORS([]string{"*"}, NewHandler(nil, m)).ServeHTTP(w, httptest.NewRequest(method, target, nil))
	return w
}

// The response bodies were recorded with curl from etcd 3.4.23, except that our server reports its own version,
// 3.4.45. The last column is the Content-Type, which is not checked if it is empty.
func TestResponsesMatchEtcd34(t *testing.T) {
	v := version.MustParse(version.Cluster)
	healthy := member{cluster: &v, leader: 1}
	nospace := healthy
	nospace.alarms = []*pb.AlarmMember{{MemberID: 1, Alarm: pb.AlarmType_NOSPACE}}
	leaderless, slow, young, broken := healthy, healthy, healthy, healthy
	leaderless.leader = 0
	slow.readErr = context.DeadlineExceeded
	young.cluster = nil
	broken.hereErr = errors.New("closed")
	const text, json = "text/plain; charset=utf-8", "application/json"

	for _, c := range []struct {
		name           string
		member         member
		method, target string
		status         int
		body, mime     string
	}{
		{"version", healthy, "GET", "/version", 200, `{"etcdserver":"3.4.45","etcdcluster":"3.4.0"}`, json},
		{"version before the members agreed", young, "GET", "/version", 200,
			`{"etcdserver":"3.4.45","etcdcluster":"not_decided"}`, json},
		{"healthy", healthy, "GET", "/health", 200, `{"health":"true"}`, text},
		{"no space", nospace, "GET", "/health", 503, `{"health":"false"}` + "\n", text},
		{"no space, but the probe excludes that", nospace, "GET", "/health?exclude=NOSPACE", 200,
			`{"health":"true"}`, text},
		{"another alarm excluded", nospace, "GET", "/health?exclude=CORRUPT", 503, `{"health":"false"}` + "\n", text},
		{"two excluded", nospace, "GET", "/health?exclude=CORRUPT&exclude=NOSPACE", 200, `{"health":"true"}`, text},
		{"no leader", leaderless, "GET", "/health", 503, `{"health":"false"}` + "\n", text},
		{"no quorum within a second", slow, "GET", "/health", 503, `{"health":"false"}` + "\n", text},
		// The serializable parameter comes from etcd 3.5.
		{"a probe of 3.5", healthy, "GET", "/health?serializable=false", 200, `{"health":"true"}`, text},
		{"no quorum, and the probe needs it", leaderless, "GET", "/health?serializable=false", 503,
			`{"health":"false"}` + "\n", text},
		{"no quorum, but the probe checks only this member",
			leaderless, "GET", "/health?exclude=NOSPACE&serializable=true", 200, `{"health":"true"}`, text},
		{"an alarm does not depend on a quorum", nospace, "GET", "/health?serializable=true", 503,
			`{"health":"false"}` + "\n", text},
		{"this member cannot read", broken, "GET", "/health?serializable=true", 503, `{"health":"false"}` + "\n", text},
		{"POST is not allowed", healthy, "POST", "/version", 405, "Method Not Allowed\n", text},
		{"HEAD is not allowed", healthy, "HEAD", "/health", 405, "Method Not Allowed\n", text},
		{"unknown path", healthy, "GET", "/", 404, "404 page not found\n", text},
		{"v2 is not served", healthy, "GET", "/v2/keys", 404, "404 page not found\n", text},
		{"a trailing slash", healthy, "GET", "/version/", 404, "404 page not found\n", text},
		{"a CORS preflight request", healthy, "OPTIONS", "/anything", 200, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := ask(t, &c.member, c.method, c.target)
			require.Equal(t, c.status, w.Code)
			require.Equal(t, c.body, w.Body.String())
			if mime := w.Result().Header.Get("Content-Type"); c.mime != "" {
				require.Equal(t, c.mime, mime)
			}
			if c.status == 405 {
				require.Equal(t, "GET", w.Header().Get("Allow"))
			}
			require.Equal(t, "*", w.Header().Get("Access-Control-Allow-Origin"))
		})
	}
}

func TestPathsAreCleaned(t *testing.T) {
	w := ask(t, &member{leader: 1}, "GET", "//version")
	require.Equal(t, http.StatusMovedPermanently, w.Code)
	require.Equal(t, "/version", w.Header().Get("Location"))
}

func TestMetricsAreInTheTextFormat(t *testing.T) {
	// A successful health check increments the counter that the test looks for.
	ask(t, &member{leader: 1}, "GET", "/health")
	w := ask(t, &member{}, "POST", "/metrics") // Unlike /health, /metrics also accepts POST.
	require.Equal(t, 200, w.Code)
	require.Contains(t, w.Header().Get("Content-Type"), "text/plain; version=0.0.4")
	require.Regexp(t, `(?m)^etcd_server_health_success [1-9]`, w.Body.String())
}

func TestCORSEchoesOnlyAllowedOrigins(t *testing.T) {
	h := CORS([]string{"https://a.example", " https://spaced.example "}, http.NotFoundHandler())
	allowedByOrigin := map[string]string{
		"https://a.example":      "https://a.example",
		"https://spaced.example": "https://spaced.example",
		"https://b.example":      "",
		"":                       "",
	}
	for origin, want := range allowedByOrigin {
		r := httptest.NewRequest("GET", "/", nil)
		r.Header.Set("Origin", origin)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		require.Equal(t, want, w.Header().Get("Access-Control-Allow-Origin"), "origin %q", origin)
	}
}
