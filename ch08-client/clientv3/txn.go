package clientv3

import (
	"context"
	"fmt"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Txn builds a transaction. If all the conditions given to If hold, the server executes the operations
// given to Then, and otherwise those given to Else. It does all of this atomically.
//
// If, Then and Else are each optional. Calling one of them twice, or out of order, causes a panic.
type Txn interface {
	If(cs ...Cmp) Txn
	Then(ops ...Op) Txn
	Else(ops ...Op) Txn

	// Commit sends the transaction. It returns rpctypes.ErrDuplicateKey if a branch writes a key twice,
	// and rpctypes.ErrTooManyOps if the transaction is too large. Conditions that do not hold are not
	// an error; check the response's Succeeded field. Each call to Commit sends the transaction again.
	Commit() (*TxnResponse, error)
}

// These are the stages of building a transaction, in the required order.
const (
	stageIf = iota + 1
	stageThen
	stageElse
)

// txn implements Txn. It is not safe for concurrent use.
type txn struct {
	kv    KV
	ctx   context.Context
	stage int // the latest stage entered, or 0
	op    Op
}

// NewTxn returns a transaction whose Commit calls kv.Do. It is meant for implementations of [KV] that
// wrap another KV.
func NewTxn(ctx context.Context, kv KV) Txn { return &txn{kv: kv, ctx: ctx, op: Op{t: tTxn}} }

// enter advances the transaction to the given stage (If, Then or Else). It panics if that stage
// has already been reached, because silently replacing or reordering the parts would build a transaction
// that the author did not intend.
func (t *txn) enter(stage int, name string) {
	if t.stage >= stage {
		panic("clientv3: " + name + " was called twice, or after a later part of the transaction")
	}
	t.stage = stage
}

func (t *txn) If(cs ...Cmp) Txn {
	t.enter(stageIf, "If")
	t.op.cmps = slices.Clone(cs)
	return t
}

func (t *txn) Then(ops ...Op) Txn {
	t.enter(stageThen, "Then")
	t.op.thenOps = slices.Clone(ops)
	return t
}

func (t *txn) Else(ops ...Op) Txn {
	t.enter(stageElse, "Else")
	t.op.elseOps = slices.Clone(ops)
	return t
}

func (t *txn) Commit() (*TxnResponse, error) {
	r, err := t.kv.Do(t.ctx, t.op)
	return r.txn, err
}

// Cmp is a condition in a transaction. It applies to one key, or to every key in a range. Use [Compare]
// to build one.
type Cmp struct {
	target pb.Compare_CompareTarget
	result pb.Compare_CompareResult
	key    []byte
	end    []byte
	number int64  // operand for a revision, version or lease
	value  []byte // operand for a value
}

// CreateRevision makes [Compare] test the revision at which key was created, which is 0 for a missing key.
func CreateRevision(key string) Cmp { return Cmp{target: pb.Compare_CREATE, key: []byte(key)} }

// ModRevision makes [Compare] test the revision at which key was last modified.
func ModRevision(key string) Cmp { return Cmp{target: pb.Compare_MOD, key: []byte(key)} }

// Version makes [Compare] test the number of times that key has been written since it was created.
func Version(key string) Cmp { return Cmp{target: pb.Compare_VERSION, key: []byte(key)} }

// Value makes [Compare] test the value of key.
func Value(key string) Cmp { return Cmp{target: pb.Compare_VALUE, key: []byte(key)} }

// LeaseValue makes [Compare] test the ID of the lease that key is attached to.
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

// WithRange returns a condition that must hold for every key from c's key up to, but not including, end.
func (c Cmp) WithRange(end string) Cmp {
	c.end = []byte(end)
	return c
}

// WithPrefix returns a condition that must hold for every key that begins with c's key.
func (c Cmp) WithPrefix() Cmp {
	c.end = prefixEnd(c.key)
	return c
}

// KeyBytes returns the key that the condition applies to, or the start of its range.
func (c Cmp) KeyBytes() []byte { return c.key }

// RangeBytes returns the end of the condition's range, in the same form as [Op.RangeBytes].
func (c Cmp) RangeBytes() []byte { return c.end }

// ValueBytes returns the operand of a [Value] comparison.
func (c Cmp) ValueBytes() []byte { return c.value }

// WithKeyBytes replaces the key of the condition in place.
func (c *Cmp) WithKeyBytes(key []byte) { c.key = key }

// WithValueBytes replaces the operand of a [Value] comparison in place.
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
