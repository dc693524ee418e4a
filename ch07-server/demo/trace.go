package demo

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch01-intro/support/trace/trail"
)

var traceTitle = lang.Text{
	EN: "The path of one put request through one member. Each time is measured from the previous line:",
	ZH: "一個put請求在一個成員中的每一步。時間是與前一步的間隔：",
}

// call is the number that identifies the traced request.
const call = 1

// tracePut runs the demo that prints each step of one put inside a member. The demos of chapter 8
// trace the other kinds of requests.
func tracePut(story lang.Story, m *member) error {
	recorder := &trail.Recorder{Member: "m1"}
	m.cfg.Hop = recorder.Hook
	m.cfg.LogFS = nil // use the real file system, so that the times include a real fsync
	m.cfg.UnsafeNoFsync = false
	if err := m.start(); err != nil {
		return err
	}

	hops := play.Get(trail.Record(func() error {
		_, err := m.Put(hop.With(ctx, call), &pb.PutRequest{Key: []byte("k"), Value: []byte("one")})
		return err
	}, recorder))

	story.Title(traceTitle)
	hops = trail.Follow(hops, call)
	trail.Print(story, hops)
	w := trail.WaterfallOf("put k one", hops)
	w.Hops[len(w.Hops)-1].Label = "OK"
	w.DrawHops(story, "")
	return nil
}
