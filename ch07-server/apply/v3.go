package apply

import (
	"errors"
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/alarm"
	"insideetcd/ch07-server/auth"
)

// Result is the result of applying one entry. Resp is one of the responses of
// this package or a message of etcdserverpb.
type Result struct {
	Resp any
	Err  error
	// Physc is closed once a compaction has also removed its revisions from
	// disk; nil for everything else.
	Physc <-chan struct{}
}

// ApplierV3 executes the requests of the v3 API, one entry at a time (the
// book's applierV3, §7.4.2). An applier that checks or counts wraps another
// one and passes the entry to it.
type ApplierV3 interface {
	// Apply executes the entry at raft index `index`, which MUST be Supported.
	// A change moves the store's consistent index to it in its own
	// transaction; where nothing changed, the caller moves it AFTER Apply.
	Apply(index uint64, r *pb.InternalRaftRequest) Result
}

// applierV3backend executes on the MVCC store.
//
// Invariants
//  1. A request whose check fails changes nothing: all checks of a request run
//     before its first change.
//  2. A transaction that fails or panics half way is rolled back: Abort is
//     deferred, and does nothing after End (regression S11).
type applierV3backend struct {
	kv        mvcc.KV
	lessor    lease.Lessor
	alarms    *alarm.AlarmStore
	authStore *auth.Store
	reads     boundedReads // of the transaction that is being applied
}

// NewApplierV3 returns the applier that executes on the stores. It updates the consistent index in
// the transactions of kv, alarms and authStore; the lessor does so in its own (lease.Config.OnWrite
// and its RangeDeleter).
func NewApplierV3(kv mvcc.KV, lessor lease.Lessor, alarms *alarm.AlarmStore, authStore *auth.Store) ApplierV3 {
	return &applierV3backend{kv: kv, lessor: lessor, alarms: alarms, authStore: authStore}
}

// Supported reports whether Apply can execute r.
func Supported(r *pb.InternalRaftRequest) bool {
	return r.Put != nil || r.Range != nil || r.DeleteRange != nil || r.Txn != nil || r.Compaction != nil ||
		r.LeaseGrant != nil || r.LeaseRevoke != nil || r.LeaseCheckpoint != nil || r.Alarm != nil || isAuthRequest(r) || isEmpty(r)
}

// isEmpty reports whether a request has no body.
func isEmpty(r *pb.InternalRaftRequest) bool {
	return r.EqualVT(&pb.InternalRaftRequest{ID: r.ID, Header: r.Header})
}

func (a *applierV3backend) Apply(index uint64, r *pb.InternalRaftRequest) Result {
	switch {
	case r.Put != nil:
		return result(a.put(index, r.Put))
	case r.Txn != nil:
		return result(a.txn(index, r.Txn))
	case r.DeleteRange != nil:
		return result(a.deleteRange(index, r.DeleteRange))
	case r.Range != nil:
		return result(Range(a.kv, r.Range))
	case r.Compaction != nil:
		return a.Compaction(r.Compaction)
	case r.LeaseGrant != nil:
		return result(a.leaseGrant(r.LeaseGrant))
	case r.LeaseRevoke != nil:
		return result(a.leaseRevoke(r.LeaseRevoke))
	case r.LeaseCheckpoint != nil:
		return result(a.leaseCheckpoint(r.LeaseCheckpoint))
	case r.Alarm != nil:
		return Result{Resp: a.alarms.Apply(index, r.Alarm)}
	case isAuthRequest(r):
		return a.authRequest(index, r)
	case isEmpty(r):
		return Result{}
	}
	panic(fmt.Sprintf("apply: raft entry %d was not checked with Supported: %v", index, ErrUnsupported))
}

// result avoids a non-nil interface with a nil answer after an error.
func result[T any](resp *T, err error) Result {
	if err != nil {
		return Result{Err: err}
	}
	return Result{Resp: resp}
}

func (a *applierV3backend) put(index uint64, r *pb.PutRequest) (*PutResponse, error) {
	if err := a.checkLease(r); err != nil {
		return nil, err
	}
	txn := a.kv.Write()
	defer txn.Abort()
	txn.SetConsistentIndex(index)
	resp, err := put(txn, r)
	if err != nil {
		return nil, err
	}
	txn.End()
	return resp, nil
}

func (a *applierV3backend) deleteRange(index uint64, r *pb.DeleteRangeRequest) (*DeleteRangeResponse, error) {
	txn := a.kv.Write()
	defer txn.Abort()
	txn.SetConsistentIndex(index)
	resp, err := deleteRange(txn, r)
	if err != nil {
		return nil, err
	}
	txn.End()
	return resp, nil
}

// Compaction leaves the consistent index to the store (mvcc.Config.OnCompact) or to the caller, which
// moves it AFTER the compaction is on disk: a repeated compaction is harmless, a missing one is
// not.
func (a *applierV3backend) Compaction(r *pb.CompactionRequest) Result {
	physc, err := a.kv.Compact(r.Revision)
	if err != nil {
		return Result{Err: err, Physc: physc}
	}
	return Result{
		Resp:  &pb.CompactionResponse{Header: &pb.ResponseHeader{Revision: a.kv.Rev()}},
		Physc: physc,
	}
}

// checkKeptFields refuses a put that keeps the value or lease of a key that
// does not exist.
func checkKeptFields(view mvcc.ReadView, r *pb.PutRequest) error {
	if !r.IgnoreValue && !r.IgnoreLease {
		return nil
	}
	prev, err := current(view, r.Key)
	if err != nil {
		return err
	}
	if prev == nil {
		return ErrKeyNotFound
	}
	return nil
}

// current returns the stored key-value of key, nil when there is none.
func current(view mvcc.ReadView, key []byte) (mvccpb.RawKeyValue, error) {
	rr, err := view.Range(interval.Point(key), mvcc.RangeOptions{})
	if err != nil || len(rr.KVs) == 0 {
		return nil, err
	}
	return rr.KVs[0], nil
}

// put executes a put inside a write transaction. It fails before it changes
// anything.
func put(txn mvcc.TxnWrite, r *pb.PutRequest) (*PutResponse, error) {
	value, lease := r.Value, r.Lease
	resp := &PutResponse{Header: &pb.ResponseHeader{}}
	if r.IgnoreValue || r.IgnoreLease || r.PrevKv {
		prev, err := current(txn, r.Key)
		if err != nil {
			return nil, err
		}
		if prev == nil && (r.IgnoreValue || r.IgnoreLease) {
			return nil, ErrKeyNotFound
		}
		if r.IgnoreValue {
			value = prev.Value()
		}
		if r.IgnoreLease {
			lease = prev.Lease()
		}
		if r.PrevKv {
			resp.PrevKv = prev
		}
	}
	resp.Header.Revision = txn.Put(r.Key, value, lease)
	return resp, nil
}

// deleteRange executes a delete inside a write transaction.
func deleteRange(txn mvcc.TxnWrite, r *pb.DeleteRangeRequest) (*DeleteRangeResponse, error) {
	resp := &DeleteRangeResponse{Header: &pb.ResponseHeader{}}
	keys := interval.New(r.Key, r.RangeEnd)
	if r.PrevKv {
		rr, err := txn.Range(keys, mvcc.RangeOptions{})
		if err != nil {
			return nil, err
		}
		resp.PrevKvs = rr.KVs
	}
	resp.Deleted, resp.Header.Revision = txn.DeleteRange(keys)
	return resp, nil
}

// Entries about leases. This package does not decide when a lease expires: the
// leader does, by its clock, and proposes to revoke it. So applying depends
// only on state and entry, and a lease ends at the same revision on every
// member.

func (a *applierV3backend) leaseGrant(r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	l, err := a.lessor.Grant(lease.ID(r.ID), r.TTL)
	if err != nil {
		return nil, err
	}
	return &pb.LeaseGrantResponse{Header: a.header(), ID: int64(l.ID), TTL: l.TTL}, nil
}

func (a *applierV3backend) leaseRevoke(r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	if err := a.lessor.Revoke(lease.ID(r.ID)); err != nil {
		return nil, err
	}
	return &pb.LeaseRevokeResponse{Header: a.header()}, nil
}

// leaseCheckpoint ignores leases that were revoked in the meantime.
func (a *applierV3backend) leaseCheckpoint(r *pb.LeaseCheckpointRequest) (*pb.LeaseCheckpointResponse, error) {
	for _, c := range r.Checkpoints {
		err := a.lessor.Checkpoint(lease.ID(c.ID), c.Remaining_TTL)
		if err != nil && !errors.Is(err, lease.ErrLeaseNotFound) {
			return nil, err
		}
	}
	return &pb.LeaseCheckpointResponse{Header: a.header()}, nil
}

func (a *applierV3backend) header() *pb.ResponseHeader {
	return &pb.ResponseHeader{Revision: a.kv.Rev()}
}

// checkLease refuses a put that names a lease which does not exist.
func (a *applierV3backend) checkLease(r *pb.PutRequest) error {
	if id := lease.ID(r.Lease); id != lease.NoLease && a.lessor.Lookup(id) == nil {
		return lease.ErrLeaseNotFound
	}
	return nil
}

// ErrKeyNotFound refuses a put that keeps the value or lease of a missing key. Clients match on its
// text, which is etcd 3.4's.
var ErrKeyNotFound = errors.New("etcdserver: key not found")

// ErrUnsupported says that an entry holds a request which this build cannot
// execute. No client gets it: if this member skipped the entry, its data would
// differ from those of the others, so the server stops.
var ErrUnsupported = errors.New("apply: the entry holds a request that this build cannot execute")
