package clientv2

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// mayTryNext reports whether a failed request may be sent to the next endpoint. That is safe for reads,
// and for any request that was never sent. A write that was sent may have been executed, or may be
// executed later, even if the member responded with a timeout. Sending the write again could undo another
// client's write, put a job into a queue twice, or fail a comparison that succeeded the first time.
func mayTryNext(failure error) bool {
	var lost *UnansweredError
	if errors.As(failure, &lost) {
		return isReadOnly(lost.Method)
	}
	var unable *ServerError
	if errors.As(failure, &unable) {
		return isReadOnly(unable.Method)
	}
	return true
}

func isReadOnly(method string) bool { return method == http.MethodGet || method == http.MethodHead }

// MayHaveTakenEffect reports whether a write that failed with err may nevertheless have been executed, or
// may be executed later. If so, the program should try again only with a write that is safe to repeat,
// for example one with [SetOptions.PrevIndex].
func MayHaveTakenEffect(err error) bool {
	var lost *UnansweredError
	var unable *ServerError
	return errors.As(err, &lost) || errors.As(err, &unable) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, ErrInvalidJSON) || errors.Is(err, ErrEmptyBody)
}

// UnansweredError describes a request that was sent but did not get a complete response.
type UnansweredError struct {
	Method, URL string
	Err         error
}

func unanswered(req *http.Request, err error) error {
	return &UnansweredError{Method: req.Method, URL: displayURL(req.URL), Err: err}
}

// Error describes the failure and, for a write, warns that it may have taken effect.
func (e *UnansweredError) Error() string {
	s := fmt.Sprintf("%s %s: no complete response: %v", e.Method, e.URL, e.Err)
	if !isReadOnly(e.Method) {
		s += " (the write may have taken effect)"
	}
	return s
}

// Unwrap returns the underlying network error.
func (e *UnansweredError) Unwrap() error { return e.Err }

// ServerError describes a response with a 5xx status. It typically comes from a member that has no leader
// or is shutting down, or from a proxy that cannot reach a member.
type ServerError struct {
	Method, URL string
	StatusCode  int
	Err         error // the error in the response body; an Error if it came from the keys API
}

func newServerError(resp *http.Response, body []byte) error {
	return &ServerError{
		Method:     resp.Request.Method,
		URL:        displayURL(resp.Request.URL),
		StatusCode: resp.StatusCode,
		Err:        unmarshalFailedKeysResponse(resp, body),
	}
}

// Error describes the request, the HTTP status and the member's error.
func (e *ServerError) Error() string {
	return fmt.Sprintf("%s %s: %d %s: %v", e.Method, e.URL, e.StatusCode, http.StatusText(e.StatusCode), e.Err)
}

// Unwrap returns the member's error.
func (e *ServerError) Unwrap() error { return e.Err }
