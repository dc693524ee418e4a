package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/compare"
	"insideetcd/ch08-client/v3rpc/stub"
)

const callTimeout = 20 * time.Second

// overGRPC makes a running server the target of a comparison: each request is a call, and all
// watches are on one stream.
type overGRPC struct {
	ctx    context.Context
	kv     stub.KVClient
	lease  stub.LeaseClient
	stream grpc.BidiStreamingClient[pb.WatchRequest, pb.WatchResponse]
	users  *signedIn

	mu      sync.Mutex
	watched map[int64]compare.Watched
	created chan *pb.WatchResponse
	broken  error // the error with which the stream has ended
}

// newTarget returns a target that uses the server until ctx ends.
func newTarget(ctx context.Context, conn grpc.ClientConnInterface) (*overGRPC, error) {
	stream, err := stub.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return nil, fmt.Errorf("watch stream: %w", err)
	}
	t := &overGRPC{
		ctx: ctx, kv: stub.NewKVClient(conn), lease: stub.NewLeaseClient(conn),
		stream: stream, users: newSignedIn(conn),
		watched: map[int64]compare.Watched{}, created: make(chan *pb.WatchResponse, 1),
	}
	go t.receive()
	return t, nil
}

// receive reads the responses from the stream and groups them by watch.
func (t *overGRPC) receive() {
	for {
		r, err := t.stream.Recv()
		t.mu.Lock()
		if err != nil {
			t.broken = err
			t.mu.Unlock()
			close(t.created)
			return
		}
		if !r.Created {
			w := t.watched[r.WatchId]
			w.Events = append(w.Events, r.Events...)
			w.CompactRevision = r.CompactRevision
			t.watched[r.WatchId] = w
		}
		t.mu.Unlock()
		if r.Created {
			t.created <- r
		}
	}
}

func (t *overGRPC) Do(request any) (any, error) {
	if call, isCall := request.(model.Call); isCall {
		return t.users.do(t.ctx, call)
	}
	return execute(t.ctx, t.kv, t.lease, request, callTimeout)
}

// execute makes one call. Its error is a *model.Error if the server has refused the request; after
// any other error the outcome is unknown.
func execute(
	ctx context.Context, kv stub.KVClient, lease stub.LeaseClient, request any, timeout time.Duration,
) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch r := request.(type) {
	case *pb.RangeRequest:
		return answered(kv.Range(ctx, r))
	case *pb.PutRequest:
		return answered(kv.Put(ctx, r))
	case *pb.DeleteRangeRequest:
		return answered(kv.DeleteRange(ctx, r))
	case *pb.TxnRequest:
		return answered(kv.Txn(ctx, r))
	case *pb.CompactionRequest:
		return answered(kv.Compact(ctx, r))
	case *pb.LeaseGrantRequest:
		return answered(lease.LeaseGrant(ctx, r))
	case *pb.LeaseRevokeRequest:
		return answered(lease.LeaseRevoke(ctx, r))
	case *pb.LeaseTimeToLiveRequest:
		return answered(lease.LeaseTimeToLive(ctx, r))
	case *pb.LeaseLeasesRequest:
		return answered(lease.LeaseLeases(ctx, r))
	case *pb.LeaseKeepAliveRequest:
		return answered(keepAlive(ctx, lease, r))
	}
	return nil, fmt.Errorf("%T is not a request", request)
}

func keepAlive(
	ctx context.Context, lease stub.LeaseClient, r *pb.LeaseKeepAliveRequest,
) (*pb.LeaseKeepAliveResponse, error) {
	stream, err := lease.LeaseKeepAlive(ctx)
	if err != nil {
		return nil, err
	}
	// If Send returns io.EOF, Recv returns the actual error.
	if err := stream.Send(r); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return stream.Recv()
}

// refusals are the codes of the data model's errors; any other code is a failure.
var refusals = []codes.Code{
	codes.InvalidArgument, codes.OutOfRange, codes.NotFound,
	codes.FailedPrecondition, codes.PermissionDenied, codes.Unauthenticated,
}

func answered[T any](resp *T, err error) (any, error) {
	if err != nil {
		return nil, refusalOf(err)
	}
	return resp, nil
}

// refusalOf returns a refusal as an error of the model, and any other error unchanged.
func refusalOf(err error) error {
	s, isStatus := status.FromError(err)
	if isStatus && (slices.Contains(refusals, s.Code()) || s.Message() == model.ErrNoPasswordUser.Text) {
		return &model.Error{Code: s.Code().String(), Text: s.Message()}
	}
	return err
}

func (t *overGRPC) Watch(id int64, r *pb.WatchCreateRequest) error {
	r = r.CloneVT()
	r.WatchId = id
	create := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}
	if err := t.stream.Send(create); err != nil {
		return fmt.Errorf("create a watch: %w", err)
	}
	created, ok := <-t.created
	switch {
	case !ok:
		return fmt.Errorf("watch stream: %w", t.broken)
	case created.Canceled:
		return &model.Error{Text: created.CancelReason}
	}
	return nil
}

func (t *overGRPC) Watched(id int64) compare.Watched {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.watched[id]
}

func (t *overGRPC) Cancel(id int64) error {
	cancel := &pb.WatchCancelRequest{WatchId: id}
	return t.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: cancel}})
}
