package extensions

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
)

// These are the rules that the lab's tests cite when they fail. Each rule begins with its name,
// followed by a colon. The bugs that are planted to check the tests (see labs/bugs) refer to the rules
// by these names.
var (
	ruleGrant = explain.Rule(lang.Text{
		EN: "granting a pre-vote: the only conditions are that the candidate's log is up-to-date, and that no leader has been heard from for ElectionTicks (dissertation §9.6; book §2.5.3)",
		ZH: "同意PreVote：條件只有兩個，對方的日誌夠新，而且已經ElectionTicks沒有Leader的訊息（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleNoChange = explain.Rule(lang.Text{
		EN: "no promise: replying to a pre-vote does not change the term, the vote or the timer (dissertation §9.6; book §2.5.3)",
		ZH: "不是承諾：回覆PreVote不會改變任期、投票和計時器（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleReply = explain.Rule(lang.Text{
		EN: "reply to a pre-vote: put one message in SendAfterSave; a grant carries the term of the request, and a refusal carries the server's own term (task 2D.1)",
		ZH: "PreVote的回覆：在SendAfterSave放一個訊息；同意時用請求的任期，拒絕時用自己的（任務2D.1）",
	})
	ruleAsk = explain.Rule(lang.Text{
		EN: "ask first: a pre-candidate keeps its term and vote, forgets its leader, resets its timer, and sends the position of its last entry to all other servers (dissertation §9.6; book §2.5.3)",
		ZH: "先詢問：PreCandidate保留任期和投票、清除Leader、重設計時器，並把最後的條目告訴其他所有節點（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleForwarded = explain.Rule(lang.Text{
		EN: "forwarded reads: a pre-candidate stops waiting for reads that it forwarded to its old leader; becomeFollower drops them (task 2D.2)",
		ZH: "轉送的讀取：PreCandidate不再等待舊Leader的回覆；becomeFollower會丟棄這些讀取（任務2D.2）",
	})
	ruleCount = explain.Rule(lang.Text{
		EN: "counting pre-votes: the election starts once a majority, including the server itself, has granted a pre-vote during this attempt (dissertation §9.6)",
		ZH: "計算PreVote：連同自己，這一次得到多數節點同意，就發起選舉（Raft博士論文§9.6）",
	})
	ruleRound = explain.Rule(lang.Text{
		EN: "a later round: a read is answered once a majority, including the leader, has replied to a round of heartbeats that began after the read arrived (dissertation §6.4; book §2.5.2)",
		ZH: "之後的輪次：Leader在讀取到達之後開始一輪心跳，連同自己得到多數回覆，才回覆讀取（Raft博士論文§6.4；書中§2.5.2）",
	})
	ruleIndex = explain.Rule(lang.Text{
		EN: "read index: it is the commitIndex at the time the read arrives, but at least the index of the leader's empty entry (dissertation §6.4; book §2.5.2)",
		ZH: "讀取的索引：是讀取到達時的commitIndex，但至少是Leader空條目的索引（Raft博士論文§6.4；書中§2.5.2）",
	})
	ruleShared = explain.Rule(lang.Text{
		EN: "shared rounds: a read is queued first and then starts a round; if a round is already in progress, all new reads share the next one (task 2D.3; dissertation §6.4)",
		ZH: "共用輪次：讀取先排隊，再開始新的一輪；已有一輪在進行時，新的讀取共用下一輪（任務2D.3；Raft博士論文§6.4）",
	})
	ruleBusy = explain.Rule(lang.Text{
		EN: "waiting reads: up to maxReads reads are accepted, and each is stored with its id and the server that asked (task 2D.3)",
		ZH: "等待中的讀取：最多接受maxReads個，每個都記下編號和來源節點（任務2D.3）",
	})
	ruleLease = explain.Rule(lang.Text{
		EN: "lease: a read is answered immediately instead of being queued if and only if LeaseRead is set, the empty entry is committed, and the lease is valid (dissertation §6.4.1; book §2.5.2)",
		ZH: "租約：啟用LeaseRead、空條目已提交、租約有效，三者都成立才立刻回覆，而且不再排隊（Raft博士論文§6.4.1；書中§2.5.2）",
	})
	ruleHandOver = explain.Rule(lang.Text{
		EN: "leadership transfer: the leader stops accepting commands, sends the chosen server the entries that it lacks, and sends TimeoutNow as soon as that server has the whole log (dissertation §3.10; book §2.5.4)",
		ZH: "交接：Leader停止接受命令，補上對方缺少的條目，對方的日誌一完整就送出TimeoutNow（Raft博士論文§3.10；書中§2.5.4）",
	})
	ruleIgnored = explain.Rule(lang.Text{
		EN: "ignored transfer: only a leader can transfer leadership, and not to itself, to an unknown server, or to the server that it has already chosen (task 2D.4)",
		ZH: "忽略的轉移：只有Leader能轉移，對象不能是自己、不認識的節點或已經選定的節點（任務2D.4）",
	})
	ruleGiveUp = explain.Rule(lang.Text{
		EN: "time for a transfer: each transfer starts with a fresh transferState, and is abandoned after a full election timeout of its own (dissertation §3.10)",
		ZH: "轉移的期限：每次轉移都從全新的transferState開始，各自經過一段選舉逾時才放棄（Raft博士論文§3.10）",
	})
	ruleAtOnce = explain.Rule(lang.Text{
		EN: "campaign immediately: the chosen server skips the pre-vote and marks its requests as a transfer, because the voters still hear from the leader (dissertation §3.10, §4.2.3)",
		ZH: "立刻參選：其他節點還收得到Leader的訊息，所以接任的節點跳過PreVote，並在請求中註明是轉移（Raft博士論文§3.10、§4.2.3）",
	})
)
