package browser

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// clickName clicks the first occurrence of a name on the line of code that matches a selector.
func (b *tab) clickName(line, name string) {
	b.t.Helper()
	b.waitFor(`$(%q)?.checkVisibility()`, line)
	at := eval[[2]float64](b, fmt.Sprintf(`(line => {
		line.scrollIntoView({block: "center", behavior: "instant"});
		line.dispatchEvent(new Event("pointerover", {bubbles: true}));
		const box = [...line.querySelectorAll("var")].find(name => name.textContent === %q).getClientRects()[0];
		return [box.x + box.width / 2, box.y + box.height / 2];
	})($(%q))`, name, line))
	run(b, chromedp.MouseClickXY(at[0], at[1]))
}

// goBackTo presses the Back button, and waits until the given line is outlined and in view.
func (b *tab) goBackTo(line string) {
	b.t.Helper()
	eval[any](b, `setTimeout(() => history.back())`)
	b.waitFor(`(line => {
		const box = line?.getBoundingClientRect();
		return box && line.contains(document.elementFromPoint(box.x + 60, box.y + box.height / 2));
	})($(%q))`, line+".origin")
}

// The reader follows a call from a stop to an interface, from there to its implementation, and then to a field. The
// Back button must return to each line on which a name was clicked.
func TestANameLeadsToItsDeclarationAndBack(t *testing.T) {
	const callOfAdvance = `#stop2 [data-version=book] [data-n="295"]`
	b := newTab(t, pagesWithEtcd(t))
	b.resize(1280, 720)
	b.open(raftNodeWalk + "#stop2")
	assert.NotContains(t, eval[string](b, `performance.getEntries().map(e => e.name).join()`), "/index")

	b.clickName(callOfAdvance, "Advance")
	b.waitFor(`$("#lookup progress").checkVisibility()`)
	b.waitFor(`location.pathname.endsWith("/raft/node.go") && $("#uses")?.checkVisibility()`)
	assert.Contains(t, b.text(":target"), "Advance")
	assert.Contains(t, b.text("#uses"), "raftNode.start etcdserver/raft.go:295")
	assert.Empty(t, b.findings()) // findings lists the accessibility problems of the page.
	assert.Zero(t, b.overflow())

	b.click("#implementations a")
	b.waitFor(`$("#declaration")?.textContent.startsWith("node.Advance")`)
	inAdvance := fmt.Sprint("#L", eval[int](b, `Number(location.hash.slice(2))`)+2)
	b.clickName(inAdvance, "advancec")
	b.waitFor(`$("#declaration")?.textContent.startsWith("node ") && $(":target + .remark")`)

	b.goBackTo(inAdvance)
	eval[any](b, `setTimeout(() => history.back())`)
	b.waitFor(`$("#implementations")`)
	b.goBackTo(callOfAdvance)
	assert.Regexp(t, "^"+raftNodeWalk+".*#stop2$", b.address())

	// The mutex is not etcd's, so the page stays, and offers the methods that have the same name.
	b.open("/en/etcd/v3.3.8/raft/storage.go")
	b.clickName("#L101", "Lock")
	assert.Contains(t, b.text("#candidates"), "ReadTx")
}

func TestANameOpensWithTheKeyboard(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.open(raftNodeWalk + "#stop2")
	b.click("#stop2 li:last-child a") // This points to the call of Advance.
	b.waitSentence("")
	step := b.text(".count b")

	eval[any](b, `$("#stop2 .listings").focus()`)
	b.press(kb.Enter + kb.ArrowDown + kb.ArrowUp + kb.ArrowRight)
	assert.Equal(t, "Advance", eval[string](b, `document.activeElement.textContent`))
	assert.Equal(t, step, b.text(".count b"), "the arrow key has moved the picture")

	b.press(kb.Enter)
	b.waitFor(`location.pathname.endsWith("/raft/node.go") && $(":target").textContent.includes("Advance")`)

	// Closing the panel returns the focus to the code.
	b.waitFor(`$("#lookup").checkVisibility()`)
	eval[any](b, `$("#lookup button").focus()`)
	b.press(kb.Enter)
	assert.True(t, eval[bool](b, `document.activeElement.matches(".lines")`))
}

// The name of one of etcd's functions must find that function first, ahead of the walks that mention it.
func TestSearchFindsEtcdsFunctionFirst(t *testing.T) {
	b := newTab(t, pagesWithEtcd(t))
	b.open("/en/contents")
	b.press("/r.bcastappend()") // has no note, so only the source knows it
	b.waitFor(`$("#finder a")?.href.includes("/etcd/v3.3.8/raft/raft.go#L")`)
	eval[any](b, `$("#finder input").select()`)
	b.press("raft.go:911")
	b.waitFor(`$("#finder a[href$='/raft/raft.go#L911']")?.textContent.includes("stepLeader")`)

	// Several files named util.go are somewhere below etcdserver.
	for _, query := range []string{"etcdserver/util.go:100", "/go/src/etcd/etcdserver/util.go:100"} {
		eval[any](b, `$("#finder input").select()`)
		b.press(query)
		assert.Regexp(t, `^etcdserver/util.go`, b.text("#finder li"), query)
	}

	eval[any](b, `$("#finder input").select()`)
	b.press("applyTxn")
	b.waitFor(`$("#finder li")?.textContent.startsWith("applierV3backend.applyTxn")`)
	b.press(kb.Enter)
	b.waitFor(`location.pathname.endsWith("v3.3.8/etcdserver/apply.go") && $("#L502:target")`)
}

// Several files have the same name, and the search must offer a line only in those that have it, and that the query
// may mean.
func TestTheSearchOffersOnlyLinesThatExist(t *testing.T) {
	const ours = "ch05-wal-snap/wal/wal.go"
	text, err := fs.ReadFile(project, ours)
	require.NoError(t, err)
	last := bytes.Count(text, []byte("\n"))

	var b *tab
	search := func(query string) []string {
		eval[any](b, `$("#finder input").select()`)
		command(b, input.InsertText, input.InsertTextParams{Text: query})
		return eval[[]string](b, `$$("#finder li a").map(a => a.firstChild.data.trim() + " " + a.hash)`)
	}
	open := func(handler http.Handler) {
		b = newTab(t, handler)
		b.open("/en/contents")
		b.press("/raft/raft.go")
		b.waitFor(`$("#finder a[href$='v3.3.8/raft/raft.go']") && $("#finder [role=status]:empty")`)
	}

	open(pages)
	assert.Contains(t, search(fmt.Sprint(ours, ":", last)), fmt.Sprintf("%s:%d #L%[2]d", ours, last))
	assert.Contains(t, search(fmt.Sprint(ours, ":", last+1)), ours+" ")
	assert.Contains(t, search("raft.go:0"), "raft/raft.go ")

	// Without the source, the length of a file is unknown. The result promises no line, but its link tries it.
	assert.Subset(t, search("raft.go:911"), []string{"raft/raft.go:911 #L911", "etcdserver/raft.go #L911"})

	open(pagesWithEtcd(t))
	b.press(":911")
	b.waitFor(`$("#finder a").textContent.includes("stepLeader")`) // The declarations have arrived.
	assert.Subset(t, search("raft.go:911"), []string{"raft/raft.go:911 stepLeader #L911", "etcdserver/raft.go "})
	assert.Equal(t, "etcdserver/raft.go:607 createConfigChangeEnts #L607", search("etcdserver/raft.go:607")[0])
	assert.Equal(t, "etcdserver/raft.go ", search("etcdserver/raft.go:608")[0])
	assert.Equal(t, "raft/raft.go ", search("raft/raft.go:0")[0])

	// A line number means nothing in another version of etcd, or in another program's file of the same name.
	for _, frame := range []string{
		"go.etcd.io/etcd/raft/log.go:203 +0x103",
		"google.golang.org/grpc/server.go:1024",
		"/tmp/etcd-release-3.4.0/etcd/raft/log.go:203",
		"github.com/coreos/etcd@v3.10.1/raft/log.go:203",
		"https://github.com/etcd-io/etcd/blob/main/server/etcdserver/apply.go#L636",
		"server/storage/mvcc/kvstore.go:203",
		"insideetcd/ch07-server/etcdserver/raft.go:203",
		"/app/internal/store/store.go:150",
		"github.com/hashicorp/raft/raft.go:700",
		"/src/etcd-operator/raft/raft.go:700",
		"https://github.com/etcd-io/etcd/blob/main/raft/raft.go#L700",
		"2027/01/09 15:16:43 raft/log.go:203: committed",
	} {
		assert.Regexp(t, `\.go $`, search(frame)[0], frame)
		assert.NotRegexp(t, `\.go:\d`, search(frame), frame)
	}
	assert.Equal(t, "raft/log.go ", search("go.etcd.io/etcd/raft/log.go:203")[0])
	for _, query := range []string{
		"insideetcd/final/embed/etcd.go:100 +0x1a",
		"I0109 15:16:43.390123 1 client.go:360] parsed scheme",
	} {
		search(query)
		assert.NotRegexp(t, `v3\.3\.8\S*#L`, eval[string](b, `$$("#finder a").slice(0, 5).join(" ")`), query)
	}
	assert.Equal(t, "final/embed/etcd.go:100 #L100", search("insideetcd/final/embed/etcd.go:100 +0x1a")[0])
	assert.Contains(t, search("15:16:43 wal/wal.go:20"), ours+":20 #L20")
	for _, folder := range []string{
		"", "./", "/home/server/etcd/", "github.com/coreos/etcd@v3.3.13+incompatible/",
		"/src/ETCD/", "etcd-3.3.8/", "etcd-v3.3.8/", "etcd3.3/", "etcd@v3.3.13/", "etcd-release-3.3/", "15:16:43 etcd/",
		"https://github.com/etcd-io/etcd/blob/v3.3.8/", "https://github.com/etcd-io/etcd/blob/release-3.3/",
	} {
		assert.Equal(t, "raft/raft.go:911 stepLeader #L911", search(folder + "raft/raft.go:911")[0], folder)
	}
	assert.Contains(t, search("./raft.go:911"), "raft/raft.go:911 stepLeader #L911")
	assert.Contains(t, search("/home/server/"+ours+":20"), ours+":20 #L20")

	// Of a line from a JSON log, only the message, the error and the alarm count.
	const (
		start = `{"level":"warn","ts":"2027-01-09T17:40:04.939Z","caller":"etcdserver/apply.go:636"`
		alarm = start + `,"msg":"alarm raised","alarm":"NOSPACE","from":"35e7f952f430c8e6"}`
	)
	for line, words := range map[string]string{
		alarm:                             "alarm raised NOSPACE",
		"Jan 09 m1 etcd[812]: " + alarm:   "alarm raised NOSPACE",
		fmt.Sprintf(`{"log":%q}`, alarm):  "alarm raised NOSPACE", // This is how Docker stores a line.
		start + `,"msg": "alarm raised`:   "alarm raised",
		start + `,"error":"a \"lease\""}`: "a lease",
		start:                             " ",

		start + `,"msg":"failed","key":"` + strings.Repeat("k", 1500) + `","error":"no leader"}`: "failed no leader",
		"lease" + strings.Repeat(" ", 200) + "raft.go:911":                                       "lease",
	} {
		assert.Equal(t, search(words), search(line), line)
	}
}
