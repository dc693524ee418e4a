package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// damagedLog holds a small log and the locations of its records. Tests make damaged copies of it.
type damagedLog struct {
	name    string // file name of the log's only segment
	bytes   []byte // before the damage, with the zeros at its end
	records []Location
	root    string
}

func newDamagedLog(t *testing.T, n uint64) damagedLog {
	dir := smallLog(t, n)
	path := lastSegment(t, dir)
	return damagedLog{name: filepath.Base(path), bytes: readFile(t, path), records: locate(t, dir), root: t.TempDir()}
}

// end returns the offset after the last record.
func (v damagedLog) end() int {
	last := v.records[len(v.records)-1]
	return int(last.Offset + last.Bytes)
}

// with writes a damaged copy of the log to a new directory.
func (v damagedLog) with(t *testing.T, damaged []byte) string {
	dir := filepath.Join(v.root, "wal")
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, v.name), damaged, 0o600))
	return dir
}

// recordsBefore counts the records that end within the first at bytes, not counting their padding. If
// any types are given, it counts only records of those types.
func (v damagedLog) recordsBefore(at int, types ...int64) (n int) {
	for _, l := range v.records {
		frame := v.bytes[l.Offset : l.Offset+l.Bytes]
		recordBytes, _, _ := decodeFrameSize(binary.LittleEndian.Uint64(frame))
		wanted := len(types) == 0 || slices.Contains(types, int64(frame[lengthFieldBytes+1]))
		if wanted && int(l.Offset+lengthFieldBytes+recordBytes) <= at {
			n++
		}
	}
	return n
}

func (v damagedLog) entriesBefore(at int) int { return v.recordsBefore(at, EntryType) }

// headRecords is the number of records that every segment must begin with: crc and metadata.
const headRecords = 2

// A log that is truncated at some byte, or zeroed from that byte on, must open without an operator's help, after
// a repair if necessary. It must keep every entry before that byte. The exception is damage to the first three
// records (crc, metadata and snapshot), which Create has synced. See J1 in final/test/REGRESSIONS.md.
func TestRegression_J1_CutOrZeroAtEveryByte(t *testing.T) {
	testenv.Long(t)
	v := newDamagedLog(t, 6)
	headEnd := 0 // The head is the crc and metadata records, without their final padding.
	for n := 0; n < headRecords; headEnd++ {
		n = v.recordsBefore(headEnd + 1)
	}
	for at := range v.end() + 1 {
		zeroed := append(bytes.Clone(v.bytes[:at]), make([]byte, len(v.bytes)-at)...)
		for kind, damaged := range map[string][]byte{"cut": v.bytes[:at], "zero": zeroed} {
			dir := v.with(t, damaged)
			c, report, err := start(dir)
			if at < headEnd {
				var damage *DamageError
				require.ErrorAs(t, err, &damage,
					"%s at %d: a crash cannot damage the head, which is synced before the rename", kind, at)
				continue
			}

			// The damage has removed the snapshot record that follows the head, and no entry comes before
			// that record.
			if errors.Is(err, ErrSnapshotNotFound) {
				require.Zero(t, v.entriesBefore(at))
				continue
			}
			require.NoError(t, err, "%s at %d", kind, at)
			require.GreaterOrEqual(t, len(c.ents), v.entriesBefore(at), "%s at %d", kind, at)
			for i, e := range c.ents {
				require.Equal(t, entry(uint64(i+1), 1), e)
			}
			if report.Repaired {
				require.Equal(t, damaged, readFile(t, report.Backup), "the damaged segment is kept")
				require.LessOrEqual(t, int(report.Offset), at)
			}
			requireWritable(t, dir, len(c.ents))
		}
	}
}

// requireWritable checks that an entry can be appended to the log and read back.
func requireWritable(t *testing.T, dir string, entries int) {
	w, err := fast.Open(dir, walpb.Snapshot{})
	require.NoError(t, err)
	_, _, _, err = w.ReadAll()
	require.NoError(t, err)
	require.NoError(t, w.Save(state(2, 2, 0), []raftpb.Entry{entry(uint64(entries+1), 2)}))
	require.NoError(t, w.Close())
	c, err := reopen(dir)
	require.NoError(t, err)
	require.Len(t, c.ents, entries+1)
}

// The test zeroes each sector in turn, as if the whole log had been one interrupted write. Unless the sector holds
// the head of the segment, the log must open with the entries before that sector. If records follow the sector,
// they must be removed, and kept in a copy. See J1 in final/test/REGRESSIONS.md.
func TestRegression_J1_LoseEverySector(t *testing.T) {
	v := newDamagedLog(t, 30)
	require.Greater(t, v.end(), 4*sectorBytes)

	// A write that begins in the middle of a sector may lose the rest of that sector.
	starts := []int{int(v.records[10].Offset)}
	for at := 0; at < v.end(); at += sectorBytes {
		starts = append(starts, at)
	}
	for _, at := range starts {
		end := at - at%sectorBytes + sectorBytes
		damaged := bytes.Clone(v.bytes)
		clear(damaged[at:end])
		dir := v.with(t, damaged)
		c, report, err := start(dir)
		if at == 0 {
			require.ErrorContains(t, err, v.name+" is damaged at byte 0")
			continue
		}

		require.NoError(t, err, "bytes %d to %d are lost", at, end)
		require.Len(t, c.ents, v.entriesBefore(at), "bytes %d to %d are lost", at, end)
		if end < v.end() {
			require.True(t, report.Repaired, "the records after byte %d are still in the log", end)
			require.Equal(t, damaged, readFile(t, report.Backup))
		}
		requireWritable(t, dir, len(c.ents))
	}
}

// A large last record with a zeroed sector in its middle looks like an interrupted write, so the next start must
// remove it and keep entry 1. See J1 in final/test/REGRESSIONS.md.
func TestRegression_J1_LastRecordLostASector(t *testing.T) {
	w := newLog(t, DefaultSegmentBytes)
	require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{entry(1, 1)}))
	require.NoError(t, w.Save(raftpb.HardState{}, []raftpb.Entry{bigEntry(2, 1, 5000)}))
	require.NoError(t, w.Close())
	path := lastSegment(t, w.dir)
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	require.NoError(t, err)
	_, err = f.WriteAt(make([]byte, sectorBytes), 3*sectorBytes)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	c, report, err := start(w.dir)
	require.NoError(t, err)
	require.True(t, report.Repaired)
	require.Equal(t, []uint64{1}, indexes(c.ents))
}

// A flipped byte is not a torn write. Wherever the byte is, no record may be dropped silently.
func TestRegression_J1_FlippedByteRefuses(t *testing.T) {
	v := newDamagedLog(t, 6)
	for at := range v.end() + 64 {
		damaged := bytes.Clone(v.bytes)
		damaged[at] ^= 0x20
		if rest := bytes.TrimLeft(damaged[at:], "\x00"); len(rest) == 0 {
			continue // This looks like a lost tail, which TestRegression_J1_CutOrZeroAtEveryByte covers.
		}
		c, report, err := start(v.with(t, damaged))
		// The log may open only if the byte is in padding, or if it follows the last record and looks like the
		// start of a torn one. Either way, all six entries must remain.
		if err == nil {
			require.True(t, !report.Repaired || at >= v.end(),
				"flipped byte %d cut the log off at %d", at, report.Offset)
			require.Len(t, c.ents, 6, "flipped byte %d", at)
			continue
		}
		var damage *DamageError
		require.ErrorAs(t, err, &damage, "flipped byte %d", at)
		require.False(t, damage.Torn)
		// The error must not point past the flipped byte. The first record is exempt, because it only sets the
		// running checksum, so damage to it may be noticed only at the second record.
		if at >= int(v.records[1].Offset) {
			require.LessOrEqual(t, int(damage.Offset), at)
		}
	}
}

// Only the last segment can have been in use when the power failed, so no other segment can be torn.
func TestRegression_J1_EarlierSegmentIsNeverRepaired(t *testing.T) {
	w := cutLog(t)
	require.NoError(t, w.Close())
	names, err := readWalNames(quiet, w.disk, w.dir)
	require.NoError(t, err)
	path := w.path(names[1])
	require.NoError(t, os.Truncate(path, int64(len(readFile(t, path)))-20))
	_, _, err = start(w.dir)
	var damage *DamageError
	require.ErrorAs(t, err, &damage)
	require.False(t, damage.Torn)
	require.Equal(t, path, damage.File)
}

// Every record that can be written must be readable. etcd 3.4 reads at most 10 MB. See J2 in
// final/test/REGRESSIONS.md.
func TestRegression_J2_RecordOfAnySizeIsReadAgain(t *testing.T) {
	w := newLog(t, DefaultSegmentBytes)
	huge := bigEntry(1, 1, 12_000_000)
	require.NoError(t, w.Save(state(1, 1, 0), []raftpb.Entry{huge, entry(2, 1)}))
	require.NoError(t, w.Close())
	c, err := reopen(w.dir)
	require.NoError(t, err)
	require.Equal(t, []raftpb.Entry{huge, entry(2, 1)}, c.ents)
}

// If a damaged length field claims a huge record, the decoder must not allocate memory for all of it. See J2 in
// final/test/REGRESSIONS.md.
func TestRegression_J2_MemoryIsBoundedByTheFile(t *testing.T) {
	const fileBytes = 1 << 20
	good := appendEmptyFrame(nil, 0, CrcType)
	good, _ = appendFrame(good, 0, MetadataType, bytesMessage(member))
	for _, length := range []int64{1 << 50, 1 << 40, fileBytes, int64(fileBytes - len(good) - 8)} {
		file := append(bytes.Clone(good), make([]byte, fileBytes-len(good))...)
		field := uint64(length) // The length is a multiple of 8, so there is no padding.
		binary.LittleEndian.PutUint64(file[len(good):], field)
		copy(file[len(good)+8:], "no record")

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		d := newDecoder(source{ReaderAt: bytes.NewReader(file), path: "lie.wal", size: fileBytes})
		err := scan(d, func(walpb.Record) error { return nil })
		runtime.ReadMemStats(&after)
		var damage *DamageError
		require.ErrorAs(t, err, &damage)
		require.EqualValues(t, len(good), damage.Offset)
		// The decoder reads the record and then the rest of the file. The limit leaves room for the
		// race detector, which needs more memory for both.
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(10*fileBytes), "a length of %d", length)
	}
}

// Every way of reading a log verifies the checksums and reports where one is wrong. See J3 in
// final/test/REGRESSIONS.md.
func TestRegression_J3_ChecksumErrorNamesFileAndOffset(t *testing.T) {
	w := cutLog(t)
	require.NoError(t, w.Close())

	// Damage the first entry of the second segment. The first segment has 3+4 records, and the second begins
	// with 3 more: crc, metadata and state.
	target := locate(t, w.dir)[3+4+3]
	b := readFile(t, target.File)
	b[target.Offset+100] ^= 1
	require.NoError(t, os.WriteFile(target.File, b, 0o600))

	_, valid := ValidSnapshotEntries(quiet, w.dir)
	_, read := reopen(w.dir)
	for name, err := range map[string]error{
		"ReadAll": read, "ValidSnapshotEntries": valid,
		"Scan": Scan(quiet, w.dir, func(Location, walpb.Record) error { return nil }),
	} {
		require.ErrorIs(t, err, ErrCRCMismatch, name)
		var damage *DamageError
		require.ErrorAs(t, err, &damage, name)
		require.Equal(t, target.File, damage.File, name)
		require.Equal(t, target.Offset, damage.Offset, name)
	}
}

// A log that was cut off between two records looks complete. Only the commit index and the database show that
// entries are missing. See J5 in final/test/REGRESSIONS.md.
func TestRegression_J5_ATailLostAtARecordBoundaryIsReported(t *testing.T) {
	v := newDamagedLog(t, 6)
	entry6 := v.records[len(v.records)-2]
	c, report, err := start(v.with(t, v.bytes[:entry6.Offset]))
	require.NoError(t, err)
	require.False(t, report.Repaired)
	last := c.ents[len(c.ents)-1].Index
	require.EqualValues(t, 5, last)

	// The arguments are the log's last index, the commit index, and the last index that the database has
	// applied.
	require.NoError(t, CheckComplete(last, c.state.Commit, 5))
	err = CheckComplete(last, c.state.Commit, 6)
	require.ErrorIs(t, err, ErrLostEntries)
	require.ErrorContains(t, err, "ends at index 5, the backend's consistent index is 6")
	require.ErrorContains(t, CheckComplete(5, 7, 0), "HardState.Commit is 7")
}

// For any input, the decoder must return records followed by either io.EOF or a *DamageError whose
// offset is inside the file.
func FuzzDecoder(f *testing.F) {
	b := appendEmptyFrame(nil, 0, CrcType)
	b, crc := appendFrame(b, 0, MetadataType, bytesMessage(member))
	f.Add(b)
	b, _ = appendFrame(b, crc, StateType, state(1, 2, 3))
	f.Add(append(b, make([]byte, 100)...))
	f.Add(appendEmptyFrame(nil, 0, CrcType)[:12]) // without its padding
	f.Fuzz(func(t *testing.T, b []byte) {
		d := newDecoder(source{ReaderAt: bytes.NewReader(b), path: "fuzz.wal", size: int64(len(b))})
		for {
			_, err := d.decode()
			if err == nil {
				continue
			}
			var damage *DamageError
			if err != io.EOF {
				require.ErrorAs(t, err, &damage)
				require.LessOrEqual(t, damage.Offset, int64(len(b)+7), "the padding of the last record may be missing")
			}
			return
		}
	})
}
