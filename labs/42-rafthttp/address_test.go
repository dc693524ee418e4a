package traffic

import (
	"testing"
	"testing/synctest"
	"time"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/memnet"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/labs/members"

	"github.com/stretchr/testify/require"
)

// Task 4.2.1: choosing a peer URL. Member b listens at one of the addresses that a was given; a
// dials it for two streams, and both may fail at the same time.

const (
	refusing = "http://refusing:1" // refuses at once
	cutOff   = "http://cutoff:1"   // is cut off: a dial fails after a second
)

// network returns a network in which a cannot reach cutOff.
func network(t *testing.T) *memnet.Network {
	n := memnet.New()
	l, err := n.Host("cutoff").Listen("cutoff:1")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	n.Cut("cutoff", members.Host(me))
	return n
}

// expectStreams reports whether both streams that a dials are there after so long.
func expectStreams(t *testing.T, rule, what string, after time.Duration, urls ...string) {
	synctest.Test(t, func(t *testing.T) {
		n := network(t)
		a, b := start(t, n, me), start(t, n, other)
		defer b.Stop()
		defer a.Stop()
		b.Tr.AddPeer(me, []string{members.URL(me)})
		synctest.Wait()
		a.Tr.AddPeer(other, urls)
		a.Tell("b's URLs are %v, and only %s works. Both streams of a dial the first URL at the same time", urls, members.URL(other))
		time.Sleep(after)
		synctest.Wait()
		streams := b.Tr.Channel(me, pb.MsgApp) + ", " + b.Tr.Channel(me, pb.MsgHeartbeat)
		expect(a, rule, what, rafthttp.ChannelMsgApp+", "+rafthttp.ChannelMessage, streams)
	})
}

func TestTheNextAddressIsTried(t *testing.T) {
	// With three, two failures that are both counted do not come around to the same address.
	expectStreams(t, ruleNext, "streams to a after a second", time.Second, refusing, members.URL(other), members.URL(other))
	expectStreams(t, ruleNext, "streams to a at once", 0, members.URL(other))
}

func TestAStaleFailureChangesNothing(t *testing.T) {
	expectStreams(t, ruleStale, "streams to a, half a second after both dials have failed", 1500*time.Millisecond, cutOff, members.URL(other))
	synctest.Test(t, func(t *testing.T) {
		a := start(t, network(t), me)
		defer a.Stop()
		a.Tr.AddPeer(other, []string{cutOff})
		synctest.Wait()
		a.Tell("while a dials b, the list of b's URLs becomes empty; then the dial fails")
		a.Tr.UpdatePeer(other, nil)
		time.Sleep(2 * time.Second)
		expect(a, ruleStale, "b is reachable", false, !a.Tr.ActiveSince(other).IsZero())
	})
}
