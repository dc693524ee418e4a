package storm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"insideetcd/ch08-client/clientv3"
)

// A member is a member of the cluster, together with a client that uses only that member.
type member struct {
	Address
	*clientv3.Client

	// busy is locked by the fault that is stopping, restarting or replacing the member.
	busy sync.Mutex
}

// anyMember takes the place of a member's name for the clients that can use any member.
const anyMember = "any"

// These are the settings for gRPC's pings, by which a client notices that a member has fallen silent.
const pingInterval, pingTimeout = 10 * time.Second, 2 * time.Second

// reconnectQuickly replaces the client's exponential backoff, so that a client with only one member
// reaches it as soon as it has restarted.
var reconnectQuickly = grpc.ConnectParams{
	MinConnectTimeout: time.Second,
	Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1, MaxDelay: 50 * time.Millisecond},
}

// connect creates the storm's clients, checks that the cluster is empty, and enables authentication if the
// configuration asks for it.
func (s *storm) connect(ctx context.Context) (err error) {
	s.web.Transport = &http.Transport{DialContext: s.cluster.DialContext}
	var root clientv3.Config
	if s.Auth {
		root.Username, root.Password = "root", password
	}

	var everyURL []string
	for _, address := range s.cluster.Members() {
		m := &member{Address: address}
		m.Client, err = s.newClient(root, m.Name, []string{m.ClientURL}, grpc.WithConnectParams(reconnectQuickly))
		if err != nil {
			return err
		}
		s.members = append(s.members, m)
		everyURL = append(everyURL, m.ClientURL)
	}
	if s.roaming, err = s.newClient(root, anyMember, everyURL); err != nil {
		return err
	}
	if s.anonymous, err = s.newClient(clientv3.Config{}, anyMember, everyURL); err != nil {
		return err
	}

	if s.Auth {
		holder := clientv3.Config{Username: holderName, Password: password}
		if s.holder, err = s.newClient(holder, anyMember, everyURL); err != nil {
			return err
		}
	}

	err = s.awaitMembers(ctx)
	if err == nil && s.Settle > 0 {
		sleep(ctx, s.Settle)
		err = s.awaitMembers(ctx)
	}
	if err != nil {
		return fmt.Errorf("waiting for all members to serve: %w", err)
	}
	if !s.Auth {
		return nil
	}
	return s.enableAuth(ctx)
}

// awaitMembers waits until all members serve requests, and records their term. It fails if the cluster is not empty.
func (s *storm) awaitMembers(ctx context.Context) error {
	limited, cancel := s.withLimit(ctx, s.limit)
	defer cancel()
	return eventually(limited, time.Hour, func(ctx context.Context) error {
		r, err := s.roaming.Get(ctx, "calm")
		if err != nil {
			return err
		}
		if r.Header.GetRevision() != 1 {
			return permanent{errors.New("the cluster has already been written to, but a storm needs an empty one")}
		}
		for _, m := range s.members { // the storm begins only when all members have caught up
			if err := getOnce(ctx, m); err != nil {
				return err
			}
		}
		s.settledTerm.Store(r.Header.RaftTerm)
		return nil
	})
}

// newClient returns a client with the credentials in cfg, whose calls are recorded in the history under the
// given member's name.
func (s *storm) newClient(cfg clientv3.Config, name string, urls []string,
	options ...grpc.DialOption) (*clientv3.Client, error) {
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		return s.cluster.DialContext(ctx, "tcp", addr)
	}
	cfg.Endpoints = urls
	cfg.DialTimeout = s.limit
	cfg.DialKeepAliveTime, cfg.DialKeepAliveTimeout = pingInterval, pingTimeout
	cfg.DialOptions = append(options, grpc.WithContextDialer(dial),
		grpc.WithUnaryInterceptor(s.history.recorder(name)), grpc.WithStreamInterceptor(openOnce))
	return clientv3.New(cfg)
}

// openOnce opens a stream that gRPC will not silently move to another connection, so that the client library has
// to reopen it. gRPC would hold a mutex while it waits for that connection, which stops the clock of a simulation.
func openOnce(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn,
	method string, open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, conn, method, options...)
	if err == nil {
		stream.Context() // as documented, this disables gRPC's retries
	}
	return stream, err
}

func (s *storm) disconnect() {
	all := []*clientv3.Client{s.roaming, s.anonymous, s.holder}
	for _, m := range s.members {
		all = append(all, m.Client)
	}
	for _, c := range all {
		if c != nil {
			c.Close()
		}
	}
	s.web.CloseIdleConnections()
}
