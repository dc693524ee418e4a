package v2http

import (
	"bytes"
	"strings"
	"sync/atomic"

	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/membership"
)

// encodeEvent returns e as one line of JSON, in the form that clients see.
func encodeEvent(e *v2store.Event) []byte {
	body := encode(v2store.Event{Action: e.Action, Node: withoutPrefix(e.Node), PrevNode: withoutPrefix(e.PrevNode)})
	if bytes.Contains(body, []byte(`\b`)) || bytes.Contains(body, []byte(`\f`)) {
		body = []byte(oldEscapes.Replace(string(body)))
	}
	return append(body, '\n')
}

// oldEscapes spells a backspace and a form feed as encoding/json did when etcd 3.4.23 was built. The
// first pair keeps an escaped backslash from being mistaken for the start of another escape.
var oldEscapes = strings.NewReplacer(`\\`, `\\`, `\b`, `\u0008`, `\f`, `\u000c`)

// withoutPrefix returns a copy of n and its descendants, with the internal prefix /1 removed from
// every key. It cannot change n itself, which the store's history and other watchers may share.
func withoutPrefix(n *v2store.NodeExtern) *v2store.NodeExtern {
	if n == nil {
		return nil
	}

	shown := *n
	shown.Key = strings.TrimPrefix(n.Key, membership.StoreKeysPrefix)
	shown.Nodes = make([]*v2store.NodeExtern, len(n.Nodes))
	for i, child := range n.Nodes {
		shown.Nodes[i] = withoutPrefix(child)
	}
	return &shown
}

// encodedEvents caches the JSON of the most recent events, so that an event is not encoded again
// for each watcher. Two watchers may occasionally encode the same event concurrently, but that is
// cheaper than a lock.
type encodedEvents [16]atomic.Pointer[encodedEvent]

type encodedEvent struct {
	node *v2store.NodeExtern // identifies the event, because only copies of the same event share a node
	json []byte
}

// of returns the JSON encoding of e. The caller must not modify the result.
func (c *encodedEvents) of(e *v2store.Event) []byte {
	place := &c[e.Index()%uint64(len(c))]
	if known := place.Load(); known != nil && known.node == e.Node {
		return known.json
	}

	fresh := &encodedEvent{node: e.Node, json: encodeEvent(e)}
	place.Store(fresh)
	return fresh.json
}
