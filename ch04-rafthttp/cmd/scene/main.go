// This program has a scene for each section of chapter 4:
//
//	go run ./ch04-rafthttp/cmd/scene NAME
//
// The scenes run the real Transport on a network in memory, with the simulated clock of package bubble.
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/scene"
	"insideetcd/ch04-rafthttp/bubble"
)

var scenes = []scene.Scene{
	{Name: "server", Section: "4.1.1", Play: inWorld(playServer),
		About: lang.Text{EN: "time limits against slow clients", ZH: "用時間限制對付太慢的客戶端"}},
	{Name: "client", Section: "4.1.2", Play: inWorld(playClient),
		About: lang.Text{EN: "time limits against a server that never answers", ZH: "用時間限制對付不回覆的伺服器"}},
	{Name: "transporter", Section: "4.2.1", Play: inWorld(playTransporter),
		About: lang.Text{EN: "what raft hands over, and what it is told", ZH: "raft交出什麼，又得知什麼"}},
	{Name: "peer", Section: "4.2.2", Play: inWorld(playPeer),
		About: lang.Text{EN: "which message takes which channel", ZH: "哪個訊息走哪個通道"}},
	{Name: "pipeline", Section: "4.2.3", Play: inWorld(playPipeline),
		About: lang.Text{EN: "a request for each message", ZH: "每個訊息一個請求"}},
	{Name: "writer", Section: "4.2.4", Play: inWorld(playWriter),
		About: lang.Text{EN: "the bytes on a stream", ZH: "stream上的位元組"}},
	{Name: "reader", Section: "4.2.5", Play: inWorld(playReader),
		About: lang.Text{EN: "dialing, silence and a cut link", ZH: "建立連線、閒置與斷線"}},
	{Name: "snapshot", Section: "4.2.6", Play: inWorld(playSnapshot),
		About: lang.Text{EN: "sending a database", ZH: "送出資料庫"}},
	{Name: "pipeline-handler", Section: "4.3.1", Play: inWorld(playPipelineHandler),
		About: lang.Text{EN: "the answers to a posted message", ZH: "如何回覆POST送來的訊息"}},
	{Name: "stream-handler", Section: "4.3.2", Play: inWorld(playStreamHandler),
		About: lang.Text{EN: "how an answer becomes a stream", ZH: "回覆如何成為stream"}},
	{Name: "snapshot-handler", Section: "4.3.3", Play: inWorld(playSnapshotHandler),
		About: lang.Text{EN: "receiving a database", ZH: "接收資料庫"}},
}

func main() { bubble.Run(func() { scene.Main(scenes...) }) }
