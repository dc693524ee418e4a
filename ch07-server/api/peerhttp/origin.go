package peerhttp

import (
	"fmt"
	"net/http"
	"strconv"
)

// A response to GET /members reports the member's [Origin] in these headers. etcd does not have them, so a
// member sends them only if the request identifies its sender, as requests from this implementation do.
const (
	originKindHeader     = "X-Inside-Origin-Kind"
	originRevisionHeader = "X-Inside-Origin-Revision"
)

// These are the kinds of [Origin], as they are sent between members.
const (
	OriginEmpty    = "empty"
	OriginRestored = "restored"
)

// An Origin describes the keys that a member had before it received its first entry from a leader. A field
// is zero if it is unknown. That is the case for an etcd 3.4 member, and for one that has joined a running
// cluster or has restarted from a later snapshot.
type Origin struct {
	Kind     string // OriginEmpty or OriginRestored
	Revision int64  // the revision of the restored snapshot
}

// ReadOrigin returns the origin that a peer has reported in the header of its response.
func ReadOrigin(h http.Header) Origin {
	kind := h.Get(originKindHeader)
	if kind != OriginEmpty && kind != OriginRestored {
		return Origin{}
	}
	revision, _ := strconv.ParseInt(h.Get(originRevisionHeader), 10, 64) // a missing revision is unknown
	return Origin{kind, revision}
}

func (o Origin) write(h http.Header) {
	h.Set(originKindHeader, o.Kind)
	h.Set(originRevisionHeader, strconv.FormatInt(o.Revision, 10))
}

// Contradicts reports whether two origins are known to be different.
func (o Origin) Contradicts(other Origin) bool {
	if o.Revision != 0 && other.Revision != 0 {
		return o.Revision != other.Revision
	}
	return o.Kind != "" && other.Kind != "" && o.Kind != other.Kind
}

// String describes the origin for an error message.
func (o Origin) String() string {
	switch {
	case o.Kind == "":
		return "unknown data"
	case o.Kind == OriginEmpty:
		return "no keys"
	case o.Revision == 0:
		return "a restored snapshot"
	}
	return fmt.Sprintf("a restored snapshot (revision %d)", o.Revision)
}
