package console

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestQuotesWithinAWordAreKept(t *testing.T) {
	for line, want := range map[string][]string{
		`put size 5"`:         {"put", "size", `5"`},
		`put it's isn't`:      {"put", "it's", "isn't"},
		`put k {"a":"b"}`:     {"put", "k", `{"a":"b"}`},
		`put a="b" c="d"`:     {"put", `a="b"`, `c="d"`},
		`put 5' 6"`:           {"put", "5'", `6"`},
		`put users' it's`:     {"put", "users'", "it's"},
		`put '5"' 6"`:         {"put", `5"`, `6"`},
		`put 5" '6"'`:         {"put", `5"`, `6"`},
		`put 5" "a b"`:        {"put", `5"`, "a b"},
		"put \"\"\t'a b'\r\n": {"put", "", "a b"},
		`put 城市 “北京”`:         {"put", "城市", "“北京”"},
	} {
		words, err := SplitWords(line)
		assert.NoError(t, err, line)
		assert.Equal(t, want, words, line)
	}
}

func TestMisplacedQuotesAreRefused(t *testing.T) {
	for _, line := range []string{
		`put secret="hello world"`, `put secret='hello world'`, `put secret"a b c"`, `put secret=" b"`,
		`put secret="it's late"`, `put secret="a 'b' c"`, `del secret="a b" --prefix`, `put secret 5" 6"`,

		`put "secret key"=1`, `put 'secret key'=1`, `del "secret"z`, `put "secret""b"`, `put "secret"'b'`,
		`put secret 'it's'`, `del ""secret`, `del "secret"--prefix`, "put \"secret\"\u3000v",
	} {
		_, err := SplitWords(line)
		if assert.ErrorContains(t, err, "a space may be missing", line) {
			assert.NotContains(t, err.Error(), "secret", line)
		}
	}
}
