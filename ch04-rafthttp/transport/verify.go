package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
)

// These errors are the reasons for rejecting a certificate even though a trusted CA has signed it.
var (
	ErrRevoked      = errors.New("transport: certificate is revoked")
	ErrNotAllowed   = errors.New("transport: the name in the certificate is not allowed")
	ErrWrongAddress = errors.New("transport: the certificate is for another address")
)

// verifyClient checks a client's certificate after crypto/tls has verified its signatures. The error
// message begins in the same way as etcd's, because monitoring tools search the logs for that text.
func (info TLSInfo) verifyClient(
	state tls.ConnectionState, trusted []*x509.Certificate, hello *tls.ClientHelloInfo,
) error {
	if len(state.PeerCertificates) == 0 {
		return nil // if a certificate were required, the handshake would already have failed
	}

	err := info.verify(state, trusted)
	if err == nil && !info.SkipClientSANVerify {
		err = checkAddress(hello.Context(), net.DefaultResolver, state.PeerCertificates[0], hello.Conn.RemoteAddr())
	}
	if err != nil {
		return fmt.Errorf("client certificate authentication failed: %w", err)
	}
	return nil
}

// verify checks the other side's certificate against the allowed names and the revocation list. Clients
// perform this check as well as servers, because a member also sends its data to the peers that it dials.
func (info TLSInfo) verify(state tls.ConnectionState, trusted []*x509.Certificate) error {
	cert := state.PeerCertificates[0]
	if !allows(info.AllowedCN, func(name string) bool { return name == cert.Subject.CommonName }) {
		return fmt.Errorf("%w: common name %q, want %q", ErrNotAllowed, cert.Subject.CommonName, info.AllowedCN)
	}
	if !allows(info.AllowedHostname, func(name string) bool { return cert.VerifyHostname(name) == nil }) {
		return fmt.Errorf("%w: hosts %v %v, want %q",
			ErrNotAllowed, cert.DNSNames, cert.IPAddresses, info.AllowedHostname)
	}
	if info.CRLFile == "" {
		return nil
	}
	return checkRevoked(info.CRLFile, state.VerifiedChains, trusted)
}

// allows reports whether matches returns true for any name in a comma-separated list. An empty list allows
// everything. The whole list is also tried as a single name, because etcd 3.4 accepts only one name, and that
// name may contain a comma, as in "Acme, Inc.".
func allows(list string, matches func(name string) bool) bool {
	if list == "" {
		return true
	}
	names := append(strings.Split(list, ","), list)
	return slices.ContainsFunc(names, func(name string) bool {
		name = strings.TrimSpace(name)
		return name != "" && matches(name)
	})
}

// resolver is the part of net.Resolver that checkAddress needs.
type resolver interface {
	LookupAddr(ctx context.Context, addr string) (names []string, err error)
	LookupHost(ctx context.Context, name string) (addrs []string, err error)
}

// checkAddress returns an error unless the client is connecting from an address that its certificate
// covers. The certificate may list the address itself, a host name that resolves to the address, or the name
// that a reverse lookup of the address returns. A certificate that lists no addresses or hosts is valid
// everywhere.
func checkAddress(ctx context.Context, dns resolver, cert *x509.Certificate, remote net.Addr) error {
	from, err := netip.ParseAddrPort(remote.String())
	if err != nil || len(cert.IPAddresses)+len(cert.DNSNames) == 0 {
		return nil // if the address cannot be parsed, this is not an IP network
	}

	ip := from.Addr().WithZone("").String()
	if cert.VerifyHostname(ip) == nil || len(cert.DNSNames) > 0 && resolves(ctx, dns, cert.DNSNames, ip) {
		return nil
	}
	return fmt.Errorf("%w: the client is at %s, but the certificate is for %v %v",
		ErrWrongAddress, ip, cert.IPAddresses, cert.DNSNames)
}

// resolves reports whether a forward or reverse DNS lookup associates ip with one of the hosts. The lookups
// run concurrently, so that a single hanging lookup cannot use up the handshake's whole timeout.
func resolves(ctx context.Context, dns resolver, hosts []string, ip string) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	found := make(chan bool, len(hosts)+1)
	for _, host := range hosts {
		go func() {
			addrs, _ := dns.LookupHost(ctx, host) // a failed lookup simply matches nothing
			found <- slices.Contains(addrs, ip)
		}()
	}
	go func() {
		names, _ := dns.LookupAddr(ctx, ip)
		found <- slices.ContainsFunc(names, func(name string) bool { return covers(hosts, name) })
	}()

	for range cap(found) {
		if <-found {
			return true
		}
	}
	return false
}

// covers reports whether name matches one of the hosts. As in etcd, a wildcard matches any number of labels,
// so *.svc covers pod.set.svc. (In x509.Certificate.VerifyHostname, a wildcard matches only one label.)
func covers(hosts []string, name string) bool {
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	return slices.ContainsFunc(hosts, func(host string) bool {
		host = strings.ToLower(host)
		return host == name || strings.HasPrefix(host, "*.") && strings.HasSuffix(name, host[1:])
	})
}

// revocationList is the parsed form of a certificate revocation list (CRL).
//
//nolint:staticcheck // Only the deprecated parser reads version 1 lists; see readCRL.
type revocationList = pkix.TBSCertificateList

// checkRevoked returns an error if every chain to a trusted CA contains a revoked certificate, which may belong
// to the peer itself or to an intermediate CA. The revocation file is read on every call, so that changes take
// effect immediately. If the file cannot be read, every certificate is rejected.
func checkRevoked(file string, chains [][]*x509.Certificate, trusted []*x509.Certificate) error {
	lists, err := readCRL(file)
	if err != nil {
		return err
	}
	for _, chain := range chains {
		err = revokedIn(chain, lists, slices.Concat(chain, trusted))
		if err == nil {
			break
		}
	}
	return err
}

// revokedIn returns an error if one of the revocation lists contains the serial number of a certificate in the
// chain.
//
// Serial numbers are unique only per issuer, so a list from a known CA applies only to that CA's
// certificates. A list from an unknown issuer applies to every certificate, because ignoring the list could let
// revoked clients in. The lists' signatures are not checked, because their file is trusted just as the CA file is.
func revokedIn(chain []*x509.Certificate, lists []revocationList, known []*x509.Certificate) error {
	for _, list := range lists {
		var name pkix.Name
		name.FillFromRDNSequence(&list.Issuer)
		issuer := name.String()
		isKnown := slices.ContainsFunc(known, func(ca *x509.Certificate) bool {
			return ca.IsCA && ca.Subject.String() == issuer
		})

		for i, cert := range chain {
			// Skip the root, whose serial number may happen to equal that of a revoked client.
			isRoot := i > 0 && slices.Equal(cert.RawSubject, cert.RawIssuer)
			if isRoot || isKnown && issuer != cert.Issuer.String() {
				continue
			}
			for _, entry := range list.RevokedCertificates {
				if entry.SerialNumber.Cmp(cert.SerialNumber) == 0 {
					return fmt.Errorf("%w: serial number %x, of %q, in the list of %q",
						ErrRevoked, cert.SerialNumber, cert.Subject, issuer)
				}
			}
		}
	}
	return nil
}

// readCRL reads a file that contains either any number of revocation lists in PEM form, or one in DER form.
func readCRL(path string) (lists []revocationList, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("transport: revocation list: %w", err)
	}
	ders := pemBlocks(text, "X509 CRL")
	if len(ders) == 0 {
		ders = [][]byte{text}
	}

	for _, der := range ders {
		//nolint:staticcheck // ParseRevocationList refuses version 1, which openssl writes without a crlnumber.
		list, err := x509.ParseDERCRL(der)
		if err != nil {
			return nil, fmt.Errorf("transport: %s is not a revocation list in PEM or DER form: %w", path, err)
		}
		lists = append(lists, list.TBSCertList)
	}
	return lists, nil
}
