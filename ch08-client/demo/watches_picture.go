package demo

import (
	"fmt"
	"slices"
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch08-client/clientv3"
)

var (
	aClient = sequence.Party{Name: lang.Text{EN: "Client", ZH: "客戶端"}}
	aMember = sequence.Party{Name: lang.Text{EN: "Member", ZH: "成員"}}
	aWriter = sequence.Party{Name: lang.Text{EN: "Writer", ZH: "寫入者"}}

	plainWatch    = sequence.Named("Watch 1", lang.Text{EN: "plain", ZH: "普通的"})
	notifiedWatch = sequence.Named("Watch 2", lang.Text{EN: "ProgressNotify", ZH: "有進度通知"})

	historyRow = lang.Text{EN: "Revisions", ZH: "修改歷史"}
	callerRow  = lang.Text{EN: "Caller got", ZH: "呼叫端收到"}
)

func change(kv *mvccpb.KeyValue) sequence.Box {
	return sequence.Box{Text: pairs(kv), Rev: kv.ModRevision}
}

// The following declarations draw the "client" scene.

// resuming draws the messages of a watch that resumes after its stream breaks. The client's goroutines only
// queue the messages. The messages are drawn later, once the watch's caller has received the result, so
// that the steps of the diagram are in the same order on every run.
type resuming struct {
	*sequence.Diagram
	messages     chan sequence.Call
	drawn        int            // number of messages drawn so far; indexes watchSteps
	written, got []sequence.Box // the changes that were made, and those that the caller received
}

func (r *resuming) begin(story lang.Story) {
	r.messages = make(chan sequence.Call, 100)
	r.Diagram = sequence.New(story, watchHint, func() []sequence.Row {
		return []sequence.Row{{Name: historyRow, Boxes: r.written}, {Name: callerRow, Boxes: r.got}}
	}, aClient, aMember, aWriter)
}

// sent queues the request that creates the watch, to be drawn later.
func (r *resuming) sent(create *pb.WatchCreateRequest) {
	ask := fmt.Sprintf("Watch %s, StartRevision %d", create.Key, create.StartRevision)
	r.messages <- sequence.Call{From: aClient, To: aMember, Ask: ask}
}

// arrived queues a response from the member, to be drawn later. If lost is true, the response is drawn as
// never reaching the client.
func (r *resuming) arrived(response *pb.WatchResponse, lost bool) {
	var changes, revisions []string
	for _, e := range response.Events {
		changes = append(changes, pairs(e.Kv))
		revisions = append(revisions, fmt.Sprint(e.Kv.ModRevision))
	}

	c := sequence.Call{
		From:  aClient,
		To:    aMember,
		Reply: strings.Join(changes, ", "),
		Via:   "rev.\u00a0" + strings.Join(revisions, ", "),
	}
	if response.Created {
		c.Via = fmt.Sprint("created at ", response.Header.Revision)
	}
	if lost {
		c.Lost = "reply"
	}
	r.messages <- c
}

func (r *resuming) put(value string, revision int64) {
	r.written = append(r.written, sequence.Box{Text: "b=" + value, Rev: revision})
	r.Draw("put "+value, sequence.Call{From: aWriter, To: aMember, Ask: "Put b=" + value}, makesRevision.With(revision))
}

// reported draws the queued messages, along with the events that the watch's caller has just received.
func (r *resuming) reported(events []*clientv3.Event) {
	for len(r.messages) > 0 {
		c := <-r.messages
		step := watchSteps[min(r.drawn, len(watchSteps)-1)]
		r.drawn++

		switch {
		case c.Ask != "": // a create request, which is drawn together with its response
			c.Reply = (<-r.messages).Via
		case c.Lost == "":
			for _, e := range events {
				box := change(e.Kv)
				box.Wrong = slices.Contains(r.got, box)
				if box.Wrong {
					c.Wrong = true
					step.sentence = comesTwice
				}
				r.got = append(r.got, box)
			}
		}
		r.Draw(step.name, c, step.sentence)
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

// The following declarations draw the "progress" scene.

// history returns a row with one box per revision, showing the change that created that revision.
func (c *cluster) history(observer *clientv3.Client) []sequence.Row {
	row := sequence.Row{Name: historyRow}
	store := c.changes(observer)()
	for rev := int64(2); rev < store.Oldest; rev++ {
		row.Boxes = append(row.Boxes, sequence.Box{Text: "–", Rev: rev, Look: "gone"})
	}
	for _, put := range store.Changes {
		row.Boxes = append(row.Boxes, sequence.Box{Text: put.Key + "=" + put.Value, Rev: put.Revision})
	}
	return []sequence.Row{row}
}

// reportOf draws the result that a watch delivered. Then, like cluster.expect, it prints the result and
// fails the demonstration unless the result contains want.
func (c *cluster) reportOf(
	d *sequence.Diagram, name string, watch sequence.Party, what, result, want string, sentence lang.Text,
) {
	reply := strings.TrimPrefix(result, "etcdserver: mvcc: ")
	d.Draw(name, sequence.Call{From: watch, To: aMember, Reply: reply}, sentence)
	c.expect(what, result, want)
}

var (
	watchHint = lang.Text{EN: "Time runs to the right. The rows show the state after the latest step.", ZH: "時間由左向右。下方各列是最新一步之後的狀態。"}

	makesRevision = lang.Text{EN: "A put creates revision %d.", ZH: "一個put產生了revision %d。"}
	comesTwice    = lang.Text{EN: "The caller gets revision 2 a second time.", ZH: "呼叫端第二次收到revision 2。"}

	watchQ     = lang.Text{EN: "both watch q", ZH: "都在watch q"}
	beginAtOne = lang.Text{EN: "Two watches on q begin. Each would resume at revision 2.", ZH: "兩個watch開始等待q，重連時都會從revision 2繼續。"}
	fivePuts   = lang.Text{EN: "5 puts of another key", ZH: "別的鍵寫入5次"}
	movesOn    = lang.Text{EN: "The store moves on to revision %d. Neither watch hears of it.", ZH: "revision增加到%d，兩個watch都不知道。"}
	isNotified = lang.Text{EN: "Only watch 2 learns that it has missed nothing up to revision 6.", ZH: "只有watch 2得知：到revision 6為止沒有漏掉任何事件。"}
	compactsAt = lang.Text{EN: "Compact %d", ZH: "壓縮到%d"}
	losesPast  = lang.Text{EN: "The history now begins at revision %d.", ZH: "歷史現在從revision %d開始。"}
	breaks     = lang.Text{EN: "the connection breaks", ZH: "連線中斷"}
	bothResume = lang.Text{EN: "The connection breaks, and both watches have to resume. Then q is written.", ZH: "連線中斷，兩個watch都必須重連。接著q被寫入。"}
	isTooOld   = lang.Text{EN: "Watch 1 asks for revision 2, which is gone, so it fails.", ZH: "watch 1要的revision 2已經不在，它就此結束。"}
	isRecent   = lang.Text{EN: "Watch 2 resumes after revision 6, and gets the event.", ZH: "watch 2從revision 6之後繼續，收到了事件。"}
)
