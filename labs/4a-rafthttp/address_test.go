package traffic

import (
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/memnet"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// Task 4A.1: choosing a peer URL. Member a has several URLs for member b, but b listens at only one of them.
// Member a dials once for each of its two streams, so two dials may fail at the same time.

const (
	refusing = "http://refusing:1" // A dial to this URL is refused immediately.
	cutOff   = "http://cutoff:1"   // A dial to this URL times out after a second.
)

// network returns a network in which member a cannot reach the URL cutOff.
func network(t *testing.T) *memnet.Network {
	n := memnet.New()
	l, err := n.Host("cutoff").Listen("cutoff:1")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	n.Cut("cutoff", hostOf(me))
	return n
}

// expectStreams gives member a the URLs for member b, waits for the given time, and checks that a has
// established both of its streams.
func expectStreams(t *testing.T, rule string, what explain.Words, after time.Duration, urls ...string) {
	synctest.Test(t, func(t *testing.T) {
		n := network(t)
		a, b := start(t, n, me), start(t, n, other)
		defer b.Stop()
		defer a.Stop()

		b.Tr.AddPeer(me, []string{urlOf(me)})
		synctest.Wait()
		a.Tr.AddPeer(other, urls)
		a.Tell(lang.Text{
			EN: "b's URLs are %v, and only %s works. Both streams of a dial the first URL at the same time",
			ZH: "b的URL是%v，其中只有%s能用。a的兩個stream同時連第一個URL",
		}, urls, urlOf(other))

		time.Sleep(after)
		synctest.Wait()
		streams := b.Tr.Channel(me, pb.MsgApp) + ", " + b.Tr.Channel(me, pb.MsgHeartbeat)
		expect(a, rule, what, rafthttp.ChannelMsgApp+", "+rafthttp.ChannelMessage, streams)
	})
}

// If a dial fails, member a tries the next URL of member b. In the first case, the first URL refuses the connection,
// and both streams must be established within a second. In the second, the first URL works, and they must be
// established immediately.
func TestTheNextAddressIsTried(t *testing.T) {
	// The list has three URLs so that skipping one for each of the two failed dials does not lead back to the first.
	what := lang.Text{EN: "streams to a after a second", ZH: "一秒後，b發訊息給a所走的通道"}
	expectStreams(t, ruleNext, what, time.Second, refusing, urlOf(other), urlOf(other))

	what = lang.Text{EN: "streams to a right from the start", ZH: "剛開始時，b發訊息給a所走的通道"}
	expectStreams(t, ruleNext, what, 0, urlOf(other))
}

// Both streams dial the first URL and time out. The first failure moves member a on to the second URL, and the
// second failure must not move it back. A failure must also be harmless if the list of URLs has become empty.
//
// A dial to the URL cutOff times out after a second, and urlOf(other) is b's working URL.
func TestAStaleFailureChangesNothing(t *testing.T) {
	what := lang.Text{EN: "streams to a, half a second after both dials have failed", ZH: "兩次連線都失敗之後再過半秒，b發訊息給a所走的通道"}
	expectStreams(t, ruleStale, what, 1500*time.Millisecond, cutOff, urlOf(other))

	synctest.Test(t, func(t *testing.T) {
		a := start(t, network(t), me)
		defer a.Stop()

		a.Tr.AddPeer(other, []string{cutOff})
		synctest.Wait()
		a.Tell(lang.Text{
			EN: "while a dials b, the list of b's URLs becomes empty; then the dial fails",
			ZH: "a正在連b時，b的URL列表被清空了，隨後這次連線失敗",
		})
		a.Tr.UpdatePeer(other, nil)
		time.Sleep(2 * time.Second)
		expect(a, ruleStale, lang.Text{EN: "b is reachable", ZH: "是否連上了b"}, false, !a.Tr.ActiveSince(other).IsZero())
	})
}
