package demo

import "insideetcd/ch01-intro/support/lang"

// What is true in the frames of each scene, in their order.

var ( // transporter
	isUnknown      = lang.Text{EN: "Member 1 has no peer 2. The heartbeat is dropped, without a report.", ZH: "成員1沒有peer 2，心跳被丟棄，也沒有回報。"}
	areConnected   = lang.Text{EN: "Both have called AddPeer. The streams open, and the peer is active.", ZH: "雙方都呼叫了AddPeer：stream開啟，peer成為active。"}
	isProcessed    = lang.Text{EN: "The heartbeat arrives, and Process passes it to raft.", ZH: "心跳送達，由Process交給raft。"}
	hasStopped     = lang.Text{EN: "Member 2 has stopped. Its streams fail, and the peer is inactive.", ZH: "成員2停機：stream中斷，peer成為inactive。"}
	isReported     = lang.Text{EN: "The append is lost. It is not sent again, but raft is told.", ZH: "追加訊息遺失了。傳輸層不重送，只回報給raft。"}
	isNotReported  = lang.Text{EN: "The append is lost, and raft is not told.", ZH: "追加訊息遺失了，raft卻沒有得到回報。"}
	isUnknownAgain = lang.Text{EN: "After RemovePeer there is no way to member 2.", ZH: "RemovePeer之後，沒有任何通道通往成員2。"}
)

var ( // peer
	takesPipeline = lang.Text{EN: "No stream is open, so the vote takes the pipeline.", ZH: "沒有開啟的stream，所以投票請求走pipeline。"}
	takesRemote   = lang.Text{EN: "Member 2 has no peer 1. It answers through a remote: a pipeline alone.", ZH: "成員2沒有peer 1，它用remote回覆：只有pipeline。"}
	hasStreams    = lang.Text{EN: "Member 2 has opened two streams, to get the messages of member 1.", ZH: "成員2開啟了兩個stream，接收成員1的訊息。"}
	takeStreams   = lang.Text{EN: "Appends take one stream, heartbeats the other. The pipeline is idle.", ZH: "追加訊息走一個stream，心跳走另一個，pipeline閒置。"}
	goesAlone     = lang.Text{EN: "A snapshot and its database get a request of their own.", ZH: "快照和它的資料庫使用專屬的請求。"}
	isStuck       = lang.Text{EN: "A write to the msgapp stream does not return.", ZH: "msgapp stream的一次寫入卡住了。"}
	isFull        = lang.Text{EN: "4,096 appends wait behind the stuck one. The next one is dropped.", ZH: "4,096個追加訊息排在卡住的訊息後面，下一個被丟棄。"}
	hasBypassed   = lang.Text{EN: "Entry 4109 takes the other stream, and overtakes 4,097 appends.", ZH: "條目4109改走另一個stream，超過了4,097個追加訊息。"}
	stillBeats    = lang.Text{EN: "The heartbeat has another queue, and still arrives.", ZH: "心跳有另一個佇列，照常送達。"}
)

var ( // channels
	costsRequests  = lang.Text{EN: "%d appends have arrived, for %d HTTP requests.", ZH: "%d個追加訊息送達，用了%d個HTTP請求。"}
	passesAppends  = lang.Text{EN: "The heartbeat arrives at once. The small append waits behind 30 MiB.", ZH: "心跳立刻送達，小的追加訊息卻排在30 MiB後面。"}
	stillWaits     = lang.Text{EN: "A stream keeps its order, so the small append still waits.", ZH: "stream按順序傳送，小的追加訊息還在等。"}
	arrivesLate    = lang.Text{EN: "The small append has arrived last, three seconds after the heartbeat.", ZH: "小的追加訊息最後送達，比心跳晚了三秒。"}
	areLevel       = lang.Text{EN: "Three raft nodes have the same log. Member 1 leads.", ZH: "三個raft節點的日誌相同，成員1是Leader。"}
	areDropped     = lang.Text{EN: "Member 3 gets nothing. The other two commit three writes.", ZH: "送給成員3的訊息都被丟棄，另外兩個成員提交了三次寫入。"}
	areRepaired    = lang.Text{EN: "One heartbeat later, raft has sent the three entries again.", ZH: "一個心跳之後，raft已經重送了這三個條目。"}
	takeWhatIsLeft = lang.Text{EN: "The append takes [%s], the heartbeat [%s]. Arrived: %d of 3.", ZH: "追加訊息走[%s]，心跳走[%s]；三個訊息送達了%d個。"}
	pressToCut     = lang.Text{EN: "Cut a channel, and see which way each message takes then.", ZH: "切斷一個通道，看每個訊息改走哪裡。"}
)

var ( // pipeline
	isMisdirected = lang.Text{EN: "The first URL for member 2 is wrong: member 3 answers there, and refuses the vote.", ZH: "成員2的第一個URL有誤：在那裡回覆的是成員3，它拒絕了投票請求。"}
	takesNextURL  = lang.Text{EN: "The next message takes the second URL, and arrives.", ZH: "下一個訊息改用第二個URL，順利送達。"}
	keepsURL      = lang.Text{EN: "The next message goes to member 3 again, and is lost too.", ZH: "下一個訊息又送到成員3，同樣遺失了。"}
	overtakes     = lang.Text{EN: "Each append has its own request, so entry 12 overtakes entry 11.", ZH: "每個追加訊息各用一個請求，所以條目12超過了條目11。"}
	comesSecond   = lang.Text{EN: "Entry 11 arrives a second later.", ZH: "條目11晚了一秒才送達。"}
	isPipeFull    = lang.Text{EN: "Four appends are being sent, and 64 wait. The next one is dropped.", ZH: "四個追加訊息正在傳送，64個在排隊，下一個被丟棄。"}
)

var ( // writer
	isLong       = lang.Text{EN: "The first append on a connection has the long form, 02.", ZH: "連線上的第一個追加訊息使用長格式02。"}
	isLongAgain  = lang.Text{EN: "prev is of term 2, not of the leader's: the long form again.", ZH: "prev屬於任期2，不是Leader的任期，所以仍用長格式。"}
	isAltered    = lang.Text{EN: "prev 10/t2 was sent, and prev 10/t3 arrives.", ZH: "送出的是prev 10/t2，收到的卻是prev 10/t3。"}
	isShort      = lang.Text{EN: "Entry 12 continues in the same term: the short form, 01.", ZH: "條目12在同一個任期接續：使用短格式01。"}
	hasLength    = lang.Text{EN: "On the message stream, each message begins with its length.", ZH: "在message stream上，每個訊息都以長度開頭。"}
	isIdle       = lang.Text{EN: "An idle stream gets a link heartbeat. Raft does not see it.", ZH: "閒置的stream上有連線心跳，raft看不到它。"}
	isReset      = lang.Text{EN: "The connections are reset. A writer notices that only when it writes.", ZH: "連線被重設了，但writer要等到寫入時才會發現。"}
	fallsThrough = []lang.Text{
		{EN: "The append is lost on the msgapp stream, which is then closed.", ZH: "追加訊息在msgapp stream上遺失，這個stream隨即關閉。"},
		{EN: "The next append takes the message stream, and is lost there.", ZH: "下一個追加訊息改走message stream，也遺失了。"},
		{EN: "With both streams closed, the third append takes the pipeline.", ZH: "兩個stream都關閉了，第三個追加訊息改走pipeline。"},
	}
)

var ( // reader
	isRefused    = lang.Text{EN: "Member 2 asks for its streams. Member 1 has no such peer: 404.", ZH: "成員2請求stream；成員1沒有這個peer，回覆404。"}
	asksAgain    = lang.Text{EN: "Member 2 keeps asking, at last every 0.8 seconds.", ZH: "成員2不斷重試，最後每0.8秒一次。"}
	isAnswered   = lang.Text{EN: "Member 1 has added the peer. The response to the GET is the stream.", ZH: "成員1加入了這個peer，GET的回覆就是stream。"}
	staysOpen    = lang.Text{EN: "After twelve seconds without a message, the same streams are open.", ZH: "十二秒沒有訊息，原來的stream仍然開著。"}
	isReopened   = lang.Text{EN: "The link is healthy, but the stream is opened anew every five seconds.", ZH: "網路正常，stream卻每五秒就重新開啟一次。"}
	passesProp   = lang.Text{EN: "Two proposals wait in member 2. The heartbeat passes them.", ZH: "一個提議在Process中等待，下一個排在後面，心跳卻先到了。"}
	isCutQuietly = lang.Text{EN: "The link is cut, and neither member knows.", ZH: "網路斷了，兩個成員都不知道。"}
	hasTimedOut  = lang.Text{EN: "A read of member 2 has timed out. Only now is its peer inactive.", ZH: "成員2的讀取逾時，這時它的peer才成為inactive。"}
)

var ( // snapshot
	isHalfSent  = lang.Text{EN: "The snapshot is on its way, with half of its database.", ZH: "快照還在途中，資料庫送了一半。"}
	passesSnap  = lang.Text{EN: "A heartbeat does not wait for the snapshot.", ZH: "心跳不必等待快照。"}
	isSaved     = lang.Text{EN: "The database is saved, raft gets the message, and the sender is told.", ZH: "先保存資料庫，再把訊息交給raft，最後送出端得到回報。"}
	endsEarly   = lang.Text{EN: "The database ends too early. The sender aborts, and nothing is saved.", ZH: "資料庫提早結束，送出端中止請求，什麼也沒有保存。"}
	isTruncated = lang.Text{EN: "600 of 1000 bytes are saved, and both take that for a success.", ZH: "1000個位元組只保存了600個，雙方卻都以為成功了。"}
	isStalled   = lang.Text{EN: "Member 3 reads nothing of its snapshot.", ZH: "成員3完全不讀取它的快照。"}
	isGivenUp   = lang.Text{EN: "After 30 seconds without progress, the sender gives up.", ZH: "30秒沒有進展，送出端放棄，並回報給raft。"}
)

var ( // pipeline-handler
	passesChecks     = lang.Text{EN: "The request passes every check. 204 says only that raft has the message.", ZH: "請求通過了所有檢查；204只表示raft收到了訊息。"}
	answersByRemote  = lang.Text{EN: "Member 2 has no peer 1. It answers at the URL in the request's headers.", ZH: "成員2沒有peer 1，它用請求標頭中的URL回覆。"}
	isNoPost         = lang.Text{EN: "A message has to come in a POST.", ZH: "訊息必須用POST送來。"}
	isTooOld         = lang.Text{EN: "The sender says that it is of version 2.3.0, which is too old.", ZH: "送出端的版本是2.3.0，太舊了。"}
	isOfOtherCluster = lang.Text{EN: "The request is of another cluster. Its body is not read.", ZH: "請求來自另一個叢集，它的body不會被讀取。"}
	isNoMessage      = lang.Text{EN: "The headers are right, but the byte ff is no message.", ZH: "標頭都正確，但位元組ff不是訊息。"}
	isForAnother     = lang.Text{EN: "A heartbeat for member 3 does not reach the raft of member 2.", ZH: "給成員3的心跳，到不了成員2的raft。"}
	panics           = lang.Text{EN: "The heartbeat for member 3 reaches the raft of member 2, which panics.", ZH: "要給成員3的心跳，被交給了成員2的raft，引發panic。"}
	isLocal          = lang.Text{EN: "MsgHup starts an election. A node sends it only to itself.", ZH: "MsgHup會發起選舉，節點只會把它送給自己。"}
	isOfRemoved      = lang.Text{EN: "Member 9 was removed. The 403 tells it to stop.", ZH: "成員9已經被移除，403告訴它必須停機。"}
)

var ( // stream-handler
	ridesResponse   = lang.Text{EN: "The heartbeat travels in the response to a GET of member 2.", ZH: "心跳寫在成員2所發GET的回覆之中。"}
	isLostOnStream  = lang.Text{EN: "Member 2 has closed the stream. The heartbeat is lost on a healthy network.", ZH: "成員2關閉了stream。網路正常，心跳卻遺失了。"}
	isNoStream      = lang.Text{EN: "There are only the streams msgapp and message.", ZH: "stream只有msgapp和message兩種。"}
	isGone          = lang.Text{EN: "Member 9 was removed, which is final: 410.", ZH: "成員9已經被永久移除：410。"}
	isNotKnownYet   = lang.Text{EN: "Member 7 is only unknown: 404. That may change.", ZH: "成員1只是還不認識成員7：404。以後可能會認識。"}
	asksAnother     = lang.Text{EN: "Member 2 wants member 3, and has reached member 1.", ZH: "成員2要找的是成員3，卻連到了成員1。"}
	getsStream      = lang.Text{EN: "Member 3 gets 200 at once. The response does not end: it is the stream.", ZH: "成員3立刻得到200。這個回覆不會結束，它就是stream。"}
	replacesStream  = lang.Text{EN: "A second GET ends the first response. The heartbeat is in the second.", ZH: "第二個GET結束了第一個回覆，心跳寫在第二個回覆中。"}
	learnsOfRemoval = lang.Text{EN: "Member 9 gets no stream, and learns that it was removed.", ZH: "成員9得不到stream，並得知自己已被移除。"}
)

var ( // snapshot-handler
	savesFirst   = lang.Text{EN: "The database is saved first. Only then does raft get the message.", ZH: "先保存資料庫，然後才把訊息交給raft。"}
	savesInVain  = lang.Text{EN: "The whole database is on disk, but raft does not get the message.", ZH: "整個資料庫已經寫入磁碟，raft卻沒有收到訊息。"}
	isSyncing    = lang.Text{EN: "The database of snapshot 20 is being synced. Raft knows nothing yet.", ZH: "快照20的資料庫還在fsync，raft還不知道有這個快照。"}
	isOneTooMany = lang.Text{EN: "Snapshot 20 is still being synced, so snapshot 30 is refused.", ZH: "快照20還在fsync，所以快照30被拒絕。"}
	isSynced     = lang.Text{EN: "After eight seconds snapshot 20 is on disk, and reaches raft.", ZH: "八秒之後，快照20已經寫入磁碟，並交給了raft。"}
	isNoSnapshot = lang.Text{EN: "A heartbeat is refused here, and nothing is saved.", ZH: "心跳在這裡被拒絕，什麼也沒有保存。"}
	isNotSaved   = lang.Text{EN: "Member 9 is refused before a byte of its database is saved.", ZH: "成員9的資料庫還沒有開始保存，請求就被拒絕了。"}
)
