package embed

import (
	"bufio"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// web is a client of the HTTP APIs of a member that also serves the v2 API.
type web struct {
	t *testing.T
	*Etcd
}

func newWeb(t *testing.T) web {
	cfg := config(t.TempDir())
	cfg.EnableV2, cfg.BcryptCost, cfg.LogLevelVar = true, 4, new(slog.LevelVar)
	cfg.StrictReconfigCheck = false // only the user decides whether a change is refused
	return web{t, running(t, cfg)}
}

// send sends a request of the form "METHOD /path". The user is empty, a "name:password" pair for the v2
// API, or a token for the v3 API.
func (w web) send(user, request, body string) *http.Response {
	method, path, _ := strings.Cut(request, " ")
	target := "http://" + w.Clients[0].Addr().String() + path
	r, err := http.NewRequestWithContext(w.t.Context(), method, target, strings.NewReader(body))
	require.NoError(w.t, err)
	r.Header.Set("Content-Type", "application/json")
	if name, password, ok := strings.Cut(user, ":"); ok {
		r.SetBasicAuth(name, password)
	} else if user != "" {
		r.Header.Set("Authorization", user)
	}
	resp, err := http.DefaultClient.Do(r)
	require.NoError(w.t, err)
	w.t.Cleanup(func() { _ = resp.Body.Close() })
	return resp
}

// expect is like send, but checks the status of the response and returns its body.
func (w web) expect(status int, user, request, body string) []byte {
	w.t.Helper()
	resp := w.send(user, request, body)
	text, err := io.ReadAll(resp.Body)
	require.NoError(w.t, err)
	require.Equal(w.t, status, resp.StatusCode, "who may do what: %s by %q: %s", request, user, text)
	return text
}

// enableV3 switches authentication of the v3 API on, and returns the tokens of root and another user.
func (w web) enableV3() (root, other string) {
	w.expect(200, "", "POST /v3/auth/user/add", `{"name":"root","password":"p"}`)
	w.expect(200, "", "POST /v3/auth/user/add", `{"name":"al","password":"p"}`)
	w.expect(200, "", "POST /v3/auth/user/grant", `{"user":"root","role":"root"}`)
	w.expect(200, "", "POST /v3/auth/enable", `{}`)
	token := func(name string) string {
		var resp struct{ Token string }
		body := w.expect(200, "", "POST /v3/auth/authenticate", `{"name":"`+name+`","password":"p"}`)
		require.NoError(w.t, json.Unmarshal(body, &resp))
		return resp.Token
	}
	return token("root"), token("al")
}

// enableV2 enables authentication for the v2 API. It creates the users root and al, both with the
// password "p". The user al may read /k.
func (w web) enableV2() {
	w.expect(201, "", "PUT /v2/auth/users/root", `{"user":"root","password":"p"}`)
	w.expect(201, "", "PUT /v2/auth/roles/guest", `{"role":"guest"}`)
	w.expect(201, "", "PUT /v2/auth/roles/reader", `{"role":"reader","permissions":{"kv":{"read":["/k"]}}}`)
	w.expect(200, "", "PUT /v2/auth/users/al", `{"user":"al","password":"p","roles":["reader"]}`)
	w.expect(200, "", "PUT /v2/auth/enable", "")
}

// Once v3 authentication is on, only root may change the membership, because a new member receives all keys and all
// password hashes. An anonymous v2 request gets 401, and a v3 request with the token of an ordinary user gets 403.
func TestOnlyRootChangesTheMembersThroughAnyAPI(t *testing.T) {
	w := newWeb(t)
	root, other := w.enableV3()
	const urls, learner = `{"peerURLs":["http://127.0.0.1:1"]}`, `{"peerURLs":["http://127.0.0.1:1"],"isLearner":true}`
	for _, request := range []string{
		"PUT /v2/members/" + w.Server.ID().String(), "DELETE /v2/members/1", "POST /v2/members",
	} {
		require.Contains(t, string(w.expect(401, "", request, urls)), "as root")
	}
	for _, change := range []string{"add", "update", "remove", "promote"} {
		w.expect(403, other, "POST /v3/cluster/member/"+change, learner)
	}
	require.Len(t, w.Server.Cluster().Members(), 1)
	w.expect(200, root, "POST /v3/cluster/member/add", learner)
}

// Without authentication, anyone may change the log level. With v2 authentication, only the root user of v2 may do
// so. Once v3 authentication is on as well, only the token of the v3 root user is accepted.
//
// The second argument of w.expect is a v2 "user:password", a v3 token, or empty for an anonymous request. The login
// "al:p" and the token in the variable "other" belong to ordinary users.
func TestOnlyRootChangesTheLogLevel(t *testing.T) {
	w := newWeb(t)
	const request, body = "PUT /config/local/log", `{"Level":"ERROR"}`
	w.expect(204, "", request, body)
	w.enableV2()
	w.expect(401, "", request, body)
	w.expect(401, "al:p", request, body)
	w.expect(204, "root:p", request, body)
	root, other := w.enableV3()
	w.expect(401, "", request, body)
	w.expect(401, "root:p", request, body)
	w.expect(401, other, request, body)
	w.expect(204, root, request, body)
}

// A v2 watch must end, without delivering another event, once its user has lost the permission to read the key. A
// watch that began before authentication was enabled is not affected.
func TestAV2WatchEndsWithItsPermission(t *testing.T) {
	w := newWeb(t)
	before := w.send("", "GET /v2/keys/k?wait=true", "")
	w.enableV2() // This creates root and al, whose role "reader" may read /k.
	stream := bufio.NewReader(w.send("al:p", "GET /v2/keys/k?wait=true&stream=true", "").Body)
	w.expect(201, "root:p", "PUT /v2/keys/k?value=public", "")
	event, err := stream.ReadString('\n')
	require.NoError(t, err)
	require.Contains(t, event, "public")

	w.expect(200, "root:p", "PUT /v2/auth/users/al", `{"user":"al","revoke":["reader"]}`)
	w.expect(200, "root:p", "PUT /v2/keys/k?value=secret", "")
	event, err = stream.ReadString('\n')
	require.Empty(t, event)
	require.Equal(t, io.EOF, err)

	event, err = bufio.NewReader(before.Body).ReadString('\n')
	require.NoError(t, err, "a watch from before authentication was turned on continues")
	require.Contains(t, event, "public")
}

// hold sends the headers of a request from a v2 user, and waits until the server asks for the body. The function
// that it returns sends the body, and returns the status of the response.
func (w web) hold(user, request, body string) (finish func() int) {
	conn, err := net.Dial("tcp", w.Clients[0].Addr().String())
	require.NoError(w.t, err)
	w.t.Cleanup(func() { _ = conn.Close() })
	responses := bufio.NewReader(conn)
	send := func(text string) int {
		_, err := io.WriteString(conn, text)
		require.NoError(w.t, err)
		resp, err := http.ReadResponse(responses, nil)
		require.NoError(w.t, err)
		require.NoError(w.t, resp.Body.Close())
		return resp.StatusCode
	}

	const headers = "%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic %s\r\n" +
		"Content-Type: application/json\r\nContent-Length: %d\r\nExpect: 100-continue\r\n\r\n"
	status := send(fmt.Sprintf(headers, request, base64.StdEncoding.EncodeToString([]byte(user)), len(body)))
	if status != http.StatusContinue {
		return func() int { return status }
	}
	return func() int { return send(body) }
}

// A client decides how long after a request's headers its body follows. If the caller loses a right in between,
// the held request must be refused just like a fresh one. See A8 in final/test/REGRESSIONS.md.
func TestRegression_A8_AnHTTPRequestIsJudgedWhenItsBodyArrives(t *testing.T) {
	requests := []struct {
		request, body string
		served        int // the status if nothing changes
	}{
		{"PUT /v2/keys/k", "-", 201},
		{"PUT /config/local/log", `{"Level":"ERROR"}`, 204},
		{"GET /v2/auth/users", "-", 200},
		{"PUT /v2/auth/users/new", `{"user":"new","password":"p"}`, 201},
		{"DELETE /v2/auth/roles/reader", "-", 200},
		{"PUT /v2/members/1", `{"peerURLs":["http://127.0.0.1:1"]}`, 404},
		{"DELETE /v2/members/1", "-", 404},
		{"POST /v2/members", `{}`, 400},
		{"DELETE /v2/auth/enable", "-", 200},
	}

	for _, change := range []struct {
		name  string
		isOff bool // whether authentication is off at first
		apply func(web)
	}{
		{name: "nothing changes"},
		{name: "authentication is enabled", isOff: true, apply: func(w web) {
			w.expect(200, "", "PUT /v2/auth/enable", "")
		}},
		{name: "the caller is deleted", apply: func(w web) { w.expect(200, "root:p", "DELETE /v2/auth/users/bo", "") }},
		{name: "the caller is created again", apply: func(w web) {
			w.expect(200, "root:p", "DELETE /v2/auth/users/bo", "")
			w.expect(200, "root:p", "PUT /v2/auth/users/bo", `{"user":"bo","password":"new","roles":["root"]}`)
		}},
		{name: "the role is revoked", apply: func(w web) {
			w.expect(200, "root:p", "PUT /v2/auth/users/bo", `{"user":"bo","revoke":["root"]}`)
		}},
		{name: "the password is changed", apply: func(w web) {
			w.expect(200, "root:p", "PUT /v2/auth/users/bo", `{"user":"bo","password":"new"}`)
		}},
	} {
		t.Run(change.name, func(t *testing.T) {
			w := newWeb(t)
			w.enableV2()
			w.expect(200, "root:p", "PUT /v2/auth/users/bo", `{"user":"bo","password":"p","roles":["root"]}`)
			caller := "bo:p"
			if change.isOff {
				w.expect(200, "root:p", "DELETE /v2/auth/enable", "")
				caller = "stranger:p"
			}

			var held []func() int
			for _, r := range requests {
				held = append(held, w.hold(caller, r.request, r.body))
			}
			if change.apply != nil {
				change.apply(w)
			}
			for i, r := range requests {
				want := r.served
				if change.apply != nil {
					want = http.StatusUnauthorized
				}
				assert.Equal(t, want, held[i](), "A8: %s", r.request)
			}
		})
	}
}
