package etcdserver

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
)

// A member has run before if any peer lists client URLs for it, because a member publishes them when it starts. It
// is known to be new only if the peer that sent it a Raft message lists it without client URLs. Here member 3 has
// received a message from member 2, the sender. Each case gives the peers' member lists, where nil means no
// response.
func TestPeersRevealWhetherAMemberHasRunBefore(t *testing.T) {
	const at1, at2 = "http://m1:2380", "http://m2:2380"
	knows := func(clientURLs ...string) *peerCluster {
		member := func(id ids.ID, url string) *membership.Member {
			return &membership.Member{ID: id, RaftAttributes: membership.RaftAttributes{PeerURLs: []string{url}}}
		}
		three := member(3, "http://m3:2380")
		three.ClientURLs = clientURLs
		return &peerCluster{id: 7, members: []*membership.Member{member(1, at1), member(2, at2), three}}
	}
	without3 := &peerCluster{id: 7, members: knows().members[:2]}
	for _, tc := range []struct {
		name  string
		heard map[string]*peerCluster
		want  past
	}{
		{"no member responds", map[string]*peerCluster{at1: nil, at2: nil}, pastUnknown},
		{"the sender knows no client URLs", map[string]*peerCluster{at1: nil, at2: knows()}, neverRan},
		{"the sender knows client URLs", map[string]*peerCluster{at1: nil, at2: knows("http://m3:2379")}, hasRun},
		{"only another member knows client URLs",
			map[string]*peerCluster{at1: knows("http://m3:2379"), at2: knows()}, hasRun},
		{"the sender does not respond, and may know more",
			map[string]*peerCluster{at1: knows(), at2: nil}, pastUnknown},
		{"the sender does not know member 3 yet", map[string]*peerCluster{at1: nil, at2: without3}, pastUnknown},
	} {
		t.Run(tc.name, func(t *testing.T) {
			require.Equal(t, tc.want, pastOf(3, 2, tc.heard))
		})
	}

	// Member 1's list reveals the sender's URL, which must be asked next, unless it has been tried already.
	require.Equal(t, []string{at2}, unaskedURLs(3, map[string]*peerCluster{at1: knows()}),
		"another member may know the URLs of the sender")
	require.Empty(t, unaskedURLs(3, map[string]*peerCluster{at1: knows(), at2: nil}))
}

// A member whose disk was wiped must not vote, or it could elect a leader that lacks an acknowledged write. While
// m1 is stopped, m0 and m2 acknowledge a put. Then m2 is wiped, and m2 and m1 start without m0. This is the
// example from lost_log.go, with the members numbered from zero.
func TestAWipedMemberDoesNotVote(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
			put(t, members[0], "first", "v")
			time.Sleep(time.Second)
			c.stop("m1")
			put(t, members[0], "second", "v")
			c.stop("m0")
			c.stop("m2")
			stale, emptied := members[1].Cfg, members[2].Cfg
			require.NoError(t, os.RemoveAll(emptied.DataDir))
			s := c.start(emptied) // no other member is running, so it cannot ask anyone
			time.Sleep(5 * time.Second)
			if restarted { // its log is then no longer empty, because it holds the initial configuration
				c.stop("m2")
				s = c.start(emptied)
			}
			other := c.start(stale)
			time.Sleep(10 * time.Second)
			require.ErrorContains(t, s.Err(), "has already been bootstrapped",
				"the wiped member must refuse to take part")
			require.Zero(t, other.Leader(), "a member that lacks an acknowledged write must not be elected")

			leader := c.start(members[0].Cfg)
			time.Sleep(5 * time.Second)
			require.Equal(t, "v", valueOf(t, leader, "second"))
			require.Equal(t, "v", valueOf(t, other, "second"))
		})
	}
}

// Invariant 1 of lostLogCheck: member 2 has confirmed that this member is new, but member 3 may know better. Until
// member 3 can be asked, none of its messages may reach Raft.
func TestEachSenderMustConfirmThatAMemberIsNew(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.r.lostLog.cleared.Store(uint64(2), true)
	require.NoError(t, m.r.lostLog.admit(t.Context(), 2))

	for _, kind := range []raftpb.MessageType{raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgApp} {
		message := raftpb.Message{Type: kind, From: 3, To: uint64(m.ID()), Term: manualTerm}
		require.ErrorIs(t, m.r.Process(t.Context(), message), errPastUnknown, "%s", kind)
	}
}

// Invariant 2 of lostLogCheck: a new member announces its client URLs only after it has saved an entry from a leader.
// If it announced them earlier and then crashed, the others would conclude that it has lost its log.
func TestAMemberAnnouncesItselfOnlyAfterItHasSavedALeadersEntry(t *testing.T) {
	for _, isSaved := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s, node := silent(t)
			s.goAttach(s.publish)
			synctest.Wait()
			require.Empty(t, node.proposed, "no entry has arrived from a leader")

			if !isSaved {
				require.NoError(t, s.r.log.Close()) // This makes the save fail.
			}
			err := s.r.handleNow(raft.Ready{Entries: []raftpb.Entry{{Index: 2, Term: manualTerm}}}, &recordingHandler{})
			require.Equal(t, isSaved, err == nil, "saving the entry: %v", err)
			synctest.Wait()
			require.Equal(t, isSaved, len(node.proposed) == 1, "the announcement depends on the save")
		})
	}
}

// An operator can force a wiped member to rejoin, which is safe if the other members have all the entries. The
// current leader never resends entries that the member has acknowledged, so a new leader is needed. With NewCluster
// set, the member causes an election by campaigning. Otherwise, the test moves the leadership.
func TestAWipedMemberCanBeForcedToTakePart(t *testing.T) {
	for _, isNew := range []bool{true, false} {
		inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
			put(t, members[0], "first", "v")
			leader, followers := leaderOf(members)
			emptied := followers[0].Cfg
			c.stop(emptied.Name)
			require.NoError(t, os.RemoveAll(emptied.DataDir))
			emptied.NewCluster = isNew
			_, err := NewServer(emptied)
			require.ErrorContains(t, err, "If its data is elsewhere, set --data-dir to that directory.")

			emptied.UnsafeRejoinEmpty = true
			s := c.start(emptied)
			time.Sleep(5 * time.Second)
			if !isNew { // it is in no configuration, so it cannot campaign
				require.NoError(t, leader.MoveLeader(t.Context(), followers[1].ID()))
			}
			time.Sleep(5 * time.Second)
			put(t, leader, "second", "v")
			time.Sleep(time.Second)
			require.NoError(t, s.Err())
			require.Equal(t, "v", valueOf(t, s, "first"))
			require.Equal(t, "v", valueOf(t, s, "second"))
		})
	}
}

// If a member has lost only the end of its log, a message from the leader reveals that. The member then
// stops with an error that explains the problem.
func TestAMemberThatLostEntriesStopsWithTheReason(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		_, followers := leaderOf(members)
		cfg := followers[0].Cfg
		old := crashImage(t, cfg)
		put(t, members[0], "first", "v")
		time.Sleep(time.Second)
		c.stop(cfg.Name)
		cfg.DataDir = old.DataDir // This copy was made before the put, so it lacks that entry.
		s := c.start(cfg)
		time.Sleep(5 * time.Second)
		require.ErrorContains(t, s.Err(), "has lost entries that it had acknowledged")
	})
}

// A member that has just restarted, or whose leader has just died, does not know how much of its log is
// committed. Even so, an entry in which a member announces its client URLs proves that the member has run,
// so peers must be told about it.
func TestPeersSeeAnnouncementsThatAreNotApplied(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())
	require.Empty(t, m.ForPeers().Members()[0].ClientURLs)
	announcement := m.save(m.publish())
	require.Empty(t, m.Cluster().Members()[0].ClientURLs, "it is not applied")
	require.Equal(t, m.Cfg.ClientURLs, m.ForPeers().Members()[0].ClientURLs, "an announcement in the log counts")
	m.apply(announcement...)
	require.Equal(t, m.Cluster().Members(), m.ForPeers().Members())
}

// A member proves that it has run before by announcing its client URLs in a log entry. If a snapshot replaces that
// entry, the URLs are in neither the log nor the member list until the snapshot has been applied. The call
// ForPeers().Members() must block until then, or the member would seem never to have run.
func TestPeersWaitUntilASnapshotIsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newManualServer(t, quietConfig(t))
		defer m.Stop()
		m.commit(m.join())
		announcement := m.save(m.publish())
		snapshot := raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Index: m.last, Term: manualTerm}}
		require.NoError(t, m.r.raftStorage.ApplySnapshot(snapshot))
		told := make(chan []*membership.Member, 1)
		go func() { told <- m.ForPeers().Members() }()
		synctest.Wait()
		require.Empty(t, told, "the snapshot may include an announcement")
		m.apply(announcement...)
		require.Equal(t, m.Cfg.ClientURLs, (<-told)[0].ClientURLs)
	})
}

// The flag --force-new-cluster keeps all entries, except an uncommitted removal of the surviving member and
// everything after it. It then appends conf changes that leave the survivor as the only member. A survivor that is
// not in the configuration (9) is first added with a placeholder URL, and gets its real URL at the end.
func TestAForcedClusterHasOneMember(t *testing.T) {
	change := func(index uint64, kind raftpb.ConfChangeType, id uint64) raftpb.Entry {
		e := confChange(t, raftpb.ConfChange{Type: kind, NodeID: id})
		e.Index, e.Term = index, 2
		return e
	}
	add, remove := raftpb.ConfChangeAddNode, raftpb.ConfChangeRemoveNode
	write := func(index uint64) raftpb.Entry { return raftpb.Entry{Index: index, Term: 2} }
	behind := raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{
		Index: 3, ConfState: raftpb.ConfState{Voters: []uint64{1, 2}, Learners: []uint64{3}},
	}}

	// The last two columns are the expected number of entries to keep, and the expected conf changes. In those,
	// + adds a voter, - removes a member, and ~ updates one.
	for _, tc := range []struct {
		name     string
		self     ids.ID
		snapshot raftpb.Snapshot
		entries  []raftpb.Entry
		commit   uint64
		kept     int
		changes  string
	}{
		{"entries that may be committed are kept", 1, raftpb.Snapshot{},
			[]raftpb.Entry{change(1, add, 1), change(2, add, 2), write(3), change(4, add, 3), write(5)}, 3, 5, "-2 -3"},
		{"an uncommitted removal is dropped",
			1, behind, []raftpb.Entry{write(4), change(5, remove, 1), write(6)}, 4, 1, "-2 -3"},
		{"a removed member is not removed again", 1, behind, []raftpb.Entry{change(4, remove, 2)}, 4, 1, "-3"},
		{"a learner is promoted first", 3, behind, nil, 3, 0, "+3 -1 -2"},
		{"the data is from a backup of another member", 9, behind, nil, 3, 0, "+9 -1 -2 -3 ~9"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			kept, members, err := keptEntries(tc.self, tc.snapshot, tc.entries, tc.commit)
			require.NoError(t, err)
			require.Equal(t, tc.kept, kept)
			symbols := map[raftpb.ConfChangeType]string{add: "+", remove: "-", raftpb.ConfChangeUpdateNode: "~"}
			update := raftpb.ConfChange{Type: raftpb.ConfChangeUpdateNode, NodeID: uint64(tc.self)}
			got := ""
			for _, cc := range members.removeOthers(tc.self, update) {
				got += " " + symbols[cc.Type] + ids.ID(cc.NodeID).String()
			}
			require.Equal(t, " "+tc.changes, got)
		})
	}
}

// The leader and one of its two followers are lost right after a write has been acknowledged. The surviving
// follower has the entry, but does not know that it is committed.
func TestAForcedClusterKeepsAcknowledgedEntries(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		time.Sleep(time.Second)
		c.network.Cut(leader.Cfg.Name, followers[1].Cfg.Name) // so that the put needs the first follower
		put(t, leader, "k", "acknowledged")
		survivor := crashImage(t, followers[0].Cfg)
		for _, s := range members {
			c.stop(s.Cfg.Name)
		}
		survivor.ForceNewCluster = true
		s := c.start(survivor)
		<-s.ReadyNotify()
		require.Equal(t, "acknowledged", valueOf(t, s, "k"), "an acknowledged entry must be kept")
	})
}

// After a crash, the database can hold entries beyond the commit index in the log. Here those are ten puts of k.
// Starting with --force-new-cluster must keep them in the log, so that new entries get later indexes.
func TestAForcedClusterKeepsTheEntriesInItsDatabase(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join(), m.publish())
	known := m.last
	entries := m.save(puts(t, 10)...)
	require.NoError(t, m.r.log.Save(raftpb.HardState{Term: manualTerm + 1, Commit: known}, nil), "a new term is synced")
	m.apply(entries...)
	m.Backend().ForceCommit()
	cfg := crashImage(t, m.Cfg)
	cfg.ForceNewCluster = true
	s := started(t, cfg)
	_, err := s.Put(t.Context(), &pb.PutRequest{Key: []byte("after"), Value: []byte("v")})
	require.NoError(t, err, "applied entries must be kept, or the database would skip new ones at their indexes")
	require.Equal(t, "v", valueOf(t, s, "k"))
	require.Equal(t, "v", valueOf(t, s, "after"))
}

// slowConn is a connection that delays every write.
type slowConn struct{ net.Conn }

func (c slowConn) Write(b []byte) (int, error) {
	time.Sleep(10 * time.Millisecond)
	return c.Conn.Write(b)
}

// A new member becomes ready once it has announced its client URLs through the log. That proposal can be lost,
// because the transport drops its queued messages when the member learns who its peers are. The member must then
// propose it again without waiting for a request timeout. The test slows the member's network writes (slowConn),
// so that messages stay queued.
func TestANewMemberIsReadyWithoutATimeout(t *testing.T) {
	for name, keptEntries := range map[string]uint64{"it receives the log": 1000, "it receives a snapshot": 5} {
		keeping := func(cfg ServerConfig) ServerConfig {
			cfg.SnapshotCatchUpEntries = keptEntries
			return cfg
		}
		inClusterOf(t, 3, keeping, func(t *testing.T, c *testCluster, members []*EtcdServer) {
			if keptEntries == 5 {
				putUntilLogIsCut(t, 1, members...)
			}
			time.Sleep(5 * time.Second)
			cfg := c.memberConfig(3, 4)
			dial := cfg.PeerDial
			cfg.NewCluster, cfg.PeerDial = false, func(ctx context.Context, network, addr string) (net.Conn, error) {
				conn, err := dial(ctx, network, addr)
				return slowConn{conn}, err
			}
			began := time.Now()
			_, err := members[0].AddMember(t.Context(), *membership.NewMember("", cfg.PeerURLs, "", &began))
			require.NoError(t, err)
			s := c.start(cfg)
			<-s.ReadyNotify()
			require.Less(t, time.Since(began), s.Cfg.ReqTimeout(), name)
		})
	}
}

// A member becomes ready when it applies the entry that announces its client URLs. If it restarts far behind, that
// entry can come back inside a snapshot, and is then never applied. The member must propose it again without
// waiting for a request timeout. To delay the snapshot, the test keeps the leader from dialing the member for a
// second.
func TestAnAnnouncementThatComesInsideASnapshotIsRepeated(t *testing.T) {
	var unreachable atomic.Value // an address that cannot be dialed; its member still opens streams
	refusing := func(cfg ServerConfig) ServerConfig {
		dial := cfg.PeerDial
		cfg.PeerDial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if addr == unreachable.Load() {
				return nil, errors.New("connection refused")
			}
			return dial(ctx, network, addr)
		}
		return cfg
	}
	inClusterOf(t, 3, refusing, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		cfg := followers[0].Cfg
		c.stop(cfg.Name)
		putUntilLogIsCut(t, leader.AppliedIndex(), leader, followers[1])
		unreachable.Store(cfg.Name + ":2380")
		began, s := time.Now(), c.start(cfg)
		time.Sleep(time.Second)
		unreachable.Store("")
		<-s.ReadyNotify()
		require.Less(t, time.Since(began), s.Cfg.ReqTimeout())
	})
}

// Unless the peer port requires certificates, any process that can reach it can post messages in the
// leader's name. A message that contradicts the member's log must be rejected without stopping the member.
func TestAForgedMessageDoesNotStopAMember(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		put(t, leader, "k", "v")
		time.Sleep(time.Second)
		target := followers[0]
		unknown := &http.Client{Transport: &http.Transport{
			DialContext: c.network.Host("unknown").DialContext, DisableKeepAlives: true,
		}}
		post := func(m raftpb.Message) int {
			m.From, m.To, m.Term = uint64(leader.ID()), uint64(target.ID()), target.Term()
			body, err := m.Marshal()
			require.NoError(t, err)
			url := target.Cfg.PeerURLs[0] + rafthttp.RaftPrefix
			r, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(body))
			require.NoError(t, err)
			r.Header.Set("X-Etcd-Cluster-ID", target.ClusterID().String())
			r.Header.Set("X-Server-From", leader.ID().String())
			r.Header.Set("X-Server-Version", "3.4.23")
			r.Header.Set("X-Min-Cluster-Version", "3.0.0")
			resp, err := unknown.Do(r)
			require.NoError(t, err)
			_, _ = io.Copy(io.Discard, resp.Body)
			_ = resp.Body.Close()
			return resp.StatusCode
		}
		committed := target.CommittedIndex()
		for name, m := range map[string]raftpb.Message{
			"a heartbeat beyond the log":         {Type: raftpb.MsgHeartbeat, Commit: committed + 100},
			"a previous entry of the wrong term": {Type: raftpb.MsgApp, Index: committed, LogTerm: target.Term() + 1},
			"replacing a committed entry": {
				Type: raftpb.MsgApp, Index: committed - 1, LogTerm: target.Term(),
				Entries: []raftpb.Entry{{Index: committed, Term: target.Term() - 1}},
			},
		} {
			require.Equal(t, http.StatusInternalServerError, post(m), "the member must reject %s", name)
		}
		require.Equal(t, http.StatusNoContent, post(raftpb.Message{Type: raftpb.MsgHeartbeat, Commit: committed}),
			"a valid message must be accepted")
		put(t, target, "k", "still running")
	})
}

// The server warns if authentication is enabled but the peer port does not require client certificates.
func TestTheServerWarnsOfAnOpenPeerPort(t *testing.T) {
	for name, tls := range map[string]transport.TLSInfo{"open": {}, "asks": {TrustedCAFile: "ca.pem"}} {
		var logged bytes.Buffer
		s := &EtcdServer{
			lg: slog.New(slog.NewTextHandler(&logged, nil)), machine: started(t, withAuth(config(t.TempDir()))).machine,
		}
		s.Cfg.PeerTLSInfo = tls
		s.warnOfPeerPort()
		require.Empty(t, logged.String(), "authentication is off")
		require.NoError(t, s.AuthStore().UserAdd(auth.At{}, &pb.AuthUserAddRequest{Name: "root"}))
		require.NoError(t,
			s.AuthStore().UserGrantRole(auth.At{}, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}))
		require.NoError(t, s.AuthStore().Enable(auth.At{}))
		s.warnOfPeerPort()
		require.Equal(t, name == "open",
			strings.Contains(logged.String(), "authentication does not protect the peer port"), name)
	}
}

func TestThePeerPortWarningComesWithAuthEnableAndWithEveryStart(t *testing.T) {
	var logged bytes.Buffer
	cfg := withAuth(config(t.TempDir()))
	cfg.Logger = slog.New(slog.NewTextHandler(&logged, nil))
	s := started(t, cfg)
	_, err := s.UserAdd(t.Context(), &pb.AuthUserAddRequest{Name: "root"})
	require.NoError(t, err)
	_, err = s.UserGrantRole(t.Context(), &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"})
	require.NoError(t, err)
	_, err = s.AuthEnable(t.Context(), &pb.AuthEnableRequest{})
	require.NoError(t, err)
	s.Stop()

	started(t, cfg).Stop()
	require.Equal(t, 2, strings.Count(logged.String(), "authentication does not protect the peer port"))
}

// Member 3 hears from member 2, but knows only the URL of member 1. It has to learn the sender's URL from
// member 1, and ask there too.
func TestASenderWithAnUnknownURLIsAsked(t *testing.T) {
	sender := &membership.Member{ID: 2}
	members := []*membership.Member{sender, {ID: 3}}
	known := []string{peerServer(t, "7", members, "3.4.23", "3.4.0")}
	sender.PeerURLs = []string{peerServer(t, "7", members, "3.4.23", "3.4.0")}

	check := newLostLogCheck(t.Context(), joinConfig(), 3, 7, peerhttp.Origin{}, func() []string { return known }, nil)
	require.NoError(t, check.admit(t.Context(), 2))
}
