package etcdserver

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/membership"
)

// A new member, named b, finds its own ID by matching the URLs in its --initial-cluster flag with those of the
// running cluster. If they do not match one to one, it fails. The columns are the name of the case, the flag, the
// expected ID and the expected error.
func TestNewMemberFindsItselfByItsURLs(t *testing.T) {
	running := &peerCluster{id: 7, members: []*membership.Member{
		{ID: 1, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{"http://127.0.0.1:1"}}},
		{
			ID:             2,
			RaftAttributes: membership.RaftAttributes{PeerURLs: []string{"http://127.0.0.1:2", "http://127.0.0.1:22"}},
		},
	}}
	for _, tc := range []struct {
		name    string
		planned map[string][]string
		self    uint64
		err     string
	}{
		{"the same URLs", map[string][]string{
			"a": {"http://127.0.0.1:1"}, "b": {"http://127.0.0.1:22", "http://127.0.0.1:2"},
		}, 2, ""},
		{"a host name instead of an address", map[string][]string{
			"a": {"http://localhost:1"}, "b": {"http://127.0.0.1:2", "http://127.0.0.1:22"},
		}, 2, ""},
		{"the member was not added", map[string][]string{
			"a": {"http://127.0.0.1:1"},
			"b": {"http://127.0.0.1:2", "http://127.0.0.1:22"},
			"c": {"http://127.0.0.1:3"},
		}, 0, "member count is unequal"},
		{"another URL", map[string][]string{"a": {"http://127.0.0.1:1"}, "b": {"http://127.0.0.1:3"}},
			0, "no member at http://127.0.0.1:3"},
		{"one URL for two members",
			map[string][]string{"a": {"http://127.0.0.1:1"}, "b": {"http://127.0.0.1:1"}}, 0, "are both member 1"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			self, err := matchMembers(&ServerConfig{Name: "b", InitialPeerURLsMap: tc.planned}, running)
			if tc.err != "" {
				require.ErrorContains(t, err, tc.err)
				return
			}
			require.NoError(t, err)
			require.EqualValues(t, tc.self, self.ID)
		})
	}
}

// peerServer starts a fake peer that serves /members and /version, and returns its URL.
func peerServer(
	t *testing.T, cluster string, members []*membership.Member, serverVersion, clusterVersion string,
) string {
	mux := http.NewServeMux()
	mux.HandleFunc("/members", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(clusterIDField, cluster)
		_ = json.NewEncoder(w).Encode(members)
	})
	mux.HandleFunc("/version", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(versions{serverVersion, clusterVersion})
	})
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL
}

func joinConfig() *ServerConfig {
	cfg := config("")
	cfg.client = http.DefaultClient
	return &cfg
}

// Any program could be listening at a peer URL, so its response must not crash the member or flood the log.
func TestNewMemberRejectsMalformedResponsesFromPeers(t *testing.T) {
	cfg := joinConfig()
	ask := func(members []*membership.Member) error {
		url := peerServer(t, "7", members, "3.4.23", "3.4.0")
		cfg.InitialPeerURLsMap = map[string][]string{"a": {url}, cfg.Name: {"http://127.0.0.1:3"}}
		_, _, err := findCluster(cfg)
		return err
	}
	require.ErrorContains(t, ask([]*membership.Member{nil}), "lists a member that is null")
	many := make([]*membership.Member, 10_000)
	for i := range many {
		many[i] = &membership.Member{ID: ids.ID(i + 1)}
	}

	// The error lists the peer's members by calling describe. Two members are listed in full, but a long list is
	// cut off after ten, and ends in "and N more".
	err := ask(many[:2])
	require.ErrorContains(t, err, "no member at")
	require.NotContains(t, err.Error(), "more")
	require.Less(t, len(describe(many)), 1000)
	require.ErrorContains(t, errors.New(describe(many)), "and 9990 more")
}

// Peer a has not applied the entry that adds the new member c yet; here it lists no members at all. Peer b lists
// all three, so c must learn the cluster ID (7) and its own ID (3) from b.
func TestNewMemberAsksTheNextPeerIfOneDoesNotKnowIt(t *testing.T) {
	cfg := joinConfig()
	own := "http://127.0.0.1:3"
	other := peerServer(t, "7", nil, "3.4.23", "3.4.0")
	known := []*membership.Member{
		{ID: 1, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{other}}},
		{ID: 3, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{own}}},
	}
	third := &membership.Member{ID: 2}
	knows := peerServer(t, "7", append(known, third), "3.4.23", "3.4.0")
	third.PeerURLs = []string{knows}
	cfg.Name = "c"
	cfg.InitialPeerURLsMap = map[string][]string{"a": {other}, "b": {knows}, "c": {own}}
	running, self, err := findCluster(cfg)
	require.NoError(t, err)
	require.EqualValues(t, 7, running.id)
	require.EqualValues(t, 3, self.ID)
}

// This server supports cluster versions 3.0 to 3.4. The new member, whose ID is 2, asks member 1 for the cluster
// version. The map gives a part of the expected error for each response, or "" if the member may join.
func TestNewMemberRefusesAClusterThatItCannotServe(t *testing.T) {
	for version, want := range map[string]string{
		"3.4.0": "", "3.3.0": "", "3.0.0": "",
		"3.5.0":       "it is at version 3.5.0",
		"2.3.0":       "it is at version 2.3.0",
		"not_decided": "no member has returned its version",
		"many":        "reports an invalid cluster version",
	} {
		url := peerServer(t, "7", nil, "3.4.23", version)
		peer := &membership.Member{ID: 1, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{url}}}
		running := &peerCluster{members: []*membership.Member{peer}}
		err := checkCompatible(joinConfig(), running, 2)
		if want == "" {
			require.NoError(t, err, version)
			continue
		}
		require.ErrorContains(t, err, want, version)
	}
}

// A member that has run before and lost its data directory must not vote again. It knows that it has run if a
// peer lists client URLs for it. If the peer lists none or cannot be reached, the member may start.
func TestAMemberIsNotBootstrappedTwice(t *testing.T) {
	cfg := joinConfig()
	self := &membership.Member{ID: 2}
	for _, tc := range []struct {
		published []string
		refused   bool
	}{{nil, false}, {[]string{"http://127.0.0.1:9"}, true}} {
		members := []*membership.Member{{ID: 1}, {ID: 2, Attributes: membership.Attributes{ClientURLs: tc.published}}}
		url := peerServer(t, "7", members, "3.4.23", "3.4.0")
		cfg.InitialPeerURLsMap = map[string][]string{cfg.Name: {"http://127.0.0.1:2"}, "other": {url}}
		err := checkNotBootstrapped(cfg, self)
		if !tc.refused {
			require.NoError(t, err)
			continue
		}
		require.ErrorContains(t, err, "has already been bootstrapped", "a member that lost its votes must not start")
	}
	cfg.InitialPeerURLsMap["other"] = []string{"http://127.0.0.1:1"} // nothing is listening there
	require.NoError(t, checkNotBootstrapped(cfg, self))
}
