package demo

import (
	"net/url"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// observeMembers returns the members as the leader m sees them, both in its RaftCluster and in Raft.
func observeMembers(m *member) facts {
	inRaft := m.RaftStatus().Progress
	members := facts{}
	for _, listed := range m.Cluster().Members() {
		// A member has no name until it has started, so take the name from its address.
		host := play.Get(url.Parse(listed.PeerURLs[0]))
		name := strings.TrimSuffix(host.Hostname(), "-new")
		members[name] = facts{
			"address": host.Host,
			"listed":  roleName(listed.IsLearner),
			"role":    roleName(inRaft[uint64(listed.ID)].IsLearner),
		}
	}

	voters := len(m.Cluster().VotingMembers())
	return facts{"members": members, "voters": voters, "majority": voters/2 + 1}
}

// membersFilm shows the members below the log entries that change them.
func membersFilm(story lang.Story, m *member) *film {
	f := newFilm(story, "members", membersWords, membersCaptions)
	f.observe = func() facts {
		state := observeMembers(m)
		state["term"] = m.Term()
		state["index"] = m.CommittedIndex()
		state["applied"] = m.AppliedIndex()
		return state
	}
	f.begin()
	return f
}

// replaceFilm shows the members, and whether enough of them run to form a majority. It leaves out the
// log, because the terms and indexes depend on which member wins the first election.
func replaceFilm(story lang.Story, g *group) *film {
	f := newFilm(story, "members", membersWords, replaceCaptions)
	f.observe = func() facts {
		running := facts{}
		for name, m := range g.m {
			select {
			case <-m.StopNotify():
				running[name] = false
			default:
				running[name] = true
			}
		}

		state := observeMembers(g.m["m1"])
		state["running"] = running
		return state
	}
	f.begin()
	return f
}

var membersWords = map[string]lang.Text{
	"voter":     {EN: "voter", ZH: "投票者"},
	"learner":   {EN: "learner", ZH: "Learner"},
	"voters":    {EN: "voters: {}", ZH: "投票者：{}"},
	"votes":     {EN: "Votes", ZH: "票數"},
	"majority":  {EN: "majority: {} of {}", ZH: "多數：{}票（共{}票）"},
	"removed":   {EN: "removed", ZH: "已移除"},
	"unstarted": {EN: "not started", ZH: "尚未啟動"},
}

var membersCaptions = []caption{{
	Request: "add m2\n--learner",
	EN:      "Entry 5 adds m2, and is committed. Nothing has changed yet.",
	ZH:      "新增m2的條目5已經提交，但還沒有任何改變。",
}, {
	Request: "add m2\n--learner",
	EN:      "The entry is applied. Now RaftCluster and raft know m2.",
	ZH:      "條目套用之後，RaftCluster和raft才知道m2。",
}, {
	Request: "update m2",
	EN:      "m2 has another address, and is still a learner.",
	ZH:      "m2換了位址，仍然是Learner。",
	Expect:  facts{"voters": 1},
}, {
	Request: "remove m2",
	EN:      "m2 is removed from both.",
	ZH:      "兩邊都移除了m2。",
}, {
	Request: "add m2\n--learner",
	EN:      "A removed ID is refused at apply, so this took index 8.",
	ZH:      "已移除的ID在套用時才被拒絕，所以佔用了索引8。",
}, {
	Request: "remove m1",
	EN:      "Removing the last voter is refused before the proposal: no index.",
	ZH:      "移除最後一個有投票權的成員，提議之前就被拒絕，不佔用索引。",
}}

var replaceCaptions = []caption{{
	Request: "add m6 --learner",
	EN:      "m5 is lost. m6 is added as a learner, so the majority stays at 3.",
	ZH:      "m5永久故障。m6以Learner的身分加入，所以多數仍是3。",
	Expect:  facts{"result": "OK"},
}, {
	Request: "promote m6",
	EN:      "m6 has not caught up, and is not promoted.",
	ZH:      "m6還沒有追上，不能提升。",
}, {
	Request: "promote m6",
	EN:      "m6 runs and is promoted. A majority is 4 now.",
	ZH:      "m6啟動後提升，多數變成4。",
}, {
	Request: "remove m5",
	EN:      "Removing the lost member lowers the majority to 3 again.",
	ZH:      "移除故障的成員，多數又降回3。",
}}
