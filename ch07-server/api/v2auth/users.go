package v2auth

import (
	"net/http"
	"reflect"
	"slices"
)

// These names have a special meaning.
const (
	Root  = "root"  // the administrator, and the role that permits everything
	Guest = "guest" // the role of clients without credentials
)

// A User is a user as it is stored in the v2 tree. The same type is also used in requests to change
// a user, where Password is in plain text, and Grant and Revoke list the roles to add and remove.
type User struct {
	User     string   `json:"user"`
	Password string   `json:"password,omitempty"` // a bcrypt hash, when stored
	Roles    []string `json:"roles"`
	Grant    []string `json:"grant,omitempty"`
	Revoke   []string `json:"revoke,omitempty"`
}

// A Role is a role as it is stored in the v2 tree. The same type is also used in requests to change
// a role, where Grant and Revoke list the key patterns to add and remove.
type Role struct {
	Role        string       `json:"role"`
	Permissions Permissions  `json:"permissions"`
	Grant       *Permissions `json:"grant,omitempty"`
	Revoke      *Permissions `json:"revoke,omitempty"`
}

// Permissions describes which keys a role may access.
type Permissions struct {
	KV Patterns `json:"kv"`
}

// Patterns lists the keys that may be read and written. A pattern that ends in "*" matches any key
// with that prefix.
type Patterns struct {
	Read  []string `json:"read"`
	Write []string `json:"write"`
}

// patterns returns p's key patterns, or no patterns if p is nil.
func (p *Permissions) patterns() Patterns {
	if p == nil {
		return Patterns{}
	}
	return p.KV
}

func (p Patterns) isEmpty() bool { return len(p.Read) == 0 && len(p.Write) == 0 }

// rootRole returns the root role. It is not stored in the tree, because it always exists and never
// changes.
func rootRole() Role { return everything(Root) }

// everything returns a role with the given name that may read and write every key.
func everything(name string) Role {
	return Role{Role: name, Permissions: Permissions{KV: Patterns{Read: []string{"/*"}, Write: []string{"/*"}}}}
}

// withRoot returns the user's roles, adding the root role if the user is root. The root user always
// has that role, even if the stored list omits it.
func withRoot(user string, roles []string) []string {
	if user == Root && !slices.Contains(roles, Root) {
		return append(slices.Clone(roles), Root)
	}
	return roles
}

// merge returns the result of applying change to u. change.Password must be a hash, or "" to keep
// the old password.
func (u User) merge(change User) (User, error) {
	merged := User{User: u.User, Password: u.Password}
	if change.Password != "" {
		merged.Password = change.Password
	}

	roles, duplicate, ok := granted(u.Roles, change.Grant)
	if !ok {
		return u, refuse(http.StatusConflict, "Granting duplicate role %s for user %s", duplicate, u.User)
	}
	for _, r := range change.Revoke {
		if !slices.Contains(roles, r) {
			return u, refuse(http.StatusConflict, "Revoking ungranted role %s for user %s", r, u.User)
		}
		roles = without(roles, r)
	}
	merged.Roles = roles

	// As in etcd 3.4, merely normalizing a null or unsorted list of roles counts as a change.
	if reflect.DeepEqual(u, merged) {
		return u, refuse(http.StatusBadRequest, "User not updated. Use grant/revoke/password to update the user.")
	}
	return merged, nil
}

// merge returns the result of applying change to r. Revoking a pattern that the role does not have
// is not an error.
func (r Role) merge(change Role) (Role, error) {
	now, grant, revoke := r.Permissions.KV, change.Grant.patterns(), change.Revoke.patterns()
	read, duplicate, ok := granted(now.Read, grant.Read)
	if !ok {
		return r, refuse(http.StatusConflict, "Granting duplicate read permission %s", duplicate)
	}
	write, duplicate, ok := granted(now.Write, grant.Write)
	if !ok {
		return r, refuse(http.StatusConflict, "Granting duplicate write permission %s", duplicate)
	}

	merged := Patterns{Read: without(read, revoke.Read...), Write: without(write, revoke.Write...)}
	if reflect.DeepEqual(now, merged) {
		return r, refuse(http.StatusBadRequest, "Role not updated. Use grant/revoke to update the role.")
	}
	return Role{Role: r.Role, Permissions: Permissions{KV: merged}}, nil
}

// granted returns the sorted union of two lists as a non-nil slice. If an element of the second list
// is already present, granted instead returns that duplicate, and ok is false.
func granted(now, more []string) (all []string, duplicate string, ok bool) {
	all = append([]string{}, now...)
	for _, s := range more {
		if slices.Contains(all, s) {
			return nil, s, false
		}
		all = append(all, s)
	}
	slices.Sort(all)
	return slices.Compact(all), "", true
}

// without removes the given strings from list, in place, and returns the result.
func without(list []string, gone ...string) []string {
	return slices.DeleteFunc(list, func(s string) bool { return slices.Contains(gone, s) })
}
