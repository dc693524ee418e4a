package trail

import (
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

// Meaning explains what happens at a step.
func Meaning(step hop.Step) lang.Text { return meaning[step] }

// meaning explains what happens at a step, and which goroutine receives the request next.
var meaning = map[hop.Step]lang.Text{
	hop.Sent: {
		EN: "The client sends the request over gRPC and waits for the answer.",
		ZH: "客戶端透過gRPC送出請求，等待回覆。",
	},
	hop.Checked: {
		EN: "A goroutine of the gRPC server has received the request. It checks the arguments and calls the member.",
		ZH: "gRPC伺服器的goroutine收到請求，檢查參數，再呼叫這個成員。",
	},
	hop.Accepted: {
		EN: "The member takes the request. It will become an entry of the log.",
		ZH: "成員接受請求。這個請求會成為日誌的一個條目。",
	},
	hop.Proposed: {
		EN: "The request has an ID now. This goroutine sends the proposal over a channel to the raft node, and waits at another channel, which is registered under the ID.",
		ZH: "請求得到編號。這個goroutine經由channel把提議交給raft節點，再從另一個channel等待結果；那個channel以請求編號登記。",
	},
	hop.Appended: {
		EN: "The raft node gives the entry a term and an index, and appends it to the log in memory. The raft loop receives it over a channel, in a Ready.",
		ZH: "raft節點為條目加上任期與索引，加入記憶體中的日誌，再放進Ready，經由channel交給raft迴圈。",
	},
	hop.Replicated: {
		EN: "The raft loop has received the Ready. It sends the entry to the followers, and does not wait for its own disk.",
		ZH: "raft迴圈收到Ready，立刻把條目送給Follower，不等待自己的磁碟。",
	},
	hop.Received: {
		EN: "The entry arrives from the leader. The raft node of the follower receives it over a channel.",
		ZH: "Leader送來的條目到達，經由channel交給這個Follower的raft節點。",
	},
	hop.Saving: {
		EN: "The raft loop has the entry of the Ready written to disk by another goroutine, so that heartbeats do not have to wait.",
		ZH: "raft迴圈把條目交給另一個goroutine寫入磁碟，等待期間才能準時送出心跳。",
	},
	hop.Saved: {
		EN: "The entry is in the write-ahead log and fsync is done, so it survives a power failure. The raft loop learns this over a channel.",
		ZH: "條目已寫入WAL，fsync也完成了，所以斷電後仍然存在。接著經由channel通知raft迴圈。",
	},
	hop.Acknowledged: {
		EN: "The follower reports to the leader that it has the entry on disk.",
		ZH: "Follower回覆Leader：條目已寫入自己的磁碟。",
	},
	hop.Committed: {
		EN: "A majority has the entry on disk, so it is committed. The raft loop puts it into a queue for the apply loop.",
		ZH: "多數成員已把條目寫入磁碟，所以它已提交。raft迴圈把它放進佇列，交給套用迴圈。",
	},
	hop.Applying: {
		EN: "The apply loop takes the entry from the queue and executes it.",
		ZH: "套用迴圈從佇列取出條目並執行。",
	},
	hop.Stored: {
		EN: "The store has a new revision. Readers see it from now on, and its event is sent to the watchers of the key.",
		ZH: "資料有了新的revision。從現在起可以讀到這次寫入，事件也會送給監聽這個鍵的watcher。",
	},
	hop.Applied: {
		EN: "The apply loop finds the ID of the request in the entry, and sends the result to the channel that is registered under it.",
		ZH: "套用迴圈依照條目中的請求編號，找到登記的channel，把結果送過去。",
	},
	hop.Answered: {
		EN: "The waiting goroutine receives the result.",
		ZH: "等待中的goroutine收到結果。",
	},
	hop.Replied: {
		EN: "The gRPC server sends the answer to the client.",
		ZH: "gRPC伺服器把回覆送給客戶端。",
	},
	hop.Returned: {
		EN: "The client has the answer.",
		ZH: "客戶端收到回覆。",
	},

	hop.Admitted: {
		EN: "The member takes the read. It needs no entry of the log, but this member may have old data, so it has to check first.",
		ZH: "成員接受讀取請求。讀取不必在日誌中加入條目，但是這個成員的資料可能是舊的，所以要先確認。",
	},
	hop.Waiting: {
		EN: "This goroutine signals the read loop, over a channel with a buffer of one, and waits for the next round. The read loop sends one ReadIndex request for all waiting readers.",
		ZH: "這個goroutine經由容量為1的channel通知讀取迴圈，再等待下一輪。同一輪的所有讀取共用一個ReadIndex請求。",
	},
	hop.Asked: {
		EN: "The read loop asks the raft node over a channel which entry was committed last. This is a ReadIndex request, and it has an ID.",
		ZH: "讀取迴圈經由channel詢問raft節點，最後提交的是哪個條目。這就是ReadIndex請求，它也有編號。",
	},
	hop.Confirming: {
		EN: "The leader knows the answer, unless another member has become the leader. So it asks the followers with its next heartbeats.",
		ZH: "Leader知道答案，但是其他成員可能已成為新的Leader。所以它用下一次心跳向Follower確認。",
	},
	hop.Questioned: {
		EN: "The heartbeat arrives. With its reply the follower confirms that the leader is still the leader.",
		ZH: "心跳送達。Follower用回覆確認，這個Leader仍然是Leader。",
	},
	hop.Confirmed: {
		EN: "A majority has confirmed the leader. The raft loop has the answer from a Ready, and sends it over a channel to the read loop.",
		ZH: "多數成員已確認它仍然是Leader。raft迴圈從Ready得到答案，經由channel交給讀取迴圈。",
	},
	hop.CaughtUp: {
		EN: "This member has applied everything up to that entry. The read loop closes the channel of the round, which wakes all its readers.",
		ZH: "這個成員已經套用到那個條目。讀取迴圈關閉這一輪的channel，喚醒所有等待的goroutine。",
	},
	hop.Woken: {
		EN: "The waiting goroutine continues.",
		ZH: "等待中的goroutine繼續執行。",
	},
	hop.Read: {
		EN: "It reads the key from the store of this member.",
		ZH: "它從這個成員的資料中讀取鍵。",
	},

	hop.Watching: {
		EN: "The client asks for a watch. All its watches share one gRPC stream.",
		ZH: "客戶端要求監聽。同一個客戶端的watch共用一條gRPC stream。",
	},
	hop.Watched: {
		EN: "The server creates a watcher in its store. From now on, this goroutine serves the stream " +
			"and waits for a client to write the key.",
		ZH: "伺服器建立一個watcher。從現在起，這個goroutine負責這條stream，等待客戶端寫入這個鍵。",
	},
	hop.Taken: {
		EN: "The event is in the outbox of the watcher's stream, and the goroutine of the stream was signaled over a channel. It takes the event.",
		ZH: "事件已放進這條stream的outbox。負責stream的goroutine經由channel得到通知，取出事件。",
	},
	hop.Delivered: {
		EN: "The client has received the event, and passes it to the channel that its caller reads.",
		ZH: "客戶端收到事件，放進呼叫端正在讀取的channel。",
	},

	hop.Renewed: {
		EN: "A renewal needs no entry of the log. The leader only confirms that it is still the leader; then the time of the lease begins again.",
		ZH: "續約不需要日誌條目。Leader只要確認自己仍然是Leader，就重新計算租約的時間。",
	},
}
