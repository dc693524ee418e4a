package auth

import (
	"bytes"
	"context"
	"crypto/rand"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch06-storage/interval"
)

// The expected records are those that etcd 3.4.23 stored for the same requests, except for the password hash.
// They are in hexadecimal, and the records of users and roles are protobuf messages.
func TestUsersAndRolesAreStoredAsInEtcd(t *testing.T) {
	m := newMember(t)
	require.Equal(t, map[string]string{"auth/authRevision": "0000000000000001"}, m.onDisk())
	m.must(roleAdd("b"), roleAdd("a"),
		grant("a", anything, "k", ""), grant("a", reading, "k", ""), // the second grant replaces the first
		grant("a", writing, "c", "d"), grant("a", writing, "k", "\x00"),
		userAddWithout("np"), grantRole("np", "b"), grantRole("np", "a"), grantRole("np", "a"))
	require.Equal(t, map[string]string{
		"auth/authRevision": "000000000000000a", // 9 changes; np had role a already
		"authRoles/a": "0a0161" + // the name, a
			"1208" + "0801" + "120163" + "1a0164" + // write from c up to d
			"1203" + "12016b" + // read k
			"1208" + "0801" + "12016b" + "1a0100", // write from k onward
		"authRoles/b":  "0a0162",
		"authUsers/np": "0a026e70" + "1a0161" + "1a0162" + "22020801", // np, roles a and b, no password
	}, m.onDisk())

	m.must(userAdd("u", "p"), grantRole("u", "b"))
	u := m.onDisk()["authUsers/u"]

	// The record holds the name u, a bcrypt hash that starts with "$2a$04", role b, and empty options (2200).
	require.Regexp(t, "^0a0175123c243261243034[0-9a-f]+1a01622200$", u, "missing options must be stored as empty ones")

	// The record has 3 bytes for the name, 62 for the hash, 3 for the role and 2 for the options.
	require.Len(t, u, 2*(3+62+3+2))

	// Deleting role b must remove it (1a0162) from the record of its user.
	m.must(roleDelete("b"))
	require.Equal(t, strings.TrimSuffix(u, "1a01622200")+"2200", m.onDisk()["authUsers/u"])
	m.must(append(withRoot(), enable)...)
	require.Equal(t, "01", m.onDisk()["auth/authEnabled"])
	require.Equal(t, "000000000000000f", m.onDisk()["auth/authRevision"], "enabling must not increment the revision")
	m.must(enable, disable)
	require.Equal(t, "00", m.onDisk()["auth/authEnabled"])
	require.Equal(t, "0000000000000010", m.onDisk()["auth/authRevision"], "disabling must increment the revision")
	m.must(disable)
	require.EqualValues(t, 16, m.Revision(), "disabling again must change nothing")
}

// After each grant, a role's permissions must be in the same order as in the reference model of etcd 3.4. The
// order matters because a grant looks only at the first permission that starts with the same key. The sort in
// etcd is not stable, and reorders such permissions once there are more than 12.
func TestPermissionOrderMatchesTheModel(t *testing.T) {
	m, state := newMember(t), model.New()
	m.must(roleAdd("r"))
	_, err := state.Do(model.Call{User: model.Root, Request: roleAdd("r")})
	require.NoError(t, err)
	for i := range 40 {
		r := grant("r", authpb.Permission_Type(i%3), []string{"k", "k", "z"}[i%3], []string{"", "{", "\x00", "~"}[i%4])
		m.must(r)
		_, err := state.Do(model.Call{User: model.Root, Request: r})
		require.NoError(t, err)
		want, err := state.Do(model.Call{User: model.Root, Request: &pb.AuthRoleGetRequest{Role: "r"}})
		require.NoError(t, err)
		got, err := m.RolePermissions("r")
		require.NoError(t, err)
		require.Equal(t, want.(*pb.AuthRoleGetResponse).Perm, got, "after %d grants", i+1)
	}
}

func TestARefusedRequestChangesNothing(t *testing.T) {
	m := newMember(t)
	require.ErrorIs(t, m.apply(enable), ErrRootUserNotExist)
	m.must(userAdd("root", "r"))
	require.ErrorIs(t, m.apply(enable), ErrRootRoleNotExist)
	require.ErrorIs(t, m.apply(&pb.InternalAuthenticateRequest{Name: "root"}), ErrAuthNotEnabled)
	m.must(grantRole("root", "root"), roleAdd("root"), userAdd("u", "p"), userAddWithout("np"),
		roleAdd("a"), grant("a", reading, "k", "l"), enable)
	before := m.onDisk()
	for _, row := range []struct {
		name    string
		request any
		want    error
	}{
		{"a user without a name", userAdd("", "p"), ErrUserEmpty},
		{"a user that exists", userAdd("u", "p"), ErrUserAlreadyExist},
		{"deletes root", userDelete("root"), ErrInvalidAuthMgmt},
		{"deletes an unknown user", userDelete("x"), ErrUserNotFound},
		{"a password for an unknown user", passwd("x", "p"), ErrUserNotFound},
		{"grants a role to an unknown user", grantRole("x", "a"), ErrUserNotFound},
		{"grants an unknown role", grantRole("u", "x"), ErrRoleNotFound},
		{"revokes the root role from root", revokeRole("root", "root"), ErrInvalidAuthMgmt},
		{"revokes a role from an unknown user", revokeRole("x", "a"), ErrUserNotFound},
		{"revokes a role that the user does not have", revokeRole("u", "a"), ErrRoleNotGranted},
		{"a role without a name", roleAdd(""), ErrRoleEmpty},
		{"a role that exists", roleAdd("a"), ErrRoleAlreadyExist},
		{"deletes the role root", roleDelete("root"), ErrInvalidAuthMgmt},
		{"deletes an unknown role", roleDelete("x"), ErrRoleNotFound},
		{"a permission for an unknown role", grant("x", reading, "k", ""), ErrRoleNotFound},
		{"no permission", &pb.AuthRoleGrantPermissionRequest{Name: "a"}, ErrPermissionNotGiven},
		{"revokes part of a permission", revoke("a", "k", ""), ErrPermissionNotGranted},
		{"revokes a permission from an unknown role", revoke("x", "k", "l"), ErrRoleNotFound},
		{"a token for an unknown user", &pb.InternalAuthenticateRequest{Name: "x"}, ErrAuthFailed},
		{"a token for a user without a password", &pb.InternalAuthenticateRequest{Name: "np"}, ErrAuthFailed},
	} {
		require.ErrorIs(t, m.apply(row.request), row.want, row.name)
		require.Equal(t, before, m.onDisk(), row.name)
	}
	m.must(disable, userDelete("root"), roleDelete("root"))
	require.Equal(t, []string{"np", "u"}, m.Users(), "root may be deleted while authentication is off")
	require.Equal(t, []string{"a"}, m.Roles())
}

// A user has the union of the permissions of all of the user's roles, and that union must cover every requested
// key. The table lists reads by u. Root may do all of them, and v, who has no role, may do none.
func TestPermissionsOfAUser(t *testing.T) {
	m := newMember(t)
	m.must(withRoot()...)
	m.must(roleAdd("low"), roleAdd("high"), roleAdd("odd"),
		grant("low", reading, "b", "d"), grant("high", reading, "d", "f"), grant("high", anything, "x", "\x00"),
		grant("low", writing, "w", ""), grant("odd", anything, "n", "m"), grant("odd", anything, "", "\x00"),
		userAdd("u", "p"), grantRole("u", "low"), grantRole("u", "high"), grantRole("u", "odd"), userAdd("v", "p"))
	require.NoError(t, m.MayRead(nil, interval.All()), "authentication is off")
	require.NoError(t, m.MustBeRoot(nil))
	m.must(enable)
	for _, row := range []struct {
		name, key, end string
		want           error
	}{
		{"a key", "c", "", nil},
		{"a key of the other role", "d", "", nil},
		{"a range that spans two roles", "c", "e", nil},
		{"the whole ranges of both roles", "b", "f", nil},
		{"one key past the end", "b", "f\x00", ErrPermissionDenied},
		{"a range that starts too early", "a", "f", ErrPermissionDenied},
		{"to the end of all keys", "c", "\x00", ErrPermissionDenied},
		{"an open range after x", "y", "\x00", nil},
		{"an open range that starts before x", "w", "\x00", ErrPermissionDenied},
		{"a reversed permission grants nothing", "n", "", ErrPermissionDenied},
		{"a permission with an empty key grants nothing", "m", "", ErrPermissionDenied},
		{"a write-only key", "w", "", ErrPermissionDenied},
		{"an empty range whose start is permitted", "d", "a", nil},
		{"an empty range whose start is not permitted", "g", "a", ErrPermissionDenied},
	} {
		require.Equal(t, row.want, m.reads("u", row.key, row.end), row.name)
		require.NoError(t, m.reads("root", row.key, row.end), row.name)
		require.ErrorIs(t, m.reads("v", row.key, row.end), ErrPermissionDenied, row.name)
	}
	require.NoError(t, m.writes("u", "w"))
	require.NoError(t, m.writes("u", "z"))
	require.ErrorIs(t, m.writes("u", "c"), ErrPermissionDenied, "the key is read-only")
	require.ErrorIs(t, m.reads("x", "c", ""), ErrPermissionDenied, "an unknown user")

	// A caller without credentials is refused. MustBeRoot and HasRole look at roles, and user x does not exist.
	require.ErrorIs(t, m.MayRead(nil, interval.Point(nil)), ErrUserEmpty)
	require.ErrorIs(t, m.MayRead(&Info{}, interval.Point(nil)), ErrUserEmpty)
	require.ErrorIs(t, m.MustBeRoot(nil), ErrUserEmpty)
	require.ErrorIs(t, m.MustBeRoot(m.as("u")), ErrPermissionDenied)
	require.ErrorIs(t, m.MustBeRoot(m.as("x")), ErrUserNotFound)
	require.NoError(t, m.MustBeRoot(m.as("root")))
	require.True(t, m.HasRole("u", "low"))
	require.False(t, m.HasRole("v", "low"))
	require.False(t, m.HasRole("x", "low"))

	// Changes to roles take effect immediately.
	m.must(grant("odd", reading, "o", ""))
	require.NoError(t, m.reads("u", "o", ""), "a permission of a role is valid for its users")
	early := m.as("u") // This identity carries the auth revision from before the next change.
	m.must(revokeRole("u", "low"))
	require.ErrorIs(t, m.MayRead(early, Keys([]byte("x"), nil)), ErrAuthOldRevision, "checked before the change")
	require.NoError(t, m.reads("u", "x", ""))
	require.ErrorIs(t, m.reads("u", "c", ""), ErrPermissionDenied)
	m.must(roleDelete("high"))
	require.ErrorIs(t, m.reads("u", "x", ""), ErrPermissionDenied)
}

// Regression A1: range_end "\x00" means all keys from there on. etcd checked the permission for
// the first key only, and watched all of them.
func TestRegression_A1_TheWholeOpenIntervalIsChecked(t *testing.T) {
	m := newMember(t)
	m.must(withRoot()...)
	m.must(roleAdd("one"), grant("one", anything, "k", ""), userAdd("u", "p"), grantRole("u", "one"), enable)
	key, open := []byte("k"), []byte{0}
	require.NoError(t, m.MayRead(m.as("u"), Keys(key, nil)))
	require.NoError(t, m.MayRead(m.as("u"), Keys(key, []byte("k\x00"))), "the same key, spelled as a range")
	require.ErrorIs(t, m.MayRead(m.as("u"), Keys(key, open)), ErrPermissionDenied)
	require.ErrorIs(t, m.MayWrite(m.as("u"), Keys(key, open)), ErrPermissionDenied)
	require.Equal(t, interval.New(key, open), Keys(key, open), "what is checked is what is executed")
}

// A token survives changes to its user's roles, but not a new password or the deletion of the user. The test
// also checks how Identify treats a client certificate, which counts only if there is no token and Identify's
// second argument is true.
func TestTokensReflectChangesToUsers(t *testing.T) {
	m := newMember(t)
	m.must(withRoot()...)
	m.must(userAdd("u", "p"), userAdd("v", "p"))
	require.False(t, m.tokens.enabled)
	m.must(enable)
	require.True(t, m.tokens.enabled)

	token, err := m.Authenticate(At{Index: 44}, &pb.InternalAuthenticateRequest{Name: "u", SimpleToken: "secret"})
	require.NoError(t, err)

	// The fake provider returns the user, the index, the secret and the auth revision, which is 5 after four
	// changes. From then on, it accepts the user's name as a token.
	require.Equal(t, "u 44 secret 5", token)
	ctx := WithCredentials(context.Background(), Credentials{Token: "u", CommonName: "root"})
	who, err := m.Identify(ctx, true)
	require.NoError(t, err)
	require.Equal(t, m.as("u"), who, "the token must take precedence over the certificate")

	m.must(&pb.InternalAuthenticateRequest{Name: "v"}, grantRole("u", "root"), revokeRole("u", "root"))
	_, err = m.Identify(ctx, true)
	require.NoError(t, err, "granting or revoking a role must not invalidate a token")
	m.must(passwd("u", "q"))
	_, err = m.Identify(ctx, true)
	require.ErrorIs(t, err, ErrInvalidAuthToken, "changing the password must invalidate the token")
	require.True(t, m.tokens.alive["v"], "the tokens of other users must stay valid")
	require.ErrorIs(t, m.apply(passwd("x", "q")), ErrUserNotFound)
	m.must(userDelete("v"))
	require.False(t, m.tokens.alive["v"], "deleting a user must invalidate the user's tokens")

	certified := WithCredentials(context.Background(), Credentials{CommonName: "root"})
	who, err = m.Identify(certified, true)
	require.NoError(t, err)
	require.Equal(t, m.as("root"), who)
	for _, ctx := range []context.Context{context.Background(), certified} {
		who, err = m.Identify(ctx, false)
		require.NoError(t, err)
		require.Nil(t, who, "no user")
	}
	who, err = m.Identify(WithRoot(context.Background()), false)
	require.NoError(t, err)
	require.Equal(t, m.as("root"), who)
	m.must(disable)
	require.False(t, m.tokens.enabled)
	who, err = m.Identify(ctx, true)
	require.NoError(t, err)
	require.Nil(t, who, "no credentials")
}

// CheckPassword accepts only the right password, of which bcrypt uses the first 72 bytes. On success it returns
// the stored hash. HasPassword accepts that hash until the user's password is set again, even to the same text.
func TestPasswords(t *testing.T) {
	m := newMember(t)
	long := strings.Repeat("x", 100)
	m.must(withRoot()...)
	m.must(userAdd("u", "p"), userAddWithout("np"), userAdd("empty", ""), userAdd("long", long))
	_, err := m.CheckPassword("u", "p")
	require.ErrorIs(t, err, ErrAuthNotEnabled)
	m.must(enable)
	for _, row := range []struct {
		user, password string
		want           error
	}{
		{"u", "p", nil}, {"u", "q", ErrAuthFailed}, {"u", "", ErrAuthFailed}, {"u", "p\x00", ErrAuthFailed},
		{"x", "p", ErrAuthFailed}, {"np", "", ErrNoPasswordUser}, {"empty", "", nil}, {"empty", "p", ErrAuthFailed},
		{"long", long, nil}, {"long", long[:72], nil}, {"long", long[:71], ErrAuthFailed},
	} {
		hash, err := m.CheckPassword(row.user, row.password)
		require.Equal(t, row.want, err, "%s %q", row.user, row.password)
		if err == nil {
			require.True(t, m.HasPassword(row.user, hash))
		}
	}
	hash, err := m.CheckPassword("u", "p")
	require.NoError(t, err)
	m.must(userAdd("another", "p"))
	require.True(t, m.HasPassword("u", hash), "a check stays valid when other accounts change")
	m.must(passwd("u", "p"))
	require.False(t, m.HasPassword("u", hash), "a check of the old password is not valid any more")
	m.must(passwd("np", "p"))
	_, err = m.CheckPassword("np", "p")
	require.ErrorIs(t, err, ErrNoPasswordUser, "3.4 stores a password and then ignores it")
}

// Every member that applies an entry must store the same hash, and a standard bcrypt implementation must be able to
// verify it. The salt is derived from the entry, so equal passwords in different entries get different hashes.
func TestABcryptHashDependsOnItsEntryAlone(t *testing.T) {
	one, other := newMember(t), newMember(t)
	for _, m := range []*member{one, other} {
		m.must(userAdd("u", "p"), userAdd("v", "p"))
	}
	require.Equal(t, one.onDisk(), other.onDisk())
	require.NotEqual(t, one.state.Load().users["u"].Password, one.state.Load().users["v"].Password)
	one.must(passwd("u", "p"))
	require.NotEqual(t, other.onDisk()["authUsers/u"], one.onDisk()["authUsers/u"],
		"a different entry must use a different salt")

	for length := 0; length <= 72; length += 8 {
		password, salt := make([]byte, length), [16]byte{}
		rand.Read(password)
		rand.Read(salt[:])
		hash := bcryptHash(string(password), MinBcryptCost, salt)
		require.NoError(t, bcrypt.CompareHashAndPassword(hash, password), "%q %q", password, salt)
		require.Error(t, bcrypt.CompareHashAndPassword(hash, append([]byte("!"), password...)))
	}

	// The hash records its cost, and NewStore refuses a cost that bcrypt does not allow.
	cost, err := bcrypt.Cost(bcryptHash("p", 5, [16]byte{}))
	require.NoError(t, err)
	require.Equal(t, 5, cost)
	for _, bad := range []int{-1, 3, 32} {
		_, err = NewStore(quiet, one, nil, bad)
		require.ErrorContains(t, err, "between 4 and 31")
	}
}

func TestNoPasswordAndNoHashIsLogged(t *testing.T) {
	var log bytes.Buffer
	m := newMember(t)
	m.lg = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	m.must(withRoot()...)
	m.must(userAdd("u", "hunter2"), passwd("u", "hunter3"), enable)
	_, err := m.CheckPassword("u", "hunter4")
	require.Error(t, err)
	m.must(&pb.InternalAuthenticateRequest{Name: "u", Password: "hunter5", SimpleToken: "hunter6"})
	require.Contains(t, log.String(), "user-name=u")
	require.NotContains(t, log.String(), "hunter")
	require.NotContains(t, log.String(), "$2a$") // the prefix of a bcrypt hash
}

// CheckPermission, which runs before a grant is proposed, must refuse an empty key and an empty range. Each pair
// is a key and a range end. An empty end means a single key, and the end "\x00" means no upper bound.
func TestEmptyPermissionsAreNotProposed(t *testing.T) {
	require.ErrorIs(t, CheckPermission(nil), ErrPermissionNotGiven)
	for _, pair := range [][2]string{{"", ""}, {"", "\x00"}, {"", "b"}, {"b", "b"}, {"b", "a"}} {
		perm := &authpb.Permission{Key: []byte(pair[0]), RangeEnd: []byte(pair[1])}
		require.ErrorIs(t, CheckPermission(perm), ErrInvalidAuthMgmt, "%q", pair)
	}
	for _, pair := range [][2]string{{"a", ""}, {"a", "b"}, {"a", "\x00"}, {"\x00", "\x00"}} {
		perm := &authpb.Permission{Key: []byte(pair[0]), RangeEnd: []byte(pair[1])}
		require.NoError(t, CheckPermission(perm), "%q", pair)
	}
}

func TestChangingARoleRecomputesTheRightsOfItsUsersOnly(t *testing.T) {
	m := newMember(t)
	m.must(withRoot()...)
	m.must(roleAdd("a"), userAddWithout("u"), grantRole("u", "a"))
	m.must(roleAdd("b"), userAddWithout("v"), grantRole("v", "b"), enable)
	unaffected := m.state.Load().rights["v"]

	m.must(grant("a", writing, "k", ""))
	require.NoError(t, m.writes("u", "k"))
	m.must(revoke("a", "k", ""))
	require.ErrorIs(t, m.writes("u", "k"), ErrPermissionDenied)
	m.must(grant("a", writing, "k", ""), roleDelete("a"))
	require.ErrorIs(t, m.writes("u", "k"), ErrPermissionDenied)

	require.Same(t, unaffected, m.state.Load().rights["v"])
}

// A permission check allocates nothing.
func TestACheckAllocatesNothing(t *testing.T) {
	m := newMember(t)
	m.must(withRoot()...)
	m.must(roleAdd("a"), grant("a", reading, "b", "d"), userAdd("u", "p"), grantRole("u", "a"))
	key, end := []byte("c"), []byte("d")
	for range 2 { // first with authentication off, and then with it on
		who := m.as("u")
		require.Zero(t, testing.AllocsPerRun(100, func() {
			if m.MayRead(who, Keys(key, end)) != nil {
				panic("denied")
			}
		}))
		m.must(enable)
	}
}

func BenchmarkMayRead(b *testing.B) {
	m := newMember(b)
	m.must(withRoot()...)
	m.must(roleAdd("a"), userAdd("u", "p"), grantRole("u", "a"), enable)
	for i := range 100 {
		m.must(grant("a", reading, string([]byte{'k', byte(i), 0}), string([]byte{'k', byte(i), 9})))
	}
	who, key, end := m.as("u"), []byte{'k', 50, 3}, []byte{'k', 50, 5}
	b.ReportAllocs()
	for b.Loop() {
		if err := m.MayRead(who, Keys(key, end)); err != nil {
			b.Fatal(err)
		}
	}
}
