package node

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
)

// Targets and Results list the possible values of Compare.Target and Compare.Result. The index of
// each value is the number that etcd's API uses for it.
var (
	Targets = []string{"version", "create", "mod", "value"}
	Results = []string{"=", ">", "<", "!="}
)

// modelErrors maps each value of Response.Error, except NotLeader, to the model's error.
var modelErrors = map[string]error{
	Compacted:      model.ErrCompacted,
	FutureRevision: model.ErrFutureRev,
	LeaseNotFound:  model.ErrLeaseNotFound,
	LeaseExists:    model.ErrLeaseExist,
}

// Execute executes a request on chapter 1's model store. The request must not be a watch. The ID of the
// response is left unset.
func Execute(s *model.Store, r Request) Response { return ResponseOf(s.Do(r.Message())) }

// ResponseOf translates a response or an error from chapter 1's model store to the node protocol. It panics
// if the error means that the request was invalid, because nodes are never sent invalid requests.
func ResponseOf(message any, err error) Response {
	for name, known := range modelErrors {
		if err == known {
			return Response{Error: name}
		}
	}
	if err != nil {
		panic(err)
	}
	if renewal, ok := message.(*pb.LeaseKeepAliveResponse); ok && renewal.TTL == 0 {
		return Response{Error: LeaseNotFound}
	}

	out := responseOf(message)
	out.Revision = message.(interface{ GetHeader() *pb.ResponseHeader }).GetHeader().Revision
	return out
}

// Changes returns the events that a watch request must receive, from watch.Revision up to the store's
// current revision. If some of those events may have been compacted, ok is false.
func Changes(s *model.Store, watch Request) (events []KV, ok bool) {
	all, _, err := s.Events(model.Watcher{Request: watch.Watch(), Next: watch.Revision})
	return EventsOf(all), err == nil
}

// EventsOf translates events from etcd's API to the node protocol, in which an event is a [KV].
func EventsOf(events []*mvccpb.Event) (kvs []KV) {
	for _, e := range events {
		kvs = append(kvs, kvsOf(e.Kv)...)
	}
	return kvs
}

// Event returns the event in etcd's API that corresponds to this version of a key.
func (kv KV) Event() *mvccpb.Event {
	e := &mvccpb.Event{Kv: &mvccpb.KeyValue{
		Key:            []byte(kv.Key),
		Value:          []byte(kv.Value),
		CreateRevision: kv.Create,
		ModRevision:    kv.Mod,
		Version:        kv.Version,
		Lease:          kv.Lease,
	}}
	if kv.Version == 0 {
		e.Type = mvccpb.Event_DELETE
	}
	return e
}

// Watch returns an etcd watch request for the same keys as r. It does not set the start revision.
func (r Request) Watch() *pb.WatchCreateRequest {
	return &pb.WatchCreateRequest{Key: []byte(r.Key), RangeEnd: []byte(r.End)}
}

// Message translates a request to etcd's API. The request must not be a watch.
func (r Request) Message() any {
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

// op translates a put, a delete or a range to an operation of a transaction in etcd's API.
func (r Request) op() *pb.RequestOp {
	key, end := []byte(r.Key), []byte(r.End)
	switch r.Op {
	case "put":
		put := &pb.PutRequest{Key: key, Value: []byte(r.Value), Lease: r.Lease, PrevKv: true}
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
	case "delete":
		deletion := &pb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: true}
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: deletion}}
	}

	read := &pb.RangeRequest{
		Key:               key,
		RangeEnd:          end,
		Revision:          r.Revision,
		Limit:             r.Limit,
		MaxCreateRevision: r.MaxCreate,
		Serializable:      r.Serializable,
	}
	switch r.Sort {
	case "create":
		read.SortTarget, read.SortOrder = pb.RangeRequest_CREATE, pb.RangeRequest_ASCEND
	case "-create":
		read.SortTarget, read.SortOrder = pb.RangeRequest_CREATE, pb.RangeRequest_DESCEND
	}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: read}}
}

// message translates a transaction's condition to etcd's API.
func (c Compare) message() *pb.Compare {
	m := &pb.Compare{
		Key:    []byte(c.Key),
		Target: pb.Compare_CompareTarget(slices.Index(Targets, c.Target)),
		Result: pb.Compare_CompareResult(slices.Index(Results, c.Result)),
	}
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

// responseOf translates a response from etcd's API to the node protocol, ignoring the response's header.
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

// kvsOf translates key-value pairs from etcd's API, skipping any that are nil.
func kvsOf(all ...*mvccpb.KeyValue) (kvs []KV) {
	for _, kv := range all {
		if kv == nil {
			continue
		}
		kvs = append(kvs, KV{
			Key:     string(kv.Key),
			Value:   string(kv.Value),
			Create:  kv.CreateRevision,
			Mod:     kv.ModRevision,
			Version: kv.Version,
			Lease:   kv.Lease,
		})
	}
	return kvs
}
