package admission

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/statemachine"
)

// raftLog is the log of a cluster that has no network. Proposals are committed immediately, and a member
// applies them when the test calls catchUp.
type raftLog struct{ entries []raftpb.Entry }

// member is a state machine together with the Control that admits its requests.
type member struct {
	*Control
	t        testing.TB
	log      *raftLog
	results  map[uint64]apply.Result // the results of applied requests, keyed by request ID
	backlog  uint64                  // how many extra entries count as committed but not applied
	catchUps int                     // how often a request has made the member catch up
}

func (m *member) ID() ids.ID           { return 1 }
func (m *member) AppliedIndex() uint64 { return m.State.Applied().Index }
func (m *member) CommittedIndex() uint64 {
	return max(uint64(len(m.log.entries)), m.AppliedIndex()) + m.backlog
}

func (l *raftLog) start(t testing.TB, quotaBytes int64) *member {
	t.Helper()
	quiet := slog.New(slog.DiscardHandler)
	cfg := statemachine.Config{
		Logger: quiet, Member: 1, Cluster: 2, QuotaBytes: quotaBytes, BcryptCost: auth.MinBcryptCost,
		Database: backend.Config{
			Path: filepath.Join(t.TempDir(), "db"), BatchInterval: time.Hour, UnsafeNoFsync: true, Logger: quiet,
		},
	}
	var err error
	key := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(key, []byte("a secret that only members know"), 0o600))
	cfg.Tokens, err = auth.NewTokenProvider("jwt,sign-method=HS256,priv-key="+key, 0)
	require.NoError(t, err)
	db, err := backend.Open(cfg.Database)
	require.NoError(t, err)
	machine, err := statemachine.Open(cfg, db, nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, machine.Close()) })
	m := &member{t: t, log: l, results: map[uint64]apply.Result{}}
	m.Control = &Control{
		Log: quiet, Member: m, State: machine, IDs: ids.NewGenerator(1, time.UnixMilli(1)), MaxRequestBytes: 1000,
		MaxBacklog: 5000,
	}
	return m
}

// catchUp applies all committed entries.
func (m *member) catchUp() {
	m.t.Helper()
	for int(m.AppliedIndex()) < len(m.log.entries) {
		out, err := m.State.Apply(&m.log.entries[m.AppliedIndex()])
		require.NoError(m.t, err)
		m.results[out.Request] = out.Result
	}
}

// commit commits and applies r as if root had sent it to another member.
func (m *member) commit(r *pb.InternalRaftRequest) {
	m.t.Helper()
	m.catchUp()
	r.Header = &pb.RequestHeader{
		ID: uint64(len(m.log.entries)) + 1, Username: auth.Root, AuthRevision: m.State.Accounts().Revision(),
	}
	data, err := r.MarshalVTStrict()
	require.NoError(m.t, err)
	m.log.entries = append(m.log.entries, raftpb.Entry{Index: uint64(len(m.log.entries)) + 1, Term: 1, Data: data})
	m.catchUp()
	require.NoError(m.t, m.results[r.Header.ID].Err)
}

// The following methods change the auth store, as an operator might while a call is in progress.

func (m *member) addUser(name string) {
	m.t.Helper()
	m.commit(&pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{Name: name, Password: "p"}})
}

func (m *member) enableAuth() {
	m.t.Helper()
	m.commit(&pb.InternalRaftRequest{AuthEnable: &pb.AuthEnableRequest{}})
}

// permit lets user u write one more key.
func (m *member) permit(key string) {
	m.t.Helper()
	m.commit(&pb.InternalRaftRequest{AuthRoleGrantPermission: &pb.AuthRoleGrantPermissionRequest{
		Name: "writer", Perm: &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte(key)}}})
}

func (m *member) forbid(key string) {
	m.t.Helper()
	m.commit(&pb.InternalRaftRequest{
		AuthRoleRevokePermission: &pb.AuthRoleRevokePermissionRequest{Role: "writer", Key: []byte(key)},
	})
}

// makeAccounts creates two users: root, who may do everything, and u, who may read and write the key k.
func (m *member) makeAccounts() {
	m.t.Helper()
	m.addUser(auth.Root)
	m.addUser("u")
	m.commit(&pb.InternalRaftRequest{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: auth.Root}})
	m.commit(&pb.InternalRaftRequest{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: "writer"}})
	m.commit(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: auth.Root, Role: auth.Root}})
	m.commit(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "u", Role: "writer"}})
	m.permit("k")
}

func (m *member) value(key string) string {
	m.t.Helper()
	encoded, err := apply.Range(m.State.KV(), &pb.RangeRequest{Key: []byte(key)})
	require.NoError(m.t, err)
	resp, err := encoded.Proto()
	require.NoError(m.t, err)
	if len(resp.Kvs) == 0 {
		return "<none>"
	}
	return string(resp.Kvs[0].Value)
}

type userKey struct{}

// as returns the context of a request by the named user, who is anonymous if the name is empty.
func (m *member) as(user string) context.Context {
	return context.WithValue(m.t.Context(), userKey{}, user)
}

func (m *member) AuthInfoFromCtx(ctx context.Context) (*auth.Info, error) {
	accounts := m.State.Accounts()
	user, isNamed := ctx.Value(userKey{}).(string)
	switch {
	case !isNamed:
		return accounts.Identify(ctx, false)
	case user == "" || !accounts.Enabled():
		return nil, nil
	}
	return &auth.Info{Username: user, Revision: accounts.Revision()}, nil
}

func (m *member) LinearizableReadNotify(context.Context) error {
	m.catchUps++
	m.catchUp()
	return nil
}

// signIn returns a signed token, which all members accept immediately.
func (m *member) signIn(user string) (token string) {
	m.t.Helper()
	token, err := m.State.Accounts().Authenticate(auth.At{}, &pb.InternalAuthenticateRequest{Name: user})
	require.NoError(m.t, err)
	return token
}

// An outcome records what a request proposed and what it returned.
type outcome struct {
	proposed []*pb.InternalRaftRequest
	response any
	err      error
}

// run calls send with a function that commits and applies each proposal. Before the first proposal is
// committed, it calls the functions in meanwhile.
func (m *member) run(send func(ProposeFunc) (apply.Result, error), meanwhile ...func()) (o outcome) {
	result, err := send(func(_ context.Context, id uint64, data []byte) (apply.Result, error) {
		for _, change := range meanwhile {
			change()
		}
		meanwhile = nil

		request, _, err := pb.DecodeRaftEntry(data)
		require.NoError(m.t, err)
		o.proposed = append(o.proposed, request)
		m.log.entries = append(m.log.entries, raftpb.Entry{Index: uint64(len(m.log.entries)) + 1, Term: 1, Data: data})
		m.catchUp()
		return m.results[id], nil
	})
	o.response, o.err = result.Resp, cmp.Or(err, result.Err)
	return o
}

// write is like run, for a call to Write.
func (m *member) write(ctx context.Context, r *pb.InternalRaftRequest, meanwhile ...func()) outcome {
	return m.run(func(propose ProposeFunc) (apply.Result, error) { return m.Write(ctx, r, propose) }, meanwhile...)
}

func put(key, value string) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte(key), Value: []byte(value)}}
}

// oneLagsBehind returns two members. The second has not yet applied the entry that lets u write the key "new".
func oneLagsBehind(t testing.TB) (m, lagging *member) {
	log := new(raftLog)
	m, lagging = log.start(t, 0), log.start(t, 0)
	m.makeAccounts()
	m.enableAuth()
	lagging.catchUp()
	m.permit("new")
	return m, lagging
}
