// Package auth manages the users, roles and permissions of the v3 API. Book §7.4.2 describes the
// applier that checks them, and §8.2.2 the service that changes them.
//
// A user has a password and a list of roles. A role has permissions, each of which allows reading,
// writing or both for an interval of keys. The role "root" may do everything, and only its holders
// may change users and roles. Authentication is disabled at first, and can be enabled only once a
// user named "root" has the root role. The auth revision counts the changes to users and roles.
//
// A change goes through the Raft log, and each member's apply loop calls the corresponding method
// of the [Store]. That method computes the new state in memory, writes it to the database together
// with the entry's index, and then publishes the state. The users, roles, revision and index on disk
// are therefore always consistent (regression S16). Permissions are recomputed after each change,
// and also after a snapshot has replaced the database (regression S17).
//
// To check a request, the gRPC layer puts the caller's [Credentials] into its context. The
// [TokenProvider] turns them into an [Info], which holds the user's name and the current auth
// revision. The server checks the user's permissions, and writes the name and the revision into the
// header of the entry that it proposes. If the revision has changed by the time the entry is
// applied, a permission may have been revoked, so the entry is rejected with [ErrAuthOldRevision].
// The server then checks and proposes again.
//
// Reading takes no lock, because a published state never changes. A check consists of one map
// lookup and one binary search, and allocates nothing. While authentication is disabled, it is a
// single atomic load.
//
// Passwords are hashed with bcrypt. The salt is derived from the entry, so that all members store
// the same hash.
//
// Read the files in this order:
//
//	state.go          an immutable state, a draft of the next one, and a user's rights
//	store.go          the Store, which applies changes, checks permissions and identifies callers
//	users.go          changes to users
//	roles.go          changes to roles
//	bucket.go         the format in the database
//	password.go       bcrypt with a deterministic salt
//	token.go          a caller's credentials, and the TokenProvider interface
//	token_simple.go   tokens that the members keep in memory
//	token_jwt.go      signed tokens
//	token_options.go  parsing the --auth-token flag
package auth
