package v3rpc

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"time"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/v3rpc/stub"
)

// maintenanceServer is the Maintenance service: operations on one member. Missing methods answer
// Unimplemented.
type maintenanceServer struct {
	stub.UnimplementedMaintenanceServer
	hdr    header
	raft   RaftStatus
	stores Storage
	leader Leadership
	alarms AlarmService
	auth   Authorizer
}

func newMaintenanceServer(s EtcdServer) *maintenanceServer {
	return &maintenanceServer{hdr: newHeader(s), raft: s, stores: s, leader: s, alarms: s, auth: s}
}

// Status returns the version, sizes and indexes of this member. It works without a leader.
func (s *maintenanceServer) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	be := s.stores.Backend()
	resp := &pb.StatusResponse{
		Header:           new(pb.ResponseHeader),
		Version:          s.raft.EmulatedVersion().String(),
		DbSize:           be.Size(),
		DbSizeInUse:      be.SizeInUse(),
		Leader:           uint64(s.raft.Leader()),
		RaftIndex:        s.raft.CommittedIndex(),
		RaftAppliedIndex: s.raft.AppliedIndex(),
		RaftTerm:         s.raft.Term(),
		IsLearner:        s.raft.IsLearner(),
	}
	if resp.Leader == 0 {
		resp.Errors = append(resp.Errors, etcdserver.ErrNoLeader.Error())
	}
	for _, a := range s.raft.Alarms() {
		resp.Errors = append(resp.Errors, a.Text())
	}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// Hash returns a checksum of the whole database of this member. It may differ between members with the
// same keys; use HashKV to compare them.
func (s *maintenanceServer) Hash(context.Context, *pb.HashRequest) (*pb.HashResponse, error) {
	h, rev, err := s.stores.KV().Hash()
	if err != nil {
		return nil, togRPCError(err)
	}
	resp := &pb.HashResponse{Header: &pb.ResponseHeader{Revision: rev}, Hash: h}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// HashKV returns a checksum of the revisions up to r.Revision (0: the current one)
// that a compaction would keep. It is equal on all members that applied the same entries.
func (s *maintenanceServer) HashKV(_ context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	h, rev, compactRev, err := s.stores.KV().HashByRev(r.Revision)
	if err != nil {
		return nil, togRPCError(err)
	}
	resp := &pb.HashKVResponse{Header: &pb.ResponseHeader{Revision: rev}, Hash: h, CompactRevision: compactRev}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// Alarm reads alarms, which every user may do, or raises or ends them, which needs the role root.
// The response has a header as in etcd 3.5 and later, because tools for those versions wait for it.
func (s *maintenanceServer) Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	if r.Action != pb.AlarmRequest_GET {
		if err := onlyRoot.check(ctx, s.auth, true); err != nil {
			return nil, err
		}
	}
	resp, err := s.alarms.Alarm(ctx, r)
	if err != nil {
		return nil, togRPCError(err)
	}
	resp.Header = new(pb.ResponseHeader)
	s.hdr.fill(resp.Header)
	return resp, nil
}

// Defragment writes the database to a new file without unused pages. The member's reads and writes
// continue meanwhile. The response has no header, as in 3.4.
func (s *maintenanceServer) Defragment(context.Context, *pb.DefragmentRequest) (*pb.DefragmentResponse, error) {
	if err := s.stores.Defrag(); err != nil {
		return nil, togRPCError(err)
	}
	return &pb.DefragmentResponse{}, nil
}

// MoveLeader makes another voting member the leader. Only the leader can do so.
func (s *maintenanceServer) MoveLeader(ctx context.Context, r *pb.MoveLeaderRequest) (*pb.MoveLeaderResponse, error) {
	if err := s.leader.MoveLeader(ctx, ids.ID(r.TargetID)); err != nil {
		return nil, togRPCError(err)
	}
	return &pb.MoveLeaderResponse{}, nil
}

// snapshotChunkBytes is the size of the data in one response.
const snapshotChunkBytes = 32 << 10

// snapshotChunkTimeout is the time in which a client has to take one response. A snapshot keeps pages of
// the database in use, and after a defragmentation the whole old file.
const snapshotChunkTimeout = 30 * time.Second

// Snapshot sends the database as of one moment, in responses of 32 KiB with the number of remaining
// bytes. The last response has its SHA-256:
//
//	blob 32768 B, remaining 28672 │ blob 28672 B, remaining 0 │ blob 32 B, remaining 0
//
// A client appends all blobs. The length of a database is a multiple of 512, so a file with 32 more
// bytes ends with a checksum.
func (s *maintenanceServer) Snapshot(
	_ *pb.SnapshotRequest, stream grpc.ServerStreamingServer[pb.SnapshotResponse],
) (err error) {
	snapshot := s.stores.Snapshot()
	defer func() {
		if closeErr := snapshot.Close(); err == nil {
			err = togRPCError(closeErr)
		}
	}()
	chunks := &chunkWriter{stream: stream, remaining: snapshot.Size()}
	chunks.stalled = time.AfterFunc(snapshotChunkTimeout, func() {
		limit.ConnOf(stream.Context()).Refuse(limit.RefusedSnapshot)
	})
	defer chunks.stalled.Stop()

	sum := sha256.New()
	if _, err := snapshot.WriteTo(io.MultiWriter(sum, chunks)); err != nil {
		return togRPCError(err)
	}
	if err := chunks.flush(); err != nil {
		return togRPCError(err)
	}
	if chunks.remaining != 0 {
		panic(fmt.Sprintf("v3rpc: a snapshot of %d bytes has %d bytes left", snapshot.Size(), chunks.remaining))
	}
	return togRPCError(stream.Send(&pb.SnapshotResponse{Blob: sum.Sum(nil)}))
}

// chunkWriter sends the written data in responses. gRPC has encoded a response when Send returns, so the
// buffer is reused.
type chunkWriter struct {
	stream    grpc.ServerStreamingServer[pb.SnapshotResponse]
	remaining int64 // bytes that were not sent yet
	buf       []byte
	stalled   *time.Timer // closes the connection if the client stops reading
}

// Write implements io.Writer. It returns an error when the client disconnects or the server stops.
func (w *chunkWriter) Write(p []byte) (n int, err error) {
	for rest := p; len(rest) > 0; {
		take := min(len(rest), snapshotChunkBytes-len(w.buf))
		w.buf = append(w.buf, rest[:take]...)
		rest = rest[take:]
		if len(w.buf) == snapshotChunkBytes {
			if err := w.flush(); err != nil {
				return len(p) - len(rest), err
			}
		}
	}
	return len(p), nil
}

func (w *chunkWriter) flush() error {
	if err := w.stream.Context().Err(); err != nil {
		return err
	}
	if len(w.buf) == 0 {
		return nil
	}
	w.remaining -= int64(len(w.buf))
	err := w.stream.Send(&pb.SnapshotResponse{RemainingBytes: uint64(w.remaining), Blob: w.buf})
	w.buf = w.buf[:0]
	w.stalled.Reset(snapshotChunkTimeout)
	return err
}
