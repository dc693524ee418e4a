package demo

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/etcdserver"
)

var readsTitle = lang.Text{
	EN: "Two members have k=old. The apply loop of m2 is paused until a read waits for it:",
	ZH: "兩個成員都有k=old。m2的套用迴圈暫停，有讀取在等它時才繼續：",
}

// playReads compares a serializable read with a linearizable one, on a member that has fallen behind.
func playReads(story lang.Story) error {
	const call = 1 // distinguishes our reads from the member's own
	ctx := hop.With(context.Background(), call)

	var paused atomic.Bool
	resumed := make(chan struct{})
	resume := sync.OnceFunc(func() { close(resumed) })
	lag := func(step hop.Step, of hop.IDs) {
		switch {
		case !paused.Load():
		case step == hop.Applying:
			<-resumed
		case step == hop.Waiting && of.Call == call:
			story.Show("m2  a read waits; the apply loop continues")
			resume()
		}
	}

	return withPair(lag, func(m1, m2 *etcdserver.EtcdServer) error {
		defer resume()
		if _, err := m2.Put(ctx, &pb.PutRequest{Key: []byte("k"), Value: []byte("old")}); err != nil {
			return err
		}

		story.Title(readsTitle)
		paused.Store(true)
		written, err := m1.Put(ctx, &pb.PutRequest{Key: []byte("k"), Value: []byte("new")})
		if err != nil {
			return err
		}
		story.Show("m1  Put k=new: revision %d", written.Header.Revision)
		return errors.Join(showRead(ctx, story, m2, true), showRead(ctx, story, m2, false))
	})
}

func showRead(ctx context.Context, story lang.Story, m *etcdserver.EtcdServer, serializable bool) error {
	encoded, err := m.Range(ctx, &pb.RangeRequest{Key: []byte("k"), Serializable: serializable})
	if err != nil {
		return err
	}
	response, err := encoded.Proto()
	if err != nil {
		return err
	}
	story.Show("%s  Range, Serializable=%t: k=%s, revision %d",
		m.Cfg.Name, serializable, response.Kvs[0].Value, response.Header.Revision)
	return nil
}
