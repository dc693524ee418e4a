package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/codec"
)

// A load runs a scenario against one cluster. It can be run repeatedly, to take several measurements.
type load struct {
	scenario scenario
	options  *options
	conns    []*grpc.ClientConn
	members  int   // the number of members that the connections lead to
	servers  []int // the IDs of the processes whose CPU time is measured

	// The clients are created by the first run and reused by later runs, because they keep state about
	// the store, such as their leases and the revisions of their keys.
	clients []*client
}

// dial opens connections to the endpoints in round-robin order. Their number is rounded up, so that
// every endpoint gets an equal share. Each endpoint must begin with http:// or https://. The connections
// are closed when ctx is canceled.
func dial(ctx context.Context, endpoints []string, count int) (conns []*grpc.ClientConn, err error) {
	for i := 0; i < count || i%len(endpoints) != 0; i++ {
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
			return nil, err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		conns = append(conns, conn)
	}
	return conns, nil
}

// run creates the keys and watchers that the scenario needs, warms up the server, and then adds one
// measurement to results.
func (l *load) run(ctx context.Context, results *side) error {
	// Enforce the timeout with a timer instead of a context deadline. gRPC would send a deadline
	// along with every request, and handling it would add to the server's CPU time.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(l.options.timeout, func() {
		cancel(fmt.Errorf("not done after %s", l.options.timeout))
	})
	defer timer.Stop()

	for i := len(l.clients); i < l.options.clients; i++ {
		l.clients = append(l.clients, l.newClient(i))
	}
	if l.scenario.readsKeys {
		if err := l.fill(ctx); err != nil {
			return fmt.Errorf("creating the keys: %w", err)
		}
	}
	if l.scenario.watched {
		w, err := watch(ctx, cancel, l)
		if err != nil {
			return err
		}
		for _, c := range l.clients {
			c.watchers = w
		}
	}

	if err := l.repeat(ctx, l.options.warmup, l.scenario.operate); err != nil {
		return err
	}
	return l.measure(ctx, results)
}

func (l *load) measure(ctx context.Context, results *side) error {
	before, err := cpuTime(l.servers)
	if err != nil {
		return err
	}
	begin := time.Now()
	if err := l.repeat(ctx, l.options.total, l.scenario.operate); err != nil {
		return err
	}

	elapsed := time.Since(begin)
	after, err := cpuTime(l.servers)
	if err != nil {
		return err
	}
	operations := float64(l.options.total * l.scenario.counted(l.options))
	results.perSecond = append(results.perSecond, operations/elapsed.Seconds())
	if cpu := after - before; cpu > 0 {
		results.cpu = append(results.cpu, float64(cpu.Microseconds())/operations)
	}
	return nil
}

// repeat has the clients perform count operations, numbered from 0. Each client takes the next
// number as soon as it has finished its previous operation. The first error stops all clients.
func (l *load) repeat(ctx context.Context, count int, operate operation) error {
	var next atomic.Int64
	running, ctx := errgroup.WithContext(ctx)
	for _, c := range l.clients {
		running.Go(func() error {
			for {
				i := int(next.Add(1)) - 1
				if i >= count {
					return nil
				}
				c.kv = c.members[i%len(c.members)]
				if err := operate(ctx, c, i); err != nil {
					return cmp.Or(context.Cause(ctx), err) // the cause says why a request was canceled
				}
			}
		})
	}
	return running.Wait()
}

// fillBatch is the number of keys that [load.fill] writes in one transaction. By default, etcd allows
// at most 128 operations in a transaction.
const fillBatch = 100

// fill creates all the keys, so that a scenario has something to read.
func (l *load) fill(ctx context.Context) error {
	// Write the batches in random order. Sorted input would be unrealistically easy for the B-tree.
	keys := l.options.keySpaceSize
	order := rand.New(rand.NewPCG(seed, 0)).Perm((keys + fillBatch - 1) / fillBatch)
	return l.repeat(ctx, len(order), func(ctx context.Context, c *client, n int) error {
		first := order[n] * fillBatch
		txn := &pb.TxnRequest{}
		for i := range min(fillBatch, keys-first) {
			txn.Success = append(txn.Success, putOp(key(first+i), c.value))
		}
		_, err := c.kv.Txn(ctx, txn)
		return err
	})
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

// defaultOptions are the options that were used for the measurements shown in final/cmd/benchmark/cost.svg.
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
