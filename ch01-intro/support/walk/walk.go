// Package walk parses the walks. A walk is a short guided reading that starts from a section of the
// book, visits a few places in this project's code (its stops), and points to the same places in
// the real etcd.
//
// Each walk is written in two languages with the same structure, for example in a chapter's
// book/en/2.2.md and book/zh-TW/2.2.md. A long section has several walks, such as 3.1.5a and
// 3.1.5b. A "Why so?" walk explains a design decision, and is named after its section and its
// subject, as in 6.2.1-btree.
//
// A walk consists of these parts, in this order:
//
//	# 2.2 Log replication                          the title, or "# Why so? A B+ tree, and not an LSM tree"
//	- When is an entry committed? (stop 4)         an introduction that lists the questions to be answered
//	## Try it                                      a code block of commands, one with their output, and some text
//	## 4. Commit · paper/log.go `Server.commit`    a stop, with its subject, its declaration and an explanation
//	<!-- code: first text … last text -->          which lines to show, if not all (repeatable; English only)
//	<!-- cue: A sentence. | election 3 | … -->     what the animation shows for the paragraph above; see [Cue]
//	## Without this rule                           like "Try it", but runs go run ./labs without BUG
//	## A bug of the book's etcd: what happens      the same, for a bug that etcd really had (repeatable)
//	## Think                                       numbered questions, each followed by its answer in <details>
//
// In a block of output, "← 2" at the end of a line means that stop 2 explains it, and "…" stands
// for omitted lines or text. The only other kind of code block that is allowed is one marked
// "text", which holds a diagram.
//
// Running `go generate ./...` writes book/zh-CN/, and fills in the parts between <!-- generated -->
// and <!-- end -->. These hold the navigation, the code of each stop, and links into etcd that come
// from the [Bridge]. The parser ignores them.
//
// The parser for a single walk is in parse.go and cue.go, and read.go loads all of the walks. The
// code that finds declarations and makes excerpts is in source.go. The tests in
// final/internal/repocheck verify that the names in a walk exist, and that its commands print the
// output that it shows.
package walk

import (
	"path"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// A Walk is a parsed guided reading of the code for one section of the book, in one language.
type Walk struct {
	Chapter   string // the chapter's folder, such as "ch02-raft"
	ID        string // such as "2.2", "3.1.5a" or "6.2.1-btree"
	In        lang.Language
	Title     string // the whole heading, such as "2.2 Log replication"
	Intro     Text
	Questions []string // the questions listed in Intro
	Try       Example
	Stops     []Stop    // the declarations to visit; Stops[0] is stop 1
	Without   Example   // the "Without this rule" section, which may be empty
	Bugs      []Example // bugs in the version of etcd that the book describes
	Think     Text
	Answers   int   // number of answered questions in Think
	Cues      []Cue // links to animations; the comments that define them also remain in the text
}

// File returns the path of the walk, relative to the root of the repository.
func (w Walk) File() string { return w.FileIn(w.In) }

// FileIn returns the path of the same walk in another language.
func (w Walk) FileIn(l lang.Language) string {
	return path.Join(w.Chapter, "book", l.String(), w.ID+".md")
}

// Section returns the number of the book section that w covers, such as "3.1.5".
func (w Walk) Section() string { return walkID.FindStringSubmatch(w.ID)[1] }

// IsWhy reports whether w explains a design decision. The titles of such walks begin with "Why so?".
func (w Walk) IsWhy() bool { return strings.Contains(w.ID, "-") }

// Examples returns all of the walk's examples, in order.
func (w Walk) Examples() []Example { return append([]Example{w.Try, w.Without}, w.Bugs...) }

// A Text is a piece of Markdown from a walk. It is empty if the walk does not have that part.
type Text struct {
	Markdown string
	Line     int // line number at which the text begins
}

// An Example is a set of commands to run, along with their output and an explanation.
type Example struct {
	Heading  string
	Line     int      // line number of the heading
	Before   Text     // text before the commands, which may be empty
	Commands []string // to be run from the root of the repository
	ByHand   bool     // whether the code block is marked "try", meaning that tests cannot run the commands
	Output   []Line   // an excerpt of what the commands print
	Text     Text
}

// A Line is one line of expected output. A line that consists only of "…" matches any number of lines.
// Within a longer line, "…" matches any text.
type Line struct {
	Text string
	Stop int // number of the [Stop] that explains the line, or 0 if none does
}

// A Stop is a declaration that a walk shows and explains.
type Stop struct {
	Subject string
	Path    string // the source file, relative to the chapter's folder or to the root of the repository
	Symbol  string // the declaration, as Name or Type.Member
	Line    int    // line number of the stop's heading
	Spans   []Span // the lines to show, or nil for the whole declaration
	Text    Text
}

// withoutCommand is the prefix of the command that plants a bug in the code and runs a demonstration
// to show its effect. The bug's ID follows the prefix.
const withoutCommand = "go run ./labs without "

// Planted returns the IDs of the bugs that the example's commands deliberately introduce.
func (e Example) Planted() (ids []string) {
	for _, c := range e.Commands {
		if id, ok := strings.CutPrefix(c, withoutCommand); ok {
			ids = append(ids, id)
		}
	}
	return ids
}
