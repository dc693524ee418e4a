package console

import (
	"strconv"
	"strings"
)

// SplitWords splits a line of input into words at white space. A word may be enclosed in double
// quotes, in which case Go's escape sequences apply, or in single quotes, in which case it is taken
// literally. A quote that is never closed is treated as an ordinary character.
func SplitWords(line string) []string {
	var out []string
	for {
		line = strings.TrimLeft(line, " \t\r\n")
		if line == "" {
			return out
		}
		word, rest := nextWord(line)
		out = append(out, word)
		line = rest
	}
}

// HasOpenQuote reports whether a word of line begins with a quote that is never closed.
func HasOpenQuote(line string) bool {
	line = strings.TrimSpace(line)
	if line == "" {
		return false
	}
	word, rest := nextWord(line)
	isLiteral := word+rest == line
	return isLiteral && strings.ContainsAny(line[:1], `"'`) || HasOpenQuote(rest)
}

// nextWord splits line into its first word and the rest, using the quoting rules of [SplitWords]. The
// line must not be empty or begin with white space.
func nextWord(line string) (word, rest string) {
	switch line[0] {
	case '"':
		if quoted, err := strconv.QuotedPrefix(line); err == nil {
			if word, err := strconv.Unquote(quoted); err == nil {
				return word, line[len(quoted):]
			}
		}
	case '\'':
		if end := strings.IndexByte(line[1:], '\''); end >= 0 {
			return line[1 : 1+end], line[2+end:]
		}
	}
	if end := strings.IndexAny(line, " \t\r\n"); end >= 0 {
		return line[:end], line[end:]
	}
	return line, ""
}
