package demo

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync/atomic"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

const (
	clusterID ids.ID = 0xc4
	removedID ids.ID = 9 // a former member of the cluster
)

// A stubMember is a member that has a real Transport and HTTP server, but no raft node or disk. The stubMember
// records the calls that the Transport would have made to the raft node and the disk.
type stubMember struct {
	*rafthttp.Transport
	w        *world
	server   *http.Server
	channel  string           // the channel that the last outgoing message took
	syncTime time.Duration    // how long it takes to sync a received database
	process  func(pb.Message) // if set, replaces the default handling of incoming messages
	reports  atomic.Int32     // the number of calls to ReportUnreachable
	database bytes.Buffer     // the latest database received
	syncing  atomic.Bool
	down     bool
}

// noChannel is printed in place of a channel name when the Transport does not know a message's recipient.
const noChannel = "no channel"

func host(id ids.ID) string { return "member" + id.String() }
func addr(id ids.ID) string { return host(id) + ":2380" }
func url(id ids.ID) string  { return "http://" + addr(id) }

// start starts a member that has no peers yet. Incoming requests pass through the filters.
func (w *world) start(id ids.ID, filters ...filter) *stubMember {
	m := &stubMember{w: w}
	m.Transport = &rafthttp.Transport{
		ID:          id,
		URLs:        []string{url(id)},
		ClusterID:   clusterID,
		Raft:        m,
		Snapshotter: m,
		Dial:        w.net.Host(host(id)).DialContext,
		DialTimeout: 2 * time.Second,
		Logger:      slog.New(slog.DiscardHandler),
		ErrorC:      make(chan error, 1),
		Trace:       func(_ ids.ID, _ *pb.Message, channel string) { m.channel = channel },
	}
	must(m.Start())

	m.server = rafthttp.Server(m.Logger, filtered(m.Handler(), filters))
	l, err := w.net.Host(host(id)).Listen(addr(id))
	must(err)
	go func() { _ = m.server.Serve(rafthttp.Listener(l)) }()
	w.members = append(w.members, m)
	return m
}

func (m *stubMember) stop() {
	_ = m.server.Close()
	m.Stop()
	m.down = true
	synctest.Wait()
}

func (m *stubMember) addPeer(other *stubMember) {
	m.AddPeer(other.ID, other.URLs)
	m.w.settle()
}

// send sends a message. It prints which channel (such as a stream or the pipeline) carried the message, followed
// by the events that the message caused.
func (m *stubMember) send(to ids.ID, msg pb.Message) {
	channel := m.sendQuietly(to, msg)
	m.showSent(to, describe(msg), channel)
	m.w.settle()
}

func (m *stubMember) showSent(to ids.ID, what, channel string) {
	m.w.Show("S%s → S%s  %s  [%s]", m.ID, to, what, channel)
}

// sendQuietly sends a message without printing anything, and returns the name of the channel (such as a stream or
// the pipeline) that carried it.
func (m *stubMember) sendQuietly(to ids.ID, msg pb.Message) (channel string) {
	m.channel = noChannel
	f := m.w.trackMessage(addressed(m.ID, to, msg))
	reportsBefore := m.reports.Load()

	m.Send([]pb.Message{f.Message})
	synctest.Wait()

	f.channel = m.channel
	f.reported = m.reports.Load() > reportsBefore
	return m.channel
}

// flood sends MsgApps with consecutive indexes, starting at first, until the named channel (such as a stream or the
// pipeline) stops accepting them.
func (m *stubMember) flood(to ids.ID, first uint64, channel string) {
	index := first
	for m.sendQuietly(to, appendOf(index)) == channel {
		index++
	}
	m.showSent(to, fmt.Sprintf("%d × MsgApp", index-first), channel)
	m.showSent(to, describe(appendOf(index)), m.channel)
	m.w.settle()
}

// Process records an incoming message. If the message is a proposal, Process then blocks until ctx is done, as a
// raft node without a leader would.
func (m *stubMember) Process(ctx context.Context, msg pb.Message) error {
	m.w.arrives(msg)
	if m.process != nil {
		m.process(msg)
		return nil
	}
	if ctx.Err() == nil {
		m.w.note("S%s: Process(%s)", m.ID, describe(msg))
	}
	if msg.Type == pb.MsgProp {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (m *stubMember) IsIDRemoved(id uint64) bool { return ids.ID(id) == removedID }

func (m *stubMember) ReportUnreachable(id uint64) {
	m.reports.Add(1)
	m.w.note("S%s: ReportUnreachable(S%d)", m.ID, id)
}

func (m *stubMember) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	name := "SnapshotFinish"
	if status == raft.SnapshotFailure {
		name = "SnapshotFailure"
	}
	m.w.note("S%s: ReportSnapshot(S%d, %s)", m.ID, id, name)
}

// SaveDBFrom pretends to save a database. It reads the data into memory, sleeps for m.syncTime to simulate an
// fsync, and adds the call to the demo's output.
func (m *stubMember) SaveDBFrom(r io.Reader, index uint64) (int64, error) {
	m.database.Reset()
	n, err := m.database.ReadFrom(r)
	if err == nil {
		m.syncing.Store(true)
		time.Sleep(m.syncTime)
		m.syncing.Store(false)
		m.w.note("S%s: SaveDBFrom(index %d) saved %d bytes", m.ID, index, n)
	}
	return n, err
}
