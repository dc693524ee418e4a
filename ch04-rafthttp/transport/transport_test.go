package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
)

var quiet = slog.New(slog.DiscardHandler)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// serveTLS starts a server that responds with "hello" on a loopback address. If wrap is not nil, it
// wraps the listener, as other layers of a real server do.
func serveTLS(t *testing.T, info TLSInfo, wrap func(net.Listener) net.Listener) (url string) {
	l, err := Listen("https", "127.0.0.1:0")
	require.NoError(t, err)
	secured, err := TLSListener(quiet, l, info)
	require.NoError(t, err)
	if wrap != nil {
		secured = wrap(secured)
	}
	server := &http.Server{
		Handler:  http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, "hello") }),
		ErrorLog: slog.NewLogLogger(quiet.Handler(), slog.LevelDebug),
	}
	go func() { _ = server.Serve(secured) }()
	t.Cleanup(func() { require.NoError(t, errors.Join(server.Close())) })
	return "https://" + l.Addr().String()
}

// get sends a request over a new connection.
func get(t *testing.T, url string, info TLSInfo) error {
	rt, err := NewTransport(Client{TLS: info, DialTimeout: time.Second})
	require.NoError(t, err)
	defer rt.CloseIdleConnections()
	resp, err := (&http.Client{Transport: rt}).Get(url)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.ReadAll(resp.Body)
	return err
}

// A server refuses a client whose certificate is missing, untrusted or expired, or has a name or address that
// is not allowed. A client likewise refuses a server from an unknown CA.
//
// Each case gives a change to the server's settings, a client, and whether that client must be refused. All
// clients connect from the loopback address, so a certificate for 10.9.8.7 has the wrong address.
func TestClientCertificatesAreChecked(t *testing.T) {
	ca, foreign := testcert.NewCA(t, "ca"), testcert.NewCA(t, "foreign")
	serverCert, serverKey := ca.Issue(t, testcert.Name{CN: "server"})
	client := func(by *testcert.CA, name testcert.Name) TLSInfo {
		cert, key := by.Issue(t, name)
		return TLSInfo{ClientCertFile: cert, ClientKeyFile: key, TrustedCAFile: ca.File}
	}
	alice := client(ca, testcert.Name{CN: "alice", Hosts: []string{"alice.example"}})
	server := TLSInfo{CertFile: serverCert, KeyFile: serverKey, TrustedCAFile: ca.File, ClientCertAuth: true}
	for _, c := range []struct {
		name    string
		rule    func(*TLSInfo)
		client  TLSInfo
		refused bool
	}{
		{"signed by our CA", nil, alice, false},
		{"no certificate", nil, TLSInfo{TrustedCAFile: ca.File}, true},
		{"no certificate, none required", func(i *TLSInfo) { i.ClientCertAuth, i.TrustedCAFile = false, "" },
			TLSInfo{TrustedCAFile: ca.File}, false},
		{"signed by another CA", nil, client(foreign, testcert.Name{CN: "alice"}), true},
		{"expired", nil, client(ca, testcert.Name{CN: "alice", Until: time.Now().Add(-time.Minute)}), true},
		{"the allowed common name", func(i *TLSInfo) { i.AllowedCN = "alice" }, alice, false},
		{"another common name", func(i *TLSInfo) { i.AllowedCN = "bob" }, alice, true},
		{"one of the allowed common names", func(i *TLSInfo) { i.AllowedCN = "bob, alice" }, alice, false},
		{"a common name with a comma", func(i *TLSInfo) { i.AllowedCN = "Acme, Inc." },
			client(ca, testcert.Name{CN: "Acme, Inc."}), false},
		{"no common name, and a trailing comma in the list", func(i *TLSInfo) { i.AllowedCN = "bob," },
			client(ca, testcert.Name{}), true},
		{"an allowed host name at another address", func(i *TLSInfo) { i.AllowedHostname = "10.9.8.7" },
			client(ca, testcert.Name{IPs: []string{"10.9.8.7"}}), true},
		{"one of the allowed host names", func(i *TLSInfo) { i.AllowedHostname = "bob.example,alice.example" },
			alice, false},
		{"none of the allowed host names", func(i *TLSInfo) { i.AllowedHostname = "bob.example,carol.example" },
			alice, true},
		{"the allowed host name", func(i *TLSInfo) { i.AllowedHostname = "alice.example" }, alice, false},
		{"another host name", func(i *TLSInfo) { i.AllowedHostname = "bob.example" }, alice, true},
		{"a certificate for another address", nil,
			client(ca, testcert.Name{CN: "alice", IPs: []string{"10.9.8.7"}}), true},
		{"a certificate for another address, without the check", func(i *TLSInfo) { i.SkipClientSANVerify = true },
			client(ca, testcert.Name{CN: "alice", IPs: []string{"10.9.8.7"}}), false},
		{
			"a check without ClientCertAuth requires a certificate, too",
			func(i *TLSInfo) { i.ClientCertAuth, i.AllowedCN = false, "alice" },
			TLSInfo{TrustedCAFile: ca.File},
			true,
		},
	} {
		info := server
		if c.rule != nil {
			c.rule(&info)
		}
		err := get(t, serveTLS(t, info, nil), c.client)
		if c.refused {
			require.Error(t, err, c.name)
		} else {
			require.NoError(t, err, c.name)
		}
	}
	trustsForeignCA := TLSInfo{CertFile: serverCert, KeyFile: serverKey, TrustedCAFile: foreign.File}
	require.Error(t, get(t, serveTLS(t, server, nil), trustsForeignCA), "a server signed by another CA")
}

// Go refuses a negative serial number unless GODEBUG allows it. See NEGATIVE-SERIAL in final/DIFFERS.md.
func TestANegativeSerialNumberIsRefused(t *testing.T) {
	negative := func(c *x509.Certificate) { c.SerialNumber.SetInt64(-5) }
	cert, key := testcert.NewCA(t, "ca").Issue(t, testcert.Name{Edit: negative})
	_, err := NewTransport(Client{TLS: TLSInfo{CertFile: cert, KeyFile: key}})
	require.ErrorContains(t, err, "negative serial")
}

// Regression A5: a revoked certificate is refused by every listener, however it is wrapped, and
// also when the client resumes an earlier session.
func TestRegression_A5_RevokedCertificatesAreRefused(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "server"})
	good, goodKey := ca.Issue(t, testcert.Name{CN: "good"})
	bad, badKey := ca.Issue(t, testcert.Name{CN: "bad"})
	crl := filepath.Join(t.TempDir(), "crl")
	revoke := func(files ...string) {
		text, err := os.ReadFile(ca.Revoke(t, files...))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(crl, text, 0o600))
	}
	revoke()
	server := TLSInfo{CertFile: cert, KeyFile: key, TrustedCAFile: ca.File, ClientCertAuth: true, CRLFile: crl}

	for name, wrap := range map[string]func(net.Listener) net.Listener{
		"bare":         nil,
		"with timeout": func(l net.Listener) net.Listener { return TimeoutListener(l, time.Minute, time.Minute) },
	} {
		revoke()
		url := serveTLS(t, server, wrap)
		badConfig, err := TLSInfo{CertFile: bad, KeyFile: badKey, TrustedCAFile: ca.File}.ClientConfig()
		require.NoError(t, err)
		badConfig.ClientSessionCache = tls.NewLRUClientSessionCache(8)
		ask := func() (resumed bool, err error) {
			conn, err := tls.Dial("tcp", url[len("https://"):], badConfig)
			if err != nil {
				return false, err
			}
			defer conn.Close()
			if _, err = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"); err == nil {
				_, err = io.ReadAll(conn) // in TLS 1.3, session tickets and refusals arrive with the response
			}
			return conn.ConnectionState().DidResume, err
		}
		_, err = ask()
		require.NoError(t, err)
		resumed, err := ask()
		require.NoError(t, err)
		require.True(t, resumed, "the test needs a session to resume")

		revoke(bad)
		_, err = ask()
		require.Error(t, err, "A5: a revoked certificate is refused when it resumes a session, listener %s", name)
		require.Error(t, get(t, url, TLSInfo{CertFile: bad, KeyFile: badKey, TrustedCAFile: ca.File}),
			"A5: a revoked certificate is refused, listener %s", name)
		require.NoError(t, get(t, url, TLSInfo{CertFile: good, KeyFile: goodKey, TrustedCAFile: ca.File}))

		require.NoError(t, os.WriteFile(crl, []byte("garbage"), 0o600))
		require.Error(t, get(t, url, TLSInfo{CertFile: good, KeyFile: goodKey, TrustedCAFile: ca.File}),
			"A5: without a readable list all certificates are refused")
	}
}

// Regression A5: a client that connects and sends nothing does not delay others, and is
// disconnected in time.
func TestRegression_A5_SilentClientsAreDropped(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "server", Hosts: []string{"server"}})
	config, err := TLSInfo{CertFile: cert, KeyFile: key}.ServerConfig()
	require.NoError(t, err)
	clientConfig, err := TLSInfo{TrustedCAFile: ca.File, ServerName: "server"}.ClientConfig()
	require.NoError(t, err)
	issued := time.Now() // the virtual clock starts in the year 2000
	clientConfig.Time = func() time.Time { return issued }
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		inner, err := n.Host("server").Listen("server:1")
		require.NoError(t, err)
		l := newTLSListener(quiet, inner, config, handshakeTimeout)
		defer l.Close()
		dial := func() net.Conn {
			c, err := n.Host("client").DialContext(t.Context(), "mem", "server:1")
			require.NoError(t, err)
			return c
		}
		var silent []net.Conn
		for range 50 {
			silent = append(silent, dial())
		}
		start := time.Now()
		done := make(chan error)
		go func() {
			c := tls.Client(dial(), clientConfig)
			err := c.HandshakeContext(context.Background())
			_ = c.Close()
			done <- err
		}()
		accepted, err := l.Accept()
		require.NoError(t, err)
		require.NoError(t, <-done)
		require.Zero(t, time.Since(start), "A5: silent clients do not delay others")
		_ = accepted.Close()

		for _, c := range silent {
			_, err := c.Read(make([]byte, 1))
			require.Error(t, err)
		}
		require.LessOrEqual(t, time.Since(start), handshakeTimeout, "A5: silent clients are dropped in time")
		require.NoError(t, l.Close())
		_, err = l.Accept()
		require.ErrorIs(t, err, net.ErrClosed)
	})
}

// failOnce is a listener whose first Accept fails because the system has no free buffers.
type failOnce struct {
	net.Listener
	once sync.Once
}

func (l *failOnce) Accept() (c net.Conn, err error) {
	l.once.Do(func() { err = &net.OpError{Op: "accept", Err: os.NewSyscallError("accept4", syscall.ENOBUFS)} })
	if err != nil {
		return nil, err
	}
	return l.Listener.Accept()
}

// After a temporary shortage of file descriptors or memory, a TLS listener must accept connections again. Here
// failOnce makes the first Accept fail with ENOBUFS. The channel l.failed is closed if the listener gives up.
func TestATLSListenerSurvivesAnAcceptError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		inner, err := n.Host("server").Listen("server:1")
		require.NoError(t, err)
		l := newTLSListener(quiet, &failOnce{Listener: inner}, &tls.Config{}, handshakeTimeout)
		defer l.Close()
		client, err := n.Host("client").DialContext(t.Context(), "mem", "server:1")
		require.NoError(t, err)
		_, err = client.Write([]byte("no handshake\n"))
		require.NoError(t, err)
		time.Sleep(time.Second)
		select {
		case <-l.failed:
			t.Fatal("after an error, the port must accept connections again")
		default:
		}
		_, err = io.ReadAll(client) // its handshake was attempted and has failed
		require.NoError(t, err)
	})
}

// ownErrorListener reports that it is closed with an error other than net.ErrClosed, as wrappers may.
type ownErrorListener struct{ net.Listener }

func (l ownErrorListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, errors.New("the listener is closed")
	}
	return c, nil
}

// Closing a TLS listener must succeed even if the listener that it wraps then fails with an error other than
// net.ErrClosed, as ownErrorListener does. The accept loop must not take that error for a temporary one and
// keep retrying.
func TestATLSListenerClosesWhateverErrorAcceptReturns(t *testing.T) {
	inner, err := memnet.New().Host("server").Listen("server:1")
	require.NoError(t, err)
	l := newTLSListener(quiet, ownErrorListener{inner}, &tls.Config{}, handshakeTimeout)

	closed := make(chan error, 1)
	go func() { closed <- l.Close() }()
	select {
	case err := <-closed:
		require.NoError(t, err)
	case <-time.After(10 * time.Second):
		t.Fatal("Close does not return, because the accept loop is still retrying")
	}

	_, err = l.Accept()
	require.ErrorIs(t, err, net.ErrClosed)
}

func TestARenewedCertificateTakesEffectImmediately(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	old, oldKey := ca.Issue(t, testcert.Name{CN: "server", Until: time.Now().Add(-time.Minute)})
	url := serveTLS(t, TLSInfo{CertFile: old, KeyFile: oldKey}, nil)
	client := TLSInfo{TrustedCAFile: ca.File}
	require.ErrorContains(t, get(t, url, client), "expired")
	fresh, freshKey := ca.Issue(t, testcert.Name{CN: "server"})
	require.NoError(t, os.Rename(fresh, old))
	require.NoError(t, os.Rename(freshKey, oldKey))
	require.NoError(t, get(t, url, client))
}

// Missing or unusable files must be reported when a server's or a client's configuration is built, before any
// connection is made. CipherSuite must likewise report an unknown name.
func TestInvalidTLSSettingsAreReportedAtStartup(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	cert, key := ca.Issue(t, testcert.Name{CN: "x"})
	_, otherKey := ca.Issue(t, testcert.Name{CN: "y"})
	for name, info := range map[string]TLSInfo{
		"no certificate":        {},
		"certificate only":      {CertFile: cert},
		"key of another":        {CertFile: cert, KeyFile: otherKey},
		"no such file":          {CertFile: "nowhere", KeyFile: key},
		"CA file holds no CA":   {CertFile: cert, KeyFile: key, TrustedCAFile: key},
		"CRL file holds no CRL": {CertFile: cert, KeyFile: key, CRLFile: key},
	} {
		_, err := info.ServerConfig()
		require.Error(t, err, name)
	}
	_, err := NewTransport(Client{TLS: TLSInfo{TrustedCAFile: "nowhere"}})
	require.ErrorIs(t, err, os.ErrNotExist)
	_, found := CipherSuite("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")
	require.True(t, found)
	_, found = CipherSuite("ROT13")
	require.False(t, found)
}

func TestEachReadAndWriteHasATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The connection buffers 10 bytes, so a write of 11 bytes blocks. Reads time out after 5 seconds, and
		// writes after 7.
		n := memnet.NewSize(10)
		inner, err := n.Host("a").Listen("a:1")
		require.NoError(t, err)
		l := TimeoutListener(inner, 5*time.Second, 7*time.Second)
		other, err := n.Host("b").DialContext(t.Context(), "mem", "a:1")
		require.NoError(t, err)
		c, err := l.Accept()
		require.NoError(t, err)

		lasts := func(f func() error) time.Duration {
			start := time.Now()
			require.ErrorIs(t, f(), os.ErrDeadlineExceeded)
			return time.Since(start)
		}
		read := func() error { _, err := c.Read(make([]byte, 1)); return err }
		write := func() error { _, err := c.Write(make([]byte, 11)); return err }
		require.Equal(t, 5*time.Second, lasts(read))
		require.Equal(t, 7*time.Second, lasts(write))

		time.AfterFunc(4*time.Second, func() { _, _ = other.Write([]byte("x")) })
		require.NoError(t, read(), "each read has the whole time")
		require.Equal(t, 5*time.Second, lasts(read))

		// A server's deadline for the whole request applies in addition to the timeout of each read.
		require.NoError(t, c.SetReadDeadline(time.Now().Add(6*time.Second)))
		time.AfterFunc(4*time.Second, func() { _, _ = other.Write([]byte("x")) })
		require.NoError(t, read())
		require.Equal(t, 2*time.Second, lasts(read), "the earlier of two limits counts")
		require.NoError(t, c.SetReadDeadline(time.Time{}))
		require.Equal(t, 5*time.Second, lasts(read))

		time.AfterFunc(time.Second, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
		require.Equal(t, time.Second, lasts(read), "a deadline ends a read that waits")
		require.NoError(t, errors.Join(c.Close(), other.Close(), l.Close()))
	})
}

// Listen refuses a socket file that is in use, but replaces one that a dead process has left behind. It must
// not replace an ordinary file, and must refuse an unknown scheme.
func TestListenOnASocketFile(t *testing.T) {
	path := testenv.SocketPath(t)
	left, err := net.Listen("unix", path)
	require.NoError(t, err)
	left.(*net.UnixListener).SetUnlinkOnClose(false)
	_, err = Listen("unix", path)
	require.ErrorContains(t, err, "another process is listening")
	require.NoError(t, left.Close())
	l, err := Listen("unix", path)
	require.NoError(t, err, "the socket file of a killed process is replaced")
	require.NoError(t, l.Close())
	notes := testenv.SocketPath(t)
	require.NoError(t, os.WriteFile(notes, nil, 0o600))
	_, err = Listen("unix", notes)
	require.Error(t, err)
	require.FileExists(t, notes, "a file that is not a socket is kept")
	_, err = Listen("ftp", "127.0.0.1:0")
	require.ErrorContains(t, err, "scheme")
}

// A client may have TLS settings although it has neither a certificate nor a CA.
func TestATransportUsesTLSSettingsWithoutFiles(t *testing.T) {
	rt, err := NewTransport(Client{TLS: TLSInfo{MaxVersion: tls.VersionTLS12}})
	require.NoError(t, err)
	require.NotNil(t, rt.TLSClientConfig)
	require.EqualValues(t, tls.VersionTLS12, rt.TLSClientConfig.MaxVersion)
}
