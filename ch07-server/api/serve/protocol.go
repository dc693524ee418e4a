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

// A protocol is a function that examines head, the first bytes received on c, and reports whether c
// speaks a particular protocol. If the function needs more bytes to tell, decided is false.
type protocol func(c net.Conn, head []byte) (speaks, decided bool)

// handshakeRecord is the first byte of every TLS connection (RFC 8446 §5.1). No HTTP request starts
// with it.
const handshakeRecord = 0x16

func overTLS(_ net.Conn, head []byte) (speaks, decided bool) {
	return len(head) > 0 && head[0] == handshakeRecord, len(head) > 0
}

// onlyGRPC recognizes connections that will carry nothing but gRPC. Without TLS it assumes, as etcd
// does, that every connection that begins with the HTTP/2 preface (RFC 9113 §3.4) carries only gRPC.
//
// With TLS, browsers and proxies use HTTP/2 too, and a proxy may mix gRPC and other requests on one
// connection. Looking at the first request would not reveal that, and a gRPC client sends no
// request anyway until it has received the server's settings. The decision is therefore based on
// the client's SETTINGS frame. When in doubt, onlyGRPC returns false, because net/http can serve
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
	header, err := http2.ReadFrameHeader(rest) // the first frame is always SETTINGS
	if err != nil || rest.Len() < int(header.Length) {
		return false, false
	}
	return areSettingsOfGRPC(rest.Next(int(header.Length))), true
}

// areSettingsOfGRPC reports whether the payload of a SETTINGS frame looks as if it came from a gRPC
// library. The libraries for Go and Node set nothing but the window size and the header list size.
// The libraries for Java and C (which Python, Ruby and PHP use) forbid the server to open streams.
// The settings that haproxy, nginx, curl and net/http send fit neither pattern.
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

// Credentials returns gRPC transport credentials for connections on which the listener has already
// performed the TLS handshake, if any. The credentials encrypt nothing themselves. They only expose
// the TLS state, so that a gRPC handler can see the client's certificate.
func Credentials() credentials.TransportCredentials { return establishedTLS{} }

type establishedTLS struct{}

// ServerHandshake returns c unchanged, with a credentials.TLSInfo if c uses TLS.
func (establishedTLS) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if state := tlsOf(c); state != nil {
		return c, credentials.TLSInfo{
			State:          *state,
			CommonAuthInfo: credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity},
		}, nil
	}
	return c, plain{credentials.CommonAuthInfo{SecurityLevel: credentials.NoSecurity}}, nil
}

// tlsOf returns the TLS state of an accepted connection, or nil if it does not use TLS.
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

// ClientHandshake always fails, because these credentials are only for servers.
func (establishedTLS) ClientHandshake(context.Context, string, net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errors.New("serve: these credentials are for a server")
}

func (establishedTLS) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "tls"}
}

func (h establishedTLS) Clone() credentials.TransportCredentials { return h }

func (establishedTLS) OverrideServerName(string) error { return nil }
