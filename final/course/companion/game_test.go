package companion

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Each of these pages must link to the game or mention it. The text "want" must occur somewhere beyond the marker
// "after" in the page.
func TestPagesLeadToTheGame(t *testing.T) {
	for _, c := range []struct{ page, after, want string }{
		{"/en/playground", "<nav", `href="/en/game"`},
		{"/en/", "<main", `href="/en/game"`},
		{"/zh-CN/contents", "<main", `href="/zh-CN/game"`},
		{"/en/index.json", "Game: Lose a write", `"/en/game?level=read"`},
		{"/en/ch02-raft/README.md", "<main", `href="/en/game?level=election"`},
		{"/zh-TW/ch02-raft/book/zh-TW/2.5.1.md", `id="without"`, `href="/zh-TW/game?level=read"`},
		{"/en/ch03-etcdraft/book/en/3.1.3.md", `id="without"`, "exploit other bugs"},
	} {
		_, rest, _ := strings.Cut(visit(thesePages(), c.page).Body.String(), c.after)
		assert.True(t, strings.Contains(rest, c.want), "%s has no %s after %s", c.page, c.want, c.after)
	}
}
