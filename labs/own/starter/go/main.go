// This is your etcd. It does nothing yet. Run `go run ./labs next` to see what to implement first.
package main

import (
	"encoding/json"
	"log"

	"insideetcd/labs/own/node"
)

// server implements node.Node. See node/protocol.go for what each method means.
type server struct{}

func main() {
	node.Run(func(start node.Start) node.Node { return &server{} })
}

func (s *server) Request(r node.Request) { log.Printf("no idea what to do with %s", r.Op) }

func (s *server) Tick()                                  {}
func (s *server) Message(from int, body json.RawMessage) {}
func (s *server) Cancel(id int)                          {}
func (s *server) Synced(id int)                          {}
func (s *server) Status() node.Status                    { return node.Status{} }
