package main

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/localcluster"
)

// The tests in this file put the cluster into states in which a sentence could easily be false.

// announced returns what the terminal prints for a series of polls, which are a quarter of a second apart.
func announced(polls ...[]memberStatus) string {
	var out strings.Builder
	seen := newChanges(newScreen(&out, options{}))
	for i, poll := range polls {
		seen.update(poll, time.Unix(0, 0).Add(time.Duration(i)*watchPoll))
	}
	return out.String()
}

// The others keep following a leader that is cut off until their timers expire, but it cannot commit anything.
func TestTheTimeWithoutALeaderBeginsAtTheCut(t *testing.T) {
	cut := cutOff(members(2, 1, 1, 1), 1, 2, 1)
	elected := cutOff(members(3, 2, 2, 2), 1, 2, 1)
	assert.Contains(t, announced(members(2, 1, 1, 1), cut, cut, cut, elected), "1.0 s without one")
}

func TestALeaderThatKeepsItsTermIsNotNew(t *testing.T) {
	healthy := members(2, 1, 1, 1)
	assert.NotContains(t, announced(healthy, members(2, 1, 0, 0), healthy), "new leader")
	assert.NotContains(t, announced(healthy, cutOff(members(2, 1, 1, 1), 1, 2, 1), healthy), "new leader")
}

func TestARemovedMemberIsNotCountedAsAHolder(t *testing.T) {
	all := members(2, 1, 1, -1)
	all[2].state = removed
	for i := range all {
		all[i].Commit = 9
	}
	why := describe(newMoment(all, time.Time{}), 9, 2, lang.English).Why
	assert.Contains(t, why, "on the disks of 2 of 2 members")
}

// Only a running member can confirm that another one has been removed.
func TestAMemberStaysRemovedWhileAllOthersAreDown(t *testing.T) {
	var past history
	confirmed := members(2, 1, 1, -2)
	confirmed[2].state = removed
	past.add(newMoment(confirmed, time.Unix(0, 0)))
	past.add(newMoment(members(2, -1, -1, -2), time.Unix(1, 0)))

	all := past.read(time.Unix(1, 0))
	assert.Contains(t, describe(all[1], 0, 0, lang.English).Why, "2 of 2")
	assert.NotContains(t, fmt.Sprint(newStrip(all, lang.English).Events), "exited")
}

// A member without peers cannot be disconnected. The other commands have no trace, no revision, and a term that
// needs an explanation.
func TestTheTerminalReportsOnlyWhatHasHappened(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	assert.Contains(t, c.do("p1"), "m1 has no other members")
	assert.Contains(t, c.do("h1"), "m1 is not disconnected")
	assert.NotContains(t, c.do("trace member list"), "Either")
	assert.NotContains(t, c.do("member list"), "revision 0")
	assert.Contains(t, c.do("endpoint status"), "the last entry that a member has applied")
	c.quit()
}

// A removed member exits soon after it has started. As m1, it is the first member that the command waits for.
func TestAClusterRestartsWithoutItsRemovedMember(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := start(t, dir)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.endpoint()}})
	require.NoError(t, err)
	defer client.Close()
	id, err := strconv.ParseUint(c.insist("status", `m1 +([0-9a-f]{16})`)[1], 16, 64)
	require.NoError(t, err)

	client.SetEndpoints(c.insist("status", `m2 .*(127\S+)`)[1])
	c.do("k1") // A member that is down can be removed without a wait.
	require.Eventually(t, func() bool {
		_, err := client.MemberRemove(t.Context(), id)
		return err == nil || errors.Is(err, rpctypes.ErrMemberNotFound)
	}, stepTimeout, 100*time.Millisecond)
	c.insist("put a 1", "OK")
	c.quit()

	c = start(t, dir)
	require.Eventually(t, func() bool {
		return len(c.ended) > 0 || strings.Contains(c.String(), "The cluster is up")
	}, stepTimeout, 5*time.Millisecond)
	require.Contains(t, c.String(), "The cluster is up")
	c.await("m1 was removed")
	c.insist("get a", "a\n1\n")
	assert.NotContains(t, c.do("r1"), "is starting")
	c.quit()
}

func TestAClusterWhoseMembersAllExitDoesNotStart(t *testing.T) {
	err := run(t.Context(), []string{"-port", "0", "-use", fakeEtcd(t, "3.4.23")}, nil, io.Discard)
	assert.ErrorContains(t, err, "ended before it was ready")
}

func TestTheGreetingAndThePageNameTodaysEtcd(t *testing.T) {
	var out strings.Builder
	o := options{root: ".", members: 1, use: map[int]string{1: useLatest}}
	greet(newScreen(&out, o), o, new(localcluster.Cluster), "", true)
	assert.Regexp(t, `(?s)today's etcd, v3\.\d.*-use\sbook`, out.String())

	c := &controller{past: new(history), isLatest: true}
	c.past.add(newMoment(members(2, 1), time.Now()))
	assert.HTTPBodyContains(t, newWeb(c).ServeHTTP, "GET", "/members/moment", nil, "today's etcd")
}

func TestQuotedTextStaysText(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	page := c.page()
	for _, row := range []struct{ line, value string }{
		{`put a "北京　上海"`, "北京　上海"},
		{`put a '{"k":"x　y"}'`, `{"k":"x　y"}`},
		{`put "a" '你好　世界'`, "你好　世界"},
		{`put a "“北京”"`, "“北京”"},
		{`txn if val("a") = "“北京”" then put a '「上海」'`, "「上海」"},
		{`put a 《北京》，上海。`, "《北京》，上海。"},
		{`put a 'k="x y"'`, `k="x y"`},
		{`txn if ver("a") > "0" then put a 5" else put a 6"`, `5"`},
		{`put a "\"　\""`, `"　"`},
		{`txn if val("a") = "\"　\"" then put a '北京　上海'`, "北京　上海"},
		{`txn if ver("a　b '") > "0" then del a else put a "你好　世界"`, "你好　世界"},
		{`put a "北京　--上海"`, "北京　--上海"},
		{`put a '北京　--上海'`, "北京　--上海"},
		{`txn if ver("a") > "0" then put a "this or else that"`, "this or else that"},
		{`txn if ver("a") = "0" then put a 'x else y' else put a "\" else z"`, `" else z`},
		{`txn if val("a") = "\" else z" then put a it's else put a isn't`, "it's"},
		{`txn if val("a") != "the '90s" then put a 'C:\dir'`, `C:\dir`},
	} {
		code, text := call(t, page+"members/console", row.line)
		assert.Equal(t, 200, code, "%s: %s", row.line, text)
		assert.Equal(t, "a\n"+row.value+"\n", send(t, page, "get a").Output)
	}
	for _, line := range []string{
		`put k "C:\dir"`, `put k "C:\"`, `txn if ver("k") = "0" then put k "C:\dir"`,
		`txn if val("k") = "C:\dir" then del k`,
	} {
		_, text := call(t, page+"members/console", line)
		assert.Contains(t, text, "backslash", line)
	}
	c.quit()
}
