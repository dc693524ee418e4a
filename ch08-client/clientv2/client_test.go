package clientv2

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// cluster is a fake cluster that responds to requests about its members, without a network.
type cluster struct {
	members string // the response to a request for the member list, as JSON
	leader  string
	asked   []string // the endpoint and path of each request
}

func (c *cluster) client(t *testing.T, mode EndpointSelectionMode, endpoints ...string) (*httpClusterClient, error) {
	t.Helper()
	client := &httpClusterClient{selectionMode: mode, rand: func(int, func(i, j int)) {}}
	client.clientFactory = func(endpoint url.URL) httpClient { return endpointOf{c, endpoint} }
	return client, client.SetEndpoints(endpoints)
}

type endpointOf struct {
	*cluster
	endpoint url.URL
}

func (e endpointOf) Do(_ context.Context, act httpAction) (*http.Response, []byte, error) {
	req := act.HTTPRequest(e.endpoint)
	e.asked = append(e.asked, req.URL.Host+req.URL.Path)
	answer := e.members
	if req.URL.Path == "/v2/members/leader" {
		answer = e.leader
	}
	if answer == "" {
		body := []byte(`{"message":"During election"}`)
		return &http.Response{StatusCode: http.StatusServiceUnavailable, Request: req}, body, nil
	}
	return &http.Response{StatusCode: http.StatusOK, Request: req}, []byte(answer), nil
}

// Sync replaces the endpoints with the client URLs of the members, unless there are none. The pinned endpoint is
// the one that the client tries first.
func TestSyncUsesTheMembersClientURLs(t *testing.T) {
	c := &cluster{members: `{"members":[{"id":"1","clientURLs":["http://b:1","http://b:2"]},{"id":"2","clientURLs":[]},{"id":"3","clientURLs":["http://a:1"]}]}`}
	client, err := c.client(t, EndpointSelectionRandom, "seed:1")
	require.NoError(t, err)
	require.NoError(t, client.Sync(t.Context()))
	require.Equal(t, []string{"http://a:1", "http://b:1", "http://b:2"}, client.Endpoints())
	client.answered(client.endpoints[1])
	require.NoError(t, client.Sync(t.Context()))
	require.Equal(t, 1, client.pinned, "the members have not changed, so the pinned endpoint stays")

	c.members = `{"members":[]}`
	require.ErrorIs(t, client.Sync(t.Context()), ErrNoEndpoints)
	require.Len(t, client.Endpoints(), 3, "the old endpoints stay in use")
}

func TestAutoSyncRunsUntilItFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{members: `{"members":[{"id":"1","clientURLs":["http://a:1"]}]}`}
		client, err := c.client(t, EndpointSelectionRandom, "a:1")
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), 35*time.Second)
		defer cancel()
		require.Equal(t, context.DeadlineExceeded, client.AutoSync(ctx, 10*time.Second))
		require.Len(t, c.asked, 4, "AutoSync syncs immediately, and after 10, 20 and 30 s")
		// From now on, the cluster responds with status 503.
		c.members = ""
		require.ErrorIs(t, client.AutoSync(t.Context(), time.Second), ErrClusterUnavailable)

		// The interval must be positive.
		require.ErrorContains(t, client.AutoSync(t.Context(), 0), "interval")
	})
}

// With EndpointSelectionPrioritizeLeader, the client tries the leader first. Creating such a client fails if the
// leader is not among its endpoints, or if there is no leader. An unknown selection mode is an error too.
func TestTheLeaderReceivesTheFirstRequest(t *testing.T) {
	c := &cluster{leader: `{"id":"2","name":"m2","clientURLs":["http://b:1"]}`,
		members: `{"members":[{"clientURLs":["http://a:1"]},{"clientURLs":["http://b:1"]},{"clientURLs":["http://c:1"]}]}`}
	client, err := c.client(t, EndpointSelectionPrioritizeLeader, "a:1", "b:1", "c:1")
	require.NoError(t, err)
	require.Equal(t, 1, client.pinned) // This is the index of the endpoint that is tried first.
	c.leader = `{"id":"3","name":"m3","clientURLs":["http://c:1"]}`
	require.NoError(t, client.Sync(t.Context()))
	require.Equal(t, 2, client.pinned, "Sync follows a new leader")

	c.leader = `{"id":"9","name":"m9","clientURLs":["http://elsewhere:1"]}`
	_, err = c.client(t, EndpointSelectionPrioritizeLeader, "a:1")
	require.ErrorIs(t, err, ErrNoLeaderEndpoint)
	c.leader = ""
	_, err = c.client(t, EndpointSelectionPrioritizeLeader, "a:1")
	require.ErrorIs(t, err, ErrNoLeaderEndpoint)
	require.ErrorContains(t, err, "During election")
	_, err = c.client(t, 7, "a:1")
	require.ErrorContains(t, err, "SelectionMode 7")
}

// Discover turns the DNS SRV records of a domain into https and http endpoints. Records exist only for the
// service name "prod", so a lookup without that name fails.
func TestDiscovery(t *testing.T) {
	records := map[string][]*net.SRV{
		"_etcd-client-ssl-prod._tcp.example.org": {{Target: "one.example.org.", Port: 2379}},
		"_etcd-client-prod._tcp.example.org":     {{Target: "::1", Port: 1}},
	}
	d := srvDiscover{func(service, proto, name string) (string, []*net.SRV, error) {
		if r := records[fmt.Sprintf("_%s._%s.%s", service, proto, name)]; r != nil {
			return "", r, nil
		}
		return "", nil, errors.New("no such host")
	}}
	endpoints, err := d.Discover("example.org", "prod")
	require.NoError(t, err)
	require.Equal(t, []string{"https://one.example.org:2379", "http://[::1]:1"}, endpoints)
	_, err = d.Discover("example.org", "")
	require.ErrorContains(t, err, "no SRV records for example.org")
}

// A TTL is sent in whole seconds, rounded up. A TTL of 0 is not sent at all, and a negative TTL is an error.
func TestTTLIsRoundedUpToSeconds(t *testing.T) {
	for ttl, want := range map[time.Duration]string{
		0: "", time.Millisecond: "1", time.Second: "1", 1500 * time.Millisecond: "2", 1<<63 - 1: "9223372037",
	} {
		form := url.Values{}
		setTTL(form, ttl)
		require.Equal(t, want, form.Get("ttl"), "%v", ttl)
	}
	keys := &httpKeysAPI{client: &scriptedClient{}}
	_, err := keys.Set(t.Context(), "k", "v", &SetOptions{TTL: -time.Second})
	require.ErrorContains(t, err, "must not be negative (got -1s)", "a negative TTL does not create a key without expiry")
	_, err = keys.CreateInOrder(t.Context(), "k", "v", &CreateInOrderOptions{TTL: -1})
	require.ErrorContains(t, err, "TTL")
}

// For debugging, a request can be shown as a curl command or as a URL. A password in its body is hidden.
func TestRequestsAsCurlCommands(t *testing.T) {
	set := &setAction{prefix: "/v2/keys", key: "a", value: "1"}
	host := url.URL{Scheme: "http", Host: "h:1"}
	require.Equal(t, `curl -X PUT http://h:1/v2/keys/a -d "value=1"`, curlCommand(set.HTTPRequest(host)))

	socket := requestURL(url.URL{Scheme: "unix", Path: "/run/e.sock"})
	remove := &deleteAction{prefix: "/v2/keys", key: "a"}
	require.Equal(t, `curl --unix-socket /run/e.sock -X DELETE http://localhost/v2/keys/a`,
		curlCommand(remove.HTTPRequest(socket)))

	user := &jsonAction{http.MethodPut, "/v2/auth/users/joe", map[string]string{"user": "joe", "password": `se"cret`}}
	require.Equal(t, `curl -X PUT http://h:1/v2/auth/users/joe -d "{\"password\":\"…\",\"user\":\"joe\"}"`,
		curlCommand(user.HTTPRequest(host)))
	require.Equal(t, "unix:///run/e.sock/v2/keys/a", displayURL(remove.HTTPRequest(socket).URL))
}
