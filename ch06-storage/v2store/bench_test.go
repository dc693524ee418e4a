package v2store

import (
	"fmt"
	"strconv"
	"testing"
	"time"
)

// filled returns a store with n files of 100 bytes each, in directories of 100 files.
func filled(b *testing.B, n int) *store {
	s := New("/0", "/1").(*store)
	for i := range n {
		if _, err := s.Set(filePath(i), false, hundredBytes, TTLOptionSet{}); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportAllocs()
	b.ResetTimer()
	return s
}

var hundredBytes = fmt.Sprintf("%0100d", 1)

func filePath(i int) string { return "/1/services/" + strconv.Itoa(i/100) + "/" + strconv.Itoa(i) }

func paths(n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = filePath(i)
	}
	return all
}

const many = 100_000

func BenchmarkSet(b *testing.B) {
	s, keys := filled(b, many), paths(many)
	for i := 0; b.Loop(); i++ {
		if _, err := s.Set(keys[i*7%many], false, hundredBytes, TTLOptionSet{}); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkCreateInOrder(b *testing.B) {
	s := filled(b, 0)
	for b.Loop() {
		if _, err := s.Create("/1/queue", false, hundredBytes, true, TTLOptionSet{}); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkCompareAndSwap(b *testing.B) {
	s, keys := filled(b, many), paths(many)
	for i := 0; b.Loop(); i++ {
		if _, err := s.CompareAndSwap(keys[i*7%many], hundredBytes, 0, hundredBytes, TTLOptionSet{}); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkRefresh is what a service does to stay registered.
func BenchmarkRefresh(b *testing.B) {
	s, keys := filled(b, many), paths(many)
	now := time.Now()
	for _, key := range keys {
		if _, err := s.Update(key, hundredBytes, TTLOptionSet{ExpireTime: now}); err != nil {
			b.Fatal(err)
		}
	}
	b.ResetTimer()
	for i := 0; b.Loop(); i++ {
		end := now.Add(time.Duration(i) * time.Millisecond)
		if _, err := s.Update(keys[i*7%many], "", TTLOptionSet{ExpireTime: end, Refresh: true}); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkGet(b *testing.B) {
	s, keys := filled(b, many), paths(many)
	for i := 0; b.Loop(); i++ {
		if _, err := s.Get(keys[i*7%many], false); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkListDirectoryOf100(b *testing.B) {
	s := filled(b, many)
	for b.Loop() {
		if _, err := s.Get("/1/services/7", false); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkSetWhileOthersWatch shows that the cost of a write does not depend on how many watchers
// other paths have.
func BenchmarkSetWhileOthersWatch(b *testing.B) {
	for _, watchers := range []int{0, 1, 1000, many} {
		b.Run(strconv.Itoa(watchers), func(b *testing.B) {
			s, keys := filled(b, many), paths(many)
			for i := range watchers {
				watch(b, s, keys[i], true, true, 0)
			}
			b.ResetTimer()
			for b.Loop() {
				if _, err := s.Set("/1/busy/with/something/else", false, hundredBytes, TTLOptionSet{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkSetWatchedBy measures a write that is delivered to many streaming watchers, all of which
// keep up.
func BenchmarkSetWatchedBy(b *testing.B) {
	for _, watchers := range []int{1, 100, 1000} {
		b.Run(strconv.Itoa(watchers), func(b *testing.B) {
			s := filled(b, 1)
			all := make([]Watcher, watchers)
			for i := range all {
				all[i] = watch(b, s, "/1", true, true, 0)
			}
			b.ResetTimer()
			for i := 0; b.Loop(); i++ {
				if _, err := s.Set("/1/a", false, hundredBytes, TTLOptionSet{}); err != nil {
					b.Fatal(err)
				}
				for _, w := range all {
					<-w.EventChan()
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*watchers), "ns/delivery")
		})
	}
}

// BenchmarkWatch starts and removes a watch. A watch that starts in the past searches the whole
// history.
func BenchmarkWatch(b *testing.B) {
	for _, since := range []uint64{0, 1001} {
		b.Run(map[uint64]string{0: "now", 1001: "through 1000 events"}[since], func(b *testing.B) {
			s := filled(b, 2*historyCapacity)
			for b.Loop() {
				watch(b, s, "/1/nothing", true, false, since).Remove()
			}
		})
	}
}

// BenchmarkExpire is one entry that removes a hundred thousand expired nodes.
func BenchmarkExpire(b *testing.B) {
	now := time.Now()
	for b.Loop() {
		b.StopTimer()
		s := filled(b, many)
		for i := range many {
			end := now.Add(time.Duration(i*7919%many) * time.Millisecond)
			if _, err := s.Update(filePath(i), "", TTLOptionSet{ExpireTime: end}); err != nil {
				b.Fatal(err)
			}
		}
		b.StartTimer()
		s.DeleteExpiredKeys(now.Add(time.Hour))
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*many), "ns/node")
}

func BenchmarkClone(b *testing.B) {
	s := filled(b, many)
	for b.Loop() {
		s.Clone()
	}
}

func BenchmarkSave(b *testing.B) {
	s := filled(b, many)
	for b.Loop() {
		saved, err := s.SaveNoCopy()
		if err != nil {
			b.Fatal(err)
		}
		b.SetBytes(int64(len(saved)))
	}
}

func BenchmarkRecovery(b *testing.B) {
	s := filled(b, many)
	saved, err := s.Save()
	if err != nil {
		b.Fatal(err)
	}
	b.SetBytes(int64(len(saved)))
	b.ResetTimer()
	for b.Loop() {
		if err := s.Recovery(saved); err != nil {
			b.Fatal(err)
		}
	}
}
