package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/script"
	"insideetcd/ch03-etcdraft/raft"
)

// finishDrawn is like finish, but also draws a frame before and after handling rd. The before argument is the
// state of the demo's counter before rd is applied, and value is the counter's value afterward.
func (n node) finishDrawn(s lang.Story, name string, rd raft.Ready, before counter, value int, sentence lang.Text) {
	r := n.handling(rd, script.Parts(rd), 0)
	first := rd.CommittedEntries[0].Index
	var count map[string]any
	if value != before.value {
		count = map[string]any{"before": before.value, "counted": before.applied, "first": first, "after": value}
	}
	r.Counter = count
	if first <= before.applied {
		sentence = appliesTwice.With(first, before.applied)
	}
	s.Draw(name, r, sentence)

	n.finish(rd)
	r = n.handling(raft.Ready{}, r.Ready, len(r.Ready))
	r.Counter = count
	r.MustSync = rd.MustSync
	s.Draw(name+" done", r, isHandled.With(r.Applied))
}

var (
	bootstraps = lang.Text{
		EN: "The node creates entry 1 itself, and commits it without a leader.",
		ZH: "條目1是自己產生的，沒有Leader就算已提交。",
	}
	commitsAlone = lang.Text{
		EN: "A single voter commits immediately, so the same entries must be both saved and applied.",
		ZH: "唯一的投票者立刻提交：同一批條目既要保存，也要套用。",
	}
	replays = lang.Text{
		EN: "After a restart, applied is at the snapshot, so all later entries are delivered again.",
		ZH: "重新啟動後applied在快照的位置，之後的條目全部再來一次。",
	}
	resumes = lang.Text{
		EN: "With Applied set to 4, only entry 5 is delivered again.",
		ZH: "Applied是4，所以只有條目5再來一次。",
	}
	isHandled    = lang.Text{EN: "The Ready is handled, and applied is %d.", ZH: "Ready處理完畢，applied是%d。"}
	appliesTwice = lang.Text{EN: "Entries %d to %d are applied a second time.", ZH: "條目%d到%d被套用了第二次。"}
)
