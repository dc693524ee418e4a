package raft

import (
	"fmt"

	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// isConfChange reports whether e changes the configuration when it is applied.
func isConfChange(e pb.Entry) bool {
	return e.Type == pb.EntryConfChange || e.Type == pb.EntryConfChangeV2
}

// decodeConfChange decodes the ConfChange or ConfChangeV2 in e, and returns it as a ConfChangeV2.
func decodeConfChange(e pb.Entry) (pb.ConfChangeV2, error) {
	var v2 pb.ConfChangeV2
	var err error
	if e.Type == pb.EntryConfChange {
		var v1 pb.ConfChange
		err = v1.Unmarshal(e.Data)
		v2 = v1.AsV2()
	} else {
		err = v2.Unmarshal(e.Data)
	}
	if err != nil {
		return v2, fmt.Errorf("decode the %s at index %d: %w", e.Type, e.Index, err)
	}
	return v2, nil
}

// checkConfChange validates e if it is a configuration change. The index argument is where e is about
// to be appended. As in etcd 3.4, a rejected change causes no error. Instead, e is replaced with an
// empty entry, so that the other entries in the proposal keep their indexes.
func (r *raft) checkConfChange(e *pb.Entry, index uint64) {
	if !isConfChange(*e) {
		return
	}
	if why := r.confChangeRefusal(*e); why != "" {
		r.logger.Warningf("%x refuses a configuration change, index %d becomes an empty entry: %s", r.id, index, why)
		*e = pb.Entry{Type: pb.EntryNormal}
		return
	}
	r.pendingConfIndex = index
}

// confChangeRefusal returns the reason why the change in e must be rejected, or "" if it is acceptable.
func (r *raft) confChangeRefusal(e pb.Entry) string {
	if r.disableConfChangeValidation {
		return ""
	}
	if r.pendingConfIndex > r.raftLog.applied {
		// With two changes pending, nodes could be two configurations apart, and their majorities
		// might not overlap.
		return fmt.Sprintf("another change may be pending at index %d, and only %d is applied",
			r.pendingConfIndex, r.raftLog.applied)
	}

	cc, err := decodeConfChange(e)
	if err != nil {
		return err.Error() // no member could apply it
	}
	if _, _, err := r.nextConfig(cc); err != nil {
		return err.Error()
	}
	return ""
}

// nextConfig returns the configuration that would result from applying cc.
func (r *raft) nextConfig(cc pb.ConfChangeV2) (tracker.Config, tracker.ProgressMap, error) {
	if cc.LeaveJoint() {
		return r.changer().LeaveJoint()
	}
	if autoLeave, joint := cc.EnterJoint(); joint {
		return r.changer().EnterJoint(autoLeave, cc.Changes...)
	}
	return r.changer().Simple(cc.Changes...)
}

// applyConfChange makes a committed change take effect, and returns the new configuration. It panics
// if the change is invalid, because the leader should never have appended such a change.
func (r *raft) applyConfChange(cc pb.ConfChangeV2) pb.ConfState {
	config, progress, err := r.nextConfig(cc)
	if err != nil {
		r.logger.Panicf("raft: node %x cannot apply the configuration change %q to %s: %v",
			r.id, pb.ConfChangesToString(cc.Changes), r.prs.Config, err)
	}

	r.prs.SetMembers(config, progress)
	r.logger.Infof("%x switched to configuration %s", r.id, config)
	if r.state == StateLeader {
		r.adjustToMembers()
	}
	r.check()
	return config.ConfState()
}

// adjustToMembers updates the leader's state after a membership change. It cancels a leadership
// transfer whose target is no longer a voter, and starts sending the log to new members. Because the
// quorum may have become smaller, it also checks whether more entries can now be committed and
// whether waiting reads can be answered.
func (r *raft) adjustToMembers() {
	own := r.prs.Progress[r.id]
	if (own == nil || own.IsLearner) && r.stepDownOnRemoval {
		r.becomeFollower(r.Term, None)
		return
	}
	if len(r.prs.Voters[0]) == 0 {
		return
	}

	if target := r.prs.Progress[r.leadTransferee]; target == nil || target.IsLearner {
		r.leadTransferee = None
	}
	r.maybeCommit()
	r.bcastAppend()
	r.answerConfirmedReads()
}

// leaveJointIfDue makes the leader append the entry that ends a joint configuration. The entry is
// appended only if AutoLeave is set and the leader has applied the change that created the configuration.
func (r *raft) leaveJointIfDue() {
	if r.state != StateLeader || !r.prs.AutoLeave || r.pendingConfIndex > r.raftLog.applied {
		return
	}

	data, err := pb.ConfChangeV2{}.Marshal()
	if err != nil {
		r.logger.Panicf("%x: encode the change that leaves the joint configuration: %v", r.id, err)
	}
	r.appendEntry([]pb.Entry{{Type: pb.EntryConfChangeV2, Data: data}})
	r.pendingConfIndex = r.raftLog.lastIndex()
	r.logger.Infof("%x starts to leave the joint configuration %s", r.id, r.prs.Config)

	r.maybeCommit()
	r.bcastAppend()
}
