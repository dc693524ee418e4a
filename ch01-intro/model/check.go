package model

import (
	"bytes"
	"slices"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// MaxTxnOps is the maximum number of compares in a transaction, and of operations in each of its
// branches. A real server can be configured with a different limit.
const MaxTxnOps = 128

// Check returns an error if request is invalid. A request is invalid if a server would reject it no
// matter who sent it or what the store contains.
func Check(request any) error {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return checkRange(r)
	case *pb.PutRequest:
		return checkPut(r)
	case *pb.DeleteRangeRequest:
		return checkDelete(r)
	case *pb.TxnRequest:
		return checkTxn(r)
	}
	return nil
}

func checkRange(r *pb.RangeRequest) error {
	_, isOrder := pb.RangeRequest_SortOrder_name[int32(r.SortOrder)]
	_, isTarget := pb.RangeRequest_SortTarget_name[int32(r.SortTarget)]
	switch {
	case len(r.Key) == 0:
		return ErrEmptyKey
	case !isOrder || !isTarget:
		return ErrInvalidSortOption
	}
	return nil
}

func checkPut(r *pb.PutRequest) error {
	switch {
	case len(r.Key) == 0:
		return ErrEmptyKey
	case r.IgnoreValue && len(r.Value) != 0:
		return ErrValueProvided
	case r.IgnoreLease && r.Lease != 0:
		return ErrLeaseProvided
	}
	return nil
}

func checkDelete(r *pb.DeleteRangeRequest) error {
	if len(r.Key) == 0 {
		return ErrEmptyKey
	}
	return nil
}

// checkPermission rejects a permission that covers no keys.
func checkPermission(p *authpb.Permission) error {
	switch {
	case p == nil:
		return ErrPermissionNotGiven
	case len(p.Key) == 0 || !contains(p.Key, p.RangeEnd, p.Key):
		return ErrInvalidAuthMgmt
	}
	return nil
}

// checkTxn validates a transaction, including any nested transactions. It first checks each operation
// in both branches, and then checks that no key can be written twice.
func checkTxn(r *pb.TxnRequest) error {
	if err := checkTxnOps(r, MaxTxnOps); err != nil {
		return err
	}
	_, err := txnWrites(r)
	return err
}

// checkTxnOps validates each operation in r, and enforces the limit on the size of a transaction.
// The longest of r's three lists (Compare, Success and Failure) counts against the budget, and each
// nested transaction must fit into the budget that remains.
func checkTxnOps(r *pb.TxnRequest, budget int) error {
	n := max(len(r.Compare), len(r.Success), len(r.Failure))
	if n > budget {
		return ErrTooManyOps
	}

	for _, c := range r.Compare {
		if len(c.Key) == 0 {
			return ErrEmptyKey
		}
	}
	for _, op := range slices.Concat(r.Success, r.Failure) {
		if err := checkOp(op, budget-n); err != nil {
			return err
		}
	}
	return nil
}

func checkOp(op *pb.RequestOp, budget int) error {
	switch {
	case op.GetRequestRange() != nil:
		return checkRange(op.GetRequestRange())
	case op.GetRequestPut() != nil:
		return checkPut(op.GetRequestPut())
	case op.GetRequestDeleteRange() != nil:
		return checkDelete(op.GetRequestDeleteRange())
	case op.GetRequestTxn() != nil:
		return checkTxnOps(op.GetRequestTxn(), budget)
	}
	return ErrKeyNotFound // etcd's error for an empty operation
}

// The writes type describes what an operation may write: the keys that it puts and the intervals that
// it deletes.
type writes struct {
	puts    [][]byte
	deletes []*pb.DeleteRangeRequest
}

// overlap reports whether w and v write the same key. A transaction may not do that, because a key
// can have only one version per revision. Two deletes of the same key do not count as an overlap,
// however, since the second delete has no effect.
func (w writes) overlap(v writes) bool {
	for _, key := range w.puts {
		if slices.ContainsFunc(v.puts, func(k []byte) bool { return bytes.Equal(k, key) }) || v.deleteKey(key) {
			return true
		}
	}
	return slices.ContainsFunc(v.puts, w.deleteKey)
}

func (w writes) deleteKey(key []byte) bool {
	return slices.ContainsFunc(w.deletes, func(d *pb.DeleteRangeRequest) bool {
		return contains(d.Key, d.RangeEnd, key)
	})
}

func (w writes) and(v writes) writes {
	return writes{puts: slices.Concat(w.puts, v.puts), deletes: slices.Concat(w.deletes, v.deletes)}
}

// txnWrites returns everything that a transaction may write, in either branch. It returns
// ErrDuplicateKey if two operations in the same branch overlap. Different branches may write the
// same key.
func txnWrites(r *pb.TxnRequest) (all writes, err error) {
	for _, ops := range [][]*pb.RequestOp{r.Success, r.Failure} {
		var branch writes
		for _, op := range ops {
			w, err := opWrites(op)
			if err != nil {
				return writes{}, err
			}
			if branch.overlap(w) {
				return writes{}, ErrDuplicateKey
			}
			branch = branch.and(w)
		}
		all = all.and(branch)
	}
	return all, nil
}

func opWrites(op *pb.RequestOp) (w writes, err error) {
	switch {
	case op.GetRequestPut() != nil:
		w.puts = [][]byte{op.GetRequestPut().Key}
	case op.GetRequestDeleteRange() != nil:
		w.deletes = []*pb.DeleteRangeRequest{op.GetRequestDeleteRange()}
	case op.GetRequestTxn() != nil:
		return txnWrites(op.GetRequestTxn())
	}
	return w, nil
}

// An Error reports that a request was rejected. A rejected request never changes the store.
type Error struct {
	Code string // name of the gRPC status code
	Text string // clients identify the error by this text
}

// Error returns the text that clients receive, without the code.
func (e *Error) Error() string { return e.Text }

// These are the errors that the model can return. A real server has others as well, for example
// when a request is too large, the database is full or there is no leader.
var (
	ErrEmptyKey          = &Error{"InvalidArgument", "etcdserver: key is not provided"}
	ErrKeyNotFound       = &Error{"InvalidArgument", "etcdserver: key not found"}
	ErrValueProvided     = &Error{"InvalidArgument", "etcdserver: value is provided"}
	ErrLeaseProvided     = &Error{"InvalidArgument", "etcdserver: lease is provided"}
	ErrTooManyOps        = &Error{"InvalidArgument", "etcdserver: too many operations in txn request"}
	ErrDuplicateKey      = &Error{"InvalidArgument", "etcdserver: duplicate key given in txn request"}
	ErrInvalidSortOption = &Error{"InvalidArgument", "etcdserver: invalid sort option"}
	ErrCompacted         = &Error{"OutOfRange", "etcdserver: mvcc: required revision has been compacted"}
	ErrFutureRev         = &Error{"OutOfRange", "etcdserver: mvcc: required revision is a future revision"}
	ErrLeaseNotFound     = &Error{"NotFound", "etcdserver: requested lease not found"}
	ErrLeaseExist        = &Error{"FailedPrecondition", "etcdserver: lease already exists"}
	ErrLeaseTTLTooLarge  = &Error{"OutOfRange", "etcdserver: too large lease TTL"}

	ErrRootUserNotExist     = &Error{"FailedPrecondition", "etcdserver: root user does not exist"}
	ErrRootRoleNotExist     = &Error{"FailedPrecondition", "etcdserver: root user does not have root role"}
	ErrUserAlreadyExist     = &Error{"FailedPrecondition", "etcdserver: user name already exists"}
	ErrUserEmpty            = &Error{"InvalidArgument", "etcdserver: user name is empty"}
	ErrUserNotFound         = &Error{"FailedPrecondition", "etcdserver: user name not found"}
	ErrRoleAlreadyExist     = &Error{"FailedPrecondition", "etcdserver: role name already exists"}
	ErrRoleNotFound         = &Error{"FailedPrecondition", "etcdserver: role name not found"}
	ErrRoleEmpty            = &Error{"InvalidArgument", "etcdserver: role name is empty"}
	ErrAuthFailed           = &Error{"InvalidArgument", "etcdserver: authentication failed, invalid user ID or password"}
	ErrNoPasswordUser       = &Error{"Unknown", "auth: authentication failed, password was given for no password user"}
	ErrPermissionNotGiven   = &Error{"InvalidArgument", "etcdserver: permission not given"}
	ErrPermissionDenied     = &Error{"PermissionDenied", "etcdserver: permission denied"}
	ErrRoleNotGranted       = &Error{"FailedPrecondition", "etcdserver: role is not granted to the user"}
	ErrPermissionNotGranted = &Error{"FailedPrecondition", "etcdserver: permission is not granted to the role"}
	ErrAuthNotEnabled       = &Error{"FailedPrecondition", "etcdserver: authentication is not enabled"}
	ErrInvalidAuthToken     = &Error{"Unauthenticated", "etcdserver: invalid auth token"}
	ErrInvalidAuthMgmt      = &Error{"InvalidArgument", "etcdserver: invalid auth management"}

	// ErrWatchRangeEmpty has no status code, because it is reported as the reason for canceling a
	// watch.
	ErrWatchRangeEmpty = &Error{"", "mvcc: watcher range is empty"}
)
