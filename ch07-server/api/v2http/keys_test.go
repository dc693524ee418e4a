package v2http

import (
	"errors"
	"math"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// The requests are sent to one member in order, and the responses are those of etcd 3.4.23. The first write gets
// index 3, because the member has already used two writes to store its peer URLs and its attributes.
func TestKeysConversation(t *testing.T) {
	m := newTestMember(t)
	for _, c := range []struct {
		name               string
		method, path, form string
		status             int
		body               string
	}{
		{"a new file", "PUT", "/a", "value=x", 201,
			`{"action":"set","node":{"key":"/a","value":"x","modifiedIndex":3,"createdIndex":3}}`},
		{"get the file", "GET", "/a", "", 200,
			`{"action":"get","node":{"key":"/a","value":"x","modifiedIndex":3,"createdIndex":3}}`},
		{"HEAD is GET", "HEAD", "/a", "", 200,
			`{"action":"get","node":{"key":"/a","value":"x","modifiedIndex":3,"createdIndex":3}}`},
		{"a quorum read", "GET", "/a", "quorum=true", 200,
			`{"action":"get","node":{"key":"/a","value":"x","modifiedIndex":3,"createdIndex":3}}`},
		{"another value", "PUT", "/a", "", 200,
			`{"action":"set","node":{"key":"/a","value":"","modifiedIndex":4,"createdIndex":4},"prevNode":{"key":"/a","value":"x","modifiedIndex":3,"createdIndex":3}}`},
		{"update", "PUT", "/a", "prevExist=true&value=y", 200,
			`{"action":"update","node":{"key":"/a","value":"y","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/a","value":"","modifiedIndex":4,"createdIndex":4}}`},
		{"compare and swap", "PUT", "/a", "prevValue=y&value=z&noValueOnSuccess=true", 200,
			`{"action":"compareAndSwap"}`},
		{"create what exists", "PUT", "/a", "prevExist=false", 412,
			`{"errorCode":105,"message":"Key already exists","cause":"/a","index":6}`},
		{"a wrong value", "PUT", "/a", "prevValue=y&prevIndex=1", 412,
			`{"errorCode":101,"message":"Compare failed","cause":"[y != z] [1 != 6]","index":6}`},
		{"an in-order key", "POST", "/q", "value=j", 201,
			`{"action":"create","node":{"key":"/q/00000000000000000007","value":"j","modifiedIndex":7,"createdIndex":7}}`},
		{"the whole tree", "GET", "", "recursive=true&sorted=true", 200,
			`{"action":"get","node":{"dir":true,"nodes":[{"key":"/a","value":"z","modifiedIndex":6,"createdIndex":4},{"key":"/q","dir":true,"nodes":[{"key":"/q/00000000000000000007","value":"j","modifiedIndex":7,"createdIndex":7}],"modifiedIndex":7,"createdIndex":7}]}}`},
		{"a directory is not a file", "DELETE", "/q", "", 403,
			`{"errorCode":102,"message":"Not a file","cause":"/q","index":7}`},
		{"a directory that is not empty", "DELETE", "/q", "dir=true", 403,
			`{"errorCode":108,"message":"Directory not empty","cause":"/q","index":7}`},
		{"a subtree", "DELETE", "/q", "recursive=true", 200,
			`{"action":"delete","node":{"key":"/q","dir":true,"modifiedIndex":8,"createdIndex":7},"prevNode":{"key":"/q","dir":true,"modifiedIndex":7,"createdIndex":7}}`},
		{"a deleted key", "GET", "/q", "", 404, `{"errorCode":100,"message":"Key not found","cause":"/q","index":8}`},
		{"below a file", "PUT", "/a/b", "", 400,
			`{"errorCode":104,"message":"Not a directory","cause":"/a","index":8}`},
		{"the root cannot be deleted", "DELETE", "/", "recursive=true", 400,
			`{"errorCode":107,"message":"Root is read only","cause":"/","index":8}`},
		{"a path that ends in a slash", "GET", "/a/", "", 200,
			`{"action":"get","node":{"key":"/a","value":"z","modifiedIndex":6,"createdIndex":4}}`},
	} {
		got := m.ask(c.method, "/v2/keys"+c.path, c.form)
		require.Equal(t, c.body+"\n", got.body, c.name)
		require.Equal(t, c.status, got.status, c.name)
		require.Equal(t, "application/json", got.header.Get("Content-Type"), c.name)
		require.Equal(t, "c1", got.header.Get("X-Etcd-Cluster-Id"), c.name)
		require.NotEmpty(t, got.header.Get("X-Etcd-Index"), c.name)
		require.Equal(t, c.status < 300, got.header.Get("X-Raft-Index") != "",
			"%s: only a successful response has a Raft index", c.name)
	}
}

// Each request must be refused without being proposed. The last column is the beginning of the response body,
// from the error code on. If several parameters are invalid, the error describes the one that is checked first.
func TestBadParameters(t *testing.T) {
	m := newTestMember(t)
	for _, c := range []struct{ method, form, want string }{
		{"PUT", "%zz", `210,"message":"Invalid POST form","cause":` + strconv.Quote(url.EscapeError("%zz").Error())},
		{"PUT", "prevIndex=x",
			`203,"message":"The given index in POST form is not a number","cause":"invalid value for \"prevIndex\""`},
		{"PUT", "prevIndex=-1", `203,`},
		{"GET", "waitIndex=",
			`203,"message":"The given index in POST form is not a number","cause":"invalid value for \"waitIndex\""`},
		{"GET", "waitIndex=18446744073709551616", `203,`},
		{"GET", "recursive=yes", `209,"message":"Invalid field","cause":"invalid value for \"recursive\""`},
		{"GET", "sorted=", `209,"message":"Invalid field","cause":"invalid value for \"sorted\""`},
		{"GET", "wait=2", `209,`}, {"GET", "dir=x", `209,`}, {"GET", "quorum=x", `209,`}, {"GET", "stream=x", `209,`},
		{"PUT", "wait=true", `209,"message":"Invalid field","cause":"\"wait\" can only be used with GET requests"`},
		{"HEAD", "wait=true", `209,`},
		{"PUT", "prevValue=",
			`201,"message":"PrevValue is Required in POST form","cause":"\"prevValue\" cannot be empty"`},
		{"PUT", "noValueOnSuccess=x", `209,"message":"Invalid field","cause":"invalid value for \"noValueOnSuccess\""`},
		{"PUT", "ttl=-1",
			`202,"message":"The given TTL in POST form is not a number","cause":"invalid value for \"ttl\""`},
		{"PUT", "ttl=18446744073709551616", `202,`}, {"PUT", "ttl=1.5", `202,`},
		{"PUT", "prevExist=", `209,"message":"Invalid field","cause":"invalid value for prevExist"`},
		{"PUT", "refresh=x", `209,"message":"Invalid field","cause":"invalid value for refresh"`},
		{"PUT", "refresh=true&value=x",
			`211,"message":"Value provided on refresh","cause":"A value was provided on a refresh"`},
		{"PUT", "refresh=true&ttl=", `212,"message":"A TTL must be provided on refresh","cause":"No TTL value set"`},
		{"PUT", "refresh=x&ttl=x&wait=x&prevIndex=x", `203,`},
		{"PUT", "refresh=x&ttl=x&wait=x", `209,"message":"Invalid field","cause":"invalid value for \"wait\""`},
		{"PUT", "refresh=x&ttl=x", `202,`},
	} {
		got := m.ask(c.method, "/v2/keys/a", c.form)
		require.Equal(t, 400, got.status, c.form)
		require.True(t, strings.HasPrefix(got.body, `{"errorCode":`+c.want), "%s %s: %s", c.method, c.form, got.body)
		require.True(t, strings.HasSuffix(got.body, `,"index":0}`+"\n"), got.body)
		require.Equal(t, "0", got.header.Get("X-Etcd-Index"))
	}
	require.Zero(t, m.index, "nothing was proposed")
}

// An expiration time is an int64 of nanoseconds, so it cannot be later than the year 2262. A key whose TTL in
// seconds reaches beyond that gets the expiration time 0, which means that the key never expires.
func TestTimeToLiveAtItsBounds(t *testing.T) {
	m := newTestMember(t)
	for _, c := range []struct {
		ttl     string
		forever bool
	}{
		{"", true}, {"0", false}, {"1", false}, {"7000000000", false},
		{"9223372036", true}, {"18446744074", true}, {"18446744073709551615", true},
	} {
		before := time.Now().UnixNano()
		require.Less(t, m.ask("PUT", "/v2/keys/a", "ttl="+c.ttl).status, 300)
		require.Equal(t, c.forever, m.last.Expiration == 0,
			"TTL %q: a key is permanent only if it has no TTL or its expiration time would overflow", c.ttl)
		if !c.forever {
			require.GreaterOrEqual(t, m.last.Expiration, before, "TTL %q", c.ttl)
		}
	}

	// Three seconds before the latest possible time, a TTL of 3 still fits, but a TTL of 4 does not.
	now := time.Unix(0, math.MaxInt64-int64(3*time.Second))
	require.EqualValues(t, int64(math.MaxInt64), expiration(now, 3))
	require.Zero(t, expiration(now, 4))
}

// The request in the log must be the one that etcd 3.4 would propose, because etcd 3.4 members may apply it. The
// field m.last holds the latest proposal. Clients' keys are stored under /1, and the method QGET is a quorum read.
func TestProposedRequestsMatchEtcd34(t *testing.T) {
	m := newTestMember(t)
	yes, no := true, false
	m.ask("PUT", "/v2/keys/a/../b//c%2Fd", "") // This path is redirected, so nothing is proposed.
	require.Equal(t, pb.Request{}, m.last)
	m.ask("PUT", "/v2/keys/a%2Fb", "value=v&prevExist=false&dir=false&sorted=1")
	require.Equal(t, pb.Request{Method: "PUT", Path: "/1/a/b", Val: "v", PrevExist: &no, Sorted: true}, m.last)
	m.ask("PUT", "/v2/keys/a/b", "ttl=100&refresh=t")
	require.Equal(t, &yes, m.last.Refresh)
	m.ask("DELETE", "/v2/keys/a", "recursive=T&prevIndex=0")
	require.Equal(t, pb.Request{Method: "DELETE", Path: "/1/a", Recursive: true}, m.last)
	m.ask("GET", "/v2/keys", "quorum=true&wait=true&recursive=1")
	require.Equal(t, pb.Request{Method: "QGET", Path: "/1", Wait: true, Quorum: true, Recursive: true}, m.last)
}

func TestAFailedProposalReturnsStatus500(t *testing.T) {
	m := newTestMember(t)
	m.proposalErr = errors.New("etcdserver: request timed out")
	got := m.ask("PUT", "/v2/keys/a", "")
	require.Equal(t, 500, got.status)
	require.Equal(t, `{"errorCode":300,"message":"Raft Internal Error","cause":"etcdserver: request timed out","index":0}`+"\n", got.body)
}

// A client must not write a key whose path contains /0/members/ID/attributes anywhere, because every member would
// take its value as the attributes of the member with that ID. If there is no such member, etcd 3.4 panics. Here
// a1 is a member, and b2 is not.
func TestKeysOfMembersAreReserved(t *testing.T) {
	m := newTestMember(t)
	for _, id := range []string{"a1", "b2"} {
		got := m.ask("PUT", "/v2/keys/x/0/members/"+id+"/attributesX", `value={"name":"m2"}`)
		require.Equal(t, 400, got.status)
		require.Equal(t, `{"errorCode":106,"message":"The prefix of given key is a keyword in etcd","cause":"/x/0/members/`+id+`/attributesX","index":0}`+"\n", got.body)
	}
	require.Zero(t, m.index, "nothing was proposed")
}

// An unsupported method gets status 405 and an unknown path gets 404. A path with a double slash is redirected.
func TestOtherMethodsAndPaths(t *testing.T) {
	m := newTestMember(t)
	got := m.ask("PATCH", "/v2/keys/a", "")
	require.Equal(t, 405, got.status)
	require.Equal(t, "HEAD,GET,PUT,POST,DELETE", got.header.Get("Allow"))
	require.Equal(t, "Method Not Allowed\n", got.body)
	for _, path := range []string{"/v2", "/v2/", "/v2/keysx", "/v2/stats", "/v2/auth/users", "/v2/machines/"} {
		got := m.ask("GET", path, "")
		require.Equal(t, 404, got.status, path)
		require.Equal(t, "404 page not found\n", got.body, path)
	}
	got = m.ask("PUT", "/v2/keys/a//b", "")
	require.Equal(t, 301, got.status)
	require.Equal(t, "/v2/keys/a/b", got.header.Get("Location"))
}
