package admission

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/alarm"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
)

// Write is a request that goes through the log. The package comment shows its steps.
//
//	   catch up ◄── no, and never ──┐
//	      │         caught up       │
//	      ▼                         │
//	──► identify ──► permitted? ────┴──► read the past ──► space? ─► propose ──► done
//	      ▲                                                             │
//	      └──────── refused at apply: another call came between ────────┘
//
// Invariants
//  1. A request that is refused before the proposal has changed nothing. So the rules can be
//     stricter than those of etcd 3.4 (regressions A2, Q1).
//  2. The entry has the auth revision at which it was permitted. If the auth store has changed when
//     it is applied, every member refuses it, and the request is checked again here.
//  3. A member refuses a user only after it has caught up since the call began: it may not have
//     applied yet that the permission was granted.
//  4. No entry reads at an old revision (regression S10).
//  5. Each proposal has its own ID.
//  6. It ends: each further round needs a change that another call has made.
//
// It keeps neither the payload nor the result, so that it and the request stay on the caller's
// stack.
type Write struct {
	c               *Control
	request         *pb.InternalRaftRequest
	readsAtRevision bool               // the request is a transaction that reads at a given revision
	caughtUp        bool               // in this round
	accountsVersion auth.Version       // the auth store of this round
	prepared        *apply.PreparedTxn // with the results of these reads
	password        []byte             // hash of the password that was checked
	full            bool               // the alarm is proposed instead of the request
}

// Write starts the request r, and may change it.
func (c *Control) Write(r *pb.InternalRaftRequest) (Write, Step) {
	w := Write{c: c, request: r, readsAtRevision: r.Txn != nil && apply.ReadsAtRevision(r.Txn)}
	if err := c.complete(r); err != nil {
		return w, refuse(err)
	}
	return w, w.begin()
}

// begin starts a round.
func (w *Write) begin() Step {
	w.caughtUp = false
	if w.readsAtRevision || w.request.Authenticate != nil { // needs the newest state
		return Step{Do: CatchUp}
	}
	return w.identify()
}

// CaughtUp is called when this member has caught up, or with the error if it could not.
func (w *Write) CaughtUp(err error) Step {
	if err != nil {
		return refuse(err)
	}
	w.caughtUp = true
	return w.identify()
}

// identify asks for the user of the call. A request for a token has no user yet, so it asks for a
// check of the password instead.
func (w *Write) identify() Step {
	w.accountsVersion = w.c.State.Accounts().Version() // BEFORE the user is identified
	if w.request.Authenticate != nil {
		return Step{Do: CheckPassword}
	}
	return Step{Do: Identify}
}

// Identified is called with the user of the call (nil: none), or the error of the identification.
func (w *Write) Identified(who *auth.Info, err error) Step {
	if err == nil {
		err = w.c.Permitted(who, w.request)
	}
	switch {
	case err == nil:
		return w.propose(who)
	case !w.caughtUp:
		return Step{Do: CatchUp}
	}
	return refuse(err)
}

// propose returns the step that proposes the request for user who.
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

// prepare returns the request to propose. What can be decided before the proposal is not in it.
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

// checkSpace returns r if the database has space for it, and otherwise the request that raises the
// alarm NOSPACE.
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

// Applied is called with the result of the proposal; with err, the result is
// unknown.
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

// authStoreChanged reports whether the entry was refused because the auth store has changed since the
// check: its auth revision is old, authentication was switched on, or its user was deleted (the
// error is the same as for a request about an unknown user).
func (w *Write) authStoreChanged(refusal error) bool {
	switch refusal {
	case auth.ErrAuthOldRevision, auth.ErrUserEmpty, auth.ErrUserNotFound:
		return w.c.State.Accounts().Version() != w.accountsVersion
	}
	return false
}

// tookOtherBranch reports whether a transaction with reads at old revisions took the other branch
// than expected, and did nothing. Otherwise its response is complete now.
func (w *Write) tookOtherBranch(res apply.Result) bool {
	resp, ok := res.Resp.(*apply.TxnResponse)
	return ok && w.prepared != nil && !w.prepared.Complete(resp)
}

// complete sets the fields that a client may leave empty, and removes fields of 3.5, which a
// member of etcd 3.4 would store or misunderstand. It refuses requests at which such a member
// would panic when it applies the entry, and again at each start.
//
// The keys in a request are checked by the gRPC layer (ch08's v3rpc).
func (c *Control) complete(r *pb.InternalRaftRequest) error {
	dropUnknownFields(r)
	switch {
	case r.LeaseGrant != nil:
		for r.LeaseGrant.ID == int64(lease.NoLease) {
			r.LeaseGrant.ID = int64(c.IDs.Next() & (1<<63 - 1)) // positive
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

// A user signs in with a password. It is checked here, before the proposal and without blocking
// the apply loop. If the password changes before the entry is applied, it is checked again. (Other
// changes of users and roles must not matter: while they keep changing, no user could sign in.)

// PasswordChecked is called with the result of auth.Store.CheckPassword: the stored hash that the
// password matches, or the reason for rejecting it.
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

// passwordChanged reports whether the token was created after the checked password had changed.
func (w *Write) passwordChanged(res apply.Result) bool {
	return w.request.Authenticate != nil && res.Err == nil &&
		!w.c.State.Accounts().HasPassword(w.request.Authenticate.Name, w.password)
}
