package clientv2

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// CheckRedirectFunc decides whether to follow a redirect, given the number of requests made so far. If it
// returns an error, the redirect is not followed and the endpoint counts as having failed.
type CheckRedirectFunc func(via int) error

// DefaultCheckRedirect allows up to 10 redirects, and then returns [ErrTooManyRedirects].
var DefaultCheckRedirect CheckRedirectFunc = func(via int) error {
	if via > 10 {
		return ErrTooManyRedirects
	}
	return nil
}

// redirectFollowingHTTPClient follows redirects, keeping the same method and body. That is safe even for
// writes, because a server that redirects a request has not executed it.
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

// redirectedHTTPAction wraps an action so that its request goes to location instead of the endpoint.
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

// mayHavePassword reports whether a request may keep its password when it is redirected. The named
// argument is the original URL, and location is the new one. The password is kept if the host stays the
// same and the redirect does not downgrade https to http.
func mayHavePassword(named, location url.URL) bool {
	return named.Hostname() == location.Hostname() && (named.Scheme != "https" || location.Scheme == "https")
}
