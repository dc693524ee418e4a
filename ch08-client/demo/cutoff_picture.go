package demo

import (
	"time"

	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// A partition is the state of a frame of the "cutoff" demo, which partition.js draws.
type partition struct {
	cluster *cluster
	IsCut   bool              `json:"isCut"`
	Members []partitionMember `json:"members"`
	Call    string            `json:"call"` // the call whose result the frame shows, if any
	Result  string            `json:"result"`
}

// A partitionMember is what one member reports about itself.
type partitionMember struct {
	board.Store
	Name   string `json:"name"`
	Term   uint64 `json:"term"`
	Leader string `json:"leader"` // empty if the member knows of none
}

// draw asks each member for its state, and adds a frame.
func (p *partition) draw(frame string, sentence lang.Text) {
	c := p.cluster
	time.Sleep(10 * time.Millisecond) // let the followers apply what has been committed

	p.Members = nil
	for _, name := range []string{"m1", "m2", "m3"} {
		observer := c.client("observer", name)
		status := play.Get(observer.Status(c.ctx, name+":2379"))
		p.Members = append(p.Members, partitionMember{
			Store: c.changes(observer)(), Name: name, Term: status.RaftTerm, Leader: c.names[status.Leader],
		})
	}

	c.Drawing("partition", partitionWords)
	c.Draw(frame, p, sentence)
}

// expect is like cluster.expect, but also draws the result in a frame that is named want.
func (p *partition) expect(call, result, want string, sentence lang.Text) {
	p.Call, p.Result = call, result
	p.draw(want, sentence)
	p.cluster.expect(call+":", result, want)
}

var (
	allHaveOld = lang.Text{
		EN: "All members have k=old, and a client watches k on m3.",
		ZH: "所有成員都有k=old，客戶端在m3上watch k。",
	}
	m3IsCut = lang.Text{
		EN: "m3 is cut off from the other members, but not from its client.",
		ZH: "m3與其他成員斷開了，但客戶端仍連得上它。",
	}
	majorityWrites = lang.Text{
		EN: "m1 and m2 are a majority, so they commit k=new.",
		ZH: "m1和m2構成多數派，提交了k=new。",
	}
	staysSilent = lang.Text{
		EN: "The plain watch gets no event and no error.",
		ZH: "普通的watch既沒有事件，也沒有錯誤。",
	}
	readsStale = lang.Text{
		EN: "A serializable get returns the old value.",
		ZH: "serializable讀取得到的是舊值。",
	}
	waitsForLeader = lang.Text{
		EN: "A linearizable get needs the leader, so it times out.",
		ZH: "linearizable讀取要詢問Leader，所以逾時了。",
	}
	endsWithError = lang.Text{
		EN: "The watch that requires a leader has ended with an error.",
		ZH: "要求有Leader的watch已經報錯結束。",
	}
	arrivesLate = lang.Text{
		EN: "m3 catches up, and the event finally arrives.",
		ZH: "m3追上進度，事件終於送到了。",
	}
)

var partitionWords = map[string]lang.Text{
	"hint":        {EN: "Each member serves watches from its own history.", ZH: "每個成員都用自己的歷史為watch提供事件。"},
	"client":      {EN: "Client of m3", ZH: "m3的客戶端"},
	"leaderless":  {EN: "has no leader", ZH: "沒有Leader"},
	"plain watch": {EN: "plain watch", ZH: "普通的watch"},
	"nothing":     {EN: "no event, no error", ZH: "沒有事件，也沒有錯誤"},
	noResponse:    {EN: "no response", ZH: "沒有回覆"},
}
