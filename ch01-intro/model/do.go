package model

import (
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// A Call is a request together with the user who sent it. User is empty if the client has not
// signed in.
type Call struct {
	User    string
	Request any
}

// String describes the user and the request, for use in failure messages.
func (c Call) String() string { return fmt.Sprintf("as %q: %T{%v}", c.User, c.Request, c.Request) }

// Do executes any kind of request except a watch, and returns its response or an *Error. The
// request is either a [Call], or a bare request message from a client that has not signed in. Do
// panics if it is given anything else.
//
// If a request could fail for several reasons, Do reports the first one that applies, in this order:
// the request is invalid, the user lacks a permission, or the store's contents do not allow the request.
func (s *Store) Do(request any) (response any, err error) {
	call, isCall := request.(Call)
	if !isCall {
		call.Request = request
	}

	if err := Check(call.Request); err != nil {
		return nil, err
	}
	if err := s.Authorize(call.User, call.Request); err != nil {
		return nil, err
	}
	return s.do(call.Request)
}

func (s *Store) do(request any) (response any, err error) {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return asAny(s.Range(r))
	case *pb.PutRequest:
		return asAny(s.Put(r))
	case *pb.DeleteRangeRequest:
		return asAny(s.DeleteRange(r))
	case *pb.TxnRequest:
		return asAny(s.Txn(r))
	case *pb.CompactionRequest:
		return asAny(s.Compact(r))
	case *pb.LeaseGrantRequest:
		return asAny(s.LeaseGrant(r))
	case *pb.LeaseRevokeRequest:
		return asAny(s.LeaseRevoke(r))
	case *pb.LeaseKeepAliveRequest:
		return s.LeaseKeepAlive(r), nil
	case *pb.LeaseTimeToLiveRequest:
		return s.LeaseTimeToLive(r), nil
	case *pb.LeaseLeasesRequest:
		return s.LeaseLeases(r), nil
	}
	return s.doAuth(request)
}

func (s *Store) doAuth(request any) (response any, err error) {
	h := s.header()
	switch r := request.(type) {
	case *pb.AuthEnableRequest:
		return asAny(&pb.AuthEnableResponse{Header: h}, s.AuthEnable())
	case *pb.AuthDisableRequest:
		s.AuthDisable()
		return &pb.AuthDisableResponse{Header: h}, nil
	case *pb.AuthenticateRequest:
		return asAny(&pb.AuthenticateResponse{Header: h}, s.Authenticate(r))
	case *pb.AuthUserAddRequest:
		return asAny(&pb.AuthUserAddResponse{Header: h}, s.UserAdd(r))
	case *pb.AuthUserDeleteRequest:
		return asAny(&pb.AuthUserDeleteResponse{Header: h}, s.UserDelete(r))
	case *pb.AuthUserChangePasswordRequest:
		return asAny(&pb.AuthUserChangePasswordResponse{Header: h}, s.UserChangePassword(r))
	case *pb.AuthUserGrantRoleRequest:
		return asAny(&pb.AuthUserGrantRoleResponse{Header: h}, s.UserGrantRole(r))
	case *pb.AuthUserRevokeRoleRequest:
		return asAny(&pb.AuthUserRevokeRoleResponse{Header: h}, s.UserRevokeRole(r))
	case *pb.AuthUserGetRequest:
		roles, err := s.UserRoles(r.Name)
		return asAny(&pb.AuthUserGetResponse{Header: h, Roles: roles}, err)
	case *pb.AuthUserListRequest:
		return &pb.AuthUserListResponse{Header: h, Users: s.Users()}, nil
	case *pb.AuthRoleAddRequest:
		return asAny(&pb.AuthRoleAddResponse{Header: h}, s.RoleAdd(r))
	case *pb.AuthRoleDeleteRequest:
		return asAny(&pb.AuthRoleDeleteResponse{Header: h}, s.RoleDelete(r))
	case *pb.AuthRoleGrantPermissionRequest:
		return asAny(&pb.AuthRoleGrantPermissionResponse{Header: h}, s.RoleGrantPermission(r))
	case *pb.AuthRoleRevokePermissionRequest:
		return asAny(&pb.AuthRoleRevokePermissionResponse{Header: h}, s.RoleRevokePermission(r))
	case *pb.AuthRoleGetRequest:
		permissions, err := s.RolePermissions(r.Role)
		return asAny(&pb.AuthRoleGetResponse{Header: h, Perm: permissions}, err)
	case *pb.AuthRoleListRequest:
		return &pb.AuthRoleListResponse{Header: h, Roles: s.Roles()}, nil
	}
	panic(fmt.Sprintf("model: %T is not a request to a store", request))
}

// asAny converts a typed result to an interface. On error it returns an untyped nil, because an
// interface that holds a nil pointer would not compare equal to nil.
func asAny[T any](resp *T, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return resp, nil
}
