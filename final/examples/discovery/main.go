// Discovery shows how services can find each other with the v2 API. Each instance maintains a key with a
// short TTL, and clients watch the directory that contains those keys.
//
//	# Run a demo on a temporary cluster.
//	go run ./final/examples/discovery
//	# Print the instances under /services/web as they come and go.
//	go run ./final/examples/discovery --endpoints=http://127.0.0.1:2379
//	# Register an instance.
//	go run ./final/examples/discovery --endpoints=http://127.0.0.1:2379 --register=10.0.0.1
//
// The server must be started with --enable-v2. When an instance dies, it stops refreshing its key, and the
// key expires. Refreshing a key does not notify the watchers.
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

// register creates the key for an instance and refreshes it until ctx is done. It then leaves the key to
// expire, as it would if the process had died.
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

		// Once the key exists, only refresh it. If it has expired during an outage, create it again. After
		// any other error, simply repeat the request at the next tick.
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

// registry is a client's view of the registered instances.
type registry struct {
	changes clientv2.Watcher
	known   []string // sorted
}

func newRegistry(keys clientv2.KeysAPI) *registry {
	return &registry{changes: clientv2.Follow(keys, directory, true)}
}

// next waits for the next change and updates the list of known instances. It reports whether it had to read
// the whole list, which happens on the first call, and whenever the client has fallen too far behind the
// server.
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

	removed := change.Action == "delete" || change.Action == "expire"
	if !strings.HasPrefix(change.Node.Key, directory+"/") { // the directory itself, or one of its parents
		if removed {
			r.known = nil
		}
		return false, nil
	}

	address := path.Base(change.Node.Key)
	r.known = slices.DeleteFunc(r.known, func(a string) bool { return a == address })
	if !removed {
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

// join registers an instance on an existing cluster or, if address is empty, prints the instances.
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
