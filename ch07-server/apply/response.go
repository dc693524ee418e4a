package apply

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
)

// The types in this file correspond to the messages of the same names in etcdserverpb, except that
// they hold key-value pairs in their stored encoding. The gRPC codec calls Size and AppendTo (see
// fast_encode.go), so a pair is encoded once, when it is put, and is then sent as it is. Callers in
// the same process can use Proto to decode a response.

// A RangeResponse is the result of a RangeRequest.
type RangeResponse struct {
	Header *pb.ResponseHeader
	Kvs    []mvccpb.RawKeyValue // encoded KeyValues, in the requested order
	More   bool                 // whether the limit left out some keys
	Count  int64                // number of keys in the interval, including those left out

	// framed is the buffer that the store read Kvs into, complete with protobuf tags. See Pieces.
	framed []byte
}

// A PutResponse is the result of a PutRequest.
type PutResponse struct {
	Header *pb.ResponseHeader
	PrevKv mvccpb.RawKeyValue // nil unless it was requested and the key existed
}

// A DeleteRangeResponse is the result of a DeleteRangeRequest.
type DeleteRangeResponse struct {
	Header  *pb.ResponseHeader
	Deleted int64
	PrevKvs []mvccpb.RawKeyValue
}

// GetHeader returns r.Header, like the method of the generated type.
func (r *DeleteRangeResponse) GetHeader() *pb.ResponseHeader { return r.Header }

// A TxnResponse is the result of a TxnRequest. It has one ResponseOp for each operation in the branch
// that was taken.
type TxnResponse struct {
	Header    *pb.ResponseHeader
	Succeeded bool
	Responses []ResponseOp
}

// GetHeader returns r.Header, like the method of the generated type.
func (r *TxnResponse) GetHeader() *pb.ResponseHeader { return r.Header }

// A ResponseOp is the result of one operation in a transaction. At most one field is set.
type ResponseOp struct {
	Range       *RangeResponse
	Put         *PutResponse
	DeleteRange *DeleteRangeResponse
	Txn         *TxnResponse
}

// Proto decodes the response. It fails only if a stored value is damaged.
func (r *RangeResponse) Proto() (*pb.RangeResponse, error) {
	kvs, err := decodeKvs(r.Kvs)
	if err != nil {
		return nil, err
	}
	return &pb.RangeResponse{Header: r.Header, Kvs: kvs, More: r.More, Count: r.Count}, nil
}

// Proto decodes the response.
func (r *PutResponse) Proto() (*pb.PutResponse, error) {
	resp := &pb.PutResponse{Header: r.Header}
	if r.PrevKv == nil {
		return resp, nil
	}
	kv, err := r.PrevKv.Decode()
	resp.PrevKv = kv
	return resp, err
}

// Proto decodes the response.
func (r *DeleteRangeResponse) Proto() (*pb.DeleteRangeResponse, error) {
	kvs, err := decodeKvs(r.PrevKvs)
	if err != nil {
		return nil, err
	}
	return &pb.DeleteRangeResponse{Header: r.Header, Deleted: r.Deleted, PrevKvs: kvs}, nil
}

// Proto decodes the response, including the responses of nested transactions.
func (r *TxnResponse) Proto() (*pb.TxnResponse, error) {
	resp := &pb.TxnResponse{Header: r.Header, Succeeded: r.Succeeded}
	for i := range r.Responses {
		op, err := r.Responses[i].proto()
		if err != nil {
			return nil, err
		}
		resp.Responses = append(resp.Responses, op)
	}
	return resp, nil
}

func (o *ResponseOp) proto() (*pb.ResponseOp, error) {
	switch {
	case o.Range != nil:
		r, err := o.Range.Proto()
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: r}}, err
	case o.Put != nil:
		r, err := o.Put.Proto()
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponsePut{ResponsePut: r}}, err
	case o.DeleteRange != nil:
		r, err := o.DeleteRange.Proto()
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: r}}, err
	case o.Txn != nil:
		r, err := o.Txn.Proto()
		return &pb.ResponseOp{Response: &pb.ResponseOp_ResponseTxn{ResponseTxn: r}}, err
	}
	return &pb.ResponseOp{}, nil
}

func decodeKvs(raw []mvccpb.RawKeyValue) ([]*mvccpb.KeyValue, error) {
	if len(raw) == 0 {
		return nil, nil
	}
	kvs := make([]*mvccpb.KeyValue, len(raw))
	for i := range raw {
		kv, err := raw[i].Decode()
		if err != nil {
			return nil, err
		}
		kvs[i] = kv
	}
	return kvs, nil
}
