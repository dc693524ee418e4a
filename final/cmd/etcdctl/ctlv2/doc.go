// Package ctlv2 implements the commands that etcdctl offers when ETCDCTL_API=2 is set. They use the
// v2 API and have the same flags, output and exit codes as in etcdctl 3.4, so old scripts still work.
// Unlike in 3.4, a command that changes a key or makes a backup refuses words that it would ignore.
//
// Every command goes through the same steps. The code in command.go finds the command, and flags.go
// reorders its arguments so that package flag can parse them. The command then gets a client from
// globals.go, which first asks the cluster for its members. The client comes from chapter 8's package
// clientv2. Finally, display.go prints the response in the format selected by --output, or exit.go
// turns an error into an exit code.
//
// The commands are in these files:
//
//	keys.go                get, ls, set, mk, update, rm; mkdir, setdir, updatedir, rmdir
//	watch.go               watch, exec-watch
//	member.go, health.go   member; cluster-health
//	user.go, role.go       user, auth; role
//	backup.go              backup, the only command that does not need a server
//
// The keys, users and roles of the v2 API are separate from those of the v3 API.
package ctlv2
