package tornlog

import (
	"testing"

	"insideetcd/ch01-intro/support/lang"
)

// Task 5A.3: recognizing a torn record. These tests damage a log and then call Repair on it.

// longRecord returns a log in which the record of entry 2 begins at the given offset, and has exactly 2,560 bytes
// after its length field. That field therefore begins with a zero byte, and the record has no padding. Entry 3
// covers several more sectors. The other results are the contents of the segment and the end of the record.
func longRecord(t *testing.T, start int64) (b *testLog, file []byte, end int64) {
	const header, overhead = 64, 28 // the bytes before the first entry, and those that a record adds to its data
	b = begin(t, 1<<16)
	b.save(0, large(1, 1, int(start-header-overhead)), large(2, 1, 8+2560-overhead), large(3, 1, 2000))
	end = start + 8 + 2560
	b.Tell(lang.Text{EN: "the record of entry 2/t1 has bytes %d to %d", ZH: "條目2/t1的記錄在位置%d到%d"}, start, end-1)
	return b, b.close().file(), end
}

// starts holds offsets for longRecord: just before a sector boundary, exactly at it, and in the middle of a sector.
var starts = []int64{1008, 1024, 1200}

// A span is the range of bytes from its first offset up to, but not including, its second.
type span [2]int64

// putZeros returns a new log whose segment is a copy of file with zeros in the given spans. It also returns that copy.
func (b *testLog) putZeros(file []byte, spans ...span) (*testLog, []byte) {
	story := b.Branch()
	for _, s := range spans {
		file = zeroed(file, s[0], s[1])
		story.Tell(lang.Text{EN: "bytes %d to %d are zero", ZH: "位置%d到%d全是零"}, s[0], s[1]-1)
	}
	other := b.put(file, "")
	other.Story = story
	return other, file
}

// For each position inside the last record, the file either ends there or has only zeros from there on. Repair must
// truncate the log at the start of that record. An invalid length field does not matter if nothing follows it, and
// neither does a head that cannot be parsed.
func TestARecordThatIsCutOffIsTorn(t *testing.T) {
	b, file, records := smallLog(t, entries(4, 1)[0])
	last := records[len(records)-1]
	for at := last.Offset + 1; at < last.end(file); at++ {
		b.put(file[:at], lang.Text{
			EN: "the file ends at byte %d, in the record that begins at byte %d",
			ZH: "檔案到位置%d就結束了，從位置%d開始的那筆記錄只剩前一部分",
		}, at, last.Offset).expectRepair(ruleCutOff, last.Offset)

		zeros := zeroed(file, at, int64(len(file)))
		b.put(zeros, lang.Text{
			EN: "the file is zero from byte %d on, within the record that begins at byte %d",
			ZH: "最後一筆記錄從位置%[2]d開始，但是檔案從位置%[1]d起全是零",
		}, at, last.Offset).expectRepair(ruleCutOff, last.Offset)
	}

	const start = 1200
	b, file, end := longRecord(t, start)
	b.put(file[:end-1], lang.Text{
		EN: "the file ends one byte before the end of that record",
		ZH: "檔案提前結束，這筆記錄缺了最後一個位元組",
	}).expectRepair(ruleCutOff, start)
	b.put(flipped(file, start+7, 0)[:start+8], lang.Text{
		EN: "its length field is invalid, and the file ends with that field",
		ZH: "它的長度欄位不合法，而且檔案正好到這個欄位為止",
	}).expectRepair(ruleLength, start)
	b.put(flipped(file, start+8, 0)[:end-100], lang.Text{
		EN: "its head cannot be parsed, and the file ends 100 bytes before the record does",
		ZH: "它的記錄頭無法解析，而且檔案提前結束，記錄缺了最後100位元組",
	}).expectRepair(ruleLength, start)
}

// If a whole sector of a record is zero, Repair must truncate the log at the start of that record. It does not matter
// where the record begins, whether more records follow, or whether the missing sector is the one with the length field.
func TestARecordThatLacksASectorIsTorn(t *testing.T) {
	for _, start := range starts {
		b, file, end := longRecord(t, start)
		second := start/512*512 + 512 // where the record's second sector begins
		for _, lost := range [][]span{
			{{2048, 2560}, {end, int64(len(file))}}, // No other record follows.
			{{start, second}},
			{{second, second + 512}},
			{{2048, 2560}, {4608, 5120}}, // The first lost sector counts, and not the one in entry 3.
			{{end - 100, 4608}},          // The record ends in zeros, which continue through a lost sector.
		} {
			other, _ := b.putZeros(file, lost...)
			other.expectRepair(ruleSector, start)
		}
	}
}

// A crash can cut a record short or leave whole sectors zero, but it cannot flip a bit or zero only part of a
// sector. Repair must refuse such damage, even in the last record.
func TestARecordThatWasAlteredIsNotTorn(t *testing.T) {
	b, file, records := smallLog(t, entries(4, 1)[0])
	last := records[len(records)-1]
	for at := last.Offset; at < last.end(file); at++ {
		for bit := range 8 {
			content := flipped(file, at, bit)
			if at == last.Offset+9 || at == last.Offset+15 && bit >= 4 {
				// Byte 9 is the record's type, which the checksum does not cover. Byte 15 ends the checksum's
				// varint, and its upper bits lie beyond the checksum's 32 bits.
				continue
			}
			rule := ruleAltered
			if at < last.Offset+8 {
				rule = ruleLength
			}
			b.put(content, lang.Text{
				EN: "bit %d of byte %d is flipped, in the last record, bytes %d to %d",
				ZH: "位置%[2]d的第%[1]d位翻轉了，這個位元組在最後一筆記錄（位置%[3]d到%[4]d）之內",
			}, bit, at, last.Offset, last.end(file)-1).expectRefusal(rule, last.Offset, content)
		}
	}

	data := last.end(file) - int64(len(last.rec.Data))
	content := flipped(file, last.Offset+1, 0)[:data]
	b.put(content, lang.Text{
		EN: "the last length field says 256 bytes too many, and the file ends just after the length inside the record",
		ZH: "最後一筆記錄的長度欄位比實際大256，而且檔案正好到記錄頭為止",
	}).expectRefusal(ruleLength, last.Offset, content)

	// In these cases, the length field is wrong. A missing end or a lost sector must not hide that.
	const start = 1200
	b, file, _ = longRecord(t, start)
	for bit := range 64 {
		other, content := b.putZeros(flipped(file, start+int64(bit/8), bit%8), span{1536, 2048})
		other.Tell(lang.Text{EN: "bit %d of the record's length field is flipped", ZH: "這筆記錄的長度欄位中，第%d位翻轉了"}, bit)
		other.expectRefusal(ruleLength, start, content)
	}
	content = flipped(file, start+7, 0)[:start+9]
	b.put(content, lang.Text{
		EN: "its length field is invalid, and the file ends one byte after that field",
		ZH: "它的長度欄位不合法，而且這個欄位之後只剩一個位元組",
	}).expectRefusal(ruleLength, start, content)

	// In these cases, the record is the last one, and has zeros that do not fill any sector.
	for _, offset := range starts {
		b, file, end := longRecord(t, offset)
		for _, zeros := range []span{{2049, 2560}, {2048, 2559}, {2049, 3071}} {
			other, content := b.putZeros(file, zeros, span{end, int64(len(file))})
			other.expectRefusal(ruleAltered, offset, content)
		}
	}
}

// If data follows a damaged record, and no sector before that data is missing, Repair must refuse. This applies
// even if the record contains zeros.
func TestARecordFollowedByDataIsNotTorn(t *testing.T) {
	const start = 1200
	b, file, end := longRecord(t, start)
	for _, zeros := range [][]span{
		{{end - 100, end}},
		{{end - 100, 4095}}, // The next data is far away.
		{{end - 100, end}, {end + 1, int64(len(file))}}, // Only one byte follows.
		{{end - 100, end}, {4608, 5120}},                // A sector of entry 3 is missing.
		{{start, start + 8}},                            // The length field is zero, but the rest of its sector is not.
		{{start + 8, 1536}},                             // The rest of the sector is zero, but the length field is not.
		{{2048, 2300}, {2301, 2560}},                    // One byte in the middle of a sector is not zero.
	} {
		other, content := b.putZeros(file, zeros...)
		other.expectRefusal(ruleFollows, start, content)
	}

	// Each of these bits makes the length reach past the end of the file.
	for bit := range 4 {
		content := flipped(file, start+2, bit)
		b.put(content, lang.Text{
			EN: "bit %d of byte %d is flipped, in the length field of entry 2/t1",
			ZH: "位置%[2]d的第%[1]d位翻轉了，這個位元組屬於條目2/t1的長度欄位",
		}, bit, start+2).expectRefusal(ruleLength, start, content)
	}

	b, file, records := smallLog(t, entries(4, 1)[0])
	last := records[len(records)-1]
	end = last.end(file)
	other, content := b.putZeros(flipped(file, end, 0), span{end - 1, end})
	other.Tell(lang.Text{EN: "byte %d, in the last record's padding, is not zero", ZH: "位置%d是最後一筆記錄的填充位元組，卻不是零"}, end)
	other.expectRefusal(ruleFollows, last.Offset, content)
}
