package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/codec"
)

// A result holds the measurements from running one scenario once against one cluster.
type result struct {
	operations int // in scenarios with watchers, this is the number of events delivered
	elapsed    time.Duration
	cpu        time.Duration // the total for all members, or 0 if it is unknown
}

func (r result) perSecond() float64 { return float64(r.operations) / r.elapsed.Seconds() }

// cpuPerOp returns the CPU time per operation in microseconds, or 0 if it is unknown.
func (r result) cpuPerOp() float64 {
	return float64(r.cpu) / float64(time.Microsecond) / float64(r.operations)
}

// A load runs a scenario against one cluster. It can be run repeatedly, to take several measurements.
type load struct {
	scenario scenario
	options  *options
	conns    []*grpc.ClientConn
	members  int   // the number of members that the connections lead to; 0 is treated as 1
	servers  []int // the IDs of the processes whose CPU time is measured

	// The clients are created by the first run and reused by later runs, because they keep state about
	// the store, such as their leases and the revisions of their keys.
	clients []*client
}

// dial opens connections to the endpoints in round-robin order. The number of connections is conns,
// rounded up so that every endpoint gets an equal share. It returns the connections and a function
// that closes them all. Each endpoint must begin with http:// or https://.
func dial(endpoints []string, conns int) ([]*grpc.ClientConn, func(), error) {
	var open []*grpc.ClientConn
	closeAll := func() {
		for _, conn := range open {
			conn.Close()
		}
	}

	for i := 0; i < conns || i%len(endpoints) != 0; i++ {
		scheme, addr, _ := strings.Cut(endpoints[i%len(endpoints)], "://")
		security := insecure.NewCredentials()
		if scheme == "https" {
			// The server's certificate is self-signed, and the data is not worth protecting.
			security = credentials.NewTLS(&tls.Config{InsecureSkipVerify: true})
		}
		conn, err := grpc.NewClient("passthrough:///"+addr,
			grpc.WithTransportCredentials(security),
			grpc.WithDefaultCallOptions(grpc.ForceCodecV2(codec.Codec{}), grpc.MaxCallRecvMsgSize(1<<30)))
		if err != nil {
			closeAll()
			return nil, nil, fmt.Errorf("endpoint %s: %w", addr, err)
		}
		open = append(open, conn)
	}
	return open, closeAll, nil
}

// run creates the keys and watchers that the scenario needs, warms up the server, and then takes one
// measurement.
func (l *load) run(ctx context.Context) (result, error) {
	// Enforce the timeout with a timer instead of a context deadline. gRPC would send a deadline
	// along with every request, and handling it would add to the server's CPU time.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(l.options.timeout, func() {
		cancel(fmt.Errorf("not done after %s", l.options.timeout))
	})
	defer timer.Stop()

	if l.scenario.readsKeys {
		if err := l.fill(ctx, l.options.keySpaceSize); err != nil {
			return result{}, fmt.Errorf("prepare %s: %w", l.scenario.name, err)
		}
	}
	for i := len(l.clients); i < l.options.clients; i++ {
		l.clients = append(l.clients, l.newClient(i))
	}
	if l.scenario.watched {
		w, err := watch(ctx, cancel, l)
		if err != nil {
			return result{}, err
		}
		defer w.end()
		for _, c := range l.clients {
			c.watchers = w
		}
	}

	if err := runClients(ctx, l.clients, l.options.warmup, l.scenario.operate); err != nil {
		return result{}, fmt.Errorf("warm up for %s: %w", l.scenario.name, err)
	}
	return l.measure(ctx)
}

func (l *load) measure(ctx context.Context) (result, error) {
	before, err := cpuTime(l.servers)
	if err != nil {
		return result{}, err
	}
	begin := time.Now()
	if err := runClients(ctx, l.clients, l.options.total, l.scenario.operate); err != nil {
		return result{}, fmt.Errorf("%s: %w", l.scenario.name, err)
	}

	elapsed := time.Since(begin)
	after, err := cpuTime(l.servers)
	if err != nil {
		return result{}, err
	}
	return result{
		operations: l.options.total * l.scenario.counted(l.options),
		elapsed:    elapsed,
		cpu:        after - before,
	}, nil
}

// runClients has the clients perform count operations, numbered from 0. Each client takes the next
// number as soon as it has finished its previous operation. The first error stops all clients.
func runClients(ctx context.Context, clients []*client, count int, operate operation) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	var next atomic.Int64
	var running sync.WaitGroup
	for _, c := range clients {
		running.Go(func() {
			for ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= count {
					return
				}
				c.kv = c.members[i%len(c.members)]
				if err := operate(ctx, c, i); err != nil {
					cancel(err)
					return
				}
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// fillBatch is the number of keys that [load.fill] writes in one transaction. By default, etcd allows
// at most 128 operations in a transaction.
const fillBatch = 100

// fill creates the keys numbered 0 to n-1, so that a scenario has something to read.
func (l *load) fill(ctx context.Context, n int) error {
	fillers := make([]*client, min(l.options.clients, 8))
	for i := range fillers {
		fillers[i] = l.newClient(i)
	}

	// Write the batches in random order. Sorted input would be unrealistically easy for the B-tree.
	batches := (n + fillBatch - 1) / fillBatch
	order := rand.New(rand.NewPCG(seed, 0)).Perm(batches)
	return runClients(ctx, fillers, len(order), func(ctx context.Context, c *client, i int) error {
		first := order[i] * fillBatch
		return fillInTxn(ctx, c, first, min(n, first+fillBatch))
	})
}

// fillInTxn puts the keys numbered first to end-1 in one transaction.
func fillInTxn(ctx context.Context, c *client, first, end int) error {
	txn := &pb.TxnRequest{}
	for i := first; i < end; i++ {
		txn.Success = append(txn.Success, putOp(key(i), c.value))
	}
	_, err := c.kv.Txn(ctx, txn)
	return err
}

func putOp(key, value []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value}}}
}

// The options type holds the settings that determine how much work a benchmark run does.
type options struct {
	clients      int           // number of concurrent clients
	conns        int           // number of HTTP/2 connections that the clients share
	total        int           // number of operations to measure
	warmup       int           // number of operations to run before measuring
	valueSize    int           // size of a value in bytes, unless the scenario overrides it
	keySpaceSize int           // number of distinct keys
	watchers     int           // number of watchers in scenarios where each one watches all keys
	timeout      time.Duration // time limit for one run, including preparation and warm-up
}

// defaultOptions are the options that were used for the measurements shown in final/cost.svg.
var defaultOptions = options{
	clients:      64,
	conns:        8,
	total:        14000,
	warmup:       1000,
	valueSize:    256,
	keySpaceSize: 10000,
	watchers:     1000,
	timeout:      5 * time.Minute,
}

// seed is the seed for random keys and values. It is fixed so that every server gets the same data.
const seed = 1
