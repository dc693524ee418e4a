package demo

import (
	"log/slog"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

var (
	readsCost = lang.Text{
		EN: "1024 keys have values of 800 bytes. Here is what each read fetches from the backend:",
		ZH: "1024個鍵，每個值800位元組。各種讀取要從backend取出多少記錄：",
	}
	readsLong = lang.Text{
		EN: "A long read is under way while all keys are written again:",
		ZH: "一次很長的讀取還沒結束，所有的鍵又被寫入一次：",
	}
)

// playReads shows how many records different reads fetch, and that a long read does not block writes.
func playReads(story lang.Story) error {
	s := openStorage(time.Now)
	defer s.remove()
	s.fill(1)

	counter := &countingBackend{Backend: s.backend}
	counted, err := mvcc.NewStore(slog.New(slog.DiscardHandler), counter, mvcc.Config{Manual: true})
	must(err)
	read := func(name string, iv interval.Interval, o mvcc.RangeOptions) {
		counter.records, counter.bytes = 0, 0
		res, err := counted.Range(iv, o)
		must(err)
		story.Show("%-20s  count %4d  records %4d  bytes %6d", name, res.Count, counter.records, counter.bytes)
	}

	story.Title(readsCost)
	read("a missing key", interval.Point([]byte("none")), mvcc.RangeOptions{})
	read("all keys, count only", interval.All(), mvcc.RangeOptions{Count: true})
	read("one key", interval.Point([]byte("k0007")), mvcc.RangeOptions{})
	read("all keys, limit 10", interval.All(), mvcc.RangeOptions{Limit: 10})
	read("all keys", interval.All(), mvcc.RangeOptions{})
	must(counted.Close())

	story.Title(readsLong)
	long := s.Read()
	defer long.End()
	s.fill(1)
	res, err := long.Range(interval.Point([]byte("k0007")), mvcc.RangeOptions{})
	must(err)
	story.Show("the store is at revision %d, the read at %d", s.Rev(), res.Rev)
	check(res.KVs[0].Version() == 1, "writes neither wait for a read nor change what it sees")
	return nil
}

// A countingBackend wraps a backend, and counts the records that its read transactions fetch.
type countingBackend struct {
	backend.Backend
	records, bytes int
}

func (b *countingBackend) ReadTx() backend.ReadTx { return countingTx{b.Backend.ReadTx(), b} }

type countingTx struct {
	backend.ReadTx
	counter *countingBackend
}

func (t countingTx) UnsafeGet(bucket backend.Bucket, key []byte) []byte {
	record := t.ReadTx.UnsafeGet(bucket, key)
	t.counter.records++
	t.counter.bytes += len(record)
	return record
}
