// Discovery shows how the instances of a service can be found. Each instance keeps its address in a key
// that is attached to a lease, and clients watch those keys.
//
//	# Run a demo on a temporary cluster.
//	go run ./final/examples/discovery
//	# Print the instances under /services/web/ as they come and go.
//	go run ./final/examples/discovery --endpoints=127.0.0.1:2379
//	# Register an instance.
//	go run ./final/examples/discovery --endpoints=127.0.0.1:2379 --name=a --address=10.0.0.1
//
// The functions putIfUnchanged, register and follow also work with etcd's own client, if you change the imports.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"time"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
)

const (
	service    = "/services/web/"
	ttlSeconds = 2 // short for the sake of the demo; a real service would choose 10 or more
)

// putIfUnchanged writes key only if its mod_revision is still rev, and reports whether it did. A rev of 0
// stands for a missing key. After an error, the outcome is unknown.
func putIfUnchanged(
	ctx context.Context, client *clientv3.Client, key, value string, rev int64, opts ...clientv3.OpOption,
) (bool, error) {
	unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", rev)
	response, err := client.Txn(ctx).
		If(unchanged).
		Then(clientv3.OpPut(key, value, opts...)).
		Commit()
	if err != nil {
		return false, err
	}
	return response.Succeeded, nil
}

// register keeps address in key until ctx is done, and then leaves the key to expire. If another instance
// has the key, register tries again every second.
func register(ctx context.Context, client *clientv3.Client, key, address string) {
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		session, err := concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds), concurrency.WithContext(ctx))
		if err != nil {
			log.Println("granting a lease:", err)
			continue
		}

		created, err := putIfUnchanged(ctx, client, key, address, 0, clientv3.WithLease(session.Lease()))
		switch {
		case err != nil:
			log.Println("registering:", err)
		case !created:
			log.Println(key, "is taken")
		default:
			<-session.Done()
			if ctx.Err() != nil {
				return
			}
			log.Println(key, "has lost its lease")
		}

		// The lease may still hold our key, which would block the next attempt. If Close fails to
		// revoke the lease, it expires by itself.
		_ = session.Close()
	}
}

// follow keeps a copy of the keys under prefix until ctx is done. It calls report whenever it has updated
// the copy. The map is valid only during that call.
func follow(ctx context.Context, client *clientv3.Client, prefix string, report func(map[string]string)) {
	ctx = clientv3.WithRequireLeader(ctx)
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		list, err := client.Get(ctx, prefix, clientv3.WithPrefix())
		if err != nil {
			log.Println("reading:", err)
			continue
		}

		// Start with an empty map, because keys may have been deleted while we were not watching.
		values := map[string]string{}
		for _, kv := range list.Kvs {
			values[string(kv.Key)] = string(kv.Value)
		}
		report(values)

		changes := client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(list.Header.Revision+1))
		for response := range changes {
			if err := response.Err(); err != nil {
				log.Println("watching:", err)
				break
			}
			for _, event := range response.Events {
				if event.Type == clientv3.EventTypeDelete {
					delete(values, string(event.Kv.Key))
				} else {
					values[string(event.Kv.Key)] = string(event.Kv.Value)
				}
			}
			report(values)
		}
	}
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated client URLs (default: a demo on a temporary cluster)")
	name := flag.String("name", "", "register an instance with this name (default: print the instances)")
	address := flag.String("address", "", "address of the instance")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	var err error
	if *endpoints == "" {
		err = story(ctx)
	} else {
		err = join(ctx, strings.Split(*endpoints, ","), *name, *address)
	}
	if err != nil && ctx.Err() == nil {
		log.Fatalln("discovery:", err)
	}
}

// join registers an instance on an existing cluster or, if name is empty, prints the instances.
func join(ctx context.Context, endpoints []string, name, address string) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
	if err != nil {
		return err
	}
	defer client.Close()

	if name != "" {
		register(ctx, client, service+name, address)
	} else {
		follow(ctx, client, service, func(instances map[string]string) { fmt.Println(instances) })
	}
	return nil
}
