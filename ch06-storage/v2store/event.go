package v2store

import "time"

// The actions that events report.
const (
	Get    = "get"
	Create = "create"
	Set    = "set"
	Update = "update"
	Delete = "delete"

	CompareAndSwap   = "compareAndSwap"
	CompareAndDelete = "compareAndDelete"
	// Expire is a deletion because the node has expired.
	Expire = "expire"
)

// Event describes what one operation did (book §6.1.2). Its JSON, with the fields in this order,
// is the body of a response and the form in which the history is saved.
type Event struct {
	Action string      `json:"action"`
	Node   *NodeExtern `json:"node,omitempty"`
	// PrevNode is the node before the operation, nil if there was none. A directory has no
	// children in it.
	PrevNode *NodeExtern `json:"prevNode,omitempty"`
	// EtcdIndex is the store's index after the operation.
	EtcdIndex uint64 `json:"-"`
	// Refresh marks a write that only changed the expiry: it is in the history, but watchers do
	// not get it.
	Refresh bool `json:"refresh,omitempty"`
}

// NodeExtern is a copy of a node for responses.
type NodeExtern struct {
	Key string `json:"key,omitempty"`
	// Value is nil for directories and for deleted nodes; an empty file has "".
	Value      *string       `json:"value,omitempty"`
	Dir        bool          `json:"dir,omitempty"`
	Expiration *time.Time    `json:"expiration,omitempty"`
	TTL        int64         `json:"ttl,omitempty"` // seconds, rounded up
	Nodes      []*NodeExtern `json:"nodes,omitempty"`
	// ModifiedIndex and CreatedIndex are left out when 0: the root and the
	// namespaces have always been there.
	ModifiedIndex uint64 `json:"modifiedIndex,omitempty"`
	CreatedIndex  uint64 `json:"createdIndex,omitempty"`
}

func newEvent(action, key string, modifiedIndex, createdIndex uint64) *Event {
	return &Event{
		Action: action,
		Node:   &NodeExtern{Key: key, ModifiedIndex: modifiedIndex, CreatedIndex: createdIndex},
	}
}

// IsCreated reports whether the operation created a node where there was none; the v2 API responds
// to such a request with 201 instead of 200.
func (e *Event) IsCreated() bool {
	return e.Action == Create || (e.Action == Set && e.PrevNode == nil)
}

// Index returns the store index at which the event happened.
func (e *Event) Index() uint64 { return e.Node.ModifiedIndex }

// concerns reports whether a past event matters to a path: it happened there; or below it, if
// recursive is set; or above it, if a directory was removed with everything in it.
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

// Clone copies the event with its nodes. The copy does not have Refresh, which is not part of a
// response.
func (e *Event) Clone() *Event {
	return &Event{
		Action: e.Action, Node: e.Node.Clone(), PrevNode: e.PrevNode.Clone(), EtcdIndex: e.EtcdIndex,
	}
}

// Clone copies the node with everything in it; the clone of nil is nil.
func (n *NodeExtern) Clone() *NodeExtern {
	if n == nil {
		return nil
	}
	c := *n
	if n.Value != nil {
		value := *n.Value
		c.Value = &value
	}
	if n.Expiration != nil {
		expiration := *n.Expiration
		c.Expiration = &expiration
	}
	c.Nodes = nil
	for _, child := range n.Nodes {
		c.Nodes = append(c.Nodes, child.Clone())
	}
	return &c
}
