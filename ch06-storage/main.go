// This program plays the demos of chapter 6, which covers how etcd stores keys, watches and leases.
//
//	go run ./ch06-storage         # play a few demos with narration
//	go run ./ch06-storage list    # list all demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch06-storage/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
