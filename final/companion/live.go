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
	data, _ := json.Marshal(map[string]any{"words": words, "walks": walks, "hasSources": c.Project != nil})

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
		EN: "Start it again with go run ./final/cmd/cluster, and this page will continue.",
		ZH: "請執行go run ./final/cmd/cluster重新啟動它，這個頁面就會繼續。",
	},
	"noSources": {
		EN: "The project's files were not found, so there are no walks and no code. Use -root to specify their folder.",
		ZH: "找不到本專案的檔案，所以沒有導讀和程式碼。可以用-root指定專案的資料夾。",
	},
	"forgotten": {
		EN: "The cluster remembers only the last minute, so this shows the present.",
		ZH: "叢集只記得最近一分鐘，所以這裡顯示的是現在。",
	},
	"recorded": {
		EN: "This is a recording of three real members, in which the leader is killed and comes back. To break a cluster of your own, run go run ./final/cmd/cluster",
		ZH: "這是三個真實成員的重播：Leader被強制結束，之後再重新啟動。想自己製造故障，請執行go run ./final/cmd/cluster",
	},
	"explains": {EN: "§%s explains it", ZH: "§%s有說明"},

	// The members.
	"ring":          {EN: "The members, and who follows whom", ZH: "各成員，以及誰追隨誰"},
	"logs":          {EN: "The end of each member's log", ZH: "各成員日誌的結尾"},
	"heartbeats":    {EN: "heartbeats and entries", ZH: "心跳與條目"},
	"leader":        {EN: "leader", ZH: "Leader"},
	"follower":      {EN: "follower", ZH: "Follower"},
	"candidate":     {EN: "candidate", ZH: "Candidate"},
	"pre-candidate": {EN: "pre-candidate", ZH: "Pre-Candidate"},
	"leaderless":    {EN: "no leader", ZH: "沒有Leader"},
	"silent":        {EN: "no answer", ZH: "沒有回應"},
	"killed":        {EN: "killed", ZH: "已強制結束"},
	"stopped":       {EN: "stopped", ZH: "已停止"},
	"ended":         {EN: "exited", ZH: "意外結束"},
	"behind":        {EN: "%s behind", ZH: "落後%s個條目"},
	"commit":        {EN: "Commit index %s. ", ZH: "已提交到索引%s。"},
	"foreign":       {EN: "A different etcd does not expose its log.", ZH: "另一種etcd程式不提供日誌。"},
	"locked": {
		EN: "Authentication is enabled, so only root may look inside.",
		ZH: "已啟用身分驗證：只有root可以查看內部。",
	},
	"unseen":    {EN: "No page was open at that time.", ZH: "當時沒有開啟頁面。"},
	"kill":      {EN: "Kill", ZH: "強制結束"},
	"stop":      {EN: "Shut down", ZH: "正常停止"},
	"restart":   {EN: "Start", ZH: "啟動"},
	"partition": {EN: "Cut off", ZH: "中斷連線"},
	"heal":      {EN: "Reconnect", ZH: "恢復連線"},

	// The trace of a request.
	"request":    {EN: "A request: put, get, del, lease or watch", ZH: "請求：put、get、del、lease或watch"},
	"send":       {EN: "Send and follow", ZH: "送出並追蹤"},
	"way":        {EN: "The path of a request", ZH: "請求的路徑"},
	"wayOfEntry": {EN: "The path of entry %s", ZH: "條目%s的路徑"},
	"noWay": {
		EN: "Send the request above to see each of its steps here, with its line of code.",
		ZH: "送出上方的請求，這裡就會顯示它的每一步，以及對應的程式碼。",
	},
	"requests": {
		EN: "Type put KEY VALUE, get KEY, del KEY, watch KEY or lease.",
		ZH: "可以輸入put 鍵 值、get 鍵、del 鍵、watch 鍵或lease。",
	},
	"sending":  {EN: "The request is on its way.", ZH: "請求已經送出。"},
	"appends":  {EN: "appends and sends in parallel", ZH: "加入日誌，同時送出"},
	"term":     {EN: "t2 and its color: term 2, one leader's time in office", ZH: "t2和它的顏色：任期2，即一任Leader"},
	"client":   {EN: "client", ZH: "客戶端"},
	"untraced": {EN: "%s is not reporting its steps", ZH: "沒有%s的步驟"},
	"previous": {EN: "Previous step", ZH: "上一步"},
	"next":     {EN: "Next step", ZH: "下一步"},

	// The keys.
	"keys":   {EN: "Keys", ZH: "鍵"},
	"asHas":  {EN: "by revision, according to %s", ZH: "依revision排列，來自%s"},
	"noKeys": {EN: "There are no keys yet.", ZH: "還沒有任何鍵。"},
	"untold": {EN: "No member is reporting its keys.", ZH: "沒有成員提供它的鍵。"},
	"count": {
		EN: "Keys in the store: %s. The most recently written ones are shown.",
		ZH: "目前共有%s個鍵。這裡顯示最近寫入的幾個。",
	},
	"deleted":   {EN: "deleted", ZH: "已刪除"},
	"notShown":  {EN: "Revision %s is not among those shown.", ZH: "revision %s不在顯示的範圍內。"},
	"leased":    {EN: "has a lease", ZH: "有租約"},
	"leaseEnds": {EN: "lease expires in %s s", ZH: "租約在%s秒後到期"},
	"value":     {EN: "%s bytes, version %s, created at %s", ZH: "%s位元組，version %s，建立於revision %s"},

	// The timeline.
	"now":       {EN: "Live", ZH: "現在"},
	"recording": {EN: "Recording", ZH: "重播"},
	"ago":       {EN: "%s s ago", ZH: "%s秒前"},
	"minute":    {EN: "last minute", ZH: "最近一分鐘"},
	"pause":     {EN: "Pause", ZH: "暫停"},
	"resume":    {EN: "Back to now", ZH: "回到現在"},
	"entry":     {EN: "entry %s", ZH: "條目%s"},
}
