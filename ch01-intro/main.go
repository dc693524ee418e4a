// This program plays the demos of chapter 1, which covers what etcd is for, its data model, and
// how the code is organized.
//
//	go run ./ch01-intro         # play a few demos with narration
//	go run ./ch01-intro list    # list all demos
package main

import (
	"insideetcd/ch01-intro/demo"
	"insideetcd/ch01-intro/support/play"
)

func main() { play.Main(demo.Overview, demo.All...) }
