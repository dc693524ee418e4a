package judge

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
)

// A rule is a requirement that a student's node must meet.
type rule struct {
	name, meaning lang.Text
	safety        bool // whether a report calls a node that breaks the rule "unsafe"
}

// A failure records how a rule was broken.
type failure struct {
	rule   *rule
	node   int // the node at fault, or 0 if no single node is to blame
	detail sentence
}

// A sentence is a format string together with its arguments. The sentence is not formatted until the
// user's language is known. An argument may itself be a lang.Text.
type sentence struct {
	text lang.Text
	args []any
}

func (s sentence) in(l lang.Language) string {
	args := make([]any, len(s.args))
	for i, arg := range s.args {
		if text, ok := arg.(lang.Text); ok {
			arg = text.In(l)
		}
		args[i] = arg
	}
	return fmt.Sprintf(s.text.In(l), args...)
}

// fail stops the run because a rule was broken. It does nothing if the run has already failed.
func (r *run) fail(broken *rule, node int, text lang.Text, args ...any) {
	if !r.hasFailed() {
		r.failure = &failure{rule: broken, node: node, detail: sentence{text, args}}
	}
}

// tooSlowToRepeat reports whether the run failed in a way that would be expensive to reproduce, for
// example because a node hung or flooded the judge with output.
func (r *run) tooSlowToRepeat() bool {
	return r.failure != nil && (r.lastTurn > turnLimits.Time/2 || r.bytes > maxBytes/16 || len(r.story) > maxEvents)
}

// These are the rules that the judge checks itself, as opposed to those that the simulator checks.
var (
	protocol = &rule{
		name: lang.Text{EN: "the protocol", ZH: "協定"},
		meaning: lang.Text{
			EN: "A node reads an event, writes its effects and the line \"done\", and waits. It uses no real files and starts no processes (PROTOCOL.md).",
			ZH: "節點讀取一個事件，寫出效果和done那一行，然後等待。它不使用真正的檔案，也不啟動其他行程（PROTOCOL.md）。",
		},
	}
	bounds = &rule{
		name: lang.Text{EN: "bounds", ZH: "用量上限"},
		meaning: lang.Text{
			EN: "Messages, syncs and files stay within the limits given for the stage.",
			ZH: "訊息、sync和檔案的用量，不能超過這個階段規定的上限。",
		},
	}
	theModel = &rule{
		name: lang.Text{EN: "the data model", ZH: "資料模型"},
		meaning: lang.Text{
			EN: "Each response is the one that PROTOCOL.md describes (book §1.2).",
			ZH: "每個回覆都必須符合PROTOCOL.md的描述（書中§1.2）。",
		},
	}
	liveness = &rule{
		name: lang.Text{EN: "liveness", ZH: "活性"},
		meaning: lang.Text{
			EN: "When a majority is connected, a leader is soon elected, every request is answered, all nodes and watches catch up, and leases that are not renewed expire.",
			ZH: "只要多數節點彼此連通，很快就會有Leader，每個請求都會得到回覆，所有節點和watch都會追上，沒有人續約的租約會結束。",
		},
	}
	stability = &rule{
		name: lang.Text{EN: "no needless elections", ZH: "沒有不必要的選舉"},
		meaning: lang.Text{
			EN: "A leader that can reach a majority keeps its term (Raft §5.2; dissertation §9.6).",
			ZH: "連得上多數節點的Leader會保持它的任期（Raft §5.2；博士論文§9.6）。",
		},
	}
	localReads = &rule{
		name: lang.Text{EN: "serializable reads", ZH: "serializable讀取"},
		meaning: lang.Text{
			EN: "From stage 6 on, every node answers a serializable range from its own store, whether or not it is the leader.",
			ZH: "從階段6開始，每個節點不論是不是Leader，都要用自己的資料回覆serializable的range請求。",
		},
	}
	majority = &rule{
		name: lang.Text{EN: "majority", ZH: "多數"},
		meaning: lang.Text{
			EN: "A leader needs the votes of a majority. A committed entry is in the logs of a majority, even after restarts (Raft §5.2, §5.3).",
			ZH: "Leader需要多數節點的選票。已提交的條目必須在多數節點的日誌裡，重新啟動之後也一樣（Raft §5.2、§5.3）。",
		},
		safety: true,
	}
	linearizability = &rule{
		name: lang.Text{EN: "linearizability", ZH: "線性一致性"},
		meaning: lang.Text{
			EN: "The cluster responds like a single store that executes each request at some point between when it is sent and when it is answered (Raft §8).",
			ZH: "叢集的回覆必須像同一個儲存：每個請求都在送出之後、回覆之前的某一刻執行（Raft §8）。",
		},
		safety: true,
	}
	once = &rule{
		name: lang.Text{EN: "exactly once", ZH: "恰好一次"},
		meaning: lang.Text{
			EN: "A write takes effect once, no matter how often it arrives, and every copy gets the same response (Raft §8).",
			ZH: "一次寫入不論送達幾次都只生效一次，而且每次得到相同的回覆（Raft §8）。",
		},
		safety: true,
	}
	watchRule = &rule{
		name: lang.Text{EN: "watches", ZH: "watch的保證"},
		meaning: lang.Text{
			EN: "A watch receives each change to its keys exactly once and in order, with all events of a revision in one response (book §6.2.2).",
			ZH: "watch會依序收到它的鍵的每個變更，各一次；同一個revision的事件在同一個回覆裡（書中§6.2.2）。",
		},
		safety: true,
	}
	leaseRule = &rule{
		name: lang.Text{EN: "leases", ZH: "租約的保證"},
		meaning: lang.Text{
			EN: "After an acknowledged grant or keepalive, a lease lives for at least its TTL, counted from when the request was sent. Its keys are deleted when it ends (book §6.2.3).",
			ZH: "每個得到確認的grant或keepalive，都保證租約從請求送出起存活TTL那麼久。它的鍵和它一起結束（書中§6.2.3）。",
		},
		safety: true,
	}
)

// invariants holds the rule for each of Raft's invariants, which the simulator checks.
var invariants = map[sim.Invariant]*rule{
	sim.ElectionSafety: {
		name: lang.Text{EN: "election safety", ZH: "選舉安全性"},
		meaning: lang.Text{
			EN: "A term has at most one leader (Raft §5.2).",
			ZH: "一個任期最多只有一個Leader（Raft §5.2）。",
		},
		safety: true,
	},
	sim.LeaderAppendOnly: {
		name: lang.Text{EN: "leader append-only", ZH: "Leader只追加"},
		meaning: lang.Text{
			EN: "A leader never removes or replaces an entry in its log (Raft §5.3).",
			ZH: "Leader絕不移除或取代自己日誌裡的條目（Raft §5.3）。",
		},
		safety: true,
	},
	sim.LogMatching: {
		name: lang.Text{EN: "log matching", ZH: "日誌匹配"},
		meaning: lang.Text{
			EN: "If two logs contain an entry with the same index and term, they are identical up to that entry (Raft §5.3).",
			ZH: "兩份日誌若有索引和任期都相同的條目，到那裡為止就完全相同（Raft §5.3）。",
		},
		safety: true,
	},
	sim.LeaderCompleteness: {
		name: lang.Text{EN: "leader completeness", ZH: "Leader完整性"},
		meaning: lang.Text{
			EN: "Once an entry is committed, every later leader has it. Either the election or the commit was wrong (Raft §5.4).",
			ZH: "之後的每個Leader都有所有已提交的條目。是選舉錯了，還是提交錯了（Raft §5.4）？",
		},
		safety: true,
	},
	sim.StateMachineSafety: {
		name: lang.Text{EN: "state machine safety", ZH: "狀態機安全性"},
		meaning: lang.Text{
			EN: "All nodes commit the same entry at each index, and a node commits only entries that it has (Raft §5.4.3).",
			ZH: "所有節點在同一個索引提交同一個條目，而且只提交自己有的條目（Raft §5.4.3）。",
		},
		safety: true,
	},
	sim.Monotonic: {
		name: lang.Text{EN: "monotonic term and commit", ZH: "任期與提交不倒退"},
		meaning: lang.Text{
			EN: "While a node is running, its term and its commit index never decrease (Raft Figure 2).",
			ZH: "節點執行期間，任期和提交索引絕不變小（Raft圖2）。",
		},
		safety: true,
	},
}

// These texts explain how a rule was broken. A failure report prefixes each text with the
// name of the node at fault.
var (
	verbatim = lang.Text{EN: "%s.", ZH: "%s。"}

	judgeFails = lang.Text{
		EN: "The judge could not handle what the nodes did. This is a bug in the judge, so please report it.\n%s",
		ZH: "評測程式無法處理節點的行為。這是它自己的錯誤，請回報。\n%s",
	}
	wildRevision = lang.Text{
		EN: "The node sent the response %s, which contains a revision that cannot exist.",
		ZH: "它回覆%s，其中有不可能存在的revision。",
	}
	watchUnconfirmed = lang.Text{
		EN: "The node did not send its first response to the watch %v immediately.",
		ZH: "它沒有立刻給watch %v第一個回覆。",
	}
	noStatus = lang.Text{EN: "The node reported no status when it started.", ZH: "它啟動時沒有回報status。"}
	realFile = lang.Text{
		EN: "The node wrote the real file %q. Only data that is written with the \"disk\" effect survives a crash.",
		ZH: "它寫了真正的檔案%q。只有透過disk效果寫入的資料，當機之後才會留下。",
	}
	diskFails = lang.Text{
		EN: "The node's disk, which holds %d MiB, rejected an operation: %v.",
		ZH: "它的磁碟（容量%d MiB）拒絕了一個操作：%v。",
	}
	noRequest = lang.Text{
		EN: "The node sent the response %s, but this process received no request with that ID.",
		ZH: "它回覆%s，但是這個行程沒有收到這個ID的請求。",
	}
	twice = lang.Text{
		EN: "The node sent the response %s, but it had already responded to that request.",
		ZH: "它回覆%s，但是這個請求已經回覆過了。",
	}
	afterCancel = lang.Text{
		EN: "The node sent the response %s, but that watch had been canceled.",
		ZH: "它回覆%s，但是這個watch已經取消了。",
	}

	tooManyBytes = lang.Text{
		EN: "The nodes wrote more than %d MiB in one run, including their logs.",
		ZH: "各節點在一次執行中寫出超過%d MiB（包括日誌訊息）。",
	}
	tooManyEvents = lang.Text{
		EN: "The run took more than %d events. Does every reply trigger a new message?",
		ZH: "這次執行超過%d個事件。是不是每個回覆都引發新的訊息？",
	}
	tooManyMessages = lang.Text{
		EN: "More than %d messages are in flight. Does every reply trigger new messages?",
		ZH: "傳送中的訊息超過%d個。是不是每個回覆都引發新的訊息？",
	}
	tooHigh = lang.Text{
		EN: "The node's status contains a term or an index above %d.",
		ZH: "它的status裡有超過%d的任期或索引。",
	}
	tooManyEntries = lang.Text{
		EN: "A single message added %d entries to the node's log, but max_entries is %d.",
		ZH: "一個訊息讓它的日誌多了%d個條目，但是max_entries是%d。",
	}
	tooExpensive = lang.Text{
		EN: "For %d small puts, the node made %d syncs and wrote %d bytes. Each put may cost at most %d syncs and %d bytes.",
		ZH: "為了%d個小的put，它做了%d次sync，寫了%d個位元組。每個put最多%d次sync、%d個位元組。",
	}
	needlessWrites = lang.Text{
		EN: "No client wrote anything, but the node made %d disk operations and added %d entries to its log.",
		ZH: "沒有客戶端寫入，它卻做了%d次磁碟操作，新增了%d個條目。",
	}
	growing = lang.Text{
		EN: "The node's files reached %d bytes during the first 80 puts, and %d during the last 80. They may grow by at most half. Its log has %d entries, and the limit is %d.",
		ZH: "它的檔案在前80個put期間最多有%d個位元組，在第三批80個put期間有%d個；最多只能多一半。它的日誌有%d個條目；上限是%d個。",
	}

	waited   = lang.Text{EN: "After %d ticks without a fault, %s.\n%s", ZH: "沒有故障的%d個tick過去了，%s。\n%s"}
	noLeader = lang.Text{
		EN: "the running nodes still do not agree on a leader",
		ZH: "還沒有所有執行中的節點都承認的Leader",
	}
	noLastingLeader = lang.Text{
		EN: "the nodes have not yet agreed on a leader for three election timeouts in a row",
		ZH: "還沒有哪個Leader連續三個選舉逾時都得到所有節點承認",
	}
	notCaughtUp = lang.Text{
		EN: "not all nodes have reached the highest commit index",
		ZH: "還有節點沒有追上最高的提交索引",
	}
	noSnapshot = lang.Text{
		EN: "a log still holds more committed entries than three times snapshot_entries",
		ZH: "還有日誌裡已提交的條目超過snapshot_entries的三倍",
	}
	storeBehind = lang.Text{
		EN: "The node's serializable reads are stuck at revision %d, although it has committed revision %d.",
		ZH: "它的serializable讀取一直停在revision %d，但是它已經提交了revision %d。",
	}
	noCommit = lang.Text{
		EN: "no node's status shows that an acknowledged write was committed",
		ZH: "寫入已經確認，卻沒有任何status顯示它已經提交",
	}
	leaseLives = lang.Text{
		EN: "the watch of all keys has not reported the expiry of a lease that is no longer renewed",
		ZH: "沒有人續約的租約應該結束了，watch所有鍵的客戶端卻沒有收到刪除事件",
	}
	eventsMissing = lang.Text{EN: "a watch is still missing events", ZH: "還有watch沒有收到全部的事件"}
	unanswered    = lang.Text{
		EN: "The request %v received no response other than \"not_leader\" within %d ticks.\n%s",
		ZH: "請求%v在%d個tick之內，除了not_leader之外沒有得到任何回覆。\n%s",
	}
	deposed = lang.Text{
		EN: "The node lost its leadership of term %d, although it could always reach a majority. The statuses are now:\n%s",
		ZH: "它是任期%d的Leader，而且一直連得上多數節點。現在：\n%s",
	}

	notElected = lang.Text{
		EN: "The node claims to be the leader of term %d, but in that term it has heard from %d of its %d peers.",
		ZH: "它是任期%d的Leader，但是在這個任期只收到%d個節點的訊息（其他節點共%d個）。",
	}
	notReplicated = lang.Text{
		EN: "Entry %d/t%d is committed, but only these logs contain it now: %s.\n%s",
		ZH: "條目%d/t%d已經提交，現在卻只有這些節點的日誌有它：%s。\n%s",
	}

	noReason = lang.Text{
		EN: "The node rejected %v with the error %.40q, but had no reason to.",
		ZH: "它拒絕%v，錯誤是%.40q，但是沒有理由這麼做。",
	}
	unknownError = lang.Text{
		EN: "The node rejected %v with %.40q, which is not one of the errors for that request. Have you implemented it yet?",
		ZH: "它拒絕了%v，但%.40q不是這種請求可以有的錯誤。你實作這種請求了嗎？",
	}
	noRevision = lang.Text{
		EN: "The response to %v does not include the store's revision: %s.",
		ZH: "%v的回覆缺少目前的revision：%s。",
	}
	otherResponse = lang.Text{
		EN: "A write was sent twice and got two different responses.\n request  %v\n first    %s\n second   %s",
		ZH: "同一次寫入送了兩次，得到不同的回覆。\n 請求    %v\n 第一次  %s\n 第二次  %s",
	}

	noCompactRevision = lang.Text{
		EN: "The node ended the watch %v with %s, but that response must carry the revision of the compaction.",
		ZH: "它結束了watch %v，回覆是%s；回覆必須帶有壓縮的revision。",
	}
	notFoundEarly = lang.Text{
		EN: "The node did not find the lease for %v, although that lease must live until tick %.2f.",
		ZH: "它找不到%v的租約，但是這個租約必須存活到tick %.2f。",
	}
)
