package demo

import (
	"fmt"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
)

var (
	leaseTitle   = lang.Text{EN: "A service attaches its key to a 9 s lease and keeps it alive:", ZH: "一個服務為9秒的租約續約，它的鍵綁定這個租約："}
	queueTitle   = lang.Text{EN: "1. A, B and C call Lock; then A stops renewing its lease:", ZH: "1. A、B、C先後呼叫Lock，接著A不再續約："}
	expiredTitle = lang.Text{EN: "2. C loses its lease while waiting; then B unlocks:", ZH: "2. C還在等待，租約就結束了；接著B解鎖："}
	stmTitle     = lang.Text{EN: "3. An STM appends x to a value; another client writes in between:", ZH: "3. STM在值的後面加上x，另一個客戶端卻搶先寫入："}
)

// playLease shows a lease being renewed, and what the lease's holder and an observer see when the renewals
// stop getting through.
func playLease(c *cluster) {
	service, observer := c.client("service", "m1"), c.client("observer", "m1")
	start := time.Now()
	show := func(event string) { c.Show("%2d s  %s", time.Since(start)/time.Second, event) }

	c.Title(leaseTitle)
	lease := play.Get(service.Grant(c.ctx, 9)).ID
	c.put(service, "services/s1", "up", clientv3.WithLease(lease))
	watch := observer.Watch(c.ctx, "services/", clientv3.WithPrefix())
	show("Grant, and Put services/s1")

	renewed := play.Get(service.KeepAlive(c.ctx, lease))
	for range 3 {
		show(fmt.Sprintf("renewed: TTL %d", (<-renewed).TTL))
	}

	time.Sleep(time.Second)
	c.Network().Cut("service", "m1")
	show("the service is cut off")
	event := (<-watch).Events[0]
	show(fmt.Sprintf("observer: %v %s", event.Type, event.Kv.Key))
	play.Check(event.Type == clientv3.EventTypeDelete, "the key is deleted with its lease")

	_, open := <-renewed
	play.Check(!open, "the client gives up on the lease")
	show("service: the channel of KeepAlive is closed")
}

// playLock shows sessions competing for a lock, and how the fencing token blocks writes from a session
// that has lost the lock.
func playLock(c *cluster) {
	client := c.client("client", "m1")
	l := &contenders{cluster: c, client: client, names: map[int64]string{}}
	l.begin(0, "A", "B", "C")

	// join creates a session and calls Lock in the background. The channel delivers the result.
	join := func(name string) (*concurrency.Session, *concurrency.Mutex, <-chan string) {
		session := play.Get(concurrency.NewSession(client))
		mutex := concurrency.NewMutex(session, "lock")
		locked := make(chan string, 1)
		go func() { locked <- errorOf(0, mutex.Lock(c.ctx)) }()
		time.Sleep(time.Second)
		l.joined(name, session, locked)
		return session, mutex, locked
	}

	sessionA, a, lockedA := join("A")
	_, b, lockedB := join("B")
	sessionC, _, lockedC := join("C")

	c.Title(queueTitle)
	for i, kv := range l.queue() {
		c.Show("lock/<lease of %c>, create_revision %d", 'A'+i, kv.CreateRevision)
	}

	c.expect("A: Lock returns", <-lockedA, "OK")
	sessionA.Orphan()
	l.Draw("paused", sequence.Call{From: contender("A"), Note: stopsRenewing, Lost: "party"}, isPaused)
	c.expect("B: Lock returns", l.returned("B", <-lockedB), "OK")

	write := func(name string, m *concurrency.Mutex) string {
		r := play.Get(client.Txn(c.ctx).If(m.IsOwner()).Then(clientv3.OpPut("data", "1")).Commit())
		l.wrote(name, m.FencingToken(), r.Succeeded)
		return fmt.Sprintf("token %d, succeeded=%t", m.FencingToken(), r.Succeeded)
	}
	c.expect("B: put if IsOwner", write("B", b), "true")
	c.expect("A: put if IsOwner", write("A", a), "false")
	drawFileServer(c.Story, a.FencingToken(), b.FencingToken())

	c.Title(expiredTitle)
	play.Get(client.Revoke(c.ctx, sessionC.Lease()))
	l.begin(1, "B", "C", "D")
	l.Draw("revoked", sequence.Call{From: contender("C"), Note: leaseEnds, Lost: "party"}, losesItsKey)
	play.Must(b.Unlock(c.ctx))
	l.Thick = nil
	l.Draw("unlock", sequence.Call{From: contender("B"), To: theCluster, Ask: "B: Unlock"}, unlocks)
	resultC := l.returned("C", <-lockedC)
	_, d, lockedD := join("D")
	c.expect("D: Lock returns", <-lockedD, "OK")
	c.expect("C: Lock returns", resultC, "expired")

	playSTM(c, client)
	l.drawUnfenced(d)
}

// playSTM shows a transaction being retried because another client changed a key that the transaction
// had read.
func playSTM(c *cluster, client *clientv3.Client) {
	c.Title(stmTitle)
	c.put(client, "v", "a")
	rows := func() []sequence.Row { return []sequence.Row{c.dataRow(client, "v")} }
	d := sequence.New(c.Story, lockHint, rows, theSTM, theCluster, aWriter)

	attempts := 0
	var read sequence.Box // what the latest attempt read
	done := play.Get(concurrency.NewSTM(client, func(stm concurrency.STM) error {
		value := stm.Get("v")
		attempts++
		c.Show("attempt %d reads v=%s, mod_revision %d", attempts, value, stm.Rev("v"))
		found := fmt.Sprintf("v=%s, revision\u00a0%d", value, stm.Rev("v"))
		if attempts == 1 {
			d.Draw("read", sequence.Call{From: theSTM, To: theCluster, Ask: "Get v", Reply: found}, remembersRead)
			c.Show("another client puts v=b, revision %d", c.put(client, "v", "b"))
			d.Draw("between", sequence.Call{From: aWriter, To: theCluster, Ask: "Put v=b"}, writesBetween)
		} else {
			d.Draw("conflict", commitOf(read, conflictReply.With(found)), conflicts)
		}
		read = sequence.Box{Text: value, Rev: stm.Rev("v")}
		stm.Put("v", value+"x")
		return nil
	}))
	d.Draw("commit", commitOf(read, fmt.Sprint("OK, revision\u00a0", done.Header.Revision)), commits)
	c.expect("result:", c.get(client, "v"), "v=bx")
}
