package v3rpc

import (
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/stub"
)

// recipes holds the state that the Lock and Election services share. Both services run the code of
// package concurrency on the server, for callers such as curl that have no client library.
//
// The caller supplies a lease and is responsible for renewing it. If the lease ID is 0, the server
// grants a one-minute lease, which it does not renew. As in etcd 3.4, errors are sent with the code
// Unknown.
type recipes struct {
	client     *clientv3.Client
	hdr        header
	authorizer Authorizer
	ends       *streamEnds
}

// noLease is a placeholder lease ID for read-only calls. It is not 0, because a session created with
// the ID 0 would grant itself a new lease.
const noLease = -1

func (s *recipes) session(ctx context.Context, lease int64) (*concurrency.Session, error) {
	return concurrency.NewSession(s.client,
		concurrency.WithSharedLease(clientv3.LeaseID(lease)), concurrency.WithContext(ctx))
}

// wait returns the context for a call that may block for a long time. Like the context of a stream,
// this context is canceled when the server stops, and it keeps the client's identity after the client's
// auth token expires. The handler must pass the context to s.ends.leave when the call is over.
//
// As in etcd, the call outlasts the loss of the leader, even if its client requires one. Without a
// leader, the caller's key could not be deleted, so the caller would later own the lock without knowing it.
func (s *recipes) wait(ctx context.Context) *guardedContext {
	return s.ends.join(s.authorizer.KeepIdentity(ctx), false)
}

// reason returns the error to report for a call that failed with err. If the server canceled ctx, the
// result is the server's reason for doing so. Otherwise the result is err.
func reason(ctx *guardedContext, err error) error {
	if cause := context.Cause(ctx); cause != nil && cause != context.Canceled && cause != context.DeadlineExceeded {
		return cause
	}
	return err
}

// currentHeader returns a response header with the store's current revision.
func (s *recipes) currentHeader() *pb.ResponseHeader {
	h := new(pb.ResponseHeader)
	s.hdr.fill(h)
	return h
}

// lockServer implements the Lock service.
type lockServer struct {
	stub.UnimplementedLockServer
	recipes
}

// Lock blocks until the caller holds the lock. The response contains the key to pass to Unlock.
func (s *lockServer) Lock(ctx context.Context, r *v3lockpb.LockRequest) (*v3lockpb.LockResponse, error) {
	waiting := s.wait(ctx)
	defer s.ends.leave(waiting)

	session, err := s.session(waiting, r.Lease)
	if err != nil {
		return nil, err
	}
	defer session.Orphan()

	m := concurrency.NewMutex(session, string(r.Name))
	if err := m.Lock(waiting); err != nil {
		return nil, reason(waiting, err)
	}
	return &v3lockpb.LockResponse{Header: m.Header(), Key: []byte(m.Key())}, nil
}

// Unlock releases a lock by deleting the key that Lock returned. A missing key is not an error.
func (s *lockServer) Unlock(ctx context.Context, r *v3lockpb.UnlockRequest) (*v3lockpb.UnlockResponse, error) {
	resp, err := s.client.Delete(ctx, string(r.Key))
	if err != nil {
		return nil, err
	}
	return &v3lockpb.UnlockResponse{Header: resp.Header}, nil
}
