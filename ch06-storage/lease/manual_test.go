package lease_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch06-storage/mvcc"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

// With Config.Manual, the same seed must always produce the same history. Commits, compactions, events
// for unsynced watchers, expiries and checkpoints happen only when the test asks for them, because no
// goroutine runs in the background.
func TestManualStoresRunNoGoroutines(t *testing.T) {
	first := drive(t, 1)
	require.Equal(t, first, drive(t, 1), "the same seed gives the same history")
	require.NotEqual(t, first, drive(t, 2))
}

// driven is a member that performs random operations and keeps a hash of their results.
type driven struct {
	*member
	random  *rand.Rand
	record  hash.Hash
	counts  map[string]int // number of steps that had something to do
	watcher mvcc.WatchStream
}

func drive(t *testing.T, seed uint64) string {
	others := goleak.IgnoreCurrent()
	d := &driven{
		member: &member{t: t, path: filepath.Join(t.TempDir(), "db")},
		random: rand.New(rand.NewPCG(seed, 1)), record: sha256.New(), counts: map[string]int{},
	}
	d.open()
	steps := []func(){
		d.write, d.write, d.write, d.grant, d.pass, d.expire, d.checkpoint,
		d.compact, d.compactStep, d.compactStep, d.sync, d.commit,
	}
	for i := range 3000 {
		if i%300 == 299 {
			d.crash()
		}
		steps[d.random.IntN(len(steps))]()
	}
	goleak.VerifyNone(t, others)
	for _, step := range []string{"expired", "checkpoints", "slice", "synced", "lost"} {
		require.NotZero(t, d.counts[step], "seed %d had no step %q: %v", seed, step, d.counts)
	}
	sum, rev, err := d.kv.Hash()
	require.NoError(t, err)
	d.note("end", sum, rev)
	d.watcher.Close()
	d.stop()
	return fmt.Sprintf("%x", d.record.Sum(nil))
}

func (d *driven) note(step string, what ...any) {
	d.counts[step]++
	fmt.Fprintln(d.record, step, what)
}

// open starts the member as the leader, with a watcher that begins at the oldest available revision.
func (d *driven) open() {
	now := d.now
	d.member = startMember(d.t, d.path)
	d.now, d.applied = now, d.b.ConsistentIndex()
	d.lessor.SetCheckpointer(func(context.Context, *pb.LeaseCheckpointRequest) error { return errors.New("not asked") })
	d.lessor.Promote(time.Second)
	d.watcher = d.kv.NewWatchStream()
	_, err := d.watcher.Watch(interval.All(), mvcc.WatchOptions{StartRev: max(1, d.kv.FirstRev())})
	require.NoError(d.t, err)
}

// crash restarts the member, discarding everything that was not committed.
func (d *driven) crash() {
	d.watcher.Close()
	d.lessor.Stop()
	require.NoError(d.t, d.kv.Close())
	require.NoError(d.t, d.b.Abandon())
	before := d.applied
	d.open()
	if d.applied < before {
		d.note("lost", before-d.applied, d.kv.Rev())
	}
}

func (d *driven) write() {
	id := lease.NoLease
	if all := d.lessor.Leases(); len(all) > 0 {
		id = all[d.random.IntN(len(all))].ID
	}
	d.put(fmt.Sprint("k", d.random.IntN(50)), id)
	d.note("put", id, d.kv.Rev())
}

func (d *driven) grant() { d.member.grant(lease.ID(d.applied+1), 1+d.random.Int64N(1000)) }

func (d *driven) pass() { d.now = d.now.Add(time.Duration(d.random.Int64N(int64(time.Minute)))) }

func (d *driven) expire() {
	for _, l := range d.lessor.Expired() {
		d.revoke(l.ID)
		d.note("expired", l.ID, l.Remaining, d.kv.Rev())
	}
}

func (d *driven) checkpoint() {
	due := d.lessor.DueCheckpoints()
	if due == nil {
		return
	}
	for _, c := range due.Checkpoints {
		d.apply(func() { require.NoError(d.t, d.lessor.Checkpoint(lease.ID(c.ID), c.Remaining_TTL)) })
	}
	d.note("checkpoints", due)
}

func (d *driven) compact() {
	if rev := d.kv.Rev() - 20; rev > max(0, d.kv.FirstRev()) {
		_, err := d.kv.Compact(rev)
		require.NoError(d.t, err)
	}
}

func (d *driven) compactStep() {
	if d.kv.CompactStep() {
		d.note("slice", d.b.SizeInUse())
	}
}

func (d *driven) sync() {
	if d.kv.SyncWatchers() {
		d.note("synced", d.kv.Watchers())
	}
	for _, r := range d.watcher.Take() {
		d.note("event", r.Revision, r.CompactRevision, len(r.Events))
	}
}

func (d *driven) commit() { d.b.ForceCommit() }
