package consistency

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// A signature is the string by which the checker recognizes a write in the first event that it causes. For a
// transaction, it is the value of the put at the start of the success branch.
func TestOnlyATransactionThatBeginsWithAPutHasASignature(t *testing.T) {
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Value: []byte("v")}}}
	get := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{}}}

	require.Equal(t, "v", signatureOf(&pb.TxnRequest{Success: []*pb.RequestOp{put, get}}))
	require.Empty(t, signatureOf(&pb.TxnRequest{Failure: []*pb.RequestOp{get}}), "the success branch is empty")
	require.Empty(t, signatureOf(&pb.TxnRequest{Success: []*pb.RequestOp{get}}), "the success branch only reads")
}
