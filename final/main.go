// This program demonstrates the complete server and its two clients. It starts three members, writes with the
// v3 and the v2 client, stops the leader, and checks that nothing was lost.
//
//	go run ./final
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv2"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/embed"
)

// The two APIs have separate stores, so the same key can have a different value in each.
const key, valueV3, valueV2 = "/color", "red", "blue"

var (
	language = lang.Flag(flag.CommandLine)

	started = lang.Text{
		EN: "1. Three members start, and elect %s as their leader.",
		ZH: "1. 三個成員啟動，選出%s擔任Leader。",
	}
	writing = lang.Text{
		EN: "2. Both clients write the same key. Each API has its own store.",
		ZH: "2. 兩個客戶端寫入同一個鍵。兩套API的資料是分開存放的。",
	}
	stopped = lang.Text{EN: "3. The leader %s stops, and %s takes over.", ZH: "3. 停掉Leader %s，由%s接任。"}
	reading = lang.Text{
		EN: "4. Both clients read from the two members that are left.",
		ZH: "4. 兩個客戶端從剩下的兩個成員讀取。",
	}
	intact = lang.Text{EN: "Nothing was lost.", ZH: "資料沒有遺失。"}
)

func say(text lang.Text, args ...any) { fmt.Printf(text.In(*language)+"\n", args...) }

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	dir, err := os.MkdirTemp("", "etcd-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	configs, err := configure(dir, "m1", "m2", "m3")
	if err != nil {
		return err
	}
	var members []*embed.Etcd
	var endpoints []string
	for _, cfg := range configs {
		m, err := embed.StartEtcd(cfg)
		if err != nil {
			return err
		}
		defer m.Close()
		members = append(members, m)
		endpoints = append(endpoints, cfg.AdvertiseClientUrls[0].String())
	}

	v3, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	if err != nil {
		return err
	}
	defer v3.Close()
	v2, err := clientv2.New(clientv2.Config{Endpoints: endpoints})
	if err != nil {
		return err
	}
	return play(ctx, members, v3, clientv2.NewKeysAPI(v2))
}

// play writes with both clients, stops the leader, and returns an error unless both values are still there.
func play(ctx context.Context, members []*embed.Etcd, v3 clientv3.KV, v2 clientv2.KeysAPI) error {
	leader, err := awaitLeader(ctx, members)
	if err != nil {
		return err
	}
	say(started, leader.Config().Name)

	say(writing)
	if _, err := v3.Put(ctx, key, valueV3); err != nil {
		return err
	}
	if _, err := v2.Set(ctx, key, valueV2, nil); err != nil {
		return err
	}
	fmt.Printf("   v3: put %s %s\n", key, valueV3)
	fmt.Printf("   v2: set %s %s\n", key, valueV2)

	leader.Close()
	members = slices.DeleteFunc(members, func(m *embed.Etcd) bool { return m == leader })
	successor, err := awaitLeader(ctx, members)
	if err != nil {
		return err
	}
	say(stopped, leader.Config().Name, successor.Config().Name)

	// The clients still have all three endpoints, and find a running member by themselves.
	say(reading)
	fromV3, err := v3.Get(ctx, key)
	if err != nil {
		return err
	}
	if len(fromV3.Kvs) != 1 || string(fromV3.Kvs[0].Value) != valueV3 {
		return fmt.Errorf("the v3 write was lost: got %v", fromV3.Kvs)
	}
	fromV2, err := v2.Get(ctx, key, &clientv2.GetOptions{Quorum: true}) // without Quorum, a v2 read may be stale
	if err != nil {
		return err
	}
	if fromV2.Node.Value != valueV2 {
		return fmt.Errorf("the v2 write was lost: got %q", fromV2.Node.Value)
	}
	fmt.Printf("   v3: %s is %s\n", key, fromV3.Kvs[0].Value)
	fmt.Printf("   v2: %s is %s\n", key, fromV2.Node.Value)
	say(intact)
	return nil
}

// configure returns the configurations for a cluster of the named members, with their data in dir.
func configure(dir string, names ...string) ([]*embed.Config, error) {
	var configs []*embed.Config
	var cluster []string
	for _, name := range names {
		cfg := embed.NewConfig()
		cfg.Name = name
		cfg.Dir = filepath.Join(dir, name)
		cfg.EnableV2 = true
		cfg.Logger = slog.New(slog.DiscardHandler)

		// Replace the default ports, 2379 and 2380, with free ones.
		for _, u := range []*url.URL{&cfg.ListenClientUrls[0], &cfg.ListenPeerUrls[0]} {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return nil, err
			}
			defer l.Close() // only after the last member, so that no port is chosen twice
			u.Host = l.Addr().String()
		}
		cfg.AdvertiseClientUrls = cfg.ListenClientUrls
		cfg.AdvertisePeerUrls = cfg.ListenPeerUrls

		configs = append(configs, cfg)
		cluster = append(cluster, cfg.InitialClusterFromName(name))
	}

	for _, cfg := range configs {
		cfg.InitialCluster = strings.Join(cluster, ",")
	}
	return configs, nil
}

// awaitLeader waits until all the members follow the same one of them, and returns that member.
func awaitLeader(ctx context.Context, members []*embed.Etcd) (*embed.Etcd, error) {
	for ctx.Err() == nil {
		for _, leader := range members {
			disagrees := func(m *embed.Etcd) bool { return m.Server.Leader() != leader.Server.ID() }
			if !slices.ContainsFunc(members, disagrees) {
				return leader, nil
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	return nil, fmt.Errorf("waiting for a leader: %w", ctx.Err())
}
