package apply

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/lease"
)

// storeWithLease writes to the store directly, so that the lease need not
// exist.
func (m *member) storeWithLease(key, value string, lease int64) {
	txn := m.kv.Write()
	txn.Put([]byte(key), []byte(value), lease)
	txn.End()
}

func (m *member) stored(key string) *mvccpb.KeyValue {
	m.t.Helper()
	resp := m.get(&pb.RangeRequest{Key: []byte(key)})
	require.Len(m.t, resp.Kvs, 1, "key %s", key)
	return resp.Kvs[0]
}

// The key starts with the value "old" and lease 7. Each row is named after what the put keeps, and ends with the
// expected value and lease.
func TestAPutCanKeepTheValueOrTheLease(t *testing.T) {
	for _, tc := range []struct {
		name  string
		put   *pb.PutRequest
		value string
		lease int64
	}{
		{"nothing", &pb.PutRequest{Value: []byte("new")}, "new", 0},
		{"the value", &pb.PutRequest{IgnoreValue: true}, "old", 0},
		{"the lease", &pb.PutRequest{Value: []byte("new"), IgnoreLease: true}, "new", 7},
		{"both", &pb.PutRequest{IgnoreValue: true, IgnoreLease: true}, "old", 7},
	} {
		for _, inTxn := range []bool{false, true} {
			t.Run(tc.name, func(t *testing.T) {
				m := newMember(t)
				m.storeWithLease("k", "old", 7)
				r := &pb.InternalRaftRequest{Put: tc.put.CloneVT()}
				r.Put.Key = []byte("k")
				if inTxn {
					r = &pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{opPut(r.Put)}}}
				}
				require.NoError(t, m.apply(r).Err)
				kv := m.stored("k")
				require.Equal(t, tc.value, string(kv.Value))
				require.Equal(t, tc.lease, kv.Lease)
				require.EqualValues(t, 2, kv.Version, "a put creates a new version, whatever it keeps")
			})
		}
	}
}

func TestAPutReturnsThePreviousKeyValueOnlyWhenAsked(t *testing.T) {
	m := newMember(t)
	put := func(r *pb.PutRequest) *pb.PutResponse {
		r.Key = []byte("k")
		res := m.apply(&pb.InternalRaftRequest{Put: r})
		require.NoError(t, res.Err)
		return res.Resp.(*pb.PutResponse)
	}
	require.Nil(t, put(&pb.PutRequest{Value: []byte("1"), PrevKv: true}).PrevKv, "the key did not exist")
	require.Nil(t, put(&pb.PutRequest{Value: []byte("2")}).PrevKv)
	require.Nil(t, put(&pb.PutRequest{IgnoreValue: true}).PrevKv, "it was read, but not asked for")
	shown := put(&pb.PutRequest{Value: []byte("3"), PrevKv: true}).PrevKv
	require.Equal(t, "2", string(shown.Value))
	require.EqualValues(t, 4, shown.ModRevision) // The three earlier puts had the revisions 2, 3 and 4.
}

func TestADeleteReturnsTheDeletedKeys(t *testing.T) {
	m := newMember(t)
	for _, key := range []string{"a", "b", "c"} { // revisions 2 to 4
		m.put(key, "v"+key)
	}
	del := func(r *pb.DeleteRangeRequest) *pb.DeleteRangeResponse {
		res := m.apply(&pb.InternalRaftRequest{DeleteRange: r})
		require.NoError(t, res.Err)
		return res.Resp.(*pb.DeleteRangeResponse)
	}
	two := del(&pb.DeleteRangeRequest{Key: []byte("a"), RangeEnd: []byte("c"), PrevKv: true})
	require.EqualValues(t, 2, two.Deleted)
	require.EqualValues(t, 5, two.Header.Revision, "a delete creates a revision")
	require.Len(t, two.PrevKvs, 2)
	require.Equal(t, "va", string(two.PrevKvs[0].Value))
	require.Equal(t, "vb", string(two.PrevKvs[1].Value))

	none := del(&pb.DeleteRangeRequest{Key: []byte("a"), PrevKv: true})
	require.Zero(t, none.Deleted)
	require.Empty(t, none.PrevKvs)
	require.EqualValues(t, 5, none.Header.Revision, "a delete that deletes nothing must not create a revision")

	last := del(&pb.DeleteRangeRequest{Key: []byte("c")})
	require.EqualValues(t, 1, last.Deleted)
	require.EqualValues(t, 6, last.Header.Revision)
	require.Empty(t, last.PrevKvs, "they were not requested")
}

// If a put refers to both a missing lease and a missing key, etcd 3.4.23 reports the lease for a plain put,
// but the key for a put inside a transaction.
func TestTheOrderOfThePutChecks(t *testing.T) {
	both := &pb.PutRequest{Key: []byte("none"), Lease: 7, IgnoreValue: true}
	leased := &pb.PutRequest{Key: []byte("k"), Value: []byte("v"), Lease: 7}
	for _, tc := range []struct {
		name string
		r    *pb.InternalRaftRequest
		want error
	}{
		{"a put with a missing lease", &pb.InternalRaftRequest{Put: leased}, lease.ErrLeaseNotFound},
		{"a put checks the lease first", &pb.InternalRaftRequest{Put: both}, lease.ErrLeaseNotFound},
		{"a transaction with a missing lease",
			&pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{opPut(leased)}}},
			lease.ErrLeaseNotFound},
		{"a transaction checks the key first",
			&pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{opPut(both)}}}, ErrKeyNotFound},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m := newMember(t)
			require.ErrorIs(t, m.apply(tc.r).Err, tc.want)
			require.EqualValues(t, 1, m.kv.Rev(), "nothing was written")
			require.Equal(t, "<none>", m.value("k"))
		})
	}
}
