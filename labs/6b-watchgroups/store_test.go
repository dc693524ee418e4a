package watchgroups

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// expect compares a value with the expected one. If they differ, it ends the test and cites a rule.
var expect = explain.Expect

var quiet = slog.New(slog.DiscardHandler)

// A disk is a backend that calls onRead whenever the store begins to read its history.
type disk struct {
	backend.Backend
	onRead func()
	remove func() // deletes the file; it is called at the end of the test, but may be called earlier
}

func newDisk(t testing.TB) *disk {
	path := filepath.Join(t.TempDir(), "db")
	b, err := backend.Open(backend.Config{
		Path:          path,
		MmapSize:      16 << 20,
		Manual:        true,
		UnsafeNoFsync: true,
		Logger:        quiet,
	})
	require.NoError(t, err)

	d := &disk{Backend: b, onRead: func() {}}
	d.remove = sync.OnceFunc(func() { require.NoError(t, errors.Join(b.Abandon(), os.Remove(path))) })
	t.Cleanup(d.remove)
	return d
}

func (d *disk) ReadTx() backend.ReadTx { return readTx{d.Backend.ReadTx(), d} }

// A readTx is a read transaction that calls its disk's onRead function before it takes the lock.
type readTx struct {
	backend.ReadTx
	disk *disk
}

func (tx readTx) Lock() {
	tx.disk.onRead()
	tx.ReadTx.Lock()
}

// A store is a watchable store with one stream. It has no background goroutines, so the test decides when the
// sync loop runs.
type store struct {
	*mvcc.WatchableStore
	*explain.Story
	disk   *disk
	stream mvcc.WatchStream
	lastID mvcc.WatchID
	taking lang.Text // the line that the story shows when the receiver takes the responses
}

// stored opens a store that already holds the given transactions, starting at revision 2.
func stored(t testing.TB, history ...string) *store {
	s := &store{Story: explain.Begin(t), disk: newDisk(t)}
	earlier, err := mvcc.NewStore(quiet, s.disk, mvcc.Config{Manual: true})
	require.NoError(t, err)

	from := earlier.Rev() + 1
	for i, txn := range history {
		apply(earlier, txn)
		switch {
		case i+1 < len(history) && history[i+1] == txn:
			continue // a run of identical transactions is reported in one line
		case from < earlier.Rev():
			s.Tell(lang.Text{
				EN: "revisions %d to %d: %s each",
				ZH: "revision %d到%d：每一個都是%s",
			}, from, earlier.Rev(), txn)
		default:
			s.Tell(lang.Text{EN: "revision %d: %s", ZH: "revision %d：%s"}, from, txn)
		}
		from = earlier.Rev() + 1
	}
	require.NoError(t, earlier.Close())

	s.WatchableStore, err = mvcc.NewWatchableStore(quiet, s.disk, mvcc.Config{Manual: true})
	require.NoError(t, err)
	s.stream = s.NewWatchStream()
	s.taking = lang.Text{EN: "the receiver takes the responses", ZH: "客戶端取走回應"}
	return s
}

// secondStream returns the same store with another stream, whose watchers get the IDs 11, 12 and so on.
func (s *store) secondStream() *store {
	s.Tell(lang.Text{
		EN: "a second stream is opened, whose watchers have IDs from 11 on",
		ZH: "另一個客戶端打開第二個stream，其中watcher的ID從11開始",
	})
	second := *s
	second.stream = s.NewWatchStream()
	second.lastID = 10
	second.taking = lang.Text{EN: "the second stream's receiver takes its responses", ZH: "第二個stream的客戶端取走回應"}
	return &second
}

// values maps the suffix of a put to its value. The value for "!" is large enough to end a chunk of history.
// The value for "!!" fits only in an empty stream, and fills it.
var values = map[string][]byte{"!": make([]byte, 1<<20), "!!": make([]byte, 4<<20)}

// apply writes a transaction such as "+a -b +c!", which puts a, deletes b, and puts a large value at c. Each
// key is a single letter.
func apply(kv mvcc.KV, txn string) {
	w := kv.Write()
	for change := range strings.FieldsSeq(txn) {
		key := []byte(change[1:2])
		if change[0] == '-' {
			w.DeleteRange(interval.Point(key))
		} else {
			w.Put(key, values[change[2:]], 0)
		}
	}
	w.End()
}

// write commits the given transactions, whose events the store delivers to the synced watchers.
func (s *store) write(txns ...string) {
	for _, txn := range txns {
		s.Tell(lang.Text{EN: "revision %d: %s", ZH: "revision %d：%s"}, s.Rev()+1, txn)
		label := lang.Text{EN: "deliver panics", ZH: "deliver發生panic"}
		s.Run(label, func(string) string { return ruleVictim }, func() { apply(s, txn) })
	}
}

// watch creates a watcher of consecutive keys, such as "a" or "abc". Watchers get the IDs 1, 2 and so on.
func (s *store) watch(keys string, from int64) {
	s.watchWith(keys, mvcc.WatchOptions{StartRev: from})
}

// watchWith is like watch, but takes the watcher's options.
func (s *store) watchWith(keys string, o mvcc.WatchOptions) {
	s.lastID++
	o.ID = s.lastID
	_, err := s.stream.Watch(interval.New([]byte{keys[0]}, []byte{keys[len(keys)-1] + 1}), o)
	require.NoError(s.T, err)
	s.Tell(lang.Text{
		EN: "W%d watches %c from revision %d",
		ZH: "創建W%[1]d，從revision %[3]d開始關注%[2]c",
	}, o.ID, []byte(keys), o.StartRev)
}

func (s *store) requestProgress(id mvcc.WatchID) {
	s.Tell(lang.Text{EN: "W%d requests progress", ZH: "客戶端為W%d請求進度通知"}, id)
	s.stream.RequestProgress(id)
}

// sync makes the sync loop handle one chunk of history, if there are any unsynced watchers.
func (s *store) sync() {
	s.Tell(lang.Text{EN: "one step of the sync loop", ZH: "後台迴圈處理一段歷史"})
	label := lang.Text{EN: "advance panics", ZH: "advance發生panic"}
	s.Run(label, func(string) string { return rulePlace }, func() { s.SyncWatchers() })
}

func (s *store) compact(rev int64) {
	_, err := s.Compact(rev)
	require.NoError(s.T, err)
	s.Tell(lang.Text{EN: "compaction at %d", ZH: "壓縮到revision %d"}, rev)
}

// responses takes the responses from the stream. It returns nil if the stream has not signaled the receiver.
func (s *store) responses() (list []mvcc.WatchResponse) {
	s.Tell(s.taking)
	if len(s.stream.Chan()) == 0 {
		return nil
	}
	<-s.stream.Chan()

	// Take blocks if the code under test has left the stream locked. The timeout uses real time, because
	// synctest cannot detect a goroutine that is blocked on a mutex.
	taken := make(chan []mvcc.WatchResponse, 1)
	go func() { taken <- slices.Clone(s.stream.Take()) }()
	select {
	case list = <-taken:
	case <-time.After(5 * time.Second):
		label := lang.Text{EN: "the stream", ZH: "stream的鎖（released表示已解鎖，locked表示沒有解鎖）"}
		expect(s, ruleFlush, label, "released", "locked")
	}
	return list
}

// expectTaken takes the responses and compares them with want, which must be in order of watcher ID. The store
// may send the responses for different watchers in any order.
func (s *store) expectTaken(rule string, want ...string) {
	s.T.Helper()
	list := s.responses()
	slices.SortStableFunc(list, func(a, b mvcc.WatchResponse) int { return cmp.Compare(a.WatchID, b.WatchID) })
	var got []string
	for _, r := range list {
		got = append(got, describe(r))
	}

	label := lang.Text{EN: "responses", ZH: "取走的回應（none表示沒有）"}
	expect(s, rule, label, cmp.Or(strings.Join(want, "; "), "none"), cmp.Or(strings.Join(got, "; "), "none"))
}

// expectSignal checks that the stream has signaled the receiver.
func (s *store) expectSignal() {
	s.T.Helper()
	label := lang.Text{EN: "a response was offered and flushed", ZH: "已經放入回應，並呼叫了flush"}
	expect(s, ruleFlush, label, true, len(s.stream.Chan()) > 0)
}

// expectWatchers checks the number of watchers in each group.
func (s *store) expectWatchers(rule string, synced, unsynced, victims int) {
	s.T.Helper()
	want := mvcc.WatcherCounts{Synced: synced, Unsynced: unsynced, Victims: victims}
	label := lang.Text{EN: "watchers", ZH: "各組的watcher數量"}
	expect(s, rule, label, fmt.Sprintf("%+v", want), fmt.Sprintf("%+v", s.Watchers()))
}

// expectNext checks the revision that each watcher of the stream needs next, in order of watcher ID. It would block
// on a stream that was left locked, so call it only after the responses have been taken.
func (s *store) expectNext(rule string, want ...int64) {
	s.T.Helper()
	var got []int64
	for _, w := range s.Describe(s.stream).Watchers {
		got = append(got, w.Next)
	}
	label := lang.Text{EN: "the next revision of each watcher, by ID", ZH: "各watcher下一個需要的revision（按ID排列）"}
	expect(s, rule, label, want, got)
}

// describe formats a response, as in "W1 [+a@2 -a@3] rev 3", "W1 progress rev 3" or "W1 compacted at 2 rev 3".
func describe(r mvcc.WatchResponse) string {
	content := fmt.Sprint(events(r))
	if r.IsProgress() {
		content = "progress"
	} else if r.CompactRevision != 0 {
		content = fmt.Sprint("compacted at ", r.CompactRevision)
	}
	return fmt.Sprintf("W%d %s rev %d", r.WatchID, content, r.Revision)
}

// events formats each event of a response, as in "+a@3(prev @2)".
func events(r mvcc.WatchResponse) (list []string) {
	for _, e := range r.Events {
		sign, previous := "+", ""
		if e.IsDelete() {
			sign = "-"
		}
		if decoded, err := e.Decode(); err != nil {
			previous = fmt.Sprintf("(%v)", err)
		} else if decoded.PrevKv != nil {
			previous = fmt.Sprintf("(prev @%d)", decoded.PrevKv.ModRevision)
		}
		list = append(list, fmt.Sprintf("%s%s@%d%s", sign, e.KV().Key(), e.KV().ModRevision(), previous))
	}
	return list
}
