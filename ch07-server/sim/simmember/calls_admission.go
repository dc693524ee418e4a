package simmember

import (
	"cmp"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
)

// This file adapts the writes and reads of package admission to the operation interface.

// A span holds the log indexes of the states before (from) and after (to) a request was executed. For
// a write, these are the indexes of the preceding entry and of the write's own entry. For a read,
// both are the index of the last entry that the response reflects.
type span struct{ from, to uint64 }

// known returns the index of the last entry that this member's stores reflect. While the log is
// being replayed, that is higher than the applied index.
func (m *member) known() uint64 { return max(m.AppliedIndex(), m.state.Backend().ConsistentIndex()) }

func (m *member) nowKnown() span { return span{m.known(), m.known()} }

// begin starts the call, or starts it over, by dispatching on the type of its request.
func (c *call) begin() error {
	c.began = c.m.now()
	c.knownToUsers = c.oracle.knownToUsers
	c.knownToMember = c.m.known()
	c.token = c.tokens[c.user]

	kv := c.m.state.KV()
	switch r := c.request.(type) {
	case *pb.Request:
		return c.requestV2(r)
	case *pb.RangeRequest:
		return c.readKeys(r.Serializable, func() (any, error) { return apply.Range(kv, r) })
	case *pb.TxnRequest:
		if apply.IsTxnReadonly(r) {
			return c.readKeys(apply.IsTxnSerializable(r), func() (any, error) { return apply.ReadTxn(kv, r) })
		}
	case *pb.LeaseKeepAliveRequest:
		return c.renew(r)
	case *pb.AuthenticateRequest:
		signIn := &pb.InternalAuthenticateRequest{Name: r.Name, Password: r.Password}
		return c.write(&pb.InternalRaftRequest{Authenticate: signIn})
	case *pb.AuthUserGetRequest, *pb.AuthRoleGetRequest, *pb.AuthUserListRequest, *pb.AuthRoleListRequest:
		return c.read(admission.Linearizable, c.readAuthStore)
	}

	return c.write(inEntry(c.request))
}

// A write is an operation that goes through the log.
type write struct {
	admission.Write
	c     *call
	entry uint64 // index of the entry that executed the write, or 0 if there is none
}

func (c *call) write(r *pb.InternalRaftRequest) error {
	w, step := c.control().Write(r)
	return c.step(&write{Write: w, c: c}, step)
}

// CaughtUp implements operation. The write may be starting over, so CaughtUp forgets the entry from
// the previous attempt.
func (w *write) CaughtUp(err error) admission.Step {
	w.entry = 0
	return w.Write.CaughtUp(err)
}

func (w *write) identified(who *auth.Info, err error) admission.Step {
	w.entry = 0
	return w.Identified(who, cmp.Or(err, w.c.checkCaller(who)))
}

func (w *write) applied(res apply.Result, err error) admission.Step {
	w.entry = w.c.m.AppliedIndex()
	return w.Applied(res, err)
}

func (w *write) response(last admission.Step) (any, span) {
	if w.entry == 0 {
		return nil, w.c.m.nowKnown()
	}
	return last.Result.Resp, span{w.entry - 1, w.entry}
}

// checkCaller applies two rules that the gRPC layer enforces in a real server. Only root may
// compact, and only an authenticated user may use leases.
func (c *call) checkCaller(who *auth.Info) error {
	if _, compacts := c.request.(*pb.CompactionRequest); compacts {
		return c.m.state.Accounts().MustBeRoot(who)
	}
	if isAboutLease(c.request) {
		return c.m.state.Accounts().MustBeUser(who)
	}
	return nil
}

func isAboutLease(request any) bool {
	switch request.(type) {
	case *pb.LeaseGrantRequest, *pb.LeaseRevokeRequest, *pb.LeaseKeepAliveRequest:
		return true
	}
	return false
}

// A read is an operation that is served from the member's own stores.
type read struct {
	admission.Read
	c     *call
	do    func() (any, error)
	read  bool // whether the do function has been called
	resp  any
	err   error
	shown span
}

func (c *call) readKeys(isSerializable bool, do func() (any, error)) error {
	if isSerializable {
		return c.read(admission.Local, do)
	}
	return c.read(admission.Linearizable, do)
}

func (c *call) read(needs admission.Freshness, do func() (any, error)) error {
	r, step := c.control().Read(needs)
	return c.step(&read{Read: r, c: c, do: do}, step)
}

func (r *read) identified(who *auth.Info, err error) admission.Step {
	permitted := func(who *auth.Info) error {
		return cmp.Or(r.c.checkCaller(who), r.c.control().Permitted(who, r.c.asEntry()))
	}
	return r.Identified(who, err, permitted, func() error {
		r.read = true
		r.shown = r.c.m.nowKnown()
		r.resp, r.err = r.do()
		return r.err
	})
}

func (r *read) applied(apply.Result, error) admission.Step {
	panic("simmember: a read proposes nothing")
}

func (r *read) response(last admission.Step) (any, span) {
	if !r.read || last.Err != r.err { // the request was rejected, based on the current state
		return nil, r.c.m.nowKnown()
	}
	return r.resp, r.shown
}

// readAuthStore serves a query about users or roles.
func (c *call) readAuthStore() (any, error) {
	authStore := c.m.state.Accounts()
	h := &pb.ResponseHeader{Revision: c.m.state.KV().Rev()}
	switch r := c.request.(type) {
	case *pb.AuthUserGetRequest:
		roles, err := authStore.UserRoles(r.Name)
		return &pb.AuthUserGetResponse{Header: h, Roles: roles}, err
	case *pb.AuthRoleGetRequest:
		permissions, err := authStore.RolePermissions(r.Role)
		return &pb.AuthRoleGetResponse{Header: h, Perm: permissions}, err
	case *pb.AuthUserListRequest:
		return &pb.AuthUserListResponse{Header: h, Users: authStore.Users()}, nil
	}
	return &pb.AuthRoleListResponse{Header: h, Roles: authStore.Roles()}, nil
}

// acceptsOldData reports whether the request is serializable, and so may be served from a stale
// state.
func (c *call) acceptsOldData() bool {
	switch r := c.request.(type) {
	case *pb.RangeRequest:
		return r.Serializable
	case *pb.TxnRequest:
		return apply.IsTxnReadonly(r) && apply.IsTxnSerializable(r)
	}
	return false
}

// readsAtRevision reports whether the request is a transaction that contains both a write and a read
// at a specific revision.
func (c *call) readsAtRevision() bool {
	r, ok := c.request.(*pb.TxnRequest)
	return ok && !apply.IsTxnReadonly(r) && apply.ReadsAtRevision(r)
}

// asEntry returns the request as it would appear in a log entry, which is the form that permission
// checks need.
func (c *call) asEntry() *pb.InternalRaftRequest {
	if r, ok := c.request.(*pb.LeaseKeepAliveRequest); ok { // renewing takes the same permission as revoking
		return &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: r.ID}}
	}
	return inEntry(c.request)
}
