package clientv2

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// These errors are produced by the client rather than by the server.
var (
	ErrNoEndpoints        = errors.New("client: no endpoints available")
	ErrTooManyRedirects   = errors.New("client: too many redirects")
	ErrClusterUnavailable = errors.New("client: etcd cluster is unavailable or misconfigured")
	ErrNoLeaderEndpoint   = errors.New("client: no leader endpoint available")

	// ErrInvalidJSON is returned for a response that does not look like one from etcd.
	ErrInvalidJSON = errors.New("client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint")

	// ErrEmptyBody is returned for a response that has no body, for example when a server stops in the
	// middle of a watch.
	ErrEmptyBody = errors.New("client: response body is empty")

	// ErrNoRequest is returned if the HTTP request could not be built.
	ErrNoRequest = errors.New("no HTTPRequest was available")
)

// These are the values of [Error.Code]. Codes in the 100s mean that the request conflicts with the stored
// data or is not permitted. Codes in the 200s mean that the request is malformed, codes in the 300s are
// server errors, and codes in the 400s mean that a watch cannot continue.
const (
	ErrorCodeKeyNotFound  = 100
	ErrorCodeTestFailed   = 101 // PrevValue or PrevIndex did not match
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

// Error is the error with which the server rejects a [KeysAPI] request. It is returned by value.
type Error struct {
	Code    int    `json:"errorCode"`
	Message string `json:"message"` // a fixed description of the code
	Cause   string `json:"cause"`   // the key, or the comparison that failed
	Index   uint64 `json:"index"`   // the store's index at the time of the error
}

// Error returns "CODE: message (cause) [index]".
func (e Error) Error() string {
	return fmt.Sprintf("%d: %s (%s) [%d]", e.Code, e.Message, e.Cause, e.Index)
}

// hasCode reports whether err is, or wraps, an Error with the given code.
func hasCode(err error, code int) bool {
	e, ok := errors.AsType[Error](err)
	return ok && e.Code == code
}

// IsKeyNotFound reports whether err means that the key does not exist.
func IsKeyNotFound(err error) bool { return hasCode(err, ErrorCodeKeyNotFound) }

// IsEventIndexCleared reports whether err means that a watcher has missed events. That can happen
// because the server keeps only the last 1000 events across all keys. See [Watcher] for how to recover,
// or use [Follow].
func IsEventIndexCleared(err error) bool { return hasCode(err, ErrorCodeEventIndexCleared) }

// MessageError is the error with which the server rejects a request about members, users or roles.
type MessageError struct {
	StatusCode int    `json:"-"`
	Message    string `json:"message"`
}

// Error returns the server's message, without the status code.
func (e *MessageError) Error() string { return e.Message }

// IsUserNotFound reports whether err means that the user does not exist.
func IsUserNotFound(err error) bool { return isAbsent(err, "auth: User ") }

// IsRoleNotFound reports whether err means that the role does not exist.
func IsRoleNotFound(err error) bool { return isAbsent(err, "auth: Role ") }

func isAbsent(err error, kind string) bool {
	e, ok := errors.AsType[*MessageError](err)
	return ok && strings.HasPrefix(e.Message, kind) && strings.HasSuffix(e.Message, " does not exist.")
}

// ClusterError is returned when a request did not succeed at any endpoint. Errors lists the failure at
// each endpoint that was tried, in order. errors.Is and errors.As look through all of them.
type ClusterError struct {
	Errors []error
}

// Error returns the message of [ErrClusterUnavailable], followed by one line for each endpoint.
func (ce *ClusterError) Error() string { return ErrClusterUnavailable.Error() + ce.list("; ") }

// Detail returns one line for each endpoint, without the leading summary.
func (ce *ClusterError) Detail() string { return ce.list("") }

// list returns one line for each endpoint, each of which begins with prefix.
func (ce *ClusterError) list(prefix string) string {
	var lines strings.Builder
	for i, err := range ce.Errors {
		fmt.Fprintf(&lines, "%serror #%d: %s\n", prefix, i, err)
	}
	return lines.String()
}

// Unwrap returns ErrClusterUnavailable and the error of each endpoint.
func (ce *ClusterError) Unwrap() []error { return append([]error{ErrClusterUnavailable}, ce.Errors...) }

// unmarshalFailedKeysResponse converts an unsuccessful response to an error. Despite its name, it handles
// responses from every API, not just the keys API. It returns an Error or a *MessageError if the body
// contains one. Otherwise it returns an error saying that the response did not come from etcd.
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

// notJSON returns the error for a response that did not come from etcd's v2 API. The error quotes the
// start of the body, to help identify the server that sent it.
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
