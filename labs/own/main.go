// Command own is the labs program together with the judge that tests students' nodes in "Build your own
// etcd" (see labs/own/README.md). `go run ./labs start own DIR` copies this file into the new workspace,
// so that `go run ./labs` works there too.
package main

import (
	"insideetcd/labs/internal/cli"
	"insideetcd/labs/internal/judge"
)

func main() { cli.Main(judge.Judge{}) }
