package lang

import (
	_ "embed"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// These two tables convert Traditional Chinese to Simplified Chinese. The project has its own tables
// because general-purpose converters get some of etcd's vocabulary wrong. The tables cover only the
// words and characters that the project uses, and a test fails if a character is missing.
var (
	//go:embed words.txt
	words string
	//go:embed characters.txt
	characters string
)

// twoMeanings marks an ambiguous word in words.txt. The mark appears instead of a translation when the
// right translation depends on the context.
const twoMeanings = "?"

// Simplify converts text from the characters and vocabulary of Taiwan to those of mainland China.
func Simplify(traditional string) string {
	simplified, _ := convert(traditional)
	return simplified
}

// Conversions returns the tables of [Simplify], which replaces the longest key that matches with its value.
func Conversions() map[string]string {
	table := map[string]string{}
	for _, group := range entries() {
		for _, e := range slices.Backward(group) { // of two equal keys, the earlier one wins
			if e.to != twoMeanings {
				table[e.from] = e.to
			}
		}
	}
	return table
}

// Unsettled returns the parts of a text that [Simplify] cannot convert reliably. These are unknown
// characters, and ambiguous words that are not part of a longer phrase in the tables.
func Unsettled(traditional string) []string {
	_, unsettled := convert(traditional)
	return unsettled
}

func convert(text string) (simplified string, unsettled []string) {
	var out strings.Builder
	for text != "" {
		found := longestEntry(text)
		if found.to == twoMeanings && found.from != twoMeanings {
			found.to = found.from
			unsettled = append(unsettled, found.from)
		}
		out.WriteString(found.to)
		text = text[len(found.from):]
	}
	return out.String(), unsettled
}

type entry struct{ from, to string }

// longestEntry returns the longest entry in the conversion tables that matches the start of text. If
// none matches, longestEntry makes up an entry for the first character. A Chinese character is mapped
// to twoMeanings, so that [Unsettled] reports it, and any other character is mapped to itself.
func longestEntry(text string) entry {
	first, size := utf8.DecodeRuneInString(text)
	for _, e := range entries()[first] {
		if strings.HasPrefix(text, e.from) {
			return e
		}
	}
	if unicode.Is(unicode.Han, first) {
		return entry{text[:size], twoMeanings}
	}
	return entry{text[:size], text[:size]}
}

// entries returns the entries of the word table and the character table, grouped by first character
// and sorted longest first.
var entries = sync.OnceValue(func() map[rune][]entry {
	all := map[rune][]entry{}
	add := func(from, to string) {
		first := []rune(from)[0]
		all[first] = append(all[first], entry{from, to})
		slices.SortStableFunc(all[first], func(a, b entry) int { return len(b.from) - len(a.from) })
	}

	add("-lang zh-TW", "-lang zh-CN")
	for _, pair := range rows(words) {
		add(pair[0], pair[1])
	}
	for _, pair := range slices.Concat(rows(characters)...) {
		forms := []rune(pair)
		add(string(forms[0]), string(forms[len(forms)-1]))
	}
	return all
})

// rows splits each line of table into fields, skipping empty lines and comments.
func rows(table string) (all [][]string) {
	for line := range strings.Lines(table) {
		if fields := strings.Fields(line); len(fields) > 0 && fields[0] != "#" {
			all = append(all, fields)
		}
	}
	return all
}
