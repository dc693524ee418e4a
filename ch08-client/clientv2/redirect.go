package clientv2

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// CheckRedirectFunc decides about a redirect: via is the number of requests before it, at least 1. If
// it returns an error the redirect is not followed, and the endpoint counts as failed.
type CheckRedirectFunc func(via int) error

// DefaultCheckRedirect follows 10 redirects, then returns ErrTooManyRedirects.
var DefaultCheckRedirect CheckRedirectFunc = func(via int) error {
	if via > 10 {
		return ErrTooManyRedirects
	}
	return nil
}

// redirectFollowingHTTPClient follows redirects. This is also safe for writes, because a server that
// redirects has not executed the request. Method and body stay the same.
type redirectFollowingHTTPClient struct {
	client        httpClient
	checkRedirect CheckRedirectFunc
}

func (r *redirectFollowingHTTPClient) Do(ctx context.Context, act httpAction) (*http.Response, []byte, error) {
	next := act
	for via := 1; ; via++ {
		resp, body, err := r.client.Do(ctx, next)
		if err != nil || resp.StatusCode/100 != 3 {
			return resp, body, err
		}
		if err := r.checkRedirect(via); err != nil {
			return nil, nil, err
		}
		location, err := resp.Location()
		if err != nil {
			return nil, nil, fmt.Errorf("client: %s returned %s without a valid Location: %w",
				resp.Request.URL.Host, resp.Status, err)
		}
		next = &redirectedHTTPAction{act, *location}
	}
}

// redirectedHTTPAction is an action whose request goes to location.
type redirectedHTTPAction struct {
	action   httpAction
	location url.URL
}

func (r *redirectedHTTPAction) HTTPRequest(endpoint url.URL) *http.Request {
	req := r.action.HTTPRequest(endpoint)
	if req == nil {
		return nil
	}
	if !mayHavePassword(*req.URL, r.location) {
		req.Header.Del("Authorization")
	}
	req.URL, req.Host = &r.location, r.location.Host
	return req
}

// mayHavePassword reports whether a redirect may receive the password: only the same host, and not
// without TLS if the endpoint has it.
func mayHavePassword(named, location url.URL) bool {
	return named.Hostname() == location.Hostname() && (named.Scheme != "https" || location.Scheme == "https")
}
