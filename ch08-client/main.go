// This program demonstrates chapter 8, which covers gRPC, the server's services, and the clients.
//
//	go run ./ch08-client         play a narrated tour of the chapter
//	go run ./ch08-client list    list the individual demonstrations, called demos
package main

import (
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch08-client/demo"
)

func main() { play.Main(demo.Overview, demo.All...) }
