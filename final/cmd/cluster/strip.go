package main

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/localcluster"
)

// A strip is the timeline on the web page that shows the cluster. It has one lane (a row) for each member, and a
// list of events. All times are in milliseconds since 1970.
type strip struct {
	From   int64   `json:"from"`
	To     int64   `json:"to"`
	Lanes  []lane  `json:"lanes"`
	Events []event `json:"events"`
}

// A lane is one row of the timeline, which shows the history of one member.
type lane struct {
	Name   string  `json:"name"`
	Spans  []span  `json:"spans"`
	Faults []int64 `json:"faults"` // the times at which the member went down or was partitioned
}

// A span is a period during which a member kept the same term and role.
type span struct {
	From int64  `json:"from"`
	To   int64  `json:"to"`
	Term uint64 `json:"term"`
	Role string `json:"role"`
}

// An event is a labeled point on the timeline.
type event struct {
	At   int64  `json:"at"`
	Text string `json:"text"`
}

// newStrip builds the timeline for a list of moments, which must not be empty.
func newStrip(all []moment, in lang.Language) strip {
	s := strip{From: all[0].At, To: all[len(all)-1].At, Lanes: make([]lane, len(all[0].Members)), Events: []event{}}
	before := all[0]
	for _, m := range all {
		for i, one := range m.Members {
			lane := &s.Lanes[i]
			lane.extend(one, m.At)

			what, isFault := happened(before.Members[i], one)
			if what.EN != "" {
				s.Events = append(s.Events, event{m.At, fmt.Sprintf(what.In(in), one.Name)})
			}
			if isFault {
				lane.Faults = append(lane.Faults, m.At)
			}
		}

		if m.Leader != "" && m.Term != before.Term {
			s.Events = append(s.Events, event{m.At, fmt.Sprintf(eventLeads.In(in), m.Leader)})
		}
		before = m
	}
	return s
}

// extend extends a member's row of the timeline to the given time. It starts a new span if the member's term or
// role has changed.
func (l *lane) extend(m member, at int64) {
	l.Name = m.Name
	if n := len(l.Spans); n > 0 {
		last := &l.Spans[n-1]
		last.To = at
		if last.Term == m.Term && last.Role == m.Role {
			return
		}
	}
	l.Spans = append(l.Spans, span{From: at, To: at, Term: m.Term, Role: m.Role})
}

// happened describes what happened to a member between two moments, such as being killed or reconnected. It
// returns the zero Text if nothing happened.
func happened(before, now member) (what lang.Text, isFault bool) {
	switch {
	case now.State != before.State:
		return eventOfState[now.State], now.State != localcluster.Running
	case now.Cut && !before.Cut:
		return eventCut, true
	case before.Cut && !now.Cut:
		return eventReconnected, false
	}
	return lang.Text{}, false
}

var (
	eventLeads       = lang.Text{EN: "%s leads", ZH: "%s成為Leader"}
	eventCut         = lang.Text{EN: "%s cut off", ZH: "%s斷線"}
	eventReconnected = lang.Text{EN: "%s reconnected", ZH: "%s恢復連線"}
	eventOfState     = map[localcluster.State]lang.Text{
		localcluster.Running: {EN: "%s started", ZH: "%s啟動"},
		localcluster.Stopped: {EN: "%s stopped", ZH: "%s停止"},
		localcluster.Killed:  {EN: "%s killed", ZH: "%s強制結束"},
		localcluster.Ended:   {EN: "%s exited", ZH: "%s意外結束"},
		removed:              {EN: "%s removed", ZH: "%s被移除"},
	}
)
