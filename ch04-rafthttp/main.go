// This program runs the demos of chapter 4, which covers how members send raft messages over HTTP. Each
// demo is called a demo, and the tour plays several of them with a narration.
//
//	go run ./ch04-rafthttp         play the tour
//	go run ./ch04-rafthttp list    list the demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch04-rafthttp/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
