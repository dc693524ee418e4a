package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/testcert"
)

// Regression A5: every certificate below the root is checked for revocation. A revocation list names
// certificates by serial number, and different CAs use the same numbers. A list is therefore ignored if it
// comes from a known CA other than the certificate's issuer, but applies in all other cases. Each case gives a
// file of lists and the expected result for the client's chain.
func TestRegression_A5_WhichRevocationListsApply(t *testing.T) {
	root, second := testcert.NewCA(t, "root"), testcert.NewCA(t, "second")
	// The intermediate CA lacks the key usage cRLSign.
	intermediate := root.NewCA(t, "between", func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageCertSign })
	// This certificate has the same serial number as the intermediate CA's.
	other, _ := intermediate.Issue(t, testcert.Name{CN: "other"})
	client, _ := intermediate.Issue(t, testcert.Name{CN: "client"})
	chain := []*x509.Certificate{
		testcert.Read(t, client), testcert.Read(t, intermediate.File), testcert.Read(t, root.File),
	}
	trusted := []*x509.Certificate{testcert.Read(t, root.File), testcert.Read(t, second.File)}
	for _, c := range []struct {
		name, list string
		want       error
	}{
		{"no certificate is revoked", intermediate.Revoke(t), nil},
		{"the client's is revoked", intermediate.Revoke(t, client), ErrRevoked},
		{"in a list of version 1", intermediate.RevokeV1(t, client), ErrRevoked},
		{"in the last list of a file",
			testcert.Join(t, root.Revoke(t), root.File, intermediate.Revoke(t, client)), ErrRevoked},
		{"with another key of its CA", testcert.NewCA(t, "between").Revoke(t, client), ErrRevoked},
		{"by a separate signer of lists", root.NewCA(t, "lists").Revoke(t, client), ErrRevoked},
		{"the intermediate CA's is revoked", root.Revoke(t, intermediate.File), ErrRevoked},
		{"another client's is revoked", intermediate.Revoke(t, other), nil},
		{"the root has revoked the same number", root.Revoke(t, client), nil},
		{"another trusted CA has revoked the same number", second.Revoke(t, client), nil},
		{"the root has revoked its own number", root.Revoke(t, root.File), nil},
	} {
		require.ErrorIs(t, checkRevoked(c.list, [][]*x509.Certificate{chain}, trusted), c.want, "A5: %s", c.name)

		// The additional chain consists only of a trusted CA, so no list can revoke it.
		require.NoError(t, checkRevoked(c.list, [][]*x509.Certificate{chain, trusted[1:]}, trusted),
			"one good chain is enough")
	}
}

// zone is a resolver with one address for each name. Other lookups get no response.
type zone map[string]string

func (z zone) LookupHost(ctx context.Context, name string) ([]string, error) {
	if addr, found := z[name]; found {
		return []string{addr}, nil
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func (z zone) LookupAddr(ctx context.Context, addr string) ([]string, error) {
	return z.LookupHost(ctx, addr)
}

// A peer is accepted if one of the DNS names in its certificate resolves to the address that it connects from,
// if that address resolves to a matching name, or if the certificate names no hosts. Each case gives the
// certificate's DNS names and then the peer's address.
func TestAPeerConnectsFromAnAddressInItsCertificate(t *testing.T) {
	// The resolver maps a name to its address, or an address to its name. Any other lookup hangs.
	dns := zone{
		"forward.test": "10.0.0.9",
		"10.0.0.1":     "m1.etcd.test.",
		"10.0.0.2":     "pod.set.etcd.test.",
		"10.0.0.3":     "notetcd.test.",
	}
	for _, c := range []struct {
		name, hosts, from string
		want              error
	}{
		{"a host resolves to it", "forward.test", "10.0.0.9:1", nil},
		{"other lookups hang", "silent.test forward.test", "10.0.0.9:1", nil},
		{"it resolves to a host", "M1.etcd.test", "10.0.0.1:1", nil},
		{"a wildcard", "*.etcd.test", "10.0.0.1:1", nil},
		{"a wildcard for two labels", "*.etcd.test", "10.0.0.2:1", nil},
		{"a wildcard for a part of a label", "*.etcd.test", "10.0.0.3:1", ErrWrongAddress},
		{"an address without a name", "*.etcd.test", "10.0.0.9:1", ErrWrongAddress},
		{"another host", "forward.test", "10.0.0.1:1", ErrWrongAddress},
		{"an address with a zone", "forward.test", "[fe80::1%eth0]:1", ErrWrongAddress},
		{"no hosts", "", "10.0.0.1:1", nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), handshakeTimeout)
			defer cancel()
			from := net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.from))
			cert := &x509.Certificate{DNSNames: strings.Fields(c.hosts)}
			require.ErrorIs(t, checkAddress(ctx, dns, cert, from), c.want,
				"a peer is at an address of its certificate: %s", c.name)
			if c.want == nil {
				require.NoError(t, ctx.Err(), "%s: time is left for the handshake", c.name)
			}
		})
	}
}

// A member sends its data to the peers that it dials, so their names must be allowed too.
func TestADialedPeerMustHaveAnAllowedName(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "web", Hosts: []string{"web.example"}})
	url := serveTLS(t, TLSInfo{CertFile: cert, KeyFile: key}, nil)
	require.NoError(t, get(t, url, TLSInfo{TrustedCAFile: ca.File, AllowedCN: "web"}))
	require.ErrorIs(t, get(t, url, TLSInfo{TrustedCAFile: ca.File, AllowedCN: "member"}), ErrNotAllowed)
	require.ErrorIs(t, get(t, url, TLSInfo{TrustedCAFile: ca.File, AllowedHostname: "member.example"}), ErrNotAllowed)
}

// A member also checks the revocation list when it connects to another member.
func TestRegression_A5_ARevokedServerIsRefused(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "server"})
	url := serveTLS(t, TLSInfo{CertFile: cert, KeyFile: key}, nil)
	require.NoError(t, get(t, url, TLSInfo{TrustedCAFile: ca.File, CRLFile: ca.Revoke(t)}))
	require.ErrorIs(t, get(t, url, TLSInfo{TrustedCAFile: ca.File, CRLFile: ca.Revoke(t, cert)}), ErrRevoked,
		"A5: a revoked server is refused")
}

// When a server rejects a certificate, the metric that counts rejections must go up by one. Here the server
// allows only the common name "member", and the client's is "web".
func TestARejectedCertificateIsCounted(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "web"})
	info := TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File}
	config, err := info.ClientConfig()
	require.NoError(t, err)
	info.AllowedCN = "member"
	l, err := Listen("https", "127.0.0.1:0")
	require.NoError(t, err)
	secured, err := TLSListener(quiet, l, info)
	require.NoError(t, err)
	var before, after dto.Metric
	require.NoError(t, rejected.Write(&before))
	config.MaxVersion = tls.VersionTLS12 // in 1.3 a client is refused only after its handshake
	_, err = tls.Dial("tcp", l.Addr().String(), config)
	require.ErrorContains(t, err, "bad certificate")
	require.NoError(t, secured.Close()) // waits for the handshake
	require.NoError(t, rejected.Write(&after))
	require.Equal(t, before.Counter.GetValue()+1, after.Counter.GetValue())
}

// Versions before TLS 1.2 are refused.
func TestTLSBefore12IsRefused(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "server"})
	url := serveTLS(t, TLSInfo{CertFile: cert, KeyFile: key}, nil)
	config, err := TLSInfo{TrustedCAFile: ca.File}.ClientConfig()
	require.NoError(t, err)
	config.MinVersion, config.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
	_, err = (&http.Client{Transport: &http.Transport{TLSClientConfig: config}}).Get(url)
	require.ErrorContains(t, err, "protocol version", "TLS 1.2 is the oldest")
}

// MinVersion and MaxVersion restrict the TLS versions that a server accepts, and 0 selects the default. Each
// case gives the server's minimum and maximum, and then the only version that the client offers.
func TestTLSVersionsFollowTheSettings(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "server"})
	for _, c := range []struct {
		name     string
		min, max uint16
		client   uint16
		works    bool
	}{
		{"1.3 only, a client of 1.2", tls.VersionTLS13, 0, tls.VersionTLS12, false},
		{"1.3 only, a client of 1.3", tls.VersionTLS13, 0, tls.VersionTLS13, true},
		{"1.2 only, a client of 1.3", 0, tls.VersionTLS12, tls.VersionTLS13, false},
	} {
		url := serveTLS(t, TLSInfo{CertFile: cert, KeyFile: key, MinVersion: c.min, MaxVersion: c.max}, nil)
		client := TLSInfo{TrustedCAFile: ca.File, MinVersion: c.client, MaxVersion: c.client}
		if err := get(t, url, client); c.works {
			require.NoError(t, err, c.name)
		} else {
			require.ErrorContains(t, err, "protocol version", c.name)
		}
	}
}

// Two cipher suites also have an older name, which many configurations still use.
func TestNamesOfCipherSuites(t *testing.T) {
	for name, want := range map[string]uint16{
		"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305":          tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305":        tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
		"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256": tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
		"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256":         tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
	} {
		got, found := CipherSuite(name)
		require.True(t, found, name)
		require.Equal(t, want, got, name)
	}
	_, found := CipherSuite("TLS_ECDHE_RSA_WITH_AES_128_GCM")
	require.False(t, found)
}

// Every check of a client's certificate must fail with etcd's error text, because monitoring tools search the
// logs for it. The three settings make the common name, the host name and the address fail in turn. The
// address is wrong because the certificate is for 10.9.8.7 and the client connects from loopback.
func TestTheErrorForARefusedCertificateMatchesEtcds(t *testing.T) {
	alice := tls.ConnectionState{PeerCertificates: []*x509.Certificate{{IPAddresses: []net.IP{net.IPv4(10, 9, 8, 7)}}}}
	hello := &tls.ClientHelloInfo{Conn: fromLoopback{}}
	for _, rule := range []TLSInfo{{AllowedCN: "bob"}, {AllowedHostname: "bob"}, {}} {
		require.ErrorContains(t, rule.verifyClient(alice, nil, hello), "client certificate authentication failed")
	}
}

type fromLoopback struct{ net.Conn }

func (fromLoopback) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
