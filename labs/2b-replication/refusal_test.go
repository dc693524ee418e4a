package replication

import (
	"reflect"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// Task 2B.3: handling a follower's refusal.

// sending returns a leader with the given matchIndex and nextIndex for server 2. It sets the private fields
// directly and saves nothing, because handling a reply or a save would need task 2B.1.
func sending(t *testing.T, match, next uint64) *server {
	t.Helper()
	s := start(t, 3, 1, 1, 2, 2, 4, 4)
	s.Lead()
	peer := reflect.ValueOf(s.Server.Server).Elem().FieldByName("peers").Index(1)
	for field, index := range map[string]uint64{"matchIndex": match, "nextIndex": next} {
		*(*uint64)(peer.FieldByName(field).Addr().UnsafePointer()) = index
	}
	s.Tell(lang.Text{
		EN: "server 2 has matchIndex %d and nextIndex %d",
		ZH: "節點2的matchIndex是%d，nextIndex是%d",
	}, match, next)
	return s
}

// A probe is an AppendEntries without entries. Server 2 reports that its entries from index 4 on have term 3, which
// the leader's log lacks, so the leader asks whether entry 3 matches.
//
// The leader's log begins with the terms 1, 1, 2, 2, 4, 4. The last two arguments of sending() are the matchIndex
// and nextIndex of server 2. Those of s.refuse are the refused request's PrevLogIndex, the ConflictIndex and the
// ConflictTerm.
func TestARefusalStartsAProbe(t *testing.T) {
	s := sending(t, 0, 8)
	sent := s.refuse(6, 4, 3)
	expect(s, ruleProbe, lang.Text{EN: "messages sent", ZH: "發出的訊息數"}, 1, len(sent))
	expect(s, ruleProbe, lang.Text{EN: "the message has entries", ZH: "訊息是否帶有條目"},
		false, strings.Contains(sent[0], "entr"))
	expect(s, ruleSkip, lang.Text{EN: "message", ZH: "發出的訊息"}, "to 2: prev 3/t2 commit 0", sent[0])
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
		{lang.Text{EN: "the leader has no entry of term 3", ZH: "Leader沒有任期3的條目"}, 4, 3, 4},
		{lang.Text{EN: "the leader has entries of term 2", ZH: "Leader有任期2的條目"}, 3, 2, 5},
	} {
		s := sending(t, 0, 8)
		s.refuse(6, c.index, c.term)
		what := explain.Sprintf(lang.Text{EN: "nextIndex (%s)", ZH: "nextIndex（%s）"}, explain.Phrase(c.reason))
		expect(s, ruleSkip, what, c.want, s.nextIndex())
	}

	// Whatever the refusal says, nextIndex stays above matchIndex, which is 4 here.
	s := sending(t, 4, 8)
	s.refuse(6, 2, 0)
	expect(s, ruleMatched, "nextIndex", 5, s.nextIndex())
}

// A refusal is out of date if the index that it refuses is not strictly between matchIndex and nextIndex. While the
// leader is probing, only a refusal of the current probe counts.
//
// The last two arguments of sending() are the matchIndex and nextIndex of server 2. Those of s.refuse are the
// refused request's PrevLogIndex, the ConflictIndex and the ConflictTerm.
func TestAnOldRefusalIsIgnored(t *testing.T) {
	ignored := func(s *server, prev uint64) {
		t.Helper()
		next := s.nextIndex()
		expect(s, ruleOld, lang.Text{EN: "messages sent", ZH: "發出的訊息"}, "[]", s.refuse(prev, 1, 0))
		expect(s, ruleOld, "nextIndex", next, s.nextIndex())
	}

	ignored(sending(t, 4, 8), 4)
	ignored(sending(t, 0, 6), 6)

	s := sending(t, 0, 8)
	// This refusal starts a probe whose previous entry is at index 5.
	s.refuse(6, 6, 0)
	ignored(s, 6)
	ignored(s, 3)

	s.refuse(5, 4, 3)
	expect(s, ruleOld, lang.Text{EN: "nextIndex after the probe itself is refused", ZH: "探測也被拒絕之後的nextIndex"},
		4, s.nextIndex())
}
