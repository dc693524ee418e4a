// Command own is the labs program together with the judge that tests students' nodes in "Build your own
// etcd" (see README.md). Running `go run ./labs start own DIR` builds this command in the new workspace,
// where students run it as ./labs.
package main

import (
	"insideetcd/labs/internal/cli"
	"insideetcd/labs/internal/judge"
)

func main() { cli.Main(judge.Judge{}) }
