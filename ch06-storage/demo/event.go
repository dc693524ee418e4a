package demo

import (
	"encoding/json"
	"errors"
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch06-storage/v2store"
)

var (
	eventWrites = lang.Text{
		EN: "A file is set twice, then its directory is deleted. The three events, printed afterwards:",
		ZH: "一個檔案寫入兩次，再刪除它所在的目錄。事後印出這三個事件：",
	}
	eventHistory = lang.Text{
		EN: "A client that has missed them watches from an earlier index:",
		ZH: "錯過這些事件的客戶端，從較早的索引開始watch：",
	}
	eventRing = lang.Text{
		EN: "Another file is written 999 times. The client repeats its requests:",
		ZH: "另一個檔案寫入999次之後，客戶端再問一次：",
	}
)

// playEvent shows what v2 events contain, and how far back in the event history a client can watch.
func playEvent(story lang.Story) error {
	s := v2store.New()
	p := newV2Picture(story, eventFrames, 4)
	p.members = []v2Member{{store: s}}

	story.Title(eventWrites)
	red := play.Get(s.Set("/app/color", file, "red", permanent))
	p.draw("red", "set /app/color", describe(red.Node))
	blue := play.Get(s.Set("/app/color", file, "blue", permanent))
	p.draw("blue", "set /app/color", describe(blue.Node))
	deleted := play.Get(s.Delete("/app", dir, recursive))
	p.draw("delete", "delete /app", describe(deleted.Node))

	for _, e := range []*v2store.Event{red, blue, deleted} {
		story.Show("event %d: %s", e.Index(), e.Action)
		story.Show("  node     %s", play.Get(json.Marshal(e.Node)))
		if e.PrevNode != nil {
			story.Show("  prevNode %s", play.Get(json.Marshal(e.PrevNode)))
		}
	}

	story.Title(eventHistory)
	if err := watchThePast(p, s, "from"); err != nil {
		return err
	}

	story.Title(eventRing)
	if err := writeOften(s, 999); err != nil {
		return err
	}
	story.Show("store index %d", s.Index())
	p.draw("full", "999 × set /n", "")
	return watchThePast(p, s, "late from")
}

// watchThePast watches /app/color from index 2 and from index 3, and draws a picture frame for each
// result. The frames' names begin with prefix.
func watchThePast(p *v2Picture, s v2store.Store, prefix string) error {
	for _, index := range []uint64{2, 3} {
		frame := fmt.Sprint(prefix, " ", index)
		operation := fmt.Sprint("watch /app/color from ", index)

		w, err := s.Watch("/app/color", exact, once, index)
		if refusal, ok := errors.AsType[*v2store.Error](err); ok {
			p.expect(index < 3, "event 1001")
			p.show(frame, operation, fmt.Sprintf("error %d: %s", refusal.ErrorCode, refusal.Cause))
			continue
		}
		if err != nil {
			return err
		}

		p.watchers = []*v2Watcher{{Name: "W", Path: "/app/color", source: w}}
		for _, e := range p.watchers[0].read() {
			p.show(frame, operation, e.Action+" "+describe(e.Node))
		}
		p.watchers = nil
	}
	return nil
}
