// This program runs the demos for chapter 5, which covers the write-ahead log and snapshot files.
//
//	go run ./ch05-wal-snap         # plays a guided tour
//	go run ./ch05-wal-snap list    # lists the individual demos, called demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch05-wal-snap/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
