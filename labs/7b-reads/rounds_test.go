package reads

import (
	"context"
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
		a := f.read()
		f.pass(2 * retryInterval) // the first round sends two retries, which are requests 2 and 3
		expect(f, ruleTime, requestsLabel, 3, f.requests)
		f.answer(2, 3)
		f.expect(ruleAnswer, nil, a)

		b := f.read()
		f.answer(3, 3)
		f.expect(ruleAnswer, errWaiting, b)
		expect(f, ruleAnswer, requestsLabel, 4, f.requests)

		f.answer(4, 3)
		f.expect(ruleAnswer, nil, b)
	})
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

// A read stops waiting when it is canceled, when its round times out, and when the server stops.
func TestEveryWaitEnds(t *testing.T) {
	follow(t, func(f *follower) {
		a, b, c := f.read(), f.read(), f.read()
		f.cancel(b)
		f.expect(ruleStop, context.Canceled, b)

		f.pass(f.server.Cfg.ReqTimeout() - time.Millisecond)
		f.expect(ruleTime, errWaiting, a)
		f.pass(retryInterval)
		f.expect(ruleTime, etcdserver.ErrTimeout, a)

		// Read c belongs to the second round. That round gets index 4, which is never applied, so c keeps waiting.
		f.answer(f.requests, 4)
		f.Tell(lang.Text{EN: "the server stops", ZH: "伺服器停止"})
		f.stop()
		f.expect(ruleStop, etcdserver.ErrStopped, c, f.read())
	})
}
