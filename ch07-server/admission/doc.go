// Package admission decides whether a client's request may proceed, and prepares it for the log.
//
// All members must execute an entry in the same way, including any that run etcd 3.4. Rules that are
// stricter than those of etcd 3.4 therefore have to be enforced before the request is proposed. They
// concern the user's permissions, the space in the database, and reads of old revisions.
//
// Start reading with write.go, which handles the requests that go through the log, and read.go, which
// handles those that a member serves from its own stores. Both begin at the [Control] in control.go.
// Finally, limit_unknown.go strips protobuf fields that no member understands.
package admission
