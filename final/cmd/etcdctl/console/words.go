package console

import (
	"errors"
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

// ErrMisplacedQuote means that quoted text begins or ends in the middle of a word.
var ErrMisplacedQuote = errors.New("a quote is in the middle of a word: " +
	`a space may be missing between a key and its value, so write put k "a b"; ` +
	`if the quotes belong to a key or value, enclose all of it in the other kind, as in 'a="b c"'`)

// SplitWords splits a line of input into words at white space. A word may be enclosed in double
// quotes, in which case Go's escape sequences apply, or in single quotes, in which case it is taken
// literally. It is an error if a quote is never closed or an escape sequence is invalid, because a
// guess could store a value that the user did not intend.
//
// A quote within a word, as in it's, is an ordinary character. But a shell reads each of a="b c" and "a b"=c as one
// word, whereas these rules would make two, so SplitWords returns [ErrMisplacedQuote] for them.
func SplitWords(line string) ([]string, error) {
	var words []string
	unpaired := map[string]bool{} // the quotes that an earlier unquoted word has an odd number of
	for {
		line = strings.TrimLeft(line, spaces)
		if line == "" {
			return words, nil
		}
		word, rest, ok := nextWord(line)
		if !ok {
			return nil, fmt.Errorf("unclosed quote or invalid escape sequence in %s", strings.TrimSpace(line))
		}
		if rest != "" && strings.IndexAny(rest, spaces) != 0 {
			return nil, ErrMisplacedQuote
		}

		isQuoted := line[0] == '"' || line[0] == '\''
		for _, quote := range []string{`"`, "'"} {
			if isQuoted || strings.Count(word, quote)%2 == 0 {
				continue
			}
			if unpaired[quote] && strings.HasSuffix(word, quote) {
				return nil, ErrMisplacedQuote
			}
			unpaired[quote] = true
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
