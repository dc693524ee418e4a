package demo

import (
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

// stubMember is a Transport with its server. It has no raft and no disk: it notes the calls to them.
type stubMember struct {
	*rafthttp.Transport
	w        *world
	server   *http.Server
	channel  string           // of the last message that was sent
	syncTime time.Duration    // how long it takes to sync a database
	process  func(pb.Message) // if set, it gets the messages instead
	reports  atomic.Int32     // calls of ReportUnreachable
	syncing  atomic.Bool
	down     bool
}

const noChannel = "no channel" // the transport does not know the receiver

func host(id ids.ID) string { return "member" + id.String() }
func addr(id ids.ID) string { return host(id) + ":2380" }
func url(id ids.ID) string  { return "http://" + addr(id) }

// start starts a member without peers. Requests pass through the filters before they reach its handler.
func (w *world) start(id ids.ID, filters ...filter) *stubMember {
	m := &stubMember{w: w}
	m.Transport = &rafthttp.Transport{
		ID: id, URLs: []string{url(id)}, ClusterID: clusterID, Raft: m, Snapshotter: m,
		Dial: w.net.Host(host(id)).DialContext, DialTimeout: 2 * time.Second,
		Logger: slog.New(slog.DiscardHandler), ErrorC: make(chan error, 1),
		Trace: func(_ ids.ID, _ *pb.Message, channel string) { m.channel = channel },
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

// send sends a message, and prints its channel and what follows from it.
func (m *stubMember) send(to ids.ID, msg pb.Message) {
	channel := m.sendQuietly(to, msg)
	m.showSent(to, describe(msg), channel)
	m.w.settle()
}

func (m *stubMember) showSent(to ids.ID, what, channel string) {
	m.w.Show("%s → %s  %s  [%s]", m.ID, to, what, channel)
}

func (m *stubMember) sendQuietly(to ids.ID, msg pb.Message) (channel string) {
	m.channel = noChannel
	f := m.w.departs(addressed(m.ID, to, msg))
	reportsBefore := m.reports.Load()

	m.Send([]pb.Message{f.Message})
	synctest.Wait()
	f.channel = m.channel
	f.reported = m.reports.Load() > reportsBefore
	return m.channel
}

// flood sends one entry after the other, from index first on, as long as the channel accepts them.
func (m *stubMember) flood(to ids.ID, first uint64, channel string) {
	index := first
	for m.sendQuietly(to, appendOf(index)) == channel {
		index++
	}
	m.showSent(to, fmt.Sprintf("%d × MsgApp", index-first), channel)
	m.showSent(to, describe(appendOf(index)), m.channel)
	m.w.settle()
}

// Process notes a message. A proposal then waits, as it does in a raft node without a leader.
func (m *stubMember) Process(ctx context.Context, msg pb.Message) error {
	m.w.arrives(msg)
	if m.process != nil {
		m.process(msg)
		return nil
	}
	if ctx.Err() == nil {
		m.w.note("%s: Process(%s)", m.ID, describe(msg))
	}
	if msg.Type == pb.MsgProp {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (m *stubMember) IsIDRemoved(id uint64) bool { return ids.ID(id) == removedID }

func (m *stubMember) ReportUnreachable(id uint64) {
	m.reports.Add(1)
	m.w.note("%s: ReportUnreachable(%d)", m.ID, id)
}

func (m *stubMember) ReportSnapshot(id uint64, status raft.SnapshotStatus) {
	name := "SnapshotFinish"
	if status == raft.SnapshotFailure {
		name = "SnapshotFailure"
	}
	m.w.note("%s: ReportSnapshot(%d, %s)", m.ID, id, name)
}

// SaveDBFrom notes a database that was read without an error.
func (m *stubMember) SaveDBFrom(r io.Reader, index uint64) (int64, error) {
	n, err := io.Copy(io.Discard, r)
	if err == nil {
		m.syncing.Store(true)
		time.Sleep(m.syncTime)
		m.syncing.Store(false)
		m.w.note("%s: SaveDBFrom(index %d) saved %d bytes", m.ID, index, n)
	}
	return n, err
}
