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

// Server is the KV service of tinykv.proto, with the keys in memory. It has one method for each
// method of the proto file. gRPC calls each in a goroutine of its own, so the data need a lock.
type Server struct {
	pb.UnimplementedKVServer // answers Unimplemented for methods that the proto file gets later

	mu      sync.Mutex
	history []*pb.KeyValue          // every change; revision n is history[n-1]
	keys    map[string]*pb.KeyValue // the last change of each key
	changed chan struct{}           // closed and replaced at each change
}

// NewServer returns a server without keys, at revision 0.
func NewServer() *Server {
	return &Server{keys: map[string]*pb.KeyValue{}, changed: make(chan struct{})}
}

// Put is unary: a function from a request to a response.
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

// Get is unary, too. An error is a status with a code and a text.
func (s *Server) Get(_ context.Context, r *pb.GetRequest) (*pb.KeyValue, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	kv := s.keys[r.Key]
	if kv == nil {
		return nil, status.Errorf(codes.NotFound, "tinykv: no key %q", r.Key)
	}
	return kv, nil
}

// Snapshot streams to the client: it calls Send for each key, and ends the stream by returning.
func (s *Server) Snapshot(_ *pb.SnapshotRequest, stream grpc.ServerStreamingServer[pb.KeyValue]) error {
	s.mu.Lock()
	keys := maps.Clone(s.keys) // Send waits for slow clients: MUST NOT hold the lock then
	s.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if err := stream.Send(keys[key]); err != nil {
			return err
		}
	}
	return nil
}

// Import streams from the client: it calls Recv until the client has sent everything.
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
