package browser

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/companion"
)

// actionTimeout limits one action in the browser. It allows for a busy machine, and only a failing test
// waits this long.
const actionTimeout = 30 * time.Second

// All tests share these.
var (
	chromium context.Context // nil if Chromium is not installed
	project  fs.FS
	pages    http.Handler // as final/cmd/companion serves them
)

func TestMain(m *testing.M) {
	var err error
	if project, err = companion.OpenProject("."); err != nil {
		panic(err)
	}
	pages = companion.New(companion.Options{Project: project})
	if program, err := findChromium(); err == nil {
		defer startChromium(program)()
	} else {
		fmt.Println("NOT TESTED:", err)
	}
	m.Run()
}

// findChromium prefers the headless shell, which is Chromium without its own user interface,
// because the tests need much less CPU time with it.
func findChromium() (string, error) {
	if program, err := exec.LookPath("chromium-headless-shell"); err == nil {
		return program, nil
	}
	return exec.LookPath("chromium")
}

func startChromium(program string) (stop func()) {
	options := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(program),
		chromedp.DisableGPU,
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), // The sandbox does not work for root.
	}
	chromium, stop = chromedp.NewContext(context.Background(), chromedp.WithAllocatorOptions(options...))
	if err := chromedp.Do(chromium); err != nil {
		panic(err)
	}
	return stop
}

// sample returns all items if the full test suite was requested, and otherwise one in six, beginning
// with the item at first. Callers choose different values of first, to cover more items between them.
func sample[T any](items []T, first int) (chosen []T) {
	for i, item := range items {
		if testenv.All() || i%6 == first {
			chosen = append(chosen, item)
		}
	}
	return chosen
}

// A tab is the browser window of a new reader, who has not read any page yet. It starts at 1440 by 900
// pixels, with the light color scheme.
type tab struct {
	t      testing.TB
	ctx    context.Context
	server *httptest.Server

	mu     sync.Mutex
	errors []string // errors in the browser's console
}

// newTab returns a tab for the pages of a handler.
func newTab(t testing.TB, handler http.Handler) *tab {
	t.Helper()
	if chromium == nil {
		t.Skip("there is no chromium on PATH: apt-get install chromium")
	}
	ctx, closeTab := chromedp.NewContext(chromium, chromedp.WithNewBrowserContext())
	b := &tab{t: t, ctx: ctx, server: httptest.NewServer(handler)}
	t.Cleanup(func() {
		assert.Empty(t, b.takeErrors(), "errors in the console")
		// Close the tab first, because the server waits for open requests.
		closeTab()
		b.server.Close()
	})
	require.NoError(t, chromedp.Listen(ctx, b.recordError))
	b.resize(1440, 900)
	b.prefer("light")
	return b
}

// subtest runs a subtest in the same tab, which is faster than opening a new one.
func (b *tab) subtest(name string, test func(*testing.T)) {
	parent := b.t.(*testing.T)
	parent.Run(name, func(t *testing.T) {
		b.t = t
		test(t)
	})
	b.t = parent
}

// recordError handles an event from the browser, and remembers it if it reports an error.
func (b *tab) recordError(event any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		b.errors = append(b.errors, (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error())
	case *runtime.EventConsoleAPICalled:
		if e.Type == "error" && len(e.Args) > 0 {
			b.errors = append(b.errors, string(e.Args[0].Value)+e.Args[0].Description)
		}
	case *log.EventEntryAdded: // a failed request, or what the content security policy has refused
		if e.Entry.Level == "error" {
			b.errors = append(b.errors, e.Entry.Text+" "+e.Entry.URL)
		}
	}
}

// takeErrors returns the errors that have appeared in the console since the last call. Any error that is
// not taken by the end of the test fails the test.
func (b *tab) takeErrors() (errors []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	errors, b.errors = b.errors, nil
	return errors
}

// run performs a chromedp action and returns its result. It fails the test if the action fails.
func run[T any](b *tab, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, actionTimeout)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	require.NoError(b.t, err)
	return result
}

// command sends a command of the Chrome DevTools Protocol.
func command[P, R any](b *tab, c cdp.Command[P, R], params P) {
	b.t.Helper()
	run(b, func(ctx context.Context, target *chromedp.Target) (R, error) { return cdp.Call(ctx, target, c, params) })
}

// shorthand defines $ and $$ for the tests' JavaScript expressions, as static/page.js does for the pages.
const shorthand = `const $ = s => document.querySelector(s), $$ = s => [...document.querySelectorAll(s)];`

// eval returns the value of a JavaScript expression. If the value is a promise, eval waits for its
// result.
func eval[T any](b *tab, expression string) T {
	b.t.Helper()
	return run(b, chromedp.Evaluate[T]("{"+shorthand+"("+expression+")}", chromedp.EvalAwaitPromise))
}

// waitFor evaluates a JavaScript condition in every frame until it holds, even if another page is loaded
// meanwhile.
func (b *tab) waitFor(format string, args ...any) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, actionTimeout)
	defer cancel()
	condition := fmt.Sprintf(format, args...)
	try := chromedp.Evaluate[bool](`new Promise(requestAnimationFrame).then(() => {`+shorthand+
		`return document.readyState === "complete" && !!(`+condition+`)})`, chromedp.EvalAwaitPromise)
	var last error
	for ctx.Err() == nil {
		if holds, err := chromedp.Run(ctx, try); holds {
			return
		} else if ctx.Err() == nil {
			last = err
		}
	}
	b.t.Fatalf("timed out waiting for: %s\nat %s; last error: %v", condition, b.address(), last)
}

// open loads a path such as /en/. It reloads the page even if the path differs from the current one only
// in its fragment.
func (b *tab) open(path string) {
	b.t.Helper()
	if eval[bool](b, fmt.Sprintf(`new URL(%q).pathname === location.pathname`, b.server.URL+path)) {
		run(b, chromedp.Navigate("about:blank"))
	}
	eval[bool](b, `window.isPreviousPage = true`)
	run(b, chromedp.Navigate(b.server.URL+path))

	// Navigate can return before the new page has loaded. waitFor is of no use here, because it needs a page
	// that may run scripts.
	hasLoaded := chromedp.Evaluate[bool](`!window.isPreviousPage && document.readyState === "complete"`)
	require.Eventually(b.t, func() bool {
		loaded, _ := chromedp.Run(b.ctx, hasLoaded) // fails while one page replaces the other
		return loaded
	}, actionTimeout, 10*time.Millisecond, path)
}

// address returns the current URL in the form that open accepts.
func (b *tab) address() string {
	b.t.Helper()
	return eval[string](b, `location.pathname + location.search + location.hash`)
}

// press types characters, and keys such as kb.ArrowRight.
func (b *tab) press(keys string) {
	b.t.Helper()
	for _, key := range keys {
		events := kb.Encode(key) // down, perhaps a character, up
		down, up := events[0], events[len(events)-1]
		// Send the character as part of the key-down event, as a real keyboard does. chromedp.KeyEvent
		// would type it even if the page has canceled that event.
		down.Text = events[1].Text
		command(b, input.DispatchKeyEvent, *down)
		command(b, input.DispatchKeyEvent, *up)
	}
}

// repeatEnter sends the event that a keyboard repeats while Enter is being held down.
func (b *tab) repeatEnter() {
	b.t.Helper()
	command(b, input.DispatchKeyEvent, input.DispatchKeyEventParams{
		Type: "keyDown", Key: "Enter", Text: "\r", WindowsVirtualKeyCode: 13, AutoRepeat: new(true),
	})
}

// click waits until the first element that matches a selector is visible, and clicks its center with the
// mouse.
func (b *tab) click(selector string) {
	b.t.Helper()
	b.waitFor(`$(%q)?.checkVisibility()`, selector)
	at := eval[[2]float64](b, fmt.Sprintf(`(e => {
		e.scrollIntoView({block: "nearest"});
		const box = e.getClientRects()[0];
		return [box.x + box.width / 2, box.y + box.height / 2];
	})($(%q))`, selector))
	run(b, chromedp.MouseClickXY(at[0], at[1]))
}

// text waits until an element matches a selector, and returns the text of the first match.
func (b *tab) text(selector string) string {
	b.t.Helper()
	b.waitFor(`$(%q)`, selector)
	return eval[string](b, fmt.Sprintf(`$(%q).textContent.trim()`, selector))
}

func (b *tab) resize(width, height int64) {
	b.t.Helper()
	run(b, chromedp.EmulateViewport(width, height))
}

// prefer sets the system's color scheme to light or dark. It also asks for reduced motion, so that
// pictures skip their animations.
func (b *tab) prefer(scheme string) {
	b.t.Helper()
	command(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
		{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"},
	}})
}
