package v3rpc

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/version"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// errNameTooLong rejects an overly long user or role name. It has no counterpart in etcd 3.4, which
// crashes on such a name.
var errNameTooLong = status.Error(codes.InvalidArgument, "etcdserver: the name of a user or role has more than 32768 bytes")

// grpcErrors maps the errors of the lower layers to gRPC statuses. Any other error is sent with its
// own text and the code Unknown. ErrTooManyRequests and auth.ErrNoPasswordUser are left out on
// purpose, because every etcd since 3.3 uses the code Unknown for these two errors.
var grpcErrors = map[error]error{
	membership.ErrIDRemoved:        rpctypes.ErrGRPCMemberNotFound,
	membership.ErrIDNotFound:       rpctypes.ErrGRPCMemberNotFound,
	membership.ErrIDExists:         rpctypes.ErrGRPCMemberExist,
	membership.ErrPeerURLexists:    rpctypes.ErrGRPCPeerURLExist,
	membership.ErrTooManyLearners:  rpctypes.ErrGRPCTooManyLearners,
	membership.ErrMemberNotLearner: rpctypes.ErrGRPCMemberNotLearner,
	membership.ErrLearnerNotReady:  rpctypes.ErrGRPCLearnerNotReady,

	apply.ErrTxnReadsTooMuch: status.Error(codes.ResourceExhausted, apply.ErrTxnReadsTooMuch.Error()),
	apply.ErrResponseLost:    status.Error(codes.ResourceExhausted, apply.ErrResponseLost.Error()),

	mvcc.ErrCompacted: rpctypes.ErrGRPCCompacted,
	mvcc.ErrFutureRev: rpctypes.ErrGRPCFutureRev,

	lease.ErrLeaseNotFound:    rpctypes.ErrGRPCLeaseNotFound,
	lease.ErrLeaseExists:      rpctypes.ErrGRPCLeaseExist,
	lease.ErrLeaseTTLTooLarge: rpctypes.ErrGRPCLeaseTTLTooLarge,

	auth.ErrRootUserNotExist:     rpctypes.ErrGRPCRootUserNotExist,
	auth.ErrRootRoleNotExist:     rpctypes.ErrGRPCRootRoleNotExist,
	auth.ErrUserAlreadyExist:     rpctypes.ErrGRPCUserAlreadyExist,
	auth.ErrUserEmpty:            rpctypes.ErrGRPCUserEmpty,
	auth.ErrUserNotFound:         rpctypes.ErrGRPCUserNotFound,
	auth.ErrRoleAlreadyExist:     rpctypes.ErrGRPCRoleAlreadyExist,
	auth.ErrRoleNotFound:         rpctypes.ErrGRPCRoleNotFound,
	auth.ErrRoleEmpty:            rpctypes.ErrGRPCRoleEmpty,
	auth.ErrPermissionNotGiven:   rpctypes.ErrGRPCPermissionNotGiven,
	auth.ErrAuthFailed:           rpctypes.ErrGRPCAuthFailed,
	auth.ErrPermissionDenied:     rpctypes.ErrGRPCPermissionDenied,
	auth.ErrRoleNotGranted:       rpctypes.ErrGRPCRoleNotGranted,
	auth.ErrPermissionNotGranted: rpctypes.ErrGRPCPermissionNotGranted,
	auth.ErrAuthNotEnabled:       rpctypes.ErrGRPCAuthNotEnabled,
	auth.ErrAuthOldRevision:      rpctypes.ErrGRPCAuthOldRevision,
	auth.ErrInvalidAuthToken:     rpctypes.ErrGRPCInvalidAuthToken,
	auth.ErrInvalidAuthMgmt:      rpctypes.ErrGRPCInvalidAuthMgmt,
	auth.ErrNameTooLong:          errNameTooLong,
	auth.ErrHashWithoutPassword:  status.Error(codes.InvalidArgument, auth.ErrHashWithoutPassword.Error()),

	etcdserver.ErrRequestTooLarge: rpctypes.ErrGRPCRequestTooLarge,
	etcdserver.ErrNoSpace:         rpctypes.ErrGRPCNoSpace,
	etcdserver.ErrKeyNotFound:     rpctypes.ErrGRPCKeyNotFound,
	etcdserver.ErrValueProvided:   rpctypes.ErrGRPCValueProvided,
	etcdserver.ErrLeaseProvided:   rpctypes.ErrGRPCLeaseProvided,
	etcdserver.ErrLeaseNotFound:   rpctypes.ErrGRPCLeaseNotFound,

	etcdserver.ErrNoLeader:                   rpctypes.ErrGRPCNoLeader,
	etcdserver.ErrNotLeader:                  rpctypes.ErrGRPCNotLeader,
	etcdserver.ErrLeaderChanged:              rpctypes.ErrGRPCLeaderChanged,
	etcdserver.ErrStopped:                    rpctypes.ErrGRPCStopped,
	etcdserver.ErrTimeout:                    rpctypes.ErrGRPCTimeout,
	etcdserver.ErrTimeoutWaitAppliedIndex:    rpctypes.ErrGRPCTimeoutWaitAppliedIndex,
	etcdserver.ErrTimeoutDueToLeaderFail:     rpctypes.ErrGRPCTimeoutDueToLeaderFail,
	etcdserver.ErrTimeoutDueToConnectionLost: rpctypes.ErrGRPCTimeoutDueToConnectionLost,
	etcdserver.ErrBadLeaderTransferee:        rpctypes.ErrGRPCBadLeaderTransferee,
	etcdserver.ErrUnhealthy:                  rpctypes.ErrGRPCUnhealthy,
	etcdserver.ErrCorrupt:                    rpctypes.ErrGRPCCorrupt,
}

// togRPCError converts a server error to a gRPC status. It returns context errors unchanged, because
// gRPC itself gives them the codes Canceled and DeadlineExceeded.
func togRPCError(err error) error {
	if err == nil || err == context.Canceled || err == context.DeadlineExceeded {
		return err
	}

	for e := err; e != nil; e = errors.Unwrap(e) {
		if known, ok := grpcErrors[e]; ok {
			return known
		}
	}

	if _, ok := status.FromError(err); ok {
		return err
	}
	return status.Error(codes.Unknown, err.Error())
}

// learnerError returns the error with which a learner rejects a call. Its status code depends on the
// etcd version that the member emulates. etcd 3.6 changed the code, and each release of the official
// client tries another endpoint only if it sees the code that the same release of etcd sends.
func learnerError(member RaftStatus) error {
	if emulates36(member) {
		return rpctypes.ErrGRPCNotSupportedForLearner
	}
	return rpctypes.ErrGPRCNotSupportedForLearner
}

// emulates36 reports whether the member tells clients that it is etcd 3.6 or later. They then expect the
// status codes and the response fields of that version.
func emulates36(member RaftStatus) bool {
	return !member.EmulatedVersion().Less(version.Version{Major: 3, Minor: 6})
}
