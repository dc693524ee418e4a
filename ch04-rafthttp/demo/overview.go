package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview shows the different ways in which raft's messages travel between members, why there is more than one, and
// what happens when a message is lost.
var Overview = play.Overview{
	Chapter: "ch04-rafthttp",
	Opening: lang.Text{
		EN: "The raft library only says which messages to send. This chapter's transport carries them between the members over HTTP. Below, the members are S1, S2 and S3. An arrow is a message, the brackets name the channel that it takes, and Process means that it has reached the receiver's raft node.",
		ZH: "raft函式庫只決定要送出哪些訊息，真正透過HTTP在成員之間傳遞訊息的是本章的傳輸層。下面的S1、S2、S3是成員，箭頭表示一條訊息，方括號裡是它走的通道，Process表示訊息已經交給接收方的raft節點。",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "The simplest channel is the pipeline, which makes one HTTP request for each message. It works even before two members have set up anything else.",
				ZH: "最簡單的通道是pipeline，它為每個訊息發出一個HTTP請求。即使兩個成員之間還沒有建立其他通道，它也能使用。",
			},
			Demo: "peer 1",
		},
		{
			Intro: lang.Text{
				EN: "A request per message is expensive, so members normally use streams, which are HTTP responses that never end. Log entries (MsgApp) have one stream, and heartbeats and votes have another. A snapshot (MsgSnap) comes with a whole database, so it gets a request of its own.",
				ZH: "每個訊息一個請求的代價太高，所以成員平時使用stream，也就是一直不結束的HTTP回覆。日誌條目（MsgApp）走一個stream，心跳和選票走另一個。快照（MsgSnap）帶著整個資料庫，所以單獨使用一個請求。",
			},
			Demo: "peer 2",
		},
		{
			Intro: lang.Text{
				EN: "A stream just for entries allows a shorter encoding, and it also helps reads. The leader answers a linearizable read only after a majority has replied to a new heartbeat. If heartbeats waited in line behind large entries, even the smallest read would have to wait too.",
				ZH: "條目獨占一個stream，既能用更短的編碼，對讀請求也有好處。Leader要先發一輪心跳，得到多數派的應答，才能回答線性一致的讀請求。如果心跳排在很大的條目後面，再小的讀請求也得跟著等。",
			},
			Demo: "channels 2",
		},
		{
			Intro: lang.Text{
				EN: "None of these channels resends a lost message, and none needs to. The response to the next heartbeat shows the leader that a follower is behind, and raft sends the entries again. The numbers below are log indexes.",
				ZH: "這些通道都不會重送遺失的訊息，也沒有這個必要：Leader收到下一次心跳的回覆時，會發現Follower落後了，於是由raft重送條目。下面的數字是日誌的索引。",
			},
			Demo: "channels 3",
		},
	},
	Next: []play.Command{
		{
			Line:    "go run ./ch04-rafthttp reader",
			Purpose: lang.Text{EN: "how a member opens a stream and notices a dead link", ZH: "成員如何建立stream、如何發現斷線"},
		},
		{
			Line:    "go run ./ch05-wal-snap",
			Purpose: lang.Text{EN: "next: how the entries are kept on disk", ZH: "下一章：條目如何存放在磁碟上"},
		},
	},
}
