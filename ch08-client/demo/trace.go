package demo

import (
	"context"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/demo/sample"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

var traceTitle = lang.Text{
	EN: "The path of one %s request from the client through one member. Each time is measured from the previous line:",
	ZH: "一個%s請求從客戶端到成員，再回到客戶端的每一步。時間是與前一步的間隔：",
}

// trace prints every step of one request, from the client's call until it returns.
func trace(story lang.Story, kind string) error {
	request := sample.Requests[kind]
	member, client := &trail.Recorder{Member: "m1"}, &trail.Recorder{Member: "client"}
	return v3rpctest.Serve(member.Hook, func(_ *etcdserver.EtcdServer, addr string) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}, Hop: client.Hook})
		if err != nil {
			return err
		}
		defer c.Close()

		// Connect first, so that the trace does not include the time that it takes to connect.
		if _, err := c.Get(context.Background(), "k"); err != nil {
			return err
		}

		const call = 1
		ctx := clientv3.WithCallNumber(context.Background(), call)
		hops, err := trail.Record(func() error { return request(ctx, c, "hello", "world") }, member, client)
		if err != nil {
			return err
		}

		story.Title(traceTitle, kind)
		hops = trail.Follow(hops, call)
		trail.Print(story, hops)
		if kind == "put" || kind == "get" { // the other kinds do not form a single chain of steps
			trail.WaterfallOf(kind+" hello", hops).DrawHops(story, "")
		}
		return nil
	})
}

func traceOf(kind string) play.Demo {
	return play.Demo{
		Name: "trace-" + kind, Section: "8.2.1",
		About: lang.Text{EN: "each step of one " + kind + " request", ZH: "一個" + kind + "請求經過的每一步"},
		Play:  func(story lang.Story) error { return trace(story, kind) },
	}
}
