package v3rpc

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
)

// header completes the headers of responses with the member, the term and the revision. Apply sets the
// revision of its changes; otherwise it is the store's current one.
type header struct {
	clusterID, memberID uint64
	raft                RaftStatus
	kv                  func() mvcc.KV // called each time, because a received snapshot replaces the store
}

func newHeader(s EtcdServer) header {
	return header{
		clusterID: uint64(s.ClusterID()),
		memberID:  uint64(s.ID()),
		raft:      s,
		kv:        s.KV,
	}
}

// fill completes rh in place.
func (h *header) fill(rh *pb.ResponseHeader) {
	if rh == nil {
		panic("v3rpc: response has no header")
	}
	h.identify(rh)
	if rh.Revision == 0 {
		rh.Revision = h.kv().Rev()
	}
}

// identify fills in all but the revision: responses about members have none.
func (h *header) identify(rh *pb.ResponseHeader) *pb.ResponseHeader {
	rh.ClusterId = h.clusterID
	rh.MemberId = h.memberID
	rh.RaftTerm = h.raft.Term()
	return rh
}
