// This program demonstrates chapter 7, which covers one member, from Raft down to the stores.
//
//	go run ./ch07-server         plays the tour
//	go run ./ch07-server list    lists the individual demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
