package v2auth

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/apply"
)

// member is a fake Server that applies each request immediately.
type member struct {
	v2store.Store
	mu      sync.Mutex
	applier apply.ApplierV2
	log     []string            // the path and value of each proposed request
	before  func(r *pb.Request) // if not nil, it is called before r is applied
}

func newMember() *member {
	tree := v2store.New("/0", "/1")
	return &member{Store: tree, applier: apply.NewApplierV2(nil, tree, nil, nil)}
}

func (m *member) ClusterID() ids.ID { return 7 }

func (m *member) GetV2(path string, recursive bool) (*v2store.Event, error) {
	return m.Get(path, recursive)
}

func (m *member) DoV2(_ context.Context, r *pb.Request) (*v2store.Event, error) {
	if m.before != nil {
		m.before(r)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.log = append(m.log, r.Path+" "+r.Val)
	res, err := apply.ApplyV2Request(m.applier, r)
	if err != nil {
		return nil, err
	}
	event, _ := res.Resp.(*v2store.Event)
	return event, res.Err
}

// api is the HTTP side of a member, as a client sees it.
type api struct {
	t       *testing.T
	member  *member
	store   *Store
	handler http.Handler
	logged  bytes.Buffer
}

func newAPI(t *testing.T) *api {
	a := &api{t: t, member: newMember()}
	a.store = NewStore(a.member, Options{
		BcryptCost: 4, TrustCertificates: true, Logger: slog.New(slog.NewTextHandler(&a.logged, nil)),
	})
	a.handler = NewHandler(a.store)
	return a
}

// request returns a request with the credentials in who, which has the form "name:password". If who is
// empty, the request has no credentials.
func request(who, method, target, body string) *http.Request {
	r := httptest.NewRequest(method, target, strings.NewReader(body))
	if name, password, ok := strings.Cut(who, ":"); ok {
		r.SetBasicAuth(name, password)
	}
	return r
}

// ask sends a request to /v2/auth, checks the status code, and returns the body of the response.
func (a *api) ask(who string, status int, method, path, body string) string {
	a.t.Helper()
	w := httptest.NewRecorder()
	a.handler.ServeHTTP(w, request(who, method, "/v2/auth"+path, body))
	require.Equal(a.t, status, w.Code, "%s %s %s by %q: %s", method, path, body, who, w.Body)
	return strings.TrimSuffix(w.Body.String(), "\n")
}

// enabled turns authentication on. Root has the password "rp", joe has the password "jp" and may read /a/*,
// and guests have no permissions.
func (a *api) enabled() *api {
	a.t.Helper()
	a.ask("", 201, "PUT", "/users/root", `{"user":"root","password":"rp"}`)
	a.ask("", 201, "PUT", "/roles/guest", `{"role":"guest"}`)
	a.ask("", 201, "PUT", "/roles/reader", `{"role":"reader","permissions":{"kv":{"read":["/a/*"]}}}`)
	a.ask("", 200, "PUT", "/users/joe", `{"user":"joe","password":"jp","roles":["reader"]}`)
	a.ask("", 200, "PUT", "/enable", "")
	return a
}

func (a *api) mayRead(who, key string) bool {
	return a.store.MayUseKey(request(who, "GET", "/v2/keys"+key, ""), key, false, false)
}
