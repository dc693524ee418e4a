package demo

import (
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

var (
	aboutUses          = lang.Text{EN: "what etcd is used for", ZH: "etcd的用途"}
	configurationTitle = lang.Text{
		EN: "1. Configuration: an operator changes a setting, and a service watches it.",
		ZH: "1. 設定：管理員修改一項設定，服務用watch得知變更。",
	}
	discoveryTitle = lang.Text{
		EN: "2. Discovery: two instances register for 10 seconds. Only web/a renews, at second 6.",
		ZH: "2. 服務發現：兩個實例各註冊10秒，只有web/a在第6秒續約。",
	}
	lockTitle = lang.Text{
		EN: "3. A lock: each client sends \"if the key lock does not exist, put my name\".",
		ZH: "3. 鎖：每個客戶端都送出「如果lock這個鍵不存在，就寫入我的名字」。",
	}
)

func uses(story lang.Story) error {
	configuration(story, model.New())
	discovery(story, model.New())
	lock(story, model.New())
	return nil
}

func configuration(story lang.Story, store *model.Store) {
	story.Title(configurationTitle)
	picture := drawService(story, store)
	watcher := play.Get(store.Watch(&pb.WatchCreateRequest{Key: []byte("log-level")}))
	for _, level := range []string{"debug", "warn"} {
		resp := play.Get(store.Put(put("log-level", level)))
		story.Show("put    log-level = %-5s  revision %d", level, resp.Header.Revision)
		picture.Draw(setsLevel.With(level), call{Request: "put log-level " + level})
	}

	events, _, err := store.Events(watcher)
	must(err)
	for _, e := range events {
		story.Show("watch  %s = %-5s  revision %d", e.Kv.Key, e.Kv.Value, e.Kv.ModRevision)
	}
	picture.Draw(getsEvents, call{Client: 1, WatchFrom: watcher.Next, Holds: changesOf(events)})
}

func discovery(story lang.Story, store *model.Store) {
	story.Title(discoveryTitle)
	leaseOf := map[string]int64{}
	for _, instance := range []string{"web/a", "web/b"} {
		leaseOf[instance] = play.Get(store.LeaseGrant(&pb.LeaseGrantRequest{TTL: 10})).ID
		do(store, &pb.PutRequest{Key: []byte(instance), Lease: leaseOf[instance]})
	}
	picture := board.New(story, "discovery", servers, historyOf("etcd", store))
	picture.Draw(bothRegister, call{Request: "put web/a"}, call{Client: 1, Request: "put web/b"})

	store.Advance(6 * time.Second)
	store.LeaseKeepAlive(&pb.LeaseKeepAliveRequest{ID: leaseOf["web/a"]})
	drawSilence(picture, store, "LeaseKeepAlive")
	for _, second := range []time.Duration{9, 10} {
		store.Advance(second * time.Second)
		// A prefix is an interval: "0" is the character after "/".
		story.Show("second %2d  get prefix web/  %v", second, keysIn(store, "web/", "web0"))
		drawSilence(picture, store, "")
	}
}

func lock(story lang.Story, store *model.Store) {
	story.Title(lockTitle)
	picture := board.New(story, "lock", twoClients, historyOf("etcd", store))
	picture.Draw(isUnlocked)

	absent := &pb.Compare{Key: []byte("lock"), Target: pb.Compare_CREATE} // true if the create revision is 0
	for i, client := range []string{"A", "B"} {
		resp := play.Get(store.Txn(&pb.TxnRequest{
			Compare: []*pb.Compare{absent},
			Success: []*pb.RequestOp{putOp("lock", client)},
		}))
		story.Show("client %s has the lock: %v", client, resp.Succeeded)
		drawLock(picture, i, client, resp)
	}
}

func keysIn(store *model.Store, key, rangeEnd string) (keys []string) {
	resp := play.Get(store.Range(&pb.RangeRequest{Key: []byte(key), RangeEnd: []byte(rangeEnd)}))
	for _, kv := range resp.Kvs {
		keys = append(keys, string(kv.Key))
	}
	return keys
}
