package election

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleTimeout = explain.Rule(lang.Text{
		EN: "election timeout: a follower starts an election when a full election timeout passes without it hearing from the leader or granting a vote, and not before (Raft Figure 2, Followers 2; §5.2; book §2.1)",
		ZH: "選舉逾時：Follower在整整一個選舉逾時內既沒有收到Leader的訊息，也沒有投票，就要發起選舉，但不能提前（Raft論文圖2，Followers 2；§5.2；書中§2.1）",
	})
	ruleBegin = explain.Rule(lang.Text{
		EN: "starting an election: increment the term, vote for yourself, reset the timer, and ask all other servers for their votes (Raft Figure 2, Candidates 1; book §2.1)",
		ZH: "發起選舉：任期加一，投自己一票，重置計時器，再向其他所有節點拉票（Raft論文圖2，Candidates 1；書中§2.1）",
	})
	ruleNoTransfer = explain.Rule(lang.Text{
		EN: "no transfer: an election caused by a timeout must not be marked as a leadership transfer (dissertation §4.2.3; book §2.5.4)",
		ZH: "不是Leader轉移：逾時引起的選舉不能標記為Leader轉移（Raft博士論文§4.2.3；書中§2.5.4）",
	})
	ruleAgain = explain.Rule(lang.Text{
		EN: "try again: a candidate that times out starts a new election in a new term, and replies do not postpone that timeout (Raft Figure 2, Candidates 4)",
		ZH: "重新選舉：Candidate逾時之後，要在新的任期再選一次；收到回應不會推遲逾時（Raft論文圖2，Candidates 4）",
	})
	rulePreVote = explain.Rule(lang.Text{
		EN: "PreVote: at every timeout and in any role, ask first, and do not change the term or the vote until a majority says that it would vote for you (dissertation §9.6; book §2.5.3)",
		ZH: "預投票：不管是什麼角色，每次逾時都先問其他節點願不願意選自己；多數派同意之前，任期和投票都不能變（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleSaved = explain.Rule(lang.Text{
		EN: "persistent state: the term and the vote must be on disk before any message that depends on them is sent (Raft Figure 2, State)",
		ZH: "先落盤：任期和投票落盤之後，才能拉票或者回應拉票（Raft論文圖2，State）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "one reply: the candidate gets exactly one reply, even if the vote is refused (Raft Figure 2, RequestVote RPC)",
		ZH: "回應一次：不管同意還是拒絕，都要給Candidate一個回應，而且只給一個（Raft論文圖2，RequestVote RPC）",
	})
	ruleOneVote = explain.Rule(lang.Text{
		EN: "one vote per term: a server votes for at most one candidate in each term, on a first-come, first-served basis, and grants the vote again if that candidate repeats its request (Raft §5.2; Figure 2, RequestVote 2)",
		ZH: "一個任期一票：節點在一個任期內最多投給一個Candidate，先到先得；得到這一票的Candidate再來問，仍然同意（Raft論文§5.2；圖2，RequestVote 2）",
	})
	ruleNewTerm = explain.Rule(lang.Text{
		EN: "a new term, a new vote: a vote cast in an earlier term does not count (Raft §5.1)",
		ZH: "新任期重新投票：以前的任期投過票，不影響本任期再投（Raft論文§5.1）",
	})
	ruleUpTo = explain.Rule(lang.Text{
		EN: "up-to-date: the candidate's last entry must have a later term than the voter's, or the same term and an index that is at least as high (Raft §5.4.1)",
		ZH: "日誌夠新：先比最後一個條目的任期，任期相同再比索引；Candidate的日誌不比本節點的舊，才能得到這一票（Raft論文§5.4.1）",
	})
	ruleTimer = explain.Rule(lang.Text{
		EN: "granting a vote resets the election timer: this is true in any role and for a repeated request, but the candidate does not count as the leader yet (Raft Figure 2, Followers 2)",
		ZH: "投出贊成票之後，要重置選舉計時器：不管是什麼角色，也不管請求是否重複；但對方還沒有當選，不能把它當作Leader（Raft論文圖2，Followers 2）",
	})
	ruleDisrupt = explain.Rule(lang.Text{
		EN: "no disruption: a server withholds a new vote for the sake of a leader if and only if s.disrupts returns true, and even then it repeats a vote that it has already given (dissertation §4.2.3)",
		ZH: "不干擾Leader：Leader是否還活著，只看s.disrupts；它傳回true時，不投新的票；已經得到這一票的Candidate再來問，仍然同意（Raft博士論文§4.2.3）",
	})
	ruleWin = explain.Rule(lang.Text{
		EN: "majority: a candidate becomes leader with the votes of more than half of all servers, including its own (Raft Figure 2, Candidates 2)",
		ZH: "多數派：算上自己的一票，得票超過節點總數的一半，Candidate就當選（Raft論文圖2，Candidates 2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "each server counts once: a duplicated reply is not a second vote, and a refusal is not a vote at all; it neither takes back a vote nor ends the election (Raft §5.2)",
		ZH: "每個節點只算一票：重複的回應不能重複計票，反對票也不能算進去；反對票既不抵消贊成票，也不會讓選舉結束（Raft論文§5.2）",
	})
	ruleLeader = explain.Rule(lang.Text{
		EN: "a new leader sends AppendEntries immediately, and its first entry is empty: before sending, it appends that entry and resets every peer, keeping only its ID and setting nextIndex to the index of that entry (Raft Figure 2, Leaders 1; §8)",
		ZH: "新Leader要追加一個空條目，並立即發出AppendEntries：發出之前，先追加空條目，並重置每個peer，只保留ID，nextIndex設為空條目的索引（Raft論文圖2，Leaders 1；§8）",
	})
	rulePeers = explain.Rule(lang.Text{
		EN: "peers are reset: after each election, for every peer including the leader's own, nextIndex is the index of the empty entry, matchIndex is 0, and earlier replies (acked) no longer count (Raft Figure 2, State on leaders)",
		ZH: "重置peer：每次當選後，對每個peer（包括自己）都要把nextIndex設為空條目的索引，並把matchIndex和acked清零（Raft論文圖2，State on leaders）",
	})
	ruleHeard = explain.Rule(lang.Text{
		EN: "time to reply: a new leader sets each peer's heardAt to s.clock, so that CheckQuorum gives the followers exactly one election timeout to reply (dissertation §6.2)",
		ZH: "留出等回應的時間：新Leader要把每個peer的heardAt設為s.clock，這樣CheckQuorum才會正好等一個選舉逾時，再讓收不到回應的Leader退位（Raft博士論文§6.2）",
	})
	ruleTermStart = explain.Rule(lang.Text{
		EN: "reads wait for the empty entry: s.termStart must be that entry's index, because the leader does not know which entries are committed until that one is (Raft §8; book §2.5.2)",
		ZH: "讀請求要等空條目提交：把空條目的索引記在s.termStart中；在它提交之前，Leader還不知道哪些條目已經提交（Raft論文§8；書中§2.5.2）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "timer after a refusal: a refusal changes nothing, not even the timer, or a candidate that cannot win would keep the others from campaigning (Raft Figure 2, Followers 2)",
		ZH: "拒絕時不重置計時器：其他狀態也都不變；如果重置了，一個無法當選的Candidate反覆拉票，其他節點就一直沒有機會參選（Raft論文圖2，Followers 2）",
	})
)
