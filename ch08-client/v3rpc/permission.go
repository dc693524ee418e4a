package v3rpc

import (
	"context"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"insideetcd/ch06-storage/interval"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// This file decides who may call each method while authentication is enabled (see A3 in
// final/test/REGRESSIONS.md). etcd 3.4 leaves that to the individual handlers, and some of them lacked a
// check. Here the rules are in one table, and a method that is missing from the table cannot be
// registered.
//
// As in etcd, a member checks these rules against its own copy of the users and roles, without first
// catching up with the leader. A member that is behind may therefore accept a caller who has just lost
// a permission. Catching up would cost every call a round trip to a quorum, and a stream that renews
// hundreds of leases cannot afford that (see A7 in final/test/REGRESSIONS.md).

// caller is a rule that specifies who may call a method.
type caller int

const (
	anyCaller caller = iota // anyone, even without a token
	anyUser                 // any authenticated user
	onlyRoot                // a user with the root role
	byRequest               // EtcdServer decides, usually from the keys, users or roles in the request
)

// mayCall maps each gRPC method to the rule for who may call it while authentication is enabled.
// REFERENCE.md compares this table with etcd 3.4.23.
var mayCall = map[string]caller{
	"/etcdserverpb.KV/Range":       byRequest,
	"/etcdserverpb.KV/Put":         byRequest,
	"/etcdserverpb.KV/DeleteRange": byRequest,
	"/etcdserverpb.KV/Txn":         byRequest,
	"/etcdserverpb.KV/Compact":     onlyRoot, // it affects the history of every key

	"/etcdserverpb.Watch/Watch": byRequest, // checked for each watcher of the stream

	"/etcdserverpb.Lease/LeaseGrant":      anyUser,
	"/etcdserverpb.Lease/LeaseRevoke":     anyUser, // also needs write access to the lease's keys
	"/etcdserverpb.Lease/LeaseKeepAlive":  anyUser, // also needs write access to the lease's keys
	"/etcdserverpb.Lease/LeaseTimeToLive": anyUser, // also needs read access to any keys it lists
	"/etcdserverpb.Lease/LeaseLeases":     anyUser, // also needs read access to the keys of all leases

	// Membership changes require root. The check is in EtcdServer, because the v2 API needs it too.
	"/etcdserverpb.Cluster/MemberAdd":     byRequest,
	"/etcdserverpb.Cluster/MemberRemove":  byRequest,
	"/etcdserverpb.Cluster/MemberUpdate":  byRequest,
	"/etcdserverpb.Cluster/MemberPromote": byRequest,
	"/etcdserverpb.Cluster/MemberList":    anyUser,

	"/etcdserverpb.Maintenance/Alarm":      anyUser, // the handler requires root to change an alarm
	"/etcdserverpb.Maintenance/Status":     anyUser, // as in etcd 3.6.12 and later; 3.4.45 requires root
	"/etcdserverpb.Maintenance/Defragment": onlyRoot,
	"/etcdserverpb.Maintenance/Hash":       onlyRoot,
	"/etcdserverpb.Maintenance/HashKV":     onlyRoot,
	"/etcdserverpb.Maintenance/Snapshot":   onlyRoot,
	"/etcdserverpb.Maintenance/MoveLeader": onlyRoot,
	"/etcdserverpb.Maintenance/Downgrade":  onlyRoot,

	"/etcdserverpb.Auth/AuthStatus":   anyCaller,
	"/etcdserverpb.Auth/Authenticate": anyCaller, // this is how a caller gets a token

	// Changes to users and roles require root. Like a put, they are checked when they are applied.
	"/etcdserverpb.Auth/AuthEnable":           byRequest,
	"/etcdserverpb.Auth/AuthDisable":          byRequest,
	"/etcdserverpb.Auth/UserAdd":              byRequest,
	"/etcdserverpb.Auth/UserGet":              byRequest,
	"/etcdserverpb.Auth/UserList":             byRequest,
	"/etcdserverpb.Auth/UserDelete":           byRequest,
	"/etcdserverpb.Auth/UserChangePassword":   byRequest,
	"/etcdserverpb.Auth/UserGrantRole":        byRequest,
	"/etcdserverpb.Auth/UserRevokeRole":       byRequest,
	"/etcdserverpb.Auth/RoleAdd":              byRequest,
	"/etcdserverpb.Auth/RoleGet":              byRequest,
	"/etcdserverpb.Auth/RoleList":             byRequest,
	"/etcdserverpb.Auth/RoleDelete":           byRequest,
	"/etcdserverpb.Auth/RoleGrantPermission":  byRequest,
	"/etcdserverpb.Auth/RoleRevokePermission": byRequest,

	// These methods read and write keys on the caller's behalf, and each of those accesses is checked.
	"/v3lockpb.Lock/Lock":             anyUser,
	"/v3lockpb.Lock/Unlock":           byRequest,
	"/v3electionpb.Election/Campaign": anyUser,
	"/v3electionpb.Election/Proclaim": anyUser,
	"/v3electionpb.Election/Leader":   byRequest,
	"/v3electionpb.Election/Observe":  byRequest,
	"/v3electionpb.Election/Resign":   anyUser,

	"/grpc.health.v1.Health/Check": anyCaller,
	"/grpc.health.v1.Health/List":  anyCaller,
	"/grpc.health.v1.Health/Watch": anyCaller,
}

// Authorizer checks permissions against this member's copy of the users and roles. While
// authentication is disabled, every check succeeds.
type Authorizer interface {
	AuthEnabled() bool

	// These methods return nil if the caller passes the check. They identify the caller by the
	// credentials in ctx (see auth.WithCredentials).
	MustBeUser(ctx context.Context) error
	MustBeRoot(ctx context.Context) error
	MayRead(ctx context.Context, keys interval.Interval) error

	// AuthVersion returns a value that changes whenever a user, role or permission changes.
	AuthVersion() auth.Version

	// KeepIdentity returns a context in which the caller stays identified even after the token has
	// expired. It is meant for streams.
	KeepIdentity(ctx context.Context) context.Context
}

// check returns an error if the caller identified by ctx does not satisfy rule c.
func (c caller) check(ctx context.Context, authorizer Authorizer) error {
	switch c {
	case anyUser:
		return togRPCError(authorizer.MustBeUser(ctx))
	case onlyRoot:
		return togRPCError(authorizer.MustBeRoot(ctx))
	}
	return nil
}

// withCredentials copies the client's credentials from the gRPC metadata into the context, where the
// lower layers can find them without depending on gRPC. The credentials replace any identity that
// KeepIdentity has stored in ctx.
func withCredentials(ctx context.Context) context.Context {
	c := auth.Credentials{Token: tokenOf(ctx), CommonName: commonName(ctx)}
	if c == (auth.Credentials{}) {
		return ctx
	}
	return auth.WithCredentials(ctx, c)
}

func tokenOf(ctx context.Context) string {
	for _, name := range [...]string{rpctypes.TokenFieldNameGRPC, rpctypes.TokenFieldNameSwagger} {
		if tokens := metadata.ValueFromIncomingContext(ctx, name); len(tokens) > 0 {
			return tokens[0]
		}
	}
	return ""
}

// commonName returns the common name in the client's verified TLS certificate, or "" if there is none.
// As in etcd, it also returns "" for a call from a JSON gateway, because the certificate would be the
// gateway's own.
func commonName(ctx context.Context) string {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return ""
	}
	info, _ := p.AuthInfo.(credentials.TLSInfo)
	if len(info.State.VerifiedChains) == 0 || metadata.ValueFromIncomingContext(ctx, "grpcgateway-accept") != nil {
		return ""
	}
	return info.State.VerifiedChains[0][0].Subject.CommonName
}
