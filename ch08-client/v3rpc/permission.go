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

// The callers of each method while authentication is enabled (regression A3). etcd 3.4 decides in the
// handlers, and some checks were missing. Here every method has a row in one table, and a method
// without a row cannot be registered.
//
// After an acknowledged revocation every member refuses, except for the local calls, which must work
// during an outage. A member that lags behind catches up before the check.
// This is not necessary for byRequest: the entry of such a call is refused when it is applied, if the
// auth store has changed. For the others etcd 3.4 does not compare this. (Until a member knows that
// authentication is enabled, it catches up only before calls that require root.)

// caller is the required caller of a method.
type caller int

const (
	anyCaller caller = iota // also without a token
	anyUser                 // any user with a valid token
	localUser               // the same, but the member does not catch up, so that it responds during an outage
	onlyRoot                // a user with the role root
	localRoot               // the same, for calls to one member, also without a leader
	byRequest               // EtcdServer checks, mostly by the keys, users or roles in the request
)

// mayCall has the rule for each method. REFERENCE.md has the whole table, and shows how much of it
// was missing in etcd 3.4.23.
var mayCall = map[string]caller{
	"/etcdserverpb.KV/Range":       byRequest,
	"/etcdserverpb.KV/Put":         byRequest,
	"/etcdserverpb.KV/DeleteRange": byRequest,
	"/etcdserverpb.KV/Txn":         byRequest,
	"/etcdserverpb.KV/Compact":     onlyRoot, // it removes the history of all keys

	"/etcdserverpb.Watch/Watch": byRequest, // checked for each watcher of the stream

	"/etcdserverpb.Lease/LeaseGrant":      anyUser,
	"/etcdserverpb.Lease/LeaseRevoke":     anyUser, // and WRITE on its keys
	"/etcdserverpb.Lease/LeaseKeepAlive":  anyUser, // and WRITE on its keys
	"/etcdserverpb.Lease/LeaseTimeToLive": anyUser, // and READ on its keys, if it lists them
	"/etcdserverpb.Lease/LeaseLeases":     anyUser, // and READ on all their keys

	"/etcdserverpb.Cluster/MemberAdd":     byRequest, // root, as for the next three; the v2 API calls the same methods
	"/etcdserverpb.Cluster/MemberRemove":  byRequest,
	"/etcdserverpb.Cluster/MemberUpdate":  byRequest,
	"/etcdserverpb.Cluster/MemberPromote": byRequest,
	"/etcdserverpb.Cluster/MemberList":    localUser,

	"/etcdserverpb.Maintenance/Alarm":      anyUser,   // only root may raise or end an alarm, which the handler checks
	"/etcdserverpb.Maintenance/Status":     localUser, // as in etcd 3.6.12 and later; 3.4.45 requires root
	"/etcdserverpb.Maintenance/Defragment": localRoot,
	"/etcdserverpb.Maintenance/Hash":       localRoot,
	"/etcdserverpb.Maintenance/HashKV":     localRoot,
	"/etcdserverpb.Maintenance/Snapshot":   localRoot,
	"/etcdserverpb.Maintenance/MoveLeader": onlyRoot,
	"/etcdserverpb.Maintenance/Downgrade":  onlyRoot,

	"/etcdserverpb.Auth/AuthEnable":           onlyRoot,
	"/etcdserverpb.Auth/AuthDisable":          onlyRoot,
	"/etcdserverpb.Auth/AuthStatus":           byRequest,
	"/etcdserverpb.Auth/Authenticate":         anyCaller, // it has the password
	"/etcdserverpb.Auth/UserAdd":              onlyRoot,
	"/etcdserverpb.Auth/UserGet":              byRequest,
	"/etcdserverpb.Auth/UserList":             byRequest,
	"/etcdserverpb.Auth/UserDelete":           onlyRoot,
	"/etcdserverpb.Auth/UserChangePassword":   onlyRoot,
	"/etcdserverpb.Auth/UserGrantRole":        onlyRoot,
	"/etcdserverpb.Auth/UserRevokeRole":       onlyRoot,
	"/etcdserverpb.Auth/RoleAdd":              onlyRoot,
	"/etcdserverpb.Auth/RoleGet":              byRequest,
	"/etcdserverpb.Auth/RoleList":             byRequest,
	"/etcdserverpb.Auth/RoleDelete":           onlyRoot,
	"/etcdserverpb.Auth/RoleGrantPermission":  onlyRoot,
	"/etcdserverpb.Auth/RoleRevokePermission": onlyRoot,

	// They read and write keys for the caller, and these calls are checked.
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

// Authorizer checks permissions with this member's data. A nil error permits the call. While
// authentication is disabled every call is permitted.
type Authorizer interface {
	AuthEnabled() bool
	// LinearizableReadNotify returns when this member has applied all that was acknowledged before the
	// call, by any member.
	LinearizableReadNotify(ctx context.Context) error
	// The caller is in ctx: auth.WithCredentials.
	MustBeUser(ctx context.Context) error
	MustBeRoot(ctx context.Context) error
	MayRead(ctx context.Context, keys interval.Interval) error
	// AuthVersion changes with every change of users, roles and permissions.
	AuthVersion() auth.Version
	// KeepIdentity returns the context for a stream, which keeps the current identity of its caller.
	KeepIdentity(ctx context.Context) context.Context
}

// check returns an error if the caller in ctx may not call a method with the rule c.
func (c caller) check(ctx context.Context, authorizer Authorizer, hasLeader bool) error {
	switch {
	case c == anyCaller, c == byRequest, c != onlyRoot && !authorizer.AuthEnabled():
		return nil
	case c == anyUser, c == onlyRoot, c == localRoot && hasLeader:
		if err := authorizer.LinearizableReadNotify(ctx); err != nil {
			return togRPCError(err)
		}
	}
	if c == anyUser || c == localUser {
		return togRPCError(authorizer.MustBeUser(ctx))
	}
	return togRPCError(authorizer.MustBeRoot(ctx))
}

// withCredentials adds the client's credentials to the context for the layers below, which do not use
// gRPC.
func withCredentials(ctx context.Context) context.Context {
	c := credentialsOf(ctx)
	if c == (auth.Credentials{}) {
		return ctx
	}
	return auth.WithCredentials(ctx, c)
}

// credentialsOf returns the credentials of a call.
func credentialsOf(ctx context.Context) auth.Credentials {
	return auth.Credentials{Token: tokenOf(ctx), CommonName: commonName(ctx)}
}

func tokenOf(ctx context.Context) string {
	for _, name := range [...]string{rpctypes.TokenFieldNameGRPC, rpctypes.TokenFieldNameSwagger} {
		if tokens := metadata.ValueFromIncomingContext(ctx, name); len(tokens) > 0 {
			return tokens[0]
		}
	}
	return ""
}

// commonName returns the name in the client's certificate, if the handshake has verified one. Calls
// through the JSON gateway have none, because their connection is the server's own.
func commonName(ctx context.Context) string {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return ""
	}
	if info, ok := p.AuthInfo.(credentials.TLSInfo); ok && len(info.State.VerifiedChains) > 0 {
		return info.State.VerifiedChains[0][0].Subject.CommonName
	}
	return ""
}
