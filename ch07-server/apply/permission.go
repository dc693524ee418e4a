package apply

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/auth"
)

// authApplierV3 rejects an entry if the user named in its header lacks permission (book §7.4.2).
//
// It performs exactly the same checks as etcd 3.4, because the members of a mixed cluster must get
// the same result. The checks that 3.4 misses (regression A2) are made by [Permitted], before the
// entry is proposed. The header carries the auth revision, so the entry is rejected if any user or
// role has changed since. A lease can gain keys in between, however, and that goes unnoticed.
type authApplierV3 struct {
	ApplierV3
	permission
}

// Authorize returns an applier that checks the permissions of the user who proposed an entry, and
// then passes the entry to the next applier.
func Authorize(next ApplierV3, authStore *auth.Store, lessor lease.Lessor) ApplierV3 {
	return &authApplierV3{next, permission{authStore: authStore, lessor: lessor}}
}

func (a *authApplierV3) Apply(index uint64, r *pb.InternalRaftRequest) Result {
	if a.authStore.Enabled() {
		who := &auth.Info{Username: r.GetHeader().GetUsername(), Revision: r.GetHeader().GetAuthRevision()}
		if err := a.request(who, r); err != nil {
			return Result{Err: err}
		}
	}
	return a.ApplierV3.Apply(index, r)
}

// Permitted returns an error unless the user has permission for r. Permitted is stricter than the
// check made when an entry is applied. Unlike that check, it looks inside nested transactions, and
// for a put in a transaction it checks access to the previous value and to the lease.
func Permitted(authStore *auth.Store, lessor lease.Lessor, who *auth.Info, r *pb.InternalRaftRequest) error {
	return permission{authStore: authStore, lessor: lessor, strict: true}.request(who, r)
}

// permission checks whether a user may make a request.
type permission struct {
	authStore *auth.Store
	lessor    lease.Lessor
	strict    bool // whether to also make the checks that etcd 3.4 omits when it applies an entry
}

func (p permission) request(who *auth.Info, r *pb.InternalRaftRequest) error {
	switch {
	case needAdminPermission(r):
		return p.authStore.MustBeRoot(who)
	case r.Put != nil:
		return p.put(who, r.Put)
	case r.Range != nil:
		return p.read(who, r.Range.Key, r.Range.RangeEnd)
	case r.DeleteRange != nil:
		return p.deleteRange(who, r.DeleteRange)
	case r.Txn != nil:
		return p.checkTxnAuth(who, r.Txn)
	case r.LeaseRevoke != nil:
		return p.leaseKeys(who, r.LeaseRevoke.ID)
	case r.AuthUserGet != nil:
		if who != nil && who.Username != "" && who.Username == r.AuthUserGet.Name {
			return nil
		}
		return p.authStore.MustBeRoot(who)
	case r.AuthRoleGet != nil:
		if who != nil && p.authStore.HasRole(who.Username, r.AuthRoleGet.Role) {
			return nil
		}
		return p.authStore.MustBeRoot(who)
	}
	return nil
}

func (p permission) read(who *auth.Info, key, rangeEnd []byte) error {
	return p.authStore.MayRead(who, auth.Keys(key, rangeEnd))
}

func (p permission) put(who *auth.Info, r *pb.PutRequest) error {
	if err := p.authStore.MayWrite(who, interval.Point(r.Key)); err != nil {
		return err
	}

	// Revoking a lease deletes all of its keys, so attaching a key to a lease requires permission to
	// write all of the lease's keys.
	if err := p.leaseKeys(who, r.Lease); err != nil {
		return err
	}
	if r.PrevKv {
		return p.read(who, r.Key, nil)
	}
	return nil
}

func (p permission) deleteRange(who *auth.Info, r *pb.DeleteRangeRequest) error {
	keys := auth.Keys(r.Key, r.RangeEnd)
	if err := p.authStore.MayWrite(who, keys); err != nil {
		return err
	}
	if r.PrevKv {
		return p.authStore.MayRead(who, keys)
	}
	return nil
}

// checkTxnAuth checks the comparisons and both branches of a transaction. If it checked only the
// branch that is taken, the error would reveal the outcome of the comparisons.
func (p permission) checkTxnAuth(who *auth.Info, r *pb.TxnRequest) error {
	for _, c := range r.Compare {
		if err := p.read(who, c.Key, c.RangeEnd); err != nil {
			return err
		}
	}
	for _, ops := range [][]*pb.RequestOp{r.Success, r.Failure} {
		for _, op := range ops {
			if err := p.op(who, op); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p permission) op(who *auth.Info, op *pb.RequestOp) error {
	switch {
	case op.GetRequestRange() != nil:
		return p.read(who, op.GetRequestRange().Key, op.GetRequestRange().RangeEnd)
	case op.GetRequestDeleteRange() != nil:
		return p.deleteRange(who, op.GetRequestDeleteRange())
	case op.GetRequestPut() != nil && p.strict:
		return p.put(who, op.GetRequestPut())
	case op.GetRequestPut() != nil: // etcd 3.4 checks neither the previous value nor the lease
		return p.authStore.MayWrite(who, interval.Point(op.GetRequestPut().Key))
	case op.GetRequestTxn() != nil && p.strict: // etcd 3.4 does not check nested transactions
		return p.checkTxnAuth(who, op.GetRequestTxn())
	}
	return nil
}

// leaseKeys returns an error unless the caller may write all keys of a lease.
func (p permission) leaseKeys(who *auth.Info, id int64) error {
	if lease.ID(id) == lease.NoLease || !p.authStore.Enabled() {
		return nil
	}

	keys := p.lessor.KeySeeker(lease.ID(id))
	if _, hasKeys := keys(nil); !hasKeys {
		// etcd 3.4 checks the caller only as part of checking a key. It therefore applies the
		// revocation of an empty lease even if the entry has no user or an old auth revision.
		return nil
	}
	return p.authStore.MayWriteAll(who, keys)
}

// BindToAuthRevision returns a transaction that is equivalent to r, but whose entry will be rejected
// if the auth store has changed since the permission check. It returns r itself if r already has that
// property. The original is the client's transaction, from which [PrepareTxn] may have derived r.
//
// When etcd 3.4 applies an entry, it compares the entry's auth revision with its own only as part of
// checking a key, and it does not check the keys in nested transactions. The transaction
//
//	{success: [txn: {success: [put k]}]}
//
// would therefore be executed even after its user's permissions had been revoked, and a lagging
// member could propose it long after the revocation. The fix relies on two facts: without
// comparisons the failure branch never runs, and etcd 3.4 checks the keys in that branch anyway.
// BindToAuthRevision therefore copies one of the original's writes into the failure branch:
//
//	{success: [txn: {success: [put k]}], failure: [put k]}
func BindToAuthRevision(r, original *pb.TxnRequest) *pb.TxnRequest {
	if len(r.Compare) > 0 || slices.ContainsFunc(r.Success, namesKeys) || slices.ContainsFunc(r.Failure, namesKeys) {
		return r
	}

	change := firstChange(original)
	if change == nil {
		return r
	}
	return &pb.TxnRequest{Success: r.Success, Failure: append(slices.Clip(r.Failure), change)}
}

// namesKeys reports whether op names keys directly, as a range, put or delete does. Those are the
// only operations in a transaction for which etcd 3.4 checks permissions.
func namesKeys(op *pb.RequestOp) bool {
	return op.GetRequestRange() != nil || op.GetRequestPut() != nil || op.GetRequestDeleteRange() != nil
}

// firstChange returns a minimal operation that needs write permission for the same keys as the first
// write in r. It returns nil if r contains no writes.
func firstChange(r *pb.TxnRequest) (change *pb.RequestOp) {
	anyOp(r, func(op *pb.RequestOp) bool {
		switch {
		case op.GetRequestPut() != nil: // leave out the value, which may be large
			put := &pb.PutRequest{Key: op.GetRequestPut().Key}
			change = &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
		case op.GetRequestDeleteRange() != nil:
			original := op.GetRequestDeleteRange()
			del := &pb.DeleteRangeRequest{Key: original.Key, RangeEnd: original.RangeEnd}
			change = &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: del}}
		}
		return change != nil
	})
	return change
}

// The rest of this file executes the entries that concern users and roles. etcd 3.4 sends even
// queries through the log. A query changes nothing, and the member that proposed it sends the
// response, so there is nothing to do for a query here.

// isAuthRequest reports whether r concerns users, roles, or enabling or disabling authentication.
func isAuthRequest(r *pb.InternalRaftRequest) bool {
	return needAdminPermission(r) || r.Authenticate != nil || r.AuthUserGet != nil || r.AuthRoleGet != nil
}

// needAdminPermission reports whether r requires the root role.
func needAdminPermission(r *pb.InternalRaftRequest) bool {
	return r.AuthEnable != nil || r.AuthDisable != nil || r.AuthStatus != nil ||
		r.AuthUserAdd != nil || r.AuthUserDelete != nil || r.AuthUserChangePassword != nil ||
		r.AuthUserGrantRole != nil || r.AuthUserRevokeRole != nil || r.AuthUserList != nil ||
		r.AuthRoleAdd != nil || r.AuthRoleDelete != nil || r.AuthRoleList != nil ||
		r.AuthRoleGrantPermission != nil || r.AuthRoleRevokePermission != nil
}

// authRequest executes an entry for which isAuthRequest returns true.
func (a *applierV3backend) authRequest(index uint64, r *pb.InternalRaftRequest) Result {
	at := auth.At{Index: index, RequestID: r.GetHeader().GetID()}
	h := a.header()

	switch {
	case r.Authenticate != nil:
		token, err := a.authStore.Authenticate(at, r.Authenticate)
		return result(&pb.AuthenticateResponse{Header: h, Token: token}, err)
	case r.AuthEnable != nil:
		return result(&pb.AuthEnableResponse{Header: h}, a.authStore.Enable(at))
	case r.AuthDisable != nil:
		return result(&pb.AuthDisableResponse{Header: h}, a.authStore.Disable(at))
	case r.AuthUserAdd != nil:
		return result(&pb.AuthUserAddResponse{Header: h}, a.authStore.UserAdd(at, r.AuthUserAdd))
	case r.AuthUserDelete != nil:
		return result(&pb.AuthUserDeleteResponse{Header: h}, a.authStore.UserDelete(at, r.AuthUserDelete))
	case r.AuthUserChangePassword != nil:
		err := a.authStore.UserChangePassword(at, r.AuthUserChangePassword)
		return result(&pb.AuthUserChangePasswordResponse{Header: h}, err)
	case r.AuthUserGrantRole != nil:
		return result(&pb.AuthUserGrantRoleResponse{Header: h}, a.authStore.UserGrantRole(at, r.AuthUserGrantRole))
	case r.AuthUserRevokeRole != nil:
		return result(&pb.AuthUserRevokeRoleResponse{Header: h}, a.authStore.UserRevokeRole(at, r.AuthUserRevokeRole))
	case r.AuthRoleAdd != nil:
		return result(&pb.AuthRoleAddResponse{Header: h}, a.authStore.RoleAdd(at, r.AuthRoleAdd))
	case r.AuthRoleDelete != nil:
		return result(&pb.AuthRoleDeleteResponse{Header: h}, a.authStore.RoleDelete(at, r.AuthRoleDelete))
	case r.AuthRoleGrantPermission != nil:
		err := a.authStore.RoleGrantPermission(at, r.AuthRoleGrantPermission)
		return result(&pb.AuthRoleGrantPermissionResponse{Header: h}, err)
	case r.AuthRoleRevokePermission != nil:
		err := a.authStore.RoleRevokePermission(at, r.AuthRoleRevokePermission)
		return result(&pb.AuthRoleRevokePermissionResponse{Header: h}, err)
	}
	return Result{} // a query
}
