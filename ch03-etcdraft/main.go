// This program runs the demos of chapter 3, which covers the raft library and an application built on
// it. Each demo is called a demo, and the tour plays several of them with a narration.
//
//	go run ./ch03-etcdraft         play the tour
//	go run ./ch03-etcdraft list    list the demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
