package admission

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

const unknownText = "a field of no version"

// addUnknownFields adds an unknown field to m and to the messages nested in it, down to the given depth. A
// list gets one element for each field of its element type, so that every case of a oneof is covered.
func addUnknownFields(m protoreflect.Message, depth int) {
	m.SetUnknown(protowire.AppendString(protowire.AppendTag(nil, 500, protowire.BytesType), unknownText))
	fields := m.Descriptor().Fields()
	for i := 0; i < fields.Len() && depth > 0; i++ {
		switch f := fields.Get(i); {
		case f.Message() == nil:
		case f.IsList():
			for j := range f.Message().Fields().Len() {
				element := m.Mutable(f).List().AppendMutable().Message()
				addUnknownFields(element, 0)
				if inner := f.Message().Fields().Get(j); inner.Message() != nil {
					addUnknownFields(element.Mutable(inner).Message(), depth-1)
				}
			}
		default:
			addUnknownFields(m.Mutable(f).Message(), depth-1)
		}
	}
}

// Unknown protobuf fields must be removed from every kind of request, or a client could fill the log with them.
// The second half checks that such a request is still served, using a request that needs no permission.
func TestUnknownFieldsAreNotProposed(t *testing.T) {
	notFromClients := []protoreflect.Name{
		// The server creates these itself.
		"header", "lease_checkpoint", "authenticate",
		// These are reads.
		"range", "auth_status", "auth_user_get", "auth_user_list", "auth_role_get", "auth_role_list",
		// These belong to later versions of etcd.
		"cluster_version_set", "cluster_member_attr_set", "downgrade_info_set", "downgrade_version_test",
	}
	m := started(t)
	kinds := new(pb.InternalRaftRequest).ProtoReflect().Descriptor().Fields()
	for i := range kinds.Len() {
		kind := kinds.Get(i)
		if kind.Message() == nil || slices.Contains(notFromClients, kind.Name()) {
			continue
		}
		r := new(pb.InternalRaftRequest)

		// Add unknown fields to the request, and to the messages nested up to two levels deep in it.
		addUnknownFields(r.ProtoReflect().Mutable(kind).Message(), 2)
		_ = m.complete(r) // this changes r even if it refuses the empty arguments
		data, err := r.MarshalVT()
		require.NoError(t, err)
		require.NotContains(t, string(data), unknownText,
			"unknown fields of %s are not copied into the log", kind.Name())
	}

	m.makeAccounts()
	m.enableAuth()
	list := &pb.AlarmRequest{Action: pb.AlarmRequest_GET}
	addUnknownFields(list.ProtoReflect(), 0)
	o := m.write(m.as(""), &pb.InternalRaftRequest{Alarm: list})
	require.NoError(t, o.err, "the request must be served, because it may come from a newer client")
	require.Len(t, o.proposed, 1)
	lastEntry := m.log.entries[len(m.log.entries)-1]
	require.NotContains(t, string(lastEntry.Data), unknownText)
}
