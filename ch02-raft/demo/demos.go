// Package demo contains the demos of chapter 2.
package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch02-raft/sim/simcmd"
)

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	playScript("election", "2.1", lang.Text{
		EN: "a split vote, and a candidate with an old log",
		ZH: "選票瓜分，以及日誌太舊的Candidate",
	}),
	playScript("sizes", "2.1", lang.Text{
		EN: "the benefits and costs of a fourth and a fifth node",
		ZH: "第四、第五個節點的好處與代價",
	}),
	playScript("replication", "2.2", lang.Text{EN: "when an entry is committed", ZH: "條目何時算是已提交"}),
	playScript("figure8", "2.2", lang.Text{EN: "why a majority is not always enough", ZH: "為什麼多數派有時還不夠"}),
	playScript("forget", "2.2", lang.Text{
		EN: "a disk that forgets loses a committed write",
		ZH: "節點失憶，已提交的寫入也會遺失",
	}),
	playScript("partition", "2.3", lang.Text{EN: "two leaders, and only one commits", ZH: "兩個Leader，只有一個能提交"}),
	playScript("minority", "2.3", lang.Text{EN: "what nodes without a majority can still do", ZH: "湊不出多數派的節點還能做什麼"}),
	playScript("snapshot", "2.4", lang.Text{
		EN: "a follower that is far behind gets a snapshot",
		ZH: "落後太多的Follower直接取得狀態",
	}),
	playScript("linearizable", "2.5.1", lang.Text{EN: "a stale read at a deposed leader", ZH: "從舊Leader讀到過期的值"}),
	playScript("readonly", "2.5.2", lang.Text{EN: "ReadIndex and lease reads", ZH: "ReadIndex與lease讀取"}),
	playScript("prevote", "2.5.3", lang.Text{EN: "the same faults with and without PreVote", ZH: "同樣的故障，有無PreVote的差別"}),
	playScript("transfer", "2.5.4", lang.Text{EN: "a new leader without a timeout", ZH: "不必等逾時就換Leader"}),
	simcmd.Demo("ch02-raft", lang.Text{
		EN: "random faults, and the rules that must always hold",
		ZH: "隨機的故障，以及永遠必須成立的規則",
	},
		map[string]sim.Engine{"paper": paperengine.Engine{}}),
	{Name: "record", Tool: printRecording, About: lang.Text{
		EN: "print the steps of a demo as a file for the companion",
		ZH: "把示範的每一步輸出成檔案，供網頁顯示",
	}},
	{Name: "trace", Tool: showTraces, About: lang.Text{
		EN: "print the trace files of a simulation or a cluster",
		ZH: "顯示模擬器或叢集的軌跡檔",
	}},
}

// playScript returns a demo that plays the named script (see package scenario) on a simulated
// cluster. The demo fails if the cluster's behavior differs from the output recorded in the script.
func playScript(name, section string, about lang.Text) play.Demo {
	return play.Demo{Name: name, Section: section, About: about, Play: func(story lang.Story) error {
		script := scenario.In(play.Get(scenario.Text(name)), story.In)
		output, err := scenario.Run(paperengine.Engine{}, script)
		scenario.Print(story, script, output)
		return err
	}}
}
