package demo

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

// Way is a frame of the picture waterfall: the hops of one request, each in the row of its goroutine. It has their order,
// and neither times nor the request's ID, which differ from run to run.
type Way struct {
	Request  string `json:"request"`
	Hops     []Hop  `json:"hops"`
	At       int    `json:"at"` // the last hop that has happened
	Term     uint64 `json:"term,omitempty"`
	Code     *code  `json:"code,omitempty"` // of that hop
	Response string `json:"response,omitempty"`
}

// Hop is a step that a hook has reported, or one that the scene has seen itself.
type Hop struct {
	Row    string   `json:"row"`
	Step   hop.Step `json:"step"`
	Value  string   `json:"value,omitempty"` // that the request has got here, or is known by
	Broken bool     `json:"broken,omitempty"`

	code     *code
	sentence lang.Text // in place of that of its step
}

type code struct {
	Function string `json:"function"`
	File     string `json:"file"`
	Line     int    `json:"line"`
}

// requestID stands for the ID of the one request in a picture.
const requestID = "ID #1"

// Refused is the step of a request that a gRPC service does not pass on.
const Refused hop.Step = "refused"

// WayOf takes the hops of one call at a single member, where each causes the next.
func WayOf(request string, hops []hop.Hop) Way {
	w := Way{Request: request}
	for _, h := range hops {
		if w.Has(h.Step) { // a slow member repeats a ReadIndex request
			continue
		}
		drawn := Hop{Row: rowOf(h), Step: h.Step, code: &code{h.Function, h.File, h.Line}}
		switch h.Step {
		case hop.Proposed, hop.Applied:
			drawn.Value = requestID
		case hop.Appended:
			drawn.Value, w.Term = fmt.Sprintf("t%d, index %d", h.Term, h.Index), h.Term
		case hop.Stored:
			drawn.Value = fmt.Sprint("revision ", h.Revision)
		}
		w.Hops = append(w.Hops, drawn)
	}
	return w
}

func rowOf(h hop.Hop) string {
	rows := map[string]string{
		"raft.(*node).run": "node", "etcdserver.(*raftNode).run": "loop", "etcdserver.(*raftNode).save": "disk",
		"etcdserver.(*EtcdServer).applyLoop": "apply", "etcdserver.(*readers).linearizableReadLoop": "reads",
	}
	if h.Member == "client" {
		return "client"
	} else if row, ok := rows[h.Goroutine]; ok {
		return row
	}
	return "call"
}

// Has reports whether the request has taken a step.
func (w Way) Has(step hop.Step) bool {
	return slices.ContainsFunc(w.Hops, func(h Hop) bool { return h.Step == step })
}

// DrawHops draws the frame "NAME STEP" for each hop. The name may be empty.
func (w Way) DrawHops(story lang.Story, name string) {
	for i, h := range w.Hops {
		if h.sentence.EN == "" {
			h.sentence = steps[h.Step].sentence
		}
		w.At, w.Code = i, h.code
		w.draw(story, strings.TrimSpace(name+" "+string(h.Step)), h.sentence)
	}
}

// DrawWhole draws one frame, which has the name of the request.
func (w Way) DrawWhole(story lang.Story, response string, sentence lang.Text) {
	w.At, w.Response = len(w.Hops)-1, response
	w.draw(story, w.Request, sentence)
}

func (w Way) draw(story lang.Story, name string, sentence lang.Text) {
	words := map[string]lang.Text{
		"hint":     {EN: "Each row is a goroutine. Each arrow is a channel, a queue or the network.", ZH: "每一行是一個goroutine，每個箭頭是channel、佇列或網路。"},
		"client":   {EN: "Client", ZH: "客戶端"},
		"call":     {EN: "The call", ZH: "這次呼叫"},
		"reads":    {EN: "Read loop", ZH: "讀取迴圈"},
		"node":     {EN: "Raft node", ZH: "raft節點"},
		"loop":     {EN: "Raft loop", ZH: "raft迴圈"},
		"disk":     identifier("WAL"),
		"apply":    {EN: "Apply loop", ZH: "套用迴圈"},
		"waits":    {EN: "blocks; wait list: " + requestID + " → its channel", ZH: "阻塞；等待列表：" + requestID + " → channel"},
		"carries":  {EN: "carries " + requestID, ZH: "帶著" + requestID},
		"round":    {EN: "waits for a round", ZH: "等待這一輪"},
		"now":      {EN: "Now", ZH: "現在"},
		"code":     {EN: "Last hop", ZH: "最後一步"},
		"response": {EN: "Response", ZH: "回覆"},
	}
	for step, s := range steps {
		words[string(step)] = s.word
	}
	story.Drawing("waterfall", words)
	story.Draw(name, w, sentence)
}

// drawPaused draws a put of the scene ready. A response that came before the save ends the way.
func drawPaused(story lang.Story, value string, hops []hop.Hop, err error, early bool) {
	w := WayOf("put k "+value, hops)
	switch {
	case early:
		w.Hops = slices.DeleteFunc(w.Hops, func(h Hop) bool { return h.Step == hop.Saving || h.Step == hop.Saved })
		for i := range w.Hops {
			if h := &w.Hops[i]; h.Step == hop.Committed {
				h.sentence = isQueuedEarly
			} else if h.Step == hop.Answered {
				h.Value, h.Broken, h.sentence = outcome(err), true, isAnsweredEarly
			}
		}
	case err != nil:
		w.Hops = append(w.Hops, Hop{Row: "disk", Step: hop.Saved, Broken: true, sentence: syncFails},
			Hop{Row: "call", Step: hop.Answered, Value: "error", sentence: isStopped.With(err)})
	}
	w.DrawHops(story, value)
}

var (
	isQueuedEarly   = lang.Text{EN: "The entry goes to the apply loop, although it is not saved.", ZH: "條目還沒寫入磁碟，就交給了套用迴圈。"}
	isAnsweredEarly = lang.Text{EN: "The caller has its OK, and the entry is on no disk.", ZH: "呼叫端得到OK，條目卻不在任何磁碟上。"}
	syncFails       = lang.Text{EN: "The sync fails. The member stops, and applies nothing more.", ZH: "fsync失敗。成員停止，不再套用任何條目。"}
	isStopped       = lang.Text{EN: "The wait ends without an OK: %v.", ZH: "等待結束，得到的不是OK，而是%v。"}
)

// steps has the word in the box of each step, and its sentence. trail.Meaning says more.
var steps = map[hop.Step]struct{ word, sentence lang.Text }{
	hop.Sent:      {lang.Text{EN: "send", ZH: "送出"}, lang.Text{EN: "The client sends the request over gRPC, and waits.", ZH: "客戶端透過gRPC送出請求，然後等待。"}},
	hop.Checked:   {lang.Text{EN: "check", ZH: "檢查"}, lang.Text{EN: "A goroutine of the gRPC server checks the arguments.", ZH: "gRPC伺服器的goroutine檢查參數。"}},
	Refused:       {word: lang.Text{EN: "refuse", ZH: "拒絕"}},
	hop.Accepted:  {identifier("Put"), lang.Text{EN: "EtcdServer.Put does not touch the store. It makes a proposal.", ZH: "EtcdServer.Put不碰資料庫，只產生一個提議。"}},
	hop.Proposed:  {lang.Text{EN: "propose", ZH: "提議"}, lang.Text{EN: "The call puts a channel into the wait list under an ID, proposes, and blocks.", ZH: "這次呼叫以ID在等待列表登記一個channel，送出提議，然後阻塞。"}},
	hop.Appended:  {lang.Text{EN: "append", ZH: "追加"}, lang.Text{EN: "Raft gives the entry a term and an index. It is only in memory.", ZH: "raft為條目加上任期與索引；它還只在記憶體中。"}},
	hop.Saving:    {identifier("Ready"), lang.Text{EN: "The raft loop gets the entry in a Ready, and has it saved.", ZH: "raft迴圈從Ready取得條目，交給別的goroutine寫入磁碟。"}},
	hop.Saved:     {identifier("fsync"), lang.Text{EN: "The entry is in the WAL, and survives a power failure.", ZH: "條目已寫入WAL，斷電後仍然存在。"}},
	hop.Committed: {lang.Text{EN: "queue", ZH: "排隊"}, lang.Text{EN: "The entry is committed and saved, so it is queued for the apply loop.", ZH: "條目已提交，也已寫入磁碟，所以放進套用迴圈的佇列。"}},
	hop.Applying:  {lang.Text{EN: "apply", ZH: "套用"}, lang.Text{EN: "The apply loop takes the entry from the queue.", ZH: "套用迴圈從佇列取出條目。"}},
	hop.Stored:    {lang.Text{EN: "write", ZH: "寫入"}, lang.Text{EN: "Only now is the key written, at a new revision.", ZH: "到這時才寫入鍵，產生新的revision。"}},
	hop.Applied:   {lang.Text{EN: "trigger", ZH: "通知"}, lang.Text{EN: "The ID in the entry leads to the channel of the waiting call.", ZH: "依照條目中的ID，找到等待中的呼叫所登記的channel。"}},
	hop.Answered:  {lang.Text{EN: "wake", ZH: "喚醒"}, lang.Text{EN: "The call wakes up with the result.", ZH: "這次呼叫被喚醒，得到結果。"}},
	hop.Replied:   {lang.Text{EN: "reply", ZH: "回覆"}, lang.Text{EN: "The gRPC service fills in the header, and responds.", ZH: "gRPC服務填好header，送出回覆。"}},
	hop.Returned:  {lang.Text{EN: "return", ZH: "返回"}, lang.Text{EN: "The client has the response.", ZH: "客戶端收到回覆。"}},
	hop.Admitted:  {identifier("Range"), lang.Text{EN: "A read needs no entry, but this member may be behind.", ZH: "讀取不需要條目，但是這個成員可能落後。"}},
	hop.Waiting:   {lang.Text{EN: "signal", ZH: "通知"}, lang.Text{EN: "The call signals the read loop, and waits for its next round.", ZH: "這次呼叫通知讀取迴圈，等待下一輪。"}},
	hop.Asked:     {lang.Text{EN: "ask", ZH: "詢問"}, lang.Text{EN: "The read loop asks raft for the commit index: ReadIndex.", ZH: "讀取迴圈向raft詢問提交索引，這就是ReadIndex。"}},
	hop.Confirmed: {identifier("Ready"), lang.Text{EN: "A Ready brings the index. A single member is its own majority.", ZH: "Ready帶回這個索引。唯一的成員自己就是多數。"}},
	hop.CaughtUp:  {lang.Text{EN: "finish", ZH: "結束"}, lang.Text{EN: "This member has applied that index, so the round ends.", ZH: "這個成員已套用到該索引，這一輪結束。"}},
	hop.Woken:     {lang.Text{EN: "wake", ZH: "喚醒"}, lang.Text{EN: "All reads of the round wake up.", ZH: "這一輪的所有讀取都被喚醒。"}},
	hop.Read:      {lang.Text{EN: "read", ZH: "讀取"}, lang.Text{EN: "The call reads the store itself. Nothing was written to disk.", ZH: "這次呼叫自己讀取資料庫，沒有寫入任何東西到磁碟。"}},
}

// identifier is a word that is the same in all languages.
func identifier(word string) lang.Text { return lang.Text{EN: word, ZH: word} }
