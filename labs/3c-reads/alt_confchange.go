//go:build ignore

// This is an alternative solution to lab 3C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package raft

import (
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

func (r *raft) nextConfig(cc pb.ConfChangeV2) (tracker.Config, tracker.ProgressMap, error) {
	switch autoLeave, joint := cc.EnterJoint(); {
	case joint:
		return r.changer().EnterJoint(autoLeave, cc.Changes...)
	case len(cc.Changes) > 0:
		return r.changer().Simple(cc.Changes...)
	}
	return r.changer().LeaveJoint()
}

func (r *raft) applyConfChange(cc pb.ConfChangeV2) pb.ConfState {
	config, progress, err := r.nextConfig(cc)
	if err != nil {
		r.logger.Panicf("cannot apply: %v", err)
	}
	r.prs.SetMembers(config, progress)
	r.logger.Infof("%x switched to configuration %s", r.id, config)
	if r.state == StateLeader {
		r.adjustToMembers()
	}
	return r.prs.ConfState()
}

func (r *raft) leaveJointIfDue() {
	if r.state == StateLeader && r.prs.AutoLeave && r.raftLog.applied >= r.pendingConfIndex {
		data, _ := pb.ConfChangeV2{}.Marshal()
		r.pendingConfIndex = r.raftLog.lastIndex() + 1
		r.appendEntry([]pb.Entry{{Type: pb.EntryConfChangeV2, Data: data}})
		r.logger.Infof("%x starts to leave the joint configuration %s", r.id, r.prs.Config)
		r.bcastAppend()
	}
}
