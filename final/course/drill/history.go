package drill

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/final/course/drill/incident"
)

// history holds what the drill has observed so far.
type history struct {
	began   time.Time
	dangers []lang.Text // everything that the method dangers has returned, without repetitions
	incident.Report
}

// Report returns the current state of the drill.
func (d *Drill) Report() incident.Report {
	d.mu.Lock()
	defer d.mu.Unlock()

	r := d.history.Report
	story := *d.Incident
	if d.IsSecret && r.Postmortem == nil {
		story.Name, story.Title = incident.Random, secretTitle
	}
	r.Incident = &story
	r.Command = ". " + quote(d.path("env")) + " && systemctl status"
	r.Lanes = slices.Clone(r.Lanes)
	for i := range r.Lanes {
		r.Lanes[i].Spans = slices.Clone(r.Lanes[i].Spans)
	}
	return r
}

var (
	secretTitle = lang.Text{EN: "You have been paged", ZH: "值班電話響了"}

	shopFails = lang.Text{
		EN: "The cluster is healthy, but the shop cannot take orders.",
		ZH: "叢集是健康的，但網店無法接單。",
	}
	serviceIsBack = lang.Text{
		EN: "The service is back. When your repair is complete, type done in the terminal that started the drill.",
		ZH: "服務恢復了。確認修完之後，在啟動演練的終端機裡輸入done。",
	}
	repaired   = lang.Text{EN: "The cluster and the shop are healthy again.", ZH: "叢集和網店都恢復正常了。"}
	harmed     = lang.Text{EN: "The cluster works again, but the repair has done harm.", ZH: "叢集恢復了，但這次修復造成了損害。"}
	staleCache = lang.Text{EN: "taking orders, with a stale cache", ZH: "正常接單，但快取已過時"}
	hopeless   = lang.Text{
		EN: "The shop's data is in no member and no backup. Unless you have a copy elsewhere, the cluster cannot be saved.",
		ZH: "成員和備份裡都沒有網店的資料了。除非你在別處留了副本，否則叢集已經無法挽救。",
	}
)

// check observes the cluster and the shop, adds the result to the history, and reports whether both are healthy.
func (d *Drill) check(ctx context.Context) bool {
	seen := d.observe(ctx)
	isHopeless := seen.isHopeless(d.Dir)

	d.shop.mu.Lock()
	failure, log := cmp.Or(d.shop.failure, d.shop.unreported), slices.Clone(d.shop.log)
	d.shop.unreported = nil
	d.shop.mu.Unlock()

	sentence, hasProblem := seen.problem()
	if !hasProblem && d.unresolved != nil {
		sentence, hasProblem = d.unresolved()
	}
	switch {
	case isHopeless:
		sentence = hopeless
	case !hasProblem && failure != nil:
		sentence = shopFails
	case !hasProblem:
		sentence = serviceIsBack
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	h := &d.history
	if h.Postmortem != nil { // the drill was finished during this check
		return false
	}

	for _, danger := range d.dangers(seen) {
		if !slices.Contains(h.dangers, danger) {
			h.dangers = append(h.dangers, danger)
		}
	}
	h.Sentence, h.IsHopeless, h.ShopLog = sentence, isHopeless, log
	h.Elapsed = time.Since(h.began)
	for i, m := range seen.members {
		span, detail := m.describe()
		h.extend(i, m.name, span, detail)
	}
	span, detail := describeShop(failure)
	h.extend(len(seen.members), "shop", span, detail)
	return sentence == serviceIsBack
}

// extend continues lane i up to the present, and begins a new span if the role or the term has changed.
func (h *history) extend(i int, name string, now incident.Span, detail lang.Text) {
	if i == len(h.Lanes) {
		h.Lanes = append(h.Lanes, incident.Lane{Name: name, Spans: []incident.Span{now}})
	}
	lane := &h.Lanes[i]
	lane.Detail = detail

	last := &lane.Spans[len(lane.Spans)-1]
	last.To = h.Elapsed
	if last.Role != now.Role || last.Term != now.Term {
		now.From, now.To = h.Elapsed, h.Elapsed
		lane.Spans = append(lane.Spans, now)
	}
}

// describe returns the member's role, both for drawing and in words.
func (m memberView) describe() (incident.Span, lang.Text) {
	if m.status == nil {
		return incident.Span{Role: "down"}, lang.Text{EN: "no response", ZH: "沒有回應"}
	}

	span, word := incident.Span{Role: "follower", Term: m.status.RaftTerm}, lang.Text{EN: "follower", ZH: "Follower"}
	switch {
	case m.status.Leader == 0: // its status does not show the term in which it is campaigning
		span, word = incident.Span{Role: "candidate"}, lang.Text{EN: "no leader", ZH: "沒有Leader"}
	case m.status.Leader == m.status.Header.MemberId:
		span.Role, word = "leader", lang.Text{EN: "leader", ZH: "Leader"}
	case m.status.IsLearner:
		word = lang.Text{EN: "learner", ZH: "Learner"}
	}
	detail := lang.Text{EN: "%s · term %d · revision %d", ZH: "%s · 任期%d · revision %d"}
	return span, detail.With(word, m.status.RaftTerm, m.status.Header.Revision)
}

func describeShop(failure error) (incident.Span, lang.Text) {
	if failure != nil {
		return incident.Span{Role: "failing"}, lang.Text{EN: "orders fail", ZH: "下單失敗"}
	}
	return incident.Span{Role: "working"}, lang.Text{EN: "taking orders", ZH: "正常接單"}
}

// cacheDelay is how long the shop's cache may take to catch up before it counts as stale.
const cacheDelay = 2 * time.Second

// conclude writes the postmortem. It returns false if the cluster turns out to have a problem again.
func (d *Drill) conclude(ctx context.Context) bool {
	d.shop.ordering.Lock()
	defer d.shop.ordering.Unlock()
	seen := d.observe(ctx)
	if _, hasProblem := seen.problem(); hasProblem {
		return false
	}

	data := seen.members[0].data
	waiting, cancel := context.WithTimeout(ctx, cacheDelay)
	defer cancel()
	_ = poll(waiting, "the cache", func() bool { return d.shop.staleKeys(data) == 0 }) // Stale has the result
	p := &incident.Postmortem{Stale: d.shop.staleKeys(data), Hazards: d.hazards(seen)}

	d.shop.mu.Lock()
	if d.shop.hasMischarged {
		p.Hazards = append(p.Hazards, soldAtWrongPrices)
	}
	p.Downtime, p.Acknowledged = d.shop.downtime, len(d.shop.acknowledged)
	for key := range differences(d.shop.acknowledged, data) {
		if normalizePrice(data[key]) == d.shop.acknowledged[key] {
			continue // The reader has typed in the same amount.
		}
		p.Lost++
		if !d.unavoidable[key] {
			p.Avoidable++
		}
	}
	d.shop.mu.Unlock()

	d.mu.Lock()
	defer d.mu.Unlock()
	p.Hazards = slices.Concat(d.history.dangers, p.Hazards)
	d.history.Sentence, d.history.Postmortem = repaired, p
	if p.Findings()[0].IsHarm {
		d.history.Sentence = harmed
	}
	if p.Stale > 0 {
		d.history.Lanes[len(seen.members)].Detail = staleCache
	}
	return true
}

var (
	stillForced = lang.Text{
		EN: "`%s.yml` still has `force-new-cluster: true`. Remove that line, or the member will throw out the other two at its next start.",
		ZH: "`%s.yml`裡還留著`force-new-cluster: true`。要刪掉這一行，否則這個成員下次啟動時，又會把另外兩個踢出叢集。",
	}
	oldIdentity = lang.Text{
		EN: "%s came back under its old ID, without its log. It had forgotten its votes and the entries that it had confirmed, so an election could have lost acknowledged writes.",
		ZH: "%s丟了日誌，卻沿用舊ID回到了叢集。它忘記了自己投過的票和確認過的條目，這期間如果發生選舉，已確認的寫入就可能丟失。",
	}
	wasSplit = lang.Text{
		EN: "For a while, %s each led a cluster of its own, and each could acknowledge writes. Joining such clusters again keeps the writes of only one.",
		ZH: "%s曾經同時各自領導一個叢集，而且都能確認寫入，也就是發生了腦裂。重新合併時，只有一邊的寫入能保留下來。",
	}
	stillDamaged = lang.Text{
		EN: "%s is the member whose database was damaged, and it is still in service. Replace it, because you cannot know what else its disk has changed.",
		ZH: "%s的資料庫損壞過，卻仍在提供服務。應該替換它，因為誰也不知道它的磁碟還改壞了什麼。",
	}
	fillsAgain = lang.Text{
		EN: "On %s, automatic compaction is off, or keeps more history than the quota holds. The job writes about 15 MB a minute, so its next runs will fill the quota, or the disk. Only the leader compacts, so every member needs a retention that fits into its quota twice.",
		ZH: "%s沒有開啟自動壓縮，或者保留的歷史超出了配額。任務每分鐘寫入約15 MB，再跑下去還會把配額或磁碟寫滿。自動壓縮只由Leader發起，所以每個成員都要開啟，而且配額要裝得下兩個保留期的寫入。",
	}
	quotaTooHigh = lang.Text{
		EN: "On %s, the quota is turned off, or is above the runbook's limit of 8 GiB. The database can then fill the disk, or grow so large that defragmenting it or replacing a member takes too long.",
		ZH: "%s的配額被關閉了，或者超過了維運手冊規定的上限8 GiB。這樣一來，資料庫可能寫滿磁碟，也可能變得太大，導致碎片整理和替換成員耗時過長。",
	}
	soldAtWrongPrices = lang.Text{
		EN: "The shop took orders at prices that were made up or out of date. Correcting a price does not correct those orders, so check the values before the shop can read them.",
		ZH: "網店按編造的或過時的價格接了單。事後改對價格，也改不了已經成交的訂單，所以要先核對，再讓網店讀到這些值。",
	}
	compactedTooSoon = lang.Text{
		EN: "You compacted the history while the prices were missing. It held their latest values, so the runbook puts deleted keys back first.",
		ZH: "價格還沒找回，你就壓縮了歷史，而它們最新的值就在歷史裡。按維運手冊，要先找回誤刪的鍵。",
	}
	notRestarted = lang.Text{
		EN: "The files of %s were changed after the last start by systemctl. A change takes effect only at a start, so what runs may not be what the files say.",
		ZH: "上次用systemctl啟動之後，%s的檔案又被改過。改動要重新啟動才生效，所以實際運行的和檔案裡寫的未必一致。",
	}
	wasForced = lang.Text{
		EN: "%s was started with `force-new-cluster`. That rewrites a member's log and throws out the others, so the runbook forces only a scratch member, which runs on a copy.",
		ZH: "%s曾經帶著`force-new-cluster`啟動。這個參數會改寫成員的日誌，並把其他成員踢出叢集，所以維運手冊只允許把它用在臨時成員上，改動的只是一份副本。",
	}
	wasAlone = lang.Text{
		EN: "For a while, %s was the only voter, so the cluster could acknowledge writes that were on a single disk. The runbook replaces one member at a time, or restores all three together.",
		ZH: "叢集一度只有%s一個投票者，這期間的寫入只存到一塊磁碟上就會得到確認。按維運手冊，應該每次只替換一個成員，或者三個成員一起恢復。",
	}
	lostMajority = lang.Text{
		EN: "You stopped healthy members, so for a while fewer than two were running. The runbook stops one member at a time, while the other two keep serving.",
		ZH: "你停掉了健康的成員，叢集一度湊不成多數派。按維運手冊，每次只能停一個成員，另外兩個要繼續提供服務。",
	}
	needlessRebuild = lang.Text{
		EN: "You rebuilt the cluster, although the incident had left a majority with the right data. A rebuild discards the history, and every write that its copy lacks.",
		ZH: "事故之後，多數成員的資料仍然完好，你卻重建了叢集。重建會丟掉全部歷史，以及所選副本中沒有的寫入。",
	}
	notVerifying = lang.Text{
		EN: "`shop.yml` turns off the verification of certificates. The shop would send its orders to anyone who poses as etcd.",
		ZH: "`shop.yml`裡設了不驗證伺服器。任何人只要冒充etcd，就能收到網店的訂單。",
	}
)

// dangers lists what puts acknowledged writes at risk at this moment. The postmortem reports it even if it was
// corrected later, and nothing was lost.
func (d *Drill) dangers(seen observation) (all []lang.Text) {
	if leaders := seen.leaders(); len(leaders) > 1 {
		all = append(all, wasSplit.With(enumerate(leaders)))
	}

	running := 0
	for _, m := range seen.members {
		if m.isActive || m.status != nil {
			running++
		}
		if m.start.isForced {
			all = append(all, wasForced.With(m.name))
		}
		if m.follows(m) && len(m.voters) == 1 {
			all = append(all, wasAlone.With(m.name))
		}
		lostItsLog := m.start.isEmpty || slices.Contains(d.emptied, m.name)
		if lostItsLog && m.data != nil && d.cluster.Member(m.name).ID == ids.ID(m.status.Header.MemberId) {
			all = append(all, oldIdentity.With(m.name))
		}
		if m.hash != nil && m.hash.CompactRevision > 0 && m.data[pricePrefix+"tea"] == "" {
			all = append(all, compactedTooSoon)
		}
	}

	// With expired certificates, no member responds, and the runbook stops such members to copy their data.
	if running < 2 && !d.fault.needsRebuild && !d.fault.usesTLS {
		all = append(all, lostMajority)
	}
	return all
}

// hazards lists the trouble that a repair has left behind, although the cluster is healthy. It judges the files,
// which decide what happens after the next start, and names each unit that was started with other settings.
func (d *Drill) hazards(seen observation) (all []lang.Text) {
	if !d.fault.needsRebuild && seen.members[0].status.Header.ClusterId != d.clusterID {
		all = append(all, needlessRebuild)
	}

	var growing, unlimited, changed []string
	for _, m := range seen.members {
		files := d.readSettings(m.name)
		if files.isForced {
			all = append(all, stillForced.With(m.name))
		}
		if d.damaged == ids.ID(m.status.Header.MemberId) {
			all = append(all, stillDamaged.With(m.name))
		}
		if d.needsCompaction && !files.holdsHistory() {
			growing = append(growing, m.name)
		}
		if files.quota < 0 || files.quota > quota.RecommendedMaxBytes {
			unlimited = append(unlimited, m.name)
		}
	}
	if growing != nil {
		all = append(all, fillsAgain.With(enumerate(growing)))
	}
	if unlimited != nil {
		all = append(all, quotaTooHigh.With(enumerate(unlimited)))
	}

	for _, unit := range slices.Sorted(maps.Keys(d.units)) {
		if d.readSettings(unit) != d.lastStart(unit).settings {
			changed = append(changed, unit)
		}
	}
	if changed != nil {
		all = append(all, notRestarted.With(enumerate(changed)))
	}

	if d.readSettings("shop").shop.SkipVerify {
		all = append(all, notVerifying)
	}
	return all
}
