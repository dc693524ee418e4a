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
		ZH: "選舉逾時：Follower在整段選舉逾時內沒有收到Leader的訊息，也沒有投票，才會參選（Raft論文圖2，Followers 2；§5.2；書中§2.1）",
	})
	ruleBegin = explain.Rule(lang.Text{
		EN: "starting an election: increment the term, vote for yourself, reset the timer, and ask all other servers for their votes (Raft Figure 2, Candidates 1; book §2.1)",
		ZH: "發起選舉：任期加一、投給自己、重設計時器、向其他所有節點要求投票（Raft論文圖2，Candidates 1；書中§2.1）",
	})
	ruleNoTransfer = explain.Rule(lang.Text{
		EN: "no transfer: an election caused by a timeout must not be marked as a leadership transfer (dissertation §4.2.3; book §2.5.4)",
		ZH: "不是Leader轉移：逾時引起的選舉，並不是Leader要求的（Raft博士論文§4.2.3；書中§2.5.4）",
	})
	ruleAgain = explain.Rule(lang.Text{
		EN: "try again: a candidate that times out starts a new election in a new term (Raft Figure 2, Candidates 4)",
		ZH: "重新選舉：Candidate逾時之後，用新的任期再選一次（Raft論文圖2，Candidates 4）",
	})
	rulePreVote = explain.Rule(lang.Text{
		EN: "PreVote: ask first, and do not change the term or the vote until a majority says that it would vote for you (dissertation §9.6; book §2.5.3)",
		ZH: "PreVote：先詢問；多數節點表示願意投票之前，任期和投票都不改變（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleSaved = explain.Rule(lang.Text{
		EN: "persistent state: the term and the vote must be on disk before any message that depends on them is sent (Raft Figure 2, State)",
		ZH: "持久狀態：任期和投票先寫入磁碟，依賴它們的訊息才可以送出（Raft論文圖2，State）",
	})
	ruleAnswer = explain.Rule(lang.Text{
		EN: "one reply: the candidate gets exactly one reply, even if the vote is refused (Raft Figure 2, RequestVote RPC)",
		ZH: "回覆一次：不論同意或拒絕，都要回覆Candidate一次（Raft論文圖2，RequestVote RPC）",
	})
	ruleOneVote = explain.Rule(lang.Text{
		EN: "one vote per term: a server votes for at most one candidate in each term, on a first-come, first-served basis (Raft §5.2; Figure 2, RequestVote 2)",
		ZH: "每個任期一票：節點在一個任期內最多投給一個Candidate，先到先得（Raft論文§5.2；圖2，RequestVote 2）",
	})
	ruleNewTerm = explain.Rule(lang.Text{
		EN: "a new term, a new vote: a vote cast in an earlier term does not count (Raft §5.1)",
		ZH: "新任期重新投票：先前任期投過的票不算（Raft論文§5.1）",
	})
	ruleUpTo = explain.Rule(lang.Text{
		EN: "up-to-date: the candidate's last entry must have a later term than the voter's, or the same term and an index that is at least as high (Raft §5.4.1)",
		ZH: "日誌夠新：Candidate最後一個條目的任期較大；或是任期相同，而索引至少一樣大（Raft論文§5.4.1）",
	})
	ruleTimer = explain.Rule(lang.Text{
		EN: "granting a vote resets the election timer (Raft Figure 2, Followers 2)",
		ZH: "投出一票之後，要重設選舉計時器（Raft論文圖2，Followers 2）",
	})
	ruleDisrupt = explain.Rule(lang.Text{
		EN: "no disruption: with CheckQuorum, a server that still hears from a leader (s.disrupts) grants no new vote, but it does repeat a vote that it has already given (dissertation §4.2.3)",
		ZH: "不干擾Leader：啟用CheckQuorum時，還收得到Leader訊息的節點（s.disrupts）不投出新的票，但已經投過的票仍然再次同意（Raft博士論文§4.2.3）",
	})
	ruleWin = explain.Rule(lang.Text{
		EN: "majority: a candidate becomes leader with the votes of more than half of all servers, including its own (Raft Figure 2, Candidates 2)",
		ZH: "多數：連同自己的一票，得到超過半數節點的票就當選（Raft論文圖2，Candidates 2）",
	})
	ruleOnce = explain.Rule(lang.Text{
		EN: "each server counts once: a duplicated reply is not a second vote, and a refusal is not a vote at all (Raft §5.2)",
		ZH: "每個節點只算一票：重複的訊息不是第二票，拒絕也不算票（Raft論文§5.2）",
	})
	ruleLeader = explain.Rule(lang.Text{
		EN: "a new leader sends AppendEntries immediately, and its first entry is empty: before sending, it sets every peer's nextIndex to the index of that entry (Raft Figure 2, Leaders 1; §8)",
		ZH: "新Leader立刻送出AppendEntries，它的第一個條目是空的；送出之前，先把每個peer的nextIndex設為這個條目的索引（Raft論文圖2，Leaders 1；§8）",
	})
	rulePeers = explain.Rule(lang.Text{
		EN: "peers are reset: after each election, nextIndex is the index of the empty entry, matchIndex is 0, and earlier replies (acked) no longer count (Raft Figure 2, State on leaders)",
		ZH: "重設peers：每次當選後，nextIndex是空條目的索引，matchIndex是0，先前的回覆（acked）都不算（Raft論文圖2，State on leaders）",
	})
	ruleHeard = explain.Rule(lang.Text{
		EN: "time to reply: a new leader sets each peer's heardAt to s.clock; otherwise CheckQuorum makes it step down before any reply can arrive (dissertation §6.2)",
		ZH: "留時間等回覆：新Leader要把每個peer的heardAt設為s.clock，否則回覆還沒到，CheckQuorum就會讓它退位（Raft博士論文§6.2）",
	})
	ruleTermStart = explain.Rule(lang.Text{
		EN: "reads wait for the empty entry: s.termStart must be that entry's index, because the leader does not know which entries are committed until that one is (Raft §8; book §2.5.2)",
		ZH: "讀取要等空條目：s.termStart是它的索引；它提交之前，Leader不知道哪些條目已經提交（Raft論文§8；書中§2.5.2）",
	})
	ruleRefused = explain.Rule(lang.Text{
		EN: "timer after a refusal: the timer does not restart, or a candidate that cannot win would keep the others from campaigning (Raft Figure 2, Followers 2)",
		ZH: "拒絕後的計時器：不重新計時，否則一個無法當選的Candidate會讓其他節點一直不能參選（Raft論文圖2，Followers 2）",
	})
)
