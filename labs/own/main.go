// Command own is the labs program together with the judge for "Build your own etcd" (see README.md).
// Running `go run ./labs start own DIR` builds it into the new workspace, where students call it ./labs.
package main

import (
	"insideetcd/labs/internal/cli"
	"insideetcd/labs/internal/judge"
)

func main() { cli.Main(judge.Judge{}) }
