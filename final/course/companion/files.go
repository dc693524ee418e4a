package companion

import (
	"bytes"
	"cmp"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// OpenProject returns the files of the project that contains dir; see FindProject. Symbolic links cannot be used
// to reach any file outside of the project.
func OpenProject(dir string) (fs.FS, error) {
	top, err := FindProject(dir)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(top)
	if err != nil {
		return nil, err
	}
	return root.FS(), nil
}

// FindProject returns the top folder of the project. It looks in dir, and then in each folder above dir, for the
// file [walk.BridgeFile].
func FindProject(dir string) (string, error) {
	start, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}

	for dir := start; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, walk.BridgeFile)); err == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", fmt.Errorf(
				"no walks in %s or above: run this in the project's folder, or specify that folder with -root", start)
		}
	}
}

// largestFile is the size of the largest file that is served, in bytes. It is about five times the size of the
// project's largest source file.
const largestFile = 1 << 20

// isPublic reports whether a file or folder may be served. Only source files are served, because the user may also
// keep data directories or private keys in the project's folder. Symbolic links are never served, because a link
// could give a private file an innocent name.
func (c *companion) isPublic(name string) (isDir, ok bool) {
	info, err := fs.Lstat(c.Project, name)
	if err != nil || strings.HasPrefix(path.Base(name), ".") {
		return false, false
	}
	if folder := path.Dir(name); folder != "." {
		if _, ok := c.isPublic(folder); !ok {
			return false, false
		}
	}

	if info.IsDir() {
		return true, true
	}
	return false, isSource(name) && info.Mode().IsRegular() && info.Size() <= largestFile
}

// isSource reports whether a file's name marks it as one of the project's own files.
func isSource(name string) bool {
	switch path.Ext(name) {
	case ".go", ".md", ".proto", ".svg", ".png":
		return true
	case ".yml", ".json", ".service":
		return path.Dir(name) == "final/deploy" || name == "labs/own/languages.json"
	}
	return name == "final/deploy/Dockerfile"
}

// file serves the file or folder of the project that the URL names. A file is shown as a lesson, a walk, a path, a
// document, an image or source code, depending on its type.
func (c *companion) file(p *page) {
	if c.Project == nil {
		p.fail(http.StatusNotFound, noSources.In(p.In))
		return
	}
	name := strings.TrimSuffix(p.r.PathValue("path"), "/")
	isDir, ok := c.isPublic(name)
	if !ok {
		p.notFound()
		return
	}

	p.Tab, p.Title = "read", name
	if isDir {
		c.folder(p, name)
		return
	}

	text, err := fs.ReadFile(c.Project, name)
	p.Description = describe(string(text))
	at := slices.IndexFunc(p.book.walks, func(w walk.Walk) bool { return w.File() == name })
	pathAt := slices.IndexFunc(p.book.paths, func(path walk.Path) bool { return path.FileIn(p.In) == name })
	switch {
	case err != nil:
		p.fail(http.StatusInternalServerError, err.Error())
	case at >= 0:
		c.read(p, at, string(text))
	case pathAt >= 0:
		c.readPath(p, p.book.paths[pathAt], string(text))
	case path.Ext(name) == ".md":
		c.document(p, name, string(text))
	case path.Ext(name) == ".svg" || path.Ext(name) == ".png":
		http.ServeFileFS(p.w, p.r, c.Project, name)
	default:
		p.Content = c.sourceFile(p, name, string(text))
		p.render(http.StatusOK, "source")
	}
}

// firstParagraph captures the paragraph that follows the title of a Markdown page. In a lesson, it skips the
// duration and the first heading.
var firstParagraph = regexp.MustCompile(`(?m)^# .*\n\n(?:\*.*\n\n## .*\n\n)?((?:.+\n)+)`)

// describe returns the beginning of a Markdown page as plain text, or "" if text is not such a page.
func describe(text string) string {
	const maxColumns = 200

	m := firstParagraph.FindStringSubmatch(text)
	if m == nil {
		return ""
	}
	return strings.TrimSpace(lang.Fit(plain(m[1]), maxColumns))
}

// folder redirects to a folder's README, or lists the folder's files if there is no README.
func (c *companion) folder(p *page, name string) {
	for _, guide := range []string{p.In.Document(name + "/README"), name + "/README.md"} {
		if _, err := fs.Stat(c.Project, guide); err == nil {
			http.Redirect(p.w, p.r, p.Link(guide), http.StatusFound)
			return
		}
	}

	entries, _ := fs.ReadDir(c.Project, name) // after an error, list whatever could be read
	var files []link
	for _, e := range entries {
		file := path.Join(name, e.Name())
		if isDir, ok := c.isPublic(file); ok && isDir {
			files = append(files, link{Text: e.Name() + "/", URL: p.Link(file + "/")})
		} else if ok {
			files = append(files, link{Text: e.Name(), URL: p.Link(file)})
		}
	}
	p.Content = files
	p.render(http.StatusOK, "folder")
}

var (
	languageSuffix = regexp.MustCompile(`(\.zh-..)?\.md$`)
	labGuide       = regexp.MustCompile(`^labs/(\d[^/]*)/README`)
)

// document renders a Markdown file as a plain document.
func (c *companion) document(p *page, name, text string) {
	// If the document links to its translations, move those links to the navigation bar.
	body := walk.WithoutLanguages(text)
	if body != text && !strings.Contains(name, "/book/") {
		p.path = func(l lang.Language) string { return l.Document(languageSuffix.ReplaceAllString(name, "")) }
	}
	p.Title = cmp.Or(walk.TitleOf(text), p.Title)

	content := struct {
		HTML template.HTML
		Lab  string // the lab's folder, if the document is the README of a lab
	}{HTML: markdown(withAnswerIDs(body))}
	if m := labGuide.FindStringSubmatch(name); m != nil {
		content.Lab = m[1]
	}
	p.Content = content
	p.render(http.StatusOK, "document")
}

var markdownParser = parser.New(
	parser.WithExtensions(extension.NewTableParser()), parser.WithAutoHeadingID(), parser.WithIDGenerator(anchors{}),
)

// markdownRenderer passes raw HTML through, because the book uses <details> to hide the answers to its questions.
// The content security policy keeps any script in that HTML from running.
var markdownRenderer = html.New(
	html.WithExtensions(extension.NewTableHTMLRenderer(
		extension.WithTableCellAlignMethod(extension.TableCellAlignNone),
	)),
	html.WithUnsafe(),
)

// focusable adds a tabindex to code blocks and tables, so that readers can scroll wide ones with the keyboard.
var focusable = strings.NewReplacer("<pre>", `<pre tabindex="0">`, "<table>", `<table tabindex="0">`)

// commandBlock matches the beginning of a code block that holds commands, as opposed to code or output.
var commandBlock = regexp.MustCompile(`<pre>(<code class="language-(sh|try)">|<code( class="language-text")?>(go|podman) )`)

// markdown converts Markdown to HTML.
func markdown(text string) template.HTML {
	var out bytes.Buffer
	source := []byte(text)
	_ = markdownRenderer.Render(&out, source, markdownParser.Parse(source)) // writing to a buffer never fails

	rendered := commandBlock.ReplaceAllString(out.String(), `<pre class="command">$1`)
	rendered = goBlock.ReplaceAllStringFunc(rendered, highlightBlock)
	rendered = sectionLink.ReplaceAllString(rendered, "$1§$2")
	return template.HTML(focusable.Replace(rendered))
}

// sectionLink matches a link whose text is a section number. The markdown function puts a § before the number, so
// that section 3.3 is not mistaken for etcd 3.3.
var sectionLink = regexp.MustCompile(`(<a href="[^":]*\.md[^"]*">)(\d\.\d[\d.a-z]*</a>)`)

// anchors implements parser.IDGenerator. It gives headings the same IDs as code hosting sites do, including headings
// in Chinese, so that the same links work in both places.
type anchors struct{}

func (anchors) Generate(heading []byte, _ ast.NodeKind) []byte {
	return []byte(walk.Anchor(string(heading)))
}
