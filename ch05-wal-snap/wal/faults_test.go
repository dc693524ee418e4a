package wal

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var (
	faultSeeds = flag.Uint64("wal.seeds", testenv.Size[uint64](20, 300), "how many runs with random faults")
	faultFrom  = flag.Uint64("wal.from", 0, "the seed of the first run")
	faultLimit = flag.Duration("wal.for", 10*time.Minute, "stop after this time")
)

// TestRandomFaults saves entries and snapshots on a simulated disk, cuts, releases and purges segments,
// and crashes and restarts at random. It keeps a list of the records written and of how many were
// acknowledged. After every restart, the log must contain all acknowledged records and no record that
// was never written.
//
//	go test ./ch05-wal-snap/wal -run RandomFaults --wal.from 4711 --wal.seeds 1 -v
func TestRandomFaults(t *testing.T) {
	begun, lastReport := time.Now(), time.Now()
	total, seed := map[string]int{}, *faultFrom
	for ; seed < *faultFrom+*faultSeeds && time.Since(begun) < *faultLimit; seed++ {
		if !t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { newFaultRun(t, seed, total).run() }) {
			t.Fatalf("again: go test ./ch05-wal-snap/wal -run RandomFaults --wal.from %d --wal.seeds 1 -v", seed)
		}
		if time.Since(lastReport) > 10*time.Second {
			lastReport = time.Now()
			fmt.Printf("%d seeds, %d crashes, lost 0\n", seed-*faultFrom+1, total["power cuts"]+total["kills"])
		}
	}
	t.Logf("%d seeds: %v; promised records lost: 0", seed-*faultFrom, total)
	if *faultSeeds >= 300 {
		for _, what := range []string{
			"power cuts", "kills", "failed syncs", "full disks",
			"repaired", "created again", "segments purged",
		} {
			require.NotZero(t, total[what], "no run had %q: the test does not cover it", what)
		}
	}
}

// faultRun is one member's log on one disk.
type faultRun struct {
	*testing.T
	*rand.Rand
	disk  *simdisk.Disk
	loss  simdisk.Loss
	on    Config
	total map[string]int

	w       *WAL
	created bool  // whether Create has succeeded
	written []any // raftpb.Entry, raftpb.HardState and walpb.Snapshot, as they were saved
	// promised is the number of elements of written that must be there after any crash.
	promised int
	last     uint64 // index of the last entry
	hard     raftpb.HardState

	mu     sync.Mutex
	calls  int  // calls left before the fault, or -1 for no fault
	broken bool // whether unacknowledged data has been written since the last start
	fault  func() error
	failed bool // whether a sync has failed, which leaves an arbitrary subset of sectors on disk
}

const faultRunDir = "/member/wal"

func newFaultRun(t *testing.T, seed uint64, total map[string]int) *faultRun {
	s := &faultRun{
		T: t, Rand: rand.New(rand.NewPCG(seed, 5)), disk: simdisk.New(seed),
		loss: []simdisk.Loss{simdisk.InOrder, simdisk.WholeSectors}[seed%2], total: total, calls: -1,
	}
	s.on = on(s.disk, 1<<(10+s.IntN(5)))
	require.NoError(t, s.disk.MkdirAll(filepath.Dir(faultRunDir)))
	require.NoError(t, s.disk.SyncDir("/"))
	s.disk.FailedSync = simdisk.WholeSectors
	s.disk.SetBefore(s.before)
	return s
}

func (s *faultRun) run() {
	defer func() {
		if s.w != nil {
			s.w.Close()
		}
	}()
	for life := 0; life < 12; life++ {
		s.drawFault()
		err := s.start()
		for err == nil && s.IntN(12) != 0 {
			err = s.act()
		}
		s.crash(err)
	}
}

// before injects the chosen fault into calls that write or sync.
func (s *faultRun) before(c simdisk.Call) error {
	switch c.Op {
	case simdisk.Write, simdisk.Sync, simdisk.Datasync, simdisk.Rename, simdisk.SyncDir:
	default:
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.calls == 0 && s.fault != nil {
		return s.fault()
	}
	s.calls--
	return nil
}

var errSync = errors.New("input/output error")

// drawFault chooses the fault that ends this run of the process, if any.
func (s *faultRun) drawFault() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls, s.fault = s.IntN(40), nil
	switch s.IntN(6) {
	case 0: // none
	case 1: // one call fails; later calls succeed
		s.fault = func() error {
			s.calls--
			s.total["failed syncs"]++
			s.failed = true
			return errSync
		}
	case 2: // the disk has space for only one to three segments
		s.disk.SetCapacity(int64(1+s.IntN(3)) * s.on.SegmentBytes)
	default:
		s.fault = func() error {
			s.disk.Stop()
			return simdisk.ErrStopped
		}
	}
}

func (s *faultRun) disarm() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = nil
}

// start opens or creates the log as a member would, and compares its contents with what was written.
func (s *faultRun) start() (err error) {
	if !hasLog(s.on, faultRunDir) {
		require.False(s, s.created, "an acknowledged log is gone")
		if s.written != nil {
			s.total["created again"]++
		}
		s.written = []any{walpb.Snapshot{}}
		s.w, err = s.on.Create(faultRunDir, member)
		if err == nil {
			s.created, s.promised = true, 1
		}
		return err
	}
	snaps, err := s.on.ValidSnapshotEntries(faultRunDir)
	if err != nil {
		return s.refused(err)
	}
	require.NotEmpty(s, snaps)
	from := snaps[len(snaps)-1]
	c, err := s.read(from)
	if errors.Is(err, ErrTorn) {
		s.total["repaired"]++
		if _, err := s.on.Repair(faultRunDir); err != nil {
			return s.refused(err)
		}
		c, err = s.read(from)
	}
	if err != nil {
		return s.refused(err)
	}
	s.compare(from, c)
	return nil
}

func (s *faultRun) read(from walpb.Snapshot) (c contents, err error) {
	if s.w, err = s.on.Open(faultRunDir, from); err != nil {
		return c, err
	}
	c, err = readAll(s.w)
	if err != nil {
		s.w.Close()
		s.w = nil
	}
	return c, err
}

// refused checks that the log had a valid reason not to open, which can only be a fault that was injected just now.
func (s *faultRun) refused(err error) error {
	isFault := errors.Is(err, simdisk.ErrStopped) || errors.Is(err, errSync) || errors.Is(err, syscall.ENOSPC)
	require.True(s, isFault, "acknowledged records are readable after any crash: %d of %d were acknowledged: %v",
		s.promised, len(s.written), err)
	return err
}

// compare finds out how much of what was written is there. From then on all of it counts as
// acknowledged, because a member relies on what it has read.
func (s *faultRun) compare(from walpb.Snapshot, c contents) {
	require.Equal(s, member, c.metadata)
	for n := s.promised; n <= len(s.written); n++ {
		hard, ents, ok := replayed(s.written[:n], from)
		if ok && hard == c.state && slices.EqualFunc(ents, c.ents, sameEntry) {
			s.total["promised records"] += n - s.promised
			s.written, s.promised, s.hard = s.written[:n], n, hard
			s.last = from.Index + uint64(len(ents))
			require.NoError(s, CheckComplete(s.last, hard.Commit, 0))
			s.created, s.broken, s.failed = true, false, false
			return
		}
	}
	require.Fail(s, "the log holds something else than was written", "from snapshot %d/%d it reads%s and%s\nwas written:%s\nnot promised:%s",
		from.Index, from.Term, describe(c.ents), describe([]raftpb.HardState{c.state}),
		describe(s.written[:s.promised]), describe(s.written[s.promised:]))
}

// describe lists records, an entry as index/term and the length of its data.
func describe[R any](records []R) (line string) {
	for _, r := range records {
		switch r := any(r).(type) {
		case raftpb.Entry:
			line += fmt.Sprintf(" %d/%d(%d)", r.Index, r.Term, len(r.Data))
		case raftpb.HardState:
			line += fmt.Sprintf(" state{term %d vote %d commit %d}", r.Term, r.Vote, r.Commit)
		case walpb.Snapshot:
			line += fmt.Sprintf(" snapshot{%d/%d}", r.Index, r.Term)
		}
	}
	return line
}

func sameEntry(a, b raftpb.Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && string(a.Data) == string(b.Data)
}

// replayed returns what ReadAll should return for these records, starting at the given snapshot. The
// result ok reports whether the records include that snapshot.
func replayed(records []any, from walpb.Snapshot) (hard raftpb.HardState, ents []raftpb.Entry, ok bool) {
	for _, r := range records {
		switch r := r.(type) {
		case raftpb.HardState:
			hard = r
		case walpb.Snapshot:
			ok = ok || r == from
		case raftpb.Entry:
			ents = append(ents[:r.Index-1], r) // This also drops all later entries (Raft §5.3).
		}
	}
	return hard, ents[min(from.Index, uint64(len(ents))):], ok
}
