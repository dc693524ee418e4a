package etcdserver

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/auth"
)

// linkDelay is the time that a message takes between two members in these tests.
const linkDelay = 10 * time.Millisecond

// recordedSecrets is a token provider that makes a new secret each time, and records those that are applied.
type recordedSecrets struct {
	nameTokens
	lock    sync.Mutex
	applied []string
}

func (r *recordedSecrets) NewSecret() string { return rand.Text() }

func (r *recordedSecrets) Assign(e auth.Entry, username string, revision uint64) (string, error) {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.applied = append(r.applied, e.Secret)
	e.Secret = r.nameTokens.NewSecret()
	return r.nameTokens.Assign(e, username, revision)
}

// withDistantAccounts runs fn on three members that have authentication on, and are linkDelay apart.
func withDistantAccounts(t *testing.T, fn func(t *testing.T, c *testCluster, members []*EtcdServer)) {
	configure := func(cfg ServerConfig) ServerConfig {
		cfg.TokenProvider, cfg.BcryptCost = &recordedSecrets{}, auth.MinBcryptCost
		return cfg
	}
	inClusterOf(t, 3, configure, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		makeAccounts(t, members[0])
		for i := range members {
			c.network.SetDelay(host(i), host((i+1)%len(members)), linkDelay)
		}
		time.Sleep(time.Second)
		fn(t, c, members)
	})
}

// A leader that stops first transfers its leadership, and meanwhile drops the proposals of its followers. A client
// that waited a whole request timeout for its token would lose its leases. The leader stops at each hop of a sign-in.
func TestASignInContinuesAtTheNextLeader(t *testing.T) {
	for stopAfter := linkDelay / 2; stopAfter < 10*linkDelay; stopAfter += linkDelay {
		t.Run(stopAfter.String(), func(t *testing.T) {
			withDistantAccounts(t, func(t *testing.T, c *testCluster, members []*EtcdServer) {
				leader, followers := leaderOf(members)
				ctx, cancel := context.WithTimeout(t.Context(), leader.Cfg.ElectionTimeout())
				defer cancel()
				results := make(chan error)
				for _, s := range followers {
					go func() {
						_, err := s.Authenticate(ctx, &pb.AuthenticateRequest{Name: "u", Password: "of u"})
						results <- err
					}()
				}

				time.Sleep(stopAfter)
				c.stop(leader.Cfg.Name)
				require.NoError(t, errors.Join(<-results, <-results))

				// If a secret were applied twice, whoever has the first token could guess the second.
				tokens := followers[0].Cfg.TokenProvider.(*recordedSecrets)
				tokens.lock.Lock()
				defer tokens.lock.Unlock()
				slices.Sort(tokens.applied)
				require.Len(t, tokens.applied, len(slices.Compact(slices.Clone(tokens.applied))))
			})
		})
	}
}

// The leadership moves back and forth faster than a distant follower can complete a sign-in.
func TestASignInGivesUpIfTheLeaderKeepsChanging(t *testing.T) {
	withDistantAccounts(t, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		next, distant := followers[0], followers[1]
		for _, s := range []*EtcdServer{leader, next} {
			c.network.SetDelay(s.Cfg.Name, distant.Cfg.Name, 20*linkDelay)
		}

		var err error
		var took time.Duration
		var signIn sync.WaitGroup
		start, timeout := time.Now(), distant.Cfg.ReqTimeout()
		signIn.Go(func() {
			_, err = distant.Authenticate(t.Context(), &pb.AuthenticateRequest{Name: "u", Password: "of u"})
			took = time.Since(start)
		})
		for time.Since(start) < 2*timeout {
			require.NoError(t, leader.duties.transferTo(t.Context(), next.ID()))
			leader, next = next, leader
			time.Sleep(10 * linkDelay)
		}
		signIn.Wait()

		require.ErrorIs(t, err, ErrLeaderChanged)
		require.InDelta(t, timeout, took, float64(time.Second))
	})
}
