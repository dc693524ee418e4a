// Package walk reads the walks: short tours from a section of the book, through this project's code, to the real etcd.
//
// A walk is written twice, as book/en/2.2.md and book/zh-TW/2.2.md in its chapter, with the same parts. A large section
// has several walks (3.1.5a, 3.1.5b); a "Why so?" walk is named for its section and its subject (6.2.1-btree).
//
//	# 2.2 Log replication                          or: # Why so? A B+ tree, and not an LSM tree
//	why it matters, and a list of the questions that the walk answers:
//	- When is an entry committed? (stop 4)
//	## Try it                                      the situation, a fence with commands, one with lines that they print, a text
//	## 4. Commit · paper/log.go `Server.commit`    a stop: its subject, a declaration, and what to notice there
//	<!-- code: first text … last text -->          the lines to show, if not all; in English only; may be repeated
//	<!-- cue: A sentence. | election 3 | … -->     after a paragraph: its moment in the companion's picture, see [Cue]
//	## Without this rule                           like Try it, with go run ./labs without BUG
//	## A bug of the book's etcd: what happens      likewise; may be repeated
//	## Think                                       numbered questions, each followed by its answer in <details>
//
// In the output, "← 2" at the end of a line says that stop 2 explains it, and "…" stands for lines or text that are
// left out. The only other fence is one marked "text", for a drawing.
//
// `go generate ./...` writes book/zh-CN/, and adds what stands between <!-- generated --> and <!-- end -->: navigation,
// the code of each stop, and the places in etcd, from the bridge. Reading ignores these parts.
//
// The files: walk.go, parse.go (one file), cue.go, read.go (all of them), source.go (declarations and excerpts), bridge.go.
// Whether the names exist and the commands print these lines is checked in final/internal/repocheck.
package walk

import (
	"path"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// Walk is one file.
type Walk struct {
	Chapter   string // its folder: ch02-raft
	ID        string // 2.2, 3.1.5a, 6.2.1-btree
	In        lang.Language
	Title     string // the whole heading: 2.2 Log replication
	Intro     Text
	Questions []string // that the walk answers: the list in Intro
	Try       Example
	Stops     []Stop    // stop 1 first
	Without   Example   // may be empty
	Bugs      []Example // of the book's etcd
	Think     Text
	Answers   int   // in Think
	Cues      []Cue // they also stay in the texts
}

// File returns the path of the walk from the top folder.
func (w Walk) File() string { return w.FileIn(w.In) }

// FileIn returns the path of the same walk in another language.
func (w Walk) FileIn(l lang.Language) string {
	return path.Join(w.Chapter, "book", l.String(), w.ID+".md")
}

// Section returns the number of the book's section: 3.1.5.
func (w Walk) Section() string { return walkID.FindStringSubmatch(w.ID)[1] }

// IsWhy reports whether this is a "Why so?" walk.
func (w Walk) IsWhy() bool { return strings.Contains(w.ID, "-") }

// Examples returns all that the walk runs, in its order.
func (w Walk) Examples() []Example { return append([]Example{w.Try, w.Without}, w.Bugs...) }

// Text is Markdown. If it is empty, the walk does not have it.
type Text struct {
	Markdown string
	Line     int // of the file, where it begins
}

// Example is something to run, and the explanation after it.
type Example struct {
	Heading  string
	Line     int      // of the heading
	Before   Text     // may be empty
	Commands []string // to be run in the top folder
	ByHand   bool     // the commands keep running or need another program (a fence marked "try")
	Output   []Line   // an excerpt of what they print
	Text     Text
}

// Line is a line of output. "…" alone stands for any number of lines, within a line for any text.
type Line struct {
	Text string
	Stop int // the stop that explains the line; 0 if none does
}

// Stop is a place in the code.
type Stop struct {
	Subject string
	Path    string // of a file, seen from the chapter's folder or from the top
	Symbol  string // Name or Type.Member that it declares
	Line    int    // of the stop's heading
	Spans   []Span // the lines to show; none for the whole declaration
	Text    Text
}

const withoutCommand = "go run ./labs without "

// Planted returns the planted bugs that the commands show.
func (e Example) Planted() (ids []string) {
	for _, c := range e.Commands {
		if id, ok := strings.CutPrefix(c, withoutCommand); ok {
			ids = append(ids, id)
		}
	}
	return ids
}
