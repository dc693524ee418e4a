package walk_test

import (
	"maps"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/walk"
)

const english = `# 2.1 Leader選舉 · Leader election

Who leads?

## Try it

~~~
go run ./demo -scenario election
~~~

~~~
S1 candidate    ← 2
…
## 3 is not a heading
~~~

Two lines
of text.

## 1. paper/

The package.

## 2. paper/election.go ~Server.startElection~

It asks for votes.

## Without this rule

~~~
go run ./labs without a-bug
~~~

~~~
- S1 leads
+ S2 leads
~~~

Two leaders.

## Think

Why?
`

var chinese = strings.NewReplacer(" · Leader election", "", "Try it", "試試看", "Without this rule", "沒有這條規則", "Think", "想一想").Replace(english)

// files returns a pair of walks. A tilde stands for a backtick.
func files(en, zh string) fstest.MapFS {
	file := func(text string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "~", "`"))}
	}
	return fstest.MapFS{"2.1.en.md": file(en), "2.1.zh.md": file(zh)}
}

func TestRead(t *testing.T) {
	sections, err := walk.Read(files(english, chinese))
	require.NoError(t, err)
	require.Len(t, sections, 1)
	require.Equal(t, "2.1", sections[0].Number)
	require.Equal(t, "Leader選舉", sections[0].In(lang.Chinese).Title)
	require.Equal(t, walk.Walk{
		File: "2.1.en.md", BookTitle: "Leader選舉", Title: "Leader election",
		Intro: walk.Text{Markdown: "Who leads?", Line: 3},
		Try: walk.Example{
			Line:     5,
			Commands: []string{"go run ./demo -scenario election"},
			Output:   []walk.Line{{Text: "S1 candidate", Stop: 2}, {Text: "…"}, {Text: "## 3 is not a heading"}},
			Text:     walk.Text{Markdown: "Two lines\nof text.", Line: 17},
		},
		Stops: []walk.Stop{
			{Path: "paper/", Line: 20, Text: walk.Text{Markdown: "The package.", Line: 22}},
			{Path: "paper/election.go", Symbol: "Server.startElection", Line: 24, Text: walk.Text{Markdown: "It asks for votes.", Line: 26}},
		},
		Without: walk.Example{
			Line:     28,
			Commands: []string{"go run ./labs without a-bug"},
			Output:   []walk.Line{{Text: "- S1 leads"}, {Text: "+ S2 leads"}},
			Text:     walk.Text{Markdown: "Two leaders.", Line: 39},
		},
		Think: walk.Text{Markdown: "Why?", Line: 43},
	}, sections[0].In(lang.English))
	require.Equal(t, []string{"a-bug"}, sections[0].EN.Without.Bugs())
}

// Each rule of the grammar is broken once.
func TestAMistakeHasFileAndLine(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"# 2.1 ", "# 2.2 ", "2.1.en.md:1: the first line is not # 2.1"},
		{"Who leads?", "", "2.1.en.md:2: no text"},
		{"## Try it", "## Try this", `2.1.en.md:5: a walk has no part "Try this"`},
		{"./demo", "./demo | head", `2.1.en.md:8: "go run ./demo | head -scenario election" is not a plain`},
		{"~~~\nS1 candidate    ← 2\n…\n## 3 is not a heading\n~~~\n", "", "2.1.en.md:12: the output of the commands is missing"},
		{"← 2", "← 3", "2.1.en.md:5: the output names stop 3, there are 2"},
		{"of text.", "~~~\ncode\n~~~", "2.1.en.md:18: a code block within the text"},
		{"## 2. paper", "## 3. paper", "2.1.en.md:24: stop 3 is number 2"},
		{"It asks for votes.", "", "2.1.en.md:25: no text"},
		{"## Without this rule", "## Differs from the book", `2.1.en.md:1: no part "Without this rule"`},
		{"labs without a-bug", "labs bugs a-bug", "2.1.en.md:28: the commands are go run ./labs without BUG"},
		{"+ S2 leads\n~~~\n", "", "2.1.en.md:34: the code block has no end"},
		{"## Think", "## Try it", `2.1.en.md:41: "Try it" comes too late`},
	} {
		require.Contains(t, english, c.old)
		_, err := walk.Read(files(strings.Replace(english, c.old, c.new, 1), chinese))
		require.ErrorContains(t, err, c.want)
	}
}

// Each way in which the languages may differ happens once.
func TestBothLanguagesAreTheSameWalk(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"Leader選舉", "選舉", `2.1.zh.md:1: the book's title is "選舉", in English "Leader選舉"`},
		{"Leader選舉", "Leader選舉 · Election", "2.1.zh.md:1: a translated title in Chinese"},
		{"-scenario election", "", "2.1.zh.md:5: the commands are not those"},
		{"a-bug", "another", "2.1.zh.md:28: the commands are not those"},
		{"Server.startElection", "Server.countVotes", "2.1.zh.md:24: stop 2 is not the one"},
		{"## 2. paper/election.go ~Server.startElection~\n", "", "2.1.zh.md:1: 1 stops, in English 2"},
	} {
		require.Contains(t, chinese, c.old)
		_, err := walk.Read(files(english, strings.Replace(chinese, c.old, c.new, 1)))
		require.ErrorContains(t, err, c.want)
	}
	alone := files(english, chinese)
	maps.DeleteFunc(alone, func(name string, _ *fstest.MapFile) bool { return name == "2.1.zh.md" })
	_, err := walk.Read(alone)
	require.ErrorContains(t, err, "2.1.en.md:1: the walk is not there in the other language")
	_, err = walk.Read(fstest.MapFS{"election.md": {}})
	require.ErrorContains(t, err, "election.md: a walk is named like")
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
	declared, err := walk.Declarations(sources, "a")
	require.NoError(t, err)
	got := map[string]string{}
	for symbol, d := range declared {
		got[symbol] = d.Source
		name := symbol[strings.Index(symbol, ".")+1:]
		require.Equal(t, name, string(sources[d.File].Data[d.NameEnd-len(name):d.NameEnd]))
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
	_, err = walk.Declarations(sources, "b")
	require.Error(t, err)
}
