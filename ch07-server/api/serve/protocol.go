package serve

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"slices"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/credentials"

	"insideetcd/ch04-rafthttp/transport"
)

// A protocol recognises clients by their first bytes. decided is true when further bytes cannot
// change the result.
type protocol func(c net.Conn, head []byte) (speaks, decided bool)

// handshakeRecord is the first byte of a TLS connection (RFC 8446 §5.1), and only of those.
const handshakeRecord = 0x16

func overTLS(_ net.Conn, head []byte) (speaks, decided bool) {
	return len(head) > 0 && head[0] == handshakeRecord, len(head) > 0
}

// onlyGRPC recognises connections that carry nothing but gRPC. Without TLS these are all that begin
// with the preface of HTTP/2 (RFC 9113 §3.4), as in etcd.
//
// With TLS, browsers and proxies use HTTP/2 too, and a proxy mixes gRPC with other requests on one
// connection. Its first request would not show that, and a gRPC client sends none before it has the
// server's settings. So the client's settings decide. In doubt the result is false: net/http serves
// gRPC too, only more slowly.
func onlyGRPC(c net.Conn, head []byte) (speaks, decided bool) {
	frame, isHTTP2 := bytes.CutPrefix(head, []byte(http2.ClientPreface))
	switch {
	case !isHTTP2:
		return false, !bytes.HasPrefix([]byte(http2.ClientPreface), head)
	case tlsOf(c) == nil:
		return true, true
	case slices.Contains(transport.OfferedProtocols(c), "http/1.1"):
		return false, true
	}
	rest := bytes.NewBuffer(frame)
	header, err := http2.ReadFrameHeader(rest) // the first frame has the settings
	if err != nil || rest.Len() < int(header.Length) {
		return false, false
	}
	return areSettingsOfGRPC(rest.Next(int(header.Length))), true
}

// areSettingsOfGRPC knows the settings of gRPC's libraries. Those for Go and Node change at most two
// sizes. Those for Java and C (with Python, Ruby and PHP) allow the server no streams of its own.
// haproxy, nginx, curl and net/http do neither.
func areSettingsOfGRPC(settings []byte) bool {
	const settingBytes = 6 // an ID and a value (RFC 9113 §6.5.1)
	onlySizes := true
	for ; len(settings) >= settingBytes; settings = settings[settingBytes:] {
		id := http2.SettingID(binary.BigEndian.Uint16(settings))
		value := binary.BigEndian.Uint32(settings[2:])
		if id == http2.SettingMaxConcurrentStreams && value == 0 {
			return true
		}
		onlySizes = onlySizes && (id == http2.SettingInitialWindowSize || id == http2.SettingMaxHeaderListSize)
	}
	return onlySizes
}

// Credentials give a gRPC server the TLS state of connections whose handshake is done, so that a call
// knows the certificate of its client. They do not encrypt anything: the listener has done so, and a
// connection without TLS stays without.
func Credentials() credentials.TransportCredentials { return establishedTLS{} }

type establishedTLS struct{}

// ServerHandshake returns c unchanged, with a credentials.TLSInfo if it uses TLS.
func (establishedTLS) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if state := tlsOf(c); state != nil {
		return c, credentials.TLSInfo{
			State:          *state,
			CommonAuthInfo: credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity},
		}, nil
	}
	return c, plain{credentials.CommonAuthInfo{SecurityLevel: credentials.NoSecurity}}, nil
}

// tlsOf returns the TLS state of an accepted connection, nil without TLS.
func tlsOf(c net.Conn) *tls.ConnectionState {
	if s, ok := c.(*sniffed); ok {
		c = s.Conn
	}
	if secured, ok := c.(*tls.Conn); ok {
		state := secured.ConnectionState()
		return &state
	}
	return nil
}

// plain is the AuthInfo of a connection without TLS.
type plain struct{ credentials.CommonAuthInfo }

func (plain) AuthType() string { return "none" }

// ClientHandshake returns an error: these credentials are for a server.
func (establishedTLS) ClientHandshake(context.Context, string, net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errors.New("serve: these credentials are for a server")
}

func (establishedTLS) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "tls"}
}

func (h establishedTLS) Clone() credentials.TransportCredentials { return h }

func (establishedTLS) OverrideServerName(string) error { return nil }
