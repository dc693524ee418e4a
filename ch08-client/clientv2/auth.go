package clientv2

import (
	"context"
	"encoding/json"
	"net/http"
)

// AuthAPI enables and disables the authentication of the v2 API; the v3 API has its own. If the
// cluster refuses a request, the error is a *MessageError, here and in the APIs of users and roles.
type AuthAPI interface {
	// Enable needs a user root. After it, a request without a user has the permissions of the role
	// guest, which are all until they are revoked.
	Enable(ctx context.Context) error

	// Disable allows every request.
	Disable(ctx context.Context) error
}

// NewAuthAPI returns the AuthAPI of a client.
func NewAuthAPI(c Client) AuthAPI { return &httpAuthAPI{c} }

type httpAuthAPI struct{ client httpClient }

func (a *httpAuthAPI) Enable(ctx context.Context) error  { return a.enable(ctx, http.MethodPut) }
func (a *httpAuthAPI) Disable(ctx context.Context) error { return a.enable(ctx, http.MethodDelete) }

func (a *httpAuthAPI) enable(ctx context.Context, method string) error {
	return callJSON(ctx, a.client, &jsonAction{method, "/v2/auth/enable", nil}, nil, http.StatusOK)
}

// User is a user with the names of its roles. Password is only sent, never received.
type User struct {
	User     string   `json:"user"`
	Password string   `json:"password,omitempty"`
	Roles    []string `json:"roles"`
	Grant    []string `json:"grant,omitempty"`
	Revoke   []string `json:"revoke,omitempty"`
}

// UserRoles is a user with its roles.
type UserRoles struct {
	User  string `json:"user"`
	Roles []Role `json:"roles"`
}

// AuthUserAPI reads and changes users. IsUserNotFound reports whether an error means that a user does
// not exist.
type AuthUserAPI interface {
	AddUser(ctx context.Context, username string, password string) error
	RemoveUser(ctx context.Context, username string) error
	GetUser(ctx context.Context, username string) (*User, error)
	GrantUser(ctx context.Context, username string, roles []string) (*User, error)
	RevokeUser(ctx context.Context, username string, roles []string) (*User, error)
	ChangePassword(ctx context.Context, username string, password string) (*User, error)
	ListUsers(ctx context.Context) ([]string, error)
}

// NewAuthUserAPI returns the AuthUserAPI of a client.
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

// roleName decodes a role, which is a name after a change of a user, and else a whole Role.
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

// Permissions are permissions for keys.
type Permissions struct {
	KV rwPermission `json:"kv"`
}

// rwPermission lists keys. One that ends in * means all keys with that prefix.
type rwPermission struct {
	Read  []string `json:"read"`
	Write []string `json:"write"`
}

// PermissionType is the type of a permission.
type PermissionType int

const (
	ReadPermission PermissionType = iota
	WritePermission
	ReadWritePermission
)

// AuthRoleAPI reads and changes roles. IsRoleNotFound reports whether an error means that a role does
// not exist. A prefix is a key, or ends in * and means all keys with that prefix.
type AuthRoleAPI interface {
	AddRole(ctx context.Context, role string) error
	RemoveRole(ctx context.Context, role string) error
	GetRole(ctx context.Context, role string) (*Role, error)
	GrantRoleKV(ctx context.Context, role string, prefixes []string, permType PermissionType) (*Role, error)
	RevokeRoleKV(ctx context.Context, role string, prefixes []string, permType PermissionType) (*Role, error)
	ListRoles(ctx context.Context) ([]string, error)
}

// NewAuthRoleAPI returns the AuthRoleAPI of a client.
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
