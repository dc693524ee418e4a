package v2auth

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/auth"
)

// The test enables authentication, changes joe's roles and password, and disables authentication again. After
// each step it checks what joe may read. The responses were recorded with curl from etcd 3.4.23, and the tests
// in final/test/e2e compare many more.
func TestUserLifecycle(t *testing.T) {
	a := newAPI(t)
	require.Equal(t, `{"message":"auth: No root user available, please create one"}`,
		a.ask("", 409, "PUT", "/enable", ""))

	// This creates root with the password "rp", and joe with the password "jp" and the role reader. The first two
	// arguments of ask are the credentials and the expected status.
	a.enabled()
	require.Equal(t, `{"enabled":true}`, a.ask("", 200, "GET", "/enable", ""))
	require.Equal(t, `{"message":"Insufficient credentials"}`, a.ask("", 401, "GET", "/users", ""))
	require.Equal(t, `{"user":"joe","roles":[{"role":"reader","permissions":{"kv":{"read":["/a/*"],"write":null}}}]}`,
		a.ask("root:rp", 200, "GET", "/users/joe", ""))
	require.True(t, a.mayRead("joe:jp", "/a/b"))
	require.False(t, a.mayRead("joe:wrong", "/a/b"))
	require.False(t, a.mayRead("", "/a/b"), "the role guest permits nothing here")

	// Joe may not write the key that he may read.
	require.False(t, a.store.MayUseKey(request("joe:jp", "PUT", "/v2/keys/a/b", ""), "/a/b", true, false))

	a.ask("joe:jp", 401, "PUT", "/users/joe", `{"user":"joe","grant":["root"]}`)
	require.Equal(t, `{"user":"joe","roles":["reader","root"]}`,
		a.ask("root:rp", 200, "PUT", "/users/joe", `{"user":"joe","grant":["root"]}`))
	require.True(t, a.mayRead("joe:jp", "/x"), "the role root has all permissions, for every user that has it")
	a.ask("joe:jp", 200, "PUT", "/users/joe", `{"user":"joe","revoke":["root"],"password":"new"}`)
	require.False(t, a.mayRead("joe:jp", "/a/b"), "the old password must stop working")
	require.True(t, a.mayRead("joe:new", "/a/b"))
	require.False(t, a.mayRead("joe:new", "/x"))

	a.ask("root:rp", 200, "DELETE", "/roles/reader", "")
	require.False(t, a.mayRead("joe:new", "/a/b"))
	a.ask("root:rp", 403, "DELETE", "/users/root", "")
	a.ask("root:rp", 200, "DELETE", "/enable", "")
	require.True(t, a.mayRead("", "/x"))
}

// The requests set a password, change it, send one in malformed JSON, and sign in with a wrong one. None of these
// passwords may appear in the saved store, the proposals (member.log) or the log messages (logged).
func TestPasswordsAreNeitherLoggedNorProposed(t *testing.T) {
	a := newAPI(t)
	a.ask("", 201, "PUT", "/users/root", `{"user":"root","password":"sEcret1"}`)
	a.ask("", 200, "PUT", "/users/root", `{"user":"root","password":"sEcret2"}`)
	a.ask("", 400, "PUT", "/users/joe", `{"user":"joe","password":"sEcret3"`)
	a.ask("", 200, "PUT", "/enable", "")
	a.ask("root:sEcret4", 401, "GET", "/users", "")
	saved, err := a.member.Save()
	require.NoError(t, err)
	require.NotContains(t, string(saved), "sEcret")
	require.NotContains(t, strings.Join(a.member.log, "\n"), "sEcret")
	require.NotContains(t, a.logged.String(), "sEcret")
	require.Contains(t, a.logged.String(), "wrong password")
}

// A client that may write just one key stores a user record in it, and then signs in with a name whose path
// leads to that key. That makes the client root on etcd 3.4.23, and must not work here.
func TestAClientKeyCannotPoseAsAUser(t *testing.T) {
	a := newAPI(t).enabled()
	forged := encode(User{User: "x", Password: auth.HashPassword("p", 4), Roles: []string{Root}})
	_, err := a.member.Set("/1/mine", false, forged, v2store.TTLOptionSet{})
	require.NoError(t, err)

	// The first two names lead to the forged record, whose password is "p". Some of the others are indirect paths
	// to the real user joe, whose password is "jp".
	names := []string{"../../1/mine", "joe/../../../1/mine", "./joe", "joe/", "", ".", "..", "../users/joe"}
	for _, name := range names {
		require.False(t, a.mayRead(name+":p", "/a/b"), "no such user: %s", name)
		require.False(t, a.mayRead(name+":jp", "/a/b"), "no such user: %s", name)
		require.False(t, a.store.MayManage(request(name+":p", "PUT", "/v2/members", "")), "no such user: %s", name)
	}
	_, err = a.store.CreateUser(t.Context(), User{User: "../../1/new", Password: "p"})
	require.Error(t, err)
}

// When a directory expires, everything in it is removed too, so setting its TTL needs permission for all of
// its contents. A TTL on a file, or on a job that is posted to a queue, needs no extra permission.
func TestADirectoryTTLNeedsPermissionForAllItsContents(t *testing.T) {
	a := newAPI(t).enabled()

	// Joe may write everything in /all. He may write /dir itself, but not the key /dir/theirs in it.
	a.ask("root:rp", 201, "PUT", "/roles/writer",
		`{"role":"writer","permissions":{"kv":{"write":["/dir","/file","/all","/all/*"]}}}`)
	a.ask("root:rp", 200, "PUT", "/users/joe", `{"user":"joe","grant":["writer"]}`)
	for _, key := range []string{"/1/dir/theirs", "/1/all/x", "/1/file"} {
		_, err := a.member.Set(key, false, "v", v2store.TTLOptionSet{})
		require.NoError(t, err)
	}
	mayWrite := func(method, key, form string) bool {
		r := request("joe:jp", method, "/v2/keys"+key+"?"+form, "")
		require.NoError(t, r.ParseForm())
		return a.store.MayUseKey(r, key, true, false)
	}
	require.False(t, mayWrite("PUT", "/dir", "prevExist=true&ttl=0"),
		"a TTL for a directory needs permission for everything in it")
	require.True(t, mayWrite("PUT", "/all", "prevExist=true&ttl=0"))
	require.True(t, mayWrite("PUT", "/file", "refresh=true&ttl=9"))
	require.True(t, mayWrite("POST", "/dir", "value=job&ttl=9"))
	require.True(t, mayWrite("PUT", "/dir", "prevExist=true&ttl="), "no TTL")
}

// The common name in a client's own certificate, which comes first in the chain, identifies the user. It is
// ignored if the request has an Authorization header, or if the store does not trust certificates.
func TestAClientCertificateNamesAUser(t *testing.T) {
	a := newAPI(t).enabled()
	certified := func(names ...string) *http.Request {
		r := request("", "GET", "/v2/keys/a/b", "")
		r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{}}}
		for _, name := range names {
			cert := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
			r.TLS.VerifiedChains[0] = append(r.TLS.VerifiedChains[0], cert)
		}
		return r
	}

	// Joe may read /a/b. The two false arguments of MayUseKey ask for a read that is not recursive.
	require.True(t, a.store.MayUseKey(certified("joe", "ca"), "/a/b", false, false))
	require.True(t, a.store.MayManage(certified("root", "ca")))
	require.False(t, a.store.MayUseKey(certified("unknown", "joe"), "/a/b", false, false),
		"the authority's name is not the client's")
	r := certified("root", "ca")
	r.SetBasicAuth("joe", "wrong")
	require.False(t, a.store.MayManage(r), "the Authorization header has priority")
	a.store.trustCertificates = false
	require.False(t, a.store.MayManage(certified("root", "ca")))
}

// When two changes to the same user race, neither may undo what the other has added (invariant 2 of Store). Joe
// starts with the role "reader", and must end up with all three roles.
func TestConcurrentChangesAreAllKept(t *testing.T) {
	a := newAPI(t).enabled()

	// Grant the role "first" just before the grant of the role "second" is applied.
	a.member.before = func(*pb.Request) {
		a.member.before = nil
		a.ask("root:rp", 200, "PUT", "/users/joe", `{"user":"joe","grant":["first"]}`)
	}
	require.Equal(t, `{"user":"joe","roles":["first","reader","second"]}`,
		a.ask("root:rp", 200, "PUT", "/users/joe", `{"user":"joe","grant":["second"]}`), "invariant 2")
}

// A client can make its own changes conflict, and so keep them pending. Each new attempt needs the root role.
func TestPermissionIsCheckedBeforeAChangeIsRetried(t *testing.T) {
	a := newAPI(t).enabled()
	a.ask("root:rp", 200, "PUT", "/users/bo", `{"user":"bo","password":"bp","roles":["root"]}`)
	a.member.before = func(*pb.Request) {
		a.member.before = nil
		a.ask("root:rp", 200, "PUT", "/users/joe", `{"user":"joe","grant":["first"]}`)
		a.ask("root:rp", 200, "DELETE", "/users/bo", "")
	}
	a.ask("bo:bp", 401, "PUT", "/users/joe", `{"user":"joe","grant":["root"]}`)
}

// The store caches successful password checks, but not failed ones. A cached password must stop working when the
// password is changed or the user is deleted, and the cache must not grow beyond maxProven entries.
func TestACorrectPasswordIsHashedOnce(t *testing.T) {
	a := newAPI(t).enabled()
	hashed := 0
	matches := a.store.passwords.matches
	a.store.passwords.matches = func(hash []byte, password string) bool {
		hashed++
		return matches(hash, password)
	}
	for range 5 {
		require.True(t, a.mayRead("joe:jp", "/a/b"))
	}
	require.Equal(t, 1, hashed)
	for range 5 {
		require.False(t, a.mayRead("joe:guess", "/a/b"), "a wrong password stays wrong")
	}
	require.Equal(t, 6, hashed, "guessing stays slow")

	a.ask("root:rp", 200, "PUT", "/users/joe", `{"user":"joe","password":"new"}`)
	require.False(t, a.mayRead("joe:jp", "/a/b"))
	a.ask("root:rp", 200, "DELETE", "/users/joe", "")
	require.False(t, a.mayRead("joe:new", "/a/b"))
	for i := range 3 * maxProven {
		a.store.passwords.remember(string(rune(i)), "p")
	}
	require.LessOrEqual(t, len(a.store.passwords.proven), maxProven)
}

// beforeHash is a context that calls change just before a password is hashed, which is when limit.RunBcrypt
// calls Err.
type beforeHash struct {
	context.Context
	change func()
}

func (c beforeHash) Err() error {
	c.change()
	return nil
}

// A client can make its request wait for a hash as long as it likes, by sending many other passwords first. The
// hash may be that of the caller's password, or that of a new one.
func TestPermissionIsCheckedAfterAPasswordIsHashed(t *testing.T) {
	for name, isCached := range map[string]bool{"the caller's password": false, "a new password": true} {
		t.Run(name, func(t *testing.T) {
			a := newAPI(t).enabled()
			a.ask("root:rp", 200, "PUT", "/users/bo", `{"user":"bo","password":"bp","roles":["root"]}`)
			r := request("bo:bp", "DELETE", "/v2/auth/enable", "")
			if isCached {
				a.ask("bo:bp", 200, "GET", "/users", "")
				r = request("bo:bp", "PUT", "/v2/auth/users/root", `{"user":"root","password":"stolen"}`)
			}

			deleteCaller := sync.OnceFunc(func() { a.ask("root:rp", 200, "DELETE", "/users/bo", "") })
			w := httptest.NewRecorder()
			a.handler.ServeHTTP(w, r.WithContext(beforeHash{t.Context(), deleteCaller}))
			require.Equal(t, http.StatusUnauthorized, w.Code)
			a.ask("root:rp", 200, "GET", "/users", "")
		})
	}
}

// The v2 tree may have been damaged by a client of another version, or by someone editing it by hand. Damaged
// records must grant no permissions, but root must still be able to sign in and delete them.
func TestADamagedTreePermitsNothing(t *testing.T) {
	a := newAPI(t).enabled()

	// Damage the flag that enables authentication, the user joe, who could read /a/b, and the role for guests.
	for path, value := range map[string]string{"/2/enabled": "{", "/2/users/joe": "[]", "/2/roles/guest": "3"} {
		_, err := a.member.Set(path, false, value, v2store.TTLOptionSet{})
		require.NoError(t, err)
	}
	require.False(t, a.mayRead("", "/a/b"))
	require.False(t, a.mayRead("joe:jp", "/a/b"))
	require.True(t, a.mayRead("root:rp", "/a/b"))

	// Listing the users fails until joe's damaged record has been deleted.
	a.ask("root:rp", 500, "GET", "/users", "")
	a.ask("root:rp", 200, "DELETE", "/users/joe", "")
	a.ask("root:rp", 200, "GET", "/users", "")
}
