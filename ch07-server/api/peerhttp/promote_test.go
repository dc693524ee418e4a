package peerhttp

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/membership"
)

// decided is a fake leader that responds to every promotion in the same way.
type decided struct {
	Member
	members []*membership.Member
	err     error
	asked   ids.ID
}

func (d *decided) PromoteHere(_ context.Context, id ids.ID) ([]*membership.Member, error) {
	d.asked = id
	return d.members, d.err
}

// AskPromotion asks the leader to promote member 7, and returns the new member list. If the leader refuses with a
// membership error, the caller gets that same error. Any other failure is reported as status 500. In each case,
// err is the fake leader's result.
func TestPromotionsAreRequestedFromTheLeader(t *testing.T) {
	voter := &membership.Member{ID: 7, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{"http://m7:2380"}}}
	for _, c := range []struct {
		name    string
		err     error
		isKnown bool
	}{
		{"done", nil, true},
		{"a voter", membership.ErrMemberNotLearner, true},
		{"far behind", membership.ErrLearnerNotReady, true},
		{"unknown", membership.ErrIDNotFound, true},
		{"no leader", errors.New("etcdserver: not leader"), false},
	} {
		leader := &decided{members: []*membership.Member{voter}, err: c.err}
		server := httptest.NewServer(NewPeerHandler(nil, fixed{id: 1}, leader, nil))
		members, err := AskPromotion(t.Context(), server.Client(), server.URL, 7)
		server.Close()
		require.EqualValues(t, 7, leader.asked, c.name)
		switch {
		case c.err == nil:
			require.NoError(t, err)
			require.Equal(t, leader.members, members)
		case c.isKnown:
			require.Equal(t, c.err, err, c.name)
		default:
			require.ErrorContains(t, err, "500 Internal Server Error", c.name)
		}
	}
}

// A promotion request gets status 405 if it is not a POST, and 404 if the member ID is malformed or missing.
func TestMalformedPromotionRequests(t *testing.T) {
	h := NewPeerHandler(nil, fixed{id: 1}, &decided{}, nil)
	for _, c := range []struct {
		method, path string
		status       int
		text         string
	}{
		{"GET", "/members/promote/7", http.StatusMethodNotAllowed, "Method Not Allowed\n"},
		{"POST", "/members/promote/x7", http.StatusNotFound, "member x7 not found in cluster\n"},
		{"POST", "/members/promote/", http.StatusNotFound, "member  not found in cluster\n"},
	} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(c.method, c.path, nil))
		require.Equal(t, c.status, w.Code, c.path)
		require.Equal(t, c.text, w.Body.String(), c.path)
	}
}
