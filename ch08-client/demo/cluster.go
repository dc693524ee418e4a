package demo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc"
)

// cluster is the simulated cluster for the demos that run in virtual time. Its members and clients
// talk over an in-memory network, with etcd's default timeouts, and m1 is always the first leader.
type cluster struct {
	*servertest.Cluster
	lang.Story
	ctx     context.Context
	names   map[uint64]string // maps member IDs to names
	clients []*clientv3.Client
	slowM3  atomic.Bool // if set, m3 takes 10 s to apply its next entry
}

// inCluster returns a demo that starts a simulated cluster with the named members, and then
// calls run with that cluster.
func inCluster(run func(*cluster), names ...string) func(lang.Story) error {
	return func(story lang.Story) error {
		dir := play.Get(os.MkdirTemp("", "ch08-demo-"))
		defer os.RemoveAll(dir)
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Minute)
		defer cancel()

		c := &cluster{Cluster: servertest.New(), Story: story, ctx: ctx, names: map[uint64]string{}}
		defer c.Close()
		for _, name := range names {
			defer c.serve(filepath.Join(dir, name), name, names).Stop()
		}
		defer func() {
			for _, client := range c.clients {
				_ = client.Close()
			}
		}()

		time.Sleep(10 * time.Second) // wait for the election and the new cluster's first entries
		run(c)
		return nil
	}
}

// serve starts one member and its gRPC server.
func (c *cluster) serve(dir, name string, all []string) *grpc.Server {
	cfg := c.Config(dir, name, all...)
	cfg.PreVote = true
	cfg.BcryptCost = 4
	cfg.TokenProvider = play.Get(auth.NewTokenProvider("simple", auth.DefaultTokenTTL))
	if name == "m1" {
		cfg.ElectionTicks = 5 // so that m1 campaigns first
	}
	cfg.Hop = func(step hop.Step, _ hop.IDs) {
		if name == "m3" && step == hop.Applying && c.slowM3.Swap(false) {
			time.Sleep(10 * time.Second)
		}
	}

	member := play.Get(c.Start(cfg))
	c.names[uint64(member.ID())] = name
	server := v3rpc.NewServer(member, v3rpc.Options{Logger: cfg.Logger})
	l := play.Get(c.Network().Host(name).Listen(name + ":2379"))
	go func() { _ = server.Serve(l) }() // returns when the server is stopped
	return server
}

// client returns a client that runs on the given simulated host and connects to the named members.
func (c *cluster) client(host string, members ...string) *clientv3.Client {
	return c.clientWithToken("", host, members...)
}

func (c *cluster) clientWithToken(token, host string, members ...string) *clientv3.Client {
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		return c.Network().Host(host).DialContext(ctx, "tcp", addr)
	}
	cfg := clientv3.Config{Token: token, DialOptions: []grpc.DialOption{grpc.WithContextDialer(dial)}}
	for _, name := range members {
		cfg.Endpoints = append(cfg.Endpoints, name+":2379")
	}
	client := play.Get(clientv3.New(cfg))
	c.clients = append(c.clients, client)
	return client
}

// put writes a key and returns the revision of the write.
func (c *cluster) put(client *clientv3.Client, key, value string, options ...clientv3.OpOption) int64 {
	return play.Get(client.Put(c.ctx, key, value, options...)).Header.Revision
}

// get reads a key, and describes the result or the failure in words.
func (c *cluster) get(client *clientv3.Client, key string, options ...clientv3.OpOption) string {
	ctx, cancel := context.WithTimeout(c.ctx, 2*time.Second)
	defer cancel()

	response, err := client.Get(ctx, key, options...)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return noResponse
	case err != nil:
		return err.Error()
	case len(response.Kvs) == 0:
		return "not found"
	}
	return pairs(response.Kvs...)
}

const noResponse = "no response"

func pairs(kvs ...*mvccpb.KeyValue) string {
	var all []string
	for _, kv := range kvs {
		all = append(all, fmt.Sprintf("%s=%s", kv.Key, kv.Value))
	}
	return strings.Join(all, " ")
}

// report waits up to 10 s for the next response from a watch, and describes it in words.
func report(watch clientv3.WatchChan) string {
	select {
	case r := <-watch:
		switch {
		case r.Err() != nil:
			return r.Err().Error()
		case len(r.Events) == 0:
			return fmt.Sprintf("no events up to revision %d", r.Header.Revision)
		}
		return fmt.Sprintf("event %s, revision %d", pairs(r.Events[0].Kv), r.Events[0].Kv.ModRevision)
	case <-time.After(10 * time.Second):
		return "nothing"
	}
}

// expect prints result after the label what, and fails the demo unless result contains want.
func (c *cluster) expect(what, result, want string) {
	c.Show("%-29s %s", what, result)
	play.Check(strings.Contains(result, want), what+" "+want)
}

// errorOf returns the message of a call's error, or "OK" if there was none.
func errorOf[T any](_ T, err error) string {
	if err != nil {
		return err.Error()
	}
	return "OK"
}
