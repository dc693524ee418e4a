package etcdserver

import (
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/statemachine"
)

// manualServer is a member whose goroutines do not run. The test itself writes entries to the log and applies them,
// one step at a time. It therefore never has to wait, and can simulate a crash between any two steps.
type manualServer struct {
	*EtcdServer
	t    testing.TB
	last uint64 // index of the last entry in the log
}

// quietConfig returns a configuration whose database commits only when it is told to.
func quietConfig(t testing.TB) ServerConfig {
	cfg := config(t.TempDir())
	cfg.UnsafeNoFsync = true
	cfg.BackendBatchInterval = time.Hour
	return cfg
}

func newManualServer(t testing.TB, cfg ServerConfig) *manualServer {
	t.Helper()
	s, err := NewServer(cfg)
	require.NoError(t, err)
	t.Cleanup(s.Stop)
	s.r.Node.Stop()
	s.r.Node = &idleNode{Node: s.r.Node, member: s}
	return &manualServer{EtcdServer: s, t: t, last: s.AppliedIndex()}
}

// idleNode replaces the Raft node of a manualServer, so that no goroutine uses the log concurrently with
// the test. It reports the member's applied index as its own, as if Advance were always called immediately.
type idleNode struct {
	raft.Node // the original node, which has been stopped
	member    *EtcdServer
	voters    []uint64
	snapshots map[uint64]raft.SnapshotStatus // the last reported status, keyed by recipient
	progress  map[uint64]tracker.Progress    // what Status reports, as on a leader
	commit    uint64
}

// ReportSnapshot needs no lock, because the tests wait for the goroutine that calls it.
func (n *idleNode) ReportSnapshot(to uint64, status raft.SnapshotStatus) {
	n.snapshots = map[uint64]raft.SnapshotStatus{to: status}
}

func (n *idleNode) ApplyConfChange(cc raftpb.ConfChangeI) *raftpb.ConfState {
	if change, _ := cc.AsV1(); change.NodeID != raft.None {
		n.voters = append(n.voters, change.NodeID)
	}
	return &raftpb.ConfState{Voters: slices.Clone(n.voters)}
}

func (n *idleNode) Status() (status raft.Status) {
	status.Applied, status.Commit, status.Progress = n.member.AppliedIndex(), n.commit, n.progress
	return status
}

const manualTerm = 2

// save assigns indexes to entries and writes them to the log as committed.
func (m *manualServer) save(entries ...raftpb.Entry) []raftpb.Entry {
	m.t.Helper()
	for i := range entries {
		m.last++
		entries[i].Index, entries[i].Term = m.last, manualTerm
	}
	require.NoError(m.t, m.r.log.Save(raftpb.HardState{Term: manualTerm, Commit: m.last}, entries))
	require.NoError(m.t, m.r.raftStorage.Append(entries))
	return entries
}

// apply applies entries, as one batch of the apply loop.
func (m *manualServer) apply(entries ...raftpb.Entry) {
	m.t.Helper()
	require.NoError(m.t, m.EtcdServer.apply(entries))
	m.triggerSnapshot()
}

// commit saves and applies entries, and lets a snapshot finish.
func (m *manualServer) commit(entries ...raftpb.Entry) {
	m.t.Helper()
	m.apply(m.save(entries...)...)
	m.wg.Wait()
}

// join returns the first entry of every log, which makes the member a voter.
func (m *manualServer) join() raftpb.Entry {
	m.t.Helper()
	planned, err := membership.NewClusterFromURLsMap(m.lg, m.Cfg.InitialClusterToken, m.Cfg.InitialPeerURLsMap)
	require.NoError(m.t, err)
	return confChange(m.t, membership.AddConfChange(planned.MemberByName(m.Cfg.Name)))
}

// beforeApply calls do with each v3 request, right before its entry is applied.
func beforeApply(s *EtcdServer, do func(*pb.InternalRaftRequest)) {
	if s.started.Load() {
		panic("beforeApply must be called before Start, because the apply loop reads the hook without a lock")
	}
	execute := s.execute
	s.execute = func(e *raftpb.Entry) (statemachine.Outcome, error) {
		if e.Type == raftpb.EntryNormal && len(e.Data) > 0 {
			if r, _, err := pb.DecodeRaftEntry(e.Data); err == nil && r != nil {
				do(r)
			}
		}
		return execute(e)
	}
}

func confChange(t testing.TB, cc raftpb.ConfChange) raftpb.Entry {
	t.Helper()
	data, err := cc.Marshal()
	require.NoError(t, err)
	return raftpb.Entry{Type: raftpb.EntryConfChange, Data: data}
}

func entryV3(t testing.TB, r *pb.InternalRaftRequest) raftpb.Entry {
	t.Helper()
	data, err := r.MarshalVTStrict()
	require.NoError(t, err)
	return raftpb.Entry{Data: data}
}

// entryPut returns an entry for a put with the given request ID. The ID is 0 if no caller is waiting.
func entryPut(t testing.TB, id uint64, key, value string) raftpb.Entry {
	return entryV3(t, &pb.InternalRaftRequest{
		Header: &pb.RequestHeader{ID: id},
		Put:    &pb.PutRequest{Key: []byte(key), Value: []byte(value)},
	})
}

func entryV2(t testing.TB, r pb.Request) raftpb.Entry {
	t.Helper()
	data, err := r.Marshal()
	require.NoError(t, err)
	return raftpb.Entry{Data: data}
}

// publish returns the entry in which the member publishes its name and client URLs.
func (m *manualServer) publish() raftpb.Entry {
	m.t.Helper()
	attributes, err := json.Marshal(m.attributes)
	require.NoError(m.t, err)
	return entryV2(m.t, pb.Request{
		Method: "PUT", Path: membership.MemberAttributesStorePath(m.id), Val: string(attributes),
	})
}

// puts returns n entries that each put the key k.
func puts(t testing.TB, n int) (entries []raftpb.Entry) {
	for range n {
		entries = append(entries, entryPut(t, 0, "k", "v"))
	}
	return entries
}

// valueOf returns the value of key in the member's own store, using a serializable read.
func valueOf(t testing.TB, s *EtcdServer, key string) string {
	t.Helper()
	resp, err := decoded(s.Range(t.Context(), &pb.RangeRequest{Key: []byte(key), Serializable: true}))
	require.NoError(t, err)
	if len(resp.Kvs) == 0 {
		return "<none>"
	}
	return string(resp.Kvs[0].Value)
}

// crashImage copies the files as a crash at this moment would leave them. The
// zeros after the end of the log are left out, because copying them is slow.
func crashImage(t testing.TB, cfg ServerConfig) ServerConfig {
	t.Helper()
	image := cfg
	image.DataDir = t.TempDir()
	end := endOfRecords(t, cfg.WALDir())
	last := tail(t, cfg.WALDir())
	require.NoError(t, filepath.WalkDir(cfg.DataDir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || strings.HasSuffix(path, ".tmp") {
			return err
		}
		to := filepath.Join(image.DataDir, strings.TrimPrefix(path, cfg.DataDir))
		if d.IsDir() {
			return os.MkdirAll(to, 0o700)
		}
		from, err := os.Open(path)
		if err != nil {
			return err
		}
		defer from.Close()
		var r io.Reader = from
		if path == last {
			r = io.LimitReader(from, end)
		}
		data, err := io.ReadAll(r)
		if err != nil {
			return err
		}
		return os.WriteFile(to, data, 0o600)
	}))
	return image
}

// handleNow does the work of both the Raft loop and the save loop for one Ready, in the calling goroutine.
func (r *raftNode) handleNow(rd raft.Ready, h raftReadyHandler) error {
	return r.finish(rd, r.begin(rd, h), h)
}

// decoded converts the result of a range request to the generated message.
func decoded(resp *apply.RangeResponse, err error) (*pb.RangeResponse, error) {
	if err != nil {
		return nil, err
	}
	return resp.Proto()
}
