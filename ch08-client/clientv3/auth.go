package clientv3

import (
	"context"
	"fmt"
	"strings"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

type (
	// AuthEnableResponse is the result of [Auth.AuthEnable].
	AuthEnableResponse pb.AuthEnableResponse
	// AuthDisableResponse is the result of [Auth.AuthDisable].
	AuthDisableResponse pb.AuthDisableResponse
	// AuthStatusResponse is the result of [Auth.AuthStatus].
	AuthStatusResponse pb.AuthStatusResponse
	// AuthUserAddResponse is the result of [Auth.UserAdd].
	AuthUserAddResponse pb.AuthUserAddResponse
	// AuthUserDeleteResponse is the result of [Auth.UserDelete].
	AuthUserDeleteResponse pb.AuthUserDeleteResponse
	// AuthUserChangePasswordResponse is the result of [Auth.UserChangePassword].
	AuthUserChangePasswordResponse pb.AuthUserChangePasswordResponse
	// AuthUserGrantRoleResponse is the result of [Auth.UserGrantRole].
	AuthUserGrantRoleResponse pb.AuthUserGrantRoleResponse
	// AuthUserGetResponse is the result of [Auth.UserGet].
	AuthUserGetResponse pb.AuthUserGetResponse
	// AuthUserRevokeRoleResponse is the result of [Auth.UserRevokeRole].
	AuthUserRevokeRoleResponse pb.AuthUserRevokeRoleResponse
	// AuthUserListResponse is the result of [Auth.UserList].
	AuthUserListResponse pb.AuthUserListResponse
	// AuthRoleAddResponse is the result of [Auth.RoleAdd].
	AuthRoleAddResponse pb.AuthRoleAddResponse
	// AuthRoleGrantPermissionResponse is the result of [Auth.RoleGrantPermission].
	AuthRoleGrantPermissionResponse pb.AuthRoleGrantPermissionResponse
	// AuthRoleGetResponse is the result of [Auth.RoleGet].
	AuthRoleGetResponse pb.AuthRoleGetResponse
	// AuthRoleRevokePermissionResponse is the result of [Auth.RoleRevokePermission].
	AuthRoleRevokePermissionResponse pb.AuthRoleRevokePermissionResponse
	// AuthRoleDeleteResponse is the result of [Auth.RoleDelete].
	AuthRoleDeleteResponse pb.AuthRoleDeleteResponse
	// AuthRoleListResponse is the result of [Auth.RoleList].
	AuthRoleListResponse pb.AuthRoleListResponse

	// UserAddOptions holds the options for [Auth.UserAddWithOptions]. Set NoPassword to create a user
	// who can authenticate only with a TLS certificate.
	UserAddOptions authpb.UserAddOptions

	// PermissionType is the kind of access that a permission grants: read, write or both.
	PermissionType authpb.Permission_Type

	// Permission grants one type of access to a range of keys.
	Permission authpb.Permission
)

// These are the types of permission. Convert them to [PermissionType] before passing them to
// [Auth.RoleGrantPermission].
const (
	PermRead      = authpb.Permission_READ
	PermWrite     = authpb.Permission_WRITE
	PermReadWrite = authpb.Permission_READWRITE
)

// StrToPermissionType parses "read", "write" or "readwrite", ignoring case.
func StrToPermissionType(s string) (PermissionType, error) {
	if v, ok := authpb.Permission_Type_value[strings.ToUpper(s)]; ok {
		return PermissionType(v), nil
	}
	return PermissionType(-1), fmt.Errorf("invalid permission type: %s", s)
}

// Auth manages users, roles and their permissions (book §8.2).
//
// A permission covers the keys in [key, rangeEnd). As with any range of keys, an empty rangeEnd means
// just the one key, and "\x00" means the key and all keys after it.
type Auth interface {
	AuthEnable(ctx context.Context) (*AuthEnableResponse, error)
	AuthDisable(ctx context.Context) (*AuthDisableResponse, error)
	// AuthStatus was added in etcd 3.5. An etcd 3.4 server returns the code Unimplemented.
	AuthStatus(ctx context.Context) (*AuthStatusResponse, error)

	UserAdd(ctx context.Context, name, password string) (*AuthUserAddResponse, error)
	UserAddWithOptions(ctx context.Context, name, password string, opt *UserAddOptions) (*AuthUserAddResponse, error)
	UserDelete(ctx context.Context, name string) (*AuthUserDeleteResponse, error)
	UserChangePassword(ctx context.Context, name, password string) (*AuthUserChangePasswordResponse, error)
	UserGrantRole(ctx context.Context, user, role string) (*AuthUserGrantRoleResponse, error)
	UserGet(ctx context.Context, name string) (*AuthUserGetResponse, error)
	UserList(ctx context.Context) (*AuthUserListResponse, error)
	UserRevokeRole(ctx context.Context, name, role string) (*AuthUserRevokeRoleResponse, error)

	RoleAdd(ctx context.Context, name string) (*AuthRoleAddResponse, error)
	RoleGrantPermission(
		ctx context.Context, name, key, rangeEnd string, permType PermissionType,
	) (*AuthRoleGrantPermissionResponse, error)
	RoleGet(ctx context.Context, role string) (*AuthRoleGetResponse, error)
	RoleList(ctx context.Context) (*AuthRoleListResponse, error)
	// RoleRevokePermission removes the permission that was granted for exactly this range.
	RoleRevokePermission(ctx context.Context, role, key, rangeEnd string) (*AuthRoleRevokePermissionResponse, error)
	RoleDelete(ctx context.Context, role string) (*AuthRoleDeleteResponse, error)
}

type auth struct{ remote stub.AuthClient }

// NewAuth returns an [Auth] that uses c's connection.
func NewAuth(c *Client) Auth { return &auth{stub.NewAuthClient(c.conn)} }

func (a *auth) AuthEnable(ctx context.Context) (*AuthEnableResponse, error) {
	r, err := a.remote.AuthEnable(ctx, &pb.AuthEnableRequest{})
	return (*AuthEnableResponse)(r), toErr(ctx, err)
}

func (a *auth) AuthDisable(ctx context.Context) (*AuthDisableResponse, error) {
	r, err := a.remote.AuthDisable(ctx, &pb.AuthDisableRequest{})
	return (*AuthDisableResponse)(r), toErr(ctx, err)
}

func (a *auth) AuthStatus(ctx context.Context) (*AuthStatusResponse, error) {
	r, err := a.remote.AuthStatus(ctx, &pb.AuthStatusRequest{}, repeatable{})
	return (*AuthStatusResponse)(r), toErr(ctx, err)
}

func (a *auth) UserAdd(ctx context.Context, name, password string) (*AuthUserAddResponse, error) {
	return a.UserAddWithOptions(ctx, name, password, &UserAddOptions{})
}

func (a *auth) UserAddWithOptions(
	ctx context.Context, name, password string, opt *UserAddOptions,
) (*AuthUserAddResponse, error) {
	request := &pb.AuthUserAddRequest{Name: name, Password: password, Options: (*authpb.UserAddOptions)(opt)}
	r, err := a.remote.UserAdd(ctx, request)
	return (*AuthUserAddResponse)(r), toErr(ctx, err)
}

func (a *auth) UserDelete(ctx context.Context, name string) (*AuthUserDeleteResponse, error) {
	r, err := a.remote.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: name})
	return (*AuthUserDeleteResponse)(r), toErr(ctx, err)
}

func (a *auth) UserChangePassword(ctx context.Context, name, password string) (*AuthUserChangePasswordResponse, error) {
	r, err := a.remote.UserChangePassword(ctx, &pb.AuthUserChangePasswordRequest{Name: name, Password: password})
	return (*AuthUserChangePasswordResponse)(r), toErr(ctx, err)
}

func (a *auth) UserGrantRole(ctx context.Context, user, role string) (*AuthUserGrantRoleResponse, error) {
	r, err := a.remote.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: user, Role: role})
	return (*AuthUserGrantRoleResponse)(r), toErr(ctx, err)
}

func (a *auth) UserGet(ctx context.Context, name string) (*AuthUserGetResponse, error) {
	r, err := a.remote.UserGet(ctx, &pb.AuthUserGetRequest{Name: name}, repeatable{})
	return (*AuthUserGetResponse)(r), toErr(ctx, err)
}

func (a *auth) UserList(ctx context.Context) (*AuthUserListResponse, error) {
	r, err := a.remote.UserList(ctx, &pb.AuthUserListRequest{}, repeatable{})
	return (*AuthUserListResponse)(r), toErr(ctx, err)
}

func (a *auth) UserRevokeRole(ctx context.Context, name, role string) (*AuthUserRevokeRoleResponse, error) {
	r, err := a.remote.UserRevokeRole(ctx, &pb.AuthUserRevokeRoleRequest{Name: name, Role: role})
	return (*AuthUserRevokeRoleResponse)(r), toErr(ctx, err)
}

func (a *auth) RoleAdd(ctx context.Context, name string) (*AuthRoleAddResponse, error) {
	r, err := a.remote.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name})
	return (*AuthRoleAddResponse)(r), toErr(ctx, err)
}

func (a *auth) RoleGrantPermission(
	ctx context.Context, name, key, rangeEnd string, permType PermissionType,
) (*AuthRoleGrantPermissionResponse, error) {
	perm := &authpb.Permission{
		Key:      []byte(key),
		RangeEnd: []byte(rangeEnd),
		PermType: authpb.Permission_Type(permType),
	}
	r, err := a.remote.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: perm})
	return (*AuthRoleGrantPermissionResponse)(r), toErr(ctx, err)
}

func (a *auth) RoleGet(ctx context.Context, role string) (*AuthRoleGetResponse, error) {
	r, err := a.remote.RoleGet(ctx, &pb.AuthRoleGetRequest{Role: role}, repeatable{})
	return (*AuthRoleGetResponse)(r), toErr(ctx, err)
}

func (a *auth) RoleList(ctx context.Context) (*AuthRoleListResponse, error) {
	r, err := a.remote.RoleList(ctx, &pb.AuthRoleListRequest{}, repeatable{})
	return (*AuthRoleListResponse)(r), toErr(ctx, err)
}

func (a *auth) RoleRevokePermission(
	ctx context.Context, role, key, rangeEnd string,
) (*AuthRoleRevokePermissionResponse, error) {
	request := &pb.AuthRoleRevokePermissionRequest{Role: role, Key: []byte(key), RangeEnd: []byte(rangeEnd)}
	r, err := a.remote.RoleRevokePermission(ctx, request)
	return (*AuthRoleRevokePermissionResponse)(r), toErr(ctx, err)
}

func (a *auth) RoleDelete(ctx context.Context, role string) (*AuthRoleDeleteResponse, error) {
	r, err := a.remote.RoleDelete(ctx, &pb.AuthRoleDeleteRequest{Role: role})
	return (*AuthRoleDeleteResponse)(r), toErr(ctx, err)
}
