package console

import (
	"fmt"
	"io"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

// A Printer prints responses in etcdctl's default format. Most of its methods never fail. They have
// an error result because their counterparts for other formats can.
type Printer struct {
	Out       io.Writer
	Format    func([]byte) string // converts a key or a value to text
	ValueOnly bool                // whether to leave out the keys
}

func (p Printer) kv(kv *mvccpb.KeyValue) {
	if !p.ValueOnly {
		fmt.Fprintf(p.Out, "%s\n", p.Format(kv.Key))
	}
	fmt.Fprintf(p.Out, "%s\n", p.Format(kv.Value))
}

// Get prints each key and its value, on separate lines.
func (p Printer) Get(r *clientv3.GetResponse) error {
	for _, kv := range r.Kvs {
		p.kv(kv)
	}
	return nil
}

// Put prints OK, followed by the previous key and value if the response has them.
func (p Printer) Put(r *clientv3.PutResponse) error {
	fmt.Fprintf(p.Out, "OK\n")
	if r.PrevKv != nil {
		p.kv(r.PrevKv)
	}
	return nil
}

// Del prints the number of deleted keys, followed by those keys and their values if the response has them.
func (p Printer) Del(r *clientv3.DeleteResponse) error {
	fmt.Fprintf(p.Out, "%d\n", r.Deleted)
	for _, kv := range r.PrevKvs {
		p.kv(kv)
	}
	return nil
}

// Txn prints whether the conditions held, followed by the response to each request that was run.
func (p Printer) Txn(r *clientv3.TxnResponse) error {
	if r.Succeeded {
		fmt.Fprintln(p.Out, "SUCCESS")
	} else {
		fmt.Fprintln(p.Out, "FAILURE")
	}
	for _, op := range r.Responses {
		fmt.Fprintln(p.Out)
		if err := PrintOp(p, op); err != nil {
			return err
		}
	}
	return nil
}

// An OpPrinter prints the responses to the requests that a transaction can contain.
type OpPrinter interface {
	Get(*clientv3.GetResponse) error
	Put(*clientv3.PutResponse) error
	Del(*clientv3.DeleteResponse) error
	Txn(*clientv3.TxnResponse) error
}

// PrintOp prints the response to one request of a transaction. It fails if the response is of an unknown kind.
func PrintOp(p OpPrinter, op *pb.ResponseOp) error {
	switch r := op.Response.(type) {
	case *pb.ResponseOp_ResponseRange:
		return p.Get((*clientv3.GetResponse)(r.ResponseRange))
	case *pb.ResponseOp_ResponsePut:
		return p.Put((*clientv3.PutResponse)(r.ResponsePut))
	case *pb.ResponseOp_ResponseDeleteRange:
		return p.Del((*clientv3.DeleteResponse)(r.ResponseDeleteRange))
	case *pb.ResponseOp_ResponseTxn:
		return p.Txn((*clientv3.TxnResponse)(r.ResponseTxn))
	}
	return fmt.Errorf("the transaction returned an unexpected response of type %T", op.Response)
}

// Watch prints the type, the key and the value of each event.
func (p Printer) Watch(r *clientv3.WatchResponse) error {
	for _, e := range r.Events {
		fmt.Fprintf(p.Out, "%s\n", e.Type)
		if e.PrevKv != nil {
			p.kv(e.PrevKv)
		}
		p.kv(e.Kv)
	}
	return nil
}

// Grant prints the ID and the TTL of a new lease.
func (p Printer) Grant(r *clientv3.LeaseGrantResponse) error {
	fmt.Fprintf(p.Out, "lease %016x granted with TTL(%ds)\n", int64(r.ID), r.TTL)
	return nil
}

// Revoke prints a confirmation that the lease was revoked.
func (p Printer) Revoke(id clientv3.LeaseID, _ *clientv3.LeaseRevokeResponse) error {
	fmt.Fprintf(p.Out, "lease %016x revoked\n", int64(id))
	return nil
}

// TimeToLive prints how many seconds a lease has left. If keys is set, it also prints the lease's keys.
func (p Printer) TimeToLive(r *clientv3.LeaseTimeToLiveResponse, keys bool) error {
	if r.GrantedTTL == 0 && r.TTL == -1 {
		fmt.Fprintf(p.Out, "lease %016x already expired\n", int64(r.ID))
		return nil
	}

	fmt.Fprintf(p.Out, "lease %016x granted with TTL(%ds), remaining(%ds)", int64(r.ID), r.GrantedTTL, r.TTL)
	if keys {
		names := make([]string, 0, len(r.Keys))
		for _, k := range r.Keys {
			names = append(names, string(k))
		}
		fmt.Fprintf(p.Out, ", attached keys(%v)", names)
	}
	fmt.Fprintf(p.Out, "\n")
	return nil
}
