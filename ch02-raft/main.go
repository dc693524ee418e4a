// This program runs the demonstrations for chapter 2, which covers Raft as the paper describes it.
//
//	go run ./ch02-raft         # take the tour
//	go run ./ch02-raft list    # list the demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch02-raft/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
