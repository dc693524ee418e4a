package v3rpc

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// A two-megabyte request can contain a million comparisons, or a quarter of a million nested
// transactions. Decoding such a request would take a hundred megabytes of heap, or even more stack,
// before checkTxnShape had a chance to reject it. The code in this file therefore measures a
// transaction while it is still encoded, using a loop instead of recursion.

// txnDepthLimit caps the nesting of transactions, however high --max-txn-ops is set. Protobuf decoders
// give up beyond 10,000 nested messages. A request and its response have two messages per level, and
// the innermost operation takes up to two more, such as the response to a put and its header.
const txnDepthLimit = 4999

// decodeTxn decodes a request into txn, using gRPC's decoding function dec. It returns an error without
// decoding the request if measureTxn finds that the transaction is too large.
func decodeTxn(dec func(any) error, txn *pb.TxnRequest, maxOps int) error {
	inspector := &txnInspector{txn: txn, maxOps: maxOps}
	if err := dec(inspector); err != nil {
		return err
	}
	return inspector.err
}

// txnInspector is the codec.Inspector that decodeTxn uses. It stores its error instead of failing the
// decoding, because gRPC gives the code Internal to every error that a codec returns.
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

// These are the protobuf field numbers that measureTxn follows to find nested transactions. The only
// other field of a TxnRequest is field 1, which holds the comparisons.
const (
	fieldTxnSuccess = 2 // TxnRequest.success, a RequestOp
	fieldTxnFailure = 3 // TxnRequest.failure, a RequestOp
	fieldRequestTxn = 4 // RequestOp.request_txn
)

// txnPart is a transaction or an operation that measureTxn is in the middle of scanning.
type txnPart struct {
	end     int // offset at which the message ends
	entries int // for a transaction, the entries seen so far in all three of its lists
}

// measureTxn returns an error if the encoded TxnRequest b has too many operations or is nested too
// deeply. Except for txnDepthLimit, the limits here are no stricter than those of checkTxnShape.
// measureTxn also rejects malformed requests, because the protobuf decoder is more lenient and might
// otherwise decode a part that has not been measured.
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

			// Step back to the start of the field's contents, so that they are scanned next.
			_, _, tagSize := protowire.ConsumeTag(b[begin:])
			inner, _ := protowire.ConsumeBytes(b[begin+tagSize:])
			stack = append(stack, txnPart{end: at})
			at -= len(inner)
		}
	}
	return nil
}
