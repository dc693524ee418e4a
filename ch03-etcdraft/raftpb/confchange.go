package raftpb

import (
	"fmt"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/api/wire"
)

// ConfChangeType specifies what a configuration change does to a member.
type ConfChangeType int32

// The types of configuration change.
const (
	ConfChangeAddNode        ConfChangeType = 0 // adds a voter, or promotes a learner
	ConfChangeRemoveNode     ConfChangeType = 1 // removes a voter or a learner
	ConfChangeUpdateNode     ConfChangeType = 2 // delivers Context to the application; raft ignores it
	ConfChangeAddLearnerNode ConfChangeType = 3 // adds a learner, or demotes a voter
)

var confChangeTypeNames = []string{
	"ConfChangeAddNode", "ConfChangeRemoveNode", "ConfChangeUpdateNode", "ConfChangeAddLearnerNode",
}

// String returns the constant's name, or the number if it has none.
func (t ConfChangeType) String() string { return enumName(int32(t), confChangeTypeNames) }

// ConfChangeTransition specifies whether a ConfChangeV2 takes effect in a single step (Raft thesis
// §4.1) or goes through a joint configuration (Raft §6).
type ConfChangeTransition int32

const (
	// ConfChangeTransitionAuto uses a single step if there is only one change. Otherwise it behaves
	// like ConfChangeTransitionJointImplicit.
	ConfChangeTransitionAuto ConfChangeTransition = 0

	// ConfChangeTransitionJointImplicit enters a joint configuration, which raft leaves automatically.
	ConfChangeTransitionJointImplicit ConfChangeTransition = 1

	// ConfChangeTransitionJointExplicit enters a joint configuration, which lasts until the
	// application proposes an empty ConfChangeV2.
	ConfChangeTransitionJointExplicit ConfChangeTransition = 2
)

var confChangeTransitionNames = []string{
	"ConfChangeTransitionAuto", "ConfChangeTransitionJointImplicit", "ConfChangeTransitionJointExplicit",
}

// String returns the constant's name, or the number if it has none.
func (t ConfChangeTransition) String() string { return enumName(int32(t), confChangeTransitionNames) }

// A ConfChange adds, removes or updates a single member. It is the only form of configuration change
// that the etcd server proposes.
type ConfChange struct {
	ID      uint64         `json:"id"` // chosen by the proposer, so that it can recognize the entry
	Type    ConfChangeType `json:"type"`
	NodeID  uint64         `json:"node_id"`           // the member; 0 turns the change into a no-op
	Context []byte         `json:"context,omitempty"` // application data, such as the member's URLs
}

// A ConfChangeSingle is the part of a ConfChangeV2 that concerns one member.
type ConfChangeSingle struct {
	Type   ConfChangeType `json:"type"`
	NodeID uint64         `json:"node_id"`
}

// A ConfChangeV2 is a list of changes that take effect together. The zero value is a request to leave
// a joint configuration.
type ConfChangeV2 struct {
	Transition ConfChangeTransition `json:"transition"`
	Changes    []ConfChangeSingle   `json:"changes"`
	Context    []byte               `json:"context,omitempty"`
}

// ConfChangeI is either a ConfChange (version 1) or a ConfChangeV2 (version 2).
type ConfChangeI interface {
	// AsV1 returns the change and true if it is a ConfChange. Otherwise ok is false.
	AsV1() (cc ConfChange, ok bool)

	// AsV2 converts the change to a ConfChangeV2, the form that raft uses internally.
	AsV2() ConfChangeV2
}

// AsV1 returns c itself.
func (c ConfChange) AsV1() (ConfChange, bool) { return c, true }

// AsV2 returns a ConfChangeV2 that contains c as its only change. The ID is lost.
func (c ConfChange) AsV2() ConfChangeV2 {
	return ConfChangeV2{
		Changes: []ConfChangeSingle{{Type: c.Type, NodeID: c.NodeID}},
		Context: c.Context,
	}
}

// AsV1 always returns false, even if c contains only a single change.
func (c ConfChangeV2) AsV1() (ConfChange, bool) { return ConfChange{}, false }

// AsV2 returns c itself.
func (c ConfChangeV2) AsV2() ConfChangeV2 { return c }

// EnterJoint reports whether c enters a joint configuration (ok) and, if so, whether raft will leave
// that configuration automatically (autoLeave).
func (c ConfChangeV2) EnterJoint() (autoLeave, ok bool) {
	switch c.Transition {
	case ConfChangeTransitionAuto:
		return true, len(c.Changes) > 1
	case ConfChangeTransitionJointImplicit:
		return true, true
	default:
		return false, true
	}
}

// LeaveJoint reports whether c is a request to leave a joint configuration. That is the case if all of
// its fields other than Context are empty.
func (c ConfChangeV2) LeaveJoint() bool {
	return c.Transition == ConfChangeTransitionAuto && len(c.Changes) == 0
}

// confChangeLetters holds the abbreviations used by ConfChangesFromString and ConfChangesToString.
var confChangeLetters = map[ConfChangeType]byte{
	ConfChangeAddNode:        'v',
	ConfChangeAddLearnerNode: 'l',
	ConfChangeRemoveNode:     'r',
	ConfChangeUpdateNode:     'u',
}

// ConfChangesFromString parses a space-separated list of changes. For example, "v1 l2 r3 u4" makes
// member 1 a voter and member 2 a learner, removes member 3, and updates member 4.
func ConfChangesFromString(s string) ([]ConfChangeSingle, error) {
	var changes []ConfChangeSingle
	for word := range strings.FieldsSeq(s) {
		change, err := parseConfChange(word)
		if err != nil {
			return nil, err
		}
		changes = append(changes, change)
	}
	return changes, nil
}

func parseConfChange(word string) (ConfChangeSingle, error) {
	for typ, letter := range confChangeLetters {
		if word[0] != letter {
			continue
		}
		id, err := strconv.ParseUint(word[1:], 10, 64)
		if err != nil {
			return ConfChangeSingle{}, fmt.Errorf("raftpb: conf change %q: %w", word, err)
		}
		return ConfChangeSingle{Type: typ, NodeID: id}, nil
	}
	return ConfChangeSingle{}, fmt.Errorf("raftpb: conf change %q: want v, l, r or u and a member number, as in v1",
		word)
}

// ConfChangesToString is the inverse of ConfChangesFromString. An unknown type N is written as
// "unknown(N)" in place of a letter.
func ConfChangesToString(changes []ConfChangeSingle) string {
	var b strings.Builder
	for i, c := range changes {
		if i > 0 {
			b.WriteByte(' ')
		}
		if letter, ok := confChangeLetters[c.Type]; ok {
			b.WriteByte(letter)
		} else {
			fmt.Fprintf(&b, "unknown(%d)", int32(c.Type))
		}
		b.WriteString(strconv.FormatUint(c.NodeID, 10))
	}
	return b.String()
}

// MarshalConfChange returns the Type and Data of the log entry that carries c. A ConfChange is not
// converted to a ConfChangeV2, so that older members can read the entry. A nil c yields an
// EntryConfChangeV2 with no data, which is a request to leave a joint configuration.
func MarshalConfChange(c ConfChangeI) (EntryType, []byte, error) {
	if c == nil {
		return EntryConfChangeV2, nil, nil
	}
	if old, ok := c.AsV1(); ok {
		data, err := old.Marshal()
		return EntryConfChange, data, err
	}
	data, err := c.AsV2().Marshal()
	return EntryConfChangeV2, data, err
}

// Size returns the length of the encoding in bytes.
func (c ConfChange) Size() int {
	return wire.SizeVarint(1, c.ID) +
		wire.SizeVarint(2, enumBits(c.Type)) +
		wire.SizeVarint(3, c.NodeID) +
		wire.SizeBytes(4, c.Context)
}

// AppendTo appends the encoding to b.
func (c ConfChange) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, c.ID)
	b = wire.AppendVarint(b, 2, enumBits(c.Type))
	b = wire.AppendVarint(b, 3, c.NodeID)
	return wire.AppendBytes(b, 4, c.Context)
}

func (c *ConfChange) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			c.ID = d.Varint()
		case 2:
			c.Type = ConfChangeType(d.Varint())
		case 3:
			c.NodeID = d.Varint()
		case 4:
			c.Context = d.Bytes()
		}
	}
	return d.Err()
}

// Size returns the length of the encoding in bytes.
func (c ConfChangeSingle) Size() int {
	return wire.SizeVarint(1, enumBits(c.Type)) + wire.SizeVarint(2, c.NodeID)
}

// AppendTo appends the encoding to b.
func (c ConfChangeSingle) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, enumBits(c.Type))
	return wire.AppendVarint(b, 2, c.NodeID)
}

func (c *ConfChangeSingle) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			c.Type = ConfChangeType(d.Varint())
		case 2:
			c.NodeID = d.Varint()
		}
	}
	return d.Err()
}

// Size returns the length of the encoding in bytes.
func (c ConfChangeV2) Size() int {
	n := wire.SizeVarint(1, enumBits(c.Transition))
	for _, change := range c.Changes {
		n += wire.SizeNested(2, change.Size())
	}
	return n + wire.SizeBytes(3, c.Context)
}

// AppendTo appends the encoding to b.
func (c ConfChangeV2) AppendTo(b []byte) []byte {
	b = wire.AppendVarint(b, 1, enumBits(c.Transition))
	for _, change := range c.Changes {
		b = wire.AppendNested(b, 2, change.Size())
		b = change.AppendTo(b)
	}
	return wire.AppendBytes(b, 3, c.Context)
}

func (c *ConfChangeV2) decode(d wire.Decoder) error {
	for d.Next() {
		switch d.Field() {
		case 1:
			c.Transition = ConfChangeTransition(d.Varint())
		case 2:
			c.Changes = append(c.Changes, ConfChangeSingle{})
			d.Join(c.Changes[len(c.Changes)-1].decode(d.Nested("raftpb.ConfChangeSingle")))
		case 3:
			c.Context = d.Bytes()
		}
	}
	return d.Err()
}
