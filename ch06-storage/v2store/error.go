package v2store

import (
	"errors"
	"net/http"
)

// These are the v2 error codes, which clients depend on. Codes in the 100s mean a rejected operation,
// codes in the 200s a malformed request, codes in the 300s a server failure, and codes in the 400s a
// watch that cannot be served.
const (
	EcodeKeyNotFound   = 100
	EcodeTestFailed    = 101
	EcodeNotFile       = 102
	EcodeNotDir        = 104
	EcodeNodeExist     = 105
	EcodeKeyIsReserved = 106
	EcodeRootROnly     = 107
	EcodeDirNotEmpty   = 108
	EcodeUnauthorized  = 110

	EcodePrevValueRequired  = 201
	EcodeTTLNaN             = 202
	EcodeIndexNaN           = 203
	EcodeInvalidField       = 209
	EcodeInvalidForm        = 210
	EcodeRefreshValue       = 211
	EcodeRefreshTTLRequired = 212

	EcodeRaftInternal = 300
	EcodeLeaderElect  = 301

	EcodeWatcherCleared    = 400
	EcodeEventIndexCleared = 401
)

// codes gives the message and the HTTP status for each error code. A status of 0 stands for 400, the
// most common status. Codes that have no named constant are no longer returned, but their numbers
// must not be reused.
var codes = map[int]struct {
	message string
	status  int
}{
	EcodeKeyNotFound:   {"Key not found", http.StatusNotFound},
	EcodeTestFailed:    {"Compare failed", http.StatusPreconditionFailed},
	EcodeNotFile:       {"Not a file", http.StatusForbidden},
	103:                {"Reached the max number of peers in the cluster", 0},
	EcodeNotDir:        {"Not a directory", 0},
	EcodeNodeExist:     {"Key already exists", http.StatusPreconditionFailed},
	EcodeKeyIsReserved: {"The prefix of given key is a keyword in etcd", 0},
	EcodeRootROnly:     {"Root is read only", 0},
	EcodeDirNotEmpty:   {"Directory not empty", http.StatusForbidden},
	109:                {"Peer address has existed", 0},
	EcodeUnauthorized:  {"The request requires user authentication", http.StatusUnauthorized},

	200:                     {"Value is Required in POST form", 0},
	EcodePrevValueRequired:  {"PrevValue is Required in POST form", 0},
	EcodeTTLNaN:             {"The given TTL in POST form is not a number", 0},
	EcodeIndexNaN:           {"The given index in POST form is not a number", 0},
	204:                     {"Value or TTL is required in POST form", 0},
	205:                     {"The given timeout in POST form is not a number", 0},
	206:                     {"Name is required in POST form", 0},
	207:                     {"Index or value is required", 0},
	208:                     {"Index and value cannot both be specified", 0},
	EcodeInvalidField:       {"Invalid field", 0},
	EcodeInvalidForm:        {"Invalid POST form", 0},
	EcodeRefreshValue:       {"Value provided on refresh", 0},
	EcodeRefreshTTLRequired: {"A TTL must be provided on refresh", 0},

	EcodeRaftInternal: {"Raft Internal Error", http.StatusInternalServerError},
	EcodeLeaderElect:  {"During Leader Election", http.StatusInternalServerError},

	EcodeWatcherCleared:    {"watcher is cleared due to etcd recovery", 0},
	EcodeEventIndexCleared: {"The event in requested index is outdated and cleared", 0},
	402:                    {"Standby Internal Error", 0},
	403:                    {"Invalid active size", 0},
	404:                    {"Standby remove delay", 0},
	500:                    {"Client Internal Error", 0},
}

// An Error describes why an operation was rejected. Its JSON encoding is the body of the v2 response.
type Error struct {
	ErrorCode int    `json:"errorCode"`
	Message   string `json:"message"`
	// Cause gives the details, which are usually the offending path.
	Cause string `json:"cause,omitempty"`
	// Index is the store's index at the time of the error.
	Index uint64 `json:"index"`
}

// NewError returns an error with the standard message for code. The index argument should be the
// store's current index.
func NewError(code int, cause string, index uint64) *Error {
	return &Error{ErrorCode: code, Message: codes[code].message, Cause: cause, Index: index}
}

// Error implements error.
func (e *Error) Error() string { return e.Message + " (" + e.Cause + ")" }

// StatusCode returns the HTTP status code that corresponds to the error.
func (e *Error) StatusCode() int {
	if status := codes[e.ErrorCode].status; status != 0 {
		return status
	}
	return http.StatusBadRequest
}

// IsCode reports whether err is, or wraps, an Error with the given code.
func IsCode(err error, code int) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.ErrorCode == code
}

// IsKeyNotFound reports whether err means that a path does not exist.
func IsKeyNotFound(err error) bool { return IsCode(err, EcodeKeyNotFound) }
