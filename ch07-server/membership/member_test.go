package membership

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
)

// TestIDsMatchEtcd compares our IDs with those that etcd 3.4.23 assigned.
func TestIDsMatchEtcd(t *testing.T) {
	const local = "http://127.0.0.1:"
	clusters := []struct {
		name, token string
		peerURLs    map[string][]string
		members     map[string]string
		cluster     string
	}{
		{"one member", "tok1", map[string][]string{"m1": {local + "23871"}},
			map[string]string{"m1": "901ddb5662acd2a8"}, "257ba440f5157e3"},
		{"another port", "tok1", map[string][]string{"m1": {local + "23881"}},
			map[string]string{"m1": "b88e41dcdc8b217a"}, "2bc134fd4e3e2bd8"},
		{"three members; neither names nor the order of URLs matter", "tok 2",
			map[string][]string{
				"b": {local + "23942"}, "a": {local + "23945", local + "23941"}, "c": {local + "23943"},
			},
			map[string]string{"a": "87e6ccd3c98d8ebf", "b": "2ffd685c58203925", "c": "65992eeacbf70b87"},
			"f8a0075dffe56efa"},
	}
	for _, want := range clusters {
		t.Run(want.name, func(t *testing.T) {
			c, err := NewClusterFromURLsMap(nil, want.token, want.peerURLs)
			require.NoError(t, err)
			require.Equal(t, want.cluster, c.ID().String())
			require.Len(t, c.Members(), len(want.members))
			for name, id := range want.members {
				require.Equal(t, id, c.MemberByName(name).ID.String())
			}
		})
	}
}

// If the ID depended only on the address, a new member would get the ID of an earlier member at that
// address, which may have been removed.
func TestTheIDOfAnAddedMemberDependsOnTheTime(t *testing.T) {
	added := time.Unix(1795370111, 0) // the time at which etcd assigned this ID
	m := NewLearner("", []string{"http://127.0.0.1:23931"}, "", &added)
	require.Equal(t, "f939d3477884935c", m.ID.String())
	later := added.Add(time.Second)
	require.NotEqual(t, m.ID, NewLearner("", m.PeerURLs, "", &later).ID)
}

func TestSamePeerURLsAreRefused(t *testing.T) {
	_, err := NewClusterFromURLsMap(nil, "t", map[string][]string{"a": {"http://h:1"}, "b": {"http://h:1"}})
	require.ErrorContains(t, err, `members "a" and "b" have the same peer URLs`)
}

// The JSON form of a member always includes peerURLs. The other attributes appear only if they are set.
func TestMemberJSON(t *testing.T) {
	members := []struct {
		m    Member
		want string
	}{
		{Member{ID: 10}, `{"id":10,"peerURLs":null}`},
		{
			Member{
				ID:             ids.ID(1<<64 - 1),
				RaftAttributes: RaftAttributes{PeerURLs: []string{"http://h:1"}, IsLearner: true},
			},
			`{"id":18446744073709551615,"peerURLs":["http://h:1"],"isLearner":true}`,
		},
		{
			Member{
				ID:             1,
				RaftAttributes: RaftAttributes{PeerURLs: []string{"p"}},
				Attributes:     Attributes{Name: "n", ClientURLs: []string{"c"}},
			},
			`{"id":1,"peerURLs":["p"],"name":"n","clientURLs":["c"]}`,
		},
	}
	for _, row := range members {
		got, err := json.Marshal(row.m)
		require.NoError(t, err)
		require.Equal(t, row.want, string(got))
		var back Member
		require.NoError(t, json.Unmarshal(got, &back))
		require.Equal(t, row.m, back)
	}
	promotion := PromoteConfChange(10)
	require.Equal(t, `{"id":10,"peerURLs":null,"isPromote":true}`, string(promotion.Context))
}

// Two lists of URLs are the same if they match, in any order, once their host names have been resolved. If the
// context is already canceled, the names are compared as written.
func TestSameURLs(t *testing.T) {
	for _, c := range []struct {
		name string
		a, b []string
		same bool
	}{
		{"a name and its address", []string{"http://localhost:2380"}, []string{"http://127.0.0.1:2380"}, true},
		{"in another order", []string{"http://b.invalid:1", "http://127.0.0.1:2"},
			[]string{"http://localhost:2", "http://b.invalid:1"}, true},
		{"two spellings of an IPv6 address",
			[]string{"http://[2001:DB8:0::01]:1"}, []string{"http://[2001:db8::1]:1"}, true},
		{"another port", []string{"http://localhost:2380"}, []string{"http://127.0.0.1:2381"}, false},
		{"another scheme", []string{"https://localhost:2380"}, []string{"http://127.0.0.1:2380"}, false},
		{"a socket file is not a host", []string{"unix://localhost:2380"}, []string{"unix://127.0.0.1:2380"}, false},
		{"an extra URL",
			[]string{"http://localhost:2380"}, []string{"http://127.0.0.1:2380", "http://127.0.0.1:2381"}, false},
	} {
		same, _ := SameURLs(t.Context(), c.a, c.b)
		require.Equal(t, c.same, same, "peer URLs are compared by address: %s", c.name)
	}
	late, cancel := context.WithCancel(t.Context())
	cancel()
	same, _ := SameURLs(late, []string{"http://m1.invalid:1"}, []string{"http://m2.invalid:1"})
	require.False(t, same, "a canceled context must not wait for DNS")
	same, _ = SameURLs(late, []string{"http://m1.invalid:1"}, []string{"http://m1.invalid:1"})
	require.True(t, same)
}
