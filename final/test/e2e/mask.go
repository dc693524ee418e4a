package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/testenv"
)

// A Mask hides the parts of a transcript that would differ between any two servers. To make sure that
// it cannot hide a bug, it follows these rules:
//
//  1. An ID, address or version is hidden only if it is the exact value that the server reported.
//     A value that merely looks like an ID, address or version stays visible.
//  2. Any other number is hidden only if its context shows which field it belongs to.
//  3. A hidden value is replaced by a placeholder, so a missing field still shows up as a difference.
//  4. Only three things are removed altogether: help texts, the progress messages that etcdctl 3.4
//     logs, and the hints that our etcdctl prints below an error.
//  5. Revisions, key versions, counts, keys, values and hashes of the store are never hidden.
//
// The zero Mask hides only the fields listed in fieldMasks.
type Mask struct {
	literals []literal
}

// A literal is a rule of a [Mask] that replaces one exact value wherever it appears as a whole word.
type literal struct {
	value   string
	pattern *regexp.Regexp
	with    string
}

// Hide makes the mask replace value with name. It does nothing if value is empty.
func (m *Mask) Hide(value, name string) {
	if value == "" {
		return
	}

	// Match the characters on both sides explicitly. A word boundary (\b) would also match at the dots
	// inside a longer address or version.
	m.literals = append(m.literals, literal{
		value:   value,
		pattern: regexp.MustCompile(`(^|[^0-9A-Za-z.])` + regexp.QuoteMeta(value) + `($|\.?[^0-9A-Za-z.]|\.$)`),
		with:    "${1}" + strings.ReplaceAll(name, "$", "$$") + "${2}",
	})
}

// HideID makes the mask replace an ID with name in every form that clients print: hexadecimal, with or
// without leading zeros, and decimal. It does nothing if id is 0.
func (m *Mask) HideID(id uint64, name string) {
	if id == 0 {
		return
	}
	m.Hide(strconv.FormatUint(id, 16), name)
	m.Hide(fmt.Sprintf("%016x", id), name)
	m.Hide(strconv.FormatUint(id, 10), name)
}

// Apply returns a masked copy of text.
func (m *Mask) Apply(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(m.line(line))
	}
	return b.String()
}

// line masks one line. Regular expressions are slow on lines that contain large values, so each
// expression runs only after a plain substring search has shown that the line might match.
func (m *Mask) line(line string) string {
	for _, l := range m.literals {
		// A match includes the character after the value. If only that character separates two
		// occurrences, the first pass misses the second one.
		for range 2 {
			if strings.Contains(line, l.value) {
				line = l.pattern.ReplaceAllString(line, l.with)
			}
		}
	}

	for _, f := range fieldMasks {
		if slices.ContainsFunc(f.words, func(word string) bool { return strings.Contains(line, word) }) {
			line = f.pattern.ReplaceAllString(line, f.with)
		}
	}
	return line
}

// A fieldMask hides the value of one field, which it recognizes by the surrounding text.
type fieldMask struct {
	name    string   // identifies the mask in tests
	words   []string // every line that pattern matches contains at least one of these
	pattern *regexp.Regexp
	with    string // the replacement, which may refer to groups in pattern
}

// durationPattern matches a formatted time.Duration that has a single unit.
const durationPattern = `[0-9.]+(?:ns|µs|ms|s)`

// fieldMasks lists the fields that are hidden in every transcript. They are applied in order.
var fieldMasks = []fieldMask{
	// These fields can appear in JSON, in etcdctl's "fields" format, or in protobuf's text format.
	field("term", `raft_term|raftTerm|RaftTerm`, `\d+`),
	field("index", `raftIndex|raftAppliedIndex|RaftIndex|RaftAppliedIndex`, `\d+`),
	field("dbsize", `dbSize|dbSizeInUse|DBSize|DBSizeInUse`, `\d+`),
	field("took", `took|Took`, `"?`+durationPattern+`"?`),

	// These mask the simple and table formats of "endpoint health" and "endpoint status".
	replace("took-simple", `took = `+durationPattern+`\b`, "took = <took>", "took = "),
	replace("took-table",
		`(?m)^(\| +(?:https?://)?\$EP \| +(?:true|false) \|) +`+durationPattern+` \|`,
		"$1 <took> |",
		"$EP |"),
	replace("status-simple",
		`(?m)^((?:https?://)?\$EP, [^,]+, [^,]+), [0-9.]+ [kMG]?B, (true|false), (true|false), \d+, \d+, \d+,`,
		"$1, <dbsize>, $2, $3, <term>, <index>, <index>,",
		"$EP, "),
	replace("status-table",
		`(?m)^\| +((?:https?://)?\$EP) \| +([^ |]+) \| +([^ |]+) \| +[0-9.]+ [kMG]?B \| `+
			`+(true|false) \| +(true|false) \| +\d+ \| +\d+ \| +\d+ \|`,
		"| $1 | $2 | $3 | <dbsize> | $4 | $5 | <term> | <index> | <index> |",
		"$EP |"),

	// These mask etcdctl's log lines and hints.
	replace("log-time", `("ts"):(?:"[-0-9T:.Z+]+"|[0-9.]+)`, `$1:"<time>"`, `"ts"`),
	replace("log-date", `^stderr: \d{4}-\d\d-\d\d \d\d:\d\d:\d\d\.\d+`, "stderr: <time>", "stderr: 2"),
	replace("log-progress", `^stderr: \{"level":"info".*\n`, "", `{"level":"info"`),
	replace("hint", `^stderr: hint: .*\n`, "", "stderr: hint: "),
	replace("log-caller", `"caller":"[^"]*"`, `"caller":"<caller>"`, `"caller"`),
	replace("log-target", `"target":"[a-z-]+://[^/"]*/`, `"target":"<resolver>/`, `"target"`),

	// These mask the time that a lease has left.
	replace("remaining", `remaining\(\d+s\)`, "remaining(<ttl>)", "remaining("),
	replace("remaining-fields", `"TTL" : \d{2,}`, `"TTL" : <ttl>`, `"TTL" : `),
	replace("remaining-json", `"(ttl|TTL)":"?\d+"?`, `"$1":<ttl>`, "granted-ttl", "grantedTTL"),

	// These mask the size and checksum of a snapshot file, which depend on its page layout.
	replace("file-size", `(?m)^([0-9a-f]+, \d+, \d+), [0-9.]+ kB$`, "$1, <size>", " kB"),
	replace("file-size-table", `(?m)^(\| +[0-9a-f]+ \| +\d+ \| +\d+ \|) +[0-9.]+ kB +\|$`, "$1 <size> |", " kB "),
	replace("file-size-fields", `("Size" : |"totalSize":)\d+`, "$1<size>", `"Size" : `, `"totalSize":`),
	replace("snapshot-hash",
		`expected sha256 \[[\d ]+\], got \[[\d ]+\]`,
		"expected sha256 <hash>, got <hash>",
		"expected sha256 "),
	replace("snapshot-part", `\.db\.[0-9a-f]{8}\.part`, ".db.<random>.part", ".part"),

	// These mask expiration times in the v2 API. A TTL is negative if the key was still present a second
	// or more after its deadline.
	replace("expiration", `"expiration":"[-0-9T:.]+Z"`, `"expiration":"<time>"`, `"expiration"`),
	replace("v2-ttl", `"ttl":\d{3,}`, `"ttl":<ttl>`, `"expiration"`),
	replace("v2-ttl-past", `"ttl":-\d+,`, "", `"expiration"`),
	replace("v2-ttl-extended", `(?m)^TTL: \d{3,}$`, `TTL: <ttl>`, "TTL: "),

	// These mask HTTP headers.
	replace("http-raft", `(?m)^X-Raft-(Index|Term): \d+`, "X-Raft-$1: <raft>", "X-Raft-"),
	replace("http-date", `(?m)^(Date|date): .*$`, "$1: <time>", "Date: ", "date: "),

	// This masks the part of an error that depends on the version of Go.
	replace("json-error", testenv.JSONError.String(), `"$1":"$2 <details>"`, `"message":"`),
}

// replace returns a mask that replaces matches of pattern, but only in lines that contain one of words.
func replace(name, pattern, with string, words ...string) fieldMask {
	return fieldMask{name: name, words: words, pattern: regexp.MustCompile(pattern), with: with}
}

// field returns a mask that hides the value in text of the form NAME: VALUE, with or without quotes.
// NAME is any of the names, which are separated by "|", and VALUE must match the regular expression in
// value. The mask argument names the placeholder, so "term" produces "<term>".
func field(mask, names, value string) fieldMask {
	pattern := `(\b(?:` + names + `)"? ?: ?)"?` + value + `"?`
	return replace(mask, pattern, "${1}<"+mask+">", strings.Split(names, "|")...)
}

// squeezeTable removes the padding from etcdctl's tables, because the width of a column would reveal
// the length of the values that were masked. It must be applied only to the output of -w table.
func squeezeTable(text string) string {
	text = tableRule.ReplaceAllStringFunc(text, func(rule string) string {
		return strings.Repeat("+-", strings.Count(rule, "+")-1) + "+"
	})
	return tableBlanks.ReplaceAllString(text, " ")
}

var (
	tableRule   = regexp.MustCompile(`(?m)^\+(?:-+\+)+$`)
	tableBlanks = regexp.MustCompile(` {2,}`)
)

// hideHelp replaces each help page in text with a placeholder, because our etcdctl words its help
// differently from Debian's.
func hideHelp(text string) string { return help.ReplaceAllString(text, "<help>\n$1") }

var help = regexp.MustCompile(`(?s)(?:stderr: )?NAME:\n.*?(\[exit \d+\]\n)`)

// maskName matches the placeholders that masks leave in the text.
var maskName = regexp.MustCompile(`<[a-z0-9]+>|\$EP|\$PEER|\$DIR`)
