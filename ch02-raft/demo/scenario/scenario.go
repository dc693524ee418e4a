// Package scenario explains Raft with scripts. Nothing happens in a script's cluster unless a command
// makes it happen, and each command is followed by the events that it caused. A script therefore
// documents the protocol and also tests it, because [Run] plays the commands and compares the output.
//
// A script is a sequence of comments, commands and outputs, in the format of cockroachdb/datadriven:
//
//	# The election timer of S1 runs out first. It asks the others for their votes.
//	#zh S1的選舉計時器最先到期，它請其他節點投票。
//	campaign 1
//	deliver
//	----
//	S1 pre-candidate, term 0
//	…
//
// Comments are written in two languages (see [In]). A script that does not begin with a cluster
// command gets three servers with the default settings. A line of output that is written after "~ "
// is a detail, which [Print] omits from a brief story.
//
// In the following list of commands, N is a server and brackets mark optional arguments. A FILTER is
// any combination of n=COUNT, from=N, to=N, kind=NAME and seq=NUMBER.
//
//	cluster nodes=3 [heartbeat=1] [seed=1] [prevote] [checkquorum] [lease]
//	show|hide TOPIC…         choose which events are printed: messages, roles, commits, applies and
//	                         requests (shown by default), or sends, terms, saves and rules
//	tick N [COUNT]           tick N's clock without delivering any messages
//	run COUNT                tick all clocks and deliver all messages, COUNT times
//	campaign N               tick N's clock until it asks for votes
//	elect N                  campaign and deliver messages until N is the leader
//	deliver [FILTER]         deliver messages; with no FILTER, continue until there are none left
//	drop [FILTER]            lose messages
//	delay seq=NUMBER         hold up a message for 10 ticks while the cluster runs on its own (see [Act])
//	wire                     list the messages in flight
//	partition 1 2 | 3 4 5    split the servers into groups that cannot reach each other
//	isolate N                cut all links to and from N
//	cut FROM TO              cut one link, in one direction
//	heal                     restore all links
//	slow N                   hold up N's disk writes
//	sync N                   complete N's pending writes
//	fast N                   complete N's pending writes, and stop holding them up
//	crash N [keep=COUNT]     crash N; only COUNT of the records that it is writing survive (default 0)
//	crash N forget=COUNT     crash N, and make its disk lose the last COUNT entries, although they were synced
//	restart N                restart N from its disk
//	propose N KEY=VALUE      send a client's write to N
//	read N KEY [local]       send a client's read to N; with local, N does not consult other servers
//	timeout REQUEST          make the client stop waiting for the request with this number
//	transfer N TO            ask N to transfer leadership to TO
//	compact N                make N take a snapshot and discard the entries that it covers
//	log | status | state | history
//	expect leader N | no leader | role N ROLE | term N T | commit N INDEX | applied N INDEX |
//	       last N INDEX | first N INDEX | value N KEY=VALUE | answer REQUEST WORD |
//	       wire COUNT | linearizable | not linearizable
//
// If an invariant is violated, the violation is printed at that point and the script ends. After a crash
// with "forget", the script continues instead, in order to show the consequences.
//
// Chapter 3 has scripts in the same format but with different commands. The player for those scripts is
// also built on [Replay] and [Execute].
//
// [Demo.Record] captures every step of a script for an animation. The animation gives each paragraph
// a short title, which comes from an unprinted comment of the form "#= English | 中文".
package scenario

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim"
)

//go:embed testdata
var files embed.FS

// Names returns the names of the scripts in this package, sorted.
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

// Text returns the script with the given name. If there is none, the error lists the valid names.
func Text(name string) (string, error) {
	text, err := files.ReadFile("testdata/" + name + ".txt")
	if err != nil {
		return "", fmt.Errorf("scenario: there is no script %q; there are %s", name, strings.Join(Names(), ", "))
	}
	return string(text), nil
}

// In returns a copy of script that keeps only the comments in the given language. English comments
// begin with "#", and Chinese ones with "#zh".
func In(script string, language lang.Language) string {
	var out strings.Builder
	for line := range strings.Lines(script) {
		chinese, isChinese := strings.CutPrefix(line, "#zh")
		switch {
		case isChinese && language != lang.English:
			out.WriteString("#" + lang.Text{ZH: chinese}.In(language))
		case isChinese, strings.HasPrefix(line, "#="), language != lang.English && strings.HasPrefix(line, "#"):
			// Omit titles, and comments in the other language.
		default:
			out.WriteString(line)
		}
	}
	return out.String()
}

// Run plays a script, and returns the script's text with the actual output in place of the recorded
// output. The error reports failed expectations, violated invariants and any differences between the
// two outputs.
func Run(engine sim.Engine, script string) (output string, err error) {
	return Replay(script, NewPlayer(engine).Play)
}

// Replay is like [Run], but calls play to execute each block of commands and obtain the block's output.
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

// Print prints the output that [Replay] returned for script. For a brief story, it omits the comments, the
// commands and the details, so that only the main events remain.
func Print(story lang.Story, script, output string) {
	written := strings.Split(script, "\n\n")
	for i, paragraph := range strings.Split(output, "\n\n") {
		lines := strings.Split(strings.TrimSpace(paragraph), "\n")
		if dashes := slices.Index(lines, "----"); story.Brief && dashes >= 0 {
			lines = slices.DeleteFunc(lines[dashes+1:], func(line string) bool {
				return i < len(written) && strings.Contains(written[i]+"\n", "\n"+detail+line+"\n")
			})
		}
		for _, line := range lines {
			fmt.Fprintln(story.Out, strings.Join(lang.Fold(line, 100), "\n   "))
		}
		fmt.Fprintln(story.Out)
	}
}

// detail is the prefix of a line of output that is a detail.
const detail = "~ "

// A block is a group of commands, with the comment before it and the output after it.
type block struct {
	comment  string // includes any empty lines
	command  string // one or more lines
	recorded bool   // whether the script has an output section for the block
	output   string
}

// blocks splits a script into blocks. An empty line ends a block.
func blocks(script string) []block {
	var list []block
	var b block
	inOutput := false
	for line := range strings.Lines(script) {
		text := strings.TrimRight(line, "\r\n")
		switch {
		case inOutput && text != "":
			b.output += strings.TrimPrefix(text, detail) + "\n"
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
