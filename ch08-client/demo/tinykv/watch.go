package tinykv

import (
	"google.golang.org/grpc"

	pb "insideetcd/ch08-client/demo/tinykvpb"
)

type watchStream = grpc.BidiStreamingServer[pb.WatchRequest, pb.WatchResponse]

// Watch streams in both directions. A second goroutine receives the keys to watch, while the handler's own
// goroutine sends the changes. gRPC allows one goroutine to send while another receives, but it does not
// allow two goroutines to send concurrently. etcd's serverWatchStream has the same structure.
func (s *Server) Watch(stream watchStream) error {
	after := map[string]int64{} // maps each watched key to the revision at which its watch began
	seen := s.revision()
	_, more := s.since(seen)
	requests := receiveKeys(stream)
	for {
		select {
		case key, open := <-requests:
			if !open {
				return stream.Context().Err() // nil if the client has closed its side
			}
			after[key] = s.revision()
			if err := stream.Send(&pb.WatchResponse{Answer: &pb.WatchResponse_Created{Created: key}}); err != nil {
				return err
			}
		case <-more:
			var changes []*pb.KeyValue
			changes, more = s.since(seen)
			for _, kv := range changes {
				seen = kv.Revision
				if begin, watched := after[kv.Key]; !watched || kv.Revision <= begin {
					continue
				}
				if err := stream.Send(&pb.WatchResponse{Answer: &pb.WatchResponse_Changed{Changed: kv}}); err != nil {
					return err
				}
			}
		}
	}
}

// receiveKeys delivers the keys that the client sends. It closes the channel when the client closes its
// side of the stream, or when the stream fails.
func receiveKeys(stream watchStream) <-chan string {
	keys := make(chan string)
	go func() {
		defer close(keys)
		for {
			r, err := stream.Recv()
			if err != nil {
				return
			}
			select {
			case keys <- r.Key:
			case <-stream.Context().Done(): // the handler has returned
				return
			}
		}
	}()
	return keys
}

func (s *Server) revision() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return int64(len(s.history))
}

// since returns the changes after a revision, and a channel that is closed at the next change.
func (s *Server) since(revision int64) (changes []*pb.KeyValue, more <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.history[revision:], s.changed
}
