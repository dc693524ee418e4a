package sim

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func entries(from, to, term uint64) (list []Entry) {
	for i := from; i <= to; i++ {
		list = append(list, Entry{Index: i, Term: term})
	}
	return list
}

func describe(d *disk) string {
	s := fmt.Sprintf("term %d snapshot %d/t%d:", d.synced.State.Term, d.synced.Snapshot.Index, d.synced.Snapshot.Term)
	for _, e := range d.synced.Entries {
		s += fmt.Sprintf(" %d/t%d", e.Index, e.Term)
	}
	return s
}

// A crash during a save leaves only the first few of its records on disk. This save has four records: the
// snapshot, two entries and the state, in that order.
func TestATornWriteLeavesAPrefix(t *testing.T) {
	// The arguments of entries are the first index, the last index and the term.
	save := Save{Snapshot: &Snapshot{Index: 2, Term: 1}, Entries: entries(4, 5, 2), State: &HardState{Term: 2}}
	// The list shows the disk after 0, 1, 2, 3 or 4 records have survived. An entry is shown as index/term.
	for keep, want := range []string{
		"term 1 snapshot 0/t0: 1/t1 2/t1 3/t1 4/t1",
		"term 1 snapshot 2/t1: 3/t1 4/t1",
		"term 1 snapshot 2/t1: 3/t1 4/t2",
		"term 1 snapshot 2/t1: 3/t1 4/t2 5/t2",
		"term 2 snapshot 2/t1: 3/t1 4/t2 5/t2",
	} {
		d := disk{synced: Stored{State: HardState{Term: 1}, Entries: entries(1, 4, 1)}, writing: []Ready{{Save: save}}}
		require.Equal(t, 4, d.pending())
		lost, err := d.crash(keep)
		require.NoError(t, err)
		require.Equal(t, 4-keep, lost)
		require.Equal(t, want, describe(&d))
		require.Empty(t, d.writing)
	}
}

// Saving a snapshot removes the entries that it covers. Later entries stay only if the log has the snapshot's
// last entry, with the same term. Here the disk holds the entries 1 to 4 of term 1. In the expected text, 3/t1
// means index 3 of term 1, and the remaining entries follow the colon.
func TestASnapshotReplacesWhatItCovers(t *testing.T) {
	for _, c := range []struct {
		name string
		snap Snapshot
		want string
	}{
		{"its last entry is in the log", Snapshot{Index: 3, Term: 1}, "term 0 snapshot 3/t1: 4/t1"},
		{"the log has another entry there", Snapshot{Index: 3, Term: 2}, "term 0 snapshot 3/t2:"},
		{"beyond the log", Snapshot{Index: 9, Term: 2}, "term 0 snapshot 9/t2:"},
	} {
		d := disk{synced: Stored{Entries: entries(1, 4, 1)}}
		require.NoError(t, d.write(Save{Snapshot: &c.snap}))
		require.Equal(t, c.want, describe(&d), c.name)
	}
}

// The disk holds a snapshot up to entry 5, and the entries 6 and 7. It must refuse entry 9, which would leave a
// gap. It must also refuse entries that overlap the snapshot, and an older snapshot.
func TestADiskRefusesGaps(t *testing.T) {
	d := disk{synced: Stored{Snapshot: Snapshot{Index: 5, Term: 1}, Entries: entries(6, 7, 1)}}
	require.ErrorContains(t, d.write(Save{Entries: entries(9, 9, 1)}),
		"entries from 9 on cannot be saved into a log of 6 to 7")
	require.ErrorContains(t, d.write(Save{Entries: entries(5, 9, 1)}), "entries from 5 on")
	require.ErrorContains(t, d.write(Save{Snapshot: &Snapshot{Index: 4}}),
		"a snapshot up to 4 would replace the one up to 5")
}

// scriptedDisk is a disk whose contents after each crash are listed in advance by the test.
type scriptedDisk []Stored

func (f *scriptedDisk) Save(Save) error { return nil }
func (f *scriptedDisk) Close()          {}

func (f *scriptedDisk) Crash([]Save, bool) (found Stored, err error) {
	found, *f = (*f)[0], (*f)[1:]
	return found, nil
}

// The server writes a snapshot up to entry 3, then writes entry 5, and then crashes. The log does not yet
// show that entry 3 was committed, so the engine's disk may return the log without the snapshot. After a
// second crash it returns the snapshot after all, and the simulator must accept both results.
func TestASkippedSnapshotMayReappearLater(t *testing.T) {
	snap := Snapshot{Index: 3, Term: 1}
	d := disk{
		synced:  Stored{Entries: entries(1, 4, 1)},
		writing: []Ready{{Save: Save{Snapshot: &snap}}, {Save: Save{Entries: entries(5, 5, 1)}}},
		// The script lists what the engine's disk holds after the first crash and after the second.
		own: &scriptedDisk{{Entries: entries(1, 5, 1)}, {Snapshot: snap, Entries: entries(4, 5, 1)}},
	}
	_, err := d.crash(2) // Both pending records reach the disk.
	require.NoError(t, err)
	_, err = d.crash(0) // Nothing is pending this time.
	require.NoError(t, err)
	require.Equal(t, "term 0 snapshot 3/t1: 4/t1 5/t1", describe(&d))
}

// A snapshot that went missing in a crash (d.late) may reappear, even after the server has taken a second one at
// the same index. The simulator must therefore accept a disk that holds either snapshot. It must refuse a disk
// that holds any other snapshot, or that has lost entry 3.
func TestASnapshotIsMadeAgainAfterACrash(t *testing.T) {
	first := Snapshot{Index: 2, Term: 1, State: []byte("first")}
	second := Snapshot{Index: 2, Term: 1, State: []byte("second")}
	after := []Entry{{Index: 3, Term: 1, Data: []byte("x")}}
	d := disk{late: []Snapshot{first}}
	want := Stored{Snapshot: second, Entries: after}
	// The arguments are what was found on the disk and what was expected.
	require.True(t, d.matches(Stored{Snapshot: second, Entries: after}, want))
	require.True(t, d.matches(Stored{Snapshot: first, Entries: after}, want))
	require.False(t, d.matches(Stored{Snapshot: first}, want), "entry 3 is missing")
	another := Snapshot{Index: 2, Term: 1, State: []byte("another")}
	require.False(t, d.matches(Stored{Snapshot: another, Entries: after}, want))
	// The first snapshot may also reappear if the server has not taken a second one.
	uncompacted := Stored{Entries: []Entry{{Index: 1, Term: 1}, {Index: 2, Term: 1}, after[0]}}
	require.True(t, d.matches(Stored{Snapshot: first, Entries: after}, uncompacted))
}
