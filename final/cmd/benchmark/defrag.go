package main

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
)

// defrag measures how long puts wait, without and during a defragmentation. They are sent at a
// constant rate: clients that wait for their responses would send almost nothing during a pause, and
// the pause would not show in a quantile.
var defrag = startKind{
	name: "defrag", does: "long puts wait during a defragmentation", measure: defragment,
	valueSize: 768, // four in a page of bbolt: a million keys are 1 GB
	columns: []startColumn{
		{"database MiB", func(c startCost) float64 { return float64(c.database) / (1 << 20) }},
		{"defragmentation s", elapsedColumn.of},
		{"without: p99 ms", func(c startCost) float64 { return quantile(c.without, 99).Seconds() * 1000 }},
		{"longest ms", func(c startCost) float64 { return quantile(c.without, 100).Seconds() * 1000 }},
		{"during: p99 ms", func(c startCost) float64 { return quantile(c.during, 99).Seconds() * 1000 }},
		{"longest ms", func(c startCost) float64 { return quantile(c.during, 100).Seconds() * 1000 }},
	},
}

const defragInterval = 2 * time.Millisecond // between two puts

func defragment(ctx context.Context, s *testenv.Server, o *options) (cost startCost, err error) {
	if err := s.Start(); err != nil {
		return cost, err
	}
	defer func() {
		_, stopped := s.Stop()
		err = errors.Join(err, stopped)
	}()
	conns, closeAll, err := dial([]string{s.ClientAddr}, 1)
	if err != nil {
		return cost, err
	}
	defer closeAll()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(o.timeout, cancel).Stop()
	kv, maintenance := stub.NewKVClient(conns[0]), stub.NewMaintenanceClient(conns[0])
	status, err := maintenance.Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return cost, err
	}
	cost.database = status.DbSize
	for range 2 { // the first is a warm-up: a server that starts removes old files
		if cost.without, err = putSteadily(ctx, kv, o, func(sent int) bool { return sent == o.total || ctx.Err() != nil }); err != nil {
			return cost, err
		}
	}
	ended := make(chan error, 1)
	go func() {
		begin := time.Now()
		_, err := maintenance.Defragment(ctx, &pb.DefragmentRequest{})
		cost.elapsed = time.Since(begin)
		ended <- err
	}()
	var failed error
	cost.during, failed = putSteadily(ctx, kv, o, func(int) bool { return len(ended) > 0 })
	err = errors.Join(<-ended, failed)
	return cost, err
}

// gaveUp matches the errors of a server that pauses for long. Such a put is repeated: it still waits.
var gaveUp = regexp.MustCompile("request timed out|too many requests")

// putSteadily sends puts until there are enough. It returns their sorted waits, and one of their errors.
func putSteadily(ctx context.Context, kv stub.KVClient, o *options, enough func(sent int) bool) (waits []time.Duration, failed error) {
	var mu sync.Mutex
	var all sync.WaitGroup
	value := make([]byte, o.valueSize)
	next := time.NewTicker(defragInterval)
	defer next.Stop()
	for i := 0; i == 0 || !enough(i); i++ {
		all.Go(func() {
			begin := time.Now()
			put := &pb.PutRequest{Key: key(i % o.keySpaceSize), Value: value}
			_, err := kv.Put(ctx, put)
			for err != nil && gaveUp.MatchString(err.Error()) {
				time.Sleep(time.Second)
				_, err = kv.Put(ctx, put)
			}
			mu.Lock()
			defer mu.Unlock()
			waits, failed = append(waits, time.Since(begin)), cmp.Or(failed, err)
		})
		<-next.C
	}
	all.Wait()
	slices.Sort(waits)
	return waits, failed
}
