// This program runs the demonstrations for chapter 1, which covers what etcd is for, its data
// model, and how the code is organized.
//
//	go run ./ch01-intro         # take the tour
//	go run ./ch01-intro list    # list the demos
package main

import (
	"insideetcd/ch01-intro/demo"
	"insideetcd/ch01-intro/support/play"
)

func main() { play.Main(demo.Overview, demo.All...) }
