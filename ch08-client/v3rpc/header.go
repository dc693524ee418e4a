package v3rpc

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/mvcc"
)

// header fills in response headers, which identify the cluster and the member and carry the store's
// revision and the Raft term of the last applied entry.
type header struct {
	clusterID, memberID uint64
	raft                RaftStatus
	kv                  func() mvcc.KV
}

func newHeader(s EtcdServer) header {
	return header{
		clusterID: uint64(s.ClusterID()),
		memberID:  uint64(s.ID()),
		raft:      s,
		kv:        s.KV,
	}
}

// fill completes the response header rh in place. If executing the request has already set the
// revision, fill keeps it. Otherwise it uses the store's current revision.
func (h *header) fill(rh *pb.ResponseHeader) {
	if rh == nil {
		panic("v3rpc: response has no header")
	}
	h.identify(rh)
	if rh.Revision == 0 {
		rh.Revision = h.kv().Rev()
	}
}

// complete fills in the header of resp or, if the call failed, converts err to a gRPC status.
func complete[Resp interface{ GetHeader() *pb.ResponseHeader }](h *header, resp Resp, err error) (Resp, error) {
	if err != nil {
		var none Resp
		return none, togRPCError(err)
	}
	h.fill(resp.GetHeader())
	return resp, nil
}

// identify sets the cluster ID, the member ID and the Raft term in rh, and returns rh.
func (h *header) identify(rh *pb.ResponseHeader) *pb.ResponseHeader {
	rh.ClusterId = h.clusterID
	rh.MemberId = h.memberID
	rh.RaftTerm = h.raft.AppliedTerm()
	return rh
}
