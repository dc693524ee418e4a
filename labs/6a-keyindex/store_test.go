package keyindex

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// A store is an mvcc.Store under test, together with its backend.
type store struct {
	*mvcc.Store
	*explain.Story // records the steps of the test for failure messages
	b              backend.Backend
	path           string
}

var quiet = slog.New(slog.DiscardHandler)

// newStore opens an empty store. Its first transaction has revision 2.
func newStore(t testing.TB) *store { return openStore(t, func(*store) {}) }

// openStore creates a backend, calls fill to write its initial contents, and then opens a store on it.
func openStore(t testing.TB, fill func(*store)) *store {
	t.Helper()
	s := &store{Story: explain.Begin(t), path: filepath.Join(t.TempDir(), "db")}
	s.b = openBackend(t, s.path)
	fill(s)
	s.open()
	t.Cleanup(func() { s.close() })
	return s
}

func openBackend(t testing.TB, path string) backend.Backend {
	t.Helper()
	b, err := backend.Open(backend.Config{
		Path:          path,
		MmapSize:      1 << 20,
		BatchInterval: time.Hour,
		UnsafeNoFsync: true,
		Logger:        quiet,
	})
	require.NoError(t, err)
	return b
}

func (s *store) open() {
	var err error
	s.Store, err = mvcc.NewStore(quiet, s.b, mvcc.Config{})
	require.NoError(s.T, err)
}

func (s *store) close() {
	require.NoError(s.T, s.Close())
	require.NoError(s.T, s.b.Close())
}

// restart closes and reopens the store, which then rebuilds its index from the disk.
func (s *store) restart() {
	s.close()
	s.b = openBackend(s.T, s.path)
	s.open()
	s.Tell(lang.Text{EN: "restarted", ZH: "重啟"})
}

// do runs one transaction and returns its revision. The change "+k" puts k, and "-k" deletes it.
func (s *store) do(changes ...string) int64 {
	w := s.Write()
	defer w.Abort()

	for i, change := range changes {
		key := []byte(change[1:])
		if change[0] == '-' {
			w.DeleteRange(interval.Point(key))
			continue
		}
		rev := mvcc.Revision{Main: s.Rev() + 1, Sub: int32(i)}
		w.Put(key, []byte(rev.String()), 0)
	}
	w.End()

	s.Tell("%d: %s", s.Rev(), strings.Join(changes, " "))
	return s.Rev()
}

// abort puts key in a transaction, and then aborts the transaction.
func (s *store) abort(key string) {
	w := s.Write()
	defer w.Abort()
	w.Put([]byte(key), nil, 0)
	s.Tell(lang.Text{EN: "+%s, aborted", ZH: "+%s，隨後交易中止"}, key)
}

// finds reads key at revision at. It returns the revision of the record that it found, or "nothing".
func (s *store) finds(key string, at int64) string {
	res, err := s.Range(interval.Point([]byte(key)), mvcc.RangeOptions{Rev: at})
	require.NoError(s.T, err)
	if len(res.KVs) == 0 {
		return "nothing"
	}
	return string(res.KVs[0].Value())
}

// compact compacts the store at revision rev, and waits for the compaction to finish.
func (s *store) compact(rev int64) {
	done, err := s.Compact(rev)
	require.NoError(s.T, err)
	select {
	case <-done:
	case <-time.After(10 * time.Second):
		s.T.Fatal(explain.Phrase(lang.Text{EN: "the compaction did not finish", ZH: "壓縮一直沒有結束"}))
	}
	s.Tell(lang.Text{EN: "compacted at %d", ZH: "壓縮到revision %d"}, rev)
}

// records calls visit for each record on disk, in revision order.
func (s *store) records(visit func(rev mvcc.Revision, kv mvccpb.RawKeyValue)) {
	tx := s.b.ConcurrentReadTx()
	defer tx.Unlock()
	require.NoError(s.T, tx.UnsafeForEach(backend.BucketKey, func(k, v []byte) error {
		rev, err := mvcc.ParseRevision(k)
		visit(rev, v)
		return err
	}))
}

// disk lists the revisions of key on disk.
func (s *store) disk(key string) string {
	var revs []string
	s.records(func(rev mvcc.Revision, kv mvccpb.RawKeyValue) {
		if string(kv.Key()) == key {
			revs = append(revs, rev.String())
		}
	})
	return strings.Join(revs, " ")
}

// newestRecord describes the newest record of key on disk, as in "2.0: create revision 2, version 1".
func (s *store) newestRecord(key string) (text string) {
	s.records(func(rev mvcc.Revision, kv mvccpb.RawKeyValue) {
		if string(kv.Key()) == key {
			text = fmt.Sprintf("%v: create revision %d, version %d", rev, kv.CreateRevision(), kv.Version())
		}
	})
	return text
}

// expect compares a value with the expected one. If they differ, it ends the test and cites a rule.
var expect = explain.Expect
