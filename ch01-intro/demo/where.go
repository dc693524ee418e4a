package demo

import (
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch01-intro/support/walk"
)

var (
	aboutWhere = lang.Text{
		EN: "where NAME: find etcd's name in this project, or the reverse",
		ZH: "where 名稱：從etcd的名稱找到本專案的，或反過來",
	}
	whereUsage = lang.Text{
		EN: "Name a function, type or file from etcd or from this project: go run ./ch01-intro where maybeCommit",
		ZH: "請指定etcd或本專案的一個函式、型別或檔案：go run ./ch01-intro where maybeCommit",
	}
	notInBridge = lang.Text{EN: "No walk lists %q.", ZH: "沒有任何導讀列出%q。"}
	today       = lang.Text{EN: "today", ZH: "現在"}
	inProject   = lang.Text{EN: "ours", ZH: "本專案"}
	walkLabel   = lang.Text{EN: "walk", ZH: "導讀"}
)

func whereTool(args []string) int { return where(os.DirFS("."), args, os.Stdout, os.Stderr) }

// where looks up a name in the table that maps etcd's declarations to this project's (see
// walk.BridgeFile). It prints the rows that mention the name, and returns the exit status.
func where(top fs.FS, args []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet("where", flag.ContinueOnError)
	flags.SetOutput(stderr)
	language := lang.Flag(flags)
	err := flags.Parse(args)
	name := flags.Arg(0)
	if err == nil && name != "" { // more flags may follow the name
		err = flags.Parse(flags.Args()[1:])
	}
	problems := lang.Story{Out: stderr, In: *language}
	if err != nil || name == "" || flags.NArg() > 0 {
		problems.Explain(whereUsage)
		return 2
	}

	// Ignore errors in individual rows. Some rows are out of date in a lab's workspace, but the
	// remaining rows are still useful.
	bridge, err := walk.ReadBridge(top)
	if bridge == nil {
		problems.Show("%v", err)
		return 1
	}

	var known []string
	out := lang.Story{Out: stdout, In: *language}
	found := false
	for _, row := range bridge {
		names := namesOf(row)
		known = append(known, names...)
		if slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) }) {
			showRow(out, top, row)
			found = true
		}
	}
	if found {
		return 0
	}

	problems.Explain(notInBridge, name)
	if same := walk.Declared(top, name); same != nil { // this project keeps most of etcd's names
		showOurs(out, same)
		return 0
	}
	scene.Suggest(problems, name, known)
	return 1
}

// namesOf returns all the names under which a user can look up the row, such as raft.maybeCommit,
// maybeCommit, raft/raft.go and raft.go.
func namesOf(row walk.Row) (names []string) {
	add := func(name, separator string) {
		for more := name != ""; more; _, name, more = strings.Cut(name, separator) {
			names = append(names, name)
		}
	}
	for _, p := range slices.Concat(row.Book, row.Today) {
		add(p.Symbol, ".")
		add(p.Path, "/")
	}
	for _, n := range row.Ours {
		add(n.Name, ".")
	}
	return names
}

// showPlace prints a name and its source location. The line is never wrapped, so that a terminal can
// turn the location into a link.
func showPlace(story lang.Story, label, name, place string) {
	fmt.Fprintf(story.Out, "%s %-32s %s\n", lang.Pad(label, 7), name, place)
}

func showOurs(story lang.Story, names []walk.Name) {
	if names == nil {
		showPlace(story, inProject.In(story.In), "–", "")
	}
	for _, n := range names {
		showPlace(story, inProject.In(story.In), n.Name, strings.TrimSuffix(fmt.Sprintf("%s:%d", n.File, n.Line), ":0"))
	}
}

func showRow(story lang.Story, top fs.FS, row walk.Row) {
	fmt.Fprintln(story.Out)
	for _, p := range row.Book {
		showPlace(story, "3.3", p.Symbol, p.URL)
	}
	for _, p := range row.Today {
		showPlace(story, today.In(story.In), p.Symbol, p.URL)
	}
	showOurs(story, row.Ours)

	files, _ := fs.Glob(top, walk.Walk{Chapter: "ch*", ID: row.Walk}.FileIn(story.In)) // the pattern is well-formed
	showPlace(story, walkLabel.In(story.In), row.Walk, strings.Join(files, " "))
	for _, line := range lang.Fold(row.Note.In(story.In), 90) {
		if line != "" {
			fmt.Fprintln(story.Out, "        "+line)
		}
	}
}
