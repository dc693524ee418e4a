package main

import (
	"fmt"
	"slices"

	"insideetcd/ch01-intro/support/lang"
)

// A sentence describes the state of the cluster in words. The web page shows Lead, Trouble and Why, in that order.
type sentence struct {
	Lead    string `json:"lead"`    // who the leader is
	Trouble string `json:"trouble"` // the members that are unavailable, or ""
	Why     string `json:"why"`     // what that means for the cluster
	Walk    string `json:"walk"`    // the number of the book's section that explains the situation
}

// describe puts the state of the cluster into words. If the web page is showing a traced request, index and term
// identify the request's log entry, and the description may say what has become of that entry. Otherwise index is 0.
func describe(m moment, index, term uint64, in lang.Language) sentence {
	say := func(text lang.Text, args ...any) string { return fmt.Sprintf(text.In(in), args...) }
	isRemoved := func(one member) bool { return one.State == removed }
	members := slices.DeleteFunc(slices.Clone(m.Members), isRemoved)
	count := len(members)
	missing := slices.DeleteFunc(members, func(one member) bool { return one.responds() && !one.Cut })
	present := count - len(missing)
	majority := count/2 + 1

	s := sentence{Lead: say(leads, m.Leader, m.Term), Why: say(writesContinue, present, count), Walk: "2.2"}
	if m.Leader == "" {
		s.Lead = say(noneLeads)
	}
	if len(missing) == 1 {
		s.Trouble = trouble(m, missing[0], in)
	} else if len(missing) > 1 {
		s.Trouble = say(areMissing, len(missing), count)
	} else if i := slices.IndexFunc(m.Members, isRemoved); i >= 0 {
		s.Trouble = " " + say(wasRemoved, m.Members[i].Name)
	}

	deposed := slices.IndexFunc(missing, func(one member) bool { return one.Role == "leader" })
	candidate := slices.IndexFunc(missing, func(one member) bool { return one.responds() && one.Term > m.Term })
	holders := m.holders(index, term)
	switch {
	case m.Leader == "" && present < majority:
		s.Why, s.Walk = say(noMajority, majority, count), "2.3"
	case deposed >= 0:
		s.Why, s.Walk = say(stillBelieves, missing[deposed].Name), "2.3"
	case m.Leader == "":
		s.Why, s.Walk = say(electing), "2.1"
	case count == 1:
		s.Why = say(alone)
	case candidate >= 0:
		s.Why += say(asksForVotes, missing[candidate].Name, missing[candidate].Term)
		s.Walk = "2.5.3"
	case m.Term > term && slices.Contains(holders, m.Leader):
		s.Why, s.Walk = say(survived, index, m.Leader), "2.1"
	case len(missing) == 0 && len(holders) >= majority:
		s.Why = say(isSafe, index, len(holders), count)
	case len(missing) == 0:
		s.Why = say(allIsWell, majority, count)
	}
	return s
}

// trouble describes what is wrong with a member that is down, unresponsive or partitioned.
func trouble(m moment, one member, in lang.Language) string {
	var commit uint64
	for _, other := range m.Members {
		commit = max(commit, other.Commit)
	}
	behind := commit - one.Commit
	switch {
	case one.Role == down:
		return fmt.Sprintf(isDown.In(in), one.Name)
	case !one.Cut:
		return fmt.Sprintf(isSilent.In(in), one.Name)
	case behind > 1:
		return fmt.Sprintf(isBehind.In(in), one.Name, behind)
	}
	return fmt.Sprintf(isCut.In(in), one.Name)
}

// These texts are the parts of a [sentence]. In English, those that follow another part begin with a space.
var (
	leads      = lang.Text{EN: "%s leads term %d.", ZH: "%s是任期%d的Leader。"}
	noneLeads  = lang.Text{EN: "No leader has a majority.", ZH: "現在沒有得到多數支持的Leader。"}
	isDown     = lang.Text{EN: " %s is down.", ZH: "%s沒有在執行。"}
	isSilent   = lang.Text{EN: " %s is not responding.", ZH: "%s沒有回應。"}
	isCut      = lang.Text{EN: " %s is cut off.", ZH: "%s已斷線。"}
	isBehind   = lang.Text{EN: " %s is cut off and %d entries behind.", ZH: "%s已斷線，落後%d個條目。"}
	areMissing = lang.Text{EN: " Unavailable: %d of %d members.", ZH: "有%d個成員（共%d個）不可用。"}

	allIsWell = lang.Text{
		EN: "The leader's heartbeats (slowed down here) keep resetting the election timers (arcs, where known). A write is committed once %d of %d have it on disk.",
		ZH: "Leader的心跳（圖中已放慢）不斷重設其他成員的選舉計時器（如有上報，畫成外圈的弧線）。只要有%d個成員（共%d個）寫入磁碟，寫入就已提交。",
	}
	isSafe = lang.Text{
		EN: "Entry %d is on the disks of %d of %d members. Kill the leader, and see whether the entry survives.",
		ZH: "條目%d已經在%d個成員（共%d個）的磁碟上。試著強制結束Leader，看看這個條目會不會遺失。",
	}
	survived = lang.Text{
		EN: "Entry %d survived because a majority had it on disk. %s needed a vote from that majority, and no member votes for a log that is behind its own.",
		ZH: "條目%d沒有遺失：多數成員已經把它寫入磁碟。%s要當選，至少需要其中一票，而成員不會投票給日誌比自己舊的Candidate。",
	}
	alone = lang.Text{
		EN: "A single member is its own majority, so a write is committed as soon as it is on disk.",
		ZH: "只有一個成員時，它自己就是多數：寫入磁碟就是提交。",
	}
	writesContinue = lang.Text{
		EN: "%d of %d are a majority, so the leader can still commit.",
		ZH: "還有%d個成員（共%d個），仍是多數，所以Leader還能提交條目。",
	}
	asksForVotes = lang.Text{
		EN: " %s keeps asking for votes, and has reached term %d.",
		ZH: "%s不斷請求投票，任期已經增加到%d。",
	}
	electing = lang.Text{
		EN: "The first member whose election timer expires asks the others for their votes. Writes wait until one of them wins a majority.",
		ZH: "選舉計時器最先到期的成員會請求其他成員投票。有成員得到多數票之前，寫入只能等待。",
	}
	noMajority = lang.Text{
		EN: "An election needs %d of %d members. Until then nothing can be written, or read linearizably.",
		ZH: "選舉需要%d個成員（共%d個）。在那之前無法寫入，也無法進行線性一致讀取。",
	}
	stillBelieves = lang.Text{
		EN: "%s still believes that it is the leader, but it cannot commit anything without a majority.",
		ZH: "%s仍然以為自己是Leader，但是沒有多數成員，它無法提交任何條目。",
	}
)
