package e2e

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"mvdan.cc/sh/v3/shell"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
)

// secureMember is a member whose URLs all begin with https.
type secureMember struct{ name, make, client, peer string }

// identity is the certificate of one side of a connection, and the CA that it trusts.
type identity struct{ ca, cert, key string }

func newIdentity(t *testing.T, ca *testcert.CA, cn string) identity {
	cert, key := ca.Issue(t, testcert.Name{CN: cn})
	return identity{ca.File, cert, key}
}

// startTLSCluster starts members of both kinds that use TLS for peers and clients, and require
// certificates from both.
func startTLSCluster(t *testing.T, peers, clients identity, makes ...string) []secureMember {
	t.Helper()
	var members []secureMember
	var cluster []string
	for i, binary := range makes {
		m := secureMember{
			name:   "m" + string(rune('1'+i)),
			make:   binary,
			client: "https://" + FreeAddr(),
			peer:   "https://" + FreeAddr(),
		}
		members = append(members, m)
		cluster = append(cluster, m.name+"="+m.peer)
	}
	for _, m := range members {
		s, err := NewServer(m.make, t.TempDir(), Options{})
		require.NoError(t, err)
		s.Args = []string{
			"--name", m.name, "--data-dir", s.Dir,
			"--listen-client-urls", m.client, "--advertise-client-urls", m.client,
			"--listen-peer-urls", m.peer, "--initial-advertise-peer-urls", m.peer,
			"--initial-cluster", strings.Join(cluster, ","), "--enable-v2",
			"--client-cert-auth", "--trusted-ca-file", clients.ca,
			"--cert-file", clients.cert, "--key-file", clients.key,
			"--peer-client-cert-auth", "--peer-trusted-ca-file", peers.ca,
			"--peer-cert-file", peers.cert, "--peer-key-file", peers.key,
			"--peer-cert-allowed-cn", "member",
		}
		s.closeAfter(t)
		require.NoError(t, s.Launch())
	}
	return members
}

// TestClusterOverTLS runs a mixed cluster with TLS. A key that is put through one member can be
// read through all; a client without a certificate, or with one of another CA, is refused.
func TestClusterOverTLS(t *testing.T) {
	own, debian := ours(t), reference(t)
	peerCA, clientCA := testcert.NewCA(t, "peers"), testcert.NewCA(t, "clients")
	clients := newIdentity(t, clientCA, "operator")
	peers := newIdentity(t, peerCA, "member")
	members := startTLSCluster(t, peers, clients, own, debian, own)
	ask := func(m secureMember, id identity, line string) (string, error) {
		ctx, cancel := context.WithTimeout(context.Background(), readyTimeout)
		defer cancel()
		words := append([]string{"--endpoints", m.client, "--cacert", id.ca}, strings.Fields(line)...)
		if id.cert != "" {
			words = append(words, "--cert", id.cert, "--key", id.key)
		}
		cmd := testenv.Command(ctx, "etcdctl", words...)
		cmd.Env = append(cmd.Env, "ETCDCTL_API=3")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	for _, m := range members {
		require.Eventually(t, func() bool {
			_, err := ask(m, clients, "endpoint health")
			return err == nil
		}, clusterTimeout, 5*pollInterval, "%s, %s, is not healthy", m.name, m.make)
	}
	for _, to := range members {
		out, err := ask(to, clients, "put from-"+to.name+" secret")
		require.NoError(t, err, out)
		for _, from := range members {
			out, err := ask(from, clients, "get --print-value-only from-"+to.name)
			require.NoError(t, err, out)
			require.Equal(t, "secret\n", out, "put through %s, read through %s", to.name, from.name)
		}
	}
	curl := exec.Command("curl", "-sS", "--cacert", clients.ca, "--cert", clients.cert, "--key", clients.key,
		members[0].client+"/health")
	out, err := curl.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), `"health":"true"`)

	for name, id := range map[string]identity{
		"no certificate":       {ca: clients.ca},
		"signed by another CA": identityOfOtherCA(t, clients.ca),
		"a peer's certificate": {clients.ca, peers.cert, peers.key},
	} {
		out, err := ask(members[0], id, "--command-timeout 2s --dial-timeout 1s get from-m1")
		require.Error(t, err, "%s: %s", name, out)
		require.NotContains(t, out, "secret", name)
	}
}

// identityOfOtherCA returns an identity that is signed by a CA that the servers do not know.
func identityOfOtherCA(t *testing.T, trustedCA string) identity {
	id := newIdentity(t, testcert.NewCA(t, "another"), "operator")
	id.ca = trustedCA
	return id
}

// On both servers, a v2 client that sends no password is treated as the user that its certificate names. If
// that user does not exist, the client is a guest. The keys do not exist, so the status 404 means that a read
// was allowed, and 401 that it was refused.
func TestV2UsersAuthenticateWithCertificates(t *testing.T) {
	t.Parallel()
	own, debian := ours(t), reference(t)
	peerCA, clientCA := testcert.NewCA(t, "peers"), testcert.NewCA(t, "clients")
	members := startTLSCluster(t, newIdentity(t, peerCA, "member"), newIdentity(t, clientCA, "server"), own, debian)
	shown := map[string]identity{}
	for _, name := range []string{"root", "joe", "unknown"} {
		shown[name] = newIdentity(t, clientCA, name)
	}
	// This helper repeats a request with the named user's certificate until the member responds with the
	// given status. It has to retry because the member may be behind.
	answered := func(m secureMember, status, name, line string) {
		t.Helper()
		id := shown[name]
		words, err := shell.Fields(line, nil)
		require.NoError(t, err)
		flags := []string{
			"-s", "-o", "/dev/null", "-w", "%{http_code}", "--cacert", id.ca, "--cert", id.cert, "--key", id.key,
		}
		words = append(flags, words...)
		words[len(words)-1] = m.client + "/v2" + words[len(words)-1]
		last := status
		require.Eventually(t, func() bool {
			out, _ := exec.Command("curl", words...).Output() // without an answer the status is 000
			if string(out) != last {
				last = string(out)
				t.Logf("%s by %s to %s, %s: %s", line, name, m.name, m.make, out)
			}
			return last == status
		}, clusterTimeout, 5*pollInterval,
			"%s by %s to %s, %s is never answered with %s", line, name, m.name, m.make, status)
	}
	for _, m := range members {
		answered(m, "200", "root", "/members/leader")
	}
	first := members[0]
	answered(first, "201", "root", `-X PUT -d '{"user":"root","password":"rp"}' /auth/users/root`)

	// Creating a user returns 200 instead of 201 if the request includes roles.
	answered(first, "200", "root", `-X PUT -d '{"user":"joe","password":"jp","roles":["r"]}' /auth/users/joe`)
	answered(first, "201", "root", `-X PUT -d '{"role":"r","permissions":{"kv":{"read":["/joe"]}}}' /auth/roles/r`)
	answered(first, "201", "root", `-X PUT -d '{"role":"guest","permissions":{"kv":{"read":["/guest"]}}}' /auth/roles/guest`)
	answered(first, "200", "root", `-X PUT /auth/enable`)
	for _, m := range members {
		answered(m, "401", "unknown", "/keys/joe") // wait until the member knows that authentication is on
		answered(m, "404", "unknown", "/keys/guest")
		answered(m, "401", "unknown", "/auth/users")
		answered(m, "404", "joe", "/keys/joe")
		answered(m, "401", "joe", "/keys/guest")
		answered(m, "401", "joe", "-u joe:wrong /keys/joe")
		answered(m, "404", "joe", "-u root:rp /keys/other")
		answered(m, "404", "root", "/keys/other")
		answered(m, "200", "root", "/auth/users")
		answered(m, "401", "root", "-u joe:jp /auth/users")
	}
}
