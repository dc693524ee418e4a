package demo

import (
	"fmt"
	"time"

	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch08-client/clientv3"
)

var (
	quietTitle = lang.Text{
		EN: "Two watches on the key q. Only another key changes, and 11 minutes pass:",
		ZH: "兩個watch都在等鍵q。只有別的鍵被修改，就這樣過了11分鐘：",
	}
	brokenTitle = lang.Text{
		EN: "The history is compacted at revision %d, the connection breaks, and q is written:",
		ZH: "歷史壓縮到revision %d，連線中斷，接著q被寫入：",
	}
	cutOffTitle = lang.Text{EN: "m3 is cut off; m1 accepts k=new. The client of m3 gets:", ZH: "m3被隔離，m1接受了k=new。m3的客戶端得到："}
	healedTitle = lang.Text{EN: "m3 is connected again:", ZH: "m3恢復連線："}
	updateTitle = lang.Text{EN: "1. Two controllers have read pod a at revision %d, and update it:", ZH: "1. 兩個控制器都在revision %d讀到pod a，然後更新它："}
	listTitle   = lang.Text{EN: "2. The pods are listed two per page while pod c changes, and then watched:", ZH: "2. 每頁兩個，分頁列出，期間pod c被修改；接著watch："}
	tooOldTitle = lang.Text{EN: "3. The same requests after a compaction at revision %d:", ZH: "3. 壓縮到revision %d之後，再送出同樣的請求："}
)

// playProgress shows how progress notifications let a watch on an idle key survive a compaction.
func playProgress(c *cluster) {
	client := c.client("client", "m1")
	plain := client.Watch(c.ctx, "q")
	notified := client.Watch(c.ctx, "q", clientv3.WithProgressNotify())
	picture := newHistoryPicture(c.Story)
	first := picture.open("watch", "", 2) // a new store is at revision 1
	second := picture.open("watch", "ProgressNotify", 2)
	picture.draw("watch", beginAtOne)

	var last int64
	for range 5 {
		last = c.put(client, "other", "1")
		picture.Changes[last] = "other=1"
	}
	picture.draw("puts", movesOn.With(last))
	time.Sleep(11 * time.Minute)

	c.Title(quietTitle)
	c.expect("plain watch:", report(plain), "nothing")
	c.expect("WithProgressNotify:", report(notified), fmt.Sprint("no events up to revision ", last))
	second.Next = last + 1
	picture.draw("progress", isNotified)

	c.Title(brokenTitle, last)
	play.Get(client.Compact(c.ctx, last))
	picture.Oldest = last
	picture.draw("compact", losesPast.With(last))

	c.Network().Reset("client", "m1")
	time.Sleep(5 * time.Second)
	written := c.put(client, "q", "1")
	picture.Changes[written] = "q=1"
	first.Broken, second.Broken = true, true
	picture.draw("break", bothResume)

	c.expect("plain watch:", report(plain), "compacted")
	first.Broken, second.Broken = false, false
	first.Fates[first.Next] = "refused"
	picture.draw("compacted", isTooOld)

	c.expect("WithProgressNotify:", report(notified), "q=1")
	second.deliver(written)
	picture.draw("event", isRecent)
}

// playCutOff shows what reads and watches return on a member that is partitioned from the others.
func playCutOff(c *cluster) {
	m1, m3 := c.client("client", "m1"), c.client("client", "m3")
	c.put(m3, "k", "old")
	plain := m3.Watch(c.ctx, "k")
	strict := m3.Watch(clientv3.WithRequireLeader(c.ctx), "k")
	picture := &partition{cluster: c}
	picture.draw("connected", allHaveOld)
	c.Cut("m3")
	picture.IsCut = true
	picture.draw("cut", m3IsCut)
	c.put(m1, "k", "new")
	picture.draw("put", majorityWrites)

	c.Title(cutOffTitle)
	picture.expect("plain watch", report(plain), "nothing", staysSilent)
	picture.expect("serializable get", c.get(m3, "k", clientv3.WithSerializable()), "k=old", readsStale)
	picture.expect("linearizable get", c.get(m3, "k"), noResponse, waitsForLeader)
	picture.expect("watch WithRequireLeader", report(strict), "no leader", endsWithError)

	c.Title(healedTitle)
	c.Heal("m3")
	picture.IsCut = false
	picture.expect("plain watch", report(plain), "k=new", arrivesLate)
}

// playKubernetes makes the requests that a Kubernetes API server uses to update, list and watch objects.
func playKubernetes(c *cluster) {
	client := c.client("client", "m1")
	const pods = "pods/"
	read := c.put(client, pods+"a", "old")
	c.put(client, pods+"b", "old")
	created := c.put(client, pods+"c", "old")

	c.Title(updateTitle, read)
	picture := board.New(c.Story, "pods", apiServers, c.changes(client))
	picture.Draw(threePods, board.Call{Note: serves.With(1)}, board.Call{Client: 1, Note: serves.With(2)})
	picture.PointOut(pods+"a", "resourceVersion")
	update := func(server int, value string) string {
		r := play.Get(client.Txn(c.ctx).If(clientv3.Compare(clientv3.ModRevision(pods+"a"), "=", read)).
			Then(clientv3.OpPut(pods+"a", value)).Commit())
		drawUpdate(picture, server, fmt.Sprintf("if mod_revision = %d\nput pods/a %s", read, value), r.Succeeded)
		return fmt.Sprintf("succeeded=%t, revision %d", r.Succeeded, r.Header.Revision)
	}
	c.expect("first update:", update(0, "on"), "true")
	c.expect("second update:", update(1, "off"), "false")

	c.Title(listTitle)
	first := play.Get(client.Get(c.ctx, pods, clientv3.WithPrefix(), clientv3.WithLimit(2)))
	listed := first.Header.Revision
	c.expect(fmt.Sprintf("page 1, finds revision %d:", listed), pairs(first.Kvs...), "b=old")
	picture.PointOut("")
	picture.Draw(firstPage, board.Call{Request: "get pods/ --limit=2", Response: pairs(first.Kvs...), ReadAt: listed})
	play.Get(client.Txn(c.ctx).If(clientv3.Compare(clientv3.ModRevision(pods+"c"), "=", created)).
		Then(clientv3.OpPut(pods+"c", "new")).Commit())
	request := fmt.Sprintf("if mod_revision = %d\nput pods/c new", created)
	picture.Draw(podChanges, board.Call{Client: 1, Request: request})

	// resume reads the second page and starts the watch, and checks that both give the expected results.
	resume := func(page, event string) {
		after := string(first.Kvs[1].Key) + "\x00"
		second := c.get(client, after, clientv3.WithRange(clientv3.GetPrefixRangeEnd(pods)), clientv3.WithRev(listed))
		c.expect(fmt.Sprintf("page 2, at revision %d:", listed), second, page)
		drawResult(picture, secondPage, second, board.Call{Request: fmt.Sprint("get … --rev=", listed), ReadAt: listed})

		watched := report(client.Watch(c.ctx, pods, clientv3.WithPrefix(), clientv3.WithRev(listed+1)))
		c.expect(fmt.Sprintf("watch from revision %d:", listed+1), watched, event)
		drawResult(picture, watchesRest, watched,
			board.Call{Request: fmt.Sprint("watch pods/ --rev=", listed+1), ReadAt: listed, WatchFrom: listed + 1})
	}
	resume("c=old", "c=new")

	last := c.put(client, "nodes/n", "up")
	c.Title(tooOldTitle, last)
	play.Get(client.Compact(c.ctx, last))
	picture.Draw(losesPast.With(last), board.Call{Client: 1, Request: fmt.Sprint("compact ", last)})
	resume("compacted", "compacted")
}
