package rafthttp

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// file is a database that counts the calls of Close.
type file struct {
	io.Reader
	closed int
}

func (f *file) Close() error { f.closed++; return nil }

// database returns a file that yields text and then fails with err, or with io.EOF if err is nil.
func database(text string, err error) *file {
	r := io.Reader(strings.NewReader(text))
	if err != nil {
		r = io.MultiReader(r, errReader{err})
	}
	return &file{Reader: r}
}

type errReader struct{ err error }

func (e errReader) Read([]byte) (int, error) { return 0, e.err }

// endless is a reader that returns zeros forever.
type endless struct{}

func (endless) Read(b []byte) (int, error) { clear(b); return len(b), nil }

func snapshotTo(m *member, index uint64) pb.Message {
	return pb.Message{Type: pb.MsgSnap, To: uint64(m.id), From: 0xa, Term: 3, Snapshot: pb.Snapshot{
		Data: []byte(`{"v2":"store"}`), Metadata: pb.SnapshotMetadata{Index: index, Term: 3},
	}}
}

func TestASnapshotArrivesWithItsDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		text := strings.Repeat("database ", 100_000)
		b.process = func(_ context.Context, m pb.Message) error {
			b.mu.Lock()
			defer b.mu.Unlock()
			require.Equal(t, text, string(b.saved[7]), "the database is saved BEFORE raft gets the message")
			b.got = append(b.got, m)
			return nil
		}
		db := database(text, nil)
		m := NewSnapshotMessage(snapshotTo(b, 7), db, int64(len(text)))
		a.tr.SendSnapshot(m)
		require.Equal(t, []string{ChannelSnapshot}, a.traced())
		<-m.Done()
		require.NoError(t, m.Err())
		require.Equal(t, 1, db.closed)
		require.Equal(t, []pb.Message{m.Message}, b.received(), "the message arrives unchanged")
		synctest.Wait()
		_, snapshots := a.reports(b.id)
		require.Equal(t, []raft.SnapshotStatus{raft.SnapshotFinish}, snapshots)
	})
}

// Syncing a large database to a slow disk can take longer than the connection's read timeout. If it does,
// net/http assumes that the sender is gone and cancels the request's context. The snapshot must reach raft
// anyway.
func TestASnapshotMayTakeLongToSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		b.syncing = time.Minute
		b.process = func(ctx context.Context, _ pb.Message) error { return ctx.Err() }
		m := NewSnapshotMessage(snapshotTo(b, 7), database("123456", nil), 6)
		a.tr.SendSnapshot(m)
		<-m.Done()
		require.NoError(t, m.Err(), "raft gets a snapshot however long its database took to sync")
	})
}

// However a snapshot fails, the failure is reported to raft once, the database is closed, and the
// receiver's raft gets no message.
func TestAFailedSnapshotIsReportedOnce(t *testing.T) {
	for _, c := range []struct {
		name   string
		db     *file
		size   int64
		broken func(b *member)
		want   string
	}{
		{"the database is shorter than announced", database("12345", nil), 6, nil, "1 bytes before the announced 6"},
		{"it is longer", database("1234567", nil), 6, nil, "more than the announced 6"},
		{"it cannot be read", database("123", errDisk), 6, nil, "disk full"},
		{"the receiver cannot save it", database("123456", nil), 6, func(b *member) { b.saveErr = errDisk },
			"failed to save KV snapshot (disk full)"},
		{"the receiver's raft does not take it", database("123456", nil), 6, func(b *member) {
			b.process = func(context.Context, pb.Message) error { return errors.New("stopped") }
		}, "failed to process raft message (stopped)"},
		{"there is no listener", database("123456", nil), 6, func(b *member) { b.halt() }, "refused"},
		{"the receiver never answers", database("123456", nil), 6, func(b *member) {
			b.process = func(context.Context, pb.Message) error {
				b.waiting.Add(1)
				defer b.waiting.Done()
				time.Sleep(time.Hour)
				return nil
			}
		}, "did nothing for 5m"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, a, b := pair(t)
				defer stopAll(a, b)
				b.mu.Lock()
				if c.broken != nil {
					b.mu.Unlock()
					c.broken(b)
					b.mu.Lock()
				}
				b.mu.Unlock()
				m := NewSnapshotMessage(snapshotTo(b, 7), c.db, c.size)
				a.tr.SendSnapshot(m)
				<-m.Done()
				require.ErrorContains(t, m.Err(), c.want, "half a database does not arrive as a whole one")
				synctest.Wait()
				unreachable, snapshots := a.reports(b.id)
				require.Equal(t, []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots,
					"it is reported to raft exactly once")
				require.Positive(t, unreachable)
				require.Equal(t, 1, c.db.closed, "the database is closed exactly once")
				require.Empty(t, b.received())
				b.waiting.Wait() // for a raft that has not answered
			})
		})
	}
}

// If a link is cut during a snapshot, the sender times out, and the receiver does not keep the
// incomplete database.
func TestASnapshotOnACutLinkFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, a, b := pair(t)
		defer stopAll(a, b)
		db := &file{Reader: endless{}}
		m := NewSnapshotMessage(snapshotTo(b, 7), db, 1<<40)
		time.AfterFunc(time.Millisecond, func() { n.Cut(a.host(), b.host()) })
		start := time.Now()
		// Virtual time advances only while all goroutines are blocked. Without these pauses, the sender would
		// always be busy, and the timer that cuts the link would never fire.
		db.Reader = &slow{r: endless{}, every: 64 << 10, pause: 100 * time.Microsecond}
		a.tr.SendSnapshot(m)
		<-m.Done()
		require.Error(t, m.Err())
		require.LessOrEqual(t, time.Since(start), time.Minute)
		time.Sleep(time.Minute)
		require.Empty(t, b.saved, "an incomplete database is not saved")
		n.Heal(a.host(), b.host())
		time.Sleep(time.Minute)
		require.Empty(t, b.saved)
		_, snapshots := a.reports(b.id)
		require.Equal(t, []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots)
	})
}

// slow is a reader that pauses each time it has read a given number of bytes.
type slow struct {
	r     io.Reader
	every int
	pause time.Duration
	got   int
}

func (s *slow) Read(b []byte) (int, error) {
	n, err := s.r.Read(b)
	s.got += n
	if s.got >= s.every {
		s.got = 0
		time.Sleep(s.pause)
	}
	return n, err
}

// Regression S14: snapshots in quick succession must not be mixed up. The test sends three, whose databases
// are a single byte that holds the snapshot's index. The first must reach raft with its own database, and the
// other two must be refused because the first is still being received.
func TestRegression_S14_TwoSnapshotsQuickly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		b.process = func(_ context.Context, m pb.Message) error {
			time.Sleep(time.Second) // raft is slow
			b.mu.Lock()
			defer b.mu.Unlock()
			index := m.Snapshot.Metadata.Index
			require.Equal(t, []byte{byte(index)}, b.saved[index],
				"S14: the database of snapshot %d is there when raft gets it", index)
			b.got = append(b.got, m)
			return nil
		}
		var sent []*SnapshotMessage
		for i := range 3 {
			index := byte(7 + i)
			m := NewSnapshotMessage(snapshotTo(b, uint64(index)), &file{Reader: bytes.NewReader([]byte{index})}, 1)
			a.tr.SendSnapshot(m)
			sent = append(sent, m)
			synctest.Wait()
		}
		finished := 0
		for _, m := range sent {
			<-m.Done()
			if m.Err() == nil {
				finished++
			} else {
				require.ErrorContains(t, m.Err(), "another snapshot is being received")
			}
		}
		synctest.Wait()
		require.Equal(t, 1, finished, "S14: while one is received, others are refused")
		require.Len(t, b.received(), 1)
		_, snapshots := a.reports(b.id)
		require.Len(t, snapshots, 3, "each outcome is reported")
	})
}

// Removing a peer ends the snapshot that is being sent to it.
func TestRemovingAPeerCancelsItsSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		db := &file{Reader: &slow{r: endless{}, every: 1 << 10, pause: time.Millisecond}}
		m := NewSnapshotMessage(snapshotTo(b, 7), db, 1<<40)
		a.tr.SendSnapshot(m)
		time.Sleep(time.Second)
		a.tr.RemovePeer(b.id)
		<-m.Done()
		require.Error(t, m.Err())
	})
}

// Databases are large, so at most four snapshots are received at the same time, and at most one from each
// sender (invariant 2 of snapshotHandler). The arguments of begin and end are the IDs of the senders.
func TestConcurrentSnapshotsAreLimited(t *testing.T) {
	h := newSnapshotHandler(nil)
	for _, from := range []string{"1", "2", "3", "4"} {
		require.True(t, h.begin(from))
	}
	require.False(t, h.begin("5"), "invariant 2: at most maxReceiving")
	h.end("2")
	require.False(t, h.begin("1"), "invariant 2: at most one from each sender")
	require.True(t, h.begin("5"))
}

// If the receiver's response never ends, the sender gives up after a timeout.
func TestASlowResponseToASnapshotTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a := start(t, n, 0xa)
		defer a.stop()
		l, err := n.Host("loris").Listen("loris:1")
		require.NoError(t, err)
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != RaftSnapshotPrefix {
				http.NotFound(w, r)
				return
			}
			_, _ = io.Copy(io.Discard, r.Body)
			for r.Context().Err() == nil {
				_, _ = io.WriteString(w, "x")
				_ = http.NewResponseController(w).Flush()
				select {
				case <-time.After(time.Second):
				case <-r.Context().Done():
				}
			}
		})}
		go func() { _ = server.Serve(l) }()
		defer server.Close()
		a.tr.AddPeer(0xb, []string{"http://loris:1"})
		m := NewSnapshotMessage(pb.Message{Type: pb.MsgSnap, To: 0xb}, database("123", nil), 3)
		began := time.Now()
		a.tr.SendSnapshot(m)
		<-m.Done()
		require.Error(t, m.Err())
		require.LessOrEqual(t, time.Since(began), 2*snapshotBodyTimeout, "reading the response must time out")
	})
}
