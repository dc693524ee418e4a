// Payments is the service that charges the shop's customers. It registers itself in etcd, so that the shop can
// find it. A drill gives you a copy of this file, which "systemctl restart payments" compiles and runs.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"insideetcd/ch08-client/clientv3"
)

// ttl is how long the registration outlives the service, in seconds.
const ttl = 3

func main() {
	endpoints := strings.Split(os.Getenv("ENDPOINTS"), ",")
	client, err := clientv3.NewFromURLs(endpoints)
	if err != nil {
		log.Fatal(err)
	}

	go register(client)
	for range time.Tick(2 * time.Second) {
		log.Print("ready for payments")
	}
}

// register adds this service to the registry, and keeps its lease alive.
func register(client *clientv3.Client) {
	ctx := context.Background()
	lease, err := client.Grant(ctx, ttl)
	if err != nil {
		log.Print("cannot get a lease: ", err)
		return
	}
	if _, err := client.Put(ctx, "/services/payments", "10.0.0.7:8080", clientv3.WithLease(lease.ID)); err != nil {
		log.Print("cannot register: ", err)
		return
	}
	log.Printf("registered with lease %x", lease.ID)

	renewals, err := client.KeepAlive(ctx, lease.ID)
	if err != nil {
		log.Print("cannot renew the lease: ", err)
		return
	}
	for range renewals {
		// The client renews the lease in the background.
	}
}
