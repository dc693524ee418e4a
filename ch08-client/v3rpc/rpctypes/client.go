// Package rpctypes defines the errors of the v3 API.
//
// A server sends an error as a gRPC status. The status code determines whether the client may retry,
// and the status message identifies the error. The variables named ErrGRPC… are these statuses. On the
// client side, [Error] converts them to the variables named Err…, which are comparable values of type
// [EtcdError].
//
//	server                      sent as                      client
//	ErrGRPCEmptyKey   →   code 3, "etcdserver: key …"   →   Error(err) == ErrEmptyKey
//
// The package is separate from the services so that a client can import it without
// importing a server.
package rpctypes

import (
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// These constants describe the metadata (HTTP/2 headers) that a client can send with a call.
const (
	// MetadataRequireLeaderKey asks the member to reject the call if the member currently has no leader.
	MetadataRequireLeaderKey = "hasleader"
	// MetadataHasLeader is the value that enables MetadataRequireLeaderKey.
	MetadataHasLeader = "true"
	// MetadataClientAPIVersionKey carries the client's version, which the server uses only in metrics.
	MetadataClientAPIVersionKey = "client-api-version"
	// MetadataHopKey carries the number that identifies a traced call (see package hop).
	MetadataHopKey = "inside-hop"
)

// These are the metadata keys for the auth token. The JSON gateway and old clients use
// TokenFieldNameSwagger.
const (
	TokenFieldNameGRPC    = "token"
	TokenFieldNameSwagger = "authorization"
)

// EtcdError is a server error as a client sees it. Two EtcdErrors with the same code and message
// compare equal.
type EtcdError struct {
	code codes.Code
	desc string
}

// Code returns the gRPC code of the error.
func (e EtcdError) Code() codes.Code { return e.code }

// Error returns the server's message, without the "rpc error" prefix that gRPC adds.
func (e EtcdError) Error() string { return e.desc }

// Error converts a status received from a server to the [EtcdError] with the same message. If err is
// nil or is not a known server error, it is returned unchanged.
func Error(err error) error {
	if err == nil {
		return nil
	}
	known, ok := byMessage[ErrorDesc(err)]
	if !ok {
		return err
	}
	return known
}

// ErrorDesc returns the message of a status error, or the text of any other error.
func ErrorDesc(err error) string {
	if s, ok := status.FromError(err); ok {
		return s.Message()
	}
	return err.Error()
}

// byMessage indexes the known errors by message. Go initializes this map before the Err… variables
// below, because their initializers call Error, which uses the map.
var byMessage = func() map[string]EtcdError {
	m := make(map[string]EtcdError, len(serverErrors))
	for _, err := range serverErrors {
		s := status.Convert(err)
		m[s.Message()] = EtcdError{code: s.Code(), desc: s.Message()}
	}
	return m
}()

// These are the server's errors in the form that the client library returns. They can be compared
// with == or errors.Is.
var (
	ErrEmptyKey                      = Error(ErrGRPCEmptyKey)
	ErrKeyNotFound                   = Error(ErrGRPCKeyNotFound)
	ErrValueProvided                 = Error(ErrGRPCValueProvided)
	ErrLeaseProvided                 = Error(ErrGRPCLeaseProvided)
	ErrTooManyOps                    = Error(ErrGRPCTooManyOps)
	ErrDuplicateKey                  = Error(ErrGRPCDuplicateKey)
	ErrCompacted                     = Error(ErrGRPCCompacted)
	ErrFutureRev                     = Error(ErrGRPCFutureRev)
	ErrNoSpace                       = Error(ErrGRPCNoSpace)
	ErrInvalidSortOption             = Error(ErrGRPCInvalidSortOption)
	ErrLeaseNotFound                 = Error(ErrGRPCLeaseNotFound)
	ErrLeaseExist                    = Error(ErrGRPCLeaseExist)
	ErrLeaseTTLTooLarge              = Error(ErrGRPCLeaseTTLTooLarge)
	ErrMemberExist                   = Error(ErrGRPCMemberExist)
	ErrPeerURLExist                  = Error(ErrGRPCPeerURLExist)
	ErrMemberNotEnoughStarted        = Error(ErrGRPCMemberNotEnoughStarted)
	ErrMemberBadURLs                 = Error(ErrGRPCMemberBadURLs)
	ErrMemberNotFound                = Error(ErrGRPCMemberNotFound)
	ErrMemberNotLearner              = Error(ErrGRPCMemberNotLearner)
	ErrMemberLearnerNotReady         = Error(ErrGRPCLearnerNotReady)
	ErrTooManyLearners               = Error(ErrGRPCTooManyLearners)
	ErrNotSupportedForLearner        = Error(ErrGPRCNotSupportedForLearner)
	ErrBadLeaderTransferee           = Error(ErrGRPCBadLeaderTransferee)
	ErrClusterIdMismatch             = Error(ErrGRPCClusterIdMismatch)
	ErrClusterIDMismatch             = Error(ErrGRPCClusterIDMismatch)
	ErrRootUserNotExist              = Error(ErrGRPCRootUserNotExist)
	ErrRootRoleNotExist              = Error(ErrGRPCRootRoleNotExist)
	ErrUserAlreadyExist              = Error(ErrGRPCUserAlreadyExist)
	ErrUserEmpty                     = Error(ErrGRPCUserEmpty)
	ErrUserNotFound                  = Error(ErrGRPCUserNotFound)
	ErrRoleAlreadyExist              = Error(ErrGRPCRoleAlreadyExist)
	ErrRoleNotFound                  = Error(ErrGRPCRoleNotFound)
	ErrAuthFailed                    = Error(ErrGRPCAuthFailed)
	ErrPermissionDenied              = Error(ErrGRPCPermissionDenied)
	ErrRoleNotGranted                = Error(ErrGRPCRoleNotGranted)
	ErrPermissionNotGranted          = Error(ErrGRPCPermissionNotGranted)
	ErrAuthNotEnabled                = Error(ErrGRPCAuthNotEnabled)
	ErrInvalidAuthToken              = Error(ErrGRPCInvalidAuthToken)
	ErrInvalidAuthMgmt               = Error(ErrGRPCInvalidAuthMgmt)
	ErrRoleEmpty                     = Error(ErrGRPCRoleEmpty)
	ErrAuthOldRevision               = Error(ErrGRPCAuthOldRevision)
	ErrPermissionNotGiven            = Error(ErrGRPCPermissionNotGiven)
	ErrRequestTooLarge               = Error(ErrGRPCRequestTooLarge)
	ErrTooManyRequests               = Error(ErrGRPCRequestTooManyRequests)
	ErrNoLeader                      = Error(ErrGRPCNoLeader)
	ErrNotLeader                     = Error(ErrGRPCNotLeader)
	ErrLeaderChanged                 = Error(ErrGRPCLeaderChanged)
	ErrNotCapable                    = Error(ErrGRPCNotCapable)
	ErrStopped                       = Error(ErrGRPCStopped)
	ErrTimeout                       = Error(ErrGRPCTimeout)
	ErrTimeoutDueToLeaderFail        = Error(ErrGRPCTimeoutDueToLeaderFail)
	ErrTimeoutDueToConnectionLost    = Error(ErrGRPCTimeoutDueToConnectionLost)
	ErrUnhealthy                     = Error(ErrGRPCUnhealthy)
	ErrCorrupt                       = Error(ErrGRPCCorrupt)
	ErrWatchCanceled                 = Error(ErrGRPCWatchCanceled)
	ErrTimeoutWaitAppliedIndex       = Error(ErrGRPCTimeoutWaitAppliedIndex)
	ErrCanceled                      = Error(ErrGRPCCanceled)
	ErrDeadlineExceeded              = Error(ErrGRPCDeadlineExceeded)
	ErrInvalidClientAPIVersion       = Error(ErrGRPCInvalidClientAPIVersion)
	ErrClusterVersionUnavailable     = Error(ErrGRPCClusterVersionUnavailable)
	ErrWrongDowngradeVersionFormat   = Error(ErrGRPCWrongDowngradeVersionFormat)
	ErrInvalidDowngradeTargetVersion = Error(ErrGRPCInvalidDowngradeTargetVersion)
	ErrDowngradeInProcess            = Error(ErrGRPCDowngradeInProcess)
	ErrNoInflightDowngrade           = Error(ErrGRPCNoInflightDowngrade)
)
