// Command etcd37 is the server of etcd 3.7, the newest release, which Debian does not package. This
// project's benchmark can use the command as a reference to compare against:
//
//	cd final/test/interop/etcd37 && go build -o /tmp/etcd37 .
//	go run ./final/cmd/benchmark compare put get --reference /tmp/etcd37
//
// The command is a separate module, so that this project does not depend on etcd. The module's go.mod
// selects the release. It also lists that release's etcdctl and etcdutl as tools, which the drills use.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
