package browser

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// The test finishes walk 7.3.2 by opening its last section, and then goes to lab 7C. The table of contents must
// mark the lab as the current page, and the walk as the only finished one.
func TestTheContentsMarkTheCurrentAndTheFinishedPages(t *testing.T) {
	for _, width := range []int64{1440, 390} {
		b := newTab(t, pages)
		b.resize(width, 800)
		b.open(aWalk + "#think")
		b.waitAt("think")
		b.press("c")
		assert.Contains(t, b.text("#drawer [aria-current]"), "7.3.2 Registering handlers")
		assert.Equal(t, 9, eval[int](b, `$$("#drawer summary").length`)) // There is one for each chapter.

		b.click(`#drawer [data-page="7c-apply"]`)
		b.waitFor(`$("[data-remember]")`)
		b.click("#to-contents")
		b.waitFor(`$("#drawer [aria-current]:focus").getBoundingClientRect().bottom <= innerHeight`)
		assert.Equal(t, "7C Applying an entry", b.text("#drawer [aria-current]"))
		assert.Equal(t, []string{"7.3.2"}, eval[[]string](b, `$$("#drawer a:has([role=img])").map(a => a.dataset.page)`))
		assert.Regexp(t, `^1 / \d+$`, b.text("#drawer [open] small"))
		assert.Less(t, eval[int64](b, `$("#drawer .contents").scrollWidth`), width)
		assert.Empty(t, b.findings())

		b.click("#drawer button")
		b.waitFor(`!$("#drawer").checkVisibility()`)
	}
}

func TestTheContentsAreAPageWithoutJavaScript(t *testing.T) {
	b := newTab(t, pages)
	command(b, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	b.open(aWalk)
	b.open(eval[string](b, `$("#to-contents").pathname`))
	assert.Contains(t, eval[string](b, `$('main [data-page="7.3.2"]').href`), aWalk)
}

// The key c opens the contents, and / opens the search. Neither may be fetched before its key is pressed. The
// server holds back the file that each one needs, so that the test can see the loading message.
func TestTheContentsAndTheSearchLoadOnDemand(t *testing.T) {
	for key, file := range map[string]string{"c": "/contents", "/": "/minisearch.js"} {
		released := make(chan struct{})
		release := sync.OnceFunc(func() { close(released) })
		b := newTab(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, file) {
				<-released
			}
			pages.ServeHTTP(w, r)
		}))
		t.Cleanup(release)

		b.open(aWalk)
		fetched := eval[string](b, `performance.getEntries().map(e => e.name).join()`)
		assert.NotRegexp(t, "contents|search|index", fetched)
		b.press(key + "wal") // what is typed during the wait must not be lost
		assert.Equal(t, "Loading…", b.text("dialog[open] [role=status]"))
		release()
		b.waitFor(`$("dialog[open] li") && $("dialog[open] [role=status]:empty")`)
	}
}

func TestTheFirstSearchResultIsTheRightOne(t *testing.T) {
	for language, searches := range map[string][]struct{ query, want string }{
		"en": {
			{"lease", "6.2.3 The lessor"},
			{"elction", "2.1 Leader election"},
			{"how does log replication work?", "2.2 Log replication"},
			{"lesae", "6.2.3 The lessor"},
			{"read idnex", "3.1.5d"},
			{"torn write", "5.1.3 Reading the log"},
			{"context deadline exceeded", "context deadline exceeded"},
			{"maybeCommit", ".maybeCommit"},
			{"readwaitc", "EtcdServer"},
			{"mvcc", "6.2.1c"},
			{"kuber", "How does Kubernetes build on"},
			{"read path", "A get"},
			{"chapter 5", "Lesson 5"},
			{"lab 2a", "Lab 2A"},
			{"etcdserver: too many requests", `What does "too many requests" mean?`},
			{"request timed out", "etcdserver: request timed out, sometimes"},
			{"rpc error: code = Unavailable desc = etcdserver: no leader", "etcdserver: no leader"},
			{"publish error: etcdserver: request timed out", "failed to publish local member"},
			{`{"level":"warn","caller":"etcdserver/util.go:170","msg":"apply request took too long"}`, "took too long"},
			{`{"msg":"prober detected unhealthy status","error":"dial tcp 10.0.0.2:2380: connect: connection refused"}`, "prober"},
			{"W | rafthttp: health check for peer 3ea8 could not connect: dial tcp 10.0.0.2:2380: connect: connection refused", "prober"},
			{`W | etcdserver: range request with result "error:etcdserver: request timed out" took too long (7s) to execute`, "took too long"},
			{`{"msg":"leadership transfer failed","error":"etcdserver: request timed out"}`, "request timed out, sometimes"},
			{`{"caller":"rafthttp/stream.go:436","msg":"lost TCP streaming connection with remote peer"}`, "a broken connection"},
		},
		"zh-TW": {
			{"租约", "租約"},
			{"租约过期", "6.2.3 Lessor"},
			{"日志复制", "2.2 日誌複製"},
			{"备份恢复", "從備份還原，為什麼"},
			{"数据库文件太大", "資料庫檔案為什麼不會變小"},
			{"鉴权", "鑑權"},
			{"etcdserver: too many requests", "too many requests"},
		},
		"zh-CN": {
			{"如何选举", "2.1 Leader选举"},
			{"读写流程", "etcd 3.3的执行路径"},
			{"租约过期", "6.2.3 Lessor"},
			{"脑裂", "etcd会出现脑裂吗"},
			{"分布式锁怎么实现", "如何用etcd实现分布式锁"},
			{"线性一致读", "3.1.5d 线性一致读取"},
			{"成员变更", "3.1.5e"},
			{"数据库文件太大", "数据库文件为什么不会变小"},
			{"备份恢复", "从备份恢复，为什么"},
			{"日志复值", "2.2 日志复制"},
			{"§６。２", "6.2.1a"},
			{"6.2.1c", "6.2.1c"},
			{"第六章", "第6课"},
			{"7.1.2节", "7.1 raftNode"},
			{"3.1.5 选举", "3.1.5b"},
			{"环境搭建", "1.3.1"},
			{"所以发现不了卡住的成员", "healthBalancer.updateUnhealthy"}, // a quotation from a note
			{"watch机制", "6.2.2"},
			{"死锁", "etcd 3.3 · mvcc/"},
			{"一次 Put", "一次putetcd 3.3的执行路径"},
			{"写流程", "一次putetcd 3.3的执行路径"},
			{"raft.go:911", "raft/raft.go:911"},
			{"/go/src/etcd/etcdserver/raft.go:200 +0x1a", "etcdserver/raft.go:200"},
			{"etcd/raft.(*node).run(0xc42, 0x5)", "node.runetcd 3.3"},
			{"failed to send out heartbeat on time (exceeded the 100ms timeout for 23.4ms)", "heartbeat on time"},
			{"机器学习", "没有找到"},
			{"红烧肉的做法", "没有找到"},
			{"request timed out", "etcdserver: request timed out，"},
			{"腦裂", "etcd会出现脑裂吗"},
			{"資料庫檔案太大", "数据库文件为什么不会变小"},
		},
	} {
		b := newTab(t, pages)
		b.open("/" + language + "/contents")
		b.press("/")
		b.waitFor(`$("#finder[open] [role=status]:empty")`)
		for _, s := range searches {
			eval[any](b, `$("#finder input").select()`)
			command(b, input.InsertText, input.InsertTextParams{Text: s.query})
			first := b.text("#finder :is(li, [aria-live]:not(:empty))")
			titles, _, _ := strings.Cut(first, " — …") // without the excerpt
			assert.Contains(t, titles, s.want, s.query)
		}
	}
}

// The lines are from the logs of etcd 3.4.23 and of this project's server, and from the output of etcdctl.
func TestALineOfALogFindsItsAnswer(t *testing.T) {
	const (
		refused  = "dial tcp 127.0.0.1:2380: connect: connection refused"
		peerDown = "became inactive"
		noSpace  = "database space exceeded"
		corrupt  = "corrupt cluster"
		tooFew   = "a member: too few of the others are connected"
		slowRead = "agreement among raft nodes"
		trace    = `{"level":"info","caller":"traceutil/trace.go:171","msg":"trace[7] range","duration":"603ms","steps":[`
		waited   = `"trace[7] 'agreement among raft nodes before linearized reading'  (duration: 402ms)"`
		ranged   = `"trace[7] 'range keys from bolt db'  (duration: 201ms)"`
		full     = "the database has reached its size limit: " +
			"only deletes and compaction are accepted until the alarm is disarmed"
	)
	key := strings.Repeat("/registry/pods/default/网页-網頁", 50)
	answers := map[string]string{
		`2027-01-09 22:38:54.057556 W | etcdserver: read-only range request "key:\"` + key +
			`\" " with result "range_response_count:1 size:190" took too long (603ms) to execute`: "took too long",

		trace + waited + `],"step_count":1}`:                slowRead,
		trace + ranged + "," + waited + `],"step_count":2}`: slowRead,
		trace + strings.TrimSuffix(waited, `ms)"`):          slowRead,

		`level=WARN msg="peer is still inactive" peer-id=3ea8 error="` + refused + `"`:            peerDown,
		`{"level":"warn","msg":"peer is still inactive","error":"` + refused + `"}`:               peerDown,
		"W | etcdserver: failed to reach the peerURL(http://m2:2380) of member (" + refused + ")": peerDown,
		"failed to reach the peerURL(http://10.0.0.0:2380): connect: connection refused":          peerDown,
		"W | etcdserver: cannot get the version of member 3ea8 (" + refused + ")":                 peerDown,
		`{"level":"warn","msg":"failed to get version","error":"` + refused + `"}`:                peerDown,

		`{"msg":"peer is still inactive","error":"x509: certificate has expired or is not yet valid"}`: "x509",
		`{"msg":"peer is still inactive","error":"request cluster ID mismatch"}`:                       "cluster ID",
		"transport: Error while dialing dial tcp 0.0.0.0:12379: connect: connection refused":           "0.0.0.0",

		`{"level":"warn","msg":"` + full + `","quota-bytes":2000000}`:             noSpace,
		`level=WARN msg="` + full + `" quota-bytes=2000000`:                       noSpace,
		`{"level":"warn","msg":"alarm raised","alarm":"NOSPACE","member":"97db"}`: noSpace,
		`level=WARN msg="alarm raised" alarm=NOSPACE member=97db309ed0371eb8`:     noSpace,

		"memberID:1 alarm:NOSPACE":                              noSpace,
		"memberID:10276657743932975437 alarm:NOSPACE ":          noSpace,
		`{"health":"false","reason":"ALARM NOSPACE"}`:           noSpace,
		"Active Alarm(s): NOSPACE":                              noSpace,
		"127.0.0.1:2379 is unhealthy: Active Alarm(s): NOSPACE": noSpace,

		"memberID:10276657743932975437 alarm:CORRUPT ":                                     corrupt,
		"127.0.0.1:2379 is unhealthy: failed to commit proposal: Active Alarm(s): CORRUPT": corrupt,

		`{"level":"warn","msg":"refused to add ` + tooFew + `","voters":3}`:    "unhealthy cluster",
		`level=WARN msg="refused to add ` + tooFew + `" voters=3 connected=2`:  "unhealthy cluster",
		`{"level":"warn","msg":"refused to remove ` + tooFew + `","voters":2}`: "unhealthy cluster",
	}
	for _, language := range lang.All {
		b := newTab(t, pages)
		b.open("/" + language.String() + "/contents")
		b.press("/")
		b.waitFor(`$("#finder[open] [role=status]:empty")`)
		firstTitle := func(line string) string {
			eval[any](b, `$("#finder input").select()`)
			command(b, input.InsertText, input.InsertTextParams{Text: line})
			return eval[string](b, `$("#finder a")?.firstChild.textContent ?? ""`)
		}

		for line, want := range answers {
			assert.Contains(t, firstTitle(line), want, "%s: %.200s", language, line)
		}
		for _, address := range []string{"127.0.0.1", "10.0.0.0"} {
			line := "dial tcp " + address + ":2379: connect: connection refused: context deadline exceeded"
			assert.Contains(t, firstTitle(line), "context deadline exceeded", language)
		}
	}
}

func TestTheSearchLeadsToTheAnswerItself(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/contents")
	b.press("/etcdserver: invalid auth token")
	b.waitFor(`$("#finder li") && $("#finder [role=status]:empty")`)
	b.press(kb.Enter)
	b.waitFor(`$(":target")`)

	box := eval[struct{ Top, Bottom float64 }](b, `$$("main p")
		.find(p => p.textContent === "etcdserver: invalid auth token").nextElementSibling.getBoundingClientRect().toJSON()`)
	assert.Positive(t, box.Top)
	assert.Less(t, box.Bottom, 900.0)
}

// Each message that the list of symptoms explains must come first, with or without the prefix of its package.
func TestAnErrorMessageFindsItsOwnAnswer(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch01-intro/QUESTIONS.md")
	messages := eval[[]string](b, `$$("p > strong > code:first-child").map(code => code.textContent)
		.filter(text => text.includes(" ") && !text.startsWith("etcdctl"))`)
	require.Greater(t, len(messages), 20)

	b.press("/")
	b.waitFor(`$("#finder[open] [role=status]:empty")`)
	for _, message := range messages {
		title, _, _ := strings.Cut(message, "[") // a title has no Markdown
		for _, query := range []string{message, strings.TrimPrefix(message, "etcdserver: ")} {
			eval[any](b, `$("#finder input").select()`)
			command(b, input.InsertText, input.InsertTextParams{Text: query})
			assert.Contains(t, eval[string](b, `$("#finder a").firstChild.textContent`), title, query)
		}
	}
}

func TestATermOpensAtItsRowOfTheGlossary(t *testing.T) {
	b := newTab(t, pages)
	b.resize(390, 720)
	b.open("/zh-CN/contents")
	b.press("/")
	command(b, input.InsertText, input.InsertTextParams{Text: "鉴权"})
	b.click(`#finder a[href*="GLOSSARY"]`)
	b.waitFor(`(row => row?.textContent.includes("鉴权") && row.getBoundingClientRect().top >= 0 &&
		row.getBoundingClientRect().bottom < innerHeight)($(":target")?.closest("tr"))`)
}

// Without etcd's source, a function or a field leads to the note on it, which may be in a folded table.
func TestANameOpensAtItsNote(t *testing.T) {
	for _, name := range []string{"maybeCommit", "inflightSnapshots"} {
		b := newTab(t, pages)
		b.open("/en/contents")
		b.press("/" + name)
		b.waitFor(`$("#finder li") && $("#finder [role=status]:empty")`)
		b.press(kb.Enter)
		b.waitFor(`$(":is(li, tr):target")?.textContent.includes(%q) && $(":target").checkVisibility() &&
			$(":target").getBoundingClientRect().top < innerHeight`, name)
	}
}

func TestEnterWaitsForTheSearchIndex(t *testing.T) {
	for _, file := range []string{"/minisearch.js", "/index.json"} {
		released := make(chan struct{})
		release := sync.OnceFunc(func() { close(released) })
		requested := make(chan struct{}, 1)
		served := pages
		b := newTab(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, file) {
				requested <- struct{}{}
				<-released
			}
			served.ServeHTTP(w, r)
		}))
		t.Cleanup(release)

		b.open("/en/contents")
		b.press("/log replication")
		<-requested
		b.press(kb.Enter)
		release()
		b.waitFor(`$("main").dataset.walk === "2.2"`)
	}
}

// Safari sends the Enter that ends a word of pinyin after the composition has ended, but with the key code 229.
func TestTheEnterOfAnInputMethodOpensNothing(t *testing.T) {
	b := newTab(t, pages)
	b.open("/zh-CN/contents")
	b.press("/raft")
	b.waitFor(`$("#finder li")`)
	eval[bool](b, `($("#finder ul").onclick = () => (window.wasOpened = true, false), true)`)
	command(b, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: "Enter", WindowsVirtualKeyCode: 229})
	assert.False(t, eval[bool](b, `"wasOpened" in window`))
	b.press(kb.Enter)
	assert.True(t, eval[bool](b, `"wasOpened" in window`))
}

func TestACommandCanBeCopied(t *testing.T) {
	b := newTab(t, pages)
	session := chromedp.FromContext(b.ctx)
	_, err := cdp.Call(b.ctx, session.Browser, browser.SetPermission, browser.SetPermissionParams{
		Permission:       &browser.PermissionDescriptor{Name: "clipboard-write"},
		Setting:          "granted", // a headless browser grants nothing by default
		BrowserContextID: session.BrowserContextID,
	})
	require.NoError(t, err)

	b.open(aWalk)
	want := b.text("#try .command code")
	b.click("#try .command button")
	b.waitFor(`$("#try .command button").textContent === "Copied"`)

	eval[any](b, `$("#try").appendChild(document.createElement("textarea")).focus()`)
	command(b, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Commands: []string{"paste"}})
	b.waitFor(`$("textarea").value === %q`, want)

	// If the page has no access to the clipboard, the button selects the command instead.
	eval[bool](b, `delete Navigator.prototype.clipboard`)
	b.click("#try .command button")
	b.waitFor(`String(getSelection()).trim() === %q`, want)
}

func TestTheSkipLinkLeadsPastTheTopBar(t *testing.T) {
	const isInSight = `$(".skip").getBoundingClientRect().bottom > 0`
	b := newTab(t, pages)
	b.open("/en/README.md")
	assert.False(t, eval[bool](b, isInSight))
	b.press(kb.Tab)
	b.waitFor(isInSight)
	b.press(kb.Enter)
	b.waitFor(`$(":target")`)
	b.press(kb.Tab)
	b.waitFor(`document.activeElement === $("main a")`)
}

func TestTheTopBarTakesOneRow(t *testing.T) {
	b := newTab(t, pages)
	for _, l := range lang.All {
		b.open("/" + l.String() + "/contents")
		for _, width := range []int64{360, 700, 1100} {
			b.resize(width, 800)
			assert.Less(t, eval[int](b, `$(".bar").offsetHeight`), 50, "%s at %d px", l, width)
			assert.Zero(t, b.overflow(), "%s at %d px", l, width)
		}
	}
}

// The top bar lists the nine lessons, and marks the one that is being read.
func TestTheTopBarLeadsToEveryLesson(t *testing.T) {
	b := newTab(t, pages)
	b.resize(360, 640)
	b.open("/zh-CN/contents")
	b.click("#lessons summary")
	assert.Equal(t, 9, eval[int](b, `$$("#lessons a").length`))
	assert.Zero(t, b.overflow())
	assert.Empty(t, b.findings())

	b.click("#lessons a:nth-child(3)")
	b.waitFor(`$("main").dataset.walk === "3" && $("#lessons summary[aria-current]")`)
	assert.Equal(t, b.text("main h1"), b.text("#lessons a[aria-current]"))
}

// At the top of the walk there is no code to show, so the picture reaches the bottom of the window. The code pane
// appears at the first stop.
func TestAnEmptyCodePaneTakesNoRoom(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch06-storage/book/en/6.2.3.md")
	b.waitFor(`$(".stage > svg") && $("#pane").getBoundingClientRect().bottom === innerHeight`)
	b.click(`.stops [href="#stop1"]`)
	b.waitFor(`$("#code .lines").checkVisibility()`)
}
