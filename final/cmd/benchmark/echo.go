package main

import (
	"context"
	"net"
	"os"
	"sync/atomic"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/stub"
)

// The echo answers puts and gets with as many bytes as etcd does, and stores nothing. Its CPU time
// is that of grpc-go alone, with its default options. It is this program, in a process of its own.
var echoServer = server{name: "echo"}

func startEcho(m *testenv.Server) (pids []int, err error) {
	if m.Binary, err = os.Executable(); err != nil {
		return nil, err
	}
	m.Args = []string{"echo", m.ClientAddr}
	if err := m.StartUntil(func(ctx context.Context) error {
		_, err := readFrom(ctx, m, &pb.RangeRequest{})
		return err
	}); err != nil {
		return nil, err
	}
	return []int{m.PID()}, nil
}

func echoCommand() *cobra.Command {
	return &cobra.Command{
		Use: "echo HOST:PORT", Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			listener, err := net.Listen("tcp", args[0])
			if err != nil {
				return err
			}
			s := grpc.NewServer(grpc.ForceServerCodecV2(codec.Codec{}))
			stub.RegisterKVServer(s, &echo{})
			context.AfterFunc(cmd.Context(), s.Stop)
			return s.Serve(listener)
		},
	}
}

type echo struct {
	stub.UnimplementedKVServer
	filled atomic.Pointer[pb.PutRequest] // its value is that of every key
}

var echoHeader = &pb.ResponseHeader{ClusterId: 1 << 63, MemberId: 1 << 63, Revision: 20000, RaftTerm: 2}

func (e *echo) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	return &pb.PutResponse{Header: echoHeader}, nil
}

func (e *echo) Range(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	kv := &mvccpb.KeyValue{Key: r.Key, Value: e.filled.Load().GetValue(), CreateRevision: 100, ModRevision: 200, Version: 2}
	return &pb.RangeResponse{Header: echoHeader, Kvs: []*mvccpb.KeyValue{kv}, Count: 1}, nil
}

// Txn is called by fillInTxn.
func (e *echo) Txn(_ context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	for _, op := range r.Success {
		e.filled.Store(op.GetRequestPut())
	}
	return &pb.TxnResponse{Header: echoHeader}, nil
}
