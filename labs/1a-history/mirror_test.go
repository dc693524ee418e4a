package history

import (
	"fmt"
	"math/rand/v2"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

// This file is the lab's checkpoint. It checks that reads and watches report the same history.

// This test runs random requests while a client builds its own copy of the keys from watch events alone.
// At each revision, the copy must match what a read at that revision returns.
func TestWatchesAgreeWithReads(t *testing.T) {
	seeds.Each(20, 12, func(seed uint64, _ int) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		s := &store{model.New(), explain.Begin(explain.Silent(t))}
		s.Tell(lang.Text{EN: "a new store, %s", ZH: "創建一個空的儲存，%s"}, seeds.Replay(seed))
		w := s.watch("a", "z", 1)
		w.Request.PrevKv = true
		mirror := make([]*mvccpb.KeyValue, keys)

		for range 4 {
			for range 1 + rnd.IntN(12) {
				s.request(rnd)
			}

			for w.Next <= s.Rev() {
				s.follow(w, mirror)
			}
			expect(s, ruleMirror, lang.Text{EN: "keys of the client", ZH: "客戶端的副本"}, s.read(0), show(mirror...))
			if s.Compacted() < s.Rev() && rnd.IntN(2) == 0 {
				s.compact(s.Rev())
			}
		}
	})

	// What a writer asks for in its response must not affect what a watcher receives.
	s := example(t)
	s.putWith(&pb.PutRequest{Key: []byte("a"), PrevKv: true})
	for _, e := range s.events(s.watch("a", "", 7)) {
		expect(s, rulePrevious, "PrevKv", "none", show(e.PrevKv))
	}

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestThePutsOfATransactionHaveOneRevision(t)
	TestAPutDoesNotChangeThePast(t)
	TestADeleteAddsOneRevision(t)
	TestADeleteReportsWhatItDeleted(t)
	TestAWatchGetsTheChangesOfItsKeys(t)
	TestAWatcherAdvances(t)
	TestAnEventHasThePreviousValue(t)
	TestACompactionEndsAWatchThatIsBehind(t)
}

// keys is the number of keys that the random requests use. They are a, b, c and d.
const keys = 4

// request executes a random request.
func (s *store) request(rnd *rand.Rand) {
	s.T.Helper()
	key := string('a' + rnd.Int32N(keys-1))
	value := fmt.Sprint(10 + rnd.IntN(90))

	switch rnd.IntN(6) {
	case 0:
		s.delete(key, string(rune(key[0])+2))
	case 1, 2:
		version := rnd.Int64N(2)
		want := s.get(key).GetVersion() == version
		what := explain.Sprintf(lang.Text{
			EN: "version of %s = %d, put %[1]s and d",
			ZH: "%s的version = %d，就寫入%[1]s和d",
		}, key, version)
		got := s.succeeds(what, versionIs(key, "", version), putOp(key, value), putOp("d", value))
		expect(s, ruleEvery, labelSucceeded, want, got)
	default:
		version := s.get(key).GetVersion()
		s.put(key, value)
		expect(s, ruleGeneration, "version", version+1, s.get(key).GetVersion())
	}
}

// follow calls Events once and applies the events to mirror, the client's copy of the keys. It checks each
// event's PrevKv, and compares the copy with the store after each revision.
func (s *store) follow(w *model.Watcher, mirror []*mvccpb.KeyValue) {
	s.T.Helper()
	from := w.Next
	events := s.events(w)
	expect(s, ruleNext, lang.Text{EN: "Next has grown", ZH: "Next是否變大"}, true, w.Next > from)

	for i, e := range events {
		at, rev := e.Kv.Key[0]-'a', e.Kv.ModRevision
		what := explain.Sprintf(lang.Text{EN: "PrevKv of %s", ZH: "%s的PrevKv"}, changes(events[i:i+1]))
		expect(s, rulePrevious, what, show(mirror[at]), show(e.PrevKv))

		mirror[at] = e.Kv
		if e.Type == mvccpb.Event_DELETE {
			mirror[at] = nil
		}

		endsRevision := i == len(events)-1 || events[i+1].Kv.ModRevision != rev
		if endsRevision {
			what := lang.Text{EN: "keys of the client at revision %d", ZH: "重放到revision %d時客戶端的副本"}
			expect(s, ruleMirror, explain.Sprintf(what, rev), s.read(rev), show(mirror...))
		}
	}
}
