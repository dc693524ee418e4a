package demo

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raftexample"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A cluster is a set of raftexample servers connected by an in-memory network, for the demos of book §3.3.
// The servers' clocks never tick during a demo, so elections and timeouts happen only if the demo causes them.
type cluster struct {
	members     map[uint64]*raftexample.Server
	queues      map[uint64]chan pb.Message // each member's incoming messages
	cutOff      atomic.Uint64              // the ID of a member that can neither send nor receive, or 0
	sent        chan pb.Message            // copies of the messages sent, for as long as there is room
	lostRequest chan struct{}              // signaled when a proposal or a read is lost on its way to the leader
}

// startCluster starts one member for each Config, with IDs counting from 1. Only the Log field is required.
func startCluster(configs ...raftexample.Config) *cluster {
	c := &cluster{
		members:     map[uint64]*raftexample.Server{},
		queues:      map[uint64]chan pb.Message{},
		sent:        make(chan pb.Message, 1000),
		lostRequest: make(chan struct{}, 1),
	}
	peers := map[uint64]string{}
	for id := uint64(1); id <= uint64(len(configs)); id++ {
		peers[id] = address(id)
		c.queues[id] = make(chan pb.Message, 1000)
	}

	for i, config := range configs {
		config.ID = uint64(i + 1)
		config.Peers = peers
		config.Tick = time.Hour
		config.Logger = slog.New(slog.DiscardHandler)
		config.Transport = &transport{cluster: c, id: config.ID, stop: make(chan struct{})}
		c.members[config.ID] = play.Get(raftexample.Start(config))
	}
	return c
}

func address(id uint64) string { return fmt.Sprintf("http://member%d", id) }

// elect makes member 1 the leader by sending it a MsgTimeoutNow. It waits until every member has recognized
// the new leader, and then returns member 1.
func (c *cluster) elect() *raftexample.Server {
	first := c.members[1]
	term := statusOf(first).Term
	must(first.Process(background, pb.Message{From: 2, To: 1, Type: pb.MsgTimeoutNow, Term: term}))

	for _, m := range c.members {
		for statusOf(m).Lead != 1 {
			time.Sleep(time.Millisecond)
		}
	}
	return first
}

// catchUp waits until member id has applied as many entries as the other member. A correct read does not
// need this wait, but waiting keeps a demo's output repeatable when a bug has been planted in the read path.
func (c *cluster) catchUp(id, other uint64) {
	for statusOf(c.members[id]).Applied < statusOf(c.members[other]).Applied {
		time.Sleep(time.Millisecond)
	}
}

// statusOf returns a member's status. A member cannot respond while it is handling a Ready, so demos also
// call statusOf to wait until the current Ready has been handled.
func statusOf(member *raftexample.Server) raftexample.Status {
	return play.Get(member.Status(background))
}

func (c *cluster) stop() {
	for _, m := range c.members {
		m.Stop()
	}
}

// transport connects one member to the queues of its cluster.
type transport struct {
	cluster *cluster
	id      uint64
	stop    chan struct{}
}

func (t *transport) Start(member raftexample.Raft) {
	go func() {
		for {
			select {
			case m := <-t.cluster.queues[t.id]:
				_ = member.Process(background, m) // fails once the member has stopped
			case <-t.stop:
				return
			}
		}
	}()
}

func (t *transport) Send(messages []pb.Message) {
	cutOff := t.cluster.cutOff.Load()
	for _, m := range messages {
		select {
		case t.cluster.sent <- m:
		default:
		}

		switch queue := t.cluster.queues[m.To]; {
		case queue != nil && t.id != cutOff && m.To != cutOff:
			queue <- m
		case m.Type == pb.MsgProp || m.Type == pb.MsgReadIndex:
			t.cluster.lostRequest <- struct{}{}
		}
	}
}

func (t *transport) SetPeers(map[uint64]string) {}

func (t *transport) Stop() { t.stop <- struct{}{} }
