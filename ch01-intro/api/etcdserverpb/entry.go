package etcdserverpb

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// DecodeRaftEntry decodes the request in a normal raft entry. In 3.4 an entry's data is one of two
// messages, without a mark: an InternalRaftRequest (v3 requests), or the bare bytes of a Request
// (member attributes, cluster version, SYNC and v2 keys).
//
// Strict decoding distinguishes them. A Request always writes all its fields, so it holds field 5
// (Dir) as a varint, where an InternalRaftRequest can only hold a message (delete_range): the wire
// types differ, and the decoder refuses. Method ("PUT") is in field 2, where v2 is expected, and is
// not a well-formed Request either.
//
// For a v3 request raftReq is set; when it contains a v2 request, v2 is this request, decoded, and
// the one to execute. For a bare Request raftReq is nil and v2 is set. When neither fits, err has
// the reasons of both decoders: the entry has an unknown format, and the server must not guess.
//
// Data of length 0 (the entry of a new leader) has no request; callers check this first. The
// value of a large put is a part of data, not a copy.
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
	if err := raftReq.unmarshalSharingValue(data); err != nil {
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

// MayBeV2 reports whether an entry may contain a v2 request, and decodes nothing but tags. A v2
// request always has its method in field 2, and an InternalRaftRequest has the v2 request there.
func MayBeV2(data []byte) bool {
	for len(data) > 0 {
		num, _, size := protowire.ConsumeField(data)
		if size < 0 || num == 2 { // DecodeRaftEntry reports damaged data
			return true
		}
		data = data[size:]
	}
	return false
}
