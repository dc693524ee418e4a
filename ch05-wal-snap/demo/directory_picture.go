package demo

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// A directory is one frame of the "directory" picture. It shows a member's files, and the result of
// reading them.
type directory struct {
	Call  string    `json:"call,omitempty"` // the disk call after which the power fails, if any
	Files []file    `json:"files"`
	Asked string    `json:"asked,omitempty"` // the name of the function that reads the files, or "" for a restart
	Found []outcome `json:"found,omitempty"` // the possible results of reading the files
}

// A file describes a file or, if its path ends in a slash, a directory.
type file struct {
	Path     string `json:"path"`
	Unnamed  bool   `json:"unnamed,omitempty"`  // whether its name has yet to be synced
	Unsynced bool   `json:"unsynced,omitempty"` // whether its contents have yet to be synced
	Locked   bool   `json:"locked,omitempty"`
	Gone     bool   `json:"gone,omitempty"` // whether it has just been removed

	// These fields are set only for a segment of the write-ahead log.
	Records string `json:"records,omitempty"` // the labels of its records, separated by spaces
	Synced  int    `json:"synced,omitempty"`  // how many of the records are on disk
	Zeros   bool   `json:"zeros,omitempty"`   // whether unused space follows them

	// Applied is the index of the last log entry applied to a database. It is unset for other files.
	Applied int `json:"applied,omitempty"`
}

// An outcome is one result of reading a member's files.
type outcome struct {
	Text  string `json:"text"`            // the result, as the demo prints it
	Wrong bool   `json:"wrong,omitempty"` // whether the member lost something without reporting an error
}

// directory returns a frame that shows the member's current files.
func (m *member) directory() directory {
	var d directory
	for _, l := range m.disk.List() {
		f := file{
			Path:     short(l.Path),
			Unnamed:  !l.Named,
			Unsynced: !slices.Equal(l.Seen, l.Durable),
			Locked:   l.Locked,
		}
		switch {
		case l.Path == "/member":
			continue
		case l.IsDir:
			f.Path += "/"
		case strings.HasPrefix(l.Path, walDir):
			seen, _ := recordsOf(l.Seen)
			synced, _ := recordsOf(l.Durable)
			for _, r := range seen {
				f.Records = strings.TrimSpace(f.Records + " " + r.Text)
			}
			f.Synced = len(synced)
			f.Zeros = len(l.Seen) > endOf(seen)
		case strings.HasSuffix(l.Path, "db"):
			f.Applied = int(l.Seen[0])
		}
		d.Files = append(d.Files, f)
	}
	return d
}

// since compares d with an earlier frame. It returns d with the files that have been removed in the
// meantime added back and marked as gone.
func (d directory) since(before directory) directory {
	for _, f := range before.Files {
		if !slices.ContainsFunc(d.Files, func(now file) bool { return now.Path == f.Path }) {
			f.Gone, f.Locked = true, false
			d.Files = append(d.Files, f)
		}
	}
	slices.SortFunc(d.Files, func(a, b file) int { return cmp.Compare(a.Path, b.Path) })
	return d
}

// gives returns a copy of d that shows text as the result of reading the files. The asked argument
// names the function that read them, or is "" for a restart. If wrong is true, the result is marked
// as a silent loss of data.
func (d directory) gives(asked, text string, wrong bool) directory {
	d.Asked = asked
	d.Found = []outcome{{Text: text, Wrong: wrong}}
	return d
}

// draw draws a frame for each disk call. Frame i shows the files as they are after calls[i]. It also
// shows found[i], the possible results of a restart if the power fails at that point.
func (p powerCuts) draw(story lang.Story, calls []simdisk.Call, found [][]string) {
	story.Drawing("directory", withWords(directoryWords, map[string]lang.Text{"hint": powerCutHint}))

	// Run the action once more, without a power failure. The hook runs before each call, so it sees
	// the files as the previous call left them.
	m := newMember(0, p.segmentBytes)
	must(p.before(m))
	var before []directory
	m.disk.SetBefore(func(simdisk.Call) error {
		before = append(before, m.directory())
		return nil
	})
	must(p.action(m))
	m.disk.SetBefore(nil)
	after := append(before[1:], m.directory())

	// After its last disk call, the action has succeeded. From then on, a power failure must not
	// change what a restart finds.
	promised := result(p.restart(m))
	for i, call := range calls {
		d := after[i]
		d.Call = string(call.Op)
		sentence := afterCall[call.Op].With(path.Base(short(call.Path)))
		for _, text := range found[i] {
			wrong := i == len(calls)-1 && text != promised
			d.Found = append(d.Found, outcome{Text: text, Wrong: wrong})
			if wrong {
				sentence = breaksPromise
			}
		}
		story.Draw(fmt.Sprint(call.Op, " ", short(call.Path)), d, sentence)
	}
}

// drawSnapshots draws the three different things that are called a snapshot: a member's own
// snapshot, a backup, and a snapshot sent by the leader.
func drawSnapshots(story lang.Story) {
	if story.Picture == nil {
		return
	}

	m := newMember(0, largeSegment)
	must(startWithSnapshot(m))
	story.Draw("own", m.directory(), isOwn)

	db := play.Get(fileutil.ReadFile(m.disk, dbPath))
	sum := sha256.Sum256(db) // "etcdctl snapshot save" appends this checksum too
	must(m.write("/backup.db", 0, append(db, sum[:]...)))
	must(m.disk.SyncDir("/"))
	story.Draw("backup", m.directory(), isBackup)

	must(receiveSnapshot(m, 9))
	story.Draw("received", m.directory(), isReceived)
	play.Get(loadSnapshot(m))
	story.Draw("installed", m.directory(), isInstalled)
}

// afterCall holds the caption to show after each kind of disk call. The %s stands for the file's name.
var afterCall = map[simdisk.Op]lang.Text{
	simdisk.Remove: {
		EN: "Any %s left by an earlier start is removed.",
		ZH: "先前的啟動如果留下了%s，就把它刪除。",
	},
	simdisk.Mkdir:       {EN: "The directory %s is created.", ZH: "創建目錄%s。"},
	simdisk.Create:      {EN: "%s is created. Its name is not on disk yet.", ZH: "創建%s，它的名稱還不在磁碟上。"},
	simdisk.Truncate:    {EN: "%s is truncated to remove any unused bytes.", ZH: "截斷%s，不留下沒用到的位元組。"},
	simdisk.Preallocate: {EN: "%s is extended to its full size with zeros.", ZH: "%s取得完整的大小，內容全是零。"},
	simdisk.Write:       {EN: "%s is written, but not synced.", ZH: "%s已寫入，但還沒同步。"},
	simdisk.Sync:        {EN: "The contents of %s are on disk.", ZH: "%s的內容已在磁碟上。"},
	simdisk.Datasync:    {EN: "The new records of %s are on disk.", ZH: "%s的新記錄已在磁碟上。"},
	simdisk.Rename: {
		EN: "%s is renamed. A power cut may still undo that.",
		ZH: "%s改名了，但斷電仍可能讓它變回去。",
	},
	simdisk.SyncDir: {EN: "The names in the directory %s are on disk.", ZH: "目錄%s中的名稱已在磁碟上。"},
	simdisk.Open:    {EN: "%s is opened and locked.", ZH: "開啟並鎖住%s。"},
}

var (
	powerCutHint = lang.Text{
		EN: "Drag the power cut from call to call. Dashed items are not synced yet.",
		ZH: "把斷電的位置拖到每一次呼叫之後。虛線表示尚未同步。",
	}
	breaksPromise = lang.Text{
		EN: "Save has returned, yet a power cut can lose the entry.",
		ZH: "Save已經返回，斷電卻仍可能遺失這個條目。",
	}

	isStopped = lang.Text{
		EN: "A stopped member has four segments, and a snapshot at 7.",
		ZH: "停止的成員有四個日誌檔案，和索引7的快照。",
	}
	isOpened = lang.Text{
		EN: "Open locks the segments that it has chosen. Save must wait for ReadAll.",
		ZH: "Open鎖住選出的日誌檔案；ReadAll之後才能Save。",
	}
	isRead = lang.Text{
		EN: "ReadAll looks for the record of snapshot 7, and for the entries after it.",
		ZH: "ReadAll尋找快照7的記錄，以及它之後的條目。",
	}
	isLockedOut   = lang.Text{EN: "A second Open stops at the first lock.", ZH: "第二次Open遇到第一個鎖就失敗。"}
	readsUnlocked = lang.Text{EN: "OpenForRead takes no locks.", ZH: "OpenForRead不加鎖。"}
	hasGap        = lang.Text{EN: "Segment 2 is deleted.", ZH: "序號2的日誌檔案被刪除了。"}

	keepsLocked = lang.Text{
		EN: "Without a snapshot all segments are locked, and the purge removes none.",
		ZH: "沒有快照時，所有日誌檔案都鎖著，一個也清理不掉。",
	}
	isReleased = lang.Text{
		EN: "The snapshot has released the segments that hold only older entries.",
		ZH: "快照釋放了只含更早條目的日誌檔案。",
	}
	isPurged = lang.Text{
		EN: "The purge removes the segments that are not locked.",
		ZH: "清理會刪除沒有鎖住的日誌檔案。",
	}
	isNeeded    = lang.Text{EN: "Without %s the member does not start.", ZH: "少了%s，成員無法啟動。"}
	isForgotten = lang.Text{
		EN: "Without %s the member starts, but has forgotten entries.",
		ZH: "少了%s，成員照樣啟動，卻忘了一些條目。",
	}

	isOwn = lang.Text{
		EN: "Another member has made its own snapshot. The v3 keys are not in it, but in db.",
		ZH: "另一個成員創建了自己的快照。快照不含v3的鍵，它們在db裡。",
	}
	isBackup = lang.Text{
		EN: "A backup is a copy of db with a checksum, without WAL and .snap.",
		ZH: "備份是db的副本加上檢查碼，不含WAL和.snap。",
	}
	isInstalled = lang.Text{
		EN: "9.snap.db is renamed to db. The old db is gone.",
		ZH: "9.snap.db被改名為db，舊的db不在了。",
	}

	isSetAside = lang.Text{
		EN: "The damaged file is set aside, and the restart uses the older snapshot.",
		ZH: "損壞的檔案被改名擱置，重新啟動改用較舊的快照。",
	}
	isReceived = lang.Text{
		EN: "Snapshot 9 is saved, but its database has not replaced db yet.",
		ZH: "快照9已在磁碟上，但它的資料庫還沒取代db。",
	}
	isRecovered = lang.Text{
		EN: "The restart begins at snapshot 9, with a database at %d.",
		ZH: "重新啟動從快照9開始，資料庫在%d。",
	}
)

var directoryWords = map[string]lang.Text{
	"hint": {
		EN: "Step through the demo. Hatched items are unused or deleted.",
		ZH: "逐步查看這個示範。斜線表示沒用到或已刪除。",
	},
	"calls":           {EN: "Disk calls", ZH: "磁碟呼叫"},
	"cut":             {EN: "Power cut after {}", ZH: "{}之後斷電"},
	"locked":          {EN: "locked", ZH: "已鎖定"},
	"zeros":           {EN: "zeros", ZH: "零"},
	"empty":           {EN: "empty", ZH: "空的"},
	"absent":          {EN: "no directory for the log yet", ZH: "還沒有日誌的目錄"},
	"gone":            {EN: "deleted", ZH: "已刪除"},
	"dashed":          {EN: "dashed: not on disk yet", ZH: "虛線：還不在磁碟上"},
	"index":           {EN: "log index", ZH: "日誌索引"},
	"snapshot record": {EN: "record of a snapshot", ZH: "快照記錄"},
	"snapshot":        {EN: "snapshot {}", ZH: "快照{}"},
	"database":        {EN: "db at {}", ZH: "db只到{}"},
	"entry":           {EN: "entry {}", ZH: "條目{}"},
	"entries":         {EN: "entries {}–{}", ZH: "條目{}–{}"},
	"snap":            {EN: "members and v2 data, {}", ZH: "成員和v2資料，{}"},
	"no keys":         {EN: "not your keys", ZH: "不含你的鍵"},
	"db":              {EN: "the member's {}", ZH: "自己的db：{}"},
	"received":        {EN: "the leader's {}", ZH: "Leader的db：{}"},
	"backup":          {EN: "{}, and a SHA-256", ZH: "{}，另加SHA-256"},
	"keys":            {EN: "keys as of entry {}", ZH: "截至條目{}的鍵"},
	"has keys":        {EN: "your keys", ZH: "你的鍵"},
	"outside":         {EN: "elsewhere", ZH: "目錄之外"},
	"broken":          {EN: "set aside", ZH: "已擱置"},
	"part":            {EN: "temporary", ZH: "暫存檔"},
	"restart":         {EN: "A restart finds", ZH: "重新啟動讀到"},
	"forgets":         {EN: "{}, although Save has returned", ZH: "{}（可是Save已經返回）"},
	"no log":          {EN: "no log: a new member", ZH: "沒有日誌：當成新成員"},
	"nothing":         {EN: "an empty log", ZH: "空的日誌"},
	"wrong":           {EN: "lost", ZH: "遺失"},
}
