package traffic

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// This file is the lab's checkpoint. One member sends random appends to another while their connections break.

// TestTraffic is the lab's checkpoint. For each seed, one member sends random appends to another while their
// connections break. Whatever arrives must be unchanged and in order, and raft must be told of any loss.
func TestTraffic(t *testing.T) {
	seeds.Each(30, 6, func(seed uint64, _ int) {
		synctest.Test(t, func(t *testing.T) { play(t, seed) })
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestADroppedMessageIsReported(t)
	TestADroppedSnapshotIsReportedAsFailed(t)
	TestConsecutiveAppendsUseTheShortForm(t)
	TestOtherAppendsUseTheLongForm(t)
	TestALinkHeartbeatIsOneByte(t)
	TestTheShortFormIsReadBack(t)
	TestAMessageMayComeInPieces(t)
}

// play sends random appends from member a to member b, and resets their connections now and then. The messages
// that arrive must be unchanged and in order, the last one must arrive, and raft must be told of any loss.
func play(t *testing.T, seed uint64) {
	rnd := rand.New(rand.NewPCG(seed, 42))
	n := memnet.New()
	a, b := start(t, n, me), start(t, n, other)
	defer b.Stop()
	defer a.Stop()
	b.Tr.AddPeer(me, []string{urlOf(me)})
	a.Tr.AddPeer(other, []string{refusing, urlOf(other)})
	time.Sleep(time.Second)

	sent := randomAppends(rnd, 20+rnd.IntN(40))
	broken := 0
	for i, m := range sent {
		a.Tr.Send([]pb.Message{m})
		synctest.Wait()
		if i < len(sent)-5 && rnd.IntN(12) == 0 {
			n.Reset(hostOf(me), hostOf(other))
			broken++
			if rnd.IntN(2) == 0 {
				time.Sleep(time.Duration(rnd.IntN(2000)) * time.Millisecond)
			}
		}
		if i == len(sent)-5 {
			time.Sleep(5 * time.Second) // Let the streams reconnect before the last messages.
		}
	}

	got, next := b.Received(), 0
	wrong := ""
	for _, m := range got {
		at := slices.IndexFunc(sent[next:], func(s pb.Message) bool { return fmt.Sprint(s) == fmt.Sprint(m) })
		if at < 0 {
			wrong = explain.Sprintf(lang.Text{
				EN: "%s, which matches nothing that was sent after message %d",
				ZH: "收到了%s，但a在第%d條之後沒有發過這樣的訊息",
			}, raft.DescribeMessage(m), next)
			break
		}
		next += at + 1
	}

	given := explain.Sprintf(lang.Text{
		EN: "%d appends, connections broken %d times, %s",
		ZH: "a發出%d條MsgApp，其間連線斷開%d次，%s",
	}, len(sent), broken, seeds.Replay(seed))
	explain.That(t, wrong == "", explain.Case{
		Given: given,
		Expected: explain.Phrase(lang.Text{
			EN: "every message that arrives was sent, and in the same order",
			ZH: "b收到的每條訊息都是a發過的，順序也相同",
		}),
		Got:  wrong,
		Rule: ruleTraffic,
	})
	explain.That(t, next == len(sent), explain.Case{
		Given: given,
		Expected: explain.Phrase(lang.Text{
			EN: "the last message arrives, because the streams have reconnected",
			ZH: "stream已經恢復，最後一條訊息應該送達",
		}),
		Got: explain.Sprintf(lang.Text{
			EN: "the last message that arrived is number %d of %d",
			ZH: "最後送達的是第%d條，一共發了%d條",
		}, next, len(sent)),
		Rule: ruleTraffic,
	})

	lost := len(sent) - len(got)
	unreachable, _ := a.Reports()
	explain.That(t, lost == 0 || unreachable > 0, explain.Case{
		Given:    given,
		Expected: explain.Phrase(lang.Text{EN: "raft is told if anything was lost", ZH: "丟了訊息就要報告給raft"}),
		Got:      explain.Sprintf(lang.Text{EN: "%d messages lost, %d reports", ZH: "丟了%d條，報告了%d次"}, lost, unreachable),
		Rule:     ruleTraffic,
	})
}

// randomAppends returns n random appends like those that a leader sends. Most continue where the previous
// one ended, but some go back to an earlier index or start a new term. Each has a different commit index, so no
// two are equal.
func randomAppends(rnd *rand.Rand, n int) (sent []pb.Message) {
	term := uint64(1 + rnd.IntN(3))
	terms := slices.Repeat([]uint64{term}, 4+rnd.IntN(20)) // the term of the leader's entry at each index
	last := len(terms) - 1                                 // the last index that was sent

	for i := range uint64(n) {
		switch rnd.IntN(6) {
		case 0:
			last = max(1, last-rnd.IntN(3))
		case 1:
			term++
		}
		entries := newEntries(uint64(last+1), term, rnd.IntN(4))
		for j, e := range entries {
			if int(e.Index) == len(terms) {
				terms = append(terms, term)
			}
			entries[j].Term = terms[e.Index] // an entry that is sent again keeps its term
		}
		sent = append(sent, appends(me, other, term, uint64(last), terms[last], 1000+i, entries...))
		last += len(entries)
	}
	return sent
}
