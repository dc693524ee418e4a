// Package site writes the companion web site as static files, which any web server can serve under any path.
//
// The package requests every URL from the companion's own handler, makes the links in the response relative, and
// saves the result (site.go). Requests that a page would normally send to the server later are handled in the
// browser, by static/site.js. That script needs two more files. One is Raft compiled to WebAssembly, so that the
// user can still intervene in a run (wasm.go). The other is a recording of a real cluster, for the page that
// normally shows a running cluster (cluster.go).
package site

import (
	"errors"
	"fmt"
	"html"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/final/companion"
)

type site struct {
	dir   string // the folder to write to
	top   string // the top folder of the project
	pages http.Handler
}

// Write writes the static site to dir, which must be new or empty. root is any folder within the project, and first is
// the language to which the site's front page redirects. Write needs the go command and takes about a minute. It
// prints a line to progress at each step.
func Write(dir, root string, first lang.Language, progress io.Writer) error {
	entries, err := os.ReadDir(dir)
	if len(entries) > 0 || (err != nil && !errors.Is(err, fs.ErrNotExist)) {
		return fmt.Errorf("%s is not an empty folder and will not be overwritten: remove it, or choose another", dir)
	}
	top, err := companion.FindProject(root)
	if err != nil {
		return err
	}
	project := os.DirFS(top)
	s := site{dir: dir, top: top, pages: companion.New(companion.Options{Project: project, Site: true})}

	// List the project's files before writing any, because dir may be inside the project.
	addresses := addressesOf(project)

	fmt.Fprintln(progress, "1/3 writing the pages, with all walks and all code")
	if err := s.savePages(addresses, first); err != nil {
		return err
	}
	fmt.Fprintln(progress, "2/3 compiling Raft to WebAssembly")
	if err := s.buildRaft(); err != nil {
		return err
	}
	fmt.Fprintln(progress, "3/3 recording a cluster of three members")
	return s.recordCluster()
}

// addressesOf returns every URL that the companion might serve, without the language prefix. The companion will refuse
// to serve some of these URLs, such as those of the files in a member's data directory.
func addressesOf(project fs.FS) []string {
	all := []string{"", "playground", "live", "index.json"}
	for _, scene := range scenario.Scenes() {
		all = append(all, "run.json?scene="+scene.Name)
	}

	// A recorded scene is named after its chapter and its file, except in chapter 2, where the chapter is left out.
	sceneOf := strings.NewReplacer("ch02-raft/book/recordings/", "", "book/recordings/", "", ".json", "")
	recordings, _ := fs.Glob(project, "*/book/recordings/*.json") // the pattern is well-formed
	for _, file := range recordings {
		all = append(all, "run.json?scene="+sceneOf.Replace(file))
	}

	_ = fs.WalkDir(project, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return nil
		}
		if entry.IsDir() && strings.HasPrefix(entry.Name(), ".") {
			return fs.SkipDir
		}
		all = append(all, (&url.URL{Path: name}).EscapedPath())
		return nil
	})
	return all
}

// frontPage is the format of the top-level index.html, which redirects to the home page in one language.
const frontPage = `<!doctype html><link rel="icon" href="static/icon.svg">` +
	`<meta http-equiv="refresh" content="0; url=%[1]s/index.html">` +
	`<title>Inside etcd</title><a href="%[1]s/index.html">Inside etcd</a>`

// savePages saves the given URLs in every language, followed by the front page and the static files.
func (s site) savePages(addresses []string, first lang.Language) error {
	errs := make([]error, len(lang.All))
	var languages sync.WaitGroup
	for i, l := range lang.All {
		languages.Go(func() {
			for _, address := range addresses {
				if err := s.savePage("/" + l.String() + "/" + address); err != nil {
					errs[i] = err
					return
				}
			}
		})
	}
	languages.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}

	if err := s.save("index.html", fmt.Appendf(nil, frontPage, first)); err != nil {
		return err
	}
	return os.CopyFS(filepath.Join(s.dir, "static"), companion.Static())
}

// savePage saves the response for one URL, unless the companion refuses to serve it. If a folder redirects to its
// README, the README is saved under the folder's name.
func (s site) savePage(address string) error {
	request, response := s.get(address)
	file := FileOf(request.URL)
	if response.Code == http.StatusFound {
		request, response = s.get(response.Header().Get("Location"))
	}

	body := response.Body.Bytes()
	switch {
	case response.Code == http.StatusNotFound:
		return nil
	case response.Code != http.StatusOK:
		return fmt.Errorf("%s: %s", address, body)
	case path.Ext(file) == ".html":
		return s.save(file, relink(body, request.URL, file))
	default:
		return s.save(file, body)
	}
}

// get passes a request directly to the companion's handler.
func (s site) get(address string) (*http.Request, *httptest.ResponseRecorder) {
	request := httptest.NewRequest("GET", "http://localhost"+address, nil)
	response := httptest.NewRecorder()
	s.pages.ServeHTTP(response, request)
	return request, response
}

// save writes a file of the site, and creates its folder if necessary.
func (s site) save(file string, data []byte) error {
	name := filepath.Join(s.dir, file)
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, data, 0o644)
}

// FileOf returns the file in which the static site stores one of the companion's URLs. Pages get the extension .html,
// because web servers choose the content type by the extension.
func FileOf(address *url.URL) string {
	name := strings.Trim(address.Path, "/")
	switch {
	case path.Base(name) == "run.json":
		return path.Dir(name) + "/runs/" + address.Query().Get("scene") + ".json"
	case !strings.Contains(name, "/"):
		return path.Join(name, "index.html")
	case path.Base(name) == "index.json", slices.Contains([]string{".js", ".css", ".svg", ".png"}, path.Ext(name)):
		return name
	}
	return name + ".html"
}

// link matches an HTML attribute that refers to another page or file of the site. It cannot match within a page's text
// or code listings, because quotation marks are escaped there.
var link = regexp.MustCompile(` (href|src)="([^"#?:][^":]*)"`)

// relink rewrites the links in page as relative paths between the files of the static site. The page was
// served at address, and will be saved as file.
func relink(page []byte, address *url.URL, file string) []byte {
	return link.ReplaceAllFunc(page, func(attribute []byte) []byte {
		name, value, _ := strings.Cut(string(attribute), "=")
		to, err := address.Parse(html.UnescapeString(strings.Trim(value, `"`)))
		if err != nil {
			return attribute
		}

		target, _ := filepath.Rel(path.Dir(file), FileOf(to)) // cannot fail, because both are within the site
		relative := url.URL{Path: filepath.ToSlash(target), RawQuery: to.RawQuery, Fragment: to.Fragment}
		return fmt.Appendf(nil, `%s="%s"`, name, html.EscapeString(relative.String()))
	})
}
