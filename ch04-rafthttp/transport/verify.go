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

// Why a certificate is refused that a trusted CA has signed.
var (
	ErrRevoked      = errors.New("transport: certificate is revoked")
	ErrNotAllowed   = errors.New("transport: the name in the certificate is not allowed")
	ErrWrongAddress = errors.New("transport: the certificate is for another address")
)

// verifyClient makes all checks of a client's certificate, except for the signatures, which were
// checked before. The error begins as in etcd, because monitoring searches logs for this text.
func (info TLSInfo) verifyClient(
	state tls.ConnectionState, trusted []*x509.Certificate, hello *tls.ClientHelloInfo,
) error {
	if len(state.PeerCertificates) == 0 {
		return nil // ClientAuth allows it, or the handshake would have failed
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

// verify makes the checks that both ends of a connection make: a member also sends its data to the
// peers that it dials.
func (info TLSInfo) verify(state tls.ConnectionState, trusted []*x509.Certificate) error {
	cert := state.PeerCertificates[0]
	if !allows(info.AllowedCN, func(name string) bool { return name == cert.Subject.CommonName }) {
		return fmt.Errorf("%w: common name %q, want %q", ErrNotAllowed, cert.Subject.CommonName, info.AllowedCN)
	}
	if !allows(info.AllowedHostname, func(name string) bool { return cert.VerifyHostname(name) == nil }) {
		return fmt.Errorf("%w: hosts %v %v, want %q", ErrNotAllowed, cert.DNSNames, cert.IPAddresses, info.AllowedHostname)
	}
	if info.CRLFile == "" {
		return nil
	}
	return checkRevoked(info.CRLFile, state.VerifiedChains, trusted)
}

// allows reports whether a list of names, separated by commas, is empty or has a name that matches.
// The whole list is a name too: etcd 3.4 takes only one, which may be "Acme, Inc.".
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

// checkAddress returns an error unless a client connects from an address that its certificate
// names: as an address, as a host that resolves to it, or as the host that it resolves to in
// reverse. A certificate without addresses and hosts is valid for any address.
func checkAddress(ctx context.Context, dns resolver, cert *x509.Certificate, remote net.Addr) error {
	from, err := netip.ParseAddrPort(remote.String())
	if err != nil || len(cert.IPAddresses)+len(cert.DNSNames) == 0 {
		return nil // after an error: not an IP network
	}
	ip := from.Addr().WithZone("").String()
	if cert.VerifyHostname(ip) == nil || len(cert.DNSNames) > 0 && resolves(ctx, dns, cert.DNSNames, ip) {
		return nil
	}
	return fmt.Errorf("%w: the client is at %s, the certificate is for %v %v", ErrWrongAddress, ip, cert.IPAddresses, cert.DNSNames)
}

// resolves reports whether one of the hosts has this address. The lookups run concurrently, so that
// one without a response does not use up the time of the handshake.
func resolves(ctx context.Context, dns resolver, hosts []string, ip string) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	found := make(chan bool, len(hosts)+1)
	for _, host := range hosts {
		go func() {
			addrs, _ := dns.LookupHost(ctx, host) // after an error there are none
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

// covers reports whether name is one of the hosts. As in etcd, and unlike in VerifyHostname, a
// wildcard stands for any number of labels: *.svc covers pod.set.svc.
func covers(hosts []string, name string) bool {
	name = strings.ToLower(strings.TrimSuffix(name, "."))
	return slices.ContainsFunc(hosts, func(host string) bool {
		host = strings.ToLower(host)
		return host == name || strings.HasPrefix(host, "*.") && strings.HasSuffix(name, host[1:])
	})
}

// revocationList is the content of a CRL.
//
//nolint:staticcheck // Only the deprecated parser reads lists of version 1: see readCRL.
type revocationList = pkix.TBSCertificateList

// checkRevoked returns an error if every chain to a trusted CA has a revoked certificate, which may
// be an intermediate CA's. The file is read each time, so a change has effect at once. If it
// cannot be read, all certificates are refused.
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

// revokedIn returns an error if a list has the serial number of a certificate in the chain.
//
// A serial number is unique only for its issuer, so the list of another known CA does not count.
// Every other list does, and its signature is not checked: its file is trusted like the CA
// file, and a list that is ignored would let revoked clients in.
func revokedIn(chain []*x509.Certificate, lists []revocationList, known []*x509.Certificate) error {
	for _, list := range lists {
		var name pkix.Name
		name.FillFromRDNSequence(&list.Issuer)
		issuer := name.String()
		isKnown := slices.ContainsFunc(known, func(ca *x509.Certificate) bool { return ca.IsCA && ca.Subject.String() == issuer })
		for i, cert := range chain {
			isRoot := i > 0 && slices.Equal(cert.RawSubject, cert.RawIssuer) // its number may be a client's too
			if isRoot || isKnown && issuer != cert.Issuer.String() {
				continue
			}
			for _, entry := range list.RevokedCertificates {
				if entry.SerialNumber.Cmp(cert.SerialNumber) == 0 {
					return fmt.Errorf("%w: serial number %x, of %q, in the list of %q", ErrRevoked, cert.SerialNumber, cert.Subject, issuer)
				}
			}
		}
	}
	return nil
}

// readCRL reads one or more lists in PEM form, or one in DER form.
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
