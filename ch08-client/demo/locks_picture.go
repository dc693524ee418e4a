package demo

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
)

var (
	theCluster = lane("etcd")
	theSTM     = lane("STM")

	theFileServer = sequence.Party{Name: lang.Text{EN: "File server", ZH: "檔案伺服器"}}
)

func contender(name string) sequence.Party {
	p := lane(name)
	p.Thick = lang.Text{EN: "got the lock", ZH: "拿到了鎖"}
	return p
}

// contenders draws a sequence diagram of the sessions that compete for a lock. A session's timeline is
// drawn as a thick line while that session believes that it holds the lock. A row below the timelines
// shows the queue of lock keys that is really stored in etcd.
type contenders struct {
	*sequence.Diagram
	cluster *cluster
	client  *clientv3.Client
	names   map[int64]string // maps lease IDs to contenders' names
}

// begin starts a new diagram for the named sessions. The first numHolders of them start out believing
// that they hold the lock.
func (l *contenders) begin(numHolders int, names ...string) {
	var parties []sequence.Party
	for _, name := range names {
		parties = append(parties, contender(name))
	}
	l.Diagram = sequence.New(l.cluster.Story, lockHint, l.rows, append(parties, theCluster)...)
	l.Thick = slices.Clone(parties[:numHolders])
}

// queue returns the keys in the lock's queue, oldest first.
func (l *contenders) queue() []*mvccpb.KeyValue {
	oldestFirst := clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend)
	return play.Get(l.client.Get(l.cluster.ctx, "lock/", clientv3.WithPrefix(), oldestFirst)).Kvs
}

func (l *contenders) rows() []sequence.Row {
	queue := sequence.Row{Name: lang.Text{EN: "Queue", ZH: "佇列"}}
	for _, kv := range l.queue() {
		queue.Boxes = append(queue.Boxes, sequence.Box{Text: "lock/" + l.names[kv.Lease], Rev: kv.CreateRevision})
	}
	return []sequence.Row{queue, l.cluster.dataRow(l.client, "data")}
}

func (c *cluster) dataRow(client *clientv3.Client, key string) sequence.Row {
	row := sequence.Row{Name: lang.Text{EN: "Data", ZH: "資料"}}
	for _, kv := range play.Get(client.Get(c.ctx, key)).Kvs {
		row.Boxes = append(row.Boxes, change(kv))
	}
	return row
}

// joined draws a call to Lock. If the call has already returned, it draws the result too.
func (l *contenders) joined(name string, session *concurrency.Session, locked chan string) {
	l.names[int64(session.Lease())] = name
	c := sequence.Call{From: contender(name), To: theCluster, Ask: name + ": Lock"}
	if len(locked) == 0 {
		queue := l.queue()
		ahead := queue[len(queue)-2]
		c.Ask += ", watch lock/" + l.names[ahead.Lease]
		l.Draw("lock "+name, c, waitsInQueue.With(name))
		return
	}

	// Draw the request as a separate step, so that the session appears as a holder only with the reply.
	l.Draw("ask "+name, c, joinsQueue.With(name))

	result := <-locked
	locked <- result // put it back for the demo to read
	c.Ask = ""
	c.Reply = name + ": " + result
	c.Wrong = len(l.Thick) > 0
	sentence := isOldest.With(name)
	if c.Wrong {
		sentence = hasTwoOwners
	}
	l.Thick = append(l.Thick, c.From)
	l.Draw("lock "+name, c, sentence)
}

// returned draws the outcome of a Lock call that had to wait, and returns result unchanged.
func (l *contenders) returned(name, result string) string {
	c := sequence.Call{From: contender(name), To: theCluster, Reply: name + ": " + result}
	sentence := findsNoKey.With(name)
	if result == "OK" {
		l.Thick = append(l.Thick, c.From)
		sentence = followsOn.With(name)
		c.Wrong = !slices.ContainsFunc(l.queue(), func(kv *mvccpb.KeyValue) bool { return l.names[kv.Lease] == name })
		if c.Wrong {
			sentence = ownsWithoutKey.With(name)
		}
	}
	l.Draw("result "+name, c, sentence)
	return result
}

// wrote draws a write that was conditional on holding the lock.
func (l *contenders) wrote(name string, token int64, succeeded bool) {
	ask := fmt.Sprintf("%s: put if IsOwner, token\u00a0%d", name, token)
	c := sequence.Call{From: contender(name), To: theCluster, Ask: ask, Reply: refusedReply}
	sentence := isFenced
	if succeeded {
		c.Reply = "OK"
		sentence = isStillOwner
	}
	l.Draw("write "+name, c, sentence.With(name, token))
}

// drawFileServer shows what the tokens of A and B achieve outside etcd, at a server that refuses any
// token below the highest that it has seen.
func drawFileServer(story lang.Story, tokenA, tokenB int64) {
	var highest int64
	rows := func() []sequence.Row {
		return []sequence.Row{{Name: highestToken, Boxes: []sequence.Box{{Text: fmt.Sprint(highest)}}}}
	}
	d := sequence.New(story, lockHint, rows, contender("A"), theFileServer, contender("B"))

	send := func(frame, name, request string, token int64) {
		ask := fmt.Sprintf("%s: %s, token\u00a0%d", name, request, token)
		c := sequence.Call{From: contender(name), To: theFileServer, Ask: ask, Reply: "OK"}
		sentence := acceptsToken
		if token < highest {
			c.Reply, sentence = refusedReply, refusesToken
		}
		if token > highest {
			highest = token
			d.Thick = append(d.Thick, c.From)
		}
		d.Draw(frame, c, sentence.With(token))
	}
	send("file write", "A", "write", tokenA)
	send("file read", "B", "read", tokenB)
	send("file late", "A", "write", tokenA)
}

// drawUnfenced adds an epilogue that appears only in the diagram. Session A, which still believes that it
// holds the lock, writes without its fencing token and overwrites the real owner's data.
func (l *contenders) drawUnfenced(owner *concurrency.Mutex) {
	l.begin(2, "A", "D")
	r := play.Get(l.client.Txn(l.cluster.ctx).If(owner.IsOwner()).Then(clientv3.OpPut("data", "D")).Commit())
	l.wrote("D", owner.FencingToken(), r.Succeeded)

	l.cluster.put(l.client, "data", "A")
	c := sequence.Call{From: contender("A"), To: theCluster, Ask: "A: put data=A", Reply: "OK", Wrong: true}
	l.Draw("no token", c, overwrites)
}

// commitOf returns the diagram arrow for one attempt to commit an STM transaction. The read argument
// holds the value and revision that the attempt saw for the key "v".
func commitOf(read sequence.Box, reply any) sequence.Call {
	ask := fmt.Sprintf("if mod_revision=%d: put v=%sx", read.Rev, read.Text)
	return sequence.Call{From: theSTM, To: theCluster, Ask: ask, Reply: reply}
}

var (
	lockHint = lang.Text{EN: "A lane is thick while its program believes that it holds the lock. A number in a circle is a revision.", ZH: "程式自認持有鎖的期間，它的線是粗的。圓點裡的數字是revision。"}

	joinsQueue     = lang.Text{EN: "%s calls Lock, which puts its key into the queue.", ZH: "%s呼叫Lock，把自己的鍵放進佇列。"}
	isOldest       = lang.Text{EN: "%s's key is the oldest in the queue, so it gets the lock.", ZH: "%s的鍵在佇列中最早創建，所以它得到鎖。"}
	waitsInQueue   = lang.Text{EN: "%s adds its key, and waits for the key just ahead of it.", ZH: "%s寫入自己的鍵，然後等待緊排在前面的那個鍵。"}
	stopsRenewing  = lang.Text{EN: "A stops renewing", ZH: "A不再續約"}
	isPaused       = lang.Text{EN: "A no longer renews its lease, like a program that is paused.", ZH: "A不再續約，就像程式被暫停了。"}
	followsOn      = lang.Text{EN: "A's lease has expired, and %s gets the lock. Nobody tells A.", ZH: "A的租約結束，%s得到了鎖，卻沒有誰通知A。"}
	isFenced       = lang.Text{EN: "%s's key from revision %d is gone, so etcd refuses its write.", ZH: "%s在revision %d創建的鍵已經不在，所以etcd拒絕它的寫入。"}
	isStillOwner   = lang.Text{EN: "%s's key from revision %d still exists, so its write succeeds.", ZH: "%s在revision %d創建的鍵還在，所以寫入成功。"}
	leaseEnds      = lang.Text{EN: "C loses its lease", ZH: "C的租約結束"}
	losesItsKey    = lang.Text{EN: "C's key is deleted with its lease. C is still waiting for B.", ZH: "C的鍵隨著租約消失，C仍然在等B。"}
	unlocks        = lang.Text{EN: "B deletes its key. That wakes C.", ZH: "B刪除自己的鍵，喚醒了C。"}
	findsNoKey     = lang.Text{EN: "%s finds that its own key is gone, and Lock fails.", ZH: "%s發現自己的鍵不在了，Lock失敗。"}
	ownsWithoutKey = lang.Text{EN: "Lock succeeds for %s, which has no key in the queue.", ZH: "%s在佇列裡沒有鍵，Lock卻成功了。"}
	hasTwoOwners   = lang.Text{EN: "D finds the queue empty. C and D both have the lock.", ZH: "D看到佇列是空的，C和D都得到了鎖。"}
	overwrites     = lang.Text{EN: "Without the token, nothing stops A from overwriting the owner's data.", ZH: "不帶token，就沒有什麼擋得住A：它覆寫了持有者的資料。"}

	highestToken = lang.Text{EN: "Top token", ZH: "最大token"}
	acceptsToken = lang.Text{EN: "The file server accepts token %d, and remembers it.", ZH: "檔案伺服器接受了token %d，並把它記下。"}
	refusesToken = lang.Text{EN: "The file server has seen a higher token than %d.", ZH: "檔案伺服器已經見過比%d更大的token。"}

	conflictReply = lang.Text{EN: "refused; %s", ZH: "被拒絕 %s"}
	remembersRead = lang.Text{EN: "The STM reads v, and remembers its mod_revision.", ZH: "STM讀取v，並記下它的mod_revision。"}
	writesBetween = lang.Text{EN: "There is no lock, so another client is free to write v.", ZH: "沒有鎖，另一個客戶端照樣能寫入v。"}
	conflicts     = lang.Text{EN: "The condition fails. Nothing is written, and the function runs again.", ZH: "條件不成立，什麼都沒有寫入，函式再執行一次。"}
	commits       = lang.Text{EN: "The second attempt commits. No update is lost.", ZH: "第二次嘗試提交成功，沒有遺失任何更新。"}
)
