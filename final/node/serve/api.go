package serve

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"net/http"
	"slices"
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
	"insideetcd/final/node"
)

// api has the methods that the track covers. All others respond with Unimplemented.
type api struct {
	*Server
	self *clientv3.Client
	stub.UnimplementedKVServer
	stub.UnimplementedWatchServer
	stub.UnimplementedLeaseServer
	stub.UnimplementedLockServer
	stub.UnimplementedClusterServer
	stub.UnimplementedMaintenanceServer
}

func newAPI(s *Server, self *clientv3.Client) *grpc.Server {
	g, a := grpc.NewServer(), &api{Server: s, self: self}
	for _, service := range []*grpc.ServiceDesc{&stub.KV_ServiceDesc, &stub.Watch_ServiceDesc, &stub.Lease_ServiceDesc, &stub.Lock_ServiceDesc, &stub.Cluster_ServiceDesc, &stub.Maintenance_ServiceDesc} {
		g.RegisterService(service, a)
	}
	return g
}

func uncovered(what string) error {
	return status.Error(codes.Unimplemented, what+": not among the stages of \"Build your own etcd\"")
}

var errorsOfNodes = map[string]error{
	"": nil, node.Compacted: rpctypes.ErrGRPCCompacted, node.FutureRevision: rpctypes.ErrGRPCFutureRev,
	node.LeaseNotFound: rpctypes.ErrGRPCLeaseNotFound, node.LeaseExists: rpctypes.ErrGRPCLeaseExist,
}

func statusOf(word string) error {
	if err, known := errorsOfNodes[word]; known {
		return err
	}
	return status.Errorf(codes.Internal, "the node responds with the unknown error %q", word)
}

func (s *Server) header(revision int64) *pb.ResponseHeader {
	return &pb.ResponseHeader{ClusterId: uint64(s.Members[0].ID), MemberId: uint64(s.Members[s.id-1].ID), Revision: revision, RaftTerm: uint64(s.NodeStatus().Term)}
}

// translation turns messages of the API into requests. It keeps the first reason why that is not possible.
type translation struct{ err error }

func (t *translation) refuse(is bool, what string) {
	if is && t.err == nil {
		t.err = uncovered(what)
	}
}

func (t *translation) text(bytes []byte) string {
	t.refuse(!utf8.Valid(bytes), "keys and values that are not UTF-8")
	return string(bytes)
}

func (t *translation) request(message any) (r node.Request) {
	if err := model.Check(message); err != nil && t.err == nil {
		t.err = status.Error(codes.InvalidArgument, err.Error())
	}
	switch m := message.(type) {
	case *pb.PutRequest:
		t.refuse(m.IgnoreValue || m.IgnoreLease, "ignore_value and ignore_lease")
		return node.Request{Op: "put", Key: t.text(m.Key), Value: t.text(m.Value), Lease: m.Lease}
	case *pb.DeleteRangeRequest:
		return node.Request{Op: "delete", Key: t.text(m.Key), End: t.text(m.RangeEnd)}
	case *pb.RangeRequest:
		r = node.Request{Op: "range", Key: t.text(m.Key), End: t.text(m.RangeEnd), Revision: max(0, m.Revision), MaxCreate: m.MaxCreateRevision, Serializable: m.Serializable}
		if m.Limit > 0 {
			r.Limit = min(m.Limit, 1<<31) + 1 // to know whether there are more
		}
		if m.SortTarget == pb.RangeRequest_CREATE {
			r.Sort = map[bool]string{false: "create", true: "-create"}[m.SortOrder == pb.RangeRequest_DESCEND]
		}
		t.refuse(r.Sort == "" && (m.SortTarget != pb.RangeRequest_KEY || m.SortOrder == pb.RangeRequest_DESCEND), "this order")
		t.refuse(m.MinCreateRevision != 0 || m.MinModRevision != 0 || m.MaxModRevision != 0, "bounds other than max_create_revision")
	case *pb.TxnRequest:
		r = node.Request{Op: "txn", Success: t.operations(m.Success), Failure: t.operations(m.Failure)}
		for _, c := range m.Compare {
			covered := len(c.RangeEnd) == 0 && uint(c.Target) < uint(len(node.Targets)) && uint(c.Result) < uint(len(node.Results))
			if t.refuse(!covered, "compares of intervals and leases"); covered {
				r.Compare = append(r.Compare, node.Compare{Key: t.text(c.Key), Target: node.Targets[c.Target], Result: node.Results[c.Result],
					Number: c.GetVersion() + c.GetCreateRevision() + c.GetModRevision(), Value: t.text(c.GetValue())})
			}
		}
	}
	return r
}

func (t *translation) operations(ops []*pb.RequestOp) (all []node.Request) {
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
		t.refuse(r.Op == "" || r.Revision != 0, "transactions and past revisions inside a transaction")
		r.Serializable = false
		all = append(all, r)
	}
	return all
}

// execute lets the cluster execute a message of the KV service.
func (a *api) execute(ctx context.Context, message any) (node.Response, error) {
	var t translation
	if r := t.request(message); t.err == nil {
		return a.do(ctx, r)
	}
	return node.Response{}, t.err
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
	if response.More = m.Limit > 0 && int64(len(r.KVs)) > m.Limit; response.More {
		r.KVs = r.KVs[:m.Limit]
	}
	for i := 0; m.KeysOnly && i < len(r.KVs); i++ {
		r.KVs[i].Value = ""
	}
	response.Kvs = keyValues(r.KVs)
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
	response, ops := &pb.TxnResponse{Header: a.header(r.Revision), Succeeded: r.Succeeded}, m.Failure
	if r.Succeeded {
		ops = m.Success
	}
	ops, firstChange := ops[:min(len(ops), len(r.Responses))], -1
	for i, op := range slices.Backward(ops) {
		if op.GetRequestPut() != nil || op.GetRequestDeleteRange() != nil && len(r.Responses[i].KVs) > 0 {
			firstChange = i
		}
	}
	for i, op := range ops {
		out, h := &pb.ResponseOp{}, &pb.ResponseHeader{Revision: r.Revision}
		if i < firstChange {
			h.Revision--
		}
		switch op := op.Request.(type) {
		case *pb.RequestOp_RequestPut:
			out.Response = &pb.ResponseOp_ResponsePut{ResponsePut: putResponse(h, op.RequestPut, r.Responses[i])}
		case *pb.RequestOp_RequestDeleteRange:
			out.Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: deleteResponse(h, op.RequestDeleteRange, r.Responses[i])}
		case *pb.RequestOp_RequestRange:
			out.Response = &pb.ResponseOp_ResponseRange{ResponseRange: rangeResponse(h, op.RequestRange, r.Responses[i])}
		}
		response.Responses = append(response.Responses, out)
	}
	return response, err
}

func (a *api) Compact(ctx context.Context, m *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	if m.Revision < 1 {
		return nil, uncovered("revisions below 1")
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
	for m, err := stream.Recv(); err == nil; m, err = stream.Recv() {
		r, err := a.do(stream.Context(), node.Request{Op: "keepalive", Lease: m.ID})
		if err != nil && r.Error != node.LeaseNotFound { // which etcd reports as TTL 0
			return err
		}
		_ = stream.Send(&pb.LeaseKeepAliveResponse{Header: a.header(r.Revision), ID: m.ID, TTL: r.TTL}) // Recv has the reason
	}
	return nil
}

// Lock is the client's recipe, as in chapter 8. etcdctl has its own, and does not call this.
func (a *api) Lock(ctx context.Context, m *v3lockpb.LockRequest) (*v3lockpb.LockResponse, error) {
	session, err := concurrency.NewSession(a.self, concurrency.WithLease(clientv3.LeaseID(m.Lease)), concurrency.WithContext(ctx), concurrency.WithoutKeepAlive())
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

// HashKV is the hash of all keys at a revision. etcd's also covers their history.
func (a *api) HashKV(ctx context.Context, m *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	r, err := a.execute(ctx, &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: m.Revision, Serializable: true})
	return &pb.HashKVResponse{Header: a.header(r.Revision), Hash: crc32.ChecksumIEEE(fmt.Appendf(nil, "%+v", r.KVs))}, err
}

func (s *Server) leaderID() uint64 {
	if leader := s.NodeStatus().Leader; leader != 0 {
		return uint64(s.Members[leader-1].ID)
	}
	return 0
}

func (a *api) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	s := a.NodeStatus()
	return &pb.StatusResponse{Header: a.header(0), Version: version.Compatible, Leader: a.leaderID(), RaftTerm: uint64(s.Term), RaftIndex: uint64(s.Commit)}, nil
}

func (a *api) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	list := &pb.MemberListResponse{Header: a.header(0)}
	for _, m := range a.Members {
		list.Members = append(list.Members, &pb.Member{ID: uint64(m.ID), Name: m.Name, PeerURLs: []string{m.PeerURL}})
	}
	list.Members[a.id-1].ClientURLs = []string{"http://" + a.ClientAddr} // it does not know those of the others
	return list, nil
}

// clientHandler has what localcluster and the live page ask by HTTP.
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
		fmt.Fprintf(w, "\netcd_server_is_leader %d\n", map[bool]int{true: 1}[s.NodeStatus().Role == "leader"])
	})
	if s.Inside != nil {
		mux.HandleFunc(s.InsidePath, func(w http.ResponseWriter, r *http.Request) { s.Inside(s, w, r) })
	}
	return mux
}
