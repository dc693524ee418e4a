// Package simlog runs servers of chapter 2's simulator on this chapter's log: what a server saves
// goes through the packages wal and snap to a simulated disk (simdisk). After a crash the server
// starts with what they read back.
//
// A seed chooses each crash:
//
//	power       the machine stops before a call to the disk, or after the last one;
//	            what was not synced survives up to some byte
//	kill        the process stops there; the cache of the operating system survives
//	sync        a sync fails. The server stops at once (a failed sync is never repeated),
//	            and its machine is restarted
//
// The seed also decides when the background work of a member happens between the saves: the two
// steps of its own snapshot, the preparation of the next segment, a purge (file background.go).
//
// Then the server starts like a member: Load, with a repair if the log is torn. The simulator
// compares what it finds with what was saved (sim.Disk), and continues to check its invariants.
// At the end there must be one order of all requests that explains every response that clients
// received.
package simlog

import (
	"errors"
	"fmt"
	"hash/crc64"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// segmentBytes is small, so that a run of a few hundred entries cuts, releases and purges
// segments.
const segmentBytes = 1024

// Numbers counts what happened to disks.
type Numbers struct {
	Crashes      int64
	PowerCuts    int64
	Kills        int64
	FailedSyncs  int64
	Interrupted  int64 // crashes in the middle of a save
	Repaired     int64 // restarts that had to repair the log
	Snapshots    int64
	Late         int64 // snapshots that had a save between their two steps
	BetweenSteps int64 // crashes between the two steps of a snapshot
	Restarts     int64 // restarts that were interrupted by another crash

	// Moments counts the faults that struck each kind of call, in the same order as moments.
	Moments [len(moments)]int64

	// Calls is a hash of a disk's sequence of calls, for checking that runs are deterministic. For
	// several disks, it is the sum of their hashes.
	Calls uint64
}

// moments are the calls of a running log before which a crash may happen.
var moments = [...]simdisk.Op{
	simdisk.Create, simdisk.Open, simdisk.Write, simdisk.Truncate, simdisk.Preallocate,
	simdisk.Sync, simdisk.Datasync, simdisk.Rename, simdisk.Remove, simdisk.SyncDir,
}

// Counts adds up the Numbers of all runs that have ended.
type Counts struct {
	mu  sync.Mutex
	sum Numbers
}

// Sum returns the sum so far.
func (c *Counts) Sum() Numbers {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sum
}

func (c *Counts) add(n Numbers) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sum.Crashes += n.Crashes
	c.sum.PowerCuts += n.PowerCuts
	c.sum.Kills += n.Kills
	c.sum.FailedSyncs += n.FailedSyncs
	c.sum.Interrupted += n.Interrupted
	c.sum.Repaired += n.Repaired
	c.sum.Snapshots += n.Snapshots
	c.sum.Late += n.Late
	c.sum.BetweenSteps += n.BetweenSteps
	c.sum.Restarts += n.Restarts
	c.sum.Calls += n.Calls
	for i := range n.Moments {
		c.sum.Moments[i] += n.Moments[i]
	}
}

// Disk is the disk of one server; it is a sim.Disk.
type Disk struct {
	disk    *simdisk.Disk
	log     *durable.Log
	held    held
	own     ownSnapshot
	owner   Owner // nil: the server has only a log
	random  *rand.Rand
	counts  *Counts
	numbers Numbers
	backups int
	calls   int // number of calls until the fault; -1: no fault
	fault   func() error
}

var _ sim.Disk = (*Disk)(nil)

var calls = crc64.MakeTable(crc64.ECMA)

var errSync = errors.New("input/output error")

func newDisk(id, seed uint64, counts *Counts) (*Disk, error) {
	d := &Disk{
		disk:   simdisk.New(seed<<8 | id),
		random: rand.New(rand.NewPCG(seed, id)),
		counts: counts,
		calls:  -1,
	}
	d.disk.SetBefore(d.before)
	if err := d.open(); err != nil {
		return nil, err
	}
	return d, d.log.Create([]byte("member"))
}

// before counts the calls until the fault.
func (d *Disk) before(c simdisk.Call) error {
	d.numbers.Calls = crc64.Update(d.numbers.Calls, calls, []byte(c.String()))
	moment := slices.Index(moments[:], c.Op)
	if moment < 0 {
		return nil
	}
	d.calls--
	if d.calls != -1 {
		return nil
	}
	d.numbers.Moments[moment]++
	return d.fault()
}

func (d *Disk) open() error {
	d.held, d.own = held{}, ownSnapshot{}
	log, err := durable.New(durable.Config{
		Logger: slog.New(slog.DiscardHandler), FS: d.disk, Dir: "/member", SegmentBytes: segmentBytes, KeepSegments: 1, KeepSnapshots: 1,
	})
	if err == nil {
		d.log = log
	}
	return err
}

// start reads what a member reads when it starts again.
func (d *Disk) start() (sim.Stored, error) {
	if err := d.open(); err != nil {
		return sim.Stored{}, err
	}
	snapshot, err := d.log.LoadSnapshot()
	if err != nil {
		return sim.Stored{}, err
	}
	consistentIndex := uint64(0)
	if d.owner != nil {
		if consistentIndex, err = d.owner.Recover(snapshot); err != nil {
			return sim.Stored{}, err
		}
	}
	found, err := d.log.Load(snapshot, consistentIndex)
	if err != nil {
		return sim.Stored{}, err
	}
	stored := toStored(found)
	d.held = held{base: stored.Snapshot.Index, entries: slices.Clone(stored.Entries)}
	return stored, nil
}

// Crash implements sim.Disk. The fault may also hit the background work.
func (d *Disk) Crash(writing []sim.Save, whole bool) (sim.Stored, error) {
	d.numbers.Crashes++
	kill := d.random.IntN(3) == 0
	if !whole {
		kill = d.scheduleFault(kill)
	}
	err := d.write(writing)
	if whole {
		kill = d.scheduleFault(kill)
	}
	if err == nil {
		err = d.finishSnapshot()
	}
	if err == nil && d.owner != nil {
		err = d.owner.Finish()
	}
	if err != nil && !isFault(err) {
		return sim.Stored{}, err
	}
	if d.own.file != nil {
		d.numbers.BetweenSteps++
	}
	return d.restart(kill)
}

// restart stops the server and starts it again. The start may crash too.
func (d *Disk) restart(kill bool) (sim.Stored, error) {
	d.end(kill)
	if d.random.IntN(6) == 0 {
		kill = d.scheduleFault(kill)
	}
	found, err := d.start()
	if isFault(err) {
		d.numbers.Restarts++
		return d.restart(kill)
	}
	d.calls = -1
	if err != nil {
		return found, fmt.Errorf("it cannot start again: %w", err)
	}
	if d.random.IntN(4) == 0 {
		if err := d.requireSameAfterPowerCut(found); err != nil {
			return found, err
		}
	}
	return found, d.countRepairs()
}

// end stops the server, and unless it was only killed also its machine.
func (d *Disk) end(kill bool) {
	d.disk.Stop()
	d.log.Close()
	d.calls = -1
	if kill {
		d.numbers.Kills++
		d.disk.Restart()
		return
	}
	d.numbers.PowerCuts++
	d.disk.PowerCut(simdisk.InOrder)
}

// requireSameAfterPowerCut simulates a power failure right after a start. The server has already
// acted on what it found, so the next start must find the same.
func (d *Disk) requireSameAfterPowerCut(found sim.Stored) error {
	d.end(false)
	again, err := d.start()
	if err == nil && !reflect.DeepEqual(found, again) {
		err = fmt.Errorf("a start found %+v, and the next one, after a power cut, %+v", found, again)
	}
	return err
}

// isFault reports whether err is a simulated fault.
func isFault(err error) bool { return errors.Is(err, simdisk.ErrStopped) || errors.Is(err, errSync) }

func (d *Disk) write(writing []sim.Save) error {
	for _, s := range writing {
		if err := d.Save(s); err != nil {
			d.numbers.Interrupted++
			return err
		}
	}
	return nil
}

// scheduleFault chooses the call before which the fault happens. After a failed sync the machine
// is restarted too: its cache may contain pages that were never written.
func (d *Disk) scheduleFault(kill bool) bool {
	d.calls = d.random.IntN(1 + d.random.IntN(12)) // most saves are a write and a sync
	d.fault = func() error {
		d.disk.Stop()
		return simdisk.ErrStopped
	}
	if d.random.IntN(6) > 0 {
		return kill
	}
	d.fault = func() error {
		d.numbers.FailedSyncs++
		return errSync
	}
	return false
}

// countRepairs counts repairs by the copies that they keep.
func (d *Disk) countRepairs() error {
	entries, err := d.disk.ReadDir(d.log.WALDir())
	n := 0
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".broken") {
			n++
		}
	}
	if n > d.backups {
		d.numbers.Repaired++
	}
	d.backups = n
	return err
}

// Close implements sim.Disk.
func (d *Disk) Close() {
	d.disk.Stop()
	d.log.Close()
	d.counts.add(d.numbers)
}
