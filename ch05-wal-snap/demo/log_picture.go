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

// logFrame is a frame of the picture log: the records of one segment, the bytes of one record, and what a restart does.
type logFrame struct {
	Records []logRecord `json:"records,omitempty"` // as they were saved; a sweep has them only in its first frame
	Read    int         `json:"read"`              // the decoder accepts the bytes before this one
	Restart restart     `json:"restart"`

	Damage     string `json:"damage,omitempty"` // cut, flip, or the name of another kind
	At         int    `json:"at,omitempty"`     // where it begins
	Bytes      string `json:"bytes,omitempty"`  // of the record there, as they are now
	Zeros      int    `json:"zeros,omitempty"`  // from here to the end of the file
	Conditions []bool `json:"conditions,omitempty"`
	Allocated  int    `json:"allocated,omitempty"` // MiB

	Written int     `json:"written,omitempty"` // during a Save. Read is then what is synced, and Restart follows a power cut
	Killed  restart `json:"killed,omitzero"`
}

type logRecord struct {
	Text  string `json:"text"`
	At    int    `json:"at"`
	Size  int    `json:"size"`
	Bytes string `json:"bytes"`
	Ends  [3]int `json:"ends"` // of type, checksum and data
	Crc   string `json:"crc"`
	Data  string `json:"data"`
}

// restart is what durable.Log.Load makes of a log.
type restart struct {
	Verdict string   `json:"verdict"`
	Reason  string   `json:"reason,omitempty"`
	Entries []string `json:"entries,omitempty"`
	State   string   `json:"state,omitempty"`
	Lost    bool     `json:"lost,omitempty"` // something that the member has promised
}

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

func threeEntries() []byte {
	m := newMember(0, largeSegment)
	must(m.startWith(3))
	return m.segment().Seen
}

// memberOn returns a member whose log is a copy of a segment. A picture asks it, and so leaves the scene's member alone.
func memberOn(segment []byte) *member {
	m := newMember(0, largeSegment)
	must(m.disk.MkdirAll(walDir))
	must(m.write(firstSegment, 0, segment))
	must(m.start())
	return m
}

// recordsOf returns the records that the decoder accepts, and why it stops.
func recordsOf(segment []byte) (records []logRecord, err error) {
	const lengthEnd = 8
	const typeEnd = lengthEnd + 2 // a tag and a one-byte value

	err = memberOn(segment).wal.Scan(walDir, func(at wal.Location, rec walpb.Record) error {
		text, _ := recordText(rec) // malformed data will show up in the restart's verdict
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

func endOf(records []logRecord) int {
	if len(records) == 0 {
		return 0
	}
	last := records[len(records)-1]
	return last.At + last.Size
}

// restartOn starts a member on a segment, with a database that has applied so many entries.
func restartOn(segment []byte, applied uint64) (restart, raftpb.HardState) {
	m := memberOn(segment)
	found, err := m.log.Load(raftpb.Snapshot{}, applied)
	r := restart{Verdict: starts}
	if err != nil {
		r.Verdict = refuses
	} else if strings.Contains(m.list(walDir), ".broken") {
		r.Verdict = repairs
		_, err = recordsOf(segment)
	}
	var damage *wal.DamageError
	if errors.As(err, &damage) {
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

// logOf is the frame of a segment without damage.
func logOf(segment []byte) logFrame {
	records, _ := recordsOf(segment)
	r, _ := restartOn(segment, 0)
	return logFrame{Records: records, Read: endOf(records), Restart: r}
}

// compare is the frame of a segment that has some damage at a byte.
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
	f.Restart, _ = restartOn(damaged, applied)
	f.Restart.Lost = damage != "cut" && f.Restart.Verdict != refuses && !slices.Equal(f.Restart.Entries, saved)
	hasHead := len(accepted) >= 2 && accepted[0].Text == "crc" // without it, no record counts as torn
	if errors.As(err, new(*wal.DamageError)) && hasHead {
		f.Conditions = conditionsOf(damaged, f.Read, f.Zeros)
	}
	return f
}

// conditionsOf tells which of T1 to T3 of wal's isTornEntry hold for the record at a byte. The first two are where the
// final zeros begin. For T3 the package is asked about a copy in which those two hold.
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

// frame is that of a log of three entries with this damage.
func (d damage) frame(m *member, kind string, applied uint64) logFrame {
	intact := threeEntries()
	records, _ := recordsOf(intact)
	label := fmt.Sprint(d.entry, "/t1")
	entry := records[slices.IndexFunc(records, func(r logRecord) bool { return r.Text == label })]
	return compare(intact, m.segment().Seen, kind, entry.At+int(d.offset), applied)
}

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
	isSilentlyLost = lang.Text{
		EN: "The member starts, but has lost synced entries.",
		ZH: "成員啟動了，卻遺失了已同步的條目。",
	}
)

var (
	recordWords = map[string]lang.Text{
		"record":   {EN: "Record", ZH: "記錄"},
		"offset":   {EN: "at byte {}", ZH: "位於{}"},
		"length":   {EN: "length {}", ZH: "長度 {}"},
		"type":     {EN: "type", ZH: "類型"},
		"checksum": {EN: "crc {}", ZH: "檢查碼 {}"},
		"chain":    {EN: "of previous crc + data", ZH: "由前一個檢查碼和資料算出"},
		"data":     {EN: "data", ZH: "資料"},
		"padding":  {EN: "padding", ZH: "填充"},
		"zeros":    {EN: "zeros", ZH: "全是零"},
		"restart":  {EN: "A restart", ZH: "重新啟動"},
		"nothing":  {EN: "no entries", ZH: "沒有條目"},
		"lost":     {EN: "promised records are missing", ZH: "少了承諾過的記錄"},
	}
	logWords = withWords(recordWords, map[string]lang.Text{
		"hint": {
			EN: "Step through five kinds of damage. A real restart gives each verdict.",
			ZH: "逐步查看五種損壞。每個結論都來自真正的重新啟動。",
		},
		"scale":     {EN: "to scale", ZH: "按實際比例"},
		"cut":       {EN: "Power cut at {}", ZH: "寫到{}時斷電"},
		"flip":      {EN: "Flip a bit in byte {}", ZH: "翻轉位元組{}的一個位元"},
		"was":       {EN: "should be {}", ZH: "應為 {}"},
		"torn":      {EN: "Torn?", ZH: "不完整？"},
		"all":       {EN: "if all three hold", ZH: "三項都要成立"},
		"T1 true":   {EN: "T1: a part is missing", ZH: "T1：缺了一部分"},
		"T1 false":  {EN: "Not T1: it is all there", ZH: "T1不成立：沒有缺少什麼"},
		"T2 true":   {EN: "T2: only zeros follow", ZH: "T2：後面只有零"},
		"T2 false":  {EN: "Not T2: more follows", ZH: "T2不成立：後面還有資料"},
		"T3 true":   {EN: "T3: length fits the content", ZH: "T3：長度欄位與內容相符"},
		"T3 false":  {EN: "Not T3: length does not fit", ZH: "T3不成立：長度與內容不符"},
		"error":     {EN: "Error", ZH: "錯誤"},
		"none":      {EN: "none", ZH: "沒有"},
		"allocated": {EN: "refuses the log, after allocating {} MiB", ZH: "先分配了{} MiB記憶體，才拒絕這份日誌"},
		starts:      {EN: "starts with", ZH: "成功，讀到"},
		repairs:     {EN: "cuts at {}, starts with", ZH: "在{}截斷，讀到"},
		refuses:     {EN: "refuses the log", ZH: "拒絕這份日誌"},
	})
)

func withWords(common, own map[string]lang.Text) map[string]lang.Text {
	all := maps.Clone(common)
	maps.Copy(all, own)
	return all
}
