package demo

import (
	"errors"
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch08-client/clientv3"
)

var (
	plainRetryTitle = lang.Text{EN: "1. A's put times out, B changes the key, and A tries again:", ZH: "1. A的put逾時，B修改了這個鍵，接著A重試："}
	safeRetryTitle  = lang.Text{EN: "2. The same story, but A's put has a condition:", ZH: "2. 過程相同，但A的put帶有條件："}

	timeoutReply = lang.Text{EN: "timed out", ZH: "逾時"}
	refusedReply = lang.Text{EN: "refused", ZH: "被拒絕"}

	timesOut      = lang.Text{EN: "A's write takes effect, but A gets only a timeout.", ZH: "A的寫入生效了，A卻只等到逾時。"}
	replacesValue = lang.Text{EN: "B has read a=1, and replaces it with a=2.", ZH: "B讀到a=1之後，把它改成a=2。"}
	undoesWrite   = lang.Text{EN: "A's second copy overwrites the value that B wrote.", ZH: "A重送的請求覆蓋了B寫入的值。"}
	hasNoEffect   = lang.Text{EN: "The key has changed, so A's second copy writes nothing.", ZH: "鍵已經變了，A重送的請求什麼也沒寫入。"}
)

// playRetry shows a client repeating a write after a timeout, first without a condition and then with one.
// Each story gets a new cluster, so that the revisions are the same in both.
func playRetry(story lang.Story) error {
	return errors.Join(
		inCluster(func(c *cluster) { retryWrite(c, false) }, "m1", "m2", "m3")(story),
		inCluster(func(c *cluster) { retryWrite(c, true) }, "m1", "m2", "m3")(story))
}

// retryWrite lets client A send the same write twice, while client B changes the key in between.
func retryWrite(c *cluster, conditional bool) {
	a, b := c.client("A", "m3"), c.client("B", "m1")
	read := c.put(a, "a", "0")

	title, kind, request := plainRetryTitle, "plain", "A: put a=1"
	wantFinal := "a=1"
	var conditions []clientv3.Cmp // a transaction without conditions behaves like a plain put
	if conditional {
		title, kind = safeRetryTitle, "conditional"
		request = fmt.Sprintf("A: if mod_revision=%d: put a=1", read)
		wantFinal = "a=2"
		conditions = append(conditions, clientv3.Compare(clientv3.ModRevision("a"), "=", read))
	}
	send := func() (*clientv3.TxnResponse, error) {
		return a.Txn(c.ctx).If(conditions...).Then(clientv3.OpPut("a", "1")).Commit()
	}

	laneA, laneB := lane("A"), lane("B")
	d := sequence.New(c.Story, watchHint, c.history(b), laneA, theCluster, laneB)

	c.Title(title)
	c.slowM3.Store(true)
	c.expect(request, errorOf(send()), "timed out")
	d.Draw(kind+" first", sequence.Call{From: laneA, To: theCluster, Ask: request, Reply: timeoutReply}, timesOut)

	c.expect("B: get a", c.get(b, "a"), "a=1")
	c.expect("B: put a=2", errorOf(b.Put(c.ctx, "a", "2")), "OK")
	d.Draw(kind+" between", sequence.Call{From: laneB, To: theCluster, Ask: "B: put a=2", Reply: "OK"}, replacesValue)

	again := sequence.Call{From: laneA, To: theCluster, Ask: request, Reply: refusedReply}
	result := "refused"
	sentence := hasNoEffect
	if play.Get(send()).Succeeded {
		again.Reply, again.Wrong, sentence = "OK", true, undoesWrite
		result = "OK"
	}
	c.Show("%-29s %s", request, result)
	d.Draw(kind+" again", again, sentence)
	c.expect("B: get a", c.get(b, "a"), wantFinal)
}
