package tinykv

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch08-client/demo/tinykvpb"
)

// Server implements the KV service from tinykv.proto, and keeps its keys in memory. It has one method for
// each method in the proto file. gRPC runs every call in its own goroutine, so the data needs a lock.
type Server struct {
	pb.UnimplementedKVServer // returns Unimplemented for methods added to the proto file later

	mu      sync.Mutex
	history []*pb.KeyValue          // every change; revision n is history[n-1]
	keys    map[string]*pb.KeyValue // the latest change to each key
	changed chan struct{}           // closed and replaced on every change
}

// NewServer returns an empty server, at revision 0.
func NewServer() *Server {
	return &Server{keys: map[string]*pb.KeyValue{}, changed: make(chan struct{})}
}

// Put stores a key. It is a unary method, which is simply a function from a request to a response.
func (s *Server) Put(_ context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	if r.Key == "" {
		return nil, status.Error(codes.InvalidArgument, "tinykv: key is not provided")
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	kv := &pb.KeyValue{Key: r.Key, Value: r.Value, Revision: int64(len(s.history)) + 1}
	s.history = append(s.history, kv)
	s.keys[r.Key] = kv
	close(s.changed)
	s.changed = make(chan struct{})
	return &pb.PutResponse{Revision: kv.Revision}, nil
}

// Get returns a key. It reports a failure as a gRPC status, which is a code and a message.
func (s *Server) Get(_ context.Context, r *pb.GetRequest) (*pb.KeyValue, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	kv := s.keys[r.Key]
	if kv == nil {
		return nil, status.Errorf(codes.NotFound, "tinykv: no key %q", r.Key)
	}
	return kv, nil
}

// Snapshot streams all keys to the client. It calls Send for each one, and returns to end the stream.
func (s *Server) Snapshot(_ *pb.SnapshotRequest, stream grpc.ServerStreamingServer[pb.KeyValue]) error {
	s.mu.Lock()
	keys := maps.Clone(s.keys) // Send can block on a slow client, so it must not run under the lock
	s.mu.Unlock()

	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if err := stream.Send(keys[key]); err != nil {
			return err
		}
	}
	return nil
}

// Import stores a stream of keys from the client. It calls Recv until the client has sent everything.
func (s *Server) Import(stream grpc.ClientStreamingServer[pb.PutRequest, pb.ImportResponse]) error {
	var stored int64
	for {
		r, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return stream.SendAndClose(&pb.ImportResponse{Stored: stored})
		}
		if err != nil {
			return err
		}
		if _, err := s.Put(stream.Context(), r); err != nil {
			return err
		}
		stored++
	}
}
