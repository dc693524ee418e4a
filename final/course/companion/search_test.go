package companion

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheSearchIndexHasEveryKindOfEntry(t *testing.T) {
	var index []entry
	require.NoError(t, json.Unmarshal(visit(thesePages(), "/en/index.json").Body.Bytes(), &index))
	for _, c := range []struct{ kind, title, url string }{
		{"a section", "2.2 Log replication", "/en/ch02-raft/book/en/2.2.md"},
		{"a question", "When is an entry committed", "/en/ch02-raft/book/en/2.2.md#stop4"},
		{"a stop", "Expiry · lessor.findExpiredLeases", "/en/ch06-storage/book/en/6.2.3.md#stop5"},
		{"another stop", "A majority commits", "/en/ch02-raft/book/en/2.2.md#stop4"},
		{"an error message", "request timed out, sometimes", "/en/ch01-intro/QUESTIONS.md#etcdserver-request-timed-out"},
		{"a lab", "Lab 2A", "/en/labs/2a-election/README.md"},
		{"a word", "多數", "/en/ch01-intro/GLOSSARY.md"}, // The glossary lists each term in Chinese too.
		{"a path", "A get", "/en/final/course/paths/get.md"},
		{"a name of etcd", ", raftLog.maybeCommit", "/en/ch02-raft/paper/replicate.go#L"},
	} {
		at := slices.IndexFunc(index, func(e entry) bool { return strings.Contains(e.Title, c.title) })
		if assert.GreaterOrEqual(t, at, 0, c.kind) {
			assert.Contains(t, index[at].URL, c.url, c.kind)
		}
	}
	for _, e := range index {
		assert.NotRegexp(t, "`|\\]\\(|<!--|^-+$", e.Title+e.Where+e.Text, "Markdown in %s", e.URL)
	}
}

func TestPlainTextKeepsCodeAsItIs(t *testing.T) {
	for markdown, want := range map[string]string{
		"tocommit(9) is out of range [lastIndex(3)]":           "tocommit(9) is out of range [lastIndex(3)]",
		"`ents[0]`, `*p`, `a || b`, `<id>` and `fns[i](x)`":    "ents[0], *p, a || b, <id> and fns[i](x)",
		"2 * n, a &lt; b && \"c\"":                             `2 * n, a < b && "c"`,
		"**A** [`b[0]`](https://example.com \"f(x)\")<!--c-->": "A b[0]",
		"| a | b |\n|---|---|\n| `c \\| d` | e |":              "a b c | d e",
	} {
		assert.Equal(t, want, plain(markdown))
	}
}

// If a walk is renamed, its keywords must not silently drop out of the search.
func TestAllKeywordsAreInTheSearchIndex(t *testing.T) {
	var index []entry
	require.NoError(t, json.Unmarshal(visit(thesePages(), "/en/index.json").Body.Bytes(), &index))
	for id, words := range keywords {
		found := slices.ContainsFunc(index, func(e entry) bool { return strings.HasSuffix(e.Keywords, words.EN) })
		assert.True(t, found, "there is no walk or path %q", id)
	}
}

// Without etcd's source, the search must still lead to etcd's files.
func TestTheSearchListsEtcdsFilesWithoutTheSource(t *testing.T) {
	assert.Contains(t, visit(thesePages(), "/en/source.json").Body.String(),
		`"https://github.com/etcd-io/etcd/blob/v3.3.8/raft/raft.go"`)
}

func TestEveryKindOfDeclarationIsListed(t *testing.T) {
	files := fstest.MapFS{
		"v3.3.8/p/a.go":      {Data: []byte("package p\nconst C = 1\ntype T struct{ f int }\nfunc (*T) m() {}\n")},
		"v3.3.8/p/a_test.go": {Data: []byte("package p\nfunc helper() {}\n")},
		"v3.3.8/README.md":   {},
	}
	var got []string
	for _, place := range declaredIn(files) {
		got = append(got, fmt.Sprintf("%s:%s:%d", place.Path, place.Symbol, place.Line))
	}
	assert.Equal(t, []string{"p/a.go::0", "p/a.go:C:2", "p/a.go:T:3", "p/a.go:T.f:3", "p/a.go:T.m:4"}, got)
}

// A walk opens with questions, each of which may end by saying in parentheses where it is answered. answerOf must
// turn that into the anchor of the section, in English and in Chinese, or return "" if no section is named.
func TestAQuestionLeadsToItsAnswer(t *testing.T) {
	for question, anchor := range map[string]string{
		"Why? (stops 5 and 6)": "#stop5", "為什麼？（第3至5站）": "#stop3", "Why (Figure 8)?": "",
		"Why? ([Without this rule](#without-this-rule))": "#without-this-rule",
		"为什么？（[去掉这条规则](#去掉这条规则)）":                        "#去掉这条规则",
	} {
		require.Equal(t, anchor, answerOf(question), question)
	}
}

// A result that has a fragment must lead to exactly one element of its page.
func TestEverySearchResultHasItsTarget(t *testing.T) {
	pages := thesePages()
	for _, language := range []string{"en", "zh-CN"} {
		var index []entry
		require.NoError(t, json.Unmarshal(visit(pages, "/"+language+"/index.json").Body.Bytes(), &index))

		bodies := map[string]string{}
		for _, e := range index {
			address, id, _ := strings.Cut(e.URL, "#")
			if id == "" {
				assert.NotContains(t, []string{"term", "answer", "note"}, e.Kind, e.Title)
			}
			if id == "" || !strings.HasSuffix(address, ".md") {
				continue
			}
			if bodies[address] == "" {
				bodies[address] = visit(pages, address).Body.String()
			}
			assert.Equal(t, 1, strings.Count(bodies[address], ` id="`+id+`"`), e.URL)

			if e.Kind == "note" && e.Text != "" {
				_, target, _ := strings.Cut(bodies[address], ` id="`+id+`"`)
				target, _, _ = strings.Cut(target, ` id="`)
				_, name, _ := strings.Cut(e.Title, ".")
				assert.True(t, strings.Contains(target, name) || strings.Contains(target, fmt.Sprint("#L", e.Line)), e.URL)
			}
		}
	}
}
