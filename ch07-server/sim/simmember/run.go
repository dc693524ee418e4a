package simmember

import (
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/ch05-wal-snap/sim/simlog"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/statemachine"
)

// Engine is the simulator's "member" engine. It is a [sim.ApplicationEngine], so each run has its
// own state machines.
type Engine struct {
	simlog.Engine
	Counts *Counts // counts what happened to the members, summed over all runs
}

var _ sim.ApplicationEngine = Engine{}

// New returns an engine that tallies the events on the simulated disks in counts. The same counts may
// be shared with other engines.
func New(counts *simlog.Counts) Engine {
	return Engine{simlog.On(raftengine.Engine{Tune: tune}, counts), new(Counts)}
}

// tune lets followers forward proposals to the leader, as they do in a real server, so that even a
// lagging member can propose.
func tune(c *raft.Config, cfg sim.Config) {
	raftengine.DrawLimits(c, cfg)
	c.DisableProposalForwarding = false
}

// Name implements sim.Engine.
func (Engine) Name() string { return "member" }

// NewApplication implements sim.ApplicationEngine.
func (e Engine) NewApplication(c sim.Case) (sim.Application, error) { return newRun(c, e.Counts) }

// DrawRequests implements sim.ApplicationEngine.
func (Engine) DrawRequests(c sim.Case) []sim.Action { return drawRequests(c) }

// A run holds the members of one simulation and the state that they share. It implements
// sim.Application.
type run struct {
	seed         uint64
	servers      int // number of members, including those that may be added later
	files        *files
	initialState *initialState
	allClients   allClients
	members      []*member
	states       []recordedState  // states[i] is the state after entry i
	events       map[int64]uint32 // checksum of the events that watchers received for each revision
	forwarded    map[string]bool  // proposals that followers have forwarded to the leader
	happened     map[string]int   // how often each kind of event has happened
	counts       *Counts

	// The ended map has an element for each proposal to revoke an expired lease. It maps the request
	// ID to the leader's applied index at the time of the proposal.
	ended map[uint64]uint64

	electionTimeout time.Duration // measured on the members' clocks
}

// recordedState holds the hash of the state after one entry, as computed by the first member that
// applied the entry.
type recordedState struct {
	by   uint64 // ID of that member, or 0 if none has applied the entry yet
	hash statemachine.Hash
}

func newRun(c sim.Case, counts *Counts) (*run, error) {
	f, err := initialStateOf(c.Nodes - c.Spares)
	if err != nil {
		return nil, err
	}
	files, err := newFiles()
	if err != nil {
		return nil, err
	}

	return &run{
		seed:            c.Seed,
		servers:         c.Nodes,
		files:           files,
		initialState:    f,
		allClients:      newAllClients(c),
		events:          map[int64]uint32{},
		forwarded:       map[string]bool{},
		ended:           map[uint64]uint64{},
		happened:        map[string]int{},
		counts:          counts,
		electionTimeout: time.Duration(c.Rates.ElectionTicks) * tick,
	}, nil
}

// NewMachine implements sim.Application.
func (r *run) NewMachine(s sim.Server) (sim.Machine, error) {
	m, err := newMember(r, s)
	if err == nil {
		r.members = append(r.members, m)
	}
	return m, err
}

// CompleteRequest implements sim.Application.
func (r *run) CompleteRequest(op *sim.Op, history []sim.Op) { r.allClients.choose(op, history) }

// CheckHistory implements sim.Application.
func (r *run) CheckHistory(history []sim.Op) error {
	for _, m := range r.members {
		if m.state != nil {
			if err := m.watcher.finish(); err != nil {
				return err
			}
		}
	}
	return r.allClients.judge(history)
}

// Close implements sim.Application.
func (r *run) Close() {
	for _, m := range r.members {
		_ = m.abandon()
	}
	r.files.remove()
	r.counts.add(r.happened)
}

// compare returns an error if hash, a member's state after the entry at index, differs from the hash
// of the first member that applied that entry. The by argument is the ID of the member being checked.
func (r *run) compare(by, index uint64, hash statemachine.Hash) error {
	for uint64(len(r.states)) <= index {
		r.states = append(r.states, recordedState{})
	}
	known := &r.states[index]
	if known.by == 0 {
		*known = recordedState{by, hash}
	}
	if stores := hash.Differ(known.hash); len(stores) > 0 {
		return fmt.Errorf("after entry %d it differs from S%d in %q: %v, there %v",
			index, known.by, stores, hash, known.hash)
	}
	return nil
}

// initialState is the state of a simulated cluster before its first entry. The members are already
// known and have published their attributes, and the cluster version is set. A real server reaches
// that state by applying the first few entries of its log.
type initialState struct {
	snapshot raftpb.Snapshot // a snapshot at index 0
	database []byte
}

func (f *initialState) writeTo(w io.Writer) error {
	_, err := w.Write(f.database)
	return err
}

// initialStates caches the initial state for each number of voters. The cached values are never
// modified.
var initialStates sync.Map

func initialStateOf(voters int) (*initialState, error) {
	if f, ok := initialStates.Load(voters); ok {
		return f.(*initialState), nil
	}
	f, err := newInitialState(voters)
	if err == nil {
		initialStates.Store(voters, f)
	}
	return f, err
}

func newInitialState(voters int) (*initialState, error) {
	dir, err := os.MkdirTemp("", "simmember-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	cfg := statemachine.Config{
		Logger:   slog.New(slog.DiscardHandler),
		Cluster:  clusterID,
		Manual:   true,
		Database: backend.Config{Path: filepath.Join(dir, "db"), UnsafeNoFsync: true},
	}
	db, err := cfg.OpenDatabase()
	if err != nil {
		return nil, err
	}
	state, err := statemachine.Open(cfg, db, nil)
	if err != nil {
		return nil, err
	}

	f := new(initialState)
	for id := ids.ID(1); id <= ids.ID(voters); id++ {
		state.Cluster().AddMember(unstartedMember(id))
		if err := state.Cluster().UpdateAttributes(id, attributesOf(id)); err != nil {
			return nil, err
		}
		f.snapshot.Metadata.ConfState.Voters = append(f.snapshot.Metadata.ConfState.Voters, uint64(id))
	}
	if err := state.Cluster().SetVersion(version.MustParse("3.4.0"), nil); err != nil {
		return nil, err
	}

	f.snapshot.Data, err = state.Snapshot().Encode()
	if err != nil {
		return nil, err
	}
	if err := state.Close(); err != nil {
		return nil, err
	}
	f.database, err = os.ReadFile(cfg.Database.Path)
	return f, err
}

const clusterID = 0xc1

// unstartedMember returns the membership record for a server that has not run yet.
func unstartedMember(id ids.ID) *membership.Member {
	peerURLs := []string{fmt.Sprintf("http://s%d:2380", id)}
	return &membership.Member{ID: id, RaftAttributes: membership.RaftAttributes{PeerURLs: peerURLs}}
}

// attributesOf returns the attributes that a member publishes.
func attributesOf(id ids.ID) membership.Attributes {
	return membership.Attributes{
		Name:       fmt.Sprintf("s%d", id),
		ClientURLs: []string{fmt.Sprintf("http://s%d:2379", id)},
	}
}

// Counts records how often each kind of event has happened in finished runs, which shows what the
// simulations have actually exercised. It is safe for concurrent use.
type Counts struct {
	mu  sync.Mutex
	sum map[string]int
}

// Of returns how often the named kind of event has happened.
func (c *Counts) Of(what string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sum[what]
}

func (c *Counts) add(run map[string]int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sum == nil {
		c.sum = map[string]int{}
	}
	for what, n := range run {
		c.sum[what] += n
	}
}

// String lists each kind of event with its count, in alphabetical order.
func (c *Counts) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var list []string
	for _, what := range slices.Sorted(maps.Keys(c.sum)) {
		list = append(list, fmt.Sprintf("%s %d", what, c.sum[what]))
	}
	return strings.Join(list, ", ")
}
