package embed

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"time"

	"insideetcd/ch04-rafthttp/transport"
)

// A member stores its self-signed certificates in these subdirectories of its data directory, as etcd 3.4
// does.
var (
	clientFixtures = filepath.Join("fixtures", "client")
	peerFixtures   = filepath.Join("fixtures", "peer")
)

const year = 365 * 24 * time.Hour

// secure reports whether a URL requires TLS.
func secure(u url.URL) bool { return u.Scheme == "https" || u.Scheme == "unixs" }

// checkTLS checks that the TLS settings are consistent. It reads no files; prepareTLS does that later.
func (c *Config) checkTLS() error {
	if _, err := c.cipherSuites(); err != nil {
		return err
	}
	if _, _, err := c.tlsVersions(); err != nil {
		return err
	}
	if c.PeerTLSInfo.AllowedCN != "" && c.PeerTLSInfo.AllowedHostname != "" {
		return errors.New("--peer-cert-allowed-cn and --peer-cert-allowed-hostname cannot be used together")
	}
	if c.SelfSignedCertValidity == 0 && (c.ClientAutoTLS || c.PeerAutoTLS) {
		return errors.New("--self-signed-cert-validity must be at least one year")
	}

	for _, l := range c.listenFlags() {
		info, auto, prefix := c.ClientTLSInfo, c.ClientAutoTLS, "--"
		if l.peers {
			info, auto, prefix = c.PeerTLSInfo, c.PeerAutoTLS, "--peer-"
		}
		if (info.CertFile == "") != (info.KeyFile == "") {
			return fmt.Errorf("%scert-file and %skey-file must be set together: got %q and %q",
				prefix, prefix, info.CertFile, info.KeyFile)
		}
		i := slices.IndexFunc(l.urls, secure)
		if i >= 0 && info.CertFile == "" && !auto {
			return fmt.Errorf("%s: %s needs a certificate: give %scert-file and %skey-file, or %sauto-tls",
				l.flag, l.urls[i].String(), prefix, prefix, prefix)
		}
	}

	// A member with a self-signed certificate verifies no peer that it dials, and no peer could verify it.
	peer := c.PeerTLSInfo
	if c.PeerAutoTLS && peer.CertFile == "" && peer.RequiresClientCert() {
		return errors.New("--peer-auto-tls cannot be used with --peer-client-cert-auth, --peer-trusted-ca-file or another " +
			"check of certificates, because no CA signs its certificate: " +
			"remove those flags, or give --peer-cert-file and --peer-key-file")
	}

	if err := checkEffect(c.ClientTLSInfo, c.urlsForClients(), "client", "--"); err != nil {
		return err
	}
	return checkEffect(peer, c.ListenPeerUrls, "peer", "--peer-")
}

func (c *Config) urlsForClients() []url.URL {
	return slices.Concat(c.ListenClientUrls, c.ListenClientHttpUrls, c.ListenMetricsUrls)
}

// checkEffect returns an error if info asks for certificates to be checked, but the rest of the
// configuration makes that impossible. In that situation etcd 3.4 starts anyway and lets everyone in.
// The side and prefix arguments build the flag names in the error. Pass "client" and "--" for clients,
// and "peer" and "--peer-" for peers.
func checkEffect(info transport.TLSInfo, listen []url.URL, side, prefix string) error {
	var flag string
	switch {
	case info.CRLFile != "":
		flag = "--" + side + "-crl-file"
	case info.AllowedCN != "":
		flag = "--" + side + "-cert-allowed-cn"
	case info.AllowedHostname != "":
		flag = "--" + side + "-cert-allowed-hostname"
	case info.ClientCertAuth:
		flag = prefix + "client-cert-auth"
	default:
		return nil
	}

	if !slices.ContainsFunc(listen, secure) {
		return fmt.Errorf("%s has no effect without TLS: remove it, or begin --listen-%s-urls with https", flag, side)
	}
	if info.TrustedCAFile == "" && !info.ClientCertAuth {
		return fmt.Errorf("%s has no effect without a CA: remove it, or give %strusted-ca-file", flag, prefix)
	}
	return nil
}

// tlsVersions returns the oldest and newest TLS versions to accept. A result of 0 selects Go's default.
func (c *Config) tlsVersions() (oldest, newest uint16, err error) {
	known := map[string]uint16{"": 0, "TLS1.2": tls.VersionTLS12, "TLS1.3": tls.VersionTLS13}
	oldest, foundOldest := known[c.TlsMinVersion]
	newest, foundNewest := known[c.TlsMaxVersion]
	switch {
	case !foundOldest:
		err = fmt.Errorf("--tls-min-version %q is neither TLS1.2 nor TLS1.3", c.TlsMinVersion)
	case !foundNewest:
		err = fmt.Errorf("--tls-max-version %q is neither TLS1.2 nor TLS1.3", c.TlsMaxVersion)
	case newest != 0 && oldest > newest:
		err = fmt.Errorf("--tls-min-version %s is later than --tls-max-version %s", c.TlsMinVersion, c.TlsMaxVersion)
	case oldest == tls.VersionTLS13 && len(c.CipherSuites) > 0:
		err = errors.New("--cipher-suites applies only to TLS 1.2, which --tls-min-version TLS1.3 excludes")
	}
	return oldest, newest, err
}

func (c *Config) cipherSuites() (suites []uint16, err error) {
	for _, name := range c.CipherSuites {
		id, found := transport.CipherSuite(name)
		if !found {
			return nil, fmt.Errorf("--cipher-suites: unexpected TLS cipher suite %q", name)
		}
		suites = append(suites, id)
	}
	return suites, nil
}

// prepareTLS generates any self-signed certificates and loads all certificate files. That way a bad file
// prevents the server from starting, instead of failing every handshake later.
func (c *Config) prepareTLS() (err error) {
	c.ClientTLSInfo.SkipClientSANVerify = true // as in etcd, only peers have their addresses checked
	c.ClientTLSInfo, err = c.prepared(c.ClientTLSInfo, c.ClientAutoTLS, c.urlsForClients(), clientFixtures)
	if err != nil {
		return fmt.Errorf("TLS for clients: %w", err)
	}

	c.PeerTLSInfo, err = c.prepared(c.PeerTLSInfo, c.PeerAutoTLS, c.ListenPeerUrls, peerFixtures)
	if err != nil {
		return fmt.Errorf("TLS for peers: %w", err)
	}
	return nil
}

// prepared returns a copy of info with the configured cipher suites and TLS versions filled in. If auto is
// set and info has no certificate, a self-signed certificate is generated in dir, which is relative to the
// data directory. As in etcd, that happens even if no listen URL uses TLS. The peer settings need
// this, because a member that listens on http may have to dial one that listens on https. If a listen URL
// does use TLS, prepared checks that the files named in info can be loaded.
func (c *Config) prepared(info transport.TLSInfo, auto bool, listen []url.URL, dir string) (transport.TLSInfo, error) {
	if auto && info.CertFile != "" {
		c.logger().Warn("a certificate was provided, so no self-signed one is created", "cert-file", info.CertFile)
	}
	if auto && info.CertFile == "" {
		validity := time.Duration(c.SelfSignedCertValidity) * year
		made, err := transport.SelfCert(filepath.Join(c.dataDir(), dir), hosts(listen), validity, time.Now())
		if err != nil {
			return info, err
		}
		info.CertFile, info.KeyFile, info.InsecureSkipVerify = made.CertFile, made.KeyFile, made.InsecureSkipVerify
	}

	var err error
	if info.CipherSuites, err = c.cipherSuites(); err != nil {
		return info, err
	}
	if info.MinVersion, info.MaxVersion, err = c.tlsVersions(); err != nil {
		return info, err
	}

	if slices.ContainsFunc(listen, secure) {
		_, err = info.ServerConfig()
	} else if info.CertFile != "" {
		c.logger().Warn("incoming connections are not encrypted, because no listen URL begins with https",
			"cert-file", info.CertFile)
	}
	return info, err
}

func hosts(urls []url.URL) []string {
	out := make([]string, len(urls))
	for i := range urls {
		out[i] = urls[i].Host
	}
	return out
}
