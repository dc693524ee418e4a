package demo

import (
	"errors"
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/script"
	"insideetcd/ch03-etcdraft/raft"
)

// withTerms returns a frame that shows the contents of disk, along with what disk.Term returns for each of the
// given indexes.
func withTerms(disk *raft.MemoryStorage, indexes ...uint64) script.Ruler {
	r := script.RulerOf(disk)
	r.Terms = map[uint64]string{}
	for _, i := range indexes {
		term, err := disk.Term(i)
		switch {
		case errors.Is(err, raft.ErrCompacted):
			r.Terms[i] = "ErrCompacted"
		case errors.Is(err, raft.ErrUnavailable):
			r.Terms[i] = "ErrUnavailable"
		default:
			r.Terms[i] = fmt.Sprint(term)
		}
	}
	return r
}

// drawAnswer draws rd, which holds the node's response to a vote request. The candidate lacks entry 3, which the
// node has committed and compacted, so the frame is marked as wrong if the node grants its vote.
func drawAnswer(s lang.Story, disk *raft.MemoryStorage, rd raft.Ready) {
	r := script.RulerOf(disk)
	r.Ready = script.Parts(rd)
	r.MustSync = rd.MustSync

	sentence := refusesVote
	if !rd.Messages[0].Reject {
		r.Broken = "storage 3"
		sentence = grantsVote
	}
	s.Draw("vote", r, sentence)
}

var (
	isEmpty       = lang.Text{EN: "A new storage has only the dummy, at index 0.", ZH: "新的Storage只有dummy，索引是0。"}
	isAppended    = lang.Text{EN: "Four entries follow the dummy.", ZH: "dummy之後有四個條目。"}
	isOverwritten = lang.Text{EN: "3/t2 replaces 3/t1, and 4/t1 is removed too.", ZH: "3/t2取代了3/t1，4/t1也一併刪除。"}
	hasSnapshot   = lang.Text{EN: "Taking a snapshot at index 3 does not remove any entries.", ZH: "在3創建快照，不會刪除任何條目。"}
	isCompacted   = lang.Text{
		EN: "Entry 3 is the dummy now. FirstIndex is above LastIndex.",
		ZH: "條目3成了dummy，FirstIndex比LastIndex大。",
	}
	knowsOneTerm = lang.Text{
		EN: "The storage still returns a term for the dummy, but for no other index.",
		ZH: "只有dummy還查得到任期。",
	}
	refusesVote = lang.Text{
		EN: "The dummy 3/t2 is newer than the candidate's 2/t1, so the vote is refused.",
		ZH: "dummy的3/t2比Candidate的2/t1新，所以不投票。",
	}
	grantsVote = lang.Text{
		EN: "The dummy has lost its term, and a log without entry 3 gets the vote.",
		ZH: "dummy沒有了任期，缺少條目3的日誌拿到了票。",
	}
)
