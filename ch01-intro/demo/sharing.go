package demo

import (
	"errors"
	"fmt"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// A plainStore keeps the latest value of each key, and announces each change as it happens.
type plainStore struct {
	data   map[string]string
	notify func(value string) // nil while no client is listening
}

// put overwrites the value of key, and tells the client that is listening, if there is one.
func (s *plainStore) put(key, value string) {
	s.data[key] = value
	if s.notify != nil {
		s.notify(value)
	}
}

// state returns what a picture shows of the store.
func (s *plainStore) state() board.Store {
	return board.Store{Kind: "plain", Values: s.data}
}

// banned is the key that holds the list of banned users.
const banned = "banned"

// sharing plays the example of the chapter's lesson, in which the web servers A and B share a list of
// banned users. It shows three failures of a plain store, and how etcd's model avoids each of them.
func sharing(story lang.Story) error {
	plain := &plainStore{data: map[string]string{banned: "Ed"}}
	store := model.New()
	do(store, put(banned, "Ed"))

	loseUpdate(story, plain)
	drawVersions(story)
	retryUpdate(story, store)
	missChanges(story, plain)
	resumeWatch(story, store)
	crashServer(story)
	return nil
}

// bans lists the user that each server wants to ban.
var bans = []struct{ server, user string }{{"A", "Jo"}, {"B", "Cy"}}

// loseUpdate lets both servers read the list before either writes, so B overwrites the ban of A.
func loseUpdate(story lang.Story, plain *plainStore) {
	story.Title(lostTitle)
	picture := board.New(story, "lost", servers, plain.state)
	picture.Draw(shareList)
	list := plain.data[banned]
	story.Show("A and B get %s", list)
	picture.Draw(bothRead,
		call{Request: "get banned", Response: list, Note: wantsBan.With("Jo")},
		call{Client: 1, Request: "get banned", Response: list, Note: wantsBan.With("Cy")})

	for i, ban := range bans {
		longer := list + "," + ban.user
		plain.put(banned, longer)
		story.Show("%s put %s", ban.server, longer)
		picture.Draw(writesList.With(ban.server, longer),
			call{Note: believesBan.With("Jo"), Wrong: !strings.Contains(longer, "Jo")},
			call{Client: i, Request: "put banned " + longer, Response: "OK", Note: believesBan.With(ban.user)})
	}
	story.Show("the store has %s", plain.data[banned])
}

// drawVersions draws how a counter reveals that A has written the list since B read it.
func drawVersions(story lang.Story) {
	store := model.New()
	do(store, put(banned, "Ed"), put(banned, "Ed,Jo"))
	picture := board.New(story, "count", servers, historyOf("etcd", store))
	picture.PointOut(banned, "version")
	picture.Draw(writesList.With("A", "Ed,Jo"), call{Request: "put banned Ed,Jo"}, call{Client: 1, Note: readVersion})
}

// retryUpdate repeats the race with transactions. A server whose compare fails reads the list again
// and retries, so both bans survive.
func retryUpdate(story lang.Story, store *model.Store) {
	story.Title(retryTitle)
	picture := board.New(story, "retry", servers, historyOf("etcd", store))
	picture.PointOut(banned, "mod_revision")
	read := get(store, banned, 0)
	picture.Draw(bothRead, call{Holds: board.Changes(read)}, call{Client: 1, Holds: board.Changes(read)})

	for i, ban := range bans {
		for {
			longer := string(read.Value) + "," + ban.user
			resp := play.Get(store.Txn(&pb.TxnRequest{
				Compare: []*pb.Compare{modIs(banned, read.ModRevision)}, // if
				Success: []*pb.RequestOp{putOp(banned, longer)},         // then
			}))
			story.Show("%s if mod_revision = %d put %-8s  succeeded %v",
				ban.server, read.ModRevision, longer, resp.Succeeded)

			attempt := txnCall(i, fmt.Sprintf("if mod_revision = %d\nput banned %s", read.ModRevision, longer), resp)
			attempt.Holds = board.Changes(read)
			picture.Draw(triesList.With(ban.server, resp.Succeeded), attempt)
			if resp.Succeeded {
				break
			}

			read = get(store, banned, 0)
			story.Show("%s get %s  mod_revision %d", ban.server, read.Value, read.ModRevision)
			picture.Draw(readsAgain,
				call{Client: i, Request: "get banned", Response: string(read.Value), Holds: board.Changes(read)})
		}
	}
}

// whileAway lists the values that A writes while B is disconnected.
var whileAway = []string{"Jo,Cy", "Jo,Cy,Vi"}

// missChanges disconnects B while A changes the list. The plain store keeps no record of its
// announcements, so B's copy is still wrong after B reconnects.
func missChanges(story lang.Story, plain *plainStore) {
	story.Title(missedTitle)
	var copyOfB string
	listen := func(list string) { copyOfB = list }
	picture := board.New(story, "missed", servers, plain.state)
	write := func(list, status string) {
		plain.put(banned, list)
		story.Show("A put %-8s  B is %-7s  B has %s", list, status, copyOfB)
		picture.Draw(writesList.With("A", list),
			call{Request: "put banned " + list},
			call{
				Client: 1, Response: list, Offline: plain.notify == nil,
				Note: hasCopy.With(copyOfB), Wrong: copyOfB != list,
			})
	}

	plain.notify = listen
	write("Ed,Jo,Cy", "online")
	plain.notify = nil
	for _, list := range whileAway {
		write(list, "offline")
	}

	plain.notify = listen
	story.Show("B is online again             B has %s", copyOfB)
	picture.Draw(staysWrong, call{Client: 1, Note: hasCopy.With(copyOfB), Wrong: copyOfB != plain.data[banned]})
}

// resumeWatch repeats the disconnection with a store that keeps its history. It continues from
// retryUpdate, which left the store at revision 4, so B watches from revision 5.
func resumeWatch(story lang.Story, store *model.Store) {
	story.Title(resumeTitle)
	picture := board.New(story, "resume", servers, historyOf("etcd", store))
	away := call{Client: 1, Holds: board.Changes(get(store, banned, 0)), Offline: true}
	picture.Draw(goesOffline, away)
	for _, list := range whileAway {
		do(store, put(banned, list))
		story.Show("A put %-8s  revision %d", list, store.Rev())
		picture.Draw(writesList.With("A", list), call{Request: "put banned " + list})
	}

	story.Show("B watch from 5 gets %q", valuesFrom(store, banned, 5))
	received := changesOf(eventsFrom(store, banned, 5))
	watch := call{Client: 1, Request: "watch from 5", WatchFrom: 5, Holds: received}
	picture.Draw(catchesUp, watch)

	// The last two frames show what would have happened if B had stayed away until after a compaction.
	do(store, put("lang", "Go"), &pb.CompactionRequest{Revision: 7})
	picture.Draw(staysAway, away)

	_, _, err := store.Events(play.Get(store.Watch(&pb.WatchCreateRequest{Key: []byte(banned), StartRevision: 5})))
	play.Check(errors.Is(err, model.ErrCompacted), "the watch is refused")
	watch.Holds, watch.Response, watch.Refused = away.Holds, "compacted", true
	picture.Draw(isTooLate, watch)
}

// crashServer registers both servers in both stores, and simulates the ten seconds after B has crashed.
func crashServer(story lang.Story) {
	story.Title(crashTitle)
	plain := &plainStore{data: map[string]string{"web/a": "up", "web/b": "up"}}
	store := model.New()
	do(store,
		&pb.LeaseGrantRequest{ID: 1, TTL: 10}, putLeased("web/a", 1),
		&pb.LeaseGrantRequest{ID: 2, TTL: 10}, putLeased("web/b", 2))
	picture := board.New(story, "crash", servers, historyOf("etcd", store), plain.state)
	picture.Draw(bothRegister, call{Request: "put web/a"}, call{Client: 1, Request: "put web/b"})

	for second := range 11 {
		store.Advance(time.Duration(second) * time.Second)
		do(store, &pb.LeaseKeepAliveRequest{ID: 1}) // only A is alive to renew its lease
		switch second {
		case 9, 10:
			inEtcd := keysIn(store, "web/", "web0") // all keys with the prefix web/
			story.Show("second %2d  plain %v  etcd %v", second, plain.data, inEtcd)
			drawSilence(picture, store, "LeaseKeepAlive")
		}
	}
}

// These are the explanations that sharing prints and draws, in the order in which they appear.
var (
	aboutSharing = lang.Text{EN: "three ways in which a plain store fails", ZH: "普通的鍵值儲存會出的三種問題"}
	lostTitle    = lang.Text{
		EN: "1. A plain store. Server A bans Jo, and at the same time server B bans Cy:",
		ZH: "1. 普通的儲存。伺服器A封禁Jo，同時伺服器B封禁Cy：",
	}
	servers     = []lang.Text{{EN: "Server A", ZH: "伺服器A"}, {EN: "Server B", ZH: "伺服器B"}}
	shareList   = lang.Text{EN: "Two servers share a list of banned users.", ZH: "兩台伺服器共用一份黑名單。"}
	wantsBan    = lang.Text{EN: "wants to ban %s", ZH: "想封禁%s"}
	believesBan = lang.Text{EN: "thinks %s is banned", ZH: "以為%s已被封禁"}
	bothRead    = lang.Text{EN: "Both servers read the list Ed.", ZH: "兩台伺服器讀到的名單都是Ed。"}
	writesList  = lang.Text{EN: "Server %s writes the list %s.", ZH: "伺服器%s把名單改成%s。"}
	readVersion = lang.Text{EN: "has read version 1", ZH: "讀到的是version 1"}
	retryTitle  = lang.Text{
		EN: "2. The same with etcd. Both servers have read the list Ed at mod_revision 2:",
		ZH: "2. 換成etcd。兩台伺服器讀到的名單都是Ed，mod_revision都是2：",
	}
	triesList = lang.Text{
		EN: "Server %s sends a transaction. In the response, succeeded is %v.",
		ZH: "伺服器%s送出交易，回覆中的succeeded是%v。",
	}
	readsAgain  = lang.Text{EN: "B reads the list again.", ZH: "B重新讀取名單。"}
	missedTitle = lang.Text{
		EN: "3. A plain store tells B about each change, but B loses its connection for a while:",
		ZH: "3. 普通的儲存把每次變更通知給B，但是B斷線了一陣子：",
	}
	hasCopy     = lang.Text{EN: "its copy: %s", ZH: "副本：%s"}
	staysWrong  = lang.Text{EN: "B is connected again, but its copy stays wrong.", ZH: "B重新連上了，但它的副本仍然是錯的。"}
	resumeTitle = lang.Text{
		EN: "4. The same with etcd. B has seen revision 4 when it loses its connection:",
		ZH: "4. 換成etcd。B斷線之前，已經看到了revision 4：",
	}
	goesOffline = lang.Text{
		EN: "B has seen revision 4, and loses its connection.",
		ZH: "B看到revision 4之後斷線了。",
	}
	catchesUp  = lang.Text{EN: "A watch from revision 5 gets both changes.", ZH: "從revision 5開始的watch，收到了這兩次變更。"}
	staysAway  = lang.Text{EN: "Suppose that B is still away when we compact at 7.", ZH: "假設壓縮到7時，B還沒連上。"}
	isTooLate  = lang.Text{EN: "etcd refuses the watch from revision 5.", ZH: "etcd拒絕了從revision 5開始的watch。"}
	crashTitle = lang.Text{
		EN: "5. Both servers register in a plain store, and in etcd with 10-second leases. Then B crashes:",
		ZH: "5. 兩台伺服器在普通的儲存和etcd中都註冊了自己，etcd中的鍵帶有10秒的租約。B隨即當機：",
	}
)
