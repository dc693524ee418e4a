package etcdserverpb

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/planetscale/vtprotobuf/protohelpers"
	"google.golang.org/protobuf/encoding/protowire"
)

// DecodeRaftEntry decodes the request in a normal Raft entry. In etcd 3.4, an entry holds either an
// InternalRaftRequest (for v3 requests) or a bare Request (for member attributes, the cluster
// version, SYNC and v2 keys), and nothing in the entry says which.
//
// Strict decoding tells the two messages apart. A Request always includes field 5 (Dir) as a varint,
// whereas field 5 of an InternalRaftRequest (delete_range) is a message, so the decoder rejects the
// mismatched wire type. In addition, field 2 of a Request is a method such as "PUT", which is not a
// valid encoding of the v2 request that an InternalRaftRequest would have there.
//
// For an InternalRaftRequest, raftReq is set. If raftReq embeds a v2 request, v2 is set too, and the
// caller should execute v2. For a bare Request, only v2 is set. If data is neither message, err
// includes the errors from both decoders, and the server must not guess what the entry means.
//
// The empty entry that a new leader appends has no request, so callers must check for empty data
// first.
func DecodeRaftEntry(data []byte) (raftReq *InternalRaftRequest, v2 *Request, err error) {
	raftReq, v2, internalErr := decodeInternal(data)
	if internalErr == nil {
		return raftReq, v2, nil
	}

	bare := new(Request)
	if err := bare.Unmarshal(data); err != nil {
		return nil, nil, fmt.Errorf("etcdserverpb: entry data of %d bytes is neither an InternalRaftRequest (%w) nor a Request (%w)",
			len(data), internalErr, err)
	}
	return nil, bare, nil
}

func decodeInternal(data []byte) (*InternalRaftRequest, *Request, error) {
	raftReq := new(InternalRaftRequest)
	err := raftReq.UnmarshalVT(data)
	if errors.Is(err, protohelpers.ErrRecursionDepth) {
		// With a high --max-txn-ops, etcd 3.4 commits transactions of any depth, and every member must apply them.
		raftReq, err = decodeDeep(data)
	}
	if err != nil {
		return nil, nil, err
	}
	if raftReq.V2 == nil {
		return raftReq, nil, nil
	}

	v2 := new(Request)
	if err := v2.Unmarshal(raftReq.V2); err != nil {
		return nil, nil, fmt.Errorf("embedded v2 request: %w", err)
	}
	return raftReq, v2, nil
}

// decodeDeep is like UnmarshalVT, but accepts a transaction of any depth. It decodes one field at a time,
// because the generated code applies the default limit to the transaction, whatever limit the enclosing
// message has. Package proto is no alternative, because it rejects a user name that is not valid UTF-8.
func decodeDeep(data []byte) (*InternalRaftRequest, error) {
	const fieldTxn = 6
	r := &InternalRaftRequest{Txn: new(TxnRequest)}
	for len(data) > 0 {
		num, wireType, size := protowire.ConsumeField(data)
		if size < 0 {
			return nil, protowire.ParseError(size)
		}

		var err error
		if num == fieldTxn && wireType == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(data)
			txn, _ := protowire.ConsumeBytes(data[tagSize:])
			err = r.Txn.unmarshalVTDepth(txn, size)
		} else {
			err = r.UnmarshalVT(data[:size])
		}
		if err != nil {
			return nil, err
		}
		data = data[size:]
	}
	return r, nil
}

// MayBeV2 reports whether an entry may contain a v2 request. Rather than decoding the entry, it only
// looks for field 2, which is the method in a bare Request and the embedded v2 request in an
// InternalRaftRequest.
func MayBeV2(data []byte) bool { return mayHaveField(data, 2) }

// ChangedLease returns the ID of the lease that an entry grants or revokes, or 0 if it does neither. It
// decodes only entries that have field 8 or 9, which are lease_grant and lease_revoke in an
// InternalRaftRequest.
func ChangedLease(data []byte) int64 {
	if !mayHaveField(data, 8) && !mayHaveField(data, 9) {
		return 0
	}
	r, _, _ := DecodeRaftEntry(data) // r is nil after an error
	return cmp.Or(r.GetLeaseGrant().GetID(), r.GetLeaseRevoke().GetID())
}

func mayHaveField(data []byte, field protowire.Number) bool {
	for len(data) > 0 {
		num, _, size := protowire.ConsumeField(data)
		if size < 0 || num == field { // leave it to DecodeRaftEntry to report corrupt data
			return true
		}
		data = data[size:]
	}
	return false
}
