package demo

import (
	"cmp"
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch08-client/clientv3"
)

var (
	aClient = sequence.Party{Name: lang.Text{EN: "Client", ZH: "客戶端"}}
	aWriter = sequence.Party{Name: lang.Text{EN: "Writer", ZH: "寫入者"}}

	historyRow = lang.Text{EN: "History", ZH: "修改歷史"}
	callerRow  = lang.Text{EN: "Caller got", ZH: "呼叫端收到"}
)

// lane returns a party of a sequence diagram whose name needs no translation.
func lane(name string) sequence.Party { return sequence.Named(name, lang.Text{}) }

func change(kv *mvccpb.KeyValue) sequence.Box {
	return sequence.Box{Text: pairs(kv), Rev: kv.ModRevision}
}

// The following declarations draw the "client" demo.

// resuming draws the messages of a watch that resumes after its stream breaks. The client's goroutines only
// queue the messages. The messages are drawn later, once the watch's caller has received the result, so
// that the steps of the diagram are in the same order on every run.
type resuming struct {
	historyPicture
	messages chan watchMessage
	drawn    int   // number of messages drawn so far; indexes watchSteps
	stream   *band // the latest stream
}

// A watchMessage is either the request that creates a watch, or a response from the member.
type watchMessage struct {
	create   *pb.WatchCreateRequest
	response *pb.WatchResponse
	lost     bool
}

func (r *resuming) begin(story lang.Story) {
	r.messages = make(chan watchMessage, 100)
	r.historyPicture = newHistoryPicture(story)
}

func (r *resuming) put(value string, revision int64) {
	r.Changes[revision] = "b=" + value
	r.draw("put "+value, makesRevision.With(revision))
}

// reported draws the queued messages, along with the events that the watch's caller has just received.
func (r *resuming) reported(events []*clientv3.Event) {
	for len(r.messages) > 0 {
		m := <-r.messages
		step := watchSteps[min(r.drawn, len(watchSteps)-1)]
		r.drawn++

		switch {
		case m.create != nil: // drawn together with its response
			start := m.create.StartRevision
			now := (<-r.messages).response.Header.Revision
			r.stream = r.open("stream", fmt.Sprint("StartRevision: ", start), cmp.Or(start, now+1))
			if start == 0 {
				r.stream.Header = fmt.Sprint("Header.Revision: ", now)
			}
		case m.lost:
			r.stream.Broken = true
			r.stream.Fates[m.response.Events[0].Kv.ModRevision] = "lost"
		default:
			for _, e := range events {
				revision := e.Kv.ModRevision
				isRepeated := revision < r.Bands[0].Next
				r.stream.deliver(revision)
				if isRepeated {
					r.stream.Fates[revision] = "twice"
					step.sentence = comesTwice
				}
			}
		}
		r.draw(step.name, step.sentence)
	}
}

// watchSteps holds the name and caption of each step in the diagram of a resumed watch. There is one step
// per message, in the order in which the messages occur.
var watchSteps = []struct {
	name     string
	sentence lang.Text
}{
	{"watch", lang.Text{
		EN: "The watch starts \"from now on\". The member replies with the current revision.",
		ZH: "watch從「現在」開始，成員告知現在是哪個revision。",
	}},
	{"event", lang.Text{EN: "The member pushes the event, and the caller gets revision 2.", ZH: "成員推送事件，呼叫端收到revision 2。"}},
	{"lost", lang.Text{EN: "The stream breaks, and the event for revision 3 is lost with it.", ZH: "stream中斷，revision 3的事件跟著遺失。"}},
	{"resume", lang.Text{EN: "On a new stream, the client asks to resume at a specific revision.", ZH: "客戶端在新的stream上指明從哪個revision繼續。"}},
	{"resumed", lang.Text{EN: "The member resends the event from its history. The caller gets each change once.", ZH: "成員從歷史中重送事件，每個修改呼叫端都恰好收到一次。"}},
}

// history lets a diagram show a row with one box per revision, which holds the change that created it.
func (c *cluster) history(observer *clientv3.Client) func() []sequence.Row {
	return func() []sequence.Row {
		row := sequence.Row{Name: historyRow}
		for _, put := range c.changes(observer)().Changes {
			row.Boxes = append(row.Boxes, sequence.Box{Text: put.Key + "=" + put.Value, Rev: put.Revision})
		}
		return []sequence.Row{row}
	}
}

var (
	watchHint = lang.Text{EN: "Time runs to the right. The rows show the state after the latest step.", ZH: "時間由左向右。下方各列是最新一步之後的狀態。"}

	makesRevision = lang.Text{EN: "A put creates revision %d.", ZH: "一個put產生了revision %d。"}
	comesTwice    = lang.Text{EN: "The caller gets revision 2 a second time.", ZH: "呼叫端第二次收到revision 2。"}

	beginAtOne = lang.Text{EN: "The client starts to watch q when the store is at revision 1.", ZH: "客戶端在revision 1時開始watch q。"}
	movesOn    = lang.Text{EN: "The store moves on to revision %d. Neither watch hears of it.", ZH: "revision增加到%d，兩個watch都不知道。"}
	isNotified = lang.Text{EN: "Only watch 2 learns that it has missed nothing up to revision 6.", ZH: "只有watch 2得知：到revision 6為止沒有漏掉任何事件。"}
	losesPast  = lang.Text{EN: "The history now begins at revision %d.", ZH: "歷史現在從revision %d開始。"}
	bothResume = lang.Text{EN: "The connection breaks, and both watches have to resume. Then q is written.", ZH: "連線中斷，兩個watch都必須重連。接著q被寫入。"}
	isTooOld   = lang.Text{EN: "Watch 1 asks for revision 2, which is gone, so it fails.", ZH: "watch 1要的revision 2已經不在，它就此結束。"}
	isRecent   = lang.Text{EN: "Watch 2 resumes after revision 6, and gets the event.", ZH: "watch 2從revision 6之後繼續，收到了事件。"}
)
