package e2e

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// One of our members and one of Debian's share a key pair. A token that either has signed is valid on
// both, until the users or roles change.
func TestSignedTokensWorkOnBothServers(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "od", "--bcrypt-cost", "4", "--auth-token", "jwt,sign-method=RS256,ttl=10m,"+keyPairFiles(t))
	c.switchAuthOn()
	own, debian := c.Member("m1"), c.Member("m2")
	for _, signer := range c.Members() {
		root, al := c.signIn(signer, "root"), c.signIn(signer, "al")
		require.Equal(t, 2, strings.Count(al, "."), "a JWT: %s", al)
		for _, at := range c.Members() {
			require.Equal(t, "OK", c.call(at, al, `KV/Put key: "a/1" value: "1"`),
				"signed by %s, at %s", signer.Name, at.Name)
			require.Equal(t, "PermissionDenied", c.call(at, al, `KV/Range key: "x/1"`),
				"signed by %s, at %s", signer.Name, at.Name)
			require.Equal(t, "Unauthenticated", c.call(at, al[:len(al)-9]+"AAAAAAAAA", `KV/Range key: "a/1"`),
				"a token with a bad signature, at %s", at.Name)
		}
		require.Equal(t, "OK", c.call(signer, root, `Auth/RoleAdd name: "of `+signer.Name+`"`))
		for _, at := range []string{"KV/Range", "KV/DeleteRange"} {
			there, here := c.call(debian, al, at+` key: "a/1"`), c.call(own, al, at+` key: "a/1"`)
			require.Equal(t, "InvalidArgument", there, "the token is older than the last change of the accounts")
			require.Equal(t, there, here)
		}

		// Root's token is also older than the change, so our member refuses it. Only ours is asked, because
		// Debian's etcd lets root change accounts with an old token until the token expires.
		require.Equal(t, "InvalidArgument", c.call(own, root, `Auth/UserChangePassword name: "root" password: "taken over"`))
		require.Equal(t, "OK", c.call(signer, c.signIn(signer, "al"), `KV/Range key: "a/1"`))
	}
	c.signInAsRoot(c.Members()...)
	c.requireSameDataAndAccounts()
}

// keyPairFiles writes an RSA key pair and returns its files in the form of --auth-token.
func keyPairFiles(t *testing.T) string {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	require.NoError(t, err)
	dir := t.TempDir()
	for name, block := range map[string]*pem.Block{
		"priv.pem": {Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)},
		"pub.pem":  {Type: "PUBLIC KEY", Bytes: public},
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(block), 0o600))
	}
	return "priv-key=" + filepath.Join(dir, "priv.pem") + ",pub-key=" + filepath.Join(dir, "pub.pem")
}

// The server's log must not contain any password or token, and signing in must not write a password to the
// write-ahead log (regression A6 in final/test/REGRESSIONS.md). The calls go through the JSON gateway, with the token in
// the Authorization header.
func TestSecretsAreNotLogged(t *testing.T) {
	s := start(t, ours(t), Options{Flags: []string{"--bcrypt-cost", "4", "--log-level", "debug"}})
	token := ""
	post := func(path, body string) (int, string) {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost,
			"http://"+s.ClientAddr+"/v3/"+path, strings.NewReader(body))
		require.NoError(t, err)
		if token != "" {
			request.Header.Set("Authorization", token)
		}
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		answer, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return response.StatusCode, string(answer)
	}
	ok := func(path, body string) string {
		t.Helper()
		code, answer := post(path, body)
		require.Equal(t, http.StatusOK, code, "%s: %s", path, answer)
		return answer
	}
	signIn := func(password string) string {
		t.Helper()
		_, rest, found := strings.Cut(ok("auth/authenticate", `{"name":"root","password":"`+password+`"}`), `"token":"`)
		require.True(t, found)
		text, _, _ := strings.Cut(rest, `"`)
		return text
	}
	ok("auth/user/add", `{"name":"root","password":"first-4711"}`)
	ok("auth/user/grant", `{"user":"root","role":"root"}`)
	ok("auth/enable", `{}`)
	code, _ := post("auth/authenticate", `{"name":"root","password":"wrong-4712"}`)
	require.Equal(t, http.StatusBadRequest, code)
	token = "made-up.4713"
	code, _ = post("kv/range", `{"key":"YQ=="}`)
	require.Equal(t, http.StatusUnauthorized, code)
	token = signIn("first-4711")
	first := token
	ok("kv/put", `{"key":"YQ==","value":"YQ=="}`)
	ok("auth/user/changepw", `{"name":"root","password":"second-4714"}`)
	code, _ = post("kv/range", `{"key":"YQ=="}`)
	require.Equal(t, http.StatusUnauthorized, code, "the password has changed")
	token = ""
	token = signIn("second-4714")
	ok("kv/range", `{"key":"YQ=="}`)

	log, err := os.ReadFile(s.LogFile)
	require.NoError(t, err)
	require.Contains(t, string(log), "user-name=root", "the log must mention these calls, or the checks below prove nothing")
	for _, secret := range []string{"first-4711", "wrong-4712", "made-up.4713", "second-4714", first, token} {
		require.NotContains(t, string(log), secret)
	}
	segments, err := filepath.Glob(filepath.Join(s.Dir, "member", "wal", "*.wal"))
	require.NoError(t, err)
	require.NotEmpty(t, segments)
	for _, segment := range segments {
		wal, err := os.ReadFile(segment)
		require.NoError(t, err)
		require.NotContains(t, string(wal), "wrong-4712")
		require.Equal(t, 1, strings.Count(string(wal), "first-4711"), "only the request that set the password contains it")
	}
}
