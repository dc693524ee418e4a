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

// TLSInfo has the certificate files and the checks for one kind of connection. The zero value means
// no TLS.
//
//  1. Files are read at each handshake, so a renewed certificate is used at once.
//  2. The other side's certificate is checked in each handshake, also of a resumed session.
type TLSInfo struct {
	CertFile, KeyFile string // the certificate of the server, and of the client

	// ClientCertFile and ClientKeyFile are the certificate of the client instead, if set.
	ClientCertFile, ClientKeyFile string

	TrustedCAFile  string // the CAs that may have signed the other side's certificate
	ClientCertAuth bool   // a client must have a certificate

	CRLFile string // a list of revoked certificates, in PEM or DER form

	// SkipClientSANVerify lets a client connect from an address that is not in its certificate.
	AllowedCN       string
	AllowedHostname string

	// SkipClientSANVerify lets a client connect from an address that is not listed in its certificate.
	SkipClientSANVerify bool

	InsecureSkipVerify bool   // accept any certificate of a server
	ServerName         string // the name in the server's certificate, if it is not the dialed one

	CipherSuites []uint16 // of TLS 1.2; nil = Go's default

	MinVersion, MaxVersion uint16 // 0 = TLS 1.2, and the latest
}

// ErrIncomplete means that there is a certificate file without a key file, or the other way round.
var ErrIncomplete = errors.New("transport: a certificate file and a key file must be given together")

// Empty reports whether there are no certificate files: then there is no TLS.
func (info TLSInfo) Empty() bool {
	return info.CertFile == "" && info.KeyFile == "" && info.TrustedCAFile == ""
}

// ServerConfig returns the configuration of a listener.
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
	// The server's order counts. A proxy that offers both needs HTTP/2 for gRPC.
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

// RequiresClientCert reports whether a client must have a certificate. Every check of client
// certificates requires one; as in etcd, a trusted CA is enough.
func (info TLSInfo) RequiresClientCert() bool {
	return info.ClientCertAuth || info.TrustedCAFile != "" || info.AllowedCN != "" || info.AllowedHostname != "" || info.CRLFile != ""
}

// ClientConfig returns the configuration of a dialer.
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

// base checks that all files can be read: an error at the start is better than one at each
// handshake.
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
		MinVersion: max(info.MinVersion, tls.VersionTLS12), MaxVersion: info.MaxVersion,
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

// readCAs returns the certificates in a file. Without a file the pool is nil, which stands for the
// CAs of the operating system.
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

// pemBlocks returns the contents of the blocks of one type.
func pemBlocks(text []byte, kind string) (ders [][]byte) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == kind {
			ders = append(ders, block.Bytes)
		}
	}
	return ders
}

// CipherSuite returns the cipher suite with this name, such as
// TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256. Two suites also have an old name that ends with
// _CHACHA20_POLY1305, without the hash.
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
