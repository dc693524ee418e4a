package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview shows what the raft library requires of an application, and then an application that meets those
// requirements.
var Overview = play.Overview{
	Chapter: "ch03-etcdraft",
	Opening: lang.Text{
		EN: "This chapter turns the Raft of chapter 2 into a library. The library never touches a disk or a network. Instead, it hands the application a Ready, which lists what to save, what to send and what to apply to the application's data.",
		ZH: "本章把第2章的Raft做成函式庫。這個函式庫從不碰磁碟和網路，而是交給應用程式一個Ready，裡面列出哪些內容要持久化、哪些訊息要送出、哪些條目要套用到資料上。",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "A write begins as a proposal. This Ready asks the leader S1 to save it as entry 3 of term 2 (3/t2), and to send it to S2. The message may leave while the disk is still writing.",
				ZH: "一次寫入從提案開始。下面的Ready要求Leader S1把提案存為任期2的第3個條目（3/t2），並送給S2。這個訊息不必等磁碟寫完就可以送出。",
			},
			Demo: "ready 1",
		},
		{
			Intro: lang.Text{
				EN: "A vote is different, because it is a promise that must survive a crash. It may leave only after it is saved. Here the node forgets its first vote, but nobody has heard of that vote, so it can safely vote again.",
				ZH: "選票就不同了：它是當機之後也必須遵守的承諾，所以要先持久化才能送出。下面的節點忘了自己投的第一票，但那一票還沒有送出，因此再投一次也是安全的。",
			},
			Demo: "ready 2",
		},
		{
			Intro: lang.Text{
				EN: "raftexample is a small key-value store that handles each Ready in the required order. It saves an entry, applies it, and only then responds to the client. If it cannot save, it stops.",
				ZH: "raftexample是一個小型的鍵值儲存系統，它按照規定的順序處理每個Ready：先持久化條目，再套用，最後才回覆客戶端。如果無法持久化，它就會停止。",
			},
			Demo: "raftnode",
		},
		{
			Intro: lang.Text{
				EN: "Three such members with an HTTP interface make a replicated store. A PUT returns the previous value, and with the parameter prev it writes only if that value matches. A member that is cut off would rather time out than return a value that may be stale.",
				ZH: "三個這樣的成員加上HTTP介面，就是一個多副本的儲存系統。PUT會傳回原來的值；帶有prev參數時，只有原來的值相符才會寫入。被隔離的成員寧可逾時，也不會傳回可能已經過期的值。",
			},
			Demo: "http 2 3",
		},
	},
	Next: []play.Command{
		{
			Line:    "go run ./ch03-etcdraft sim -seeds 100",
			Purpose: lang.Text{EN: "this library under random faults", ZH: "用隨機的故障測試這個函式庫"},
		},
		{
			Line:    "go run ./ch04-rafthttp",
			Purpose: lang.Text{EN: "next: how the messages travel between members", ZH: "下一章：訊息如何在成員之間傳遞"},
		},
	},
}
