// Package demo contains the demos of chapter 5. Each one runs the real log on a simulated disk (see
// member.go) and prints what happens.
//
// A demo can also produce a picture for the browser, as a series of frames that hold plain data.
// The files whose names end in _picture.go build those frames, and JavaScript in final/course/companion
// draws them.
package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/simcmd"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/ch05-wal-snap/sim/simlog"
)

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	{Name: "create", Section: "5.1.1", About: createAbout, Play: playCreate},
	{Name: "open", Section: "5.1.2", About: openAbout, Play: playOpen},
	{Name: "read", Section: "5.1.3", About: readAbout, Play: playRead},
	{Name: "tear", Section: "5.1.3", About: tearAbout, Play: playTear},
	{Name: "flip", Section: "5.1.3", About: flipAbout, Play: playFlip},
	{Name: "append", Section: "5.1.4", About: appendAbout, Play: playAppend},
	{Name: "cut", Section: "5.1.5", About: cutAbout, Play: playCut},
	{Name: "snapshot", Section: "5.2", About: snapshotAbout, Play: playSnapshot},
	{Name: "files", Section: "5.2", About: filesAbout, Play: playFiles},
	// Chapter 2's Raft cannot run on this log, because that Raft does not save its commit index. The
	// log uses a snapshot only once a saved commit index has reached the snapshot's index.
	simcmd.Demo("ch05-wal-snap",
		lang.Text{EN: "whole clusters on this log, with power failures", ZH: "模擬整個叢集使用這份日誌，包括斷電"},
		map[string]sim.Engine{"raft": simlog.On(raftengine.Engine{Tune: raftengine.DrawLimits}, new(simlog.Counts))}),
}

// must and check abort a demo when a call fails or an expectation is not met. They keep error
// handling from obscuring the calls that the demo is meant to show.
var must, check = play.Must, play.Check
