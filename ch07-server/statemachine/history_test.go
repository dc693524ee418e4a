package statemachine

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch07-server/membership"
)

// author writes a random log with entries of every kind. Some of them will be refused when they are applied.
type author struct {
	t      testing.TB
	random *rand.Rand
	log    []raftpb.Entry
	now    time.Time // the clock by which v2 keys expire
}

func historyOf(t testing.TB, seed uint64, entries int) []raftpb.Entry {
	a := &author{t: t, random: rand.New(rand.NewPCG(seed, 7)), now: time.Unix(2_000_000_000, 0)}
	a.begin()
	kinds := []func(){
		a.put, a.put, a.put, a.delete, a.txn, a.compact, a.lease, a.lease, a.alarm, a.account, a.account, a.auth,
		a.putV2, a.putV2, a.sync, a.member, a.term,
	}
	for len(a.log) < entries {
		kinds[a.random.IntN(17)]()
	}
	return a.log
}

func (a *author) write(kind raftpb.EntryType, data []byte) {
	a.log = append(a.log, raftpb.Entry{Type: kind, Data: data, Term: 1, Index: uint64(len(a.log)) + 1})
}

// v3 writes a request on behalf of root, because other users may do nothing while authentication is on.
func (a *author) v3(r *pb.InternalRaftRequest) {
	r.Header = &pb.RequestHeader{ID: uint64(len(a.log)) + 1, Username: "root", AuthRevision: 1 << 40}
	data, err := r.MarshalVTStrict()
	require.NoError(a.t, err)
	a.write(raftpb.EntryNormal, data)
}

func (a *author) v2(r pb.Request) {
	data, err := r.Marshal()
	require.NoError(a.t, err)
	a.write(raftpb.EntryNormal, data)
}

func (a *author) change(cc raftpb.ConfChange) {
	data, err := cc.Marshal()
	require.NoError(a.t, err)
	a.write(raftpb.EntryConfChange, data)
}

// begin writes the first entries of every cluster: a member, its name, the version, and root.
func (a *author) begin() {
	a.change(membership.AddConfChange(member1()))
	a.term()
	attributes, err := json.Marshal(membership.Attributes{Name: "a", ClientURLs: []string{"http://a:2"}})
	require.NoError(a.t, err)
	a.v2(pb.Request{Method: "PUT", Path: membership.MemberAttributesStorePath(1), Val: string(attributes)})
	a.v2(pb.Request{Method: "PUT", Path: membership.StoreClusterVersionKey(), Val: "3.4.0"})
	a.v3(&pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{Name: "root", Password: "r"}})
	a.v3(&pb.InternalRaftRequest{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: "root"}})
	a.v3(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}})
}

func member1() *membership.Member {
	return &membership.Member{ID: 1, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{"http://a:1"}}}
}

func (a *author) key() []byte    { return fmt.Appendf(nil, "k%d", a.random.IntN(8)) }
func (a *author) leaseID() int64 { return 1 + a.random.Int64N(4) }
func (a *author) name() string   { return fmt.Sprint("n", a.random.IntN(3)) }

func (a *author) term() { a.write(raftpb.EntryNormal, nil) }

func (a *author) put() {
	r := &pb.PutRequest{Key: a.key(), Value: fmt.Append(nil, len(a.log))}
	if a.random.IntN(3) == 0 {
		r.Lease = a.leaseID() // the lease may not exist
	}
	a.v3(&pb.InternalRaftRequest{Put: r})
}

func (a *author) delete() {
	a.v3(&pb.InternalRaftRequest{DeleteRange: &pb.DeleteRangeRequest{Key: a.key()}})
}

func (a *author) txn() {
	put := &pb.RequestOp{
		Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: a.key(), Value: []byte("t")}},
	}
	a.v3(&pb.InternalRaftRequest{Txn: &pb.TxnRequest{Success: []*pb.RequestOp{put}}})
}

func (a *author) compact() {
	a.v3(&pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: a.random.Int64N(int64(len(a.log)))}})
}

func (a *author) lease() {
	r := &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: a.leaseID(), TTL: 1000}}
	if a.random.IntN(3) == 0 {
		r = &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: a.leaseID()}}
	}
	a.v3(r)
}

func (a *author) alarm() {
	r := &pb.AlarmRequest{MemberID: uint64(1 + a.random.IntN(4)), Action: pb.AlarmRequest_ACTIVATE}
	if a.random.IntN(2) == 0 {
		r.Action = pb.AlarmRequest_DEACTIVATE
	}
	if r.MemberID == 1 { // the other members get alarms of type NONE, which block nothing
		r.Alarm = pb.AlarmType_NOSPACE
	}
	a.v3(&pb.InternalRaftRequest{Alarm: r})
}

func (a *author) account() {
	user, role := a.name(), a.name()
	a.v3([]*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: user, Password: "p"}},
		{AuthUserDelete: &pb.AuthUserDeleteRequest{Name: user}},
		{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: user, Role: role}},
		{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: role}},
		{AuthRoleGrantPermission: &pb.AuthRoleGrantPermissionRequest{
			Name: role, Perm: &authpb.Permission{Key: a.key()},
		}},
	}[a.random.IntN(5)])
}

func (a *author) auth() {
	r := &pb.InternalRaftRequest{AuthEnable: &pb.AuthEnableRequest{}}
	if a.random.IntN(2) == 0 {
		r = &pb.InternalRaftRequest{AuthDisable: &pb.AuthDisableRequest{}}
	}
	a.v3(r)
}

func (a *author) putV2() {
	r := pb.Request{Method: "PUT", Path: "/1/" + string(a.key()), Val: fmt.Sprint(len(a.log))}
	if a.random.IntN(2) == 0 {
		r.Expiration = a.now.Add(time.Second).UnixNano()
	}
	a.v2(r)
}

func (a *author) sync() {
	a.now = a.now.Add(time.Second)
	a.v2(pb.Request{Method: "SYNC", Time: a.now.UnixNano()})
}

// member writes a conf change that adds, updates or removes another member.
func (a *author) member() {
	m := &membership.Member{ID: ids.ID(2 + a.random.IntN(20)), RaftAttributes: membership.RaftAttributes{
		PeerURLs: []string{fmt.Sprint("http://m:", a.random.IntN(5))}, IsLearner: a.random.IntN(2) == 0,
	}}
	context, err := json.Marshal(m)
	require.NoError(a.t, err)
	a.change([]raftpb.ConfChange{
		membership.AddConfChange(m), membership.AddConfChange(m), membership.RemoveConfChange(m.ID),
		{Type: raftpb.ConfChangeUpdateNode, NodeID: uint64(m.ID), Context: context},
	}[a.random.IntN(4)])
}
