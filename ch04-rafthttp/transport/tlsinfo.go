package transport

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// TLSInfo holds the TLS settings for one kind of connection. The zero value means that TLS is not used.
//
// Invariants:
//
//  1. The certificate, its key and the revocation list are read again for every handshake, so they can be
//     replaced without a restart. The trusted CAs are read only once.
//  2. The other side's certificate is checked in every handshake, even one that resumes a session.
type TLSInfo struct {
	// CertFile and KeyFile hold the certificate that is presented both as a server and as a client.
	CertFile, KeyFile string

	// ClientCertFile and ClientKeyFile, if set, hold a different certificate to present as a client.
	ClientCertFile, ClientKeyFile string

	TrustedCAFile  string // the CAs that may sign the other side's certificate
	ClientCertAuth bool   // whether clients must present a certificate

	CRLFile string // a list of revoked certificates, in PEM or DER form

	// AllowedCN and AllowedHostname are comma-separated lists of the common names and host names that
	// the other side's certificate may have. An empty list allows any name.
	AllowedCN       string
	AllowedHostname string

	// SkipClientSANVerify lets a client connect from an address that is not listed in its certificate.
	SkipClientSANVerify bool

	InsecureSkipVerify bool   // whether to accept a server's certificate without verifying it
	ServerName         string // the name to expect in the server's certificate; defaults to the dialed host

	CipherSuites []uint16 // the cipher suites for TLS 1.2, or nil for Go's defaults

	MinVersion, MaxVersion uint16 // default to TLS 1.2 and the latest version, respectively
}

// ErrIncomplete means that a certificate file or its key file has not been specified.
var ErrIncomplete = errors.New("transport: a certificate file and a key file must be given together")

// Empty reports whether info names no certificate, key or CA file, in which case TLS is not used.
func (info TLSInfo) Empty() bool {
	return info.CertFile == "" && info.KeyFile == "" && info.TrustedCAFile == ""
}

// ServerConfig returns the TLS configuration for accepting connections.
func (info TLSInfo) ServerConfig() (*tls.Config, error) {
	if info.CertFile == "" {
		return nil, fmt.Errorf("%w: a TLS listener needs both", ErrIncomplete)
	}
	base, err := info.base(info.CertFile, info.KeyFile)
	if err != nil {
		return nil, err
	}
	base.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return load(info.CertFile, info.KeyFile)
	}
	// The server's order of preference determines the protocol. HTTP/2 comes first, because a proxy
	// that offers both protocols needs HTTP/2 for gRPC.
	base.NextProtos = []string{"h2", "http/1.1"}

	var trusted []*x509.Certificate
	base.ClientCAs, trusted, err = readCAs(info.TrustedCAFile)
	if err != nil {
		return nil, err
	}
	if info.RequiresClientCert() {
		base.ClientAuth = tls.RequireAndVerifyClientCert
	}

	base.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if c, ok := hello.Conn.(*helloConn); ok {
			c.offered = hello.SupportedProtos
		}
		config := base.Clone()
		config.GetConfigForClient = nil
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return info.verifyClient(state, trusted, hello)
		}
		return config, nil
	}
	return base, nil
}

// RequiresClientCert reports whether clients must present a certificate. They must if any of the settings for
// checking certificates is in use. As in etcd, setting TrustedCAFile is enough.
func (info TLSInfo) RequiresClientCert() bool {
	return info.ClientCertAuth || info.TrustedCAFile != "" ||
		info.AllowedCN != "" || info.AllowedHostname != "" || info.CRLFile != ""
}

// ClientConfig returns the TLS configuration for dialing a server.
func (info TLSInfo) ClientConfig() (*tls.Config, error) {
	certFile, keyFile := info.CertFile, info.KeyFile
	if info.ClientCertFile != "" || info.ClientKeyFile != "" {
		certFile, keyFile = info.ClientCertFile, info.ClientKeyFile
	}
	config, err := info.base(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	config.ServerName = info.ServerName
	config.InsecureSkipVerify = info.InsecureSkipVerify
	if certFile != "" {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return load(certFile, keyFile)
		}
	}

	var trusted []*x509.Certificate
	config.RootCAs, trusted, err = readCAs(info.TrustedCAFile)
	if err != nil {
		return nil, err
	}
	config.VerifyConnection = func(state tls.ConnectionState) error { return info.verify(state, trusted) }
	return config, nil
}

// base returns the part of the configuration that clients and servers share. It also checks that the files
// can be read, because one error at startup is better than an error in every handshake.
func (info TLSInfo) base(certFile, keyFile string) (*tls.Config, error) {
	if (certFile == "") != (keyFile == "") {
		return nil, fmt.Errorf("%w: got %q and %q", ErrIncomplete, certFile, keyFile)
	}
	if certFile != "" {
		if _, err := load(certFile, keyFile); err != nil {
			return nil, err
		}
	}
	if info.CRLFile != "" {
		if _, err := readCRL(info.CRLFile); err != nil {
			return nil, err
		}
	}

	return &tls.Config{
		MinVersion:   max(info.MinVersion, tls.VersionTLS12),
		MaxVersion:   info.MaxVersion,
		CipherSuites: slices.Clone(info.CipherSuites),
	}, nil
}

func load(certFile, keyFile string) (*tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("transport: certificate %s with key %s: %w", certFile, keyFile, err)
	}
	return &pair, nil
}

// readCAs returns the certificates in a PEM file, both as a pool and as a list. If path is empty, readCAs
// returns a nil pool, which makes crypto/tls use the operating system's CAs.
func readCAs(path string) (pool *x509.CertPool, cas []*x509.Certificate, err error) {
	if path == "" {
		return nil, nil, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, fmt.Errorf("transport: trusted CAs: %w", err)
	}

	pool = x509.NewCertPool()
	for _, der := range pemBlocks(text, "CERTIFICATE") {
		ca, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, nil, fmt.Errorf("transport: trusted CAs: certificate %d in %s: %w", len(cas)+1, path, err)
		}
		pool.AddCert(ca)
		cas = append(cas, ca)
	}
	if len(cas) == 0 {
		return nil, nil, fmt.Errorf("transport: trusted CAs: %s holds no certificate in PEM form", path)
	}
	return pool, cas, nil
}

// pemBlocks returns the contents of all PEM blocks of the given type.
func pemBlocks(text []byte, kind string) (ders [][]byte) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == kind {
			ders = append(ders, block.Bytes)
		}
	}
	return ders
}

// CipherSuite returns the ID of the named cipher suite, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256. It
// also accepts the old names of the two ChaCha20 suites, which lack the _SHA256 suffix.
func CipherSuite(name string) (id uint16, found bool) {
	if strings.HasSuffix(name, "_CHACHA20_POLY1305") {
		name += "_SHA256"
	}
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if suite.Name == name {
			return suite.ID, true
		}
	}
	return 0, false
}
