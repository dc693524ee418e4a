package concurrency

import (
	"context"
	"errors"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// STM reads and changes keys in a transaction (software transactional memory). Its calls
// return no errors: one that fails ends the transaction, and NewSTM returns the error.
type STM interface {
	// Get returns the value of the first key, "" if there is none. Further keys are read with
	// the same request, for later calls.
	Get(keys ...string) string
	// Put sets a key when the transaction is committed; Get sees it at once.
	Put(key, val string, opts ...clientv3.OpOption)
	// Rev returns the revision of the last change of a key, as the transaction read it; 0 if
	// there is none.
	Rev(key string) int64
	// Del deletes a key when the transaction is committed.
	Del(key string)
}

type stmOptions struct {
	level    Isolation
	ctx      context.Context
	prefetch []string
}

// STMOption changes a transaction.
type STMOption func(*stmOptions)

// WithIsolation sets the isolation; the default is SerializableSnapshot.
func WithIsolation(level Isolation) STMOption { return func(o *stmOptions) { o.level = level } }

// WithAbortContext ends the transaction with ctx instead of the client's context.
func WithAbortContext(ctx context.Context) STMOption { return func(o *stmOptions) { o.ctx = ctx } }

// WithPrefetch reads keys with one request before the first attempt.
func WithPrefetch(keys ...string) STMOption {
	return func(o *stmOptions) { o.prefetch = append(o.prefetch, keys...) }
}

// NewSTM runs apply and commits its changes in one revision. If the keys that apply read have changed
// meanwhile (see Isolation), apply runs again, so it must have no other effects. If apply returns an
// error, nothing is committed and NewSTM returns it. After code Unavailable it is not known whether
// the transaction was committed.
func NewSTM(c *clientv3.Client, apply func(STM) error, opts ...STMOption) (*clientv3.TxnResponse, error) {
	o := stmOptions{ctx: c.Ctx()}
	for _, opt := range opts {
		opt(&o)
	}
	s := &stm{client: c, ctx: o.ctx, level: o.level}
	s.begin()
	r, err := s.attempt(func(m STM) error {
		s.fetch(o.prefetch)
		return apply(m)
	})
	for err == nil && (r == nil || !r.Succeeded) {
		s.begin()
		if r != nil {
			s.remember(s.reads, r)
		}
		r, err = s.attempt(apply)
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// stm is one transaction with all its attempts.
type stm struct {
	client *clientv3.Client
	ctx    context.Context
	level  Isolation

	// For each attempt:
	seen     map[string]seen
	writes   map[string]clientv3.Op
	reads    []string // keys that were read, in order
	written  []string // keys that are written, in order
	snapshot int64    // revision of the first response; 0: nothing was read
}

// seen is a key as an attempt read it.
type seen struct {
	value string
	rev   int64 // of its last change; 0: there is none
	used  bool  // apply has read it; a key that was only fetched may change
}

func (s *stm) begin() {
	s.seen = map[string]seen{}
	s.writes = map[string]clientv3.Op{}
	s.written = nil
	s.snapshot = 0
}

// failed is the panic with which an error ends apply.
type failed struct{ error }

// attempt runs apply and tries to commit. If r and err are nil, it has to be repeated.
func (s *stm) attempt(apply func(STM) error) (r *clientv3.TxnResponse, err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failed:
			if !errors.Is(p.error, rpctypes.ErrCompacted) {
				err = p.error
			}
		default:
			panic(p)
		}
	}()
	s.reads = nil
	if err := apply(s); err != nil {
		return nil, err
	}
	again := make([]clientv3.Op, len(s.reads)) // read the keys for the next attempt
	for i, key := range s.reads {
		again[i] = clientv3.OpGet(key)
	}
	return s.client.Txn(s.ctx).If(s.conditions()...).Then(s.ops()...).Else(again...).Commit()
}

func (s *stm) ops() []clientv3.Op {
	ops := make([]clientv3.Op, len(s.written))
	for i, key := range s.written {
		ops[i] = s.writes[key]
	}
	return ops
}

func (s *stm) Get(keys ...string) string {
	if len(keys) == 0 {
		return ""
	}
	if op, ok := s.writes[keys[0]]; ok {
		return string(op.ValueBytes())
	}
	return s.read(keys...).value
}

func (s *stm) Rev(key string) int64 { return s.read(key).rev }

func (s *stm) Put(key, val string, opts ...clientv3.OpOption) {
	s.write(key, clientv3.OpPut(key, val, opts...))
}

func (s *stm) Del(key string) { s.write(key, clientv3.OpDelete(key)) }

func (s *stm) write(key string, op clientv3.Op) {
	if _, ok := s.writes[key]; !ok {
		s.written = append(s.written, key)
	}
	s.writes[key] = op
}

// read returns the first key, and marks all as used.
func (s *stm) read(keys ...string) seen {
	s.fetch(keys)
	for _, key := range keys {
		if k := s.seen[key]; !k.used {
			k.used = true
			s.seen[key] = k
			s.reads = append(s.reads, key)
		}
	}
	return s.seen[keys[0]]
}

// fetch reads the keys that were not read yet, with one request.
func (s *stm) fetch(keys []string) {
	var missing []string
	var ops []clientv3.Op
	for _, key := range keys {
		if _, ok := s.seen[key]; !ok {
			missing = append(missing, key)
			ops = append(ops, clientv3.OpGet(key, s.readOptions()...))
		}
	}
	if len(ops) == 0 {
		return
	}
	r, err := s.client.Txn(s.ctx).Then(ops...).Commit()
	if err != nil {
		panic(failed{err})
	}
	s.remember(missing, r)
}

// remember stores the responses to gets of the keys.
func (s *stm) remember(keys []string, r *clientv3.TxnResponse) {
	if s.snapshot == 0 {
		s.snapshot = r.Header.Revision
	}
	for i, key := range keys {
		s.seen[key] = seen{}
		if found := r.Responses[i].GetResponseRange().Kvs; len(found) > 0 {
			s.seen[key] = seen{value: string(found[0].Value), rev: found[0].ModRevision}
		}
	}
}

// Isolation defines what an attempt of a transaction sees, and which changes by others cause another
// attempt.
//
//	                       reads                          is retried when others changed
//	SerializableSnapshot   all of one revision            what it read or is about to write
//	Serializable           all of one revision            what it read
//	RepeatableReads        each key the same every time   what it read
//	ReadCommitted          each key the same every time   –
//
// With ReadCommitted updates can be lost: two transactions that increment the same counter may
// both write 1.
type Isolation int

const (
	SerializableSnapshot Isolation = iota
	Serializable
	RepeatableReads
	ReadCommitted
)

// readOptions returns the revision at which the next key is read. The read is linearizable, because a
// member that lags behind does not know the revision yet.
func (s *stm) readOptions() []clientv3.OpOption {
	if s.snapshot == 0 || s.level > Serializable {
		return nil
	}
	return []clientv3.OpOption{clientv3.WithRev(s.snapshot)}
}

// conditions are true if no other client has changed what the isolation protects.
func (s *stm) conditions() (cmps []clientv3.Cmp) {
	if s.level == ReadCommitted {
		return nil
	}
	for _, key := range s.reads {
		cmps = append(cmps, clientv3.Compare(clientv3.ModRevision(key), "=", s.seen[key].rev))
	}
	if s.level != SerializableSnapshot || s.snapshot == 0 {
		return cmps
	}
	for _, key := range s.written {
		if !s.seen[key].used {
			cmps = append(cmps, clientv3.Compare(clientv3.ModRevision(key), "<", s.snapshot+1))
		}
	}
	return cmps
}

// NewSTMRepeatable is etcd's older name for NewSTM with RepeatableReads.
func NewSTMRepeatable(ctx context.Context, c *clientv3.Client, apply func(STM) error) (*clientv3.TxnResponse, error) {
	return NewSTM(c, apply, WithAbortContext(ctx), WithIsolation(RepeatableReads))
}

// NewSTMSerializable is etcd's older name for NewSTM with Serializable.
func NewSTMSerializable(ctx context.Context, c *clientv3.Client, apply func(STM) error) (*clientv3.TxnResponse, error) {
	return NewSTM(c, apply, WithAbortContext(ctx), WithIsolation(Serializable))
}

// NewSTMReadCommitted is etcd's older name for NewSTM with ReadCommitted.
func NewSTMReadCommitted(
	ctx context.Context, c *clientv3.Client, apply func(STM) error,
) (*clientv3.TxnResponse, error) {
	return NewSTM(c, apply, WithAbortContext(ctx), WithIsolation(ReadCommitted))
}
