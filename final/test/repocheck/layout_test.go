package repocheck

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// ofTheCourse matches a chapter's program, demos, simulations and tools. Its other packages may not import them.
var ofTheCourse = regexp.MustCompile(`^` + module + `/ch[^/]*($|/(book|demo|sim|cmd)(/|$))`)

// toolsOfChapters matches the only programs that a chapter may have apart from its main one. Anything else
// has to be a demo that the main program plays.
var toolsOfChapters = regexp.MustCompile(`/cmd/(dumplogs|raftexample)$`)

// TestChaptersFollowTheLayout checks that the chapters have the layout that ARCHITECTURE.md describes.
func TestChaptersFollowTheLayout(t *testing.T) {
	assert.Empty(t, misplaced(listPackages(t, "linux")))
	inChapters := glob(t, "ch*/*.go")
	atTheTop, _ := fs.Glob(os.DirFS("."), "*.go")
	for _, name := range append(inChapters, atTheTop...) {
		assert.Equal(t, path.Dir(name)+"/main.go", name,
			"only the main.go of a chapter is outside of a package's folder")
	}
}

func misplaced(packages []goPackage) (lines []string) {
	for _, p := range packages {
		if !strings.HasPrefix(chapterOf(p.ImportPath), "ch") {
			continue
		}
		if p.Name == "main" && strings.Count(p.ImportPath, "/") > 1 && !toolsOfChapters.MatchString(p.ImportPath) {
			lines = append(lines, p.ImportPath+" is a second program of its chapter: make it a demo")
		}
		for _, imported := range p.Imports {
			if ofTheCourse.MatchString(imported) && !ofTheCourse.MatchString(p.ImportPath) {
				lines = append(lines, p.ImportPath+" is a library, and imports "+imported+" of the course")
			}
		}
	}
	return lines
}

// The layout check must report two mistakes. One is a second program in a chapter, apart from the tools dumplogs
// and raftexample. It should instead be a demo that the first program plays. The other is a
// library, such as wal, that imports teaching code outside its tests.
func TestTheLayoutCheckCanFail(t *testing.T) {
	require.Equal(t, []string{
		"insideetcd/ch05-x/cmd/show is a second program of its chapter: make it a demo",
		"insideetcd/ch05-x/wal is a library, and imports insideetcd/ch05-x/sim/simdisk of the course",
	}, misplaced([]goPackage{
		{ImportPath: "insideetcd/ch05-x", Name: "main", Imports: []string{"insideetcd/ch05-x/demo"}},
		{ImportPath: "insideetcd/ch05-x/cmd/dumplogs", Name: "main"},
		{ImportPath: "insideetcd/ch05-x/cmd/show", Name: "main"},
		{ImportPath: "insideetcd/ch05-x/wal", Imports: []string{"insideetcd/ch05-x/sim/simdisk"}},
		{ImportPath: "insideetcd/ch05-x/snap", TestImports: []string{"insideetcd/ch05-x/sim/simdisk"}},
	}))
}

// A chapter's README begins with a table of its layer. The table, or the line below it, has to name every folder
// of the chapter. Neither is part of the lesson that the web pages show.
func TestAChapterListsItsFolders(t *testing.T) {
	for _, l := range lang.All {
		pages, err := walk.Read(os.DirFS("."), l)
		require.NoError(t, err)
		for _, page := range pages {
			if !page.IsLesson() || !strings.HasPrefix(page.Chapter, "ch") {
				continue
			}
			assert.NotContains(t, page.Sections[0].Text.Markdown, "\n", page.File())

			entries, err := os.ReadDir(page.Chapter)
			require.NoError(t, err)
			for _, entry := range entries {
				if entry.IsDir() {
					assert.Regexp(t, "[[`]"+entry.Name()+"[]/]", page.Layer, page.File())
				}
			}
		}
	}
}
