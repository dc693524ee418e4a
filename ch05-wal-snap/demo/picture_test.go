package demo

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// statesOf plays a demo, and returns the states of its frames by name.
func statesOf[State any](t *testing.T, play func(lang.Story) error) map[string]State {
	story, states := lang.Story{Out: io.Discard, In: lang.English, Picture: new(lang.Picture)}, map[string]State{}
	require.NoError(t, play(story))
	for _, f := range story.Picture.Frames {
		var state State
		require.NoError(t, json.Unmarshal(f.State, &state))
		states[f.Name] = state
	}
	return states
}

// Two demos damage a log at each byte, by zeroing the rest of the log or by flipping a bit. The test repeats
// each damage, and checks that the drawn result of a restart agrees with ReadAll. A flipped bit may go
// unnoticed only in the padding of a record.
func TestDrawnVerdictsMatchReadAllAtEveryByte(t *testing.T) {
	frames, intact := statesOf[logFrame](t, playTear), threeEntries()
	for name, f := range statesOf[logFrame](t, playFlip) {
		frames[name] = f
	}

	// The log has 208 bytes. Each of them is flipped, but zeroing skips the 64 bytes that Create has synced.
	require.Len(t, frames, 208-64+208)
	for name, f := range frames {
		damaged := slices.Clone(intact)
		damaged[f.At] ^= 1
		if f.Damage == "cut" {
			clear(damaged[f.At:])
		}
		_, err := readFrom(memberOn(damaged).wal.Open, walpb.Snapshot{})
		isTorn := errors.Is(err, wal.ErrTorn)
		require.Equal(t, err == nil, f.Restart.Verdict == starts, name)
		require.Equal(t, isTorn, f.Restart.Verdict == repairs, name)

		// The frame also draws the three conditions for a torn record. All must hold exactly when ReadAll finds
		// one. If they are drawn, f.Read is the offset of the record that ReadAll rejects.
		require.Equal(t, isTorn, f.Conditions != nil && !slices.Contains(f.Conditions, false), name)
		if f.Conditions != nil {
			require.ErrorContains(t, err, fmt.Sprintf("byte %d:", f.Read), name)
		}
		if err == nil && f.Damage == "flip" {
			records := frames["flip 0"].Records // A record's padding starts at Ends[2], where its data ends.
			isPadding := func(r logRecord) bool { return r.At+r.Ends[2] <= f.At && f.At < r.At+r.Size }
			require.True(t, slices.ContainsFunc(records, isPadding), "%s should be in padding", name)
		}
	}
}

// The picture must show that Save first buffers its records, then writes them to the file, and then syncs
// them. A Save that changes only the commit index needs no sync, so its record stays in the buffer.
//
// The demo saves one entry, then 100 entries, and then only a commit index. The log grows from 64 bytes to
// 120, 2544 and 2568. A frame is named after the next step and the number of the Save. Its three offsets say
// how far the log is buffered, written and synced.
func TestRecordsAreBufferedThenWrittenThenSynced(t *testing.T) {
	frames := statesOf[logFrame](t, playAppend)
	for name, want := range map[string][3]int{
		"before write 1": {120, 64, 64}, "before datasync 1": {120, 120, 64}, "before return 1": {120, 120, 120},
		"before return 3": {2568, 2544, 2544},
	} {
		f := frames[name]
		require.Equal(t, want, [3]int{endOf(f.Records), f.Written, f.Read}, name)
	}
}

// A frame must show several possible outcomes of a power failure exactly when it shows a file in wal/ whose
// name or content has not been synced. The outcomes are in the field Found.
func TestRestartIsUncertainOnlyWhenDrawnAsUnsynced(t *testing.T) {
	frames := statesOf[directory](t, playCreate)
	require.Len(t, frames["rename wal.tmp"].Found, 2) // Until the rename is synced, the log may or may not exist.
	for name, d := range frames {
		inDoubt := slices.ContainsFunc(d.Files, func(f file) bool {
			return strings.HasPrefix(f.Path, "wal/") && (f.Unnamed || f.Unsynced)
		})
		require.Equal(t, inDoubt, len(d.Found) > 1, name)
	}
}

// The test compares the frames before and after the purge. The files that are gone must be exactly the
// unlocked segments. Only a segment has Records.
func TestThePurgeRemovesWhatIsDrawnWithoutALock(t *testing.T) {
	frames := statesOf[directory](t, playFiles)
	for i, f := range frames["released"].Files {
		require.Equal(t, f.Records != "" && !f.Locked, frames["purged"].Files[i].Gone, f.Path)
	}
}

// Installing the leader's database (at index 9) replaces the member's own (at index 4), but leaves the
// member's backup alone. For each of three frames, the map gives the database files and the last index applied
// to each.
func TestTheLeadersDatabaseReplacesDBAndNotTheBackup(t *testing.T) {
	frames := statesOf[directory](t, playFiles)
	for name, want := range map[string]map[string]int{
		"own":       {"snap/db": 4},
		"received":  {"snap/db": 4, "/backup.db": 4, "snap/9.snap.db": 9},
		"installed": {"snap/db": 9, "/backup.db": 4},
	} {
		applied := map[string]int{}
		for _, f := range frames[name].Files {
			if f.Applied > 0 {
				applied[f.Path] = f.Applied
			}
		}
		require.Equal(t, want, applied, name)
	}
}

// Each drawn record shows the log as it is once that record has been read. Entry 2 of term 2, written "2/t2",
// replaces entries 2 and 3 of term 1.
func TestThePictureShowsTheLogAfterEachEntry(t *testing.T) {
	logAfter := map[string][]string{}
	for _, r := range statesOf[logFrame](t, playRead)["replaced"].Records {
		logAfter[r.Text] = r.Log
	}
	require.Equal(t, []string{"1/t1", "2/t1", "3/t1"}, logAfter["3/t1"])
	require.Equal(t, []string{"1/t1", "2/t2"}, logAfter["2/t2"])
}
