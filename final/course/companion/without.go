package companion

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/final/course/walk"
)

// A bugRun is a run of a demo with a deliberate bug in the code. The run shows what goes wrong when a rule
// is left out. Planting the bug requires a compiler, so go generate records these runs in advance.
type bugRun struct {
	moment        // the step at which this run diverges from the correct run
	With   string `json:"with"` // the name of the demo with the correct run
	Main   bool   `json:"main"` // whether the walk's section "Without this rule" is about this bug; pressing w plays it
	Code   *code  `json:"-"`    // the function that contains the bug
}

// bugRuns returns a recorded run for each planted bug that appears in the walk's animation.
func (c *companion) bugRuns(p *page, w walk.Walk) []bugRun {
	all := []bugRun{}
	seen := map[string]bool{}
	for _, cue := range w.Cues {
		if cue.Bug == "" || seen[cue.Bug] {
			continue
		}
		seen[cue.Bug] = true
		divergence, err := c.findMoment(cue)
		if err != nil {
			continue
		}

		correct := cue.Chapter + "/" + cue.Script
		if demo, err := scenario.DemoOf(cue.Script, cue.Paragraph); err == nil {
			correct = demo.Name
		}
		all = append(all, bugRun{
			moment: divergence,
			With:   correct,
			Main:   w.SectionAt(cue.Line).Kind == walk.Without,
			Code:   c.changedCode(p, cue.Bug),
		})
	}
	return all
}

// PageWithout returns the address, without its leading slash, at which a walk or a lesson shows the picture of a run
// with the given planted bug. It reports whether there is such a picture.
func PageWithout(project fs.FS, bug string, l lang.Language) (address string, ok bool) {
	c := &companion{Options: Options{Project: project}}
	walks, _ := walk.Read(project, l)          // a page with mistakes is left out
	for _, w := range slices.Backward(walks) { // a chapter's walks say more about a bug than its lesson does
		english, _ := c.english(w)
		for i, cue := range slices.Backward(english.Cues) { // the last cue shows the damage
			if cue.Bug == bug {
				at, err := c.findMoment(cue)
				section := sectionID(w, w.SectionAt(w.Cues[i].Line))
				return fmt.Sprintf("%s/%s?demo=%s&step=%d#%s", l, w.File(), at.Demo, at.Step, section), err == nil
			}
		}
	}
	return "", false
}

// changedCode returns a diff of the function that the planted bug with the given ID modifies. It returns
// nil if the text that the bug replaces is missing, as it may be in a student's lab workspace.
func (c *companion) changedCode(p *page, id string) *code {
	bugs, _ := c.bugs() // without them, the page only lacks the diff
	bug := bugs[id]
	declared, _ := walk.Declarations(c.Project, bug.Path())
	for _, symbol := range slices.Sorted(maps.Keys(declared)) {
		d := declared[symbol]
		if bug.Find == "" || !strings.Contains(d.Source, bug.Find) {
			continue
		}

		planted := strings.Replace(d.Source, bug.Find, bug.Replace, 1)
		before := newCode(p, d.File, c.comments().Translate(d.Source, p.In), d.FirstLine)
		after := newCode(p, d.File, c.comments().Translate(planted, p.In), d.FirstLine)
		before.Lines = changes(before.Lines, after.Lines)
		return &before
	}
	return nil
}

// changes returns a diff of two versions of some code that differ in one place. The result consists of the common
// beginning, the lines that were cut, the lines that were added, and the common end.
func changes(old, now []codeLine) []codeLine {
	same := func(a, b codeLine) bool {
		return strings.TrimSpace(string(a.HTML)) == strings.TrimSpace(string(b.HTML))
	}
	head, tail := 0, 0
	for head < min(len(old), len(now)) && same(old[head], now[head]) {
		head++
	}
	for head+tail < min(len(old), len(now)) && same(old[len(old)-1-tail], now[len(now)-1-tail]) {
		tail++
	}

	cut, added := old[head:len(old)-tail], now[head:len(now)-tail]
	for i := range cut {
		cut[i].Change = "cut"
	}
	for i := range added {
		added[i].Change = "added"
	}
	return slices.Concat(old[:head], cut, added, old[len(old)-tail:])
}
