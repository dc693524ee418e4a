package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/localcluster"
)

// members returns the statuses of m1, m2 and so on. Each value in follows is the number of the leader
// that the member follows. It can also be 0 if the member does not respond, -1 if it has been killed, or
// -2 if it has exited by itself.
func members(term uint64, follows ...int) (answers []memberStatus) {
	for i, leader := range follows {
		a := memberStatus{name: "m" + string(rune('1'+i)), id: 10 + ids.ID(i+1), state: localcluster.Running}
		switch leader {
		case -1:
			a.state = localcluster.Killed
		case -2:
			a.state = localcluster.Ended
		case 0:
			a.err = errors.New("does not answer")
		default:
			a.Leader, a.Term = 10+ids.ID(leader), term
		}
		answers = append(answers, a)
	}
	return answers
}

// A change in the cluster, such as a new leader, must be printed once, however many polls show it.
//
// Each step is one poll, with the time since the previous one. The function members takes a term and then the
// leader that each member follows, or 0 if the member does not respond, -1 if it was killed, or -2 if it exited by
// itself.
func TestEachChangeIsReportedOnce(t *testing.T) {
	for language, want := range map[lang.Language]string{
		lang.English: `m1 is the leader (term 2).
m3 is the new leader (term 3), after at most 2.5 s without one.
m1 is back in the cluster.
There is no leader, so nothing can be written. At least 2 of 3 members must be
running and connected.
m2 exited unexpectedly. Its log ends with:
m2 | disk full
`,
		lang.Traditional: `m1是Leader（任期2）。
m3成為新的Leader（任期3），之前最多有2.5秒沒有Leader。
m1回到叢集了。
現在沒有Leader，無法寫入。至少要有2個成員（共3個）在執行，而且互相連線。
m2意外結束。它最後輸出的幾行：
m2 | disk full
`,
	} {
		var out strings.Builder
		s := newScreen(&out, options{language: language})
		s.log("m2", "disk full")
		v := newChanges(s)
		now := time.Unix(0, 0)
		for _, step := range []struct {
			after   time.Duration
			answers []memberStatus
		}{
			{0, members(2, 1, 1, 1)},
			{time.Second, members(2, 1, 1, 1)},
			{time.Second, members(2, -1, 1, 1)}, // m2 and m3 have not noticed yet
			{1500 * time.Millisecond, members(3, -1, 3, 3)},
			{time.Second, members(3, 3, 3, 3)},
			{time.Second, members(3, -1, 0, 3)},
			{time.Second, members(3, -1, 0, 3)},
			{noLeaderDelay, members(3, -1, 0, 3)},
			{time.Second, members(3, -1, -2, 3)},
			{time.Second, members(3, -1, -2, 3)},
		} {
			now = now.Add(step.after)
			v.update(step.answers, now)
		}
		require.Equal(t, want, out.String())
	}
}

// A disconnected leader still believes that it leads, so one poll may show the old leader and the next
// poll the new one, with no leaderless poll in between.
func TestLeaderlessTimeStartsWhenTheOldLeaderWasLastSeen(t *testing.T) {
	var out strings.Builder
	v := newChanges(newScreen(&out, options{}))
	// All members follow m1 in term 2 until second 60, and m2 in term 3 a second later.
	v.update(members(2, 1, 1, 1), time.Unix(0, 0))
	v.update(members(2, 1, 1, 1), time.Unix(60, 0))
	v.update(members(3, 2, 2, 2), time.Unix(61, 0))
	require.Contains(t, out.String(), "m2 is the new leader (term 3), after at most 1.0 s without one.")
}

// leaderOf names a member only if a majority of all members follow it, and otherwise returns "". In the last
// row, m1 and m2 still follow m1 in term 2, while the other three follow m3 in term 3.
//
// The function members takes a term and then the leader that each member follows, or 0 if the member does not
// respond, or -1 if it was killed.
func TestALeaderIsFollowedByAMajority(t *testing.T) {
	for _, row := range []struct {
		answers []memberStatus
		want    string
	}{
		{members(2, 1, 1, 1), "m1"},
		{members(2, 1, 0, 0), ""},
		{members(2, 1, 1, -1, -1, -1), ""},
		{append(members(2, 1, 1), members(3, 0, 0, 3, 3, 3)[2:]...), "m3"},
	} {
		leader, _ := leaderOf(row.answers)
		require.Equal(t, row.want, leader)
	}
}
