// This program plays the demos of chapter 5, which covers the write-ahead log and snapshot files.
//
//	go run ./ch05-wal-snap         # play a few demos with narration
//	go run ./ch05-wal-snap list    # list all demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch05-wal-snap/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
