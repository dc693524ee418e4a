package wal

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var damageBits = flag.Int("damage.bits", 1, "damage matrix of the small log: flip each n-th bit; 1 = all")

var damageSegment = flag.Int64("damage.segment", 24<<10, "bytes of a segment of the large log of the damage matrix")

// sampleLog is a log that was completely written and synced, before it is damaged.
type sampleLog struct {
	names   []string // file names of the segments
	bytes   [][]byte
	records []Location
	indexes []uint64 // the entry index of each record, or 0 if the record is not an entry
	ents    []raftpb.Entry
	state   raftpb.HardState
}

func readSample(t *testing.T, dir string) (s sampleLog) {
	c, err := reopen(dir)
	require.NoError(t, err)
	s.ents, s.state = c.ents, c.state
	paths, err := filepath.Glob(filepath.Join(dir, "*"+segmentSuffix))
	require.NoError(t, err)
	for _, p := range paths {
		s.names, s.bytes = append(s.names, filepath.Base(p)), append(s.bytes, readFile(t, p))
	}
	require.NoError(t, Scan(quiet, dir, func(l Location, rec walpb.Record) error {
		l.File = filepath.Base(l.File)
		s.records = append(s.records, l)
		var e raftpb.Entry
		if rec.Type == EntryType {
			require.NoError(t, e.Unmarshal(rec.Data))
		}
		s.indexes = append(s.indexes, e.Index)
		return nil
	}))
	return s
}

// end returns the offset after the last record of a segment.
func (s sampleLog) end(segment int) (end int) {
	for _, l := range s.records {
		if l.File == s.names[segment] {
			end = int(l.Offset + l.Bytes)
		}
	}
	return end
}

// damage describes a change to one segment.
type damage struct {
	kind     string
	segment  int
	from, to int // the changed bytes, which for a truncation or a zeroed tail reach the end of the file
	bytes    []byte
}

// lostSector is the only kind of damage in the middle of a log that a power cut can cause.
const lostSector = "a sector is lost"

func (d damage) String() string {
	return fmt.Sprintf("%s, segment %d, bytes %d to %d", d.kind, d.segment, d.from, d.to)
}

// These are the possible outcomes of starting with a damaged log.
const (
	whole            = "opens, nothing lost"
	wholeRepair      = "repaired, nothing lost"
	stateLost        = "last HardState lost"
	shortReported    = "entries lost, CheckComplete reports it"
	refusedHead      = "refused: head of a segment"
	refusedCRC       = "refused: checksum"
	refusedShape     = "refused: there is no record"
	refusedWrongType = "refused: type and data do not match"
	refusedOther     = "refused: only the head is left"
)

const headMissing = "before its crc and metadata"

var outcomes = []string{
	whole, wholeRepair, stateLost, shortReported,
	refusedHead, refusedCRC, refusedShape, refusedWrongType, refusedOther,
}

// matrix damages a log in many ways and counts the outcomes.
type matrix struct {
	t     *testing.T
	s     sampleLog
	where Config
	count map[string]map[string]int // kind of damage → outcome
}

func newMatrix(t *testing.T, s sampleLog) *matrix {
	return &matrix{t: t, s: s, count: map[string]map[string]int{}}
}

// writeDamaged writes the log to a new disk, with one damaged segment.
func (m *matrix) writeDamaged(d damage) {
	disk := steadyDisk()
	require.NoError(m.t, disk.MkdirAll(testDir))
	for i, name := range m.s.names {
		b := m.s.bytes[i]
		if i == d.segment {
			b = d.bytes
		}
		f, err := disk.OpenFile(filepath.Join(testDir, name), os.O_RDWR|os.O_CREATE, fileutil.PrivateFileMode)
		require.NoError(m.t, err)
		_, err = f.WriteAt(b, 0)
		require.NoError(m.t, errors.Join(err, f.Sync(), f.Close()))
	}
	m.where = on(disk, 4096)
}

func (m *matrix) try(d damage) {
	m.writeDamaged(d)
	outcome := m.outcome(d)
	if m.count[d.kind] == nil {
		m.count[d.kind] = map[string]int{}
	}
	m.count[d.kind][outcome]++
}

// outcome starts a member with the damaged log. Its database has applied every entry.
func (m *matrix) outcome(d damage) string {
	t, s := m.t, m.s
	c, report, err := startOn(m.where, testDir)
	if err != nil {
		return m.refusal(d, err)
	}
	applied := s.ents[len(s.ents)-1].Index
	require.LessOrEqual(t, len(c.ents), len(s.ents), "%v: entries were invented", d)
	for i, e := range c.ents {
		require.Equal(t, s.ents[i], e, "%v: a gap without an error, or an entry that was never written", d)
	}
	if len(c.ents) < len(s.ents) {
		m.onlyTheEnd(d, len(c.ents))
		err := CheckComplete(uint64(len(c.ents)), c.state.Commit, applied)
		require.ErrorIs(t, err, ErrLostEntries, "%v", d)
		require.ErrorContains(t, err, fmt.Sprintf("ends at index %d, the backend's consistent index is %d", len(c.ents), applied))
		return shortReported
	}
	require.NoError(t, CheckComplete(uint64(len(c.ents)), c.state.Commit, applied))
	switch {
	case c.state != s.state:
		m.onlyTheEnd(d, len(c.ents))
		return stateLost
	case report.Repaired:
		return wholeRepair
	}
	return whole
}

// onlyTheEnd checks a log that opened although records are missing. That is allowed only if the damage
// is a lost sector or reaches the end of the log, and all records before the damage have survived.
func (m *matrix) onlyTheEnd(d damage, kept int) {
	t, s := m.t, m.s
	require.Equal(t, len(s.names)-1, d.segment, "%v: only the last segment may be torn", d)
	lastRecord := s.records[len(s.records)-1]
	for i, l := range s.records {
		if gone := s.indexes[i] > uint64(kept); gone {
			require.Greater(t, int(l.Offset+l.Bytes), d.from, "%v: entry %d was before the damage", d, s.indexes[i])
		}
	}
	isFollowed := d.to < len(s.bytes[d.segment]) && d.to <= s.end(d.segment)
	if isFollowed && d.kind != lostSector {
		require.GreaterOrEqual(t, d.to, int(lastRecord.Offset)+1, "%v: a gap without an error: records after the damage were dropped", d)
	}
}

// refusal checks that the error names the file, a byte at or before the damage, and the cause.
func (m *matrix) refusal(d damage, err error) string {
	t := m.t
	if errors.Is(err, ErrSnapshotNotFound) { // only the head of the log is left
		m.onlyTheEnd(d, 0)
		return refusedOther
	}
	var damage *DamageError
	require.ErrorAs(t, err, &damage, "%v", d)
	require.False(t, damage.Torn, "%v: a torn log should have been repaired: %v", d, err)
	require.Contains(t, err.Error(), fmt.Sprintf("byte %d", damage.Offset))
	at := slices.Index(m.s.names, filepath.Base(damage.File))
	// If the end of a file is missing, the error is at the beginning of the next file.
	require.True(t, at == d.segment || at == d.segment+1, "%v: blamed on %s", d, damage.File)
	laterNoticed := errors.Is(err, ErrWrongType) || errors.Is(err, ErrMetadataConflict) ||
		strings.Contains(err.Error(), headMissing)
	if at == d.segment && damage.Offset > 0 && !laterNoticed { // Those errors are noticed only at a later record.
		// The first checksum cannot be checked; the error is at the next one.
		latest := max(d.to, int(m.s.records[1].Offset))
		require.LessOrEqual(t, int(damage.Offset), latest, "%v: blamed on byte %d", d, damage.Offset)
	}
	switch {
	case strings.Contains(err.Error(), headMissing):
		return refusedHead
	case laterNoticed:
		return refusedWrongType
	case errors.Is(err, ErrCRCMismatch):
		return refusedCRC
	}
	return refusedShape
}

// table returns the outcomes as text.
func (m *matrix) table() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d segments, %d entries, %d bytes of records\n", len(m.s.names), len(m.s.ents), m.written())
	for _, kind := range slices.Sorted(maps.Keys(m.count)) {
		sum := 0
		for _, n := range m.count[kind] {
			sum += n
		}
		fmt.Fprintf(&b, "%-34s %6d positions\n", kind, sum)
		for _, o := range outcomes {
			if n := m.count[kind][o]; n > 0 {
				fmt.Fprintf(&b, "    %6d  %s\n", n, o)
			}
		}
	}
	return b.String()
}

func (m *matrix) written() (sum int) {
	for i := range m.s.names {
		sum += m.s.end(i)
	}
	return sum
}

// withChange returns a changed copy of a segment.
func (s sampleLog) withChange(segment int, change func(b []byte)) []byte {
	b := bytes.Clone(s.bytes[segment])
	change(b)
	return b
}

// TestDamageMatrixOfASmallLog damages a small log at every byte, including a few bytes past its end. At each
// byte it truncates the file, zeroes the rest of the file, zeroes the byte, and flips each bit (or fewer, with
// -damage.bits). Each call of try checks that opening the log either fails or returns a prefix of its entries,
// and that CheckComplete reports any lost entries.
func TestDamageMatrixOfASmallLog(t *testing.T) {
	testenv.Long(t)
	w := newLog(t, 4096)
	for i := uint64(1); i <= 4; i++ {
		require.NoError(t, w.Save(state(1, 1, i-1), []raftpb.Entry{entry(i, 1)}))
	}
	require.NoError(t, w.Close())
	m := newMatrix(t, readSample(t, w.dir))
	file := m.s.bytes[0]
	for at := range m.s.end(0) + 16 {
		m.try(damage{"file cut off at a byte", 0, at, len(file), file[:at]})
		m.try(damage{"zeros from a byte on", 0, at, len(file), m.s.withChange(0, func(b []byte) { clear(b[at:]) })})
		m.try(damage{"one byte zero", 0, at, at + 1, m.s.withChange(0, func(b []byte) { b[at] = 0 })})
		for bit := at % *damageBits; bit < 8; bit += *damageBits {
			m.try(damage{"one bit flipped", 0, at, at + 1, m.s.withChange(0, func(b []byte) { b[at] ^= 1 << bit })})
		}
	}
	t.Logf("the small log\n%s", m.table())

	// Each of these outcomes must have occurred at least once, or the test would not cover it.
	m.requireOutcomes(whole, wholeRepair, stateLost, shortReported,
		refusedHead, refusedCRC, refusedShape, refusedWrongType)
}

// TestDamageMatrixOfALargeLog damages every sector of a log with several segments. It zeroes the
// sector, fills it with junk, flips one bit, zeroes the rest of the file, and truncates the file.
// Opening the log must either fail, or return a prefix of its entries.
func TestDamageMatrixOfALargeLog(t *testing.T) {
	testenv.Long(t)
	w := newLog(t, *damageSegment)
	for i := uint64(1); len(w.locks) < 4 || w.encoder.end() < *damageSegment/2; i++ {
		size := []int{20, 200, 1500, 9000}[i%4]
		require.NoError(t, w.Save(state(i/50+1, 1, i-1), []raftpb.Entry{bigEntry(i, i/50+1, size)}))
	}
	require.NoError(t, w.Close())
	m := newMatrix(t, readSample(t, w.dir))
	junk := bytes.Repeat([]byte{0xa5}, sectorBytes)
	for segment, file := range m.s.bytes {
		for at := 0; at < m.s.end(segment); at += sectorBytes {
			to := min(at+sectorBytes, len(file))
			lost := m.s.withChange(segment, func(b []byte) { clear(b[at:to]) })
			m.try(damage{lostSector, segment, at, to, lost})

			overwritten := m.s.withChange(segment, func(b []byte) { copy(b[at:to], junk) })
			m.try(damage{"a sector holds something else", segment, at, to, overwritten})

			flipped := m.s.withChange(segment, func(b []byte) { b[(at+to)/2] ^= 0x10 })
			m.try(damage{"a bit of a sector flipped", segment, at, to, flipped})

			zeroTail := m.s.withChange(segment, func(b []byte) { clear(b[at:]) })
			m.try(damage{"zeros from a sector on", segment, at, len(file), zeroTail})

			m.try(damage{"file cut off at a sector", segment, at, len(file), file[:at]})
		}
	}
	t.Logf("the large log\n%s", m.table())

	// Each of these outcomes must have occurred at least once, or the test would not cover it.
	m.requireOutcomes(shortReported, refusedHead, refusedCRC, refusedShape)
}

// requireOutcomes checks that these outcomes happened; otherwise the test would not cover them.
func (m *matrix) requireOutcomes(wanted ...string) {
	for _, o := range wanted {
		n := 0
		for _, byKind := range m.count {
			n += byKind[o]
		}
		require.NotZero(m.t, n, "no damage led to %q", o)
	}
}
