package clientv2_test

import (
	"context"
	"fmt"
	"log"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/clientv2"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// A program writes a key and reads its directory. Here v3rpctest starts a member to connect to. A real
// member has to be started with --enable-v2.
func Example() {
	err := v3rpctest.Serve(nil, func(_ *etcdserver.EtcdServer, addr string) error {
		c, err := clientv2.New(clientv2.Config{Endpoints: []string{"http://" + addr}})
		if err != nil {
			return err
		}
		keys := clientv2.NewKeysAPI(c)

		ctx := context.Background()
		if _, err := keys.Set(ctx, "/web/a", "10.0.0.1", nil); err != nil {
			return err
		}
		dir, err := keys.Get(ctx, "/web", nil)
		if err != nil {
			return err
		}
		for _, node := range dir.Node.Nodes {
			fmt.Printf("%s=%s\n", node.Key, node.Value)
		}
		return nil
	})
	if err != nil {
		log.Panic(err)
	}
	// Output:
	// /web/a=10.0.0.1
}
