package transport

import (
	"crypto/tls"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A client with default settings refuses a self-signed certificate, but a client that uses the settings from
// SelfCert connects. Later calls of SelfCert reuse the certificate until it expires after an hour, and then
// replace it. A damaged file is reported instead of being replaced.
func TestSelfSignedCertificate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fixtures", "client")
	now := time.Now()
	info, err := SelfCert(dir, []string{"127.0.0.1:2379", "localhost", "[::1]:2379"}, time.Hour, now)
	require.NoError(t, err)
	first, err := os.ReadFile(info.CertFile)
	require.NoError(t, err)

	raw, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	l, err := TLSListener(nil, raw, info)
	require.NoError(t, err)
	defer l.Close()
	go func() {
		c, err := l.Accept()
		if err == nil {
			_, _ = io.WriteString(c, "hello")
			_ = c.Close()
		}
	}()
	_, err = tls.Dial("tcp", l.Addr().String(), &tls.Config{})
	require.ErrorContains(t, err, "certificate", "it is self-signed")
	config, err := info.ClientConfig()
	require.NoError(t, err)
	c, err := tls.Dial("tcp", l.Addr().String(), config)
	require.NoError(t, err)
	defer c.Close()
	greeting, err := io.ReadAll(c)
	require.NoError(t, err)
	require.Equal(t, "hello", string(greeting))
	require.NoError(t, c.ConnectionState().PeerCertificates[0].VerifyHostname("localhost"))
	require.NoError(t, c.ConnectionState().PeerCertificates[0].VerifyHostname("::1"))

	_, err = SelfCert(dir, []string{"127.0.0.1"}, time.Hour, now.Add(59*time.Minute))
	require.NoError(t, err)
	same, err := os.ReadFile(info.CertFile)
	require.NoError(t, err)
	require.Equal(t, first, same)
	_, err = SelfCert(dir, []string{"127.0.0.1"}, time.Hour, now.Add(61*time.Minute))
	require.NoError(t, err)
	renewed, err := os.ReadFile(info.CertFile)
	require.NoError(t, err)
	require.NotEqual(t, first, renewed, "the old one has expired")

	require.NoError(t, os.WriteFile(info.CertFile, []byte("garbage"), 0o600))
	_, err = SelfCert(dir, nil, time.Hour, now)
	require.ErrorContains(t, err, "remove both files to create new ones", "damaged files are not replaced")
}
