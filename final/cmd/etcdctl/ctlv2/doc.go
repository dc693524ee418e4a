// Package ctlv2 is etcdctl with ETCDCTL_API=2: the commands of the v2 API, with the flags,
// outputs and exit statuses of etcdctl 3.4, so that old scripts still work.
//
// The way of a command: command.go finds it, and package flag parses its flags (flags.go).
// globals.go creates a client and lets it find the members. The command calls ch08's clientv2 and
// passes the response to display.go, which prints it in the format of --output. exit.go converts
// errors to exit statuses.
//
//	keys.go                get, ls, set, mk, update, rm; mkdir, setdir, updatedir, rmdir
//	watch.go               watch, exec-watch
//	member.go, health.go   member; cluster-health
//	user.go, role.go       user, auth; role
//	backup.go              backup, the only one that needs no server
//
// Keys, users and members of this API are separate from those of v3.
package ctlv2
