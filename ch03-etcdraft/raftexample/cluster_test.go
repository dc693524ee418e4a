package raftexample

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// cluster is a set of members that run without goroutines, on a network that the test controls. Nothing
// happens unless the test does it, so a seed always gives the same run.
type cluster struct {
	t       testing.TB
	rng     *rand.Rand
	members map[uint64]*member
	network []pb.Message // sent, neither delivered nor lost
	cut     map[[2]uint64]bool
	lastID  uint64
	config  Config // what all members share
	onCrash func(id uint64)
}

// member is one process; its disk outlives it.
type member struct {
	*raftNode
	c       *cluster
	id      uint64
	disk    *MemoryLog
	running bool
	paused  bool
}

// newCluster starts a member for each of the IDs. For example, newCluster(t, 1, 1, 2, 3) starts three members
// and uses the seed 1.
func newCluster(t testing.TB, seed uint64, ids ...uint64) *cluster {
	c := &cluster{
		t: t, rng: rand.New(rand.NewPCG(seed, 33)), members: map[uint64]*member{}, cut: map[[2]uint64]bool{},
		config: Config{Peers: map[uint64]string{}, SnapCount: 1 << 40, RequestTimeout: 1 << 40},
	}
	for _, id := range ids {
		c.config.Peers[id] = fmt.Sprintf("member-%d", id)
	}
	for _, id := range ids {
		c.add(id)
	}
	return c
}

// withSmallLimits sets random small limits, so that snapshots and timeouts are frequent.
func (c *cluster) withSmallLimits() *cluster {
	c.config.SnapCount, c.config.CatchUpEntries = 4+c.rng.Uint64N(12), c.rng.Uint64N(4)
	c.config.Tick, c.config.RequestTimeout = 1, 60
	for _, m := range c.members {
		m.crash()
		m.disk = NewMemoryLog()
	}
	c.network = nil
	for _, id := range c.ids() {
		require.NoError(c.t, c.members[id].start())
	}
	return c
}

func (c *cluster) add(id uint64) *member {
	m := &member{c: c, id: id, disk: NewMemoryLog()}
	c.members[id] = m
	require.NoError(c.t, m.start())
	return m
}

func (m *member) start() error {
	config := m.c.config
	config.ID, config.Log, config.Transport = m.id, m.disk, memoryTransport{m.c, m.id}
	config.Logger, config.raftLog = slog.New(slog.DiscardHandler), raft.DiscardLogger()
	config.randIntn = m.c.rng.IntN
	config.newID = func() uint64 { m.c.lastID++; return m.c.lastID }
	config, err := config.withDefaults()
	require.NoError(m.c.t, err)
	m.raftNode, err = newRaftNode(config)
	m.running, m.paused = err == nil, false
	if err != nil {
		return err
	}
	return m.settle()
}

// crash kills the process. Clients that are waiting get no response.
func (m *member) crash() {
	m.running = false
	if m.c.onCrash != nil {
		m.c.onCrash(m.id)
	}
}

// crashAtWrite arranges for the process to crash during a Ready, after n more writes have reached the
// disk.
func (m *member) crashAtWrite(n int) { m.log = &crashingLog{MemoryLog: m.disk, left: n} }

// do gives an input to a running member, and handles everything that follows from it.
func (m *member) do(input func()) {
	if !m.running {
		return
	}
	input()
	if err := m.settle(); errors.Is(err, errCrashed) {
		m.crash()
	} else {
		require.NoError(m.c.t, err)
	}
}

// crashingLog is the log of a process that crashes after a given number of writes. A snapshot, the
// entries of a Ready and a HardState each count as one write.
type crashingLog struct {
	*MemoryLog
	left int
}

var errCrashed = errors.New("the process has ended")

func (l *crashingLog) write(write func() error) error {
	l.left--
	if l.left < 0 {
		return errCrashed
	}
	return write()
}

func (l *crashingLog) SaveSnapshot(s pb.Snapshot) error {
	return l.write(func() error { return l.MemoryLog.SaveSnapshot(s) })
}

func (l *crashingLog) Save(st pb.HardState, entries []pb.Entry) error {
	if len(entries) > 0 {
		if err := l.write(func() error { return l.MemoryLog.Save(pb.HardState{}, entries) }); err != nil {
			return err
		}
	}
	if raft.IsEmptyHardState(st) {
		return nil
	}
	return l.write(func() error { return l.MemoryLog.Save(st, nil) })
}

func (m *member) tickTimes(ticks int) {
	for range ticks {
		m.do(m.tick)
	}
}

// elect makes m the leader, and delivers its messages to the others.
func (m *member) elect() {
	for tries := 0; m.node.BasicStatus().RaftState != raft.StateLeader; tries++ {
		require.Less(m.c.t, tries, 10, "member %d cannot win an election", m.id)
		for _, other := range m.c.members { // pretend that they have not heard from a leader for a long time
			if other != m {
				for range electionTicks {
					other.node.TickQuiesced()
				}
			}
		}
		m.do(func() { m.node.Campaign() })
		m.c.deliverAll()
	}
}

// ids returns the members' IDs in sorted order, so that a run does not depend on map iteration order.
func (c *cluster) ids() []uint64 {
	var ids []uint64
	for id := range c.members {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

func (c *cluster) isolate(id uint64) {
	for other := range c.members {
		c.cut[[2]uint64{id, other}], c.cut[[2]uint64{other, id}] = true, true
	}
}

func (c *cluster) heal() { clear(c.cut) }

// deliver delivers message i to its member.
func (c *cluster) deliver(i int) {
	m := c.network[i]
	c.network = slices.Delete(c.network, i, i+1)
	to := c.members[m.To]
	arrived := to != nil && to.running && !to.paused && !c.cut[[2]uint64{m.From, m.To}]
	if arrived {
		to.do(func() { _ = to.process(m) })
	}
	c.reportDelivery(m, arrived)
}

func (c *cluster) lose(i int) {
	m := c.network[i]
	c.network = slices.Delete(c.network, i, i+1)
	c.reportDelivery(m, false)
}

// reportDelivery reports the outcome to the sender, as a Transport does.
func (c *cluster) reportDelivery(m pb.Message, arrived bool) {
	from := c.members[m.From]
	if from == nil {
		return
	}
	if !arrived {
		from.do(func() { from.node.ReportUnreachable(m.To) })
	}
	if m.Type == pb.MsgSnap {
		status := raft.SnapshotFinish
		if !arrived {
			status = raft.SnapshotFailure
		}
		from.do(func() { from.node.ReportSnapshot(m.To, status) })
	}
}

// deliverAll delivers all messages, in order.
func (c *cluster) deliverAll() {
	for moves := 0; len(c.network) > 0; moves++ {
		require.Less(c.t, moves, 10_000, "the members do not stop sending messages")
		c.deliver(0)
	}
}

// take removes the matching messages from the network; the test may deliver them later.
func (c *cluster) take(match func(pb.Message) bool) (taken []pb.Message) {
	c.network = slices.DeleteFunc(c.network, func(m pb.Message) bool {
		if match(m) {
			taken = append(taken, m)
			return true
		}
		return false
	})
	return taken
}

// memoryTransport is the Transport of one member.
type memoryTransport struct {
	c  *cluster
	id uint64
}

func (w memoryTransport) Start(Raft)                 {}
func (w memoryTransport) SetPeers(map[uint64]string) {}
func (w memoryTransport) Stop()                      {}
func (w memoryTransport) Send(messages []pb.Message) { w.c.network = append(w.c.network, messages...) }

// reply holds the response to a request once it has arrived.
type reply struct {
	Result
	err  error
	done bool
}

func (r *reply) set(result Result, err error) { r.Result, r.err, r.done = result, err, true }

func (m *member) put(key, val string) *reply {
	var r reply
	m.do(func() { m.propose(kv{Key: []byte(key), Val: []byte(val)}, r.set) })
	return &r
}

func (m *member) swap(key, old, val string) *reply {
	var r reply
	m.do(func() { m.propose(kv{Key: []byte(key), Val: []byte(val), If: true, Old: []byte(old)}, r.set) })
	return &r
}

func (m *member) getKey(key string) *reply {
	var r reply
	m.do(func() { m.read(key, r.set) })
	return &r
}

func (m *member) change(kind pb.ConfChangeType, id uint64) *reply {
	var r reply
	cc := pb.ConfChange{Type: kind, NodeID: id, Context: []byte(fmt.Sprintf("member-%d", id))}
	m.do(func() { m.proposeConfChange(cc, r.set) })
	return &r
}

// requireValue checks that the reply has arrived and has the given value.
func (r *reply) requireValue(t testing.TB, value, why string) {
	t.Helper()
	require.True(t, r.done, "no answer: %s", why)
	require.NoError(t, r.err, why)
	require.Equal(t, value, r.Value, why)
}

// requireNone checks that the reply has not arrived yet.
func (r *reply) requireNone(t testing.TB, why string) {
	t.Helper()
	require.False(t, r.done, "there is an answer (%q, %v) already: %s", r.Value, r.err, why)
}
