package demo

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/sim/simdisk"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A logFrame is one frame of the "log" picture. It shows the records in a log segment, any damage to
// them, and what happens when a member restarts from that segment. All offsets are in bytes from the
// start of the segment.
type logFrame struct {
	Records []logRecord `json:"records,omitempty"` // the undamaged records; [sweep] sets them only in its first frame
	Read    int         `json:"read"`              // the offset up to which the decoder accepts the segment
	Restart restart     `json:"restart"`

	// These fields are set only if the segment is damaged.
	Damage     string `json:"damage,omitempty"`     // the kind of damage, such as "cut" or "flip"
	At         int    `json:"at,omitempty"`         // the offset at which the damage begins
	Bytes      string `json:"bytes,omitempty"`      // the damaged record, in hex
	Zeros      int    `json:"zeros,omitempty"`      // the offset from which the file contains only zeros
	Conditions []bool `json:"conditions,omitempty"` // the conditions for a torn record; see [conditionsOf]
	Allocated  int    `json:"allocated,omitempty"`  // MiB allocated while reading the log, if that was excessive

	// These fields are set only if the frame shows a call to Save. In that case, Read is the end of
	// the synced records, and Restart is the outcome of restarting after a power failure.
	Written int     `json:"written,omitempty"` // the end of the records that have been written
	Killed  restart `json:"killed,omitzero"`   // the outcome of restarting after the process is killed
}

// A logRecord describes one record of the write-ahead log, for drawing. The record's frame consists
// of a length field, the record itself, and padding.
type logRecord struct {
	Text  string `json:"text"` // a short label, such as "state", or "2/t1" for entry 2 of term 1
	At    int    `json:"at"`   // the offset of the frame within the segment
	Size  int    `json:"size"`
	Bytes string `json:"bytes"` // the whole frame, in hex
	Ends  [3]int `json:"ends"`  // the offsets within the frame at which the type, checksum and data end
	Crc   string `json:"crc"`
	Data  string `json:"data"` // the decoded entry or HardState

	// Log lists the entries that a restart has read up to and including this record. Only [replayOf] sets it.
	Log []string `json:"log,omitempty"`
}

// A restart is the outcome of calling durable.Log.Load on a log.
type restart struct {
	Verdict string   `json:"verdict"`          // "starts", "repairs" (the log, and then starts) or "refuses" (to start)
	Reason  string   `json:"reason,omitempty"` // what was wrong with the log
	Entries []string `json:"entries,omitempty"`
	State   string   `json:"state,omitempty"`
	Lost    bool     `json:"lost,omitempty"` // whether the member has forgotten something that it acknowledged
}

// These are the values of restart.Verdict.
const (
	starts  = "starts"
	repairs = "repairs"
	refuses = "refuses"
)

const firstSegment = walDir + "/0000000000000000-0000000000000000.wal"

// segment returns the first segment of the member's log.
func (m *member) segment() simdisk.Listed {
	all := m.disk.List()
	return all[slices.IndexFunc(all, func(l simdisk.Listed) bool { return l.Path == firstSegment })]
}

// threeEntries returns the contents of an intact segment with three entries.
func threeEntries() []byte {
	m := newMember(0, largeSegment)
	must(m.startWith(3))
	return m.segment().Seen
}

// memberOn returns a new member whose log is a copy of segment. The drawing code experiments on such
// copies, so that it does not disturb the member that the demo is using.
func memberOn(segment []byte) *member {
	m := newMember(0, largeSegment)
	must(m.disk.MkdirAll(walDir))
	must(m.write(firstSegment, 0, segment))
	must(m.start())
	return m
}

// recordsOf returns the records in segment that can be decoded, and the error that stopped the
// decoder, if any.
func recordsOf(segment []byte) (records []logRecord, err error) {
	const lengthEnd = 8
	const typeEnd = lengthEnd + 2 // a tag and a one-byte value

	err = memberOn(segment).wal.Scan(walDir, func(at wal.Location, rec walpb.Record) error {
		text, _ := recordText(rec) // malformed data is reported when the restart fails on it
		crcEnd := typeEnd + 1 + protowire.SizeVarint(uint64(rec.Crc))
		records = append(records, logRecord{
			Text:  text,
			At:    int(at.Offset),
			Size:  int(at.Bytes),
			Bytes: hex.EncodeToString(segment[at.Offset:][:at.Bytes]),
			Ends:  [3]int{typeEnd, crcEnd, lengthEnd + rec.Size()},
			Crc:   fmt.Sprintf("%08x", rec.Crc),
			Data:  dataText(rec),
		})
		return nil
	})
	return records, err
}

func dataText(rec walpb.Record) string {
	var e raftpb.Entry
	var s raftpb.HardState
	switch {
	case rec.Type == wal.EntryType && e.Unmarshal(rec.Data) == nil:
		return strings.TrimSuffix(fmt.Sprintf("Term %d, Index %d, %q", e.Term, e.Index, e.Data), `, ""`)
	case rec.Type == wal.StateType && s.Unmarshal(rec.Data) == nil:
		return stateText(s)
	}
	return ""
}

func stateText(s raftpb.HardState) string {
	return fmt.Sprintf("Term %d, Vote %d, Commit %d", s.Term, s.Vote, s.Commit)
}

// endOf returns the offset just past the last record, or 0 if there are none.
func endOf(records []logRecord) int {
	if len(records) == 0 {
		return 0
	}
	last := records[len(records)-1]
	return last.At + last.Size
}

// restartOn restarts a member on a copy of segment, pretending that the member's database has applied
// the entries up to index applied. It returns the outcome and the HardState that the member found.
func restartOn(segment []byte, applied uint64) (restart, raftpb.HardState) {
	m := memberOn(segment)
	found, err := m.log.Load(raftpb.Snapshot{}, applied)

	r := restart{Verdict: starts}
	if err != nil {
		r.Verdict = refuses
	} else if strings.Contains(m.list(walDir), ".broken") {
		r.Verdict = repairs
		_, err = recordsOf(segment) // find out what needed repairing
	}

	if damage, ok := errors.AsType[*wal.DamageError](err); ok {
		err = damage.Reason
	}
	r.Reason = strings.TrimPrefix(result("", err), "cannot read the write-ahead log wal: ")
	r.Reason = strings.TrimPrefix(r.Reason, "wal: ")

	for _, e := range found.Entries {
		r.Entries = append(r.Entries, entryText(e))
	}
	if n := len(r.Entries); n > 3 {
		r.Entries = []string{r.Entries[0] + " … " + r.Entries[n-1]}
	}
	return r, found.HardState
}

// logOf returns the picture frame that shows an undamaged segment.
func logOf(segment []byte) logFrame {
	records, _ := recordsOf(segment)
	r, _ := restartOn(segment, 0)
	return logFrame{Records: records, Read: endOf(records), Restart: r}
}

// replayOf is like logOf, but also shows how each record changes the log that a restart reads.
func replayOf(segment []byte) logFrame {
	f := logOf(segment)
	for i, r := range f.Records {
		soFar, _ := restartOn(segment[:r.At+r.Size], 0)
		f.Records[i].Log = soFar.Entries
	}
	return f
}

// compare returns the picture frame that contrasts a damaged segment with its intact original. The
// damage argument names the kind of damage, which begins at byte offset at. The applied argument is
// the index of the last entry in the member's database.
func compare(intact, damaged []byte, damage string, at int, applied uint64) logFrame {
	f := logOf(intact)
	saved := f.Restart.Entries

	accepted, err := recordsOf(damaged)
	hit := f.Records[slices.IndexFunc(f.Records, func(r logRecord) bool { return at < r.At+r.Size })]
	f.Damage = damage
	f.At = at
	f.Read = endOf(accepted)
	f.Zeros = len(bytes.TrimRight(damaged, "\x00"))
	f.Bytes = hex.EncodeToString(damaged[hit.At:][:hit.Size])

	// Entries that a power failure cut off were never acknowledged, so they do not count as lost.
	f.Restart, _ = restartOn(damaged, applied)
	f.Restart.Lost = damage != "cut" && f.Restart.Verdict != refuses && !slices.Equal(f.Restart.Entries, saved)

	// A record can be torn only if it comes after the segment's crc and metadata records.
	hasHead := len(accepted) >= 2 && accepted[0].Text == "crc"
	if errors.As(err, new(*wal.DamageError)) && hasHead {
		f.Conditions = conditionsOf(damaged, f.Read, f.Zeros)
	}
	return f
}

// conditionsOf checks the record at segment[at:] against the three conditions for a torn (partly
// written) record, and returns a result for each: the record is incomplete (T1), only zeros follow it
// (T2), and its length fields agree (T3). See isTornEntry in package wal. The zeros argument is the
// offset at which the segment's trailing zeros begin.
func conditionsOf(segment []byte, at, zeros int) []bool {
	const lengthMask = 1<<56 - 1 // the top byte of a length field describes the padding
	end := at + 8 + int(binary.LittleEndian.Uint64(segment[at:])&lengthMask)
	incomplete := zeros < end
	onlyZerosFollow := zeros <= end

	// To test T3 on its own, ask package wal about a copy that has been made to satisfy T1 and T2.
	cut := slices.Clone(segment)
	clear(cut[min(end-1, len(cut)):])
	_, err := recordsOf(cut)
	consistent := err == nil || errors.Is(err, wal.ErrTorn)

	return []bool{incomplete, onlyZerosFollow, consistent}
}

// frame returns the picture frame that shows the damage to m's log. The caller must have created m
// with memberWith(d).
func (d damage) frame(m *member, kind string, applied uint64) logFrame {
	intact := undamagedMember().segment().Seen
	return compare(intact, m.segment().Seen, kind, d.at, applied)
}

// lostSector returns a segment whose last entry spans three sectors, and a copy of it in which the
// middle sector holds only zeros.
func lostSector() (intact, damaged []byte) {
	intact = memberWithData(1200).segment().Seen
	damaged = slices.Clone(intact)
	clear(damaged[sectorBytes : 2*sectorBytes])
	return intact, damaged
}

// drawLostSector draws the segments of [lostSector], and what a restart does with the damaged one.
func drawLostSector(story lang.Story) {
	intact, damaged := lostSector()
	story.Draw("sectors", compare(intact, damaged, "sector", sectorBytes, 0), isAmbiguous)
}

// sentence returns the caption for a frame that shows damage.
func (f logFrame) sentence() lang.Text {
	switch {
	case f.Restart.Lost:
		return isSilentlyLost
	case f.Restart.Verdict == repairs:
		return isTorn.With(f.Read)
	case f.Restart.Verdict == starts && f.Damage == "cut":
		return endsWhole
	case f.Restart.Verdict == starts:
		return isPadding
	case f.Zeros <= f.Read && f.Damage != "flip":
		return endsEarly
	case strings.HasPrefix(f.Restart.Reason, "crc"):
		return failsChecksum
	}
	return isMalformed
}

var (
	isSaved    = lang.Text{EN: "The log is saved up to entry %d.", ZH: "日誌已經存到條目%d。"}
	isAppended = lang.Text{
		EN: "Each entry that is read is added to the end of the log.",
		ZH: "每讀到一個條目，就把它接在日誌的末尾。",
	}
	isReplaced = lang.Text{
		EN: "The file has entry 2 twice. The later one wins.",
		ZH: "檔案中有兩個條目2，以後面的為準。",
	}
	isRepaired = lang.Text{
		EN: "Repair has cut the log off at byte %d. It can be read again.",
		ZH: "Repair在位元組%d截斷了日誌，它又可以讀取了。",
	}
	isTorn = lang.Text{
		EN: "The record at %d is torn, so it is cut off.",
		ZH: "位於%d的記錄不完整，所以被截掉。",
	}
	endsWhole = lang.Text{
		EN: "No record is half written, so there is nothing to repair.",
		ZH: "記錄不是完整就是不存在，不必修復。",
	}
	isPadding = lang.Text{
		EN: "Nothing checks the padding, and nothing needs it.",
		ZH: "填充的位元組不被檢查，也用不到。",
	}
	endsEarly = lang.Text{
		EN: "Every record is intact, but the database has applied a later entry.",
		ZH: "每筆記錄都完好，資料庫卻知道更晚的條目。",
	}
	failsChecksum = lang.Text{
		EN: "A checksum is wrong, and a crash cannot explain it.",
		ZH: "檢查碼不符，而且不是當機造成的。",
	}
	isMalformed = lang.Text{
		EN: "A record is malformed, and a crash cannot explain it.",
		ZH: "記錄的格式不對，而且不是當機造成的。",
	}
	isAmbiguous = lang.Text{
		EN: "A power failure and a faulty disk can leave the same bytes.",
		ZH: "斷電和磁碟故障可能留下完全相同的位元組。",
	}
	isSilentlyLost = lang.Text{
		EN: "The member starts, but has lost synced entries.",
		ZH: "成員啟動了，卻遺失了已同步的條目。",
	}
)

// These are the labels for the "log" picture. The drawing code replaces each {} with a value.
var (
	recordWords = map[string]lang.Text{
		"length":   {EN: "length {}", ZH: "長度 {}"},
		"type":     {EN: "type", ZH: "類型"},
		"checksum": {EN: "checksum {}", ZH: "檢查碼 {}"},
		"chain":    {EN: "of previous crc + data", ZH: "由前一個檢查碼和資料算出"},
		"data":     {EN: "data", ZH: "資料"},
		"padding":  {EN: "padding", ZH: "填充"},
		"zeros":    {EN: "zeros", ZH: "全是零"},
		"restart":  {EN: "A restart", ZH: "重新啟動"},
		"nothing":  {EN: "no entries", ZH: "沒有條目"},
		"lost":     {EN: "promised, but lost", ZH: "承諾過，卻遺失了"},
	}
	logWords = withWords(recordWords, map[string]lang.Text{
		"hint": {
			EN: "Step through the kinds of damage. A real restart gives each verdict.",
			ZH: "逐步查看各種損壞。每個結論都來自真正的重新啟動。",
		},
		"replay":    {EN: "The log", ZH: "讀出的日誌"},
		"so far":    {EN: "after each entry", ZH: "（逐條重建）"},
		"index":     {EN: "index {}", ZH: "索引{}"},
		"replaced":  {EN: "replaced", ZH: "取代舊條目"},
		"dropped":   {EN: "dropped", ZH: "被丟棄"},
		"file":      {EN: "The file", ZH: "日誌檔案"},
		"sector":    {EN: "byte 512", ZH: "位置512"},
		"sector n":  {EN: "sector {}", ZH: "磁區{}"},
		"meant":     {EN: "What Save writes", ZH: "Save要寫的內容"},
		"torn-row":  {EN: "The power fails during the sync", ZH: "落盤途中斷電"},
		"lost-row":  {EN: "The sync finishes, then the disk fails", ZH: "落盤之後，磁碟出了故障"},
		"cut":       {EN: "Power cut at {}", ZH: "寫到{}時斷電"},
		"flip":      {EN: "Flip a bit in byte {}", ZH: "翻轉位元組{}的一個位元"},
		"was":       {EN: "should be {}", ZH: "應為 {}"},
		"torn":      {EN: "Torn?", ZH: "不完整？"},
		"all":       {EN: "if all three hold", ZH: "三項都要成立"},
		"T1 true":   {EN: "T1: a part is missing", ZH: "T1：缺了一部分"},
		"T1 false":  {EN: "Not T1: it is all there", ZH: "T1不成立：沒有缺少什麼"},
		"T2 true":   {EN: "T2: only zeros follow", ZH: "T2：後面只有零"},
		"T2 false":  {EN: "Not T2: more follows", ZH: "T2不成立：後面還有資料"},
		"T3 true":   {EN: "T3: the length fits", ZH: "T3：長度欄位與內容相符"},
		"T3 false":  {EN: "Not T3: wrong length", ZH: "T3不成立：長度與內容不符"},
		"error":     {EN: "Error", ZH: "錯誤"},
		"none":      {EN: "no error", ZH: "沒有錯誤"},
		"allocated": {EN: "refuses the log, after allocating {} MiB", ZH: "先分配了{} MiB記憶體，才拒絕這份日誌"},
		starts:      {EN: "starts with", ZH: "成功，讀到"},
		repairs:     {EN: "cuts at {}, starts with", ZH: "在{}截斷，讀到"},
		refuses:     {EN: "refuses the log", ZH: "拒絕這份日誌"},
	})
)

// withWords merges two sets of labels into a new map. If a key is in both, the label in own wins.
func withWords(common, own map[string]lang.Text) map[string]lang.Text {
	all := maps.Clone(common)
	maps.Copy(all, own)
	return all
}
