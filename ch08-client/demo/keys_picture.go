package demo

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch08-client/clientv2"
)

// v2Picture draws a v2 client's requests as a sequence diagram. Two rows below the diagram compare what
// the member has stored with what the caller has been told.
type v2Picture struct {
	*sequence.Diagram
	story  lang.Story
	stored func() []sequence.Box // reads the keys that the member has now
	told   []sequence.Box        // the results that the caller has received
}

// newV2Picture returns a picture that reads the store through a client of its own, so that those reads
// are neither printed nor affected by the failures that the demo injects.
func newV2Picture(ctx context.Context, story lang.Story, n *network) *v2Picture {
	cfg := clientv2.Config{Endpoints: []string{"member"}, Transport: n.Transport}
	observer := clientv2.NewKeysAPI(play.Get(clientv2.New(cfg)))
	stored := func() []sequence.Box {
		root := play.Get(observer.Get(ctx, "/", &clientv2.GetOptions{Recursive: true, Sort: true}))
		return leaves(root.Node, nil)
	}
	return &v2Picture{story: story, stored: stored}
}

// leaves appends a diagram box for each key under node. A box that has the same text as an earlier one is
// marked as wrong, because it means that a job was queued twice.
func leaves(node *clientv2.Node, boxes []sequence.Box) []sequence.Box {
	if !node.Dir {
		box := keyBox(node)
		box.Wrong = slices.ContainsFunc(boxes, func(b sequence.Box) bool { return b.Text == box.Text })
		return append(boxes, box)
	}
	for _, child := range node.Nodes {
		boxes = leaves(child, boxes)
	}
	return boxes
}

// keyBox returns the diagram box that shows a key and its value. It abbreviates the long key names that
// CreateInOrder generates under /jobs.
func keyBox(node *clientv2.Node) sequence.Box {
	key := node.Key
	if strings.HasPrefix(key, "/jobs/") {
		key = "/jobs/…"
	}
	return sequence.Box{Text: key + "=" + node.Value, Rev: int64(node.ModifiedIndex)}
}

// begin starts a new sequence diagram, with one timeline for each of the given participants.
func (p *v2Picture) begin(parties ...sequence.Party) {
	p.told = nil
	p.Diagram = sequence.New(p.story, v2Hint, func() []sequence.Row {
		return []sequence.Row{
			{Name: lang.Text{EN: "v2 store", ZH: "v2儲存"}, Boxes: p.stored()},
			{Name: callerRow, Boxes: p.told},
		}
	}, parties...)
}

// The following declarations draw the "keys" demo.

// keysPicture draws the calls of the KeysAPI below the history of the store.
type keysPicture struct {
	historyPicture
	parts []string // the method, path and parameters of the latest request
	poll  *band    // the latest watch request, if there has been one
}

// An exchange is a Go call, together with its HTTP request and its result.
type exchange struct {
	Code    []string `json:"code"`
	Parts   []string `json:"parts"`
	Sources []int    `json:"sources"` // for each part of the request, the line of Code that it comes from
	Result  string   `json:"result"`
	Failed  bool     `json:"failed"`
}

// exchanges holds the calls of playKeys in an abbreviated form, indexed by the step's name.
var exchanges = map[string]exchange{
	"create": createA,
	"exists": createA,
	"swap": {
		Code:    []string{"Set(ctx,", `"/a",`, `"2",`, `{PrevValue: "1",`, "TTL: time.Hour})"},
		Sources: []int{0, 1, 3, 4, 2},
	},
	"get":  {Code: []string{"Get(ctx,", `"/a",`, "nil)"}, Sources: []int{0, 1, 2}},
	"post": {Code: []string{"CreateInOrder(ctx,", `"/jobs",`, `"x", nil)`}, Sources: []int{0, 1, 2}},
}

var createA = exchange{Code: []string{"Create(ctx,", `"/a",`, `"1")`}, Sources: []int{0, 1, 0, 2}}

// sending saves an HTTP request line, to be drawn in the next step of the diagram. It shortens the line by
// dropping the path prefix and the options that do not matter.
func (p *keysPicture) sending(line string) {
	short := strings.NewReplacer("/v2/keys", "", "recursive=false", "", "sorted=false", "", "?", " ", "&", " ")
	p.parts = strings.Fields(short.Replace(line))
}

// returned draws the result of a KeysAPI call as the diagram step with the given name.
func (p *keysPicture) returned(name string, r *clientv2.Response, err error) {
	sentence := keysSentences[name]
	if p.poll != nil {
		p.poll.deliver(int64(play.Get(r, err).Node.ModifiedIndex))
		if needed := p.Bands[len(p.Bands)-2].Next; needed < p.poll.From {
			p.poll.Fates[needed] = "missed"
			sentence = missesChange
		}
		p.draw(name, sentence)
		return
	}

	call := exchanges[name]
	call.Parts = p.parts
	if err != nil {
		call.Result, _, _ = strings.Cut(err.Error(), " (")
		call.Failed = true
	} else {
		box := keyBox(r.Node)
		p.Changes[box.Rev] = box.Text
		call.Result = r.Action + " " + box.Text
	}
	p.Exchange = &call
	p.draw(name, sentence)
}

// waiting draws a watch request, given the store's index in the response headers. For the first request,
// it also draws the loss of the connection.
func (p *keysPicture) waiting(waitIndex, storeIndex string) {
	from := cmp.Or(play.Get(strconv.Atoi(waitIndex)), play.Get(strconv.Atoi(storeIndex))+1)
	p.poll = p.open("request", "waitIndex="+waitIndex, int64(from))
	if waitIndex == "0" {
		p.poll.Header = "X-Etcd-Index: " + storeIndex
	}
	name := fmt.Sprint("wait ", len(p.Bands))
	p.draw(name, keysSentences[name])

	if len(p.Bands) == 1 {
		p.poll.Broken = true
		p.draw("cut", keysSentences["cut"])
	}
}

// written draws the step in which another client writes node.
func (p *keysPicture) written(node *clientv2.Node) {
	box := keyBox(node)
	p.Changes[box.Rev] = box.Text
	p.draw("write "+node.Value, getsIndex.With(node.Value, box.Rev))
}

// keysSentences holds the caption for each step of the "keys" diagram, indexed by the step's name.
var keysSentences = map[string]lang.Text{
	"create":  {EN: "Create is a PUT with the condition that the key does not exist.", ZH: "Create是一個PUT，條件是鍵還不存在。"},
	"exists":  {EN: "The second time, the condition fails and the member rejects the request.", ZH: "成員檢查條件，拒絕了同樣的請求。"},
	"swap":    {EN: "With prevValue, a PUT is a compare-and-swap.", ZH: "帶上prevValue，PUT就是compare-and-swap。"},
	"get":     {EN: "By default, a member reads its own copy without asking the others.", ZH: "成員預設只讀自己的樹，不問其他成員。"},
	"post":    {EN: "For a POST, the member uses the index as the new key's name.", ZH: "收到POST，成員用索引為新的鍵命名。"},
	"wait 1":  {EN: "The watch starts \"from now on\". The headers arrive immediately, with the current index.", ZH: "watch從「現在」開始。標頭立刻送回，帶著目前的索引。"},
	"cut":     {EN: "The connection breaks before the first event.", ZH: "第一個事件還沒來，連線就中斷了。"},
	"wait 2":  {EN: "The client asks again, using waitIndex to say where to start.", ZH: "客戶端再問一次，waitIndex指明從哪裡開始。"},
	"event 1": {EN: "The caller gets /b=1, which was written while it had no connection.", ZH: "呼叫端收到了斷線期間寫入的/b=1。"},
	"wait 3":  {EN: "Each Next is a new request, for the index after the last event.", ZH: "每次Next都是新的請求，從上一個事件的下一個索引開始。"},
	"event 2": {EN: "The caller gets the next change, and has missed none.", ZH: "呼叫端收到下一個修改，一個也沒漏掉。"},
}

// The following declarations draw the "failover" demo.

// attempt draws one request to one endpoint, including the failure f that was injected into it, if any.
func (p *v2Picture) attempt(call, host, method, password string, f fault, response *http.Response) {
	c := sequence.Call{From: aClient, To: lane(host), Ask: method}
	sentence := faultSentences[f].With(host)
	if method == http.MethodPost {
		c.Ask += " " + call // the name of the job
	}
	if response != nil {
		c.Reply = strconv.Itoa(response.StatusCode)
	}

	switch f {
	case refused:
		c.Lost = "ask"
	case responseCut:
		c.Lost = "reply"
	}

	if f == redirected || host == otherHost {
		c.Ask += fmt.Sprintf(" password\u00a0%q", password)
	}
	if host == otherHost {
		sentence = getsNoPassword
		c.Wrong = password != ""
		if c.Wrong {
			sentence = getsPassword
		}
	}
	p.Draw(call+" "+host, c, sentence)
}

// added draws the result that the caller got when it tried to add a job to the queue.
func (p *v2Picture) added(job string, err error) {
	c := sequence.Call{From: aClient, Note: lang.Text{EN: "returns OK", ZH: "傳回OK"}}
	result := "OK"
	sentence := isQueuedOnce
	if err != nil {
		c.Note = lang.Text{EN: "returns an error", ZH: "傳回錯誤"}
		result = fmt.Sprint("MayHaveTakenEffect=", clientv2.MayHaveTakenEffect(err))
		sentence = isNotRepeated
	}

	c.Wrong = slices.ContainsFunc(p.stored(), func(b sequence.Box) bool { return b.Wrong })
	if c.Wrong {
		sentence = isQueuedTwice
	}
	p.told = append(p.told, sequence.Box{Text: job + ": " + result})
	p.Draw("job "+job, c, sentence.With(job))
}

var (
	v2Hint = lang.Text{EN: "Time runs to the right. The number in a circle is the key's ModifiedIndex.", ZH: "時間由左向右。圓點裡的數字是鍵的ModifiedIndex。"}

	getsIndex    = lang.Text{EN: "/b=%s is written, at index %d.", ZH: "/b=%s被寫入，索引是%d。"}
	missesChange = lang.Text{EN: "The caller never sees /b=1, and gets no error.", ZH: "呼叫端永遠看不到/b=1，也沒有得到錯誤。"}

	faultSentences = map[fault]lang.Text{
		none:        {EN: "%s responds, so the client stays with it.", ZH: "%s回覆了，客戶端之後就固定用它。"},
		refused:     {EN: "%s refuses the connection, so the request was certainly not sent.", ZH: "%s不接受連線，請求一定沒有送出。"},
		responseCut: {EN: "%s executes the request, but its response is cut off.", ZH: "%s執行了請求，回覆卻不完整。"},
		redirected:  {EN: "%s redirects the read to another host.", ZH: "%s把讀取重新導向到另一台主機。"},
	}
	isQueuedOnce   = lang.Text{EN: "Job %s is in the queue once. The caller never noticed the failure.", ZH: "任務%s在佇列中只有一份，呼叫端沒有察覺任何故障。"}
	isNotRepeated  = lang.Text{EN: "The write is not sent again. The call fails, and yet %s is in the queue.", ZH: "寫入不會重送。呼叫失敗了，%s卻已經在佇列裡。"}
	isQueuedTwice  = lang.Text{EN: "One successful call has put %s into the queue twice.", ZH: "一次成功的呼叫，把%s加入佇列兩次。"}
	getsNoPassword = lang.Text{EN: "The client follows the redirect, without the password.", ZH: "客戶端跟隨重新導向，但不帶密碼。"}
	getsPassword   = lang.Text{EN: "A host that the user never named gets the password.", ZH: "密碼被送給了一台使用者沒有指定的主機。"}
)
