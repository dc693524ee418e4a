package companion

import (
	"encoding/json"
	"net/http"

	"insideetcd/ch01-intro/support/lang"
)

// A frontDoor is the data for pages/home.html. Its JSON encoding is the initial state for static/home.js.
type frontDoor struct {
	Words      map[string]string `json:"words"`
	Pages      []bookPage        `json:"pages"` // in reading order
	HasCluster bool              `json:"hasCluster"`
	Problem    string            `json:"-"` // why there are no pages
}

// A bookPage is a lesson or a walk.
type bookPage struct {
	ID       string `json:"id"`
	Title    string `json:"title"`
	URL      string `json:"url"`
	IsLesson bool   `json:"-"`
}

// JSON returns the front door as JSON, which the template puts into a data attribute.
func (d frontDoor) JSON() (string, error) {
	text, err := json.Marshal(d)
	return string(text), err
}

// home serves the front door, a map on which the reader's put travels through the code of all eight
// lessons. The map also works without the project's files, but then it has no links.
func (c *companion) home(p *page) {
	// Prepare what the first walk needs while the reader is looking at this page.
	if c.ShowEtcd {
		go c.bridge()
		go c.etcd.current()
	}

	door := frontDoor{Words: translateWords(mapWords, p.In), Pages: []bookPage{}, HasCluster: c.Cluster != nil}
	for _, w := range p.book.walks {
		door.Pages = append(door.Pages, bookPage{w.ID, w.Title, p.Link(w.File()), w.IsLesson()})
	}

	if c.Project == nil {
		door.Problem = noSources.In(p.In)
	}

	p.Tab = "map"
	p.Content = door
	p.Modules = []string{"home.js"}
	p.render(http.StatusOK, "home")
}

// mapWords holds the texts of the front door. The scripts replace each {name} with the value of that name.
var mapWords = map[string]lang.Text{
	// Each station has a title, a line that says what it does, and a sentence for when the put reaches it.
	"client":     {EN: "The client", ZH: "客戶端"},
	"clientDoes": {EN: "sends the request", ZH: "發出請求"},
	"clientNow":  {EN: "A client sends a write. Here it is in slow motion.", ZH: "客戶端發出一次寫入，我們用慢動作來看。"},

	"server":     {EN: "The server", ZH: "服務端"},
	"serverDoes": {EN: "holds back the response", ZH: "先讓請求等著"},
	"serverNow":  {EN: "It reaches {member}, the leader of the cluster.", ZH: "請求到達叢集的Leader（領導者）{member}。"},

	"log":     {EN: "The log", ZH: "Raft日誌"},
	"logDoes": {EN: "puts the writes in order", ZH: "給所有寫入排好順序"},
	"logNow":  {EN: "{member} adds it to its log of writes.", ZH: "{member}把它追加到日誌末尾。"},

	"network":     {EN: "The network", ZH: "網路層"},
	"networkDoes": {EN: "copies it to the followers", ZH: "把副本發給每個Follower"},
	"networkNow":  {EN: "Each server that it can reach gets a copy.", ZH: "連得上的節點各收到一份副本。"},

	"disk":     {EN: "The disk", ZH: "磁碟"},
	"diskDoes": {EN: "survives a power failure", ZH: "斷電也不會丟"},
	"diskNow":  {EN: "Each copy is saved to disk, at its own pace.", ZH: "每份副本各自寫入磁碟，有快有慢。"},

	"majority":     {EN: "Raft", ZH: "Raft協議"},
	"majorityDoes": {EN: "waits for a majority", ZH: "等待多數節點確認"},
	"majorityNow":  {EN: "A majority has it on disk, so it is committed.", ZH: "多數節點已經落盤，這次寫入就提交了。"},

	"store":     {EN: "Storage", ZH: "儲存層"},
	"storeDoes": {EN: "keeps each version of a key", ZH: "保存鍵的每個版本"},
	"storeNow":  {EN: "Only now does the key get its new value.", ZH: "到這時，鍵才有了新的值。"},

	"result":     {EN: "The promise", ZH: "etcd的承諾"},
	"resultDoes": {EN: "OK means that the write is safe", ZH: "收到OK，寫入就不會丟"},
	"resultNow":  {EN: "etcd says OK. But would the write survive a crash?", ZH: "etcd回覆OK。可是機器當機之後，資料還在嗎？"},

	// These are the other sentences above the map.
	"invite":   {EN: "Press Send to write to your cluster.", ZH: "點「發送」，向你的叢集寫入一個值。"},
	"waiting":  {EN: "Waiting for the cluster…", ZH: "正在等待叢集……"},
	"electing": {EN: "The leader is dead. It takes a majority to elect a new one.", ZH: "Leader當機了。要有多數節點投票，才能選出新的Leader。"},
	"elected":  {EN: "{leader} has won the election, and has its own copy.", ZH: "{leader}當選為新的Leader，它有自己的那份副本。"},
	"reading":  {EN: "The client asks {leader} for the key.", ZH: "客戶端向{leader}讀取這個鍵。"},
	"checking": {EN: "{leader} first checks with a majority that it is still the leader.", ZH: "{leader}先向多數節點確認自己仍是Leader，然後才讀。"},
	"survived": {EN: "The write survived the crash. The lessons explain how.", ZH: "資料還在！這些課講的就是其中的原理。"},
	"changed":  {EN: "The key has been changed or deleted since your write.", ZH: "在你寫入之後，這個鍵被修改或刪除了。"},
	"noLeader": {EN: "The cluster has no leader, so it cannot accept writes.", ZH: "叢集現在沒有Leader，無法接受寫入。"},
	"failed":   {EN: "That ended with an error.", ZH: "這次操作出錯了。"},

	// These notes appear below the sentence.
	"yours":     {EN: "These are real servers, running on your machine.", ZH: "圖中的節點都是真實的，就跑在你的機器上。"},
	"recorded":  {EN: "This is a recording. For a cluster of your own: go run ./final/cmd/cluster", ZH: "這是真實叢集的重播。啟動自己的叢集：go run ./final/cmd/cluster"},
	"untraced":  {EN: "The steps inside {names} could not be traced, so they are not measured.", ZH: "無法追蹤{names}內部的步驟，所以這一部分不是實測的。"},
	"newColor":  {EN: "The servers change their color with each election.", ZH: "每經過一次選舉，節點就換一種顏色。"},
	"restarted": {EN: "The server that you killed is running again.", ZH: "剛才殺掉的節點已經重新啟動。"},
	"onlyPut":   {EN: "Type put KEY VALUE or get KEY. The page “Live cluster” accepts more commands.", ZH: "請輸入「put 鍵 值」或「get 鍵」。其他命令可以在「執行中的叢集」頁面使用。"},
	"gone":      {EN: "The cluster is not responding. If you have stopped it, start it again with the same command and flags.", ZH: "叢集沒有回應。如果已經停止，用原來的命令和參數重新啟動它。"},

	// These are the buttons and the labels.
	"command":   {EN: "Command", ZH: "命令"},
	"send":      {EN: "Send", ZH: "發送"},
	"skip":      {EN: "Skip ›", ZH: "跳過 ›"},
	"back":      {EN: "‹ Step back", ZH: "‹ 上一步"},
	"forward":   {EN: "Next ›", ZH: "下一步 ›"},
	"notFound":  {EN: "no such key", ZH: "沒有這個鍵"},
	"manyKeys":  {EN: "several keys; try it on the page “Live cluster”", ZH: "有多個鍵，可以到「執行中的叢集」頁面查看"},
	"replay":    {EN: "Replay", ZH: "重播"},
	"kill":      {EN: "Kill the leader", ZH: "殺掉Leader"},
	"read":      {EN: "Read the key back", ZH: "讀取這個鍵"},
	"begin":     {EN: "Start lesson 1", ZH: "開始第1課"},
	"revive":    {EN: "Bring {name} back", ZH: "恢復{name}"},
	"continue":  {EN: "Continue with {title}", ZH: "繼續閱讀 {title}"},
	"inside":    {EN: "inside {name}, the leader", ZH: "Leader {name}的內部"},
	"lesson":    {EN: "lesson {lesson}", ZH: "第{lesson}課"},
	"vacant":    {EN: "no leader", ZH: "沒有Leader"},
	"waits":     {EN: "waiting", ZH: "等待中"},
	"answered":  {EN: "answered", ZH: "已回覆"},
	"elapsed":   {EN: "in real time", ZH: "實際耗時"},
	"suffice":   {EN: "{needed} of {all} are enough", ZH: "{all}個中有{needed}個就夠了"},
	"memory":    {EN: "in memory", ZH: "只在記憶體"},
	"onDisk":    {EN: "on disk", ZH: "已落盤"},
	"committed": {EN: "committed", ZH: "已提交"},
}
