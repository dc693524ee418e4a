package replication

import (
	"reflect"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// Task 2B.3: handling a follower's refusal.

// sending returns a leader with the given matchIndex and nextIndex for server 2. The first six entries of its log
// are committed, and a snapshot has replaced those up to the given index. It sets the private fields directly and
// saves nothing, because handling a reply or a save would need task 2B.1.
func sending(t *testing.T, snapshot, match, next uint64) *server {
	t.Helper()
	s := restart(t, 3, snapshot, 6, 1, 1, 2, 2, 4, 4)
	s.Lead()
	for field, index := range map[string]uint64{"matchIndex": match, "nextIndex": next} {
		*(*uint64)(s.peerField(field).Addr().UnsafePointer()) = index
	}
	s.Tell(lang.Text{
		EN: "server 2 has matchIndex %d and nextIndex %d",
		ZH: "節點2的matchIndex是%d，nextIndex是%d",
	}, match, next)
	return s
}

// peerField returns a private field of the leader's peer for server 2.
func (s *server) peerField(name string) reflect.Value {
	return reflect.ValueOf(s.Server.Server).Elem().FieldByName("peers").Index(1).FieldByName(name)
}

// probes has server 2 refuse a request, like refuse. It checks that the leader responds with one probe, which it
// returns, and that matchIndex does not change.
func (s *server) probes(prev, conflictIndex, conflictTerm uint64) string {
	s.T.Helper()
	match := s.peerField("matchIndex").Uint()
	sent := s.refuse(prev, conflictIndex, conflictTerm)
	expect(s, ruleProbe, lang.Text{EN: "messages sent", ZH: "發出的訊息數"}, 1, len(sent))
	expect(s, ruleProbe, lang.Text{EN: "the message has entries", ZH: "訊息是否帶有條目"},
		false, strings.Contains(sent[0], "entr"))
	expect(s, ruleProbe, "matchIndex", match, s.peerField("matchIndex"))
	return sent[0]
}

// A probe is an AppendEntries without entries. Server 2 reports that its entries from index 4 on have term 3, which
// the leader's log lacks, so the leader asks whether entry 3 matches.
//
// The leader's log begins with the terms 1, 1, 2, 2, 4, 4. The last two arguments of sending() are the matchIndex
// and nextIndex of server 2. Those of s.refuse are the refused request's PrevLogIndex, the ConflictIndex and the
// ConflictTerm.
func TestARefusalStartsAProbe(t *testing.T) {
	label := lang.Text{EN: "message", ZH: "發出的訊息"}
	s := sending(t, 0, 0, 8)
	expect(s, ruleSkip, label, "to 2: prev 3/t2 commit 6", s.probes(6, 4, 3))

	// This leader has a snapshot up to 4/t2. It still knows the term of that entry, but if a follower needs an earlier
	// one, sendAppend sends the snapshot.
	s = sending(t, 4, 0, 8)
	expect(s, ruleSkip, label, "to 2: prev 4/t2 commit 6", s.probes(6, 3, 2))
	s = sending(t, 4, 0, 8)
	expect(s, ruleSkip, label, "[to 2: snapshot 4/t2]", s.refuse(6, 3, 0))
}

// After a refusal, the leader uses the follower's hint to move nextIndex back by several entries in one step.
//
// The leader's log begins with the terms 1, 1, 2, 2, 4, 4, and the refused request followed entry 6. Each case gives
// the refusal's ConflictIndex and ConflictTerm, and the new nextIndex. The last two arguments of sending() are the
// matchIndex and nextIndex of server 2.
func TestARefusalSkipsATerm(t *testing.T) {
	for _, c := range []struct {
		reason            lang.Text
		index, term, want uint64
	}{
		{lang.Text{EN: "the follower's log is too short", ZH: "Follower的日誌太短"}, 3, 0, 3},
		{lang.Text{EN: "the follower's log is empty", ZH: "Follower的日誌是空的"}, 1, 0, 1},
		{lang.Text{EN: "the leader has no entry of term 3", ZH: "Leader沒有任期3的條目"}, 4, 3, 4},
		{lang.Text{EN: "the leader has entries of term 2", ZH: "Leader有任期2的條目"}, 3, 2, 5},
		{lang.Text{EN: "the leader has entries of term 1", ZH: "Leader有任期1的條目"}, 4, 1, 3},
	} {
		s := sending(t, 0, 0, 8)
		s.probes(6, c.index, c.term)
		what := explain.Sprintf(lang.Text{EN: "nextIndex (%s)", ZH: "nextIndex（%s）"}, explain.Phrase(c.reason))
		expect(s, ruleSkip, what, c.want, s.nextIndex())

		// Whatever the refusal says, nextIndex stays above matchIndex, which is 5 here.
		s = sending(t, 0, 5, 8)
		s.probes(6, c.index, c.term)
		expect(s, ruleMatched, "nextIndex", 6, s.nextIndex())
	}
}

// A refusal is out of date if the index that it refuses is not strictly between matchIndex and nextIndex. While the
// leader is probing, only a refusal of the current probe counts.
//
// The last two arguments of sending() are the matchIndex and nextIndex of server 2. Those of s.refuse are the
// refused request's PrevLogIndex, the ConflictIndex and the ConflictTerm.
func TestAnOldRefusalIsIgnored(t *testing.T) {
	ignored := func(s *server, prev uint64) {
		t.Helper()
		next, probing := s.nextIndex(), s.peerField("probing").Bool()
		expect(s, ruleOld, lang.Text{EN: "messages sent", ZH: "發出的訊息"}, "[]", s.refuse(prev, 1, 0))
		expect(s, ruleOld, "nextIndex", next, s.nextIndex())
		expect(s, ruleOld, "probing", probing, s.peerField("probing"))
	}

	s := sending(t, 0, 3, 5)
	for _, prev := range []uint64{2, 3, 5, 6} {
		ignored(s, prev)
	}

	// Only index 4 is in between. Its refusal starts a probe at index 3, which the follower has already acknowledged.
	s.refuse(4, 4, 0)
	expect(s, ruleOld, "nextIndex", 4, s.nextIndex())
	ignored(s, 3)

	s = sending(t, 0, 0, 8)
	// This refusal starts a probe whose previous entry is at index 5.
	s.refuse(6, 6, 0)
	ignored(s, 6)
	ignored(s, 3)

	s.probes(5, 4, 3)
	expect(s, ruleOld, lang.Text{EN: "nextIndex after the probe itself is refused", ZH: "探測也被拒絕之後的nextIndex"},
		4, s.nextIndex())
}
