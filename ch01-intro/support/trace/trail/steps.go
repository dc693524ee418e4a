package trail

import (
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

// Meaning explains what happens at a step, and which goroutine receives the request next.
func Meaning(step hop.Step) lang.Text { return steps[step].meaning }

// Layers lists the layers of a member, from top to bottom. The client has just one, whose name is empty.
var Layers = []string{"", "gRPC", "server", "raft", "WAL", "store"}

// Place returns what the diagram on a running cluster's web page needs to know about a step.
func Place(step hop.Step) (layer, walk string, result lang.Text) {
	d := steps[step]
	return d.layer, d.walk, d.result
}

// A description holds everything that the diagrams need to know about one step.
type description struct {
	meaning lang.Text
	label   lang.Text // the word in the step's box in a Waterfall; empty if no Waterfall shows the step
	result  lang.Text // note to show on a cluster's web page once this step is reached; may be empty
	layer   string    // one of the names in Layers
	walk    string    // ID of the walk (guided reading) that explains the step
}

var steps = map[hop.Step]description{
	hop.Sent: {
		meaning: lang.Text{
			EN: "The client sends the request over gRPC and waits for the response.",
			ZH: "客戶端透過gRPC送出請求，等待回覆。",
		},
		label: lang.Text{EN: "send", ZH: "送出"},
		walk:  "8.2.3a",
	},
	hop.Checked: {
		meaning: lang.Text{
			EN: "A goroutine of the gRPC server has received the request. It checks the arguments and calls the member.",
			ZH: "gRPC伺服器的goroutine收到請求，檢查參數，再呼叫這個成員。",
		},
		label: lang.Text{EN: "check", ZH: "檢查"},
		layer: "gRPC",
		walk:  "8.2.1a",
	},
	hop.Accepted: {
		meaning: lang.Text{
			EN: "The member accepts the request, which will become a log entry.",
			ZH: "成員接受請求。這個請求會成為日誌的一個條目。",
		},
		label: identifier("Put"),
		layer: "server",
		walk:  "8.2.2",
	},
	hop.Proposed: {
		meaning: lang.Text{
			EN: "The request now has an ID. This goroutine sends the proposal over a channel to the raft node, and waits on another channel, which is registered under that ID.",
			ZH: "請求得到編號。這個goroutine經由channel把提案交給raft節點，再從另一個channel等待結果；那個channel以請求編號登記。",
		},
		label: lang.Text{EN: "propose", ZH: "提案"},
		layer: "server",
		walk:  "8.2.2",
	},
	hop.Appended: {
		meaning: lang.Text{
			EN: "The raft node gives the entry a term and an index, and appends it to the log in memory. The raft loop receives it over a channel, in a Ready.",
			ZH: "raft節點為條目加上任期與索引，加入記憶體中的日誌，再放進Ready，經由channel交給raft迴圈。",
		},
		label: lang.Text{EN: "append", ZH: "追加"},
		layer: "raft",
		walk:  "3.1.5c",
	},
	hop.Replicated: {
		meaning: lang.Text{
			EN: "The raft loop has received the Ready. It sends the entry to the followers without waiting for its own disk.",
			ZH: "raft迴圈收到Ready，立刻把條目送給Follower，不等待自己的磁碟。",
		},
		layer: "raft",
		walk:  "7.1",
	},
	hop.Received: {
		meaning: lang.Text{
			EN: "The entry arrives from the leader. The follower's raft node receives it over a channel.",
			ZH: "Leader送來的條目到達，經由channel交給這個Follower的raft節點。",
		},
		layer: "WAL",
		walk:  "4.2.5",
	},
	hop.Saving: {
		meaning: lang.Text{
			EN: "The raft loop hands the entry to the save loop to write to disk, so that heartbeats do not have to wait.",
			ZH: "raft迴圈把條目交給落盤迴圈寫入磁碟，自己才能準時送出心跳。",
		},
		label: identifier("Ready"),
		layer: "WAL",
		walk:  "7.1",
	},
	hop.Saved: {
		meaning: lang.Text{
			EN: "The entry is in the write-ahead log and fsync is done, so it survives a power failure.",
			ZH: "條目已寫入WAL，fsync也完成了，所以斷電後仍然存在。",
		},
		label:  identifier("fsync"),
		result: lang.Text{EN: "on disk", ZH: "已寫入磁碟"},
		layer:  "WAL",
		walk:   "5.1.4",
	},
	hop.Acknowledged: {
		meaning: lang.Text{
			EN: "The follower reports to the leader that it has the entry on disk.",
			ZH: "Follower回覆Leader：條目已寫入自己的磁碟。",
		},
		layer: "WAL",
		walk:  "7.1",
	},
	hop.Committed: {
		meaning: lang.Text{
			EN: "A majority has the entry on disk, so it is committed. It goes into a queue for the apply loop.",
			ZH: "多數成員已把條目寫入磁碟，所以它已提交。它進入佇列，等待套用迴圈取走。",
		},
		label:  lang.Text{EN: "queue", ZH: "排隊"},
		result: lang.Text{EN: "committed", ZH: "已提交"},
		layer:  "raft",
		walk:   "2.2#stop4",
	},
	hop.Applying: {
		meaning: lang.Text{
			EN: "The apply loop takes the entry from the queue and executes it.",
			ZH: "套用迴圈從佇列取出條目並執行。",
		},
		label: lang.Text{EN: "apply", ZH: "套用"},
		layer: "store",
		walk:  "7.3.3b",
	},
	hop.Stored: {
		meaning: lang.Text{
			EN: "The store has a new revision. Readers can now see it, and an event is sent to the key's watchers.",
			ZH: "資料有了新的revision。從現在起可以讀到這次寫入，事件也會送給監聽這個鍵的watcher。",
		},
		label: lang.Text{EN: "write", ZH: "寫入"},
		layer: "store",
		walk:  "6.2.1d",
	},
	hop.Applied: {
		meaning: lang.Text{
			EN: "The apply loop finds the ID of the request in the entry, and sends the result to the channel that is registered under it.",
			ZH: "套用迴圈依照條目中的請求編號，找到登記的channel，把結果送過去。",
		},
		label:  lang.Text{EN: "trigger", ZH: "通知"},
		result: lang.Text{EN: "applied", ZH: "已套用"},
		layer:  "store",
		walk:   "7.3.3b",
	},
	hop.Answered: {
		meaning: lang.Text{
			EN: "The waiting goroutine receives the result.",
			ZH: "等待中的goroutine收到結果。",
		},
		label:  lang.Text{EN: "wake", ZH: "喚醒"},
		result: lang.Text{EN: "is woken", ZH: "被喚醒"},
		layer:  "server",
		walk:   "8.2.2",
	},
	hop.Replied: {
		meaning: lang.Text{
			EN: "The gRPC server sends the response to the client.",
			ZH: "gRPC伺服器把回覆送給客戶端。",
		},
		label:  lang.Text{EN: "reply", ZH: "回覆"},
		result: lang.Text{EN: "answers", ZH: "回覆"},
		layer:  "gRPC",
		walk:   "8.2.1a",
	},
	hop.Returned: {
		meaning: lang.Text{
			EN: "The client has the response.",
			ZH: "客戶端收到回覆。",
		},
		label:  lang.Text{EN: "return", ZH: "返回"},
		result: lang.Text{EN: "has the response", ZH: "收到回覆"},
		walk:   "8.2.3a",
	},

	hop.Admitted: {
		meaning: lang.Text{
			EN: "The member accepts the read. A read needs no log entry, but this member's data may be stale, so a linearizable read has to check first.",
			ZH: "成員接受讀取請求。讀取不必在日誌中加入條目，但是這個成員的資料可能是舊的，所以線性一致讀取要先確認。",
		},
		label: identifier("Range"),
		layer: "server",
		walk:  "8.2.2",
	},
	hop.Waiting: {
		meaning: lang.Text{
			EN: "This goroutine signals the read loop, over a channel with a buffer of one, and waits for the next round. The read loop sends one ReadIndex request for all waiting readers.",
			ZH: "這個goroutine經由容量為1的channel通知讀取迴圈，再等待下一輪。同一輪的所有讀取共用一個ReadIndex請求。",
		},
		label: lang.Text{EN: "signal", ZH: "通知"},
		layer: "server",
		walk:  "8.2.2",
	},
	hop.Asked: {
		meaning: lang.Text{
			EN: "The read loop asks the raft node over a channel which entry was committed last. This is a ReadIndex request, and it has an ID.",
			ZH: "讀取迴圈經由channel詢問raft節點，最後提交的是哪個條目。這就是ReadIndex請求，它也有編號。",
		},
		label: lang.Text{EN: "ask", ZH: "詢問"},
		layer: "raft",
		walk:  "3.1.5d",
	},
	hop.Confirming: {
		meaning: lang.Text{
			EN: "The leader knows the answer, unless it has been replaced. To rule that out, it sends heartbeats to the followers.",
			ZH: "Leader知道答案，但是其他成員可能已成為新的Leader。所以它用下一次心跳向Follower確認。",
		},
		layer: "raft",
		walk:  "3.1.5d",
	},
	hop.Questioned: {
		meaning: lang.Text{
			EN: "The heartbeat arrives. By replying, the follower confirms that it still follows this leader.",
			ZH: "心跳送達。Follower用回覆確認，這個Leader仍然是Leader。",
		},
		result: lang.Text{EN: "confirms", ZH: "確認"},
		layer:  "raft",
		walk:   "3.1.5d",
	},
	hop.Confirmed: {
		meaning: lang.Text{
			EN: "A majority has confirmed the leader. The raft loop receives the index in a Ready, and sends it over a channel to the read loop.",
			ZH: "多數成員已確認它仍然是Leader。raft迴圈從Ready得到答案，經由channel交給讀取迴圈。",
		},
		label:  identifier("Ready"),
		result: lang.Text{EN: "leader confirmed", ZH: "Leader已確認"},
		layer:  "raft",
		walk:   "3.1.5d",
	},
	hop.CaughtUp: {
		meaning: lang.Text{
			EN: "This member has applied everything up to that entry. The read loop closes the channel of the round, which wakes all its readers.",
			ZH: "這個成員已經套用到那個條目。讀取迴圈關閉這一輪的channel，喚醒所有等待的goroutine。",
		},
		label: lang.Text{EN: "finish", ZH: "結束"},
		layer: "raft",
		walk:  "3.1.5d",
	},
	hop.Woken: {
		meaning: lang.Text{
			EN: "The waiting goroutine continues.",
			ZH: "等待中的goroutine繼續執行。",
		},
		label:  lang.Text{EN: "wake", ZH: "喚醒"},
		result: lang.Text{EN: "is woken", ZH: "被喚醒"},
		layer:  "server",
		walk:   "8.2.2",
	},
	hop.Read: {
		meaning: lang.Text{
			EN: "It reads the key from the store of this member.",
			ZH: "它從這個成員的資料中讀取鍵。",
		},
		label:  lang.Text{EN: "read", ZH: "讀取"},
		result: lang.Text{EN: "reads", ZH: "讀取"},
		layer:  "store",
		walk:   "6.2.1d",
	},

	hop.Watching: {
		meaning: lang.Text{
			EN: "The client asks for a watch. All its watches share one gRPC stream.",
			ZH: "客戶端要求監聽。同一個客戶端的watch共用一條gRPC stream。",
		},
		walk: "8.2.3b",
	},
	hop.Watched: {
		meaning: lang.Text{
			EN: "The server creates a watcher in its store. From now on, this goroutine serves the stream " +
				"and waits for a client to write the key.",
			ZH: "伺服器創建一個watcher。從現在起，這個goroutine負責這條stream，等待客戶端寫入這個鍵。",
		},
		layer: "gRPC",
		walk:  "6.2.2",
	},
	hop.Taken: {
		meaning: lang.Text{
			EN: "The event is in the outbox of the watcher's stream. The stream's goroutine, which was signaled over a channel, takes it out.",
			ZH: "事件已放進這條stream的outbox。負責stream的goroutine經由channel得到通知，取出事件。",
		},
		layer: "gRPC",
		walk:  "6.2.2",
	},
	hop.Delivered: {
		meaning: lang.Text{
			EN: "The client has received the event, and passes it to the channel that its caller reads.",
			ZH: "客戶端收到事件，放進呼叫端正在讀取的channel。",
		},
		result: lang.Text{EN: "has the event", ZH: "收到事件"},
		walk:   "8.2.3b",
	},

	hop.Renewed: {
		meaning: lang.Text{
			EN: "A renewal needs no log entry. The leader only confirms that it is still the leader, and then restarts the lease's timer.",
			ZH: "續約不需要日誌條目。Leader只要確認自己仍然是Leader，就重新計算租約的時間。",
		},
		layer: "server",
		walk:  "6.2.3",
	},
}

// identifier returns word as a Text that is the same in every language.
func identifier(word string) lang.Text { return lang.Text{EN: word, ZH: word} }
