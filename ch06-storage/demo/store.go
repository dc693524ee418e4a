package demo

import (
	"fmt"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/v2store"
)

var (
	storeWrites = lang.Text{
		EN: "Writes to a store that has the namespaces /0 and /1, like a server's:",
		ZH: "和伺服器一樣，這個儲存有/0和/1兩個命名空間。對它寫入：",
	}
	storeClocks = lang.Text{
		EN: "Two members apply the same entries. S1's clock reads 4s, and S2's reads 6s:",
		ZH: "兩個成員套用相同的條目。S1的時鐘是第4秒，S2的時鐘是第6秒：",
	}
	storeSnapshot = lang.Text{
		EN: "S3 is recovered from S1's JSON, and applies the next entry:",
		ZH: "S3從S1的JSON還原，再套用下一個條目：",
	}
	storeTies = lang.Text{
		EN: "S4 has twelve files that expire at second 5. S5 is recovered from its JSON. Both apply SYNC 5s:",
		ZH: "S4有十二個檔案，都在第5秒到期。S5從它的JSON還原。兩者都套用SYNC 5s：",
	}
)

// playStore shows the kinds of write that the v2 store supports. It then shows that members expire
// the same keys in the same order, even if their clocks differ or they were restored from a snapshot.
func playStore(story lang.Story) error {
	story.Title(storeWrites)
	s := v2store.New("/0", "/1")
	p := newV2Picture(story, storeFrames, 12)
	p.Drawing("v2log", v2Words)
	p.members = []v2Member{{store: s}}
	p.show("create", "create /1/k", outcome(s.Create("/1/k", file, "a", named, permanent)))
	p.show("exists", "create /1/k", outcome(s.Create("/1/k", file, "b", named, permanent)))
	p.show("update", "update /1/k", outcome(s.Update("/1/k", "c", permanent)))
	p.show("set", "set /1/k", outcome(s.Set("/1/k", file, "d", permanent)))
	p.show("unique", "create unique in /1/q", outcome(s.Create("/1/q", file, "e", unique, permanent)))
	p.show("read only", "delete /1", outcome(s.Delete("/1", dir, recursive)))

	story.Title(storeClocks)
	p.members = nil
	s1 := competeForLock(p, "S1", 4)
	competeForLock(p, "S2", 6)

	story.Title(storeSnapshot)
	saved, err := s1.Save()
	if err != nil {
		return err
	}
	s3 := v2store.New("/0", "/1")
	if err := s3.Recovery(saved); err != nil {
		return err
	}
	p.members[1] = v2Member{name: "S3", store: s3}
	p.show("recovered", "S3 get /1/lock", outcome(s3.Get("/1/lock", exact)))
	applySync(p, "S3", s3, 5)
	p.show("expired", "S3 get /1/lock", outcome(s3.Get("/1/lock", exact)))

	story.Title(storeTies)
	showEqualExpiries(p)
	return nil
}

func showEqualExpiries(p *v2Picture) {
	s4, s5 := v2store.New(), v2store.New()
	for _, name := range "abcdefghijkl" {
		_, err := s4.Set(string(name), file, "", until(5))
		must(err)
	}
	saved, err := s4.Save()
	must(err)
	must(s5.Recovery(saved))

	order4, order5 := expire(s4), expire(s5)
	show(p.Story, "S4 events 13 to 24", order4)
	show(p.Story, "S5 events 13 to 24", order5)
	p.members = []v2Member{{name: "S4", store: s4}, {name: "S5", store: s5}}
	p.draw("equal ends", "SYNC 5s", "")
	check(order4 == order5, "both members have the same events")
}

// expire deletes the keys that have expired by second 5 of the demo, as a SYNC entry from the leader
// would. It returns their paths in the order in which they were deleted.
func expire(s v2store.Store) string {
	w, err := s.Watch("/", recursive, stream, 0)
	must(err)
	s.DeleteExpiredKeys(second(5))
	events, _ := drain(w)
	var paths []string
	for _, e := range events {
		paths = append(paths, e.Node.Key)
	}
	return strings.Join(paths, " ")
}

// competeForLock creates a store whose clock is set to the given time, and applies three log entries
// to the store. Client A takes a lock, the leader announces its own time with a SYNC entry, and
// client B tries to take the lock.
func competeForLock(p *v2Picture, member string, now clock) v2store.Store {
	s := v2store.NewWithClock(now.now, "/0", "/1")
	p.members = append(p.members, v2Member{name: member, clock: &now, store: s})

	e, err := s.Create("/1/lock", file, "A", named, until(5))
	p.show(member+" A", member+" create /1/lock=A until 5s", outcome(e, err))
	applySync(p, member, s, 4)
	e, err = s.Create("/1/lock", file, "B", named, permanent)
	p.expect(err != nil, "/1/lock")
	p.show(member+" B", member+" create /1/lock=B", outcome(e, err))
	return s
}

func applySync(p *v2Picture, member string, s v2store.Store, leaderTime float64) {
	s.DeleteExpiredKeys(second(leaderTime))
	p.SyncTime = leaderTime
	p.show(member+" SYNC", fmt.Sprintf("%s SYNC %vs", member, leaderTime), fmt.Sprint("store index ", s.Index()))
}
