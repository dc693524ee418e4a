package browser

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/stretchr/testify/assert"

	"insideetcd/ch01-intro/support/lang"
)

// newTabWithoutScripts returns a tab that is quick, because it draws no pictures.
func newTabWithoutScripts(t *testing.T) *tab {
	b := newTab(t, pages)
	command(b, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	return b
}

// Until a section's first cue, the picture shows the beginning of that cue's demo, which may be about something
// else. So the first paragraph must choose a picture, or none, unless the previous section's demo simply continues.
func TestEachSectionOfALessonOpensWithItsOwnPicture(t *testing.T) {
	const lateCues = `$$("section:has(.cue)").filter(section => {
		const first = section.querySelector(".cue, .no-picture");
		const previous = $$(".cue")[$$(".cue").indexOf(first) - 1];
		const continues = previous && previous.dataset.demo === first.dataset.demo;
		return !first.matches("h2 + * + *") && !continues;
	}).map(section => section.id)`

	b := newTabWithoutScripts(t)
	for _, w := range walksWithPictures(t) {
		if w.IsLesson() {
			b.open("/en/" + w.File())
			assert.Empty(t, eval[[]string](b, lateCues), w.File())
		}
	}
}

// The reader's place is carried from one language to another by its position.
func TestALessonHasTheSameBlocksInEveryLanguage(t *testing.T) {
	const blocks = `$$("section > *").map(e => e.tagName + "." + e.classList[0])`

	b := newTabWithoutScripts(t)
	for _, w := range walksWithPictures(t) {
		if !w.IsLesson() {
			continue
		}
		b.open("/en/" + w.File())
		english := eval[[]string](b, blocks)
		b.open("/zh-TW/" + w.FileIn(lang.Traditional))
		assert.Equal(t, english, eval[[]string](b, blocks), w.File())
	}
}

// Lesson 6 asks what a map can tell a client that has missed some writes. The answer is that it has only the
// latest values, which the picture may say only once the text does.
func TestACaptionWaitsForTheAnswer(t *testing.T) {
	const captionAt = `$$(".cue").findLast(cue => cue.previousElementSibling.offsetTop <=
		$$("article p").find(p => p.textContent.includes(phrase)).offsetTop).textContent`

	b := newTabWithoutScripts(t)
	b.open("/en/ch06-storage/README.md")
	assert.NotContains(t, eval[string](b, `(phrase => `+captionAt+`)("What can our map tell it?")`), "only")
	assert.Contains(t, eval[string](b, `(phrase => `+captionAt+`)("The map can only say")`), "only")
}
