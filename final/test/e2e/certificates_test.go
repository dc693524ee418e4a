package e2e

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch08-client/v3rpc/stub"
)

// testHosts is /etc/hosts for the servers of these tests. 127.0.0.9 has no name.
const testHosts = `127.0.0.1 m1.etcd.test m2.etcd.test m3.etcd.test
127.0.0.2 pod.set.etcd.test
127.0.0.3 notetcd.test
127.0.0.4 etcd.test
`

// withTestHosts makes s run in a mount namespace in which testHosts is the only source of names.
func withTestHosts(t *testing.T, s *Server) {
	const script = `mount --bind "$0" /etc/hosts && mount --bind "$1" /etc/nsswitch.conf && shift && exec "$@"`
	s.Args = append([]string{"--map-root-user", "--mount", "sh", "-c", script,
		fileWith(t, testHosts), fileWith(t, "hosts: files\n"), s.Binary}, s.Args...)
	s.Binary = "unshare"
}

func fileWith(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// A certificateRow is a certificate that the test presents to a member.
type certificateRow struct {
	name      string
	cert, key string // empty if no certificate is presented
	from      string // the address from which the test connects; empty means 127.0.0.1
	crl       string // the member's revocation list; if set, members without such a list skip the row
}

// pki holds the CAs that issue the rows' certificates. Members trust root, second, noCRLSign and bundled.
type pki struct {
	root, second, noCRLSign *testcert.CA
	bundled, between        *testcert.CA // signed by root
	system                  *testcert.CA // trusted by the operating system
}

func newPKI(t *testing.T) pki {
	root := testcert.NewCA(t, "root")
	return pki{
		root: root, second: testcert.NewCA(t, "second"), system: testcert.NewCA(t, "system"),
		noCRLSign: testcert.NewCA(t, "no cRLSign", usage(x509.KeyUsageCertSign)),
		bundled:   root.NewCA(t, "bundled", serial(1000)), between: root.NewCA(t, "between", serial(1001)),
	}
}

func serial(n int64) testcert.Edit {
	return func(c *x509.Certificate) { c.SerialNumber = big.NewInt(n) }
}
func usage(u x509.KeyUsage) testcert.Edit { return func(c *x509.Certificate) { c.KeyUsage = u } }
func purposes(p ...x509.ExtKeyUsage) testcert.Edit {
	return func(c *x509.Certificate) { c.ExtKeyUsage = p }
}

// issued returns a row with a new certificate from ca, followed by the certificates in chain. The common
// name is "member" by default.
func issued(t *testing.T, row string, ca *testcert.CA, name testcert.Name, chain ...string) certificateRow {
	if name.CN == "" {
		name.CN = "member"
	}
	cert, key := ca.Issue(t, name)
	return certificateRow{name: row, cert: testcert.Join(t, append([]string{cert}, chain...)...), key: key}
}

func (p pki) namesAndAddresses(t *testing.T) []certificateRow {
	named := func(from string, ips []string, hosts ...string) certificateRow {
		description := fmt.Sprintf("%v from %s", slices.Concat(ips, hosts), from)
		row := issued(t, description, p.root, testcert.Name{IPs: ips, Hosts: hosts})
		row.from = from
		return row
	}
	noIP, local, elsewhere := []string{}, []string{"127.0.0.1"}, []string{"10.9.8.7"}
	return []certificateRow{
		named("127.0.0.1", local, "m1.etcd.test"),
		named("127.0.0.9", local, "m1.etcd.test"),
		named("127.0.0.9", noIP),
		named("127.0.0.1", elsewhere),
		named("127.0.0.1", elsewhere, "m1.etcd.test"),
		named("127.0.0.1", noIP, "orders"),
		named("127.0.0.1", noIP, "orders", "m3.etcd.test"),
		named("127.0.0.1", noIP, "M1.ETCD.test"),
		named("127.0.0.1", noIP, "*.etcd.test"),
		named("127.0.0.2", noIP, "*.etcd.test"),
		named("127.0.0.3", noIP, "*.etcd.test"),
		named("127.0.0.4", noIP, "*.etcd.test"),
		named("127.0.0.9", noIP, "*.etcd.test"),
		named("127.0.0.1", noIP, "*.other.test"),
		named("127.0.0.1", noIP, "m*.etcd.test"),
		issued(t, "CN=other", p.root, testcert.Name{CN: "other"}),
		issued(t, "CN=Member", p.root, testcert.Name{CN: "Member"}),
		issued(t, "CN=Acme, Inc.", p.root, testcert.Name{CN: "Acme, Inc."}),
		issued(t, "CN=m1.etcd.test", p.root, testcert.Name{CN: "m1.etcd.test"}),
		issued(t, "no CN", p.root, testcert.Name{Edit: func(c *x509.Certificate) { c.Subject.CommonName = "" }}),
	}
}

func (p pki) chainsAndTimes(t *testing.T) []certificateRow {
	past := time.Now().Add(-time.Minute)
	expiredCA := p.root.NewCA(t, "expired", func(c *x509.Certificate) { c.NotAfter = past })
	noCA := p.root.NewCA(t, "no CA", func(c *x509.Certificate) { c.IsCA = false })
	return []certificateRow{
		{name: "no certificate"},
		issued(t, "of the second trusted CA", p.second, testcert.Name{}),
		issued(t, "of an unknown CA with a trusted name", testcert.NewCA(t, "root"), testcert.Name{}),
		issued(t, "of a CA of the operating system", p.system, testcert.Name{}),
		issued(t, "with its intermediate CA", p.between, testcert.Name{}, p.between.File),
		issued(t, "with its intermediate CA and the root", p.between, testcert.Name{}, p.between.File, p.root.File),
		issued(t, "without its intermediate CA", p.between, testcert.Name{}),
		issued(t, "of a trusted intermediate CA", p.bundled, testcert.Name{}),
		issued(t, "of an expired intermediate CA", expiredCA, testcert.Name{}, expiredCA.File),
		issued(t, "signed by a client", noCA, testcert.Name{}, noCA.File),
		issued(t, "expired", p.root, testcert.Name{Until: past}),
		issued(t, "not valid yet", p.root,
			testcert.Name{Edit: func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Hour) }}),
		issued(t, "for servers only", p.root, testcert.Name{Edit: purposes(x509.ExtKeyUsageServerAuth)}),
		issued(t, "for clients only", p.root, testcert.Name{Edit: purposes(x509.ExtKeyUsageClientAuth)}),
		issued(t, "for any purpose", p.root, testcert.Name{Edit: purposes()}),
	}
}

func (p pki) revocations(t *testing.T) []certificateRow {
	leaf := func(ca *testcert.CA, n int64, chain ...string) certificateRow {
		return issued(t, "", ca, testcert.Name{Edit: serial(n)}, chain...)
	}
	with := func(row certificateRow, name string, lists ...string) certificateRow {
		row.name, row.crl = name, testcert.Join(t, lists...)
		return row
	}
	a, b, unsigned := leaf(p.root, 7), leaf(p.root, 8), leaf(p.noCRLSign, 7)
	below := leaf(p.between, 7, p.between.File)
	text, err := os.ReadFile(p.root.Revoke(t, a.cert))
	require.NoError(t, err)
	block, _ := pem.Decode(text)
	der := fileWith(t, string(block.Bytes))
	return []certificateRow{
		with(a, "revoked", p.root.Revoke(t, a.cert)),
		with(b, "another is revoked", p.root.Revoke(t, a.cert)),
		with(a, "revoked, in DER", der),
		with(b, "another is revoked, in DER", der),
		with(a, "revoked, version 1", p.root.RevokeV1(t, a.cert)),
		with(b, "another is revoked, version 1", p.root.RevokeV1(t, a.cert)),
		with(b, "a list and then a certificate", p.root.Revoke(t, a.cert), p.root.File),
		with(b, "a damaged list", fileWith(t, "damaged")),
		with(unsigned, "revoked by a CA without cRLSign", p.noCRLSign.Revoke(t, unsigned.cert)),
		with(a, "revoked with another key of the CA", testcert.NewCA(t, "root").Revoke(t, a.cert)),
		with(a, "revoked by a separate signer of lists", p.root.NewCA(t, "lists").Revoke(t, a.cert)),
		with(below, "revoked by its intermediate CA", p.between.Revoke(t, below.cert)),
		with(below, "its intermediate CA is revoked", p.root.Revoke(t, p.between.File)),
		with(b, "another is revoked that has the root's number", p.root.Revoke(t, leaf(p.root, 1).cert)),
		with(leaf(p.bundled, 7), "another is revoked that has its CA's number",
			p.bundled.Revoke(t, leaf(p.bundled, 1000).cert)),
		with(leaf(p.bundled, 7), "its trusted intermediate CA is revoked", p.root.Revoke(t, p.bundled.File)),
		with(a, "revoked in the second list", p.second.Revoke(t), p.root.Revoke(t, a.cert)),
		with(a, "the second CA has revoked the same number", p.second.Revoke(t, leaf(p.second, 7).cert)),
	}
}

// A verdict says where a member accepts a certificate: c from a client, p from a peer that connects
// to it, d from a peer that it dials. A dash stands for a refusal.
type verdict string

// otherVerdicts are the intended differences from 3.4: see REVOCATION in DIFFERS.md.
var otherVerdicts = map[string]verdict{
	"its trusted intermediate CA is revoked":    "---",
	"revoked in the second list":                "---",
	"the second CA has revoked the same number": "cpd",
}

// The test presents each certificate to Debian's etcd and to our server in three roles: as a client, as a peer that
// dials, and as a peer that is dialed. With each set of flags, both servers must give the same verdicts, apart from
// the intended differences in revocation. With -v, the test prints the results as a table.
func TestCertificatesAreCheckedLikeInEtcd(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	debian, own := testenv.Reference(t, "unshare"), ours(t)
	p := newPKI(t)
	rows := slices.Concat(p.namesAndAddresses(t), p.chainsAndTimes(t), p.revocations(t))
	const files = "--cert-file=$CERT --key-file=$KEY --peer-cert-file=$CERT --peer-key-file=$KEY "
	const trusting = files + "--trusted-ca-file=$CA --peer-trusted-ca-file=$CA "
	const auth = "--client-cert-auth --peer-client-cert-auth "
	// The sets of flags run concurrently, because they spend most of their time waiting for a member to
	// dial again.
	var sets sync.WaitGroup
	defer sets.Wait()
	for name, flags := range map[string]string{
		"auto-tls":          "--auto-tls --peer-auto-tls",
		"no CA":             files,
		"trusted-ca-file":   trusting,
		"auth without a CA": files + auth,
		"auth":              trusting + auth,
		"crl-file":          trusting + auth + "--client-crl-file=$CRL --peer-crl-file=$CRL",
		"allowed-cn":        trusting + auth + "--peer-cert-allowed-cn=member",
		"a CN with a comma": trusting + auth + "--peer-cert-allowed-cn=$ACME",
		"allowed-hostname":  trusting + auth + "--client-cert-allowed-hostname=m1.etcd.test --peer-cert-allowed-hostname=m1.etcd.test",
		"skip-san":          trusting + auth + "--experimental-peer-skip-client-san-verification",
	} {
		sets.Go(func() {
			t.Run(name, func(t *testing.T) {
				// A judge is a running server. It uses rows[0] as its own certificate.
				debianJudge := startJudge(t, debian, p, rows[0], flags)
				ownJudge := startJudge(t, own, p, rows[0], flags)
				compareVerdicts(t, debianJudge, ownJudge, rows, strings.Contains(flags, "$CRL"))
			})
		})
	}
}

func compareVerdicts(t *testing.T, reference, member *certificateJudge, rows []certificateRow, haveCRL bool) {
	table := fmt.Sprintf("%-48s 3.4  ours\n", path.Base(t.Name()))
	for _, row := range rows {
		if row.crl != "" && !haveCRL {
			continue
		}
		theirs, got := reference.verdict(t, row), member.verdict(t, row)
		table += fmt.Sprintf("%-48s %s  %s\n", row.name, theirs, got)
		want := theirs
		if row.crl != "" && theirs == "--d" { // 3.4 does not read the list when it dials
			want = "---"
		}
		want = cmp.Or(otherVerdicts[row.name], want)
		if got != want {
			t.Errorf("%s: got %s, want %s", row.name, got, want)
		}
	}
	t.Log("c: accepted at the client port, p: at the peer port, d: from a dialed peer\n" + table)
}

// A certificateJudge is a member with TLS on both ports. The test poses as a learner, which the member
// keeps dialing.
type certificateJudge struct {
	client, peer string // URLs
	learner      net.Listener
	crl, noCRL   string // the member's list, and an empty one
}

func startJudge(t *testing.T, binary string, p pki, own certificateRow, flags string) *certificateJudge {
	learner, err := loopback.Listen()
	require.NoError(t, err)
	t.Cleanup(func() { _ = learner.Close() })
	j := &certificateJudge{
		client:  "https://" + FreeAddr(),
		peer:    "https://" + FreeAddr(),
		learner: learner,
		crl:     p.root.Revoke(t),
		noCRL:   p.root.Revoke(t),
	}
	values := map[string]string{"CERT": own.cert, "KEY": own.key, "CRL": j.crl, "ACME": "Acme, Inc.",
		"CA": testcert.Join(t, p.root.File, p.second.File, p.noCRLSign.File, p.bundled.File)}
	s, err := NewServer(binary, t.TempDir(), Options{})
	require.NoError(t, err)
	s.closeAfter(t)
	s.Environ = []string{"SSL_CERT_FILE=" + p.system.File, "SSL_CERT_DIR=" + t.TempDir()}
	s.Args = append(s.Args, "--listen-client-urls", "http://"+s.ClientAddr+","+j.client, "--listen-peer-urls", j.peer)
	for flag := range strings.FieldsSeq(flags) {
		s.Args = append(s.Args, os.Expand(flag, func(name string) string { return values[name] }))
	}
	withTestHosts(t, s)
	require.NoError(t, s.Start())
	_, err = stub.NewClusterClient(s.Conn).MemberAdd(t.Context(),
		&etcdserverpb.MemberAddRequest{PeerURLs: []string{"https://" + learner.Addr().String()}, IsLearner: true})
	require.NoError(t, err)
	return j
}

func (j *certificateJudge) verdict(t *testing.T, row certificateRow) verdict {
	list := j.noCRL
	if row.crl != "" {
		list = row.crl
	}
	require.NoError(t, os.Rename(testcert.Join(t, list), j.crl))
	var shown tls.Certificate
	if row.cert != "" {
		var err error
		shown, err = tls.LoadX509KeyPair(row.cert, row.key)
		require.NoError(t, err)
	}
	v := []byte("---")
	for i, accepted := range []bool{
		serves(t, j.client, row.from, shown), serves(t, j.peer, row.from, shown), j.dials(t, shown),
	} {
		if accepted {
			v[i] = "cpd"[i]
		}
	}
	return verdict(v)
}

// serves reports whether a request with this certificate and from this address gets a response.
func serves(t *testing.T, url, from string, shown tls.Certificate) bool {
	client := http.Client{Timeout: readyTimeout, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}).DialContext,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &shown, nil }},
	}}
	response, err := client.Get(url + "/version")
	if err != nil {
		require.NotErrorIs(t, err, context.DeadlineExceeded)
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// dials reports whether the member completes a handshake with a peer that has this certificate.
func (j *certificateJudge) dials(t *testing.T, shown tls.Certificate) bool {
	if shown.Leaf == nil {
		return false
	}
	require.NoError(t, j.learner.(*net.TCPListener).SetDeadline(time.Now().Add(readyTimeout)))
	for {
		c, err := j.learner.Accept()
		require.NoError(t, err)
		// In TLS 1.2 a refusal is not encrypted, so it is recognized whenever it is sent.
		config := &tls.Config{Certificates: []tls.Certificate{shown}, MaxVersion: tls.VersionTLS12}
		err = tls.Server(c, config).Handshake()
		_ = c.Close()
		if err == nil || strings.Contains(err.Error(), "remote error") {
			return err == nil
		} // Otherwise the member abandoned this connection before it was accepted.
	}
}

// A cluster must become healthy when all members share one wildcard certificate, as is usual in a Kubernetes
// StatefulSet. Two of the three members are ours, so every majority includes our server.
func TestAClusterWithOneWildcardCertificate(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	binaries := []string{ours(t), testenv.Reference(t, "unshare"), ours(t)}
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "member", IPs: []string{}, Hosts: []string{"*.etcd.test"}})
	var members []*Server
	var cluster []string
	for i, binary := range binaries {
		s, err := NewServer(binary, t.TempDir(), Options{})
		require.NoError(t, err)
		s.closeAfter(t)
		name := fmt.Sprint("m", i+1)
		url := "https://" + strings.Replace(s.PeerAddr, "127.0.0.1", name+".etcd.test", 1)
		s.Args = append(s.Args, "--name", name, "--listen-peer-urls", "https://"+s.PeerAddr,
			"--initial-advertise-peer-urls", url,
			"--heartbeat-interval=100", "--election-timeout=1000",
			"--peer-client-cert-auth", "--peer-trusted-ca-file", ca.File,
			"--peer-cert-file", cert, "--peer-key-file", key)
		members, cluster = append(members, s), append(cluster, name+"="+url)
	}
	for _, s := range members {
		s.Args = append(s.Args, "--initial-cluster", strings.Join(cluster, ","))
		withTestHosts(t, s)
		require.NoError(t, s.Launch())
	}
	for _, s := range members {
		require.NoError(t, s.Await(s.CheckHealth))
	}
}
