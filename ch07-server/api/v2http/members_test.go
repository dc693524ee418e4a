package v2http

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func (m *testMember) askJSON(method, path, body string) response {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	NewHandler(nil, m, nil, nil, nil).ServeHTTP(w, r)
	return response{w.Code, w.Result().Header, w.Body.String()}
}

// The test lists, adds, updates and removes members through /v2/members, including requests that must be
// refused. At the end, it checks the responses when there is no leader and when a proposal fails.
func TestMembers(t *testing.T) {
	m := newTestMember(t)
	const self = `{"id":"a1","name":"m1","peerURLs":["http://127.0.0.1:2380"],"clientURLs":["http://127.0.0.1:2379"]}`
	expect := func(got response, status int, body string) {
		t.Helper()
		require.Equal(t, body, got.body)
		require.Equal(t, status, got.status)
	}
	expect(m.ask("GET", "/v2/members", ""), 200, `{"members":[`+self+"]}\n")
	expect(m.ask("GET", "/v2/members/leader", ""), 200, self+"\n")
	expect(m.ask("GET", "/v2/machines", ""), 200, "http://127.0.0.1:2379")

	// Member a1 exists, but the v2 API has no request to get a single member by its ID.
	expect(m.ask("GET", "/v2/members/a1", ""), 404, `{"message":"Not found"}`)

	added := m.askJSON("POST", "/v2/members", `{"peerURLs":["http://127.0.0.1:5"]}`)
	require.Equal(t, 201, added.status)
	require.Regexp(t, `^{"id":"[0-9a-f]+","name":"","peerURLs":\["http://127.0.0.1:5"\],"clientURLs":\[\]}\n$`,
		added.body)
	id := strings.Split(added.body, `"`)[3]
	expect(m.askJSON("POST", "/v2/members", `{"peerURLs":["http://127.0.0.1:2380"]}`),
		409, `{"message":"membership: peerURL exists"}`)
	expect(m.askJSON("PUT", "/v2/members/"+id, `{"peerURLs":["http://127.0.0.1:2380"]}`),
		409, `{"message":"membership: peerURL exists"}`)
	expect(m.askJSON("PUT", "/v2/members/"+id, `{"peerURLs":["http://127.0.0.1:6"]}`), 204, "")
	require.Contains(t, m.ask("GET", "/v2/members", "").body, `"http://127.0.0.1:6"`)
	expect(m.ask("DELETE", "/v2/members/"+id, ""), 204, "")
	expect(m.ask("DELETE", "/v2/members/"+id, ""), 410, `{"message":"Member permanently removed: `+id+`"}`)
	expect(m.askJSON("PUT", "/v2/members/7", `{"peerURLs":["http://127.0.0.1:6"]}`),
		404, `{"message":"No such member: 7"}`)
	expect(m.ask("DELETE", "/v2/members/x", ""), 404, `{"message":"No such member: x"}`)
	expect(m.ask("DELETE", "/v2/members", ""), 405, "Method Not Allowed\n")

	m.leader = 0
	expect(m.ask("GET", "/v2/members/leader", ""), 503, `{"message":"During election"}`)
	expect(m.ask("GET", "/v2/stats/leader", ""), 403, `{"message":"not current leader"}`)
	m.proposalErr = errors.New("etcdserver: unhealthy cluster")
	expect(m.ask("DELETE", "/v2/members/a1", ""), 500, `{"message":"Internal Server Error"}`)
}

// A request to add a member gets status 415 if it is sent as a form, and 400 if its JSON is malformed, is too
// large or has no valid peer URL. No member is added.
func TestMembersBadBodies(t *testing.T) {
	m := newTestMember(t)
	require.Equal(t, 415, m.ask("POST", "/v2/members", "peerURLs=x").status)
	decodeError := func(body string) string { return json.Unmarshal([]byte(body), new(any)).Error() }
	for body, want := range map[string]string{
		``:                                  decodeError(``),
		`x`:                                 decodeError(`x`),
		`{}`:                                "no valid URLs given",
		`{"peerURLs":["http://a.example"]}`: `URL address does not have the form \"host:port\": http://a.example`,
		`{"peerURLs":["http://a:1/x"]}`:     "URL must not contain a path: http://a:1/x",
		`{"peerURLs":["unix:///run/e"]}`:    `URL address does not have the form \"host:port\": unix:///run/e`,
		`"` + strings.Repeat("x", 2<<20):    new(http.MaxBytesError).Error(),
	} {
		got := m.askJSON("POST", "/v2/members", body)
		require.Equal(t, 400, got.status)
		require.Equal(t, `{"message":"`+want+`"}`, got.body)
	}
	require.Len(t, m.cluster.Members(), 1)
}

// denied is a guard that only lets clients read keys outside /secret.
type denied struct{}

func (denied) Enabled() bool { return true }

func (denied) MayUseKey(_ *http.Request, key string, write, _ bool) bool {
	return !write && !strings.HasPrefix(key, "/secret")
}
func (denied) IsUser(*http.Request) bool    { return false }
func (denied) MayManage(*http.Request) bool { return false }

// A request that the guard refuses must get status 401. This test's guard allows only reads outside /secret.
// Requests for /v2/auth must reach the auth handler, which here responds with StatusTeapot.
func TestGuard(t *testing.T) {
	m := newTestMember(t)
	m.put("/a")
	auth := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })
	h := NewHandler(nil, m, denied{}, auth, nil)
	const refused = `{"errorCode":110,"message":"The request requires user authentication","cause":"Insufficient credentials","index":0}` + "\n"
	require.Equal(t, 200, askHandler(h, "GET", "/v2/keys/a", "").status)
	for _, got := range []response{
		askHandler(h, "PUT", "/v2/keys/a", "value=x"),
		askHandler(h, "GET", "/v2/keys/secret/", "wait=true"),
	} {
		require.Equal(t, 401, got.status)
		require.Equal(t, refused, got.body)
	}
	require.Equal(t, 200, askHandler(h, "GET", "/v2/members", "").status)
	got := askHandler(h, "DELETE", "/v2/members/a1", "")
	require.Equal(t, 401, got.status)
	require.Equal(t, `{"message":"Insufficient credentials"}`, got.body)
	require.Equal(t, http.StatusTeapot, askHandler(h, "GET", "/v2/auth/users", "").status)
}
