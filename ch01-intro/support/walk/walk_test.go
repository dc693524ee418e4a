package walk

import (
	"strings"
	"testing"
	"testing/fstest"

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
S1 candidate    ← 2
…
## 3 is not a heading
~~~

Two lines
of text.

## 1. State · paper/server.go ~Server~

The state.

## 2. Votes · [paper/election.go](../../paper/election.go) ~Server.startElection~
<!-- code: first … last -->
<!-- code: only -->

It asks for votes.

## A bug of the book's etcd: two leaders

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

var chinese = strings.NewReplacer("Try it", "試試看", "A bug of the book's etcd: ", "書中etcd的錯誤：", "Think", "想一想", "Answer", "答案").Replace(english)

// file returns a file in which a tilde stands for a backtick.
func file(text string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "~", "`"))}
}

func files(en, zh string) fstest.MapFS {
	return fstest.MapFS{"ch02/book/en/2.1.md": file(en), "ch02/book/zh-TW/2.1.md": file(zh)}
}

func TestRead(t *testing.T) {
	walks, err := Read(files(english, chinese), lang.English)
	require.NoError(t, err)
	require.Equal(t, []Walk{{
		Chapter: "ch02", ID: "2.1", Title: "2.1 Leader election",
		Intro: Text{Markdown: "- Who leads? (stop 2)", Line: 6}, Questions: []string{"Who leads?"},
		Try: Example{
			Heading: "Try it", Line: 8, Before: Text{Markdown: "Three nodes.", Line: 9},
			Commands: []string{"go run ./demo election"},
			Output:   []Line{{Text: "S1 candidate", Stop: 2}, {Text: "…"}, {Text: "## 3 is not a heading"}},
			Text:     Text{Markdown: "Two lines\nof text.", Line: 20},
		},
		Stops: []Stop{
			{Subject: "State", Path: "paper/server.go", Symbol: "Server", Line: 23, Text: Text{Markdown: "The state.", Line: 25}},
			{Subject: "Votes", Path: "paper/election.go", Symbol: "Server.startElection", Line: 27, Spans: []Span{{"first", "last"}, {"only", ""}},
				Text: Text{Markdown: "It asks for votes.", Line: 31}},
		},
		Bugs: []Example{{
			Heading: "A bug of the book's etcd: two leaders", Line: 33, Before: Text{Line: 35},
			Commands: []string{"go run ./labs without a-bug"},
			Output:   []Line{{Text: "+ S2 leads"}},
			Text:     Text{Markdown: "Two leaders.", Line: 43},
		}},
		Think: Text{Markdown: "1. Why?\n\n<details><summary>Answer</summary>\n\nSo.\n\n</details>", Line: 47}, Answers: 1,
	}}, walks)
	require.Equal(t, []string{"a-bug"}, walks[0].Bugs[0].Planted())
}

func TestWhySoFollowsTheWalksOfItsSection(t *testing.T) {
	top, want := fstest.MapFS{}, []string{"2.1a", "2.1b", "2.1-odd", "2.2"}
	for _, id := range want {
		title := "# " + id
		if id == "2.1-odd" {
			title = "# Why so?"
		}
		top["ch02/book/en/"+id+".md"] = file(strings.Replace(english, "# 2.1", title, 1))
	}
	walks, err := Read(top, lang.English)
	require.NoError(t, err)
	for i, w := range walks {
		require.Equal(t, want[i], w.ID)
		require.Equal(t, want[i][:3], w.Section())
	}
}

// Each rule of the grammar is broken once.
func TestAMistakeHasFileAndLine(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"# 2.1 ", "# 2.2 ", "en/2.1.md:4: the title does not begin with # 2.1"},
		{"- Who leads?", "Text.", "en/2.1.md:4: list the questions"},
		{"## Try it", "## Try this", `en/2.1.md:8: a walk has no part "Try this"`},
		{"./demo", "./demo | head", `en/2.1.md:11: "go run ./demo | head election" is not a plain`},
		{"~~~\nS1 candidate    ← 2\n…\n## 3 is not a heading\n~~~\n", "", "en/2.1.md:15: the output of the commands is missing"},
		{"← 2", "← 3", "en/2.1.md:8: the output names stop 3, there are 2"},
		{"\n…\n", "\nlater ← 1\n", "en/2.1.md:8: the output names stop 1 after stop 2"},
		{"of text.", "~~~\ncode\n~~~", "en/2.1.md:21: a code block within the text"},
		{"## 2. ", "## 3. ", "en/2.1.md:27: stop 3 is number 2"},
		{"It asks for votes.", "", "en/2.1.md:30: no text"},
		{"labs without a-bug", "labs bugs a-bug", "en/2.1.md:33: the commands are go run ./labs without BUG"},
		{"+ S2 leads\n~~~\n", "", "en/2.1.md:39: the code block has no end"},
		{"## Think", "## Try it", `en/2.1.md:45: "Try it" comes too late`},
		{"1. Why?", "1. How?\n2. Why?", "en/2.1.md:47: a question without an answer"},
	} {
		require.Contains(t, english, c.old)
		_, err := Read(files(strings.Replace(english, c.old, c.new, 1), chinese), lang.English)
		require.ErrorContains(t, err, c.want)
	}
	_, err := Read(files(strings.Replace(english, "of text.", "~~~text\na drawing\n~~~", 1), chinese), lang.English)
	require.NoError(t, err)
	_, err = Read(fstest.MapFS{"ch02/book/en/election.md": {}}, lang.English)
	require.ErrorContains(t, err, "election.md:1: a walk is named like")
}

// Each way in which the languages may differ happens once.
func TestBothLanguagesAreTheSameWalk(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"demo election", "demo", "zh-TW/2.1.md:8: the commands are not those"},
		{"a-bug", "another", "zh-TW/2.1.md:33: the commands are not those"},
		{"Server.startElection", "Server.countVotes", "zh-TW/2.1.md:27: stop 2 is not the one"},
		{"- Who leads?", "- 誰？\n- 何時？", "zh-TW/2.1.md:1: 2 questions at the top"},
	} {
		require.Contains(t, chinese, c.old)
		_, err := Read(files(english, strings.Replace(chinese, c.old, c.new, 1)), lang.Traditional)
		require.ErrorContains(t, err, c.want)
	}
	_, err := Read(files(english, chinese), lang.Simplified)
	require.ErrorContains(t, err, "ch02/book/zh-CN/2.1.md")
}

func TestExcerpt(t *testing.T) {
	d := Declaration{Source: "// f is long.\nfunc f() {\n\ta(\"//\") // why\n\n\t// why not\n\tif b() {\n\t\tc()\n\t}\n\td()\n}"}
	for _, c := range []struct {
		spans []Span
		want  string
	}{
		{nil, `func f() {|a("//")|if b() {|c()|}|d()|}`},
		{[]Span{{"b()", "c()"}}, "func f() {|…|if b() {|c()|}|…"},
		{[]Span{{"c()", ""}, {"d()", ""}}, "func f() {|…|c()|…|d()|}"},
	} {
		lines, err := d.Excerpt(c.spans)
		require.NoError(t, err)
		require.Equal(t, c.want, strings.ReplaceAll(strings.Join(lines, "|"), "\t", ""))
	}
	for _, span := range []Span{{"why", ""}, {"d()", "b()"}} {
		_, err := d.Excerpt([]Span{span})
		require.ErrorContains(t, err, "the code has no lines")
	}
	_, err := Declaration{Source: strings.Repeat("a()\n", 16)}.Excerpt(nil)
	require.ErrorContains(t, err, "16 lines of code")
}

func TestTheBridge(t *testing.T) {
	const row = "2.1\traft/raft.go:raft.campaign:7\traft/raft.go:raft.hup:9, api/rpc.proto\tpaper.Start\t\t\n"
	top := files(english, chinese)
	top["ch02/paper/election.go"] = file("package paper\n\nfunc Start() {}\n")
	top[BridgeFile] = file("head\n" + row)
	bridge, err := ReadBridge(top)
	require.NoError(t, err)
	require.Equal(t, Bridge{{
		Walk: "2.1",
		Book: []Place{{"raft/raft.go", "raft.campaign", "https://github.com/etcd-io/etcd/blob/v3.3.8/raft/raft.go#L7"}},
		Today: []Place{
			{"raft/raft.go", "raft.hup", "https://github.com/etcd-io/raft/blob/v3.7.0/raft.go#L9"},
			{"api/rpc.proto", "", "https://github.com/etcd-io/etcd/blob/v3.7.1/api/rpc.proto"},
		},
		Ours: []Name{{"paper.Start", "ch02/paper/election.go", 3}},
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

func TestDeclarations(t *testing.T) {
	sources := fstest.MapFS{
		"a/log.go": {Data: []byte(`package a

// Log grows.
type Log[T any] struct { applied int }

// Append makes it grow.
func (l *Log[T]) Append() {} // by one

const First, Second = 1, 2
`)},
		"a/rpc.proto": {Data: []byte("// KV stores.\nservice KV {\n  rpc Put(A) returns (A) {}\n}\nmessage A {}\nmessage B {\n  A a = 1;\n}\n")},
		"a/notes.md":  {Data: []byte("func No() {}")},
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
