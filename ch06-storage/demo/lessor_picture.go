package demo

import (
	"fmt"
	"math"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"
)

// A leaseFrame is one frame of the "leases" picture. It shows a single lease from the point of view
// of the client and of two members. All times are in seconds since the start of the run. The demo
// fills in the results of its own calls, and [cluster.draw] reads the rest from the members' lessors.
type leaseFrame struct {
	Run      string  `json:"run"` // the part of the demo: "", "long" or "checkpoints"
	Step     string  `json:"step"`
	Now      float64 `json:"now"`
	TTL      int64   `json:"ttl"`
	Promised float64 `json:"promised"`          // the time until which the client may rely on the lease
	Asked    bool    `json:"asked,omitempty"`   // whether a member checked its leadership with a quorum in this step
	Refused  bool    `json:"refused,omitempty"` // whether this step was a renewal that failed
	Lock     string  `json:"lock"`              // the value of the key "lock" on S2

	Members [2]leaseHolder `json:"members"`
	Fault   *leaseFault    `json:"fault,omitempty"`
}

// A leaseHolder describes what one member's lessor knows about the lease.
type leaseHolder struct {
	Name       string  `json:"name"`
	Knows      bool    `json:"knows"`                // whether the lease exists on this member
	Primary    bool    `json:"primary"`              // whether the member acts as leader, and so expires leases
	CutOff     bool    `json:"cutOff,omitempty"`     // whether the member acts as leader without a quorum
	Checkpoint int64   `json:"checkpoint,omitempty"` // seconds left at the last checkpoint
	Expiry     float64 `json:"expiry,omitempty"`
	Since      float64 `json:"since"`              // when Expiry was last set
	Sum        string  `json:"sum,omitempty"`      // how Expiry was calculated, such as "6 + 10"
	Extended   float64 `json:"extended,omitempty"` // the extra time added to Expiry when the member became leader
}

// A leaseFault marks a period in which the lease ends too early or lasts too long. That happens only
// if one of the labs' deliberate bugs has been planted in the code.
type leaseFault struct {
	Row  string    `json:"row"` // "client" or the name of a member
	From float64   `json:"from"`
	To   float64   `json:"to"`
	Text lang.Text `json:"text"`
}

// after returns the time that is the given number of seconds from now, rounded to a tenth of a
// second.
func (c *cluster) after(seconds float64) float64 {
	return math.Round(10*(float64(c.clock)+seconds)) / 10
}

// draw adds the frame for a step that has just finished. The frame's name consists of the run, the
// step and the time, as in "long promote 300".
func (c *cluster) draw(step string) {
	f := &c.frame
	f.Step = step
	f.Now = c.after(0)
	f.Lock = c.s2.value("lock", 0)
	for i, m := range []*member{c.s1, c.s2} {
		f.Members[i].Name = fmt.Sprint("S", i+1)
		c.updateHolder(&f.Members[i], m)
	}

	judged := f.judged()
	name := strings.TrimSpace(fmt.Sprintf("%s %s %g", f.Run, step, f.Now))
	c.story.Draw(name, judged, judged.sentence())
	f.Asked, f.Refused = false, false
}

// updateHolder updates h with what m's lessor now knows about the lease. On entry, h must still hold
// the values from the previous frame.
func (c *cluster) updateHolder(h *leaseHolder, m *member) {
	l := m.lessor.Lookup(leaseID)
	h.Knows = l != nil
	if l == nil {
		// Without a lease there is no way to tell whether the lessor is the primary, so leave
		// h.Primary unchanged.
		h.Expiry = 0
		return
	}

	h.Primary = l.Remaining != lease.Forever
	h.CutOff = h.Primary && m != c.leader
	h.Checkpoint = l.RemainingTTL
	if !h.Primary {
		h.Expiry = 0
		h.Sum = ""
		return
	}

	left := l.Remaining.Seconds()
	if c.after(left) == h.Expiry {
		return // the expiry time has not moved
	}
	h.Expiry = c.after(left)
	h.Since = c.frame.Now
	if c.frame.Step == "promote" {
		h.Extended = electionTimeout.Seconds()
		h.Sum = fmt.Sprintf("%g + %g + %g", h.Since, left-h.Extended, h.Extended)
	} else {
		h.Extended = 0
		h.Sum = fmt.Sprintf("%g + %g", h.Since, left)
	}
}

// judged returns a copy of f, with Fault set if member S2 is the leader and has the wrong expiry time
// for the lease. The lease must not expire before the time promised to the client, nor later than the
// last checkpoint allows.
func (f leaseFrame) judged() leaseFrame {
	s2 := f.Members[1]
	end := max(s2.Expiry, f.Now)
	due := s2.Since + float64(s2.Checkpoint) + electionTimeout.Seconds()

	switch {
	case s2.Primary && f.Promised > end:
		f.Fault = &leaseFault{Row: "client", From: end, To: f.Promised, Text: leaseUnkept}
	case s2.Primary && s2.Checkpoint > 0 && end > due:
		f.Fault = &leaseFault{Row: s2.Name, From: due, To: end, Text: leaseTooLong.With(end - due)}
	}
	return f
}

// sentence returns the frame's caption.
func (f leaseFrame) sentence() lang.Text {
	s1, s2 := f.Members[0], f.Members[1]
	switch {
	case f.Fault != nil && f.Fault.Row == "client":
		return leaseBreaks.With(f.Promised, f.Fault.From)
	case f.Fault != nil:
		return leaseForgets.With(s2.Checkpoint, s2.Expiry)
	case f.Step == "grant" && f.Run != "":
		return leaseRuns[f.Run].With(f.TTL)
	case f.Step == "grant":
		return leaseGranted.With(f.TTL)
	case f.Refused:
		return leaseRefused
	case f.Step == "renew" && f.Asked:
		return leaseRenewed.With(s1.Expiry)
	case f.Step == "renew":
		return leaseUnasked.With(s1.Expiry)
	case f.Step == "promote" && s2.Checkpoint > 0:
		return leaseResumed.With(s2.Checkpoint, s2.Expiry)
	case f.Step == "promote":
		return leasePromoted.With(s2.Expiry)
	case f.Step == "checkpoint":
		return leaseCheckpointed.With(s2.Checkpoint)
	case f.Step == "look":
		return leaseLives.With(f.Promised, s2.Expiry)
	}
	return leaseSteps[f.Step]
}

var (
	leaseGranted = lang.Text{
		EN: "Both members save a lease of %d s.",
		ZH: "兩個成員都儲存了%d秒的租約。",
	}
	leaseRenewed = lang.Text{
		EN: "A renewal moves the expiry on S1 to %g. S2 is not told.",
		ZH: "續約把S1上的到期時間延到第%g秒。它不產生條目，所以S2並不知道。",
	}
	leaseUnasked = lang.Text{
		EN: "S1 thinks it is the leader, and renews until %g without asking a majority.",
		ZH: "S1以為自己還是Leader，不問多數成員就續約到第%g秒。",
	}
	leaseRefused = lang.Text{
		EN: "S1 moves its expiry, but reaches no majority, so the client is refused.",
		ZH: "S1推遲了到期時間，卻聯絡不到多數成員，於是回覆續約失敗。",
	}
	leasePromoted = lang.Text{
		EN: "S2 is promoted, and grants the full TTL plus an election timeout: until %g.",
		ZH: "S2升為primary，重新給出完整的TTL，再加一個選舉逾時：到第%g秒。",
	}
	leaseResumed = lang.Text{
		EN: "S2 is promoted, and starts from the checkpoint of %d s: until %g.",
		ZH: "S2升為primary，從checkpoint的%d秒算起：到第%g秒。",
	}
	leaseCheckpointed = lang.Text{
		EN: "A checkpoint in the log tells both members that %d s are left.",
		ZH: "checkpoint寫入日誌：兩個成員都知道還剩%d秒。",
	}
	leaseLives = lang.Text{
		EN: "A TTL is a minimum. The lease was promised until %g, and lasts until %g.",
		ZH: "只保證有效至第%g秒，租約卻到第%g秒才結束。TTL是下限。",
	}
	leaseBreaks = lang.Text{
		EN: "The client relies on its lock until %g, but S2 ends the lease at %g.",
		ZH: "客戶端以為鎖到第%g秒都有效，S2卻在第%g秒結束租約。",
	}
	leaseForgets = lang.Text{
		EN: "Only %d s were left, but S2 grants the full TTL again: until %g.",
		ZH: "checkpoint說還剩%d秒，S2卻重新給出完整的TTL：到第%g秒。",
	}

	leaseUnkept  = lang.Text{EN: "not kept", ZH: "承諾落空"}
	leaseTooLong = lang.Text{EN: "+%g s", ZH: "多了%g秒"}
)

var leaseRuns = map[string]lang.Text{
	"long": {
		EN: "A new run: a lease of %d seconds, which is never renewed.",
		ZH: "重新開始：%d秒的租約，之後一直不續約。",
	},
	"checkpoints": {
		EN: "The lease of %d seconds once more, now with checkpoints.",
		ZH: "同樣是%d秒的租約，這次啟用checkpoint。",
	},
}

var leaseSteps = map[string]lang.Text{
	"demote": {
		EN: "S1 hears of the new leader. It is demoted, and forgets its expiry.",
		ZH: "S1得知有了新的Leader，不再是primary，也清除了到期時間。",
	},
	"expire": {
		EN: "S2 finds the lease expired, but deletes nothing: lock is still there.",
		ZH: "S2發現租約已經過期，但不刪除任何東西：lock仍然讀得到。",
	},
	"revoke": {
		EN: "An entry revokes the lease. Each member deletes it, and its key.",
		ZH: "日誌中的條目撤銷租約，每個成員都刪除租約和它的鍵。",
	},
}

var leaseWords = map[string]lang.Text{
	"hint": {
		EN: "One lease, as the client and two members see it. Drag the time; later steps show a long lease, and checkpoints.",
		ZH: "同一個租約在客戶端和兩個成員上的情況。可以拖動時間；繼續往後，還有較長的租約和checkpoint。",
	},
	"time":      {EN: "Seconds", ZH: "秒"},
	"now":       {EN: "{} s", ZH: "{}秒"},
	"client":    {EN: "Client", ZH: "客戶端"},
	"promised":  {EN: "promised until {}", ZH: "保證有效至第{}秒"},
	"until":     {EN: "until {}", ZH: "到{}"},
	"primary":   {EN: "leader", ZH: "Leader"},
	"other":     {EN: "follower", ZH: "Follower"},
	"cut":       {EN: "cut off", ZH: "被隔離"},
	"expires":   {EN: "expires at {} = {}", ZH: "到期：{} = {}"},
	"extended":  {EN: "+ {} is an election timeout", ZH: "+ {}是一個選舉逾時"},
	"never":     {EN: "has the lease, but no expiry", ZH: "有租約，沒有到期時間"},
	"no expiry": {EN: "no expiry", ZH: "沒有到期時間"},
	"renewals":  {EN: "asks to renew", ZH: "請求續約"},
	"renewed":   {EN: "renewed", ZH: "已續約"},
	"gone":      {EN: "has no lease", ZH: "沒有租約"},
	"asked":     {EN: "renewed; a majority confirms S1", ZH: "已續約；多數成員確認了S1"},
	"unasked":   {EN: "renewed without asking a majority", ZH: "已續約，沒有問多數成員"},
	"refused":   {EN: "refused: S1 is cut off", ZH: "拒絕：S1被隔離了"},
	"deposed": {
		EN: "refused: S1 is cut off, and only thinks it is the leader",
		ZH: "拒絕：S1被隔離了，只是自以為還是Leader",
	},
	"log":        {EN: "Log", ZH: "日誌"},
	"both":       {EN: "on both members", ZH: "兩個成員都套用"},
	"grant":      {EN: "grant, TTL {}", ZH: "創建，TTL {}"},
	"checkpoint": {EN: "checkpoint: {} s left", ZH: "checkpoint：還剩{}秒"},
	"revoke":     {EN: "revoke", ZH: "撤銷"},
	"key":        {EN: "Key", ZH: "鍵"},
	"attached":   {EN: "on the lease", ZH: "附在租約上"},
}
