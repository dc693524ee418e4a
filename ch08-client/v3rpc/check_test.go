package v3rpc

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// The following helpers keep the transactions in the tables short.

func put(key string) *pb.RequestOp { return putReq(&pb.PutRequest{Key: []byte(key)}) }

func putReq(r *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: r}}
}

func get(key string) *pb.RequestOp { return getReq(&pb.RangeRequest{Key: []byte(key)}) }

func getReq(r *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

func del(key, end string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{
		RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)},
	}}
}

func then(ops ...*pb.RequestOp) []*pb.RequestOp   { return ops }
func orElse(ops ...*pb.RequestOp) []*pb.RequestOp { return ops }

func txn(success []*pb.RequestOp, failure ...[]*pb.RequestOp) *pb.RequestOp {
	r := &pb.TxnRequest{Success: success}
	if len(failure) > 0 {
		r.Failure = failure[0]
	}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: r}}
}

func puts(n int, prefix string) []*pb.RequestOp {
	ops := make([]*pb.RequestOp, n)
	for i := range ops {
		ops[i] = put(prefix + strconv.Itoa(i))
	}
	return ops
}

// A range request is refused if it has no key, or if its sort order or sort target is unknown.
func TestCheckRange(t *testing.T) {
	for _, c := range []struct {
		name string
		r    *pb.RangeRequest
		want error
	}{
		{"one key", &pb.RangeRequest{Key: []byte("a")}, nil},
		{"no key", &pb.RangeRequest{RangeEnd: []byte("a")}, rpctypes.ErrGRPCEmptyKey},
		{"an end below the key is an empty range, not an error", &pb.RangeRequest{Key: []byte("b"), RangeEnd: []byte("a")}, nil},
		{"highest sort order and target", &pb.RangeRequest{Key: []byte("a"), SortOrder: 2, SortTarget: 4}, nil},
		{"unknown sort target",
			&pb.RangeRequest{Key: []byte("a"), SortOrder: 1, SortTarget: 5}, rpctypes.ErrGRPCInvalidSortOption},
		{"unknown sort order", &pb.RangeRequest{Key: []byte("a"), SortOrder: 3}, rpctypes.ErrGRPCInvalidSortOption},
		{"negative sort target", &pb.RangeRequest{Key: []byte("a"), SortTarget: -1}, rpctypes.ErrGRPCInvalidSortOption},
	} {
		require.Equal(t, c.want, checkRangeRequest(c.r), c.name)
	}
}

// A put or a delete is refused if it has no key. A put is also refused if it gives a value or a lease while asking
// to keep the current one.
func TestCheckPutAndDelete(t *testing.T) {
	k := []byte("k")
	for _, c := range []struct {
		name string
		r    *pb.PutRequest
		want error
	}{
		{"key and value", &pb.PutRequest{Key: k, Value: k}, nil},
		{"an empty value is a value", &pb.PutRequest{Key: k}, nil},
		{"no key", &pb.PutRequest{Value: k}, rpctypes.ErrGRPCEmptyKey},
		{"IgnoreValue with a value",
			&pb.PutRequest{Key: k, Value: k, IgnoreValue: true}, rpctypes.ErrGRPCValueProvided},
		{"IgnoreLease with a lease",
			&pb.PutRequest{Key: k, Lease: 1, IgnoreLease: true}, rpctypes.ErrGRPCLeaseProvided},
		{"IgnoreValue and IgnoreLease", &pb.PutRequest{Key: k, IgnoreValue: true, IgnoreLease: true}, nil},
	} {
		require.Equal(t, c.want, checkPutRequest(c.r), c.name)
	}
	require.Equal(t, rpctypes.ErrGRPCEmptyKey, checkDeleteRequest(&pb.DeleteRangeRequest{RangeEnd: k}))
	require.NoError(t, checkDeleteRequest(&pb.DeleteRangeRequest{Key: k, RangeEnd: []byte("a")}))
}

// A transaction is refused if it could write a key twice, has an invalid operation, or has more than 128
// operations. A nested transaction may use what its parent has left of that limit. The errors are those of etcd
// 3.4.23, except in the rows marked "stricter", which that version accepts.
//
// In del(key, end), an empty end means that key alone, and "\x00" means no upper bound.
func TestCheckTxn(t *testing.T) {
	tooMany, dup, noKey := rpctypes.ErrGRPCTooManyOps, rpctypes.ErrGRPCDuplicateKey, rpctypes.ErrGRPCEmptyKey
	emptyCompare := []*pb.Compare{{}}
	for _, c := range []struct {
		name string
		r    *pb.TxnRequest
		want error
	}{
		{"empty transaction", &pb.TxnRequest{}, nil},
		{"different keys", &pb.TxnRequest{Success: then(put("a"), put("b"))}, nil},
		{"one key twice", &pb.TxnRequest{Success: then(put("a"), put("a"))}, dup},
		{"one key in both branches", &pb.TxnRequest{Success: then(put("a")), Failure: orElse(put("a"))}, nil},
		{"twice in the else branch", &pb.TxnRequest{Failure: orElse(put("a"), put("a"))}, dup},
		{"put and delete", &pb.TxnRequest{Success: then(put("a"), del("a", ""))}, dup},
		{"delete and put", &pb.TxnRequest{Success: then(del("a", ""), put("a"))}, dup},
		{"put in a deleted range", &pb.TxnRequest{Success: then(del("a", "c"), put("b"))}, dup},
		{"put at the end of a deleted range", &pb.TxnRequest{Success: then(del("a", "b"), put("b"))}, nil},
		{"put below a deleted range", &pb.TxnRequest{Success: then(del("b", "c"), put("a"))}, nil},
		{"the deleted range is empty", &pb.TxnRequest{Success: then(del("c", "a"), put("b"))}, nil},
		{"the deleted range is empty, at its key", &pb.TxnRequest{Success: then(del("c", "c"), put("c"))}, nil},
		{"deletes may overlap", &pb.TxnRequest{Success: then(del("a", "c"), del("b", "d"))}, nil},
		{"a key may be read and written", &pb.TxnRequest{Success: then(put("a"), get("a"))}, nil},
		{"stricter: put inside an open-ended delete", &pb.TxnRequest{Success: then(del("a", "\x00"), put("b"))}, dup},
		{"stricter: everything is deleted", &pb.TxnRequest{Success: then(put("b"), del("\x00", "\x00"))}, dup},
		{"put before an open-ended delete", &pb.TxnRequest{Success: then(del("b", "\x00"), put("a"))}, nil},

		{"outer put and nested put", &pb.TxnRequest{Success: then(put("a"), txn(then(put("a"))))}, dup},
		{"outer put and put in a nested else",
			&pb.TxnRequest{Success: then(put("a"), txn(nil, orElse(put("a"))))}, dup},
		{"put in both nested branches", &pb.TxnRequest{Success: then(txn(then(put("a")), orElse(put("a"))))}, nil},
		{"put or delete, by branch", &pb.TxnRequest{Success: then(txn(then(put("a")), orElse(del("a", ""))))}, nil},
		{"delete or put, by branch", &pb.TxnRequest{Success: then(txn(then(del("a", "")), orElse(put("a"))))}, nil},
		{"puts in two nested txns", &pb.TxnRequest{Success: then(txn(then(put("a"))), txn(then(put("a"))))}, dup},
		{"stricter: nested put, then nested delete",
			&pb.TxnRequest{Success: then(txn(then(put("a"))), txn(then(del("a", ""))))}, dup},
		{"nested delete, then nested put",
			&pb.TxnRequest{Success: then(txn(then(del("a", ""))), txn(then(put("a"))))}, dup},
		{"nested put, outer delete", &pb.TxnRequest{Success: then(txn(then(put("a"))), del("a", ""))}, dup},
		{"nested delete, outer put", &pb.TxnRequest{Success: then(txn(then(del("a", ""))), put("a"))}, dup},
		{"puts in both branches of one nested txn and in the else of another", &pb.TxnRequest{Success: then(txn(then(put("a")), orElse(put("a"))), txn(nil, orElse(put("a"))))}, dup},
		{"an outer delete hidden by a wider delete in the other branch", &pb.TxnRequest{Success: then(txn(then(put("b")), orElse(del("a", "z"))), del("a", "c"))}, dup},
		{"three deep", &pb.TxnRequest{Success: then(put("a"), txn(then(txn(then(put("a"))))))}, dup},
		{"three deep, by branch", &pb.TxnRequest{Success: then(txn(then(txn(then(put("a")))), orElse(txn(then(put("a"))))))}, nil},

		{"no request in an operation", &pb.TxnRequest{Success: then(&pb.RequestOp{})}, rpctypes.ErrGRPCKeyNotFound},
		{"put without a key", &pb.TxnRequest{Success: then(put(""))}, noKey},
		{"range without a key", &pb.TxnRequest{Success: then(get(""))}, noKey},
		{"delete without a key", &pb.TxnRequest{Success: then(del("", "a"))}, noKey},
		{"compare without a key", &pb.TxnRequest{Compare: emptyCompare}, noKey},
		{"nested compare without a key", &pb.TxnRequest{Success: then(&pb.RequestOp{
			Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Compare: emptyCompare}},
		})}, noKey},
		{"put with a value and IgnoreValue", &pb.TxnRequest{Failure: orElse(putReq(&pb.PutRequest{Key: []byte("a"), Value: []byte("v"), IgnoreValue: true}))}, rpctypes.ErrGRPCValueProvided},
		{"range with an unknown sort order", &pb.TxnRequest{Success: then(getReq(&pb.RangeRequest{Key: []byte("a"), SortOrder: 7}))}, rpctypes.ErrGRPCInvalidSortOption},

		{"as many as allowed", &pb.TxnRequest{Success: puts(128, "k")}, nil},
		{"one operation too many", &pb.TxnRequest{Success: puts(129, "k")}, tooMany},
		{"one operation too many in the else branch", &pb.TxnRequest{Failure: puts(129, "k")}, tooMany},
		{"one compare too many", &pb.TxnRequest{Compare: make([]*pb.Compare, 129)}, tooMany},
		{"branches are counted separately", &pb.TxnRequest{Success: puts(128, "k"), Failure: puts(128, "k")}, nil},
		{"a nested txn may use the rest of the limit", &pb.TxnRequest{Success: then(txn(puts(127, "k")))}, nil},
		{"a nested txn may not exceed the rest of the limit",
			&pb.TxnRequest{Success: then(txn(puts(128, "k")))}, tooMany},
		{"each nested txn gets the whole rest of the limit",
			&pb.TxnRequest{Success: then(txn(puts(120, "k")), txn(puts(120, "l")))}, nil},

		{"too many operations is reported before an empty key", &pb.TxnRequest{Compare: emptyCompare, Success: puts(129, "k")}, tooMany},
		{"an empty key is reported before a duplicate",
			&pb.TxnRequest{Success: then(put("a"), put("a")), Failure: orElse(put(""))}, noKey},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, checkTxnRequest(c.r, 128))
		})
	}
}

// A delete whose range end is "\x00" extends to the end of the key space. A put of a later key in the same
// transaction would therefore write that key twice in one revision. etcd 3.4 accepts such a transaction. See S9
// in final/test/REGRESSIONS.md.
func TestRegression_S9_DeleteWithoutEndCoversPut(t *testing.T) {
	for _, ops := range [][]*pb.RequestOp{
		then(del("a", "\x00"), put("b")),
		then(put("b"), del("a", "\x00")),
		then(put("b"), txn(nil, orElse(del("\x00", "\x00")))),
	} {
		require.Equal(t, rpctypes.ErrGRPCDuplicateKey, checkTxnRequest(&pb.TxnRequest{Success: ops}, 128))
	}
}
