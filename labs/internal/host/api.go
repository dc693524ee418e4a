package main

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"net/http"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/labs/own/node"
)

// api implements the gRPC methods of etcd that the course "Build your own etcd" covers. All other methods
// return the status Unimplemented.
type api struct {
	*Server
	self *clientv3.Client // connected to this member, for the Lock service
	stub.UnimplementedKVServer
	stub.UnimplementedWatchServer
	stub.UnimplementedLeaseServer
	stub.UnimplementedLockServer
	stub.UnimplementedClusterServer
	stub.UnimplementedMaintenanceServer
}

// newAPI returns a gRPC server that offers etcd's API on top of s.
func newAPI(s *Server, self *clientv3.Client) *grpc.Server {
	g := grpc.NewServer()
	a := &api{Server: s, self: self}
	for _, service := range []*grpc.ServiceDesc{
		&stub.KV_ServiceDesc,
		&stub.Watch_ServiceDesc,
		&stub.Lease_ServiceDesc,
		&stub.Lock_ServiceDesc,
		&stub.Cluster_ServiceDesc,
		&stub.Maintenance_ServiceDesc,
	} {
		g.RegisterService(service, a)
	}
	return g
}

// unsupported returns the error for a feature of etcd that a student's node does not have.
func unsupported(feature string) error {
	return status.Error(codes.Unimplemented, feature+": not covered by the stages of \"Build your own etcd\"")
}

// grpcErrors maps the values of node.Response.Error to the errors of etcd's API.
var grpcErrors = map[string]error{
	"":                  nil,
	node.Compacted:      rpctypes.ErrGRPCCompacted,
	node.FutureRevision: rpctypes.ErrGRPCFutureRev,
	node.LeaseNotFound:  rpctypes.ErrGRPCLeaseNotFound,
	node.LeaseExists:    rpctypes.ErrGRPCLeaseExist,
}

// errorOf returns the gRPC error for a node's response, or nil if the request succeeded.
func errorOf(r node.Response) error {
	if err, known := grpcErrors[r.Error]; known {
		return err
	}
	return status.Errorf(codes.Internal, "the node responded with the unknown error %q", r.Error)
}

func (s *Server) header(revision int64) *pb.ResponseHeader {
	return &pb.ResponseHeader{
		ClusterId: uint64(s.member(1).ID), // any number will do, as long as all members agree
		MemberId:  uint64(s.member(s.id).ID),
		Revision:  revision,
		RaftTerm:  uint64(s.NodeStatus().Term),
	}
}

// A translator converts requests from etcd's API to the node's protocol. It remembers the first error,
// so that a caller can translate a whole request and check err only once.
type translator struct{ err error }

// rejectIf sets t.err to an error saying that feature is unsupported, if condition is true. It does not
// overwrite an earlier error.
func (t *translator) rejectIf(condition bool, feature string) {
	if condition && t.err == nil {
		t.err = unsupported(feature)
	}
}

// text converts a key or a value to a string. It records an error unless the bytes are valid UTF-8,
// because JSON cannot carry arbitrary bytes.
func (t *translator) text(bytes []byte) string {
	t.rejectIf(!utf8.Valid(bytes), "keys and values that are not UTF-8")
	return string(bytes)
}

// request translates a put, delete, range or transaction request from etcd's API to the node's protocol.
func (t *translator) request(message any) (r node.Request) {
	if err := model.Check(message); err != nil && t.err == nil {
		t.err = status.Error(codes.InvalidArgument, err.Error())
	}

	switch m := message.(type) {
	case *pb.PutRequest:
		t.rejectIf(m.IgnoreValue || m.IgnoreLease, "ignore_value and ignore_lease")
		r = node.Request{Op: "put", Key: t.text(m.Key), Value: t.text(m.Value), Lease: m.Lease}
	case *pb.DeleteRangeRequest:
		r = node.Request{Op: "delete", Key: t.text(m.Key), End: t.text(m.RangeEnd)}
	case *pb.RangeRequest:
		r = t.rangeRequest(m)
	case *pb.TxnRequest:
		r = node.Request{
			Op:      "txn",
			Success: t.operations(m.Success),
			Failure: t.operations(m.Failure),
			Compare: t.compares(m.Compare),
		}
	}
	return r
}

func (t *translator) rangeRequest(m *pb.RangeRequest) node.Request {
	r := node.Request{
		Op:           "range",
		Key:          t.text(m.Key),
		End:          t.text(m.RangeEnd),
		Revision:     max(0, m.Revision),
		MaxCreate:    m.MaxCreateRevision,
		Serializable: m.Serializable,
	}
	if m.Limit > 0 {
		r.Limit = min(m.Limit, 1<<31) + 1 // ask for one extra key, so that rangeResponse can tell if there are more
	}

	descending := m.SortOrder == pb.RangeRequest_DESCEND
	switch {
	case m.SortTarget != pb.RangeRequest_CREATE:
		t.rejectIf(m.SortTarget != pb.RangeRequest_KEY || descending, "this sort order")
	case descending:
		r.Sort = "-create"
	default:
		r.Sort = "create"
	}

	hasOtherFilter := m.MinCreateRevision != 0 || m.MinModRevision != 0 || m.MaxModRevision != 0
	t.rejectIf(hasOtherFilter, "revision filters other than max_create_revision")
	return r
}

func (t *translator) compares(compares []*pb.Compare) (all []node.Compare) {
	for _, c := range compares {
		isKnown := uint(c.Target) < uint(len(node.Targets)) && uint(c.Result) < uint(len(node.Results))
		t.rejectIf(!isKnown || len(c.RangeEnd) > 0, "comparing a range of keys or a lease")
		if t.err != nil {
			return nil
		}

		all = append(all, node.Compare{
			Key:    t.text(c.Key),
			Target: node.Targets[c.Target],
			Result: node.Results[c.Result],
			Number: cmp.Or(c.GetVersion(), c.GetCreateRevision(), c.GetModRevision()),
			Value:  t.text(c.GetValue()),
		})
	}
	return all
}

// operations translates the success or failure branch of a transaction to the node's protocol.
func (t *translator) operations(ops []*pb.RequestOp) (all []node.Request) {
	for _, op := range ops {
		var r node.Request
		switch op := op.Request.(type) {
		case *pb.RequestOp_RequestPut:
			r = t.request(op.RequestPut)
		case *pb.RequestOp_RequestDeleteRange:
			r = t.request(op.RequestDeleteRange)
		case *pb.RequestOp_RequestRange:
			r = t.request(op.RequestRange)
		}
		t.rejectIf(r.Op == "" || r.Revision != 0, "nested transactions, and past revisions inside a transaction")
		r.Serializable = false
		all = append(all, r)
	}
	return all
}

// execute translates a request of etcd's KV service to the node's protocol, and has the cluster execute it.
func (a *api) execute(ctx context.Context, message any) (node.Response, error) {
	var t translator
	r := t.request(message)
	if t.err != nil {
		return node.Response{}, t.err
	}
	return a.do(ctx, r)
}

func keyValues(kvs []node.KV) (all []*mvccpb.KeyValue) {
	for _, kv := range kvs {
		all = append(all, kv.Event().Kv)
	}
	return all
}

func putResponse(h *pb.ResponseHeader, m *pb.PutRequest, r node.Response) *pb.PutResponse {
	response := &pb.PutResponse{Header: h}
	if m.PrevKv && len(r.KVs) > 0 {
		response.PrevKv = keyValues(r.KVs)[0]
	}
	return response
}

func deleteResponse(h *pb.ResponseHeader, m *pb.DeleteRangeRequest, r node.Response) *pb.DeleteRangeResponse {
	response := &pb.DeleteRangeResponse{Header: h, Deleted: int64(len(r.KVs))}
	if m.PrevKv {
		response.PrevKvs = keyValues(r.KVs)
	}
	return response
}

func rangeResponse(h *pb.ResponseHeader, m *pb.RangeRequest, r node.Response) *pb.RangeResponse {
	response := &pb.RangeResponse{Header: h, Count: r.Count}
	if m.CountOnly {
		return response
	}

	if m.Limit > 0 && int64(len(r.KVs)) > m.Limit {
		response.More = true
		r.KVs = r.KVs[:m.Limit]
	}
	response.Kvs = keyValues(r.KVs)
	if m.KeysOnly {
		for _, kv := range response.Kvs {
			kv.Value = nil
		}
	}
	return response
}

func (a *api) Put(ctx context.Context, m *pb.PutRequest) (*pb.PutResponse, error) {
	r, err := a.execute(ctx, m)
	return putResponse(a.header(r.Revision), m, r), err
}

func (a *api) DeleteRange(ctx context.Context, m *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	r, err := a.execute(ctx, m)
	return deleteResponse(a.header(r.Revision), m, r), err
}

func (a *api) Range(ctx context.Context, m *pb.RangeRequest) (*pb.RangeResponse, error) {
	r, err := a.execute(ctx, m)
	return rangeResponse(a.header(r.Revision), m, r), err
}

func (a *api) Txn(ctx context.Context, m *pb.TxnRequest) (*pb.TxnResponse, error) {
	r, err := a.execute(ctx, m)
	response := &pb.TxnResponse{Header: a.header(r.Revision), Succeeded: r.Succeeded}
	ops := m.Failure
	if r.Succeeded {
		ops = m.Success
	}
	ops = ops[:min(len(ops), len(r.Responses))]

	// In etcd, the header of each operation has the revision at that point in the transaction. The
	// operations before the first change therefore still report the old revision.
	firstChange := -1
	for i, op := range ops {
		deletesKeys := op.GetRequestDeleteRange() != nil && len(r.Responses[i].KVs) > 0
		if op.GetRequestPut() != nil || deletesKeys {
			firstChange = i
			break
		}
	}

	for i, op := range ops {
		h := &pb.ResponseHeader{Revision: r.Revision}
		if i < firstChange {
			h.Revision--
		}

		out := &pb.ResponseOp{}
		result := r.Responses[i]
		switch op := op.Request.(type) {
		case *pb.RequestOp_RequestPut:
			out.Response = &pb.ResponseOp_ResponsePut{ResponsePut: putResponse(h, op.RequestPut, result)}
		case *pb.RequestOp_RequestDeleteRange:
			deleted := deleteResponse(h, op.RequestDeleteRange, result)
			out.Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: deleted}
		case *pb.RequestOp_RequestRange:
			out.Response = &pb.ResponseOp_ResponseRange{ResponseRange: rangeResponse(h, op.RequestRange, result)}
		}
		response.Responses = append(response.Responses, out)
	}
	return response, err
}

func (a *api) Compact(ctx context.Context, m *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	if m.Revision < 1 {
		return nil, unsupported("revisions below 1")
	}
	r, err := a.do(ctx, node.Request{Op: "compact", Revision: m.Revision})
	return &pb.CompactionResponse{Header: a.header(r.Revision)}, err
}

func (a *api) LeaseGrant(ctx context.Context, m *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	if m.TTL > model.MaxTTL {
		return nil, rpctypes.ErrGRPCLeaseTTLTooLarge
	}
	grant := node.Request{Op: "grant", Lease: cmp.Or(m.ID, newID()), TTL: max(2, m.TTL)}
	r, err := a.do(ctx, grant)
	return &pb.LeaseGrantResponse{Header: a.header(r.Revision), ID: grant.Lease, TTL: grant.TTL}, err
}

func (a *api) LeaseRevoke(ctx context.Context, m *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	r, err := a.do(ctx, node.Request{Op: "revoke", Lease: m.ID})
	return &pb.LeaseRevokeResponse{Header: a.header(r.Revision)}, err
}

func (a *api) LeaseKeepAlive(stream stub.Lease_LeaseKeepAliveServer) error {
	for {
		m, err := stream.Recv()
		if err != nil {
			return nil
		}

		// etcd reports an unknown lease with a TTL of 0 rather than with an error.
		r, err := a.do(stream.Context(), node.Request{Op: "keepalive", Lease: m.ID})
		if err != nil && r.Error != node.LeaseNotFound {
			return err
		}
		// If the stream is broken, the next Recv fails too.
		_ = stream.Send(&pb.LeaseKeepAliveResponse{Header: a.header(r.Revision), ID: m.ID, TTL: r.TTL})
	}
}

// Lock implements the Lock service in the same way as chapter 8, by running the client library's mutex
// against this member. etcdctl runs the mutex on the client side, so it does not call this method.
func (a *api) Lock(ctx context.Context, m *v3lockpb.LockRequest) (*v3lockpb.LockResponse, error) {
	session, err := concurrency.NewSession(a.self,
		concurrency.WithSharedLease(clientv3.LeaseID(m.Lease)),
		concurrency.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	defer session.Orphan()

	mutex := concurrency.NewMutex(session, string(m.Name))
	err = mutex.Lock(ctx)
	return &v3lockpb.LockResponse{Header: mutex.Header(), Key: []byte(mutex.Key())}, err
}

func (a *api) Unlock(ctx context.Context, m *v3lockpb.UnlockRequest) (*v3lockpb.UnlockResponse, error) {
	r, err := a.execute(ctx, &pb.DeleteRangeRequest{Key: m.Key})
	return &v3lockpb.UnlockResponse{Header: a.header(r.Revision)}, err
}

// HashKV returns a hash of all keys as they were at one revision. Unlike etcd's hash, it does not cover
// the keys' earlier versions.
func (a *api) HashKV(ctx context.Context, m *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	all := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: m.Revision, Serializable: true}
	r, err := a.execute(ctx, all)
	hash := crc32.ChecksumIEEE(fmt.Appendf(nil, "%+v", r.KVs))
	return &pb.HashKVResponse{Header: a.header(r.Revision), Hash: hash}, err
}

// leaderID returns the member ID of the leader that the node follows, or 0 if there is none.
func (s *Server) leaderID() uint64 {
	if leader := s.NodeStatus().Leader; leader != 0 {
		return uint64(s.member(leader).ID)
	}
	return 0
}

func (a *api) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	s := a.NodeStatus()
	return &pb.StatusResponse{
		Header:    a.header(0),
		Version:   version.Compatible,
		Leader:    a.leaderID(),
		RaftTerm:  uint64(s.Term),
		RaftIndex: uint64(s.Commit),
	}, nil
}

// clientHandler returns the handler for the plain HTTP endpoints on the client port. It serves only those
// that package localcluster and the browser's live view of the cluster rely on.
func (s *Server) clientHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/health", func(w http.ResponseWriter, r *http.Request) {
		_, err := s.do(r.Context(), node.Request{Op: "range", Key: "health"})
		if err != nil {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprintf(w, `{"health":"%t"}`, err == nil)
	})
	mux.HandleFunc("/debug/vars", func(w http.ResponseWriter, _ *http.Request) {
		status := s.NodeStatus()
		fmt.Fprintf(w, `{"raft.status":{"lead":"%x","term":%d,"commit":%d}}`, s.leaderID(), status.Term, status.Commit)
	})
	mux.HandleFunc("/metrics", func(w http.ResponseWriter, _ *http.Request) {
		isLeader := 0
		if s.NodeStatus().Role == "leader" {
			isLeader = 1
		}
		fmt.Fprintf(w, "\netcd_server_is_leader %d\n", isLeader)
	})
	mux.Handle(inside.StatePath, inside.StateHandler(s.state))
	return mux
}
