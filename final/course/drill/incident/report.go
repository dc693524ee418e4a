package incident

import (
	"time"

	"insideetcd/ch01-intro/support/lang"
)

// A Report is the state of a drill, for the terminal and for the web page.
type Report struct {
	Incident *Incident
	Command  string // prepares the reader's shell, and shows which programs are running

	Sentence   lang.Text // what is wrong now, or that nothing is
	IsHopeless bool      // whether the shop's data is gone from the drill's directory
	Elapsed    time.Duration
	Lanes      []Lane   // one for each member, followed by one for the shop
	ShopLog    []string // the latest lines

	Postmortem *Postmortem // nil until the reader has finished the drill
}

// A Lane is the history of a member or of the shop.
type Lane struct {
	Name   string
	Detail lang.Text // describes the present
	Spans  []Span    // never empty; the last one lasts until the present
}

// A Span is a period in which a member or the shop did not change its role.
type Span struct {
	Role     string        // leader, follower, candidate or down; for the shop, working or failing
	Term     uint64        // 0 unless the role is leader or follower
	From, To time.Duration // since the beginning of the drill
}

// A Postmortem says what an incident and its repair have cost.
type Postmortem struct {
	Downtime     time.Duration // how long the shop could not take orders
	Acknowledged int           // the number of keys whose writes the cluster has acknowledged
	Lost         int           // how many of those no longer have the acknowledged value
	Avoidable    int           // how many of the lost ones the model solution keeps
	Stale        int           // the number of keys that are wrong in the shop's cache
	Hazards      []lang.Text   // dangers that the repair has created
}

// A Finding is one statement of a postmortem.
type Finding struct {
	Text   lang.Text // in Markdown
	IsHarm bool      // whether a better repair would have avoided it
}

var (
	wasDown   = lang.Text{EN: "After the alert, the shop was down for **%s**.", ZH: "從你接手算起，網店有**%s**無法接單。"}
	stayedUp  = lang.Text{EN: "The shop **kept taking orders**.", ZH: "網店**一直在正常接單**。"}
	noneLost  = lang.Text{EN: "**None** of the %d acknowledged writes was lost.", ZH: "已確認的%d次寫入，**一次也沒丟**。"}
	hadToLose = lang.Text{
		EN: "**%d** of the %d acknowledged writes were made after the backup, and are lost. No repair could have saved them.",
		ZH: "丟失了**%d次**已確認的寫入（共%d次）。它們發生在備份之後，無論怎麼修都找不回來。",
	}
	lostMore = lang.Text{
		EN: "You lost **%d** of the %d acknowledged writes. A better repair would have kept **%d** of them.",
		ZH: "丟失了**%d次**已確認的寫入（共%d次），其中**%d次**本來可以保住。",
	}
	cacheFresh = lang.Text{EN: "The shop's cache is **up to date**.", ZH: "網店的快取**與叢集一致**。"}
	cacheStale = lang.Text{
		EN: "The shop's cache is **stale**. It is wrong about %d of the keys, and its watch has reported no error.",
		ZH: "網店的快取**已經過時**：有%d個鍵與叢集不一致，而它的watch沒有報任何錯。",
	}
)

// Findings puts the postmortem into words, beginning with any harm.
func (p Postmortem) Findings() []Finding {
	downtime := Finding{Text: stayedUp}
	if p.Downtime > 0 {
		downtime.Text = wasDown.With(InWords(max(p.Downtime, time.Second)))
	}

	writes := Finding{Text: noneLost.With(p.Acknowledged)}
	if p.Avoidable > 0 {
		writes = Finding{lostMore.With(p.Lost, p.Acknowledged, p.Avoidable), true}
	} else if p.Lost > 0 {
		writes.Text = hadToLose.With(p.Lost, p.Acknowledged)
	}

	cache := Finding{Text: cacheFresh}
	if p.Stale > 0 {
		cache = Finding{cacheStale.With(p.Stale), true}
	}

	var all []Finding
	for _, hazard := range p.Hazards {
		all = append(all, Finding{hazard, true})
	}
	if cache.IsHarm {
		return append(all, cache, writes, downtime)
	}
	return append(all, writes, cache, downtime)
}

// InWords formats a duration in minutes and whole seconds.
func InWords(duration time.Duration) lang.Text {
	seconds := int(duration.Round(time.Second).Seconds())
	if seconds < 60 {
		return lang.Text{EN: "%d s", ZH: "%d秒"}.With(seconds)
	}
	return lang.Text{EN: "%d min %d s", ZH: "%d分%d秒"}.With(seconds/60, seconds%60)
}
