package model

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"sort"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Root is the name of both the administrator and the role that has all permissions.
const Root = "root"

// An AuthStore holds the users and the roles, and records whether authentication is enabled. Users
// are granted roles, and roles are granted permissions on intervals of keys:
//
//	user al ── holds ──► role reader ── permits ──► READ [config/, config0)
//
// Invariants:
//  1. The values in the maps are replaced rather than modified, so copying the maps is enough to
//     make an independent AuthStore.
//  2. Every role that has been granted to a user exists. The exception is the root role, which can be
//     granted without being created.
type AuthStore struct {
	enabled bool
	users   map[string]user
	roles   map[string][]*authpb.Permission // each list is sorted by Key
}

type user struct {
	password   string // in clear text, whereas a real server stores a hash
	noPassword bool   // whether the user signs in with a certificate instead
	roles      []string
}

func (a *AuthStore) clone() AuthStore {
	return AuthStore{enabled: a.enabled, users: maps.Clone(a.users), roles: maps.Clone(a.roles)}
}

// hash returns the AuthStore's contribution to [Store.Hash].
func (a *AuthStore) hash() uint64 {
	var b bytes.Buffer
	for _, name := range a.Users() {
		u := a.users[name]
		fmt.Fprintf(&b, "%q %q %t %q\n", name, u.password, u.noPassword, u.roles)
	}
	for _, name := range a.Roles() {
		fmt.Fprintf(&b, "%q\n", name)
		for _, p := range a.roles[name] {
			fmt.Fprintf(&b, "%d %q %q\n", p.PermType, p.Key, p.RangeEnd)
		}
	}
	return digest(nil, fmt.Append(b.Bytes(), a.enabled))
}

// Enabled reports whether authentication is enabled.
func (a *AuthStore) Enabled() bool { return a.enabled }

// Users returns the names of all users, sorted.
func (a *AuthStore) Users() []string { return slices.Sorted(maps.Keys(a.users)) }

// Roles returns the names of all roles, sorted.
func (a *AuthStore) Roles() []string { return slices.Sorted(maps.Keys(a.roles)) }

// AuthEnable enables authentication. The root user must exist and have the root role, because
// otherwise there might be nobody who could disable authentication again.
func (a *AuthStore) AuthEnable() error {
	root, ok := a.users[Root]
	switch {
	case a.enabled:
		return nil
	case !ok:
		return ErrRootUserNotExist
	case !slices.Contains(root.roles, Root):
		return ErrRootRoleNotExist
	}
	a.enabled = true
	return nil
}

// AuthDisable disables authentication.
func (a *AuthStore) AuthDisable() { a.enabled = false }

// Authenticate checks a user's password. The model issues no tokens, since each [Call] names its
// user.
func (a *AuthStore) Authenticate(r *pb.AuthenticateRequest) error {
	u, ok := a.users[r.Name]
	switch {
	case !a.enabled:
		return ErrAuthNotEnabled
	case ok && u.noPassword:
		return ErrNoPasswordUser
	case !ok || r.Password != u.password:
		return ErrAuthFailed
	}
	return nil
}

// UserAdd creates a user without roles.
func (a *AuthStore) UserAdd(r *pb.AuthUserAddRequest) error {
	_, exists := a.users[r.Name]
	switch {
	case r.Name == "":
		return ErrUserEmpty
	case exists:
		return ErrUserAlreadyExist
	}
	a.users[r.Name] = user{password: r.Password, noPassword: r.GetOptions().GetNoPassword()}
	return nil
}

// UserDelete removes a user. The root user cannot be removed while authentication is enabled.
func (a *AuthStore) UserDelete(r *pb.AuthUserDeleteRequest) error {
	_, exists := a.users[r.Name]
	switch {
	case a.enabled && r.Name == Root:
		return ErrInvalidAuthMgmt
	case !exists:
		return ErrUserNotFound
	}
	delete(a.users, r.Name)
	return nil
}

// UserChangePassword sets a new password. A user who was created without a password still cannot
// sign in with one.
func (a *AuthStore) UserChangePassword(r *pb.AuthUserChangePasswordRequest) error {
	u, exists := a.users[r.Name]
	if !exists {
		return ErrUserNotFound
	}
	u.password = r.Password
	a.users[r.Name] = u
	return nil
}

// UserGrantRole gives a user a role. It is not an error if the user already has that role.
func (a *AuthStore) UserGrantRole(r *pb.AuthUserGrantRoleRequest) error {
	u, exists := a.users[r.User]
	_, isRole := a.roles[r.Role]
	switch {
	case !exists:
		return ErrUserNotFound
	case !isRole && r.Role != Root:
		return ErrRoleNotFound
	}

	roles := append(slices.Clone(u.roles), r.Role)
	slices.Sort(roles)
	u.roles = slices.Compact(roles)
	a.users[r.User] = u
	return nil
}

// UserRevokeRole takes a role away from a user. The root user cannot lose the root role while
// authentication is enabled.
func (a *AuthStore) UserRevokeRole(r *pb.AuthUserRevokeRoleRequest) error {
	u, exists := a.users[r.Name]
	switch {
	case a.enabled && r.Name == Root && r.Role == Root:
		return ErrInvalidAuthMgmt
	case !exists:
		return ErrUserNotFound
	case !slices.Contains(u.roles, r.Role):
		return ErrRoleNotGranted
	}
	a.users[r.Name] = u.without(r.Role)
	return nil
}

func (u user) without(role string) user {
	u.roles = slices.DeleteFunc(slices.Clone(u.roles), func(name string) bool { return name == role })
	return u
}

// UserRoles returns the names of a user's roles, sorted.
func (a *AuthStore) UserRoles(name string) ([]string, error) {
	u, exists := a.users[name]
	if !exists {
		return nil, ErrUserNotFound
	}
	return slices.Clone(u.roles), nil
}

// RoleAdd creates a role without permissions.
func (a *AuthStore) RoleAdd(r *pb.AuthRoleAddRequest) error {
	_, exists := a.roles[r.Name]
	switch {
	case r.Name == "":
		return ErrRoleEmpty
	case exists:
		return ErrRoleAlreadyExist
	}
	a.roles[r.Name] = nil
	return nil
}

// RoleDelete removes a role and takes it away from all users. The root role cannot be removed while
// authentication is enabled.
func (a *AuthStore) RoleDelete(r *pb.AuthRoleDeleteRequest) error {
	_, exists := a.roles[r.Role]
	switch {
	case a.enabled && r.Role == Root:
		return ErrInvalidAuthMgmt
	case !exists:
		return ErrRoleNotFound
	}
	delete(a.roles, r.Role)
	for name, u := range a.users {
		a.users[name] = u.without(r.Role)
	}
	return nil
}

// RoleGrantPermission gives a role a permission, replacing an existing one for the same interval.
// As in etcd, only the first permission with the same Key is considered for replacement, so an
// interval can end up in the list twice.
func (a *AuthStore) RoleGrantPermission(r *pb.AuthRoleGrantPermissionRequest) error {
	if err := checkPermission(r.Perm); err != nil {
		return err
	}
	permissions, exists := a.roles[r.Name]
	if !exists {
		return ErrRoleNotFound
	}

	permissions = slices.Clone(permissions)
	granted := r.Perm.CloneVT()
	first := slices.IndexFunc(permissions, func(p *authpb.Permission) bool { return bytes.Equal(p.Key, granted.Key) })
	if first >= 0 && bytes.Equal(permissions[first].RangeEnd, granted.RangeEnd) {
		permissions[first] = granted
	} else {
		permissions = append(permissions, granted)
		// Use the same unstable sort as etcd 3.4. If there are more than 12 permissions, the sort may
		// reorder permissions that have the same Key.
		sort.Slice(permissions, func(i, j int) bool {
			return bytes.Compare(permissions[i].Key, permissions[j].Key) < 0
		})
	}
	a.roles[r.Name] = permissions
	return nil
}

// RoleRevokePermission removes a role's permission for exactly the interval in the request.
func (a *AuthStore) RoleRevokePermission(r *pb.AuthRoleRevokePermissionRequest) error {
	permissions, exists := a.roles[r.Role]
	if !exists {
		return ErrRoleNotFound
	}

	left := slices.DeleteFunc(slices.Clone(permissions), func(p *authpb.Permission) bool {
		return bytes.Equal(p.Key, r.Key) && bytes.Equal(p.RangeEnd, r.RangeEnd)
	})
	if len(left) == len(permissions) {
		return ErrPermissionNotGranted
	}
	a.roles[r.Role] = left
	return nil
}

// RolePermissions returns the permissions of a role, sorted by Key.
func (a *AuthStore) RolePermissions(name string) (permissions []*authpb.Permission, err error) {
	if _, exists := a.roles[name]; !exists {
		return nil, ErrRoleNotFound
	}
	for _, p := range a.roles[name] {
		permissions = append(permissions, p.CloneVT())
	}
	return permissions, nil
}
