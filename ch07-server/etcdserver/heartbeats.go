package etcdserver

import (
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
)

// heartbeats detects that a leader sends its heartbeats late, because its machine is overloaded or
// its process was paused. If the delay grows, the followers elect another leader.
//
// The log line has etcd's text, which blames the disk. Here heartbeats continue during a slow sync
// (raftNode.waitFor), except those from a single voter to its learner.
type heartbeats struct {
	maxInterval time.Duration        // between two heartbeats to the same member
	last        map[uint64]time.Time // by member
	term        uint64               // of these heartbeats; a new term starts again
	isLate      bool                 // the last heartbeat was late
}

func newHeartbeats(tick time.Duration) *heartbeats {
	return &heartbeats{maxInterval: 2 * tick, last: map[uint64]time.Time{}}
}

// sent returns the delay of a heartbeat that is sent now; 0 if it is not late.
func (h *heartbeats) sent(m *raftpb.Message, now time.Time) time.Duration {
	if m.Term != h.term {
		h.term = m.Term
		clear(h.last)
	}
	before, known := h.last[m.To]
	h.last[m.To] = now
	if !known {
		return 0
	}
	return max(0, now.Sub(before)-h.maxInterval)
}

// countLate counts late heartbeats, and logs the first one of a series.
func (s *EtcdServer) countLate(h *heartbeats, messages []raftpb.Message) {
	for i := range messages {
		if messages[i].Type != raftpb.MsgHeartbeat {
			continue
		}
		late := h.sent(&messages[i], time.Now())
		if late == 0 {
			h.isLate = false
			continue
		}
		heartbeatsLate.Inc()
		if !h.isLate {
			s.lg.Warn("leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
				"to", ids.ID(messages[i].To).String(), "exceeded-duration", late)
		}
		h.isLate = true
	}
}
