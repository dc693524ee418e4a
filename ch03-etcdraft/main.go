// This program plays the demos of chapter 3, which covers the raft library and an application
// built on it.
//
//	go run ./ch03-etcdraft         # play a few demos with narration
//	go run ./ch03-etcdraft list    # list all demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
