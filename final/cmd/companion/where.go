package main

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"unicode"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/final/course/walk"
)

var (
	whereUsage = lang.Text{
		EN: "Name a function, type, field or file, or a section of the book: " +
			"go run ./final/cmd/companion where maybeCommit",
		ZH: "請指定一個函式、型別、欄位或檔案，或者書中的節號：go run ./final/cmd/companion where maybeCommit",
	}
	notInBridge = lang.Text{EN: "No walk lists %q.", ZH: "沒有任何導讀列出%q。"}
	today       = lang.Text{EN: "today", ZH: "現在"}
	inProject   = lang.Text{EN: "ours", ZH: "本專案"}
	alsoIn      = lang.Text{EN: "Also in these walks:", ZH: "這些導讀也提到了它："}
	walkLabel   = lang.Text{EN: "walk", ZH: "導讀"}
)

// where looks up a name in the table that maps etcd's declarations to this project's (see
// walk.BridgeFile). It prints the rows that mention the name, or the walks for a section of the book, and
// returns the exit status.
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

	out := lang.Story{Out: stdout, In: *language}
	if unicode.IsDigit(rune(name[0])) && showSection(out, top, name) {
		return 0
	}

	// Ignore errors in individual rows. Some rows are out of date in a lab's workspace, but the
	// remaining rows are still useful.
	bridge, err := walk.ReadBridge(top)
	if bridge == nil {
		problems.Show("%v", err)
		return 1
	}

	var known []string
	var found walk.Bridge
	for _, row := range bridge {
		names := namesOf(row)
		known = append(known, names...)
		if slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) }) {
			found = append(found, row)
		}
	}
	if found != nil {
		slices.SortStableFunc(found, func(a, b walk.Row) int { return rank(a) - rank(b) })
		showRow(out, top, found[0])
		showOthers(out, found[1:])
		return 0
	}

	problems.Explain(notInBridge, name)
	if same := walk.Declared(top, name); same != nil { // this project keeps most of etcd's names
		showOurs(out, same)
		return 0
	}
	play.Suggest(problems, name, known)
	return 1
}

// showSection prints the walks for a section of the book, such as 3.1.4, and reports whether there are any.
func showSection(story lang.Story, top fs.FS, number string) (found bool) {
	walks, _ := walk.Read(top, story.In) // a walk that has mistakes is left out
	for _, w := range walks {
		if strings.HasPrefix(w.BookSection()+".", number+".") {
			fmt.Fprintln(story.Out, lang.Pad(w.File(), 44), w.Title)
			found = true
		}
	}
	return found
}

// rank returns a lower number for a better match. The book reads etcd's code from chapter 3 on, so the best match
// is in a walk for one of those sections. The other walks only refer to the code.
func rank(row walk.Row) int {
	switch {
	case row.Walk < "3" || strings.Contains(row.Walk, "-"):
		return 2
	case row.IsFields:
		return 1
	}
	return 0
}

// showOthers prints one line for each of the first few rows.
func showOthers(story lang.Story, rows walk.Bridge) {
	const maxLines = 10

	var lines []string
	for _, row := range rows {
		var name string
		if places := slices.Concat(row.Book, row.Today); len(places) > 0 {
			name = cmp.Or(places[0].Symbol, places[0].Path)
		}
		if line := lang.Pad(row.Walk, 18) + name; !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if len(lines) > maxLines {
		lines = append(lines[:maxLines], "…")
	}
	if lines != nil {
		fmt.Fprintf(story.Out, "\n%s\n%s\n", alsoIn.In(story.In), strings.Join(lines, "\n"))
	}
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
	for _, p := range row.Book {
		showPlace(story, "3.3", p.Symbol, p.URL())
	}
	for _, p := range row.Today {
		showPlace(story, today.In(story.In), p.Symbol, p.URL())
	}
	if !row.IsFields {
		showOurs(story, row.Ours)
	}

	files, _ := fs.Glob(top, walk.Walk{Chapter: "ch*", ID: row.Walk}.FileIn(story.In)) // the pattern is well-formed
	showPlace(story, walkLabel.In(story.In), row.Walk, strings.Join(files, " "))
	for _, line := range lang.Fold(row.Note.In(story.In), 90) {
		if line != "" {
			fmt.Fprintln(story.Out, "        "+line)
		}
	}
}
