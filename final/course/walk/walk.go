// Package walk parses the walks and the lessons.
//
// A walk is a short guided reading that starts from a section of the book, explains how etcd does
// the work, and visits a few places in the code (its stops). It is written in two
// languages with the same structure, for example in a chapter's book/en/2.2.md and book/zh-TW/2.2.md.
// A long section has several walks, such as 3.1.5a and 3.1.5b. A walk that explains a design
// decision is named after its section and its subject, as in 6.2.1-btree, and its title is a question.
//
// A walk consists of these parts, in this order:
//
//	# 2.2 Log replication                          the title, or "# Why a B+ tree, and not an LSM tree?"
//	- When is an entry committed? (stop 4)         an introduction that lists the questions to be answered
//	## Try it                                      a command to run
//	## 4. Commit · `raft.maybeCommit`              a stop and its subject; go generate adds etcd's name for it
//	<!-- ours: paper/log.go Server.commit -->      the declaration that does the same work in this project
//	<!-- differs: It counts instead of … -->       folds our code under this sentence on how it differs from etcd's
//	<!-- recording: put-leader -->                 the recording of etcd whose lines are lit (English only)
//	<!-- no excerpt -->                            leaves our code out of the Markdown file (English only)
//	<!-- code: first text … last text -->          which lines to show, if not all (repeatable; English only)
//	## Without this rule                           runs go run ./labs without BUG
//	## A bug in etcd 3.3: what happens             the same, for a bug that etcd really had (repeatable)
//	## How this project differs from etcd          is shown folded
//	## Think                                       numbered questions, each followed by its answer in <details>
//
// A lesson is a chapter's README. It begins with a table of the chapter's packages and commands, which only
// a code host shows, and a paragraph that says how long it takes. It tells one story from start to finish,
// so its sections may have any headings. Instead of stops, it shows code with a comment of this form, which
// the Chinese version shortens to <!-- excerpt -->:
//
//	<!-- excerpt: paper/log.go Server.commit | first text … last text | first text … last text -->
//
// Any section of a walk or a lesson may contain a [Cue], which links a paragraph to an animation, and
// these code blocks:
//
//   - A block that consists of one "go run" command. If tests cannot run the command by itself, because
//     it is a server or one of its clients, the block is marked "try".
//   - Any other unmarked block is a piece of the output of the nearest command above it. In it, "…"
//     stands for omitted lines or text.
//   - A block marked "text" holds a diagram or a sketch, and is not checked.
//
// If a block only repeats what the picture shows, put <!-- pictured --> on the line above it. The web
// pages then fold it. If a lesson moves on to something that no picture shows, put <!-- no picture -->
// after that paragraph. Until the next cue, the picture is then hidden, as it is in a section without a cue.
//
// On the web pages, a section that contains <!-- playground --> ends with a link to the Raft playground.
//
// At a stop, the web pages show etcd's code by default. If the stop links to a line of it, that line is
// highlighted, and is never folded away. If the link has a title, the title appears as a note below the line, so
// it must make sense by itself. A title contains no double quotes, parentheses or "|". If the link is in a numbered
// step, the line is marked with that number.
//
//	[exits](https://github.com/…/raft.go#L233 "After a failed save, nobody knows what is on the disk.")
//
// A link to the file of our own declaration switches to our code. If it comes before any link to a line of etcd,
// the stop opens with our code.
//
// The notes on etcd's functions, and on the methods of its interfaces, are in each chapter's book/functions.tsv.
// Below a header, each row has four cells with tabs between them: the ID of one of the chapter's walks, a place in
// the book's etcd, and the note in English and in Traditional Chinese, as inline Markdown without "|".
//
//	3.1.4    raft/log.go:raftLog.maybeAppend:76    English    Chinese
//
// The number is the line of the function's name. A row with the same path and symbol as the row above it explains a
// phase of that function, and gives the line at which the phase begins. Each function is listed once, and the rows
// of a walk are in reading order.
//
// Running `go generate ./...` writes the Simplified Chinese pages, and fills in the parts between
// <!-- generated --> and <!-- end -->. These hold the navigation, the figures, the code, and what comes from
// the [Bridge] and from functions.tsv: links into etcd, and the notes on its fields and functions. The parser
// ignores them. The command also turns words such as "stop 2" into links.
//
// The parser for a single page is in parse.go and cue.go, and read.go loads all of the pages. The
// tables are read by bridge.go, functions.go and paths.go. The code that finds declarations is in source.go,
// excerpt.go chooses the lines to show, and comments.go translates their comments. The tests in
// final/test/repocheck verify that the names on a page exist, and that its commands print the output that it shows.
package walk

import (
	"path"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// A Walk is a parsed walk or lesson, in one language.
type Walk struct {
	Chapter   string // the chapter's folder, such as "ch02-raft"
	ID        string // such as "2.2", "3.1.5a" or "6.2.1-btree"; for a lesson, the chapter's number
	In        lang.Language
	Title     string    // the whole heading, such as "2.2 Log replication"
	Layer     string    // what a lesson says about its folder before the story begins; not part of any section
	Sections  []Section // the first is the introduction
	Questions []string  // the questions listed in a walk's introduction
	Answers   int       // number of answered questions in a walk's last section
	Stops     []Stop    // a walk's stops, or a lesson's excerpts; Stops[0] is stop 1
	Runs      []Run
	Cues      []Cue
}

// File returns the path of the page, relative to the root of the repository.
func (w Walk) File() string { return w.FileIn(w.In) }

// FileIn returns the path of the same page in another language.
func (w Walk) FileIn(l lang.Language) string {
	if w.IsLesson() {
		return l.Document(w.Chapter + "/README")
	}
	return path.Join(w.Chapter, "book", l.String(), w.ID+".md")
}

// IsLesson reports whether w is a chapter's lesson.
func (w Walk) IsLesson() bool { return !strings.Contains(w.ID, ".") }

// IsWhy reports whether w is a walk that explains a design decision.
func (w Walk) IsWhy() bool { return strings.Contains(w.ID, "-") }

// BookSection returns the number of the section of the book that w covers, such as "3.1.5".
func (w Walk) BookSection() string { return pageID.FindStringSubmatch(w.ID)[1] }

// SectionAt returns the section that contains the line with the given number.
func (w Walk) SectionAt(line int) Section {
	for _, s := range slices.Backward(w.Sections) {
		if s.Line <= line {
			return s
		}
	}
	return Section{}
}

// A Kind says what a [Section] is for.
type Kind int

// These are the kinds of sections, in the order in which they appear in a walk.
const (
	Intro Kind = iota
	TryIt
	AtStop
	Without
	Bug
	Differences
	Think
	InLesson // any section of a lesson after the introduction
)

// A Section is the part of a page under one heading.
type Section struct {
	Kind    Kind
	Heading string // for a stop, only its subject
	Line    int    // line number of the heading
	Stop    int    // number of the stop, or 0 if the section is not one
	Text    Text   // includes code blocks, cues and excerpt comments
}

// A Text is a piece of Markdown from a page.
type Text struct {
	Markdown string
	Line     int // line number at which the text begins
}

// A Stop is a declaration that a page shows and explains.
type Stop struct {
	Path   string // the source file, relative to the chapter's folder or to the root of the repository
	Symbol string // the declaration, as Name or Type.Member
	Spans  []Span // the lines to show, or nil for the whole declaration
	Line   int    // line number of the stop's heading, or of the excerpt comment

	// EtcdSymbol is the name in the stop's heading, which is the first one that the [Bridge] lists for Symbol. It is
	// empty if etcd has no such code, or if the stop is about Go's standard library.
	EtcdSymbol string

	// Difference is a sentence in inline Markdown that says how Symbol works differently from etcd's code, or "".
	Difference string

	// NoExcerpt is true if the code would not help to explain etcd's. Only the web pages then offer it.
	NoExcerpt bool

	// Recording is the ID of the saved recording that fits etcd's code at this stop, or "" if none does. See
	// package upstream.
	Recording string
}

// A Run is a command that a page asks the reader to run, along with the output that the page shows.
type Run struct {
	Command string // to be run from the root of the repository
	Line    int
	ByHand  bool   // whether the code block is marked "try"
	Outputs []Text // pieces of what the command prints
}

// Planted returns the ID of the bug that the command deliberately plants in the code in order to show
// its effect, or "" if it plants none.
func (r Run) Planted() string {
	arguments, ok := strings.CutPrefix(r.Command, withoutCommand)
	if !ok {
		return ""
	}
	id, _, _ := strings.Cut(arguments, " ")
	return id
}

const withoutCommand = "go run ./labs without "
