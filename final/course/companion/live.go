package companion

import (
	"encoding/json"
	"net/http"

	"insideetcd/ch01-intro/support/lang"
)

// live serves the page that shows a running cluster. The HTML contains none of the cluster's state. The page's
// script, static/live.js, gets everything that it draws from Options.Cluster.
func (c *companion) live(p *page) {
	words := translateWords(liveWords, p.In)
	walks := map[string]link{}
	for _, w := range p.book.walks {
		walks[w.ID] = link{Text: w.Title, URL: p.Link(w.File())}
	}
	// Marshal cannot fail for these types.
	data, _ := json.Marshal(map[string]any{
		"words":      words,
		"walks":      walks,
		"hasSources": c.Project != nil,
		"canRecord":  c.Recorded != nil,
	})

	p.Tab = "live"
	p.Title = words["title"]
	if c.Cluster != nil || c.Site {
		p.Modules = []string{"live.js"}
		p.Content = string(data)
	}
	p.render(http.StatusOK, "live")
}

// liveWords holds the labels and messages of the page that shows a running cluster. The page's scripts replace each
// %s with a value, in order.
var liveWords = map[string]lang.Text{
	"title": {EN: "Live cluster", ZH: "執行中的叢集"},
	"gone":  {EN: "The cluster is not responding.", ZH: "叢集沒有回應。"},
	"goneWhy": {
		EN: "If you have stopped it, start it again with the same command and flags.",
		ZH: "如果已經停止，用原來的命令和參數重新啟動它。",
	},
	"noSources": {
		EN: "The project's files were not found, so there are no walks and no code. Use -root to specify their folder.",
		ZH: "找不到本專案的檔案，所以沒有導讀和程式碼。可以用-root指定專案的資料夾。",
	},
	"forgotten": {
		EN: "The cluster has forgotten the moment that you asked for. It keeps only the last minute, and nothing from before a restart.",
		ZH: "叢集不記得你要看的那個時刻。它只保留最近一分鐘，重新啟動後也不再保留。",
	},
	"recorded": {
		EN: "This is a recording of three real members, in which the leader is killed and comes back. To break a cluster of your own, run go run ./final/cmd/cluster",
		ZH: "這是三個真實成員的重播：Leader被強制結束，之後再重新啟動。想自己製造故障，請執行go run ./final/cmd/cluster",
	},
	"book": {
		EN: "These members run the book's etcd, 3.3.8. It does not report its log, its keys or the steps of a request, but you can record which of its lines run.",
		ZH: "這些成員執行的是書中的etcd 3.3.8。它不會上報日誌、鍵和請求的步驟，但你可以記錄它執行了哪些行。",
	},
	"record":        {EN: "Record the lines that run", ZH: "記錄執行了哪些行"},
	"stopRecording": {EN: "Stop, and show the lines", ZH: "停止記錄並查看"},
	"explains":      {EN: "§%s explains it", ZH: "詳見%s節"},

	// The members.
	"ring":          {EN: "The members, and who follows whom", ZH: "各成員，以及誰追隨誰"},
	"logs":          {EN: "The end of each member's log", ZH: "各成員日誌的結尾"},
	"heartbeats":    {EN: "a heartbeat, in slow motion", ZH: "心跳（慢動作）"},
	"leader":        {EN: "leader", ZH: "Leader"},
	"follower":      {EN: "follower", ZH: "Follower"},
	"candidate":     {EN: "candidate", ZH: "Candidate"},
	"pre-candidate": {EN: "pre-candidate", ZH: "Pre-Candidate"},
	"leaderless":    {EN: "no leader", ZH: "沒有Leader"},
	"silent":        {EN: "no response", ZH: "沒有回應"},
	"killed":        {EN: "killed", ZH: "已強制結束"},
	"stopped":       {EN: "stopped", ZH: "已停止"},
	"ended":         {EN: "exited", ZH: "意外結束"},
	"removed":       {EN: "removed", ZH: "已移除"},
	"behind":        {EN: "%s behind", ZH: "落後%s個條目"},
	"commit":        {EN: "Commit index %s. ", ZH: "已提交到索引%s。"},
	"foreign":       {EN: "It has not reported its log.", ZH: "它沒有上報日誌。"},
	"locked": {
		EN: "Authentication is enabled, so only root may look inside.",
		ZH: "已啟用身分驗證：只有root可以查看內部。",
	},
	"unseen":    {EN: "Nothing was recorded at that time.", ZH: "當時沒有留下記錄。"},
	"kill":      {EN: "Kill", ZH: "強制結束"},
	"stop":      {EN: "Shut down", ZH: "正常停止"},
	"restart":   {EN: "Start", ZH: "啟動"},
	"partition": {EN: "Cut off", ZH: "斷開"},
	"heal":      {EN: "Reconnect", ZH: "恢復連線"},

	// The logs.
	"committed":    {EN: "committed", ZH: "已提交"},
	"replicated":   {EN: "known to be replicated", ZH: "已確認複製"},
	"entryMembers": {EN: "members", ZH: "成員變更"},
	"entryElected": {EN: "elected", ZH: "新任期"},
	"entryStarted": {EN: "started", ZH: "成員啟動"},
	"entryVersion": {EN: "version", ZH: "叢集版本"},
	"unused": {
		EN: "Each row is a member's log. The cluster wrote these entries itself, and yours will follow. Each election begins a new term (t1, t2), in another color.",
		ZH: "每一排是一個成員的日誌。這些條目是叢集自己寫的，你的寫入會接在後面。每次選舉都會開始新的任期（t1、t2），並換一種顏色。",
	},

	// The console.
	"console": {EN: "Console", ZH: "控制台"},
	"welcome": {
		EN: "Type an etcdctl command, or pick one of these. The menu below chooses the member to ask.",
		ZH: "輸入etcdctl命令，或從下面選一條。左下角可以選擇把請求送給哪個成員。",
	},
	"command":  {EN: "Type a command", ZH: "輸入命令"},
	"target":   {EN: "The member to ask", ZH: "接收請求的成員"},
	"send":     {EN: "Run", ZH: "執行"},
	"sending":  {EN: "Waiting for a response…", ZH: "正在等待回應…"},
	"notFound": {EN: "No key was found.", ZH: "沒有找到任何鍵。"},
	"unwatch":  {EN: "Stop", ZH: "停止"},

	// The experiments; see static/live-experiments.js.
	"experiments": {EN: "Three experiments", ZH: "三個實驗"},
	"close":       {EN: "Close", ZH: "結束實驗"},
	"notReady": {
		EN: "Needs three or more members, all connected, and no authentication.",
		ZH: "需要至少三個成員，全部正常連線，而且沒有啟用認證。",
	},
	"unexpected": {
		EN: "That was not the expected result. Try the step again, or start over.",
		ZH: "結果與預期不同。請重試這一步，或重新開始實驗。",
	},

	"forward": {EN: "Try a follower", ZH: "試試Follower"},
	"forwardQuestion": {
		EN: "Only the leader decides the order of writes. What if you ask another member?",
		ZH: "寫入的順序只能由Leader決定。把put送給別的成員會怎樣？",
	},
	"forward0": {
		EN: "%s is a follower, so it cannot add an entry to the log by itself. Send it a put anyway.",
		ZH: "%s是Follower，不能自行往日誌裡加條目。送一個put給它試試。",
	},
	"forward1": {
		EN: "It worked. %s forwarded the put to the leader, waited until the entry was committed, and then responded to you.",
		ZH: "寫入成功了。%s把put轉給Leader，等條目提交之後再回應你。",
	},

	"isolate": {EN: "Try a cut-off leader", ZH: "試試斷線的Leader"},
	"isolateQuestion": {
		EN: "A leader does not notice right away that it is cut off. Can it still write?",
		ZH: "Leader不會立刻發現自己斷線了。這時它還能寫入嗎？",
	},
	"isolate0": {
		EN: "Cut off the leader, %s, and send it a put before it notices. Keep an eye on its log while you wait.",
		ZH: "中斷Leader（%s）的連線，在它發現之前送一個put給它。等待時請留意它的日誌。",
	},
	"isolate1": {
		EN: "The put got no OK. %s can add an entry to its log, but cannot commit it without a majority. See what happens to the put when you reconnect it.",
		ZH: "put沒有得到OK。%s可以把條目寫進日誌，但沒有多數成員確認，就無法提交。恢復連線，看看這次put會怎樣。",
	},
	"isolate2": {
		EN: "As %s catches up, the new leader's entries replace any that it could not commit. Now ask it for the key.",
		ZH: "%s追上進度時，新Leader的條目會覆蓋它未能提交的條目。現在向它讀取這個鍵。",
	},
	"isolate3": {
		EN: "The key does not exist. The cluster was free to discard the put, because it never told you that the put had succeeded.",
		ZH: "這個鍵不存在。叢集從未告訴你寫入成功，所以可以丟棄它。",
	},

	"stale": {EN: "Try a stale read", ZH: "試試讀到舊值"},
	"staleQuestion": {
		EN: "A member that is cut off misses new writes. What does it tell its readers?",
		ZH: "斷線的成員收不到新的寫入。向它讀取，會得到什麼？",
	},
	"stale0": {
		EN: "First, write a value while %s is still connected.",
		ZH: "先在%s連線正常時寫入一個值。",
	},
	"stale1": {
		EN: "Now cut off %s, and ask the leader to change the value.",
		ZH: "現在中斷%s的連線，再請Leader修改這個值。",
	},
	"stale2": {
		EN: "%s has missed that write. Send it a serializable read, which a member serves from its own data without asking the others.",
		ZH: "%s錯過了這次寫入。對它做一次serializable讀取：這種讀取只看成員自己的資料，不詢問其他成員。",
	},
	"stale3": {
		EN: "%s returned the old value. Now try the default, a linearizable read, for which it must check with the leader first.",
		ZH: "%s傳回了舊值。再試試預設的線性一致讀取：成員必須先向Leader確認。",
	},
	"stale4": {
		EN: "%s could not reach the leader, so the read failed instead of returning the old value.",
		ZH: "%s連不上Leader，所以讀取失敗了，沒有傳回舊值。",
	},
	"stale5": {
		EN: "A serializable read works without a majority, but may be stale. A linearizable read is never stale, but needs a majority.",
		ZH: "serializable讀取不需要多數成員，但可能讀到舊值；線性一致讀取不會讀到舊值，但需要多數成員。",
	},

	// The trace of a request.
	"path":        {EN: "The path of a request", ZH: "請求的路徑"},
	"pathOfEntry": {EN: "The path of entry %s", ZH: "條目%s的路徑"},
	"noPath": {
		EN: "The steps of a successful request appear here, if the members report them.",
		ZH: "請求成功後，這裡會顯示各成員上報的步驟。",
	},
	"appends":  {EN: "appends and sends in parallel", ZH: "加入日誌，同時送出"},
	"term":     {EN: "t2 means term 2. The color changes with the term.", ZH: "t2表示任期2，顏色隨任期變化。"},
	"client":   {EN: "client", ZH: "客戶端"},
	"untraced": {EN: "no steps from %s", ZH: "沒有%s的步驟"},
	"previous": {EN: "Previous step", ZH: "上一步"},
	"next":     {EN: "Next step", ZH: "下一步"},

	// The keys.
	"keys":   {EN: "Keys", ZH: "鍵"},
	"asHas":  {EN: "by revision, on %s", ZH: "依revision排列，來自%s"},
	"asHad":  {EN: "%s (%s), as last seen", ZH: "%s（%s）最後的資料"},
	"untold": {EN: "No member is reporting its keys.", ZH: "沒有成員提供它的鍵。"},
	"count": {
		EN: "Keys in the store: %s. At most a few are shown here.",
		ZH: "目前共有%s個鍵。這裡最多顯示幾個。",
	},
	"deleted":   {EN: "deleted", ZH: "已刪除"},
	"notShown":  {EN: "Revision %s is not among those shown.", ZH: "revision %s不在顯示的範圍內。"},
	"leased":    {EN: "has a lease", ZH: "有租約"},
	"leaseEnds": {EN: "lease: %s s", ZH: "租約剩%s秒"},
	"value":     {EN: "%s-byte value, version %s, created at %s", ZH: "%s位元組，version %s，創建於revision %s"},

	// The timeline.
	"now":       {EN: "Live", ZH: "現在"},
	"recording": {EN: "Recording", ZH: "重播"},
	"ago":       {EN: "As it was %s s ago", ZH: "%s秒前的狀態"},
	"minute":    {EN: "last minute", ZH: "最近一分鐘"},
	"pause":     {EN: "Pause", ZH: "暫停"},
	"resume":    {EN: "Back to now", ZH: "回到現在"},
	"entry":     {EN: "entry %s", ZH: "條目%s"},
}
