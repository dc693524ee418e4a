package v3rpc

import (
	"context"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch08-client/v3rpc/stub"
)

// kvDesc describes the KV service to gRPC. It uses the names from the proto file, but its handlers
// call the methods of RaftKV, whose Range returns an [apply.RangeResponse] instead of the generated
// message. RangeStream, which etcd 3.7 added, is not listed, so gRPC returns Unimplemented for it.
var kvDesc = grpc.ServiceDesc{
	ServiceName: stub.KV_ServiceDesc.ServiceName,
	HandlerType: (*RaftKV)(nil),
	Metadata:    stub.KV_ServiceDesc.Metadata,
	Methods: []grpc.MethodDesc{
		{MethodName: "Range", Handler: unary(RaftKV.Range)},
		{MethodName: "Put", Handler: unary(RaftKV.Put)},
		{MethodName: "DeleteRange", Handler: unary(RaftKV.DeleteRange)},
		{MethodName: "Txn", Handler: unary(RaftKV.Txn)},
		{MethodName: "Compact", Handler: unary(RaftKV.Compact)},
	},
}

// unary returns a gRPC handler that decodes the request and passes it to call. The handler ignores
// gRPC's interceptor argument, because this server wraps its methods itself (see [interceptor]).
func unary[Server, Req, Resp any](call func(Server, context.Context, *Req) (*Resp, error)) grpc.MethodHandler {
	return func(srv any, ctx context.Context, dec func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
		req := new(Req)
		if err := dec(req); err != nil {
			return nil, err
		}
		return call(srv.(Server), ctx, req)
	}
}

// kvServer implements the KV service (book §8.2.1).
type kvServer struct {
	hdr       header
	kv        RaftKV
	raft      RaftStatus
	maxTxnOps int
	hop       hop.Hook
}

func newKVServer(s EtcdServer) *kvServer {
	return &kvServer{hdr: newHeader(s), kv: s, raft: s, maxTxnOps: s.MaxTxnOps()}
}

// Range reads a range of keys. A learner may be far behind, so it serves only serializable reads.
func (s *kvServer) Range(ctx context.Context, r *pb.RangeRequest) (*apply.RangeResponse, error) {
	if !r.Serializable && s.raft.IsLearner() {
		return nil, learnerError(s.raft)
	}
	if err := checkRangeRequest(r); err != nil {
		return nil, err
	}
	s.hop.AtCall(ctx, hop.Checked, 0)

	resp, err := s.kv.Range(ctx, r)
	if err != nil {
		return nil, togRPCError(err)
	}

	s.hdr.fill(resp.Header)
	s.hop.AtCall(ctx, hop.Replied, 0)
	return resp, nil
}

// Put writes one key.
func (s *kvServer) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	if err := checkPutRequest(r); err != nil {
		return nil, err
	}
	s.hop.AtCall(ctx, hop.Checked, 0)

	resp, err := s.kv.Put(ctx, r)
	if err != nil {
		return nil, togRPCError(err)
	}

	s.hdr.fill(resp.Header)
	s.hop.AtCall(ctx, hop.Replied, 0)
	return resp, nil
}

// DeleteRange deletes a range of keys.
func (s *kvServer) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	if err := checkDeleteRequest(r); err != nil {
		return nil, err
	}
	resp, err := s.kv.DeleteRange(ctx, r)
	return complete(&s.hdr, resp, err)
}

// Txn executes a transaction atomically. Only the outermost header is filled in. The headers of the
// nested responses contain just the revision.
func (s *kvServer) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	if err := checkTxnRequest(r, s.maxTxnOps); err != nil {
		return nil, err
	}
	resp, err := s.kv.Txn(ctx, r)
	return complete(&s.hdr, resp, err)
}

// Compact discards the history before a revision.
func (s *kvServer) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	resp, err := s.kv.Compact(ctx, r)
	return complete(&s.hdr, resp, err)
}
