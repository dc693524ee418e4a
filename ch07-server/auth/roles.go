package auth

import (
	"bytes"
	"slices"
	"sort"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Roles. Each method that takes an At applies an entry, exactly as etcd 3.4 does.

// RoleAdd creates a role without permissions.
func (s *Store) RoleAdd(at At, r *pb.AuthRoleAddRequest) error {
	return s.change(at, func(d *draft) error {
		if r.Name == "" {
			return ErrRoleEmpty
		}
		if err := CheckName(r.Name); err != nil {
			return err
		}
		if d.role(r.Name) != nil {
			return ErrRoleAlreadyExist
		}
		d.putRole(&authpb.Role{Name: []byte(r.Name)})
		s.lg.Info("role added", "role-name", r.Name)
		return nil
	})
}

// RoleDelete removes a role, also from all users that have it.
func (s *Store) RoleDelete(at At, r *pb.AuthRoleDeleteRequest) error {
	return s.change(at, func(d *draft) error {
		if d.enabled && r.Role == Root {
			return ErrInvalidAuthMgmt
		}
		if d.role(r.Role) == nil {
			return ErrRoleNotFound
		}
		d.deleteRole(r.Role)
		for _, u := range d.state.users {
			u = u.CloneVT()
			if removeRole(u, r.Role) {
				d.putUser(u)
			}
		}
		s.lg.Info("role deleted", "role-name", r.Role)
		return nil
	})
}

// RoleGrantPermission gives a role a permission. If the role has one for the same interval, only
// its type changes.
func (s *Store) RoleGrantPermission(at At, r *pb.AuthRoleGrantPermissionRequest) error {
	return s.change(at, func(d *draft) error {
		if r.Perm == nil { // 3.4.23 ends with a panic here
			return ErrPermissionNotGiven
		}
		role := d.role(r.Name).CloneVT()
		if role == nil {
			return ErrRoleNotFound
		}
		granted := r.Perm.CloneVT()
		perms := byKey(role.KeyPermission)
		first := sort.Search(len(perms), func(i int) bool { return bytes.Compare(perms[i].Key, granted.Key) >= 0 })
		if first < len(perms) && sameInterval(perms[first], granted.Key, granted.RangeEnd) {
			perms[first].PermType = granted.PermType
		} else {
			perms = append(perms, granted)
			// The sort of 3.4, which is not stable.
			sort.Sort(perms)
		}
		role.KeyPermission = perms
		d.putRole(role)
		s.lg.Info("permission granted", "role-name", r.Name, "permission-name", granted.PermType.String())
		return nil
	})
}

// byKey sorts permissions only by the first key of their intervals.
type byKey []*authpb.Permission

func (p byKey) Len() int           { return len(p) }
func (p byKey) Less(i, j int) bool { return bytes.Compare(p[i].Key, p[j].Key) < 0 }
func (p byKey) Swap(i, j int)      { p[i], p[j] = p[j], p[i] }

func sameInterval(p *authpb.Permission, key, rangeEnd []byte) bool {
	return bytes.Equal(p.Key, key) && bytes.Equal(p.RangeEnd, rangeEnd)
}

// RoleRevokePermission takes the permission for exactly this interval from a role.
func (s *Store) RoleRevokePermission(at At, r *pb.AuthRoleRevokePermissionRequest) error {
	return s.change(at, func(d *draft) error {
		role := d.role(r.Role).CloneVT()
		if role == nil {
			return ErrRoleNotFound
		}
		had := len(role.KeyPermission)
		role.KeyPermission = slices.DeleteFunc(role.KeyPermission, func(p *authpb.Permission) bool {
			return sameInterval(p, r.Key, r.RangeEnd)
		})
		if len(role.KeyPermission) == had {
			return ErrPermissionNotGranted
		}
		d.putRole(role)
		s.lg.Info("permission revoked", "role-name", r.Role)
		return nil
	})
}

// RolePermissions lists what a role permits, by key. The elements of the list must not be changed.
func (s *Store) RolePermissions(role string) ([]*authpb.Permission, error) {
	r := s.state.Load().roles[role]
	if r == nil {
		return nil, ErrRoleNotFound
	}
	return slices.Clone(r.KeyPermission), nil
}

// Roles lists all roles by name.
func (s *Store) Roles() []string { return sortedNames(s.state.Load().roles) }

// CheckPermission refuses, BEFORE the proposal, a missing permission, at which etcd 3.4.23 panics,
// and one for no keys, which later versions refuse (regression A6).
func CheckPermission(p *authpb.Permission) error {
	if p == nil {
		return ErrPermissionNotGiven
	}
	if permitted(p).IsEmpty() {
		return ErrInvalidAuthMgmt
	}
	return nil
}
