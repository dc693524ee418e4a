// Package demo contains the demos of chapter 4. Each one calls the real code and prints what happens.
//
// Most demos run the real Transport on an in-memory network, in virtual time (world.go). Behind each Transport
// is usually a stub that only records the calls that it receives (stub_member.go), and sometimes a raft node
// (raft_member.go). In the order of the book, these demos are in timeouts.go, peers.go, channels.go,
// streams.go, snapshots.go and handlers.go. The files named *_picture.go produce the frames that the companion,
// the project's browser interface, draws for each demo. You can skip them.
//
// The demos in httpserver.go and roundtripper.go are different. They use only net/http, over loopback.
package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// All lists the chapter's demos. The walks in ../book explain them.
var All = []play.Demo{
	httpServerDemo,
	roundTripperDemo,
	{Name: "server", Section: "4.1.1", Virtual: true, Play: inWorld(playServer),
		About: lang.Text{EN: "timeouts that guard against slow clients", ZH: "用時間限制對付太慢的客戶端"}},
	{Name: "client", Section: "4.1.2", Virtual: true, Play: inWorld(playClient),
		About: lang.Text{EN: "timeouts that guard against a silent server", ZH: "用時間限制對付不回覆的伺服器"}},
	{Name: "transporter", Section: "4.2.1", Virtual: true, Play: inWorld(playTransporter),
		About: lang.Text{EN: "what raft gives the transport, and what it hears back", ZH: "raft交出什麼，又得知什麼"}},
	{Name: "peer", Section: "4.2.2", Virtual: true, Play: inWorld(playPeer),
		About: lang.Text{EN: "which message takes which channel", ZH: "哪個訊息走哪個通道"}},
	{Name: "channels", Section: "4.2.2", Virtual: true, Play: inWorld(playChannels),
		About: lang.Text{EN: "the cost of requests, a shared queue and dropped messages", ZH: "逐一請求、共用佇列和丟棄訊息的代價"}},
	{Name: "stall", Section: "4.2.2", Virtual: true, Play: inWorld(playStall),
		About: lang.Text{EN: "what late heartbeats do, with and without PreVote", ZH: "心跳遲到的後果，以及PreVote的作用"}},
	{Name: "pipeline", Section: "4.2.3", Virtual: true, Play: inWorld(playPipeline),
		About: lang.Text{EN: "a request for each message", ZH: "每個訊息一個請求"}},
	{Name: "writer", Section: "4.2.4", Virtual: true, Play: inWorld(playWriter),
		About: lang.Text{EN: "the bytes on a stream", ZH: "stream上的位元組"}},
	{Name: "reader", Section: "4.2.5", Virtual: true, Play: inWorld(playReader),
		About: lang.Text{EN: "dialing, silence and a cut link", ZH: "建立連線、閒置與斷線"}},
	{Name: "snapshot", Section: "4.2.6", Virtual: true, Play: inWorld(playSnapshot),
		About: lang.Text{EN: "sending a database", ZH: "送出資料庫"}},
	{Name: "pipeline-handler", Section: "4.3.1", Virtual: true, Play: inWorld(playPipelineHandler),
		About: lang.Text{EN: "the responses to a posted message", ZH: "如何回覆POST送來的訊息"}},
	{Name: "stream-handler", Section: "4.3.2", Virtual: true, Play: inWorld(playStreamHandler),
		About: lang.Text{EN: "how a response becomes a stream", ZH: "回覆如何成為stream"}},
	{Name: "snapshot-handler", Section: "4.3.3", Virtual: true, Play: inWorld(playSnapshotHandler),
		About: lang.Text{EN: "receiving a database", ZH: "接收資料庫"}},
}

// must and check abort a demo that cannot continue. Demos use them so that error handling does not obscure the
// calls that they demonstrate.
var must, check = play.Must, play.Check
