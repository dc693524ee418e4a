package main

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch05-wal-snap/simdisk"
)

var columns = lang.Text{
	EN: "Left: each call to the disk. Right: what a restart finds if the power fails after that call.",
	ZH: "左欄：對磁碟的每一次呼叫。右欄：如果在這次呼叫之後斷電，重新啟動時讀到什麼。",
}

// seeds is how often each power failure is tried. The seed decides which unsynced changes survive.
const seeds = 32

// powerCuts is an experiment: the power fails after each call that an action makes to the disk.
type powerCuts struct {
	segmentBytes int64
	before       func(*member) error
	action       func(*member) error
	restart      func(*member) (found string, err error)
}

// show prints a line for each call, with all results that a restart had.
func (p powerCuts) show(story lang.Story) error {
	story.Explain(columns)
	_, calls, err := p.run(0, -1)
	if err != nil {
		return err
	}
	for i, call := range calls {
		found := map[string]bool{}
		for seed := range uint64(seeds) {
			m, _, err := p.run(seed, i+1)
			if err != nil && !errors.Is(err, simdisk.ErrStopped) {
				return err
			}
			m.disk.PowerCut(simdisk.InOrder)
			found[result(p.restart(m))] = true
		}
		story.Show("%-11s %-22s  %s", call.Op, short(call.Path), strings.Join(slices.Sorted(maps.Keys(found)), " | "))
	}
	return nil
}

// run runs the action on a new disk, which stops after limit calls; with -1 it does not stop.
func (p powerCuts) run(seed uint64, limit int) (m *member, calls []simdisk.Call, err error) {
	m = newMember(seed, p.segmentBytes)
	if err := p.before(m); err != nil {
		return nil, nil, err
	}
	m.disk.SetBefore(func(call simdisk.Call) error {
		if len(calls) == limit {
			m.disk.Stop()
		} else {
			calls = append(calls, call)
		}
		return nil
	})
	defer m.disk.SetBefore(nil)
	err = p.action(m)
	return m, calls, err
}
