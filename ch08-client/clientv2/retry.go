package clientv2

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// mayTryNext reports whether a request that failed may be sent to the next endpoint. This is allowed
// for reads, and for requests that were not sent. A write that was sent may have been executed, or may
// be later, also if the member answered with a timeout. A second copy could undo the write of another
// client, put a job into a queue twice, or fail a comparison that succeeded for the first copy.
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

// MayHaveTakenEffect reports whether a write that failed with err may have been executed, or may be
// soon. The program then has to read before it writes again, or to write in a way that can be
// repeated, such as with SetOptions.PrevIndex.
func MayHaveTakenEffect(err error) bool {
	var lost *UnansweredError
	var unable *ServerError
	return errors.As(err, &lost) || errors.As(err, &unable) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, ErrInvalidJSON) || errors.Is(err, ErrEmptyBody)
}

// UnansweredError is returned for a request that was sent and has no complete response.
type UnansweredError struct {
	Method, URL string
	Err         error
}

func unanswered(req *http.Request, err error) error {
	return &UnansweredError{Method: req.Method, URL: displayURL(req.URL), Err: err}
}

// Error also says if the request was a write, which may have taken effect.
func (e *UnansweredError) Error() string {
	s := fmt.Sprintf("%s %s: no complete response: %v", e.Method, e.URL, e.Err)
	if !isReadOnly(e.Method) {
		s += " (the write may have taken effect)"
	}
	return s
}

// Unwrap returns the error of the connection.
func (e *UnansweredError) Unwrap() error { return e.Err }

// ServerError is a response with a status 5xx: from a member without a leader, from a stopping member,
// or from a proxy without a member.
type ServerError struct {
	Method, URL string
	StatusCode  int
	Err         error // an Error, if the response was one of the keys API
}

func newServerError(resp *http.Response, body []byte) error {
	return &ServerError{
		Method:     resp.Request.Method,
		URL:        displayURL(resp.Request.URL),
		StatusCode: resp.StatusCode,
		Err:        unmarshalFailedKeysResponse(resp, body),
	}
}

// Error has the request, the status and the member's error.
func (e *ServerError) Error() string {
	return fmt.Sprintf("%s %s: %d %s: %v", e.Method, e.URL, e.StatusCode, http.StatusText(e.StatusCode), e.Err)
}

// Unwrap returns the member's error.
func (e *ServerError) Unwrap() error { return e.Err }
