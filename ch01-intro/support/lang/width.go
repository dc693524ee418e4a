package lang

import (
	"strings"

	"github.com/mattn/go-runewidth"
)

// terminal does not depend on the locale, so that a text is laid out the same on every machine: → and …
// take one column.
var terminal = &runewidth.Condition{StrictEmojiNeutral: true}

// Width returns the number of terminal columns that a line takes: a Chinese character takes two.
func Width(line string) (columns int) { return terminal.StringWidth(line) }

// Pad adds spaces to text up to the given number of columns.
func Pad(text string, columns int) string { return terminal.FillRight(text, columns) }

// Fit cuts or pads text to the given number of columns.
func Fit(text string, columns int) string {
	return Pad(terminal.Truncate(text, columns, "…"), columns)
}

func isWide(r rune) bool { return terminal.RuneWidth(r) == 2 }

// pageWidth is the number of columns of a line: 100 with the indent.
const pageWidth = 97

// Fold cuts a line into parts of at most the given number of columns: English between words,
// Chinese between any two characters, but not before a punctuation mark or after an opening bracket.
func Fold(line string, width int) (parts []string) {
	var (
		begin   int // offset at which the current part begins
		end     int // offset of the last place where it could be broken
		columns int // its width so far
		before  rune
	)
	for at, r := range line {
		if at < begin { // blanks between two parts
			continue
		}
		if r == ' ' || !isMark(r) && !isOpening(before) && (isWide(before) || isWide(r) && before != ' ') {
			end = at
		}
		columns += Width(string(r))
		if columns > width && end > begin {
			parts = append(parts, line[begin:end])
			begin = len(line) - len(strings.TrimLeft(line[end:], " "))
			next := at + len(string(r))
			columns = Width(line[min(begin, next):next])
		}
		before = r
	}
	return append(parts, line[begin:])
}

// isMark reports whether r is punctuation that must not begin a line.
func isMark(r rune) bool { return strings.ContainsRune("，。；：、！？」”）", r) }

// isOpening reports whether r is a bracket that must not end a line.
func isOpening(r rune) bool { return strings.ContainsRune("「“（", r) }
