package demo

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

// link is a frame of the picture channels: the ways from one member to another, and the messages on them.
type link struct {
	From     end      `json:"from"`
	To       end      `json:"to"`
	Streams  []string `json:"streams"` // those that the sender believes to be open
	Messages []bundle `json:"messages"`
	Wire     []string `json:"wire"` // what the scene has seen of requests and writes
	Cut      bool     `json:"cut,omitempty"`
	Cuts     []string `json:"cuts,omitzero"`  // single channels, in the frames of drawCuts
	URLs     []string `json:"urls,omitempty"` // that the sender was given for the receiver, if it has a choice
	Clock    string   `json:"clock,omitempty"`
	Broken   string   `json:"broken,omitempty"` // a channel, "wire", or "calls 1"
}

type end struct {
	ID    uint64   `json:"id"`
	Sees  string   `json:"sees"`  // the other member as active, inactive or unknown; or it is down itself
	Calls []string `json:"calls"` // by its transport, since the last frame
}

// bundle is one message, or a run of like ones.
type bundle struct {
	Channel string `json:"channel"`
	Fate    string `json:"fate"` // waits, queued (in the receiver), arrived or lost
	Type    string `json:"type"`
	Term    uint64 `json:"term"`
	MiB     int    `json:"mib,omitempty"` // of each
	Entry   string `json:"entry,omitempty"`
	Count   int    `json:"count"`
}

// film is what a world remembers for its next frame. The world's lock guards flights, noted and asked.
type film struct {
	flights []*flight // that were sent since the last frame, or had no outcome then
	noted   []string
	asked   string // the last request of world.ask
	cut     bool
	cuts    []string
	urls    []string
	began   time.Time // if the frames have a clock
	ended   bool      // by a frame with damage: the later sentences would not be true
}

type flight struct {
	pb.Message
	channel  string
	arrived  bool
	reported bool                      // as unreachable, while it was sent
	database *rafthttp.SnapshotMessage // or nil
}

func (w *world) departs(m pb.Message) *flight {
	w.mu.Lock()
	defer w.mu.Unlock()
	f := &flight{Message: m}
	if w.Picture != nil {
		w.flights = append(w.flights, f)
	}
	return f
}

func (w *world) arrives(m pb.Message) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if at := slices.IndexFunc(w.flights, func(f *flight) bool { return !f.arrived && f.To == m.To && f.Type == m.Type && f.Index == m.Index }); at >= 0 {
		w.flights[at].arrived = true
	}
}

func (f *flight) bundle(to *stubMember) bundle {
	b := bundle{Channel: f.channel, Fate: "waits", Type: f.Type.String(), Term: f.Term, MiB: f.Size() >> 20, Count: 1}
	if len(f.Entries) > 0 {
		b.Entry = fmt.Sprintf("%d/t%d", f.Entries[0].Index, f.Entries[0].Term)
	}
	switch {
	case f.arrived:
		b.Fate = "arrived"
	case f.reported || to.down || f.channel == noChannel || f.database != nil && hasFailed(f.database):
		b.Fate = "lost"
	}
	return b
}

func hasFailed(s *rafthttp.SnapshotMessage) bool {
	select {
	case <-s.Done():
		return s.Err() != nil
	default:
		return false
	}
}

// draw adds a frame of the ways from m to another member.
func (m *stubMember) draw(to *stubMember, name string, sentence lang.Text) {
	m.drawLink(to, name, "", sentence)
}

// drawRule is draw for a frame that depends on a rule. If that does not hold, a place is red, and the picture ends.
func (m *stubMember) drawRule(to *stubMember, name string, sentence lang.Text, holds bool, place string, damage lang.Text) {
	if holds {
		m.draw(to, name, sentence)
		return
	}
	m.drawLink(to, name, place, damage)
	m.w.ended = true
}

func (m *stubMember) drawLink(to *stubMember, name, broken string, sentence lang.Text) {
	w := m.w
	if w.Picture == nil || w.ended {
		return
	}
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	l := link{From: m.end(to.ID), To: to.end(m.ID), Streams: []string{}, Messages: []bundle{}, Wire: []string{}, Cut: w.cut, Cuts: w.cuts, URLs: w.urls, Broken: broken}
	for _, typ := range []pb.MessageType{pb.MsgApp, pb.MsgHeartbeat} {
		if channel := m.Channel(to.ID, typ); strings.HasPrefix(channel, "stream") {
			l.Streams = slices.Compact(append(l.Streams, channel))
		}
	}
	for _, line := range w.noted {
		if line[1] != ':' {
			l.Wire = append(l.Wire, line)
		}
	}
	if !w.began.IsZero() {
		l.Clock = fmt.Sprintf("%.1f s", time.Since(w.began).Seconds())
	}
	var waiting []*flight
	read := map[string]int{} // a stream keeps its order: the receiver has all messages before this place
	for i, f := range w.flights {
		if f.arrived && strings.HasPrefix(f.channel, "stream") {
			read[f.channel] = i
		}
	}
	for i, f := range w.flights {
		b := f.bundle(to)
		if b.Fate == "waits" && i < read[f.channel] {
			b.Fate = "queued"
		} else if b.Fate == "waits" {
			waiting = append(waiting, f)
		}
		l.add(b)
	}
	w.flights, w.noted = waiting, nil
	w.Drawing("channels", channelWords)
	w.Draw(name, l, sentence)
}

func (l *link) add(b bundle) {
	if n := len(l.Messages); n > 0 {
		if last := &l.Messages[n-1]; last.Channel == b.Channel && last.Fate == b.Fate && last.Type == b.Type && last.MiB == b.MiB {
			last.Entry, last.Count = "", last.Count+1
			return
		}
	}
	l.Messages = append(l.Messages, b)
}

func (m *stubMember) end(other ids.ID) end {
	e := end{ID: uint64(m.ID), Sees: "active", Calls: []string{}}
	switch {
	case m.down:
		e.Sees = "down"
	case m.Channel(other, pb.MsgHeartbeat) == rafthttp.ChannelNone:
		e.Sees = "unknown"
	case m.ActiveSince(other).IsZero():
		e.Sees = "inactive"
	}
	for _, line := range m.w.noted {
		if call, ok := strings.CutPrefix(line, m.ID.String()+": "); ok {
			e.Calls = append(e.Calls, call)
		}
	}
	return e
}

// hasNoted reports whether an event since the last frame contains the text.
func (w *world) hasNoted(text string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.noted, func(line string) bool { return strings.Contains(line, text) })
}

// memberLog and logEntry are what Logs in the companion's draw.js takes.
type memberLog struct {
	Name    string     `json:"name"`
	Entries []logEntry `json:"entries"`
	Commit  uint64     `json:"commit"`
	Match   uint64     `json:"match"` // this and Sent are what the leader knows
	Sent    uint64     `json:"sent"`
}

type logEntry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Text  string `json:"text"`
}

// drawLogs adds the other kind of frame: the logs of real raft nodes, of which the first leads.
func (w *world) drawLogs(name string, all []*raftMember, leader raft.Status, sentence lang.Text) {
	var logs []memberLog
	for _, m := range all {
		pr := leader.Progress[uint64(m.id)]
		l := memberLog{Name: m.id.String(), Commit: m.node.Status().Commit, Match: pr.Match, Sent: pr.Next - 1}
		for _, e := range scene.Get(m.storage.Entries(1, scene.Get(m.storage.LastIndex())+1, math.MaxUint64)) {
			text := "conf"
			if e.Type == pb.EntryNormal {
				text = cmp.Or(string(e.Data), "–")
			}
			l.Entries = append(l.Entries, logEntry{e.Index, e.Term, text})
		}
		logs = append(logs, l)
	}
	w.Draw(name, map[string]any{"logs": logs, "cut": w.cut}, sentence)
}

var channelWords = map[string]lang.Text{
	"hint":     {EN: "Step through the scene, and see what becomes of each message.", ZH: "逐步播放，看每個訊息的去向。"},
	"member":   {EN: "Member {}", ZH: "成員{}"},
	"active":   {EN: "peer {} is active", ZH: "peer {}：active"},
	"inactive": {EN: "peer {} is inactive", ZH: "peer {}：inactive"},
	"unknown":  {EN: "has no peer {}", ZH: "沒有peer {}"},
	"down":     {EN: "is down", ZH: "已停機"},
	"open":     {EN: "a GET from member {}", ZH: "成員{}發出的GET"},
	"believed": {EN: "the writer thinks it is open", ZH: "writer以為它還開著"},
	"closed":   {EN: "not open", ZH: "沒有開啟"},
	"pipeline": {EN: "a POST for each message", ZH: "每個訊息一個POST"},
	"snapshot": {EN: "a POST for each database", ZH: "每個資料庫一個POST"},
	"waits":    {EN: "on its way", ZH: "還在途中"},
	"arrived":  {EN: "arrived", ZH: "已送達"},
	"queued":   {EN: "waits in propc, the queue for proposals", ZH: "在propc中等待：接收端專放提議的佇列"},
	"lost":     {EN: "lost", ZH: "遺失"},
	"dropped":  {EN: "dropped: {}", ZH: "丟棄：{}"},
	"cut":      {EN: "the link is cut", ZH: "網路中斷"},
	"press":    {EN: "Cut", ZH: "切斷"},
	"mend":     {EN: "Mend", ZH: "接回"},
	"severed":  {EN: "cut: its requests fail", ZH: "已切斷：它的請求都會失敗"},
	"urls":     {EN: "Member {} has these URLs for member {}:", ZH: "成員{}記下的成員{}的URL："},
	"skipped":  {EN: "not checked", ZH: "沒有檢查"},
	"pending":  {EN: "no response yet", ZH: "還沒有回覆"},
	"calls":    {EN: "The transport of member {} calls", ZH: "成員{}的傳輸層發出的呼叫"},
	"none":     {EN: "nothing", ZH: "沒有呼叫"},
	"leader":   {EN: "leader", ZH: "Leader"},
	"drops":    {EN: "its messages are dropped", ZH: "它的訊息都被丟棄"},
	"progress": {EN: "Sent to member 3: up to {}. Acknowledged: up to {}.", ZH: "Leader已向成員3送到{}，對方確認到{}。"},
	"legend":   {EN: "Upright bar: commit index. Underline: acknowledged.", ZH: "豎線：提交索引。底線：已確認。"},
}
