package auth

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
)

// member is a Store with its own database file. Its index field is the index of the last applied entry.
type member struct {
	*Store
	t      testing.TB
	path   string
	be     backend.Backend
	tokens *plainTokens
	index  uint64
}

func (m *member) Backend() backend.Backend { return m.be }

func newMember(t testing.TB) *member { return startMember(t, filepath.Join(t.TempDir(), "db")) }

func startMember(t testing.TB, path string) *member {
	t.Helper()
	m := &member{t: t, path: path, tokens: &plainTokens{}}
	var err error
	m.be, err = backend.Open(backend.Config{Path: path, Logger: quiet})
	require.NoError(t, err)
	opened := m.be // some tests replace m.be
	t.Cleanup(func() { require.NoError(t, opened.Close()) })
	m.Store, err = NewStore(quiet, m, m.tokens, MinBcryptCost)
	require.NoError(t, err)
	m.index = m.be.ConsistentIndex()
	return m
}

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// plainTokens is a token provider that accepts a user's name as the token.
type plainTokens struct {
	noTokens
	enabled bool
	alive   map[string]bool
}

func (p *plainTokens) Enable() { p.enabled = true }
func (p *plainTokens) Disable() {
	p.enabled, p.alive = false, nil
}

func (p *plainTokens) Assign(e Entry, username string, revision uint64) (string, error) {
	if p.alive == nil {
		p.alive = map[string]bool{}
	}
	p.alive[username] = true
	return fmt.Sprintf("%s %d %s %d", username, e.Index, e.Secret, revision), nil
}

func (p *plainTokens) Info(_ context.Context, token string, revision uint64) (*Info, bool) {
	return &Info{token, revision}, p.alive[token]
}

func (p *plainTokens) InvalidateUser(username string) { delete(p.alive, username) }

// apply executes the next entry.
func (m *member) apply(r any) error {
	m.index++
	at := At{Index: m.index, RequestID: 1000 + m.index}
	switch r := r.(type) {
	case *pb.AuthEnableRequest:
		return m.Enable(at)
	case *pb.AuthDisableRequest:
		return m.Disable(at)
	case *pb.AuthUserAddRequest:
		return m.UserAdd(at, r)
	case *pb.AuthUserDeleteRequest:
		return m.UserDelete(at, r)
	case *pb.AuthUserChangePasswordRequest:
		return m.UserChangePassword(at, r)
	case *pb.AuthUserGrantRoleRequest:
		return m.UserGrantRole(at, r)
	case *pb.AuthUserRevokeRoleRequest:
		return m.UserRevokeRole(at, r)
	case *pb.AuthRoleAddRequest:
		return m.RoleAdd(at, r)
	case *pb.AuthRoleDeleteRequest:
		return m.RoleDelete(at, r)
	case *pb.AuthRoleGrantPermissionRequest:
		return m.RoleGrantPermission(at, r)
	case *pb.AuthRoleRevokePermissionRequest:
		return m.RoleRevokePermission(at, r)
	case *pb.InternalAuthenticateRequest:
		_, err := m.Authenticate(at, r)
		return err
	}
	m.t.Fatalf("no entry for %T", r)
	return nil
}

func (m *member) must(requests ...any) {
	m.t.Helper()
	for _, r := range requests {
		require.NoErrorf(m.t, m.apply(r), "%T %v", r, r)
	}
}

// onDisk returns the contents of the three auth buckets, with the values in hex.
func (m *member) onDisk() map[string]string {
	tx := m.be.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	pairs := map[string]string{}
	for _, b := range []backend.Bucket{backend.BucketAuth, backend.BucketAuthUsers, backend.BucketAuthRoles} {
		require.NoError(m.t, tx.UnsafeForEach(b, func(k, v []byte) error {
			pairs[b.String()+"/"+string(k)] = hex.EncodeToString(v)
			return nil
		}))
	}
	return pairs
}

// image returns the database file as a crash at this moment would leave it.
func (m *member) image() []byte {
	image, err := os.ReadFile(m.path)
	require.NoError(m.t, err)
	return image
}

func startOn(t testing.TB, image []byte) *member {
	path := filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.WriteFile(path, image, 0o600))
	return startMember(t, path)
}

// The following functions build requests, and are named after the commands of etcdctl.

func userAdd(name, password string) any {
	return &pb.AuthUserAddRequest{Name: name, Password: password}
}

func userAddWithout(name string) any {
	return &pb.AuthUserAddRequest{Name: name, Options: &authpb.UserAddOptions{NoPassword: true}}
}

func userDelete(name string) any { return &pb.AuthUserDeleteRequest{Name: name} }

func passwd(name, password string) any {
	return &pb.AuthUserChangePasswordRequest{Name: name, Password: password}
}

func grantRole(user, role string) any {
	return &pb.AuthUserGrantRoleRequest{User: user, Role: role}
}

func revokeRole(user, role string) any {
	return &pb.AuthUserRevokeRoleRequest{Name: user, Role: role}
}

func roleAdd(name string) any    { return &pb.AuthRoleAddRequest{Name: name} }
func roleDelete(name string) any { return &pb.AuthRoleDeleteRequest{Role: name} }

func grant(role string, what authpb.Permission_Type, key, end string) any {
	return &pb.AuthRoleGrantPermissionRequest{Name: role, Perm: &authpb.Permission{
		PermType: what, Key: []byte(key), RangeEnd: []byte(end)}}
}

func revoke(role, key, end string) any {
	return &pb.AuthRoleRevokePermissionRequest{Role: role, Key: []byte(key), RangeEnd: []byte(end)}
}

var (
	enable  = &pb.AuthEnableRequest{}
	disable = &pb.AuthDisableRequest{}
)

const (
	reading  = authpb.Permission_READ
	writing  = authpb.Permission_WRITE
	anything = authpb.Permission_READWRITE
)

// withRoot returns the entries that are needed before authentication can be
// enabled.
func withRoot() []any { return []any{userAdd("root", "r"), grantRole("root", "root")} }

// as returns a user with the current auth revision.
func (m *member) as(name string) *Info { return &Info{name, m.Revision()} }

func (m *member) reads(name, key, end string) error {
	return m.MayRead(m.as(name), Keys([]byte(key), []byte(end)))
}

func (m *member) writes(name, key string) error {
	return m.MayWrite(m.as(name), interval.Point([]byte(key)))
}
