package auth

import (
	"maps"
	"slices"

	"insideetcd/ch01-intro/api/authpb"
	"insideetcd/ch06-storage/interval"
)

// state holds all users and roles at one auth revision.
//
// Invariants:
//  1. Once a state is published, neither it nor anything it refers to changes. A change creates a
//     new state.
//  2. The rights map has an entry for each user, computed from the users and roles in the same state.
type state struct {
	enabled  bool
	revision uint64
	version  Version
	users    map[string]*authpb.User
	roles    map[string]*authpb.Role
	rights   map[string]*rights
}

// computeRights computes the combined permissions of every user from the user's roles.
func (a *state) computeRights() {
	a.rights = make(map[string]*rights, len(a.users))
	for name, u := range a.users {
		a.rights[name] = rightsOf(u, a.roles)
	}
}

// sortedNames returns the names of the given users or roles, in the order in which the database
// stores them.
func sortedNames[V any](of map[string]V) []string { return slices.Sorted(maps.Keys(of)) }

// A draft collects changes to a [state] without modifying that state. The draft's own users and roles
// maps hold only what has changed, with a nil value for anything that was deleted.
type draft struct {
	state
	users          map[string]*authpb.User
	roles          map[string]*authpb.Role
	enabledChanged bool // whether authentication was enabled or disabled
}

func (a *state) draft() *draft {
	return &draft{state: *a, users: map[string]*authpb.User{}, roles: map[string]*authpb.Role{}}
}

func (d *draft) user(name string) *authpb.User {
	if u, touched := d.users[name]; touched {
		return u
	}
	return d.state.users[name]
}

func (d *draft) role(name string) *authpb.Role {
	if r, touched := d.roles[name]; touched {
		return r
	}
	return d.state.roles[name]
}

func (d *draft) putUser(u *authpb.User) { d.users[string(u.Name)] = u }
func (d *draft) deleteUser(name string) { d.users[name] = nil }
func (d *draft) putRole(r *authpb.Role) { d.roles[string(r.Name)] = r }
func (d *draft) deleteRole(name string) { d.roles[name] = nil }

// changesUsersOrRoles reports whether the draft changes any user or role.
func (d *draft) changesUsersOrRoles() bool { return len(d.users)+len(d.roles) > 0 }

func (d *draft) changesRole(name string) bool {
	_, touched := d.roles[name]
	return touched
}

// finished returns the state that results from the draft's changes.
func (d *draft) finished() *state {
	next := d.state
	next.users = merged(next.users, d.users)
	next.roles = merged(next.roles, d.roles)

	// Computing a user's rights sorts all of the user's permissions, and writes wait in the meantime.
	// It is therefore done only for users who have changed, or who have a role that has changed.
	changed := make(map[string]*rights, len(d.users))
	for name, u := range d.users {
		changed[name] = nil
		if u != nil {
			changed[name] = rightsOf(u, next.roles)
		}
	}
	if len(d.roles) > 0 {
		for name, u := range next.users {
			if slices.ContainsFunc(u.Roles, d.changesRole) {
				changed[name] = rightsOf(u, next.roles)
			}
		}
	}
	next.rights = merged(next.rights, changed)
	return &next
}

// merged returns the result of applying the changes to the old map, which it does not modify. A nil
// value in changes deletes the key.
func merged[V any](old, changes map[string]*V) map[string]*V {
	if len(changes) == 0 {
		return old
	}
	next := maps.Clone(old)
	for name, v := range changes {
		if v == nil {
			delete(next, name)
		} else {
			next[name] = v
		}
	}
	return next
}

// Root is the name of the user and of the role that may do everything.
const Root = "root"

// rights are the permissions of a user, computed from the user's roles.
type rights struct {
	root        bool
	read, write interval.Set
}

// rightsOf combines the permissions of u's roles. A role that does not exist permits nothing.
func rightsOf(u *authpb.User, roles map[string]*authpb.Role) *rights {
	var read, write []interval.Interval
	for _, name := range u.Roles {
		for _, p := range roles[name].GetKeyPermission() {
			keys := permitted(p)
			if p.PermType == authpb.Permission_READ || p.PermType == authpb.Permission_READWRITE {
				read = append(read, keys)
			}
			if p.PermType == authpb.Permission_WRITE || p.PermType == authpb.Permission_READWRITE {
				write = append(write, keys)
			}
		}
	}
	return &rights{
		root:  slices.Contains(u.Roles, Root),
		read:  interval.NewSet(read...),
		write: interval.NewSet(write...),
	}
}

// permitted returns the keys that a permission covers. A permission with an empty key covers
// nothing, because etcd 3.4 sorts the empty key after all others. This server never proposes such a
// permission, but may find one in an entry or a database written by etcd 3.4.
func permitted(p *authpb.Permission) interval.Interval {
	if len(p.Key) == 0 {
		return interval.Interval{}
	}
	return interval.New(p.Key, p.RangeEnd)
}

// Keys returns the interval for which a request with the given key and range end needs permission.
// That is normally the interval that the request operates on. If that interval is empty, Keys returns
// key alone. etcd 3.4 has the same rule, and all members must agree on which transactions to reject.
func Keys(key, rangeEnd []byte) interval.Interval {
	if keys := interval.New(key, rangeEnd); !keys.IsEmpty() {
		return keys
	}
	return interval.Point(key)
}
