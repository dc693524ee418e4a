package reads

import (
	"bytes"
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/etcdserver"
)

var requestsLabel = lang.Text{EN: "ReadIndex requests", ZH: "ReadIndex請求的個數"}

func TestAReadWaitsForItsIndex(t *testing.T) {
	follow(t, func(f *follower) {
		label := lang.Text{EN: "requests before the first read", ZH: "還沒有讀請求時發出的ReadIndex請求的個數"}
		expect(f, ruleShare, label, 0, f.requests)

		r := f.read()
		f.expect(ruleApplied, errWaiting, r)
		f.answer(1, 5) // the leader responds to request 1 with index 5
		f.applyUpTo(4)
		f.expect(ruleApplied, errWaiting, r)

		f.applyUpTo(5)
		f.expect(ruleApplied, nil, r)
	})
}

// Read a starts the first round. The other reads arrive after that round's request was sent, so they must not use
// its response. They share a single second request instead.
func TestLaterReadsShareTheNextRound(t *testing.T) {
	follow(t, func(f *follower) {
		a, b, c := f.read(), f.read(), f.read()
		f.answer(1, 4)
		d := f.read()
		expect(f, ruleShare, requestsLabel, 1, f.requests)

		f.applyUpTo(4)
		f.expect(ruleApplied, nil, a)
		f.expect(ruleNext, errWaiting, b, c, d)

		f.answer(2, 4)
		f.expect(ruleShare, nil, b, c, d)
		expect(f, ruleShare, requestsLabel, 2, f.requests)
	})
}

// A response to any request of the current round completes that round. A response to an earlier round is ignored. The
// arguments of answer are the request's number and the read index. The follower has already applied index 3.
func TestOnlyAResponseToTheCurrentRoundCounts(t *testing.T) {
	follow(t, func(f *follower) {
		// Each of these rounds sends five requests. The leader responds to the first request of the first round, to
		// the second request of the second round, and so on.
		for round := range 5 {
			r := f.read()
			f.pass(4 * retryInterval)
			expect(f, ruleTime, requestsLabel, 5*round+5, f.requests)
			f.answer(6*round+1, 3)
			f.expect(ruleAnswer, nil, r)
		}

		// Read b sends request 26. Other responses do not end its round, change its index, or delay its retry.
		b := f.read()
		f.pass(retryInterval / 2)
		f.answer(24, 3)
		f.stray(nil)
		f.stray(bytes.Repeat([]byte{0xff}, 8))
		f.expect(ruleAnswer, errWaiting, b)
		expect(f, ruleAnswer, requestsLabel, 26, f.requests)
		f.pass(retryInterval / 2)
		expect(f, ruleTime, requestsLabel, 27, f.requests)
		f.answer(23, 9)
		f.answer(26, 3)
		f.expect(ruleAnswer, nil, b)

		// A response also counts if it arrives between two calls to awaitAnswer.
		c := f.read()
		f.Tell(lang.Text{
			EN: "from now on, sending a request takes 1ms, and only then is awaitAnswer called",
			ZH: "從現在起，發出一個ReadIndex請求要花1ms，之後才呼叫awaitAnswer",
		})
		f.slow.Store(true)
		f.pass(retryInterval)
		f.answer(28, 3)
		f.pass(time.Millisecond)
		f.expect(ruleAnswer, nil, c)
	})
}

// stray delivers a response that matches none of the follower's requests.
func (f *follower) stray(id []byte) {
	f.Tell(lang.Text{
		EN: "a response arrives whose RequestCtx %v is not from this round",
		ZH: "收到一個不屬於本輪的回應，它的RequestCtx是%v",
	}, id)
	f.respond(id, 3)
}

// A leader change fails a round that is still waiting for its response, but not one that already has its index.
func TestALeaderChangeFailsAnUnconfirmedRound(t *testing.T) {
	follow(t, func(f *follower) {
		f.changeLeader() // this change must not affect reads that begin after it
		// Read a starts the first round, and b waits for the second.
		a, b := f.read(), f.read()
		f.expect(ruleLeader, errWaiting, a, b)

		f.changeLeader()
		f.expect(ruleLeader, etcdserver.ErrLeaderChanged, a)
		f.expect(ruleLeader, errWaiting, b)

		f.answer(2, 4) // the leader responds to b's request with index 4
		f.changeLeader()
		f.applyUpTo(4)
		f.expect(ruleLeader, nil, b)
	})
}

// A read stops waiting when its context is done, when its round times out, and when the server stops. It does not stop
// for any other reason.
func TestEveryWaitEnds(t *testing.T) {
	follow(t, func(f *follower) {
		timeout := f.server.Cfg.ReqTimeout()
		a, b, c := f.read(), f.read(), f.read()
		f.cancel(b)
		f.expect(ruleStop, context.Canceled, b)

		f.Tell(lang.Text{EN: "the contexts of the next two reads expire in 1s", ZH: "接下來兩個讀請求的ctx都在1s後到期"})
		ctx, cancel := context.WithTimeoutCause(f.T.Context(), time.Second, errors.New("context.Cause(ctx)"))
		defer cancel()
		d := f.readWith(ctx)
		f.pass(time.Second)
		f.expect(ruleStop, context.DeadlineExceeded, d, f.readWith(ctx))

		f.pass(timeout - time.Second - time.Millisecond)
		f.expect(ruleTime, errWaiting, a)
		expect(f, ruleTime, requestsLabel, 14, f.requests) // one at the start, and one every 500ms for 6.8s
		f.stray(nil)
		f.pass(time.Millisecond)
		f.expect(ruleTime, etcdserver.ErrTimeout, a)

		// Read c belongs to the second round, which starts although the round's other reads have given up. That
		// round gets index 4, and c waits for as long as it takes to apply that index.
		expect(f, ruleShare, requestsLabel, 15, f.requests)
		f.answer(15, 4)
		f.pass(2 * timeout)
		f.expect(ruleApplied, errWaiting, c)
		f.applyUpTo(4)
		f.expect(ruleApplied, nil, c)

		// The server stops while a round waits for its response. A read usually notices that by itself, but it may
		// also get the round's error, so the test looks at both.
		readers := field(reflect.ValueOf(f.server), "readers")
		round := field(readers, "next").Addr().MethodByName("Load").Call(nil)[0]
		e := f.read()
		f.Tell(lang.Text{EN: "the server stops", ZH: "伺服器停止"})
		f.stop()
		label := lang.Text{EN: "error from awaitAnswer", ZH: "awaitAnswer傳回的錯誤"}
		expect(f, ruleStop, label, etcdserver.ErrStopped, field(round, "err").Interface())
		f.expect(ruleStop, etcdserver.ErrStopped, e, f.read())
	})
}

// field returns an unexported field of the struct that p points to, so that it can be set.
func field(p reflect.Value, name string) reflect.Value {
	v := p.Elem().FieldByName(name)
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}
