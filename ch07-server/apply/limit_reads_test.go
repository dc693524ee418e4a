package apply

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
)

// Once a transaction has read more than maxReadBytes, its gets return nothing. Its puts must still be executed,
// even one that needs to read the old value. Here the byte count starts so close to maxReadBytes that the first get
// exceeds the limit, although its pair is tiny.
func TestATransactionThatReadsTooMuchStillWrites(t *testing.T) {
	m := newMember(t)
	m.put("a", "1")
	txn := m.kv.Write()
	defer txn.Abort()
	reads := &boundedReads{TxnWrite: txn, bytes: maxReadBytes - decodedPairBytes}
	get := opGet(&pb.RangeRequest{Key: []byte("a")})
	keepValue := opPut(&pb.PutRequest{Key: []byte("a"), IgnoreValue: true})
	resp, err := execute(reads, &branch{ops: []*pb.RequestOp{get, get, keepValue}})
	require.NoError(t, err)
	txn.End()
	require.Len(t, resp.Responses[0].GetResponseRange().Kvs, 1)
	require.Empty(t, resp.Responses[1].GetResponseRange().Kvs)
	require.True(t, reads.isExceeded)
	require.Equal(t, "1", m.value("a"), "the put has still read the value that it keeps")
}

func TestATransactionThatOnlyReadsTooMuchIsRejected(t *testing.T) {
	testenv.Long(t)
	const valueBytes = 4 << 20
	m := newMember(t)
	m.put("a", strings.Repeat("x", valueBytes))
	get := opGet(&pb.RangeRequest{Key: []byte("a"), Revision: m.kv.Rev()})
	txn := &pb.TxnRequest{Success: slices.Repeat([]*pb.RequestOp{get}, maxReadBytes/valueBytes+1)}

	_, err := ReadTxn(m.kv, txn)
	require.ErrorIs(t, err, ErrTxnReadsTooMuch)

	_, err = PrepareTxn(m.kv, nil, txn)
	require.ErrorIs(t, err, ErrTxnReadsTooMuch, "the reads of old revisions before a proposal count too")
}
