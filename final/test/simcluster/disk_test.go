package simcluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/final/test/storm"
)

// All members lose power while they are syncing large entries, of which the disks keep only some sectors. Every
// member must start again without help, and no acknowledged write may be lost.
func TestAllMembersLosePowerInTheMiddleOfAWrite(t *testing.T) {
	conditions := plainConditions("put")
	conditions.Flags = storm.Flags
	conditions.Storm.Habits = storm.Habits{Pause: 700 * time.Millisecond, ValueBytes: 4000}

	_, failures := simulate(t, conditions, t.TempDir(), func(c *Cluster) (err error) {
		// Chance decides what a disk keeps, so repeat until every log ends in a torn record at the same time.
		torn := 0
		for attempt := 0; attempt < 20 && torn < len(c.members) && err == nil; attempt++ {
			torn = cutPowerDuringSyncs(c)
			for _, m := range c.members {
				err = errors.Join(err, c.Start(m.Name))
			}
			time.Sleep(5 * time.Second)
			for _, m := range c.members {
				err = errors.Join(err, c.Err(m.Name))
			}
		}
		assert.Equal(t, len(c.members), torn)
		return err
	})
	require.Empty(t, failures)
}

// cutPowerDuringSyncs stalls all disks until clients have sent more writes, and then cuts the power of all members.
// It returns the number of logs that end in a torn record.
func cutPowerDuringSyncs(c *Cluster) (torn int) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for _, m := range c.members {
		go c.SlowDisk(ctx, m.Name, time.Minute)
	}
	time.Sleep(time.Second)

	for _, m := range c.members {
		c.PowerCut(m.Name)
		err := wal.Config{FS: m.walDisk}.Scan(walDir, func(wal.Location, walpb.Record) error { return nil })
		if errors.Is(err, wal.ErrTorn) {
			torn++
		}
	}
	return torn
}
