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
	"github.com/spf13/pflag"

	"insideetcd/ch08-client/clientv3"
)

// checkFlags holds the flags that "check perf" and "check datascale" have in common.
type checkFlags struct {
	load            string
	prefix          string
	compact, defrag bool
}

func (f *checkFlags) declare(fs *pflag.FlagSet, defaultPrefix string) {
	fs.StringVar(&f.load, "load", "s", "size of the test: s, m, l or xl")
	fs.StringVar(&f.prefix, "prefix", defaultPrefix, "prefix of the keys that are written")
	fs.BoolVar(&f.compact, "auto-compact", false, "compact when done")
	fs.BoolVar(&f.defrag, "auto-defrag", false, "defragment when done")
}

// A workload describes the load that "check perf" puts on a cluster.
type workload struct {
	rate    int // writes per second
	clients int
}

// workloadSeconds is how long every workload runs.
const workloadSeconds = 60

// workloads maps the values of --load to workloads. Each size has a short and a long name.
var workloads = map[string]workload{
	"s":      {rate: 150, clients: 50},
	"small":  {rate: 150, clients: 50},
	"m":      {rate: 1000, clients: 200},
	"medium": {rate: 1000, clients: 200},
	"l":      {rate: 8000, clients: 500},
	"large":  {rate: 8000, clients: 500},
	"xl":     {rate: 15000, clients: 1000},
	"xLarge": {rate: 15000, clients: 1000},
}

func (c *ctl) checkCommand() *cobra.Command {
	var f checkFlags
	perf := &cobra.Command{
		Use:   "perf",
		Short: "Write keys for a minute and judge the throughput and latency",
		RunE: func(*cobra.Command, []string) error {
			w, ok := workloads[f.load]
			if !ok {
				return failf(exitBadFeature, "unknown load option %v", f.load)
			}
			return c.checkPerf(w, f.prefix, f.compact, f.defrag)
		},
	}
	f.declare(perf.Flags(), "/etcdctl-check-perf/")
	return group("check", "Measure a cluster under a test load", perf, c.datascaleCommand())
}

func (c *ctl) checkPerf(w workload, prefix string, compact, defrag bool) error {
	clients, err := c.clientsForCheck(w.clients, prefix)
	if err != nil {
		return err
	}
	defer closeAll(clients)

	m := w.run(clients, prefix)
	if err := deleteWritten(clients[0], prefix, compact, defrag); err != nil {
		return err
	}
	return m.printVerdict(w)
}

// clientsForCheck opens n clients for a check command that will write keys under prefix. It fails if
// any key already has that prefix, because the command deletes all such keys when it is done.
func (c *ctl) clientsForCheck(n int, prefix string) ([]*clientv3.Client, error) {
	var clients []*clientv3.Client
	for range n {
		client, err := c.globals.client()
		if err != nil {
			closeAll(clients)
			return nil, err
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
		closeAll(clients)
		return nil, err
	}
	return clients, nil
}

func closeAll(clients []*clientv3.Client) {
	for _, client := range clients {
		_ = client.Close()
	}
}

// A result holds the latencies and errors that "check perf" measures while it runs a workload.
type result struct {
	mu        sync.Mutex
	latencies []float64      // in seconds, one for each successful write
	errs      map[string]int // the number of failed writes, by error message
	elapsed   time.Duration
}

// run issues writes at the workload's rate, handing each write to whichever client is free. If the
// cluster cannot keep up, the run takes longer than workloadSeconds. Once the run is 30 seconds
// overdue, the remaining writes fail.
func (w workload) run(clients []*clientv3.Client, prefix string) *result {
	ctx, cancel := context.WithTimeout(context.Background(), (workloadSeconds+30)*time.Second)
	defer cancel()

	m := &result{errs: map[string]int{}}
	due := make(chan struct{}, w.clients)
	var writers sync.WaitGroup
	for _, client := range clients {
		writers.Go(func() {
			for range due {
				m.write(ctx, client, prefix)
			}
		})
	}

	start := time.Now()
	total := w.rate * workloadSeconds
	bar := progressBar{total: total}
	for i := range total {
		dueAt := start.Add(time.Duration(i) * time.Second / time.Duration(w.rate))
		time.Sleep(time.Until(dueAt))
		due <- struct{}{}
		bar.show(i + 1)
	}
	close(due)
	writers.Wait()

	m.elapsed = time.Since(start)
	bar.end()
	return m
}

// write puts one random key and records the outcome. It is safe for concurrent use.
func (m *result) write(ctx context.Context, client *clientv3.Client, prefix string) {
	var key [256]byte
	_, _ = rand.Read(key[:]) // never fails

	start := time.Now()
	_, err := client.Put(ctx, prefix+string(key[:]), string(key[:]))
	took := time.Since(start).Seconds()

	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		m.errs[err.Error()]++
		return
	}
	m.latencies = append(m.latencies, took)
}

// printVerdict prints whether the cluster passed the check, and returns an error if it did not. To
// pass, the cluster must complete every write, sustain more than 90% of the requested rate, take at
// most 0.5 s for any write, and keep the standard deviation of the latencies within 0.1 s.
func (m *result) printVerdict(w workload) error {
	ok := len(m.errs) == 0
	for text, n := range m.errs {
		printf("FAIL: %d writes failed: %s\n", n, text)
	}

	check := func(passed bool, passFormat, failFormat string, value any) {
		if passed {
			printf(passFormat, value)
		} else {
			printf(failFormat, value)
			ok = false
		}
	}
	rate := float64(len(m.latencies)) / m.elapsed.Seconds()
	slowest, deviation := spread(m.latencies)
	check(rate > 0.9*float64(w.rate),
		"PASS: Throughput is %d writes/s\n", "FAIL: Throughput too low: %d writes/s\n", int(rate)+1)
	check(slowest <= 0.5, "PASS: Slowest request took %fs\n", "Slowest request took too long: %fs\n", slowest)
	check(deviation <= 0.1, "PASS: Stddev is %fs\n", "Stddev too high: %fs\n", deviation)

	if !ok {
		printf("FAIL\n")
		return alreadyPrinted(exitError)
	}
	printf("PASS\n")
	return nil
}

// spread returns the maximum and the standard deviation of values.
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

// deleteWritten deletes the keys that a check command has written under prefix. To reclaim their
// space, it then compacts the store if compact is set, and defragments each endpoint if defrag is set.
func deleteWritten(client *clientv3.Client, prefix string, compact, defrag bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	r, err := client.Delete(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}

	if compact {
		printf("Compacting with revision %d\n", r.Header.GetRevision())
		if _, err := client.Compact(ctx, r.Header.GetRevision(), clientv3.WithCompactPhysical()); err != nil {
			return err
		}
		printf("Compacted with revision %d\n", r.Header.GetRevision())
	}

	if !defrag {
		return nil
	}
	var errs []error
	for _, endpoint := range client.Endpoints() {
		printf("Defragmenting %q\n", endpoint)
		if _, err := client.Defragment(ctx, endpoint); err != nil {
			errs = append(errs, fmt.Errorf("defragment %s: %w", endpoint, err))
			continue
		}
		printf("Defragmented %q\n", endpoint)
	}
	return errors.Join(errs...)
}

// A progressBar shows the progress of a check command. The bar is drawn on standard error, so that it
// does not get mixed up with the results on standard output.
type progressBar struct{ total, percent int }

func (b *progressBar) show(done int) {
	if p := done * 100 / b.total; p != b.percent {
		b.percent = p
		printWarning("\r [%-50s] %3d%%", strings.Repeat("=", p/2), p)
	}
}

func (b *progressBar) end() { printWarning("\n") }

// A datascale describes the data that "check datascale" writes.
type datascale struct {
	pairs   int
	bytes   int // the combined size of one key and its value
	clients int
}

// datascales maps the values of --load to amounts of data. Each size has a short and a long name.
var datascales = map[string]datascale{
	"s": {10_000, 1024, 50}, "small": {10_000, 1024, 50},
	"m": {100_000, 1024, 200}, "medium": {100_000, 1024, 200},
	"l": {1_000_000, 1024, 500}, "large": {1_000_000, 1024, 500},
	"xl": {3_000_000, 1024, 1000}, "xLarge": {3_000_000, 1024, 1000},
}

func (c *ctl) datascaleCommand() *cobra.Command {
	var f checkFlags
	cmd := &cobra.Command{
		Use:   "datascale",
		Short: "Write many keys and report how much a member's memory grows",
		Long:  "Memory is measured on the first endpoint, which by default is the member on this machine.",
		RunE: func(*cobra.Command, []string) error {
			d, ok := datascales[f.load]
			if !ok {
				return failf(exitBadFeature, "unknown load option %v", f.load)
			}
			return c.checkDatascale(d, f.prefix, f.compact, f.defrag)
		},
	}
	f.declare(cmd.Flags(), "/etcdctl-check-datascale/")
	return cmd
}

func (c *ctl) checkDatascale(d datascale, prefix string, compact, defrag bool) error {
	clients, err := c.clientsForCheck(d.clients, prefix)
	if err != nil {
		return err
	}
	defer closeAll(clients)

	endpoint := clients[0].Endpoints()[0]
	before, err := c.residentBytes(endpoint)
	if err != nil {
		return err
	}
	printf("Start data scale check for work load [%d key-value pairs, %d bytes per key-value, %d concurrent clients].\n",
		d.pairs, d.bytes, d.clients)
	fillErr := d.fill(clients, prefix)

	// Measure memory while the keys still exist. Delete the keys even if something has failed.
	after, measureErr := c.residentBytes(endpoint)
	deleteErr := deleteWritten(clients[0], prefix, compact, defrag)
	if err := errors.Join(measureErr, deleteErr); err != nil {
		return err
	}

	if fillErr != nil {
		printf("FAIL: %v\n", fillErr)
		return alreadyPrinted(exitError)
	}
	printf("PASS: Approximate system memory used : %.2f MB.\n", float64(after-before)/(1<<20))
	return nil
}

// fill writes d.pairs random key-value pairs under prefix, with all clients working concurrently. It
// stops at the first error and returns that error.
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
				_, _ = rand.Read(pair) // never fails
				key, value := pair[:d.bytes/2], pair[d.bytes/2:]
				if _, err := client.Put(ctx, prefix+string(key), string(value)); err != nil {
					cancel(fmt.Errorf("write %d of %d: %w", n, d.pairs, err))
				}
				if i == 0 { // the bar is not safe for concurrent use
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

// residentBytes reads a member's /metrics page and returns how much memory the member is using.
func (c *ctl) residentBytes(endpoint string) (int64, error) {
	tlsConfig, err := c.globals.tls()
	if err != nil {
		return 0, err
	}
	if !strings.Contains(endpoint, "://") {
		scheme := "http://"
		if tlsConfig != nil {
			scheme = "https://"
		}
		endpoint = scheme + endpoint
	}

	client := http.Client{
		Timeout:   10 * time.Second,
		Transport: &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true},
	}
	r, err := client.Get(endpoint + "/metrics")
	if err != nil {
		return 0, fmt.Errorf("reading the member's memory usage: %w", err)
	}
	defer r.Body.Close()

	lines := bufio.NewScanner(r.Body)
	for lines.Scan() {
		if value, ok := strings.CutPrefix(lines.Text(), residentMetric+" "); ok {
			n, err := strconv.ParseFloat(value, 64)
			return int64(n), err
		}
	}
	return 0, fmt.Errorf("%s/metrics (%s) does not include %s; the member's operating system may not report it",
		endpoint, r.Status, residentMetric)
}
