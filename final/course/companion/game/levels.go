package game

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
)

// A Level is a puzzle about one rule of Raft.
type Level struct {
	ID     string // names the level in links and in the player's saved progress
	Bug    string // the planted bug that removes the rule; see labs/bugs
	Lesson string // the walk of chapter 2 that explains the rule

	Setup    []string // the script commands that lead to the starting position, in which x is 1
	Verbs    string   // the kinds of move that are offered; see moves.go
	Majority int      // the number of votes that the bug settles for, if it changes that number
	Writes   int      // how many writes the player may send
	Solution string   // its length is the par, and it is shown as the last hint

	// SafeTerms marks a dead end. In terms up to this one, the bug can do no harm to a write that a majority has
	// saved in that same term. It is 0 if the level can still be won from there.
	SafeTerms uint64

	Title, Goal, Rule lang.Text
	Opening           lang.Text // describes the starting position
	Hints             [2]lang.Text
	Stopped           lang.Text // is shown where the replay first differs from the game; {} stands for a node
	Why               lang.Text
}

// allTerms is a term that no game reaches.
const allTerms = 1000

// agreed returns a setup in which all nodes agree on x=1. Its last command only adds a step without messages.
func agreed(nodes int) []string {
	return []string{fmt.Sprint("cluster nodes=", nodes), "elect 1", "propose 1 x=1", "deliver", "run 1", "heal"}
}

// Levels lists the levels from easy to hard.
var Levels = []Level{
	{
		ID:       "election",
		Bug:      "ch02-vote-without-up-to-date-check",
		Lesson:   "2.1",
		Setup:    agreed(3),
		Verbs:    "write talk timer",
		Writes:   1,
		Solution: "write1-talk12-timer3-talk23",

		Title: lang.Text{EN: "Anyone can lead", ZH: "誰都能當選"},
		Goal: lang.Text{
			EN: "Get the cluster to say OK to a write, and then make it forget that write.",
			ZH: "先讓叢集對一次寫入回覆「ok」，再讓它忘掉這次寫入。",
		},
		Rule: lang.Text{
			EN: "A node never votes for a candidate whose log is behind its own.",
			ZH: "如果Candidate的日誌比自己的舊，節點就不投票給它。",
		},
		Opening: lang.Text{
			EN: "Three nodes store x=1, and S1 is their leader. Start by sending it a write.",
			ZH: "三個節點都存有x=1，S1是Leader。先向它送出一次寫入吧。",
		},
		Hints: [2]lang.Text{{
			EN: "The leader says OK as soon as two of the three nodes have the write. The third need never hear of it.",
			ZH: "三個節點中只要有兩個存下寫入，Leader就回覆「ok」。第三個節點可以完全不知情。",
		}, {
			EN: "A leader overwrites the other logs with its own. After the OK, get the node that lacks x=2 elected.",
			ZH: "Leader會用自己的日誌覆蓋其他節點的日誌。收到「ok」之後，讓沒有x=2的節點當選。",
		}},
		Stopped: lang.Text{
			EN: "{} refuses to vote, because the candidate's log is behind its own.",
			ZH: "Candidate的日誌比自己的舊，所以{}拒絕投票。",
		},
		Why: lang.Text{
			EN: "An acknowledged write is on a majority of the nodes, and a leader needs the votes of a majority. " +
				"Any two majorities share a node, and that node refuses a candidate that lacks the write.",
			ZH: "已確認的寫入存在於多數節點上，而當選也需要多數節點的選票。兩個多數派至少有一個共同的節點，它會拒絕缺少這次寫入的Candidate。",
		},
	},
	{
		ID:       "half",
		Bug:      "ch02-majority-of-even-sizes",
		Lesson:   "2.3",
		Setup:    agreed(4),
		Verbs:    "write all timer split heal",
		Writes:   2,
		Majority: 2,
		Solution: "split12-write1-timer3-all",

		Title: lang.Text{EN: "Half is enough", ZH: "一半就夠了"},
		Goal: lang.Text{
			EN: "Turn one cluster into two, each with a leader, and write to only one of them.",
			ZH: "把一個叢集變成各有Leader的兩個，然後只向其中一個寫入。",
		},
		Rule: lang.Text{
			EN: "A majority is more than half of the nodes.",
			ZH: "超過一半的節點才算多數。",
		},
		Opening: lang.Text{
			EN: "There are four nodes this time, and any two of them think that they are a majority.",
			ZH: "這次有四個節點，其中任意兩個都自認為是多數。",
		},
		Hints: [2]lang.Text{{
			EN: "Split the network first. Then neither half can tell the other what it is doing.",
			ZH: "先把網路分成兩半，讓兩邊互不知情。",
		}, {
			EN: "One half already has a leader to write to. The other half needs an election.",
			ZH: "一邊已經有Leader，可以直接寫入；另一邊需要一場選舉。",
		}},
		Stopped: lang.Text{
			EN: "{} keeps waiting, because two of four nodes are not a majority.",
			ZH: "四個節點中的兩個不算多數，所以{}繼續等待。",
		},
		Why: lang.Text{
			EN: "Two groups of more than half always share a node, but two halves need not. " +
				"That is why four nodes survive only one failure, just like three, and why clusters have odd sizes.",
			ZH: "兩組節點如果都超過一半，就必有交集；剛好一半則未必。所以四個節點和三個節點一樣，只能容忍一個故障，叢集的節點數也因此通常是奇數。",
		},
	},
	{
		ID:       "read",
		Bug:      "ch02-read-index-without-a-quorum",
		Lesson:   "2.5.1",
		Setup:    agreed(3),
		Verbs:    "write read talk timer",
		Writes:   3,
		Solution: "timer2-talk23-write2-talk23-read1",

		Title: lang.Text{EN: "The last to know", ZH: "過時的Leader"},
		Goal: lang.Text{
			EN: "Get an OK for a new value of x, and then find a leader that still returns the old one.",
			ZH: "寫入x的新值並收到「ok」，再找一個仍然傳回舊值的Leader。",
		},
		Rule: lang.Text{
			EN: "Before it answers a read, a leader makes sure that it has not been replaced. " +
				"Only a leader with a lease may skip that, and there are no leases here.",
			ZH: "Leader回覆讀請求之前，先確認自己沒有被取代。持有租約時才能省略這一步，而本關沒有租約。",
		},
		Opening: lang.Text{
			EN: "S1 will believe that it is the leader until another node tells it otherwise.",
			ZH: "只要沒有其他節點通知它，S1就一直認為自己是Leader。",
		},
		Hints: [2]lang.Text{{
			EN: "Hold an election before you write. S2 and S3 are a majority, so they do not need S1.",
			ZH: "先選舉，再寫入。S2和S3已經構成多數，不必通知S1。",
		}, {
			EN: "Get an OK from the new leader, and then read from the old one. Let nobody talk to the old one.",
			ZH: "向新Leader寫入並收到「ok」，再從舊Leader讀取。不要讓任何節點與舊Leader通訊。",
		}},
		Stopped: lang.Text{
			EN: "{} does not answer. It first has to hear from a majority that it is still the leader.",
			ZH: "{}沒有回覆。它必須先向多數節點確認自己仍然是Leader。",
		},
		Why: lang.Text{
			EN: "A leader can be replaced without noticing, so it checks with a majority before it answers a read. " +
				"If there is a newer leader, at least one node in that majority knows the newer term and says so.",
			ZH: "Leader可能在不知情時被取代，所以回覆讀請求之前要先詢問多數節點。如果已經有新的Leader，其中至少有一個節點知道新的任期，舊Leader就得不到確認。",
		},
	},
	{
		ID:       "disk",
		Bug:      "ch02-reply-before-save",
		Lesson:   "2.2",
		Setup:    agreed(3),
		Verbs:    "write talk timer stall crash",
		Writes:   1,
		Solution: "stall2-write1-talk12-crash2-timer3-talk23",

		SafeTerms: allTerms,

		Title: lang.Text{EN: "An empty promise", ZH: "空頭支票"},
		Goal: lang.Text{
			EN: "Get an OK for a write that is on only one disk, and elect a leader that lacks it.",
			ZH: "讓一次寫入只在一個節點落盤就得到「ok」，再選出缺少這次寫入的Leader。",
		},
		Rule: lang.Text{
			EN: "A follower replies only after its disk has finished writing.",
			ZH: "Follower要等資料落盤之後才回覆。",
		},
		Opening: lang.Text{
			EN: "While a node's disk is stalled, its new entries are only in memory. A crash wipes the memory.",
			ZH: "磁碟卡住時，節點的新條目只存在記憶體裡，一當機就沒了。",
		},
		Hints: [2]lang.Text{{
			EN: "Stall a follower's disk before the write reaches it. It will tell the leader that it has the write anyway.",
			ZH: "在寫入送達之前，先卡住一個Follower的磁碟。它照樣會告訴Leader自己存好了。",
		}, {
			EN: "After the OK, crash that follower. Then two nodes lack the write, and they can elect a leader.",
			ZH: "收到「ok」之後，讓這個Follower當機。這樣就有兩個節點沒有這次寫入，它們可以選出Leader。",
		}},
		Stopped: lang.Text{
			EN: "{} holds back its reply, because its disk has not finished writing.",
			ZH: "資料還沒有落盤，所以{}先不回覆。",
		},
		Why: lang.Text{
			EN: "The leader counts each reply as a copy that will survive a crash. " +
				"If the reply waits for the disk, a crash can only lose a write for which nobody has been given an OK.",
			ZH: "Leader把每個回覆都算作一份當機也不會丟的副本。只要先落盤再回覆，當機就只可能弄丟還沒有確認的寫入。",
		},
	},
	{
		ID:       "twice",
		Bug:      "own-votes-twice",
		Lesson:   "2.1",
		Setup:    agreed(3),
		Verbs:    "write talk timer vote",
		Writes:   1,
		Solution: "timer2-timer3-vote12-vote13-write2-talk12",

		SafeTerms: allTerms,

		Title: lang.Text{EN: "Yes to everyone", ZH: "一票兩投"},
		Goal: lang.Text{
			EN: "Elect two leaders in the same term, and get an OK from one of them.",
			ZH: "在同一個任期選出兩個Leader，再從其中一個得到「ok」。",
		},
		Rule: lang.Text{
			EN: "A follower remembers whom it voted for, so that it votes only once in a term.",
			ZH: "Follower會記住自己投給了誰，所以每個任期只投一票。",
		},
		Opening: lang.Text{
			EN: "You can now let votes through while all other messages keep waiting.",
			ZH: "現在你可以只放行選舉的訊息，讓其他訊息繼續等待。",
		},
		Hints: [2]lang.Text{{
			EN: "Start elections at S2 and S3 before you deliver anything. Both will be in term 2.",
			ZH: "先不要放行任何訊息，讓S2和S3都發起選舉，它們就都在任期2。",
		}, {
			EN: "Pass only votes between S1 and each candidate. If S1 gets the first winner's log, it will refuse the second.",
			ZH: "在S1和兩個Candidate之間都只傳選票。S1一旦收到先當選者的日誌，就會拒絕另一個。",
		}},
		Stopped: lang.Text{
			EN: "{} refuses, because it has already voted in this term.",
			ZH: "{}在這個任期已經投過票，所以拒絕了。",
		},
		Why: lang.Text{
			EN: "Followers tell leaders apart only by their terms, so they would obey both leaders of one term. " +
				"With one vote for each node, only one candidate can collect a majority.",
			ZH: "Follower只靠任期分辨Leader，同一任期若有兩個Leader，它會同時聽從。每個節點只有一票，就只有一個Candidate能獲得過半的選票。",
		},
	},
	{
		ID:       "amnesia",
		Bug:      "ch02-vote-forgotten-at-restart",
		Lesson:   "2.1",
		Setup:    agreed(3),
		Verbs:    "write timer crash talk vote", // in this order, the buttons fit two rows on a phone
		Writes:   1,
		Solution: "timer2-timer3-vote12-crash1-vote13-write2-talk12",

		SafeTerms: allTerms,

		Title: lang.Text{EN: "Have I voted?", ZH: "我投過票嗎"},
		Goal: lang.Text{
			EN: "Once more, elect two leaders in the same term, and get an OK from one of them.",
			ZH: "再來一次：在同一個任期選出兩個Leader，並從其中一個得到「ok」。",
		},
		Rule: lang.Text{
			EN: "A node keeps its vote on disk, and reads it back when it starts.",
			ZH: "節點把選票存在磁碟上，啟動時再讀回來。",
		},
		Opening: lang.Text{
			EN: "Each node votes only once in a term again, as far as it can remember.",
			ZH: "現在每個任期只能投一票，前提是節點記得自己投過。",
		},
		Hints: [2]lang.Text{{
			EN: "Start two elections in the same term, and pass only votes. What would make the voter forget?",
			ZH: "在同一個任期發起兩場選舉，只傳選票。怎樣才能讓投票的節點忘記？",
		}, {
			EN: "Crash the voter after its first vote, and before it hears from the second candidate.",
			ZH: "在它投出第一票之後、收到第二個請求之前，讓它當機。",
		}},
		Stopped: lang.Text{
			EN: "{} refuses, because its disk says that it has already voted in this term.",
			ZH: "{}從磁碟得知自己在這個任期投過票，所以拒絕了。",
		},
		Why: lang.Text{
			EN: "The candidate still counts a vote after the voter has crashed. " +
				"So the vote has to survive the crash, like the term and the log.",
			ZH: "投票的節點當機之後，Candidate手裡的那一票依然有效。所以選票和任期、日誌一樣，必須持久化。",
		},
	},
	{
		ID:       "append",
		Bug:      "ch02-append-without-term-check",
		Lesson:   "2.2",
		Setup:    append(agreed(3), "propose 1 y=8", "propose 1 y=9", "drop", "timeout 2", "timeout 3"),
		Verbs:    "write talk timer drop beat",
		Writes:   1,
		Solution: "timer2-talk23-write2-talk23-beat21",

		SafeTerms: 1,

		Title: lang.Text{EN: "Long enough", ZH: "夠長就行"},
		Goal: lang.Text{
			EN: "Get an OK for x=2, and convince S1 that it is up to date without giving it x=2.",
			ZH: "讓x=2得到「ok」，然後不把它交給S1，卻讓S1相信自己已經跟上了。",
		},
		Rule: lang.Text{
			EN: "When a leader says how far a log should reach, the follower compares the term of that entry, not just its index.",
			ZH: "Leader發來前一個條目的位置時，Follower不只比較該條目的索引，還要比較它的任期。",
		},
		Opening: lang.Text{
			EN: "S1 has two entries that never reached the others. A heartbeat carries no entries, but says what is committed.",
			ZH: "S1有兩個條目沒能送到其他節點。心跳不帶條目，但會告知已經提交到哪裡。",
		},
		Hints: [2]lang.Text{{
			EN: "Leave S1 alone, and let a new leader commit x=2. Then compare the lengths of the logs.",
			ZH: "先不要理S1，讓新的Leader提交x=2，再比一比各個日誌的長度。",
		}, {
			EN: "The entries on their way to S1 would repair its log. Send it only a heartbeat.",
			ZH: "正在送往S1的條目會修好它的日誌，所以只傳心跳給它。",
		}},
		Stopped: lang.Text{
			EN: "{} refuses, because its entry at that index is from another term.",
			ZH: "{}在該索引上的條目屬於另一個任期，所以它拒絕了。",
		},
		Why: lang.Text{
			EN: "Logs of the same length can hold different entries, but an index and a term together identify one entry. " +
				"If that entry matches, so does everything before it, and only then may a follower commit.",
			ZH: "一樣長的日誌，內容未必相同，但索引加上任期可以唯一確定一個條目。這個條目相同，它之前的條目就都相同，這時Follower才可以提交。",
		},
	},
	{
		ID:       "late",
		Bug:      "own-old-votes-count",
		Lesson:   "2.1",
		Setup:    agreed(3),
		Verbs:    "write talk timer deliver",
		Writes:   1,
		Solution: "timer2-deliver21-timer1-talk13-write1-talk13-timer2-deliver12",

		SafeTerms: 1,

		Title: lang.Text{EN: "A vote from the past", ZH: "遲到的選票"},
		Goal: lang.Text{
			EN: "Use an old vote to give a term a second leader, and get an OK from one of the two.",
			ZH: "用一張舊選票讓同一任期出現第二個Leader，並從其中一個得到「ok」。",
		},
		Rule: lang.Text{
			EN: "A candidate ignores votes that were cast in an earlier term.",
			ZH: "Candidate不理會更早任期的選票。",
		},
		Opening: lang.Text{
			EN: "You can now deliver messages in one direction, and leave the replies waiting for as long as you like.",
			ZH: "現在你可以單向送達訊息，讓回覆一直留在路上。",
		},
		Hints: [2]lang.Text{{
			EN: "Let S1 vote for S2 in term 2, but keep that vote on its way. It will be useful in term 3.",
			ZH: "讓S1在任期2投票給S2，但先不要送達。這張票到任期3還有用。",
		}, {
			EN: "Let S1 and S3 elect a leader for term 3 and commit x=2. Then start another election at S2, and deliver the vote.",
			ZH: "讓S1和S3選出任期3的Leader並提交x=2。然後讓S2再發起一次選舉，把那張票送過去。",
		}},
		Stopped: lang.Text{
			EN: "{} ignores the vote, because it was cast in an earlier term.",
			ZH: "這張票屬於更早的任期，所以{}不予理會。",
		},
		Why: lang.Text{
			EN: "A network can deliver a message arbitrarily late, when its sender has long since voted again. " +
				"That is why every message carries a term, and why replies are checked just like requests.",
			ZH: "訊息可能延遲任意長的時間，那時投票的節點早已在新任期投給了別人。所以每個訊息都帶著任期，回覆也和請求一樣要檢查。",
		},
	},
	{
		ID:       "figure8",
		Bug:      "ch02-commits-old-term-by-count",
		Lesson:   "2.2",
		Setup:    agreed(3),
		Verbs:    "write talk timer vote beat tear",
		Writes:   1,
		Solution: "write1-timer3-vote23-vote13-timer1-vote12-tear12-beat12-vote13-timer3-talk23",

		SafeTerms: allTerms,

		Title: lang.Text{EN: "The paper's Figure 8", ZH: "論文的圖8"},
		Goal: lang.Text{
			EN: "Get the OK for x=2 in a later term than it was written in, and then have a rival overwrite it.",
			ZH: "讓x=2到了後來的任期才得到「ok」，再讓另一個Leader把它覆蓋。",
		},
		Rule: lang.Text{
			EN: "A leader commits by counting copies only if the entry is from its own term.",
			ZH: "只有自己任期的條目，Leader才能靠計算副本數來提交。",
		},
		Opening: lang.Text{
			EN: "Voters prefer the log that ends in the later term. A crash during a copy leaves only the first new entry.",
			ZH: "投票時，最後一個條目的任期越大，日誌就越新。複製到一半當機的節點，只會留下第一個新條目。",
		},
		Hints: [2]lang.Text{{
			EN: "Leave x=2 on S1 alone. Passing only votes, elect S3 and then S1 again. " +
				"An old leader can campaign once it has heard of a later term.",
			ZH: "讓x=2只留在S1上。只傳選票，先讓S3當選，再讓S1重新當選（舊Leader得知新任期之後才能參選）。",
		}, {
			EN: "Crash S2 during a copy, so that it gets x=2 but nothing from term 3. " +
				"Heartbeats tell S1 about the copy. After the OK, elect S3.",
			ZH: "讓S2複製到一半當機，它就只有x=2，沒有任期3的條目。再用心跳讓S1得知這份副本。收到「ok」之後，讓S3當選。",
		}},
		Stopped: lang.Text{
			EN: "A majority has the entry, but it is from an earlier term, so {} does not commit it.",
			ZH: "多數節點已經有這個條目，但它屬於更早的任期，所以{}不提交。",
		},
		Why: lang.Text{
			EN: "Even on a majority, an old entry can be overwritten by a node whose last entry has a later term. " +
				"Once an entry of the leader's own term is on a majority, no such node can win, so the old entry is safe too.",
			ZH: "舊任期的條目即使存在於多數節點上，也可能被最後條目任期更大的節點覆蓋。等Leader自己任期的條目也到了多數節點上，那樣的節點就無法當選，之前的條目才算安全。",
		},
	},
}
