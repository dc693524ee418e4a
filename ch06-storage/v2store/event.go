package v2store

import "time"

// These are the values of Event.Action.
const (
	Get    = "get"
	Create = "create"
	Set    = "set"
	Update = "update"
	Delete = "delete"

	CompareAndSwap   = "compareAndSwap"
	CompareAndDelete = "compareAndDelete"

	// Expire is the deletion of a node whose expiry time has passed.
	Expire = "expire"
)

// An Event describes what one operation did (book §6.1.2). Its JSON encoding is both the body of a v2
// response and the form in which the history is saved, so the order of the fields matters.
type Event struct {
	Action string      `json:"action"`
	Node   *NodeExtern `json:"node,omitempty"`

	// PrevNode is the node as it was before the operation, or nil if the node did not exist. PrevNode
	// never includes a directory's children.
	PrevNode *NodeExtern `json:"prevNode,omitempty"`

	// EtcdIndex is the store's index after the operation.
	EtcdIndex uint64 `json:"-"`

	// Refresh is set if the write was a renewal of the TTL. Such an event is recorded in the
	// history, but is not sent to watchers.
	Refresh bool `json:"refresh,omitempty"`
}

// A NodeExtern is a copy of a node, in the form in which it appears in responses.
type NodeExtern struct {
	Key string `json:"key,omitempty"`
	// Value is nil for a directory or a deleted node. For an empty file, it points to "".
	Value      *string       `json:"value,omitempty"`
	Dir        bool          `json:"dir,omitempty"`
	Expiration *time.Time    `json:"expiration,omitempty"`
	TTL        int64         `json:"ttl,omitempty"` // in seconds, rounded up
	Nodes      []*NodeExtern `json:"nodes,omitempty"`
	// ModifiedIndex and CreatedIndex are 0 for the root and the predefined top-level directories,
	// which have always existed.
	ModifiedIndex uint64 `json:"modifiedIndex,omitempty"`
	CreatedIndex  uint64 `json:"createdIndex,omitempty"`
}

func newEvent(action, key string, modifiedIndex, createdIndex uint64) *Event {
	return &Event{
		Action: action,
		Node:   &NodeExtern{Key: key, ModifiedIndex: modifiedIndex, CreatedIndex: createdIndex},
	}
}

// IsCreated reports whether the operation created a node that did not exist before. The v2 API
// responds to such a request with status 201 instead of 200.
func (e *Event) IsCreated() bool {
	return e.Action == Create || (e.Action == Set && e.PrevNode == nil)
}

// Index returns the store index at which the event happened.
func (e *Event) Index() uint64 { return e.Node.ModifiedIndex }

// concerns reports whether a watcher of nodePath should get e from the history. That is the case if
// e happened at that path, if e happened below the path and recursive is set, or if e removed a
// directory above the path.
func (e *Event) concerns(nodePath string, recursive bool) bool {
	key := e.Node.Key
	switch {
	case key == nodePath:
		return true
	case recursive && isBelow(key, nodePath):
		return true
	}
	removed := e.Action == Delete || e.Action == Expire
	return removed && e.PrevNode != nil && e.PrevNode.Dir && isBelow(nodePath, key)
}
