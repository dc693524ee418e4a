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
	AlarmMember        pb.AlarmMember
	AlarmResponse      pb.AlarmResponse
	StatusResponse     pb.StatusResponse
	DefragmentResponse pb.DefragmentResponse
	HashKVResponse     pb.HashKVResponse
	MoveLeaderResponse pb.MoveLeaderResponse
)

// Maintenance has calls for the operation of members. A call with an endpoint is sent to that member,
// the others to any member of the client's endpoints.
type Maintenance interface {
	AlarmList(ctx context.Context) (*AlarmResponse, error)
	// AlarmDisarm ends an alarm; a zero AlarmMember ends all. The response lists the alarms that have
	// ended.
	AlarmDisarm(ctx context.Context, m *AlarmMember) (*AlarmResponse, error)
	// Defragment returns the unused space of a member's database to the file system. A member of etcd
	// answers no requests meanwhile; one of this project does.
	Defragment(ctx context.Context, endpoint string) (*DefragmentResponse, error)
	Status(ctx context.Context, endpoint string) (*StatusResponse, error)
	// HashKV returns a hash of the history up to a revision; 0 is the newest.
	HashKV(ctx context.Context, endpoint string, rev int64) (*HashKVResponse, error)
	// Snapshot returns the database of a member, followed by its SHA-256. The caller closes the
	// reader. After an error other than io.EOF the file is not complete.
	Snapshot(ctx context.Context) (io.ReadCloser, error)
	// SnapshotWithVersion returns when the snapshot has begun, with the header and version of the server.
	SnapshotWithVersion(ctx context.Context) (*SnapshotResponse, error)
	// MoveLeader has to be sent to the leader: use a client with its endpoint alone.
	MoveLeader(ctx context.Context, transfereeID uint64) (*MoveLeaderResponse, error)
}

type maintenance struct {
	client *Client
	remote stub.MaintenanceClient
}

// NewMaintenance returns the Maintenance of a client's connection.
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
	r, err := m.remote.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: member, Alarm: alarm})
	return (*AlarmResponse)(r), toErr(ctx, err)
}

func (m *maintenance) Defragment(ctx context.Context, endpoint string) (r *DefragmentResponse, err error) {
	err = m.client.atEndpoint(ctx, endpoint, func(remote stub.MaintenanceClient) error {
		response, err := remote.Defragment(ctx, &pb.DefragmentRequest{})
		r = (*DefragmentResponse)(response)
		return err
	})
	return r, err
}

func (m *maintenance) Status(ctx context.Context, endpoint string) (r *StatusResponse, err error) {
	err = m.client.atEndpoint(ctx, endpoint, func(remote stub.MaintenanceClient) error {
		response, err := remote.Status(ctx, &pb.StatusRequest{}, repeatable{})
		r = (*StatusResponse)(response)
		return err
	})
	return r, err
}

func (m *maintenance) HashKV(ctx context.Context, endpoint string, rev int64) (r *HashKVResponse, err error) {
	err = m.client.atEndpoint(ctx, endpoint, func(remote stub.MaintenanceClient) error {
		response, err := remote.HashKV(ctx, &pb.HashKVRequest{Revision: rev}, repeatable{})
		r = (*HashKVResponse)(response)
		return err
	})
	return r, err
}

func (m *maintenance) MoveLeader(ctx context.Context, transfereeID uint64) (*MoveLeaderResponse, error) {
	r, err := m.remote.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: transfereeID})
	return (*MoveLeaderResponse)(r), toErr(ctx, err)
}

// Dial connects to one endpoint alone, with the client's credentials. The caller closes the connection.
func (c *Client) Dial(endpoint string) (*grpc.ClientConn, error) {
	if len(endpoint) == 0 {
		return nil, ErrNoAvailableEndpoints
	}
	one := &Client{
		cfg:       c.cfg,
		conn:      c.conn,
		endpoints: &endpointList{endpoints: []string{endpoint}},
		attempts:  newAttempts(),
		token:     c.token,
		ctx:       c.ctx,
	}
	one.cfg.Endpoints = one.endpoints.endpoints
	// A token is renewed over the client's own connection.
	conn, err := grpc.NewClient(one.endpoints.target(), one.dialSetupOpts()...)
	if err != nil {
		return nil, fmt.Errorf("etcdclient: endpoint %q: %w", endpoint, err)
	}
	return conn, nil
}

// atEndpoint makes a call to one member over a separate connection, which it closes afterwards.
func (c *Client) atEndpoint(ctx context.Context, endpoint string, call func(stub.MaintenanceClient) error) error {
	conn, err := c.Dial(endpoint)
	if err != nil {
		return err
	}
	defer conn.Close()
	return toErr(ctx, call(stub.NewMaintenanceClient(conn)))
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

// SnapshotResponse is a snapshot with the header and version that servers since 3.6 send. Version is
// that of the database's layout.
type SnapshotResponse struct {
	Header   *pb.ResponseHeader
	Snapshot io.ReadCloser // as Maintenance.Snapshot returns it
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

// snapshotReader reads from the stream. A Read without data left receives the next message.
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

// receive waits for the next message, whose data Read then returns. The error is io.EOF after the last
// one.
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
