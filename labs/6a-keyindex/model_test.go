package keyindex

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"

	"github.com/stretchr/testify/require"
)

// A txn lists the changes of one transaction. The change "+k" puts k, and "-k" deletes it.
type txn []string

// A change is a put or a deletion, with the fields that its record on disk has.
type change struct {
	key              string
	rev              mvcc.Revision
	created, version int64 // both are 0 for a deletion
}

// A model predicts what the store should do. It keeps all changes in one list, and scans the whole list for
// every query. That is slow, but simple enough to be obviously correct.
type model struct {
	changes []change
	rev     int64
}

// newModel returns a model that holds the given transactions, starting at revision 2.
func newModel(history ...txn) *model {
	m := &model{rev: 1}
	for _, changes := range history {
		m.apply(changes)
	}
	return m
}

// newest returns the newest change of key at or before revision at.
func (m *model) newest(key string, at int64) (found change, ok bool) {
	for _, c := range m.changes {
		if c.key == key && c.rev.Main <= at {
			found, ok = c, true
		}
	}
	return found, ok
}

// apply applies one transaction. Deleting a key that does not exist has no effect.
func (m *model) apply(changes txn) {
	sub := int32(0)
	for _, op := range changes {
		last, known := m.newest(op[1:], m.rev+1)
		isLive := known && !last.rev.Tombstone
		if op[0] == '-' && !isLive {
			continue
		}

		c := change{key: op[1:], rev: mvcc.Revision{Main: m.rev + 1, Sub: sub, Tombstone: op[0] == '-'}}
		if op[0] == '+' {
			c.created, c.version = m.rev+1, 1
			if isLive {
				c.created, c.version = last.created, last.version+1
			}
		}
		m.changes = append(m.changes, c)
		sub++
	}

	if sub > 0 {
		m.rev++
	}
}

// finds returns the revision that a read of key at revision at should find, or "nothing".
func (m *model) finds(key string, at int64) string {
	c, ok := m.newest(key, at)
	if !ok || c.rev.Tombstone {
		return "nothing"
	}
	return c.rev.String()
}

// compact removes the changes before rev, except those that a read at rev finds.
func (m *model) compact(rev int64) (removed int) {
	kept := slices.DeleteFunc(slices.Clone(m.changes), func(c change) bool {
		return c.rev.Main < rev && m.finds(c.key, rev) != c.rev.String()
	})
	removed = len(m.changes) - len(kept)
	m.changes = kept
	return removed
}

// disk lists the revisions of key that should be on disk.
func (m *model) disk(key string) string {
	var revs []string
	for _, c := range m.changes {
		if c.key == key {
			revs = append(revs, c.rev.String())
		}
	}
	return strings.Join(revs, " ")
}

// newestRecord describes the newest record of key, in the same format as store.newestRecord.
func (m *model) newestRecord(key string) string {
	c, ok := m.newest(key, m.rev)
	if !ok {
		return ""
	}
	return fmt.Sprintf("%v: create revision %d, version %d", c.rev, c.created, c.version)
}

// generations splits the revisions of key into generations. Each tombstone ends a generation.
func (m *model) generations(key string) [][]mvcc.Revision {
	var all [][]mvcc.Revision
	open := false
	for _, c := range m.changes {
		if c.key != key {
			continue
		}
		if !open {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], c.rev)
		open = !c.rev.Tombstone
	}
	return all
}

// story lists all changes. A long run of puts is shortened, as in "k 2.0 … 47.0".
func (m *model) story() string {
	var words []string
	for i := 0; i < len(m.changes); i++ {
		c, last := m.changes[i], i
		for last+1 < len(m.changes) && m.changes[last+1].key == c.key && m.changes[last+1].version > 1 {
			last++
		}

		word := fmt.Sprintf("%s %v", c.key, c.rev)
		if last-i > 3 {
			word = fmt.Sprintf("%s … %v", word, m.changes[last].rev)
			i = last
		}
		words = append(words, word)
	}
	return strings.Join(words, ", ")
}

// stored opens a store whose disk already holds the given transactions, starting at revision 2. The value of
// each put is its own revision, so that a test can tell which record a read has found.
func stored(t testing.TB, history ...txn) *store {
	t.Helper()
	return storedModel(t, newModel(history...))
}

// storedModel opens a store whose disk already holds the changes of m.
func storedModel(t testing.TB, m *model) *store {
	t.Helper()
	s := openStore(t, func(s *store) { s.write(m) })
	s.Tell(lang.Text{EN: "on disk: %s", ZH: "磁碟上的記錄：%s"}, m.story())
	return s
}

// write writes the changes of m directly to the backend, so that the setup does not depend on keyIndex.put.
func (s *store) write(m *model) {
	tx := s.b.BatchTx()
	tx.Lock()
	defer tx.Unlock()

	tx.UnsafeCreateBucket(backend.BucketKey)
	tx.UnsafeCreateBucket(backend.BucketMeta)

	for _, c := range m.changes {
		kv := mvccpb.KeyValue{Key: []byte(c.key)}
		if !c.rev.Tombstone {
			kv = mvccpb.KeyValue{
				Key: []byte(c.key), Value: []byte(c.rev.String()),
				CreateRevision: c.created, ModRevision: c.rev.Main, Version: c.version,
			}
		}
		record, err := kv.MarshalVTStrict()
		require.NoError(s.T, err)
		tx.UnsafePut(backend.BucketKey, c.rev.AppendTo(nil), record)
	}
}
