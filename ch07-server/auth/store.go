package auth

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// A BackendGetter returns the current database. When a member installs a snapshot, it switches to a
// new database and then calls Restore.
type BackendGetter interface{ Backend() backend.Backend }

// A Store holds the users and roles, in memory and on disk. It is EtcdServer.authStore in the book.
// It is safe to read concurrently, but only the apply loop may change it.
//
// Invariants:
//  1. The state in memory matches the state in the database.
//  2. A change, the new auth revision and the entry's index are written under the same lock, so
//     they are committed together (regressions S1, S16).
//  3. A rejected request changes nothing. Any request that writes a user or a role, or that disables
//     authentication, increases the revision by one.
type Store struct {
	lg     *slog.Logger
	bg     BackendGetter
	tokens TokenProvider
	cost   int // the bcrypt cost for new passwords

	state       atomic.Pointer[state]
	lastVersion Version // version of the most recently published state
}

// NewStore loads the users and roles from bg's database, creating its buckets if necessary. If lg
// is nil, slog.Default() is used. If tokens is nil, no tokens are issued. A cost of 0 means
// DefaultBcryptCost.
func NewStore(lg *slog.Logger, bg BackendGetter, tokens TokenProvider, cost int) (*Store, error) {
	if lg == nil {
		lg = slog.Default()
	}
	if tokens == nil {
		tokens = noTokens{}
	}
	if cost == 0 {
		cost = DefaultBcryptCost
	}
	if cost < MinBcryptCost || cost > MaxBcryptCost {
		return nil, fmt.Errorf("auth: bcrypt cost %d is not between %d and %d", cost, MinBcryptCost, MaxBcryptCost)
	}

	s := &Store{lg: lg, bg: bg, tokens: tokens, cost: cost}
	createBuckets(bg.Backend())
	if err := s.Restore(); err != nil {
		return nil, err
	}
	return s, nil
}

// Restore reloads the users and roles after a snapshot has replaced the database. If it fails, the
// state in memory is unchanged.
//
// Simple tokens remain valid if the snapshot has the same auth revision. Otherwise Restore invalidates
// all of them, because it cannot tell which ones were invalidated by the entries that the snapshot
// replaces. For example, those entries may have disabled authentication and enabled it again.
func (s *Store) Restore() error {
	a, err := read(s.bg.Backend())
	if err != nil {
		return err
	}

	before := s.state.Load() // nil when NewStore calls Restore
	if before != nil && before.revision != a.revision {
		s.tokens.Disable()
	}
	s.publish(a)
	return nil
}

// publish replaces the current state with a new one. The steps are ordered so that tokens always
// work while other goroutines see authentication as enabled.
func (s *Store) publish(a *state) {
	if a.enabled {
		s.tokens.Enable()
	}
	s.lastVersion++
	a.version = s.lastVersion
	s.state.Store(a)
	if !a.enabled {
		s.tokens.Disable()
	}
	currentRevision.Set(float64(a.revision))
}

// change calls alter with a draft of the current state, then writes the modified draft to the
// database and makes the draft the current state. If alter fails, change returns that error and
// modifies nothing.
func (s *Store) change(at At, alter func(*draft) error) error {
	d := s.state.Load().draft()
	if err := alter(d); err != nil {
		return err
	}
	if !d.enabledChanged && !d.changesUsersOrRoles() {
		return nil
	}

	if d.changesUsersOrRoles() || !d.enabled { // etcd 3.4 counts disabling but not enabling
		d.revision++
	}

	next := d.finished()
	s.writeDraft(at, d)
	s.publish(next)
	return nil
}

func (s *Store) writeDraft(at At, d *draft) {
	tx := s.bg.Backend().BatchTx()
	tx.Lock()
	defer tx.Unlock()
	d.write(tx)
	if at.Index != 0 {
		tx.UnsafeSetConsistentIndex(at.Index)
	}
}

// Enabled reports whether authentication is enabled.
func (s *Store) Enabled() bool { return s.state.Load().enabled }

// Revision returns the auth revision, which counts the changes to users and roles.
func (s *Store) Revision() uint64 { return s.state.Load().revision }

// Status returns the results of Enabled and Revision, read atomically.
func (s *Store) Status() (enabled bool, revision uint64) {
	a := s.state.Load()
	return a.enabled, a.revision
}

// Tokens returns the store's token provider.
func (s *Store) Tokens() TokenProvider { return s.tokens }

// Version returns a number that identifies the current state of the store. If two calls return the
// same value, nothing changed in between.
func (s *Store) Version() Version { return s.state.Load().version }

// A Version identifies one state of a Store. It starts at 1 and increases with every change. Unlike the
// auth revision, it is not saved on disk, and it also increases when authentication is enabled or a
// snapshot is restored.
type Version uint64

// Enable enables authentication. It fails unless the root user exists and has the root role.
func (s *Store) Enable(at At) error {
	return s.change(at, func(d *draft) error {
		if d.enabled {
			return nil
		}
		if d.user(Root) == nil {
			return ErrRootUserNotExist
		}
		if !d.rights[Root].root {
			return ErrRootRoleNotExist
		}
		d.enabled, d.enabledChanged = true, true
		return nil
	})
}

// Disable disables authentication, and invalidates all simple tokens.
func (s *Store) Disable(at At) error {
	return s.change(at, func(d *draft) error {
		d.enabledChanged = d.enabled
		d.enabled = false
		return nil
	})
}

// CheckPassword returns the user's stored password hash if password matches it. It runs bcrypt and is
// therefore slow, but it holds no lock.
func (s *Store) CheckPassword(username, password string) (hash []byte, err error) {
	a := s.state.Load()
	if !a.enabled {
		return nil, ErrAuthNotEnabled
	}
	u := a.users[username]
	if u == nil {
		return nil, ErrAuthFailed
	}
	if u.GetOptions().GetNoPassword() {
		return nil, ErrNoPasswordUser
	}
	if !Matches(u.Password, password) {
		return nil, ErrAuthFailed
	}
	return u.Password, nil
}

// HasPassword reports whether the user's stored password hash is still the one that CheckPassword
// returned, in which case the slow check need not be repeated.
func (s *Store) HasPassword(username string, hash []byte) bool {
	u := s.state.Load().users[username]
	return u != nil && bytes.Equal(u.Password, hash)
}

// Authenticate applies the entry that creates a token for a user. The member that proposed the entry
// has already checked the password.
func (s *Store) Authenticate(at At, r *pb.InternalAuthenticateRequest) (token string, err error) {
	a := s.state.Load()
	if !a.enabled {
		return "", ErrAuthNotEnabled
	}
	if u := a.users[r.Name]; u == nil || u.GetOptions().GetNoPassword() {
		return "", ErrAuthFailed
	}
	return s.tokens.Assign(Entry{Index: at.Index, Secret: r.SimpleToken}, r.Name, a.revision)
}

// The following methods check permissions. While authentication is disabled, they permit everything.

// MayRead returns an error unless the caller may read every key in the interval.
func (s *Store) MayRead(who *Info, keys interval.Interval) error {
	return s.checkKeys(who, func(r *rights) bool { return r.read.Covers(keys) })
}

// MayWrite returns an error unless the caller may write every key in the interval.
func (s *Store) MayWrite(who *Info, keys interval.Interval) error {
	return s.checkKeys(who, func(r *rights) bool { return r.write.Covers(keys) })
}

// MayReadAll is like MayRead, but for a collection of separate keys, such as those of a lease.
func (s *Store) MayReadAll(who *Info, keys interval.Seeker) error {
	return s.checkKeys(who, func(r *rights) bool { return r.read.CoversAll(keys) })
}

// MayWriteAll is like MayWrite, but for a collection of separate keys, such as those of a lease.
func (s *Store) MayWriteAll(who *Info, keys interval.Seeker) error {
	return s.checkKeys(who, func(r *rights) bool { return r.write.CoversAll(keys) })
}

// checkKeys returns an error unless the caller is a valid user who is root or has sufficient rights.
func (s *Store) checkKeys(who *Info, sufficient func(*rights) bool) error {
	a := s.state.Load()
	switch {
	case !a.enabled:
		return nil
	case who == nil || who.Revision == 0:
		return ErrUserEmpty
	case who.Revision < a.revision:
		return ErrAuthOldRevision
	}

	r := a.rights[who.Username]
	if r == nil || !r.root && !sufficient(r) {
		return ErrPermissionDenied
	}
	return nil
}

// MustBeRoot returns an error unless the caller has the root role, which is needed to change users
// and roles, and for maintenance.
func (s *Store) MustBeRoot(who *Info) error {
	a := s.state.Load()
	if !a.enabled {
		return nil
	}
	if who == nil || who.Username == "" {
		return ErrUserEmpty
	}
	switch r := a.rights[who.Username]; {
	case r == nil:
		return ErrUserNotFound
	case !r.root:
		return ErrPermissionDenied
	}
	return nil
}

// MustBeUser returns an error unless the caller is an authenticated user.
func (s *Store) MustBeUser(who *Info) error {
	a := s.state.Load()
	switch {
	case !a.enabled:
		return nil
	case who == nil || who.Username == "":
		return ErrUserEmpty
	case who.Revision < a.revision:
		return ErrAuthOldRevision
	case a.rights[who.Username] == nil:
		return ErrPermissionDenied
	}
	return nil
}

// Identify returns the user whose credentials are in ctx. It returns nil if ctx has no credentials or
// if authentication is disabled. The common name in a client certificate counts only if
// trustCertificates is true.
func (s *Store) Identify(ctx context.Context, trustCertificates bool) (*Info, error) {
	a := s.state.Load()
	if !a.enabled {
		return nil, nil
	}
	if IsRoot(ctx) {
		return &Info{Username: Root, Revision: a.revision}, nil
	}

	c := CredentialsFrom(ctx)
	token := strings.TrimPrefix(c.Token, "Bearer ") // HTTP libraries and proxies add this prefix
	switch {
	case c.identified != "":
		if a.users[c.identified] == nil {
			return nil, ErrInvalidAuthToken
		}
		s.tokens.Info(ctx, token, a.revision) // a simple token does not expire while it is in use
		return &Info{Username: c.identified, Revision: a.revision}, nil
	case c.Token != "":
		who, ok := s.tokens.Info(ctx, token, a.revision)
		if !ok {
			return nil, ErrInvalidAuthToken
		}
		if who.Revision < a.revision { // a signed token that may predate a password change
			return nil, ErrAuthOldRevision
		}
		// The token's revision can also be too new, if this member lags behind the one that signed
		// it. Permissions are checked against this member's state, so the entry has to carry that
		// state's revision. With a later revision, it could avoid being rejected as too old.
		who.Revision = a.revision
		return who, nil
	case c.CommonName != "" && trustCertificates:
		return &Info{Username: c.CommonName, Revision: a.revision}, nil
	}
	return nil, nil
}

// KeepIdentity returns a context in which the caller stays identified even if their token expires.
// It is meant for streams, which can outlive an idle token. The identity is valid as long as the user
// exists, and permissions are still checked on every use.
//
// As in etcd, a new password has no effect on a stream. Provisioning tools set passwords again on
// every run, and some clients never reopen a watch that the server has canceled.
func (s *Store) KeepIdentity(ctx context.Context, trustCertificates bool) context.Context {
	who, err := s.Identify(ctx, trustCertificates)
	if err != nil || who == nil {
		return ctx
	}

	c := CredentialsFrom(ctx)
	if s.state.Load().users[who.Username] != nil { // a certificate may name a user who does not exist
		c.identified = who.Username
	}
	return WithCredentials(ctx, c)
}

// These errors explain why a request was rejected. Their messages are the same as in etcd 3.4.
// Package rpctypes in chapter 8 maps them to the gRPC statuses that clients see.
var (
	ErrRootUserNotExist     = errors.New("auth: root user does not exist")
	ErrRootRoleNotExist     = errors.New("auth: root user does not have root role")
	ErrUserAlreadyExist     = errors.New("auth: user already exists")
	ErrUserEmpty            = errors.New("auth: user name is empty")
	ErrUserNotFound         = errors.New("auth: user not found")
	ErrRoleAlreadyExist     = errors.New("auth: role already exists")
	ErrRoleNotFound         = errors.New("auth: role not found")
	ErrRoleEmpty            = errors.New("auth: role name is empty")
	ErrPermissionNotGiven   = errors.New("auth: permission not given")
	ErrAuthFailed           = errors.New("auth: authentication failed, invalid user ID or password")
	ErrNoPasswordUser       = errors.New("auth: authentication failed, password was given for no password user")
	ErrPermissionDenied     = errors.New("auth: permission denied")
	ErrRoleNotGranted       = errors.New("auth: role is not granted to the user")
	ErrPermissionNotGranted = errors.New("auth: permission is not granted to the role")
	ErrAuthNotEnabled       = errors.New("auth: authentication is not enabled")
	ErrAuthOldRevision      = errors.New("auth: revision in header is old")
	ErrInvalidAuthToken     = errors.New("auth: invalid auth token")
	ErrInvalidAuthMgmt      = errors.New("auth: invalid auth management")
	ErrNameTooLong          = errors.New("auth: the name of a user or role has more than 32768 bytes")       // not in 3.4
	ErrHashWithoutPassword  = errors.New("auth: hashedPassword is not supported; send the password instead") // not in 3.4
)

// maxNameBytes is the maximum length of a user or role name. Names are used as database keys, and
// the database rejects keys that are longer than this.
const maxNameBytes = 32768

// CheckName returns ErrNameTooLong if the name of a new user or role is too long to be stored. It
// must be called before the request is proposed, because an etcd 3.4 member panics when it applies
// an entry with such a name, and again at every restart.
func CheckName(name string) error {
	if len(name) > maxNameBytes {
		return ErrNameTooLong
	}
	return nil
}

// CheckNewPassword returns ErrHashWithoutPassword if a request has only the hash of a new password. It
// must be called before the request is proposed, because an etcd 3.4 member ignores the hash, and would
// let anyone sign in with the empty password.
func CheckNewPassword(password, hash string) error {
	if password == "" && hash != "" {
		return ErrHashWithoutPassword
	}
	return nil
}

var currentRevision = promauto.NewGauge(prometheus.GaugeOpts{
	Namespace: "etcd_debugging",
	Subsystem: "auth",
	Name:      "revision",
	Help:      "A number that grows with every change to users, roles or permissions.",
})
