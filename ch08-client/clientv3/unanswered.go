package clientv3

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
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

// Step is one of the stages that a call goes through on its way to a member.
type Step int

// These are the steps, in the order in which they happen.
const (
	StepResolve Step = iota // looking up the host name
	StepConnect             // connecting over TCP or to a Unix socket
	StepTLS                 // performing the TLS handshake
	StepHTTP2               // waiting for the server's first HTTP/2 frame
	StepCall                // waiting for the response to the call itself
)

var stepNames = [...]string{"name resolution", "TCP", "TLS", "HTTP/2", "gRPC"}

// String returns the name of the protocol that the step uses.
func (s Step) String() string { return stepNames[s] }

// EndpointError describes why one endpoint did not respond, and at which step.
type EndpointError struct {
	Endpoint string // as in Config.Endpoints
	Step     Step
	Err      error // never nil; ErrSilent if the step timed out
}

// Error returns "ENDPOINT: STEP: reason".
func (e *EndpointError) Error() string {
	return fmt.Sprintf("%s: %s: %v", e.Endpoint, e.Step, e.Err)
}

// Unwrap returns the reason, such as [ErrNoTLS].
func (e *EndpointError) Unwrap() error { return e.Err }

// ErrSilent is the reason in an [EndpointError] when a step did not finish in time.
var ErrSilent = errors.New("no answer in time")

// UnansweredError describes a call that got no response, either because its deadline expired or because
// there was no connection and [Config.DisableRetry] is set. Calls return it only if [Config.ExplainErrors]
// is set. Its message looks like this, but on one line:
//
//	context deadline exceeded: 10.0.0.1:2379: TCP: connect: connection refused;
//	10.0.0.2:2379: gRPC: no answer in time
//
// It wraps the original error, so errors.Is(err, context.DeadlineExceeded) still works.
type UnansweredError struct {
	// Err is context.DeadlineExceeded, or a gRPC status with the code Unavailable.
	Err error

	// MayHaveTakenEffect is true if the call was a write that may have reached a member. It may then
	// be applied even after a later read, so only a conditional write is safe to send again.
	MayHaveTakenEffect bool

	// Endpoints describes the endpoint that was asked, and each one that the client could not connect to,
	// in the order of the client's list.
	Endpoints []*EndpointError
}

// Error returns the message of Err, followed by the error for each endpoint.
func (e *UnansweredError) Error() string {
	reasons := make([]string, len(e.Endpoints))
	for i, endpoint := range e.Endpoints {
		reasons[i] = endpoint.Error()
	}

	summary := e.Err.Error()
	if status.Code(e.Err) == codes.Unavailable {
		summary = "no connection" // gRPC's own message would describe just one of the endpoints
	}
	return summary + ": " + strings.Join(reasons, "; ")
}

// Unwrap returns Err. The errors in Endpoints are not part of the chain.
func (e *UnansweredError) Unwrap() error { return e.Err }

// callUnary is the interceptor for all unary calls. It adds retries, and may return an [UnansweredError]
// if the call gets no response.
func (c *Client) callUnary(
	ctx context.Context, method string, req, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	c.cfg.Hop.AtCall(ctx, hop.Sent, 0)
	asked := new(string)
	if c.cfg.ExplainErrors {
		ctx = context.WithValue(ctx, askedKey{}, asked)
	}
	if err := c.retryUnary(ctx, method, req, reply, conn, invoke, options...); err != nil {
		return c.explain(err, isRepeatable(options), *asked)
	}
	c.cfg.Hop.AtCall(ctx, hop.Returned, 0)
	return nil
}

// askedKey is the context key for a *string, in which the picker notes the endpoint that a call goes to.
type askedKey struct{}

// openStream is the interceptor for all streams. If a stream cannot be opened because no member
// responds, openStream may return an [UnansweredError] that describes each endpoint.
func (c *Client) openStream(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn,
	method string, open grpc.Streamer, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, conn, method, options...)
	if err != nil {
		return nil, c.explain(err, true, "")
	}
	return stream, nil
}

// Explain turns context.DeadlineExceeded into an [UnansweredError] that describes the state of each
// endpoint. It is for callers that time out while waiting on a watch or another stream. Like the errors
// of ordinary calls, the result has these details only if [Config.ExplainErrors] is set.
func (c *Client) Explain(err error) error {
	return toErr(c.ctx, c.explain(status.FromContextError(err).Err(), true, ""))
}

// explain wraps err in an UnansweredError if err means that the call got no response. The read argument
// should be true if the call cannot have changed anything. The asked argument is the endpoint that the
// call was last sent to, or "" if that is unknown.
func (c *Client) explain(err error, read bool, asked string) error {
	if !c.cfg.ExplainErrors {
		return err
	}

	// DialOptions can replace the credentials through which the client observes its connections.
	mayHaveConnected := c.attempts.everConnected() || len(c.cfg.DialOptions) > 0

	code := status.Code(err)
	sent := mayHaveConnected && !neverSent(status.Convert(err).Message())
	if code != codes.DeadlineExceeded && (code != codes.Unavailable || sent) {
		return err // the server answered, or the connection broke during the call
	}

	endpoints := c.attempts.describe(c.endpoints.get())
	if len(endpoints) > 1 {
		wasNotAsked := func(e *EndpointError) bool { return e.Step == StepCall && e.Endpoint != asked }
		endpoints = slices.DeleteFunc(endpoints, wasNotAsked)
	}
	if len(endpoints) == 0 {
		return err
	}
	return &UnansweredError{Err: err, MayHaveTakenEffect: sent && !read, Endpoints: endpoints}
}

// neverSentTexts are parts of the error messages that gRPC uses for a call that never got a connection. If a
// later version of gRPC rewords them, a test fails, and the client errs on the safe side and assumes that the
// request was sent.
var neverSentTexts = []string{
	"latest balancer error: ",
	"while waiting for connections to become ready",
	"transport: Error while dialing",
	"transport: authentication handshake failed",
	"error reading server preface",
}

// neverSent reports whether gRPC's error message means that the call never got a connection.
func neverSent(message string) bool {
	return slices.ContainsFunc(neverSentTexts, func(text string) bool { return strings.Contains(message, text) })
}

// attempts records how far the client got in connecting to each endpoint. Calls on an established
// connection do not affect this record.
//
// A failure stays on record until a later attempt gets past the step that failed. gRPC reconnects
// quickly, so a call often times out in the middle of a new attempt. The call's error should still say
// why the previous attempt failed.
type attempts struct {
	mu         sync.Mutex
	byEndpoint map[string]attempt
	connected  bool // whether any attempt has ever reached StepCall
}

// attempt is the latest step in connecting to one endpoint. Its Err is nil if that step has not failed.
type attempt struct {
	EndpointError

	// during is the step that was in progress when Err was detected. That step can be later than Step,
	// the step that is to blame. In TLS 1.3, for example, a client learns only after the handshake that
	// its certificate was rejected.
	during Step
}

func newAttempts() *attempts { return &attempts{byEndpoint: map[string]attempt{}} }

// begin records that a connection to endpoint has reached the given step.
func (r *attempts) begin(endpoint string, step Step) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if before := r.byEndpoint[endpoint]; before.Err != nil && step <= before.during {
		return // keep the earlier failure
	}
	r.byEndpoint[endpoint] = attempt{EndpointError{Endpoint: endpoint, Step: step}, step}
	r.connected = r.connected || step == StepCall
}

func (r *attempts) everConnected() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.connected
}

// failed records that a connection to endpoint failed with err. The during argument is the step that was
// in progress, and step is the one to blame. A timeout does not replace an earlier, more specific error,
// because gRPC sometimes closes a connection before reading why the server rejected it.
func (r *attempts) failed(endpoint string, during, step Step, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if before := r.byEndpoint[endpoint]; before.Err != nil && during <= before.during && errors.Is(err, ErrSilent) {
		return
	}
	r.byEndpoint[endpoint] = attempt{EndpointError{Endpoint: endpoint, Step: step, Err: err}, during}
}

// describe returns an error for each of the given endpoints that has been tried. A step that is still
// in progress is reported as ErrSilent.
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

// endpointKey is the address attribute that holds the endpoint as the user wrote it. gRPC makes the
// attributes available to the dialer and to the handshake.
type endpointKey struct{}

func endpointAttribute(name string) *attributes.Attributes {
	return attributes.New(endpointKey{}, name)
}

func endpointOf(ctx context.Context) string {
	name, _ := credentials.ClientHandshakeInfoFromContext(ctx).Attributes.Value(endpointKey{}).(string)
	return name
}

// dial connects to an address from endpoint.forResolver, and records how far the connection gets.
// It always connects directly, ignoring any proxy settings in the environment.
func (r *attempts) dial(ctx context.Context, addr string) (net.Conn, error) {
	endpoint := endpointOf(ctx)
	r.begin(endpoint, StepResolve)
	d := net.Dialer{Control: func(string, string, syscall.RawConn) error {
		r.begin(endpoint, StepConnect) // Control is called once the name has been resolved
		return nil
	}}

	to := parseEndpoint(addr)
	conn, err := d.DialContext(ctx, to.network, to.address)
	if err != nil {
		step := StepConnect
		if errors.As(err, new(*net.DNSError)) {
			step = StepResolve
		}
		r.failed(endpoint, step, step, withoutAddress(err))
	}
	return conn, err
}

// withoutAddress strips the "dial tcp ADDRESS:" prefix from err, because an EndpointError already names
// the endpoint. It converts a connection timeout to ErrSilent.
func withoutAddress(err error) error {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok {
		return err
	}
	if op.Timeout() && !errors.As(err, new(*net.DNSError)) {
		return ErrSilent
	}
	return op.Err
}

// observingCredentials wraps the real transport credentials in order to record the outcome of each
// handshake, and to wrap each connection in a checkedConn.
type observingCredentials struct {
	credentials.TransportCredentials
	attempts *attempts
}

func (o observingCredentials) Clone() credentials.TransportCredentials {
	return observingCredentials{o.TransportCredentials.Clone(), o.attempts}
}

// ClientHandshake implements credentials.TransportCredentials. gRPC calls it even if TLS is not in use.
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

// explainHandshake translates a TLS handshake error into the step to blame and a reason that a user can
// act on. If the server's certificate is not trusted, the reason includes the certificate's subject and
// issuer.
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
	case errors.As(err, &noTLS):
		return StepTLS, ErrNoTLS
	case errors.Is(err, io.EOF), isReset(err):
		return StepTLS, closedOr(ErrNoTLS)
	case isAlert(err, alertNoApplicationProtocol),
		strings.Contains(err.Error(), "selected ALPN"): // gRPC has no type for this error
		return StepHTTP2, ErrNotHTTP2 // RFC 7301 §3.2
	case alert != nil:
		return StepTLS, alert
	}
	return StepTLS, err
}

// isReset reports whether err means that the server has reset the connection.
func isReset(err error) bool {
	// Instead of ECONNRESET, Windows returns WSAECONNABORTED or WSAECONNRESET.
	const windowsAborted, windowsReset = syscall.Errno(10053), syscall.Errno(10054)
	return errors.Is(err, syscall.ECONNRESET) || errors.Is(err, windowsAborted) || errors.Is(err, windowsReset)
}

// alertOf returns an error that says whose certificate is to blame if err is a TLS alert from the server,
// and nil otherwise (RFC 8446 §6.2). In TLS 1.2, a missing client certificate causes a handshake failure.
func alertOf(err error) error {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok || op.Op != "remote error" {
		return nil
	}

	switch {
	case strings.Contains(op.Err.Error(), "certificate"), isAlert(op, alertHandshakeFailure):
		return fmt.Errorf("%w (%w)", ErrRefused, op.Err)
	case isAlert(op, alertInternalError), isAlert(op, alertUnrecognizedName):
		return fmt.Errorf("%w (%w)", ErrServerCertificate, op.Err)
	}
	return op
}

// These TLS alerts are defined in RFC 8446 §6.
const (
	alertHandshakeFailure      tls.AlertError = 40
	alertInternalError         tls.AlertError = 80
	alertUnrecognizedName      tls.AlertError = 112
	alertNoApplicationProtocol tls.AlertError = 120
)

// isAlert reports whether err was caused by the given alert. It has to compare their messages, because
// crypto/tls returns an AlertError only on QUIC connections.
func isAlert(err error, alert tls.AlertError) bool {
	return strings.Contains(err.Error(), alert.Error())
}

// These errors appear in [EndpointError.Err]. They mean that the client and the server disagree about
// TLS, or that the endpoint is not an etcd client port.
var (
	ErrNoTLS             = errors.New("the server does not speak TLS on this port")
	ErrRefused           = errors.New("the server refuses this client's certificate, or requires one")
	ErrServerCertificate = errors.New("the server cannot use its own certificate")
	ErrWantsTLS          = errors.New("the server requires TLS")
	ErrNotHTTP2          = errors.New("the server does not speak HTTP/2: a web server, or the port for etcd's peers")
)

// ErrClosed appears in [EndpointError.Err] if a new connection was closed without a response. That has two
// usual causes, so the error also wraps one of those above.
var ErrClosed = errors.New("the connection was closed without a response")

func closedOr(cause error) error {
	return fmt.Errorf("%w: either a proxy has no server behind it, or %w", ErrClosed, cause)
}

// checkedConn is a connection that verifies that the first bytes from the server are an HTTP/2 frame.
// It also notifies the member's [silence] detector whenever data arrives, so that the client knows that
// the member is responding.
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

// Write implements net.Conn. Like Read, it records why a new connection failed, because a write may be
// the first operation to notice that the server has hung up.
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

// checkFirstBytes diagnoses the result of the first read from a server, which is either data or err.
// An HTTP/2 server begins with a SETTINGS frame. Every frame starts with a three-byte length (RFC 9113
// §4.1), and a SETTINGS frame is short, so the first byte must be zero.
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
	case secure: // the server may have sent an alert, which was lost when the connection was reset
		return StepTLS, closedOr(ErrRefused)
	}
	return StepHTTP2, closedOr(ErrWantsTLS)
}
