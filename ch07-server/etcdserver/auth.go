package etcdserver

import (
	"context"
	"errors"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
)

// This file implements the requests that concern users and roles. Changes go through the log like
// any other write. Queries are linearizable reads of this member's own auth store.

// AuthStore returns the store of users, roles and permissions. Only the apply loop may change it.
func (s *EtcdServer) AuthStore() *auth.Store { return s.machine.Accounts() }

// AuthEnabled reports whether authentication is enabled.
func (s *EtcdServer) AuthEnabled() bool { return s.AuthStore().Enabled() }

// AuthInfoFromCtx returns the user whose credentials are in ctx (see [auth.WithCredentials]). It
// returns nil if ctx has no credentials or authentication is disabled, and
// [auth.ErrInvalidAuthToken] if the token is unknown or has expired.
func (s *EtcdServer) AuthInfoFromCtx(ctx context.Context) (*auth.Info, error) {
	return s.AuthStore().Identify(ctx, s.Cfg.ClientCertAuthEnabled)
}

// KeepIdentity returns a context in which the caller keeps their current identity even after their
// token expires. It is meant for long-lived streams.
func (s *EtcdServer) KeepIdentity(ctx context.Context) context.Context {
	return s.AuthStore().KeepIdentity(ctx, s.Cfg.ClientCertAuthEnabled)
}

// AuthVersion returns a value that changes whenever a user or a role changes, and whenever
// authentication is enabled or disabled.
func (s *EtcdServer) AuthVersion() auth.Version { return s.AuthStore().Version() }

// MustBeRoot returns an error unless the caller has the root role.
func (s *EtcdServer) MustBeRoot(ctx context.Context) error {
	return s.allowed(ctx, s.AuthStore().MustBeRoot)
}

// MustBeUser returns an error unless the caller is an authenticated user.
func (s *EtcdServer) MustBeUser(ctx context.Context) error {
	return s.allowed(ctx, s.AuthStore().MustBeUser)
}

// MayRead returns an error unless the caller may read the given keys. Watches need this separate
// check because they deliver events long after the request that created them.
func (s *EtcdServer) MayRead(ctx context.Context, keys interval.Interval) error {
	return s.allowed(ctx, func(who *auth.Info) error { return s.AuthStore().MayRead(who, keys) })
}

// AuthEnable enables authentication.
func (s *EtcdServer) AuthEnable(ctx context.Context, r *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error) {
	resp, err := responseOf[*pb.AuthEnableResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthEnable: r}))
	if err == nil {
		s.warnOfPeerPort()
	}
	return resp, err
}

// AuthDisable disables authentication.
func (s *EtcdServer) AuthDisable(ctx context.Context, r *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error) {
	return responseOf[*pb.AuthDisableResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthDisable: r}))
}

// AuthStatus returns the auth revision and whether authentication is enabled. As in etcd 3.7, anyone
// may call it, because a program that signs its own tokens needs the revision before it has a valid token.
func (s *EtcdServer) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	if err := s.LinearizableReadNotify(ctx); err != nil {
		return nil, err
	}
	resp := &pb.AuthStatusResponse{Header: &pb.ResponseHeader{Revision: s.KV().Rev()}}
	resp.Enabled, resp.AuthRevision = s.AuthStore().Status()
	return resp, nil
}

// Authenticate checks a user's password and returns a token for that user.
//
// A leader drops proposals while it transfers its leadership, and a client that is waiting for a token cannot renew
// its leases. Authenticate therefore starts again whenever there is a new leader, until a request timeout has passed.
// Unlike other writes, a sign-in is safe to repeat, because each attempt has a new secret, and a token that nobody
// has received does no harm.
func (s *EtcdServer) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	checkPassword := func() ([]byte, error) { return s.checkPassword(ctx, r) }
	start := time.Now()
	for {
		result, err := s.admission.SignIn(ctx, r.Name, checkPassword, s.proposeUntilNewLeader)
		if !errors.Is(err, ErrLeaderChanged) || time.Since(start) >= s.Cfg.ReqTimeout() {
			return responseOf[*pb.AuthenticateResponse](result, err)
		}
	}
}

// proposeUntilNewLeader is like proposeAndWait, but returns ErrLeaderChanged as soon as this member learns of a new
// leader. The entry may still be applied after that.
func (s *EtcdServer) proposeUntilNewLeader(ctx context.Context, id uint64, data []byte) (apply.Result, error) {
	leaderChanged := s.r.leaderChangedNotify()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		select {
		case <-leaderChanged:
			cancel(ErrLeaderChanged)
		case <-ctx.Done():
		}
	}()

	result, err := s.proposeAndWait(ctx, id, data)
	if errors.Is(err, ErrCanceled) && errors.Is(context.Cause(ctx), ErrLeaderChanged) {
		return result, ErrLeaderChanged
	}
	return result, err
}

// checkPassword returns the stored hash of the user's password if the password in r matches it.
func (s *EtcdServer) checkPassword(ctx context.Context, r *pb.AuthenticateRequest) (hash []byte, err error) {
	waitErr := limit.RunBcrypt(ctx, func() {
		hash, err = s.AuthStore().CheckPassword(r.Name, r.Password)
	})
	if waitErr != nil {
		return nil, waitErr
	}
	if err != nil && err != auth.ErrAuthNotEnabled {
		s.lg.Warn("failed to authenticate a user", "user-name", r.Name, "error", err)
	}
	return hash, err
}

// UserAdd creates a user.
func (s *EtcdServer) UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (*pb.AuthUserAddResponse, error) {
	return responseOf[*pb.AuthUserAddResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthUserAdd: r}))
}

// UserDelete removes a user.
func (s *EtcdServer) UserDelete(ctx context.Context, r *pb.AuthUserDeleteRequest) (*pb.AuthUserDeleteResponse, error) {
	return responseOf[*pb.AuthUserDeleteResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthUserDelete: r}))
}

// UserChangePassword changes a user's password.
func (s *EtcdServer) UserChangePassword(ctx context.Context,
	r *pb.AuthUserChangePasswordRequest) (*pb.AuthUserChangePasswordResponse, error) {
	request := &pb.InternalRaftRequest{AuthUserChangePassword: r}
	return responseOf[*pb.AuthUserChangePasswordResponse](s.raftRequest(ctx, request))
}

// UserGrantRole grants a role to a user.
func (s *EtcdServer) UserGrantRole(ctx context.Context,
	r *pb.AuthUserGrantRoleRequest) (*pb.AuthUserGrantRoleResponse, error) {
	return responseOf[*pb.AuthUserGrantRoleResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthUserGrantRole: r}))
}

// UserRevokeRole revokes a role from a user.
func (s *EtcdServer) UserRevokeRole(ctx context.Context,
	r *pb.AuthUserRevokeRoleRequest) (*pb.AuthUserRevokeRoleResponse, error) {
	request := &pb.InternalRaftRequest{AuthUserRevokeRole: r}
	return responseOf[*pb.AuthUserRevokeRoleResponse](s.raftRequest(ctx, request))
}

// UserGet lists a user's roles. Callers without the root role may only look up themselves.
func (s *EtcdServer) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	resp := &pb.AuthUserGetResponse{Header: &pb.ResponseHeader{}}
	permitted := func(who *auth.Info) error {
		return s.admission.Permitted(who, &pb.InternalRaftRequest{AuthUserGet: r})
	}
	return readAuthStore(ctx, s, permitted, resp, resp.Header, func() (err error) {
		resp.Roles, err = s.AuthStore().UserRoles(r.Name)
		return err
	})
}

// UserList returns the names of all users.
func (s *EtcdServer) UserList(ctx context.Context, _ *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	resp := &pb.AuthUserListResponse{Header: &pb.ResponseHeader{}}
	return readAuthStore(ctx, s, s.AuthStore().MustBeRoot, resp, resp.Header, func() error {
		resp.Users = s.AuthStore().Users()
		return nil
	})
}

// RoleAdd creates a role.
func (s *EtcdServer) RoleAdd(ctx context.Context, r *pb.AuthRoleAddRequest) (*pb.AuthRoleAddResponse, error) {
	return responseOf[*pb.AuthRoleAddResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthRoleAdd: r}))
}

// RoleDelete deletes a role, and revokes it from every user who has it.
func (s *EtcdServer) RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error) {
	return responseOf[*pb.AuthRoleDeleteResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthRoleDelete: r}))
}

// RoleGet lists a role's permissions. Callers without the root role may only look up their own roles.
func (s *EtcdServer) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	resp := &pb.AuthRoleGetResponse{Header: &pb.ResponseHeader{}}
	permitted := func(who *auth.Info) error {
		return s.admission.Permitted(who, &pb.InternalRaftRequest{AuthRoleGet: r})
	}
	return readAuthStore(ctx, s, permitted, resp, resp.Header, func() (err error) {
		resp.Perm, err = s.AuthStore().RolePermissions(r.Role)
		return err
	})
}

// RoleList returns the names of all roles.
func (s *EtcdServer) RoleList(ctx context.Context, _ *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	resp := &pb.AuthRoleListResponse{Header: &pb.ResponseHeader{}}
	return readAuthStore(ctx, s, s.AuthStore().MustBeRoot, resp, resp.Header, func() error {
		resp.Roles = s.AuthStore().Roles()
		return nil
	})
}

// RoleGrantPermission lets a role read or write an interval of keys.
func (s *EtcdServer) RoleGrantPermission(ctx context.Context,
	r *pb.AuthRoleGrantPermissionRequest) (*pb.AuthRoleGrantPermissionResponse, error) {
	request := &pb.InternalRaftRequest{AuthRoleGrantPermission: r}
	return responseOf[*pb.AuthRoleGrantPermissionResponse](s.raftRequest(ctx, request))
}

// RoleRevokePermission revokes a permission from a role.
func (s *EtcdServer) RoleRevokePermission(ctx context.Context,
	r *pb.AuthRoleRevokePermissionRequest) (*pb.AuthRoleRevokePermissionResponse, error) {
	request := &pb.InternalRaftRequest{AuthRoleRevokePermission: r}
	return responseOf[*pb.AuthRoleRevokePermissionResponse](s.raftRequest(ctx, request))
}

// readAuthStore serves a query about users or roles as a linearizable read. If the caller has
// permission, readAuthStore sets the revision in h, which must be resp's header, and calls read to
// fill in the rest of resp.
func readAuthStore[T any](ctx context.Context, s *EtcdServer, permitted func(*auth.Info) error,
	resp *T, h *pb.ResponseHeader, read func() error) (*T, error) {
	err := s.admission.Read(ctx, admission.Linearizable, permitted, func() error {
		h.Revision = s.machine.KV().Rev()
		return read()
	})
	if err != nil {
		return nil, err
	}
	return resp, nil
}

// allowed identifies the user who is making the request, and returns the result of calling check for
// that user. It uses this member's auth store as it is now, without first catching up with the leader.
func (s *EtcdServer) allowed(ctx context.Context, check func(*auth.Info) error) error {
	return s.admission.Read(ctx, admission.Local, check, noFurtherCheck)
}

// warnOfPeerPort logs a warning if authentication is enabled but the peer port is open to anyone.
// An entry is executed with the permissions of whichever user it names, so anyone who can send a
// proposal to that port can bypass authentication.
func (s *EtcdServer) warnOfPeerPort() {
	if s.AuthStore().Enabled() && !s.Cfg.PeerTLSInfo.RequiresClientCert() {
		s.lg.Warn("authentication does not protect the peer port, which requires no client certificate: "+
			"any process that can reach it can write as any user, including root. "+
			"Set --peer-client-cert-auth and --peer-trusted-ca-file, or let only members reach it",
			"peer-urls", s.Cfg.PeerURLs)
	}
}
