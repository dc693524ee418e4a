package judge

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/labs/own/node"
)

// These limits protect the judge from a runaway node. A correct node stays far below them.
const (
	maxEvents = 60_000   // events in one run
	maxBytes  = 64 << 20 // output of all nodes in one run, including their logs
	maxNumber = 100_000  // the highest term, index or revision
	diskBytes = 16 << 20 // the capacity of each node's disk
)

// startCost is the approximate cost of starting a process, expressed as the number of events that a node
// could handle in the same time.
const startCost = 300

var turnLimits = node.Limits{Time: 10 * time.Second, Bytes: 2 << 20, Effects: 1000}

// A member connects one of the student's nodes to the simulator. It turns the simulator's calls into
// events for the node's process, and hands the node's messages back to the simulator as
// sim.Ready values. A member outlives its process, so that the simulated disk survives a crash.
type member struct {
	sim.Node // always nil; embedded only to supply the methods that the simulator never calls on a member

	run  *run
	id   int
	host sim.Server

	process     *process     // nil while the node is down
	readies     []sim.Ready  // messages that the simulator has not picked up yet
	oldMessages []oldMessage // all messages that were sent to the node and are no longer in flight
	isReplaying bool         // whether such messages are being delivered right now
	maxSize     int          // if not 0, the network loses messages to the node that have more bytes than this

	disk    *simdisk.Disk
	files   *node.Files
	syncs   int      // the number of syncs that have not completed
	stalled bool     // whether they are being held up
	diskOps []string // the kinds of the operations that follow the last completed sync
	usage   usage

	// status is the last status that the node reported. It is not cleared when the node crashes.
	status node.Status

	// written is the last status in the node's output. It differs from the status field only if the run failed
	// before the judge got to that status, or if the node failed to restart.
	written node.Status

	// shown is the status that the simulator sees. Unlike the status field, shown still includes the
	// entries that a snapshot has replaced since the last tick; see [member.show].
	shown node.Status

	// heard is the set of peers from which the node has received a message in its current term.
	heard map[int]bool
}

// usage counts the disk operations that a node has requested.
type usage struct{ operations, syncs, bytes int }

func newMember(r *run, host sim.Server) *member {
	m := &member{run: r, id: int(host.ID()), host: host, disk: simdisk.New(r.plan.Seed + host.ID())}
	m.disk.SetCapacity(diskBytes)
	return m
}

// leads reports whether the node is running and believes that it is the leader.
func (m *member) leads() bool { return m.process != nil && m.status.Role == "leader" }

// last returns the index of the last entry in the node's log.
func (m *member) last() int { return lastIndex(m.status) }

// holds reports whether the node has an entry, either in its log or in a snapshot.
func (m *member) holds(e entryID) bool {
	return m.status.Snapshot >= e.index || termAt(m.status, e.index) == e.term
}

// compareLogs orders nodes by how up to date their logs are (Raft §5.4.1).
func compareLogs(a, b *member) int {
	return cmp.Or(termAt(a.status, a.last())-termAt(b.status, b.last()), a.last()-b.last())
}

func (m *member) isBehind(other *member) bool { return compareLogs(m, other) < 0 }

// snapshotEntries returns the number of entries that the node should apply between two snapshots. In a run with faults,
// every second node waits longer. Otherwise all nodes would take nearly the same snapshots, and a snapshot from the
// leader would seldom fall between a follower's own snapshot and its commit index.
func (m *member) snapshotEntries() int {
	r := m.run
	if r.check.faults && r.Stage >= 5 && m.id%2 == 0 {
		return 4 * r.snapshotEntries()
	}
	return r.snapshotEntries()
}

// start takes a new process for the node, and sends it the start event, which includes the files on
// the node's simulated disk.
func (m *member) start(cfg sim.Config) {
	r := m.run
	m.status, m.shown = node.Status{}, node.Status{}
	m.heard = map[int]bool{}
	m.files = &node.Files{FS: m.disk, Dir: "/node", MaxBytes: diskBytes}
	files, err := m.files.Load()
	if r.hasFailed() {
		return
	}
	if err == nil {
		m.process = <-r.spares
		err = m.process.err
	}
	if err != nil {
		r.err = err
		return
	}
	r.cost += startCost

	start := &node.Start{
		Protocol:        node.Version,
		ID:              m.id,
		Peers:           []int{},
		Seed:            int64(cfg.Rand.Int32()),
		ElectionTicks:   cfg.ElectionTicks,
		HeartbeatTicks:  cfg.HeartbeatTicks,
		TicksPerSecond:  ticksPerSecond,
		MaxEntries:      r.maxEntries,
		SnapshotEntries: m.snapshotEntries(),
		Files:           files,
	}
	for _, id := range cfg.Servers {
		if id != cfg.ID {
			start.Peers = append(start.Peers, int(id))
		}
	}

	// The simulator reports a start only afterward, which is too late if the node fails to start.
	r.recordEvent(trace.Event{Kind: trace.Start, Node: cfg.ID})
	m.turn(node.Event{Start: start})
	if r.Stage > 1 && m.status.Role == "" {
		r.fail(protocol, m.id, noStatus)
	}
}

// stop kills the node's process, if there is one, and checks that the process did not create any real files.
func (m *member) stop() {
	if m.process != nil {
		if created := m.process.remove(); len(created) > 0 {
			m.run.fail(protocol, m.id, realFile, created[0].Name())
		}
	}

	m.process = nil
	m.readies = nil
	m.syncs = 0
	m.diskOps = nil
	m.stalled = false
}

// turn sends one event to the node, and carries out the effects that the node writes in response, such
// as messages and disk operations. It records both the event and the effects in run.story.
func (m *member) turn(e node.Event) {
	r := m.run

	// A node can cause any number of events in one iteration of the main loop, for example by requesting
	// a new sync whenever one completes. It is therefore not enough for that loop to check for an interrupt.
	r.err = cmp.Or(r.err, r.ctx.Err())
	if r.hasFailed() {
		return
	}

	bytesBefore := m.process.BytesWritten
	began := time.Now()
	effects, mistake := m.process.Turn(e)
	r.lastTurn = time.Since(began)
	log, logSize := m.process.readLog()
	r.bytes += m.process.BytesWritten - bytesBefore + logSize
	r.cost++

	// A node may send its messages in the iteration order of a map. Sort them by recipient, so that
	// the run is repeatable anyway.
	slices.SortStableFunc(effects, func(a, b node.Effect) int { return recipient(a) - recipient(b) })
	r.story = append(r.story, turn{
		at:      r.now(),
		move:    r.moves,
		node:    m.id,
		term:    m.status.Term,
		event:   e,
		isLate:  m.isReplaying,
		effects: effects,
		log:     log,
	})
	for _, effect := range effects {
		if effect.Status != nil {
			m.written = *effect.Status
		}
	}

	switch {
	case r.bytes > maxBytes:
		r.fail(bounds, m.id, tooManyBytes, maxBytes>>20)
	case mistake != nil:
		r.fail(protocol, m.id, mistake.What, mistake.Args...)
	case len(r.story) > maxEvents:
		r.fail(bounds, m.id, tooManyEvents, maxEvents)
	}

	before := m.status
	for _, effect := range effects {
		if r.hasFailed() {
			return
		}
		m.perform(effect, e)
	}
	m.noteMoments(before, e, effects)
}

// recipient returns the node to which an effect sends a message, or 0 for any other kind of effect.
func recipient(e node.Effect) int {
	if e.Send == nil {
		return 0
	}
	return e.Send.To
}

// perform carries out one effect, such as sending a message, that the node requested while handling an event.
func (m *member) perform(effect node.Effect, cause node.Event) {
	r := m.run
	switch {
	case effect.Send != nil:
		m.send(effect.Send)
	case effect.Respond != nil:
		response := *effect.Respond
		r.bytes += memoryCost(response)
		m.showResponse(response)
		if !hasValidRevisions(response) {
			r.fail(protocol, m.id, wildRevision, toJSON(response))
			return
		}
		r.receive(m, response)
	case effect.Status != nil && r.Stage > 1:
		m.updateStatus(*effect.Status, cause)
	case effect.Disk != nil:
		m.useDisk(*effect.Disk)
	}
}

// send queues a message for the simulated network.
func (m *member) send(out *node.Message) {
	message := sim.Message{
		From: uint64(m.id),
		To:   uint64(out.To),
		Term: uint64(m.status.Term),
		Kind: "message",
		Body: body(out.Body),
	}
	if m.run.recorder != nil {
		message.Kind = kindOf(out.Body)
	}
	m.readies = append(m.readies, sim.Ready{Send: []sim.Message{message}})
}

// memoryCost estimates the memory that a decoded response occupies, in bytes. That can be far more than
// the size of its JSON encoding, for example if the response holds a long list of empty objects.
func memoryCost(response node.Response) int {
	cost := 100 * (len(response.KVs) + len(response.Events) + len(response.Responses))
	for _, inner := range response.Responses {
		cost += memoryCost(inner)
	}
	return cost
}

// hasValidRevisions reports whether a response, its events and its nested responses all have
// revisions that could occur in a run.
func hasValidRevisions(response node.Response) bool {
	for _, e := range response.Events {
		if e.Mod < 1 || e.Mod > maxNumber {
			return false
		}
	}
	for _, inner := range response.Responses {
		if !hasValidRevisions(inner) {
			return false
		}
	}
	return response.Revision >= 0 && response.Revision <= maxNumber
}

// useDisk queues a disk operation that the node requested. If the operation is a sync, the director
// decides when to complete it.
func (m *member) useDisk(op node.FileOp) {
	m.diskOps = append(m.diskOps, op.Op)
	m.usage.operations++
	m.usage.bytes += len(op.Data)
	if op.Op == "sync" {
		m.usage.syncs++
		m.syncs++
	}
	m.checkDisk(m.files.Add(op))
}

// endSync completes the node's oldest sync, and notifies the node.
func (m *member) endSync() {
	m.syncs--
	m.diskOps = m.diskOps[slices.Index(m.diskOps, "sync")+1:]
	id, err := m.files.EndSync()
	m.checkDisk(err)
	m.run.recordEvent(trace.Event{Kind: trace.Saved, Node: uint64(m.id), Value: uint64(id)})
	m.turn(node.Event{Synced: &id})
	m.run.bench.Sync(uint64(m.id)) // This makes the simulator collect the node's messages.
}

// checkDisk fails the run if err, the result of a disk operation, is not nil. It also counts any new holes
// in the node's files toward the limit on the node's output. Otherwise a node could create a huge sparse
// file with a very short request.
func (m *member) checkDisk(err error) {
	r := m.run
	r.bytes += int(m.files.Holes)
	m.files.Holes = 0

	if r.bytes > maxBytes {
		r.fail(bounds, m.id, tooManyBytes, maxBytes>>20)
	} else if err != nil {
		r.fail(protocol, m.id, diskFails, diskBytes>>20, err)
	}
}

// body is the content of a message between nodes, which may be any JSON.
type body json.RawMessage

// String returns the message's JSON, truncated to maxLineBytes.
func (b body) String() string { return string(b[:min(len(b), maxLineBytes)]) }

// kindOf returns the label that a message gets when a run is replayed in a browser. The label is the
// message's "type" field if there is one, and otherwise "message". The field is put in quotes, because the student
// chose it: a message named "vote" may well be a request for a vote.
func kindOf(text []byte) string {
	var named struct{ Type string }
	_ = json.Unmarshal(text, &named) // the body does not have to be an object
	if named.Type == "" {
		return "message"
	}
	return fmt.Sprintf("%.30q", named.Type)
}

// Tick implements [sim.Node].
func (m *member) Tick() {
	m.shown = m.status
	m.turn(node.Event{Tick: true})
}

// Step implements [sim.Node].
func (m *member) Step(message sim.Message) {
	from := int(message.From)
	m.heard[from] = true
	m.turn(node.Event{Message: &node.Message{From: from, Body: json.RawMessage(message.Body.(body))}})
}

// Ready implements [sim.Node].
func (m *member) Ready() (sim.Ready, bool) {
	if len(m.readies) == 0 {
		return sim.Ready{}, false
	}
	rd := m.readies[0]
	m.readies = m.readies[1:]
	return rd, true
}

// Saved implements [sim.Node].
func (m *member) Saved(sim.Ready) {}

// Applied implements [sim.Node].
func (m *member) Applied(sim.Ready) {}

// Status implements [sim.Node].
func (m *member) Status() sim.Status {
	s := m.shown
	last := lastIndex(s)
	return sim.Status{
		ID:       uint64(m.id),
		Role:     sim.Role(max(0, slices.Index(node.Roles, s.Role))),
		Term:     uint64(s.Term),
		Leader:   uint64(s.Leader),
		Commit:   uint64(s.Commit),
		First:    uint64(s.Snapshot + 1),
		Last:     uint64(last),
		LastTerm: uint64(termAt(s, last)),
		BaseTerm: uint64(s.SnapshotTerm),
	}
}

// EntryAt implements [sim.Node].
func (m *member) EntryAt(index uint64) (sim.Entry, bool) {
	term := termAt(m.shown, int(index))
	return sim.Entry{Index: index, Term: uint64(term)}, term > 0 && int(index) > m.shown.Snapshot
}

// A machine adapts a [member] to the sim.Machine interface. The real state machine is inside the node's
// process, so a machine only forwards client requests and crashes.
type machine struct {
	sim.Machine // always nil; embedded only to supply the methods that the simulator never calls
	member      *member
}

func (machine) Start(sim.Stored) (uint64, error) { return 0, nil }
func (machine) Tick() error                      { return nil }
func (machine) Lines() []string                  { return nil }

// Request delivers a client's request to the node.
func (a machine) Request(op *sim.Op) error {
	a.member.run.deliver(a.member, int(op.ID))
	return nil
}

// Crash simulates a power failure. It kills the process, and the disk may lose any data that was not synced.
func (a machine) Crash() error {
	m, r := a.member, a.member.run
	loss := simdisk.InOrder
	if r.plan.Rates.Torn {
		loss = simdisk.AnyOrder
	}

	r.noteAt(m, crashes)
	m.stop()
	m.disk.PowerCut(loss)
	r.disconnect(m)
	return nil
}
