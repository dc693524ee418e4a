// Command own is `go run ./labs` with the judge of "Build your own etcd" (README.md). `go run ./labs start own DIR` builds
// it into a workspace, where it is ./labs.
package main

import (
	"insideetcd/labs/internal/cli"
	"insideetcd/labs/internal/judge"
)

func main() { cli.Main(judge.Judge{}) }
