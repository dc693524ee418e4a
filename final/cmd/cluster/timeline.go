package main

import (
	"cmp"
	"fmt"
	"slices"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
)

// A timeline shows the path of a request through a cluster. For each member, the timeline has one row
// per layer that the request passed through. It is drawn by
// final/course/companion/static/live-timeline.js.
type timeline struct {
	Index    uint64   `json:"index"` // index of the request's log entry, or 0 if it has none
	Term     uint64   `json:"term"`
	Revision int64    `json:"revision"` // revision that the request created, or 0
	Rows     []row    `json:"rows"`
	Hops     []point  `json:"hops"` // in chronological order
	Links    []link   `json:"links"`
	Untraced []string `json:"untraced"` // members whose steps could not be recorded
}

type row struct {
	Member string `json:"member"`
	Layer  string `json:"layer"`
	Note   string `json:"note"` // outcome of the request in this layer
	Walk   string `json:"walk"` // ID of the walk (guided reading) that explains the note
}

type point struct {
	Row     int      `json:"row"`
	Millis  float64  `json:"ms"` // since the first hop
	Step    hop.Step `json:"step"`
	Meaning string   `json:"meaning"`
	File    string   `json:"file"`
	Line    int      `json:"line"`
	Walk    string   `json:"walk"`
}

// A link connects two hops, which are given as indexes into timeline.Hops.
type link struct {
	From int    `json:"from"`
	To   int    `json:"to"`
	Kind string `json:"kind"`
}

// kinds lists the pairs of steps that a [timeline] links, and the kind of each link. A "request" or a
// "reply" link leads to another member, whereas the other kinds of links stay within one member.
var kinds = map[[2]hop.Step]string{
	{hop.Sent, hop.Returned}:          "wait",
	{hop.Watching, hop.Delivered}:     "wait",
	{hop.Checked, hop.Replied}:        "wait",
	{hop.Proposed, hop.Answered}:      "wait",
	{hop.Waiting, hop.Woken}:          "wait",
	{hop.Watched, hop.Taken}:          "wait",
	{hop.Saving, hop.Saved}:           "disk",
	{hop.Received, hop.Saved}:         "disk",
	{hop.Replicated, hop.Received}:    "request",
	{hop.Confirming, hop.Questioned}:  "request",
	{hop.Acknowledged, hop.Committed}: "reply",
	{hop.Questioned, hop.Confirmed}:   "reply",
}

var (
	onDisks      = lang.Text{EN: "committed: %d of %d disks suffice", ZH: "已提交：%d個磁碟即可（共%d個）"}
	notWaitedFor = lang.Text{EN: "on disk, not waited for", ZH: "已寫入磁碟，不必等它"}
	newRevision  = lang.Text{EN: "makes revision %d", ZH: "產生revision %d"}
)

// newTimeline lays out the hops that [trail.Follow] returned, for a cluster with the given number of
// members.
func newTimeline(hops []hop.Hop, members int, untraced []string, in lang.Language) timeline {
	made := madeBy(hops)
	f := timeline{
		Index:    made.Index,
		Term:     made.Term,
		Revision: made.Revision,
		Rows:     rowsOf(hops),
		Links:    linksOf(hops),
		Untraced: untraced,
	}

	passed := map[hop.Step]int{}
	for _, h := range hops {
		layer, walk, result := trail.Place(h.Step)
		at := slices.IndexFunc(f.Rows, func(r row) bool { return r.Member == h.Member && r.Layer == layer })
		f.Hops = append(f.Hops, point{
			Row:     at,
			Millis:  h.At.Sub(hops[0].At).Seconds() * 1000,
			Step:    h.Step,
			Meaning: trail.Meaning(h.Step).In(in),
			File:    h.File,
			Line:    h.Line,
			Walk:    walk,
		})

		passed[h.Step]++
		note := result.In(in)
		switch {
		case h.Step == hop.Committed && passed[hop.Saved] > members/2 && untraced == nil:
			note = fmt.Sprintf(onDisks.In(in), members/2+1, members)
		case h.Step == hop.Saved && passed[hop.Committed] > 0:
			note = notWaitedFor.In(in)
		case h.Step == hop.Applied && f.Revision > 0:
			note = fmt.Sprintf(newRevision.In(in), f.Revision)
		}
		if note != "" || f.Rows[at].Walk == "" {
			f.Rows[at].Note, f.Rows[at].Walk = note, walk
		}
	}
	return f
}

// madeBy examines the hops of one request. It returns the index and term of the request's log entry, and
// the revision that the request created. Fields that do not apply to the request are 0.
func madeBy(hops []hop.Hop) (ids hop.IDs) {
	for _, h := range hops {
		ids.Revision = cmp.Or(ids.Revision, h.Revision)
		if ids.Index == 0 && h.Term != 0 {
			ids.Index, ids.Term = h.Index, h.Term
		}
	}
	return ids
}

// rowsOf returns the timeline rows that are needed to show the hops. The client's row comes first,
// followed by the rows of the member that the client contacted, and then by those of the other
// members in order of name.
func rowsOf(hops []hop.Hop) (rows []row) {
	var members []string
	for _, h := range hops {
		members = append(members, h.Member)
		layer, _, _ := trail.Place(h.Step)
		rows = append(rows, row{Member: h.Member, Layer: layer})
	}

	order := func(r row) string {
		return fmt.Sprint(min(slices.Index(members, r.Member), 2), r.Member, slices.Index(trail.Layers, r.Layer))
	}
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(order(a), order(b)) })
	return slices.Compact(rows)
}

// linksOf links each pair of hops whose steps are listed in the kinds table, unless either step occurs
// again between the two hops. If a follower acknowledges an entry that is already committed, the
// acknowledgment gets no link, which shows that the leader did not wait for that follower.
func linksOf(hops []hop.Hop) []link {
	links := []link{}
	for i, from := range hops {
		for j := i + 1; j < len(hops); j++ {
			to := hops[j]
			kind := kinds[[2]hop.Step{from.Step, to.Step}]
			crossesMembers := kind == "request" || kind == "reply"
			if kind == "" || crossesMembers != (from.Member != to.Member) {
				continue
			}

			repeats := func(h hop.Hop) bool {
				return h.Step == from.Step && h.Member == from.Member || h.Step == to.Step && h.Member == to.Member
			}
			// A reply can only go to a member that sent a request. If the member that sent the request
			// was not traced, the reply is left without a link.
			asks := func(h hop.Hop) bool {
				return h.Member == to.Member && (h.Step == hop.Replicated || h.Step == hop.Confirming)
			}
			if !slices.ContainsFunc(hops[i+1:j], repeats) && (kind != "reply" || slices.ContainsFunc(hops[:i], asks)) {
				links = append(links, link{From: i, To: j, Kind: kind})
			}
		}
	}
	return links
}
