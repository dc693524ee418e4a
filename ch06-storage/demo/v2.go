package demo

import (
	"fmt"
	"strconv"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/v2store"
)

// These constants make the boolean arguments of v2store.Store's methods readable.
const (
	file, dir        = false, true
	exact, recursive = false, true
	once, stream     = false, true
	named, unique    = false, true
)

var permanent v2store.TTLOptionSet

func until(n float64) v2store.TTLOptionSet { return v2store.TTLOptionSet{ExpireTime: second(n)} }

// show prints an operation and its result in two columns.
func show(story lang.Story, operation, result string) { story.Show("%-28s → %s", operation, result) }

// outcome describes the result of a v2 operation: the error if it failed, and otherwise the node.
func outcome(e *v2store.Event, err error) string {
	if err != nil {
		return err.Error()
	}
	return describe(e.Node)
}

func describe(n *v2store.NodeExtern) string {
	text := n.Key
	if n.Dir {
		text += "/"
	}
	if n.Value != nil {
		text += "=" + *n.Value
	}
	return fmt.Sprintf("%s (created %d, modified %d)", text, n.CreatedIndex, n.ModifiedIndex)
}

// writeOften writes to the key /n the given number of times.
func writeOften(s v2store.Store, times int) error {
	for i := range times {
		if _, err := s.Set("/n", file, strconv.Itoa(i), permanent); err != nil {
			return err
		}
	}
	return nil
}

// drain returns the events that are waiting for w, and whether w's channel has been closed. There is
// no need to block, because a write to the store sends its event before the write returns.
func drain(w v2store.Watcher) (events []*v2store.Event, closed bool) {
	for {
		select {
		case e, open := <-w.EventChan():
			if !open {
				return events, true
			}
			events = append(events, e)
		default:
			return events, false
		}
	}
}
