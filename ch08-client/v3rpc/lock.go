package v3rpc

import (
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/v3lockpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/ch08-client/v3rpc/stub"
)

// recipes runs the client's implementation of locks and elections on the server, for clients without
// one, such as curl.
//
// The lease belongs to the caller, who has to renew it. With lease 0 the server grants one of a minute
// and does not renew it. As in 3.4, errors are sent with their text and code Unknown.
type recipes struct {
	client     *clientv3.Client
	hdr        header
	authorizer Authorizer
	ends       *streamEnds
}

// noLease is the lease of calls that only read.
const noLease = -1

func (s *recipes) session(ctx context.Context, lease int64) (*concurrency.Session, error) {
	return concurrency.NewSession(s.client, concurrency.WithLease(clientv3.LeaseID(lease)),
		concurrency.WithContext(ctx), concurrency.WithoutKeepAlive())
}

// wait returns the context for a call that may wait for long. Like a stream's, it ends when the
// server stops, and keeps the identity of its caller after the token has expired.
func (s *recipes) wait(ctx context.Context) *guardedContext {
	return s.ends.join(s.authorizer.KeepIdentity(ctx), wantsLeader(ctx))
}

// reason returns why a call with such a context ended.
func reason(ctx *guardedContext, err error) error {
	if cause := context.Cause(ctx); cause != nil && cause != context.Canceled && cause != context.DeadlineExceeded {
		return cause
	}
	return err
}

// now returns the header for a response without one.
func (s *recipes) currentHeader() *pb.ResponseHeader {
	h := new(pb.ResponseHeader)
	s.hdr.fill(h)
	return h
}

// lockServer is the Lock service.
type lockServer struct {
	stub.UnimplementedLockServer
	recipes
}

// Lock waits until the caller's lease has the lock. The response has the key for Unlock.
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

// Unlock deletes the key from Lock's response. If it does not exist, there is no error.
func (s *lockServer) Unlock(ctx context.Context, r *v3lockpb.UnlockRequest) (*v3lockpb.UnlockResponse, error) {
	resp, err := s.client.Delete(ctx, string(r.Key))
	if err != nil {
		return nil, err
	}
	return &v3lockpb.UnlockResponse{Header: resp.Header}, nil
}
