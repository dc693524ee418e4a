package main

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/localcluster"
)

// strip is the history as a lane for each member, and what has happened.
type strip struct {
	From   int64   `json:"from"`
	To     int64   `json:"to"`
	Lanes  []lane  `json:"lanes"`
	Events []event `json:"events"`
}

type lane struct {
	Name   string  `json:"name"`
	Spans  []span  `json:"spans"`
	Faults []int64 `json:"faults"`
}

type span struct {
	From int64  `json:"from"`
	To   int64  `json:"to"`
	Term uint64 `json:"term"`
	Role string `json:"role"`
}

type event struct {
	At   int64  `json:"at"`
	Text string `json:"text"`
}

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

// happened returns what was done to a member between two moments; the zero Text if nothing was.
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
	}
)
