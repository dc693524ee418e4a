package demo

import "insideetcd/ch01-intro/support/lang"

// captions maps the names of a demo's frames to their captions. Frames whose names differ only by a suffix in
// brackets share a caption. The caption "broken" replaces the one listed before it if a planted bug has done damage.
type captions map[string]lang.Text

var transporterCaptions = captions{
	"start": {
		EN: "Both transports are running, but neither has a peer yet.",
		ZH: "兩個成員的傳輸層都已啟動，但還沒有任何peer。",
	},
	"unknown": {
		EN: "S1 has no peer S2. The heartbeat is dropped, without a report.",
		ZH: "S1沒有peer S2，心跳被丟棄，也沒有回報。",
	},
	"connected": {
		EN: "Both have called AddPeer. The streams open, and the peer is active.",
		ZH: "雙方都呼叫了AddPeer：stream開啟，peer成為active。",
	},
	"heartbeat": {
		EN: "The heartbeat arrives, and Process passes it to raft.",
		ZH: "心跳送達，由Process交給raft。",
	},
	"stopped": {
		EN: "S2 has stopped. Its streams fail, and the peer is inactive.",
		ZH: "S2停機：stream中斷，peer成為inactive。",
	},
	"lost": {
		EN: "The append is lost. It is not sent again, but raft is told.",
		ZH: "追加訊息遺失了。傳輸層不重送，只回報給raft。",
	},
	"broken": {
		EN: "The append is lost, and raft is not told.",
		ZH: "追加訊息遺失了，raft卻沒有得到回報。",
	},
	"removed": {
		EN: "After RemovePeer, no channel leads to S2.",
		ZH: "RemovePeer之後，沒有任何通道通往S2。",
	},
}

var peerCaptions = captions{
	"start": {
		EN: "S1 has four channels to S2. The streams are not open yet.",
		ZH: "S1有四個通道通往S2，其中兩個stream還沒有開啟。",
	},
	"vote": {
		EN: "No stream is open, so the vote takes the pipeline.",
		ZH: "沒有開啟的stream，所以投票請求走pipeline。",
	},
	"response": {
		EN: "S2 has no peer S1. It responds through a remote, which has only a pipeline.",
		ZH: "S2沒有peer S1，它用remote回覆：只有pipeline。",
	},
	"streams": {
		EN: "S2 has opened two streams, to get the messages of S1.",
		ZH: "S2開啟了兩個stream，接收S1的訊息。",
	},
	"both": {
		EN: "Appends take one stream, heartbeats the other. The pipeline is idle.",
		ZH: "追加訊息走一個stream，心跳走另一個，pipeline閒置。",
	},
	"snapshot": {
		EN: "A snapshot and its database get a request of their own.",
		ZH: "快照和它的資料庫使用專屬的請求。",
	},
	"stuck": {
		EN: "A write to the msgapp stream does not return.",
		ZH: "msgapp stream的一次寫入卡住了。",
	},
	"full": {
		EN: "4,096 appends wait behind the stuck one. The next one is dropped.",
		ZH: "4,096個追加訊息排在卡住的訊息後面，下一個被丟棄。",
	},
	"broken": {
		EN: "Entry 4109 takes the other stream, and overtakes 4,097 appends.",
		ZH: "條目4109改走另一個stream，超過了4,097個追加訊息。",
	},
	"heartbeat": {
		EN: "The heartbeat has another queue, and still arrives.",
		ZH: "心跳有另一個佇列，照常送達。",
	},
}

var channelsCaptions = captions{
	"pipeline": {
		EN: "%d appends have arrived, using %d new HTTP requests.",
		ZH: "%d個追加訊息送達，用了%d個HTTP請求。",
	},
	"msgapp stream": {
		EN: "%d appends have arrived, using %d new HTTP requests.",
		ZH: "%d個追加訊息送達，用了%d個HTTP請求。",
	},
	"behind": {
		EN: "The heartbeat arrives immediately. The small append waits behind 30 MiB.",
		ZH: "心跳立刻送達，小的追加訊息卻排在30 MiB後面。",
	},
	"halfway": {
		EN: "A stream keeps its order, so the small append still waits.",
		ZH: "stream按順序傳送，小的追加訊息還在等。",
	},
	"last": {
		EN: "The small append has arrived last, three seconds after the heartbeat.",
		ZH: "小的追加訊息最後送達，比心跳晚了三秒。",
	},
	"before": {
		EN: "Three raft nodes have the same log. S1 leads.",
		ZH: "三個raft節點的日誌相同，S1是Leader。",
	},
	"after three writes": {
		EN: "S2 gets nothing. The other two commit three writes.",
		ZH: "送給S2的訊息都被丟棄，另外兩個成員提交了三次寫入。",
	},
	"one heartbeat later": {
		EN: "One heartbeat later, raft has sent the three entries again.",
		ZH: "一個心跳之後，raft已經重送了這三個條目。",
	},
	"cut": {
		EN: "The append takes [%s], and the heartbeat takes [%s].",
		ZH: "追加訊息走[%s]，心跳走[%s]。",
	},
}

var stallCaptions = captions{
	"plain 0.0s": {
		EN: "S1 leads. From now on, messages to S2 wait behind a snapshot.",
		ZH: "S1是Leader。從現在起，發給S2的訊息都排在快照後面。",
	},
	"plain 1.0s": {
		EN: "S3 gets its heartbeats, while those for S2 pile up.",
		ZH: "S3照常收到心跳，發給S2的卻越積越多。",
	},
	"plain 1.7s": {
		EN: "S2 has heard nothing for too long, and starts an election.",
		ZH: "S2太久沒有收到訊息，於是發起選舉。",
	},
	"plain 3.0s": {
		EN: "The heartbeats arrive. S2 replies with its new term, and S1 steps down.",
		ZH: "心跳終於送達。S2在應答中帶上新任期，S1只好退位。",
	},
	"prevote 1.7s": {
		EN: "With PreVote, S2 only asks whether it could win, and keeps its term.",
		ZH: "有了PreVote，S2只是先問問能否當選，任期不變。",
	},
	"prevote 3.0s": {
		EN: "The heartbeats arrive, and S2 follows S1 again.",
		ZH: "心跳終於送達，S2重新跟隨S1。",
	},
	"down 1.0s": {
		EN: "This time S3 is down, so S1 needs the replies of S2.",
		ZH: "這一次S3停機了，S1離不開S2的應答。",
	},
	"down 2.0s": {
		EN: "No majority has replied, so S1 steps down.",
		ZH: "S1得不到多數派的應答，於是主動退位。",
	},
}

var pipelineCaptions = captions{
	"start": {
		EN: "Four goroutines wait for messages from one queue.",
		ZH: "四個goroutine等著從同一個佇列取訊息。",
	},
	"refused": {
		EN: "The first URL for S2 is wrong: S3 answers there, and refuses the vote.",
		ZH: "S2的第一個URL有誤：在那裡回覆的是S3，它拒絕了投票請求。",
	},
	"next URL": {
		EN: "The next message takes the second URL, and arrives.",
		ZH: "下一個訊息改用第二個URL，順利送達。",
	},
	"broken": {
		EN: "The next message goes to S3 again, and is lost too.",
		ZH: "下一個訊息又送到S3，同樣遺失了。",
	},
	"overtaken": {
		EN: "Each append has its own request, so entry 12 overtakes entry 11.",
		ZH: "每個追加訊息各用一個請求，所以條目12超過了條目11。",
	},
	"late": {
		EN: "Entry 11 arrives a second later.",
		ZH: "條目11晚了一秒才送達。",
	},
	"full": {
		EN: "Four appends are being sent, and 64 wait. The next one is dropped.",
		ZH: "四個追加訊息正在傳送，64個在排隊，下一個被丟棄。",
	},
}

var writerCaptions = captions{
	"long": {
		EN: "The first append on a connection has the long form, 02.",
		ZH: "連線上的第一個追加訊息使用長格式02。",
	},
	"long again": {
		EN: "The previous entry is from an older term, so the long form is needed again.",
		ZH: "prev屬於任期2，不是Leader的任期，所以仍用長格式。",
	},
	"broken": {
		EN: "prev 10/t2 was sent, and prev 10/t3 arrives.",
		ZH: "送出的是prev 10/t2，收到的卻是prev 10/t3。",
	},
	"short": {
		EN: "Entry 12 continues in the same term: the short form, 01.",
		ZH: "條目12在同一個任期接續：使用短格式01。",
	},
	"heartbeat": {
		EN: "On the message stream, each message begins with its length.",
		ZH: "在message stream上，每個訊息都以長度開頭。",
	},
	"idle": {
		EN: "An idle stream gets a link heartbeat. Raft does not see it.",
		ZH: "閒置的stream上有鏈路心跳，raft看不到它。",
	},
	"reset": {
		EN: "The connections are reset. A writer notices that only when it writes.",
		ZH: "連線被重設了，但writer要等到寫入時才會發現。",
	},
	"attempt 1": {
		EN: "The append is lost on the msgapp stream, which is then closed.",
		ZH: "追加訊息在msgapp stream上遺失，這個stream隨即關閉。",
	},
	"attempt 2": {
		EN: "The next append takes the message stream, and is lost there.",
		ZH: "下一個追加訊息改走message stream，也遺失了。",
	},
	"attempt 3": {
		EN: "With both streams closed, the third append takes the pipeline.",
		ZH: "兩個stream都關閉了，第三個追加訊息改走pipeline。",
	},
}

var readerCaptions = captions{
	"refused": {
		EN: "S2 asks for its streams. S1 has no such peer: 404.",
		ZH: "S2請求stream；S1沒有這個peer，回覆404。",
	},
	"again": {
		EN: "S2 keeps asking, ten times a second.",
		ZH: "S2不斷重試，每秒十次。",
	},
	"open": {
		EN: "S1 has added the peer. The response to the GET is the stream.",
		ZH: "S1加入了這個peer，GET的回覆就是stream。",
	},
	"idle": {
		EN: "After twelve seconds without a message, the same streams are open.",
		ZH: "十二秒沒有訊息，原來的stream仍然開著。",
	},
	"broken": {
		EN: "The link is healthy, but the stream is reopened every five seconds.",
		ZH: "網路正常，stream卻每五秒就重新開啟一次。",
	},
	"proposals": {
		EN: "Two proposals wait in S2. The heartbeat passes them.",
		ZH: "一個提案在Process中等待，下一個排在後面，心跳卻先到了。",
	},
	"cut": {
		EN: "The link is cut, and neither member knows.",
		ZH: "網路斷了，兩個成員都不知道。",
	},
	"noticed": {
		EN: "A read of S2 has timed out. Only now is its peer inactive.",
		ZH: "S2的讀取逾時，這時它的peer才成為inactive。",
	},
}

var snapshotCaptions = captions{
	"half": {
		EN: "The snapshot is on its way, with half of its database.",
		ZH: "快照還在途中，資料庫送了一半。",
	},
	"heartbeat": {
		EN: "A heartbeat does not wait for the snapshot.",
		ZH: "心跳不必等待快照。",
	},
	"saved": {
		EN: "The database is saved, raft gets the message, and the sender is told.",
		ZH: "先保存資料庫，再把訊息交給raft，最後傳送方得到回報。",
	},
	"short": {
		EN: "The database ends too early. The sender aborts, and nothing is saved.",
		ZH: "資料庫提早結束，傳送方中止請求，什麼也沒有保存。",
	},
	"broken": {
		EN: "600 of 1000 bytes are saved, and both take that for a success.",
		ZH: "1000個位元組只保存了600個，雙方卻都以為成功了。",
	},
	"stalled": {
		EN: "S3 reads nothing of its snapshot.",
		ZH: "S3完全不讀取它的快照。",
	},
	"given up": {
		EN: "After 30 seconds without progress, the sender gives up.",
		ZH: "30秒沒有進展，傳送方放棄，並回報給raft。",
	},
}

var pipelineHandlerCaptions = captions{
	"accepted": {
		EN: "The request passes every check. 204 says only that raft has the message.",
		ZH: "請求通過了所有檢查；204只表示raft收到了訊息。",
	},
	"answer": {
		EN: "S2 has no peer S1. It answers at the URL in the request's headers.",
		ZH: "S2沒有peer S1，它用請求標頭中的URL回覆。",
	},
	"method": {
		EN: "A message has to come in a POST.",
		ZH: "訊息必須用POST送來。",
	},
	"version": {
		EN: "The sender has version 2.3.0, which is too old.",
		ZH: "傳送方的版本是2.3.0，太舊了。",
	},
	"cluster": {
		EN: "The request comes from another cluster. Its body is not read.",
		ZH: "請求來自另一個叢集，它的body不會被讀取。",
	},
	"body": {
		EN: "The headers are right, but the byte ff is not a valid message.",
		ZH: "標頭都正確，但位元組ff不是訊息。",
	},
	"recipient": {
		EN: "A heartbeat for S3 does not reach the raft of S2.",
		ZH: "給S3的心跳，到不了S2的raft。",
	},
	"broken": {
		EN: "The heartbeat for S3 reaches the raft of S2, which panics.",
		ZH: "要給S3的心跳，被交給了S2的raft，引發panic。",
	},
	"type": {
		EN: "MsgHup starts an election. A node sends it only to itself.",
		ZH: "MsgHup會發起選舉，節點只會把它送給自己。",
	},
	"removed": {
		EN: "S9 was removed. The 403 tells it to stop.",
		ZH: "S9已經被移除，403告訴它必須停機。",
	},
}

var streamHandlerCaptions = captions{
	"heartbeat": {
		EN: "The heartbeat travels in the response to a GET of S2.",
		ZH: "心跳寫在S2所發GET的回覆之中。",
	},
	"broken": {
		EN: "S2 has closed the stream. The heartbeat is lost on a healthy network.",
		ZH: "S2關閉了stream。網路正常，心跳卻遺失了。",
	},
	"path": {
		EN: "There are only the streams msgapp and message.",
		ZH: "stream只有msgapp和message兩種。",
	},
	"removed": {
		EN: "S9 was removed, which is final: 410.",
		ZH: "S9已經被永久移除：410。",
	},
	"unknown": {
		EN: "S7 is only unknown: 404. That may change.",
		ZH: "S1只是還不認識S7：404。以後可能會認識。",
	},
	"recipient": {
		EN: "S2 wants S3, and has reached S1.",
		ZH: "S2要找的是S3，卻連到了S1。",
	},
	"accepted": {
		EN: "S3 gets 200 immediately. The response does not end: it is the stream.",
		ZH: "S3立刻得到200。這個回覆不會結束，它就是stream。",
	},
	"replaced": {
		EN: "A second GET ends the first response. The heartbeat is in the second.",
		ZH: "第二個GET結束了第一個回覆，心跳寫在第二個回覆中。",
	},
	"stops": {
		EN: "S9 gets no stream, and learns that it was removed.",
		ZH: "S9得不到stream，並得知自己已被移除。",
	},
}

var snapshotHandlerCaptions = captions{
	"saved": {
		EN: "The database is saved first. Only then does raft get the message.",
		ZH: "先保存資料庫，然後才把訊息交給raft。",
	},
	"broken": {
		EN: "The whole database is on disk, but raft does not get the message.",
		ZH: "整個資料庫已經寫入磁碟，raft卻沒有收到訊息。",
	},
	"syncing": {
		EN: "The database of snapshot 20 is being synced. Raft knows nothing yet.",
		ZH: "快照20的資料庫還在fsync，raft還不知道有這個快照。",
	},
	"busy": {
		EN: "Snapshot 20 is still being synced, so snapshot 30 is refused.",
		ZH: "快照20還在fsync，所以快照30被拒絕。",
	},
	"synced": {
		EN: "After eight seconds snapshot 20 is on disk, and reaches raft.",
		ZH: "八秒之後，快照20已經寫入磁碟，並交給了raft。",
	},
	"type": {
		EN: "A heartbeat is refused here, and nothing is saved.",
		ZH: "心跳在這裡被拒絕，什麼也沒有保存。",
	},
	"removed": {
		EN: "S9 is refused before a byte of its database is saved.",
		ZH: "S9的資料庫還沒有開始保存，請求就被拒絕了。",
	},
}

// labels holds the words that appear inside the pictures.
var labels = map[string]lang.Text{
	"hint":  {EN: "Step through the demo, and see what becomes of each message.", ZH: "逐步播放，看每個訊息的去向。"},
	"bytes": {EN: "{} bytes", ZH: "{}位元組"},

	// The views "layers", "routes", "workers" and "inbox" use these labels.
	"server":     {EN: "server and raft", ZH: "伺服器和raft"},
	"active":     {EN: "peer S{} is active", ZH: "peer S{}可達"},
	"inactive":   {EN: "peer S{} is inactive", ZH: "peer S{}不可達"},
	"unknown":    {EN: "no peer S{}", ZH: "沒有peer S{}"},
	"down":       {EN: "stopped", ZH: "已停機"},
	"closed":     {EN: "not open", ZH: "沒有開啟"},
	"queue":      {EN: "{} in the queue", ZH: "{}條在排隊"},
	"waiting":    {EN: "on its way", ZH: "還在途中"},
	"arrived":    {EN: "arrived", ZH: "已送達"},
	"lost":       {EN: "lost", ZH: "遺失"},
	"dropped":    {EN: "dropped", ZH: "被丟棄"},
	"cut":        {EN: "Cut", ZH: "切斷"},
	"restore":    {EN: "Restore", ZH: "恢復"},
	"idle":       {EN: "idle", ZH: "空閒"},
	"refused":    {EN: "refused", ZH: "被拒絕"},
	"removed":    {EN: "ErrorC: removed", ZH: "ErrorC：已被移除"},
	"uninformed": {EN: "knows nothing", ZH: "毫不知情"},
	"blocked":    {EN: "waits for a leader", ZH: "等待Leader"},

	"post pipeline": {EN: "one POST per message", ZH: "每條訊息一次POST"},
	"post snapshot": {EN: "one POST per snapshot", ZH: "每個快照一次POST"},

	// The views "stall", "burst" and "repair" use these labels.
	"leader":        {EN: "leader", ZH: "Leader"},
	"follower":      {EN: "follower", ZH: "Follower"},
	"candidate":     {EN: "candidate", ZH: "Candidate"},
	"pre-candidate": {EN: "pre-candidate", ZH: "Pre-candidate"},
	"term":          {EN: "term {}", ZH: "任期{}"},
	"unsent":        {EN: "the snapshot that S2 needs", ZH: "要發給S2的快照"},
	"held":          {EN: "{} heartbeats wait behind the snapshot", ZH: "{}個心跳排在快照後面"},
	"heard":         {EN: "{} heartbeats received", ZH: "收到{}個心跳"},
	"late":          {EN: "{} heartbeats arrive together", ZH: "{}個心跳同時送達"},
	"reply":         {EN: "reply: term {}", ZH: "應答：任期{}"},
	"backlog":       {EN: "{} MiB waiting", ZH: "{} MiB在排隊"},
	"delivered":     {EN: "{} MiB arrived", ZH: "已收到{} MiB"},
	"election":      {EN: "election timeout", ZH: "選舉逾時"},
	"roundTrips":    {EN: "each POST waits for its response", ZH: "每個POST都要等回應"},
	"requests":      {EN: "{} appends, {} new requests", ZH: "{}個追加訊息，{}個新請求"},
	"endless":       {EN: "one response that stays open", ZH: "一個不結束的回應"},
	"progress":      {EN: "sent up to {}, acknowledged up to {}", ZH: "已發到{}，已確認到{}"},

	// The views "bytes", "dialing" and "transfer" use these labels.
	"form":     {EN: "form", ZH: "格式"},
	"length":   {EN: "length", ZH: "長度"},
	"header":   {EN: "type, to, from, term, prev", ZH: "類型、收發雙方、任期、prev"},
	"count":    {EN: "number of entries", ZH: "條目數"},
	"entry":    {EN: "entry", ZH: "條目"},
	"commit":   {EN: "commit index", ZH: "提交索引"},
	"rest":     {EN: "commit index and unused fields", ZH: "提交索引和沒有用到的欄位"},
	"encodes":  {EN: "writer encodes", ZH: "writer編碼"},
	"decodes":  {EN: "raft receives", ZH: "對方的raft收到"},
	"nothing":  {EN: "nothing", ZH: "沒有訊息"},
	"link":     {EN: "link heartbeat", ZH: "鏈路心跳"},
	"silence":  {EN: "How long S{} has been waiting for data", ZH: "S{}已經多久沒有收到資料"},
	"timeout":  {EN: "timeout: 5 s", ZH: "5秒逾時"},
	"severed":  {EN: "link cut", ZH: "網路中斷"},
	"database": {EN: "database", ZH: "資料庫"},
	"partial":  {EN: "temporary file", ZH: "臨時檔案"},
	"saved":    {EN: "on disk", ZH: "已落盤"},
	"unsaved":  {EN: "nothing saved", ZH: "沒有保存"},
	"aborted":  {EN: "aborted", ZH: "已中止"},
	"missing":  {EN: "{} bytes missing", ZH: "缺少{}位元組"},

	// The view "checks" uses these labels.
	"method":    {EN: "method", ZH: "方法"},
	"version":   {EN: "version", ZH: "版本"},
	"cluster":   {EN: "cluster", ZH: "叢集ID"},
	"body":      {EN: "body", ZH: "請求體"},
	"path":      {EN: "path", ZH: "路徑"},
	"busy":      {EN: "busy?", ZH: "是否忙碌"},
	"recipient": {EN: "recipient", ZH: "接收方"},
	"type":      {EN: "type", ZH: "訊息類型"},
	"sender":    {EN: "sender", ZH: "傳送方"},
	"peer":      {EN: "known", ZH: "是否認識"},
	"save":      {EN: "save", ZH: "保存"},
	"handles":   {EN: "A request to S{}: ", ZH: "發給S{}的請求："},
	"log":       {EN: "The log of S{}", ZH: "S{}的日誌"},
	"disk":      {EN: "The disk of S{}", ZH: "S{}的磁碟"},
	"snapshot":  {EN: "snapshot {}", ZH: "快照{}"},
	"syncing":   {EN: "syncing…", ZH: "正在落盤…"},
	"pending":   {EN: "no response yet", ZH: "還沒有回應"},
	"ended":     {EN: "the earlier response has ended", ZH: "前一個回應已經結束"},
}
