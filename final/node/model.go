package node

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// Targets and Results are the words of a Compare, in the order of etcd's numbers for them.
var (
	Targets = []string{"version", "create", "mod", "value"}
	Results = []string{"=", ">", "<", "!="}
)

// Errors has the error of the model for each error of a Response, except NotLeader.
var Errors = map[string]*model.Error{
	Compacted: model.ErrCompacted, FutureRevision: model.ErrFutureRev, LeaseNotFound: model.ErrLeaseNotFound, LeaseExists: model.ErrLeaseExist,
}

// Execute executes any request but a watch, and returns the response without an ID.
func Execute(s *model.Store, r Request) Response {
	response, err := s.Do(r.message())
	for word, known := range Errors {
		if err == error(known) {
			return Response{Error: word}
		}
	}
	if err != nil {
		panic(err) // a host sends no invalid request
	}
	out := responseOf(response)
	if out.Revision = s.Rev(); r.Op == "keepalive" && out.TTL == 0 {
		return Response{Error: LeaseNotFound}
	}
	return out
}

// Changes returns the events of a watch from its revision on; false if some may be compacted.
func Changes(s *model.Store, watch Request) (events []KV, ok bool) {
	all, _, err := s.Events(model.Watcher{Request: &pb.WatchCreateRequest{Key: []byte(watch.Key), RangeEnd: []byte(watch.End)}, Next: watch.Revision})
	for _, e := range all {
		events = append(events, kvsOf(e.Kv)...)
	}
	return events, err == nil
}

// message returns the request of etcd's API.
func (r Request) message() any {
	switch r.Op {
	case "put":
		return r.op().GetRequestPut()
	case "range":
		return r.op().GetRequestRange()
	case "delete":
		return r.op().GetRequestDeleteRange()
	case "compact":
		return &pb.CompactionRequest{Revision: r.Revision}
	case "grant":
		return &pb.LeaseGrantRequest{ID: r.Lease, TTL: r.TTL}
	case "keepalive":
		return &pb.LeaseKeepAliveRequest{ID: r.Lease}
	case "revoke":
		return &pb.LeaseRevokeRequest{ID: r.Lease}
	}
	txn := &pb.TxnRequest{}
	for _, c := range r.Compare {
		txn.Compare = append(txn.Compare, c.message())
	}
	for _, op := range r.Success {
		txn.Success = append(txn.Success, op.op())
	}
	for _, op := range r.Failure {
		txn.Failure = append(txn.Failure, op.op())
	}
	return txn
}

func (r Request) op() *pb.RequestOp {
	key, end := []byte(r.Key), []byte(r.End)
	switch r.Op {
	case "put":
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: []byte(r.Value), Lease: r.Lease, PrevKv: true}}}
	case "delete":
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: true}}}
	}
	read := &pb.RangeRequest{Key: key, RangeEnd: end, Revision: r.Revision, Limit: r.Limit, MaxCreateRevision: r.MaxCreate}
	if order := slices.Index([]string{"", "create", "-create"}, r.Sort); order > 0 {
		read.SortTarget, read.SortOrder = pb.RangeRequest_CREATE, pb.RangeRequest_SortOrder(order)
	}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: read}}
}

func (c Compare) message() *pb.Compare {
	m := &pb.Compare{Key: []byte(c.Key), Target: pb.Compare_CompareTarget(slices.Index(Targets, c.Target)), Result: pb.Compare_CompareResult(slices.Index(Results, c.Result))}
	switch c.Target {
	case "version":
		m.TargetUnion = &pb.Compare_Version{Version: c.Number}
	case "create":
		m.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: c.Number}
	case "mod":
		m.TargetUnion = &pb.Compare_ModRevision{ModRevision: c.Number}
	default:
		m.TargetUnion = &pb.Compare_Value{Value: []byte(c.Value)}
	}
	return m
}

func responseOf(message any) (r Response) {
	switch m := message.(type) {
	case *pb.PutResponse:
		r.KVs = kvsOf(m.PrevKv)
	case *pb.DeleteRangeResponse:
		r.KVs = kvsOf(m.PrevKvs...)
	case *pb.RangeResponse:
		r.KVs, r.Count = kvsOf(m.Kvs...), m.Count
	case *pb.LeaseKeepAliveResponse:
		r.TTL = m.TTL
	case *pb.TxnResponse:
		r.Succeeded = m.Succeeded
		for _, op := range m.Responses {
			r.Responses = append(r.Responses, responseOf(op.Response))
		}
	case *pb.ResponseOp_ResponsePut:
		return responseOf(m.ResponsePut)
	case *pb.ResponseOp_ResponseDeleteRange:
		return responseOf(m.ResponseDeleteRange)
	case *pb.ResponseOp_ResponseRange:
		return responseOf(m.ResponseRange)
	}
	return r
}

func kvsOf(all ...*mvccpb.KeyValue) (kvs []KV) {
	for _, kv := range all {
		if kv != nil {
			kvs = append(kvs, KV{string(kv.Key), string(kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease})
		}
	}
	return kvs
}
