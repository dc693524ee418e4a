package companion

import (
	"io/fs"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"insideetcd/final/course/upstream"
	"insideetcd/final/course/walk"
)

// etcdSource keeps track of the download of etcd's source. It is safe for concurrent use.
type etcdSource struct {
	project     fs.FS // says which versions of etcd to show
	lookInCache sync.Once
	downloading sync.Mutex
	latest      atomic.Pointer[download]
	parsed      sync.Map // caches the []walk.Declaration of each file, by the file's name
}

// A download is the outcome of an attempt to get etcd's source. Both fields are nil before the first attempt.
type download struct {
	files upstream.Source
	err   error
}

func (e *etcdSource) current() *download {
	e.lookInCache.Do(func() { e.latest.Store(&download{files: upstream.Cached(e.project)}) })
	return e.latest.Load()
}

// serveDownload downloads etcd's source. The request is a POST, so guard rejects it if it comes from another web site.
func (c *companion) serveDownload(w http.ResponseWriter, _ *http.Request) {
	c.etcd.downloading.Lock()
	defer c.etcd.downloading.Unlock()
	if c.etcd.current().files != nil {
		return
	}

	reportProgress(w, func(progress func(float64)) error {
		files, err := upstream.Download(c.Project, progress)
		c.etcd.latest.Store(&download{files, err})
		return err
	})
}

// missingSource is the data for the template "missing".
type missingSource struct {
	Failure error // nil if no download has been tried
}

// needEtcd returns etcd's source for a page that shows it, or nil if it is not available. If it has not been
// downloaded yet, the page will say so, and its script will ask for the download.
func (p *page) needEtcd() upstream.Source {
	if p.etcd == nil {
		return nil
	}
	d := p.etcd.current()
	if d.files == nil {
		p.Missing = &missingSource{Failure: d.err}
	}
	p.Modules = append(p.Modules, "etcd.js")
	return d.files
}

var outsideLink = regexp.MustCompile(`<a href="(https://[^"]*)"`)

// withLocalLinks changes the links to etcd's source on GitHub so that they open the local file, if there is one.
func (p *page) withLocalLinks(html string) string {
	if p.etcd == nil {
		return html
	}
	return outsideLink.ReplaceAllStringFunc(html, func(tag string) string {
		url := outsideLink.FindStringSubmatch(tag)[1]
		place, ok := walk.PlaceAt(url)
		if !ok {
			return tag
		}
		if _, err := fs.Stat(p.etcd.current().files, place.File()); err != nil {
			return tag
		}
		line := strings.TrimPrefix(url, walk.Place{Tag: place.Tag, Path: place.Path}.URL())
		return `<a href="` + p.Link("etcd/"+place.File()) + line + `"`
	})
}

// etcdFile serves a folder or a file of etcd's source. Every file is shown as text, whatever its type.
func (c *companion) etcdFile(p *page) {
	name := strings.TrimSuffix(p.r.PathValue("path"), "/")
	p.Tab, p.Title = "read", "etcd "+name

	files := p.needEtcd()
	if files == nil {
		tag, file, _ := strings.Cut(name, "/")
		p.Content = walk.Place{Tag: tag, Path: file}.URL()
		p.render(http.StatusOK, "missing")
		return
	}

	if entries, err := fs.ReadDir(files, name); err == nil {
		var links []link
		for _, e := range entries {
			text := e.Name()
			if e.IsDir() {
				text += "/"
			}
			links = append(links, link{Text: text, URL: p.Link("etcd/" + name + "/" + text)})
		}
		p.Content = links
		p.render(http.StatusOK, "folder")
		return
	}

	text, err := fs.ReadFile(files, name)
	if err != nil || len(text) > largestFile || !utf8.Valid(text) {
		p.notFound()
		return
	}
	whole := newEtcdCode(p, name, strings.TrimSuffix(string(text), "\n"), 1)
	whole.addNotes(c.fieldNotes(p))
	whole.addNotes(c.functionNotes(p))
	c.linkToWalks(p, &whole)
	p.Content = whole
	p.render(http.StatusOK, "source")
}

// newEtcdCode is like [newCode], but for a file of etcd's source, such as v3.3.8/raft/log.go.
func newEtcdCode(p *page, name, source string, first int) code {
	c := newCode(p, "etcd/"+name, source, first)
	c.Tag, c.Path, _ = strings.Cut(name, "/")
	c.Folder, _ = path.Split(c.Path)
	c.Licenses = p.Link("etcd/" + c.Tag + "/")
	if !c.IsBook() {
		c.Licenses += "server/" // today's top folder is in none of the modules
	}
	c.Functions = p.Link("lines/put")
	return c
}

// linkToWalks links each declaration in a whole file of etcd to the walks that discuss it.
func (c *companion) linkToWalks(p *page, whole *code) {
	for _, w := range p.book.walks {
		book, today := c.bridge().Of(w).Places()
		for _, f := range w.Functions(c.functions()) {
			book = append(book, f.Place)
		}
		for _, place := range append(book, today...) {
			line := whole.lineAt(place)
			to := link{Text: w.ID, URL: p.Link(w.File())}
			if line != nil && !slices.Contains(line.Walks, to) {
				line.Walks = append(line.Walks, to)
			}
		}
	}
}
