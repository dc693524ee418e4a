// This program plays the demos of chapter 4, which covers how members send raft messages over HTTP.
//
//	go run ./ch04-rafthttp         # play a few demos with narration
//	go run ./ch04-rafthttp list    # list all demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch04-rafthttp/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
