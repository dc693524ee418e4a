// Package playground provides the temporary cluster that an example uses when it is run without
// --endpoints. The cluster's three members run inside the example's own process, on free loopback ports,
// and keep their data in a temporary directory.
package playground

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/final/embed"
)

const (
	members   = 3
	startTime = 30 * time.Second // how long to wait for the members; they usually need about a second
)

// Cluster is a running cluster. It is not safe for concurrent use.
type Cluster struct {
	dir     string
	running []*embed.Etcd
}

// Start starts a cluster, and waits until every member is serving clients.
func Start() (_ *Cluster, err error) {
	c := &Cluster{}
	defer func() {
		if err != nil {
			c.Close()
		}
	}()
	if c.dir, err = os.MkdirTemp("", "etcd-example-"); err != nil {
		return nil, err
	}

	var peers []string
	for i := range members {
		address, err := loopback.FreeAddr()
		if err != nil {
			return nil, err
		}
		peers = append(peers, fmt.Sprintf("m%d=http://%s", i+1, address))
	}
	for _, peer := range peers {
		if err := c.start(peer, strings.Join(peers, ",")); err != nil {
			return nil, err
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), startTime)
	defer cancel()
	for _, m := range c.running {
		select {
		case <-m.ReadyNotify():
		case err := <-m.Err():
			return nil, err
		case <-ctx.Done():
			return nil, fmt.Errorf("the cluster is not ready after %s: %w", startTime, ctx.Err())
		}
	}
	return c, nil
}

// start starts one member. The peer argument is its NAME=URL entry in the initial cluster.
func (c *Cluster) start(peer, cluster string) error {
	name, url, _ := strings.Cut(peer, "=")
	cfg := embed.NewConfig()
	cfg.Name = name
	cfg.Dir = filepath.Join(c.dir, name)
	cfg.InitialCluster = cluster
	cfg.EnableV2 = true
	cfg.TickMs, cfg.ElectionMs = 50, 500 // so that a new leader is elected within a second
	cfg.Logger = slog.New(slog.DiscardHandler)

	var err error
	if cfg.ListenPeerUrls, err = embed.ParseURLs(url); err != nil {
		return err
	}
	address, err := loopback.FreeAddr()
	if err != nil {
		return err
	}
	if cfg.ListenClientUrls, err = embed.ParseURLs("http://" + address); err != nil {
		return err
	}
	cfg.AdvertisePeerUrls, cfg.AdvertiseClientUrls = cfg.ListenPeerUrls, cfg.ListenClientUrls

	m, err := embed.StartEtcd(cfg)
	if err != nil {
		return err
	}
	c.running = append(c.running, m)
	return nil
}

// Endpoints returns the client URLs of the running members.
func (c *Cluster) Endpoints() (urls []string) {
	for _, m := range c.running {
		urls = append(urls, m.Config().AdvertiseClientUrls[0].String())
	}
	return urls
}

// StopLeader stops the current leader, after which the other members elect a new one. Calling it a second
// time would leave the cluster without a quorum.
func (c *Cluster) StopLeader() error {
	for i, m := range c.running {
		if m.Server.Leader() == m.Server.ID() {
			m.Close()
			c.running = append(c.running[:i:i], c.running[i+1:]...)
			return nil
		}
	}
	return errors.New("the cluster has no leader")
}

// Compact discards the history before the current revision. It returns when every member has done so,
// because a lagging member could still serve the old changes to a watcher.
func (c *Cluster) Compact(ctx context.Context) error {
	// A linearizable read of any key waits until its member has caught up.
	read := &pb.RangeRequest{Key: []byte("any")}
	first := c.running[0].Server
	now, err := first.Range(ctx, read)
	if err != nil {
		return err
	}
	if _, err := first.Compact(ctx, &pb.CompactionRequest{Revision: now.Header.Revision}); err != nil {
		return err
	}

	for _, m := range c.running {
		if _, err := m.Server.Range(ctx, read); err != nil {
			return err
		}
	}
	return nil
}

// Close stops all members and removes their data.
func (c *Cluster) Close() {
	for _, m := range c.running {
		m.Close()
	}
	_ = os.RemoveAll(c.dir)
}
