package clientv2

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"time"
)

// httpClient sends a request and reads the whole response (book §8.3.2). Three implementations are
// stacked on top of each other. httpClusterClient chooses the endpoint, redirectFollowingHTTPClient
// follows redirects, and simpleHTTPClient sends a single request.
//
// Do closes the response's Body and returns its contents separately. If reading the body fails, the two
// lower layers return the response along with the error, because a watch needs the response headers in
// order to resume.
type httpClient interface {
	Do(ctx context.Context, act httpAction) (*http.Response, []byte, error)
}

// httpAction builds an HTTP request for a given endpoint. HTTPRequest is called again for every attempt.
type httpAction interface {
	HTTPRequest(endpoint url.URL) *http.Request
}

// simpleHTTPClient sends requests to one endpoint.
type simpleHTTPClient struct {
	transport     http.RoundTripper
	endpoint      url.URL
	headerTimeout time.Duration
	maxBytes      int64 // limit on the size of a response body
}

var (
	errHeaderTimeout = errors.New("no header within HeaderTimeoutPerRequest")
	errTooLong       = errors.New("the response is longer than Config.MaxResponseBytes")
)

// Do sends the request once. An *UnansweredError means that the server may have received the request.
// Any other error means that the request was never sent.
func (c *simpleHTTPClient) Do(ctx context.Context, act httpAction) (*http.Response, []byte, error) {
	req := act.HTTPRequest(c.endpoint)
	if req == nil {
		return nil, nil, ErrNoRequest
	}
	printcURL(req)

	var connection connectionTrace
	ctx, cancel := context.WithCancelCause(httptrace.WithClientTrace(ctx, connection.hooks()))
	defer cancel(nil)
	headerCame := c.limitHeader(req, cancel)

	resp, err := c.transport.RoundTrip(req.WithContext(ctx))
	if !headerCame() {
		if err == nil {
			_ = resp.Body.Close()
		}
		err = errHeaderTimeout // the transport may report only that the context was canceled
	}
	if err != nil {
		if connection.neverConnected() {
			return nil, nil, notConnected(req, err)
		}
		return nil, nil, unanswered(req, err)
	}

	resp.Request = req // needed to resolve a relative redirect
	body, err := c.read(resp)
	if err != nil {
		return resp, nil, unanswered(req, err)
	}
	return resp, body, nil
}

// limitHeader starts a timer that cancels the request if its response headers take too long. The returned
// function stops the timer, and reports whether it did so before the timer fired.
func (c *simpleHTTPClient) limitHeader(req *http.Request, cancel context.CancelCauseFunc) func() bool {
	if c.headerTimeout <= 0 || isWatch(req) {
		return func() bool { return true }
	}
	return time.AfterFunc(c.headerTimeout, func() { cancel(errHeaderTimeout) }).Stop
}

// isWatch reports whether req is a watch. Watches are exempt from the header timeout, because a proxy may
// hold back the headers until the first event.
func isWatch(req *http.Request) bool { return req.URL.Query().Get("wait") == "true" }

func (c *simpleHTTPClient) read(resp *http.Response) ([]byte, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, c.maxBytes+1))
	if err == nil && int64(len(body)) > c.maxBytes {
		return nil, fmt.Errorf("%w (%d)", errTooLong, c.maxBytes)
	}
	return body, err
}

// notConnected adds the endpoint's address to a connection error. A dial error is returned unchanged,
// because it already includes the address.
func notConnected(req *http.Request, err error) error {
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return err
	}
	return fmt.Errorf("no connection to %s: %w", displayURL(&url.URL{Scheme: req.URL.Scheme, Host: req.URL.Host}), err)
}

// connectionTrace determines whether a request may have been sent. If the transport asked for a
// connection and never got one, the request was certainly not sent. If the transport reports nothing,
// the request is assumed to have been sent.
type connectionTrace struct{ wanted, got atomic.Bool }

func (t *connectionTrace) neverConnected() bool { return t.wanted.Load() && !t.got.Load() }

func (t *connectionTrace) hooks() *httptrace.ClientTrace {
	return &httptrace.ClientTrace{
		GetConn: func(string) { t.wanted.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { t.got.Store(true) },
	}
}

// newRequest builds a request, or returns nil if that fails. The path argument, which must start with a
// slash and must not be URL-escaped, is appended to the endpoint's own path.
func newRequest(
	method string, endpoint url.URL, path string, query url.Values, contentType, body string,
) *http.Request {
	endpoint.Path = strings.TrimSuffix(endpoint.Path, "/") + path
	endpoint.RawPath = ""
	endpoint.RawQuery = query.Encode()

	req, err := http.NewRequest(method, "", strings.NewReader(body))
	if err != nil {
		return nil
	}
	if body == "" {
		req.Body, req.GetBody = http.NoBody, nil
	}
	req.URL, req.Host = &endpoint, endpoint.Host
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	return req
}

var curlDebug atomic.Bool

// EnablecURLDebug makes every client in the process print each request to standard error, in the form of
// an equivalent curl command. Passwords are left out.
func EnablecURLDebug() { curlDebug.Store(true) }

// DisablecURLDebug undoes [EnablecURLDebug].
func DisablecURLDebug() { curlDebug.Store(false) }

// newPassword matches the password in the body of a request that changes a user.
var newPassword = regexp.MustCompile(`"password":"(?:[^"\\]|\\.)*"`)

func printcURL(req *http.Request) {
	if curlDebug.Load() {
		fmt.Fprintln(os.Stderr, "cURL Command:", curlCommand(req))
	}
}

func curlCommand(req *http.Request) string {
	command := "curl"
	to := *req.URL
	if path, ok := socketOf(to.Host); ok {
		command += " --unix-socket " + path
		to.Host = "localhost"
	}
	command += fmt.Sprintf(" -X %s %s", req.Method, &to)

	if req.GetBody != nil {
		body, _ := req.GetBody()
		text, _ := io.ReadAll(body)
		if strings.HasPrefix(req.URL.Path, "/v2/auth/") {
			text = newPassword.ReplaceAll(text, []byte(`"password":"…"`))
		}
		command += fmt.Sprintf(" -d %q", text)
	}
	return command
}
