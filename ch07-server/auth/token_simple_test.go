package auth

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// laggingMember is a member whose log is applied up to an index, and that can catch up.
type laggingMember struct {
	applied  uint64
	catchUp  func()
	err      error
	caughtUp int
}

func (f *laggingMember) AppliedIndex() uint64 { return f.applied }

func (f *laggingMember) ReadWithQuorum(context.Context) error {
	f.caughtUp++
	if f.err == nil && f.catchUp != nil {
		f.catchUp()
	}
	return f.err
}

func enabledTokens(ttl time.Duration) *simpleTokens {
	s := newSimpleTokens(ttl)
	s.Enable()
	return s
}

// sign creates a token for user with a fresh secret, as applying the entry at index would.
func sign(t *testing.T, p TokenProvider, user string, index uint64) string {
	t.Helper()
	token, err := p.Assign(Entry{Index: index, Secret: p.NewSecret()}, user, 7)
	require.NoError(t, err)
	return token
}

// owner returns the name of the user that token belongs to, or "" if the token is not valid.
func owner(p TokenProvider, token string) string {
	who, ok := p.Info(context.Background(), token, 7)
	if !ok {
		return ""
	}
	return who.Username
}

// A simple token consists of the secret in its log entry, a dot, and the index of that entry, as in etcd. A secret
// is 16 random letters.
func TestASimpleTokenIsASecretAndAnIndex(t *testing.T) {
	s := enabledTokens(0)
	token, err := s.Assign(Entry{Index: 102, Secret: "DFQOvjOBfMIMNlDp"}, "al", 7)
	require.NoError(t, err)
	require.Equal(t, "DFQOvjOBfMIMNlDp.102", token, "Debian's etcd creates this token from the same entry")
	seen := map[string]bool{}
	for range 1000 {
		secret := s.NewSecret()
		require.Regexp(t, "^[a-zA-Z]{16}$", secret)
		require.False(t, seen[secret], "the same secret twice: %s", secret)
		seen[secret] = true
	}
}

// A simple token stores no auth revision, so Info reports the current one that it is given, here 42.
func TestATokenHasItsUserAndTheCurrentRevision(t *testing.T) {
	s := enabledTokens(0)
	token := sign(t, s, "al", 5)
	who, ok := s.Info(context.Background(), token, 42)
	require.True(t, ok)
	require.Equal(t, &Info{Username: "al", Revision: 42}, who)
	for _, wrong := range []string{"", ".", "abc", token + "0", token[1:], "al"} {
		_, ok := s.Info(context.Background(), wrong, 42)
		require.False(t, ok, "%q is not a valid token", wrong)
	}
}

// A token is valid for one TTL after its last use (invariant 2 of simpleTokens). After that, owner returns "" for
// it. Expired tokens must not stay in memory (regression A6).
func TestATokenLivesAsLongAsItIsUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := enabledTokens(DefaultTokenTTL)
		used, idle := sign(t, s, "al", 1), sign(t, s, "bo", 2)
		for range 5 {
			time.Sleep(DefaultTokenTTL - time.Nanosecond)
			require.Equal(t, "al", owner(s, used), "invariant 2: it was used a moment ago")
		}
		require.Equal(t, "", owner(s, idle))
		time.Sleep(DefaultTokenTTL)
		require.Equal(t, "", owner(s, used), "a token must expire when it goes unused for a whole TTL")

		for i := range uint64(100) {
			sign(t, s, "cy", 10+i)
		}
		require.Len(t, s.tokens, 100)
		time.Sleep(2 * DefaultTokenTTL)
		sign(t, s, "cy", 200)
		require.Len(t, s.tokens, 1, "A6: Assign removes expired tokens")
	})
}

// InvalidateUser invalidates the tokens of one user, and Disable invalidates all tokens. A disabled provider
// must not store new tokens either (invariant 1 of simpleTokens).
func TestChangesThatInvalidateTokens(t *testing.T) {
	s := enabledTokens(0)
	al, al2, bo := sign(t, s, "al", 1), sign(t, s, "al", 2), sign(t, s, "bo", 3)
	s.InvalidateUser("al")
	require.Equal(t, []string{"", "", "bo"}, []string{owner(s, al), owner(s, al2), owner(s, bo)},
		"only the tokens of al are invalid")
	s.Disable()
	require.Equal(t, "", owner(s, bo))
	sign(t, s, "bo", 4)
	require.Empty(t, s.tokens, "invariant 1")
	s.Enable()
	require.Equal(t, "", owner(s, bo), "enabling brings no old token back")
}

// A member must accept a token even if it has not yet applied the entry that created it, which can happen when the
// user signed in at another member. It does so by catching up first. The helper owner returns the user of a token,
// or "" if the token is invalid.
func TestATokenIssuedByAnotherMember(t *testing.T) {
	s := enabledTokens(0)
	behind := &laggingMember{applied: 9}
	s.Follow(behind)
	secret := s.NewSecret()
	behind.catchUp = func() {
		if behind.applied < 10 {
			_, err := s.Assign(Entry{Index: 10, Secret: secret}, "al", 7)
			require.NoError(t, err)
			behind.applied = 10
		}
	}
	require.Equal(t, "al", owner(s, secret+".10"), "the member must catch up in order to accept the token")
	require.Equal(t, 1, behind.caughtUp)
	require.Equal(t, "al", owner(s, secret+".10"))
	require.Equal(t, "", owner(s, s.NewSecret()+".10"), "the entry has been applied, but had another secret")
	require.Equal(t, 1, behind.caughtUp, "there is no need to catch up for an applied index")

	// A token with an invented index makes the member catch up once, but not wait for that index.
	require.Equal(t, "", owner(s, s.NewSecret()+".18446744073709551615"))
	require.Equal(t, 2, behind.caughtUp)
	malformed := []string{"short.99", s.NewSecret() + ".", s.NewSecret() + ".-1", s.NewSecret() + ".1e9", s.NewSecret()}
	for _, token := range malformed {
		require.Equal(t, "", owner(s, token))
	}
	require.Equal(t, 2, behind.caughtUp, "a malformed token costs nothing")

	// A member that cannot catch up refuses the token.
	behind.err = errors.New("no leader")
	require.Equal(t, "", owner(s, s.NewSecret()+".99"))
}

// This test is mainly for the race detector. A token may be reported as invalid (owner returns ""), but never as
// belonging to another user.
func TestTokensAreSafeForConcurrentUse(t *testing.T) {
	s := enabledTokens(0)
	var all sync.WaitGroup
	for i := range 4 {
		user := fmt.Sprint("user", i)
		all.Go(func() {
			for n := range uint64(200) {
				token, _ := s.Assign(Entry{Index: n, Secret: s.NewSecret()}, user, 1)
				if name := owner(s, token); name != "" && name != user {
					t.Errorf("the token of %s belongs to %s", user, name)
				}
				if n%50 == 0 {
					s.InvalidateUser(user)
				}
			}
		})
	}
	all.Wait()
}

func TestPrintingAProviderRevealsNoToken(t *testing.T) {
	s := enabledTokens(0)
	token := sign(t, s, "al", 1)
	for _, shown := range []string{fmt.Sprint(s), fmt.Sprintf("%v", s), s.String()} {
		require.NotContains(t, shown, token)
	}
}

func BenchmarkSimpleInfo(b *testing.B) {
	s := enabledTokens(0)
	token, _ := s.Assign(Entry{Index: 1, Secret: s.NewSecret()}, "al", 7)
	ctx := context.Background()
	b.ReportAllocs()
	for b.Loop() {
		if _, ok := s.Info(ctx, token, 7); !ok {
			b.Fatal("the token was rejected")
		}
	}
}

// If every snapshot invalidated all tokens, a client that does not sign in again would be locked out of
// every member that has caught up through a snapshot.
func TestATokenOutlivesASnapshotWithTheSameAuthRevision(t *testing.T) {
	m := newMember(t)
	tokens := newSimpleTokens(0)
	var err error
	m.Store, err = NewStore(quiet, m, tokens, MinBcryptCost)
	require.NoError(t, err)
	m.must(withRoot()...)
	m.must(userAdd("al", "old"), enable)
	token := sign(t, tokens, "al", m.index)

	// Reloading the unchanged database has the same effect as a snapshot with the same auth revision.
	require.NoError(t, m.Restore())
	require.Equal(t, "al", owner(tokens, token))
}

// Disabling authentication invalidates all tokens, even if it is enabled again right away. A follower that skips
// those two entries by installing a snapshot must invalidate its tokens too, although no user, role or password
// has changed.
func TestATokenDoesNotOutliveASnapshotInWhichAuthenticationWasDisabled(t *testing.T) {
	leader, follower := newMember(t), newMember(t)
	tokens := newSimpleTokens(0)
	var err error
	follower.Store, err = NewStore(quiet, follower, tokens, MinBcryptCost)
	require.NoError(t, err)
	for _, m := range []*member{leader, follower} {
		m.must(withRoot()...)
		m.must(enable)
	}
	token := sign(t, tokens, Root, follower.index)

	leader.must(disable, enable)
	follower.be = leader.be
	require.NoError(t, follower.Restore())
	require.Empty(t, owner(tokens, token))
	require.NotEmpty(t, sign(t, tokens, Root, leader.index), "the follower must issue new tokens")
}

// A stream identifies its user with the context from KeepIdentity. Each such check must count as a use of the
// token, so that a token with a TTL of one minute is still valid after two minutes.
func TestAStreamKeepsItsTokenFromExpiring(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMember(t)
		tokens := newSimpleTokens(time.Minute)
		var err error
		m.Store, err = NewStore(quiet, m, tokens, MinBcryptCost)
		require.NoError(t, err)
		m.must(withRoot()...)
		m.must(userAdd("al", "old"), enable)
		token := sign(t, tokens, "al", m.index)

		stream := m.KeepIdentity(WithCredentials(t.Context(), Credentials{Token: token}), false)
		for range 4 {
			time.Sleep(30 * time.Second)
			_, err := m.Identify(stream, false)
			require.NoError(t, err)
		}
		require.Equal(t, "al", owner(tokens, token))
	})
}

// applyingMember applies one more entry just before it reports its applied index.
type applyingMember struct {
	laggingMember
	apply func()
}

func (m *applyingMember) AppliedIndex() uint64 {
	m.apply()
	return m.applied
}

// A token must be accepted even if its entry is applied in the middle of the check. Here the provider does not
// find the token, and asks for the member's applied index. The fake member applies the entry at that very moment,
// so the provider must look for the token again.
func TestTokenIsValidIfItsEntryIsAppliedDuringTheLookup(t *testing.T) {
	s := enabledTokens(0)
	secret := s.NewSecret()
	member := &applyingMember{}
	member.apply = func() {
		_, err := s.Assign(Entry{Index: 10, Secret: secret}, "al", 7)
		require.NoError(t, err)
		member.applied = 10
	}
	s.Follow(member)

	require.Equal(t, "al", owner(s, secret+".10"))
	require.Zero(t, member.caughtUp, "the entry has been applied, so there is no need to catch up")
}
