package similar

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func code(functions string) (c Code) {
	c.Add("x.go", []byte("package x\n"+functions), func(name string) bool { return name != "given" })
	return c
}

func TestWhatCountsAsShared(t *testing.T) {
	const body = "{ for _, p := range s.peers { if p.granted { n += 1 } }; return n }\n"
	for _, c := range []struct {
		name, functions string
		want            Share
	}{
		{"other names, numbers, comments and layout", `func count() {
			for _, q := range me.peers { // all mine
				if q.granted { sum += 2 }
			}
			return sum
		}`, Share{100, []string{"x.go:2-7"}}},
		{"one of two functions", "func a() " + strings.ReplaceAll(body, "peers", "others") + "func b() " + body, Share{50, []string{"x.go:3-3"}}},
		{"a function too short to compare", "func a() { return }\nfunc b() " + body, Share{100, []string{"x.go:3-3"}}},
		{"code that all students were given", "func given() " + body, Share{}},
		{"a file that does not parse", "func " + body, Share{}},
	} {
		require.Equal(t, c.want, code(c.functions).In(code("func votes() "+body)), c.name)
	}
}
