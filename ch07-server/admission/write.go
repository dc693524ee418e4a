package admission

import (
	"cmp"
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/alarm"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
)

// A ProposeFunc proposes data, which is the encoded request with the given ID, and waits for the result of
// applying it. An error means that no result arrived, so the entry may or may not have been applied.
type ProposeFunc func(ctx context.Context, id uint64, data []byte) (apply.Result, error)

// Write checks r, which it may modify, sends it through the log by calling propose, and returns the result.
// If the entry turns out to have done nothing because of another client's change, Write starts over.
//
// Invariants:
//  1. A request that is rejected before it is proposed has changed nothing. That is why the rules
//     here can be stricter than those of etcd 3.4 (regressions A2, Q1).
//  2. The entry carries the revision of the auth store at the time of the permission check. If the
//     entry reads or writes keys, and the auth store has changed by the time it is applied, every
//     member rejects the entry, and this member checks the request again.
//  3. A member denies permission only after it has caught up with the leader, because it may not yet
//     have applied the entry that granted the permission.
//  4. No entry contains a top-level read of an old revision (regression S10).
//  5. Each proposal has its own ID.
//  6. A request cannot loop on its own. Each further attempt is caused by another client's change.
func (c *Control) Write(ctx context.Context, r *pb.InternalRaftRequest, propose ProposeFunc) (apply.Result, error) {
	if err := c.complete(r); err != nil {
		return apply.Result{}, err
	}

	readsAtRevision := r.Txn != nil && apply.ReadsAtRevision(r.Txn)
	for {
		// Before it reads old revisions for a transaction, the member has to catch up with the leader.
		who, checkedAt, err := c.authorize(ctx, r, readsAtRevision)
		if err != nil {
			return apply.Result{}, err
		}
		entry, prepared, err := c.prepare(r, readsAtRevision)
		if err != nil {
			return apply.Result{}, err
		}

		result, err := c.submit(ctx, entry, who, propose)
		hasDoneNothing := err == nil && (c.authStoreChanged(checkedAt, result.Err) || tookOtherBranch(prepared, result))
		if !hasDoneNothing {
			return result, err
		}
	}
}

// authorize identifies the user and checks the permission for r. It also returns the version that the auth
// store had before the check, so that any later change can be detected. If catchUp is set, the member first
// catches up with the leader. Otherwise it does so only before it denies the permission.
func (c *Control) authorize(ctx context.Context, r *pb.InternalRaftRequest,
	catchUp bool) (who *auth.Info, checkedAt auth.Version, err error) {
	if catchUp {
		if err := c.Member.LinearizableReadNotify(ctx); err != nil {
			return nil, checkedAt, err
		}
	}

	checkedAt = c.State.Accounts().Version()
	who, err = c.Member.AuthInfoFromCtx(ctx)
	if err != nil {
		return nil, checkedAt, err
	}
	err = c.Permitted(who, r)
	if err != nil && !catchUp {
		return c.authorize(ctx, r, true)
	}
	return who, checkedAt, err
}

// prepare returns the request to put in the log. If r is a transaction that reads old revisions, prepare
// does those reads now, and leaves them out of the entry. Otherwise prepared is nil.
func (c *Control) prepare(r *pb.InternalRaftRequest,
	readsAtRevision bool) (entry *pb.InternalRaftRequest, prepared *apply.PreparedTxn, err error) {
	if r.Txn == nil {
		return r, nil, nil
	}

	proposal := r.Txn
	if readsAtRevision {
		prepared, err = apply.PrepareTxn(c.State.KV(), c.State.Lessor(), r.Txn)
		if err != nil {
			return nil, nil, err
		}
		proposal = prepared.Proposal
	}
	return &pb.InternalRaftRequest{Txn: apply.BindToAuthRevision(proposal, r.Txn)}, prepared, nil
}

// submit proposes r on behalf of the given user, unless too many entries are waiting to be applied or the
// database is full.
func (c *Control) submit(ctx context.Context, r *pb.InternalRaftRequest, who *auth.Info,
	propose ProposeFunc) (apply.Result, error) {
	if c.Member.CommittedIndex() > c.Member.AppliedIndex()+c.MaxBacklog {
		return apply.Result{}, ErrTooManyRequests
	}
	if err := c.checkSpace(ctx, r, who, propose); err != nil {
		return apply.Result{}, err
	}

	id, data, err := c.encode(r, who)
	if err != nil {
		return apply.Result{}, err
	}
	return propose(ctx, id, data)
}

// checkSpace returns an error unless the database has room for r. The first request that does not fit
// raises the NOSPACE alarm.
func (c *Control) checkSpace(ctx context.Context, r *pb.InternalRaftRequest, who *auth.Info,
	propose ProposeFunc) error {
	switch {
	case c.State.Quota().Available(r):
		return nil
	case c.State.Alarms().Active(pb.AlarmType_NOSPACE):
		return apply.ErrNoSpace
	}

	c.Log.Warn("the database has reached its size limit: only deletes and compaction are accepted until the alarm is disarmed",
		"quota-bytes", c.State.Quota().Limit(), "size-bytes", c.State.Backend().Size())
	id, data, err := c.encode(c.NoSpaceAlarm(), who)
	if err == nil {
		_, err = propose(ctx, id, data)
	}
	if err != nil {
		c.Log.Warn("failed to raise the NOSPACE alarm", "error", err)
	}
	return apply.ErrNoSpace
}

// authStoreChanged reports whether an entry was rejected because the auth store changed after the
// permission check. In that case the entry's auth revision is too old, authentication has been
// enabled, or the user has been deleted. The error alone does not prove that the store changed,
// because a request that merely refers to an unknown user fails with the same error.
func (c *Control) authStoreChanged(checkedAt auth.Version, refusal error) bool {
	switch refusal {
	case auth.ErrAuthOldRevision, auth.ErrUserEmpty, auth.ErrUserNotFound:
		return c.State.Accounts().Version() != checkedAt
	}
	return false
}

// tookOtherBranch reports whether a prepared transaction took the branch that was left empty in its
// proposal, and therefore did nothing. If the transaction took the expected branch, tookOtherBranch
// completes the response with the reads that were done in advance.
func tookOtherBranch(prepared *apply.PreparedTxn, result apply.Result) bool {
	resp, ok := result.Resp.(*pb.TxnResponse)
	return ok && prepared != nil && !prepared.Complete(resp)
}

// complete fills in the fields of r that a client may leave empty. It also removes the fields added
// in etcd 3.5, which an etcd 3.4 member would store or misinterpret. It returns an error if applying
// r would make a 3.4 member panic, because that member would panic again at every restart.
//
// The keys in a request are checked by the gRPC layer (package v3rpc in chapter 8).
func (c *Control) complete(r *pb.InternalRaftRequest) error {
	dropUnknownFields(r)
	switch {
	case r.LeaseGrant != nil:
		for r.LeaseGrant.ID == int64(lease.NoLease) {
			r.LeaseGrant.ID = int64(c.IDs.Next() & (1<<63 - 1)) // clear the sign bit
		}
	case r.Alarm != nil:
		return alarm.Check(r.Alarm)
	case r.AuthUserAdd != nil:
		add := r.AuthUserAdd
		r.AuthUserAdd = &pb.AuthUserAddRequest{Name: add.Name, Password: add.Password, Options: add.Options}
		return cmp.Or(auth.CheckName(add.Name), auth.CheckNewPassword(add.Password, add.HashedPassword))
	case r.AuthUserChangePassword != nil:
		change := r.AuthUserChangePassword
		r.AuthUserChangePassword = &pb.AuthUserChangePasswordRequest{Name: change.Name, Password: change.Password}
		return auth.CheckNewPassword(change.Password, change.HashedPassword)
	case r.AuthRoleAdd != nil:
		return auth.CheckName(r.AuthRoleAdd.Name)
	case r.AuthRoleGrantPermission != nil:
		return auth.CheckPermission(r.AuthRoleGrantPermission.Perm)
	}
	return nil
}

// SignIn creates a token for the named user. The checkPassword function must return the user's stored hash
// if the client's password matches it.
//
// The password is checked before the proposal, so that the slow hash does not block the apply loop, and so
// that the password stays out of the log. If the password changes before the entry is applied, the check is
// repeated. Other changes to users and roles must not cause a retry, because a steady stream of such changes
// would then keep everyone from signing in.
func (c *Control) SignIn(ctx context.Context, name string, checkPassword func() (hash []byte, err error),
	propose ProposeFunc) (apply.Result, error) {
	accounts := c.State.Accounts()
	for {
		if err := c.Member.LinearizableReadNotify(ctx); err != nil {
			return apply.Result{}, err
		}
		hash, err := checkPassword()
		if err != nil {
			return apply.Result{}, err
		}

		r := &pb.InternalAuthenticateRequest{Name: name, SimpleToken: accounts.Tokens().NewSecret()}
		result, err := c.submit(ctx, &pb.InternalRaftRequest{Authenticate: r}, nil, propose)
		if err != nil || result.Err != nil || accounts.HasPassword(name, hash) {
			return result, err
		}
	}
}
