package model_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
)

func put(t *testing.T, s *model.Store, key, value string) {
	t.Helper()
	_, err := s.Put(&pb.PutRequest{Key: []byte(key), Value: []byte(value)})
	require.NoError(t, err)
}

// After Clone, a change to either store must not be visible in the other.
func TestACloneIsIndependent(t *testing.T) {
	s := model.New()
	for range 5 { // leave spare capacity, so that a later append does not copy
		put(t, s, "a", "1")
	}
	before := s.Timeline()
	c := s.Clone()
	require.Equal(t, s.Hash(), c.Hash())
	put(t, s, "a", "of s")
	put(t, c, "a", "of c")
	_, err := c.LeaseGrant(&pb.LeaseGrantRequest{ID: 1, TTL: 9})
	require.NoError(t, err)
	require.NoError(t, c.UserAdd(&pb.AuthUserAddRequest{Name: "al"}))
	// The five earlier puts took revisions 2 to 6, so in each store the sixth put has revision 7.
	require.Equal(t, before+"7.0  put    a = of s   create 2, mod 7, version 6\n", s.Timeline())
	require.Equal(t, before+"7.0  put    a = of c   create 2, mod 7, version 6\n", c.Timeline())
	require.Empty(t, s.LeaseLeases(&pb.LeaseLeasesRequest{}).Leases)
	require.Empty(t, s.Users())
}

// Two stores must have different hashes if any request, now or later, could get different responses from
// them.
func TestHashDiffersForDifferentStores(t *testing.T) {
	seen := map[uint64]string{}
	for name, requests := range map[string][]any{
		"nothing":        nil,
		"a = b":          {&pb.PutRequest{Key: []byte("a"), Value: []byte("b")}},
		"ab = ''":        {&pb.PutRequest{Key: []byte("ab")}},
		"put and delete": {&pb.PutRequest{Key: []byte("a")}, &pb.DeleteRangeRequest{Key: []byte("a")}},
		"two deletes": {&pb.PutRequest{Key: []byte("a")}, &pb.DeleteRangeRequest{Key: []byte("a")},
			&pb.PutRequest{Key: []byte("a")}, &pb.DeleteRangeRequest{Key: []byte("a")}},
		"compacted":      {&pb.CompactionRequest{Revision: 1}},
		"a lease":        {&pb.LeaseGrantRequest{ID: 1, TTL: 9}},
		"a longer lease": {&pb.LeaseGrantRequest{ID: 1, TTL: 10}},
		"another lease":  {&pb.LeaseGrantRequest{ID: 2, TTL: 9}},
		"a key attached": {&pb.LeaseGrantRequest{ID: 1, TTL: 9}, &pb.PutRequest{Key: []byte("a"), Lease: 1}},
		"a user":         {&pb.AuthUserAddRequest{Name: "u"}},
		"a password":     {&pb.AuthUserAddRequest{Name: "u", Password: "p"}},
		"a role":         {&pb.AuthRoleAddRequest{Name: "u"}},
		"a permission":   {&pb.AuthRoleAddRequest{Name: "u"}, grant("u", authpb.Permission_READ, "a", "")},
		"write access":   {&pb.AuthRoleAddRequest{Name: "u"}, grant("u", authpb.Permission_WRITE, "a", "")},
		"the root role": {
			&pb.AuthUserAddRequest{Name: "root"},
			&pb.AuthUserGrantRoleRequest{User: "root", Role: "root"},
		},
		"authentication": {
			&pb.AuthUserAddRequest{Name: "root"},
			&pb.AuthUserGrantRoleRequest{User: "root", Role: "root"},
			&pb.AuthEnableRequest{},
		},
		"a key unattached": {&pb.LeaseGrantRequest{ID: 1, TTL: 9}, &pb.PutRequest{Key: []byte("a")}},
	} {
		s, again := model.New(), model.New()
		for _, r := range requests {
			for _, s := range []*model.Store{s, again} {
				_, err := s.Do(r)
				require.NoError(t, err)
			}
		}
		require.Equal(t, s.Hash(), again.Hash(), name)
		require.Empty(t, seen[s.Hash()], "the same hash as %s", name)
		seen[s.Hash()] = name
	}
}

// The caller may modify a request or a response afterward without changing the store's history.
func TestResponsesAndRequestsShareNoMemoryWithTheHistory(t *testing.T) {
	s := model.New()
	request := &pb.PutRequest{Key: []byte("a"), Value: []byte("1")}
	_, err := s.Put(request)
	require.NoError(t, err)
	watch := &pb.WatchCreateRequest{Key: []byte("a"), StartRevision: 1}
	w, err := s.Watch(watch)
	require.NoError(t, err)
	watch.Key[0], request.Key[0], request.Value[0] = 'x', 'x', 'x'
	before := s.Timeline()
	got, err := s.Range(one("a"))
	require.NoError(t, err)
	got.Kvs[0].Value[0] = 'x'
	events, _, err := s.Events(w)
	require.NoError(t, err)
	require.Len(t, events, 1)
	events[0].Kv.Value[0] = 'x'
	resp, err := s.Put(&pb.PutRequest{Key: []byte("a"), PrevKv: true})
	require.NoError(t, err)
	resp.PrevKv.Value[0] = 'x'
	require.Contains(t, s.Timeline(), before)
}

// A refused request must leave the store's hash unchanged, so that later requests get the same responses. The
// store has only the key "a", and is compacted at its current revision, 3. Each request refers to a lease, key,
// revision, user or role that is not there, omits a required field, or asks for too long a TTL.
func TestARefusedRequestChangesNothing(t *testing.T) {
	s := model.New()
	put(t, s, "a", "1")
	put(t, s, "a", "2")
	_, err := s.Compact(&pb.CompactionRequest{Revision: 3})
	require.NoError(t, err)
	before := s.Hash()
	for _, r := range []any{
		&pb.PutRequest{Key: []byte("a"), Lease: 1}, &pb.PutRequest{Key: []byte("x"), IgnoreLease: true},
		&pb.RangeRequest{Key: []byte("a"), Revision: 2}, &pb.DeleteRangeRequest{}, &pb.CompactionRequest{Revision: 9},
		&pb.TxnRequest{Success: ops(opPut("b", "1"), opGet(&pb.RangeRequest{Key: []byte("a"), Revision: 2}))},
		&pb.LeaseGrantRequest{TTL: model.MaxTTL + 1}, &pb.LeaseRevokeRequest{ID: 1},
		&pb.AuthEnableRequest{}, &pb.AuthUserAddRequest{},
		grant("r", authpb.Permission_READ, "a", ""), &pb.AuthRoleDeleteRequest{Role: "r"},
	} {
		response, err := s.Do(r)
		require.Error(t, err, "%v", r)
		require.Nil(t, response, "%v", r)
		require.Equal(t, before, s.Hash(), "%v", r)
	}
}

func TestDoPanicsOnAnythingButARequest(t *testing.T) {
	require.PanicsWithValue(t, "model: *etcdserverpb.PutResponse is not a request to a store", func() {
		model.New().Do(&pb.PutResponse{})
	})
}

// A put after a delete starts a new generation. The test deletes the key in three ways: directly, in a
// transaction, and by revoking its lease.
func TestVersionIsOneAgainAfterADelete(t *testing.T) {
	for _, end := range []any{
		&pb.DeleteRangeRequest{Key: []byte("a")},
		&pb.TxnRequest{Success: ops(opDel("a", "b"))},
		&pb.LeaseRevokeRequest{ID: 1},
	} {
		s := model.New()
		for _, r := range []any{
			&pb.LeaseGrantRequest{ID: 1, TTL: 9},
			&pb.PutRequest{Key: []byte("a"), Lease: 1}, &pb.PutRequest{Key: []byte("a"), Lease: 1},
			end, &pb.PutRequest{Key: []byte("a")},
		} {
			_, err := s.Do(r)
			require.NoError(t, err)
		}
		got, err := s.Range(one("a"))
		require.NoError(t, err)
		kv := got.Kvs[0]
		// The first two puts and the delete took revisions 2 to 4, so the last put has revision 5.
		require.Equal(t, []int64{5, 5, 1}, []int64{kv.CreateRevision, kv.ModRevision, kv.Version},
			"a put after a delete begins a new generation: created now, version 1 (book §1.2); deleted by %T", end)
	}
}

// All compares see the state from before the transaction (rule 1 of Txn). This test checks the case that is
// easiest to get wrong, where a nested transaction compares a key that the outer transaction has just
// written.
func TestComparesSeeTheStateBeforeTheTransaction(t *testing.T) {
	s := model.New()
	got, err := s.Txn(&pb.TxnRequest{Success: ops(
		opPut("a", "1"),
		opTxn(&pb.TxnRequest{Compare: exists("a"), Success: ops(opPut("seen", "")), Failure: ops(opPut("unseen", ""))}),
	)})
	require.NoError(t, err)
	require.False(t, got.Responses[1].GetResponseTxn().Succeeded,
		"all compares of a transaction look at the state before it (rule 1 of Txn)")
	require.Contains(t, s.Timeline(), "put    unseen")
}

func TestRangeAcceptsTheLargestLimit(t *testing.T) {
	s := model.New()
	put(t, s, "a", "1")

	resp, err := s.Range(&pb.RangeRequest{Key: []byte("a"), Limit: math.MaxInt64})
	require.NoError(t, err)
	require.Len(t, resp.Kvs, 1)
	require.False(t, resp.More)
}
