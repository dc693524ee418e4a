package admission

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/alarm"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
)

// A Write is a request that goes through the log. The package comment shows how to drive a Write's
// steps, which follow the diagram below. One pass through the diagram is called a round.
//
//	   catch up ◄── no, and not yet ┐
//	      │         caught up       │
//	      ▼                         │
//	──► identify ──► permitted? ────┴──► read old revisions ──► space? ──► propose ──► done
//	      ▲                                                                   │
//	      └─────── rejected when applied, because of a concurrent change ─────┘
//
// Invariants:
//  1. A request that is rejected before it is proposed has changed nothing. That is why the rules
//     here can be stricter than those of etcd 3.4 (regressions A2, Q1).
//  2. The entry carries the revision of the auth store at the time of the permission check. If the
//     auth store has changed by the time the entry is applied, every member rejects the entry, and
//     this member checks the request again.
//  3. A member denies permission only after it has caught up with the leader, because it may not yet
//     have applied the entry that granted the permission.
//  4. No entry contains a top-level read of an old revision (regression S10).
//  5. Each proposal has its own ID.
//  6. A request cannot loop on its own. Each further round is caused by another client's change.
//
// A Write retains neither the payload nor the result, so that both the Write and its request can
// stay on the caller's stack.
type Write struct {
	c               *Control
	request         *pb.InternalRaftRequest
	readsAtRevision bool               // whether the request is a transaction that reads old revisions
	caughtUp        bool               // whether the member has caught up during this round
	accountsVersion auth.Version       // version of the auth store when the current check began
	prepared        *apply.PreparedTxn // holds the results of the reads of old revisions
	password        []byte             // the stored hash that the client's password matched
	full            bool               // whether the NOSPACE alarm was proposed instead of the request
}

// Write starts processing r, which it may modify, and returns the first step.
func (c *Control) Write(r *pb.InternalRaftRequest) (Write, Step) {
	w := Write{c: c, request: r, readsAtRevision: r.Txn != nil && apply.ReadsAtRevision(r.Txn)}
	if err := c.complete(r); err != nil {
		return w, refuse(err)
	}
	return w, w.begin()
}

// begin starts a new attempt to process the request, and returns its first step.
func (w *Write) begin() Step {
	w.caughtUp = false
	if w.readsAtRevision || w.request.Authenticate != nil { // both depend on the latest state
		return Step{Do: CatchUp}
	}
	return w.identify()
}

// CaughtUp tells the write how its CatchUp step ended, and returns the next step.
func (w *Write) CaughtUp(err error) Step {
	if err != nil {
		return refuse(err)
	}
	w.caughtUp = true
	return w.identify()
}

// identify returns an Identify step or, for a request to sign in, a CheckPassword step. It notes the
// version of the auth store first, so that any later change is detected.
func (w *Write) identify() Step {
	w.accountsVersion = w.c.State.Accounts().Version()
	if w.request.Authenticate != nil {
		return Step{Do: CheckPassword}
	}
	return Step{Do: Identify}
}

// Identified tells the write how its Identify step ended, and returns the next step. If the client
// is anonymous, who is nil.
func (w *Write) Identified(who *auth.Info, err error) Step {
	if err != nil {
		return refuse(err)
	}

	err = w.c.Permitted(who, w.request)
	switch {
	case err == nil:
		return w.propose(who)
	case !w.caughtUp:
		return Step{Do: CatchUp}
	}
	return refuse(err)
}

// propose returns the step that proposes the request on behalf of the given user.
func (w *Write) propose(who *auth.Info) Step {
	r, err := w.prepare()
	if err != nil {
		return refuse(err)
	}
	r, err = w.checkSpace(r)
	if err != nil {
		return refuse(err)
	}
	id, data, err := w.c.encode(r, who)
	if err != nil {
		return refuse(err)
	}
	return Step{Do: Propose, ID: id, Data: data}
}

// prepare returns the request to put in the log. It leaves out the parts that this member handles
// before the proposal: the password of a user who is signing in, and any reads of old revisions.
func (w *Write) prepare() (*pb.InternalRaftRequest, error) {
	r := w.request
	switch {
	case r.Authenticate != nil:
		return w.tokenRequest(), nil
	case r.Txn == nil:
		return r, nil
	case !w.readsAtRevision:
		r.Txn = apply.BindToAuthRevision(r.Txn)
		return r, nil
	}

	var err error
	w.prepared, err = apply.PrepareTxn(w.c.State.KV(), w.c.State.Lessor(), r.Txn)
	if err != nil {
		return nil, err
	}
	return &pb.InternalRaftRequest{Txn: apply.BindToAuthRevision(w.prepared.Proposal)}, nil
}

// checkSpace returns r if the database has room for it. Otherwise it returns the request that
// raises the NOSPACE alarm, or an error if that alarm is already active. It also rejects r if too
// many entries are waiting to be applied.
func (w *Write) checkSpace(r *pb.InternalRaftRequest) (*pb.InternalRaftRequest, error) {
	member, state := w.c.Member, w.c.State
	switch {
	case member.CommittedIndex() > member.AppliedIndex()+maxBacklog:
		return nil, ErrTooManyRequests
	case state.Quota().Available(r):
		return r, nil
	case state.Alarms().Active(pb.AlarmType_NOSPACE):
		return nil, apply.ErrNoSpace
	}

	w.c.Log.Warn("the database has reached its size limit: only deletes and compaction are accepted until the alarm is disarmed",
		"quota-bytes", state.Quota().Limit(), "size-bytes", state.Backend().Size())
	w.full = true
	return w.c.NoSpaceAlarm(), nil
}

// Applied tells the write how its Propose step ended, and returns the next step. A non-nil err means
// that no result arrived, so the proposed entry may or may not have been applied.
func (w *Write) Applied(res apply.Result, err error) Step {
	switch {
	case w.full:
		if err != nil {
			w.c.Log.Warn("failed to raise the NOSPACE alarm", "error", err)
		}
		return refuse(apply.ErrNoSpace)
	case err == nil && (w.authStoreChanged(res.Err) || w.tookOtherBranch(res) || w.passwordChanged(res)):
		return w.begin()
	}
	return Step{Do: Done, Result: res, Err: err}
}

// authStoreChanged reports whether the entry was rejected because the auth store changed after the
// permission check. In that case the entry's auth revision is too old, authentication has been
// enabled, or the user has been deleted. The error alone does not prove that the store changed,
// because a request that merely refers to an unknown user fails with the same error.
func (w *Write) authStoreChanged(refusal error) bool {
	switch refusal {
	case auth.ErrAuthOldRevision, auth.ErrUserEmpty, auth.ErrUserNotFound:
		return w.c.State.Accounts().Version() != w.accountsVersion
	}
	return false
}

// tookOtherBranch reports whether an [apply.PreparedTxn] took the branch that was left empty in its
// proposal, and therefore did nothing. If the transaction took the expected branch, tookOtherBranch
// completes the response with the reads that were done in advance.
func (w *Write) tookOtherBranch(res apply.Result) bool {
	resp, ok := res.Resp.(*apply.TxnResponse)
	return ok && w.prepared != nil && !w.prepared.Complete(resp)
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
		return auth.CheckName(add.Name)
	case r.AuthUserChangePassword != nil:
		change := r.AuthUserChangePassword
		r.AuthUserChangePassword = &pb.AuthUserChangePasswordRequest{Name: change.Name, Password: change.Password}
	case r.AuthRoleAdd != nil:
		return auth.CheckName(r.AuthRoleAdd.Name)
	case r.AuthRoleGrantPermission != nil:
		return auth.CheckPermission(r.AuthRoleGrantPermission.Perm)
	}
	return nil
}

// When a user signs in, the password is checked before the proposal, so that the slow hash does not
// block the apply loop. If the password changes before the entry is applied, the check is repeated.
// Other changes to users and roles must not cause a retry, because a steady stream of such changes
// would then keep everyone from signing in.

// PasswordChecked tells the write how its CheckPassword step ended, and returns the next step. Its
// arguments are the results of [auth.Store.CheckPassword].
func (w *Write) PasswordChecked(hash []byte, err error) Step {
	if err != nil {
		return refuse(err)
	}
	w.password = hash
	return w.propose(nil)
}

// tokenRequest returns the request that creates the user's token. It leaves out the password, which
// has been checked already and must not end up in the log.
func (w *Write) tokenRequest() *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Authenticate: &pb.InternalAuthenticateRequest{
		Name:        w.request.Authenticate.Name,
		SimpleToken: w.c.State.Accounts().Tokens().NewSecret(),
	}}
}

// passwordChanged reports whether a token was issued even though the user's password was changed
// after it had been checked.
func (w *Write) passwordChanged(res apply.Result) bool {
	return w.request.Authenticate != nil && res.Err == nil &&
		!w.c.State.Accounts().HasPassword(w.request.Authenticate.Name, w.password)
}
