package clientv2

import (
	"context"
	"encoding/json"
	"net/http"
)

// AuthAPI turns authentication on and off for the v2 API. The v3 API has its own, separate setting. If
// the cluster rejects a request from AuthAPI, [AuthUserAPI] or [AuthRoleAPI], the error is a
// *[MessageError].
type AuthAPI interface {
	// Enable turns authentication on. A user named root must exist. From then on, anonymous requests
	// have the permissions of the guest role, which initially allows everything.
	Enable(ctx context.Context) error

	// Disable turns authentication off, so that every request is allowed.
	Disable(ctx context.Context) error
}

// NewAuthAPI returns an [AuthAPI] that sends its requests through c.
func NewAuthAPI(c Client) AuthAPI { return &httpAuthAPI{c} }

type httpAuthAPI struct{ client httpClient }

func (a *httpAuthAPI) Enable(ctx context.Context) error  { return a.enable(ctx, http.MethodPut) }
func (a *httpAuthAPI) Disable(ctx context.Context) error { return a.enable(ctx, http.MethodDelete) }

func (a *httpAuthAPI) enable(ctx context.Context, method string) error {
	return callJSON(ctx, a.client, &jsonAction{method, "/v2/auth/enable", nil}, nil, http.StatusOK)
}

// User is a user and the names of its roles. The server never returns the Password.
type User struct {
	User     string   `json:"user"`
	Password string   `json:"password,omitempty"`
	Roles    []string `json:"roles"`
	Grant    []string `json:"grant,omitempty"`
	Revoke   []string `json:"revoke,omitempty"`
}

// UserRoles is a user and the full definitions of its roles.
type UserRoles struct {
	User  string `json:"user"`
	Roles []Role `json:"roles"`
}

// AuthUserAPI manages users. Use [IsUserNotFound] to check whether an error is due to a missing user.
type AuthUserAPI interface {
	AddUser(ctx context.Context, username string, password string) error
	RemoveUser(ctx context.Context, username string) error
	GetUser(ctx context.Context, username string) (*User, error)
	GrantUser(ctx context.Context, username string, roles []string) (*User, error)
	RevokeUser(ctx context.Context, username string, roles []string) (*User, error)
	ChangePassword(ctx context.Context, username string, password string) (*User, error)
	ListUsers(ctx context.Context) ([]string, error)
}

// NewAuthUserAPI returns an [AuthUserAPI] that sends its requests through c.
func NewAuthUserAPI(c Client) AuthUserAPI { return &httpAuthUserAPI{c} }

type httpAuthUserAPI struct{ client httpClient }

const usersPath = "/v2/auth/users"

func (u *httpAuthUserAPI) AddUser(ctx context.Context, username, password string) error {
	_, err := u.put(ctx, &User{User: username, Password: password})
	return err
}

func (u *httpAuthUserAPI) ChangePassword(ctx context.Context, username, password string) (*User, error) {
	return u.put(ctx, &User{User: username, Password: password})
}

func (u *httpAuthUserAPI) GrantUser(ctx context.Context, username string, roles []string) (*User, error) {
	return u.put(ctx, &User{User: username, Grant: roles})
}

func (u *httpAuthUserAPI) RevokeUser(ctx context.Context, username string, roles []string) (*User, error) {
	return u.put(ctx, &User{User: username, Revoke: roles})
}

func (u *httpAuthUserAPI) put(ctx context.Context, change *User) (*User, error) {
	return u.call(ctx, http.MethodPut, change.User, change, http.StatusOK, http.StatusCreated)
}

func (u *httpAuthUserAPI) RemoveUser(ctx context.Context, username string) error {
	act := &jsonAction{method: http.MethodDelete, path: keyPath(usersPath, username)}
	return callJSON(ctx, u.client, act, nil, http.StatusOK)
}

func (u *httpAuthUserAPI) GetUser(ctx context.Context, username string) (*User, error) {
	return u.call(ctx, http.MethodGet, username, nil, http.StatusOK)
}

func (u *httpAuthUserAPI) call(ctx context.Context, method, username string, body any, statuses ...int) (*User, error) {
	var response struct {
		User  string     `json:"user"`
		Roles []roleName `json:"roles"`
	}
	act := &jsonAction{method: method, path: keyPath(usersPath, username), body: body}
	if err := callJSON(ctx, u.client, act, &response, statuses...); err != nil {
		return nil, err
	}

	user := &User{User: response.User}
	for _, name := range response.Roles {
		user.Roles = append(user.Roles, string(name))
	}
	return user, nil
}

func (u *httpAuthUserAPI) ListUsers(ctx context.Context) ([]string, error) {
	var response struct {
		Users []UserRoles `json:"users"`
	}
	err := callJSON(ctx, u.client, &jsonAction{http.MethodGet, usersPath, nil}, &response, http.StatusOK)
	names := make([]string, len(response.Users))
	for i, user := range response.Users {
		names[i] = user.User
	}
	return names, err
}

// roleName is a role's name, decoded from the JSON for a user. It accepts either a string or a Role
// object, because the server sends just the name in response to a change, and the whole Role in response
// to a read.
type roleName string

func (r *roleName) UnmarshalJSON(text []byte) error {
	var whole Role
	if json.Unmarshal(text, &whole) == nil {
		*r = roleName(whole.Role)
		return nil
	}
	return json.Unmarshal(text, (*string)(r))
}

// Role is a named set of permissions.
type Role struct {
	Role        string       `json:"role"`
	Permissions Permissions  `json:"permissions"`
	Grant       *Permissions `json:"grant,omitempty"`
	Revoke      *Permissions `json:"revoke,omitempty"`
}

// Permissions specifies which keys a role may read and write.
type Permissions struct {
	KV rwPermission `json:"kv"`
}

// rwPermission lists readable and writable keys. An entry that ends in * matches by prefix.
type rwPermission struct {
	Read  []string `json:"read"`
	Write []string `json:"write"`
}

// PermissionType is the kind of access that a permission grants.
type PermissionType int

// These are the types of permission.
const (
	ReadPermission PermissionType = iota
	WritePermission
	ReadWritePermission
)

// AuthRoleAPI manages roles. Use [IsRoleNotFound] to check whether an error is due to a missing role.
// Each entry in a prefixes argument is either an exact key or, if it ends in *, a prefix.
type AuthRoleAPI interface {
	AddRole(ctx context.Context, role string) error
	RemoveRole(ctx context.Context, role string) error
	GetRole(ctx context.Context, role string) (*Role, error)
	GrantRoleKV(ctx context.Context, role string, prefixes []string, permType PermissionType) (*Role, error)
	RevokeRoleKV(ctx context.Context, role string, prefixes []string, permType PermissionType) (*Role, error)
	ListRoles(ctx context.Context) ([]string, error)
}

// NewAuthRoleAPI returns an [AuthRoleAPI] that sends its requests through c.
func NewAuthRoleAPI(c Client) AuthRoleAPI { return &httpAuthRoleAPI{c} }

type httpAuthRoleAPI struct{ client httpClient }

const rolesPath = "/v2/auth/roles"

func (r *httpAuthRoleAPI) AddRole(ctx context.Context, role string) error {
	_, err := r.call(ctx, http.MethodPut, role, &Role{Role: role})
	return err
}

func (r *httpAuthRoleAPI) RemoveRole(ctx context.Context, role string) error {
	return callJSON(ctx, r.client, &jsonAction{http.MethodDelete, keyPath(rolesPath, role), nil}, nil, http.StatusOK)
}

func (r *httpAuthRoleAPI) GetRole(ctx context.Context, role string) (*Role, error) {
	return r.call(ctx, http.MethodGet, role, nil)
}

func (r *httpAuthRoleAPI) GrantRoleKV(
	ctx context.Context, role string, prefixes []string, permType PermissionType,
) (*Role, error) {
	return r.call(ctx, http.MethodPut, role, &Role{Role: role, Grant: permissions(prefixes, permType)})
}

func (r *httpAuthRoleAPI) RevokeRoleKV(
	ctx context.Context, role string, prefixes []string, permType PermissionType,
) (*Role, error) {
	return r.call(ctx, http.MethodPut, role, &Role{Role: role, Revoke: permissions(prefixes, permType)})
}

func permissions(prefixes []string, permType PermissionType) *Permissions {
	p := &Permissions{}
	if permType != WritePermission {
		p.KV.Read = prefixes
	}
	if permType != ReadPermission {
		p.KV.Write = prefixes
	}
	return p
}

func (r *httpAuthRoleAPI) call(ctx context.Context, method, role string, body any) (*Role, error) {
	response := &Role{}
	act := &jsonAction{method, keyPath(rolesPath, role), body}
	if err := callJSON(ctx, r.client, act, response, http.StatusOK, http.StatusCreated); err != nil {
		return nil, err
	}
	return response, nil
}

func (r *httpAuthRoleAPI) ListRoles(ctx context.Context) ([]string, error) {
	var response struct {
		Roles []Role `json:"roles"`
	}
	err := callJSON(ctx, r.client, &jsonAction{http.MethodGet, rolesPath, nil}, &response, http.StatusOK)
	names := make([]string, len(response.Roles))
	for i, role := range response.Roles {
		names[i] = role.Role
	}
	return names, err
}
