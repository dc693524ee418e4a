package demo

import (
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/etcdserver"
)

var traceTitle = lang.Text{
	EN: "The path of one %s request through one member. Each time is measured from the previous line:",
	ZH: "一個%s請求在一個成員中的每一步。時間是與前一步的間隔：",
}

// call is the number that identifies the traced request.
const call = 1

// requests maps each kind of request that the trace demos show to a function that makes the request.
var requests = map[string]func(context.Context, *etcdserver.EtcdServer) error{
	"get": func(ctx context.Context, s *etcdserver.EtcdServer) error {
		_, err := s.Range(ctx, &pb.RangeRequest{Key: []byte("hello")})
		return err
	},
	"lease": func(ctx context.Context, s *etcdserver.EtcdServer) error {
		granted, err := s.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 60})
		if err != nil {
			return err
		}
		_, err = s.LeaseRenew(ctx, lease.ID(granted.ID))
		return err
	},
	"put": put,
	"watch": func(ctx context.Context, s *etcdserver.EtcdServer) error {
		watches := s.NewWatchStream()
		defer watches.Close()
		if _, err := watches.Watch(interval.Point([]byte("hello")), mvcc.WatchOptions{}); err != nil {
			return err
		}
		received := make(chan struct{})
		go receive(watches, received)
		defer func() { <-received }()
		return put(ctx, s)
	},
}

func put(ctx context.Context, s *etcdserver.EtcdServer) error {
	_, err := s.Put(ctx, &pb.PutRequest{Key: []byte("hello"), Value: []byte("world")})
	return err
}

// receive waits for the first responses on a watch stream, and then signals their arrival by closing
// the channel.
func receive(watches mvcc.WatchStream, received chan<- struct{}) {
	<-watches.Chan()
	watches.Take()
	close(received)
}

// trace makes one request of the given kind, and prints each step of the request inside the member.
func trace(story lang.Story, m *member, kind string) error {
	recorder := &trail.Recorder{Member: "m1"}
	m.cfg.Hop = recorder.Hook
	m.cfg.LogFS = nil // use the real file system, so that the times include a real fsync
	m.cfg.UnsafeNoFsync = false
	if err := m.start(); err != nil {
		return err
	}

	hops, err := trail.Record(func() error { return requests[kind](hop.With(ctx, call), m.EtcdServer) }, recorder)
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
}

func traceOf(kind string) play.Demo {
	return play.Demo{
		Name:    "trace-" + kind,
		Section: "7.1",
		About:   lang.Text{EN: "each step of one " + kind + " request", ZH: "一個" + kind + "請求經過的每一步"},
		Play:    withMember(func(story lang.Story, m *member) error { return trace(story, m, kind) }),
	}
}
