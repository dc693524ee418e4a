package etcdserver

import (
	"errors"

	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/apply"
)

// These errors are returned to clients, so their messages are the same as in etcd 3.4. Package
// rpctypes in chapter 8 maps them to gRPC codes.
var (
	ErrStopped                    = errors.New("etcdserver: server stopped")
	ErrCanceled                   = errors.New("etcdserver: request cancelled")
	ErrTimeout                    = errors.New("etcdserver: request timed out")
	ErrTimeoutDueToLeaderFail     = errors.New("etcdserver: request timed out, possibly due to previous leader failure")
	ErrTimeoutDueToConnectionLost = errors.New("etcdserver: request timed out, possibly due to connection lost")
	ErrLeaderChanged              = errors.New("etcdserver: leader changed")
	ErrNoLeader                   = errors.New("etcdserver: no leader")
	ErrNotLeader                  = errors.New("etcdserver: not leader")
	ErrUnhealthy                  = errors.New("etcdserver: unhealthy cluster")
	ErrTimeoutLeaderTransfer      = errors.New("etcdserver: request timed out, leader transfer took too long")
	ErrBadLeaderTransferee        = errors.New("etcdserver: bad leader transferee")
	ErrNotEnoughStartedMembers    = errors.New("etcdserver: re-configuration failed due to not enough started members")
	ErrValueProvided              = errors.New("etcdserver: value is provided")
	ErrLeaseProvided              = errors.New("etcdserver: lease is provided")

	// These errors are detected by package admission, before the request is proposed.
	ErrRequestTooLarge = admission.ErrRequestTooLarge
	ErrTooManyRequests = admission.ErrTooManyRequests

	// These errors are detected by package apply, when the entry is executed.
	ErrKeyNotFound   = apply.ErrKeyNotFound
	ErrLeaseNotFound = lease.ErrLeaseNotFound
	ErrNoSpace       = apply.ErrNoSpace
	ErrCorrupt       = apply.ErrCorrupt

	// ErrTimeoutWaitAppliedIndex means that a request, such as a lease renewal, timed out while it
	// waited for the member to apply the entries that were already committed.
	ErrTimeoutWaitAppliedIndex error = timeoutError("etcdserver: request timed out, waiting for the applied index took too long")
)

// A timeoutError is an error that has a Timeout method, like a [net.Error].
type timeoutError string

func (e timeoutError) Error() string { return string(e) }

// Timeout always returns true.
func (timeoutError) Timeout() bool { return true }
