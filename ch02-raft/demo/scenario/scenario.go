// Package scenario explains Raft with scripts: in the cluster of a script nothing happens except
// through its commands. Below each command are the events that it caused. So a script with its
// output describes the protocol, and also tests it: [Run] plays a script and compares.
//
// A script is a sequence of comments, commands and outputs, in the format of
// cockroachdb/datadriven:
//
//	# The election timer of S1 runs out first. It asks the others for their votes.
//	#zh S1的選舉計時器最先到期，它請其他節點投票。
//	campaign 1
//	deliver
//	----
//	S1 pre-candidate, term 0
//	…
//
// Comments are in two languages, see [In]. Without a command cluster there are three servers with
// default settings. Commands (N: a server; arguments in brackets are optional; FILTER: any of
// n=COUNT from=N to=N kind=NAME seq=NUMBER):
//
//	cluster nodes=3 [heartbeat=1] [seed=1] [prevote] [checkquorum] [lease]
//	show|hide WORD…          which events are printed: messages sends terms roles saves commits
//	                         applies rules requests; at first all but sends, terms, saves and rules
//	tick N [COUNT]           N's clock ticks, no message arrives
//	run COUNT                all clocks tick, all messages arrive, COUNT times
//	campaign N               N's clock ticks until it asks for votes
//	elect N                  the same, and messages arrive until N leads
//	deliver [FILTER]         messages arrive, and with no FILTER also what they lead to
//	drop [FILTER]            messages are lost
//	wire                     lists the messages under way
//	partition 1 2 | 3 4 5    groups that cannot reach each other; messages between them are lost
//	isolate N | cut FROM TO  N reaches no other server | one direction only
//	heal                     all cuts end
//	slow N | sync N | fast N N's writes are not finished before sync N, or fast N
//	crash N [keep=RECORDS]   N stops; the first RECORDS (0) of what it is writing survive
//	restart N
//	propose N KEY=VALUE      a client writes at N
//	read N KEY [local]       a client reads; local: N answers from its own state, without asking others
//	timeout REQUEST          the client stops waiting for request number REQUEST
//	transfer N TO            N is asked to hand over the leadership
//	compact N                N makes a snapshot and removes the log before it
//	log | status | state | history
//	expect leader N | no leader | role N ROLE | term N T | commit N INDEX | applied N INDEX |
//	       last N INDEX | first N INDEX | value N KEY=VALUE | answer REQUEST WORD |
//	       wire COUNT | linearizable | not linearizable
//
// A violated invariant is printed where it happens, and ends the script.
//
// Chapter 3 has scripts in the same format, with other commands. Its player is also built on [Replay] and [Execute].
//
// For a picture, [Scene.Record] returns every step of a script as plain values: scene.go, record.go. There a paragraph
// has a short title, from a comment that is not printed: "#= English | 中文".
package scenario

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
)

//go:embed testdata
var files embed.FS

// Names returns the scripts of this package, sorted.
func Names() []string {
	found, err := fs.Glob(files, "testdata/*.txt")
	if err != nil {
		panic(err) // the pattern is a constant
	}
	for i, name := range found {
		found[i] = strings.TrimSuffix(path.Base(name), ".txt")
	}
	return found
}

// Text returns the script with this name. The error lists the known names.
func Text(name string) (string, error) {
	text, err := files.ReadFile("testdata/" + name + ".txt")
	if err != nil {
		return "", fmt.Errorf("scenario: there is no script %q; there are %s", name, strings.Join(Names(), ", "))
	}
	return string(text), nil
}

// In returns the script with the comments of one language: English ones begin with "#", Chinese
// ones with "#zh".
func In(script string, language lang.Language) string {
	var out strings.Builder
	for line := range strings.Lines(script) {
		chinese, isChinese := strings.CutPrefix(line, "#zh")
		switch {
		case isChinese && language != lang.English:
			out.WriteString("#" + lang.Text{ZH: chinese}.In(language))
		case isChinese, strings.HasPrefix(line, "#="), language != lang.English && strings.HasPrefix(line, "#"):
		default:
			out.WriteString(line)
		}
	}
	return out.String()
}

// Run plays a script and returns it with the output of the engine. The error contains failed
// expectations, violated invariants, and outputs that differ from the recorded ones.
func Run(engine sim.Engine, script string) (output string, err error) {
	return Replay(script, NewPlayer(engine).Play)
}

// Replay is Run for any player of scripts in this format: play returns the output of the commands of a step.
func Replay(script string, play func(commands string) (string, error)) (output string, err error) {
	var out strings.Builder
	var problems []error
	for _, b := range blocks(script) {
		out.WriteString(b.comment)
		if b.command == "" {
			continue
		}
		got, err := play(b.command)
		if err != nil {
			problems = append(problems, err)
		}
		fmt.Fprintf(&out, "%s\n----\n%s", b.command, got)
		if b.recorded && strings.TrimRight(got, "\n") != strings.TrimRight(b.output, "\n") {
			problems = append(problems, fmt.Errorf("scenario: %q led to\n%s\ninstead of\n%s", b.command, got, b.output))
		}
	}
	return out.String(), errors.Join(problems...)
}

// block is a command with the comment before and the output after it.
type block struct {
	comment  string // comments and empty lines before it
	command  string // one or more lines
	recorded bool
	output   string
}

// blocks cuts a script into its commands. Output ends with an empty line.
func blocks(script string) []block {
	var list []block
	var b block
	inOutput := false
	for line := range strings.Lines(script) {
		text := strings.TrimRight(line, "\r\n")
		switch {
		case inOutput && text != "":
			b.output += text + "\n"
		case inOutput:
			list = append(list, b)
			b = block{comment: "\n"}
			inOutput = false
		case text == "----":
			b.recorded, inOutput = true, true
		case b.command == "" && (text == "" || strings.HasPrefix(text, "#")):
			b.comment += text + "\n"
		case text == "":
			list = append(list, b)
			b = block{comment: "\n"}
		default:
			b.command = strings.TrimPrefix(b.command+"\n"+text, "\n")
		}
	}
	return append(list, b)
}
