// This program plays the demos of chapter 8, which covers gRPC, the server's services, and the clients.
//
//	go run ./ch08-client         # play a few demos with narration
//	go run ./ch08-client list    # list all demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch08-client/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
