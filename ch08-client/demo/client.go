package demo

import (
	"context"
	"errors"
	"path"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
)

var (
	lostResponsesTitle = lang.Text{
		EN: "1. The response to a write is lost, and then the response to a read:",
		ZH: "1. 寫入的回覆遺失了，接著讀取的回覆也遺失了：",
	}
	lostEventTitle = lang.Text{
		EN: "2. A watch's stream breaks while the second event is in flight:",
		ZH: "2. 第二個事件還沒送達，watch的stream就中斷了：",
	}
)

// playClient shows what the v3 client does when a response or an event is lost.
func playClient(story lang.Story) error {
	l := &lossy{story: story}
	return errors.Join(
		withV3(nil, l.loseResponses, grpc.WithChainUnaryInterceptor(l.call)),
		withV3(nil, l.loseEvent, grpc.WithChainStreamInterceptor(l.open)))
}

func (l *lossy) loseResponses(ctx context.Context, c *clientv3.Client) error {
	l.story.Title(lostResponsesTitle)
	l.loseNext.Store(true)
	_, err := c.Put(ctx, "a", "1")
	l.story.Show("Put returns %v", status.Code(err))

	l.loseNext.Store(true)
	got, err := c.Get(ctx, "a")
	if err != nil {
		return err
	}
	l.story.Show("Get returns a=%s, version %d", got.Kvs[0].Value, got.Kvs[0].Version)
	return nil
}

func (l *lossy) loseEvent(ctx context.Context, c *clientv3.Client) error {
	l.story.Title(lostEventTitle)
	l.picture.begin(l.story)
	reports := c.Watch(ctx, "b")
	l.picture.reported(nil)

	for _, value := range []string{"1", "2"} {
		l.loseNext.Store(value == "2")
		written, err := c.Put(ctx, "b", value)
		if err != nil {
			return err
		}
		l.picture.put(value, written.Header.Revision)

		events := (<-reports).Events
		l.picture.reported(events)
		for _, event := range events {
			l.story.Show("event b=%s, revision %d", event.Kv.Value, event.Kv.ModRevision)
		}
	}
	return ctx.Err()
}

// lossy simulates an unreliable network. It provides two gRPC interceptors, [lossy.call] and [lossy.open],
// which print each request and can replace the member's next response with a connection error.
type lossy struct {
	story    lang.Story
	loseNext atomic.Bool
	picture  resuming
}

// received returns the error that the client should see for a response. That is normally err, the real
// result, but it is a connection error if the response is meant to be lost.
func (l *lossy) received(err error) error {
	if err != nil || !l.loseNext.Swap(false) {
		return err
	}
	l.story.Show("  × response lost")
	return status.Error(codes.Unavailable, "the connection broke")
}

func (l *lossy) call(
	ctx context.Context, method string, req, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	l.story.Show("  → %s", path.Base(method))
	return l.received(invoke(ctx, method, req, reply, conn, options...))
}

func (l *lossy) open(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn,
	method string, open grpc.Streamer, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, conn, method, options...)
	return lossyWatch{stream, l}, err
}

type lossyWatch struct {
	grpc.ClientStream
	*lossy
}

func (w lossyWatch) SendMsg(m any) error {
	if create := m.(*pb.WatchRequest).GetCreateRequest(); create != nil {
		w.story.Show("  → Watch %s, StartRevision %d", create.Key, create.StartRevision)
		w.picture.messages <- watchMessage{create: create}
	}
	return w.ClientStream.SendMsg(m)
}

func (w lossyWatch) RecvMsg(m any) error {
	if err := w.ClientStream.RecvMsg(m); err != nil {
		return err
	}
	err := w.received(nil)
	w.picture.messages <- watchMessage{response: m.(*pb.WatchResponse), lost: err != nil}
	return err
}
