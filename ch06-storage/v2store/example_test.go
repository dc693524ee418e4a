package v2store_test

import (
	"encoding/json"
	"fmt"
	"time"

	"insideetcd/ch06-storage/v2store"
)

// noon is the current time in all examples. The store takes its clock as an argument.
var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func begin() v2store.Store {
	return v2store.NewWithClock(func() time.Time { return noon }, "/0", "/1")
}

func in(seconds int) v2store.TTLOptionSet {
	return v2store.TTLOptionSet{ExpireTime: noon.Add(time.Duration(seconds) * time.Second)}
}

func show(e *v2store.Event, err error) {
	var answer any = e
	if err != nil {
		answer = err
	}
	text, _ := json.Marshal(answer)
	fmt.Println(string(text))
}

// A write creates any missing directories, increases the index, and returns the previous node. Set
// always creates a new node, whereas Update changes the existing one.
func Example() {
	s := begin()
	show(s.Set("/1/app/port", false, "80", v2store.TTLOptionSet{}))
	show(s.Update("/1/app/port", "81", v2store.TTLOptionSet{}))
	show(s.CompareAndSwap("/1/app/port", "80", 0, "82", v2store.TTLOptionSet{}))
	show(s.Get("/1", true))
	fmt.Println(s.Index())
	// Output:
	// {"action":"set","node":{"key":"/1/app/port","value":"80","modifiedIndex":1,"createdIndex":1}}
	// {"action":"update","node":{"key":"/1/app/port","value":"81","modifiedIndex":2,"createdIndex":1},"prevNode":{"key":"/1/app/port","value":"80","modifiedIndex":1,"createdIndex":1}}
	// {"errorCode":101,"message":"Compare failed","cause":"[80 != 81]","index":2}
	// {"action":"get","node":{"key":"/1","dir":true,"nodes":[{"key":"/1/app","dir":true,"nodes":[{"key":"/1/app/port","value":"81","modifiedIndex":2,"createdIndex":1}],"modifiedIndex":1,"createdIndex":1}]}}
	// 2
}

// A watcher gets the events from an index on, including past ones. Events of hidden nodes are sent
// only to watchers of their own path; a refresh is not sent to any watcher.
func ExampleStore_watch() {
	s := begin()
	s.Set("/1/app/a", false, "1", v2store.TTLOptionSet{}) // index 1
	stream, _ := s.Watch("/1/app", true, true, 1)
	s.Set("/1/app/_secret", false, "2", v2store.TTLOptionSet{})                // 2
	s.Set("/1/app/a", false, "", v2store.TTLOptionSet{Refresh: true})          // 3
	s.Create("/1/app/queue", false, "the name is the index", true, in(3600))   // 4
	s.Delete("/1", true, true)                                                 // refused: no index
	s.Delete("/1/app", true, true)                                             // 5
	stream.Remove()                                                            // closes the channel
	s.Set("/1/app", false, "too late for the watcher", v2store.TTLOptionSet{}) // 6
	for e := range stream.EventChan() {
		fmt.Println(e.Index(), e.Action, e.Node.Key)
	}
	// Output:
	// 1 set /1/app/a
	// 4 create /1/app/queue/00000000000000000004
	// 5 delete /1/app
}

// Nodes expire only when DeleteExpiredKeys is called. Its time comes from a log entry, so it is the
// same on all members.
func ExampleStore_deleteExpiredKeys() {
	s := begin()
	s.Set("/1/later", false, "", in(20))
	s.Set("/1/sooner", false, "", in(10))
	s.Set("/1/dir/file", false, "", v2store.TTLOptionSet{})
	s.Update("/1/dir", "", in(15))
	w, _ := s.Watch("/1", true, true, 0)
	for _, seconds := range []int{5, 15, 60} {
		s.DeleteExpiredKeys(in(seconds).ExpireTime)
		for open := true; open; {
			select {
			case e := <-w.EventChan():
				fmt.Printf("SYNC at %d s: %s %s takes index %d\n", seconds, e.Action, e.Node.Key, e.Index())
			default:
				open = false
			}
		}
	}
	fmt.Println("anything left to end:", s.HasTTLKeys())
	// Output:
	// SYNC at 15 s: expire /1/sooner takes index 5
	// SYNC at 15 s: expire /1/dir takes index 6
	// SYNC at 60 s: expire /1/later takes index 7
	// anything left to end: false
}
