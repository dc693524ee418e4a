package model_test

import (
	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
)

func (s story) as(user, what string, request any) {
	who := user
	if user == "" {
		who = "guest"
	}
	s.do(who+": "+what, model.Call{User: user, Request: request})
}

// withAuthentication returns a story in which authentication is enabled. User al has the role config,
// which may read [a, c) and write a. User bo has no role.
func withAuthentication() story {
	s := story{model.New()}
	for _, r := range []any{
		&pb.PutRequest{Key: []byte("a"), Value: []byte("1")}, &pb.PutRequest{Key: []byte("x"), Value: []byte("secret")},
		&pb.AuthUserAddRequest{Name: "al", Password: "p"}, &pb.AuthUserAddRequest{Name: "bo", Password: "p"},
		&pb.AuthRoleAddRequest{Name: "config"},
		grant("config", authpb.Permission_READ, "a", "c"), grant("config", authpb.Permission_WRITE, "a", ""),
		&pb.AuthUserGrantRoleRequest{User: "al", Role: "config"},
		&pb.AuthUserAddRequest{Name: "root", Password: "r"}, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"},
		&pb.AuthEnableRequest{},
	} {
		if _, err := s.Do(r); err != nil {
			panic(err)
		}
	}
	return s
}

func grant(role string, kind authpb.Permission_Type, key, end string) *pb.AuthRoleGrantPermissionRequest {
	return &pb.AuthRoleGrantPermissionRequest{
		Name: role,
		Perm: &authpb.Permission{PermType: kind, Key: []byte(key), RangeEnd: []byte(end)},
	}
}

func interval(key, end string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
}

// Permissions are checked once authentication is on. It can only be switched on if there is a user
// who can switch it off again.
func ExampleAuthStore_AuthEnable() {
	s := begin()
	s.as("", "switch on", &pb.AuthEnableRequest{})
	s.as("", "add root", &pb.AuthUserAddRequest{Name: "root", Password: "r"})
	s.as("", "switch on", &pb.AuthEnableRequest{})
	s.as("", "make root one", &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"})
	s.as("", "switch on", &pb.AuthEnableRequest{})
	s.as("", "get a", one("a"))
	s.as("", "sign in as root with p", &pb.AuthenticateRequest{Name: "root", Password: "p"})
	s.as("", "sign in as root with r", &pb.AuthenticateRequest{Name: "root", Password: "r"})
	s.as("root", "get a", one("a"))
	s.as("root", "delete root", &pb.AuthUserDeleteRequest{Name: "root"})
	s.as("root", "switch off", &pb.AuthDisableRequest{})
	s.as("", "get a", one("a"))
	// Output:
	// at 1  guest: switch on                   refused: etcdserver: root user does not exist
	// at 1  guest: add root                    ok
	// at 1  guest: switch on                   refused: etcdserver: root user does not have root role
	// at 1  guest: make root one               ok
	// at 1  guest: switch on                   ok
	// at 1  guest: get a                       refused: etcdserver: user name is empty
	// at 1  guest: sign in as root with p      refused: etcdserver: authentication failed, invalid user ID or password
	// at 1  guest: sign in as root with r      ok
	// at 1  root: get a                        [] of 0
	// at 1  root: delete root                  refused: etcdserver: invalid auth management
	// at 1  root: switch off                   ok
	// at 1  guest: get a                       [] of 0
}

// A user has the combined permissions of all their roles.
func ExampleStore_Authorize() {
	s := withAuthentication()
	s.as("al", "get a", one("a"))
	s.as("al", "get a..c", interval("a", "c"))
	s.as("al", "get a..d", interval("a", "d"))
	s.as("al", "put a", &pb.PutRequest{Key: []byte("a"), Value: []byte("2")})
	s.as("al", "put b", &pb.PutRequest{Key: []byte("b")})
	s.as("bo", "get a", one("a"))
	s.as("cy", "get a", one("a"))
	s.as("root", "let config read c..e", grant("config", authpb.Permission_READ, "c", "e"))
	s.as("al", "get a..d", interval("a", "d"))
	s.as("root", "take config from al", &pb.AuthUserRevokeRoleRequest{Name: "al", Role: "config"})
	s.as("al", "get a", one("a"))
	// Output:
	// at 3  al: get a                          [a=1] of 1
	// at 3  al: get a..c                       [a=1] of 1
	// at 3  al: get a..d                       refused: etcdserver: permission denied
	// at 4  al: put a                          ok
	// at 4  al: put b                          refused: etcdserver: permission denied
	// at 4  bo: get a                          refused: etcdserver: permission denied
	// at 4  cy: get a                          refused: etcdserver: invalid auth token
	// at 4  root: let config read c..e         ok
	// at 4  al: get a..d                       [a=2] of 1
	// at 4  root: take config from al          ok
	// at 4  al: get a                          refused: etcdserver: permission denied
}

// An operation that is not permitted alone is not permitted in a transaction either, even if it
// will not run, or is in an inner transaction.
func ExampleStore_Authorize_transactions() {
	s := withAuthentication()
	s.as("al", "if a exists, get a", &pb.TxnRequest{Compare: exists("a"), Success: ops(opGet(one("a")))})
	s.as("al", "if x exists, get a", &pb.TxnRequest{Compare: exists("x"), Success: ops(opGet(one("a")))})
	s.as("al", "else get x", &pb.TxnRequest{Success: ops(opGet(one("a"))), Failure: ops(opGet(one("x")))})
	s.as("al", "txn in a txn: get x", &pb.TxnRequest{
		Success: ops(opTxn(&pb.TxnRequest{Success: ops(opGet(one("x")))})),
	})
	// Output:
	// at 3  al: if a exists, get a             then {[a=1] of 1}
	// at 3  al: if x exists, get a             refused: etcdserver: permission denied
	// at 3  al: else get x                     refused: etcdserver: permission denied
	// at 3  al: txn in a txn: get x            refused: etcdserver: permission denied
}

// A lease's keys are deleted when it ends, so revoking a lease requires write permission for all of
// them. Attaching a key requires the same, because the user could then let the lease expire.
func ExampleStore_Authorize_leases() {
	s := withAuthentication()
	s.as("root", "grant lease 7", &pb.LeaseGrantRequest{ID: 7, TTL: 60})
	s.as("al", "put a with lease 7", &pb.PutRequest{Key: []byte("a"), Lease: 7})
	s.as("root", "put x with lease 7", &pb.PutRequest{Key: []byte("x"), Lease: 7})
	s.as("al", "put a with lease 7", &pb.PutRequest{Key: []byte("a"), Lease: 7})
	s.as("al", "revoke lease 7", &pb.LeaseRevokeRequest{ID: 7})
	s.as("al", "keep lease 7 alive", &pb.LeaseKeepAliveRequest{ID: 7})
	s.as("root", "revoke lease 7", &pb.LeaseRevokeRequest{ID: 7})
	// Output:
	// at 3  root: grant lease 7                lease 7 for 60 s
	// at 4  al: put a with lease 7             ok
	// at 5  root: put x with lease 7           ok
	// at 5  al: put a with lease 7             refused: etcdserver: permission denied
	// at 5  al: revoke lease 7                 refused: etcdserver: permission denied
	// at 5  al: keep lease 7 alive             refused: etcdserver: permission denied
	// at 6  root: revoke lease 7               ok
}

// A deleted role is removed from all its users. If a role with the same name is added later, they do not
// get it.
func ExampleAuthStore_RoleDelete() {
	s := withAuthentication()
	s.as("al", "get a", one("a"))
	s.as("root", "delete config", &pb.AuthRoleDeleteRequest{Role: "config"})
	s.as("root", "add config", &pb.AuthRoleAddRequest{Name: "config"})
	s.as("root", "let config read a..c", grant("config", authpb.Permission_READ, "a", "c"))
	s.as("al", "get a", one("a"))
	// Output:
	// at 3  al: get a                          [a=1] of 1
	// at 3  root: delete config                ok
	// at 3  root: add config                   ok
	// at 3  root: let config read a..c         ok
	// at 3  al: get a                          refused: etcdserver: permission denied
}
