// This program plays the demos of chapter 7, which covers one member, from Raft down to the stores.
//
//	go run ./ch07-server         # play a few demos with narration
//	go run ./ch07-server list    # list all demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
