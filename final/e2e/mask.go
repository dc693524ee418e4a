package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Mask hides what differs between any two servers, and nothing else.
//
//  1. An ID, an address or a version is hidden by its exact value, which the server has
//     reported, never by its form.
//  2. A number is hidden only under the name of its field.
//  3. A mask leaves its name in the text, so a missing field still shows.
//  4. Only three things are removed: help texts, the progress that etcdctl 3.4 logs, and the
//     hints that our etcdctl prints below an error.
//  5. Revisions, versions of keys, counts, keys, values and hashes are never hidden.
type Mask struct {
	literals []literal
}

// literal hides one exact value that is a whole word.
type literal struct {
	value   string
	pattern *regexp.Regexp
	with    string
}

// Hide replaces value by name from now on. An empty value hides nothing.
func (m *Mask) Hide(value, name string) {
	if value == "" {
		return
	}
	// \b does not see the dots of an address or a version.
	m.literals = append(m.literals, literal{
		value:   value,
		pattern: regexp.MustCompile(`(^|[^0-9A-Za-z.])` + regexp.QuoteMeta(value) + `($|\.?[^0-9A-Za-z.]|\.$)`),
		with:    "${1}" + strings.ReplaceAll(name, "$", "$$") + "${2}",
	})
}

// HideID hides an ID in the two forms that clients print: hex and decimal.
func (m *Mask) HideID(id uint64, name string) {
	if id == 0 {
		return
	}
	m.Hide(strconv.FormatUint(id, 16), name)
	m.Hide(fmt.Sprintf("%016x", id), name)
	m.Hide(strconv.FormatUint(id, 10), name)
}

// Apply returns text with every mask in place.
func (m *Mask) Apply(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString(m.line(line))
	}
	return b.String()
}

// line searches for plain words before it uses regular expressions, which would be slow for large
// values.
func (m *Mask) line(line string) string {
	for _, l := range m.literals {
		// Twice: two neighbours share the character between them, and a match includes it.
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

type fieldMask struct {
	name    string   // for the tests; unique
	words   []string // one of them is in every line that the pattern matches
	pattern *regexp.Regexp
	with    string
}

// fieldMasks find a value by its field: in JSON ("raft_term":2), etcdctl's fields ("RaftTerm" : 2),
// protobuf text (raft_term: 2), the simple and table forms of endpoint status, and the log lines of
// etcdctl.
const durationPattern = `[0-9.]+(?:ns|µs|ms|s)`

// fieldMasks lists the fields that are hidden in every transcript. They are applied in order.
var fieldMasks = []fieldMask{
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

	// These mask expiration times in the v2 API. A TTL is negative if the key expired a second late.
	replace("expiration", `"expiration":"[-0-9T:.]+Z"`, `"expiration":"<time>"`, `"expiration"`),
	replace("v2-ttl", `"ttl":\d{3,}`, `"ttl":<ttl>`, `"expiration"`),
	replace("v2-ttl-past", `"ttl":-\d+,`, "", `"expiration"`),
	replace("v2-ttl-extended", `(?m)^TTL: \d{3,}$`, `TTL: <ttl>`, "TTL: "),

	// These mask HTTP headers.
	replace("http-raft", `(?m)^X-Raft-(Index|Term): \d+`, "X-Raft-$1: <raft>", "X-Raft-"),
	replace("http-date", `(?m)^(Date|date): .*$`, "$1: <time>", "Date: ", "date: "),
}

// field hides value after "NAME": or NAME:, keeping the name.
func replace(name, pattern, with string, words ...string) fieldMask {
	return fieldMask{name: name, words: words, pattern: regexp.MustCompile(pattern), with: with}
}

// squeezeTable removes the padding of etcdctl's tables, whose column widths depend on the masked
// values. It is only for commands with -w table.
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

// hideHelp removes etcdctl's help, from its first heading to the end.
func hideHelp(text string) string { return help.ReplaceAllString(text, "<help>\n$1") }

var help = regexp.MustCompile(`(?s)(?:stderr: )?NAME:\n.*?(\[exit \d+\]\n)`)

// maskName matches the names that masks leave in the text.
var maskName = regexp.MustCompile(`<[a-z0-9]+>|\$EP|\$PEER|\$DIR`)
