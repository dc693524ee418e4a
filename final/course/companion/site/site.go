// Package site writes the companion web site as static files, which any web server can serve under any path.
//
// The package gives the companion's own handler the files that git tracks (tracked.go). It requests every URL from
// that handler, makes the links in the response relative (links.go), and saves the result (site.go).
//
// Requests that a page would normally send to the server later are handled in the browser, by static/site.js. That
// script needs two more things. One is Raft compiled to WebAssembly, for the playground and the game.
// The other is a recording of a real cluster, for the page that normally shows a running one (cluster.go).
package site

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/companion/game"
	"insideetcd/final/course/upstream"
)

type site struct {
	dir       string // the folder to write to
	top       string // the top folder of the project
	publicURL string // see Options.URL
	pages     http.Handler
	cited     *[]string // the addresses of etcd's files and recordings to which the saved pages link
}

// Options configures a static site.
type Options struct {
	Root  string        // any folder within the project
	First lang.Language // for readers whose browser prefers none of the site's languages

	// URL is the address at which the site will be published. It may be empty, because only search engines and
	// link previews need it.
	URL string

	// WithEtcd includes the files of etcd to which the pages link. Each of them links to etcd's license in turn.
	WithEtcd bool
}

// Write writes the static site to dir, which must be new or empty. It needs the commands git and go, and may take
// a few minutes. It prints a line to progress at each step.
func Write(dir string, o Options, progress io.Writer) error {
	entries, err := fileutil.ReadDir(dir)
	if len(entries) > 0 || (err != nil && !errors.Is(err, fs.ErrNotExist)) {
		return fmt.Errorf("%s is not an empty folder and will not be overwritten: remove it, or choose another", dir)
	}
	top, err := companion.FindProject(o.Root)
	if err != nil {
		return err
	}
	project, err := trackedFiles(top)
	if err != nil {
		return err
	}
	if o.WithEtcd {
		if _, err := upstream.Download(project, func(float64) {}); err != nil {
			return err
		}
	}
	pages := companion.New(companion.Options{Project: project, Site: true, ShowEtcd: o.WithEtcd})
	s := site{dir: dir, top: top, publicURL: o.URL, pages: pages, cited: new([]string)}

	fmt.Fprintln(progress, "1/3 writing the pages, with all walks and all code")
	if err := s.savePages(project, o.First); err != nil {
		return err
	}
	fmt.Fprintln(progress, "2/3 compiling Raft to WebAssembly, for the playground and for each level of the game")
	if err := s.saveSimulators(); err != nil {
		return err
	}
	fmt.Fprintln(progress, "3/3 recording a cluster of three members")
	return s.recordCluster()
}

// addressesOf returns every URL that the companion might serve, without the language prefix. The companion will refuse
// to serve some of these URLs, such as those of the files in a member's data directory.
func addressesOf(project fs.FS) []string {
	all := []string{
		"", "playground", "game", "live", "contents", "code",
		"index.json", "source.json", "conversions.json", "lines.json",
	}
	for _, demo := range scenario.Demos() {
		all = append(all, "run.json?demo="+demo.Name)
	}

	// A recorded demo is named after its chapter and its file, except in chapter 2, where the chapter is left out.
	demoOf := strings.NewReplacer("ch02-raft/book/recordings/", "", "book/recordings/", "", ".json", "")
	recordings, _ := fs.Glob(project, "*/book/recordings/*.json") // the pattern is well-formed
	for _, file := range recordings {
		all = append(all, "run.json?demo="+demoOf.Replace(file))
	}

	_ = fs.WalkDir(project, ".", func(name string, _ fs.DirEntry, _ error) error {
		if name != "." {
			all = append(all, (&url.URL{Path: name}).EscapedPath())
		}
		return nil
	})
	return all
}

// savePages saves everything that the companion serves, followed by the entry pages.
func (s site) savePages(project fs.FS, first lang.Language) error {
	for _, address := range addressesOf(project) {
		if err := s.saveAddress(address); err != nil {
			return err
		}
	}
	for i := 0; i < len(*s.cited); i++ { // saving a page can make the list longer
		if err := s.saveAddress((*s.cited)[i]); err != nil {
			return err
		}
	}

	static, _ := fs.Sub(project, "final/course/companion/static") // cannot fail, because the name is valid
	if err := os.CopyFS(filepath.Join(s.dir, "static"), static); err != nil {
		return err
	}

	if err := s.saveEntry("game", first); err != nil {
		return err
	}
	return s.saveEntry("", first)
}

func (s site) saveAddress(address string) error {
	if path.Ext(address) == ".go" {
		return s.saveCode(address)
	}
	return s.savePage(address)
}

// saveEntry makes a page available at an address without a language, such as /game. It saves a copy of the page in the
// language first, with a script that switches to the browser's language.
func (s site) saveEntry(address string, first lang.Language) error {
	request, response := s.get("/" + first.String() + "/" + address)
	script := fmt.Sprintf(`<script src="/static/site-entry.js" data-file=%q></script>`, path.Base(FileOf(request.URL)))
	entry := strings.Replace(response.Body.String(), "</title>", "</title>"+script, 1)

	file := path.Join(address, "index.html")
	return s.save(file, []byte(s.relink(entry, request.URL, file)))
}

// savePage saves the response for one URL in each language that it belongs to, unless the companion refuses to serve
// it. If a folder redirects to its README, the README is saved under the folder's name.
func (s site) savePage(address string) error {
	for _, l := range lang.All {
		request, response := s.get("/" + l.String() + "/" + address)
		file := FileOf(request.URL)
		if response.Code == http.StatusFound {
			request, response = s.get(response.Header().Get("Location"))
		}

		body := response.Body.String()
		switch {
		case response.Code == http.StatusNotFound, !strings.HasPrefix(file, l.String()):
			continue
		case response.Code != http.StatusOK:
			return fmt.Errorf("%s: %s", request.URL, body)
		case path.Ext(file) == ".html":
			body = s.relink(body, request.URL, file)
		}
		if err := s.save(file, []byte(body)); err != nil {
			return err
		}
	}
	return nil
}

// saveCode saves a Go file for static/site-code.js. A page for each file in each language would triple the size of the
// site, so only the page's <main> element is saved. Most files look the same in all languages, and are saved once.
func (s site) saveCode(address string) error {
	var versions []byte
	var english string
	for _, l := range lang.All {
		request, response := s.get("/" + l.String() + "/" + address)
		if response.Code == http.StatusNotFound {
			return nil
		}

		_, code, _ := strings.Cut(response.Body.String(), "<main")
		code, _, _ = strings.Cut(code, "</main>")
		code = s.relink(code, request.URL, FileOf(request.URL))
		if code != english {
			versions = fmt.Appendf(versions, `<div id="%s"><main%s</main></div>`, l, code)
		}
		if l == lang.English {
			english = code
		}
	}
	return s.save("code/"+address+gzipped, versions)
}

// saveSimulators saves the simulator with all of its rules, and the simulator for each level of the game.
func (s site) saveSimulators() error {
	for _, bug := range append(game.Bugs(), "") {
		files, err := companion.CompileSimulator(s.top, bug, lang.English, func(float64) {})
		if err != nil {
			return err
		}
		for name, data := range files {
			if err := s.write("static/wasm/"+name, data); err != nil {
				return err
			}
		}
	}
	return nil
}

// get passes a request directly to the companion's handler.
func (s site) get(address string) (*http.Request, *httptest.ResponseRecorder) {
	request := httptest.NewRequest("GET", "http://localhost"+address, nil)
	response := httptest.NewRecorder()
	s.pages.ServeHTTP(response, request)
	return request, response
}

// gzipped is the extension of the files that are stored compressed, and that static/site.js decompresses. It is not
// .gz, because some web servers would then tell the browser to decompress the file too.
const gzipped = ".gzipped"

// save writes a file of the site, and compresses it if its extension calls for that.
func (s site) save(file string, data []byte) error {
	if path.Ext(file) == gzipped {
		data = companion.Compress(data)
	}

	return s.write(file, data)
}

// write writes a file of the site exactly as given, and creates its folder if necessary.
func (s site) write(file string, data []byte) error {
	name := filepath.Join(s.dir, file)
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	return os.WriteFile(name, data, 0o644)
}
