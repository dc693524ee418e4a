package clientv2

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

var (
	ErrNoEndpoints        = errors.New("client: no endpoints available")
	ErrTooManyRedirects   = errors.New("client: too many redirects")
	ErrClusterUnavailable = errors.New("client: etcd cluster is unavailable or misconfigured")
	ErrNoLeaderEndpoint   = errors.New("client: no leader endpoint available")

	// ErrInvalidJSON is returned for a response that is not from etcd.
	ErrInvalidJSON = errors.New("client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint")
	// ErrEmptyBody is returned for a response without content, such as that of a watch whose server
	// stops.
	ErrEmptyBody = errors.New("client: response body is empty")
	// ErrNoRequest is returned if an action has no request.
	ErrNoRequest = errors.New("no HTTPRequest was available")
)

// The codes of Error. Below 200 a request was refused because of the stored data, from 200 on because
// of its form. 300 and 301 are errors of the server, 400 and 401 the end of a watch.
const (
	ErrorCodeKeyNotFound  = 100
	ErrorCodeTestFailed   = 101 // PrevValue or PrevIndex differs from the stored one
	ErrorCodeNotFile      = 102
	ErrorCodeNotDir       = 104
	ErrorCodeNodeExist    = 105
	ErrorCodeRootROnly    = 107
	ErrorCodeDirNotEmpty  = 108
	ErrorCodeUnauthorized = 110

	ErrorCodePrevValueRequired = 201
	ErrorCodeTTLNaN            = 202
	ErrorCodeIndexNaN          = 203
	ErrorCodeInvalidField      = 209
	ErrorCodeInvalidForm       = 210
	ErrorCodeRefreshValue      = 211
	ErrorCodeRefreshTTLNeeded  = 212

	ErrorCodeRaftInternal = 300
	ErrorCodeLeaderElect  = 301

	ErrorCodeWatcherCleared    = 400
	ErrorCodeEventIndexCleared = 401
)

// Error is returned when the keys API refuses a request. It is returned as a value, not as a pointer.
type Error struct {
	Code    int    `json:"errorCode"`
	Message string `json:"message"` // the same for every error of a code
	Cause   string `json:"cause"`   // the key, or the comparison that failed
	Index   uint64 `json:"index"`   // of the store, when it refused
}

// Error returns "CODE: message (cause) [index]".
func (e Error) Error() string {
	return fmt.Sprintf("%d: %s (%s) [%d]", e.Code, e.Message, e.Cause, e.Index)
}

// hasCode reports whether err is, or wraps, an Error with that code.
func hasCode(err error, code int) bool {
	var e Error
	return errors.As(err, &e) && e.Code == code
}

// IsKeyNotFound reports whether a key does not exist.
func IsKeyNotFound(err error) bool { return hasCode(err, ErrorCodeKeyNotFound) }

// IsEventIndexCleared reports whether the events of a watcher are lost: the server remembers the last
// 1000 of all keys. Follow handles this; see Watcher for the steps.
func IsEventIndexCleared(err error) bool { return hasCode(err, ErrorCodeEventIndexCleared) }

// MessageError is returned when a request about members, users or roles is refused.
type MessageError struct {
	StatusCode int    `json:"-"`
	Message    string `json:"message"`
}

// Error returns the server's message, without the status code.
func (e *MessageError) Error() string { return e.Message }

// IsUserNotFound reports whether a user does not exist.
func IsUserNotFound(err error) bool { return isAbsent(err, "auth: User ") }

// IsRoleNotFound reports whether a role does not exist.
func IsRoleNotFound(err error) bool { return isAbsent(err, "auth: Role ") }

func isAbsent(err error, kind string) bool {
	var e *MessageError
	return errors.As(err, &e) && strings.HasPrefix(e.Message, kind) && strings.HasSuffix(e.Message, " does not exist.")
}

// ClusterError is returned when no endpoint answered a request. Errors has the error of each endpoint,
// in the order of the attempts. errors.Is and errors.As examine all of them.
type ClusterError struct {
	Errors []error
}

// Error returns the text of ErrClusterUnavailable, and a line for each endpoint.
func (ce *ClusterError) Error() string {
	s := ErrClusterUnavailable.Error()
	for i, e := range ce.Errors {
		s += fmt.Sprintf("; error #%d: %s\n", i, e)
	}
	return s
}

// Detail returns a line for each endpoint.
func (ce *ClusterError) Detail() string {
	var s strings.Builder
	for i, e := range ce.Errors {
		fmt.Fprintf(&s, "error #%d: %s\n", i, e)
	}
	return s.String()
}

// Unwrap returns ErrClusterUnavailable and the error of each endpoint.
func (ce *ClusterError) Unwrap() []error { return append([]error{ErrClusterUnavailable}, ce.Errors...) }

// unmarshalFailedKeysResponse converts an unexpected response of any API to an Error, a *MessageError,
// or ErrInvalidJSON with the beginning of the text.
func unmarshalFailedKeysResponse(resp *http.Response, body []byte) error {
	var keys Error
	if json.Unmarshal(body, &keys) == nil && keys.Code != 0 {
		return keys
	}
	message := &MessageError{StatusCode: resp.StatusCode}
	if json.Unmarshal(body, message) == nil && message.Message != "" {
		return message
	}
	return notJSON(resp, body)
}

// notJSON returns the error for a response that is not from etcd's API.
func notJSON(resp *http.Response, body []byte) error {
	const maxQuoted = 80
	from := displayURL(resp.Request.URL)
	text := strings.TrimSpace(string(body))
	switch {
	case resp.StatusCode == http.StatusNotFound && text == "404 page not found":
		return fmt.Errorf("client: %s is not served; was the member started with --enable-v2? (%w)", from, ErrInvalidJSON)
	case text == "":
		return fmt.Errorf("%w: %s returned %d %s",
			ErrEmptyBody, from, resp.StatusCode, http.StatusText(resp.StatusCode))
	}
	return fmt.Errorf("%w: %s returned %d %s: %.*q",
		ErrInvalidJSON, from, resp.StatusCode, http.StatusText(resp.StatusCode), maxQuoted, text)
}
