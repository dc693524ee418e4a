package demo

import (
	"errors"
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/v2store"
)

var (
	hubPaths = lang.Text{
		EN: "Four watchers, five writes. Which watchers get each event?",
		ZH: "四個watcher，五次寫入。每個事件有哪些watcher收到？",
	}
	hubSlow = lang.Text{
		EN: "In a new store, a client watches /n as a stream but is slow to read:",
		ZH: "在新的儲存中，客戶端以stream方式watch /n，但是讀得很慢：",
	}
)

// playHub shows which v2 watchers get an event, and what happens to a watcher whose client is slow.
func playHub(story lang.Story) error {
	p := newV2Picture(story, hubFrames, 7)
	if err := showReceivers(p); err != nil {
		return err
	}
	return showSlowClient(p)
}

func showReceivers(p *v2Picture) error {
	p.Title(hubPaths)
	s := v2store.New()
	p.members = []v2Member{{store: s}}
	p.watchers = []*v2Watcher{
		{Name: "A", Path: "/app/host"},
		{Name: "B", Path: "/app/host", Stream: true},
		{Name: "C", Path: "/app", Recursive: true, Stream: true},
		{Name: "D", Path: "/app", Stream: true},
	}
	for _, w := range p.watchers {
		source, err := s.Watch(w.Path, w.Recursive, w.Stream, 0)
		if err != nil {
			return err
		}
		w.source = source
		p.Show("%s watches %-9s  recursive=%-5t  stream=%t", w.Name, w.Path, w.Recursive, w.Stream)
	}
	p.draw("watch", "4 × watch", "")

	// receivers takes the results of a write, and lists the watchers that got its event.
	receivers := func(_ *v2store.Event, err error) string {
		if err != nil {
			return err.Error()
		}
		var names []string
		for _, w := range p.watchers {
			if len(w.read()) > 0 {
				names = append(names, w.Name)
			}
		}
		return fmt.Sprint(names)
	}

	refresh := v2store.TTLOptionSet{ExpireTime: second(5), Refresh: true}
	p.showWatchers("set", "set /app/host", receivers(s.Set("/app/host", file, "h1", permanent)))
	p.showWatchers("again", "set /app/host again", receivers(s.Set("/app/host", file, "h2", permanent)))
	p.showWatchers("refresh", "refresh /app/host", receivers(s.Update("/app/host", "", refresh)))
	p.showWatchers("hidden", "set /app/_note", receivers(s.Set("/app/_note", file, "hi", permanent)))
	p.showWatchers("delete", "delete /app", receivers(s.Delete("/app", dir, recursive)))
	return nil
}

func showSlowClient(p *v2Picture) error {
	p.Title(hubSlow)
	s := v2store.New()
	source, err := s.Watch("/n", exact, stream, 0)
	if err != nil {
		return err
	}
	w := &v2Watcher{Name: "E", Path: "/n", Stream: stream, source: source}
	p.members = []v2Member{{store: s}}
	p.watchers = []*v2Watcher{w}
	p.draw("slow", "watch /n", "")

	for _, writes := range []int{105, 2} {
		if err := writeOften(s, writes); err != nil {
			return err
		}
		events := w.read()
		if len(events) == 0 {
			return errors.New("the watcher got no event")
		}

		first, last := events[0].Index(), events[len(events)-1].Index()
		p.expect(w.Closed || last == s.Index(), w.Name)
		request := fmt.Sprintf("%d writes, client reads", writes)
		p.showWatchers(fmt.Sprint(writes, " writes"), request, fmt.Sprintf("events %d to %d", first, last))
		if w.Closed {
			p.Show("channel closed, client watches again from %d", last+1)
			if w.source, err = s.Watch("/n", exact, stream, last+1); err != nil {
				return err
			}
		}
	}
	return nil
}
