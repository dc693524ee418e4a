package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"insideetcd/ch08-client/clientv3"
)

// workload is the load of `check perf`: a number of writes per second for a minute.
type workload struct {
	limit   int // writes per second
	clients int
	seconds int
}

var workloads = map[string]workload{
	"s": {150, 50, 60}, "small": {150, 50, 60},
	"m": {1000, 200, 60}, "medium": {1000, 200, 60},
	"l": {8000, 500, 60}, "large": {8000, 500, 60},
	"xl": {15000, 1000, 60}, "xLarge": {15000, 1000, 60},
}

func (c *ctl) checkCommand() *cobra.Command {
	var load, prefix string
	var compact, defrag bool
	perf := &cobra.Command{
		Use:   "perf",
		Short: "Write keys for a minute and judge the throughput and latency",
		RunE: func(*cobra.Command, []string) error {
			w, ok := workloads[load]
			if !ok {
				return failf(exitBadFeature, "unknown load option %v", load)
			}
			return c.checkPerf(w, prefix, compact, defrag)
		},
	}
	perf.Flags().StringVar(&load, "load", "s", "work load: s, m, l or xl")
	perf.Flags().StringVar(&prefix, "prefix", "/etcdctl-check-perf/", "prefix of the keys that are written")
	perf.Flags().BoolVar(&compact, "auto-compact", false, "compact when done")
	perf.Flags().BoolVar(&defrag, "auto-defrag", false, "defragment when done")
	return group("check", "Measure a cluster under a test load", perf, c.datascaleCommand())
}

func (c *ctl) checkPerf(w workload, prefix string, compact, defrag bool) error {
	clients, closeAll, err := c.clientsForCheck(w.clients, prefix)
	if err != nil {
		return err
	}
	defer closeAll()
	m := w.run(clients, prefix)
	if err := deleteWritten(clients[0], prefix, compact, defrag); err != nil {
		return err
	}
	return m.printVerdict(w)
}

// clientsForCheck opens n clients to write below prefix, where no keys may exist.
func (c *ctl) clientsForCheck(n int, prefix string) (clients []*clientv3.Client, closeAll func(), err error) {
	closeAll = func() {
		for _, client := range clients {
			_ = client.Close()
		}
	}
	for range n {
		client, err := c.globals.client()
		if err != nil {
			closeAll()
			return nil, nil, err
		}
		clients = append(clients, client)
	}
	ctx, cancel := c.globals.context()
	defer cancel()
	old, err := clients[0].Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithLimit(1))
	if err == nil && len(old.Kvs) > 0 {
		err = failf(exitInvalidInput, "prefix %q has keys. Delete with etcdctl del --prefix %s first", prefix, prefix)
	}
	if err != nil {
		closeAll()
		return nil, nil, err
	}
	return clients, closeAll, nil
}

// result has the measurements of a workload.
type result struct {
	mu     sync.Mutex
	took   []float64 // seconds of each write that succeeded
	errs   map[string]int
	lasted time.Duration
}

// run starts write i after i/limit seconds.
func (w workload) run(clients []*clientv3.Client, prefix string) *result {
	m := &result{errs: map[string]int{}}
	due := make(chan struct{}, w.clients)
	var writers sync.WaitGroup
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(w.seconds)*time.Second+30*time.Second)
	defer cancel()
	for _, client := range clients {
		writers.Go(func() {
			for range due {
				m.write(ctx, client, prefix)
			}
		})
	}
	start := time.Now()
	total := w.limit * w.seconds
	bar := progressBar{total: total}
	for i := range total {
		if at := start.Add(time.Duration(i) * time.Second / time.Duration(w.limit)); time.Until(at) > 0 {
			time.Sleep(time.Until(at))
		}
		due <- struct{}{}
		bar.show(i + 1)
	}
	close(due)
	writers.Wait()
	m.lasted = time.Since(start)
	bar.end()
	return m
}

func (m *result) write(ctx context.Context, client *clientv3.Client, prefix string) {
	var key [256]byte // random, so that all keys differ
	if _, err := rand.Read(key[:]); err != nil {
		panic(err) // never fails, according to its documentation
	}
	start := time.Now()
	_, err := client.Put(ctx, prefix+string(key[:]), string(key[:]))
	took := time.Since(start).Seconds()
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		m.errs[err.Error()]++
		return
	}
	m.took = append(m.took, took)
}

// printVerdict compares the result with that of a healthy cluster: more than nine tenths of the rate,
// no write above half a second, a deviation of at most a tenth.
func (m *result) printVerdict(w workload) error {
	ok := true
	verdict := func(good bool, pass, bad string) {
		if good {
			printLine("PASS: %s\n", pass)
		} else {
			printLine("%s\n", bad)
			ok = false
		}
	}
	for text, n := range m.errs {
		printLine("FAIL: %d writes failed: %s\n", n, text)
		ok = false
	}
	rate := float64(len(m.took)) / m.lasted.Seconds()
	slowest, deviation := spread(m.took)
	verdict(rate > 0.9*float64(w.limit), fmt.Sprintf("Throughput is %d writes/s", int(rate)+1),
		fmt.Sprintf("FAIL: Throughput too low: %d writes/s", int(rate)+1))
	verdict(slowest <= 0.5, fmt.Sprintf("Slowest request took %fs", slowest),
		fmt.Sprintf("Slowest request took too long: %fs", slowest))
	verdict(deviation <= 0.1, fmt.Sprintf("Stddev is %fs", deviation),
		fmt.Sprintf("Stddev too high: %fs", deviation))
	if !ok {
		printLine("FAIL\n")
		return alreadyPrinted(exitError)
	}
	printLine("PASS\n")
	return nil
}

// spread returns the largest value and the standard deviation.
func spread(values []float64) (largest, deviation float64) {
	if len(values) == 0 {
		return 0, 0
	}
	var sum, squares float64
	for _, v := range values {
		largest = max(largest, v)
		sum += v
	}
	mean := sum / float64(len(values))
	for _, v := range values {
		squares += (v - mean) * (v - mean)
	}
	return largest, math.Sqrt(squares / float64(len(values)))
}

// deleteWritten deletes the keys of the check.
func deleteWritten(client *clientv3.Client, prefix string, compact, defrag bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	r, err := client.Delete(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	if compact {
		printLine("Compacting with revision %d\n", r.Header.GetRevision())
		if _, err := client.Compact(ctx, r.Header.GetRevision(), clientv3.WithCompactPhysical()); err != nil {
			return err
		}
		printLine("Compacted with revision %d\n", r.Header.GetRevision())
	}
	if !defrag {
		return nil
	}
	var errs []error
	for _, endpoint := range client.Endpoints() {
		printLine("Defragmenting %q\n", endpoint)
		if _, err := client.Defragment(ctx, endpoint); err != nil {
			errs = append(errs, fmt.Errorf("defragment %s: %w", endpoint, err))
			continue
		}
		printLine("Defragmented %q\n", endpoint)
	}
	return errors.Join(errs...)
}

// progressBar is printed to standard error, so that standard output has only the verdict.
type progressBar struct{ total, percent int }

func (b *progressBar) show(done int) {
	if p := done * 100 / b.total; p != b.percent {
		b.percent = p
		printWarning("\r [%-50s] %3d%%", strings.Repeat("=", p/2), p)
	}
}

func (b *progressBar) end() { printWarning("\n") }

// datascale is the amount of data of `check datascale`.
type datascale struct {
	pairs   int
	bytes   int // of each key with its value
	clients int
}

var datascales = map[string]datascale{
	"s": {10_000, 1024, 50}, "small": {10_000, 1024, 50},
	"m": {100_000, 1024, 200}, "medium": {100_000, 1024, 200},
	"l": {1_000_000, 1024, 500}, "large": {1_000_000, 1024, 500},
	"xl": {3_000_000, 1024, 1000}, "xLarge": {3_000_000, 1024, 1000},
}

func (c *ctl) datascaleCommand() *cobra.Command {
	var load, prefix string
	var compact, defrag bool
	cmd := &cobra.Command{
		Use:   "datascale",
		Short: "Write many keys and report how much a member's memory grows",
		Long:  "It measures the memory of the first endpoint, by default that on this machine.",
		RunE: func(*cobra.Command, []string) error {
			d, ok := datascales[load]
			if !ok {
				return failf(exitBadFeature, "unknown load option %v", load)
			}
			return c.checkDatascale(d, prefix, compact, defrag)
		},
	}
	cmd.Flags().StringVar(&load, "load", "s", "work load: s, m, l or xl")
	cmd.Flags().StringVar(&prefix, "prefix", "/etcdctl-check-datascale/", "prefix of the keys that are written")
	cmd.Flags().BoolVar(&compact, "auto-compact", false, "compact when done")
	cmd.Flags().BoolVar(&defrag, "auto-defrag", false, "defragment when done")
	return cmd
}

func (c *ctl) checkDatascale(d datascale, prefix string, compact, defrag bool) error {
	clients, closeAll, err := c.clientsForCheck(d.clients, prefix)
	if err != nil {
		return err
	}
	defer closeAll()
	before, err := c.residentBytes(clients[0].Endpoints()[0])
	if err != nil {
		return err
	}
	printLine("Start data scale check for work load [%d key-value pairs, %d bytes per key-value, %d concurrent clients].\n", d.pairs, d.bytes, d.clients)
	failed := d.fill(clients, prefix)
	after, err := c.residentBytes(clients[0].Endpoints()[0]) // BEFORE the keys are deleted
	if err = errors.Join(err, deleteWritten(clients[0], prefix, compact, defrag)); err != nil {
		return err
	}
	if failed != nil {
		printLine("FAIL: %v\n", failed)
		return alreadyPrinted(exitError)
	}
	printLine("PASS: Approximate system memory used : %.2f MB.\n", float64(after-before)/(1<<20))
	return nil
}

// fill writes the data; each client makes one write at a time. It returns the first error.
func (d datascale) fill(clients []*clientv3.Client, prefix string) error {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	var next atomic.Int64
	var writers sync.WaitGroup
	bar := progressBar{total: d.pairs}
	for i, client := range clients {
		writers.Go(func() {
			pair := make([]byte, d.bytes)
			for n := next.Add(1); n <= int64(d.pairs) && ctx.Err() == nil; n = next.Add(1) {
				if _, err := rand.Read(pair); err != nil {
					panic(err) // never fails, according to its documentation
				}
				if _, err := client.Put(ctx, prefix+string(pair[:d.bytes/2]), string(pair[d.bytes/2:])); err != nil {
					cancel(fmt.Errorf("write %d of %d: %w", n, d.pairs, err))
				}
				if i == 0 {
					bar.show(int(n))
				}
			}
		})
	}
	writers.Wait()
	bar.end()
	return context.Cause(ctx)
}

const residentMetric = "process_resident_memory_bytes"

// residentBytes returns the memory in use of a member, from its /metrics.
func (c *ctl) residentBytes(endpoint string) (int64, error) {
	secure, err := c.globals.tls()
	if err != nil {
		return 0, err
	}
	if !strings.Contains(endpoint, "://") {
		endpoint = map[bool]string{false: "http://", true: "https://"}[secure != nil] + endpoint
	}
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}}
	r, err := client.Get(endpoint + "/metrics")
	if err != nil {
		return 0, fmt.Errorf("read the memory in use: %w", err)
	}
	defer r.Body.Close()
	lines := bufio.NewScanner(r.Body)
	for lines.Scan() {
		if value, ok := strings.CutPrefix(lines.Text(), residentMetric+" "); ok {
			n, err := strconv.ParseFloat(value, 64)
			return int64(n), err
		}
	}
	return 0, fmt.Errorf("%s/metrics (%s) has no %s: it is not measured on the member's system", endpoint, r.Status, residentMetric)
}
