package judge

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/final/node"
)

// Limits that no honest node comes near. They protect the judge.
const (
	mostEvents    = 60_000   // of a run
	mostBytes     = 64 << 20 // that its nodes write, logs included
	diskBytes     = 16 << 20
	highestNumber = 100_000 // term, index or revision
	startCost     = 300     // events that take as long as starting a process
)

var turnLimits = node.Limits{Time: 10 * time.Second, Bytes: 2 << 20, Effects: 1000}

// member is one node. It implements sim.Node, as far as an opaque engine needs it.
type member struct {
	sim.Node
	run  *run
	id   int
	host sim.Server

	process *node.Process // nil while it is down
	dir     string        // has the folder in which the process runs, and its log
	log     *os.File
	logged  int64 // bytes
	readies []sim.Ready

	disk  *simdisk.Disk
	files *node.Files
	stall func() bool // if it is set and true, a sync never ends
	usage usage

	status node.Status  // the last one; it stays when the node crashes
	shown  node.Status  // to the simulator: with the entries that a snapshot has replaced since the last tick
	heard  map[int]bool // peers whose messages have arrived in its term
}

// usage counts what a node has asked of its disk.
type usage struct{ operations, syncs, bytes int }

func newMember(r *run, host sim.Server) *member {
	m := &member{run: r, id: int(host.ID()), host: host, disk: simdisk.New(r.plan.Seed + host.ID())}
	m.disk.SetCapacity(diskBytes)
	return m
}

func (m *member) leads() bool { return m.process != nil && m.status.Role == "leader" }
func (m *member) last() int   { return m.status.Snapshot + len(m.status.Terms) }

func (m *member) start(cfg sim.Config) {
	r := m.run
	m.files, m.heard = &node.Files{FS: m.disk, Dir: "/node", MostBytes: diskBytes}, map[int]bool{}
	m.status, m.shown = node.Status{}, node.Status{}
	files, err := m.files.Load()
	if r.isOver() {
		return
	}
	if r.err = cmp.Or(err, m.launch()); r.err != nil {
		return
	}
	start := &node.Start{
		Protocol: node.Version, ID: m.id, Peers: []int{}, Seed: int64(cfg.Rand.Int32()), Files: files,
		ElectionTicks: cfg.ElectionTicks, HeartbeatTicks: cfg.HeartbeatTicks, TicksPerSecond: ticksPerSecond,
		MaxEntries: r.maxEntries, SnapshotEntries: cmp.Or(int(r.plan.Rates.CompactEvery), noSnapshots),
	}
	for _, id := range cfg.Servers {
		if id != cfg.ID {
			start.Peers = append(start.Peers, int(id))
		}
	}
	r.cost += startCost
	if m.turn(node.Event{Start: start}); r.Stage > 1 && m.status.Role == "" {
		r.fail(protocol, m.id, noStatus)
	}
}

// launch starts the process. Its log is a file: unlike with a pipe, it is then known what it has logged at which event.
func (m *member) launch() (err error) {
	if m.dir, err = os.MkdirTemp("", "node-"); err != nil {
		return err
	}
	m.log, err = os.OpenFile(filepath.Join(m.dir, "log"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if m.logged, err = 0, cmp.Or(err, os.Mkdir(filepath.Join(m.dir, "empty"), 0o700)); err != nil {
		return err
	}
	cmd, err := m.run.Launch(filepath.Join(m.dir, "empty"))
	if err != nil {
		return err
	}
	cmd.Stderr = m.log
	if m.process, err = node.Launch(cmd, turnLimits); err == nil {
		go limitLog(m.log, m.process)
	}
	return err
}

// limitLog kills a process that fills the disk with its log. It returns when the log is closed.
func limitLog(log *os.File, p *node.Process) {
	for info, err := log.Stat(); err == nil; info, err = log.Stat() {
		if info.Size() > mostBytes {
			p.Kill()
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func (m *member) stop() {
	if m.process != nil {
		m.process.Close()
		if left, _ := os.ReadDir(filepath.Join(m.dir, "empty")); len(left) > 0 {
			m.run.fail(protocol, m.id, realFile, left[0].Name())
		}
	}
	m.log.Close()
	os.RemoveAll(m.dir)
	m.process, m.dir, m.readies, m.stall = nil, "", nil, nil
}

// turn passes an event to the node, and does what it says.
func (m *member) turn(e node.Event) {
	r := m.run
	if r.err = cmp.Or(r.err, r.ctx.Err()); r.isOver() { // a node can cause many turns within one move
		return
	}
	before, began := m.process.Bytes, time.Now()
	effects, mistake := m.process.Turn(e)
	r.waited = time.Since(began)
	// A node may send in the order of a map. The network must not depend on that.
	slices.SortStableFunc(effects, func(a, b node.Effect) int { return receiver(a) - receiver(b) })
	r.story = append(r.story, turn{at: r.now(), node: m.id, event: e, effects: effects, log: m.readLog()})
	r.cost, r.bytes = r.cost+1, r.bytes+m.process.Bytes-before
	switch {
	case r.bytes > mostBytes:
		r.fail(bounds, m.id, tooManyBytes, mostBytes>>20)
	case mistake != nil:
		r.fail(protocol, m.id, mistake.What, mistake.Args...)
	case len(r.story) > mostEvents:
		r.fail(bounds, m.id, tooManyEvents, mostEvents)
	}
	for _, effect := range effects {
		if !r.isOver() {
			m.do(effect, e)
		}
	}
}

func receiver(e node.Effect) int {
	if e.Send == nil {
		return 0
	}
	return e.Send.To
}

// readLog returns the beginning and the end of what the node has logged since the last call.
func (m *member) readLog() []byte {
	const half = 2000
	size, _ := m.log.Seek(0, io.SeekEnd)
	read := func(from, to int64) []byte {
		text := make([]byte, max(0, to-from))
		n, _ := m.log.ReadAt(text, from)
		return text[:n]
	}
	from := m.logged
	m.logged, m.run.bytes = size, m.run.bytes+int(max(0, size-from))
	if size-from > 2*half {
		return slices.Concat(read(from, from+half), []byte("\n…\n"), read(size-half, size))
	}
	return read(from, size)
}

func (m *member) do(effect node.Effect, e node.Event) {
	switch op := effect.Disk; {
	case effect.Send != nil:
		message := sim.Message{From: uint64(m.id), To: uint64(effect.Send.To), Term: uint64(m.status.Term), Kind: "message", Body: body(effect.Send.Body)}
		if m.run.recorder != nil {
			message.Kind = kindOf(effect.Send.Body)
		}
		m.readies = append(m.readies, sim.Ready{Send: []sim.Message{message}})
	case effect.Respond != nil && !m.run.weigh(*effect.Respond):
		m.run.fail(protocol, m.id, wildRevision, compact(effect.Respond))
	case effect.Respond != nil:
		m.run.receive(m, *effect.Respond)
	case effect.Status != nil && m.run.Stage > 1:
		m.update(*effect.Status, e)
	case op != nil:
		m.usage.operations, m.usage.bytes = m.usage.operations+1, m.usage.bytes+len(op.Data)
		if op.Op == "sync" {
			m.usage.syncs++
			m.readies = append(m.readies, sim.Ready{Save: sim.Save{Sync: op.File}})
		}
		m.checkDisk(m.files.Add(*op))
	}
}

// weigh charges a response's memory, which can be far more than its text. It reports whether all its revisions are possible.
func (r *run) weigh(response node.Response) (possible bool) {
	r.bytes += 100 * (len(response.KVs) + len(response.Events) + len(response.Responses))
	possible = response.Revision >= 0 && response.Revision <= highestNumber
	for _, e := range response.Events {
		possible = possible && e.Mod > 0 && e.Mod <= highestNumber
	}
	for _, inner := range response.Responses {
		possible = r.weigh(inner) && possible
	}
	return possible
}

func (m *member) checkDisk(err error) {
	if m.run.bytes, m.files.Holes = m.run.bytes+int(m.files.Holes), 0; m.run.bytes > mostBytes {
		m.run.fail(bounds, m.id, tooManyBytes, mostBytes>>20)
	} else if err != nil {
		m.run.fail(protocol, m.id, diskFails, diskBytes>>20, err)
	}
}

// update takes a new status, and checks what the simulator cannot: it does not know the node's votes and disk.
func (m *member) update(s node.Status, e node.Event) {
	r, old := m.run, m.status
	if max(s.Term, s.Commit, s.Snapshot, len(s.Terms)) > highestNumber {
		r.fail(bounds, m.id, tooHigh, highestNumber)
		return
	}
	if s.Term != old.Term {
		if clear(m.heard); e.Message != nil {
			m.heard[e.Message.From] = true
		}
	}
	if s.Role == "leader" && 2*(len(m.heard)+1) <= r.plan.Nodes {
		r.fail(majority, m.id, notElected, s.Term, len(m.heard), r.plan.Nodes-1)
	}
	if grown := s.Snapshot + len(s.Terms) - max(m.last(), s.Snapshot); e.Message != nil && grown > r.maxEntries && s.Role == "follower" {
		r.fail(bounds, m.id, tooManyEntries, grown, r.maxEntries)
	}
	m.status = s
	// The simulator must see an entry committed BEFORE it is compacted, and a node may do both at one event.
	if replaced := s.Snapshot - m.shown.Snapshot; replaced >= 0 && termAt(m.shown, s.Snapshot) == s.SnapshotTerm {
		s.Snapshot, s.SnapshotTerm, s.Terms = m.shown.Snapshot, m.shown.SnapshotTerm, slices.Concat(m.shown.Terms[:replaced], s.Terms)
	}
	if m.shown = s; s.Commit > r.commit[0] && termAt(s, s.Commit) > 0 {
		r.commit = [2]int{s.Commit, termAt(s, s.Commit)}
	}
	var holders []*member
	for _, other := range r.members {
		if other.status.Snapshot >= r.commit[0] || termAt(other.status, r.commit[0]) == r.commit[1] {
			holders = append(holders, other)
		}
	}
	if r.commit[0] > 0 && 2*len(holders) <= r.plan.Nodes {
		r.fail(majority, m.id, notReplicated, r.commit[0], r.commit[1], names(holders), r.statuses())
	}
}

// termAt returns the term of an entry; -1 if the log does not have it.
func termAt(s node.Status, index int) int {
	switch at := index - s.Snapshot; {
	case at == 0:
		return s.SnapshotTerm
	case at < 0 || at > len(s.Terms):
		return -1
	default:
		return s.Terms[at-1]
	}
}

// body is that of a message.
type body json.RawMessage

func (b body) String() string { return string(b[:min(len(b), lineBytes)]) }

// kindOf returns the name of a message for the picture.
func kindOf(text []byte) string {
	var named struct{ Type string }
	_ = json.Unmarshal(text, &named) // it need not have one
	return cmp.Or(string(bytes.ToValidUTF8([]byte(named.Type[:min(len(named.Type), 30)]), nil)), "message")
}

func (m *member) Tick() {
	if m.shown = m.status; m != m.run.paused {
		m.turn(node.Event{Tick: true})
	}
}

func (m *member) Step(message sim.Message) {
	if m != m.run.paused {
		m.heard[int(message.From)] = true
		m.turn(node.Event{Message: &node.Message{From: int(message.From), Body: json.RawMessage(message.Body.(body))}})
	}
}

func (m *member) Ready() (rd sim.Ready, ok bool) {
	if ok = len(m.readies) > 0; ok {
		rd, m.readies = m.readies[0], m.readies[1:]
	}
	return rd, ok
}

func (m *member) Saved(rd sim.Ready) {
	if rd.Save.Sync != "" && !m.run.isOver() && (m.stall == nil || !m.stall()) {
		id, err := m.files.EndSync()
		m.checkDisk(err)
		m.turn(node.Event{Synced: &id})
	}
}

func (m *member) Applied(sim.Ready) {}

func (m *member) Status() sim.Status {
	s := m.shown
	last := s.Snapshot + len(s.Terms)
	return sim.Status{
		ID: uint64(m.id), Term: uint64(s.Term), Leader: uint64(s.Leader), Role: sim.Role(max(0, slices.Index(node.Roles, s.Role))), Commit: uint64(s.Commit),
		First: uint64(s.Snapshot + 1), Last: uint64(last), LastTerm: uint64(termAt(s, last)), BaseTerm: uint64(s.SnapshotTerm),
	}
}

func (m *member) EntryAt(index uint64) (sim.Entry, bool) {
	term := termAt(m.shown, int(index))
	return sim.Entry{Index: index, Term: uint64(term)}, term > 0 && int(index) > m.shown.Snapshot
}

// machine is a member as a sim.Machine, as far as an opaque engine needs it.
type machine struct {
	sim.Machine
	m *member
}

func (machine) Start(sim.Stored) (uint64, error) { return 0, nil }
func (machine) Tick() error                      { return nil }
func (machine) Lines() []string                  { return nil }

func (h machine) Request(op *sim.Op) error {
	h.m.run.deliver(h.m, int(op.ID))
	return nil
}

// Crash is a power failure.
func (h machine) Crash() error {
	m, r, loss := h.m, h.m.run, simdisk.InOrder
	if r.plan.Rates.Torn {
		loss = simdisk.AnyOrder
	}
	r.noteAt(m, crashes)
	m.stop()
	m.disk.PowerCut(loss)
	r.disconnect(m)
	return nil
}
