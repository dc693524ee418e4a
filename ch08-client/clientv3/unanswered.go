package clientv3

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"google.golang.org/grpc"
	"google.golang.org/grpc/attributes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/hop"
)

// Step is a stage of a call to a member, in this order.
type Step int

const (
	StepResolve Step = iota // the address of the host name
	StepConnect             // a connection, by TCP or to a unix socket
	StepTLS                 // certificates are exchanged and verified
	StepHTTP2               // the server's first frame
	StepCall                // connected: the response to the call itself
)

var stepNames = [...]string{"name resolution", "TCP", "TLS", "HTTP/2", "gRPC"}

// String returns the name of the protocol that the step uses.
func (s Step) String() string { return stepNames[s] }

// EndpointError is the step at which a call to one endpoint failed.
type EndpointError struct {
	Endpoint string // as in Config.Endpoints
	Step     Step
	Err      error // never nil; ErrSilent after a timeout
}

// Error returns "ENDPOINT: STEP: reason".
func (e *EndpointError) Error() string {
	return fmt.Sprintf("%s: %s: %v", e.Endpoint, e.Step, e.Err)
}

// Unwrap lets errors.Is find the reason, such as ErrNoTLS.
func (e *EndpointError) Unwrap() error { return e.Err }

// ErrSilent is the error of a step that did not end before the timeout.
var ErrSilent = errors.New("no answer in time")

// UnansweredError is the error of a call without a response: its time was over, or there was no
// connection and Config.DisableRetry is set. Its text begins with that of Err, and errors.Is(err,
// context.DeadlineExceeded) works as with Err itself.
//
//	context deadline exceeded: 10.0.0.1:2379: TCP: connect: connection refused; 10.0.0.2:2379: gRPC: no response in time
//
// etcd's own client returns the bare context.DeadlineExceeded.
type UnansweredError struct {
	Err error // context.DeadlineExceeded, or gRPC's status Unavailable
	// MayHaveTakenEffect reports that the call was a write that a member may have received. The caller
	// has to read the result before sending it again.
	MayHaveTakenEffect bool
	Endpoints          []*EndpointError // one for each endpoint of the client, in its order
}

// Error is Short, followed by the error of each endpoint.
func (e *UnansweredError) Error() string {
	reasons := make([]string, len(e.Endpoints))
	for i, endpoint := range e.Endpoints {
		reasons[i] = endpoint.Error()
	}
	return e.Short() + ": " + strings.Join(reasons, "; ")
}

// Short is the text without the endpoints, as etcd's own client returns it.
func (e *UnansweredError) Short() string {
	if status.Code(e.Err) == codes.Unavailable {
		return "no connection" // gRPC's text has the error of one endpoint
	}
	return e.Err.Error()
}

// Unwrap returns Err, but not the errors of the endpoints.
func (e *UnansweredError) Unwrap() error { return e.Err }

// callUnary makes every call except streams. If there was no response, the error has the step that each
// endpoint reached.
func (c *Client) callUnary(
	ctx context.Context, method string, req, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	c.cfg.Hop.AtCall(ctx, hop.Sent, 0)
	if err := c.retryUnary(ctx, method, req, reply, conn, invoke, options...); err != nil {
		return c.explain(err, isRepeatable(options))
	}
	c.cfg.Hop.AtCall(ctx, hop.Returned, 0)
	return nil
}

func (c *Client) openStream(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn,
	method string, open grpc.Streamer, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, conn, method, options...)
	if err != nil {
		return nil, c.explain(err, true)
	}
	return stream, nil
}

// Explain adds to the error of a context the step that each endpoint reached, for a caller that
// stopped waiting for a watch or another stream. Other calls return such an error themselves.
func (c *Client) Explain(err error) error {
	return toErr(c.ctx, c.explain(status.FromContextError(err).Err(), true))
}

func (c *Client) explain(err error, read bool) error {
	code := status.Code(err)
	sent := c.attempts.everConnected() && !neverSent(status.Convert(err).Message())
	if code != codes.DeadlineExceeded && (code != codes.Unavailable || sent) {
		return err // the server answered, or the connection broke during the call
	}
	endpoints := c.attempts.describe(c.endpoints.get())
	if len(endpoints) == 0 {
		return err
	}
	return &UnansweredError{Err: err, MayHaveTakenEffect: sent && !read, Endpoints: endpoints}
}

// neverSent recognises gRPC's messages for a call that got no connection. If gRPC changes them, the
// result is only more careful: the request counts as sent.
func neverSent(message string) bool {
	for _, words := range []string{
		"latest balancer error: ", "while waiting for connections to become ready",
		"transport: Error while dialing", "transport: authentication handshake failed", "error reading server preface",
	} {
		if strings.Contains(message, words) {
			return true
		}
	}
	return false
}

// attempts records how far the client got when it connected to each endpoint. Calls on an open
// connection do not change it.
//
//  1. A failure is kept until a later attempt gets beyond the step that failed. gRPC retries
//     soon, and a call that ends during the next attempt has to report the failure.
type attempts struct {
	mu         sync.Mutex
	byEndpoint map[string]attempt
	connected  bool // true after the first connection; before that no request was sent
}

// attempt is the last step of connecting to an endpoint. Err is nil while the step runs.
type attempt struct {
	EndpointError
	during Step // the running step when Err was found: with TLS 1.3 a certificate is refused after the handshake
}

func newAttempts() *attempts { return &attempts{byEndpoint: map[string]attempt{}} }

// begin records that a step has begun.
func (r *attempts) begin(endpoint string, step Step) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if before := r.byEndpoint[endpoint]; before.Err != nil && step <= before.during {
		return // 1
	}
	r.byEndpoint[endpoint] = attempt{EndpointError{Endpoint: endpoint, Step: step}, step}
	r.connected = r.connected || step == StepCall
}

func (r *attempts) everConnected() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.connected
}

// failed records why a step failed. A timeout does not replace an earlier error: gRPC may close a
// connection before it has read why the server refuses it.
func (r *attempts) failed(endpoint string, during, step Step, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if before := r.byEndpoint[endpoint]; before.Err != nil && during <= before.during && errors.Is(err, ErrSilent) {
		return // 1
	}
	r.byEndpoint[endpoint] = attempt{EndpointError{Endpoint: endpoint, Step: step, Err: err}, during}
}

// describe lists the endpoints that were tried.
func (r *attempts) describe(endpoints []string) (all []*EndpointError) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range endpoints {
		if p, ok := r.byEndpoint[name]; ok {
			if p.Err == nil {
				p.Err = ErrSilent
			}
			all = append(all, &p.EndpointError)
		}
	}
	return all
}

// endpointKey is the attribute of an address that holds its endpoint. gRPC passes it to the dialer and
// to the handshake.
type endpointKey struct{}

func endpointAttribute(name string) *attributes.Attributes {
	return attributes.New(endpointKey{}, name)
}

func endpointOf(ctx context.Context) string {
	name, _ := credentials.ClientHandshakeInfoFromContext(ctx).Attributes.Value(endpointKey{}).(string)
	return name
}

// dial connects to an address from forResolver. It uses no proxy from the environment: members are
// reached directly.
func (r *attempts) dial(ctx context.Context, addr string) (net.Conn, error) {
	endpoint := endpointOf(ctx)
	r.begin(endpoint, StepResolve)
	d := net.Dialer{Control: func(string, string, syscall.RawConn) error {
		r.begin(endpoint, StepConnect) // the name is resolved
		return nil
	}}
	network, address, _ := strings.Cut(addr, ":")
	conn, err := d.DialContext(ctx, network, address)
	if err != nil {
		step := StepConnect
		if errors.As(err, new(*net.DNSError)) {
			step = StepResolve
		}
		r.failed(endpoint, step, step, withoutAddress(err))
	}
	return conn, err
}

// withoutAddress removes "dial tcp ADDRESS:", because the error names the endpoint already.
func withoutAddress(err error) error {
	var op *net.OpError
	if !errors.As(err, &op) {
		return err
	}
	if op.Timeout() && !errors.As(err, new(*net.DNSError)) {
		return ErrSilent
	}
	return op.Err
}

// observingCredentials record how far a handshake got, and check the server's first bytes.
type observingCredentials struct {
	credentials.TransportCredentials
	attempts *attempts
}

func (o observingCredentials) Clone() credentials.TransportCredentials {
	return observingCredentials{o.TransportCredentials.Clone(), o.attempts}
}

// ClientHandshake implements credentials.TransportCredentials. Without TLS it returns at once.
func (o observingCredentials) ClientHandshake(
	ctx context.Context, authority string, raw net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	endpoint := endpointOf(ctx)
	secure := o.Info().SecurityProtocol == "tls"
	if secure {
		o.attempts.begin(endpoint, StepTLS)
	}
	conn, info, err := o.TransportCredentials.ClientHandshake(ctx, authority, raw)
	if err != nil {
		step, reason := explainHandshake(err)
		o.attempts.failed(endpoint, StepTLS, step, reason)
		return conn, info, err
	}
	o.attempts.begin(endpoint, StepHTTP2)
	return &checkedConn{
		Conn:     conn,
		attempts: o.attempts,
		endpoint: endpoint,
		secure:   secure,
		silence:  silenceIn(credentials.ClientHandshakeInfoFromContext(ctx).Attributes),
	}, info, nil
}

// explainHandshake returns the step that failed. It adds the subject and issuer of a refused
// certificate to the error.
func explainHandshake(err error) (Step, error) {
	var unverified *tls.CertificateVerificationError
	var noTLS tls.RecordHeaderError
	alert := alertOf(err)
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return StepTLS, ErrSilent
	case errors.As(err, &unverified) && len(unverified.UnverifiedCertificates) > 0:
		cert := unverified.UnverifiedCertificates[0]
		return StepTLS, fmt.Errorf("%w (the server's certificate is for %q, issued by %q)",
			unverified.Err, cert.Subject, cert.Issuer)
	case errors.As(err, &noTLS), errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return StepTLS, ErrNoTLS
	case strings.Contains(err.Error(), "no application protocol"), strings.Contains(err.Error(), "missing selected ALPN"):
		return StepHTTP2, ErrNotHTTP2 // RFC 7301 §3.2
	case alert != nil:
		return StepTLS, alert
	}
	return StepTLS, err
}

// alertOf returns the TLS alert with which the server ended a handshake, or nil. The usual reason is
// the client's certificate.
func alertOf(err error) error {
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "remote error" { // Go has no type for alerts
		return fmt.Errorf("%w (%w)", ErrRefused, op.Err)
	}
	return nil
}

// Errors that a client gets from a server that is not etcd, or from another port of etcd.
var (
	ErrNoTLS    = errors.New("the server does not speak TLS on this port")
	ErrRefused  = errors.New("the server refuses this client's certificate, or requires one")
	ErrWantsTLS = errors.New("the server closed a connection without TLS")
	ErrNotHTTP2 = errors.New("the server does not speak HTTP/2: a web server, or the port for etcd's peers")
)

// checkedConn checks the first bytes that arrive on a connection: they have to be a frame of HTTP/2.
type checkedConn struct {
	net.Conn
	attempts *attempts
	endpoint string
	secure   bool
	checked  atomic.Bool
	silence  *silence
}

func (g *checkedConn) Read(p []byte) (int, error) {
	n, err := g.Conn.Read(p)
	if n > 0 {
		g.silence.answered()
	}
	if !g.checked.Load() && (n > 0 || err != nil) && g.checked.CompareAndSwap(false, true) {
		g.note(checkFirstBytes(p[:n], err, g.secure))
	}
	return n, err
}

// Write may notice before Read that the server closed the connection.
func (g *checkedConn) Write(p []byte) (int, error) {
	n, err := g.Conn.Write(p)
	if err != nil && g.checked.CompareAndSwap(false, true) {
		g.note(checkFirstBytes(nil, err, g.secure))
	}
	return n, err
}

func (g *checkedConn) note(step Step, reason error) {
	if reason != nil {
		g.attempts.failed(g.endpoint, StepHTTP2, step, reason)
	} else {
		g.attempts.begin(g.endpoint, StepCall)
	}
}

// checkFirstBytes returns an error if said, the first bytes from the server, or err, which came
// instead, are not the beginning of an HTTP/2 frame. The first byte of a frame is the highest of three
// that count the length of the settings (RFC 9113 §4.1), so it is zero.
func checkFirstBytes(data []byte, err error, secure bool) (Step, error) {
	alert := alertOf(err)
	switch {
	case len(data) > 0 && data[0] == 0:
		return StepCall, nil
	case len(data) > 0 && data[0] == 21: // a TLS alert record, sent in reply to our plain text
		return StepTLS, ErrWantsTLS
	case len(data) > 0:
		return StepHTTP2, ErrNotHTTP2
	case alert != nil: // with TLS 1.3 the client's certificate is checked after the handshake
		return StepTLS, alert
	case errors.Is(err, net.ErrClosed), errors.Is(err, os.ErrDeadlineExceeded):
		return StepHTTP2, ErrSilent // gRPC gave up
	case secure: // the alert was lost with the connection
		return StepTLS, fmt.Errorf("%w (%w)", ErrRefused, err)
	}
	return StepHTTP2, ErrWantsTLS
}
