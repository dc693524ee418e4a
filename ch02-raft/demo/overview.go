package demo

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// Overview follows a cluster through an election, a write and a network partition.
var Overview = play.Overview{
	Chapter: "ch02-raft",
	Opening: lang.Text{
		EN: "To survive a failure, etcd keeps its data on several nodes. Raft makes them agree on one log of writes. The demos below are scripts that control the nodes S1, S2 and so on. Each line says what a node did, and an arrow is a message. Add -v to a command to see its script too.",
		ZH: "為了容忍故障，etcd把資料存放在多個節點上，再用Raft讓它們對同一份寫入日誌達成一致。下面的示範是操控S1、S2等節點的腳本。每一行是某個節點做的一件事，箭頭表示訊息。在命令後面加上-v，還能看到腳本本身。",
	},
	Parts: []play.Part{
		{
			Intro: lang.Text{
				EN: "Three nodes start by electing a leader, which will decide the order of the writes. Every election has a new number, called its term. S1 becomes a candidate and asks for votes. Its own vote and one more are a majority.",
				ZH: "三個節點首先要選出Leader，由它決定寫入的順序。每次選舉都有新的編號，稱為任期（term）。S1成為Candidate，開始拉票。除了自己的一票，再得一票就過半了。",
			},
			Demo: "election 2 3",
		},
		{
			Intro: lang.Text{
				EN: "Now a client asks the leader to write x=5, and the leader copies that entry to the others. The last three lines show the logs, in which 2/t1 means entry 2, written in term 1. A node knows that the entries before the | are committed, which means that they are final.",
				ZH: "接著，客戶端請Leader寫入x=5，Leader把這個條目複製給其他節點。最後三行是各節點的日誌，2/t1表示第2個條目，寫於任期1。「|」之前是該節點確定已經提交的條目，它們不會再改變。",
			},
			Demo: "replication 2",
		},
		{
			Intro: lang.Text{
				EN: "Why wait for a majority? Take a cluster of five, in which the network cuts S1 and S2 off and the other three elect S3. One client writes x=small at S1, and another writes x=large at S3. At most one side can have a majority, so the two sides cannot commit conflicting entries.",
				ZH: "為什麼要等多數節點？換一個五節點的叢集來看：網路把S1、S2隔開了，另外三個節點選出了S3。一個客戶端向S1寫入x=small，另一個向S3寫入x=large。最多只有一邊能湊成多數，所以兩邊不可能提交互相衝突的條目。",
			},
			Demo: "partition 4",
		},
	},
	Next: []play.Command{
		{Line: "go run ./ch02-raft partition 5", Purpose: lang.Text{
			EN: "what becomes of x=small when the network heals",
			ZH: "網路恢復之後，x=small會怎樣",
		}},
		{Line: "go run ./ch03-etcdraft", Purpose: lang.Text{
			EN: "next: Raft as a library that a server can use",
			ZH: "下一章：把Raft做成伺服器可用的函式庫",
		}},
	},
}
