package apply

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// keysOf concatenates the keys in a response, and adds a plus sign if More is set.
func keysOf(resp *pb.RangeResponse) (out string) {
	for _, kv := range resp.Kvs {
		out += string(kv.Key)
	}
	if resp.More {
		out += "+"
	}
	return out
}

// Each request has a limit of 1. The last column is the key that is returned, followed by a plus sign if the
// response says that more keys match.
func TestTheLimitIsAppliedAfterFilteringAndSorting(t *testing.T) {
	m := newMember(t)
	for _, kv := range [][2]string{{"c", "1"}, {"a", "3"}, {"b", "2"}, {"d", "0"}} { // revisions 2 to 5
		m.put(kv[0], kv[1])
	}
	for _, tc := range []struct {
		name string
		r    *pb.RangeRequest
		want string
	}{
		{"no order", &pb.RangeRequest{}, "a+"},
		{"ascending keys", &pb.RangeRequest{SortOrder: pb.RangeRequest_ASCEND}, "a+"},
		{"descending keys", &pb.RangeRequest{SortOrder: pb.RangeRequest_DESCEND}, "d+"},
		{"ascending values",
			&pb.RangeRequest{SortOrder: pb.RangeRequest_ASCEND, SortTarget: pb.RangeRequest_VALUE}, "d+"},
		{"newest first", &pb.RangeRequest{SortOrder: pb.RangeRequest_DESCEND, SortTarget: pb.RangeRequest_MOD}, "d+"},
		{"oldest first", &pb.RangeRequest{SortOrder: pb.RangeRequest_ASCEND, SortTarget: pb.RangeRequest_CREATE}, "c+"},
		{"minimum mod revision", &pb.RangeRequest{MinModRevision: 5}, "d"},
		{"maximum mod revision", &pb.RangeRequest{MaxModRevision: 2}, "c"},
		{"minimum create revision", &pb.RangeRequest{MinCreateRevision: 5}, "d"},
		{"maximum create revision", &pb.RangeRequest{MaxCreateRevision: 2}, "c"},
		{"a filter leaves two", &pb.RangeRequest{MinModRevision: 4}, "b+"},
		{"a filter and an order", &pb.RangeRequest{MinModRevision: 4, SortOrder: pb.RangeRequest_DESCEND}, "d+"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			tc.r.Key, tc.r.RangeEnd, tc.r.Limit = []byte("a"), []byte{0}, 1
			resp := m.get(tc.r)
			require.Equal(t, tc.want, keysOf(resp))
			require.EqualValues(t, 4, resp.Count) // Count ignores both the filters and the limit.
		})
	}
}

// countingView counts the key-value pairs that are read from the store.
type countingView struct {
	mvcc.ReadView
	read int
}

func (v *countingView) Range(keys interval.Interval, o mvcc.RangeOptions) (mvcc.RangeResult, error) {
	borrow := o.Borrow
	o.Borrow = func(records []mvccpb.RawKeyValue) {
		v.read += len(records)
		borrow(records)
	}
	return v.ReadView.Range(keys, o)
}

// With a limit of 2, the store must read only three of the five keys. The third shows whether there are more.
func TestAPageOfAscendingKeysReadsOnlyOneKeyMore(t *testing.T) {
	m := newMember(t)
	for _, key := range []string{"e", "d", "c", "b", "a"} {
		m.put(key, "v")
	}
	for _, order := range []pb.RangeRequest_SortOrder{pb.RangeRequest_NONE, pb.RangeRequest_ASCEND} {
		view := &countingView{ReadView: m.kv}
		encoded, err := Range(view, &pb.RangeRequest{Key: []byte("a"), RangeEnd: []byte{0}, Limit: 2, SortOrder: order})
		require.NoError(t, err)
		resp, err := encoded.Proto()
		require.NoError(t, err)
		require.Equal(t, "ab+", keysOf(resp)) // The plus sign means that More is set.
		require.Equal(t, 3, view.read, "order %v", order)
	}
}

// Each value is the revision at which it was written. Revision 0 in a request means the current one, which is 4.
func TestARangeReadsTheRequestedRevision(t *testing.T) {
	m := newMember(t)
	m.put("a", "2")
	m.put("b", "3")
	m.put("a", "4")
	all := func(rev int64) *pb.RangeRequest {
		return &pb.RangeRequest{Key: []byte("a"), RangeEnd: []byte{0}, Revision: rev}
	}
	past := m.get(all(2))
	require.Equal(t, "a", keysOf(past))
	require.Equal(t, "2", string(past.Kvs[0].Value))
	require.EqualValues(t, 1, past.Count)
	require.EqualValues(t, 4, past.Header.Revision, "the header must have the current revision")
	require.Equal(t, "ab", keysOf(m.get(all(3))))
	require.Equal(t, "4", string(m.get(all(0)).Kvs[0].Value))

	resp, err := ReadTxn(m.kv, &pb.TxnRequest{Success: []*pb.RequestOp{opRev("a", 3)}})
	require.NoError(t, err)
	require.Equal(t, "2", string(resp.Responses[0].GetResponseRange().Kvs[0].Value))

	_, err = Range(m.kv, all(5))
	require.ErrorIs(t, err, mvcc.ErrFutureRev)
}
