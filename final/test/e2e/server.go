package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	"insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

const (
	readyTimeout = 30 * time.Second
	pollInterval = 10 * time.Millisecond
)

// Options configure a server. The zero value is valid.
type Options struct {
	Dir     string   // the data directory; if empty, a new one is used
	Flags   []string // extra flags, which follow the standard ones and so override them
	WorkDir string   // the process's working directory; if empty, it is the test's

	// FixedIdentity makes the server advertise the default URLs, whichever ports it listens on.
	FixedIdentity bool
}

// A Server is one member running as a separate process, together with a gRPC connection to that member.
type Server struct {
	*testenv.Server
	TLSAddr string           // a client address with TLS, if the test has configured one
	Conn    *grpc.ClientConn // reconnects automatically after a restart

	// These fields are set by Start.
	MemberID, ClusterID uint64
	Version             string
}

// NewServer prepares to run binary as a server that keeps its files under tmp. Call [Server.Start] to
// start the server.
func NewServer(binary, tmp string, o Options) (*Server, error) {
	if o.Dir == "" {
		o.Dir = filepath.Join(tmp, "data")
	}
	if o.FixedIdentity {
		const client, peer = "http://127.0.0.1:2379", "http://127.0.0.1:2380"
		identity := []string{
			"--advertise-client-urls", client,
			"--initial-advertise-peer-urls", peer,
			"--initial-cluster", "default=" + peer,
		}
		o.Flags = append(identity, o.Flags...)
	}

	p, err := testenv.New(binary, o.Dir, o.Flags...)
	if err != nil {
		return nil, err
	}
	p.WorkDir = o.WorkDir
	s := &Server{Server: p}
	return s, s.connect()
}

func (s *Server) connect() (err error) {
	s.Conn, err = dial(s.ClientAddr)
	return err
}

// dial returns a connection to a member. Calls on the connection wait until the member is reachable, so
// the member need not be running yet and may be restarted.
func dial(addr string, opts ...grpc.DialOption) (*grpc.ClientConn, error) {
	reconnect := grpc.ConnectParams{
		MinConnectTimeout: time.Second,
		Backoff:           backoff.Config{BaseDelay: pollInterval, Multiplier: 1, MaxDelay: pollInterval},
	}
	opts = append(opts,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30), grpc.WaitForReady(true)),
		grpc.WithConnectParams(reconnect))

	conn, err := grpc.NewClient("passthrough:///"+addr, opts...)
	if err != nil {
		return nil, fmt.Errorf("creating a client for %s: %w", addr, err)
	}
	return conn, nil
}

// FreeAddr returns a loopback address that is not in use. It panics if it cannot find one.
func FreeAddr() string {
	addr, err := loopback.FreeAddr()
	if err != nil {
		panic(err)
	}
	return addr
}

// Start starts the server's process, and waits until the server has decided on its cluster version and
// can serve a linearizable read.
func (s *Server) Start() error { return s.StartUntil(s.ready) }

// ready returns nil if the server is ready for the test. It also stores the server's version and IDs in s.
func (s *Server) ready(ctx context.Context) error {
	if s.Conn.Target() != "passthrough:///"+s.ClientAddr {
		// Another process took the server's port, so the server has moved to a new port.
		s.Conn.Close()
		if err := s.connect(); err != nil {
			return err
		}
	}

	version, err := s.ServerVersion(ctx)
	if err != nil {
		return err
	}
	read, err := stub.NewKVClient(s.Conn).Range(ctx, &etcdserverpb.RangeRequest{Key: []byte("ready?")})
	if rpctypes.Error(err) == rpctypes.ErrUserEmpty {
		// Authentication is on. Keep the version and the IDs from the previous start.
		return nil
	}
	if err != nil {
		return fmt.Errorf("first read: %w", err)
	}

	s.Version = version
	s.MemberID = read.Header.MemberId
	s.ClusterID = read.Header.ClusterId
	return nil
}

// Close stops the server and closes the connection. It does not remove the data directory.
func (s *Server) Close() {
	s.Server.Close()
	s.Conn.Close()
}

// Mask returns a mask that hides the server's addresses and version. Unless fixedIdentity is set, it
// also hides the member and cluster IDs.
func (s *Server) Mask(fixedIdentity bool) *Mask {
	m := &Mask{}
	m.Hide(s.ClientAddr, "$EP")
	m.Hide(s.PeerAddr, "$PEER")
	m.Hide(s.Version, "<version>")
	if !fixedIdentity {
		m.HideID(s.MemberID, "<member>")
		m.HideID(s.ClusterID, "<cluster>")
	}
	return m
}
