package etcdserver_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch07-server/membership"
)

const ms = time.Millisecond

// syncs describes the speed of a disk. Each sync takes a random time between least and most.
type syncs struct{ least, most time.Duration }

// slowDisk is the disk of one member. The log's syncs go through servertest.Disk, but the database's do
// not, so its commits are simulated. Each commit takes two syncs, during which nothing is applied.
type slowDisk struct {
	syncs                    atomic.Pointer[syncs]
	commitBegins, commitEnds time.Time // only the apply loop uses them
}

func (d *slowDisk) syncTime() time.Duration {
	s := d.syncs.Load()
	return s.least + rand.N(s.most-s.least+1)
}

func (d *slowDisk) sync() error {
	time.Sleep(d.syncTime())
	return nil
}

func (d *slowDisk) hop(step hop.Step, _ hop.IDs) {
	if step == hop.Applying && time.Now().After(d.commitBegins) {
		time.Sleep(time.Until(d.commitEnds))
		d.commitBegins = time.Now().Add(backend.DefaultBatchInterval)
		d.commitEnds = d.commitBegins.Add(d.syncTime() + d.syncTime())
	}
}

type slowMember struct {
	*etcdserver.EtcdServer
	disk *slowDisk
}

// slowCluster is a cluster in virtual time, on slow disks and slow links.
type slowCluster struct {
	*servertest.Cluster
	t         *testing.T
	heartbeat time.Duration // the election timeout is ten times as long
}

// inSlowCluster runs fn with a cluster that has no members yet. Its timeouts are those that etcd advises:
// a heartbeat interval of one round trip, but not less than the default.
func inSlowCluster(t *testing.T, roundTrip time.Duration, fn func(c *slowCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &slowCluster{servertest.New(), t, max(roundTrip, 100*ms)}
		c.Network().RoundTrip = roundTrip
		defer time.Sleep(time.Minute) // see servertest.Cluster.Close
		defer c.Close()
		fn(c)
	})
}

// start starts one of the initial members m1, m2 and m3, or else m4, which joins their cluster.
func (c *slowCluster) start(name string, speed syncs) (m slowMember, err error) {
	cfg := c.Config(c.t.TempDir(), name, "m1", "m2", "m3", name)
	cfg.NewCluster, cfg.TickMs, cfg.InitialElectionTickAdvance = name != "m4", uint(c.heartbeat/ms), true
	m.disk = &slowDisk{}
	m.disk.syncs.Store(&speed)
	cfg.UnsafeNoFsync, cfg.Hop = false, m.disk.hop
	cfg.LogFS.(*servertest.Disk).OnSync(m.disk.sync)
	m.EtcdServer, err = c.Start(cfg)
	return m, err
}

// startThree starts three members concurrently. The first ones get disks with the given speeds, and the
// rest get fast disks.
func (c *slowCluster) startThree(slow ...syncs) []slowMember {
	members, errs, speeds := make([]slowMember, 3), make([]error, 3), append(slow, make([]syncs, 3)...)
	var all sync.WaitGroup
	for i := range members {
		all.Go(func() { members[i], errs[i] = c.start(fmt.Sprint("m", i+1), speeds[i]) })
	}
	all.Wait()
	require.Equal(c.t, make([]error, 3), errs)
	return members
}

// running returns three members that have fast disks and accept writes. The first one is the leader.
func (c *slowCluster) running() []slowMember {
	members := c.startThree()
	c.requireWrites(members)
	i := slices.IndexFunc(members, func(m slowMember) bool { return m.ID() == members[0].Leader() })
	members[0], members[i] = members[i], members[0]
	return members
}

func slowDown(speed syncs, members ...slowMember) {
	for _, m := range members {
		m.disk.syncs.Store(&speed)
	}
}

func (m slowMember) put(ctx context.Context) error {
	_, err := m.Put(ctx, &pb.PutRequest{Key: []byte("k")})
	return err
}

// retryTimeout is far longer than any case needs, because elections are random. A cluster that is really
// stuck never recovers, so a generous limit hides nothing.
const retryTimeout = 10 * time.Minute

// retry calls try, as a client would, until it succeeds.
func (c *slowCluster) retry(what string, try func() error) {
	c.t.Helper()
	began := time.Now()
	for err := try(); err != nil; err = try() {
		require.Less(c.t, time.Since(began), retryTimeout, "slow disks and links: %s: %v", what, err)
		time.Sleep(time.Second)
	}
}

// requireWrites returns when each member has become ready and has acknowledged a write.
func (c *slowCluster) requireWrites(members []slowMember) {
	c.t.Helper()
	for _, m := range members {
		c.retry("a write at "+m.Cfg.Name, func() error {
			select {
			case <-m.ReadyNotify():
				return m.put(c.t.Context())
			default:
				return fmt.Errorf("it is not ready; term %d, leader %s", m.Term(), m.Leader())
			}
		})
	}
}

// events lists the situations that a cluster must get through while some of its members have slow disks. The
// parameter slow is the number of those members. Each play function returns the members that must accept writes
// afterward, and the time at which the event began.
var events = []struct {
	name string
	play func(c *slowCluster, speed syncs, slow int) ([]slowMember, time.Time)
}{
	{"a new cluster", func(c *slowCluster, speed syncs, slow int) ([]slowMember, time.Time) {
		began := time.Now()
		return c.startThree(slices.Repeat([]syncs{speed}, slow)...), began
	}},
	{"a lost leader", func(c *slowCluster, speed syncs, slow int) ([]slowMember, time.Time) {
		members := c.running()
		slowDown(speed, members[3-slow:]...) // the followers first, because both are needed now
		c.Cut(members[0].Cfg.Name)
		return members[1:], time.Now()
	}},
	{"a new member", func(c *slowCluster, speed syncs, slow int) ([]slowMember, time.Time) {
		members, began := c.running(), time.Now()
		slowDown(speed, members[:slow]...) // the leader first
		m4 := membership.NewMember("", servertest.PeerURLs("m4"), "", &began)
		c.retry("adding a member", func() (err error) {
			if members[2].Cluster().Member(m4.ID) == nil { // an attempt that timed out may have added it
				_, err = members[2].AddMember(c.t.Context(), *m4)
			}
			return err
		})
		joined, err := c.start("m4", speed)
		require.NoError(c.t, err)
		return append(members, joined), began
	}},
}

// Despite slow disks and slow links, the members must eventually accept writes after each of three events: a new
// cluster starts, the leader is lost, or a member joins. With -v, the test prints how long that took.
func TestSlowDisksAndLinks(t *testing.T) {
	type disks struct {
		speed syncs
		slow  int // how many of the three members have a slow disk
	}
	rows := []disks{{}}
	for _, mean := range []time.Duration{300 * ms, 1200 * ms, 2500 * ms} {
		for slow := 1; slow <= 3; slow++ {
			rows = append(rows, disks{syncs{mean, mean}, slow}, disks{syncs{mean / 2, mean * 3 / 2}, slow})
		}
	}
	cell := 0
	for _, row := range rows {
		for _, roundTrip := range []time.Duration{0, 100 * ms, 600 * ms} {
			for _, event := range events {
				cell++

				// An ordinary run tries only every 23rd combination, to save time.
				if cell%23 != 0 && !testenv.All() {
					continue
				}
				name := fmt.Sprintf("%d disks of %v to %v, round trip %v, %s",
					row.slow, row.speed.least, row.speed.most, roundTrip, event.name)
				t.Run(name, func(t *testing.T) {
					inSlowCluster(t, roundTrip, func(c *slowCluster) {
						members, began := event.play(c, row.speed, row.slow)
						c.requireWrites(members)
						elapsed := time.Since(began).Round(100 * ms)
						c.t.Logf("%s: all members accept writes after %v, in term %d", name, elapsed, members[0].Term())
					})
				})
			}
		}
	}
}

// An election must succeed even if the two disk syncs that a vote needs, the candidate's and then the voter's,
// together take longer than the election timeout. The test forces an election by cutting off the leader,
// members[0].
func TestALeaderIsElectedAlthoughEverySyncIsSlow(t *testing.T) {
	inSlowCluster(t, 0, func(c *slowCluster) {
		members := c.running()
		slowDown(syncs{1100 * ms, 2000 * ms}, members...)
		c.Cut(members[0].Cfg.Name)
		time.Sleep(3 * time.Second)
		c.Heal(members[0].Cfg.Name)
		c.requireWrites(members)
	})
}

// With random sync times, the leader's disk eventually falls an election timeout behind the others, and the
// leader transfers its leadership. The test writes until the term changes, and writes must still succeed
// afterward.
func TestALeadershipTransferCompletesAlthoughEverySyncIsSlow(t *testing.T) {
	inSlowCluster(t, 0, func(c *slowCluster) {
		members := c.running()
		slowDown(syncs{300 * ms, 2800 * ms}, members...)
		for term := members[0].Term(); members[0].Term() == term; {
			c.requireWrites(members)
		}
		c.requireWrites(members)
	})
}

// A put must succeed even if the leader transfers its leadership while it is syncing the put's entry to a slow
// disk. The old leader must respond after that sync, without waiting for the next one, which saves the new term.
// Two syncs of 4 s would exceed the request timeout of 7 s.
func TestAPutSurvivesALeadershipTransferFromASlowLeader(t *testing.T) {
	inSlowCluster(t, 0, func(c *slowCluster) {
		leader := c.running()[0]
		time.Sleep(time.Second) // the database has committed
		slowDown(syncs{4 * time.Second, 4 * time.Second}, leader)
		require.NoError(c.t, leader.put(c.t.Context()),
			"invariant 8: what a leader has saved and reported as committed is applied")
		require.NotEqual(c.t, leader.ID(), leader.Leader())
	})
}

// Members must form a cluster even if a round trip takes 1.1 s. Each new member first asks its peers whether they
// remember it, which takes two round trips on a new connection. That exceeds the default limit of 2 s, so the limit
// has to grow with the configured election timeout.
func TestMembersThatAreFarApartFormACluster(t *testing.T) {
	inSlowCluster(t, 1100*ms, func(c *slowCluster) { c.requireWrites(c.startThree()) })
}

// A readiness probe may take as long as any other request. The probed member loses contact with the leader, and
// 1.6 s later either the connection is restored or a third member becomes the leader. In both cases the probe must
// still be waiting, and then succeed.
func TestAMemberIsReadyAlthoughTheLeaderPauses(t *testing.T) {
	inSlowCluster(t, 600*ms, func(c *slowCluster) {
		members := c.running()
		leader, probed, third := members[0], members[1], members[2]
		for _, after := range []func(){
			func() { c.Heal(leader.Cfg.Name) },
			func() { _ = leader.MoveLeader(c.t.Context(), third.ID()) },
		} {
			c.Network().Cut(leader.Cfg.Name, probed.Cfg.Name)
			time.AfterFunc(1600*ms, after)
			response := httptest.NewRecorder()
			handler := etcdhttp.NewHandler(probed.Cfg.Logger, probed)
			handler.ServeHTTP(response, httptest.NewRequest("GET", "/readyz", nil))
			require.Equal(c.t, "ok\n", response.Body.String(), "a probe must get the full request timeout")
		}
	})
}
