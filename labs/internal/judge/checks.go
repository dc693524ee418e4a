package judge

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/track"
)

// A check describes one kind of test of a student's nodes. It either follows a schedule, which is a
// script of faults and requests, or it draws its faults and requests at random from the seed.
type check struct {
	track.Check
	nodes []int // the possible sizes of the cluster, from which the seed chooses

	// These fields are for checks without a schedule.
	clients int  // the maximum number of requests in progress, not counting watches
	level   int  // selects the kinds of requests; see the constants in draw.go
	faults  bool // whether there are random faults

	// These fields are for checks with a schedule.
	schedule        func(*director)
	maxEntries      int    // the maximum number of entries in a message
	snapshotEntries uint64 // the number of entries between snapshots, or 0 for no snapshots
}

// maxEntriesFor returns the maximum number of entries in a message for the run with the given seed.
// Unless the check sets its own limit, the result alternates between a high and a low limit. The result
// changes every four seeds, so that each limit is combined with each cluster size.
func (c check) maxEntriesFor(seed uint64) int {
	switch {
	case c.maxEntries != 0:
		return c.maxEntries
	case seed/4%2 == 0:
		return 64
	}
	return 3
}

// These are the possible values of check.nodes. Each lists the cluster sizes that a check may run with.
var (
	three       = []int{3}
	five        = []int{5}
	threeOrFive = []int{3, 5}
	anySize     = []int{3, 5, 3, 4}
)

// singleNode returns a check for stage 1, in which one client talks to one node.
func singleNode(name string, level int, title lang.Text) check {
	info := track.Check{Name: name, Points: 20, Runs: 12, Title: title}
	return check{Check: info, nodes: []int{1}, clients: 1, level: level}
}

// faultless returns a check in which five clients use a healthy cluster.
func faultless(name string, points, level int, title lang.Text) check {
	info := track.Check{Name: name, Points: points, Runs: 6, Title: title}
	return check{Check: info, nodes: three, clients: 5, level: level}
}

// chaos returns a check that injects random faults. Every stage that uses a cluster ends with such a check.
func chaos(clients, level int) check {
	title := lang.Text{EN: "random faults", ZH: "隨機的故障"}
	info := track.Check{Name: "chaos", Points: 30, Runs: 32, Title: title}
	return check{Check: info, nodes: anySize, clients: clients, level: level, faults: true}
}

// scheduled returns a check that calls schedule to script its faults and requests.
func scheduled(name string, points int, schedule func(*director), nodes []int, title lang.Text,
	options ...func(*check),
) check {
	info := track.Check{Name: name, Points: points, Runs: 6, Title: title}
	c := check{Check: info, nodes: nodes, schedule: schedule, maxEntries: 64}
	for _, apply := range options {
		apply(&c)
	}
	return c
}

// central marks c as the central check of its stage (see [track.Check]).
func central(c check) check {
	c.Central = true
	return c
}

// The following functions are options for [scheduled]. A check uses manyRuns if the bug that it looks
// for shows up only when a power failure happens to lose particular data.

func fewRuns(c *check)   { c.Runs = 2 }
func manyRuns(c *check)  { c.Runs = 18 }
func oneEntry(c *check)  { c.maxEntries = 1 }
func snapshots(c *check) { c.snapshotEntries = 12 }

// checks lists the checks of each stage. The number after a check's name is how many points it is worth,
// except in stage 1, where the second argument selects the kinds of requests.
var checks = map[int][]check{
	1: {
		central(singleNode("put", puts, lang.Text{EN: "put and read one key", ZH: "寫入和讀取單一個鍵"})),
		singleNode("ranges", ranges, lang.Text{EN: "intervals, limits and deletions", ZH: "區間、limit和刪除"}),
		singleNode("txn", txns, lang.Text{EN: "transactions", ZH: "交易"}),
		singleNode("past", past, lang.Text{EN: "past revisions and compaction", ZH: "過去的revision與壓縮"}),
		singleNode("lock", locks, lang.Text{EN: "the ranges that a lock needs", ZH: "鎖需要的範圍查詢"}),
	},
	2: {
		scheduled("calm", 20, calm, anySize,
			lang.Text{EN: "a leader is elected and stays in office", ZH: "選出Leader，而且不再更換"}),
		central(scheduled("failover", 20, failover, threeOrFive,
			lang.Text{EN: "leaders crash", ZH: "Leader當機"})),
		scheduled("split", 15, twoCandidates, three,
			lang.Text{EN: "two candidates in one term", ZH: "同一個任期有兩個Candidate"}),
		scheduled("late-votes", 15, lateVotes, three,
			lang.Text{EN: "votes arrive a term too late", ZH: "選票晚了一個任期才到"}),
		chaos(0, puts),
	},
	3: {
		central(faultless("agree", 15, locks,
			lang.Text{EN: "five clients, no faults", ZH: "五個客戶端，沒有故障"})),
		faultless("retry", 15, retries,
			lang.Text{EN: "requests arrive twice", ZH: "請求重複送達"}),
		scheduled("failover", 10, failover, threeOrFive,
			lang.Text{EN: "leaders crash after a write", ZH: "Leader在寫入之後當機"}),
		scheduled("deposed", 10, deposedLeader, three,
			lang.Text{EN: "requests to a deposed leader", ZH: "向已經被取代的Leader送出請求"}),
		scheduled("figure-8", 10, figure8, three,
			lang.Text{EN: "Figure 8 of the paper", ZH: "論文的圖8"}, oneEntry),
		scheduled("stale-reply", 10, staleReply, five,
			lang.Text{EN: "replies arrive two terms too late", ZH: "回覆晚了兩個任期才到"}),
		chaos(5, retries),
	},
	4: {
		central(scheduled("restart", 15, restarts(false), three,
			lang.Text{EN: "all nodes restart", ZH: "所有節點重新啟動"}, fewRuns)),
		scheduled("vote", 10, twoCandidates, three,
			lang.Text{EN: "a voter restarts", ZH: "投票的節點重新啟動"}),
		scheduled("unsynced", 15, unsynced, three,
			lang.Text{EN: "the power fails before a sync ends", ZH: "sync完成之前斷電"}, manyRuns),
		scheduled("torn", 15, restarts(true), three,
			lang.Text{EN: "records are torn", ZH: "記錄只寫了一部分"}),
		scheduled("cost", 15, syncs, three,
			lang.Text{EN: "syncs and bytes per write", ZH: "每次寫入的sync次數和位元組數"}, fewRuns),
		chaos(5, retries),
	},
	5: {
		central(scheduled("bounded", 25, boundedDisk, three,
			lang.Text{EN: "disk and log stop growing", ZH: "磁碟和日誌不再成長"}, snapshots, fewRuns)),
		scheduled("behind", 25, farBehind, three,
			lang.Text{
				EN: "a node that is far behind catches up and leads",
				ZH: "落後很多的節點追上，並且成為Leader",
			}, snapshots),
		scheduled("power-cut", 20, snapshotCut, three,
			lang.Text{EN: "the power fails during a snapshot", ZH: "寫快照時斷電"}, snapshots, manyRuns),
		chaos(5, retries),
	},
	6: {
		central(scheduled("cheap", 20, cheapReads, three,
			lang.Text{EN: "reads write nothing", ZH: "讀取不寫入任何東西"}, fewRuns)),
		scheduled("deposed", 15, deposedLeader, three,
			lang.Text{EN: "a read at a deposed leader", ZH: "向已經被取代的Leader讀取"}),
		scheduled("new-leader", 15, newLeader, three,
			lang.Text{EN: "a read at a new leader", ZH: "向剛當選的Leader讀取"}),
		scheduled("returning", 20, returning, threeOrFive,
			lang.Text{EN: "a returning node does not disturb the leader", ZH: "節點回來時不干擾Leader"}),
		chaos(5, serializable),
	},
	7: {
		central(faultless("watch", 20, watches,
			lang.Text{EN: "watches, no faults", ZH: "watch，沒有故障"})),
		faultless("lease", 15, leases,
			lang.Text{EN: "leases, no faults", ZH: "租約，沒有故障"}),
		scheduled("renewals", 20, renewals, three,
			lang.Text{EN: "a lease survives crashes and then expires", ZH: "租約撐過當機，之後到期"}, snapshots),
		scheduled("late-renewal", 15, lateRenewal, three,
			lang.Text{EN: "a renewal races with the expiry", ZH: "續約和到期同時發生"}),
		chaos(5, leases),
	},
}
