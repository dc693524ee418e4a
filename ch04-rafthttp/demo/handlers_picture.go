package demo

import (
	"slices"
	"strings"
	"testing/synctest"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
)

// reception is the third kind of frame of the picture channels: how far a request gets in a handler.
type reception struct {
	handler
	From     uint64   `json:"from"`
	To       uint64   `json:"to"`
	Request  string   `json:"request"`
	Response string   `json:"response"` // empty while there is none
	Reached  int      `json:"reached"`  // the step that has responded, or is at work
	Calls    []string `json:"calls"`
	Broken   bool     `json:"broken,omitempty"`
	Skipped  string   `json:"skipped,omitempty"` // the step that a planted bug has taken out
}

type handler struct {
	Name  string `json:"handler"`
	Path  string `json:"path"`
	Steps []step `json:"steps"` // in the order of the code
}

// step is a check of a handler, or its work. The response tells which step has ended a request.
type step struct {
	Name      string    `json:"name"` // for the mark of a cue
	Text      lang.Text `json:"text"`
	responses []string  // how they begin
}

func newStep(name string, text lang.Text, responses ...string) step {
	return step{name, text, responses}
}

var (
	methodStep    = newStep("method", lang.Text{EN: "The right method?", ZH: "方法正確嗎？"}, "405")
	versionStep   = newStep("version", lang.Text{EN: "A compatible version?", ZH: "版本相容嗎？"}, "412 incompatible")
	clusterStep   = newStep("cluster", lang.Text{EN: "The same cluster ID?", ZH: "叢集ID相同嗎？"}, "412 cluster")
	recipientStep = newStep("recipient", lang.Text{EN: "Meant for this member?", ZH: "是給這個成員的嗎？"}, "412 to field")
	senderStep    = newStep("sender", lang.Text{EN: "The sender was not removed?", ZH: "送出端沒有被移除嗎？"}, "403", "410")
	raftStep      = newStep("raft", lang.Text{EN: "Pass the message to raft", ZH: "把訊息交給raft"}, "204", "500 failed to process")

	pipelineHandler = handler{"pipelineHandler", "/raft", []step{
		methodStep, versionStep, clusterStep,
		newStep("body", lang.Text{EN: "The body is a message?", ZH: "body是一個訊息嗎？"}, "400 error"),
		recipientStep,
		newStep("type", lang.Text{EN: "A type that members exchange?", ZH: "是成員之間的訊息類型嗎？"}, "400 wrong"),
		senderStep, raftStep,
	}}
	streamHandler = handler{"streamHandler", "/raft/stream/", []step{
		methodStep, versionStep, clusterStep,
		newStep("path", lang.Text{EN: "The path names a stream?", ZH: "路徑是一種stream嗎？"}, "404 invalid"),
		senderStep,
		newStep("peer", lang.Text{EN: "The sender is a known peer?", ZH: "送出端是已知的peer嗎？"}, "404 error sender"),
		recipientStep,
		newStep("writer", lang.Text{EN: "Give the response to the writer", ZH: "把回覆交給writer"}, "200"),
	}}
	snapshotHandler = handler{"snapshotHandler", "/raft/snapshot", []step{
		newStep("headers", lang.Text{EN: "Method, version, cluster ID?", ZH: "方法、版本、叢集ID正確嗎？"}, "405", "412 incompatible", "412 cluster"),
		newStep("busy", lang.Text{EN: "No other snapshot of this sender?", ZH: "這是該送出端唯一的快照嗎？"}, "503"),
		newStep("type", lang.Text{EN: "The message is a MsgSnap?", ZH: "訊息是MsgSnap嗎？"}, "400"),
		recipientStep, senderStep,
		newStep("save", lang.Text{EN: "Save and sync the database", ZH: "保存資料庫並完成fsync"}, "500 failed to save"),
		raftStep,
	}}
)

// drawRequest adds a frame of the last request that world.ask has made to m, and of what m has called since the last frame.
func (m *stubMember) drawRequest(h handler, from ids.ID, name string, sentence lang.Text) {
	m.drawReception(reception{handler: h, From: uint64(from)}, name, sentence)
}

// drawRequestRule is to drawRequest as drawRule is to draw. A frame about one step has the name of that step.
func (m *stubMember) drawRequestRule(h handler, from ids.ID, name string, sentence lang.Text, holds bool, damage lang.Text) {
	if holds {
		m.drawRequest(h, from, name, sentence)
		return
	}
	m.drawReception(reception{handler: h, From: uint64(from), Broken: true, Skipped: name}, name, damage)
	m.w.ended = true
}

func (m *stubMember) drawReception(r reception, name string, sentence lang.Text) {
	w := m.w
	if w.Picture == nil || w.ended {
		return
	}
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	r.To, r.Request, r.Calls = uint64(m.ID), w.asked, []string{}
	for _, line := range w.noted {
		if request, response, ok := strings.Cut(line, " → "); ok {
			r.Request, r.Response = request, response
		} else {
			r.Calls = append(r.Calls, strings.TrimPrefix(line, m.ID.String()+": "))
		}
	}
	r.Reached = slices.IndexFunc(r.Steps, func(s step) bool {
		return r.Response == "" && s.Name == "save" && m.syncing.Load() ||
			slices.ContainsFunc(s.responses, func(begin string) bool { return strings.HasPrefix(r.Response, begin) })
	})
	check(r.Reached >= 0, "a step of the handler has responded "+r.Response)
	w.flights, w.noted = nil, nil
	w.Drawing("channels", channelWords)
	w.Draw(name, r, sentence)
}
