package transport

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// These are the names of the files that SelfCert creates. They are the same as in etcd 3.4.
const (
	selfCertFile = "cert.pem"
	selfKeyFile  = "key.pem"
)

// SelfCert returns a TLSInfo that uses a self-signed certificate stored in dir. If there is no certificate
// yet, or it has expired, SelfCert creates one for the given hosts. Each host is a name or an IP address,
// optionally followed by a port.
//
// A self-signed certificate cannot be verified, so the TLSInfo accepts any server. Connections are
// encrypted but not authenticated.
func SelfCert(dir string, hosts []string, validity time.Duration, now time.Time) (TLSInfo, error) {
	info := TLSInfo{
		CertFile:           filepath.Join(dir, selfCertFile),
		KeyFile:            filepath.Join(dir, selfKeyFile),
		InsecureSkipVerify: true,
	}
	pair, err := load(info.CertFile, info.KeyFile)
	switch {
	case err == nil && now.Before(pair.Leaf.NotAfter):
		return info, nil
	case errors.Is(err, fs.ErrPermission):
		return TLSInfo{}, err
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return TLSInfo{}, fmt.Errorf("%w; remove both files to create new ones", err)
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return TLSInfo{}, fmt.Errorf("transport: self-signed certificate: %w", err)
	}
	cert, key, err := selfSign(hosts, now, now.Add(validity))
	if err != nil {
		return TLSInfo{}, fmt.Errorf("transport: self-signed certificate for %v: %w", hosts, err)
	}
	if err := writePEM(info.KeyFile, "EC PRIVATE KEY", key); err != nil {
		return TLSInfo{}, err
	}
	return info, writePEM(info.CertFile, "CERTIFICATE", cert)
}

// selfSign generates a key and a self-signed certificate for hosts, and returns both in DER form.
func selfSign(hosts []string, from, until time.Time) (cert, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, nil, err
	}

	template := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               pkix.Name{Organization: []string{"etcd"}},
		NotBefore:             from,
		NotAfter:              until,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	for _, host := range hosts {
		if h, _, err := net.SplitHostPort(host); err == nil {
			host = h
		}
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}

	cert, err = x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	if err != nil {
		return nil, nil, err
	}
	key, err = x509.MarshalECPrivateKey(private)
	return cert, key, err
}

func writePEM(path, kind string, der []byte) error {
	text := pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return fmt.Errorf("transport: self-signed certificate: %w", err)
	}
	return nil
}
