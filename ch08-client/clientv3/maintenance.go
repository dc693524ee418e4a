package clientv3

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

type (
	// AlarmMember identifies an alarm by its type and the member that raised it.
	AlarmMember pb.AlarmMember
	// AlarmResponse is the result of [Maintenance.AlarmList] and [Maintenance.AlarmDisarm].
	AlarmResponse pb.AlarmResponse
	// StatusResponse is the result of [Maintenance.Status].
	StatusResponse pb.StatusResponse
	// DefragmentResponse is the result of [Maintenance.Defragment].
	DefragmentResponse pb.DefragmentResponse
	// HashKVResponse is the result of [Maintenance.HashKV].
	HashKVResponse pb.HashKVResponse
	// MoveLeaderResponse is the result of [Maintenance.MoveLeader].
	MoveLeaderResponse pb.MoveLeaderResponse
)

// Maintenance provides the calls that operators need. A method that takes an endpoint connects directly
// to the member at that endpoint. The other methods use any of the client's endpoints.
type Maintenance interface {
	// AlarmList returns the active alarms.
	AlarmList(ctx context.Context) (*AlarmResponse, error)

	// AlarmDisarm clears an alarm, or all alarms if m is the zero AlarmMember. The response lists the
	// alarms that were cleared.
	AlarmDisarm(ctx context.Context, m *AlarmMember) (*AlarmResponse, error)

	// Defragment returns the free space in a member's database to the file system. A member that runs
	// etcd itself serves no requests while defragmenting, whereas this project's server keeps serving.
	Defragment(ctx context.Context, endpoint string) (*DefragmentResponse, error)

	// Status returns a member's version, database size and Raft state.
	Status(ctx context.Context, endpoint string) (*StatusResponse, error)

	// HashKV returns a hash of a member's key history up to revision rev. If rev is 0, the hash covers
	// the whole history.
	HashKV(ctx context.Context, endpoint string, rev int64) (*HashKVResponse, error)

	// Snapshot returns a reader for a copy of a member's database, followed by its SHA-256 checksum.
	// The caller must close the reader. The copy is complete only if reading ends with io.EOF.
	Snapshot(ctx context.Context) (io.ReadCloser, error)

	// SnapshotWithVersion is like Snapshot, but waits for the server's first message, so that it can
	// also return the response header and the storage version.
	SnapshotWithVersion(ctx context.Context) (*SnapshotResponse, error)

	// MoveLeader transfers the leadership to another member. Only the leader accepts this call, so use
	// a client whose only endpoint is the leader.
	MoveLeader(ctx context.Context, transfereeID uint64) (*MoveLeaderResponse, error)
}

type maintenance struct {
	client *Client
	remote stub.MaintenanceClient
}

// NewMaintenance returns a [Maintenance] that uses c's connection.
func NewMaintenance(c *Client) Maintenance {
	return &maintenance{c, stub.NewMaintenanceClient(c.conn)}
}

func (m *maintenance) AlarmList(ctx context.Context) (*AlarmResponse, error) {
	r, err := m.remote.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET}, repeatable{})
	return (*AlarmResponse)(r), toErr(ctx, err)
}

func (m *maintenance) AlarmDisarm(ctx context.Context, alarm *AlarmMember) (*AlarmResponse, error) {
	if alarm.MemberID != 0 || alarm.Alarm != pb.AlarmType_NONE {
		return m.disarm(ctx, alarm.MemberID, alarm.Alarm)
	}

	list, err := m.AlarmList(ctx)
	if err != nil {
		return nil, err
	}

	all := &AlarmResponse{}
	for _, a := range list.Alarms {
		r, err := m.disarm(ctx, a.MemberID, a.Alarm)
		if err != nil {
			return nil, err
		}
		all.Alarms = append(all.Alarms, r.Alarms...)
	}
	return all, nil
}

func (m *maintenance) disarm(ctx context.Context, member uint64, alarm pb.AlarmType) (*AlarmResponse, error) {
	request := &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: member, Alarm: alarm}
	r, err := m.remote.Alarm(ctx, request, repeatable{})
	return (*AlarmResponse)(r), toErr(ctx, err)
}

func (m *maintenance) Defragment(ctx context.Context, endpoint string) (*DefragmentResponse, error) {
	conn, err := m.client.Dial(endpoint)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	r, err := stub.NewMaintenanceClient(conn).Defragment(ctx, &pb.DefragmentRequest{})
	return (*DefragmentResponse)(r), toErr(ctx, err)
}

func (m *maintenance) Status(ctx context.Context, endpoint string) (*StatusResponse, error) {
	conn, err := m.client.Dial(endpoint)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	r, err := stub.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{}, repeatable{})
	return (*StatusResponse)(r), toErr(ctx, err)
}

func (m *maintenance) HashKV(ctx context.Context, endpoint string, rev int64) (*HashKVResponse, error) {
	conn, err := m.client.Dial(endpoint)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	r, err := stub.NewMaintenanceClient(conn).HashKV(ctx, &pb.HashKVRequest{Revision: rev}, repeatable{})
	return (*HashKVResponse)(r), toErr(ctx, err)
}

func (m *maintenance) MoveLeader(ctx context.Context, transfereeID uint64) (*MoveLeaderResponse, error) {
	r, err := m.remote.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: transfereeID}, repeatable{})
	return (*MoveLeaderResponse)(r), toErr(ctx, err)
}

// Dial returns a separate connection to a single endpoint, using the client's settings and credentials.
// The caller must close the connection.
func (c *Client) Dial(endpoint string) (*grpc.ClientConn, error) {
	if len(endpoint) == 0 {
		return nil, ErrNoAvailableEndpoints
	}

	// Use a throwaway client to build the dial options. It shares c's auth token, and renews that token
	// over c's connection.
	one := &Client{
		cfg:       c.cfg,
		conn:      c.conn,
		endpoints: &endpointList{endpoints: []string{endpoint}, serverName: c.endpoints.serverName},
		attempts:  newAttempts(),
		token:     c.token,
		ctx:       c.ctx,
	}
	one.cfg.Endpoints = one.endpoints.endpoints

	conn, err := grpc.NewClient(one.endpoints.target(), one.dialSetupOpts()...)
	if err != nil {
		return nil, fmt.Errorf("etcdclient: endpoint %q: %w", endpoint, err)
	}
	return conn, nil
}

func (m *maintenance) Snapshot(ctx context.Context) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	r := &snapshotReader{ctx: ctx, cancel: cancel, client: m.client, remote: m.remote}
	if err := r.open(); err != nil {
		cancel()
		return nil, toErr(ctx, err)
	}
	return r, nil
}

// SnapshotResponse is the result of [Maintenance.SnapshotWithVersion]. Only etcd 3.6 and later send a
// Header and a Version, which is the version of the database's storage format.
type SnapshotResponse struct {
	Header   *pb.ResponseHeader
	Snapshot io.ReadCloser // see Maintenance.Snapshot
	Version  string
}

func (m *maintenance) SnapshotWithVersion(ctx context.Context) (*SnapshotResponse, error) {
	snapshot, err := m.Snapshot(ctx)
	if err != nil {
		return nil, err
	}

	r := snapshot.(*snapshotReader)
	first, err := r.receive()
	if err != nil {
		r.cancel()
		return nil, err
	}
	return &SnapshotResponse{Header: first.Header, Snapshot: r, Version: first.Version}, nil
}

// snapshotReader presents a stream of Snapshot responses as an io.ReadCloser.
type snapshotReader struct {
	ctx     context.Context
	cancel  context.CancelFunc
	client  *Client
	remote  stub.MaintenanceClient
	stream  grpc.ServerStreamingClient[pb.SnapshotResponse]
	begun   bool   // set once data has arrived or the stream has been reopened; prevents a retry
	rest    []byte // unread part of the latest message
	missing uint64 // bytes that the server has announced but not yet sent
}

func (r *snapshotReader) open() (err error) {
	r.stream, err = r.remote.Snapshot(r.ctx, &pb.SnapshotRequest{})
	return err
}

func (r *snapshotReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		if _, err := r.receive(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// receive reads the next message and makes its data available to Read. It returns io.EOF after the last
// message. If the server rejects the auth token before sending any data, receive renews the token and
// reopens the stream, at most once.
func (r *snapshotReader) receive() (*pb.SnapshotResponse, error) {
	m, err := r.stream.Recv()
	if err != nil && !r.begun && r.client.renewToken(r.ctx, err) {
		r.begun = true
		err = r.open()
		if err == nil {
			m, err = r.stream.Recv()
		}
	}

	switch {
	case errors.Is(err, io.EOF) && r.missing > 0:
		return nil, fmt.Errorf("etcdclient: snapshot ended %d bytes early: %w", r.missing, io.ErrUnexpectedEOF)
	case errors.Is(err, io.EOF):
		return nil, io.EOF
	case err != nil:
		r.client.cfg.Logger.Warn("failed to receive from snapshot stream; closing", "error", err.Error())
		return nil, toErr(r.ctx, err)
	}

	r.begun = true
	r.rest, r.missing = m.Blob, m.RemainingBytes
	return m, nil
}

func (r *snapshotReader) Close() error {
	r.cancel()
	return nil
}
