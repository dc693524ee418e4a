package game

import "insideetcd/ch01-intro/support/lang"

// Words holds the labels and messages of the game. The page's scripts replace each {} with a value. Words
// that the game shares with the animated picture, such as "Undo", are in paneWords in package companion.
var Words = map[string]lang.Text{
	"title":      {EN: "Lose a write", ZH: "弄丟一次寫入"},
	"level":      {EN: "Level {}: {}", ZH: "第{}關：{}"},
	"removed":    {EN: "We took just this rule out of the real code:", ZH: "我們從真實的程式碼中只拿掉了這條規則："},
	"restored":   {EN: "The rule is back:", ZH: "規則已經恢復："},
	"score":      {EN: "Moves: {} · Par: {}", ZH: "已走{}步 · 目標{}步"},
	"writesLeft": {EN: "Writes left: {}", ZH: "剩餘寫入次數：{}"},
	"best":       {EN: "Your best: {}", ZH: "你的最好成績：{}步"},
	"help": {
		EN: "Time stands still between your moves. Messages wait until you let them through.",
		ZH: "你不動，時間就不動。訊息要等你放行才會送達。",
	},
	"askHint":     {EN: "Hint ({} left)", ZH: "提示（還有{}個）"},
	"solution":    {EN: "From the start:", ZH: "從頭開始："},
	"compiling":   {EN: "Compiling Raft…", ZH: "正在編譯Raft……"},
	"downloading": {EN: "Downloading Raft…", ZH: "正在下載Raft……"},

	"badLink": {
		EN: "This link is damaged, too long, or meant for another level. You can play from the start.",
		ZH: "這個連結已損壞、太長，或屬於另一關。你可以從頭開始。",
	},
	"halted": {
		EN: "Without its rule, Raft cannot keep running after that move, so it was undone. Try another.",
		ZH: "少了規則的Raft在這一步之後無法繼續執行，所以這一步已經撤銷。請換一步試試。",
	},
	"noMoves": {EN: "You are out of moves. Undo, or start again.", ZH: "已經無步可走，請撤銷或重新開始。"},
	"overPar": {
		EN: "Stuck? You can undo, start again, or take a hint.",
		ZH: "卡住了嗎？可以撤銷、重新開始，或看看提示。",
	},
	"tooSafe": {
		EN: "Your last write is on every disk, so it can no longer be lost. Undo, or start again.",
		ZH: "你的最後一次寫入已經存進每個磁碟，丟不掉了。請撤銷或重新開始。",
	},
	"onMajority": {
		EN: "A majority saved your write before this bug could do any harm, so it is safe now. Undo, or start again.",
		ZH: "這個缺陷還沒來得及起作用，多數節點就存好了你的寫入，它丟不掉了。請撤銷或重新開始。",
	},
	"inItsOwnTerm": {
		EN: "Your write is safe only because it reached a majority in its own term. Undo, and get it there in a later term.",
		ZH: "這次寫入在自己的任期內就複製到了多數節點，所以才丟不掉。撤銷幾步，等換了任期再複製。",
	},
	"tooEarly": {
		EN: "Your last write has disappeared, but it never got an OK, so no promise was broken. Undo, or start again.",
		ZH: "你的最後一次寫入不見了，但它從未得到「ok」，所以不算數。請撤銷或重新開始。",
	},
	"cracked": {
		EN: `Safety was violated, but no client has noticed yet: "{}"`,
		ZH: "安全性已經被破壞，只是客戶端還沒發現：「{}」",
	},

	// These name the moves. Without the parts in brackets, they are the headings above the buttons.
	"move write":   {EN: "Send a write[ to {}]", ZH: "[向{}]發送寫請求"},
	"move read":    {EN: "Send a read[ to {}]", ZH: "[向{}]發送讀請求"},
	"move timer":   {EN: "Start an election[ at {}]", ZH: "[讓{}]發起選舉"},
	"move crash":   {EN: "Crash and restart[ {}]", ZH: "[讓{}]當機並重啟"},
	"move stall":   {EN: "Stall the disk[ of {}]", ZH: "卡住[{}的]磁碟"},
	"move split":   {EN: "Split the network[ to cut off {} and {}]", ZH: "切斷網路[，把{}和{}隔到一邊]"},
	"move heal":    {EN: "Repair the network", ZH: "恢復網路"},
	"move all":     {EN: "Let everyone talk", ZH: "放行所有訊息"},
	"move deliver": {EN: "Deliver messages[ from {} to {}]", ZH: "單向放行[{}發給{}的]訊息"},
	"move drop":    {EN: "Drop messages[ from {} to {}]", ZH: "丟棄[{}發給{}的]訊息"},
	"move talk":    {EN: "Exchange messages[ between {} and {}]", ZH: "[讓{}和{}]互相通訊"},
	"move vote":    {EN: "Pass only votes[ between {} and {}]", ZH: "[在{}和{}之間]只傳選票"},
	"move beat":    {EN: "Send a heartbeat[ from {} to {}]", ZH: "[讓{}向{}]發送心跳"},
	"move tear":    {EN: "Crash the receiver during a copy[ from {} to {}]", ZH: "[{}向{}]複製到一半時，讓接收方當機"},

	// These say why a button is disabled.
	"notLeader": {EN: "Only a leader can do this, and {} is not one.", ZH: "只有Leader才能這樣做，而{}不是Leader。"},
	"isLeader":  {EN: "{} believes that it is the leader, so it will not start an election.", ZH: "{}認為自己就是Leader，不會發起選舉。"},
	"noMessage": {EN: "No messages for this move are waiting to be delivered.", ZH: "現在沒有這樣的訊息在等待放行。"},
	"otherTerm": {EN: "{} is the leader of term {}, but {} is in term {}.", ZH: "{}是任期{}的Leader，而{}處於任期{}。"},
	"isSplit":   {EN: "The network is already split. Repair it first.", ZH: "網路已經切斷了，要先恢復才能再切。"},
	"notSplit":  {EN: "The network is not split, so there is nothing to repair.", ZH: "網路是通的，不需要恢復。"},
	"noUndo":    {EN: "There is no move to undo.", ZH: "沒有可以撤銷的步驟。"},

	"termKey":     {EN: "t1, t2…: terms of office", ZH: "t1、t2……是任期"},
	"stalled":     {EN: "{}'s disk is stalled.", ZH: "{}的磁碟卡住了。"},
	"restarted":   {EN: "{} crashes and restarts.", ZH: "{}當機後重啟。"},
	"elected":     {EN: "{} wins term {}, and marks it with an empty entry.", ZH: "{}當選任期{}的Leader，並追加一個空條目。"},
	"granted":     {EN: "{} votes for {}.", ZH: "{}投票給{}。"},
	"behind":      {EN: "{} refuses to vote: {} campaigned with an older log.", ZH: "{}拒絕投票，因為{}參選時的日誌比它的舊。"},
	"rival":       {EN: "{} has voted for itself, and refuses {}.", ZH: "{}已經投給了自己，所以拒絕{}。"},
	"taken":       {EN: "{} has already voted in this term, and refuses {}.", ZH: "{}在這個任期已經投過票，所以拒絕{}。"},
	"tooLate":     {EN: "{} tells {} that its term is over.", ZH: "{}告訴{}，它的任期已經過時了。"},
	"forgot":      {EN: "{} has forgotten its vote!", ZH: "{}忘了自己投過票！"},
	"overwritten": {EN: "In {}'s log, the leader overwrites {}!", ZH: "{}日誌裡的{}被Leader覆蓋了！"},
	"copiedEmpty": {EN: "{} copies the leader's entry.", ZH: "{}複製了Leader的條目。"},
	"commits":     {EN: "{} commits {}.", ZH: "{}提交了{}。"},
	"resigned":    {EN: "{} steps down.", ZH: "{}不再是Leader。"},
	"gained":      {EN: "{} adds {} to its log.", ZH: "{}把{}加入日誌。"},
	"erased":      {EN: "{} loses {} from its log!", ZH: "{}日誌裡的{}不見了！"},
	"pending":     {EN: "The client is waiting for an answer.", ZH: "客戶端正在等待回覆。"},
	"told":        {EN: "The client gets its answer: {} → {}.", ZH: "客戶端收到回覆：{} → {}。"},
	"impossible":  {EN: "This move is no longer possible.", ZH: "這一步已經走不通了。"},
	"epilogue":    {EN: "The client reads x, and the nodes exchange what they need to answer…", ZH: "客戶端讀取x，節點為此互相通訊……"},

	"ready":   {EN: "The damage is done. Will the client notice?", ZH: "破壞已經造成了。客戶端會發現嗎？"},
	"won":     {EN: "You broke Raft in {} moves.", ZH: "你用{}步攻破了Raft。"},
	"watched": {EN: "This solution breaks Raft in {} moves.", ZH: "這個走法用{}步攻破了Raft。"},
	"harm": {
		EN: "{} said OK to x={}. Afterward, {} told the client that x is {}.",
		ZH: "{}已經確認了x={}，之後{}卻告訴客戶端x是{}。",
	},
	"expected": {EN: "{}, not {}", ZH: "{}，應為{}"},
	"lacks":    {EN: "lacks x={}", ZH: "沒有x={}"},
	"unset":    {EN: "not set", ZH: "空的"},
	"putBack":  {EN: "Put the rule back and replay", ZH: "恢復規則，看回放"},
	"stopped":  {EN: "Here the rule makes the difference.", ZH: "規則在這裡發揮了作用。"},
	"resume":   {EN: "Continue", ZH: "繼續"},
	"safe":     {EN: "With the rule, the same moves do no harm.", ZH: "有了這條規則，同樣的走法不會造成損害。"},
	"repaired": {
		EN: "Once all the nodes can talk again, the client reads x and gets {}.",
		ZH: "所有節點恢復通訊之後，客戶端讀到的x是{}。",
	},
	"unpromised": {
		EN: "This time your write never got an OK. The client reads x and gets {}, which breaks no promise.",
		ZH: "這一次你的寫入沒有得到「ok」。客戶端讀到的x是{}，這不違背任何承諾。",
	},
	"lesson":    {EN: "Read the lesson", ZH: "閱讀講解"},
	"nextLevel": {EN: "Next level", ZH: "下一關"},
	"tryIt":     {EN: "Try it yourself", ZH: "自己試試"},
	"share":     {EN: "Share your solution", ZH: "分享你的走法"},
	"boast":     {EN: "I broke Raft in {} moves: {}", ZH: "我用{}步攻破了Raft：{}"},

	"end":     {EN: "Finish the game", ZH: "結束遊戲"},
	"tally":   {EN: "You have broken Raft in {} of {} ways.", ZH: "你已經用{}種方法攻破了Raft，一共有{}種。"},
	"untried": {EN: "not beaten yet", ZH: "尚未過關"},
	"moral": {
		EN: "Raft needs every one of these rules, and etcd has them all. " +
			"A real cluster can still lose writes, though, when someone repairs it the wrong way.",
		ZH: "這些規則缺一不可，而etcd一條也不少。不過，真實的叢集如果修錯了，照樣會丟資料。",
	},
	"drills": {EN: "Go on call: repair a real cluster", ZH: "去值班：修復真實的叢集"},
	"labs":   {EN: "Do the labs: write these rules yourself", ZH: "做實驗：親手寫出這些規則"},
}
