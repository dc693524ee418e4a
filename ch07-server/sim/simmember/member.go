package simmember

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/trace"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/ch05-wal-snap/sim/simlog"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/statemachine"
)

// A member is one simulated server, and implements sim.Machine. It connects the same parts in the
// same order as etcdserver.EtcdServer, but the simulator takes the place of the goroutines, the
// clock and the network.
type member struct {
	run     *run
	server  sim.Server
	disk    *simlog.Disk
	clients memberClients
	dice    *rand.Rand

	defragDice  *rand.Rand
	defragments bool // whether a defragmentation is in progress

	path       string                  // path of the real database file
	batchLimit int                     // changes per commit; a low limit causes commits in the middle of an entry
	db         backend.Backend         // the open database, until Start hands it to the state machine
	arriving   *arrival                // the database that is being received, if any
	held       map[uint64]*snap.HeldDB // the databases of received snapshots, keyed by index
	saved      uint64                  // index of the newest snapshot that is saved but not installed, or 0

	// These fields are valid from Start to Crash.
	life      uint64                // number of times that the member has started
	state     *statemachine.Machine // nil while the server is down
	ahead     uint64                // the database's consistent index when it was opened
	hash      statemachine.Hash     // hash of the state machine after the last applied entry
	duties    duties
	watcher   *watcher
	ids       *ids.Generator // generates request IDs
	questions questions
	proposals map[uint64]func(apply.Result) error
}

const databaseName = "db"

func newMember(r *run, s sim.Server) (*member, error) {
	m := &member{
		run:        r,
		server:     s,
		disk:       s.Disk().(*simlog.Disk),
		dice:       rand.New(rand.NewPCG(r.seed, s.ID())),
		defragDice: rand.New(rand.NewPCG(r.seed, ^s.ID())),
		held:       map[uint64]*snap.HeldDB{},
	}
	m.clients = r.allClients.at(m)

	number, err := r.files.add(r.initialState.writeTo)
	if err != nil {
		return nil, err
	}
	if err := writeNumber(m.disk.FS(), m.databasePath(), number); err != nil {
		return nil, err
	}
	m.disk.SetOwner(m)
	return m, m.openDatabase()
}

func (m *member) databasePath() string { return filepath.Join(m.disk.Log().SnapDir(), databaseName) }

func (m *member) config() statemachine.Config {
	return statemachine.Config{
		Logger:  slog.New(slog.DiscardHandler),
		Member:  m.ID(),
		Cluster: clusterID,
		Manual:  true,
		Now:     m.now,
		Database: backend.Config{
			Path:          m.path,
			UnsafeNoFsync: true,
			MmapSize:      64 << 20,
			BatchLimit:    m.batchLimit,
			DefragChunk:   256,
		},
		BcryptCost: auth.MinBcryptCost,
		Tokens:     newTokens(m.dice),
	}
}

// openDatabase opens the database that the simulated disk refers to. It does nothing if that
// database is still open from an earlier start that did not complete.
func (m *member) openDatabase() error {
	number, err := readNumber(m.disk.FS(), m.databasePath())
	if err != nil || m.db != nil && m.path == m.run.files.path(number) {
		return err
	}
	if err := m.abandon(); err != nil {
		return err
	}

	m.path = m.run.files.path(number)
	m.batchLimit = []int{1, 5, 0, 0}[m.dice.IntN(4)]
	m.db, err = m.config().OpenDatabase()
	return err
}

// Recover implements simlog.Owner. Like etcdserver/bootstrap.go, it opens the database and finishes
// installing a snapshot if a crash interrupted the installation.
func (m *member) Recover(from raftpb.Snapshot) (consistentIndex uint64, err error) {
	// Forget what was only in memory before the crash.
	m.arriving = nil
	m.held = map[uint64]*snap.HeldDB{}
	m.saved = 0

	if err := m.openDatabase(); err != nil {
		return 0, err
	}

	if index := m.db.ConsistentIndex(); index < from.Metadata.Index {
		if err := m.abandon(); err != nil {
			return 0, err
		}
		if _, err := m.disk.Log().RecoverDB(from, index, databaseName); err != nil {
			return 0, err
		}
		m.run.happened["databases installed by a start"]++
		if err := m.openDatabase(); err != nil {
			return 0, err
		}
	}
	return m.db.ConsistentIndex(), nil
}

// Hold implements simlog.Owner. Like holdDatabase in etcdserver/raftnode.go, it keeps the database of
// a received snapshot from being purged. Other writes and purges may have happened since the
// database was received.
func (m *member) Hold(index uint64) (err error) {
	m.held[index], err = m.disk.Log().HoldDB(index)
	m.saved = index
	return err
}

// Finish implements simlog.Owner. It continues receiving or installing a database, so that a
// simulated crash can happen in the middle of either.
func (m *member) Finish() error {
	if a := m.arriving; a != nil {
		m.arriving = nil
		m.run.happened["crashes while a database arrived"]++
		if err := m.receive(*a); err != nil {
			return err
		}
	}

	if m.saved != 0 && m.dice.IntN(2) == 0 {
		m.run.happened["crashes in an installation"]++
		return m.held[m.saved].Install(databaseName)
	}
	return nil
}

// Start implements sim.Machine.
func (m *member) Start(found sim.Stored) (applied uint64, err error) {
	from := m.run.initialState.snapshot
	if found.Snapshot.Index > 0 {
		from = raftengine.ToRaftSnapshot(found.Snapshot)
	}

	m.life++
	m.ids = ids.NewGenerator(uint16(m.server.ID()), time.UnixMilli(int64(m.life)<<20))
	m.questions = questions{asked: map[uint64]*question{}}
	m.proposals = map[uint64]func(apply.Result) error{}
	m.duties = m.drawDuties()

	db := m.db
	m.db = nil
	m.ahead = db.ConsistentIndex()
	if m.ahead > from.Metadata.Index {
		m.run.happened["starts with a database ahead of the log's snapshot"]++
	}
	m.state, err = statemachine.Open(m.config(), db, &from)
	if err != nil {
		return 0, err
	}

	m.watcher, err = m.newWatcher()
	if err != nil {
		return 0, err
	}
	m.clients.started()
	return from.Metadata.Index, m.compare()
}

// Crash implements sim.Machine. The database keeps what has been committed, and loses its open
// transaction.
func (m *member) Crash() error {
	m.interruptDefrag("crashes")
	return m.abandon()
}

func (m *member) abandon() (err error) {
	if m.state != nil {
		err = m.state.Abandon()
	} else if m.db != nil {
		err = m.db.Abandon()
	}
	m.state, m.db = nil, nil
	return err
}

// Request implements sim.Machine.
func (m *member) Request(op *sim.Op) error { return m.clients.ask(op) }

// Apply implements sim.Machine, and mirrors etcdserver/apply.go.
func (m *member) Apply(e *sim.Entry) error {
	entry := raftpb.Entry{Index: e.Index, Term: e.Term, Type: raftpb.EntryType(e.Config), Data: e.Data}
	out, err := m.state.Apply(&entry)
	if err != nil {
		return err
	}
	if out.ConfChange != nil {
		m.run.happened[out.ConfChange.Type.String()]++
		m.state.SetConfState(m.node().ApplyConfChange(*out.ConfChange))
	}
	if out.TermBegan {
		m.beginTerm(e.Term)
	}

	if err := m.compare(); err != nil {
		return err
	}
	if err := m.clients.applied(&entry, out, e.Index <= m.ahead); err != nil {
		return err
	}

	done := m.proposals[out.Request]
	if done == nil {
		return nil
	}
	delete(m.proposals, out.Request)
	return done(out.Result)
}

// compare checks that this member's state matches that of the others after the same entry. It skips
// the check while the log is being replayed, because the database is then ahead of the applied
// index.
func (m *member) compare() error {
	m.hash = m.state.Hash()
	if m.AppliedIndex() < m.ahead {
		return nil
	}
	return m.run.compare(m.server.ID(), m.AppliedIndex(), m.hash)
}

// Hash implements sim.Machine.
func (m *member) Hash() (sum uint64, ok bool) {
	for _, part := range m.hash {
		sum = trace.Mix(sum, uint64(part))
	}
	return sum, m.AppliedIndex() >= m.ahead
}

// Lines implements sim.Machine.
func (m *member) Lines() []string {
	if m.state == nil {
		return nil
	}
	return []string{fmt.Sprintf("revision %d", m.state.KV().Rev()), m.hash.String()}
}

// Snapshot implements sim.Machine, and mirrors triggerSnapshot in etcdserver/snapshot.go.
func (m *member) Snapshot() ([]byte, error) { return m.state.Snapshot().Encode() }

// Install implements sim.Machine, and mirrors applySnapshot in etcdserver/snapshot.go.
func (m *member) Install(s *sim.Snapshot) error {
	m.interruptDefrag("snapshots")
	old, err := m.state.Install(raftengine.ToRaftSnapshot(*s), func() error { return m.place(s.Index) })
	if err != nil {
		return err
	}

	m.ahead = m.state.Backend().ConsistentIndex()
	if m.ahead > s.Index {
		m.run.happened["snapshots of a leader that replayed its log"]++
	}
	return errors.Join(old.Close(), m.compare())
}

// place replaces this member's database with the one that came with the snapshot at index.
func (m *member) place(index uint64) error {
	if err := m.held[index].Install(databaseName); err != nil {
		return err
	}
	delete(m.held, index)
	if m.saved == index {
		m.saved = 0
	}

	number, err := readNumber(m.disk.FS(), m.databasePath())
	if err != nil {
		return err
	}
	return m.run.files.move(number, m.path)
}

// Keep implements sim.Machine. It commits the database.
func (m *member) Keep() error {
	m.state.Backend().ForceCommit()
	return nil
}

func (m *member) node() raftengine.Node { return m.server.Node().(raftengine.Node) }

// The next four methods implement admission.Member.

// ID returns the member's ID, which is simply the number of its simulated server.
func (m *member) ID() ids.ID { return ids.ID(m.server.ID()) }

// Leader returns the leader's ID, or 0 if the member knows of no leader.
func (m *member) Leader() ids.ID { return ids.ID(m.server.Node().Status().Leader) }

// CommittedIndex returns the index of the last entry that the member knows to be committed.
func (m *member) CommittedIndex() uint64 { return m.server.Node().Status().Commit }

// AppliedIndex returns the index of the last entry that the member has applied.
func (m *member) AppliedIndex() uint64 { return m.state.Applied().Index }

// timeScale is how much faster the members' clocks run than the simulator's clock. With this factor,
// a tick lasts 100 ms for a member, as in etcd, so that leases expire within a run.
const timeScale = 10

// now returns the current time on the member's clock.
func (m *member) now() time.Time {
	return time.Unix(2_000_000_000, 0).Add(timeScale * time.Duration(m.server.Now()) * time.Microsecond)
}

// propose proposes an entry, and arranges for done to be called when this member applies it. If the
// proposal is lost, or if propose returns an error, done is never called.
func (m *member) propose(request uint64, data []byte, done func(apply.Result) error) error {
	m.proposals[request] = done
	err := m.server.Node().Propose(data)
	if err != nil {
		delete(m.proposals, request)
	}
	return err
}
