package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pmezard/go-difflib/difflib"
)

// Judge compares the transcripts that a scenario produced with each combination of etcdctl and server.
// A step can carry a mark, which says that our server or our etcdctl is meant to differ from Debian's.
// The reasons map holds the explanation for each mark. Judge returns a message for each violation of
// these rules:
//
//	J1  Replacing Debian's server or etcdctl with ours does not change the output of a step, unless
//	    the step is marked for that program.
//	J2  If a step is marked, the replacement does change its output, and the mark has a reason.
//	J3  Each output contains the text that the script requires.
//	J4  Every transcript contains more than just placeholders and success statuses.
func Judge(s Scenario, played map[Combo]Transcript, reasons map[string]string) []string {
	for combo, t := range played {
		if len(t) != len(s.Steps) {
			return []string{fmt.Sprintf("J1: the script has %d steps, but the transcript of %s has %d",
				len(s.Steps), combo, len(t))}
		}
	}

	var complaints []string
	for i, step := range s.Steps {
		outputs := map[Combo]string{}
		for combo, t := range played {
			outputs[combo] = t[i].Output
		}
		j := judgment{step: step, outputs: outputs}
		j.compare(ServerAxis, step.Differs, reasons)
		j.compare(ClientAxis, step.CtlDiffers, reasons)
		j.checkRequiredText()
		complaints = append(complaints, j.complaints...)
	}

	if !allShowSomething(played) {
		complaints = append(complaints, "J4: the masks hide the whole output, so the scenario proves nothing")
	}
	return complaints
}

// A judgment checks the outputs that one step of a script produced with each combination of etcdctl and
// server. It collects a message for each violation of the rules listed in the documentation of [Judge].
type judgment struct {
	step       Step
	outputs    map[Combo]string
	complaints []string
}

func (j *judgment) complain(rule, format string, args ...any) {
	where := fmt.Sprintf("%s: line %d: %s: ", rule, j.step.Line, j.step.Text)
	j.complaints = append(j.complaints, where+fmt.Sprintf(format, args...))
}

// compare checks how the step's output changes when Debian's server or etcdctl, as selected by axis, is
// replaced with ours. If mark is empty, the output must stay the same. Otherwise, mark is the ID of an
// intentional difference in DIFFERS.md, and the output must change. These are rules J1 and J2 of [Judge].
func (j *judgment) compare(axis Axis, mark string, reasons map[string]string) {
	all := pairs(j.outputs, axis)
	same := func(p [2]Combo) bool { return j.outputs[p[0]] == j.outputs[p[1]] }
	differing := slices.DeleteFunc(slices.Clone(all), same)

	switch {
	case mark == "":
		for _, p := range differing {
			j.complain("J1", "the %s differ: %s, %s", axis, p[0], p[1])
		}
	case reasons[mark] == "":
		j.complain("J2", "mark %q has no row in DIFFERS.md", mark)
	case len(all) == 0:
		j.complain("J2", "marked %s, but the scenario does not compare the %s", mark, axis)
	case len(differing) == 0:
		j.complain("J2", "marked %s, but the %s give the same output; remove the mark", mark, axis)
	}
}

// checkRequiredText checks that each output contains the text that the script requires for this step
// (rule J3 of [Judge]).
func (j *judgment) checkRequiredText() {
	for _, combo := range inOrder(j.outputs) {
		want := slices.Clone(j.step.Want)
		if combo == Reference {
			want = append(want, j.step.WantDebian...)
		}
		serverApplies := j.step.Differs == "" || combo.Server == Ours
		clientApplies := j.step.CtlDiffers == "" || combo.Client == Ours
		if serverApplies && clientApplies {
			want = append(want, j.step.WantOurs...)
		}

		for _, text := range want {
			if !strings.Contains(j.outputs[combo], text) {
				j.complain("J3", "the output of %s does not contain %q", combo, text)
			}
		}
	}
}

var (
	successLine   = regexp.MustCompile(`(?m)^\[(exit 0|OK)\]$`)
	letterOrDigit = regexp.MustCompile(`[\p{L}\p{N}]`)
)

func allShowSomething(played map[Combo]Transcript) bool {
	for _, t := range played {
		if !showsSomething(t) {
			return false
		}
	}
	return true
}

// showsSomething reports whether a transcript contains any text other than the placeholders inserted by
// a [Mask] and the status lines "[exit 0]" and "[OK]".
func showsSomething(t Transcript) bool {
	for _, entry := range t {
		rest := maskName.ReplaceAllString(entry.Output, "")
		rest = successLine.ReplaceAllString(rest, "")
		if letterOrDigit.MatchString(rest) {
			return true
		}
	}
	return false
}

// String formats the transcript as each command followed by its output.
func (t Transcript) String() string {
	var b strings.Builder
	for _, entry := range t {
		fmt.Fprintf(&b, "> %s\n%s", entry.Step.Text, entry.Output)
	}
	return b.String()
}

// Diff returns a unified diff between two transcripts. It labels the first one "reference" and the
// second one with the given name.
func Diff(reference, other Transcript, name string) string {
	text, err := difflib.GetUnifiedDiffString(difflib.UnifiedDiff{
		A:        difflib.SplitLines(reference.String()),
		B:        difflib.SplitLines(other.String()),
		FromFile: "reference",
		ToFile:   name,
		Context:  3,
	})
	if err != nil {
		return err.Error()
	}
	return text
}
