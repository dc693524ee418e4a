package main

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// hidden is printed in place of a secret.
const hidden = "(not shown)"

// describe returns a one-line description of a record's contents.
func describe(rec walpb.Record) (string, error) {
	switch rec.Type {
	case wal.MetadataType:
		var m pb.Metadata
		err := m.Unmarshal(rec.Data)
		return fmt.Sprintf("member %x, cluster %x", m.NodeID, m.ClusterID), err
	case wal.StateType:
		var st raftpb.HardState
		err := st.Unmarshal(rec.Data)
		return fmt.Sprintf("term %d, vote %x, commit %d", st.Term, st.Vote, st.Commit), err
	case wal.SnapshotType:
		var s walpb.Snapshot
		err := s.Unmarshal(rec.Data)
		return fmt.Sprintf("index %d, term %d", s.Index, s.Term), err
	case wal.EntryType:
		var e raftpb.Entry
		err := e.Unmarshal(rec.Data)
		return fmt.Sprintf("index %d, term %d: %s", e.Index, e.Term, describeEntry(e)), err
	}
	return fmt.Sprintf("%08x", rec.Crc), nil // A record of CrcType has no data.
}

// describeEntry describes the request or membership change in e. If e holds neither, as in a log
// written by a program other than etcd, the description gives only the entry's type and size.
func describeEntry(e raftpb.Entry) string {
	unknown := fmt.Sprintf("%v with %d bytes of data", e.Type, len(e.Data))
	if e.Type == raftpb.EntryConfChange {
		var cc raftpb.ConfChange
		if cc.Unmarshal(e.Data) != nil {
			return unknown
		}
		return fmt.Sprintf("%v %x %#q", cc.Type, cc.NodeID, cc.Context)
	}
	if e.Type != raftpb.EntryNormal {
		return unknown
	}
	if len(e.Data) == 0 {
		return "empty"
	}

	v3, v2, err := pb.DecodeRaftEntry(e.Data)
	switch {
	case err != nil:
		return unknown
	case v2 != nil:
		return describeV2(*v2)
	}
	hideSecrets(v3.ProtoReflect())
	// Unlike v3.String, prototext.Marshal leaves out unknown fields, which might hold secrets.
	text, err := prototext.Marshal(v3)
	if err != nil {
		return unknown
	}
	return string(text)
}

// hideSecrets overwrites the passwords and tokens in m and in its nested messages. It skips repeated
// fields, because no request has a secret in one.
func hideSecrets(m protoreflect.Message) {
	for field, value := range m.Range {
		name := strings.ToLower(string(field.Name()))
		isSecret := strings.Contains(name, "password") || strings.Contains(name, "token")
		switch {
		case isSecret && field.Kind() == protoreflect.StringKind:
			m.Set(field, protoreflect.ValueOfString(hidden))
		case field.Kind() == protoreflect.MessageKind && !field.IsList():
			hideSecrets(value.Message())
		}
	}
}

// describeV2 describes a v2 API request by its method, path, value and conditions.
func describeV2(r pb.Request) string {
	text := fmt.Sprintf("v2 %s %q", r.Method, r.Path)
	if strings.HasPrefix(r.Path, "/2/users/") {
		return text + " " + hidden // A user's value contains their password hash.
	}
	if r.Val != "" {
		text += fmt.Sprintf(" value=%#q", r.Val)
	}
	if r.PrevValue != "" {
		text += fmt.Sprintf(" prevValue=%#q", r.PrevValue)
	}
	if r.PrevIndex != 0 {
		text += fmt.Sprintf(" prevIndex=%d", r.PrevIndex)
	}
	if r.PrevExist != nil {
		text += fmt.Sprintf(" prevExist=%t", *r.PrevExist)
	}
	return text
}
