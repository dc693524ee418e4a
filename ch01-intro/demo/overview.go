package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview shows what etcd is used for, and then the data model that makes those uses possible.
var Overview = play.Overview{
	Chapter: "ch01-intro",
	Opening: lang.Text{
		EN: "etcd is a key-value store for the small amount of data that all the programs of a distributed system must agree on. The following demos run the chapter's code. Each one appears below the command that plays it alone.",
		ZH: "分散式系統裡總有少量資料，所有程式都必須對它們有一致的看法，etcd就是存放這類資料的鍵值儲存系統。下面幾個示範跑的都是本章的程式碼，每個示範上方都列出了單獨播放它的命令。",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "Here are three typical uses. In the first one, notice that every write gets a number, called its revision.",
				ZH: "先看三種典型的用途。請留意第一種：每次寫入都會得到一個編號，稱為revision。",
			},
			Demo: "uses",
		},
		{
			Intro: lang.Text{
				EN: "Revisions are the heart of etcd, because a write never overwrites the old value. In the table, each column shows the keys size and lang at one revision, and a dot means that the key did not exist.",
				ZH: "revision是etcd的核心，因為寫入從不覆蓋舊的值。下表的每一欄是size和lang這兩個鍵在某個revision的狀態，圓點表示當時鍵不存在。",
			},
			Demo: "model 1",
		},
		{
			Intro: lang.Text{
				EN: "Because each key remembers the revision of its last change (mod), a client can write on the condition that nobody has changed the key in the meantime. This is a transaction, and the lock above was one too.",
				ZH: "每個鍵都記得自己最後一次修改的revision（mod），所以客戶端可以要求：只有在別人沒改過這個鍵時才寫入。這就是交易，前面的鎖也是用它實現的。",
			},
			Demo: "model 2",
		},
		{
			Intro: lang.Text{
				EN: "The old values also let a client that was disconnected catch up on every change that it missed, as long as that part of the history has been kept.",
				ZH: "保留舊的值還有一個好處：只要那段歷史還在，斷線的客戶端就能補上它錯過的每一次變更。",
			},
			Demo: "model 3 4",
		},
	},
	Next: []play.Command{
		{Line: "go run ./final/cmd/etcd", Purpose: lang.Text{
			EN: "a server that etcdctl can talk to",
			ZH: "啟動伺服器，用etcdctl操作它",
		}},
		{Line: "go run ./ch02-raft", Purpose: lang.Text{
			EN: "next: how several servers agree on these changes",
			ZH: "下一章：多台伺服器如何對這些變更達成一致",
		}},
	},
}
