package model

import (
	"bytes"
	"slices"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Authorize returns an error unless user may make the request, which is either a watch or anything
// that [Store.Do] accepts. An empty user name stands for a client that has not signed in. While
// authentication is disabled, everything is allowed. Otherwise these rules apply:
//
//   - Reading a key requires read permission, and putting or deleting it requires write permission.
//   - A write that returns the previous value also requires read permission.
//   - Revoking a lease, renewing it or attaching a key to it requires write permission for all of the
//     lease's keys, because the lease controls when those keys are deleted.
//   - A transaction requires the permissions for all of its compares and operations, in both branches
//     and at any depth. Even the choice of a branch reveals something about the data.
//   - Compaction and the management of users and roles require the root role. However, users may
//     look up their own account and the permissions of their own roles.
func (s *Store) Authorize(user string, request any) error {
	if _, signsIn := request.(*pb.AuthenticateRequest); !s.enabled || signsIn {
		return nil
	}
	if _, exists := s.users[user]; user != "" && !exists {
		return ErrInvalidAuthToken // the user was deleted after signing in
	}

	switch r := request.(type) {
	case *pb.RangeRequest:
		return s.authorizeRange(user, read, r.Key, r.RangeEnd)
	case *pb.WatchCreateRequest:
		return s.authorizeRange(user, read, r.Key, r.RangeEnd)
	case *pb.PutRequest:
		return s.authorizePut(user, r)
	case *pb.DeleteRangeRequest:
		return s.authorizeDelete(user, r)
	case *pb.TxnRequest:
		return s.authorizeTxn(user, r)
	case *pb.LeaseGrantRequest:
		return s.requireUser(user)
	case *pb.LeaseRevokeRequest:
		return s.authorizeLeases(user, write, r.ID)
	case *pb.LeaseKeepAliveRequest:
		return s.authorizeLeases(user, write, r.ID)
	case *pb.LeaseTimeToLiveRequest:
		if r.Keys {
			return s.authorizeLeases(user, read, r.ID)
		}
		return s.requireUser(user)
	case *pb.LeaseLeasesRequest:
		return s.authorizeLeases(user, read, s.inOrderOfExpiry()...)
	case *pb.AuthUserGetRequest:
		if user == r.Name && user != "" {
			return nil
		}
	case *pb.AuthRoleGetRequest:
		if slices.Contains(s.users[user].roles, r.Role) {
			return nil
		}
	}
	return s.requireRoot(user)
}

const (
	read  = authpb.Permission_READ
	write = authpb.Permission_WRITE
)

func (a *AuthStore) requireUser(user string) error {
	if user == "" {
		return ErrUserEmpty
	}
	return nil
}

func (a *AuthStore) requireRoot(user string) error {
	if user != "" && !slices.Contains(a.users[user].roles, Root) {
		return ErrPermissionDenied
	}
	return a.requireUser(user)
}

// authorizeRange checks that user has the given permission for every key in an interval. The
// interval may be covered by several permissions together, even ones from different roles.
func (a *AuthStore) authorizeRange(user string, access authpb.Permission_Type, key, rangeEnd []byte) error {
	if err := a.requireRoot(user); err != ErrPermissionDenied {
		return err
	}

	var permitted []*authpb.Permission
	for _, role := range a.users[user].roles {
		for _, p := range a.roles[role] {
			if p.PermType == access || p.PermType == authpb.Permission_READWRITE {
				permitted = append(permitted, p)
			}
		}
	}
	if !cover(permitted, key, rangeEnd) {
		return ErrPermissionDenied
	}
	return nil
}

// cover reports whether the permissions together contain every key in an interval. Starting at the
// first key, it repeatedly finds a permission that contains the current key and skips to the end of
// that permission. The first key must be covered even if the interval is empty.
func cover(permissions []*authpb.Permission, key, rangeEnd []byte) bool {
	end := endOf(key, rangeEnd)
	at := key
	for {
		i := slices.IndexFunc(permissions, func(p *authpb.Permission) bool { return contains(p.Key, p.RangeEnd, at) })
		if i < 0 {
			return false
		}

		at = endOf(permissions[i].Key, permissions[i].RangeEnd)
		if at == nil || end != nil && bytes.Compare(at, end) >= 0 {
			return true
		}
	}
}

// endOf returns the first key after an interval, or nil if the interval is unbounded.
func endOf(key, rangeEnd []byte) []byte {
	switch {
	case len(rangeEnd) == 0:
		return append(slices.Clip(key), 0)
	case isOpen(rangeEnd):
		return nil
	}
	return rangeEnd
}

func (s *Store) authorizePut(user string, r *pb.PutRequest) error {
	err := s.authorizeRange(user, write, r.Key, nil)
	if err == nil {
		err = s.authorizeLeases(user, write, r.Lease)
	}
	if err == nil && r.PrevKv {
		err = s.authorizeRange(user, read, r.Key, nil)
	}
	return err
}

func (s *Store) authorizeDelete(user string, r *pb.DeleteRangeRequest) error {
	err := s.authorizeRange(user, write, r.Key, r.RangeEnd)
	if err == nil && r.PrevKv {
		err = s.authorizeRange(user, read, r.Key, r.RangeEnd)
	}
	return err
}

// authorizeTxn checks every compare and operation in r. It ignores empty operations, which [Check]
// rejects.
func (s *Store) authorizeTxn(user string, r *pb.TxnRequest) error {
	for _, c := range r.GetCompare() {
		if err := s.authorizeRange(user, read, c.Key, c.RangeEnd); err != nil {
			return err
		}
	}
	for _, op := range slices.Concat(r.GetSuccess(), r.GetFailure()) {
		if err := s.Authorize(user, requestOf(op)); err != nil {
			return err
		}
	}
	return nil
}

// requestOf unwraps the request in one operation of a transaction.
func requestOf(op *pb.RequestOp) any {
	switch {
	case op.GetRequestRange() != nil:
		return op.GetRequestRange()
	case op.GetRequestPut() != nil:
		return op.GetRequestPut()
	case op.GetRequestDeleteRange() != nil:
		return op.GetRequestDeleteRange()
	}
	return op.GetRequestTxn()
}

// authorizeLeases checks that user has the given permission for every key attached to the leases.
func (s *Store) authorizeLeases(user string, access authpb.Permission_Type, leases ...int64) error {
	for _, id := range leases {
		for _, key := range s.keysOf(id) {
			if err := s.authorizeRange(user, access, key, nil); err != nil {
				return err
			}
		}
	}
	return s.requireUser(user)
}
