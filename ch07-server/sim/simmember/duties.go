package simmember

import (
	"context"
	"encoding/json"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
)

// duties holds the state of a member's periodic tasks. In a real server, those run in the
// goroutines of the stores and of the leader (etcdserver/leader.go).
type duties struct {
	ticks       int
	leads       uint64            // the term in which this member is the leader, or 0 if it is not
	begun       uint64            // the last term in which the lessor was promoted
	commitEvery int               // ticks between two commits of the database
	ending      map[lease.ID]bool // leases whose revocation is in flight in this term
}

const (
	tick        = timeScale * sim.Tick * time.Microsecond // length of a tick on the members' clocks
	syncTick    = 5                                       // ticks between two SYNC entries from the leader
	defragTicks = 100                                     // average ticks between two defragmentations
)

func (m *member) drawDuties() duties {
	return duties{commitEvery: []int{1, 1, 10, 100}[m.dice.IntN(4)]}
}

// Tick implements sim.Machine.
func (m *member) Tick() error {
	d := &m.duties
	d.ticks++
	m.askAgain()

	if d.ticks%d.commitEvery == 0 {
		m.state.Backend().ForceCommit()
	}
	if m.dice.IntN(4) == 0 {
		m.state.KV().CompactStep()
	}
	if m.dice.IntN(2) == 0 {
		m.state.KV().SyncWatchers()
	}
	if m.dice.IntN(4) == 0 {
		if err := m.watcher.take(); err != nil {
			return err
		}
	}
	if err := m.defragment(); err != nil {
		return err
	}

	m.updateLeadership()
	if d.leads == 0 {
		return nil
	}
	for _, l := range m.state.Lessor().Expired() {
		m.revokeExpired(l.ID)
	}
	if d.ticks%syncTick == 0 {
		m.publishNewMembers()
		if m.state.Tree().HasTTLKeys() {
			m.proposeV2(&pb.Request{Method: "SYNC", Time: m.now().UnixNano()})
		}
	}
	return nil
}

// defragment runs the next step of the defragmentation in progress, or occasionally starts a new
// one. Entries, snapshots and crashes can all happen between two steps.
func (m *member) defragment() error {
	if !m.defragments && m.defragDice.IntN(defragTicks) != 0 {
		return nil
	}

	before := m.hashRecords()
	done, err := m.state.Backend().DefragStep()
	m.defragments = !done
	if err != nil || !done {
		return err
	}

	m.run.happened["defragmentations"]++
	if m.hashRecords() != before {
		return errors.New("a defragmentation has changed the records of keys or leases")
	}
	return nil
}

// hashRecords returns a checksum of the raw key and lease records in the database. The checksum
// covers records that the member would not otherwise read until its next restart.
func (m *member) hashRecords() (sum uint32) {
	tx := m.state.Backend().ConcurrentReadTx()
	defer tx.Unlock()
	for _, bucket := range []backend.Bucket{backend.BucketKey, backend.BucketLease} {
		_ = tx.UnsafeForEach(bucket, func(k, v []byte) error {
			sum = crc32.Update(sum, crc32.IEEETable, k)
			sum = crc32.Update(sum, crc32.IEEETable, v)
			return nil
		})
	}
	return sum
}

// interruptDefrag abandons the defragmentation in progress, if there is one, and counts the
// interruption in the run's statistics under the given cause.
func (m *member) interruptDefrag(by string) {
	if m.defragments {
		m.run.happened[by+" in a defragmentation"]++
	}
	m.defragments = false
}

// updateLeadership demotes the lessor if this member's role has changed.
func (m *member) updateLeadership() {
	status := m.server.Node().Status()
	leads := uint64(0)
	if status.Role == sim.Leader {
		leads = status.Term
	}
	if leads == m.duties.leads {
		return
	}

	m.duties.ending = map[lease.ID]bool{}
	m.duties.leads = leads
	m.state.Lessor().Demote()
}

// beginTerm promotes the lessor if this member is the leader of the given term. It mirrors the
// function of the same name in etcdserver/leader.go.
func (m *member) beginTerm(term uint64) {
	m.updateLeadership()
	if term == m.duties.leads && term != m.duties.begun {
		m.duties.begun = term
		m.state.Lessor().Promote(m.run.electionTimeout)
	}
}

// revokeExpired revokes a lease once a quorum has confirmed that this member is still the leader.
// It mirrors the function of the same name in etcdserver/leader.go.
func (m *member) revokeExpired(id lease.ID) {
	term := m.duties.leads
	_ = m.catchUp(func() error { // if this fails, the lessor will report the lease as expired again
		m.updateLeadership()
		if m.duties.leads != term || m.duties.ending[id] || !m.state.Lessor().IsExpired(id) {
			return nil
		}

		m.duties.ending[id] = true
		r := &pb.InternalRaftRequest{
			Header:      &pb.RequestHeader{ID: m.ids.Next()},
			LeaseRevoke: &pb.LeaseRevokeRequest{ID: int64(id)},
		}
		m.run.ended[r.Header.ID] = m.AppliedIndex()
		err := m.proposeAsRoot(r, func(apply.Result) error {
			delete(m.duties.ending, id)
			return nil
		})
		if err != nil { // Raft did not accept the proposal
			delete(m.duties.ending, id)
		}
		return nil
	})
}

// publishNewMembers publishes the attributes of new members on their behalf. Real members do that
// themselves.
func (m *member) publishNewMembers() {
	for _, who := range m.state.Cluster().Members() {
		if !who.IsStarted() {
			value, err := json.Marshal(attributesOf(who.ID))
			if err != nil {
				panic(err)
			}
			path := membership.MemberAttributesStorePath(who.ID)
			m.proposeV2(&pb.Request{Method: "PUT", Path: path, Val: string(value)})
		}
	}
}

func (m *member) proposeAsRoot(r *pb.InternalRaftRequest, done func(apply.Result) error) error {
	who, err := m.state.Accounts().Identify(auth.WithRoot(context.Background()), false)
	if err != nil {
		panic(err) // identifying root cannot fail
	}
	if who != nil {
		r.Header.Username, r.Header.AuthRevision = who.Username, who.Revision
	}

	data, err := r.MarshalVTStrict()
	if err != nil {
		panic(err)
	}
	return m.propose(r.Header.ID, data, done)
}

func (m *member) proposeV2(r *pb.Request) {
	r.ID = m.ids.Next()
	data, err := r.Marshal()
	if err != nil {
		panic(err)
	}
	_ = m.propose(r.ID, data, ignore)
}

// ignore discards the result of a proposal that will be repeated anyway if it fails.
func ignore(apply.Result) error { return nil }

// learnerReadyPercent is the percentage of the leader's log that a learner must have to be
// promoted, as in etcdserver/reconfigure.go.
const learnerReadyPercent = 90

// Change implements sim.MembershipChanger. It simulates an operator who requests a membership change
// at this member. The draw argument is a random number that selects one of the changes that a real
// server would accept. A removed server never comes back.
func (m *member) Change(draw uint64) error {
	changes := m.possibleChanges()
	if len(changes) == 0 {
		return errors.New("no membership change is allowed")
	}
	cc := changes[rand.New(rand.NewPCG(draw, 0)).IntN(len(changes))]
	cc.ID = m.ids.Next()
	return m.node().ProposeConfChange(cc)
}

func (m *member) possibleChanges() (changes []raftpb.ConfChange) {
	cluster := m.state.Cluster()
	for id := ids.ID(1); id <= ids.ID(m.run.servers); id++ {
		who := cluster.Member(id)
		switch {
		case cluster.IsIDRemoved(id):
		case who == nil:
			learner := unstartedMember(id)
			learner.IsLearner = true
			changes = append(changes, membership.AddConfChange(learner))
			if cluster.CheckAddVotingMember() == nil {
				changes = append(changes, membership.AddConfChange(unstartedMember(id)))
			}
		case who.IsLearner:
			if m.mayPromote(id) {
				changes = append(changes, membership.PromoteConfChange(id))
			}
			changes = append(changes, membership.RemoveConfChange(id))
		default:
			changes = append(changes, cluster.UpdateConfChange(id, []string{who.PeerURLs[0] + "0"}))

			// Keep at least two voters, because a sole voter counts its own vote before it is on
			// disk, which the simulator does not support. Only the leader is sure to know how many
			// voters there are.
			if m.duties.leads > 0 && len(cluster.VotingMembers()) > 2 && cluster.CheckRemoveVotingMember(id) == nil {
				changes = append(changes, membership.RemoveConfChange(id))
			}
		}
	}
	return changes
}

func (m *member) mayPromote(id ids.ID) bool {
	matches := m.node().Matches()
	return m.state.Cluster().CheckPromoteMember(id) == nil &&
		matches[uint64(id)]*100 >= matches[m.server.ID()]*learnerReadyPercent && matches != nil
}
