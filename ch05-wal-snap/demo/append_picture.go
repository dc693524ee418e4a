package demo

import (
	"fmt"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch05-wal-snap/sim/simdisk"
)

// A saveMoment captures the state of the log file at one point during a call to the log's Save method.
type saveMoment struct {
	save    int        // the number of this call to Save, counting from 1
	before  simdisk.Op // the disk call that is about to happen, or "return" at the end of the Save
	segment simdisk.Listed
}

// drawSaves draws a frame for each moment, showing which records are buffered, written and synced.
// The log's write buffer cannot be inspected, so the buffered records are read from the finished log
// file instead. The argument named whole holds that file's contents.
func drawSaves(story lang.Story, moments []saveMoment, whole []byte) {
	story.Drawing("log", saveWords)
	all, _ := recordsOf(whole)
	for _, at := range moments {
		synced, _ := recordsOf(at.segment.Durable)
		written, _ := recordsOf(at.segment.Seen)
		f := logFrame{Records: firstSaves(all, at.save), Read: endOf(synced), Written: endOf(written)}

		// A power failure may preserve only the synced records, but a kill preserves all written ones.
		afterCut, cutState := restartOn(at.segment.Durable, 0)
		afterCut.State = stateText(cutState)
		afterCut.Lost = at.before == "return" && f.Read < f.Written
		f.Restart = afterCut

		afterKill, killState := restartOn(at.segment.Seen, 0)
		afterKill.State = stateText(killState)
		f.Killed = afterKill

		sentence := isSynced
		switch {
		case afterCut.Lost:
			sentence = returnsEarly
		case at.before == simdisk.Write:
			sentence = isBuffered.With(at.save, endOf(f.Records)-f.Written)
		case at.before == simdisk.Datasync:
			sentence = isWritten
		case f.Written < endOf(f.Records):
			sentence = staysBuffered
		}
		story.Draw(fmt.Sprint("before ", at.before, " ", at.save), f, sentence)
	}
}

// firstSaves returns the records written by the first calls to Save. The saves argument says how
// many calls to include, and each call must have ended with a state record. To save space in the
// picture, consecutive entries are merged into one record.
func firstSaves(all []logRecord, saves int) (records []logRecord) {
	isEntry := func(r logRecord) bool { return strings.Contains(r.Text, "/") }
	for i, r := range all {
		if isEntry(r) && isEntry(all[i-1]) {
			batch := &records[len(records)-1]
			batch.Text = strings.Fields(batch.Text)[0] + " … " + r.Text
			batch.Size += r.Size
			continue
		}

		records = append(records, r)
		if r.Text == "state" {
			saves--
			if saves == 0 {
				break
			}
		}
	}
	return records
}

var (
	isBuffered = lang.Text{EN: "Save %d: %d bytes wait in the buffer.", ZH: "第%d次Save：%d個位元組在緩衝區中等待。"}
	isWritten  = lang.Text{
		EN: "After one write they survive a kill, but maybe not a power cut.",
		ZH: "一次write之後，行程被終止也不會遺失，斷電則不一定。",
	}
	isSynced = lang.Text{
		EN: "After one sync they are on disk, and Save returns.",
		ZH: "一次同步之後，它們已在磁碟上，Save返回。",
	}
	staysBuffered = lang.Text{
		EN: "Only Commit has changed, so the record stays in the buffer.",
		ZH: "只有Commit改變：Save返回，記錄留在緩衝區。",
	}
	returnsEarly = lang.Text{
		EN: "Save has returned, but its records are not on disk.",
		ZH: "Save已經返回，記錄卻還不在磁碟上。",
	}

	saveWords = withWords(recordWords, map[string]lang.Text{
		"hint": {
			EN: "Step through four calls to Save. Click a record for its bytes.",
			ZH: "逐步查看四次Save。點擊記錄可以看它的位元組。",
		},
		"buffer":       {EN: "Buffer", ZH: "緩衝區"},
		"written":      {EN: "Written", ZH: "已寫入"},
		"synced":       {EN: "Synced", ZH: "已落盤"},
		"process":      {EN: "in the process", ZH: "在行程中"},
		"cache":        {EN: "in the OS cache", ZH: "在系統快取中"},
		"disk":         {EN: "on disk", ZH: "在磁碟上"},
		"risk buffer":  {EN: "lost in any crash", ZH: "行程終止就遺失"},
		"risk written": {EN: "at risk if power fails", ZH: "斷電可能遺失"},
		"killed":       {EN: "process killed", ZH: "行程被終止"},
		"power":        {EN: "power cut, at worst", ZH: "斷電，最壞的情況"},
	})
)
