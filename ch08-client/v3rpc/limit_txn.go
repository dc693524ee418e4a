package v3rpc

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// A request of two megabytes can have a million compares, or a quarter of a million nested
// transactions. The decoder would need a hundred megabytes of heap, or more of stack, before they
// could be counted. So a loop measures the encoded request BEFORE it is decoded.
//
// Each level uses at least one operation of --max-txn-ops. If an operator increases that,
// txnDepthLimit still applies, because no client could read the response: protobuf decoders stop at
// 10,000 nested messages, and a response has two for each level.
const txnDepthLimit = 5000

// decodeTxn decodes a request into txn with gRPC's function dec, unless measureTxn rejects it.
func decodeTxn(dec func(any) error, txn *pb.TxnRequest, maxOps int) error {
	inspector := &txnInspector{txn: txn, maxOps: maxOps}
	if err := dec(inspector); err != nil {
		return err
	}
	return inspector.err
}

// txnInspector is the codec.Inspector of decodeTxn. It keeps its error to itself, because gRPC would
// report any error from the codec with the code Internal.
type txnInspector struct {
	txn    *pb.TxnRequest
	maxOps int
	err    error
}

func (i *txnInspector) Inspect(encoded []byte) any {
	i.err = measureTxn(encoded, i.maxOps)
	if i.err != nil {
		return nil
	}
	return i.txn
}

// The fields from a transaction to a nested one. The field before them has the compares.
const (
	fieldTxnSuccess = 2 // TxnRequest.success, a RequestOp
	fieldTxnFailure = 3 // TxnRequest.failure, a RequestOp
	fieldRequestTxn = 4 // RequestOp.request_txn
)

// txnPart is a transaction or an operation that is being measured.
type txnPart struct {
	end     int
	entries int // of a transaction: in its three lists
}

// measureTxn returns an error if b, an encoded TxnRequest, has too many operations or levels. It rejects
// only what checkTxnShape would reject, and invalid encodings. The decoder is more lenient about those,
// and might continue into a part that has not been measured.
func measureTxn(b []byte, maxOps int) error {
	maxLevels := min(maxOps, txnDepthLimit-1) + 1 // the innermost transaction may be empty

	// stack holds the messages that enclose the current offset. Transactions are at the even indexes,
	// and the operations inside them at the odd ones.
	stack := append(make([]txnPart, 0, 8), txnPart{end: len(b)})
	for at := 0; len(stack) > 0; {
		part := &stack[len(stack)-1]
		inTxn := len(stack)%2 == 1
		if at >= part.end {
			stack = stack[:len(stack)-1]
			continue
		}
		field, wireType, n := protowire.ConsumeField(b[at:part.end])
		if n < 0 {
			return status.Errorf(codes.Internal, "grpc: error unmarshalling request: %v", protowire.ParseError(n))
		}
		begin := at
		at += n
		if wireType != protowire.BytesType {
			continue
		}
		if inTxn && field <= fieldTxnFailure {
			part.entries++
			if part.entries/3 > maxOps {
				return rpctypes.ErrGRPCTooManyOps
			}
		}
		isOp := inTxn && (field == fieldTxnSuccess || field == fieldTxnFailure)
		isNestedTxn := !inTxn && field == fieldRequestTxn
		if isOp || isNestedTxn {
			if len(stack) == 2*maxLevels {
				return rpctypes.ErrGRPCTooManyOps
			}
			_, _, tagSize := protowire.ConsumeTag(b[begin:])
			inner, _ := protowire.ConsumeBytes(b[begin+tagSize:])
			stack = append(stack, txnPart{end: at})
			at -= len(inner)
		}
	}
	return nil
}
