package etcdserver

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/membership"
)

// recordingTransport is a transport that sends nothing. It records changes to its peers, and reports the
// connection times that the test has put in active.
type recordingTransport struct {
	rafthttp.Transporter
	calls  []string
	active map[ids.ID]time.Time
}

func (t *recordingTransport) note(format string, args ...any) {
	t.calls = append(t.calls, fmt.Sprintf(format, args...))
}
func (t *recordingTransport) AddPeer(id ids.ID, urls []string) { t.note("add %s at %v", id, urls) }
func (t *recordingTransport) UpdatePeer(id ids.ID, urls []string) {
	t.note("update %s to %v", id, urls)
}
func (t *recordingTransport) RemovePeer(id ids.ID)            { t.note("remove %s", id) }
func (t *recordingTransport) ActiveSince(id ids.ID) time.Time { return t.active[id] }

// newMemberAmong returns a manualServer in a cluster with other members, which do not run.
func newMemberAmong(t *testing.T, others ...membership.Member) (*manualServer, *recordingTransport) {
	m := newManualServer(t, quietConfig(t))
	transport := &recordingTransport{Transporter: m.transport, active: map[ids.ID]time.Time{}}
	m.transport = transport
	m.commit(m.join(), m.publish())
	for _, o := range others {
		m.Cluster().AddMember(&o)
	}
	return m, transport
}

func voter(id ids.ID, name string) membership.Member {
	return membership.Member{ID: id, Attributes: membership.Attributes{Name: name},
		RaftAttributes: membership.RaftAttributes{PeerURLs: []string{fmt.Sprintf("http://m%s:2380", id)}}}
}

func learner(id ids.ID) membership.Member {
	m := voter(id, "learner")
	m.IsLearner = true
	return m
}

// The transport connects a member to its peers, so it must be told when a peer is added, updated or removed. It
// must not be told of the third change, which updates this member's own URL.
func TestTheTransportFollowsTheMembers(t *testing.T) {
	m, transport := newMemberAmong(t)
	second := voter(2, "") // Its peer URL is http://m2:2380.
	m.commit(confChange(t, membership.AddConfChange(&second)))
	m.commit(confChange(t, m.Cluster().UpdateConfChange(2, []string{"http://elsewhere:1"})))
	m.commit(confChange(t, m.Cluster().UpdateConfChange(m.ID(), []string{"http://here:1"})))
	m.commit(confChange(t, membership.RemoveConfChange(2)))
	want := []string{"add 2 at [http://m2:2380]", "update 2 to [http://elsewhere:1]", "remove 2"}
	require.Equal(t, want, transport.calls, "the transport must be told of every change to the other members")
}

// slowAdvance is a Raft node that delays every call to Advance.
type slowAdvance struct{ raft.Node }

func (n slowAdvance) Advance() {
	time.Sleep(10 * time.Millisecond)
	n.Node.Advance()
}

// Raft drops a conf change if it believes that the previous one has not been applied yet. Once a client has been
// told that one change succeeded, its next change must not be dropped. The test widens the dangerous gap by
// delaying Advance, the call that tells Raft what has been applied.
func TestAConfChangeCanImmediatelyFollowAnother(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		synctest.Wait()
		leader.r.Node = slowAdvance{leader.r.Node}
		for i, s := range []*EtcdServer{leader, leader, followers[0], followers[0]} {
			_, err := s.UpdateMember(t.Context(), followers[1].ID(), []string{fmt.Sprintf("http://elsewhere:%d", i+1)})
			require.NoError(t, err, "change %d must be accepted right after the previous one", i+1)
		}
	})
}

// A member that applies its own removal keeps running for removedDelay, so that its last messages can still reach
// the others. Then it stops with ErrRemoved.
func TestARemovedMemberStopsAfterADelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, _ := newMemberAmong(t, voter(2, "second"))
		began := time.Now()
		m.apply(m.save(confChange(t, membership.RemoveConfChange(m.ID())))...)
		<-m.StoppingNotify()
		require.GreaterOrEqual(t, time.Since(began), removedDelay,
			"a removed member has to acknowledge its removal first")
		require.ErrorIs(t, m.Err(), ErrRemoved)
		m.Stop()
	})
}

// Regression M4: a membership change requires only that a majority of the voters is connected afterward, not that
// all are. A new voter does not count as connected, but a cluster of one may still grow. The last three columns
// are the expected errors for adding a voter, adding a learner, and removing the voter with the highest ID.
func TestRegression_M4_ALostMemberCanBeReplaced(t *testing.T) {
	for _, c := range []struct {
		voters, connected  int // both counts include this member
		add, learn, remove error
	}{
		{1, 1, nil, nil, ErrNotEnoughStartedMembers},
		{2, 2, nil, nil, nil},
		{2, 1, ErrUnhealthy, ErrUnhealthy, nil}, // removing the other member leaves only this one
		{3, 3, nil, nil, nil},
		{3, 2, ErrUnhealthy, nil, nil},
		{3, 1, ErrUnhealthy, ErrUnhealthy, ErrUnhealthy},
		{5, 4, nil, nil, nil}, // etcd 3.4 refuses to add
		{5, 3, ErrUnhealthy, nil, nil},
		{5, 2, ErrUnhealthy, ErrUnhealthy, ErrUnhealthy},
	} {
		cfg := quietConfig(t)
		cfg.StrictReconfigCheck = true
		m := newManualServer(t, cfg)
		transport := &recordingTransport{Transporter: m.transport, active: map[ids.ID]time.Time{}}
		m.transport = transport
		m.commit(m.join(), m.publish())
		for i := 2; i <= c.voters; i++ {
			o := voter(ids.ID(i), fmt.Sprint("m", i))
			m.Cluster().AddMember(&o)
			switch {
			case i <= c.connected:
				transport.active[o.ID] = time.Now().Add(-time.Minute)
			case i%2 == 0: // A member that has only just connected counts as disconnected too.
				transport.active[o.ID] = time.Now()
			}
		}
		dead := ids.ID(c.voters) // The last voter is disconnected, unless all voters are connected.
		if c.voters == 1 {
			dead = m.ID()
		}
		added, newLearner := voter(99, ""), learner(98)
		name := fmt.Sprintf("M4: %d of %d voters are connected", c.connected, c.voters)
		require.Equal(t, c.add, m.mayAddMember(&added), "%s, and one is added", name)
		require.Equal(t, c.learn, m.mayAddMember(&newLearner), "%s, and a learner is added", name)
		require.Equal(t, c.remove, m.mayRemoveMember(dead), "%s, and the last one is removed", name)
		m.Cluster().AddMember(&newLearner)
		require.NoError(t, m.mayRemoveMember(98), "%s: a learner can always be removed", name)

		// Without the strict check, only the removal of the sole voter is refused.
		m.Cfg.StrictReconfigCheck = false
		require.NoError(t, m.mayAddMember(&added), "without StrictReconfigCheck")
		if c.voters > 1 {
			require.NoError(t, m.mayRemoveMember(dead), "without StrictReconfigCheck")
		} else {
			require.Equal(t, ErrNotEnoughStartedMembers, m.mayRemoveMember(dead),
				"a cluster without voters could have no leader")
		}
	}
}

// instantTransfer is a Raft node whose leadership transfers succeed immediately.
type instantTransfer struct {
	raft.Node
	member *EtcdServer
}

func (n *instantTransfer) TransferLeadership(_ context.Context, _, to uint64) {
	n.member.r.lead.Store(to)
}

// A leader that resigns chooses the voter that has been connected to it longest, which is member 3 here. Member 5
// has been connected even longer, but it is a learner, so it cannot lead even if MoveLeader names it.
func TestTheLeadershipGoesToTheVoterConnectedLongest(t *testing.T) {
	m, transport := newMemberAmong(t, voter(2, "new"), voter(3, "old"), voter(4, "away"), learner(5))
	m.r.Node = &instantTransfer{m.r.Node, m.EtcdServer}
	now := time.Now()
	transport.active = map[ids.ID]time.Time{
		2: now.Add(-time.Second), 3: now.Add(-time.Hour), 5: now.Add(-2 * time.Hour),
	}
	m.r.lead.Store(uint64(m.ID()))
	require.ErrorIs(t, m.MoveLeader(t.Context(), 5), ErrBadLeaderTransferee, "a learner cannot lead")
	require.NoError(t, m.MoveLeader(t.Context(), m.ID()), "the member is already the leader")
	m.duties.transferLeadership(t.Context())
	require.EqualValues(t, 3, m.Leader(), "the voter that has been connected longest leads")

	// This member no longer leads, so a second call does nothing.
	m.duties.transferLeadership(t.Context())
	require.EqualValues(t, 3, m.Leader(), "only the leader can resign")
}

// The cluster version rises to the lowest version among the members, and never falls.
//
// Each row has the current cluster version, the members' lowest version (empty if a member has not responded), and
// the expected new version (empty if nothing should change).
func TestTheClusterVersionNeverDecreases(t *testing.T) {
	v := func(s string) *version.Version {
		if s == "" {
			return nil
		}
		parsed := version.MustParse(s)
		return &parsed
	}
	for _, c := range []struct{ now, common, next string }{
		{"", "", "3.0.0"}, // there is no version yet, and one member does not respond
		{"", "3.4.0", "3.4.0"},
		{"3.0.0", "", ""},
		{"3.0.0", "3.4.0", "3.4.0"},
		{"3.4.0", "3.4.0", ""},
		{"3.4.0", "3.3.0", ""},
	} {
		require.Equal(t, v(c.next), nextClusterVersion(v(c.now), v(c.common)),
			"the cluster version is %q, the common version %q", c.now, c.common)
	}
}

// The common version is the lowest version among the members, without its patch number. It is unknown if any member
// does not respond. This member runs 3.4, and its peers run 3.3.27 and 3.5.1.
func TestTheCommonVersionIsTheLowest(t *testing.T) {
	at := func(id ids.ID, url string) membership.Member {
		m := voter(id, "other")
		m.PeerURLs = []string{url}
		return m
	}
	// The peers' cluster ID (7) and cluster version (3.3.0) do not matter.
	older := peerServer(t, "7", nil, "3.3.27", "3.3.0")
	newer := peerServer(t, "7", nil, "3.5.1", "3.3.0")
	m, _ := newMemberAmong(t, at(2, older), at(3, newer))
	require.Equal(t, version.MustParse("3.3.0"), *m.duties.commonVersion(t.Context()),
		"the lowest version of all members")
	silent := at(4, "http://127.0.0.1:1")
	m.Cluster().AddMember(&silent)
	require.Nil(t, m.duties.commonVersion(t.Context()), "a member that does not respond could have any version")
}

// A follower tries each of the leader's URLs, and retries a request that fails.
func TestAFollowerRepeatsItsRequestToTheLeader(t *testing.T) {
	asked := 0
	leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked++
		if asked == 1 {
			http.Error(w, "not now", http.StatusBadRequest)
			return
		}
		b, _ := (&pb.LeaseKeepAliveResponse{ID: 7, TTL: 60}).MarshalVT()
		_, _ = w.Write(b)
	}))
	defer leader.Close()
	elsewhere := httptest.NewServer(http.NotFoundHandler())
	defer elsewhere.Close()
	o := voter(2, "leader")
	o.PeerURLs = []string{elsewhere.URL, leader.URL}
	m, _ := newMemberAmong(t, o)
	m.r.lead.Store(2)
	ttl, err := m.renewAtLeader(t.Context(), 7)
	require.NoError(t, err, "a 404 for an unknown path does not mean that the lease is missing")
	require.EqualValues(t, 60, ttl)
	require.Equal(t, 2, asked)

	// A member that has become the leader itself sends no request.
	m.r.lead.Store(uint64(m.ID()))
	_, err = m.askOnce(t.Context(), nil)
	require.ErrorIs(t, err, ErrNoLeader, "no member asks itself over the network")
}

// The response to a renewal must reflect every grant of its lease that was committed before the request.
func TestALeaseRequestWaitsForApply(t *testing.T) {
	m, _ := newMemberAmong(t)
	m.r.lead.Store(uint64(m.ID()))
	entries := m.save(entryGrant(t, 7))
	m.r.report(raft.Ready{Entries: entries}, m)

	// The context is already canceled, so RenewHere returns that error if it waits.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	waits := func(id lease.ID) bool {
		_, err := m.RenewHere(ctx, id)
		return errors.Is(err, context.Canceled)
	}
	require.False(t, waits(7), "an entry that is not committed may never be applied")
	m.r.committedIndex.Store(m.last)
	require.True(t, waits(7))
	require.False(t, waits(8), "the entry concerns another lease")
	m.apply(entries...)
	require.False(t, waits(7), "once the entry is applied, there is nothing to wait for")
}

// A member sends its ID not only on Raft streams, but also with individual HTTP requests.
func TestRequestsToPeersNameTheirSender(t *testing.T) {
	from := make(chan string, 1)
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		from <- r.Header.Get("X-Server-From")
	}))
	defer other.Close()
	m, _ := newMemberAmong(t)
	_, _ = getJSON(t.Context(), &m.Cfg, 10*time.Second, other.URL, &struct{}{})
	require.Equal(t, m.ID().String(), <-from, "the request has the member's ID")
}

func TestRedirectsOfPeersAreNotFollowed(t *testing.T) {
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the member has followed a redirect")
	}))
	defer elsewhere.Close()
	peer := httptest.NewServer(http.RedirectHandler(elsewhere.URL, http.StatusTemporaryRedirect))
	defer peer.Close()

	m, _ := newMemberAmong(t)
	_, err := getJSON(t.Context(), &m.Cfg, 10*time.Second, peer.URL, &struct{}{})
	require.ErrorContains(t, err, "307")
}

// A snapshot carries leases, alarms and members as well as keys. The sender does not cut its log while the
// snapshot is in transit, or for a while afterward.
func TestASnapshotCarriesLeasesAlarmsAndMembers(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		lagging := followers[0]
		c.cut(lagging)
		time.Sleep(20 * time.Second)
		grant(t, leader, 7, 1000)
		putWithLease(t, leader, "leased", 7)
		newLearner := learner(0x99)
		_, err := leader.AddMember(t.Context(), newLearner)
		require.NoError(t, err)
		putUntilLogIsCut(t, lagging.AppliedIndex(), leader, followers[1])
		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 5, Alarm: pb.AlarmType_NOSPACE}
		_, err = leader.Alarm(t.Context(), alarm)
		require.NoError(t, err)
		c.heal(lagging)
		time.Sleep(10 * time.Second)
		require.Equal(t, []string{"leased"}, lagging.machine.Lessor().Keys(lease.ID(7)), "a lease comes with its keys")
		require.Len(t, lagging.Alarms(), 1, "alarms come with a snapshot")
		channel := lagging.transport.(*rafthttp.Transport).Channel(0x99, raftpb.MsgHeartbeat)
		require.NotEqual(t, rafthttp.ChannelNone, channel, "members come with a snapshot")

		// A snapshot still counts as being sent for keepLogAfterSnapshot after it has arrived. Either of these
		// two members may have sent it, because the leader may have changed.
		inTransit := func() int64 { return leader.snapshots.sending.Load() + followers[1].snapshots.sending.Load() }
		require.Positive(t, inTransit(), "the log is kept until the member has caught up from it")
		time.Sleep(keepLogAfterSnapshot)
		require.Zero(t, inTransit())

		// The member must keep working with the state that it has received: it saves a snapshot of its own, and
		// records a later removal in the new database.
		alarm.Action = pb.AlarmRequest_DEACTIVATE
		_, err = leader.Alarm(t.Context(), alarm)
		require.NoError(t, err)
		for range 12 { // A snapshot is due after more than 10 entries.
			put(t, lagging, "after", "v")
		}
		time.Sleep(time.Second)
		own, err := lagging.r.raftStorage.Snapshot()
		require.NoError(t, err)
		require.Equal(t, []uint64{0x99}, own.Metadata.ConfState.Learners, "its own next snapshot has all members")
		_, err = leader.RemoveMember(t.Context(), 0x99)
		require.NoError(t, err)
		time.Sleep(time.Second)
		requireSameHash(t, members...)
		for _, s := range members {
			require.True(t, isRemovedInBuckets(s, "99"), "changes go to the database that is in use")
		}
	})
}

func isRemovedInBuckets(s *EtcdServer, id string) (removed bool) {
	tx := s.Backend().BatchTx()
	tx.Lock()
	defer tx.Unlock()
	_ = tx.UnsafeForEach(backend.BucketMembersRemoved, func(k, _ []byte) error {
		removed = removed || strings.EqualFold(string(k), id)
		return nil
	})
	return removed
}

// Regression L1: a member may revoke an expired lease only after a quorum has confirmed that it still leads.
// Otherwise another leader might have renewed the lease. A follower gets no such confirmation, and neither does a
// leader that is cut off, so that leader's log must gain no entry that revokes the lease.
func TestRegression_L1_NothingIsRevokedWithoutAQuorum(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		grant(t, leader, 7, 5)
		time.Sleep(5*time.Second - time.Millisecond)
		require.ErrorIs(t, followers[0].duties.ConfirmLeadership(t.Context()), lease.ErrNotPrimary,
			"L1: a follower confirms nothing")
		before, err := leader.r.raftStorage.LastIndex()
		require.NoError(t, err)
		c.cut(leader)
		time.Sleep(2 * time.Millisecond)
		require.True(t, leader.machine.Lessor().IsExpired(7))
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // a proposal would wait for the next leader
		defer cancel()
		leader.duties.revokeExpired(ctx, 7)
		after, err := leader.r.raftStorage.LastIndex()
		require.NoError(t, err)
		for index := before + 1; index <= after; index++ {
			entries, err := leader.r.raftStorage.Entries(index, index+1, math.MaxUint64)
			require.NoError(t, err)
			if r, _, err := pb.DecodeRaftEntry(entries[0].Data); err == nil && r != nil {
				require.Nil(t, r.LeaseRevoke, "L1: a lease was revoked without a quorum that confirmed the leadership")
			}
		}
		c.heal(leader)
		time.Sleep(5 * time.Second)
	})
}

// A member that is stopping responds to a lease request with ErrStopped, instead of saying that the lease does not
// exist. It no longer hears about elections, so another leader may have granted the lease without its knowledge.
func TestAStoppingMemberDoesNotReportLeasesAsMissing(t *testing.T) {
	m, _ := newMemberAmong(t)
	m.r.lead.Store(uint64(m.ID()))
	m.halt()
	_, err := m.TimeToLiveHere(t.Context(), &pb.LeaseTimeToLiveRequest{ID: 7})
	require.ErrorIs(t, err, ErrStopped)
}
