package lang

import (
	"strings"

	"github.com/mattn/go-runewidth"
)

// terminal measures text without regard to the locale, so that the layout is the same on every
// machine. Characters of ambiguous width, such as → and …, take one column.
var terminal = &runewidth.Condition{StrictEmojiNeutral: true}

// Width returns the number of terminal columns that line occupies. A Chinese character occupies two.
func Width(line string) (columns int) { return terminal.StringWidth(line) }

// Pad appends spaces to text until it is the given number of columns wide.
func Pad(text string, columns int) string { return terminal.FillRight(text, columns) }

// Fit truncates or pads text to exactly the given number of columns.
func Fit(text string, columns int) string {
	return Pad(terminal.Truncate(text, columns, "…"), columns)
}

func isWide(r rune) bool { return terminal.RuneWidth(r) == 2 }

// pageWidth is the number of columns available for text. Including the indentation, a line is at most
// 100 columns wide.
const pageWidth = 97

// Fold wraps a line into parts that are at most width columns wide, where possible. It breaks English
// between words, and Chinese between any two characters, except before a punctuation mark or after an
// opening bracket.
func Fold(line string, width int) (parts []string) {
	var (
		begin   int // offset at which the current part begins
		end     int // offset of the last place where the current part could be broken
		columns int // width of the current part so far
		before  rune
	)
	for at, r := range line {
		if at < begin { // skip the spaces between two parts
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
