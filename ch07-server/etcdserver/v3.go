package etcdserver

import (
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
)

// This file implements the key-value requests of the v3 API (book §8.2.2). Writes go through the log
// and reads do not. The gRPC layer (package v3rpc in chapter 8) validates the arguments beforehand.
// It also completes the response headers afterward, so the methods here set only the revision.

// Range reads keys. Unless the request is serializable, the response reflects every write that was
// acknowledged before the call.
func (s *EtcdServer) Range(ctx context.Context, r *pb.RangeRequest) (*apply.RangeResponse, error) {
	s.Cfg.Hop.AtCall(ctx, hop.Admitted, 0)
	permitted := func(who *auth.Info) error {
		return s.admission.Permitted(who, &pb.InternalRaftRequest{Range: r})
	}
	return readPermitted(ctx, s, r.Serializable, permitted, func() (*apply.RangeResponse, error) {
		s.Cfg.Hop.AtCall(ctx, hop.Read, 0)
		return apply.Range(s.machine.KV(), r)
	})
}

// DeleteRange deletes the keys in a range.
func (s *EtcdServer) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	return responseOf[*pb.DeleteRangeResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{DeleteRange: r}))
}

// Txn executes a transaction. If it contains no writes, it is served as a read and bypasses the log.
func (s *EtcdServer) Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	if !apply.IsTxnReadonly(r) {
		return responseOf[*pb.TxnResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{Txn: r}))
	}

	permitted := func(who *auth.Info) error {
		return s.admission.Permitted(who, &pb.InternalRaftRequest{Txn: r})
	}
	return readPermitted(ctx, s, apply.IsTxnSerializable(r), permitted, func() (*pb.TxnResponse, error) {
		return apply.ReadTxn(s.machine.KV(), r)
	})
}

// readPermitted checks the caller's permission and, if the check passes, calls read and returns its
// result. Unless serializable is set, it first waits for this member to catch up with the leader.
func readPermitted[T any](ctx context.Context, s *EtcdServer, serializable bool,
	permitted func(*auth.Info) error, read func() (*T, error)) (*T, error) {
	f := admission.Linearizable
	if serializable {
		f = admission.Local
	}

	var resp *T
	err := s.admission.Read(ctx, f, permitted, func() (err error) {
		resp, err = read()
		return err
	})
	if err != nil {
		return nil, err
	}
	return resp, nil
}

// Compact discards the history before a revision. If r.Physical is set, it waits until the old
// revisions have been removed from disk.
func (s *EtcdServer) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	res, err := s.raftRequest(ctx, &pb.InternalRaftRequest{Compaction: r})
	if err == nil && r.Physical && res.Physc != nil {
		select {
		case <-res.Physc:
			s.Backend().ForceCommit()
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-s.ctx.Done():
			return nil, ErrStopped
		}
	}
	return responseOf[*pb.CompactionResponse](res, err)
}

// Members returns the members, sorted by ID. If linearizable is set, the list reflects every change
// that was acknowledged before the call.
func (s *EtcdServer) Members(ctx context.Context, linearizable bool) ([]*membership.Member, error) {
	if linearizable {
		if err := s.LinearizableReadNotify(ctx); err != nil {
			return nil, err
		}
	}
	return s.Cluster().Members(), nil
}

// Alarm lists, raises or clears the cluster's alarms.
func (s *EtcdServer) Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	return responseOf[*pb.AlarmResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{Alarm: r}))
}

// Alarms lists the active alarms.
func (s *EtcdServer) Alarms() []*pb.AlarmMember { return s.machine.Alarms().Get(pb.AlarmType_NONE) }

// raiseNoSpace proposes the NOSPACE alarm, and then passes the result to the request that exceeded the
// quota. A client that gets the error therefore finds the alarm when it looks for one. This happens in
// the background, because the apply loop cannot wait for an entry that it has to apply itself.
func (s *EtcdServer) raiseNoSpace(request uint64, result apply.Result) {
	s.goAttach(func() {
		if _, err := s.raftRequest(s.ctx, s.admission.NoSpaceAlarm()); err != nil && !s.isStopping() {
			s.lg.Warn("failed to raise the NOSPACE alarm", "error", err)
		}
		s.callers.trigger(request, result)
	})
}
