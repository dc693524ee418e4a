// Package transport sets up the connections between members, and between clients and members (book
// §4.1). It provides listeners and round trippers with timeouts, and TLS with extra checks on
// certificates.
//
// # Timeouts
//
// A TCP read has no timeout of its own, so it may block forever if the peer is cut off. Every read and
// write on a connection between members therefore gets a deadline; see [TimeoutListener] and
// [NewTransport]. An idle stream stays open only because its writer sends heartbeats.
//
// # Certificates
//
// A [TLSInfo] names the certificate to present and the CAs to trust. It can also place three further
// requirements on the other side's certificate:
//
//	AllowedCN         its common name must be one of these
//	AllowedHostname   it must be valid for one of these hosts
//	CRLFile           it must not be in this revocation list
//
// In addition, if a peer's certificate lists host names or IP addresses, the peer must connect from one
// of them. Client ports turn that check off with SkipClientSANVerify, because a client's certificate
// names a service, which may run anywhere.
//
// The checks run during every handshake, including one that resumes an earlier session. That is why
// they use the VerifyConnection hook: the more common VerifyPeerCertificate is skipped on resumption.
//
// A handshake begins with a message from the client, so a client that stays silent ties up a goroutine
// and a file descriptor. Each handshake therefore has its own timeout, and runs outside Accept so that
// it cannot delay other clients.
//
// # Where to start reading
//
// For book §4.1 you need only timeout.go, and url.go explains the URL schemes. The remaining files deal
// with TLS: tlsinfo.go (the settings), listener.go, verify.go (the checks) and selfcert.go.
package transport
