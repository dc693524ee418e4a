package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// lagOf returns which entries the leader has in memory, and how far a follower has come.
func lagOf(leader, follower *member) facts {
	log := leader.RaftStorage()
	return facts{
		"first":    play.Get(log.FirstIndex()),
		"snapshot": play.Get(log.Snapshot()).Metadata.Index,
		"leader":   leader.AppliedIndex(),
		"follower": follower.AppliedIndex(),
	}
}

var (
	missesPuts = lang.Text{EN: "While m3 is stopped, the leader's log moves on.", ZH: "m3停機期間，Leader的日誌繼續前進。"}
	catchesUp  = lang.Text{EN: "m3 starts again, and catches up.", ZH: "m3重新啟動，追上了進度。"}
)

var behindWords = map[string]lang.Text{
	"hint":      {EN: "Each small box is one entry.", ZH: "每個小方塊是一個條目。"},
	"compacted": commonWords["compacted"],
	"leader":    {EN: "m1: log in memory", ZH: "m1：記憶體中的日誌"},
	"snapshot":  {EN: "snapshot at {}", ZH: "快照位於{}"},
	"kept":      {EN: "{} kept", ZH: "保留{}個"},
	"needs":     {EN: "needs entry {}", ZH: "需要條目{}"},
	"database":  {EN: "snapshot with the whole database", ZH: "快照，連同整個資料庫"},
}
