package v3rpc

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
)

// header fills in response headers, which identify the cluster and the member and carry the current
// Raft term and store revision.
type header struct {
	clusterID, memberID uint64
	raft                RaftStatus
	kv                  func() mvcc.KV // a function, because a snapshot from the leader replaces the store
}

func newHeader(s EtcdServer) header {
	return header{
		clusterID: uint64(s.ClusterID()),
		memberID:  uint64(s.ID()),
		raft:      s,
		kv:        s.KV,
	}
}

// fill completes rh in place. It keeps the revision if the request's execution has set one, and
// otherwise uses the store's current revision.
func (h *header) fill(rh *pb.ResponseHeader) {
	if rh == nil {
		panic("v3rpc: response has no header")
	}
	h.identify(rh)
	if rh.Revision == 0 {
		rh.Revision = h.kv().Rev()
	}
}

// identify fills in everything except the revision, and returns rh.
func (h *header) identify(rh *pb.ResponseHeader) *pb.ResponseHeader {
	rh.ClusterId = h.clusterID
	rh.MemberId = h.memberID
	rh.RaftTerm = h.raft.Term()
	return rh
}
