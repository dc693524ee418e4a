// This program runs the demos for chapter 6, which covers how etcd stores keys, watches and leases.
//
//	go run ./ch06-storage         # plays a guided tour
//	go run ./ch06-storage list    # lists the individual demos, called demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch06-storage/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
