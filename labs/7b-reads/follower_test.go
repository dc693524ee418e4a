package reads

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/labs/internal/explain"
)

var (
	expect = explain.Expect

	// errWaiting is the result of a read that has not returned.
	errWaiting = errors.New("waiting")
)

// retryInterval is how long a server waits for a response before it repeats a ReadIndex request.
const retryInterval = 500 * time.Millisecond

// A follower is a real server. The test plays the two other members, which alternate as the leader. Each
// action of the test returns only when all of the server's goroutines are blocked.
type follower struct {
	*explain.Story
	cluster  *servertest.Cluster
	server   *etcdserver.EtcdServer
	others   []ids.ID
	term     uint64 // the current leader's term
	lastTerm uint64 // the term of the last entry in the follower's log
	reads    []*read
	requests int // how many ReadIndex requests were sent

	mu   sync.Mutex
	hops map[hop.Step][]hop.IDs

	// If slow is set, the read loop takes a millisecond to send each request.
	slow atomic.Bool
}

// follow calls play with a follower that knows its leader and has applied index 3.
func follow(t *testing.T, play func(f *follower)) {
	synctest.Test(t, func(t *testing.T) {
		f := &follower{
			Story:    explain.Begin(t),
			cluster:  servertest.New(),
			term:     2,
			lastTerm: 1,
			hops:     map[hop.Step][]hop.IDs{},
		}

		// Only the database needs a real directory. The log is on a simulated disk.
		dir := t.TempDir()
		err := os.MkdirAll(filepath.Join(dir, "member", "snap"), 0o700)
		require.NoError(t, err)

		cfg := f.cluster.Config(dir, "a", "a", "b", "c")
		cfg.Hop = f.record
		cfg.ElectionTicks = 9 // a round then times out between two retries, and not at the same time as one
		cfg.LogFS = simdisk.New(1)
		cfg.BackendMmapSize = 1 << 20
		cfg.UnsafeRejoinEmpty = true // the server cannot ask the other members whether it has run before
		f.server, err = f.cluster.Start(cfg)
		require.NoError(t, err)
		defer f.stop()
		synctest.Wait()

		for _, m := range f.server.Cluster().Members() {
			if m.ID != f.server.ID() {
				f.others = append(f.others, m.ID)
			}
		}
		f.receive(raftpb.Message{Type: raftpb.MsgHeartbeat})
		play(f)
	})
}

// A read is a call to LinearizableReadNotify.
type read struct {
	number  int
	cancel  context.CancelFunc
	err     error
	applied uint64 // the server's applied index when the call returned
}

// read starts a read, without waiting for its result.
func (f *follower) read() *read { return f.readWith(f.T.Context()) }

// readWith is like read, but derives the read's context from ctx.
func (f *follower) readWith(ctx context.Context) *read {
	r := &read{number: len(f.reads) + 1, err: errWaiting}
	f.reads = append(f.reads, r)
	f.Tell(lang.Text{
		EN: "read %d begins; the applied index is %d",
		ZH: "讀請求%d到達，此時成員已套用到索引%d",
	}, r.number, f.server.AppliedIndex())

	ctx, cancel := context.WithCancel(ctx)
	r.cancel = cancel
	go func() {
		err := f.server.LinearizableReadNotify(ctx)
		f.mu.Lock()
		defer f.mu.Unlock()
		r.err, r.applied = err, f.server.AppliedIndex()
	}()
	f.settle()
	return r
}

func (f *follower) cancel(r *read) {
	f.Tell(lang.Text{EN: "read %d is canceled", ZH: "讀請求%d被取消"}, r.number)
	r.cancel()
	f.settle()
}

// answer responds to a ReadIndex request with the given index. Requests are numbered from 1.
func (f *follower) answer(request int, index uint64) {
	label := explain.Sprintf(lang.Text{EN: "request %d was sent", ZH: "是否已發出ReadIndex請求%d"}, request)
	expect(f, ruleShare, label, true, 1 <= request && request <= f.requests)
	f.Tell(lang.Text{
		EN: "the leader answers request %d with index %d",
		ZH: "Leader回應ReadIndex請求%d，給出的索引是%d",
	}, request, index)
	id := binary.BigEndian.AppendUint64(nil, f.recorded(hop.Asked)[request-1].Request)
	f.respond(id, index)
}

// respond delivers a ReadIndex response whose RequestCtx is id.
func (f *follower) respond(id []byte, index uint64) {
	f.receive(raftpb.Message{Type: raftpb.MsgReadIndexResp, Index: index, Entries: []raftpb.Entry{{Data: id}}})
}

// applyUpTo sends the follower committed entries, one at a time, until it has applied index.
func (f *follower) applyUpTo(index uint64) {
	f.Tell(lang.Text{
		EN: "the entries up to index %d are applied one by one",
		ZH: "成員逐個套用條目，直到索引%d",
	}, index)
	for last := f.server.AppliedIndex(); last < index; last++ {
		f.receive(raftpb.Message{
			Type: raftpb.MsgApp, Index: last, LogTerm: f.lastTerm, Commit: last + 1,
			Entries: []raftpb.Entry{{Term: f.term, Index: last + 1}},
		})
		f.lastTerm = f.term
	}
}

// changeLeader makes the other member the leader, in a new term.
func (f *follower) changeLeader() {
	f.Tell(lang.Text{EN: "another member becomes the leader", ZH: "另一個成員成為Leader"})
	f.term++
	f.receive(raftpb.Message{Type: raftpb.MsgHeartbeat})
}

// pass advances the virtual time. Heartbeats keep the follower from campaigning.
func (f *follower) pass(d time.Duration) {
	f.Tell(lang.Text{EN: "time passes: %v", ZH: "時間過去了%v"}, d)
	for ; d > 0; d -= retryInterval {
		time.Sleep(min(d, retryInterval))
		f.receive(raftpb.Message{Type: raftpb.MsgHeartbeat})
	}
}

// stop stops the server, and fails the test if that takes more than a minute.
func (f *follower) stop() {
	go f.cluster.Close()
	select {
	case <-f.server.StopNotify():
		synctest.Wait()
	case <-time.After(time.Minute):
		expect(f, ruleStop, lang.Text{EN: "Stop has returned", ZH: "Stop是否已返回"}, true, false)
	}
}

// expect checks that each of the reads has the result want, which is nil, an error, or errWaiting.
func (f *follower) expect(rule string, want error, reads ...*read) {
	f.T.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range reads {
		label := explain.Sprintf(lang.Text{EN: "result of read %d", ZH: "讀請求%d的結果"}, r.number)
		expect(f, rule, label, want, r.err)
	}
}

// receive delivers a message from the current leader to the follower.
func (f *follower) receive(m raftpb.Message) {
	leader := f.others[f.term%2]
	m.From, m.To, m.Term = uint64(leader), uint64(f.server.ID()), f.term
	body, err := m.Marshal()
	require.NoError(f.T, err)

	post := httptest.NewRequest(http.MethodPost, "/raft", bytes.NewReader(body))
	post.Header.Set("X-Etcd-Cluster-ID", f.server.ClusterID().String())
	post.Header.Set("X-Server-From", leader.String())
	post.Header.Set("X-Server-Version", "3.4.0")

	reply := httptest.NewRecorder()
	f.server.RaftHandler().ServeHTTP(reply, post)
	require.Equal(f.T, http.StatusNoContent, reply.Code, reply.Body)
	f.settle()
}

// settle waits until all goroutines are blocked, and then counts any new ReadIndex requests.
func (f *follower) settle() {
	synctest.Wait()
	for range f.recorded(hop.Asked)[f.requests:] {
		f.requests++
		f.Tell(lang.Text{
			EN: "  the follower sends ReadIndex request %d",
			ZH: "  Follower發出ReadIndex請求%d",
		}, f.requests)
	}
}

// record is the hook that the server calls at each step of a request.
func (f *follower) record(step hop.Step, of hop.IDs) {
	f.mu.Lock()
	f.hops[step] = append(f.hops[step], of)
	f.mu.Unlock()

	if step == hop.Asked && f.slow.Load() {
		time.Sleep(time.Millisecond)
	}
}

// recorded returns the IDs that the server has reported for a step so far.
func (f *follower) recorded(step hop.Step) []hop.IDs {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.hops[step])
}
