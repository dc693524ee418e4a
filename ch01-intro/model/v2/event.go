package v2

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// An Event describes the result of a successful operation.
type Event struct {
	Action string `json:"action"`
	Node   *Node  `json:"node,omitempty"`
	// PrevNode is the node as it was before the operation. For a directory, it omits the children.
	PrevNode *Node `json:"prevNode,omitempty"`

	isRefresh bool     // whether only the TTL was renewed, in which case watchers are not notified
	removed   []string // paths of all the nodes that the operation removed
}

// A Node is a file or a directory as it appears in a response.
type Node struct {
	Key        string     `json:"key,omitempty"` // empty for the root
	Value      *string    `json:"value,omitempty"`
	Dir        bool       `json:"dir,omitempty"`
	Expiration *time.Time `json:"expiration,omitempty"`
	TTL        int64      `json:"ttl,omitempty"` // seconds left, rounded up
	Nodes      []*Node    `json:"nodes,omitempty"`
	// ModifiedIndex is the index of the last change to the node, which may be its deletion.
	ModifiedIndex uint64 `json:"modifiedIndex,omitempty"`
	CreatedIndex  uint64 `json:"createdIndex,omitempty"`
}

// An Error reports that an operation was rejected. The tree and its index are left unchanged.
type Error struct {
	Code    int    `json:"errorCode"`
	Message string `json:"message"`
	Cause   string `json:"cause,omitempty"`
	Index   uint64 `json:"index"`
}

// Error formats the code, the message and the cause on one line.
func (e *Error) Error() string { return fmt.Sprintf("%d: %s (%s)", e.Code, e.Message, e.Cause) }

// These are the values of Error.Code.
const (
	KeyNotFound   = 100
	CompareFailed = 101
	NotAFile      = 102
	NotADirectory = 104
	AlreadyExists = 105
	RootReadOnly  = 107
	DirNotEmpty   = 108
	EventsCleared = 401
)

var messages = map[int]string{
	KeyNotFound:   "Key not found",
	CompareFailed: "Compare failed",
	NotAFile:      "Not a file",
	NotADirectory: "Not a directory",
	AlreadyExists: "Key already exists",
	RootReadOnly:  "Root is read only",
	DirNotEmpty:   "Directory not empty",
	EventsCleared: "The event in requested index is outdated and cleared",
}

func (t *Tree) refuse(code int, cause string) *Error {
	return &Error{Code: code, Message: messages[code], Cause: cause, Index: t.index}
}

// HistorySize is the number of past events that are available to watches.
const HistorySize = 1000

// A Watch is a request for a single event on a path. To keep watching, a client sends another request
// with Since set to one more than the index of the event that it received.
type Watch struct {
	Path      string
	Recursive bool   // whether to include everything below Path
	Since     uint64 // first index to consider, or 0 for only new events
	CreatedAt uint64 // the tree's index when the watch was created
}

// First returns the first event that matches a watch, or nil if there is none yet. An event matches
// if it is for the watched path, if it is below that path and the watch is recursive, or if it
// removes a directory that contains the path.
//
// The rules are looser for events that happened before the watch was created. Such an event matches
// even if it is for a hidden node (one whose name begins with an underscore), and the removal of a
// directory matches even if the watched path did not exist.
//
// The only possible error is EventsCleared, which means that w.Since had already dropped out of the
// history when the watch was created.
func (t *Tree) First(w Watch) (*Event, error) {
	p, since := clean(w.Path), w.Since
	if since == 0 {
		since = w.CreatedAt + 1
	}
	if oldest := max(1, int64(w.CreatedAt)-HistorySize+1); int64(since) < oldest {
		err := t.refuse(EventsCleared, fmt.Sprintf("the requested history has been cleared [%d/%d]", oldest, since))
		err.Index = w.CreatedAt
		return nil, err
	}

	for i, e := range t.history {
		index := t.base + uint64(i) + 1
		isPast := index <= w.CreatedAt
		if index >= since && !e.isRefresh && concerns(e, p, w.Recursive, isPast) {
			return e, nil
		}
	}
	return nil, nil
}

func concerns(e *Event, p string, recursive, isPast bool) bool {
	key := e.Node.Key
	switch {
	case key == p:
		return true
	case recursive && isBelow(key, p):
		return isPast || !isHidden(key, p)
	case e.removed != nil && e.Node.Dir && isBelow(p, key):
		return isPast || slices.Contains(e.removed, p)
	}
	return false
}

// isHidden reports whether key, a path below p, is hidden from a watch on p. A key is hidden if any
// of its path elements after p begins with an underscore.
func isHidden(key, p string) bool {
	return strings.Contains(path.Join("/", key[len(p):]), "/_")
}
