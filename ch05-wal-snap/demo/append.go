package demo

import (
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var (
	appendAbout = lang.Text{EN: "the bytes of a record, and which Save syncs", ZH: "記錄的位元組；哪些Save需要fsync"}
	appendCalls = lang.Text{
		EN: "1. Four calls to Save, and the disk calls that each one makes:",
		ZH: "1. 四次呼叫Save，以及每一次對磁碟做了什麼：",
	}
	appendBytes = lang.Text{
		EN: "2. The beginning of the file, one record per line:",
		ZH: "2. 檔案的開頭，一行是一筆記錄：",
	}
	appendCrash = lang.Text{
		EN: "3. The member crashes just after it has saved entry 1. What a restart finds:",
		ZH: "3. 成員剛存好條目1就當機了，重新啟動時讀到：",
	}
)

// playAppend shows which disk calls the log's Save method makes, the bytes that it writes, and
// what is left of them after a crash.
func playAppend(story lang.Story) error {
	story.Title(appendCalls)
	m := newMember(0, 2*largeSegment)
	must(m.startWith(0))

	var moments []saveMoment
	saves := 0
	save := func(what string, state raftpb.HardState, entries []raftpb.Entry) string {
		var calls []string
		saves++
		m.disk.SetBefore(func(call simdisk.Call) error {
			calls = append(calls, string(call.Op))
			moments = append(moments, saveMoment{save: saves, before: call.Op, segment: m.segment()})
			return nil
		})
		defer m.disk.SetBefore(nil)

		must(m.log.Save(state, entries))
		moments = append(moments, saveMoment{save: saves, before: "return", segment: m.segment()})
		story.Show("%-18s %v", what, calls)
		return strings.Join(calls, " ")
	}

	var batch []raftpb.Entry
	for i := range uint64(100) {
		batch = append(batch, raftpb.Entry{Index: i + 2, Term: 1})
	}

	one := save("1 entry:", committed(0), []raftpb.Entry{{Index: 1, Term: 1, Data: []byte("to")}})
	afterOne := m.segment()
	many := save("100 entries:", committed(1), batch)
	commit := save("only Commit:", committed(101), nil)
	save("Term and Vote:", raftpb.HardState{Term: 2, Vote: 3, Commit: 101}, nil)
	drawSaves(story, moments, m.segment().Seen)

	story.Title(appendBytes)
	const shownBytes = 120 // this is where the first Save ends
	must(m.wal.Scan(walDir, func(at wal.Location, rec walpb.Record) error {
		if at.Offset < shownBytes {
			segment := play.Get(fileutil.ReadFile(m.disk, at.File))
			frame := segment[at.Offset:][:at.Bytes]
			story.Show("%3d  %-8s  %x  %x", at.Offset, wal.TypeName(rec.Type), frame[:8], frame[8:])
		}
		return nil
	}))

	story.Title(appendCrash)
	story.Show("kill -9:   %v", logOf(afterOne.Seen).Restart.Entries)
	story.Show("power cut: %v", logOf(afterOne.Durable).Restart.Entries)

	check(one == many && commit == "", "a batch costs one sync, and a commit index none")
	return nil
}
