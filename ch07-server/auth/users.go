package auth

import (
	"encoding/base64"
	"slices"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// The methods in this file that have an At parameter apply a Raft entry, and must do so exactly as
// etcd 3.4 does. The only exception is in hashToStore.

// hashToStore returns the hash of the password that an entry sets for a user.
//
// A member that runs etcd 3.5 hashes the password before it proposes the entry, and sends only the
// hash, in base64. etcd 3.4 ignores that field and hashes the empty password instead, so that during an
// upgrade anyone could sign in as that user. This server uses the hash, as 3.5 does.
func (s *Store) hashToStore(at At, username, password, hashed string) ([]byte, error) {
	if password == "" && hashed != "" {
		return base64.StdEncoding.DecodeString(hashed)
	}
	return bcryptHash(password, s.cost, saltFor(at, username)), nil
}

// UserAdd creates a user with no roles.
func (s *Store) UserAdd(at At, r *pb.AuthUserAddRequest) error {
	return s.change(at, func(d *draft) error {
		if r.Name == "" {
			return ErrUserEmpty
		}
		if err := CheckName(r.Name); err != nil {
			return err
		}
		if d.user(r.Name) != nil {
			return ErrUserAlreadyExist
		}

		u := &authpb.User{Name: []byte(r.Name), Options: &authpb.UserAddOptions{}}
		u.Options.NoPassword = r.GetOptions().GetNoPassword()
		if !u.Options.NoPassword {
			hash, err := s.hashToStore(at, r.Name, r.Password, r.HashedPassword)
			if err != nil {
				return err
			}
			u.Password = hash
		}
		d.putUser(u)
		s.lg.Info("user added", "user-name", r.Name)
		return nil
	})
}

// UserDelete removes a user, and invalidates the user's tokens.
func (s *Store) UserDelete(at At, r *pb.AuthUserDeleteRequest) error {
	err := s.change(at, func(d *draft) error {
		if d.enabled && r.Name == Root {
			return ErrInvalidAuthMgmt
		}
		if d.user(r.Name) == nil {
			return ErrUserNotFound
		}
		d.deleteUser(r.Name)
		s.lg.Info("user deleted", "user-name", r.Name)
		return nil
	})
	if err == nil {
		s.tokens.InvalidateUser(r.Name)
	}
	return err
}

// UserChangePassword stores the hash of a new password and invalidates the user's tokens.
func (s *Store) UserChangePassword(at At, r *pb.AuthUserChangePasswordRequest) error {
	err := s.change(at, func(d *draft) error {
		u := d.user(r.Name).CloneVT()
		if u == nil {
			return ErrUserNotFound
		}
		hash, err := s.hashToStore(at, r.Name, r.Password, r.HashedPassword)
		if err != nil && !u.GetOptions().GetNoPassword() { // 3.5 never decodes the hash for such a user
			return err
		}
		u.Password = hash
		d.putUser(u)
		s.lg.Info("password changed", "user-name", r.Name)
		return nil
	})
	if err == nil {
		s.tokens.InvalidateUser(r.Name)
	}
	return err
}

// UserGrantRole grants a role to a user. If the user already has the role, UserGrantRole does nothing
// and returns nil.
func (s *Store) UserGrantRole(at At, r *pb.AuthUserGrantRoleRequest) error {
	return s.change(at, func(d *draft) error {
		u := d.user(r.User).CloneVT()
		if u == nil {
			return ErrUserNotFound
		}
		if r.Role != Root && d.role(r.Role) == nil {
			return ErrRoleNotFound
		}
		if slices.Contains(u.Roles, r.Role) {
			return nil
		}

		u.Roles = append(u.Roles, r.Role)
		slices.Sort(u.Roles)
		d.putUser(u)
		s.lg.Info("role granted", "user-name", r.User, "role-name", r.Role)
		return nil
	})
}

// UserRevokeRole revokes a role from a user.
func (s *Store) UserRevokeRole(at At, r *pb.AuthUserRevokeRoleRequest) error {
	return s.change(at, func(d *draft) error {
		if d.enabled && r.Name == Root && r.Role == Root {
			return ErrInvalidAuthMgmt
		}
		u := d.user(r.Name).CloneVT()
		if u == nil {
			return ErrUserNotFound
		}
		if !removeRole(u, r.Role) {
			return ErrRoleNotGranted
		}
		d.putUser(u)
		s.lg.Info("role revoked", "user-name", r.Name, "role-name", r.Role)
		return nil
	})
}

// removeRole removes a role from u, and reports whether u had it.
func removeRole(u *authpb.User, role string) bool {
	had := len(u.Roles)
	u.Roles = slices.DeleteFunc(u.Roles, func(name string) bool { return name == role })
	return len(u.Roles) < had
}

// UserRoles returns the names of a user's roles, sorted.
func (s *Store) UserRoles(username string) ([]string, error) {
	u := s.state.Load().users[username]
	if u == nil {
		return nil, ErrUserNotFound
	}
	return slices.Clone(u.Roles), nil
}

// Users returns the names of all users, sorted.
func (s *Store) Users() []string { return sortedNames(s.state.Load().users) }

// HasRole reports whether a user has a role.
func (s *Store) HasRole(username, role string) bool {
	return slices.Contains(s.state.Load().users[username].GetRoles(), role)
}
