// Package testcert creates certificate authorities, certificates and revocation lists for tests.
package testcert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A CA is a certificate authority.
type CA struct {
	File string // path of the CA's own certificate, in PEM format
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	dir  string
	last atomic.Int64 // latest serial number; atomic because parallel tests share a CA
}

// A Name describes the certificate that [CA.Issue] should create.
type Name struct {
	CN    string
	IPs   []string // nil means 127.0.0.1
	Hosts []string
	Until time.Time // expiry time; the default is 24 hours from now
	Edit  Edit      // may be nil
}

// An Edit changes a certificate before it is signed.
type Edit func(*x509.Certificate)

// NewCA creates a self-signed CA. Its files are removed when the test ends.
func NewCA(t testing.TB, cn string, edits ...Edit) *CA { return newCA(t, cn, nil, edits) }

// NewCA creates an intermediate CA that is signed by ca.
func (ca *CA) NewCA(t testing.TB, cn string, edits ...Edit) *CA { return newCA(t, cn, ca, edits) }

func newCA(t testing.TB, cn string, issuer *CA, edits []Edit) *CA {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	ca := &CA{key: key, dir: t.TempDir()}
	ca.last.Store(1)

	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: cn},
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(24 * time.Hour),
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	parent, signer := template, key
	if issuer != nil {
		template.SerialNumber = big.NewInt(issuer.last.Add(1))
		parent, signer = issuer.cert, issuer.key
	}
	for _, edit := range edits {
		edit(template)
	}

	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	require.NoError(t, err)
	ca.cert, err = x509.ParseCertificate(der)
	require.NoError(t, err)
	ca.File = ca.write(t, cn+".pem", "CERTIFICATE", der)
	return ca
}

// Issue creates a certificate that is valid for both servers and clients, and returns the paths of
// the certificate file and the key file.
func (ca *CA) Issue(t testing.TB, name Name) (certFile, keyFile string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	if name.Until.IsZero() {
		name.Until = time.Now().Add(24 * time.Hour)
	}
	if name.IPs == nil {
		name.IPs = []string{"127.0.0.1"}
	}

	template := &x509.Certificate{
		SerialNumber: big.NewInt(ca.last.Add(1)),
		Subject:      pkix.Name{CommonName: name.CN},
		DNSNames:     name.Hosts,
		NotBefore:    time.Now().Add(-time.Hour),
		NotAfter:     name.Until,
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, ip := range name.IPs {
		template.IPAddresses = append(template.IPAddresses, net.ParseIP(ip))
	}
	if name.Edit != nil {
		name.Edit(template)
	}

	// Go refuses to create a certificate with a negative serial number, although other programs allow
	// it. To get such a certificate, patch in the number afterward.
	serial := template.SerialNumber
	template.SerialNumber = new(big.Int).Abs(serial)
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, &key.PublicKey, ca.key)
	require.NoError(t, err)
	if serial.Sign() < 0 {
		der = ca.withSerial(t, der, serial)
	}

	keyDER, err := x509.MarshalECPrivateKey(key)
	require.NoError(t, err)
	certFile = ca.write(t, "*-"+name.CN+".crt", "CERTIFICATE", der)
	keyFile = ca.write(t, "*-"+name.CN+".key", "EC PRIVATE KEY", keyDER)
	return certFile, keyFile
}

// withSerial replaces the serial number in a certificate, and signs the certificate again.
func (ca *CA) withSerial(t testing.TB, der []byte, serial *big.Int) []byte {
	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	var fields []asn1.RawValue // the serial number is the second field, after the version
	_, err = asn1.Unmarshal(cert.RawTBSCertificate, &fields)
	require.NoError(t, err)
	fields[1].FullBytes, err = asn1.Marshal(serial)
	require.NoError(t, err)
	return ca.sign(t, fields)
}

// Revoke revokes the certificates in certFiles, and returns the path of the revocation list.
func (ca *CA) Revoke(t testing.TB, certFiles ...string) string { return ca.revoke(t, 2, certFiles) }

// RevokeV1 is like [CA.Revoke], but writes a version 1 list, as OpenSSL does when no crlnumber is
// configured.
func (ca *CA) RevokeV1(t testing.TB, certFiles ...string) string { return ca.revoke(t, 1, certFiles) }

func (ca *CA) revoke(t testing.TB, version int, certFiles []string) string {
	now := time.Now().UTC()
	//nolint:staticcheck // x509.CreateRevocationList cannot write a list of version 1.
	list := pkix.TBSCertificateList{
		Version:    version - 1,
		Signature:  ecdsaWithSHA256,
		Issuer:     ca.cert.Subject.ToRDNSequence(),
		ThisUpdate: now.Add(-time.Hour),
		NextUpdate: now.Add(time.Hour),
	}
	for _, file := range certFiles {
		list.RevokedCertificates = append(list.RevokedCertificates,
			pkix.RevokedCertificate{SerialNumber: Read(t, file).SerialNumber, RevocationTime: list.ThisUpdate})
	}
	return ca.write(t, "*.crl", "X509 CRL", ca.sign(t, list))
}

var ecdsaWithSHA256 = pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 2}}

// sign encodes and signs the body of a certificate or a revocation list (RFC 5280 §4.1, §5.1).
func (ca *CA) sign(t testing.TB, content any) []byte {
	der, err := asn1.Marshal(content)
	require.NoError(t, err)
	hash := sha256.Sum256(der)
	signature, err := ecdsa.SignASN1(rand.Reader, ca.key, hash[:])
	require.NoError(t, err)

	bits := asn1.BitString{Bytes: signature, BitLength: 8 * len(signature)}
	der, err = asn1.Marshal([]any{asn1.RawValue{FullBytes: der}, ecdsaWithSHA256, bits})
	require.NoError(t, err)
	return der
}

// Read returns the first certificate in a file.
func Read(t testing.TB, file string) *x509.Certificate {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	block, _ := pem.Decode(text)
	cert, err := x509.ParseCertificate(block.Bytes)
	require.NoError(t, err)
	return cert
}

// Join concatenates several files, for example to form a chain or a CA bundle, and returns the path
// of the result.
func Join(t testing.TB, files ...string) string {
	var all []byte
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		all = append(all, text...)
	}
	joined := filepath.Join(t.TempDir(), "joined.pem")
	require.NoError(t, os.WriteFile(joined, all, 0o600))
	return joined
}

func (ca *CA) write(t testing.TB, pattern, kind string, der []byte) string {
	f, err := os.CreateTemp(ca.dir, filepath.Base(pattern))
	require.NoError(t, err)
	require.NoError(t, pem.Encode(f, &pem.Block{Type: kind, Bytes: der}))
	require.NoError(t, f.Close())
	return f.Name()
}
