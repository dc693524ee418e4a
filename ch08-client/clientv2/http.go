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

// httpClient sends a request and reads the whole response (book §8.3.2). It has three layers:
// httpClusterClient chooses endpoints, redirectFollowingHTTPClient follows redirects, and
// simpleHTTPClient sends a request to one endpoint.
//
// The response is also returned with an error if its header was received, because a watch reads its
// start from there. Its Body is closed; the content is the second result.
type httpClient interface {
	Do(ctx context.Context, act httpAction) (*http.Response, []byte, error)
}

// httpAction creates a request for an endpoint, a new one for each attempt.
type httpAction interface {
	HTTPRequest(endpoint url.URL) *http.Request
}

// simpleHTTPClient sends requests to one endpoint.
type simpleHTTPClient struct {
	transport     http.RoundTripper
	endpoint      url.URL
	headerTimeout time.Duration
	maxBytes      int64 // of a response
}

var (
	errHeaderTimeout = errors.New("no header within HeaderTimeoutPerRequest")
	errTooLong       = errors.New("the response is longer than Config.MaxResponseBytes")
)

// Do sends the request once. With an *UnansweredError it was sent; with any other error there was no
// connection.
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
		err = errHeaderTimeout // a transport may return only the error of the context
	}
	if err != nil {
		if connection.neverConnected() {
			return nil, nil, notConnected(req, err)
		}
		return nil, nil, unanswered(req, err)
	}
	resp.Request = req // needed for a relative redirect
	body, err := c.read(resp)
	if err != nil {
		return resp, nil, unanswered(req, err)
	}
	return resp, body, nil
}

// limitHeader cancels the request when its header takes too long. The caller calls the returned
// function after the header; it reports whether that was in time.
func (c *simpleHTTPClient) limitHeader(req *http.Request, cancel context.CancelCauseFunc) func() bool {
	if c.headerTimeout <= 0 || isWatch(req) {
		return func() bool { return true }
	}
	return time.AfterFunc(c.headerTimeout, func() { cancel(errHeaderTimeout) }).Stop
}

// isWatch reports whether the request is a watch. A proxy may delay its header until there is an
// event.
func isWatch(req *http.Request) bool { return req.URL.Query().Get("wait") == "true" }

func (c *simpleHTTPClient) read(resp *http.Response) ([]byte, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, c.maxBytes+1))
	if err == nil && int64(len(body)) > c.maxBytes {
		return nil, fmt.Errorf("%w (%d)", errTooLong, c.maxBytes)
	}
	return body, err
}

// notConnected adds the endpoint to the error; a failed dial has it already.
func notConnected(req *http.Request, err error) error {
	var dial *net.OpError
	if errors.As(err, &dial) && dial.Op == "dial" {
		return err
	}
	return fmt.Errorf("no connection to %s: %w", displayURL(&url.URL{Scheme: req.URL.Scheme, Host: req.URL.Host}), err)
}

// connectionTrace records whether a request may have been sent. It was not if the transport wanted a
// connection and got none. Without this information the request counts as sent.
type connectionTrace struct{ wanted, got atomic.Bool }

func (t *connectionTrace) neverConnected() bool { return t.wanted.Load() && !t.got.Load() }

func (t *connectionTrace) hooks() *httptrace.ClientTrace {
	return &httptrace.ClientTrace{
		GetConn: func(string) { t.wanted.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { t.got.Store(true) },
	}
}

// newRequest returns a request for an endpoint. path is absolute, below that of the endpoint, and not
// escaped. The body is a form or JSON.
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

// EnablecURLDebug prints each request to standard error as an equivalent curl command, for all clients
// of the process. It omits passwords: those of basic authentication, and the new password in a request
// that changes a user.
func EnablecURLDebug() { curlDebug.Store(true) }

// DisablecURLDebug disables it.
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
