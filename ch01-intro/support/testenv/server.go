// Package testenv runs etcd servers as separate processes on the loopback interface. A server is
// either this project's own or the reference, which is Debian's etcd 3.4. To compare against the
// reference, a test calls
//
//	etcd := testenv.StartReference(t, t.TempDir(), "--enable-v2")
//
// and uses etcd.ClientAddr until the test ends.
//
// [Process] launches any program in the background, and every server in this project's tests and
// tools is launched with it. [Server] adds the addresses, flags and health checks of an etcd member.
// [Command] is for programs that the caller waits for, such as etcdctl.
//
// The package must not import this project's protobuf messages, because final/test/interop links it
// together with the official client, which registers the same names.
package testenv

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"insideetcd/ch01-intro/support/testenv/loopback"
)

// A Server is the process of one etcd member. It can be started repeatedly, and its fields may be
// changed while it is stopped. If a flag appears twice in Args, the last value wins. A Server is not
// safe for concurrent use.
type Server struct {
	Process
	Dir        string // data directory
	ClientAddr string // HOST:PORT
	PeerAddr   string // HOST:PORT
}

// New prepares a single-member cluster on unused ports, but does not start it.
func New(binary, dir string, flags ...string) (*Server, error) {
	clientAddr, peerAddr, err := freeAddrs()
	if err != nil {
		return nil, err
	}

	client, peer := "http://"+clientAddr, "http://"+peerAddr
	args := []string{
		"--data-dir", dir,
		"--listen-client-urls", client,
		"--advertise-client-urls", client,
		"--listen-peer-urls", peer,
		"--initial-advertise-peer-urls", peer,
		"--initial-cluster", "default=" + peer,
		// A single member always elects itself, so there is no reason to wait a second for that.
		"--heartbeat-interval", "10",
		"--election-timeout", "100",
	}
	return &Server{
		Process:    Process{Binary: binary, Args: append(args, flags...)},
		Dir:        dir,
		ClientAddr: clientAddr,
		PeerAddr:   peerAddr,
	}, nil
}

// freeAddrs returns two unused loopback addresses.
func freeAddrs() (client, peer string, err error) {
	client, err = loopback.FreeAddr()
	if err != nil {
		return "", "", err
	}
	peer, err = loopback.FreeAddr()
	return client, peer, err
}

// Start starts the process and waits until the member is ready to serve clients.
func (s *Server) Start() error { return s.StartUntil(s.checkReady) }

// StartUntil starts the process and waits until ready returns nil. If another process has taken one
// of the server's ports in the meantime, StartUntil retries with different ports.
func (s *Server) StartUntil(ready func(context.Context) error) error {
	for attempt := 1; ; attempt++ {
		err := s.Launch()
		if err == nil {
			err = s.Await(ready)
		}
		if err == nil || attempt == 4 || !strings.Contains(err.Error(), ": bind: ") {
			return err
		}
		if err := s.changePorts(); err != nil {
			return err
		}
	}
}

// changePorts moves the server to two new ports.
func (s *Server) changePorts() error {
	client, peer, err := freeAddrs()
	if err != nil {
		return err
	}

	replacer := strings.NewReplacer(s.ClientAddr, client, s.PeerAddr, peer)
	for i := range s.Args {
		s.Args[i] = replacer.Replace(s.Args[i])
	}
	s.ClientAddr, s.PeerAddr = client, peer
	return nil
}

// checkReady returns nil once the member is healthy and the cluster version has been decided. From
// then on, only clients add entries to the log.
func (s *Server) checkReady(ctx context.Context) error {
	if err := s.CheckHealth(ctx); err != nil {
		return err
	}
	_, err := s.ServerVersion(ctx)
	return err
}

// CheckHealth returns nil if the member can serve a linearizable read and has no active alarm.
func (s *Server) CheckHealth(ctx context.Context) error {
	var resp struct{ Health string }
	if err := s.get(ctx, "/health", &resp); err != nil {
		return err
	}
	if resp.Health != "true" {
		return fmt.Errorf("/health: %q", resp.Health)
	}
	return nil
}

// ServerVersion returns the server's version. It returns an error until the cluster version has
// been decided.
func (s *Server) ServerVersion(ctx context.Context) (string, error) {
	var versions struct{ Etcdserver, Etcdcluster string }
	if err := s.get(ctx, "/version", &versions); err != nil {
		return "", err
	}
	if !strings.Contains(versions.Etcdcluster, ".") {
		return "", fmt.Errorf("/version: cluster version %q", versions.Etcdcluster)
	}
	return versions.Etcdserver, nil
}

// get fetches a path from the member's client address, and decodes the JSON response into page.
func (s *Server) get(ctx context.Context, path string, page any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.ClientAddr+path, nil)
	if err != nil {
		return err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(io.LimitReader(response.Body, 1<<16))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, page); err != nil {
		return fmt.Errorf("%s: %w: %q", path, err, body)
	}
	return nil
}
