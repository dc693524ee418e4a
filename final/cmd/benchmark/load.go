package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/codec"
)

// result has the measurements of a load.
type result struct {
	operations    int // or deliveries, where there are watchers
	elapsed       time.Duration
	p50, p90, p99 time.Duration // how long a client waited for a response
	cpu           time.Duration // of all servers together; 0 = unknown
	requests      int64         // of all operations, if the scenario counts them; else 0
}

func (r result) perSecond() float64 { return float64(r.operations) / r.elapsed.Seconds() }

// cpuPerOp is in microseconds; 0 = unknown.
func (r result) cpuPerOp() float64 {
	return float64(r.cpu) / float64(time.Microsecond) / float64(r.operations)
}

// load runs a scenario with these options on these connections.
type load struct {
	scenario  scenario
	options   *options
	conns     []*grpc.ClientConn
	members   int                         // over which conns are distributed; 0 = 1
	transport *http.Transport             // of the v2 API
	servers   []int                       // process IDs whose CPU time is counted
	progress  func(what string, done int) // called about once a second; may be nil

	requests int64 // made by locks; accessed atomically

	clients []*client // created by the first run; the next runs use what they know of the store
}

const dialScheme = "passthrough:///" // the address follows

// dial opens the connections, distributed over the endpoints (host:port, or http://…). Their
// number is rounded up, so that each endpoint has as many.
func dial(endpoints []string, conns int) ([]*grpc.ClientConn, func(), error) {
	var open []*grpc.ClientConn
	closeAll := func() {
		for _, conn := range open {
			conn.Close()
		}
	}
	for i := 0; i < conns || i%len(endpoints) != 0; i++ {
		addr, err := hostPort(endpoints[i%len(endpoints)])
		if err != nil {
			closeAll()
			return nil, nil, err
		}
		security := insecure.NewCredentials()
		if strings.HasPrefix(endpoints[i%len(endpoints)], "https://") { // a load has nothing to protect
			security = credentials.NewTLS(&tls.Config{InsecureSkipVerify: true})
		}
		conn, err := grpc.NewClient(dialScheme+addr,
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

func hostPort(endpoint string) (string, error) {
	if !strings.Contains(endpoint, "://") {
		endpoint = "http://" + endpoint
	}
	u, err := url.Parse(endpoint)
	if err != nil {
		return "", fmt.Errorf("endpoint: %w", err)
	}
	if u.Scheme != "http" && u.Scheme != "https" || u.Port() == "" || strings.Trim(u.Path, "/") != "" {
		return "", fmt.Errorf("endpoint %q: want host:port, or http(s)://host:port", endpoint)
	}
	return u.Host, nil
}

// run prepares the store, warms up, and measures.
func (l *load) run(ctx context.Context) (result, error) {
	// Not a deadline: gRPC would send it with every request, which costs the server time.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	bound := time.AfterFunc(l.options.timeout, func() {
		cancel(fmt.Errorf("not done after --timeout %s", l.options.timeout))
	})
	defer bound.Stop()
	if l.scenario.keys != nil {
		if err := l.fill(ctx, l.scenario.keys(l.options)); err != nil {
			return result{}, fmt.Errorf("prepare %s: %w", l.scenario.name, err)
		}
	}
	for i := len(l.clients); i < l.options.clients; i++ {
		l.clients = append(l.clients, l.newClient(i))
	}
	if l.scenario.watch != nil {
		w, err := l.scenario.watch(ctx, cancel, l)
		if err != nil {
			return result{}, err
		}
		defer w.end()
		for _, c := range l.clients {
			c.watchers = w
		}
	}
	if _, err := l.operate(ctx, l.clients, "warm-up", 0, l.options.warmup); err != nil {
		return result{}, fmt.Errorf("warm up for %s: %w", l.scenario.name, err)
	}
	return l.measure(ctx)
}

// v2 returns the v2 client of client number i.
func (l *load) v2(i int) *v2Client {
	endpoint := strings.TrimPrefix(l.conns[i%len(l.conns)].Target(), dialScheme)
	return newV2Client(l.transport, endpoint, rand.New(rand.NewPCG(l.options.seed, uint64(i))), l.options.valueSize)
}

func (l *load) measure(ctx context.Context) (result, error) {
	before, err := cpuTime(l.servers)
	if err != nil {
		return result{}, err
	}
	atomic.StoreInt64(&l.requests, 0)
	begin := time.Now()
	waits, err := l.operate(ctx, l.clients, l.scenario.name, l.options.warmup, l.options.total)
	if err != nil {
		return result{}, fmt.Errorf("%s: %w", l.scenario.name, err)
	}
	r := result{operations: len(waits) * l.scenario.counted(l.options), elapsed: time.Since(begin), requests: atomic.LoadInt64(&l.requests)}
	after, err := cpuTime(l.servers)
	if err != nil {
		return result{}, err
	}
	r.cpu = after - before
	slices.Sort(waits)
	r.p50, r.p90, r.p99 = quantile(waits, 50), quantile(waits, 90), quantile(waits, 99)
	return r, nil
}

// quantile returns the smallest value that is at least as large as percent of the sorted waits.
func quantile(sorted []time.Duration, percent int) time.Duration {
	return sorted[max(0, (len(sorted)*percent+99)/100-1)]
}

// operate does count operations, numbered from first, and returns how long each took. Each client
// does one operation at a time. The first error ends all.
func (l *load) operate(ctx context.Context, clients []*client, what string, first, count int) ([]time.Duration, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	waits := make([]time.Duration, count)
	var next, done atomic.Int64
	stopTelling := l.reportProgress(what, &done)
	defer stopTelling()

	var running sync.WaitGroup
	for _, c := range clients {
		running.Go(func() {
			for ctx.Err() == nil {
				i := int(next.Add(1)) - 1
				if i >= count {
					return
				}
				c.kv = c.members[i%len(c.members)]
				begin := time.Now()
				if err := l.scenario.operate(ctx, c, first+i); err != nil {
					cancel(err)
					return
				}
				waits[i] = time.Since(begin)
				done.Add(1)
			}
		})
	}
	running.Wait()
	if ctx.Err() != nil {
		return nil, fmt.Errorf("after %d of %d operations: %w", done.Load(), count, context.Cause(ctx))
	}
	return waits, nil
}

// reportProgress calls progress once a second until stop is called.
func (l *load) reportProgress(what string, done *atomic.Int64) (stop func()) {
	if l.progress == nil {
		return func() {}
	}
	end, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for {
			select {
			case <-end:
				return
			case <-ticker.C:
				l.progress(what, int(done.Load()))
			}
		}
	}()
	return func() { close(end); <-ended }
}

// fillBatch is the number of keys that fill puts in one transaction: etcd allows 128.
const fillBatch = 100

// fill puts the keys 0 to n-1 in large transactions, before the measurement.
func (l *load) fill(ctx context.Context, n int) error {
	fillers := make([]*client, min(l.options.clients, 8))
	for i := range fillers {
		fillers[i] = l.newClient(i)
	}
	filling := *l
	put := l.scenario.fill
	if put == nil {
		put = fillInTxn
	}
	// In a random order: a sorted one is unusual, and too easy for the B-tree.
	order := rand.New(rand.NewPCG(l.options.seed, 0)).Perm((n + fillBatch - 1) / fillBatch)
	filling.scenario.operate = func(ctx context.Context, c *client, i int) error {
		first := order[i] * fillBatch
		return put(ctx, c, first, min(n, first+fillBatch))
	}
	_, err := filling.operate(ctx, fillers, "preparing, batches of 100", 0, len(order))
	return err
}

// fillInTxn puts the keys from first to last, which is excluded, in one transaction.
func fillInTxn(ctx context.Context, c *client, first, last int) error {
	txn := &pb.TxnRequest{}
	for i := first; i < last; i++ {
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{
			RequestPut: &pb.PutRequest{Key: key(i), Value: c.value}}})
	}
	_, err := c.kv.Txn(ctx, txn)
	return err
}

// options are the size of a load. A number of operations and a timeout limit it.
type options struct {
	clients      int           // that send operations at the same time
	conns        int           // HTTP/2 connections that the clients share
	total        int           // operations that are measured
	warmup       int           // operations before them
	valueSize    int           // bytes of a value, or ownValueSize
	keySpaceSize int           // different keys
	watchers     int           // of the prefix of all keys
	seed         uint64        // draws keys and values
	timeout      time.Duration // for one load, preparation and warm-up included
}

// ownValueSize leaves the size of values to the scenario.
const ownValueSize = -1

func (o *options) register(flags *pflag.FlagSet) {
	o.registerKeys(flags)
	flags.IntVar(&o.total, "total", 14000, "operations to measure; fewer in scenarios where one is as much work as many puts")
	flags.IntVar(&o.warmup, "warmup", 1000, "operations before the measurement")
	flags.IntVar(&o.watchers, "watchers", 1000, "watchers of all keys, in scenarios with watches")
}

// registerKeys registers the flags for the keys and for loading them.
func (o *options) registerKeys(flags *pflag.FlagSet) {
	flags.IntVar(&o.clients, "clients", 64, "clients that send operations at the same time")
	flags.IntVar(&o.conns, "conns", 8, "connections that the clients share")
	flags.IntVar(&o.valueSize, "value-size", ownValueSize, "bytes of a value (default 256, lists 1024)")
	flags.IntVar(&o.keySpaceSize, "key-space-size", 10000, "number of different keys")
	flags.Uint64Var(&o.seed, "seed", 1, "seed of keys and values")
	flags.DurationVar(&o.timeout, "timeout", 5*time.Minute, "time limit of a load or a start")
}

func (o *options) check() error {
	for _, bound := range []struct {
		flag     string
		value    int
		min, max int
	}{
		{"clients", o.clients, 1, 100_000},
		{"conns", o.conns, 1, 10_000},
		{"total", o.total, 1, 100_000_000},
		{"warmup", o.warmup, 0, 100_000_000},
		{"value-size", o.valueSize, ownValueSize, 1 << 30},
		{"key-space-size", o.keySpaceSize, 1, 100_000_000},
		{"watchers", o.watchers, 1, 1_000_000},
	} {
		if bound.value < bound.min || bound.value > bound.max {
			return fmt.Errorf("--%s %d: want %d to %d", bound.flag, bound.value, bound.min, bound.max)
		}
	}
	if o.timeout <= 0 {
		return fmt.Errorf("--timeout %s: want more than 0", o.timeout)
	}
	return nil
}
