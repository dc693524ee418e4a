package auth

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// BackendGetter returns the current database: a member that receives a snapshot gets another one,
// and then calls Restore.
type BackendGetter interface{ Backend() backend.Backend }

// Store keeps users and roles, in memory and on disk (the authStore of the book's EtcdServer).
// Reading is safe for concurrent use; only the apply loop may change it.
//
// Invariants
//  1. The state in memory is the one in the database.
//  2. A change, the revision that counts it and the index of its entry are written under one
//     lock, so they are committed together (regressions S1, S16).
//  3. A refused request changes nothing, and neither does one after which everything would be as
//     before; every other one increases the revision by one.
type Store struct {
	lg     *slog.Logger
	bg     BackendGetter
	tokens TokenProvider
	cost   int // of bcrypt

	state       atomic.Pointer[state]
	lastVersion Version // of the state that was published last
}

// NewStore reads users and roles of bg's database, and creates the buckets if there are none. A nil
// lg is slog.Default(); nil tokens means that there are no tokens; cost 0 is DefaultBcryptCost.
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

// Restore reads users and roles again after a snapshot has replaced the database. After an error
// those in memory are unchanged. All tokens become invalid, because one of the entries that the
// snapshot replaces may have invalidated some.
func (s *Store) Restore() error {
	a, err := read(s.bg.Backend())
	if err != nil {
		return err
	}
	s.tokens.Disable()
	s.publish(a)
	return nil
}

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

// change calls alter to change a draft of the state, writes it and publishes it. It returns the
// error of alter, after which nothing has changed.
func (s *Store) change(at At, alter func(*draft) error) error {
	d := s.state.Load().draft()
	if err := alter(d); err != nil {
		return err
	}
	if !d.enabledChanged && !d.changesUsersOrRoles() {
		return nil
	}
	if d.changesUsersOrRoles() || !d.enabled { // 3.4 does not count enabling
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

// Enabled reports whether authentication is on.
func (s *Store) Enabled() bool { return s.state.Load().enabled }

// Revision counts the changes of users and roles.
func (s *Store) Revision() uint64 { return s.state.Load().revision }

// Status returns Enabled and Revision of the same moment.
func (s *Store) Status() (enabled bool, revision uint64) {
	a := s.state.Load()
	return a.enabled, a.revision
}

// Tokens is the provider that the store was made with.
func (s *Store) Tokens() TokenProvider { return s.tokens }

// Version identifies the current state: two versions are equal if nothing changed between them.
func (s *Store) Version() Version { return s.state.Load().version }

// Version numbers the states of one Store, starting at 1. Unlike the revision, it is not stored,
// and it also changes when authentication is enabled or a snapshot is restored.
type Version uint64

// Enable switches authentication on.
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

// Disable switches authentication off, and invalidates all tokens.
func (s *Store) Disable(at At) error {
	return s.change(at, func(d *draft) error {
		d.enabledChanged = d.enabled
		d.enabled = false
		return nil
	})
}

// CheckPassword returns the hash of the user's password if password is right. It takes the time of
// bcrypt, without holding a lock.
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

// HasPassword reports whether the user still has the password whose hash CheckPassword returned.
// Then that check need not be repeated.
func (s *Store) HasPassword(username string, hash []byte) bool {
	u := s.state.Load().users[username]
	return u != nil && bytes.Equal(u.Password, hash)
}

// Authenticate applies the entry that creates a token for a user. The proposing member has checked
// the password.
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

// Permission checks. Everything is permitted while authentication is off.

// MayRead returns an error unless the caller may read all of keys.
func (s *Store) MayRead(who *Info, keys interval.Interval) error {
	return s.checkKeys(who, func(r *rights) bool { return r.read.Covers(keys) })
}

// MayWrite returns an error unless the caller may write all of keys.
func (s *Store) MayWrite(who *Info, keys interval.Interval) error {
	return s.checkKeys(who, func(r *rights) bool { return r.write.Covers(keys) })
}

// MayReadAll is MayRead for a collection of separate keys, such as those of a lease.
func (s *Store) MayReadAll(who *Info, keys interval.Seeker) error {
	return s.checkKeys(who, func(r *rights) bool { return r.read.CoversAll(keys) })
}

// MayWriteAll is MayWrite for a collection of separate keys, such as those of a lease.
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

// MustBeRoot returns an error unless the caller has the role root, which is needed to change users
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

// Identify returns the user of the call with ctx; nil if it has no credentials, or authentication
// is off. Common names of certificates are used only with trustCertificates.
func (s *Store) Identify(ctx context.Context, trustCertificates bool) (*Info, error) {
	a := s.state.Load()
	if !a.enabled {
		return nil, nil
	}
	if IsRoot(ctx) {
		return &Info{Username: Root, Revision: a.revision}, nil
	}
	switch c := CredentialsFrom(ctx); {
	case c.identity != nil:
		if !s.HasPassword(c.identity.username, c.identity.password) {
			return nil, ErrInvalidAuthToken
		}
		return &Info{Username: c.identity.username, Revision: a.revision}, nil
	case c.Token != "":
		who, ok := s.tokens.Info(ctx, c.Token, a.revision)
		if !ok {
			return nil, ErrInvalidAuthToken
		}
		if who.Revision < a.revision { // a signed token, possibly from before a change of the password
			return nil, ErrAuthOldRevision
		}
		// Or this member lags behind the one that signed it. Permissions are checked by the auth store of
		// this member, so the entry must have their revision: with a later one it would not be refused
		// as too old.
		who.Revision = a.revision
		return who, nil
	case c.CommonName != "" && trustCertificates:
		return &Info{Username: c.CommonName, Revision: a.revision}, nil
	}
	return nil, nil
}

// KeepIdentity returns a context for a stream, which may live longer than an unused token. The
// identity stays valid until the user is deleted or gets another password. Permissions are checked
// each time.
func (s *Store) KeepIdentity(ctx context.Context, trustCertificates bool) context.Context {
	who, err := s.Identify(ctx, trustCertificates)
	if err != nil || who == nil {
		return ctx
	}
	c := CredentialsFrom(ctx)
	if u := s.state.Load().users[who.Username]; u != nil {
		c.identity = &identity{username: who.Username, password: u.Password}
	}
	return WithCredentials(ctx, c)
}

// Reasons to refuse a request. The texts are those of etcd 3.4; the gRPC statuses that clients see
// are in ch08's rpctypes.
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
	ErrNameTooLong          = errors.New("auth: the name of a user or role has more than 32768 bytes") // not in 3.4
)

// maxNameBytes is the longest key that the database accepts.
const maxNameBytes = 32768

// CheckName refuses the name of a new user or role that cannot be stored. It is called BEFORE the
// proposal: a member of 3.4 panics when it applies such an entry, and again at each start.
func CheckName(name string) error {
	if len(name) > maxNameBytes {
		return ErrNameTooLong
	}
	return nil
}

var currentRevision = promauto.NewGauge(prometheus.GaugeOpts{
	Namespace: "etcd_debugging", Subsystem: "auth", Name: "revision",
	Help: "A number that grows with every change to users, roles or permissions.",
})
