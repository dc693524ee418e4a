package similar

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each case is compared with a reference solution. The expected Share is the percentage of shared code and the lines
// that contain it. Disguising a copy does not hide it, and code that every student would have does not count.
func TestWhatCountsAsShared(t *testing.T) {
	var (
		given   = "func (s *Server) tick() { s.elapsed++; if s.elapsed > s.timeout { s.campaign() } }\n"
		obvious = "func (s *Server) follow() { s.role, s.leader, s.votes = s.follower, m.From, nil }\n"
		votes   = `{
			for _, p := range s.peers { if p.granted { n += 1 } else if p.refused { m += 1 } }
			if n > len(s.peers)/2 { s.becomeLeader(); s.broadcast(s.log.last()) }
			if m > len(s.peers)/2 { s.becomeFollower(s.term); s.resetTimer() }` + strings.Repeat(" s.a(s.b[i])", 15) + `
		}`
		original = "func count() " + votes
	)
	files := func(src string) Files { return Files{"x.go": []byte(src)} }
	// The baseline is the starter code, plus the code that two independent solutions have in common.
	baseline := NewBaseline(files(given), files(given+obvious+original), files(obvious))
	reference := baseline.Read(files(given + obvious + original))
	disguised := strings.NewReplacer("s.p", "me.p", "1", "2", "; ", " // mine\n").Replace(original)
	for _, c := range []struct {
		name, src string
		want      Share
	}{
		{"other names, numbers, comments and layout", disguised, Share{100, []string{"x.go:1-7"}}},
		// The function's header differs, so slightly less than all of the code is shared.
		{"a function in a variable", "var count = func() " + votes, Share{99, []string{"x.go:1-5"}}},
		{"padding", original + strings.Repeat("\nvar _ = a.b + c.d", 100), Share{100, []string{"x.go:1-5"}}},
		{"false line numbers", "//line y.go:70\n" + original, Share{100, []string{"x.go:2-6"}}},
		// A tiny solution counts as fewTokens tokens long, so one shared line is only a small percentage.
		{"little code", "func few() {" + strings.Split(votes, "\n")[1], Share{17, []string{"x.go:1-1"}}},
		{"code that all students were given", given, Share{}},
		{"code that any solution has", obvious, Share{}},
	} {
		require.Equal(t, c.want, baseline.Read(files(c.src)).In(reference), c.name)
	}

	idiom := strings.Split(votes, "\n")[1]
	barelyStarted := baseline.Read(files("func f() {" + idiom + strings.Repeat(" s.a(s.b[i])", 20)))
	finished := baseline.Read(files("func f() {" + strings.Repeat(idiom, 20)))
	require.Less(t, finished.In(barelyStarted).Percent, 20, "repeating one shared idiom does not make a copy")
}

// The scanner drops comments, and turns each variable name and each string into the token "x". It keeps the names of
// fields and methods, such as ".b". A "/*" inside a string does not start a comment.
func TestCommentsInOtherLanguagesAreIgnored(t *testing.T) {
	tokens, _ := scanOther([]byte("a /* one */ + // two\n'/*' # three\n.b"))
	require.Equal(t, []string{"x", "+", "x", ".b"}, tokens)

	tokens, _ = scanOther([]byte("'''\nDeletes wal/*\n'''\nos.remove(name)"))
	require.Contains(t, tokens, ".remove", "a docstring does not hide the code that follows it")
}
