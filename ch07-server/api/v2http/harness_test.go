package v2http

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testMember is a Server that has no log. It applies requests immediately, using the real applier and a real tree.
type testMember struct {
	t       testing.TB
	tree    v2store.Store
	cluster *membership.RaftCluster
	applier apply.ApplierV2

	mu          sync.Mutex
	leader      ids.ID
	proposalErr error // if not nil, every proposal fails with this error
	index       uint64
	last        pb.Request // the request that was applied most recently
}

const localID = ids.ID(0xa1)

func newTestMember(t testing.TB) *testMember {
	lg := slog.New(slog.DiscardHandler)
	m := &testMember{t: t, leader: localID}
	m.tree = v2store.New(membership.StoreClusterPrefix, membership.StoreKeysPrefix)
	m.cluster = membership.NewCluster(lg, "test")
	m.cluster.SetID(localID, 0xc1)
	m.cluster.SetStore(m.tree)
	m.applier = apply.NewApplierV2(lg, m.tree, m.cluster, nil)
	m.cluster.AddMember(&membership.Member{
		ID: localID, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{"http://127.0.0.1:2380"}},
	})
	published := membership.Attributes{Name: "m1", ClientURLs: []string{"http://127.0.0.1:2379"}}
	require.NoError(t, m.cluster.UpdateAttributes(localID, published))
	return m
}

func (m *testMember) DoV2(ctx context.Context, r *pb.Request) (*v2store.Event, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.proposalErr != nil {
		return nil, m.proposalErr
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	m.index++
	m.last = *r
	res, err := apply.ApplyV2Request(m.applier, r)
	if err != nil {
		return nil, err
	}
	e, _ := res.Resp.(*v2store.Event)
	return e, res.Err
}

func (m *testMember) GetV2(path string, recursive bool) (*v2store.Event, error) {
	return m.tree.Get(path, recursive)
}

func (m *testMember) WatchV2(path string, recursive, stream bool, since uint64) (v2store.Watcher, error) {
	return m.tree.Watch(path, recursive, stream, since)
}

func (m *testMember) ID() ids.ID          { return localID }
func (m *testMember) ClusterID() ids.ID   { return m.cluster.ID() }
func (m *testMember) AppliedTerm() uint64 { return 2 }

func (m *testMember) Leader() ids.ID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.leader
}

func (m *testMember) CommittedIndex() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.index
}

func (m *testMember) Members(context.Context, bool) ([]*membership.Member, error) {
	return m.cluster.Members(), nil
}

func (m *testMember) AddMember(_ context.Context, added membership.Member) ([]*membership.Member, error) {
	return m.configure(membership.AddConfChange(&added))
}

func (m *testMember) RemoveMember(_ context.Context, id ids.ID) ([]*membership.Member, error) {
	return m.configure(membership.RemoveConfChange(id))
}

func (m *testMember) UpdateMember(_ context.Context, id ids.ID, urls []string) ([]*membership.Member, error) {
	return m.configure(m.cluster.UpdateConfChange(id, urls))
}

func (m *testMember) configure(cc raftpb.ConfChange) ([]*membership.Member, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.proposalErr != nil {
		return nil, m.proposalErr
	}
	if err := m.cluster.ValidateConfigurationChange(cc); err != nil {
		return nil, err
	}
	return m.cluster.Members(), m.cluster.Apply(cc)
}

func (m *testMember) SelfStats() []byte   { return []byte(`{"self":1}`) }
func (m *testMember) LeaderStats() []byte { return []byte(`{"leader":1}`) }
func (m *testMember) StoreStats() []byte  { return m.tree.JsonStats() }

// response holds the status code, headers and body of an HTTP response.
type response struct {
	status int
	header http.Header
	body   string
}

// ask calls the handler directly, without a connection. It sends form as the body of a PUT or POST, and as
// the query string of any other request.
func (m *testMember) ask(method, path, form string) response {
	m.t.Helper()
	return askHandler(NewHandler(nil, m, nil, nil, nil), method, path, form)
}

func askHandler(h http.Handler, method, path, form string) response {
	var body io.Reader
	if method == "PUT" || method == "POST" {
		body = strings.NewReader(form)
	} else if form != "" {
		path += "?" + form
	}
	r := httptest.NewRequest(method, path, body)
	if body != nil {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return response{w.Code, w.Result().Header, w.Body.String()}
}

// serve serves the member on a real port. Its watches end when the test does, or when stop is called.
func (m *testMember) serve() (at *url.URL, stop func()) {
	serving, stop := context.WithCancel(context.Background())
	s := httptest.NewServer(NewHandler(nil, m, nil, nil, serving))
	m.t.Cleanup(func() { stop(); s.Close() })
	u, err := url.Parse(s.URL)
	require.NoError(m.t, err)
	return u, stop
}

// eventually polls until cond returns true.
func eventually(t testing.TB, cond func() bool, what string) {
	t.Helper()
	require.Eventually(t, cond, 10*time.Second, time.Millisecond, what)
}
