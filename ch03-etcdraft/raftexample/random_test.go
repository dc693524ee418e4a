package raftexample

import (
	"flag"
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch02-raft/sim"
)

var (
	seeds = flag.Uint64("seeds", 60, "number of runs")
	first = flag.Uint64("seed", 1, "seed of the first run")
)

// randomRun is a cluster with clients and random faults: messages are delayed, reordered and lost;
// members are cut off, paused, killed and restarted.
type randomRun struct {
	*cluster
	history  []sim.Op
	at       []uint64 // the member that each request of history was sent to
	event    int64
	lastSeen map[string]string // maps each key to its last known value, which the next compare-and-swap expects
}

// Whatever the network does, there must be one order of all requests that explains every response, and
// in which each request takes effect between its call and its response. Once the faults have stopped,
// the members must agree.
func TestRandomRunsAreLinearizable(t *testing.T) {
	answered, total, snapshots := 0, 0, 0
	for seed := *first; seed < *first+*seeds; seed++ {
		s := &randomRun{cluster: newCluster(t, seed, 1, 2, 3).withSmallLimits(), lastSeen: map[string]string{}}
		s.onCrash = s.dropClients
		for range 1500 {
			s.randomStep()
		}
		s.endFaults(seed)
		require.NoError(t, sim.Linearizable(s.history),
			"linearizable reads: seed %d; replay: go test ./ch03-etcdraft/raftexample -run %s -seed %d -seeds 1",
			seed, t.Name(), seed)
		for _, op := range s.history {
			total++
			if op.Outcome == sim.Answered {
				answered++
			}
		}
		if s.members[1].snapshotIndex > 0 {
			snapshots++
		}
	}
	t.Logf("%d runs, %d requests, %d answered, snapshots in %d runs", *seeds, total, answered, snapshots)
	if *seeds >= 20 { // a single run may have too many faults
		require.Greater(t, answered*3, total, "runs without answers prove nothing")
	}
}

// randomStep does one random thing.
func (s *randomRun) randomStep() {
	s.event++
	m := s.members[1+s.rng.Uint64N(3)]
	switch roll := s.rng.IntN(1000); {
	case roll < 250:
		if m.running && !m.paused {
			m.tickTimes(1)
		}
	case roll < 820:
		if n := len(s.network); n > 0 {
			s.deliver(s.rng.IntN(min(n, 4)))
		}
	case roll < 840:
		if n := len(s.network); n > 0 {
			s.lose(s.rng.IntN(n))
		}
	case roll < 975:
		if m.running && !m.paused {
			s.request(m)
		}
	case roll < 980:
		s.isolate(m.id)
	case roll < 988:
		s.heal()
	case roll < 992:
		m.paused = !m.paused
	case roll < 995:
		s.kill(m)
	default:
		s.restart(m)
	}
}

// kill crashes a process, either now or at one of its next writes.
func (s *randomRun) kill(m *member) {
	if s.rng.IntN(3) == 0 {
		m.crash()
	} else if m.running {
		m.crashAtWrite(s.rng.IntN(4))
	}
}

// dropClients marks the outcome of every request that was waiting at a killed member as unknown.
func (s *randomRun) dropClients(id uint64) {
	for i := range s.history {
		if s.history[i].Outcome == sim.Waiting && s.at[i] == id {
			s.history[i].Outcome = sim.Unknown
		}
	}
}

func (s *randomRun) restart(m *member) {
	if !m.running {
		require.NoError(s.t, m.start())
	}
}

// maxWaiting limits the number of concurrent requests, because the time to search for a valid order
// grows with the number of their permutations.
const maxWaiting = 6

func (s *randomRun) waiting() (n int) {
	for i := range s.history {
		if s.history[i].Outcome == sim.Waiting {
			n++
		}
	}
	return n
}

// request sends a random request to m. Every value is written once.
func (s *randomRun) request(m *member) {
	if s.waiting() >= maxWaiting {
		return
	}
	i := len(s.history)
	op := sim.Op{ID: uint64(i + 1), Key: string(rune('a' + s.rng.IntN(2))), Node: m.id, Call: s.event}
	s.event++
	answer := func(r Result, err error) {
		op := &s.history[i]
		if op.Outcome != sim.Waiting {
			return // the member was killed and the client has given up
		}
		op.Seen, op.Return, op.Outcome = r.Value, s.event, sim.Answered
		switch err {
		case nil:
			s.lastSeen[op.Key] = op.Seen
			if op.Kind == "put" || op.Kind == "cas" && !r.Refused {
				s.lastSeen[op.Key] = op.New
			}
		case ErrNotTaken:
			op.Outcome, op.Return = sim.Refused, 0
		default:
			op.Outcome, op.Return = sim.Unknown, 0
		}
		s.event++
	}
	var input func()
	key := []byte(op.Key)
	switch s.rng.IntN(3) {
	case 0:
		op.Kind = "get"
		input = func() { m.read(op.Key, answer) }
	case 1:
		op.Kind, op.New = "put", strconv.Itoa(i+1)
		input = func() { m.propose(kv{Key: key, Val: []byte(op.New)}, answer) }
	default:
		op.Kind, op.New, op.Old = "cas", strconv.Itoa(i+1), s.lastSeen[op.Key]
		input = func() { m.propose(kv{Key: key, Val: []byte(op.New), If: true, Old: []byte(op.Old)}, answer) }
	}
	s.history, s.at = append(s.history, op), append(s.at, m.id)
	m.do(input)
}

// endFaults ends all faults, and waits until all members agree and all requests have ended.
func (s *randomRun) endFaults(seed uint64) {
	s.heal()
	for _, id := range s.ids() {
		s.members[id].paused = false
		s.members[id].log = s.members[id].disk
		s.restart(s.members[id])
	}
	for tick := 0; ; tick++ {
		require.Less(s.t, tick, 200, "seed %d: the members do not agree long after the faults have ended", seed)
		for _, id := range s.ids() {
			s.members[id].tickTimes(1)
		}
		s.deliverAll()
		s.event++
		if tick > 60 && s.agree() {
			break
		}
	}
	for _, op := range s.history {
		require.NotEqual(s.t, sim.Waiting, op.Outcome, "seed %d: %v", seed, op)
	}
}

func (s *randomRun) agree() bool {
	a, b, c := s.members[1], s.members[2], s.members[3]
	sameLeadership := a.leadership() == b.leadership() && b.leadership() == c.leadership()
	if !sameLeadership || a.appliedIndex != b.appliedIndex || b.appliedIndex != c.appliedIndex {
		return false
	}
	where := fmt.Sprint("after entry ", a.appliedIndex)
	require.Equal(s.t, string(a.kvstore.getSnapshot()), string(b.kvstore.getSnapshot()), where)
	require.Equal(s.t, string(b.kvstore.getSnapshot()), string(c.kvstore.getSnapshot()), where)
	return true
}
