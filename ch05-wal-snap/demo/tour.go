package demo

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var story lang.Story // of the tour

// Tour writes a log and shows it byte by byte, tears its last record, and reads
// back everything that was acknowledged. Then it shows damage that no crash causes, and the three
// kinds of files that are called snapshot.
func Tour(out lang.Story) error {
	story, root = out, scene.Get(os.MkdirTemp("", "ch05-"))
	defer os.RemoveAll(root)
	dir, db, files = filepath.Join(root, "wal"), filepath.Join(root, "db"), snap.New(quiet, root)
	segment = filepath.Join(dir, "0000000000000000-0000000000000000.wal")
	records := showSave()
	showTornRecord(records[len(records)-1])
	showFlippedBit(records[5].Offset)
	showLostEntries(records[5].Offset)
	showSnapshots()
	showReceivedDatabase()

	story.Next(next...)
	return nil
}

func showSave() []wal.Location {
	story.Scene(saveScene)
	w, err := wal.Create(quiet, dir, []byte("me"))
	must(err)
	for i, word := range []string{"to", "be", "read"} {
		save(w, uint64(i+1), word)
	}
	must(w.Close())
	records := show()
	story.Explain(saveMeaning)
	return records
}

func showTornRecord(last wal.Location) {
	story.Scene(tornScene)
	w, _, err := open()
	must(err)
	save(w, 4, "again")
	must(w.Close())
	overwrite(last.Offset+last.Bytes+20, make([]byte, 100)) // the file was preallocated: zeros where nothing arrived
	_, _, err = open()
	printLine("open:  ", err)
	check(errors.Is(err, wal.ErrTorn), "half a record at the end is torn")
	report, err := wal.Repair(quiet, dir)
	must(err)
	printLine("repair: cut off at byte", report.Offset, "and kept as", report.Backup)
	words := read()
	printLine("read:  ", words)
	check(strings.Join(words, " ") == "to be read", "what was synced is there")
	story.Explain(tornMeaning)
}

func showFlippedBit(secondEntry int64) {
	story.Scene(flippedScene)
	overwrite(secondEntry+24, []byte("X"))
	_, _, err := open()
	printLine("open:  ", err)
	check(errors.Is(err, wal.ErrCRCMismatch) && !errors.Is(err, wal.ErrTorn), "a flipped bit is not a torn write")
	_, err = wal.Repair(quiet, dir)
	check(err != nil, "Repair must refuse where it would have to guess")
}

func showLostEntries(secondEntry int64) {
	story.Scene(lostScene)
	must(os.Truncate(segment, secondEntry))
	words := read()
	err := wal.CheckComplete(uint64(len(words)), 1, 3)
	printLine("read:  ", words)
	printLine("check: ", err)
	story.Explain(lostMeaning)
	check(errors.Is(err, wal.ErrLostEntries), "a consistent index beyond the log's end is an error")
}

func showSnapshots() {
	story.Scene(namedScene)
	w, _, err := open()
	must(err)
	save(w, 2, "be") // this also commits entry 1
	must(files.SaveSnap(snapshot(1)))
	must(w.SaveSnapshot(walpb.Snapshot{Index: 1, Term: 1}))
	must(w.Close())
	must(files.SaveSnap(snapshot(2)))
	printLine("files: ", list(".snap"))
	start := startFrom()
	printLine("start:  index", start.Metadata.Index)
	story.Explain(namedMeaning)
	check(start.Metadata.Index == 1, "a snapshot that the log does not name is an orphan")
}

func showReceivedDatabase() {
	story.Scene(receivedScene)
	must(os.WriteFile(db, []byte("keys up to entry 2"), 0o600))
	_, err := files.SaveDBFrom(strings.NewReader("keys up to entry 9"), 9)
	must(err)
	must(files.SaveSnap(snapshot(9)))
	nameInLog(9)
	printLine("files: ", list("db"), "and", snap.FileName(1, 9))
	start := startFrom()
	replaced, err := files.RecoverDB(*start, 2, "db")
	must(err)
	keys, err := os.ReadFile(db)
	must(err)
	printLine("start:  index", start.Metadata.Index)
	printLine("db:    ", string(keys))
	story.Explain(receivedMeaning)
	check(replaced && string(keys) == "keys up to entry 9", "a restart finds the database that came with a snapshot")
}

// The files of the tour.
var (
	quiet                  = slog.New(slog.DiscardHandler)
	root, dir, segment, db string
	files                  *snap.Snapshotter
)

// show prints every record: its offset, its type, and its bytes in the file.
func show() (records []wal.Location) {
	file, err := os.Open(segment)
	must(err)
	defer file.Close()
	story.Show("  byte  record    length, padding   type 08, checksum 10, data 1a, padding")
	must(wal.Scan(quiet, dir, func(l wal.Location, rec walpb.Record) error {
		records = append(records, l)
		frame := make([]byte, l.Bytes)
		_, err := file.ReadAt(frame, l.Offset)
		story.Show("%6d  %-8s  %x  %x", l.Offset, wal.TypeName(rec.Type), frame[:8], frame[8:])
		return err
	}))
	return records
}

// overwrite changes bytes of the segment, as a crash or a bad disk would.
func overwrite(offset int64, b []byte) {
	f, err := os.OpenFile(segment, os.O_WRONLY, 0)
	must(err)
	_, err = f.WriteAt(b, offset)
	must(errors.Join(err, f.Close()))
}

func save(w *wal.WAL, index uint64, word string) {
	must(w.Save(raftpb.HardState{Term: 1, Vote: 1, Commit: index - 1}, []raftpb.Entry{{Index: index, Term: 1, Data: []byte(word)}}))
}

func snapshot(index uint64) raftpb.Snapshot {
	return raftpb.Snapshot{Data: []byte("{}"), Metadata: raftpb.SnapshotMetadata{Index: index, Term: 1}}
}

// nameInLog makes a snapshot valid: it saves its record, and a commit index that includes it.
func nameInLog(index uint64) {
	w, _, err := open()
	must(err)
	must(w.SaveSnapshot(walpb.Snapshot{Index: index, Term: 1}))
	must(w.Save(raftpb.HardState{Term: 1, Vote: 1, Commit: index}, nil))
	must(w.Close())
}

// startFrom returns the snapshot from which a start begins.
func startFrom() *raftpb.Snapshot {
	named, err := wal.ValidSnapshotEntries(quiet, dir)
	must(err)
	start, err := files.LoadNewestAvailable(named)
	must(err)
	return start
}

// open opens the log and returns it, ready for Save, with the words in it.
func open() (w *wal.WAL, words []string, err error) {
	if w, err = wal.Open(quiet, dir, walpb.Snapshot{}); err != nil {
		return nil, nil, err
	}
	_, _, entries, err := w.ReadAll()
	if err != nil {
		return nil, nil, errors.Join(err, w.Close())
	}
	for _, e := range entries {
		words = append(words, string(e.Data))
	}
	return w, words, nil
}

func read() []string {
	w, words, err := open()
	must(err)
	must(w.Close())
	return words
}

// list returns the names with this suffix, separated by spaces.
func list(suffix string) string {
	paths, err := filepath.Glob(filepath.Join(root, "*"+suffix))
	must(err)
	for i, p := range paths {
		paths[i] = filepath.Base(p)
	}
	return strings.Join(paths, " ")
}

// printLine prints a line. It shows file names without the temporary directory of this
// demonstration.
func printLine(s ...any) {
	story.Show("%s", strings.TrimSpace(strings.ReplaceAll(fmt.Sprintln(s...), root+string(filepath.Separator), "")))
}

// What the demonstration explains, in the order in which it is printed.
var (
	saveScene = lang.Text{
		EN: "1. Three words are saved. This is the file, one record a line, in hexadecimal:",
		ZH: "1. 儲存三個單字。下面是日誌檔案的內容，一行是一筆記錄，位元組以十六進位表示：",
	}
	saveMeaning = lang.Text{
		EN: "For each word there is an entry and a state (HardState). Save writes both and syncs the disk once; only then is the client answered.",
		ZH: "每個單字有一筆entry（條目）和一筆state（HardState）。Save寫入兩者並同步磁碟一次，之後才會回覆客戶端。",
	}
	tornScene = lang.Text{
		EN: "2. The power fails while a fourth word is written. Only 20 bytes of its record reach the disk:",
		ZH: "2. 寫入第四個單字時斷電，它的記錄只有20個位元組寫入磁碟：",
	}
	tornMeaning = lang.Text{
		EN: "The last record is not complete, so the repair cuts the log off there. The fourth word, \"again\", is gone. No client was told that it was saved, because Save had not returned. The words before it are all there.",
		ZH: "開啟日誌時發現最後一筆記錄不完整，修復時就從那裡截斷。第四個單字「again」遺失了；但是Save還沒有完成，所以沒有客戶端收到成功的回覆。之前的單字都還在。",
	}
	flippedScene = lang.Text{
		EN: "3. A bit of the second entry changes. No crash does that, so the log is not repaired but refused:",
		ZH: "3. 第二個條目有一個位元改變了。當機不會造成這種損壞，所以不修復，而是拒絕開啟日誌：",
	}
	lostScene = lang.Text{
		EN: "4. The end of the log is lost, exactly between two records. What is left can be read without error:",
		ZH: "4. 日誌的後半段遺失，而且正好從兩筆記錄之間斷開。剩下的部分讀取時沒有錯誤：",
	}
	lostMeaning = lang.Text{
		EN: "Only the database shows that entries are missing: it has applied entry 3, and the log ends at entry 1.",
		ZH: "只有和資料庫比較，才會發現條目遺失了：資料庫已經套用到條目3，日誌卻只到條目1。",
	}
	namedScene = lang.Text{
		EN: "5. A snapshot is first a file, then a record in the log. The second one has a crash in between:",
		ZH: "5. 儲存快照分兩步：先寫入檔案，再在日誌中追加記錄。儲存第二個快照時，在兩步之間當機：",
	}
	namedMeaning = lang.Text{
		EN: "A restart uses only snapshots that the log names, so it begins with the first one.",
		ZH: "重新啟動時，只使用日誌中有記錄的快照，所以從第一個快照開始。",
	}
	receivedScene = lang.Text{
		EN: "6. The leader sends a snapshot at index 9 with a database. The member crashes before it uses them:",
		ZH: "6. Leader送來索引9的快照和資料庫。成員還沒使用它們就當機：",
	}
	receivedMeaning = lang.Text{
		EN: "The restart finds that the database is older than the snapshot, and puts the received one in its place.",
		ZH: "重新啟動時發現原有的資料庫比快照舊，所以換成收到的資料庫。",
	}
)

var next = []lang.Command{
	{Line: "go run ./ch05-wal-snap list", What: lang.Text{EN: "scenes for the sections of the book", ZH: "對應書中各節的場景"}},
	{Line: "go run ./ch05-wal-snap sim -seeds 100", What: lang.Text{EN: "whole clusters on this log, with power failures", ZH: "模擬整個叢集使用這種日誌，隨時可能斷電"}},
	{Line: "go run ./ch05-wal-snap/cmd/raftexample -help", What: lang.Text{EN: "a small key-value store that survives a crash", ZH: "當機後資料仍在的小型鍵值儲存"}},
	{Line: "go run ./labs start 5A ../wal-lab", What: lang.Text{EN: "decide yourself when a log may be repaired", ZH: "自己動手寫：何時可以修復日誌"}},
}
