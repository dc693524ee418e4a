package demo

import (
	"bytes"
	"fmt"
	"runtime"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var (
	readAbout    = lang.Text{EN: "replaced entries, and five kinds of damage", ZH: "被取代的條目，以及五種損壞"}
	readReplaced = lang.Text{
		EN: "1. A member saves three entries. Then a new leader sends a different entry 2:",
		ZH: "1. 成員儲存了三個條目，之後新的Leader送來另一個條目2：",
	}
	readTorn = lang.Text{
		EN: "2. Another log has three entries. Entry 3 crosses byte 512, and the rest is zeros:",
		ZH: "2. 另一份日誌有三個條目，條目3跨過了位置512，而從512起全是零：",
	}
	readChanged = lang.Text{
		EN: "3. Instead, one byte of entry 2 changes:",
		ZH: "3. 換一種損壞，條目2有一個位元組變了：",
	}
	readLost = lang.Text{
		EN: "4. Instead, the log ends exactly before entry 2, which the database has applied:",
		ZH: "4. 再換一種，日誌恰好在條目2之前結束，而資料庫已經套用了條目2：",
	}
	readZeroLength = lang.Text{
		EN: "5. Instead, the length field of entry 2 is zero. Entry 3 is intact:",
		ZH: "5. 再換一種，條目2的長度欄位變成零，條目3完好：",
	}
	readLongLength = lang.Text{
		EN: "6. Instead, one bit of that field flips, and adds 32 MiB to the length:",
		ZH: "6. 再換一種，這個欄位有一個位元翻轉，長度多了32 MiB：",
	}
)

// These constants describe the log of [undamagedMember].
const (
	sectorBytes = 512         // the unit in which the disk writes
	entry2      = 112         // the offset of entry 2, which begins with its length field
	entry2Data  = entry2 + 20 // an offset within the data of entry 2
)

// playRead shows how ReadAll handles overwritten entries, and then five kinds of damage.
func playRead(story lang.Story) error {
	zeros := make([]byte, sectorBytes)

	story.Drawing("log", logWords)
	showReplaced(story)
	story.Draw("intact", replayOf(undamagedMember().segment().Seen), isSaved.With(3))
	showRepair(story, readTorn, "cut", damage{at: sectorBytes, bytes: zeros})
	showRepair(story, readChanged, "changed", damage{at: entry2Data, bytes: []byte("X")})
	showLost(story, damage{at: entry2, bytes: zeros})
	showLength(story, readZeroLength, "zero length", damage{at: entry2, bytes: zeros[:8]})
	showLength(story, readLongLength, "long length", damage{at: entry2 + 3, bytes: []byte{2}})
	drawLostSector(story)
	return nil
}

func showReplaced(story lang.Story) {
	story.Title(readReplaced)
	m := newMember(0, largeSegment)
	must(m.startWith(1))
	story.Draw("saved", replayOf(m.segment().Seen), isSaved.With(1))

	must(m.log.Save(committed(1), []raftpb.Entry{{Index: 2, Term: 1}, {Index: 3, Term: 1}}))
	story.Draw("appended", replayOf(m.segment().Seen), isAppended)

	must(m.log.Save(raftpb.HardState{Term: 2, Commit: 1}, []raftpb.Entry{{Index: 2, Term: 2}}))
	must(m.log.Close())

	must(m.showRecords(story))
	m.showReadAll(story)
	story.Draw("replaced", replayOf(m.segment().Seen), isReplaced)
}

// showRepair damages a log as described by d, and shows the results of ReadAll and then of Repair.
func showRepair(story lang.Story, headline lang.Text, name string, d damage) {
	story.Title(headline)
	m := memberWith(d)
	m.showReadAll(story)
	f := d.frame(m, name, 0)
	story.Draw(name, f, f.sentence())

	report, err := m.wal.Repair(walDir)
	done := fmt.Sprintf("cut off at byte %d, copy in %s", report.Offset, short(report.Backup))
	story.Show("Repair:  %s", result(done, err))
	if report.Repaired {
		m.showReadAll(story)
		story.Draw("repaired "+name, replayOf(m.segment().Seen), isRepaired.With(report.Offset))
	}
}

// showLost shows a log that ReadAll accepts as intact, although the log is missing an entry that the
// database has already applied.
func showLost(story lang.Story, d damage) {
	story.Title(readLost)
	m := memberWith(d)
	m.showReadAll(story)

	must(m.start())
	const consistentIndex = 2
	_, err := m.log.Load(raftpb.Snapshot{}, consistentIndex)
	story.Show("restart: %s", result("ok", err))
	f := d.frame(m, "lost", consistentIndex)
	story.Draw("lost", f, f.sentence())
}

// showLength shows how ReadAll handles a corrupt length field. It also prints a message if ReadAll
// allocates a huge buffer, which happens only if someone has changed the decoder to trust the field.
func showLength(story lang.Story, headline lang.Text, name string, d damage) {
	story.Title(headline)
	m := memberWith(d)

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	m.showReadAll(story)
	runtime.ReadMemStats(&after)

	f := d.frame(m, name, 0)
	if after.TotalAlloc-before.TotalAlloc >= 32<<20 {
		story.Show("memory:  32 MiB or more, for a file of %d bytes", largeSegment)
		f.Allocated = 32
	}
	story.Draw(name, f, f.sentence())
}

func (m *member) showReadAll(story lang.Story) {
	story.Show("ReadAll: %s", result(readFrom(m.wal.Open, walpb.Snapshot{})))
}

// damage describes how to corrupt a log, by overwriting part of it.
type damage struct {
	at    int    // byte offset in the file at which the damage begins
	bytes []byte // what to write there
}

// undamagedMember returns a stopped member that has a log of three entries. Entry 3 is long enough to
// reach into the second sector of the disk, so a power failure can tear it.
func undamagedMember() *member { return memberWithData(332) }

// memberWithData returns a stopped member that has a log of three entries, the last of which has the
// given number of bytes of data.
func memberWithData(size int) *member {
	m := newMember(0, largeSegment)
	must(m.startWith(2))

	long := raftpb.Entry{Index: 3, Term: 1, Data: bytes.Repeat([]byte("x"), size)}
	must(m.log.Save(committed(2), []raftpb.Entry{long}))
	must(m.log.Close())
	return m
}

// memberWith is like undamagedMember, but the log has the given damage.
func memberWith(d damage) *member {
	m := undamagedMember()
	must(m.write(firstSegment, int64(d.at), d.bytes))
	return m
}
