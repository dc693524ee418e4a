// Discovery shows how services find each other with the v2 API: each instance has a key with a short
// TTL, and clients watch the directory of these keys.
//
//	go run ./final/examples/discovery                                                        a demonstration with its own cluster
//	go run ./final/examples/discovery --endpoints=http://127.0.0.1:2379                      prints /services/web
//	go run ./final/examples/discovery --endpoints=http://127.0.0.1:2379 --register=10.0.0.1  is an instance
//
// The member has to run with --enable-v2. An instance that dies stops refreshing its key, which then
// expires. Watchers get no event when a key is refreshed.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path"
	"slices"
	"strings"
	"time"

	"insideetcd/ch08-client/clientv2"
)

const (
	directory = "/services/web"
	ttl       = 2 * time.Second
)

// register refreshes the key of an instance until ctx ends. The key then expires, as if
// the process had died.
func register(ctx context.Context, keys clientv2.KeysAPI, address string) error {
	refresh := time.NewTicker(ttl / 4)
	defer refresh.Stop()
	key := path.Join(directory, address)
	options := &clientv2.SetOptions{TTL: ttl}
	for ctx.Err() == nil {
		value := address
		if options.Refresh {
			value = "" // only the TTL is renewed
		}
		_, err := keys.Set(ctx, key, value, options)
		// After a success the key is refreshed. If it has expired during an outage it is written
		// again. Any other failure is retried, which does no harm here.
		switch {
		case err == nil:
			options = &clientv2.SetOptions{TTL: ttl, Refresh: true, PrevExist: clientv2.PrevExist}
		case clientv2.IsKeyNotFound(err):
			options = &clientv2.SetOptions{TTL: ttl}
			continue
		}
		select {
		case <-ctx.Done():
		case <-refresh.C:
		}
	}
	return ctx.Err()
}

// registry is a client's list of the instances.
type registry struct {
	changes clientv2.Watcher
	known   []string // sorted
}

func newRegistry(keys clientv2.KeysAPI) *registry {
	return &registry{changes: clientv2.Follow(keys, directory, true)}
}

// next waits until the list may have changed. all is true if the whole list was read: at the
// beginning, and when the server has lost changes that this client has not seen (error 401).
func (r *registry) next(ctx context.Context) (all bool, err error) {
	change, err := r.changes.Next(ctx)
	if err != nil {
		return false, err
	}
	if change.Action == "get" {
		r.known = nil
		if change.Node != nil {
			for _, n := range change.Node.Nodes {
				r.known = append(r.known, path.Base(n.Key))
			}
		}
		slices.Sort(r.known)
		return true, nil
	}
	address := path.Base(change.Node.Key)
	r.known = slices.DeleteFunc(r.known, func(a string) bool { return a == address })
	if change.Action != "delete" && change.Action != "expire" {
		r.known = append(r.known, address)
		slices.Sort(r.known)
	}
	return false, nil
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated client URLs (default: run a demo on a temporary cluster)")
	address := flag.String("register", "", "register an instance with this address")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var err error
	if *endpoints == "" {
		err = story(ctx)
	} else {
		err = join(ctx, strings.Split(*endpoints, ","), *address)
	}
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "discovery:", err)
		os.Exit(1)
	}
}

func join(ctx context.Context, endpoints []string, address string) error {
	client, err := clientv2.New(clientv2.Config{Endpoints: endpoints})
	if err != nil {
		return err
	}
	keys := clientv2.NewKeysAPI(client)
	if address != "" {
		return register(ctx, keys, address)
	}
	r := newRegistry(keys)
	for {
		if _, err := r.next(ctx); err != nil {
			return err
		}
		fmt.Println("instances:", r.known)
	}
}
