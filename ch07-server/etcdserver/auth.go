package etcdserver

import (
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/auth"
)

// Users and roles. Changes go through the log like any write; queries are answered from this
// member's own auth store, after a linearizable read.

// AuthStore holds the users, the roles and their permissions. Only the apply
// loop may change it.
func (s *EtcdServer) AuthStore() *auth.Store { return s.machine.Accounts() }

// AuthEnabled reports whether authentication is on.
func (s *EtcdServer) AuthEnabled() bool { return s.AuthStore().Enabled() }

// AuthInfoFromCtx returns the user of the call with ctx (auth.WithCredentials); nil if the call
// names no user, or authentication is off. A token that is unknown or has expired is
// auth.ErrInvalidAuthToken.
func (s *EtcdServer) AuthInfoFromCtx(ctx context.Context) (*auth.Info, error) {
	return s.AuthStore().Identify(ctx, s.Cfg.ClientCertAuthEnabled)
}

// KeepIdentity returns a context for a stream. In it the caller keeps their current identity, even
// after their token expires.
func (s *EtcdServer) KeepIdentity(ctx context.Context) context.Context {
	return s.AuthStore().KeepIdentity(ctx, s.Cfg.ClientCertAuthEnabled)
}

// AuthVersion changes with each change of users and roles, and when authentication is switched on
// or off.
func (s *EtcdServer) AuthVersion() auth.Version { return s.AuthStore().Version() }

// MustBeRoot returns an error unless the caller has the role root.
func (s *EtcdServer) MustBeRoot(ctx context.Context) error {
	return s.allowed(ctx, s.AuthStore().MustBeRoot)
}

// MustBeUser returns an error unless the caller is an authenticated user.
func (s *EtcdServer) MustBeUser(ctx context.Context) error {
	return s.allowed(ctx, s.AuthStore().MustBeUser)
}

// MayRead returns an error unless the caller may read these keys. It is for watches, whose events
// are not the response to a request.
func (s *EtcdServer) MayRead(ctx context.Context, keys interval.Interval) error {
	return s.allowed(ctx, func(who *auth.Info) error { return s.AuthStore().MayRead(who, keys) })
}

// AuthEnable switches authentication on.
func (s *EtcdServer) AuthEnable(ctx context.Context, r *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error) {
	resp, err := responseOf[*pb.AuthEnableResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthEnable: r}))
	if err == nil {
		s.warnOfPeerPort()
	}
	return resp, err
}

// AuthDisable switches authentication off.
func (s *EtcdServer) AuthDisable(ctx context.Context, r *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error) {
	return responseOf[*pb.AuthDisableResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthDisable: r}))
}

// AuthStatus returns whether authentication is on, and the auth revision.
func (s *EtcdServer) AuthStatus(ctx context.Context, _ *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	resp := &pb.AuthStatusResponse{Header: &pb.ResponseHeader{}}
	return readAuthStore(ctx, s, s.AuthStore().MustBeRoot, resp, resp.Header, func() error {
		resp.Enabled, resp.AuthRevision = s.AuthStore().Status()
		return nil
	})
}

// Authenticate returns a token for a user and password.
func (s *EtcdServer) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	return responseOf[*pb.AuthenticateResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{
		Authenticate: &pb.InternalAuthenticateRequest{Name: r.Name, Password: r.Password},
	}))
}

// checkPassword returns the stored hash of the user's password if the password in r matches it.
func (s *EtcdServer) checkPassword(ctx context.Context, r *pb.InternalAuthenticateRequest) (hash []byte, err error) {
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

// UserChangePassword gives a user another password.
func (s *EtcdServer) UserChangePassword(ctx context.Context,
	r *pb.AuthUserChangePasswordRequest) (*pb.AuthUserChangePasswordResponse, error) {
	request := &pb.InternalRaftRequest{AuthUserChangePassword: r}
	return responseOf[*pb.AuthUserChangePasswordResponse](s.raftRequest(ctx, request))
}

// UserGrantRole gives a user a role.
func (s *EtcdServer) UserGrantRole(ctx context.Context, r *pb.AuthUserGrantRoleRequest) (*pb.AuthUserGrantRoleResponse, error) {
	return responseOf[*pb.AuthUserGrantRoleResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthUserGrantRole: r}))
}

// UserRevokeRole takes a role from a user.
func (s *EtcdServer) UserRevokeRole(ctx context.Context,
	r *pb.AuthUserRevokeRoleRequest) (*pb.AuthUserRevokeRoleResponse, error) {
	request := &pb.InternalRaftRequest{AuthUserRevokeRole: r}
	return responseOf[*pb.AuthUserRevokeRoleResponse](s.raftRequest(ctx, request))
}

// UserGet lists a user's roles. Users may query themselves.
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

// UserList lists the users by name.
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

// RoleDelete removes a role, also from the users that have it.
func (s *EtcdServer) RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error) {
	return responseOf[*pb.AuthRoleDeleteResponse](s.raftRequest(ctx, &pb.InternalRaftRequest{AuthRoleDelete: r}))
}

// RoleGet lists what a role permits. Users may query the roles that they have.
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

// RoleList lists the roles by name.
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

// RoleRevokePermission takes a permission from a role.
func (s *EtcdServer) RoleRevokePermission(ctx context.Context,
	r *pb.AuthRoleRevokePermissionRequest) (*pb.AuthRoleRevokePermissionResponse, error) {
	request := &pb.InternalRaftRequest{AuthRoleRevokePermission: r}
	return responseOf[*pb.AuthRoleRevokePermissionResponse](s.raftRequest(ctx, request))
}

// readAuthStore answers a query about users and roles: read fills in resp, whose header is h.
func readAuthStore[T any](ctx context.Context, s *EtcdServer, permitted func(*auth.Info) error, resp *T, h *pb.ResponseHeader, read func() error) (*T, error) {
	err := s.stepRead(ctx, admission.Linearizable, permitted, func() error {
		h.Revision = s.machine.KV().Rev()
		return read()
	})
	if err != nil {
		return nil, err
	}
	return resp, nil
}

// allowed returns the error of a check of the caller, by the auth store that this member knows now.
func (s *EtcdServer) allowed(ctx context.Context, check func(*auth.Info) error) error {
	return s.stepRead(ctx, admission.Local, check, func() error { return nil })
}

// stepRead calls read if check permits it for the caller (package admission).
func (s *EtcdServer) stepRead(ctx context.Context, f admission.Freshness, check func(*auth.Info) error, read func() error) error {
	r, step := s.admission.Read(f)
	for {
		switch step.Do {
		case admission.CatchUp:
			step = r.CaughtUp(s.LinearizableReadNotify(ctx))
		case admission.Identify:
			who, err := s.AuthInfoFromCtx(ctx)
			step = r.Identified(who, err, check, read)
		case admission.Done:
			return step.Err
		}
	}
}

// warnOfPeerPort warns, while authentication is on, that it does not protect the peer port: an
// entry is executed with the permissions of the user that it names.
func (s *EtcdServer) warnOfPeerPort() {
	if s.AuthStore().Enabled() && !s.Cfg.PeerTLSInfo.RequiresClientCert() {
		s.lg.Warn("authentication does not protect the peer port, which requires no client certificate: "+
			"any process that can reach it can write as any user, including root. "+
			"Set --peer-client-cert-auth and --peer-trusted-ca-file, or let only members reach it",
			"peer-urls", s.Cfg.PeerURLs)
	}
}
