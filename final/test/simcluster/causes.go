package simcluster

import (
	"fmt"
	"maps"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

// A checkedTransport compares each message of a member with that member's disk, before it sends the message.
type checkedTransport struct {
	*rafthttp.Transport
	process *process
}

func (p *process) wrapTransport(t *rafthttp.Transport) rafthttp.Transporter {
	p.transport = t
	return checkedTransport{t, p}
}

// Send implements [rafthttp.Transporter].
func (t checkedTransport) Send(messages []raftpb.Message) {
	p := t.process
	for _, m := range messages {
		if p.alive.Err() == nil && !p.canKeepPromise(m) {
			p.cluster.violate(fmt.Errorf("%s sends a promise that is not on its disk: %s",
				p.Name, raft.DescribeMessage(m)))
		}
	}
	t.Transport.Send(messages)
}

// canKeepPromise reports whether the member would remember what m promises if it lost power now (Raft Figure 2).
func (p *process) canKeepPromise(m raftpb.Message) bool {
	c, disk := p.cluster, p.fs.synced
	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case m.Reject || m.Term < disk.state.Term: // the member will never act in that term again
		return true
	case m.Type == raftpb.MsgVote:
		return disk.state.Term == m.Term && disk.state.Vote == m.From
	case m.Type == raftpb.MsgVoteResp:
		return disk.state.Term == m.Term && disk.state.Vote == m.To
	case m.Type == raftpb.MsgAppResp && m.Index > 0: // index 0 only tells a former leader about the new term
		return disk.state.Term == m.Term && disk.has(position{c.offered[offer{m.Term, m.Index}], m.Index})
	case m.Type == raftpb.MsgApp:
		for _, e := range m.Entries {
			c.offered[offer{m.Term, e.Index}] = e.Term
		}
	}
	return true
}

// An offer identifies an entry that a leader has sent, in the way that a follower's acknowledgment does.
type offer struct{ leaderTerm, index uint64 }

// checkDurable checks that the entry which the member is about to apply is on its own disk, and has reached the
// disks of a majority.
func (p *process) checkDurable(e position) {
	c := p.cluster
	c.mu.Lock()
	isSynced, copies := p.fs.synced.has(e), 0
	for _, disk := range c.syncedLogs {
		if _, ok := disk.everHad[e]; ok {
			copies++
		}
	}
	c.mu.Unlock()

	switch {
	case p.alive.Err() != nil:
	case !isSynced:
		c.violate(fmt.Errorf("%s applies entry %d before it is on its disk", p.Name, e.index))
	case e.term > 1 && copies <= len(c.members)/2: // each member writes the entries of term 1 by itself
		c.violate(fmt.Errorf("%s applies entry %d, which is on only %d disks", p.Name, e.index, copies))
	}
}

// checkRaftWaits checks that Raft does not take a membership change for applied before it is. Otherwise the
// member could campaign among the wrong voters.
func (p *process) checkRaftWaits(e position) {
	p.cluster.mu.Lock()
	isChange := p.fs.synced.everHad[e] != raftpb.EntryNormal
	p.cluster.mu.Unlock()
	if !isChange {
		return
	}

	time.Sleep(time.Microsecond) // lets the other goroutines get as far as they can
	if p.server.RaftStatus().Applied >= e.index && p.alive.Err() == nil {
		p.cluster.violate(fmt.Errorf("%s advances past the membership change %d before applying it", p.Name, e.index))
	}
}

// checkPeers checks that the member's transport has exactly the other members that it knows of, at their URLs.
// A member that has joined may also have peers whose addition it has yet to apply.
func (p *process) checkPeers(index uint64) {
	want, got := map[ids.ID]string{}, map[ids.ID]string{}
	for _, m := range p.server.Cluster().Members() {
		if m.ID != p.server.ID() {
			want[m.ID] = m.PeerURLs[0]
		}
	}
	for id, u := range p.transport.Peers() {
		isEarly := p.isJoining && want[id] == "" && !p.server.Cluster().IsIDRemoved(id)
		if !isEarly {
			got[id] = u.String()
		}
	}

	if p.alive.Err() == nil && !maps.Equal(want, got) {
		p.cluster.violate(fmt.Errorf("after entry %d, %s has the peers %v, want %v", index, p.Name, got, want))
	}
}
