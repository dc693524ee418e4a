package apply

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/auth"
)

// newGuardedMember returns a member with authentication enabled. User u may read the key r, write w, and
// both read and write b. Lease 1 has a key that u may write, and lease 2 has one that only root may write.
func newGuardedMember(t *testing.T) *member {
	m := newMember(t)
	// The server normally attaches keys to their leases. This test has no server, so it does that itself.
	for id, key := range map[lease.ID]string{1: "w", 2: "secret"} {
		_, err := m.lessor.Grant(id, 1000)
		require.NoError(t, err)
		require.NoError(t, m.lessor.Assign([]byte(key), id))
	}
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "root", Options: &authpb.UserAddOptions{NoPassword: true}}},
		{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}},
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "u", Options: &authpb.UserAddOptions{NoPassword: true}}},
		{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: "a"}},
		{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "u", Role: "a"}},
		grantKey(authpb.Permission_READ, "r"),
		grantKey(authpb.Permission_WRITE, "w"),
		grantKey(authpb.Permission_READWRITE, "b"),
		{AuthEnable: &pb.AuthEnableRequest{}},
	} {
		require.NoError(t, m.apply(r).Err, "%v", r)
	}
	m.a = Authorize(m.a, m.authStore, m.lessor)
	return m
}

func grantKey(what authpb.Permission_Type, key string) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{AuthRoleGrantPermission: &pb.AuthRoleGrantPermissionRequest{
		Name: "a", Perm: &authpb.Permission{PermType: what, Key: []byte(key)},
	}}
}

// as applies r for a user with the current auth revision.
func (m *member) as(user string, r *pb.InternalRaftRequest) error {
	r.Header = &pb.RequestHeader{ID: 1, Username: user, AuthRevision: m.authStore.Revision()}
	return m.apply(r).Err
}

// strictly runs the stricter permission check that comes before r is proposed.
func (m *member) strictly(user string, r *pb.InternalRaftRequest) error {
	return Permitted(m.authStore, m.lessor, &auth.Info{Username: user, Revision: m.authStore.Revision()}, r)
}

func rangeOp(key, end string) *pb.RequestOp {
	return &pb.RequestOp{
		Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(key), RangeEnd: []byte(end)}},
	}
}

func putOp(r *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: r}}
}

func deleteOp(r *pb.DeleteRangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}}
}

func txnOp(r *pb.TxnRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: r}}
}

func txnOf(ops ...*pb.RequestOp) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: ops}}
}

func compareOf(key string) *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Compare: []*pb.Compare{{Key: []byte(key)}}}}
}

// A request is denied unless its user has every permission that it needs. This is checked before the proposal, and
// again when the entry is applied. The last two columns are the errors for user u at apply and before the
// proposal.
//
// The rows marked A2 (see final/test/REGRESSIONS.md) need a check that etcd 3.4 omits. Our server makes that check only
// before the proposal, because all members must apply an entry alike.
func TestPermissionsThatRequestsNeed(t *testing.T) {
	key := func(k string) []byte { return []byte(k) }

	// User u has the role a, which may read the key r and write the key w. Lease 1 holds w, and lease 2 holds a
	// key that only root may write.
	for _, row := range []struct {
		name          string
		r             *pb.InternalRaftRequest
		apply, before error
	}{
		{"put", &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: key("w")}}, nil, nil},
		{"put a key that u may only read", &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: key("r")}}, denied, denied},
		{"put, and see the old value",
			&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: key("w"), PrevKv: true}}, denied, denied},
		{"put with the lease of u", &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: key("w"), Lease: 1}}, nil, nil},
		{"put with root's lease",
			&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: key("w"), Lease: 2}}, denied, denied},
		{"range", &pb.InternalRaftRequest{Range: &pb.RangeRequest{Key: key("r")}}, nil, nil},
		{"range too far",
			&pb.InternalRaftRequest{Range: &pb.RangeRequest{Key: key("r"), RangeEnd: key("s")}}, denied, denied},
		{"delete", &pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{Key: key("w")}}, nil, nil},
		{"delete an open-ended range",
			&pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{Key: key("w"), RangeEnd: []byte{0}}},
			denied, denied},
		{"delete, and see the old value",
			&pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{Key: key("w"), PrevKv: true}}, denied, denied},
		{"txn", txnOf(rangeOp("r", ""), putOp(&pb.PutRequest{Key: key("w")})), nil, nil},
		{"txn that ranges", txnOf(rangeOp("w", "")), denied, denied},
		{"txn that puts", txnOf(putOp(&pb.PutRequest{Key: key("r")})), denied, denied},
		{"txn that deletes", txnOf(deleteOp(&pb.DeleteRangeRequest{Key: key("r")})), denied, denied},
		{"txn that deletes nothing",
			txnOf(deleteOp(&pb.DeleteRangeRequest{Key: key("r"), RangeEnd: key("q")})), denied, denied},
		{"txn that returns what it deletes",
			txnOf(deleteOp(&pb.DeleteRangeRequest{Key: key("w"), PrevKv: true})), denied, denied},
		{"txn that compares", compareOf("r"), nil, nil},
		{"txn that compares a key that u may not read", compareOf("w"), denied, denied},
		{"the branch that does not run",
			&pb.InternalRaftRequest{Txn: &pb.TxnRequest{Failure: []*pb.RequestOp{rangeOp("w", "")}}}, denied, denied},

		{"A2: txn in a txn", txnOf(txnOp(txnOf(putOp(&pb.PutRequest{Key: key("secret")})).Txn)), nil, denied},
		{"A2: compare in a txn in a txn", txnOf(txnOp(compareOf("secret").Txn)), nil, denied},
		{"A2: txn that returns the old value", txnOf(putOp(&pb.PutRequest{Key: key("w"), PrevKv: true})), nil, denied},
		{"A2: txn with root's lease", txnOf(putOp(&pb.PutRequest{Key: key("w"), Lease: 2})), nil, denied},

		{"grants a lease", &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: 3, TTL: 100}}, nil, nil},
		{"revokes root's lease", &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: 2}}, denied, denied},
		{"revokes the lease of u", &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: 1}}, nil, nil},
		{"creates a user", &pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{Name: "x"}}, denied, denied},
		{"asks about u", &pb.InternalRaftRequest{AuthUserGet: &pb.AuthUserGetRequest{Name: "u"}}, nil, nil},
		{"asks about root", &pb.InternalRaftRequest{AuthUserGet: &pb.AuthUserGetRequest{Name: "root"}}, denied, denied},
		{"asks about the role of u", &pb.InternalRaftRequest{AuthRoleGet: &pb.AuthRoleGetRequest{Role: "a"}}, nil, nil},
		{"asks about another role",
			&pb.InternalRaftRequest{AuthRoleGet: &pb.AuthRoleGetRequest{Role: "root"}}, denied, denied},
		{"asks about all", &pb.InternalRaftRequest{AuthUserList: &pb.AuthUserListRequest{}}, denied, denied},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := newGuardedMember(t)
			require.Equal(t, row.before, m.strictly("u", row.r), "before the proposal")
			require.NoError(t, m.strictly("root", row.r))
			rev := m.kv.Rev()
			require.Equal(t, row.apply, m.as("u", row.r), "at apply")
			if row.apply != nil {
				require.Equal(t, rev, m.kv.Rev(), "a refused request must change nothing")
			}
		})
	}
}

var denied = auth.ErrPermissionDenied

// An entry is rejected if it has no user, because it was proposed while authentication was off, or if the
// auth store has changed since its permissions were checked.
func TestAnEntryIsBoundToTheAuthRevision(t *testing.T) {
	m := newGuardedMember(t)
	put := &pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("w"), Value: []byte("v")}}
	require.ErrorIs(t, m.apply(put).Err, auth.ErrUserEmpty, "it has no header")
	put.Header = &pb.RequestHeader{ID: 1, Username: "u", AuthRevision: m.authStore.Revision()}
	require.NoError(t, m.apply(put).Err)
	require.NoError(t, m.as("root", &pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{
		Name: "x", Options: &authpb.UserAddOptions{NoPassword: true}}}))
	put.Header.ID = 2
	require.ErrorIs(t, m.apply(put).Err, auth.ErrAuthOldRevision)
	require.EqualValues(t, 2, m.kv.Rev()) // Only one of the three puts was executed.
	require.NoError(t, m.as("u", put))    // m.as gives the entry the current auth revision.

	require.NoError(t, m.as("root", &pb.InternalRaftRequest{AuthDisable: &pb.AuthDisableRequest{}}))
	put.Header = nil
	require.NoError(t, m.apply(put).Err, "nothing is checked any more")
}

// A transaction is permitted only if the user has permission for every key that its operations return or modify,
// however deeply they are nested (row A2 in final/test/REGRESSIONS.md). The list d.needs holds the permissions that the
// random transaction requires. The test checks them one by one to compute the expected result.
func TestRegression_A2_APermittedTxnConsistsOfPermittedOperations(t *testing.T) {
	m := newGuardedMember(t)
	who := &auth.Info{Username: "u", Revision: m.authStore.Revision()}
	permitted, refused := 0, 0
	rapid.Check(t, func(rt *rapid.T) {
		d := &txnGenerator{t: rt}
		r := d.txn(3) // nested up to three levels deep
		want := error(nil)
		for _, n := range d.needs {
			ask := m.authStore.MayRead
			if n.write {
				ask = m.authStore.MayWrite
			}
			if err := ask(who, interval.New(n.key, n.end)); err != nil {
				want = err
			}
		}
		got := Permitted(m.authStore, m.lessor, who, &pb.InternalRaftRequest{Txn: r})
		if fmt.Sprint(got) != fmt.Sprint(want) {
			rt.Fatalf("%v: %v, want %v for %v", r, got, want, d.needs)
		}
		if want == nil {
			permitted++
		} else {
			refused++
		}
	})
	require.Positive(t, permitted)
	require.Positive(t, refused)
}

type need struct {
	write    bool
	key, end []byte
}

// txnGenerator generates a transaction, and records the permissions that it
// needs.
type txnGenerator struct {
	t     *rapid.T
	needs []need
}

// key prefers keys that user u may use, because otherwise hardly any transaction would be
// permitted.
func (d *txnGenerator) key(write bool) (key, end []byte) {
	good := "rb"
	if write {
		good = "wb"
	}
	key = []byte{rapid.SampledFrom([]byte(good+good+good+good+good+good+good+"rws")).Draw(d.t, "key")}
	ends := [][]byte{nil, nil, nil, nil, nil, nil, nil, append(key[:1:1], 0), {0}, []byte("z")}
	end = rapid.SampledFrom(ends).Draw(d.t, "end")
	return key, end
}

func (d *txnGenerator) sometimes(what string) bool { return rapid.IntRange(0, 9).Draw(d.t, what) == 0 }

func (d *txnGenerator) txn(depth int) *pb.TxnRequest {
	r := &pb.TxnRequest{}
	for range rapid.IntRange(0, 1).Draw(d.t, "compares") {
		key, end := d.key(false)
		d.needs = append(d.needs, need{false, key, end})
		r.Compare = append(r.Compare, &pb.Compare{Key: key, RangeEnd: end})
	}
	for _, branch := range []*[]*pb.RequestOp{&r.Success, &r.Failure} {
		for range rapid.IntRange(0, 2).Draw(d.t, "operations") {
			*branch = append(*branch, d.op(depth))
		}
	}
	return r
}

func (d *txnGenerator) op(depth int) *pb.RequestOp {
	switch rapid.IntRange(0, 3).Draw(d.t, "operation") {
	case 0:
		key, end := d.key(false)
		d.needs = append(d.needs, need{false, key, end})
		return rangeOp(string(key), string(end))
	case 1:
		key, end := d.key(true)
		del := &pb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: d.sometimes("shows")}
		d.needs = append(d.needs, need{true, key, end}, need{!del.PrevKv, key, end})
		return deleteOp(del)
	case 2:
		if depth > 0 {
			return txnOp(d.txn(depth - 1))
		}
	}
	key, _ := d.key(true)
	put := &pb.PutRequest{Key: key, PrevKv: d.sometimes("shows")}
	d.needs = append(d.needs, need{true, key, nil}, need{!put.PrevKv, key, nil})
	if d.sometimes("lease") {
		put.Lease = rapid.SampledFrom([]int64{1, 2}).Draw(d.t, "of")
		d.needs = append(d.needs, need{true, []byte(map[int64]string{1: "w", 2: "secret"}[put.Lease]), nil})
	}
	return putOp(put)
}

// Every entry is checked when it is applied, so the check has to be cheap.
func TestCheckingAnEntryAllocatesNothing(t *testing.T) {
	m := newGuardedMember(t)
	p := permission{authStore: m.authStore, lessor: m.lessor}
	r := txnOf(rangeOp("r", ""), putOp(&pb.PutRequest{Key: []byte("w")}))
	who := &auth.Info{Username: "u", Revision: m.authStore.Revision()}
	require.Zero(t, testing.AllocsPerRun(100, func() {
		if p.request(who, r) != nil {
			panic("denied")
		}
	}))
}

// A transaction that writes must be refused at apply if the auth store has changed since the proposal, and
// accepted otherwise. That check skips nested transactions, so BindToAuthRevision copies a nested write into the
// outer failure branch, which is checked but never runs. It must not do so if the transaction has comparisons,
// because the failure branch could then run.
func TestATxnIsRefusedIfItsAuthRevisionIsOld(t *testing.T) {
	m := newGuardedMember(t)
	p := permission{authStore: m.authStore, lessor: m.lessor}
	now := &auth.Info{Username: "u", Revision: m.authStore.Revision()}
	before := &auth.Info{Username: "u", Revision: now.Revision - 1}
	check := func(t rapid.TB, r *pb.TxnRequest) {
		entry := &pb.InternalRaftRequest{Txn: BindToAuthRevision(r, r)}
		if err := p.request(now, entry); err != nil {
			t.Fatalf("a bound txn must be accepted at the current auth revision: %v became %v: %v", r, entry.Txn, err)
		}
		if err := p.request(before, entry); err != auth.ErrAuthOldRevision {
			t.Fatalf("a bound txn must be refused at an old auth revision: %v became %v: %v", r, entry.Txn, err)
		}
		if entry.Txn != r && len(r.Compare) > 0 {
			t.Fatalf("%v has a comparison, so its failure branch may run and must not be changed", r)
		}
		require.Equal(t, r.Success, entry.Txn.Success)
	}
	check(t, hiddenPut()) // a transaction that contains only a nested transaction with a put
	rapid.Check(t, func(t *rapid.T) {
		d := &txnGenerator{t: t}
		r := d.txn(3)
		if !IsTxnReadonly(r) && Permitted(m.authStore, m.lessor, now, &pb.InternalRaftRequest{Txn: r}) == nil {
			check(t, r)
		}
	})
}

// hiddenPut is a put inside a nested transaction, for which 3.4 checks no permission.
func hiddenPut() *pb.TxnRequest {
	put := putOp(&pb.PutRequest{Key: []byte("w"), Value: []byte("v")})
	nested := txnOp(&pb.TxnRequest{Success: []*pb.RequestOp{put}})
	return &pb.TxnRequest{Success: []*pb.RequestOp{nested}}
}

// BindToAuthRevision copies a nested put into the failure branch. The copy must neither run nor appear in the
// response.
func TestATxnBoundToAnAuthRevisionHasTheSameResponse(t *testing.T) {
	m := newMember(t)
	r := hiddenPut() // It contains only a nested transaction, which puts w=v.
	bound := BindToAuthRevision(r, r)
	require.Len(t, bound.Failure, 1)
	require.Empty(t, r.Failure, "the client's request must not be modified")
	res := m.txn(bound)
	require.NoError(t, res.Err)
	resp := res.Resp.(*pb.TxnResponse)
	require.True(t, resp.Succeeded)
	require.Len(t, resp.Responses, 1)
	require.EqualValues(t, 2, m.kv.Rev())
	require.Equal(t, "v", m.value("w"))
}

// Revoking a lease needs write permission for each of its keys. As in etcd 3.4, the user and the auth revision are
// checked only along with a key, so anyone can revoke a lease that has no keys. User u may write the keys b and w,
// and may only read r.
func TestRevokingALeaseNeedsWritePermissionForEachKey(t *testing.T) {
	for _, row := range []struct {
		name        string
		keys        []string
		user        string
		oldRevision bool
		want        error
	}{
		{name: "keys under two permissions", keys: []string{"b", "w"}, user: "u"},
		{name: "a forbidden key comes first", keys: []string{"a", "b", "w"}, user: "u", want: denied},
		{name: "a read-only key is in between", keys: []string{"b", "r", "w"}, user: "u", want: denied},
		{name: "a forbidden key comes last", keys: []string{"b", "w", "w\x00"}, user: "u", want: denied},
		{name: "root", keys: []string{"a", "z"}, user: "root"},
		{name: "an unknown user", keys: []string{"b"}, user: "x", want: denied},
		{
			name:        "an old auth revision",
			keys:        []string{"b"},
			user:        "root",
			oldRevision: true,
			want:        auth.ErrAuthOldRevision,
		},
		{name: "no keys and an unknown user", user: "x"},
		{name: "no keys and an old auth revision", user: "u", oldRevision: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := newGuardedMember(t)
			_, err := m.lessor.Grant(3, 1000)
			require.NoError(t, err)
			for _, key := range row.keys {
				require.NoError(t, m.lessor.Assign([]byte(key), 3))
			}
			header := &pb.RequestHeader{Username: row.user, AuthRevision: m.authStore.Revision()}
			if row.oldRevision {
				header.AuthRevision--
			}

			revoke := &pb.InternalRaftRequest{Header: header, LeaseRevoke: &pb.LeaseRevokeRequest{ID: 3}}
			require.Equal(t, row.want, m.apply(revoke).Err)
		})
	}
}
