package clientv3

import (
	"context"
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Txn builds a transaction: if the conditions of If hold, it executes the operations of Then, else
// those of Else, all at one revision. Each part may be given once, in this order.
type Txn interface {
	If(cs ...Cmp) Txn
	Then(ops ...Op) Txn
	Else(ops ...Op) Txn
	// Commit sends it. Error: rpctypes.ErrDuplicateKey, ErrTooManyOps and those of the parts.
	Commit() (*TxnResponse, error)
}

// txn belongs to one goroutine, from KV.Txn to Commit.
const (
	stageIf = iota + 1
	stageThen
	stageElse
	stageCommit
)

// txn implements Txn. It is not safe for concurrent use.
type txn struct {
	kv    KV
	ctx   context.Context
	stage int // 0 none, 1 If, 2 Then, 3 Else, 4 Commit
	op    Op
}

// NewTxn returns a transaction that Commit sends with kv.Do, for a KV that wraps another one.
func NewTxn(ctx context.Context, kv KV) Txn { return &txn{kv: kv, ctx: ctx} }

// enter panics if the parts are out of order. A condition that is added after Then may not be the one
// that its author meant.
func (t *txn) enter(stage int, name string) {
	if t.stage >= stage {
		panic("clientv3: " + name + " was called twice, or after a later part of the transaction")
	}
	t.stage = stage
}

func (t *txn) If(cs ...Cmp) Txn {
	t.enter(stageIf, "If")
	t.op.cmps = append([]Cmp(nil), cs...)
	return t
}

func (t *txn) Then(ops ...Op) Txn {
	t.enter(stageThen, "Then")
	t.op.thenOps = append([]Op(nil), ops...)
	return t
}

func (t *txn) Else(ops ...Op) Txn {
	t.enter(stageElse, "Else")
	t.op.elseOps = append([]Op(nil), ops...)
	return t
}

func (t *txn) Commit() (*TxnResponse, error) {
	t.enter(stageCommit, "Commit")
	t.op.t = tTxn
	r, err := t.kv.Do(t.ctx, t.op)
	return r.txn, err
}

// Cmp is a condition of a transaction on one key, or on all keys of a range.
type Cmp struct {
	target pb.Compare_CompareTarget
	result pb.Compare_CompareResult
	key    []byte
	end    []byte
	number int64  // what revisions, versions and leases are compared with
	value  []byte // what values are compared with
}

// CreateRevision, ModRevision, Version, Value and LeaseValue begin a condition. Compare completes it.
func CreateRevision(key string) Cmp { return Cmp{target: pb.Compare_CREATE, key: []byte(key)} }

// Compare completes a condition with "=", "!=", ">" or "<" and a string for values, an
// integer or LeaseID for the rest. Anything else panics.
func ModRevision(key string) Cmp { return Cmp{target: pb.Compare_MOD, key: []byte(key)} }

// Version selects the number of times that key has been written since it was created, for [Compare].
func Version(key string) Cmp { return Cmp{target: pb.Compare_VERSION, key: []byte(key)} }

// Value selects the value of key, for [Compare].
func Value(key string) Cmp { return Cmp{target: pb.Compare_VALUE, key: []byte(key)} }

// LeaseValue selects the ID of the lease that key is attached to, for [Compare].
func LeaseValue(key string) Cmp { return Cmp{target: pb.Compare_LEASE, key: []byte(key)} }

// Compare returns a condition that compares an attribute of a key with v:
//
//	clientv3.Compare(clientv3.Value("color"), "=", "red")
//
// The operator must be "=", "!=", ">" or "<". The operand v must be a string for [Value], and an int,
// int64 or [LeaseID] for the other attributes. Compare panics otherwise.
func Compare(cmp Cmp, result string, v any) Cmp {
	switch result {
	case "=":
		cmp.result = pb.Compare_EQUAL
	case "!=":
		cmp.result = pb.Compare_NOT_EQUAL
	case ">":
		cmp.result = pb.Compare_GREATER
	case "<":
		cmp.result = pb.Compare_LESS
	default:
		panic(fmt.Sprintf("clientv3: unknown comparison operator %q (want =, !=, > or <)", result))
	}
	switch v := v.(type) {
	case string:
		cmp.value = []byte(v)
	case int:
		cmp.number = int64(v)
	case int64:
		cmp.number = v
	case LeaseID:
		cmp.number = int64(v)
	default:
		panic(fmt.Sprintf("clientv3: cannot compare with a %T", v))
	}
	if _, isString := v.(string); isString != (cmp.target == pb.Compare_VALUE) {
		panic(fmt.Sprintf("clientv3: cannot compare %v with a %T", cmp.target, v))
	}
	return cmp
}

// WithRange lets the condition hold for every key in [key, end).
func (c Cmp) WithRange(end string) Cmp {
	c.end = []byte(end)
	return c
}

// WithPrefix lets the condition hold for every key that begins with the key.
func (c Cmp) WithPrefix() Cmp {
	c.end = prefixEnd(c.key)
	return c
}

// KeyBytes is the key of the condition, RangeBytes the end of its range as in an Op (O1).
func (c Cmp) KeyBytes() []byte   { return c.key }
func (c Cmp) RangeBytes() []byte { return c.end }

// ValueBytes is what a value is compared with.
func (c Cmp) ValueBytes() []byte { return c.value }

// WithKeyBytes and WithValueBytes change the condition in place, for a KV that wraps another one.
func (c *Cmp) WithKeyBytes(key []byte) { c.key = key }
func (c *Cmp) WithValueBytes(v []byte) { c.value = v }

func (c Cmp) toProto() *pb.Compare {
	p := &pb.Compare{Result: c.result, Target: c.target, Key: c.key, RangeEnd: c.end}
	switch c.target {
	case pb.Compare_VERSION:
		p.TargetUnion = &pb.Compare_Version{Version: c.number}
	case pb.Compare_CREATE:
		p.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: c.number}
	case pb.Compare_MOD:
		p.TargetUnion = &pb.Compare_ModRevision{ModRevision: c.number}
	case pb.Compare_VALUE:
		p.TargetUnion = &pb.Compare_Value{Value: c.value}
	case pb.Compare_LEASE:
		p.TargetUnion = &pb.Compare_Lease{Lease: c.number}
	}
	return p
}
