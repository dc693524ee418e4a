package demo

import (
	"fmt"
	"time"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// An exchange is a frame of the drawing "relay". It shows one HTTP request and the messages that it has caused.
type exchange struct {
	Asked    uint64 `json:"asked"`
	Request  string `json:"request"`
	Response string `json:"response"`
	Wrong    bool   `json:"wrong"`

	Lead    uint64            `json:"lead"`
	CutOff  uint64            `json:"cutOff"`
	Applied [3]uint64         `json:"applied"`
	Writes  map[uint64]string `json:"writes"` // the values that were stored in x, by the index of their entry

	// Messages holds the routes, such as "S1 S2", for each kind of message. They are sets because the order in
	// which the followers respond depends on the scheduler.
	Messages map[string]map[string]bool `json:"messages"`
}

// observe waits until the cluster has finished with a request, and records what has happened since the last call.
func (e *exchange) observe(c *cluster) {
	before := e.Applied[0]
	e.Lead = statusOf(c.members[1]).Lead
	e.CutOff = c.cutOff.Load()
	for id, member := range c.members {
		if id != e.CutOff {
			c.catchUp(id, 1)
		}
		e.Applied[id-1] = statusOf(member).Applied
	}

	e.Messages = map[string]map[string]bool{}
	for len(c.sent) > 0 || len(e.Messages["MsgHeartbeatResp"]) < len(e.Messages["MsgHeartbeat"]) {
		m := <-c.sent
		kind := m.Type.String()
		switch {
		case m.Type == pb.MsgAppResp && m.Index <= before:
			continue // a late response that belongs to the previous request
		case m.Type == pb.MsgApp && len(m.Entries) == 0:
			kind = "commit"
		}

		if e.Messages[kind] == nil {
			e.Messages[kind] = map[string]bool{}
		}
		e.Messages[kind][fmt.Sprintf("S%d S%d", m.From, m.To)] = true
	}
}

// skipElection waits until the new leader's empty entry is applied, so that the next frame does not include it.
func (e *exchange) skipElection(c *cluster) {
	for statusOf(c.members[1]).Applied == e.Applied[0] {
		time.Sleep(time.Millisecond)
	}
	e.observe(c)
}

var relayWords = map[string]lang.Text{
	"hint": {
		EN: "Each step is one request, with its messages grouped by kind. A member's lane shows its own value of x.",
		ZH: "每一步是一個請求，同類的訊息畫在一起。成員的線上是它自己的x值。",
	},
	"client":           {EN: "Client", ZH: "客戶端"},
	"cut":              {EN: "cut off", ZH: "已斷線"},
	"MsgProp":          {EN: "forward", ZH: "轉發"},
	"MsgApp":           {EN: "entry {}", ZH: "條目{}"},
	"MsgAppResp":       {EN: "saved", ZH: "已保存"},
	"commit":           {EN: "commit {}", ZH: "提交{}"},
	"MsgReadIndex":     {EN: "index?", ZH: "索引？"},
	"MsgHeartbeat":     {EN: "do I lead?", ZH: "確認地位"},
	"MsgHeartbeatResp": {EN: "yes", ZH: "同意"},
	"MsgReadIndexResp": {EN: "index {}", ZH: "索引{}"},
	"alone":            {EN: "no message to any other member", ZH: "沒有聯絡其他成員"},
}

var (
	isNotTaken = lang.Text{
		EN: "There is no leader. 503 means that raft did not accept the write.",
		ZH: "還沒有Leader。503表示raft沒有接受這次寫入。",
	}
	isForwarded = lang.Text{
		EN: "The follower S2 responds once it has applied the entry.",
		ZH: "Follower S2套用了條目之後才回覆。",
	}
	isEntryAnyway = lang.Text{
		EN: "The condition fails when the entry is applied, but the request still used up an entry.",
		ZH: "條件在套用時不成立，但仍然佔了一個條目。",
	}
	readsAnywhere = lang.Text{
		EN: "S3 gets an index from the leader, and then reads its own map.",
		ZH: "S3先向Leader取得索引，再讀取自己的map。",
	}
	leavesBehind = lang.Text{
		EN: "S3 is cut off, but S1 and S2 are a majority, and x becomes new.",
		ZH: "S3斷線了，但S1和S2構成多數派，x變成new。",
	}
	getsNoIndex = lang.Text{
		EN: "S3 is behind and cannot get a read index, so the GET times out.",
		ZH: "S3落後了，也拿不到read index：GET逾時。",
	}
	isUnknown    = lang.Text{EN: "504 means that the outcome of the write is unknown.", ZH: "504表示這次寫入的結果未知。"}
	answersAlone = lang.Text{EN: "S3 is cut off, and yet responds with 200.", ZH: "S3已經斷線，卻仍然回覆200。"}
)
