package judge

import (
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/track"
)

// check is a kind of run: with a schedule, or else with clients and perhaps faults that a seed draws.
type check struct {
	track.Check
	nodes []int // the seed chooses one

	clients, level int
	faults         bool

	schedule        func(*director)
	maxEntries      int    // 0: the seed chooses
	snapshotEntries uint64 // 0: none are needed
}

var (
	three, five = []int{3}, []int{5}
	anySize     = []int{3, 5, 3, 4}
)

func named(name string, points, runs int, title lang.Text) track.Check {
	return track.Check{Name: name, Points: points, Runs: runs, Title: title}
}

func alone(level int, name string, title lang.Text) check {
	return check{Check: named(name, 20, 12, title), nodes: []int{1}, clients: 1, level: level}
}

func aimed(schedule func(*director), nodes []int, name string, points int, title lang.Text) check {
	return check{Check: named(name, points, 6, title), nodes: nodes, schedule: schedule, maxEntries: 64}
}

func (c check) with(change func(*check)) check { change(&c); return c }

func fewRuns(c *check)   { c.Runs = 2 }
func manyRuns(c *check)  { c.Runs = 18 } // chance decides what a power failure leaves
func oneEntry(c *check)  { c.maxEntries = 1 }
func snapshots(c *check) { c.snapshotEntries = 12 }

// chaos is the last check of each stage with a cluster.
func chaos(clients, level, points int) check {
	title := lang.Text{EN: "faults at random", ZH: "隨機的故障"}
	return check{Check: named("chaos", points, 32, title), nodes: anySize, clients: clients, level: level, faults: true}
}

func quiet(level int, name string, points int, title lang.Text) check {
	return check{Check: named(name, points, 6, title), nodes: three, clients: 5, level: level}
}

// checks has those of each stage.
var checks = map[int][]check{
	1: {
		alone(puts, "put", lang.Text{EN: "put and read one key", ZH: "寫入和讀取單一個鍵"}),
		alone(ranges, "ranges", lang.Text{EN: "intervals, limits and deletions", ZH: "區間、limit和刪除"}),
		alone(txns, "txn", lang.Text{EN: "transactions", ZH: "交易"}),
		alone(past, "past", lang.Text{EN: "past revisions and compaction", ZH: "過去的revision與壓縮"}),
		alone(locks, "lock", lang.Text{EN: "the ranges that a lock needs", ZH: "鎖需要的範圍查詢"}),
	},
	2: {
		aimed(calm, anySize, "calm", 20, lang.Text{EN: "a leader is elected, and stays", ZH: "選出Leader，而且不再更換"}),
		aimed(failover, []int{3, 5}, "failover", 20, lang.Text{EN: "leaders crash", ZH: "Leader當機"}),
		aimed(twoCandidates, three, "split", 15, lang.Text{EN: "two candidates in one term", ZH: "同一個任期有兩個Candidate"}),
		aimed(lateVotes, three, "late-votes", 15, lang.Text{EN: "votes arrive a term too late", ZH: "選票晚了一個任期才到"}),
		chaos(0, puts, 30),
	},
	3: {
		quiet(locks, "agree", 15, lang.Text{EN: "five clients, no faults", ZH: "五個客戶端，沒有故障"}),
		quiet(retries, "retry", 15, lang.Text{EN: "requests come twice", ZH: "請求重複送達"}),
		aimed(failover, []int{3, 5}, "failover", 10, lang.Text{EN: "leaders crash after a write", ZH: "Leader在寫入之後當機"}),
		aimed(deposedLeader, three, "deposed", 10, lang.Text{EN: "a deposed leader is asked", ZH: "向已經被取代的Leader送出請求"}),
		aimed(figure8, three, "figure-8", 10, lang.Text{EN: "Figure 8 of the paper", ZH: "論文的圖8"}).with(oneEntry),
		aimed(staleReply, five, "stale-reply", 10, lang.Text{EN: "replies arrive two terms too late", ZH: "回覆晚了兩個任期才到"}),
		chaos(5, retries, 30),
	},
	4: {
		aimed(restarts(false), three, "restart", 15, lang.Text{EN: "all nodes restart", ZH: "所有節點重新啟動"}).with(fewRuns),
		aimed(twoCandidates, three, "vote", 10, lang.Text{EN: "a voter restarts", ZH: "投票的節點重新啟動"}),
		aimed(unsynced, three, "unsynced", 15, lang.Text{EN: "the power fails before a sync ends", ZH: "sync完成之前斷電"}).with(manyRuns),
		aimed(restarts(true), three, "torn", 15, lang.Text{EN: "records are torn", ZH: "記錄只寫了一部分"}),
		aimed(syncs, three, "cost", 15, lang.Text{EN: "syncs and bytes for each write", ZH: "每次寫入的sync次數和位元組數"}).with(fewRuns),
		chaos(5, retries, 30),
	},
	5: {
		aimed(boundedDisk, three, "bounded", 25, lang.Text{EN: "disk and log stop growing", ZH: "磁碟和日誌不再成長"}).with(snapshots).with(fewRuns),
		aimed(farBehind, three, "behind", 25, lang.Text{EN: "a node far behind catches up, and leads", ZH: "落後很多的節點追上，並且成為Leader"}).with(snapshots),
		aimed(snapshotCut, three, "power-cut", 20, lang.Text{EN: "the power fails during a snapshot", ZH: "寫快照時斷電"}).with(snapshots).with(manyRuns),
		chaos(5, retries, 30),
	},
	6: {
		aimed(cheapReads, three, "cheap", 20, lang.Text{EN: "reads write nothing", ZH: "讀取不寫入任何東西"}).with(fewRuns),
		aimed(deposedLeader, three, "deposed", 15, lang.Text{EN: "a read at a deposed leader", ZH: "向已經被取代的Leader讀取"}),
		aimed(newLeader, three, "new-leader", 15, lang.Text{EN: "a read at a new leader", ZH: "向剛當選的Leader讀取"}),
		aimed(returning, []int{3, 5}, "returning", 20, lang.Text{EN: "a node comes back, and disturbs no leader", ZH: "節點回來時不干擾Leader"}),
		chaos(5, serializable, 30),
	},
	7: {
		quiet(watches, "watch", 20, lang.Text{EN: "watches, no faults", ZH: "watch，沒有故障"}),
		quiet(leases, "lease", 15, lang.Text{EN: "leases, no faults", ZH: "租約，沒有故障"}),
		aimed(renewals, three, "renewals", 20, lang.Text{EN: "a lease outlives crashes, and then ends", ZH: "租約撐過當機，之後到期"}).with(snapshots),
		aimed(lateRenewal, three, "late-renewal", 15, lang.Text{EN: "a renewal meets the expiry", ZH: "續約和到期同時發生"}),
		chaos(5, leases, 30),
	},
}
