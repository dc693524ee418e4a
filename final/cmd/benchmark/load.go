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

// result has the measurements of a load.
type result struct {
	operations int // or deliveries, where there are watchers
	elapsed    time.Duration
	cpu        time.Duration // of all servers together; 0 = unknown
}

func (r result) perSecond() float64 { return float64(r.operations) / r.elapsed.Seconds() }

// cpuPerOp is in microseconds; 0 = unknown.
func (r result) cpuPerOp() float64 {
	return float64(r.cpu) / float64(time.Microsecond) / float64(r.operations)
}

// load runs a scenario with these options on these connections.
type load struct {
	scenario scenario
	options  *options
	conns    []*grpc.ClientConn
	members  int   // over which conns are distributed; 0 = 1
	servers  []int // process IDs whose CPU time is counted

	clients []*client // created by the first run; the next runs use what they know of the store
}

// dial opens the connections, distributed over the endpoints (http://… or https://…). Their
// number is rounded up, so that each endpoint has as many.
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
		if scheme == "https" { // a load has nothing to protect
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

// run prepares the store, warms up, and measures.
func (l *load) run(ctx context.Context) (result, error) {
	// Not a deadline: gRPC would send it with every request, which costs the server time.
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

// runClients distributes count operations, numbered from 0, over the clients. Each client does one
// operation at a time. The first error stops all clients.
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

// fillBatch is the number of keys that fill puts in one transaction: etcd allows 128.
const fillBatch = 100

// fill puts the keys 0 to n-1 in large transactions, before the measurement.
func (l *load) fill(ctx context.Context, n int) error {
	fillers := make([]*client, min(l.options.clients, 8))
	for i := range fillers {
		fillers[i] = l.newClient(i)
	}
	// In a random order: a sorted one is unusual, and too easy for the B-tree.
	batches := (n + fillBatch - 1) / fillBatch
	order := rand.New(rand.NewPCG(seed, 0)).Perm(batches)
	return runClients(ctx, fillers, len(order), func(ctx context.Context, c *client, i int) error {
		first := order[i] * fillBatch
		return fillInTxn(ctx, c, first, min(n, first+fillBatch))
	})
}

// fillInTxn puts the keys from first to last, which is excluded, in one transaction.
func fillInTxn(ctx context.Context, c *client, first, end int) error {
	txn := &pb.TxnRequest{}
	for i := first; i < end; i++ {
		txn.Success = append(txn.Success, putOp(key(i), c.value))
	}
	_, err := c.kv.Txn(ctx, txn)
	return err
}

// options are the size of a load. A number of operations and a timeout limit it.
func putOp(key, value []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value}}}
}

// options determine the size of a load.
type options struct {
	clients      int           // that send operations at the same time
	conns        int           // HTTP/2 connections that the clients share
	total        int           // operations that are measured
	warmup       int           // operations before them
	valueSize    int           // bytes of a value, unless the scenario sets its own size
	keySpaceSize int           // different keys
	watchers     int           // of the prefix of all keys
	timeout      time.Duration // for one load, preparation and warm-up included
}

// defaultOptions are the options with which final/cost.svg was measured.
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

// seed makes every server receive the same random keys and values.
const seed = 1
