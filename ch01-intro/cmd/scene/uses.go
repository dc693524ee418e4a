package main

import (
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/model"
)

var (
	aboutUses          = lang.Text{EN: "what etcd is used for", ZH: "etcd的用途"}
	configurationScene = lang.Text{
		EN: "1. Configuration: an operator changes a setting, and a service watches it.",
		ZH: "1. 設定：管理員修改一項設定，服務用watch得知變更。",
	}
	discoveryScene = lang.Text{
		EN: "2. Discovery: two instances register for 10 seconds. Only web/a renews, at second 6.",
		ZH: "2. 服務發現：兩個實例各登記10秒，只有web/a在第6秒續約。",
	}
	lockScene = lang.Text{
		EN: "3. A lock: each client sends \"if the key lock does not exist, put my name\".",
		ZH: "3. 鎖：每個客戶端都送出「如果lock這個鍵不存在，就寫入我的名字」。",
	}
)

func uses(story lang.Story) error {
	for _, use := range []func(lang.Story, *model.Store) error{configuration, discovery, lock} {
		if err := use(story, model.New()); err != nil {
			return err
		}
	}
	return nil
}

func configuration(story lang.Story, store *model.Store) error {
	story.Scene(configurationScene)
	key := []byte("log-level")
	watcher, err := store.Watch(&pb.WatchCreateRequest{Key: key})
	if err != nil {
		return err
	}
	for _, level := range []string{"debug", "warn"} {
		resp, err := store.Put(&pb.PutRequest{Key: key, Value: []byte(level)})
		if err != nil {
			return err
		}
		story.Show("put    %s = %-5s  revision %d", key, level, resp.Header.Revision)
	}
	events, _, err := store.Events(watcher)
	for _, e := range events {
		story.Show("watch  %s = %-5s  revision %d", e.Kv.Key, e.Kv.Value, e.Kv.ModRevision)
	}
	return err
}

func discovery(story lang.Story, store *model.Store) error {
	story.Scene(discoveryScene)
	leaseOf := map[string]int64{}
	for _, instance := range []string{"web/a", "web/b"} {
		lease, err := store.LeaseGrant(&pb.LeaseGrantRequest{TTL: 10})
		if err != nil {
			return err
		}
		leaseOf[instance] = lease.ID
		if _, err := store.Put(&pb.PutRequest{Key: []byte(instance), Lease: lease.ID}); err != nil {
			return err
		}
	}
	store.Advance(6 * time.Second)
	store.LeaseKeepAlive(&pb.LeaseKeepAliveRequest{ID: leaseOf["web/a"]})
	for _, second := range []time.Duration{9, 10} {
		store.Advance(second * time.Second)
		// A prefix is an interval: "0" is the character after "/".
		resp, err := store.Range(&pb.RangeRequest{Key: []byte("web/"), RangeEnd: []byte("web0")})
		if err != nil {
			return err
		}
		var alive []string
		for _, kv := range resp.Kvs {
			alive = append(alive, string(kv.Key))
		}
		story.Show("second %2d  get prefix web/  %v", second, alive)
	}
	return nil
}

func lock(story lang.Story, store *model.Store) error {
	story.Scene(lockScene)
	key := []byte("lock")
	absent := &pb.Compare{Key: key, Target: pb.Compare_CREATE} // its create revision is 0
	for _, client := range []string{"Ada", "Grace"} {
		put := &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: []byte(client)}}
		resp, err := store.Txn(&pb.TxnRequest{Compare: []*pb.Compare{absent}, Success: []*pb.RequestOp{{Request: put}}})
		if err != nil {
			return err
		}
		story.Show("%-5s  has the lock: %v", client, resp.Succeeded)
	}
	return nil
}
