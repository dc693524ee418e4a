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
		EN: "granting a pre-vote: the only conditions are that the candidate's log is up-to-date, that this server is not the leader, and that ElectionTicks have passed since it started or last heard from a leader (dissertation §9.6; book §2.5.3)",
		ZH: "同意預投票的條件：對方的日誌不比本節點的舊，本節點不是Leader，而且距離啟動和上次收到Leader的訊息都至少過了ElectionTicks個tick；此外沒有別的條件（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleNoChange = explain.Rule(lang.Text{
		EN: "no promise: replying to a pre-vote does not change the term, the vote, the role or the timer (dissertation §9.6; book §2.5.3)",
		ZH: "同意不是承諾：回應預投票時，不能修改任期、投票、角色和選舉計時器（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleReply = explain.Rule(lang.Text{
		EN: "reply to a pre-vote: append one message to SendAfterSave; a grant carries the term of the request, and a refusal carries the server's own term (task 2D.1)",
		ZH: "預投票的回應：向SendAfterSave追加一個訊息；同意時填請求的任期，拒絕時填本節點的任期（任務2D.1）",
	})
	ruleAsk = explain.Rule(lang.Text{
		EN: "ask first: a pre-candidate keeps its term and vote, forgets its leader, calls resetElectionTimer, and uses s.send to send the position of its last entry to all other servers (dissertation §9.6; book §2.5.3)",
		ZH: "先問再參選：PreCandidate的任期和投票不變；它要把s.leader清零，呼叫resetElectionTimer，再用s.send把最後一個條目的索引和任期發給其他所有節點（Raft博士論文§9.6；書中§2.5.3）",
	})
	ruleForwarded = explain.Rule(lang.Text{
		EN: "forwarded reads: a pre-candidate stops waiting for reads that it forwarded to its old leader; becomeFollower drops them (task 2D.2)",
		ZH: "已轉發的讀請求：成為PreCandidate後，就不再等原來的Leader回應；呼叫becomeFollower可以丟棄這些請求（任務2D.2）",
	})
	ruleCount = explain.Rule(lang.Text{
		EN: "counting pre-votes: an ordinary election starts once a majority, including the server itself, has granted a pre-vote during this attempt; until then, a reply does nothing but record a grant (dissertation §9.6)",
		ZH: "預投票的計票：只算這一次得到的贊成票，每個節點一票；加上自己的一票過半，就發起普通的正式選舉；過半之前，收到回應只需記下贊成票（Raft博士論文§9.6）",
	})
	ruleRound = explain.Rule(lang.Text{
		EN: "a later round: a read is answered once a majority, including the leader, has replied to a round of heartbeats that began after the read arrived (dissertation §6.4; book §2.5.2)",
		ZH: "要等新的一輪：讀請求只能由它到達之後發起的心跳來確認；多數派（包括Leader自己）回應了這一輪，才能給出結果（Raft博士論文§6.4；書中§2.5.2）",
	})
	ruleIndex = explain.Rule(lang.Text{
		EN: "read index: it is the commitIndex at the time the read arrives, but at least the index of the leader's empty entry (dissertation §6.4; book §2.5.2)",
		ZH: "讀請求的索引：取請求到達時的commitIndex，但不能小於Leader的空條目的索引（Raft博士論文§6.4；書中§2.5.2）",
	})
	ruleShared = explain.Rule(lang.Text{
		EN: "shared rounds: a read is queued before it starts a round; it starts one if and only if the latest round is confirmed, and otherwise shares the next one (task 2D.3; dissertation §6.4)",
		ZH: "共用輪次：先讓讀請求排隊；最新的一輪已經確認，就發起新的一輪，否則先不發，讓新來的請求共用下一輪（任務2D.3；Raft博士論文§6.4）",
	})
	ruleBusy = explain.Rule(lang.Text{
		EN: "waiting reads: up to maxReads reads are accepted, and each is stored with its id and the server that asked; any further read is dropped (task 2D.3)",
		ZH: "等待中的讀請求：最多接受maxReads個，每個都要記下標識和來自哪個節點；佇列滿了就丟棄新來的（任務2D.3）",
	})
	ruleLease = explain.Rule(lang.Text{
		EN: "lease: a read is answered immediately instead of being queued if and only if LeaseRead is set, the empty entry is committed, and the lease is valid (dissertation §6.4.1; book §2.5.2)",
		ZH: "租約：啟用了LeaseRead，空條目已經提交，租約也還有效，就立即給出結果，不再排隊；三個條件缺一不可（Raft博士論文§6.4.1；書中§2.5.2）",
	})
	ruleHandOver = explain.Rule(lang.Text{
		EN: "leadership transfer: the leader stops accepting commands, sends the chosen server the entries that it lacks, and sends one TimeoutNow, and nothing else, as soon as that server has the whole log (dissertation §3.10; book §2.5.4)",
		ZH: "Leader轉移：Leader停止接受寫入，給目標節點補發缺少的條目，一補齊就發TimeoutNow，只發一次，也不附帶別的訊息（Raft博士論文§3.10；書中§2.5.4）",
	})
	ruleNoLease = explain.Rule(lang.Text{
		EN: "no lease after TimeoutNow: the target may campaign at any time, so a lease read could be stale; send the message with finishTransfer, and never clear the noLease that it sets (invariant 2; task 2D.4)",
		ZH: "發出TimeoutNow後不能再用租約：目標節點隨時可能參選，靠租約可能讀到舊值；要用finishTransfer發這個訊息，也不要清除它設定的noLease（不變量2；任務2D.4）",
	})
	ruleIgnored = explain.Rule(lang.Text{
		EN: "ignored transfer: only a leader can transfer leadership, and not to itself, to an unknown server, or to the server that it has already chosen; such a call changes nothing (task 2D.4)",
		ZH: "要忽略的轉移：本節點不是Leader，目標是自己，目標不在叢集中，或者正在向同一個目標轉移，這四種情況下什麼也不做（任務2D.4）",
	})
	ruleGiveUp = explain.Rule(lang.Text{
		EN: "time for a transfer: each transfer starts with a fresh transferState, and is abandoned after a full election timeout of its own (dissertation §3.10)",
		ZH: "轉移的期限：每次轉移都用全新的transferState從頭計時，到第ElectionTicks個tick就放棄（Raft博士論文§3.10）",
	})
	ruleAtOnce = explain.Rule(lang.Text{
		EN: "campaign immediately: the chosen server skips the pre-vote and marks its requests as a transfer, because the voters still hear from the leader (dissertation §3.10, §4.2.3)",
		ZH: "立即參選：其他節點還能收到Leader的訊息，所以目標節點要跳過預投票，並把拉票請求標記為Leader轉移（Raft博士論文§3.10、§4.2.3）",
	})
)
