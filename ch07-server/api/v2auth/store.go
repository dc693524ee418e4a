package v2auth

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/v2store"
)

// Server is the member whose v2 tree holds the users and roles.
type Server interface {
	ClusterID() ids.ID

	// DoV2 sends a request through the Raft log, and waits until this member has applied it. If the
	// tree rejects the request, the error is a *v2store.Error.
	DoV2(ctx context.Context, r *pb.Request) (*v2store.Event, error)

	// GetV2 reads this member's own tree.
	GetV2(path string, recursive bool) (*v2store.Event, error)
}

// Options configures a [Store]. The zero value is valid.
type Options struct {
	Logger *slog.Logger // if nil, slog.Default() is used

	// BcryptCost is the cost for hashing new passwords. If zero, auth.DefaultBcryptCost is used.
	BcryptCost int

	// TrustCertificates makes the common name in a verified client certificate count as the user
	// name, if the request has no Authorization header (--client-cert-auth).
	TrustCertificates bool
}

// A Store reads and changes the v2 users and roles, and checks requests against them. It is safe
// for concurrent use.
//
// Invariants:
//  1. Users and roles exist only in the tree. The Store caches nothing but successful password
//     checks.
//  2. An update replaces exactly the version that it was based on. If two updates race, the later
//     one is redone on top of the earlier one, so neither is lost.
type Store struct {
	lg                *slog.Logger
	server            Server
	passwords         *passwords
	trustCertificates bool
}

// NewStore returns a Store for the users and roles in s's tree.
func NewStore(s Server, o Options) *Store {
	lg := o.Logger
	if lg == nil {
		lg = slog.Default()
	}
	return &Store{lg: lg, server: s, passwords: newPasswords(o.BcryptCost), trustCertificates: o.TrustCertificates}
}

// Enabled reports whether authentication is enabled. To be safe, it returns true if the setting is
// unreadable.
func (s *Store) Enabled() bool {
	enabled := false
	_, err := s.read(enabledPath, &enabled)
	return enabled || err != nil && !v2store.IsKeyNotFound(err)
}

// Enable enables authentication. The root user must exist, because otherwise nobody could disable
// authentication again. If there is no guest role, Enable creates one with access to all keys, so
// that anonymous clients keep working.
func (s *Store) Enable(ctx context.Context) error {
	if s.Enabled() {
		return refuse(http.StatusConflict, "already enabled")
	}
	if _, _, err := s.user(Root); err != nil {
		return refuse(http.StatusConflict, "No root user available, please create one")
	}
	if _, _, err := s.role(Guest); err != nil {
		if err := s.CreateRole(ctx, everything(Guest)); err != nil {
			return err
		}
	}
	return s.setEnabled(ctx, true)
}

// Disable disables authentication.
func (s *Store) Disable(ctx context.Context) error {
	if !s.Enabled() {
		return refuse(http.StatusConflict, "already disabled")
	}
	return s.setEnabled(ctx, false)
}

func (s *Store) setEnabled(ctx context.Context, enabled bool) error {
	err := s.update(ctx, enabledPath, enabled, 0)
	if err == nil {
		s.lg.Info("switched the authentication of the v2 API", "enabled", enabled)
	}
	return err
}

// Users returns all users, sorted by name. Their lists of roles may include roles that no longer
// exist.
func (s *Store) Users() ([]User, error) {
	users, err := list[User](s, usersPath)
	for i, u := range users {
		users[i].Roles = withRoot(u.User, u.Roles)
	}
	return users, err
}

// User returns the named user.
func (s *Store) User(name string) (User, error) {
	u, _, err := s.user(name)
	return u, err
}

func (s *Store) user(name string) (u User, index uint64, err error) {
	index, err = s.read(userPath(name), &u)
	if v2store.IsKeyNotFound(err) {
		return u, 0, refuse(http.StatusNotFound, "User %s does not exist.", name)
	}
	u.Roles = withRoot(u.User, u.Roles)
	return u, index, err
}

// CreateUser adds a user, whose Password must be a bcrypt hash. It returns the user as stored.
func (s *Store) CreateUser(ctx context.Context, u User) (User, error) {
	if u.Password == "" {
		return u, refuse(http.StatusBadRequest, "Cannot create user %s with an empty password", u.User)
	}

	created := User{User: u.User, Password: u.Password, Roles: withRoot(u.User, u.Roles)}
	err := s.create(ctx, userPath(u.User), created)
	if v2store.IsCode(err, v2store.EcodeNodeExist) {
		return u, refuse(http.StatusConflict, "User %s already exists.", u.User)
	}
	if err == nil {
		s.lg.Info("created a v2 user", "user", u.User)
	}
	return created, err
}

// UpdateUser applies change.Grant and change.Revoke to a user's roles, and sets the password's hash
// unless change.Password is empty. It returns the updated user.
func (s *Store) UpdateUser(request *http.Request, change User) (merged User, err error) {
	err = s.replace(request, userPath(change.User), func() (any, uint64, error) {
		u, index, err := s.user(change.User)
		if err == nil {
			merged, err = u.merge(change)
		}
		return merged, index, err
	})
	if err == nil {
		s.lg.Info("updated a v2 user", "user", change.User)
	}
	return merged, err
}

// DeleteUser deletes a user. The root user cannot be deleted while authentication is enabled.
func (s *Store) DeleteUser(ctx context.Context, name string) error {
	if name == Root && s.Enabled() {
		return refuse(http.StatusForbidden, "Cannot delete root user while auth is enabled.")
	}
	err := s.remove(ctx, userPath(name))
	if v2store.IsKeyNotFound(err) {
		return refuse(http.StatusNotFound, "User %s does not exist", name)
	}
	if err == nil {
		s.lg.Info("deleted a v2 user", "user", name)
	}
	return err
}

// Roles returns all roles, including root, sorted by name.
func (s *Store) Roles() ([]Role, error) {
	roles, err := list[Role](s, rolesPath)
	if err != nil {
		return nil, err
	}
	roles = append(roles, rootRole())
	slices.SortFunc(roles, func(a, b Role) int { return cmp.Compare(a.Role, b.Role) })
	return roles, nil
}

// Role returns the named role.
func (s *Store) Role(name string) (Role, error) {
	r, _, err := s.role(name)
	return r, err
}

func (s *Store) role(name string) (r Role, index uint64, err error) {
	if name == Root {
		return rootRole(), 0, nil
	}
	index, err = s.read(rolePath(name), &r)
	if v2store.IsKeyNotFound(err) {
		err = refuse(http.StatusNotFound, "Role %s does not exist.", name)
	}
	return r, index, err
}

// CreateRole adds a role.
func (s *Store) CreateRole(ctx context.Context, r Role) error {
	if r.Role == Root {
		return refuseRoot()
	}
	err := s.create(ctx, rolePath(r.Role), r)
	if v2store.IsCode(err, v2store.EcodeNodeExist) {
		return refuse(http.StatusConflict, "Role %s already exists.", r.Role)
	}
	if err == nil {
		s.lg.Info("created a v2 role", "role", r.Role)
	}
	return err
}

// UpdateRole applies change.Grant and change.Revoke to a role's patterns, and returns the updated
// role.
func (s *Store) UpdateRole(request *http.Request, change Role) (merged Role, err error) {
	if change.Role == Root {
		return merged, refuseRoot()
	}
	err = s.replace(request, rolePath(change.Role), func() (any, uint64, error) {
		r, index, err := s.role(change.Role)
		if err == nil {
			merged, err = r.merge(change)
		}
		return merged, index, err
	})
	if err == nil {
		s.lg.Info("updated a v2 role", "role", change.Role)
	}
	return merged, err
}

// DeleteRole deletes a role. Its name stays in the role lists of its users, but no longer grants
// them anything.
func (s *Store) DeleteRole(ctx context.Context, name string) error {
	if name == Root {
		return refuseRoot()
	}
	err := s.remove(ctx, rolePath(name))
	if v2store.IsKeyNotFound(err) {
		return refuse(http.StatusNotFound, "Role %s doesn't exist.", name)
	}
	if err == nil {
		s.lg.Info("deleted a v2 role", "role", name)
	}
	return err
}

func refuseRoot() error {
	return refuse(http.StatusForbidden, "Cannot modify role %s: is root role.", Root)
}

// replace updates a key with a compare-and-swap (invariant 2 of [Store]). It calls next to get the
// new value and the index at which the key was last modified. If a concurrent change makes the swap
// fail, replace starts over, provided that the caller who sent r still has the root role.
func (s *Store) replace(r *http.Request, nodePath string, next func() (value any, index uint64, err error)) error {
	for {
		value, index, err := next()
		if err != nil {
			return err
		}
		err = s.update(r.Context(), nodePath, value, index)
		if !v2store.IsCode(err, v2store.EcodeTestFailed) && !v2store.IsKeyNotFound(err) {
			return err
		}
		if !s.MayManage(r) {
			return errNotRoot
		}
	}
}

// An Error explains why a request was rejected. Its text is the same as in etcd 3.4, because
// clients match on it.
type Error struct {
	Status int // the HTTP status code for the response
	Text   string
}

// Error returns Text, which a client receives as the message.
func (e *Error) Error() string { return e.Text }

func refuse(status int, format string, args ...any) *Error {
	return &Error{Status: status, Text: "auth: " + fmt.Sprintf(format, args...)}
}
