package repocheck

import (
	"fmt"
	"go/scanner"
	"go/token"
	"hash/maphash"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/upstream"
	"insideetcd/final/course/walk"
)

// etcdSource returns the source of the book's etcd and of today's. Only long tests use it.
func etcdSource(t *testing.T) upstream.Source {
	testenv.Long(t)
	return upstream.CachedOrSkip(t, os.DirFS("."))
}

// outsideTheModules matches the Go files of today's etcd that are in none of the modules that etcd37 compiles.
var outsideTheModules = regexp.MustCompile(`^(tests|contrib)/`)

// The bridge is the table that maps etcd's names to this project's. Each line number in it must be where etcd
// declares that name. If it explains the fields of a struct, it must list exactly the fields that the struct has.
func TestTheBridgeMatchesEtcdsSource(t *testing.T) {
	source := etcdSource(t)
	bridge, err := walk.ReadBridge(os.DirFS("."))
	require.NoError(t, err)

	// These are the places in two releases of etcd: the one that the book describes, and the current one.
	book, today := bridge.Places()
	for _, p := range append(book, today...) {
		isOnlyLinked := p.Tag == walk.TodayTag && outsideTheModules.MatchString(p.Path)
		if p.Symbol != "" && !isOnlyLinked {
			declared, _ := walk.Declarations(source, p.File())
			assert.Equal(t, p.Line, declared[p.Symbol].Line, "the line of %s in %s", p.Symbol, p.File())
		}
	}

	// The rows that explain a struct belong to a walk, which is a guided reading of the code.
	for _, w := range walksIn(t, lang.English) {
		for _, rows := range bridge.Structs(w) {
			name, _ := rows[0].Fields()
			places, _ := rows.Places()
			var explained, fields []string
			for _, p := range places {
				explained = append(explained, p.Symbol)
			}
			declared, _ := walk.Declarations(source, places[0].File())
			for symbol, d := range declared {
				if strings.HasPrefix(symbol, name+".") && d.FirstLine == declared[name].FirstLine {
					fields = append(fields, symbol)
				}
			}
			assert.ElementsMatch(t, fields, explained, "the fields of %s in walk %s", name, w.ID)
		}
	}
}

// A file counts as copied if it shares this many consecutive words or Go tokens with a file of etcd.
const (
	copiedWords  = 12
	copiedTokens = 60
)

// sharedFacts lists the passages that may also occur in etcd. A passage is excused only if it matches by itself,
// so a copy cannot hide next to an exception.
var sharedFacts = []*regexp.Regexp{
	// These are accessors and options. Their signatures are etcd's API, and their bodies read or set one field.
	regexp.MustCompile(`func \( (ms \* MemoryStorage|op Op|s \* store|e EtcdError|n \* Node|ns Nodes) \)|OpOption \{ return func`),

	// These are a long signature, or lists of fields, with the one or two statements that follow them.
	regexp.MustCompile(`defer ms \. Unlock|MaxCreateRevision : op|json:"`),

	// This is a gRPC method that checks its request and passes it on. The KV service dictates its long signature.
	regexp.MustCompile(`DeleteRangeResponse , error \) \{ if err := checkDeleteRequest`),

	// These are error messages, for which people search.
	regexp.MustCompile(`was the raft log corrupted|is outdated and cleared|errors \. New \( "auth: `),

	// This is the format in which the v2 client prints a node.
	regexp.MustCompile(`"\{Key: %s, CreatedIndex`),

	// These are the keys and labels of a test for Prometheus.
	regexp.MustCompile(`^((interval|series|values|up|job|etcd|instance) ?)+$`),
}

// notCompared matches generated protobuf code, lists of modules, and the licenses of other libraries.
var notCompared = regexp.MustCompile(`\.pb\.|go\.mod$|\.sum$|LICENSE-`)

// statement matches Go code that does something. Code without a match only lists names, signatures, fields or errors.
var statement = regexp.MustCompile(`\b(if|for|switch|select|return|go|defer)\b`)

// No tracked file may contain a passage of comments, documents or Go code that is copied from etcd's source.
func TestNothingIsCopiedFromEtcd(t *testing.T) {
	known := passages{}
	for _, module := range etcdSource(t) {
		files := os.DirFS(module)
		require.NoError(t, fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := fs.ReadFile(files, name)
			known.add(name, string(text))
			return err
		}))
	}

	tracked, err := exec.Command("git", "ls-files").Output()
	require.NoError(t, err)
	for _, name := range strings.Fields(string(tracked)) {
		for _, copied := range known.find(name, readFile(t, name)) {
			t.Errorf("%s has a passage from etcd's %s", name, copied)
		}
	}
}

// A passage counts as copied if it shares 12 consecutive words or 60 Go tokens with a known file. Here, sentence
// has exactly 12 words, and code has more than 60 tokens.
//
// A copy must be found even if its case, punctuation or comments have changed, or if it is in a Markdown code
// block. A passage that is one word too short, a string literal and generated code must not be reported.
func TestTheCopyCheckCanFail(t *testing.T) {
	const sentence = "one two three four five six seven eight nine ten eleven twelve"
	code := "package p\nfunc f() {\n" + strings.Repeat("defer a(b)\n", 13)
	known := passages{}
	known.add("a.go", code+"// "+sentence)

	assert.NotEmpty(t, known.find("b.md", strings.Replace(strings.ToUpper(sentence), " ", ",\n", 3)))
	assert.NotEmpty(t, known.find("b.md", "Look:\n\n```go\n"+code+"```"))
	assert.NotEmpty(t, known.find("b.go", strings.ReplaceAll(code, "\n", " // why\n")))
	assert.NotEmpty(t, known.find("functions.tsv", "3.1\ta.go:f:2\t"+sentence+"\t中文\n"))
	assert.NotEmpty(t, known.find("b.md", `[a link](https://etcd.io/a.go#L2 "`+sentence+`")`))
	assert.Empty(t, known.find("b.md", strings.TrimSuffix(sentence, "twelve")))
	assert.Empty(t, known.find("b.go", "var message = `"+sentence+"`"), "an error message is a fact")
	assert.Empty(t, known.find("b.pb.go", code))
}

// passages maps the hash of each run of words or tokens to the file in which it was found.
type passages map[uint64]string

var passageSeed = maphash.MakeSeed()

func (known passages) add(name, text string) {
	forEachPassage(name, text, func(passage string) { known[maphash.String(passageSeed, passage)] = name })
}

// find describes the first passage of each run of known passages in a file.
func (known passages) find(name, text string) (found []string) {
	previous := ""
	forEachPassage(name, text, func(passage string) {
		origin := known[maphash.String(passageSeed, passage)]
		if origin != "" && isFact(passage) {
			origin = ""
		}
		if origin != "" && previous == "" {
			found = append(found, fmt.Sprintf("%s: %s", origin, passage))
		}
		previous = origin
	})
	return found
}

func isFact(passage string) bool {
	isCode := strings.Count(passage, " ") >= copiedWords
	matches := func(fact *regexp.Regexp) bool { return fact.MatchString(passage) }
	return isCode && !statement.MatchString(passage) || slices.ContainsFunc(sharedFacts, matches)
}

var (
	// A word consists of letters only, so that lists of numbers and addresses do not count. Neither do URLs.
	wordOrURL = regexp.MustCompile(`\w+://\S+|[\w./=:-]*\w`)
	word      = regexp.MustCompile(`^[a-z]+$`)
)

// forEachPassage calls visit for every run of words in a file's prose, and for every run of tokens in its code.
// Any kind of file can hold Go code. The prose of a Go or .proto file is its comments.
func forEachPassage(name, text string, visit func(passage string)) {
	if notCompared.MatchString(name) || !utf8.ValidString(text) {
		return
	}

	tokens, prose := scanGo(strings.ReplaceAll(text, "```", ""))
	if kind := path.Ext(name); kind == ".proto" {
		tokens = nil // the definitions of messages are facts
	} else if kind != ".go" {
		prose = text
	}
	words := slices.DeleteFunc(wordOrURL.FindAllString(strings.ToLower(prose), -1), func(w string) bool {
		return !word.MatchString(w)
	})

	for i := 0; i+copiedWords <= len(words); i++ {
		visit(strings.Join(words[i:i+copiedWords], " "))
	}
	for i := 0; i+copiedTokens <= len(tokens); i++ {
		visit(strings.Join(tokens[i:i+copiedTokens], " "))
	}
}

// scanGo splits text into Go tokens, and returns its comments separately.
func scanGo(text string) (tokens []string, comments string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(text)), []byte(text), nil, scanner.ScanComments)

	var prose strings.Builder
	for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
		switch {
		case kind == token.COMMENT:
			prose.WriteString(literal + "\n")
		case literal == "":
			tokens = append(tokens, kind.String())
		case literal != "\n":
			tokens = append(tokens, literal)
		}
	}
	return tokens, prose.String()
}
