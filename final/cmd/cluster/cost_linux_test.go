package main

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
)

// BenchmarkWhatAPageCostsAMember compares the CPU time of three single-member clusters. The plain one
// records no hops and does not serve /debug/inside/. The other two do, and differ in whether their page
// is open. Each operation sends a put to all three concurrently, so that other load on the machine
// affects them equally.
//
//	go test ./final/cmd/cluster -run '^$' -bench . -benchtime 10s
func BenchmarkWhatAPageCostsAMember(b *testing.B) {
	self, err := os.Executable()
	require.NoError(b, err)
	members := map[string]measured{"plain": measure(b, "-use", "1="+self), "closed": measure(b), "open": measure(b)}
	go func() {
		for ; b.Context().Err() == nil; time.Sleep(watchPoll) {
			getJSON[view](b.Context(), members["open"].page+"members/moment")
		}
	}()
	for _, load := range []struct {
		name  string
		pause time.Duration
	}{
		{"4 puts a second", watchPoll},
		{"100 puts a second", 10 * time.Millisecond},
		{"one put after the other", time.Nanosecond},
	} {
		b.Run(load.name, func(b *testing.B) {
			before, ticks := map[string]time.Duration{}, time.Tick(load.pause)
			for name, m := range members {
				before[name] = m.cpu()
			}
			for i := 0; b.Loop(); i++ {
				<-ticks
				var puts sync.WaitGroup
				for _, m := range members {
					puts.Go(func() {
						_, err := m.client.Put(b.Context(), fmt.Sprint("key", i%1000), "value")
						assert.NoError(b, err)
					})
				}
				puts.Wait()
			}
			for name, m := range members {
				b.ReportMetric(float64((m.cpu()-before[name]).Microseconds())/float64(b.N), name+"-µs/put")
			}
		})
	}
}

// measured is a single-member cluster whose CPU time is being measured.
type measured struct {
	page, pid string
	client    *clientv3.Client
}

func measure(b *testing.B, args ...string) measured {
	c := start(b, b.TempDir(), append(args, "-n", "1")...)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.endpoint()}})
	require.NoError(b, err)
	b.Cleanup(func() { client.Close(); <-c.ended })
	return measured{c.page(), c.insist("status", `pid (\d+)`)[1], client}
}

// cpu returns the CPU time that the member has used. It adds up the exact times of the threads, because
// /proc/PID/stat counts only in steps of 10 ms.
func (m measured) cpu() (sum time.Duration) {
	threads, _ := filepath.Glob("/proc/" + m.pid + "/task/*/schedstat")
	for _, file := range threads {
		var used time.Duration
		text, _ := os.ReadFile(file)
		_, _ = fmt.Sscan(string(text), &used) // This leaves 0 if the thread has exited.
		sum += used
	}
	return sum
}
