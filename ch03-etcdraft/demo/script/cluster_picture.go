package script

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/tracker"
)

// An overview is one frame of the drawing named "progress". It shows each member's log and state, and the
// messages between the members.
type overview struct {
	Topic   string   `json:"topic"`
	Rows    []row    `json:"rows"`
	Leader  int      `json:"leader"`            // the row of the leader with the highest term, or -1 if there is none
	Waiting []string `json:"waiting,omitempty"` // the messages still in the network
	Arrived []string `json:"arrived,omitempty"` // the messages delivered since the previous frame
	Lost    []string `json:"lost,omitempty"`    // the messages dropped since the previous frame

	Input  string `json:"input,omitempty"` // the message that caused this frame, which may be a local one
	Before row    `json:"before,omitzero"` // the member that got the input, as it was before
	Ticks  uint64 `json:"ticks,omitempty"` // how many ticks that member got
}

// A row describes one member in an overview.
type row struct {
	Name     string   `json:"name"`
	Role     string   `json:"role"`
	Term     uint64   `json:"term"`
	Snapshot uint64   `json:"snapshot"`
	Log      []Box    `json:"log"`
	Commit   uint64   `json:"commit"`
	Unstable uint64   `json:"unstable,omitempty"` // the index of the first unsaved entry, if any
	Vote     uint64   `json:"vote,omitempty"`
	Lead     uint64   `json:"lead,omitempty"`
	Voters   string   `json:"voters"`
	Acked    []uint64 `json:"acked,omitempty"` // at a leader, the members that have acknowledged its whole log
	Progress progress `json:"progress,omitzero"`
	Reads    []string `json:"reads,omitempty"`  // the names of the unanswered reads
	Cut      bool     `json:"cut,omitempty"`    // whether the member is isolated or dead
	Broken   bool     `json:"broken,omitempty"` // whether the member has violated a rule
	Fault    string   `json:"fault,omitempty"`  // the overviewWords key of the violation, if it needs a label

	// EndsWithChange reports whether the member is a leader whose last entry is a membership change.
	EndsWithChange bool `json:"endsWithChange,omitempty"`

	Answered map[string]uint64 `json:"answered,omitempty"` // the index of each read that was just answered

	// These fields are set only with CheckQuorum.
	Lease int `json:"lease,omitempty"` // for how many more ticks the member ignores candidates
	Heard int `json:"heard,omitempty"` // how many members a leader has heard from since its last check
}

// A progress is what the leader with the highest term knows about a member.
type progress struct {
	State     string   `json:"state"`
	Paused    bool     `json:"paused"`
	Match     uint64   `json:"match"`
	Next      uint64   `json:"next"`
	Inflights []uint64 `json:"inflights,omitempty"`
}

// A read is a read request that has not been answered yet.
type read struct {
	name      string
	committed uint64 // the highest commit index when the read began; a lower read index is stale
}

var roles = map[raft.StateType]string{
	raft.StateFollower:     "follower",
	raft.StatePreCandidate: "pre-candidate",
	raft.StateCandidate:    "candidate",
	raft.StateLeader:       "leader",
}

// overviewOf returns a frame that shows the current state of the cluster.
func (p *painter) overviewOf(c *cluster) overview {
	o := overview{Topic: p.topic, Leader: -1, Waiting: lines(c.network)}
	var leader raft.Status
	for i, id := range c.ids {
		if s := c.members[id].node.Status(); s.RaftState == raft.StateLeader && s.Term > leader.Term {
			o.Leader, leader = i, s
		}
	}

	for _, id := range c.ids {
		m := c.members[id]
		s, log := m.node.Status(), m.node.LogStatus()
		entries := entriesFrom(m.node, log.First)
		r := row{
			Name:     name(id),
			Role:     roles[s.RaftState],
			Term:     s.Term,
			Snapshot: log.First - 1,
			Log:      Boxes(entries),
			Commit:   s.Commit,
			Cut:      !c.connected(id),
			Vote:     s.Vote,
			Lead:     s.Lead,
			Voters:   s.Config.Voters.String(),
		}
		if slices.Contains(s.Config.ConfState().Learners, id) || leader.Progress[id].IsLearner {
			r.Role = "learner"
		}
		if r.Role == "leader" && len(entries) > 0 {
			r.EndsWithChange = entries[len(entries)-1].Type != pb.EntryNormal
		}
		if m.dead {
			r.Role = "down"
		}
		if log.Unstable <= log.Last {
			r.Unstable = log.Unstable
		}

		for _, pending := range p.asked[id] {
			r.Reads = append(r.Reads, pending.name)
		}
		for _, peer := range c.ids {
			if pr, known := s.Progress[peer]; known && pr.Match == log.Last {
				r.Acked = append(r.Acked, peer)
			}
		}
		if pr, known := leader.Progress[id]; known && p.topic == "progress" {
			r.Progress = progress{pr.State.String(), pr.IsPaused(), pr.Match, pr.Next, pr.Inflights.Indexes()}
		}
		if p.topic == "leases" && slices.Contains(c.options, "checkquorum") && s.Lead != raft.None {
			r.Lease = s.ElectionTimeout - s.ElectionElapsed // scripts do not randomize the timeout
			for _, pr := range s.Progress {
				if pr.RecentActive {
					r.Heard++
				}
			}
		}
		o.Rows = append(o.Rows, r)
	}
	return o
}

// lines formats each message as it appears in a script's output, except that it shows only the indexes of
// entries and omits the membership of snapshots.
func lines(messages []pb.Message) (all []string) {
	for _, m := range messages {
		var indexes []uint64
		for _, e := range m.Entries {
			indexes = append(indexes, e.Index)
		}

		m.Entries = nil
		line, _, _ := strings.Cut(describe(m), " ConfState:")
		if m.Type == pb.MsgApp && indexes != nil {
			line += fmt.Sprint(" Entries:", indexes)
		}
		all = append(all, line)
	}
	return all
}

// paintCluster draws an overview of the cluster after a script command, unless nothing has changed. The err
// argument is the error that the command returned.
func (p *painter) paintCluster(c *cluster, err error) {
	verb := p.command[0]
	events := c.events
	c.events = happened{}
	isQuietSettle := verb == "settle" && slices.Contains(p.command, "quietly")

	// Elections and quiet settling are drawn without their messages. A quiet settle in the demo about leases keeps
	// them, because its timeline must show which responses arrived.
	if verb == "elect" || isQuietSettle && p.topic != "leases" {
		events.arrived, events.lost = nil, nil
	}
	answer, stale := p.followReads(c, events.answers)

	before := p.overview
	o := p.overviewOf(c)
	p.overview = o
	if verb == "cluster" || reflect.DeepEqual(before, o) && events.arrived == nil {
		return
	}

	// Annotate a copy of the rows, so that the annotations do not count as a change in the next frame.
	o.Rows = slices.Clone(o.Rows)
	o.Arrived, o.Lost = lines(events.arrived), lines(events.lost)
	indexes := map[string]uint64{}
	for _, a := range events.answers {
		indexes[string(a.RequestCtx)] = a.Index
		o.Rows[slices.Index(c.ids, a.id)].Answered = indexes
	}
	if p.topic == "inputs" || p.topic == "leases" && verb == "tick" {
		p.addInput(&o, before, events.arrived)
	}
	fault := o.findFault(c, events.arrived)
	switch {
	case stale != raft.None:
		o.Rows[slices.Index(c.ids, stale)].Broken = true
	case verb == "elect" && err != nil:
		r := &o.Rows[slices.Index(c.ids, p.command.Number(1))]
		r.Broken = true
		r.Fault = "loses"
		fault = isNotElected.With(p.command[1])
	}

	// Use the first caption that applies. They are listed in order of importance.
	caption := cmp.Or(fault, answer,
		p.commandCaption(), o.changeCaption(before), messageCaption(events), networkCaption(c.network))
	p.draw(verb, o, caption)
}

// addInput records which message has caused the frame o, if the script shows it.
func (p *painter) addInput(o *overview, before overview, inputs []pb.Message) {
	if verb := p.command[0]; verb == "tick" || verb == "propose" {
		id := p.command.Number(1)
		local := pb.Message{From: id, To: id, Type: pb.MsgProp}
		if verb == "tick" {
			o.Ticks = p.command.Number(2)
			local.Type = pb.MsgHup
			if before.Rows[id-1].Role == "leader" {
				local.Type = pb.MsgBeat
			}
		}
		inputs = append(inputs, local)
	}

	if inputs != nil {
		o.Input = lines(inputs)[0]
		o.Before = before.Rows[inputs[0].To-1]
	}
}

// followReads updates each member's list of unanswered reads. If a read has just been answered, followReads
// returns a caption that says so. If the answer was stale, followReads also returns the ID of the member that
// answered.
func (p *painter) followReads(c *cluster, answers []answer) (sentence lang.Text, stale uint64) {
	if p.command[0] == "read" {
		request := read{name: p.command[2]}
		for _, m := range c.members {
			request.committed = max(request.committed, m.node.BasicStatus().Commit)
		}
		id := p.command.Number(1)
		p.asked[id] = append(p.asked[id], request)
	}

	for _, a := range answers {
		at := slices.IndexFunc(p.asked[a.id], func(r read) bool { return r.name == string(a.RequestCtx) })
		request := p.asked[a.id][at]
		p.asked[a.id] = slices.Delete(p.asked[a.id], at, at+1)
		if a.Index < request.committed {
			return isStale.With(name(a.id), a.Index, request.committed), a.id
		}
		sentence = mayAnswer.With(name(a.id), request.name, a.Index)
	}
	return sentence, raft.None
}

// findFault looks for two kinds of violation: two leaders in the same term, and a member that ignores a stale
// leader instead of telling it the new term. If there is a violation, findFault marks the members involved and
// returns a caption that describes it.
func (o overview) findFault(c *cluster, arrived []pb.Message) (fault lang.Text) {
	for i, r := range o.Rows {
		if r.Role == "leader" && i != o.Leader && r.Term == o.Rows[o.Leader].Term {
			o.Rows[i].Broken, o.Rows[o.Leader].Broken = true, true
			fault = hasTwoLeaders.With(r.Term)
		}
	}

	for _, m := range arrived {
		to := &o.Rows[slices.Index(c.ids, m.To)]
		answered := slices.ContainsFunc(c.network, func(reply pb.Message) bool {
			return reply.From == m.To && reply.To == m.From
		})
		if m.Type == pb.MsgHeartbeat && m.Term < to.Term && !answered {
			to.Broken = true
			to.Fault = "silent"
			fault = keepsItsTerm.With(to.Name, to.Term)
		}
	}
	return fault
}

// commandCaption returns a caption for the current command, or the zero Text if that command has none.
func (p *painter) commandCaption() lang.Text {
	verb := p.command[0]
	if verb == "heal" {
		return isHealed
	}
	if sentence, known := commandSentences[verb]; known {
		return sentence.With(p.command[1])
	}
	return lang.Text{}
}

// changeCaption returns a caption for the most important change since the previous frame, or the zero Text if
// there is none.
func (o overview) changeCaption(before overview) lang.Text {
	var commit, state, voters, role, leader lang.Text
	for i, old := range before.Rows {
		r := o.Rows[i]
		if r.Role == "leader" && r.Commit > old.Commit {
			commit = hasCommitted.With(r.Name, r.Commit)
		}
		sentence, known := stateSentences[r.Progress.State]
		if known && r.Progress.State != old.Progress.State {
			state = sentence.With(r.Name)
		}
		if r.Voters != old.Voters {
			voters = cmp.Or(voters, countsVoters.With(r.Name, r.Voters))
		}
		if r.Role == "leader" && old.Role != "leader" {
			leader = roleSentences[r.Role].With(r.Name, r.Term)
		} else if r.Role != old.Role || r.Term != old.Term {
			role = cmp.Or(role, roleSentences[r.Role].With(r.Name, r.Term))
		}
	}
	return cmp.Or(leader, role, voters, state, commit)
}

// messageCaption returns a caption for the first message that arrived. If none arrived, the caption describes the
// first message that was lost.
func messageCaption(events happened) lang.Text {
	if len(events.arrived) == 0 && len(events.lost) > 0 {
		return isLost.With(name(events.lost[0].From), name(events.lost[0].To))
	}
	if len(events.arrived) == 0 {
		return lang.Text{}
	}

	m := events.arrived[0]
	kind := m.Type.String() + mark(m.Reject, " Rejected") + mark(m.Type == pb.MsgApp && m.Entries == nil, " empty")
	sentence := cmp.Or(messageSentences[kind], hasArrived)
	return sentence.With(name(m.From), name(m.To), m.Index, m.LogTerm, m.Type)
}

// networkCaption returns a caption for the newest message in the network. This caption is used only when no other
// caption applies.
func networkCaption(network []pb.Message) lang.Text {
	if len(network) == 0 {
		return isQuiet
	}
	last := network[len(network)-1]
	return isOnItsWay.With(name(last.From), last.Type.String())
}

var (
	commandSentences = map[string]lang.Text{
		"propose":      {EN: "A client writes to S%s.", ZH: "用戶端向S%s寫入。"},
		"propose-conf": {EN: "S%s is asked to change the membership.", ZH: "S%s收到成員變更的提案。"},
		"read":         {EN: "A read at S%s waits for its read index.", ZH: "S%s上的讀取在等待read index。"},
		"isolate":      {EN: "S%s is cut off.", ZH: "S%s斷線了。"},
		"kill":         {EN: "S%s is dead.", ZH: "S%s壞了。"},
		"join":         {EN: "S%s starts with an empty log. It is not a member yet.", ZH: "S%s帶著空的日誌啟動，還不是成員。"},
		"compact":      {EN: "S%s has taken a snapshot.", ZH: "S%s創建了快照。"},
		"transfer":     {EN: "S%s is asked to transfer its leadership.", ZH: "S%s要交出Leader的位置。"},
		"restart":      {EN: "S%s restarts with what is on its disk.", ZH: "S%s用磁碟上的資料重新啟動。"},
	}
	roleSentences = map[string]lang.Text{
		"leader":        {EN: "%s leads term %d.", ZH: "%s是任期%d的Leader。"},
		"candidate":     {EN: "%s begins term %d, and asks for votes.", ZH: "%s開始任期%d，請求投票。"},
		"pre-candidate": {EN: "%s asks whether it could win, and stays in term %d.", ZH: "%s先問自己能否當選，任期仍是%d。"},
		"follower":      {EN: "%s is now a follower in term %d.", ZH: "%s現在是任期%d的Follower。"},
		"learner":       {EN: "%s is now a learner in term %d.", ZH: "%s現在是任期%d的Learner。"},
	}
	stateSentences = map[string]lang.Text{
		tracker.StateProbe.String(): {
			EN: "The leader probes %s: one message at a time.",
			ZH: "Leader探測%s：一次只送一則訊息。",
		},
		tracker.StateReplicate.String(): {
			EN: "The log of %s matches, so the leader sends without waiting.",
			ZH: "%s的日誌一致，Leader不等回覆就繼續送。",
		},
		tracker.StateSnapshot.String(): {
			EN: "The entries that %s needs are compacted, so the leader sends a snapshot.",
			ZH: "%s需要的條目已被壓縮，Leader改送快照。",
		},
	}
	// The arguments of these sentences are the sender, the recipient, Index and LogTerm.
	messageSentences = map[string]lang.Text{
		"MsgApp": {EN: "%[2]s gets entries that follow %[3]d/t%[4]d.", ZH: "%[2]s收到接在%[3]d/t%[4]d之後的條目。"},
		"MsgApp empty": {
			EN: "%[2]s gets an append without entries, after %[3]d/t%[4]d.",
			ZH: "%[2]s收到接在%[3]d/t%[4]d之後、沒有條目的追加。",
		},
		"MsgAppResp":           {EN: "%[2]s hears that %[1]s has the log up to %[3]d.", ZH: "%[2]s得知%[1]s的日誌已到%[3]d。"},
		"MsgAppResp Rejected":  {EN: "%[2]s hears that %[1]s lacks its entry %[3]d.", ZH: "%[2]s得知%[1]s沒有它的條目%[3]d。"},
		"MsgVoteResp":          {EN: "%[1]s has voted for %[2]s.", ZH: "%[1]s投票給了%[2]s。"},
		"MsgVoteResp Rejected": {EN: "%[1]s has refused to vote for %[2]s.", ZH: "%[1]s拒絕投票給%[2]s。"},
		"MsgHeartbeat":         {EN: "%[2]s gets a heartbeat from %[1]s.", ZH: "%[2]s收到%[1]s的心跳。"},
		"MsgHeartbeatResp":     {EN: "%[2]s hears that %[1]s has received a heartbeat.", ZH: "%[2]s得知%[1]s收到了心跳。"},
	}
	hasArrived   = lang.Text{EN: "%[2]s gets a %[5]s from %[1]s.", ZH: "%[2]s收到%[1]s的%[5]s。"}
	isLost       = lang.Text{EN: "A message from %s to %s is lost.", ZH: "%s送給%s的訊息遺失了。"}
	isOnItsWay   = lang.Text{EN: "%s has sent a %s.", ZH: "%s送出了%s。"}
	isQuiet      = lang.Text{EN: "No more messages are in flight.", ZH: "途中已經沒有訊息。"}
	isHealed     = lang.Text{EN: "All nodes are connected again.", ZH: "所有節點都恢復連線。"}
	hasCommitted = lang.Text{EN: "%s has committed its log up to %d.", ZH: "%s的日誌已提交到%d。"}
	countsVoters = lang.Text{EN: "%s now considers the voters to be %s.", ZH: "%s現在認定的投票者是%s。"}
	mayAnswer    = lang.Text{EN: "%s may answer the read %s, as of index %d.", ZH: "%s可以回答讀取%s，依據的是索引%d。"}

	isStale = lang.Text{
		EN: "%s answers a read as of index %d, although %d was already committed.",
		ZH: "%s依據索引%d回答讀取，但%d早已提交。",
	}
	isNotElected  = lang.Text{EN: "S%s is not elected.", ZH: "S%s沒有當選。"}
	hasTwoLeaders = lang.Text{EN: "Term %d has two leaders.", ZH: "任期%d有兩個Leader。"}
	keepsItsTerm  = lang.Text{
		EN: "%s ignores the heartbeat, so the leader never hears of term %d.",
		ZH: "%s不理會心跳，Leader永遠不知道有任期%d。",
	}
)

// overviewWords holds the labels of the "progress" drawing.
var overviewWords = map[string]lang.Text{
	"hint": {
		EN: "Step through the script. Each term has its own color. Point at a message to see its fields.",
		ZH: "逐步查看腳本。每個任期各有一種顏色。指向訊息可以查看它的內容。",
	},
	"index":      {EN: "Index", ZH: "索引"},
	"snapshot":   {EN: "snapshot", ZH: "快照"},
	"inFlight":   {EN: "in flight", ZH: "在途"},
	"windowFull": {EN: "window full", ZH: "視窗已滿"},
	"paused":     {EN: "{} waits", ZH: "{}等回覆"},
	"cutOff":     {EN: "is unreachable", ZH: "連不上"},
	"down":       {EN: "down", ZH: "當機"},
	"vote":       {EN: "vote", ZH: "選票"},
	"no":         {EN: "no", ZH: "拒絕"},
	"voted":      {EN: "voted S{}", ZH: "投給S{}"},
	"follows":    {EN: "its leader is S{}", ZH: "認定S{}是Leader"},
	"leaderless": {EN: "knows of no leader", ZH: "不知道誰是Leader"},
	"votes":      {EN: "votes", ZH: "得票"},
	"voters":     {EN: "voters", ZH: "投票者"},
	"acked":      {EN: "has entry {}", ZH: "已有條目{}"},
	"majority":   {EN: "majority", ZH: "已過半"},
	"minority":   {EN: "no majority", ZH: "未過半"},
	"listOf":     {EN: "The voters on the list of {}", ZH: "{}的列表上的投票者"},
	"votedFor":   {EN: "{} of {} have voted for {}: {}", ZH: "{}/{}投給了{}：{}"},
	"round":      {EN: "round {}", ZH: "第{}輪心跳"},
	"waits":      {EN: "waits", ZH: "等待中"},
	"answered":   {EN: "gets index {}", ZH: "得到索引{}"},
	"lease":      {EN: "lease: {}", ZH: "租約剩{}"},
	"heard":      {EN: "heard {}/{}", ZH: "活躍{}/{}"},
	"input":      {EN: "input of {}", ZH: "{}的輸入"},
	"sends":      {EN: "{} sends", ZH: "{}送出"},
	"nothing":    {EN: "no message", ZH: "沒有訊息"},
	"timeout":    {EN: "timeout", ZH: "逾時"},
	"higher":     {EN: "become follower", ZH: "成為Follower"},
	"same":       {EN: "pass", ZH: "放行"},
	"lower":      {EN: "reach no rule", ZH: "不進入任何規則"},
	"silent":     {EN: "no reply", ZH: "沒有回覆"},
	"loses":      {EN: "is not elected", ZH: "沒有當選"},
}
