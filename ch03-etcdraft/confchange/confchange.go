// Package confchange computes the result of changing a cluster's membership (book §3.1.5). A change
// either affects one voter at a time (Raft thesis §4.1), or goes through a joint configuration, in
// which the old and the new voters must both agree to every decision (Raft §6).
//
//	(1 2 3)                              a plain configuration
//	   │  EnterJoint: v4 r1
//	   ▼
//	(2 3 4)&&(1 2 3)                     every decision needs both majorities
//	   │  LeaveJoint
//	   ▼
//	(2 3 4)                              plain again
//
// The functions never modify their input. They return either a new configuration or an error that
// explains why the change is not possible. The new configuration takes effect only when package raft
// installs it.
package confchange

import (
	"errors"
	"fmt"
	"maps"

	"insideetcd/ch03-etcdraft/quorum"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// A Changer computes new configurations from the one in Tracker.
type Changer struct {
	Tracker   tracker.ProgressTracker
	LastIndex uint64 // the last index in the log, where the leader starts probing a new member
}

// Simple applies changes that add or remove at most one voter in total. Such changes need no joint
// configuration, because if the old and new sets of voters differ by only one voter, their majorities
// always overlap.
func (c Changer) Simple(ccs ...pb.ConfChangeSingle) (tracker.Config, tracker.ProgressMap, error) {
	if c.Tracker.Joint() {
		return refuse(errors.New("a simple change must wait until the joint configuration has ended"))
	}

	d := c.draft()
	if err := d.apply(ccs); err != nil {
		return refuse(err)
	}
	if differences(d.config.Voters[0], c.Tracker.Voters[0]) > 1 {
		return refuse(errors.New("changing several voters at once requires a joint configuration"))
	}
	return d.finish()
}

// EnterJoint applies any number of changes, and returns a joint configuration made up of the old and
// the new voters. If autoLeave is set, raft will leave that configuration automatically.
func (c Changer) EnterJoint(autoLeave bool, ccs ...pb.ConfChangeSingle) (tracker.Config, tracker.ProgressMap, error) {
	if c.Tracker.Joint() {
		return refuse(errors.New("the previous joint configuration has not ended yet"))
	}
	if len(c.Tracker.Voters[0]) == 0 {
		return refuse(errors.New("a joint configuration needs voters on both sides"))
	}

	d := c.draft()
	d.config.Voters[1] = maps.Clone(d.config.Voters[0])
	if err := d.apply(ccs); err != nil {
		return refuse(err)
	}
	d.config.AutoLeave = autoLeave
	return d.finish()
}

// LeaveJoint ends a joint configuration. Voters that are only in the outgoing set are removed, unless
// they are in LearnersNext, in which case they become learners.
func (c Changer) LeaveJoint() (tracker.Config, tracker.ProgressMap, error) {
	if !c.Tracker.Joint() {
		return refuse(errors.New("there is no joint configuration to leave"))
	}

	d := c.draft()
	outgoing, next := d.config.Voters[1], d.config.LearnersNext
	d.config.Voters[1], d.config.LearnersNext = nil, nil
	d.config.AutoLeave = false
	for id := range next {
		d.learner(id)
	}
	for id := range outgoing {
		d.dropNonMember(id)
	}
	return d.finish()
}

func refuse(err error) (tracker.Config, tracker.ProgressMap, error) {
	return tracker.Config{}, nil, err
}

// differences returns the number of voters that are in exactly one of the two sets.
func differences(a, b quorum.MajorityConfig) (n int) {
	for id := range a {
		if _, both := b[id]; !both {
			n++
		}
	}
	for id := range b {
		if _, both := a[id]; !both {
			n++
		}
	}
	return n
}

// A draft is a copy of a configuration that is being modified.
type draft struct {
	config    tracker.Config
	progress  tracker.ProgressMap
	lastIndex uint64
	window    func() *tracker.Inflights // returns an empty Inflights for a new member
}

func (c Changer) draft() *draft {
	d := &draft{
		config:    c.Tracker.Config.Clone(),
		progress:  tracker.ProgressMap{},
		lastIndex: c.LastIndex,
		window: func() *tracker.Inflights {
			return tracker.NewInflights(c.Tracker.MaxInflight, c.Tracker.MaxInflightBytes)
		},
	}

	if d.config.Voters[0] == nil {
		d.config.Voters[0] = quorum.MajorityConfig{}
	}
	for id, pr := range c.Tracker.Progress {
		own := *pr // a shallow copy is enough, because a draft never modifies Inflights
		d.progress[id] = &own
	}
	return d
}

// apply makes the given changes to the draft, without touching the outgoing voters of a joint
// configuration. A change whose NodeID is 0 is skipped, because that is how the application marks a
// change that it has rejected.
func (d *draft) apply(ccs []pb.ConfChangeSingle) error {
	had := len(d.config.Voters[0])
	for _, cc := range ccs {
		if cc.NodeID == 0 {
			continue
		}
		switch cc.Type {
		case pb.ConfChangeAddNode:
			d.voter(cc.NodeID)
		case pb.ConfChangeAddLearnerNode:
			d.learner(cc.NodeID)
		case pb.ConfChangeRemoveNode:
			d.remove(cc.NodeID)
		case pb.ConfChangeUpdateNode:
			// An update matters only to the application, and does not affect the configuration.
		default:
			return fmt.Errorf("unknown type of configuration change: %d", cc.Type)
		}
	}
	if had > 0 && len(d.config.Voters[0]) == 0 {
		return errors.New("the change would leave no voters")
	}
	return nil
}

// voter makes id a voter. In a joint configuration, id joins the incoming (new) set of voters.
func (d *draft) voter(id uint64) {
	d.member(id).IsLearner = false
	delete(d.config.Learners, id)
	delete(d.config.LearnersNext, id)
	d.config.Voters[0][id] = struct{}{}
}

// learner makes id a learner. A member cannot be a voter and a learner at the same time, so if id is
// still an outgoing voter of a joint configuration, it is added to LearnersNext instead.
func (d *draft) learner(id uint64) {
	pr := d.member(id)
	delete(d.config.Voters[0], id)
	delete(d.config.LearnersNext, id)
	if _, votes := d.config.Voters[1][id]; votes {
		add(&d.config.LearnersNext, id)
		return
	}
	pr.IsLearner = true
	add(&d.config.Learners, id)
}

func (d *draft) remove(id uint64) {
	delete(d.config.Voters[0], id)
	delete(d.config.Learners, id)
	delete(d.config.LearnersNext, id)
	d.dropNonMember(id)
}

// member returns the Progress of member id, creating it if necessary. A new member starts out as
// recently active, because otherwise the leader might fail a quorum check before the member has had
// time to respond.
func (d *draft) member(id uint64) *tracker.Progress {
	pr, ok := d.progress[id]
	if !ok {
		pr = &tracker.Progress{Next: max(d.lastIndex, 1), RecentActive: true, Inflights: d.window()}
		d.progress[id] = pr
	}
	return pr
}

// dropNonMember deletes the Progress of node id, unless that node is still a voter or a learner.
func (d *draft) dropNonMember(id uint64) {
	_, learner := d.config.Learners[id]
	if !learner && !d.config.Voters.Contains(id) {
		delete(d.progress, id)
	}
}

func add(set *map[uint64]struct{}, id uint64) {
	if *set == nil {
		*set = map[uint64]struct{}{}
	}
	(*set)[id] = struct{}{}
}

// finish validates the draft, and returns its configuration and the progress of its members.
func (d *draft) finish() (tracker.Config, tracker.ProgressMap, error) {
	if err := check(d.config, d.progress); err != nil {
		return refuse(err)
	}
	return d.config, d.progress, nil
}

// Restore builds the configuration described by cs, which usually comes from a snapshot. Restore ignores
// the members in c.Tracker, and uses only the tracker's limits on in-flight messages.
func Restore(c Changer, cs pb.ConfState) (tracker.Config, tracker.ProgressMap, error) {
	c.Tracker = tracker.MakeProgressTracker(c.Tracker.MaxInflight, c.Tracker.MaxInflightBytes)
	if len(cs.VotersOutgoing) > 0 && len(cs.Voters) == 0 {
		return refuse(errors.New("a joint configuration needs voters on both sides"))
	}

	d := c.draft()
	for _, id := range cs.Voters {
		d.voter(id)
	}
	for _, id := range cs.Learners {
		d.member(id).IsLearner = true
		add(&d.config.Learners, id)
	}
	for _, id := range cs.VotersOutgoing {
		d.member(id)
		add((*map[uint64]struct{})(&d.config.Voters[1]), id)
	}
	for _, id := range cs.LearnersNext {
		d.member(id)
		add(&d.config.LearnersNext, id)
	}
	d.config.AutoLeave = cs.AutoLeave
	return d.finish()
}

// check returns an error if c violates an invariant of tracker.Config or does not match progress.
func check(c tracker.Config, progress tracker.ProgressMap) error {
	for id := range c.Learners {
		if c.Voters.Contains(id) {
			return fmt.Errorf("invariant C1: %d is both voter and learner in %s", id, c)
		}
	}
	for id := range c.LearnersNext {
		if _, votes := c.Voters[1][id]; !votes {
			return fmt.Errorf("invariant C2: %d is in LearnersNext of %s, and is not an outgoing voter", id, c)
		}
		if _, votes := c.Voters[0][id]; votes {
			return fmt.Errorf("invariant C2: %d is in LearnersNext of %s, and is an incoming voter", id, c)
		}
	}
	if !c.Joint() && c.AutoLeave {
		return fmt.Errorf("invariant C3: %s has AutoLeave, and is not joint", c)
	}
	return checkProgress(c, progress)
}

// checkProgress returns an error unless progress contains exactly the members of c, and agrees with c
// about which of them are learners.
func checkProgress(c tracker.Config, progress tracker.ProgressMap) error {
	for id, pr := range progress {
		_, learner := c.Learners[id]
		if pr.IsLearner != learner || !learner && !c.Voters.Contains(id) {
			return fmt.Errorf("progress of %d [learner: %t] does not match %s", id, pr.IsLearner, c)
		}
		if id == 0 {
			return fmt.Errorf("a member of %s has the ID 0", c)
		}
	}

	members := c.Voters.IDs()
	for id := range c.Learners {
		members[id] = struct{}{}
	}
	if len(members) != len(progress) {
		return fmt.Errorf("%s has %d members, but progress is tracked for %d", c, len(members), len(progress))
	}
	return nil
}
