package clientv3

import (
	"context"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// The responses have the fields of their protobuf messages.
type (
	GetResponse     pb.RangeResponse
	PutResponse     pb.PutResponse
	DeleteResponse  pb.DeleteRangeResponse
	CompactResponse pb.CompactionResponse
	TxnResponse     pb.TxnResponse
)

// KV reads and writes keys.
type KV interface {
	// Put sets a key. Error: among others rpctypes.ErrLeaseNotFound, ErrNoSpace.
	Put(ctx context.Context, key, val string, opts ...OpOption) (*PutResponse, error)
	// Get reads a key or a range of keys. Error: rpctypes.ErrCompacted, ErrFutureRev.
	Get(ctx context.Context, key string, opts ...OpOption) (*GetResponse, error)
	// Delete removes a key or a range of keys.
	Delete(ctx context.Context, key string, opts ...OpOption) (*DeleteResponse, error)
	// Compact removes the history before the revision.
	Compact(ctx context.Context, rev int64, opts ...CompactOption) (*CompactResponse, error)
	// Do sends an operation.
	Do(ctx context.Context, op Op) (OpResponse, error)
	// Txn begins a transaction.
	Txn(ctx context.Context) Txn
}

// OpResponse is the response to an Op: exactly one field is set.
type OpResponse struct {
	put *PutResponse
	get *GetResponse
	del *DeleteResponse
	txn *TxnResponse
}

// Put, Get, Del and Txn return the response if the Op was of that type, and else nil.
func (r OpResponse) Put() *PutResponse    { return r.put }
func (r OpResponse) Get() *GetResponse    { return r.get }
func (r OpResponse) Del() *DeleteResponse { return r.del }

// OpResponse converts the response to a call into the response to an Op.
func (r OpResponse) Txn() *TxnResponse { return r.txn }

// OpResponse wraps r in an [OpResponse].
func (r *PutResponse) OpResponse() OpResponse { return OpResponse{put: r} }

// OpResponse wraps r in an [OpResponse].
func (r *GetResponse) OpResponse() OpResponse { return OpResponse{get: r} }

// OpResponse wraps r in an [OpResponse].
func (r *DeleteResponse) OpResponse() OpResponse { return OpResponse{del: r} }

// CompactOption changes a compaction.
func (r *TxnResponse) OpResponse() OpResponse { return OpResponse{txn: r} }

// CompactOption is an option for [KV.Compact].
type CompactOption func(*pb.CompactionRequest)

// WithCompactPhysical delays the response until the old revisions are removed from the database.
func WithCompactPhysical() CompactOption {
	return func(r *pb.CompactionRequest) { r.Physical = true }
}

type kv struct{ remote stub.KVClient }

// NewKV returns the KV of a client's connection.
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
