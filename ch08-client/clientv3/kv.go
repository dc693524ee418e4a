package clientv3

import (
	"context"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

type (
	// GetResponse is the result of [KV.Get]. Kvs holds the key-value pairs. Count is the number of keys
	// in the range, and More reports whether a limit left some of them out.
	GetResponse pb.RangeResponse

	// PutResponse is the result of [KV.Put]. Header.Revision is the revision of the write.
	PutResponse pb.PutResponse

	// DeleteResponse is the result of [KV.Delete]. Deleted is the number of keys that were removed.
	DeleteResponse pb.DeleteRangeResponse

	// CompactResponse is the result of [KV.Compact].
	CompactResponse pb.CompactionResponse

	// TxnResponse is the result of a transaction. Succeeded reports whether its conditions held, and
	// Responses has one entry for each operation in the branch that ran.
	TxnResponse pb.TxnResponse
)

// KV reads and writes keys.
type KV interface {
	// Put sets the value of a key. It returns rpctypes.ErrLeaseNotFound if the lease given to
	// [WithLease] does not exist, and rpctypes.ErrNoSpace if the cluster has exceeded its quota.
	Put(ctx context.Context, key, val string, opts ...OpOption) (*PutResponse, error)

	// Get reads a key or, with an option such as [WithPrefix], a range of keys. A missing key is not an
	// error. With [WithRev], Get returns rpctypes.ErrCompacted if the revision is no longer available,
	// and rpctypes.ErrFutureRev if it does not exist yet.
	Get(ctx context.Context, key string, opts ...OpOption) (*GetResponse, error)

	// Delete removes a key or a range of keys.
	Delete(ctx context.Context, key string, opts ...OpOption) (*DeleteResponse, error)

	// Compact discards the history before revision rev.
	Compact(ctx context.Context, rev int64, opts ...CompactOption) (*CompactResponse, error)

	// Do executes an operation that was built with [OpGet], [OpPut], [OpDelete] or [OpTxn].
	Do(ctx context.Context, op Op) (OpResponse, error)

	// Txn starts building a transaction. Nothing is sent until it is committed.
	Txn(ctx context.Context) Txn
}

// OpResponse is the result of [KV.Do]. It holds the kind of response that matches the operation.
type OpResponse struct {
	put *PutResponse
	get *GetResponse
	del *DeleteResponse
	txn *TxnResponse
}

// Put returns the response to a put, or nil for any other operation.
func (r OpResponse) Put() *PutResponse { return r.put }

// Get returns the response to a get, or nil for any other operation.
func (r OpResponse) Get() *GetResponse { return r.get }

// Del returns the response to a delete, or nil for any other operation.
func (r OpResponse) Del() *DeleteResponse { return r.del }

// Txn returns the response to a transaction, or nil for any other operation.
func (r OpResponse) Txn() *TxnResponse { return r.txn }

// OpResponse wraps r in an [OpResponse].
func (r *PutResponse) OpResponse() OpResponse { return OpResponse{put: r} }

// OpResponse wraps r in an [OpResponse].
func (r *GetResponse) OpResponse() OpResponse { return OpResponse{get: r} }

// OpResponse wraps r in an [OpResponse].
func (r *DeleteResponse) OpResponse() OpResponse { return OpResponse{del: r} }

// OpResponse wraps r in an [OpResponse].
func (r *TxnResponse) OpResponse() OpResponse { return OpResponse{txn: r} }

// CompactOption is an option for [KV.Compact].
type CompactOption func(*pb.CompactionRequest)

// WithCompactPhysical makes Compact wait until the old revisions have been deleted from the database.
func WithCompactPhysical() CompactOption {
	return func(r *pb.CompactionRequest) { r.Physical = true }
}

type kv struct{ remote stub.KVClient }

// NewKV returns a [KV] that uses c's connection.
func NewKV(c *Client) KV { return NewKVFromKVClient(stub.NewKVClient(c.conn)) }

// NewKVFromKVClient returns a KV that sends its requests to remote.
func NewKVFromKVClient(remote stub.KVClient) KV { return &kv{remote} }

func (k *kv) Put(ctx context.Context, key, val string, opts ...OpOption) (*PutResponse, error) {
	r, err := k.Do(ctx, OpPut(key, val, opts...))
	return r.put, err
}

func (k *kv) Get(ctx context.Context, key string, opts ...OpOption) (*GetResponse, error) {
	r, err := k.Do(ctx, OpGet(key, opts...))
	return r.get, err
}

func (k *kv) Delete(ctx context.Context, key string, opts ...OpOption) (*DeleteResponse, error) {
	r, err := k.Do(ctx, OpDelete(key, opts...))
	return r.del, err
}

func (k *kv) Compact(ctx context.Context, rev int64, opts ...CompactOption) (*CompactResponse, error) {
	request := &pb.CompactionRequest{Revision: rev}
	for _, opt := range opts {
		opt(request)
	}
	response, err := k.remote.Compact(ctx, request)
	return (*CompactResponse)(response), toErr(ctx, err)
}

func (k *kv) Txn(ctx context.Context) Txn { return NewTxn(ctx, k) }

func (k *kv) Do(ctx context.Context, op Op) (OpResponse, error) {
	if !op.sort.valid() {
		return OpResponse{}, rpctypes.ErrInvalidSortOption // an unknown target would crash etcd 3.4
	}

	var r OpResponse
	var err error
	switch op.t {
	case tRange:
		var response *pb.RangeResponse
		response, err = k.remote.Range(ctx, op.toRangeRequest(), repeatable{})
		r.get = (*GetResponse)(response)
	case tPut:
		var response *pb.PutResponse
		response, err = k.remote.Put(ctx, op.toPutRequest())
		r.put = (*PutResponse)(response)
	case tDeleteRange:
		var response *pb.DeleteRangeResponse
		response, err = k.remote.DeleteRange(ctx, op.toDeleteRequest())
		r.del = (*DeleteResponse)(response)
	case tTxn:
		var options []grpc.CallOption
		if !op.IsWrite() {
			options = append(options, repeatable{})
		}
		var response *pb.TxnResponse
		response, err = k.remote.Txn(ctx, op.toTxnRequest(), options...)
		r.txn = (*TxnResponse)(response)
	default:
		return r, errUnknownOp
	}

	if err != nil {
		return OpResponse{}, toErr(ctx, err)
	}
	return r, nil
}
