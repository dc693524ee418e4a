// Package demo contains the demos of chapter 3. Each one calls the real code and prints what happens.
//
// The demos for sections 3.1 and 3.2 drive a single node by hand (nodes.go), and those for section 3.3
// run raftexample on an in-memory network (cluster.go). Demos with several nodes are scripts, which
// package script plays. The files named *_picture.go produce the frames that the companion, the project's
// browser interface, draws for each demo. You can skip them.
package demo

import (
	"context"
	"errors"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch02-raft/sim/simcmd"
	"insideetcd/ch03-etcdraft/demo/script"
	"insideetcd/ch03-etcdraft/sim/raftengine"
)

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	{
		Name: "config", Section: "3.1.1", Play: playConfig,
		About: lang.Text{EN: "checks, timeouts and limits", ZH: "設定的檢查、逾時與上限"},
	},
	{
		Name: "storage", Section: "3.1.2", Play: playStorage,
		About: lang.Text{EN: "compaction and the dummy entry", ZH: "壓縮與dummy條目"},
	},
	{
		Name: "ready", Section: "3.2.1", Play: playReady,
		About: lang.Text{EN: "which messages wait for the disk", ZH: "哪些訊息必須等待磁碟"},
	},
	{
		Name: "start", Section: "3.2.2", Play: playStart,
		About: lang.Text{EN: "a first start and two restarts", ZH: "第一次啟動與兩次重新啟動"},
	},
	{
		Name: "run", Section: "3.2.3", Play: playRun,
		About: lang.Text{EN: "when the loop uses which channel", ZH: "迴圈何時使用哪個channel"},
	},
	{
		Name: "calls", Section: "3.2.4", Play: playCalls,
		About: lang.Text{EN: "what each method's result means", ZH: "各方法的傳回值代表什麼"},
	},
	{
		Name: "raftnode", Section: "3.3.1", Play: playRaftNode,
		About: lang.Text{EN: "a write, and a disk that fails", ZH: "一筆寫入與故障的磁碟"},
	},
	{
		Name: "powercut", Section: "3.3.1", Play: playPowerCut,
		About: lang.Text{EN: "the power fails while a snapshot is saved", ZH: "保存快照的途中斷電"},
	},
	{
		Name: "http", Section: "3.3.2", Play: playHTTP,
		About: lang.Text{EN: "PUT and GET on three members", ZH: "對三個節點送出PUT與GET"},
	},
	{
		Name: "kvstore", Section: "3.3.3", Play: playKVStore,
		About: lang.Text{EN: "entries, a snapshot, a restart", ZH: "條目、快照與重新啟動"},
	},
	playScript("limits", "3.1.1", lang.Text{EN: "limits on committed and on uncommitted entries", ZH: "已提交與未提交條目的上限"}),
	playScript("unstable", "3.1.3", lang.Text{EN: "an entry is replaced while it is being written", ZH: "條目在寫入途中被取代"}),
	playScript("raftlog", "3.1.4", lang.Text{
		EN: "applied, committed, stored and unstable entries",
		ZH: "已套用、已提交、已儲存與unstable的條目",
	}),
	playScript("log_conflict", "3.1.4", lang.Text{EN: "finding where two logs agree", ZH: "找出兩份日誌一致的位置"}),
	playScript("life_of_a_proposal", "3.1.5", lang.Text{
		EN: "one node, from its start to an applied entry",
		ZH: "單一節點，從啟動到套用條目",
	}),
	playScript("roles", "3.1.5", lang.Text{EN: "ticks and messages in each role", ZH: "各個角色如何處理tick與訊息"}),
	playScript("election", "3.1.5", lang.Text{EN: "a tie, and a candidate that is behind", ZH: "平手，以及落後的Candidate"}),
	playScript("election_prevote", "3.1.5", lang.Text{EN: "PreVote and CheckQuorum", ZH: "PreVote與CheckQuorum"}),
	playScript("slow_follower", "3.1.5", lang.Text{EN: "two ways for a follower to catch up", ZH: "Follower追上來的兩種方式"}),
	playScript("lost_messages", "3.1.5", lang.Text{EN: "full windows, and lost messages", ZH: "視窗已滿，以及遺失的訊息"}),
	playScript("snapshot_catch_up", "3.1.5", lang.Text{
		EN: "a follower needs entries that were compacted",
		ZH: "Follower需要的條目已被壓縮",
	}),
	playScript("read_index", "3.1.5", lang.Text{EN: "reads with a single voter", ZH: "只有一個投票者時的讀取"}),
	playScript("read_index_rounds", "3.1.5", lang.Text{EN: "which read waits for which heartbeats", ZH: "哪個讀取等待哪一輪心跳"}),
	playScript("late_response", "3.1.5", lang.Text{
		EN: "an old response cannot confirm a new read",
		ZH: "舊的回覆不能確認新的讀取",
	}),
	playScript("transfer", "3.1.5", lang.Text{
		EN: "a leadership transfer that succeeds, and one that fails",
		ZH: "成功與失敗的Leader轉移",
	}),
	playScript("ready_loop", "3.2.1", lang.Text{EN: "four writes, and three Readies", ZH: "四次寫入，三個Ready"}),
	playScript("restart", "3.2.2", lang.Text{EN: "what a node finds after a crash", ZH: "節點當機後還剩下什麼"}),
	playScript("conf_change", "3.2.4", lang.Text{
		EN: "a membership change takes effect when it is applied",
		ZH: "成員變更在套用時才生效",
	}),
	playScript("two_lists", "3.2.4", lang.Text{EN: "two majorities that do not overlap", ZH: "互不重疊的兩個多數派"}),
	playScript("two_changes", "3.2.4", lang.Text{EN: "why only one change may be unapplied", ZH: "為什麼只能有一個尚未套用的變更"}),
	playScript("dead_machine", "3.2.4", lang.Text{EN: "two orders in which to replace a member", ZH: "更換成員的兩種順序"}),
	playScript("leader_removal", "3.2.4", lang.Text{EN: "a leader removes itself", ZH: "Leader移除自己"}),
	playScript("learner_promotion", "", lang.Text{EN: "a new member only listens, and then votes", ZH: "新成員先旁聽，再參與投票"}),
	playScript("joint_change", "", lang.Text{
		EN: "two of three voters are replaced in one change",
		ZH: "一次更換三個投票者中的兩個",
	}),
	playScript("joint_change_explicit", "", lang.Text{EN: "why both majorities are needed", ZH: "為什麼需要兩邊的多數派"}),
	simcmd.Demo("ch03-etcdraft", lang.Text{EN: "this library under random faults", ZH: "用隨機的故障測試這個函式庫"},
		map[string]sim.Engine{"paper": paperengine.Engine{}, "raft": raftengine.Engine{Tune: raftengine.DrawLimits}}),
}

// must aborts the demo if it is passed a non-nil error. Demos use it so that error handling does not obscure
// the calls that they demonstrate.
var must = play.Must

var background = context.Background()

// expect returns an error unless holds is true. The error quotes what, a description of the expected property.
func expect(holds bool, what string) error {
	if !holds {
		return errors.New("does not hold: " + what)
	}
	return nil
}

// playScript returns a demo that plays the named script of package script.
func playScript(name, section string, about lang.Text) play.Demo {
	return play.Demo{Name: name, Section: section, About: about, Play: func(story lang.Story) error {
		return script.Play(story, name)
	}}
}
