package v3rpc

import (
	"cmp"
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

// maintenanceServer implements the Maintenance service, most of whose methods act on this member
// alone. Methods that are not defined here return the code Unimplemented.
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

// Status returns this member's version, database size and Raft indexes. It works without a leader.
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
		RaftTerm:         s.raft.AppliedTerm(),
		IsLearner:        s.raft.IsLearner(),
	}
	if emulates36(s.raft) {
		resp.DbSizeQuota = s.stores.QuotaBytes()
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

// Hash returns a checksum of this member's whole database. Members with the same keys can have
// different checksums, so use HashKV to compare members.
func (s *maintenanceServer) Hash(context.Context, *pb.HashRequest) (*pb.HashResponse, error) {
	h, rev, err := s.stores.KV().Hash()
	if err != nil {
		return nil, togRPCError(err)
	}
	resp := &pb.HashResponse{Header: &pb.ResponseHeader{Revision: rev}, Hash: h}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// HashKV returns a checksum of the key history up to r.Revision, or up to the current revision if
// r.Revision is 0. Members that have applied the same entries return the same checksum.
func (s *maintenanceServer) HashKV(_ context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	h, rev, compactRev, err := s.stores.KV().HashByRev(r.Revision)
	if err != nil {
		return nil, togRPCError(err)
	}
	resp := &pb.HashKVResponse{Header: &pb.ResponseHeader{Revision: rev}, Hash: h, CompactRevision: compactRev}
	if emulates36(s.raft) {
		resp.HashRevision = cmp.Or(r.Revision, rev)
	}
	s.hdr.fill(resp.Header)
	return resp, nil
}

// Alarm lists, raises or clears alarms. Any user may list them, but changing them requires the root
// role. The response has a header, as in etcd 3.5 and later, because newer tools depend on it.
func (s *maintenanceServer) Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	if r.Action != pb.AlarmRequest_GET {
		if err := onlyRoot.check(ctx, s.auth); err != nil {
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

// Defragment rewrites the database into a new file that has no free pages. The member keeps serving
// reads and writes in the meantime. As in etcd 3.4, the response has no header.
func (s *maintenanceServer) Defragment(context.Context, *pb.DefragmentRequest) (*pb.DefragmentResponse, error) {
	if err := s.stores.Defrag(); err != nil {
		return nil, togRPCError(err)
	}
	return &pb.DefragmentResponse{}, nil
}

// MoveLeader transfers the leadership to another voting member. It must be called on the leader.
func (s *maintenanceServer) MoveLeader(ctx context.Context, r *pb.MoveLeaderRequest) (*pb.MoveLeaderResponse, error) {
	if err := s.leader.MoveLeader(ctx, ids.ID(r.TargetID)); err != nil {
		return nil, togRPCError(err)
	}
	return &pb.MoveLeaderResponse{}, nil
}

// snapshotChunkBytes is how much of the database each Snapshot response carries.
const snapshotChunkBytes = 32 << 10

// snapshotChunkTimeout is how long a client may take to accept one chunk before it is disconnected. A
// stalled snapshot wastes disk space, because it keeps database pages from being reused, and after a
// defragmentation it keeps the old database file's space from being freed.
//
// The timeout is long because a socket's buffers can hold megabytes, and make room for more in large steps.
// To the server, a slow but steady client therefore seems to pause for minutes.
const snapshotChunkTimeout = 5 * time.Minute

// Snapshot streams a consistent copy of the database in chunks of 32 KiB. Each response includes the
// number of bytes that remain, and one final response carries the SHA-256 checksum:
//
//	blob 32768 B, remaining 28672 │ blob 28672 B, remaining 0 │ blob 32 B, remaining 0
//
// The client concatenates all the blobs. The size of a database is a multiple of 512, so 32 extra
// bytes at the end of a file can be recognized as the checksum.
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

// chunkWriter sends the data written to it as a series of Snapshot responses. Reusing buf is safe,
// because gRPC has finished encoding a response by the time Send returns.
type chunkWriter struct {
	stream    grpc.ServerStreamingServer[pb.SnapshotResponse]
	remaining int64 // bytes not sent yet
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
