package walk

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

const english = `<!-- generated -->
## not a part
<!-- end -->
# 2.1 Leader election

- Who leads? (stop 2)

## Try it
Three nodes.
~~~
go run ./demo election
~~~

~~~
S1 candidate
…
## 3 is not a heading
~~~

Two lines
of text.

## 1. State · ~raft~
<!-- ours: paper/server.go Server -->
The state.

## 2. Votes
<!-- ours: paper/election.go Server.startElection -->
<!-- code: first … last -->
<!-- code: only -->
It asks for votes.

## A bug in etcd 3.3: two leaders

~~~
go run ./labs without a-bug
~~~

~~~
+ S2 leads
~~~

Two leaders.

## Think

1. Why?

<details><summary>Answer</summary>

So.

</details>
`

var chinese = strings.NewReplacer(
	"Try it", "試試看",
	"A bug in etcd 3.3: ", "etcd 3.3的缺陷：",
	"Think", "想一想",
	"Answer", "答案",
).Replace(english)

// file returns a file in which a tilde stands for a backtick.
func file(text string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "~", "`"))}
}

func files(en, zh string) fstest.MapFS {
	return fstest.MapFS{"ch02/book/en/2.1.md": file(en), "ch02/book/zh-TW/2.1.md": file(zh)}
}

// Read must find the title, questions, stops (numbered sections about one declaration), commands and sections of
// the English sample walk. The numbers such as 23 and 27 are line numbers in the sample.
func TestRead(t *testing.T) {
	walks, err := Read(files(english, chinese), lang.English)
	require.NoError(t, err)
	require.Len(t, walks, 1)
	w := walks[0]

	require.Equal(t, "2.1 Leader election", w.Title)
	require.Equal(t, []string{"Who leads?"}, w.Questions)
	require.Equal(t, 1, w.Answers)
	require.Equal(t, []Stop{
		{Path: "paper/server.go", Symbol: "Server", EtcdSymbol: "raft", Line: 23},
		{
			Path:   "paper/election.go",
			Symbol: "Server.startElection",
			Line:   27,
			Spans:  []Span{{"first", "last"}, {"only", ""}},
		},
	}, w.Stops)
	require.Equal(t, []Run{
		{Command: "go run ./demo election", Line: 11, Outputs: []Text{{"S1 candidate\n…\n## 3 is not a heading", 15}}},
		{Command: "go run ./labs without a-bug", Line: 36, Outputs: []Text{{"+ S2 leads", 40}}},
	}, w.Runs)
	require.Equal(t, "a-bug", w.Runs[1].Planted())

	var kinds []Kind
	for _, s := range w.Sections {
		kinds = append(kinds, s.Kind)
	}
	require.Equal(t, []Kind{Intro, TryIt, AtStop, AtStop, Bug, Think}, kinds)
	require.Equal(t, Section{
		Kind: AtStop, Heading: "Votes", Line: 27, Stop: 2, Text: Text{"It asks for votes.", 31},
	}, w.SectionAt(29))
}

const lesson = `# Chapter 2: Raft

Orientation.

## One copy

~~~
go run ./demo election
~~~

<!-- excerpt: paper/server.go Server | a || b … c | d -->

## Two copies

~~~
S1 candidate
~~~
`

// A chapter's lesson is its README, and Read returns it first. The sample lesson has an excerpt comment at line
// 11, which must become a Stop. It also has output at line 16, which must be assigned to the command in the
// section before.
func TestALessonComesBeforeTheWalksOfItsChapter(t *testing.T) {
	top := files(english, chinese)
	top["ch02/README.md"] = file(lesson)
	pages, err := Read(top, lang.English)
	require.NoError(t, err)
	require.Len(t, pages, 2)

	w := pages[0]
	require.True(t, w.IsLesson())
	require.Equal(t, "ch02/README.zh-CN.md", w.FileIn(lang.Simplified))
	require.Equal(t, []Stop{{
		Path:   "paper/server.go",
		Symbol: "Server",
		Line:   11,
		Spans:  []Span{{"a || b", "c"}, {"d", ""}},
	}}, w.Stops)
	require.Equal(t, []Text{{"S1 candidate", 16}}, w.Runs[0].Outputs,
		"output belongs to the nearest command, even in another section")
}

// The pages 1 and 2 are lessons, and 1.1 and 2.1 are walks. Each pair holds the expected previous and next
// page of the same kind, or "" if there is none.
func TestNeighborsKeepsLessonsAndWalksApart(t *testing.T) {
	all := []Walk{{ID: "1"}, {ID: "1.1"}, {ID: "2"}, {ID: "2.1"}}
	for i, want := range [][2]string{{"", "2"}, {"", "2.1"}, {"1", ""}, {"1.1", ""}} {
		previous, next := Neighbors(all, i)
		require.Equal(t, want, [2]string{previous.ID, next.ID}, all[i].ID)
	}
}

// A walk with an ID such as 2.1-odd answers a question about the design. It must be sorted after the ordinary
// walks of section 2.1, and before those of section 2.2.
func TestAWhyWalkFollowsTheWalksOfItsSection(t *testing.T) {
	top, want := fstest.MapFS{}, []string{"2.1a", "2.1b", "2.1-odd", "2.2"}
	for _, id := range want {
		title := "# " + id
		if id == "2.1-odd" {
			title = "# Why odd?\n"
		}
		top["ch02/book/en/"+id+".md"] = file(strings.Replace(english, "# 2.1", title, 1))
	}
	walks, err := Read(top, lang.English)
	require.NoError(t, err)
	for i, w := range walks {
		require.Equal(t, want[i], w.ID)
		require.Equal(t, want[i][:3], w.BookSection())
	}
}

// Each case breaks one rule of the grammar, and expects an error with the file name and line number.
func TestAMistakeHasFileAndLine(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"# 2.1 ", "# 2.2 ", "en/2.1.md:4: the title does not begin with # 2.1"},
		{"- Who leads?", "Text.", "en/2.1.md:4: list the questions"},
		{"## Try it", "## Try this", `en/2.1.md:8: a walk has no part "Try this"`},
		{"./demo", "./demo | head", `en/2.1.md:11: "go run ./demo | head election" is not a single plain`},
		{"demo election", "demo election\ngo run ./demo",
			"en/2.1.md:11: \"go run ./demo election\\ngo run ./demo\" is not a single"},
		{"go run ./demo election", "S1", "en/2.1.md:11: output without a command"},
		{"go run ./demo election", "S1", "en/2.1.md:8: no command"},
		{"of text.", "~~~go\ncode\n~~~", `en/2.1.md:22: a code block marked "go"`},
		{"of text.", "<!-- excerpt: a.go A -->", "en/2.1.md:21: only a lesson has excerpt comments"},
		{"## 2. ", "## 3. ", "en/2.1.md:27: stop 3 is number 2"},
		{"<!-- ours: paper/server.go Server -->", "", "en/2.1.md:23: name this project's declaration"},
		{"It asks for votes.", "", "en/2.1.md:27: no text"},
		{"labs without a-bug", "labs bugs a-bug", "en/2.1.md:33: the command go run ./labs without BUG is missing"},
		{"+ S2 leads\n~~~\n", "", "en/2.1.md:39: the code block is indented, or has no end"},
		{"## Think", "## Try it", `en/2.1.md:45: "Try it" comes too late`},
		{"1. Why?", "1. How?\n2. Why?", "en/2.1.md:47: a question without an answer"},
	} {
		require.Contains(t, english, c.old)
		_, err := Read(files(strings.Replace(english, c.old, c.new, 1), chinese), lang.English)
		require.ErrorContains(t, err, c.want)
	}
	// Unlike a block marked "go", a block marked "text" is allowed.
	_, err := Read(files(strings.Replace(english, "of text.", "~~~text\na drawing\n~~~", 1), chinese), lang.English)
	require.NoError(t, err)
	// A file name must begin with a section number. If a word follows, the title must be a question.
	_, err = Read(fstest.MapFS{"ch02/book/en/2.1-odd.md": file(english)}, lang.English)
	require.ErrorContains(t, err, "2.1-odd.md:4: the title is not a question")
	_, err = Read(fstest.MapFS{"ch02/book/en/election.md": {}}, lang.English)
	require.ErrorContains(t, err, "election.md:1: a walk is named like")
}

// Each case makes the Chinese text differ from the English text in one way, and expects an error.
func TestBothLanguagesAreTheSameWalk(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"demo election", "demo", "zh-TW/2.1.md:11: the command, or the number"},
		{"a-bug", "another", "zh-TW/2.1.md:36: the command, or the number"},
		{"~~~\n+ S2 leads\n~~~", "", "zh-TW/2.1.md:36: the command, or the number of blocks"},
		{"Server.startElection", "Server.countVotes", "zh-TW/2.1.md:27: stop 2 is not the one"},
		{"<!-- code: only -->", "<!-- differs: 不同。 -->", "zh-TW/2.1.md:27: only one language says how"},
		{"- Who leads?", "- 誰？\n- 何時？", "zh-TW/2.1.md:1: 2 questions at the top"},
	} {
		require.Contains(t, chinese, c.old)
		_, err := Read(files(english, strings.Replace(chinese, c.old, c.new, 1)), lang.Traditional)
		require.ErrorContains(t, err, c.want)
	}
	// The sample has no file in Simplified Chinese, and the error must name the missing file.
	_, err := Read(files(english, chinese), lang.Simplified)
	require.ErrorContains(t, err, "ch02/book/zh-CN/2.1.md")
}

// An excerpt shows the selected lines together with the code that encloses them, and replaces the rest with "//
// ...". Excerpt fails if the selected text is only in a comment, if a span ends before it begins, or if the
// result is too long.
func TestExcerpt(t *testing.T) {
	d := Declaration{Source: `// f is long.
//
// It is very long.
func f() {
	a("//") // why

	// Why not?
	if b() &&
		c() {
		d()
	}
	switch {
	case e:
		g()
	case h:
		i()
		j()
	}
}`}
	// In the expected excerpts, a "|" stands for a line break.
	const begin = "// f is long.|func f() {|"
	for _, c := range []struct {
		name  string
		spans []Span
		want  string
	}{
		{"comments are kept", []Span{{"a(", ""}}, begin + `a("//") // why||// ...|}`},
		{"blocks and conditions are completed", []Span{{"b()", ""}},
			begin + "// ...||// Why not?|if b() &&|c() {|// ...|}|// ...|}"},
		{"a statement comes with its case", []Span{{"j()", ""}},
			begin + "// ...|switch {|// ...|case h:|// ...|j()|}|}"},
	} {
		lines, err := d.Excerpt(c.spans)
		require.NoError(t, err)
		require.Equal(t, c.want, strings.ReplaceAll(strings.Join(lines, "|"), "\t", ""), c.name)
	}

	for _, span := range []Span{{"why", ""}, {"d()", "b()"}} {
		_, err := d.Excerpt([]Span{span})
		require.ErrorContains(t, err, "the code has no lines")
	}
	_, err := Declaration{Source: strings.Repeat("a()\n", 31)}.Excerpt(nil)
	require.ErrorContains(t, err, "31 lines of code")
}

// The bridge is the table that maps etcd's declarations to ours. The cells of a row are the walk, the place
// in the book's etcd, the places in today's etcd, our names, and a note in each language. After reading a
// valid row, the test damages that row in four ways, each of which must be reported.
func TestReadBridgeParsesAndChecksRows(t *testing.T) {
	const row = "2.1\traft/raft.go:raft.campaign:7\traft/raft.go:raft.hup:9, api/rpc.proto\tpaper.Start\t\t\n"
	top := files(english, chinese)
	top["ch02/paper/election.go"] = file("package paper\n\nfunc Start() {}\n")
	top[BridgeFile] = file("head\n" + row)
	bridge, err := ReadBridge(top)
	require.NoError(t, err)
	require.Equal(t, Bridge{{
		Walk:  "2.1",
		Book:  []Place{{BookTag, "raft/raft.go", "raft.campaign", 7}},
		Today: []Place{{TodayTag, "raft/raft.go", "raft.hup", 9}, {TodayTag, "api/rpc.proto", "", 0}},
		Ours:  []Name{{"paper.Start", "ch02/paper/election.go", 3}},
	}}, bridge)
	for _, c := range []struct{ old, new, want string }{
		{"2.1", "2.9", "there is no walk 2.9"},
		{":7", "", `"raft/raft.go:raft.campaign" is not path:symbol:line`},
		{"Start", "Stop", "there is no paper.Stop"},
		{"\t\t", "\tEnglish only\t", "a row has 6 cells"},
	} {
		top[BridgeFile] = file("head\n" + strings.Replace(row, c.old, c.new, 1))
		_, err := ReadBridge(top)
		require.ErrorContains(t, err, "bridge.tsv:2: "+c.want)
	}
}

// Declarations maps each name in the Go and proto files of a folder to its source text, including its
// comments. A field maps to its whole struct, other files are ignored, and a missing folder is an error.
func TestDeclarations(t *testing.T) {
	sources := fstest.MapFS{
		"a/log.go": {Data: []byte(`package a

// Log grows.
type Log[T any] struct { applied int }

// Append makes it grow.
func (l *Log[T]) Append() {} // by one

const First, Second = 1, 2
`)},
		"a/rpc.proto": {
			Data: []byte("// KV stores.\nservice KV {\n  rpc Put(A) returns (A) {}\n}\nmessage A {}\nmessage B {\n  A a = 1;\n}\n"),
		},
		"a/notes.md": {Data: []byte("func No() {}")},
	}
	declared, err := Declarations(sources, "a")
	require.NoError(t, err)
	got := map[string]string{}
	for symbol, d := range declared {
		got[symbol] = d.Source
	}
	log := "// Log grows.\ntype Log[T any] struct { applied int }"
	require.Equal(t, map[string]string{
		"Log": log, "Log.applied": log,
		"Log.Append": "// Append makes it grow.\nfunc (l *Log[T]) Append() {} // by one",
		"First":      "const First, Second = 1, 2", "Second": "const First, Second = 1, 2",
		"KV": "// KV stores.\nservice KV {\n  rpc Put(A) returns (A) {}\n}",
		"A":  "message A {}",
		"B":  "message B {\n  A a = 1;\n}",
	}, got)
	_, err = Declarations(sources, "b")
	require.Error(t, err)
}

// A translation takes as many lines as the comment that it replaces. A comment that has no translation (item 2)
// stays in English, and a string that looks like a comment is not touched.
func TestATranslationKeepsTheNumberOfEveryLine(t *testing.T) {
	const source = `// grow makes room,
// and has two rules:
//
//  1. Never shrink.
//  2. This has changed.
func grow() { // Never shrink.
	say("// Never shrink.")
}`
	comments := Comments{"grow makes room, and has two rules:": "grow騰出空間，有兩條規則：", "Never shrink.": "不縮小。"}

	assert.Equal(t, source, comments.Translate(source, lang.English))
	assert.Equal(t, `// grow腾出空间，
// 有两条规则：
//
//  1. 不缩小。
//  2. This has changed.
func grow() { // 不缩小。
	say("// Never shrink.")
}`, comments.Translate(source, lang.Simplified))
}

// A Place is in one of two releases of etcd: the book's (v3.3.8) or today's (v3.7.5). Today the folder raft is a
// repository of its own. A URL into any other release is not a Place.
func TestAPlaceRoundTripsThroughItsURL(t *testing.T) {
	for url, place := range map[string]Place{
		"https://github.com/etcd-io/etcd/blob/v3.3.8/raft/raft.go#L7": {Tag: BookTag, Path: "raft/raft.go", Line: 7},
		"https://github.com/etcd-io/raft/blob/v3.7.0/raft.go#L9":      {Tag: TodayTag, Path: "raft/raft.go", Line: 9},
		"https://github.com/etcd-io/etcd/blob/v3.7.5/api/rpc.proto":   {Tag: TodayTag, Path: "api/rpc.proto"},
	} {
		assert.Equal(t, url, place.URL())
		found, ok := PlaceAt(url)
		assert.True(t, ok, url)
		assert.Equal(t, place, found)
	}

	_, ok := PlaceAt("https://github.com/etcd-io/etcd/blob/v3.4.23/raft/raft.go")
	assert.False(t, ok, "another release")
}

// SelectAround shows the given lines and the three that follow each. It omits the other lines only where at
// least six of them are in a row, which here is true only of lines 107 to 114.
func TestSelectAroundFoldsOnlyLongRuns(t *testing.T) {
	d := Declaration{FirstLine: 100, Source: "func f() {\n" + strings.Repeat("a()\n", 20) + "}"}
	var got []byte
	// Write "x" for a line that is shown, "." for the first omitted line, and "-" for the other omitted lines.
	for _, kind := range d.SelectAround([]int{103, 115}) {
		got = append(got, "-x."[kind])
	}
	assert.Equal(t, "xxxxxxx.-------xxxxxxx", string(got))
}
