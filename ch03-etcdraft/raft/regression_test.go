package raft

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// The numbers in these tests refer to final/test/REGRESSIONS.md, which lists bugs that etcd and similar
// programs have had.

// Regression S2: a single node acknowledged writes before its WAL was synced. A committed entry in
// a Ready must be on disk already, or be in Entries of the same Ready.
func TestRegression_S2_CommittedEntriesCanBePersistedFirst(t *testing.T) {
	m := startMember(t)
	for round := range 50 {
		for i := range round % 4 {
			m.propose(fmt.Sprintf("%d.%d", round, i))
		}
		for m.rn.HasReady() {
			rd := m.rn.Ready()
			stored, err := m.store.LastIndex()
			require.NoError(t, err)
			safe := stored
			if n := len(rd.Entries); n > 0 {
				safe = rd.Entries[n-1].Index
				require.True(t, rd.MustSync, "S2: a Ready with entries demands an fsync")
			}
			for _, e := range rd.CommittedEntries {
				require.LessOrEqual(t, e.Index, safe,
					"S2: entry %d is committed, and it was in no Entries before", e.Index)
			}
			m.handle(rd, rightOrder)
		}
	}
}

// Regression S2: no acknowledged proposal may be lost, wherever a crash interrupts the handling of a Ready.
// rightOrder lists the parts of that work: save the snapshot, the entries and the HardState, apply and
// respond, and call Advance.
func TestRegression_S2_CrashAfterEachPart(t *testing.T) {
	for n := range len(rightOrder) + 1 {
		t.Run(fmt.Sprintf("after %d parts", n), func(t *testing.T) {
			m := startMember(t)
			m.propose("safe")
			m.settle()
			m.propose("a", "b")
			m.handle(m.rn.Ready(), rightOrder[:n])

			m.crash()
			m.settle()
			m.elect()
			require.Empty(t, m.lost(), "S2: acknowledged ⊆ disk, crashed after %v", rightOrder[:n])
			m.propose("after")
			m.settle()
			require.Equal(t, "after", m.applied[len(m.applied)-1])
		})
	}
}

// An application that responds to a proposal before saving it loses an acknowledged write in a crash. That is
// why the package comment insists on saving first. The test also shows that m.lost can detect such a loss.
func TestRegression_S2_AnsweringFirstLosesWrites(t *testing.T) {
	m := startMember(t)
	m.propose("a")
	m.handle(m.rn.Ready(), []part{applyAndAnswer}) // then the power fails

	m.crash()
	m.settle()
	m.elect()
	require.Equal(t, []string{"a"}, m.lost(), "answered before it was on disk")
	t.Logf("a client has the answer that its write %s was stored; after the power failure the log has only\n%s",
		m.lost(), DescribeEntries(m.disk.ents))
}

// Regression S13: HardState was saved before the snapshot that its commit index covers. A crash between them
// left a commit index beyond the log. The member starts with a log that ends at index 2.
func TestRegression_S13_SnapshotAndEntriesBeforeHardState(t *testing.T) {
	leaderSendsSnapshot := func(m *member) {
		m.rn.raft.becomeFollower(m.rn.raft.Term, None)
		m.rn.raft.raftLog.restore(pb.Snapshot{Data: []byte("state"), Metadata: pb.SnapshotMetadata{
			Index: 50, Term: m.rn.raft.Term, ConfState: pb.ConfState{Voters: []uint64{1}},
		}})
	}
	t.Run("right order", func(t *testing.T) {
		// Crash after the first n parts of handling the Ready. The first three parts save the snapshot, the
		// entries and the HardState.
		for n := range len(rightOrder) + 1 {
			m := startMember(t)
			leaderSendsSnapshot(m)
			m.handle(m.rn.Ready(), rightOrder[:n])
			if 0 < n && n < 3 {
				// No HardState covers this snapshot yet, so it is not read at the start; the WAL's
				// reader skips such a snapshot, too.
				m.disk.snap = pb.Snapshot{}
			}
			require.NotPanics(t, m.crash, "S13: crashed after %v", rightOrder[:n])
		}
	})
	t.Run("HardState first is refused at the next start", func(t *testing.T) {
		m := startMember(t)
		leaderSendsSnapshot(m)
		m.handle(m.rn.Ready(), []part{hardStateToDisk})
		requirePanicHas(t, m.crash, "HardState.Commit 50 is out of range [0, 2]")
	})
	t.Run("HardState before entries is refused at the next start", func(t *testing.T) {
		m := startMember(t)
		m.propose("a")
		m.handle(m.rn.Ready(), []part{hardStateToDisk})
		requirePanicHas(t, m.crash, "HardState.Commit 3 is out of range [0, 2]")
	})
}

// A crash may come after the entries are written and before the HardState is. Then the log has entries of a
// later term than the HardState. The node must still restart, win an election and apply those entries.
func TestCrashBetweenEntriesAndHardState(t *testing.T) {
	m := startMember(t)
	m.propose("a")
	m.settle()
	require.EqualValues(t, 2, m.disk.hs.Term)
	m.disk.hs = pb.HardState{Term: 1, Commit: 1} // the one before the election

	m.crash()
	m.settle()
	m.elect()
	require.Equal(t, []string{"a"}, m.applied)

	// The HardState went back to term 1, so the new election is for term 2 again.
	require.EqualValues(t, 2, m.rn.BasicStatus().Term)
}

// Regression R3: a new leader answered reads before an entry of its own term was committed. Its commit
// index could then be behind writes that the previous leader had acknowledged.
func TestRegression_R3_ReadWaitsForACommitInTheLeadersTerm(t *testing.T) {
	m := startMember(t)
	m.propose("acknowledged by the old leader")
	m.settle()
	m.disk.hs.Commit = 1 // its followers did not have the last commit index yet
	m.crash()
	m.settle()

	r := m.rn.raft
	r.becomeCandidate()
	r.becomeLeader() // elected; nothing of the new term is committed
	m.rn.ReadIndex([]byte("early"))
	require.Empty(t, r.readStates,
		"R3: the commit index %d may be older than an acknowledged write", r.raftLog.committed)

	// The acknowledged write is entry 3, and the new leader's empty entry is entry 4.
	r.maybeCommit()
	require.Equal(t, []ReadState{{Index: 4, RequestCtx: []byte("early")}}, m.rn.Ready().ReadStates,
		"the read is answered once the empty entry is committed")
}

// Regression R3: a new leader must not answer reads until it has committed an entry of its own term. A single
// voter commits that entry, at index 2, as soon as it is elected, so its reads do not have to wait.
func TestRegression_R3_SingleVoterAnswersImmediately(t *testing.T) {
	m := startMember(t)
	m.rn.ReadIndex([]byte("r1"))
	m.rn.ReadIndex([]byte("r2"))
	rd := m.rn.Ready()
	require.Equal(t, []ReadState{{2, []byte("r1")}, {2, []byte("r2")}}, rd.ReadStates)
	require.False(t, rd.MustSync, "a read costs no fsync")
	m.rn.Advance(rd)
	require.False(t, m.rn.HasReady())
}

// Regression R4: a node campaigned while it had a committed configuration change that it had not
// applied, which led to two leaders. etcd 3.4 checks only for version 1 changes.
func TestRegression_R4_NoCampaignOverAnUnappliedConfChange(t *testing.T) {
	v1 := pb.ConfChange{Type: pb.ConfChangeAddLearnerNode, NodeID: 2}
	for name, cc := range map[string]pb.ConfChangeI{"version 1": v1, "version 2": v1.AsV2()} {
		t.Run(name, func(t *testing.T) {
			m := startMember(t)
			m.snapshot(2) // so that the node knows after the crash that it is a voter
			m.propose("before")
			require.NoError(t, m.rn.ProposeConfChange(cc))
			m.propose("behind")
			m.handle(m.rn.Ready(), []part{entriesToDisk, hardStateToDisk})
			m.crash() // everything is committed, nothing is applied

			for range 10 * m.c.ElectionTick {
				m.rn.Tick()
			}
			require.NoError(t, m.rn.Campaign())
			require.True(t, m.rn.raft.promotable(), "only the unapplied change prevents a campaign")
			require.Equal(t, StateFollower, m.rn.BasicStatus().RaftState, "R4: campaigned with an unapplied change")

			m.settle()
			m.elect()
		})
	}
}

// Regression R4: at most one change may be unapplied at a time. Any others become empty entries.
func TestRegression_R4_OneConfChangeAtATime(t *testing.T) {
	m := startMember(t)
	addLearner := func(id uint64) pb.ConfChange {
		return pb.ConfChange{Type: pb.ConfChangeAddLearnerNode, NodeID: id}
	}
	require.NoError(t, m.rn.ProposeConfChange(addLearner(2)))
	require.NoError(t, m.rn.ProposeConfChange(addLearner(3)))
	rd := m.rn.Ready()
	require.Equal(t, []pb.EntryType{pb.EntryConfChange, pb.EntryNormal}, types(rd.Entries),
		"R4: two changes must not be unapplied at the same time")
	m.handle(rd, rightOrder)

	require.NoError(t, m.rn.ProposeConfChange(addLearner(3)))
	m.settle()
	require.Equal(t, []uint64{2, 3}, m.rn.Status().Config.ConfState().Learners,
		"the next one is accepted once the first is applied")
}

// Regression R4: a new leader does not know whether its log has an unapplied change. It therefore treats the
// last entry from before its election as a pending change. Only its own empty entry follows that one.
func TestRegression_R4_NewLeaderWaitsForItsLog(t *testing.T) {
	m := startMember(t)
	m.crash()
	m.settle()
	require.NoError(t, m.rn.Campaign())
	r := m.rn.raft
	require.Equal(t, r.raftLog.lastIndex()-1, r.pendingConfIndex)
}

func types(es []pb.Entry) (out []pb.EntryType) {
	for _, e := range es {
		out = append(out, e.Type)
	}
	return out
}

// Regression R9: with a limit on the size of a Ready, committed entries were lost after a restart,
// because the applied index was set to the commit index instead of the last entry delivered.
func TestRegression_R9_PagesWithoutGaps(t *testing.T) {
	size := func(data string) int {
		return pb.Entry{Type: pb.EntryNormal, Term: 2, Index: 100, Data: []byte(data)}.Size()
	}
	const data = "0123456789"
	for _, perPage := range []int{1, 2, 3, 7} {
		t.Run(fmt.Sprintf("%d a page", perPage), func(t *testing.T) {
			limit := func(c *Config) { c.MaxCommittedSizePerReady = uint64(perPage * size(data)) }
			m := startMember(t, limit)
			want := slices.Repeat([]string{data}, 20)
			m.propose(want...)

			pages := 0
			for m.rn.HasReady() && pages < 3 { // crash after three pages
				rd := m.rn.Ready()
				require.LessOrEqual(t, len(rd.CommittedEntries), perPage)
				m.handle(rd, rightOrder)
				pages++
			}
			m.crash()
			m.settle() // apply checks that indexes are continuous
			require.Equal(t, want, m.applied, "R9: entries lost between pages")
		})
	}
}

// Regression R9: after a restart, entries are delivered from just after Config.Applied.
func TestRegression_R9_RestartFromApplied(t *testing.T) {
	m := startMember(t)
	m.propose("a", "b", "c")
	m.settle()

	// Index 3 holds "a", because the first two entries add the member and begin its term.
	m.c.Applied = 3
	m.crash()
	m.cursor = 3
	m.settle()
	require.Equal(t, []string{"b", "c"}, m.applied)
}

// Regression R10: without a limit, proposals that are not committed fill the memory. A proposal that would
// exceed the limit is therefore dropped, unless it is empty or nothing else is uncommitted.
func TestRegression_R10_UncommittedSizeIsLimited(t *testing.T) {
	m := startMember(t, func(c *Config) { c.MaxUncommittedEntriesSize = 100 })
	data := []byte(strings.Repeat("x", 30))
	dropped := 0
	for range 1000 {
		if err := m.rn.Propose(data); err != nil {
			require.ErrorIs(t, err, ErrProposalDropped)
			dropped++
		}
	}
	require.Equal(t, 997, dropped, "R10: 100 bytes hold three proposals of 30")

	m.settle()
	require.Zero(t, m.rn.raft.uncommittedSize, "entries that are handed out no longer count")
	big := []byte(strings.Repeat("x", 5000))
	require.NoError(t, m.rn.Propose(big), "if nothing waits, any size is accepted")
	require.ErrorIs(t, m.rn.Propose([]byte("x")), ErrProposalDropped)
	require.NoError(t, m.rn.Propose(nil), "an empty entry is never refused")
	m.settle()
	m.propose("room again")
}

// Regression R10: a refused proposal changes neither the log nor the check for unapplied
// configuration changes.
func TestRegression_R10_RefusedProposalChangesNothing(t *testing.T) {
	m := startMember(t, func(c *Config) { c.MaxUncommittedEntriesSize = 10 })
	m.propose("1234567890")
	pendingConfIndex, lastIndex := m.rn.raft.pendingConfIndex, m.rn.raft.raftLog.lastIndex()
	err := m.rn.ProposeConfChange(pb.ConfChange{Type: pb.ConfChangeAddLearnerNode, NodeID: 2})
	require.ErrorIs(t, err, ErrProposalDropped)
	require.Equal(t, pendingConfIndex, m.rn.raft.pendingConfIndex)
	require.Equal(t, lastIndex, m.rn.raft.raftLog.lastIndex())
}

// Regression R8: an entry was marked as stored although another entry had replaced it.
func TestRegression_R8_StableToChecksTheTerm(t *testing.T) {
	u := newUnstable(6, DiscardLogger())
	u.truncateAndAppend(ents(6, 2, 2, 2)) // 6 to 8 of term 2, being written
	u.truncateAndAppend(ents(7, 3, 3))    // meanwhile 7 and 8 are replaced by term 3

	u.stableTo(8, 2)
	require.Equal(t, ents(6, 2, 3, 3), u.entries, "R8: (8, term 2) was written, the log says (8, term 3)")
	u.stableTo(8, 3)
	require.Empty(t, u.entries)
	require.EqualValues(t, 9, u.offset)
}

func requirePanicHas(t *testing.T, f func(), text string) {
	t.Helper()
	defer func() {
		t.Helper()
		v := recover()
		require.NotNil(t, v, "want a panic with %q", text)
		require.Contains(t, fmt.Sprint(v), text)
	}()
	f()
}
