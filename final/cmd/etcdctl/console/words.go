package console

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// spaces are the characters that separate words.
const spaces = " \t\n\f\r"

// IsSpecial reports whether r is a space, a quotation mark or an invisible formatting character from outside ASCII.
// Input methods and web pages produce such characters, which are easy to mistake for ASCII ones or to overlook.
func IsSpecial(r rune) bool {
	return r > unicode.MaxASCII && unicode.In(r, unicode.White_Space, unicode.Quotation_Mark, unicode.Cf)
}

// SplitWords splits a line of input into words at white space. A word may be enclosed in double
// quotes, in which case Go's escape sequences apply, or in single quotes, in which case it is taken
// literally. It is an error if a quote is never closed or an escape sequence is invalid, because a
// guess could store a value that the user did not intend.
func SplitWords(line string) ([]string, error) {
	var words []string
	for {
		line = strings.TrimLeft(line, spaces)
		if line == "" {
			return words, nil
		}
		word, rest, ok := nextWord(line)
		if !ok {
			return nil, fmt.Errorf("unclosed quote or invalid escape sequence in %s", strings.TrimSpace(line))
		}
		words = append(words, word)
		line = rest
	}
}

// nextWord splits line into its first word and the rest, and reports whether the word follows the
// quoting rules of [SplitWords]. The line must not be empty or begin with white space.
func nextWord(line string) (word, rest string, ok bool) {
	switch line[0] {
	case '"':
		quoted, err := strconv.QuotedPrefix(line)
		if err != nil {
			return "", "", false
		}
		word, err = strconv.Unquote(quoted)
		return word, line[len(quoted):], err == nil
	case '\'':
		return strings.Cut(line[1:], "'")
	}

	if end := strings.IndexAny(line, spaces); end >= 0 {
		return line[:end], line[end:], true
	}
	return line, "", true
}
