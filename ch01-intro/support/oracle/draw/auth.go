package draw

import (
	"slices"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
)

// Passwords lists the passwords that generated users can have.
var Passwords = []string{"1", "2"}

// passwordless is the name of a user who has no password, and who never makes a request.
const passwordless = "n"

func (d draw) user() string { return pick(d, "u", "u", "v", model.Root) }
func (d draw) role() string { return pick(d, "r", "r", "s", model.Root) }

// caller chooses the user who makes a request. It usually picks a user that exists.
func (d draw) caller() string {
	user := pick(d, "u", "u", "u", "v", model.Root, model.Root)
	if _, err := d.s.UserRoles(user); err != nil && !d.oneIn(8) {
		return model.Root
	}
	if d.oneIn(16) {
		return ""
	}
	return user
}

// authRequest generates a request about users or roles. The user who makes the request is usually root.
func (d draw) authRequest() model.Call {
	call := model.Call{User: model.Root, Request: d.change(d.user(), d.role())}
	if d.oneIn(8) {
		call.User = d.caller()
	}
	if _, signsIn := call.Request.(*pb.AuthenticateRequest); signsIn {
		call.User = "" // a client that is signing in has no token yet
	}
	return call
}

// missing returns the next setup request that is still needed to create user, create role and enable
// authentication. It returns nil if there is nothing to do.
func (d draw) missing(user, role string) any {
	if _, err := d.s.UserRoles(user); err != nil {
		return &pb.AuthUserAddRequest{Name: user, Password: pick(d, Passwords...)}
	}
	if _, err := d.s.RolePermissions(role); err != nil {
		return &pb.AuthRoleAddRequest{Name: role}
	}

	switch roles, err := d.s.UserRoles(model.Root); {
	case err != nil || d.s.Enabled():
		return nil
	case !slices.Contains(roles, model.Root):
		return &pb.AuthUserGrantRoleRequest{User: model.Root, Role: model.Root}
	}
	return &pb.AuthEnableRequest{}
}

// change generates a request that changes or reads a user or a role.
func (d draw) change(user, role string) any {
	if r := d.missing(user, role); r != nil && !d.oneIn(3) {
		return r
	}

	password := pick(d, Passwords...)
	switch d.IntN(24) {
	case 0:
		return &pb.AuthUserAddRequest{Name: user, Password: password}
	case 1:
		options := &authpb.UserAddOptions{NoPassword: true}
		return &pb.AuthUserAddRequest{Name: pick(d, passwordless, ""), Options: options}
	case 2:
		return &pb.AuthUserDeleteRequest{Name: pick(d, user, passwordless)}
	case 3:
		return &pb.AuthUserChangePasswordRequest{Name: pick(d, user, user, passwordless), Password: password}
	case 4, 5, 6, 7:
		return &pb.AuthUserGrantRoleRequest{User: pick(d, user, user, user, passwordless), Role: role}
	case 8:
		return &pb.AuthUserRevokeRoleRequest{Name: user, Role: role}
	case 9:
		return &pb.AuthRoleAddRequest{Name: pick(d, role, "")}
	case 10:
		return &pb.AuthRoleDeleteRequest{Role: role}
	case 11, 12, 13, 14, 15, 16:
		return &pb.AuthRoleGrantPermissionRequest{Name: role, Perm: d.permission(role)}
	case 17, 18:
		p := d.permission(role)
		return &pb.AuthRoleRevokePermissionRequest{Role: role, Key: p.Key, RangeEnd: p.RangeEnd}
	case 19:
		return &pb.AuthenticateRequest{Name: pick(d, user, user, passwordless), Password: password}
	case 20:
		return pick[any](d, &pb.AuthDisableRequest{}, &pb.AuthEnableRequest{})
	case 21:
		return &pb.AuthUserGetRequest{Name: user}
	case 22:
		return &pb.AuthRoleGetRequest{Role: role}
	}
	return pick[any](d, &pb.AuthUserListRequest{}, &pb.AuthRoleListRequest{})
}

// permission generates a permission for a role. Half of the time, it reuses the interval of a
// permission that the role already has.
func (d draw) permission(role string) *authpb.Permission {
	p := &authpb.Permission{}
	p.Key, p.RangeEnd = d.interval()
	if granted, _ := d.s.RolePermissions(role); len(granted) > 0 && d.oneIn(2) {
		p = granted[d.IntN(len(granted))]
	}
	p.PermType = authpb.Permission_Type(d.IntN(3))
	return p
}
