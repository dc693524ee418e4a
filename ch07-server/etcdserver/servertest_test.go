package etcdserver_test

import (
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
)

// The comment on InProcess explains why this is necessary.
func init() { etcdserver.NewInProcess = func() etcdserver.InProcess { return servertest.New() } }
