package v3rpc

import (
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// AuthService is what the Auth service needs from a member. Changes to users and roles go through
// the Raft log, and reads are linearizable. Each method checks the caller's permissions itself.
type AuthService interface {
	AuthEnable(ctx context.Context, r *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error)
	AuthDisable(ctx context.Context, r *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error)
	AuthStatus(ctx context.Context, r *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error)
	Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error)

	UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (*pb.AuthUserAddResponse, error)
	UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error)
	UserList(ctx context.Context, r *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error)
	UserDelete(ctx context.Context, r *pb.AuthUserDeleteRequest) (*pb.AuthUserDeleteResponse, error)
	UserChangePassword(
		ctx context.Context, r *pb.AuthUserChangePasswordRequest,
	) (*pb.AuthUserChangePasswordResponse, error)
	UserGrantRole(ctx context.Context, r *pb.AuthUserGrantRoleRequest) (*pb.AuthUserGrantRoleResponse, error)
	UserRevokeRole(ctx context.Context, r *pb.AuthUserRevokeRoleRequest) (*pb.AuthUserRevokeRoleResponse, error)

	RoleAdd(ctx context.Context, r *pb.AuthRoleAddRequest) (*pb.AuthRoleAddResponse, error)
	RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error)
	RoleList(ctx context.Context, r *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error)
	RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error)
	RoleGrantPermission(
		ctx context.Context, r *pb.AuthRoleGrantPermissionRequest,
	) (*pb.AuthRoleGrantPermissionResponse, error)
	RoleRevokePermission(
		ctx context.Context, r *pb.AuthRoleRevokePermissionRequest,
	) (*pb.AuthRoleRevokePermissionResponse, error)
}

// authServer implements the Auth service. Each method forwards its request to the AuthService, and then
// uses [complete] to fill in the response header or convert the error.
type authServer struct {
	stub.UnsafeAuthServer
	hdr  header
	auth AuthService
}

func newAuthServer(hdr header, s AuthService) *authServer { return &authServer{hdr: hdr, auth: s} }

// AuthEnable enables authentication. It fails unless a user named root exists and has the root role.
func (s *authServer) AuthEnable(ctx context.Context, r *pb.AuthEnableRequest) (*pb.AuthEnableResponse, error) {
	resp, err := s.auth.AuthEnable(ctx, r)
	return complete(&s.hdr, resp, err)
}

// AuthDisable disables authentication.
func (s *authServer) AuthDisable(ctx context.Context, r *pb.AuthDisableRequest) (*pb.AuthDisableResponse, error) {
	resp, err := s.auth.AuthDisable(ctx, r)
	return complete(&s.hdr, resp, err)
}

// AuthStatus reports whether authentication is enabled. The method was added in etcd 3.5.
func (s *authServer) AuthStatus(ctx context.Context, r *pb.AuthStatusRequest) (*pb.AuthStatusResponse, error) {
	resp, err := s.auth.AuthStatus(ctx, r)
	return complete(&s.hdr, resp, err)
}

// Authenticate checks a user's password and returns a token.
func (s *authServer) Authenticate(ctx context.Context, r *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	resp, err := s.auth.Authenticate(ctx, r)
	return complete(&s.hdr, resp, err)
}

// UserAdd adds a user.
func (s *authServer) UserAdd(ctx context.Context, r *pb.AuthUserAddRequest) (*pb.AuthUserAddResponse, error) {
	resp, err := s.auth.UserAdd(ctx, r)
	return complete(&s.hdr, resp, err)
}

// UserGet lists a user's roles.
func (s *authServer) UserGet(ctx context.Context, r *pb.AuthUserGetRequest) (*pb.AuthUserGetResponse, error) {
	resp, err := s.auth.UserGet(ctx, r)
	return complete(&s.hdr, resp, err)
}

// UserList lists the users.
func (s *authServer) UserList(ctx context.Context, r *pb.AuthUserListRequest) (*pb.AuthUserListResponse, error) {
	resp, err := s.auth.UserList(ctx, r)
	return complete(&s.hdr, resp, err)
}

// UserDelete removes a user.
func (s *authServer) UserDelete(ctx context.Context, r *pb.AuthUserDeleteRequest) (*pb.AuthUserDeleteResponse, error) {
	resp, err := s.auth.UserDelete(ctx, r)
	return complete(&s.hdr, resp, err)
}

// UserChangePassword sets a new password for a user.
func (s *authServer) UserChangePassword(
	ctx context.Context, r *pb.AuthUserChangePasswordRequest,
) (*pb.AuthUserChangePasswordResponse, error) {
	resp, err := s.auth.UserChangePassword(ctx, r)
	return complete(&s.hdr, resp, err)
}

// UserGrantRole gives a user a role.
func (s *authServer) UserGrantRole(
	ctx context.Context, r *pb.AuthUserGrantRoleRequest,
) (*pb.AuthUserGrantRoleResponse, error) {
	resp, err := s.auth.UserGrantRole(ctx, r)
	return complete(&s.hdr, resp, err)
}

// UserRevokeRole takes a role away from a user.
func (s *authServer) UserRevokeRole(
	ctx context.Context, r *pb.AuthUserRevokeRoleRequest,
) (*pb.AuthUserRevokeRoleResponse, error) {
	resp, err := s.auth.UserRevokeRole(ctx, r)
	return complete(&s.hdr, resp, err)
}

// RoleAdd adds a role.
func (s *authServer) RoleAdd(ctx context.Context, r *pb.AuthRoleAddRequest) (*pb.AuthRoleAddResponse, error) {
	resp, err := s.auth.RoleAdd(ctx, r)
	return complete(&s.hdr, resp, err)
}

// RoleGet lists the permissions of a role.
func (s *authServer) RoleGet(ctx context.Context, r *pb.AuthRoleGetRequest) (*pb.AuthRoleGetResponse, error) {
	resp, err := s.auth.RoleGet(ctx, r)
	return complete(&s.hdr, resp, err)
}

// RoleList lists the roles.
func (s *authServer) RoleList(ctx context.Context, r *pb.AuthRoleListRequest) (*pb.AuthRoleListResponse, error) {
	resp, err := s.auth.RoleList(ctx, r)
	return complete(&s.hdr, resp, err)
}

// RoleDelete removes a role.
func (s *authServer) RoleDelete(ctx context.Context, r *pb.AuthRoleDeleteRequest) (*pb.AuthRoleDeleteResponse, error) {
	resp, err := s.auth.RoleDelete(ctx, r)
	return complete(&s.hdr, resp, err)
}

// RoleGrantPermission gives a role permission to access a range of keys.
func (s *authServer) RoleGrantPermission(
	ctx context.Context, r *pb.AuthRoleGrantPermissionRequest,
) (*pb.AuthRoleGrantPermissionResponse, error) {
	resp, err := s.auth.RoleGrantPermission(ctx, r)
	return complete(&s.hdr, resp, err)
}

// RoleRevokePermission takes a permission away from a role.
func (s *authServer) RoleRevokePermission(
	ctx context.Context, r *pb.AuthRoleRevokePermissionRequest,
) (*pb.AuthRoleRevokePermissionResponse, error) {
	resp, err := s.auth.RoleRevokePermission(ctx, r)
	return complete(&s.hdr, resp, err)
}
