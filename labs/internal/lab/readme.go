package lab

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// The titles and descriptions of the tasks are written only once, in each lab's READMEs, and the
// labs command reads them from there.

// ReadmeFile returns the path of the lab's README in the given language.
func (l Lab) ReadmeFile(in lang.Language) string { return in.Document(l.Folder + "/README") }

// Reading returns the paths of the task's lessons and walks in the given language. Each path begins with root,
// which may be empty.
func (t Task) Reading(root string, in lang.Language) (lessons, walks []string) {
	for _, lesson := range t.Lessons {
		lessons = append(lessons, path.Join(root, lesson, in.Document("README")))
	}
	for _, walk := range t.Walks {
		walks = append(walks, path.Join(root, path.Dir(walk), in.String(), path.Base(walk)+".md"))
	}
	return lessons, walks
}

// readTexts loads the lab's READMEs and fills in the titles and descriptions from them.
func (l *Lab) readTexts(root string) error {
	en, errEN := fs.ReadFile(os.DirFS(root), l.ReadmeFile(lang.English))
	zh, errZH := fs.ReadFile(os.DirFS(root), l.ReadmeFile(lang.Traditional))
	if err := errors.Join(errEN, errZH); err != nil {
		return fmt.Errorf("lab: %w", err)
	}

	l.Readme = lang.Text{EN: string(en), ZH: string(zh)}
	l.Title, _ = l.Section(l.ID)
	for i := range l.Tasks {
		t := &l.Tasks[i]
		t.Title, t.Text = l.Section(t.ID)
	}
	return nil
}

// Section returns the title and text of the README section whose heading begins with id.
func (l Lab) Section(id string) (title, text lang.Text) {
	title.EN, text.EN = section(l.Readme.EN, id)
	title.ZH, text.ZH = section(l.Readme.ZH, id)
	return title, text
}

// section finds the heading that begins with id. It returns the rest of that heading, and the text up
// to the next heading.
func section(readme, id string) (title, text string) {
	_, text, _ = strings.Cut(readme, "# "+id+" ")
	title, text, _ = strings.Cut(text, "\n")
	text, _, _ = strings.Cut(text, "\n#")
	return strings.TrimSpace(title), strings.TrimSpace(text)
}
