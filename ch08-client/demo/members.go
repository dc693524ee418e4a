package demo

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing/iotest"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/clientv2"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// demoTimeout keeps a demo from hanging if something that it waits for never happens.
const demoTimeout = time.Minute

// withV3 starts a member, and calls play with a v3 client for that member. If hook is not nil, the member
// calls it at each step of a request.
func withV3(hook hop.Hook, play func(context.Context, *clientv3.Client) error, options ...grpc.DialOption) error {
	return v3rpctest.Serve(hook, func(_ *etcdserver.EtcdServer, addr string) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}, DialOptions: options})
		if err != nil {
			return err
		}
		defer c.Close()
		ctx, cancel := context.WithTimeout(context.Background(), demoTimeout)
		defer cancel()
		return play(ctx, c)
	})
}

// network is an HTTP transport that lets a demo intercept a v2 client's requests. It connects
// every host name to the same member.
type network struct {
	*http.Transport

	// around is called for each request. It may call send to pass the request on to the member.
	around func(r *http.Request, send sender) (*http.Response, error)
}

type sender func(*http.Request) (*http.Response, error)

func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	return n.around(r, n.Transport.RoundTrip)
}

// withV2 starts a member and calls play with a v2 client for it. Before making any request, play must set
// network.around.
func withV2(cfg clientv2.Config, play func(context.Context, clientv2.Client, *network) error) error {
	return v3rpctest.Serve(nil, func(_ *etcdserver.EtcdServer, addr string) error {
		n := &network{Transport: &http.Transport{
			DisableKeepAlives: true,
			DialContext:       func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", addr) },
		}}
		cfg.Transport = n
		c, err := clientv2.New(cfg)
		if err != nil {
			return err
		}

		ctx, cancel := context.WithTimeout(context.Background(), demoTimeout)
		defer cancel()
		return play(ctx, c, n)
	})
}

// cut makes a response behave as if its connection had broken just after the headers.
func cut(response *http.Response) {
	_ = response.Body.Close()
	response.Body = io.NopCloser(iotest.ErrReader(errors.New("the connection broke")))
}

// withPair starts a two-member cluster and calls play with its members. Member m1 is the leader, and m2
// calls hook at each step of a request.
func withPair(hook hop.Hook, play func(m1, m2 *etcdserver.EtcdServer) error) error {
	dir, err := os.MkdirTemp("", "ch08-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	c := servertest.New()
	defer c.Close()
	first := c.Config(filepath.Join(dir, "m1"), "m1", "m1", "m2")
	first.InitialElectionTickAdvance = true
	second := c.Config(filepath.Join(dir, "m2"), "m2", "m1", "m2")
	second.ElectionTicks = 500 // long enough that m2 never campaigns during the demo
	second.Hop = hook

	m1, err := c.Start(first)
	if err != nil {
		return err
	}
	m2, err := c.Start(second)
	if err != nil {
		return err
	}
	// Stop m2 first. Otherwise m1 would transfer the leadership to m2 while stopping, and m2 would then
	// spend its whole long election timeout trying to transfer the leadership back.
	defer c.Stop("m2")

	<-m1.ReadyNotify()
	<-m2.ReadyNotify()
	return play(m1, m2)
}
