package browser

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
)

// misfits is an expression that returns the labels that stick out of the picture's stage, or that contain
// a missing value such as undefined or NaN.
const misfits = `(stage => $$(".stage text").filter(text => (box => /undefined|NaN|\[object/.test(text.textContent)
	|| box.width && (box.left < stage.left - 8 || box.right > stage.right + 8 || box.bottom > stage.bottom + 4))(
		text.getBoundingClientRect()))
	.map(text => text.textContent))($(".stage").getBoundingClientRect())`

func recordedDemos(t testing.TB) []string {
	demos, err := fs.Glob(project, "ch0[^2]*/book/recordings/*.json")
	require.NoError(t, err)
	require.NotEmpty(t, demos)
	for i, file := range demos {
		demos[i] = strings.TrimSuffix(strings.Replace(file, "book/recordings/", "", 1), ".json")
	}
	return demos
}

func (b *tab) openDemo(demo string, l lang.Language) {
	b.open(fmt.Sprintf("/%s/ch06-storage/book/%[1]s/6.2.1c.md?step=0&demo=%s", l, demo))
	b.waitFor(`$("[data-drawing]")`)
}

// The test views recorded demos at the size of a phone and of a laptop, and checks up to 8 frames of each. No
// label may stick out of the picture, overlap another, or show a value such as NaN. Unless the full suite is
// requested, sample picks one demo in six.
func TestEveryDrawingFits(t *testing.T) {
	testenv.Long(t)
	b := newTab(t, pages)
	judged := map[string]bool{} // the drawings whose accessibility has been checked
	for i, demo := range sample(recordedDemos(t), 0) {
		b.subtest(demo, func(t *testing.T) {
			l := lang.All[i%len(lang.All)]
			b.openDemo(demo, l)
			last := eval[int](b, `+$(".transport input").max`)
			for _, size := range [][2]int64{{390, 800}, {1280, 720}} {
				b.resize(size[0], size[1])
				for step := last; step >= 0; step -= 1 + last/8 {
					b.showFrame(step, size[0])
					badLabels := append(eval[[]string](b, misfits), b.overlaps(".stage text")...)
					assert.Empty(t, badLabels, "%s, %v, frame %d", l, size, step)
				}
			}
			if drawing := eval[string](b, `$("[data-drawing]").dataset.drawing`); !judged[drawing] {
				judged[drawing] = true
				assert.Empty(t, b.findings())
			}
		})
	}
}

// showFrame selects a frame, and waits until it has been drawn at the size of its stage. On a phone, that
// size depends on the length of the sentence.
func (b *tab) showFrame(step int, width int64) {
	b.t.Helper()
	b.waitFor(`(slider => {
		if (slider.value !== "%d") { slider.value = %[1]d; slider.dispatchEvent(new Event("input")); }
		return innerWidth === %d && `+isDrawnAtItsSize+`;
	})($(".transport input"))`, step, width)
}

// The picture has a handle that selects the revision of a compaction. Dragging it to revision 5 must remove a third
// record. The key w then switches to the run with the planted bug, which marks a record as broken.
func TestTheHandleDragsACompaction(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch06-storage/book/en/6.2.1d.md?demo=ch06-storage/mvcc&step=15")
	b.waitStep(15)
	assert.Equal(t, 2, eval[int](b, `$$("[data-record]:has(.gone)").length`))

	at := eval[[2]float64](b, `(box => [box.x + box.width / 2, box.y + box.height / 2])($(".grip").getBoundingClientRect())`)
	command(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{
		Type: "mousePressed", X: at[0], Y: at[1], Button: "left", ClickCount: 1,
	})
	command(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{
		Type: "mouseMoved", X: 1400, Y: at[1], Button: "left", Buttons: 1,
	})
	b.waitFor(`$(".grip").ariaLabel === "Compact at 5" && $$("[data-record]:has(.gone)").length === 3`)
	command(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{
		Type: "mouseReleased", X: 1400, Y: at[1], Button: "left",
	})

	b.press("w")
	b.waitFor(`$('[data-record="2.0"] .broken') && $("#code .cut")`)
}

// Even on a phone, the records and the log must have the labels that lesson 6 talks about.
func TestTheRecordsKeepTheirLabelsOnAPhone(t *testing.T) {
	b := newTab(t, pages)
	b.openDemo("ch06-storage/mvcc", lang.English)
	b.resize(390, 800)
	for step, labels := range map[int]string{3: "Key index.*File.*size=M.*version 2", 8: "WAL.*consistent index 2"} {
		b.showFrame(step, 390)
		b.waitFor(`/%s/.test($(".stage").textContent)`, labels)
	}
}

// Lesson 6 begins by asking what a map can tell a client. Until the text answers, the picture must show only what is in
// the map, and not the overwritten value M.
func TestTheMapHidesTheHistory(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch06-storage/README.md")
	b.waitFor(`$(".stage")?.textContent.includes('data["size"] = "L"')`)
	assert.NotContains(t, eval[string](b, `$(".stage").textContent`), "size=M")
}

// The picture shows the channels between two members. If the reader cuts "msgapp stream", an append falls back to
// "message stream". Once the channel is restored, a message must arrive on it again.
func TestAChannelIsCutAndRestored(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch04-rafthttp/book/en/4.2.2-channels.md")
	b.waitSentence("each arrived on a different channel")
	b.click(`[aria-label="Cut msgapp stream"] text`)
	b.waitSentence("The append takes [message stream]")
	b.click(`[aria-label="Restore msgapp stream"] text`)
	b.waitFor(`$('[data-channel="msgapp stream"] [data-fate=arrived]')`)
}

// The key p hides the text and enlarges the picture, and PageDown then moves to the next demo that the text
// refers to. The mode is part of the address, so it survives a reload. Escape ends it.
func TestPresentationModeShowsOnlyThePicture(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch06-storage/book/en/6.2.1c.md")
	b.waitSentence("") // Wait for the picture, with any caption.
	b.press("p" + kb.PageDown + kb.PageDown)
	b.waitSentence("Both puts of the transaction")
	b.waitFor(`location.href.endsWith("?present#slide2")`)
	b.open(b.address())
	b.waitSentence("Both puts of the transaction")
	b.waitFor(`!$(".walk").checkVisibility({visibilityProperty: true}) && $(".stage").getBoundingClientRect().width > 1300`)
	b.press(kb.Escape)
	b.waitFor(`$(".walk").checkVisibility({visibilityProperty: true}) && !location.search.includes("present")`)
}

// In lesson 3, entries 3 to 6 reach the application in a Ready, and two majorities have no node in common.
func TestTheLoopAndTheMajoritiesAreDrawn(t *testing.T) {
	b := newTab(t, pages)
	b.open("/en/ch03-etcdraft/README.md")

	b.pressCue("the third Ready")
	assert.Equal(t, []string{"raft", "Ready", "Advance"}, b.onStage(".headline"))
	assert.Equal(t, []string{"3/t2", "4/t2", "5/t2", "6/t2"}, b.onStage("[data-part=apply] .committed"))

	b.pressCue("No node is in both majorities")
	assert.Equal(t, []string{"S1", "S4", "S2", "S3"}, b.onStage(".committed"))
}
