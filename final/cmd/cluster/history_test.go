package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/cmd/cluster/inside"
)

// cutOff marks the member with the given number as disconnected, and sets its term. The member follows
// the member numbered follows, or has no leader if follows is 0.
func cutOff(all []memberStatus, number int, term uint64, follows int) []memberStatus {
	a := &all[number-1]
	a.cut, a.Term, a.Leader = true, term, 0
	if follows > 0 {
		a.Leader = all[follows-1].id
	}
	return all
}

// For each state of the cluster, the function describe must say who leads and who is unavailable, explain what
// that means, and name the walk (a guided reading of the code) that covers the situation.
//
// The function members takes a term and then the leader that each member follows, or 0 if the member does not
// respond, or -1 if it was killed.
func TestDescribeExplainsTheClusterState(t *testing.T) {
	// m3 is disconnected, and is in term 7 without a leader.
	behind := cutOff(members(3, 1, 1, 1), 3, 7, 0)
	behind[0].Commit, behind[2].Commit = 22, 19
	for _, row := range []struct {
		all             []memberStatus
		says, why, walk string
	}{
		{members(2, 1), "m1 leads term 2.", "its own majority", "2.2"},
		{members(2, 1, 1, 1), "m1 leads term 2.", "once 2 of 3 have it", "2.2"},
		{members(2, 1, 0, 1), "m1 leads term 2. m2 is not responding.", "2 of 3 are a majority", "2.2"},
		{members(2, -1, 1, 1), "No leader has a majority. m1 is down.", "election timer", "2.1"},
		{members(2, 1, 1, -1, -1), "No leader has a majority. Unavailable: 2 of 4 members.", "needs 3 of 4", "2.3"},
		{cutOff(members(3, 2, 2, 2), 1, 2, 1), "m2 leads term 3. m1 is cut off.", "m1 still believes", "2.3"},
		{behind, "m1 leads term 3. m3 is cut off and 3 entries behind.", "has reached term 7", "2.5.3"},
	} {
		s := describe(newMoment(row.all, time.Time{}), 0, 0, lang.English)
		require.Equal(t, row.says, s.Lead+s.Trouble)
		require.Contains(t, s.Why, row.why)
		require.Equal(t, row.walk, s.Walk, row.says)
	}
}

// At first, m1 has committed the entry and m2 has it in its log, which makes two of three. Then m1 goes down and
// m2 becomes the leader, and the text must explain why the entry has survived.
func TestDescribeReportsTheFateOfATracedEntry(t *testing.T) {
	const index, term = 9, 2
	m := newMoment(members(term, 1, 1, 1), time.Time{}) // All three members follow m1.
	m.Members[0].Commit = index
	m.Members[1].Inside = &inside.State{Entries: []inside.Entry{{Index: index, Term: term}}}
	m.Members[2].Inside = &inside.State{Entries: []inside.Entry{{Index: index, Term: term - 1}}} // a different entry
	require.Contains(t, describe(m, index, term, lang.English).Why, "Entry 9 is on the disks of 2 of 3 members.")

	m.Members[0].Role, m.Leader, m.Term = down, "m2", term+1
	require.Regexp(t, "Entry 9 survived because.* m2 needed a vote", describe(m, index, term, lang.English).Why)
}

// A trace is looked up by the millisecond in which its request was sent. The test adds one trace too many, so the
// oldest one, at 0 ms, is dropped.
func TestTheLastRequestsAreKept(t *testing.T) {
	var past history
	for at := range int64(maxTraces + 1) {
		past.addTrace(requestTrace{hops: []hop.Hop{{At: time.UnixMilli(at)}}})
	}
	require.Empty(t, past.traceAt(0).hops)
	require.NotEmpty(t, past.traceAt(1).hops)
}

// Between 30 s and 70 s, m1 is killed, m2 takes over, m1 returns and m3 is cut off. The timeline must show those
// events and m1's roles, with times in milliseconds. momentAt finds the latest moment up to a given time, or
// else the oldest one that is kept.
//
// The function members takes a term and then the leader that each member follows, or -1 if the member was killed.
func TestTheLastMinuteIsKept(t *testing.T) {
	var past history
	for _, step := range []struct {
		second int64
		all    []memberStatus
	}{
		{0, members(1, 2, 2, 2)}, // This moment is too old to be kept.
		{30, members(2, 1, 1, 1)},
		{40, members(2, -1, 1, 1)},
		{42, members(3, -1, 2, 2)},
		{50, members(3, 2, 2, 2)},
		{70, cutOff(members(3, 2, 2, 2), 3, 3, 2)},
	} {
		past.add(newMoment(step.all, time.Unix(step.second, 0)))
	}
	all := past.read(time.Unix(70, 0))
	s := newStrip(all, lang.English)
	wantEvents := []event{{40_000, "m1 killed"}, {42_000, "m2 leads"}, {50_000, "m1 started"}, {70_000, "m3 cut off"}}
	require.Equal(t, wantEvents, s.Events)
	// A span has a start, an end, a term and a role. The lane also lists the times of m1's faults.
	wantSpans := []span{{30_000, 40_000, 2, "leader"}, {40_000, 50_000, 2, down}, {50_000, 70_000, 3, "follower"}}
	require.Equal(t, lane{"m1", wantSpans, []int64{40_000}}, s.Lanes[0])
	require.EqualValues(t, 40_000, momentAt(all, 41_999).At)
	require.EqualValues(t, 30_000, momentAt(all, -1).At)
}

// isWanted reports whether a web page is open, in which case the members are asked for their logs and keys. A page
// that has just read the history must still count as open at the next poll of the members (watchPoll), but no
// longer once pageTimeout has passed.
func TestMembersAreInspectedOnlyWhileAPageIsOpen(t *testing.T) {
	var past history
	now := time.Now()
	require.False(t, past.isWanted(now))
	past.read(now)
	require.True(t, past.isWanted(now.Add(watchPoll)))
	require.False(t, past.isWanted(now.Add(pageTimeout)))
}
