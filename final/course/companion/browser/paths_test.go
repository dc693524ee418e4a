package browser

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// Each step of a path shows its function, points to its line, and lights the lines that its member ran.
func TestSteppingThroughAPath(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.resize(1280, 720)
	b.open("/en/paths/put#step10")
	b.waitForCode("etcdserver/raft.go")
	b.waitFor(`$("#step10 [data-n='228'].pointed.ran")`) // The leader sends before it saves.

	b.click("#step11 .stop")
	b.waitForCode("rafthttp/peer.go")

	b.click("#step23 .stop")
	b.waitFor(`$("#step23 [data-n='232'].pointed.ran")`)
	assert.Equal(t, "put-follower", eval[string](b, `$("#step23 select").value`))
	assert.False(t, eval[bool](b, `!!$("#step23 [data-n='228'].ran")`), "a follower must save first")
	assert.Empty(t, b.findings())
	assert.Zero(t, b.overflow())
}
