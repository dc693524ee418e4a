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

// A Result is the result of applying one entry.
type Result struct {
	// Resp is a *RangeResponse for a range request, and otherwise an etcdserverpb message.
	Resp any
	Err  error

	// Physc is set only for a compaction. It is closed once the compacted revisions have been
	// physically removed from the database.
	Physc <-chan struct{}
}

// An ApplierV3 executes v3 requests, one entry at a time (applierV3 in book §7.4.2). Appliers can be
// chained, so that one of them checks an entry and then passes it to the next.
type ApplierV3 interface {
	// Apply executes r, the request in the entry with the given Raft index. [Supported] must be true
	// for r. If r changes anything, Apply advances the consistent index (the stored index of the last
	// applied entry) in the same transaction. Otherwise the caller has to advance that index afterward.
	Apply(index uint64, r *pb.InternalRaftRequest) Result
}

// applierV3backend is the last applier in the chain, which executes requests on the stores.
//
// Invariants:
//  1. A request that fails a check changes nothing, because all checks run before its first change.
//  2. A transaction that fails or panics partway through is rolled back by a deferred call to Abort,
//     which does nothing once End has been called (regression S11).
type applierV3backend struct {
	kv        mvcc.KV
	lessor    lease.Lessor
	alarms    *alarm.AlarmStore
	authStore *auth.Store
}

// NewApplierV3 returns an applier that executes requests on the given stores. Whenever the applier
// changes kv, alarms or authStore, it advances the consistent index in the same transaction. The
// lessor has to be set up to advance the index itself, through [lease.Config.OnWrite] and its
// RangeDeleter.
func NewApplierV3(kv mvcc.KV, lessor lease.Lessor, alarms *alarm.AlarmStore, authStore *auth.Store) ApplierV3 {
	return &applierV3backend{kv: kv, lessor: lessor, alarms: alarms, authStore: authStore}
}

// Supported reports whether Apply can execute r.
func Supported(r *pb.InternalRaftRequest) bool {
	return r.Put != nil || r.Range != nil || r.DeleteRange != nil || r.Txn != nil || r.Compaction != nil ||
		r.LeaseGrant != nil || r.LeaseRevoke != nil || r.LeaseCheckpoint != nil ||
		r.Alarm != nil || isAuthRequest(r) || isEmpty(r)
}

// isEmpty reports whether r contains nothing but an ID and a header.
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

// result wraps a response and an error in a Result. After an error it leaves Resp nil, instead of
// storing a nil pointer in the interface.
func result[T any](resp *T, err error) Result {
	if err != nil {
		return Result{Err: err}
	}
	return Result{Resp: resp}
}

func (a *applierV3backend) put(index uint64, r *pb.PutRequest) (*pb.PutResponse, error) {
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

func (a *applierV3backend) deleteRange(index uint64, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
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

// Compaction starts compacting the history. It does not advance the consistent index itself. The
// store (see mvcc.Config.OnCompact) or the caller does that, and only after the compaction has been
// recorded on disk, because repeating a compaction after a crash is harmless but skipping one is not.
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

// checkKeptFields returns ErrKeyNotFound if r asks to keep the value or the lease of a key that does
// not exist.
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

// current returns the stored key-value pair for key, or nil if the key does not exist.
func current(view mvcc.ReadView, key []byte) (mvccpb.RawKeyValue, error) {
	rr, err := view.Range(interval.Point(key), mvcc.RangeOptions{})
	if err != nil || len(rr.KVs) == 0 {
		return nil, err
	}
	return rr.KVs[0], nil
}

// put executes a put within a write transaction. If it fails, it has changed nothing.
func put(txn mvcc.TxnWrite, r *pb.PutRequest) (*pb.PutResponse, error) {
	value, lease := r.Value, r.Lease
	resp := &pb.PutResponse{Header: &pb.ResponseHeader{}}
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
		if r.PrevKv && prev != nil {
			resp.PrevKv = mustDecode(prev)
		}
	}

	resp.Header.Revision = txn.Put(r.Key, value, lease)
	return resp, nil
}

// deleteRange executes a delete inside a write transaction.
func deleteRange(txn mvcc.TxnWrite, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	resp := &pb.DeleteRangeResponse{Header: &pb.ResponseHeader{}}
	keys := interval.New(r.Key, r.RangeEnd)
	if r.PrevKv {
		rr, err := txn.Range(keys, mvcc.RangeOptions{})
		if err != nil {
			return nil, err
		}
		for _, prev := range rr.KVs {
			resp.PrevKvs = append(resp.PrevKvs, mustDecode(prev))
		}
	}
	resp.Deleted, resp.Header.Revision = txn.DeleteRange(keys)
	return resp, nil
}

// mustDecode decodes a record that a write is about to replace. It panics if the record is damaged,
// because a member that rejected the write would have different data from the others.
func mustDecode(record mvccpb.RawKeyValue) *mvccpb.KeyValue {
	kv, err := record.Decode()
	if err != nil {
		panic(fmt.Sprintf("apply: the database is damaged: %v", err))
	}
	return kv
}

// The following methods execute the entries that concern leases. None of them decides when a lease
// expires. The leader does that by its own clock, and then proposes a revocation, so that the lease
// is revoked at the same revision on every member.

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

// leaseCheckpoint records the remaining TTLs of leases. It ignores leases that no longer exist.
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

// checkLease returns lease.ErrLeaseNotFound if r names a lease that does not exist.
func (a *applierV3backend) checkLease(r *pb.PutRequest) error {
	if id := lease.ID(r.Lease); id != lease.NoLease && a.lessor.Lookup(id) == nil {
		return lease.ErrLeaseNotFound
	}
	return nil
}

// ErrKeyNotFound is the result of a put that asks to keep the value or the lease of a key that does
// not exist. Clients match on its text, which is the same as in etcd 3.4.
var ErrKeyNotFound = errors.New("etcdserver: key not found")

// ErrUnsupported means that an entry contains a request that this build cannot execute. Clients
// never see this error. The server stops instead, because skipping the entry would make the server's
// data differ from that of the other members. Such requests come from etcd 3.5 or later, and 3.5 is the
// only version that can both execute them and open this server's data directory.
var ErrUnsupported = errors.New("apply: this server cannot execute that entry; start etcd 3.5 on its data directory instead")
