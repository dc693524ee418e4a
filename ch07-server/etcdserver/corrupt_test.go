package etcdserver

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/api/peerhttp"
)

// The test changes a member's database while the member is stopped. With InitialCorruptCheck, the member
// refuses to serve clients. With only CorruptCheckTime, the leader raises an alarm for it, and then no
// member accepts writes.
func TestACorruptMemberIsDetected(t *testing.T) {
	regularly := func(cfg ServerConfig) ServerConfig {
		cfg.CorruptCheckTime = time.Minute
		return cfg
	}
	inClusterOf(t, 3, regularly, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		put(t, members[0], "k", "honest")
		time.Sleep(2 * time.Minute)
		require.Empty(t, members[0].Alarms(), "identical members must not raise an alarm")

		forged := members[2].Cfg
		c.stop(forged.Name)
		changeStoredValue(t, forged.BackendPath(), "honest", "forged")
		forged.InitialCorruptCheck = true
		began := time.Now()
		refusing := c.start(forged)
		<-refusing.StoppingNotify()
		require.Less(t, time.Since(began), forged.ReqTimeout(), "the member must not wait to ask its peers again")
		require.ErrorContains(t, refusing.Err(), "found data inconsistency with peers: data directory "+forged.DataDir,
			"the member must check its data before serving")
		select {
		case <-refusing.ReadyNotify():
			t.Fatal("the corrupt member is serving clients")
		default:
		}
		c.stop(forged.Name)

		forged.InitialCorruptCheck = false
		again := c.start(forged)
		<-again.ReadyNotify()
		time.Sleep(2 * time.Minute)
		for _, s := range []*EtcdServer{members[0], members[1], again} {
			require.Equal(t, []*pb.AlarmMember{{MemberID: uint64(again.ID()), Alarm: pb.AlarmType_CORRUPT}}, s.Alarms(),
				"the alarm names the member that differs")
			_, err := s.Put(t.Context(), &pb.PutRequest{Key: []byte("k"), Value: []byte("later")})
			require.Equal(t, ErrCorrupt, err)
			_, err = s.Range(t.Context(), &pb.RangeRequest{Key: []byte("k")})
			require.NoError(t, err)
		}
	})
}

// Until its data has been checked, a member must neither vote nor campaign. The damaged member has only one peer
// to compare hashes with, so it waits and compares again before it stops. Meanwhile, that peer must remain
// without a leader, because an election would need the damaged member's vote.
func TestRegression_S19_AMemberWithChangedDataTakesNoPartInElections(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		put(t, members[0], "k", "honest")
		time.Sleep(time.Second)
		c.Close()
		forged := members[2].Cfg
		changeStoredValue(t, forged.BackendPath(), "honest", "forged")
		forged.InitialCorruptCheck = true

		healthy, damaged := c.start(members[0].Cfg), c.start(forged)
		term := damaged.RaftStatus().Term
		for damaged.Err() == nil {
			// The election's timing decides which of these two signs appears first.
			hasTakenPart := healthy.Leader() != 0 || damaged.RaftStatus().Term != term
			require.False(t, hasTakenPart, "S19: the damaged member has taken part in an election")
			time.Sleep(100 * time.Millisecond)
		}
		require.ErrorContains(t, damaged.Err(), "found data inconsistency with peers")
	})
}

// Each compaction computes a hash of the same history on every member, even while writes continue. The
// leader compares those hashes.
func TestHashesOfCompactionsShowWhichMemberDiffers(t *testing.T) {
	inClusterOf(t, 3, func(cfg ServerConfig) ServerConfig {
		cfg.CompactHashCheckEnabled = true
		return cfg
	}, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		compact := func() {
			put(t, members[0], "k", "honest")
			put(t, members[0], "k", "later")
			rev := members[0].KV().Rev() - 1
			expected, _, _, err := members[0].KV().HashByRev(rev)
			require.NoError(t, err)
			_, err = members[0].Compact(t.Context(), &pb.CompactionRequest{Revision: rev, Physical: true})
			require.NoError(t, err)
			time.Sleep(2 * time.Minute)
			for _, s := range members[:2] {
				hash, err := s.HashHere(rev)
				require.NoError(t, err, "a compaction computes a hash of the history before it")
				require.Equal(t, expected, hash.Sum)
			}
		}
		compact()
		compact()
		require.Empty(t, members[0].Alarms(), "identical members must not raise an alarm")

		forged := members[2].Cfg
		c.stop(forged.Name)
		changeStoredValue(t, forged.BackendPath(), "later", "wrong")
		members[2] = c.start(forged)
		<-members[2].ReadyNotify()
		compact()
		require.Equal(t, []*pb.AlarmMember{{MemberID: uint64(members[2].ID()), Alarm: pb.AlarmType_CORRUPT}},
			members[0].Alarms())
	})
}

// The expected hashes are those that etcd 3.5.21 reports after the same commands. They must match so that
// our members and etcd's can check each other.
func TestCompactionHashesMatchEtcd35(t *testing.T) {
	inClusterOf(t, 1, func(cfg ServerConfig) ServerConfig {
		cfg.CompactHashCheckEnabled = true
		return cfg
	}, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		s := members[0]
		// A command is a put (key=value), a delete (-key) or a compaction (@revision).
		const commands = "a1=x1 a1=y1 a2=x2 a2=y2 a3=x3 a3=y3 -a2 a3=z @5 a1=q -a3 a4=r -a1 @12 a5=5 a5=6 @13"
		for _, command := range strings.Split(commands, " ") {
			var err error
			switch key, value, isPut := strings.Cut(command, "="); {
			case isPut:
				put(t, s, key, value)
			case key[0] == '-':
				_, err = s.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte(key[1:])})
			default:
				rev, _ := strconv.ParseInt(key[1:], 10, 64)
				_, err = s.Compact(t.Context(), &pb.CompactionRequest{Revision: rev, Physical: true})
			}
			require.NoError(t, err, command)
		}
		synctest.Wait()

		// Revision is always the current revision, 15. CompactRevision is that of the preceding compaction, or -1
		// if there was none.
		for revision, hash := range map[int64]peerhttp.Hash{
			5:  {Sum: 4235900631, Revision: 15, CompactRevision: -1},
			12: {Sum: 538669055, Revision: 15, CompactRevision: 5},
			13: {Sum: 3117998500, Revision: 15, CompactRevision: 12},
			14: {Sum: 1450228971, Revision: 15, CompactRevision: 13}, // not a compact revision
		} {
			got, err := s.HashHere(revision)
			require.NoError(t, err, "revision %d", revision)
			require.Equal(t, hash, got, "revision %d", revision)
		}
	})
}

// The state of a member that does not respond is unknown. It causes no alarm, and does not keep other
// members from starting.
func TestAnUnresponsiveMemberIsNotReportedAsCorrupt(t *testing.T) {
	inClusterOf(t, 3, func(cfg ServerConfig) ServerConfig {
		cfg.CorruptCheckTime, cfg.InitialCorruptCheck = time.Minute, true
		return cfg
	}, func(t *testing.T, c *testCluster, members []*EtcdServer) {
		put(t, members[0], "k", "v")
		c.cut(members[2])
		time.Sleep(3 * time.Minute)
		again := members[1].Cfg
		c.stop(again.Name)
		c.stop(members[2].Cfg.Name)
		s := c.start(again)
		<-s.ReadyNotify()
		time.Sleep(3 * time.Minute)
		require.Empty(t, s.Alarms())
	})
}

// changeStoredValue changes the newest value in the database of a stopped
// member.
func changeStoredValue(t *testing.T, database, from, to string) {
	t.Helper()
	db, err := bolt.Open(database, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Update(func(tx *bolt.Tx) error {
		keys := tx.Bucket([]byte("key"))
		revision, record := keys.Cursor().Last()
		require.Contains(t, string(record), from)
		return keys.Put(bytes.Clone(revision), bytes.Replace(record, []byte(from), []byte(to), 1))
	}))
	require.NoError(t, db.Close())
}
