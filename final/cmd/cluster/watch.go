package main

import (
	"context"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/membership"
	"insideetcd/final/localcluster"
)

const (
	watchPoll     = 250 * time.Millisecond
	noLeaderDelay = 3 * time.Second // an election normally takes less time than this
)

// watch polls the members until ctx is canceled. It announces changes on the screen, such as a new leader or
// a member that has exited, and adds the result of each poll to the history that the web page shows.
func watch(ctx context.Context, c *localcluster.Cluster, s *screen, past *history) {
	seen := newChanges(s)
	ticker := time.NewTicker(watchPoll)
	defer ticker.Stop()
	for ctx.Err() == nil {
		all := statuses(ctx, c)
		now := time.Now()
		seen.update(all, now)

		m := newMoment(all, now)
		if past.isWanted(now) {
			m.lookInside(ctx, c)
		}
		past.add(m)
		<-ticker.C
	}
}

// A memberStatus is the result of polling one member. If the member is running but did not respond, err is set.
type memberStatus struct {
	name  string
	id    ids.ID
	state localcluster.State
	pid   int
	cut   bool // whether the member is partitioned from the others
	localcluster.Status
	err error
}

// removed is the state of a member that was removed with "etcdctl member remove". It is used in addition to
// the states of a process.
const removed localcluster.State = "removed"

// statuses polls all members concurrently.
func statuses(ctx context.Context, c *localcluster.Cluster) []memberStatus {
	members := c.Members()
	responses := make([]memberStatus, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() {
			a := memberStatus{name: m.Name, id: c.ID(m), state: m.State(), pid: m.PID(), cut: c.IsPartitioned(m.Name)}
			if a.state == localcluster.Running {
				asking, cancel := context.WithTimeout(ctx, statusTimeout)
				defer cancel()
				a.Status, a.err = m.Status(asking)
			}
			responses[i] = a
		})
	}
	all.Wait()

	// A removed member exits, so there is nothing to look for while all members are running.
	if slices.ContainsFunc(responses, func(a memberStatus) bool { return a.state != localcluster.Running }) {
		markRemoved(ctx, c, responses)
	}
	return responses
}

// markRemoved sets the state of each member that is missing from another member's list to removed. It reads
// the lists from the peer URLs, where they need neither a leader nor a password.
func markRemoved(ctx context.Context, c *localcluster.Cluster, all []memberStatus) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	for _, asked := range all {
		if asked.Term == 0 { // it has not responded, and its list may be incomplete while it is starting
			continue
		}
		list, _ := getJSON[[]membership.Member](ctx, c.Member(asked.name).PeerURL+"/members")
		for i, a := range all {
			if list != nil && !slices.ContainsFunc(*list, func(m membership.Member) bool { return m.ID == a.id }) {
				all[i].state = removed
			}
		}
	}
}

// clusterSize returns the number of members that count toward the majority.
func clusterSize(all []memberStatus) (size int) {
	for _, a := range all {
		if a.state != removed {
			size++
		}
	}
	return size
}

// connected returns a copy of all in which the Raft status of each partitioned member is cleared. Such a
// member's status can be misleading, because Raft notices a partition only after an election timeout.
func connected(all []memberStatus) []memberStatus {
	all = slices.Clone(all)
	for i, a := range all {
		if a.cut {
			all[i].Status = localcluster.Status{}
		}
	}
	return all
}

// changes tracks the state of the cluster from one poll of the members to the next, and announces each change on
// the screen once.
type changes struct {
	screen   *screen
	term     uint64    // the term of the last leader
	since    time.Time // when a leader was last seen
	reported bool      // whether the lack of a leader has been announced

	// These maps are indexed by member name.
	states map[string]localcluster.State // the state at the last poll
	silent map[string]bool               // whether the member was unavailable, until its return is announced
	pids   map[string]int
}

func newChanges(s *screen) *changes {
	return &changes{
		screen: s,
		states: map[string]localcluster.State{},
		silent: map[string]bool{},
		pids:   map[string]int{},
	}
}

// update announces any changes since the last poll, given the members' responses to the current one.
func (c *changes) update(responses []memberStatus, now time.Time) {
	responses = connected(responses)
	leader, term := leaderOf(responses)
	switch {
	case leader != "":
		c.reportLeader(leader, term, now)
	case !c.reported && !c.since.IsZero() && now.Sub(c.since) > noLeaderDelay:
		c.reported = true
		c.screen.say(noLeader, clusterSize(responses)/2+1, clusterSize(responses))
	}

	for _, a := range responses {
		c.updateMember(a, leader != "")
	}
}

// reportLeader announces a leader, unless the user already knows about it. A leader that has kept its term is not
// new, even if some polls have found it without a majority.
func (c *changes) reportLeader(leader string, term uint64, now time.Time) {
	switch {
	case c.since.IsZero() || term == c.term && c.reported:
		c.screen.say(firstLeader, leader, term)
	case term != c.term:
		c.screen.say(newLeader, leader, term, max(0, now.Sub(c.since)).Seconds())
	}
	c.term, c.reported = term, false
	c.since = now
}

// updateMember announces on the screen that a member has been removed, has exited on its own or has rejoined
// the cluster, if that has happened since the last poll.
func (c *changes) updateMember(a memberStatus, hasLeader bool) {
	if old := c.pids[a.name]; old != a.pid && old != 0 { // it may have restarted between two polls
		c.silent[a.name] = true
	}
	c.pids[a.name] = a.pid

	running := a.state == localcluster.Running
	before := c.states[a.name]
	switch {
	case before == removed && !running:
		return // it is still removed, even if no other member is left to confirm that
	case a.state == removed:
		c.screen.say(wasRemoved, a.name)
	case a.state == localcluster.Ended && before != localcluster.Ended:
		c.screen.sayEnded(a.name)
	case running && c.silent[a.name] && a.err == nil && a.Leader != 0 && hasLeader:
		c.screen.say(isBack, a.name)
		c.silent[a.name] = false
	case !running || a.err != nil:
		c.silent[a.name] = true
	}
	c.states[a.name] = a.state
}

// leaderOf returns the leader that a majority of all members follows, and the leader's term. It returns
// "" if there is no such leader.
func leaderOf(responses []memberStatus) (leader string, term uint64) {
	for _, a := range responses {
		followers := 0
		for _, b := range responses {
			if b.state == localcluster.Running && b.err == nil && b.Leader == a.id && b.Term == a.Term {
				followers++
			}
		}
		if a.Leader == a.id && a.Term > term && followers > clusterSize(responses)/2 {
			leader, term = a.name, a.Term
		}
	}
	return leader, term
}
