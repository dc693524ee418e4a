package admission

import (
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// dropUnknownFields removes unknown protobuf fields from r and from the messages inside it. Protobuf
// would otherwise preserve and re-encode them, so a client could fill the log and the memory of every
// member with requests that need neither a permission nor space in the database.
//
// The messages are listed by hand, because finding them by reflection would slow down every put.
func dropUnknownFields(r *pb.InternalRaftRequest) {
	dropUnknown(r.Put)
	dropUnknown(r.DeleteRange)
	dropUnknownInTxn(r.Txn)
	dropUnknown(r.Compaction)
	dropUnknown(r.LeaseGrant)
	dropUnknown(r.LeaseRevoke)
	dropUnknown(r.Alarm)
	dropUnknown(r.AuthEnable)
	dropUnknown(r.AuthDisable)
	dropUnknown(r.AuthUserAdd)
	dropUnknown(r.AuthUserAdd.GetOptions())
	dropUnknown(r.AuthUserDelete)
	dropUnknown(r.AuthUserChangePassword)
	dropUnknown(r.AuthUserGrantRole)
	dropUnknown(r.AuthUserRevokeRole)
	dropUnknown(r.AuthRoleAdd)
	dropUnknown(r.AuthRoleDelete)
	dropUnknown(r.AuthRoleGrantPermission)
	dropUnknown(r.AuthRoleGrantPermission.GetPerm())
	dropUnknown(r.AuthRoleRevokePermission)
}

func dropUnknownInTxn(r *pb.TxnRequest) {
	if r == nil {
		return
	}
	dropUnknown(r)
	for _, compare := range r.Compare {
		dropUnknown(compare)
	}
	for _, branch := range [][]*pb.RequestOp{r.Success, r.Failure} {
		for _, op := range branch {
			dropUnknown(op)
			dropUnknown(op.GetRequestRange())
			dropUnknown(op.GetRequestPut())
			dropUnknown(op.GetRequestDeleteRange())
			dropUnknownInTxn(op.GetRequestTxn())
		}
	}
}

// dropUnknown removes the unknown fields from m, which may be nil. It leaves m untouched if there
// are no such fields, because other goroutines in this process may be sharing the message.
func dropUnknown[M interface {
	comparable
	proto.Message
}](m M) {
	var absent M
	if m != absent && len(m.ProtoReflect().GetUnknown()) > 0 {
		m.ProtoReflect().SetUnknown(nil)
	}
}
