package etcdserver

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/ch06-storage/v2store"
)

// putV2 returns the request of the v2 API for a PUT; ttl 0 means no
// expiration.
func putV2(key, value string, ttl time.Duration) pb.Request {
	r := pb.Request{Method: "PUT", Path: "/1" + key, Val: value}
	if ttl > 0 {
		r.Expiration = time.Now().Add(ttl).UnixNano()
	}
	return r
}

// proposed proposes r through s, as the v2 API does, and expects it to succeed.
func proposed(t testing.TB, s *EtcdServer, r pb.Request) {
	t.Helper()
	_, err := s.DoV2(t.Context(), &r)
	require.NoError(t, err)
}

// keysV2 returns the keys of v2 clients on this member.
func keysV2(t testing.TB, s *EtcdServer) string {
	t.Helper()
	e, err := s.machine.Tree().Get("/1", true)
	require.NoError(t, err)
	var keys []string
	var list func(n *v2store.NodeExtern)
	list = func(n *v2store.NodeExtern) {
		if !n.Dir {
			keys = append(keys, strings.TrimPrefix(n.Key, "/1")+"="+*n.Value)
		}
		for _, child := range n.Nodes {
			list(child)
		}
	}
	list(e.Node)
	return strings.Join(keys, " ")
}

var secondsLeft = regexp.MustCompile(`"ttl":-?\d+,`)

// requireSameTree compares trees with their histories, except for counts of
// reads and remaining TTLs, which can differ between members.
func requireSameTree(t testing.TB, members ...*EtcdServer) {
	t.Helper()
	var first string
	for i, s := range members {
		saved, err := s.machine.Tree().Save()
		require.NoError(t, err)
		tree, _, found := strings.Cut(string(saved), `"Stats":`)
		require.True(t, found)
		tree = secondsLeft.ReplaceAllString(tree, "")
		if i == 0 {
			first = tree
		}
		require.Equal(t, first, tree, "the same v2 tree on %s as on %s", s.Cfg.Name, members[0].Cfg.Name)
	}
}

// Every member removes a v2 key once its TTL has passed, and keeps the keys that have no TTL. The three keys in
// /dir have TTLs of 10, 20 and 30 seconds.
func TestV2KeysExpireOnAllMembers(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		for i, s := range members {
			proposed(t, s, putV2(fmt.Sprint("/stays", i), "v", 0))
			proposed(t, s, putV2(fmt.Sprint("/dir/ends", i), "v", time.Duration(i+1)*10*time.Second))
		}
		time.Sleep(15 * time.Second)
		for _, s := range members {
			require.Equal(t, "/dir/ends1=v /dir/ends2=v /stays0=v /stays1=v /stays2=v", keysV2(t, s))
		}
		time.Sleep(20 * time.Second)
		for _, s := range members {
			require.Equal(t, "/stays0=v /stays1=v /stays2=v", keysV2(t, s))
		}
		requireSameTree(t, members...)
	})
}

// The leader writes the time into the log twice a second, but only while there are keys with a TTL. An idle
// cluster writes nothing.
func TestSyncIsProposedOnlyWhileV2KeysWillExpire(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		time.Sleep(10 * time.Second) // the cluster version is decided by now
		entriesOf := func(d time.Duration) uint64 {
			before := members[0].AppliedIndex()
			time.Sleep(d)
			return members[0].AppliedIndex() - before
		}
		require.Zero(t, entriesOf(time.Minute))
		proposed(t, members[0], putV2("/k", "v", 30*time.Second))
		require.InDelta(t, 20, entriesOf(10*time.Second), 1)
		time.Sleep(30 * time.Second)
		require.Empty(t, keysV2(t, members[0]))
		require.Zero(t, entriesOf(time.Minute))
	})
}

// A v2 key expires only when the leader commits a SYNC entry, which carries the current time. A leader that is cut
// off cannot commit one, so it keeps the key, while the other members expire it under their new leader. All
// members agree again once the old leader is reconnected.
func TestV2KeysExpireUnderTheNextLeader(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		proposed(t, leader, putV2("/k", "v", 30*time.Second))
		c.cut(leader)
		time.Sleep(time.Minute)
		require.Equal(t, "/k=v", keysV2(t, leader), "it cannot commit the time")
		for _, s := range followers {
			require.Empty(t, keysV2(t, s))
		}
		c.heal(leader)
		time.Sleep(20 * time.Second)
		requireSameTree(t, members...)
	})
}

// A member that was restored from a snapshot knows which keys will expire, and expires them when
// it leads.
func TestV2KeysExpireAfterASnapshotFromTheLeader(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		lagging := followers[0]
		c.cut(lagging)
		time.Sleep(20 * time.Second)
		behind := lagging.AppliedIndex()

		// Watch for the next change of /stays. In the tree, the keys of clients are below /1.
		w, err := lagging.WatchV2("/1/stays", false, false, 0)
		require.NoError(t, err)
		proposed(t, leader, putV2("/ends", "v", 2*time.Minute))
		proposed(t, leader, putV2("/stays", "v", 0))
		time.Sleep(30 * time.Second) // The leader logs the time twice a second, which adds 60 entries.
		c.heal(lagging)
		time.Sleep(20 * time.Second)
		first, err := lagging.r.raftStorage.FirstIndex()
		require.NoError(t, err)
		require.Greater(t, first, behind+1, "the member must have installed a snapshot")
		require.Equal(t, "/ends=v /stays=v", keysV2(t, lagging))
		require.Equal(t, "/1/stays", (<-w.EventChan()).Node.Key, "a watcher receives the changes of the snapshot")
		requireSameTree(t, members...)

		leader, _ = leaderOf(members)
		require.NoError(t, leader.MoveLeader(t.Context(), lagging.ID()))
		time.Sleep(2 * time.Minute)
		require.Equal(t, lagging.ID(), leader.Leader())
		require.Equal(t, "/stays=v", keysV2(t, lagging))
		requireSameTree(t, members...)
	})
}

// Keys expire only through SYNC entries, which carry the time, and never by the member's own clock. A member that
// replays its log long afterward must therefore end up with the same tree, indexes and history, whether or not it
// starts from a snapshot.
func TestAReplayExpiresTheSameV2Keys(t *testing.T) {
	for _, snapshotCount := range []uint64{1000, 10} {
		t.Run(fmt.Sprint("a snapshot every ", snapshotCount), func(t *testing.T) {
			cfg := quietConfig(t)
			cfg.SnapshotCount = snapshotCount
			m := newManualServer(t, cfg)
			m.commit(m.join(), m.publish())
			begin := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
			for i := range 40 {
				now := begin.Add(time.Duration(i) * time.Second)
				r := pb.Request{
					Method:     "PUT",
					Path:       fmt.Sprint("/1/k", i),
					Val:        fmt.Sprint(i),
					Expiration: now.Add(5 * time.Second).UnixNano(),
				}
				if i%4 == 3 {
					r = pb.Request{Method: "SYNC", Time: now.UnixNano()}
				}
				m.commit(entryV2(t, r))
			}
			require.True(t, m.machine.Tree().HasTTLKeys(), "some keys must not have expired yet")
			require.NotContains(t, string(m.machine.Tree().JsonStats()), `"expireCount":0`,
				"some keys must have expired")
			m.KV().Commit() // the database now has all entries, but the saved tree has only some or none
			again := newManualServer(t, crashImage(t, cfg))
			require.Equal(t, snapshotCount == 10, again.snapshots.last > 0)
			rest, err := again.r.raftStorage.Entries(again.last+1, m.last+1, 1<<30)
			require.NoError(t, err)
			again.apply(rest...)
			requireSameTree(t, m.EtcdServer, again.EtcdServer)
		})
	}
}

// Keys that became due while no member was running expire once there is a leader again. Merely starting a
// member removes nothing.
func TestV2KeysExpireAfterARestart(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 2
	m := newManualServer(t, cfg)
	m.commit(m.join(), m.publish(), entryV2(t, putV2("/ends", "v", time.Millisecond)),
		entryV2(t, putV2("/stays", "v", 0)))
	require.Len(t, snapshotFiles(t, cfg), 1)
	m.Stop()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)))
		s, err := NewServer(cfg)
		require.NoError(t, err)
		defer s.Stop()
		require.Equal(t, "/ends=v /stays=v", keysV2(t, s), "a start expires no key")
		s.Start()
		<-s.ReadyNotify()
		time.Sleep(5 * time.Second)
		require.Equal(t, "/stays=v", keysV2(t, s))
	})
}

// A snapshot cannot restore a key or value that is not UTF-8, or a key that is nested too deeply, so such requests
// are not proposed. If another member proposes one, however, it is applied, so that all members agree.
func TestV2RequestsThatASnapshotWouldLoseAreNotProposed(t *testing.T) {
	s := started(t, config(t.TempDir()))
	for _, r := range []pb.Request{
		putV2("/\xff", "v", 0), putV2("/k", "\xff", 0), putV2(strings.Repeat("/d", 2000), "v", 0),
	} {
		_, err := s.DoV2(t.Context(), &r)
		require.True(t, v2store.IsCode(err, v2store.EcodeInvalidField))
	}
	require.Empty(t, keysV2(t, s))

	m := newManualServer(t, quietConfig(t))
	m.commit(m.join(), entryV2(t, putV2("/k", "\xff", 0)))
	require.Equal(t, "/k=\xff", keysV2(t, m.EtcdServer))
}

// After a request of more than 10 MiB, no etcd 3.4 member could restart, because it cannot read such a
// record from its log ("wal: max entry size limit exceeded").
func TestAV2RequestTooLargeForEtcd34IsNotProposed(t *testing.T) {
	s := started(t, config(t.TempDir()))
	r := putV2("/k", strings.Repeat("x", maxV2Bytes), 0)
	_, err := s.DoV2(t.Context(), &r)
	require.True(t, v2store.IsCode(err, v2store.EcodeInvalidForm))

	// The largest request that is allowed must fit in 10 MiB, along with its headers and up to 7 bytes of
	// padding.
	entry := raftpb.Entry{Term: math.MaxUint64, Index: math.MaxUint64, Data: make([]byte, maxV2Bytes)}
	data, err := entry.Marshal()
	require.NoError(t, err)
	record, err := (&walpb.Record{Type: 2, Crc: math.MaxUint32, Data: data}).Marshal()
	require.NoError(t, err)
	require.Less(t, len(record)+7, 10<<20, "with the padding")
}

// The protocol allows a v2 request to be wrapped in an InternalRaftRequest, and it then has the same effect.
func TestAV2RequestCanBeInsideAV3Entry(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())
	request := putV2("/k", "v", 0)
	bare, err := request.Marshal()
	require.NoError(t, err)
	m.commit(entryV3(t, &pb.InternalRaftRequest{V2: bare}))
	require.Equal(t, "/k=v", keysV2(t, m.EtcdServer))
}

// An invalid request does not stop the member. Its error is returned to the caller.
func TestARejectedV2EntryReturnsItsError(t *testing.T) {
	m := newManualServer(t, quietConfig(t))
	m.commit(m.join())
	c := m.callers.register(7)
	m.commit(entryV2(t, pb.Request{ID: 7, Method: "DELETE", Path: "/1/none"}))
	require.True(t, v2store.IsKeyNotFound((<-c).Err))

	// The server mistakes this key for a member's attributes, and cannot parse the value as JSON. The next put must
	// still work.
	m.commit(entryV2(t, pb.Request{Method: "PUT", Path: "/1/0/members/1/attributes", Val: "a panic in etcd 3.4"}))
	m.commit(entryV2(t, putV2("/k", "v", 0)))
	require.Equal(t, "/k=v", keysV2(t, m.EtcdServer))
}

// A member does not save a snapshot of a tree that no member could read back. It keeps its log and
// continues instead. An etcd 3.4 member writes the snapshot, and then cannot restart.
func TestATreeTooDeepForASnapshotStaysInTheLog(t *testing.T) {
	cfg := quietConfig(t)
	cfg.SnapshotCount = 3
	m := newManualServer(t, cfg)
	m.commit(m.join(), m.publish(), entryV2(t, putV2(strings.Repeat("/d", 5000), "v", 0)),
		entryV2(t, putV2("/k", "v", 0)))
	require.Empty(t, snapshotFiles(t, cfg))
	require.NoError(t, m.Err())

	// Such a tree cannot be sent to a follower either, and Raft must be told that the attempt failed.
	require.NoError(t, m.sendSnapshot(raftpb.Message{Type: raftpb.MsgSnap, To: 2}))
	m.wg.Wait()
	require.Zero(t, m.snapshots.sending.Load())
	require.Equal(t, map[uint64]raft.SnapshotStatus{2: raft.SnapshotFailure}, m.r.Node.(*idleNode).snapshots,
		"raft may try again")

	// Once the deep directory is gone, snapshots are saved again.
	m.commit(entryV2(t, pb.Request{Method: "DELETE", Path: "/1/d", Recursive: true}))
	m.commit(puts(t, 4)...)
	require.Len(t, snapshotFiles(t, cfg), 1)
	again := newManualServer(t, crashImage(t, cfg))
	require.Equal(t, "/k=v", keysV2(t, again.EtcdServer))
}
