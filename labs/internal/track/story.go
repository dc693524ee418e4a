package track

import (
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/report"
	"insideetcd/labs/internal/texts"
)

// These constants limit the number of steps that [Failure.Short] returns, and the width of their lines.
const (
	shortSteps   = 20
	shortColumns = 110
)

// Short returns the last few steps before the failure, skipping the steps that are marked as routine. It
// abbreviates all but the very last step, which may contain a stack trace.
func (f *Failure) Short() (steps []Step) {
	for _, s := range slices.Backward(f.Story) {
		if s.Routine || len(steps) == shortSteps {
			continue
		}
		if len(steps) > 0 {
			s.Lines = abbreviate(s.Lines)
		}
		steps = append(steps, s)
	}
	slices.Reverse(steps)
	return steps
}

// abbreviate truncates lines. If a node sent the same message to several peers, it is shown once, as in "→ S2,S3 …".
func abbreviate(lines []string) (short []string) {
	previous := "" // the body of the message in the previous line
	for _, line := range lines {
		message, isSent := strings.CutPrefix(line, "→ ")
		peer, body, _ := strings.Cut(message, " ")
		if last := len(short) - 1; isSent && body == previous {
			short[last] = strings.TrimSuffix(short[last], " "+body) + "," + peer + " " + body
			continue
		}

		short = append(short, line)
		previous = ""
		if isSent {
			previous = body
		}
	}

	for i, line := range short {
		short[i] = strings.TrimRight(lang.Fit(line, shortColumns), " ")
	}
	return short
}

// Tell formats steps for a terminal. The first line of each step shows the time in ticks, the node and the
// event. Indented lines below it show what the node did in response.
func Tell(steps []Step) string {
	var text strings.Builder
	for _, s := range steps {
		who := "--"
		if s.Node != 0 {
			who = fmt.Sprint("S", s.Node)
		}
		fmt.Fprintf(&text, " %7.2f  %s  %s\n", s.Tick, who, strings.Join(s.Lines, "\n"+strings.Repeat(" ", 16)))
	}
	return report.Printable(text.String())
}

// Summary returns a message that names the broken rule and explains how it was broken.
func (f *Failure) Summary(in lang.Language) string {
	text := fmt.Sprintf(texts.RuleBroken.In(in), f.Rule, f.Meaning)
	return text + "\n\n" + report.Printable(f.Detail)
}

// WriteHTML writes all the steps that led to the failure as a self-contained web page, with a column for
// each node.
func (f *Failure) WriteHTML(w io.Writer, in lang.Language) error {
	var nodes []int
	for id := 1; id <= f.Nodes; id++ {
		nodes = append(nodes, id)
	}
	return page.Execute(w, map[string]any{
		"Failure":     f,
		"Nodes":       nodes,
		"In":          in,
		"Summary":     f.Summary(in),
		"ShowRoutine": texts.ShowRoutine.In(in),
	})
}

var pageFuncs = template.FuncMap{
	"isLog": func(line string) bool { return strings.HasPrefix(line, LogMark) },
}

var page = template.Must(template.New("").Funcs(pageFuncs).Parse(`<!doctype html>
<html lang="{{.In}}">
<meta charset="utf-8">
<title>{{.Failure.Rule}}</title>
<style>
:root { color-scheme: light dark; font: 14px system-ui }
pre { white-space: pre-wrap }
table { border-collapse: collapse; table-layout: fixed; width: 100%; font: 12px ui-monospace, monospace }
th { position: sticky; top: 0; background: Canvas }
th:first-child { width: 5em }
td { border: 1px solid #8883; padding: 2px 6px; vertical-align: top; overflow-wrap: anywhere }
td div:first-child { font-weight: bold }
tr:last-child { background: #f332 }
.log { color: #2a8 }
.judge { background: #fb03 }
body:not(:has(:checked)) .routine { display: none }
</style>
<pre>{{.Summary}}</pre>
<label><input type="checkbox"> {{.ShowRoutine}}</label>
<table>
<tr><th>tick{{range .Nodes}}<th>S{{.}}{{end}}
{{range $step := .Failure.Story -}}
<tr{{if .Routine}} class="routine"{{end}}><td>{{printf "%.2f" .Tick}}
	{{- if .Node}}
		{{- range $node := $.Nodes}}<td>
			{{- if eq $node $step.Node}}
				{{- range $step.Lines}}<div{{if isLog .}} class="log"{{end}}>{{.}}</div>{{end}}
			{{- end}}
		{{- end}}
	{{- else}}<td class="judge" colspan="{{$.Failure.Nodes}}">{{index .Lines 0}}
	{{- end}}
{{end}}</table>
`))
