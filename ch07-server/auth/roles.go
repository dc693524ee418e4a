package auth

import (
	"bytes"
	"slices"
	"sort"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// The methods in this file that have an At parameter apply a Raft entry, and must do so exactly as
// etcd 3.4 does.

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

// RoleDelete deletes a role, and revokes it from every user who has it.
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

// RoleGrantPermission adds a permission to a role. If the role already has a permission for the same
// interval, only that permission's type (read, write or both) is changed. As in etcd 3.4, if several
// permissions start at the same key, only the first of them is compared.
func (s *Store) RoleGrantPermission(at At, r *pb.AuthRoleGrantPermissionRequest) error {
	return s.change(at, func(d *draft) error {
		if r.Perm == nil { // etcd 3.4.23 panics in this case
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
			// This sort is not stable, but it is the one that etcd 3.4 uses.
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

// RoleRevokePermission removes a role's permissions for exactly the given interval.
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

// RolePermissions returns a role's permissions, sorted by key. The caller must not modify the
// elements.
func (s *Store) RolePermissions(role string) ([]*authpb.Permission, error) {
	r := s.state.Load().roles[role]
	if r == nil {
		return nil, ErrRoleNotFound
	}
	return slices.Clone(r.KeyPermission), nil
}

// Roles returns the names of all roles, sorted.
func (s *Store) Roles() []string { return sortedNames(s.state.Load().roles) }

// CheckPermission validates a permission before it is proposed. It rejects a nil permission, which
// makes etcd 3.4.23 panic. It also rejects a permission that covers no keys, as later versions of
// etcd do (regression A6).
func CheckPermission(p *authpb.Permission) error {
	if p == nil {
		return ErrPermissionNotGiven
	}
	if permitted(p).IsEmpty() {
		return ErrInvalidAuthMgmt
	}
	return nil
}
