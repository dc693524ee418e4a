// Package board records the pictures in which programs send requests to a store, and the store
// collects their changes. The module board.js in final/course/companion/static/drawings draws them.
package board

import (
	"fmt"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
)

// A Board is the picture of one part of a demo. Its exported fields are the state of a frame.
type Board struct {
	Name    string      `json:"name"`
	Clients []lang.Text `json:"clients,omitempty"`
	Log     []Entry     `json:"log,omitempty"` // drawn in place of the clients
	Calls   []Call      `json:"calls,omitempty"`
	Stores  []Store     `json:"stores"`

	// Fields names the numbers of Key that the picture points out, such as "mod_revision".
	Key    string   `json:"key,omitempty"`
	Fields []string `json:"fields,omitempty"`

	story   lang.Story
	sources []Source
	frames  int
}

// An Entry is an entry of the Raft log.
type Entry struct {
	Term uint64    `json:"term"`
	Text lang.Text `json:"text"`
}

// A Call is what happens to one client in one frame. It need not have a request or a response.
type Call struct {
	Client    int    `json:"client"` // position in Board.Clients or Board.Log
	Store     int    `json:"store"`  // position in Board.Stores
	Request   string `json:"request,omitempty"`
	Response  string `json:"response,omitempty"`
	Refused   bool   `json:"refused,omitempty"`
	ReadAt    int64  `json:"readAt,omitempty"`
	WatchFrom int64  `json:"watchFrom,omitempty"`

	// The remaining fields describe the client until its next call.
	Note    any      `json:"note,omitempty"` // a string or a lang.Text
	Holds   []Change `json:"holds,omitempty"`
	Wrong   bool     `json:"wrong,omitempty"`
	Offline bool     `json:"offline,omitempty"`
}

// A Source returns the current state of a store.
type Source func() Store

// A Store has either a history of Changes, or only the latest Values.
type Store struct {
	Kind     string            `json:"kind"` // "etcd", "v3", "v2" or "plain"
	Revision int64             `json:"revision,omitempty"`
	Oldest   int64             `json:"oldest,omitempty"` // the history before this revision is gone
	Changes  []Change          `json:"changes,omitempty"`
	Values   map[string]string `json:"values,omitempty"`
}

// A Change is a put or a delete of one key.
type Change struct {
	Key      string `json:"key"`
	Value    string `json:"value"`
	Revision int64  `json:"revision"`
	Version  int64  `json:"version,omitempty"`
	Deleted  bool   `json:"deleted,omitempty"`
	TTL      int64  `json:"ttl,omitempty"`    // seconds until the key's lease expires
	Missed   bool   `json:"missed,omitempty"` // the client should have received it, but did not
}

// Changes returns the changes that produced the given key-values.
func Changes(kvs ...*mvccpb.KeyValue) (changes []Change) {
	for _, kv := range kvs {
		changes = append(changes, Change{
			Key: string(kv.Key), Value: string(kv.Value),
			Revision: kv.ModRevision, Version: kv.Version, Deleted: kv.Version == 0,
		})
	}
	return changes
}

// New returns a board with the named clients, and one store for each source.
func New(story lang.Story, name string, clients []lang.Text, sources ...Source) *Board {
	story.Drawing("board", words)
	return &Board{Name: name, Clients: clients, story: story, sources: sources}
}

// PointOut labels the given fields of a key in the following frames.
func (b *Board) PointOut(key string, fields ...string) {
	b.Key, b.Fields = key, fields
}

// Draw adds a frame that shows the calls, and the stores as they are now. The frame's name is the
// board's name followed by a number, which counts from 0.
func (b *Board) Draw(sentence lang.Text, calls ...Call) {
	b.Calls = calls
	b.Stores = nil
	for _, source := range b.sources {
		b.Stores = append(b.Stores, source())
	}

	b.story.Draw(fmt.Sprint(b.Name, " ", b.frames), b, sentence)
	b.frames++
}

var words = map[string]lang.Text{
	"hint": {
		EN: "Each bead in etcd is one change to a key, and its number is the revision.",
		ZH: "etcd中的每個圓點是鍵的一次變更，上面的數字是revision。",
	},
	"plain":       {EN: "Plain store", ZH: "普通儲存"},
	"overwritten": {EN: "overwritten", ZH: "已被覆蓋"},
	"empty":       {EN: "no keys", ZH: "沒有鍵"},
	"deleted":     {EN: "deleted", ZH: "已刪除"},
	"events":      {EN: "events", ZH: "事件"},
	"missed":      {EN: "missed", ZH: "漏掉了"},
	"lease":       {EN: "lease: {} s", ZH: "租約剩{}秒"},
	"read":        {EN: "read at {}", ZH: "在{}讀取"},
	"watch":       {EN: "watch from {}", ZH: "從{}開始watch"},
	"gone":        {EN: "compacted", ZH: "已壓縮"},
	"log":         {EN: "Raft log: index {}, term {}", ZH: "Raft日誌：索引{}，任期{}"},
	"sorted":      {EN: "All keys, in sorted order", ZH: "所有的鍵，按順序排列"},
	"finds":       {EN: "{} keys", ZH: "{}個鍵"},
}
