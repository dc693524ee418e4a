// This program plays the demos of chapter 2, which covers Raft as the paper describes it.
//
//	go run ./ch02-raft         # play a few demos with narration
//	go run ./ch02-raft list    # list all demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch02-raft/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
