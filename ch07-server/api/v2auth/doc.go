// Package v2auth implements authentication and permissions for the v2 API. Its users and roles are
// separate from those of the v3 API (package auth), with which it shares only the bcrypt code.
//
// A user has a password and a list of roles. A role has two lists of key patterns, one for reading
// and one for writing. The root role permits everything, including managing users, roles and
// members. The user named root always has that role, and a client without credentials has the guest
// role.
//
// For each request, the server calls [Store.MayUseKey] or [Store.MayManage]. They identify the user
// by HTTP basic authentication or, if there is no Authorization header, by the client certificate.
// They read the user and the roles from this member's own tree, so a change takes effect as soon as
// it has been applied.
//
// Everything is stored in the v2 tree under /2, next to the cluster's own data (/0) and the
// clients' keys (/1), in the same JSON format as in etcd 3.4:
//
//	/2/enabled       true
//	/2/users/joe     {"user":"joe","password":"$2a$10$…","roles":["reader"]}
//	/2/roles/reader  {"role":"reader","permissions":{"kv":{"read":["/a/*"],"write":null}}}
//
// A change is therefore an ordinary log entry, which etcd 3.4 members can apply too, and it is
// included in snapshots. A password is hashed before its entry is proposed, so the plain text never
// appears in the Raft log, in the tree or in a log message.
//
// Read the files in this order:
//
//	users.go     users and roles, and how a change is merged into them
//	guard.go     identifying the caller, and matching keys against patterns
//	store.go     reading and changing users and roles
//	tree.go      how they are stored in the tree
//	handler.go   the paths under /v2/auth
//	password.go  hashing passwords, and caching successful checks
package v2auth
