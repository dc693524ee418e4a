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
	receiptTitle    = lang.Text{EN: "3. The same story, but A also writes a receipt:", ZH: "3. 過程相同，但A還寫了一張回執："}

	timeoutReply = lang.Text{EN: "timed out", ZH: "逾時"}
	refusedReply = lang.Text{EN: "refused", ZH: "被拒絕"}
	receiptReply = lang.Text{EN: "refused, found %s", ZH: "被拒絕，但讀到了%s"}

	timesOut      = lang.Text{EN: "A's write takes effect, but A gets only a timeout.", ZH: "A的寫入生效了，A卻只等到逾時。"}
	replacesValue = lang.Text{EN: "B has read a=1, and replaces it with a=2.", ZH: "B讀到a=1之後，把它改成a=2。"}
	undoesWrite   = lang.Text{EN: "A's second copy overwrites the value that B wrote.", ZH: "A重送的請求覆蓋了B寫入的值。"}
	hasNoEffect   = lang.Text{EN: "The key has changed, so A's second copy writes nothing.", ZH: "鍵已經變了，A重送的請求什麼也沒寫入。"}
	findsReceipt  = lang.Text{EN: "The receipt tells A that its first copy has succeeded.", ZH: "A讀到了回執，可見第一個請求已經成功。"}
)

// playRetry shows a client repeating a write after a timeout, first without a condition, then with one, and
// then with a receipt as well. Each story gets a new cluster, so that the revisions are the same in all.
func playRetry(story lang.Story) error {
	return errors.Join(
		inCluster(func(c *cluster) { retryWrite(c, false) }, "m1", "m2", "m3")(story),
		inCluster(func(c *cluster) { retryWrite(c, true) }, "m1", "m2", "m3")(story),
		inCluster(retryWithReceipt, "m1", "m2", "m3")(story))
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

	again := sequence.Call{From: laneA, To: theCluster, Ask: "A: retry", Reply: refusedReply}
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

// retryWithReceipt lets client A find out whether its first attempt has succeeded.
func retryWithReceipt(c *cluster) {
	const receipt = "receipts/17"
	a, b := c.client("A", "m3"), c.client("B", "m1")
	read := c.put(a, "a", "0")
	send := func() (*clientv3.TxnResponse, error) {
		return a.Txn(c.ctx).If(clientv3.Compare(clientv3.ModRevision("a"), "=", read)).
			Then(clientv3.OpPut("a", "1"), clientv3.OpPut(receipt, "ok")).
			Else(clientv3.OpGet(receipt)).Commit()
	}

	laneA, laneB := lane("A"), lane("B")
	d := sequence.New(c.Story, watchHint, c.history(b), laneA, theCluster, laneB)
	request := fmt.Sprintf("A: if mod_revision=%d: put a=1, %s", read, receipt)
	attempt := sequence.Call{From: laneA, To: theCluster, Ask: request, Reply: timeoutReply}

	c.Title(receiptTitle)
	c.slowM3.Store(true)
	c.expect("A: first copy", errorOf(send()), "timed out")
	d.Draw("receipt first", attempt, timesOut)

	c.put(b, "a", "2")
	d.Draw("receipt between", sequence.Call{From: laneB, To: theCluster, Ask: "B: put a=2", Reply: "OK"}, replacesValue)

	found := play.Get(send()).Responses[0].GetResponseRange().GetKvs()
	c.expect("A: second copy finds", pairs(found...), receipt)
	attempt.Ask = "A: retry"
	attempt.Reply = receiptReply.With(receipt)
	d.Draw("receipt again", attempt, findsReceipt)
}
