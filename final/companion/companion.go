// Package companion serves the book's walks, the code and the pictures side by side, to a browser on this machine.
//
// An address is a language, and then the path of a file in the project: /en/ch02-raft/book/en/2.2.md. So the links of
// the Markdown work as they are, and there is one text for the code host and for the page. Pages are made here, and can
// be read without JavaScript; the modules in static/ add what moves. There is no build step, and no request to any other host.
//
//	companion.go   the addresses, and who may ask
//	serve.go       the port, and the browser
//	files.go       what is read from the project: documents, folders, source files
//	read.go        a walk, with the code of its stops
//	source.go      code as HTML
//	cues.go        the picture beside a walk; words.go has its words
//	raft.go        the runs of Raft that it shows in chapter 2, and the playground; playground/ plays them
//	frames.go      the recorded scenes that it shows in other chapters
//	without.go     either with a planted bug
//	rules.go       the line of code for each rule of the paper
//	home.go        the map of the chapters
//	live.go        the page of the running cluster
//	search.go      the index that the browser searches
//	site/          all pages as files, for any web server
//	pages/         the templates; {{t "English" "中文"}} is a lang.Text
//	static/        look.css has every colour and shape; page.js is on every page; player.js moves a picture,
//	               and drawings/ draws the frames; one module for each other subject
package companion

import (
	"bytes"
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"net"
	"net/http"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim/record"
)

//go:embed pages static
var embedded embed.FS

// Static returns the files below /static/.
func Static() fs.FS {
	files, _ := fs.Sub(embedded, "static") // it is there
	return files
}

// Options say what there is to show.
type Options struct {
	Project  fs.FS             // the top folder, see OpenProject; nil if the sources are not on this machine
	Language lang.Language     // of the first page
	Cluster  http.Handler      // answers below /members/, see final/cmd/cluster/web.go; nil if no cluster runs
	File     *record.Recording // a failure or a trace, for the playground; may be nil
	Site     bool              // the pages will be files, see package site
}

type companion struct {
	Options
	templates map[lang.Language]*template.Template
	books     map[lang.Language]func() *book
	rules     func() []rulePlace
	bugs      func() map[string]plantedBug
	played    sync.Map // the run of each scene that a cue has named
}

// New returns the handler of all pages. It answers only requests that a page of its own can have made.
func New(o Options) http.Handler {
	c := &companion{
		Options:   o,
		templates: map[lang.Language]*template.Template{},
		books:     map[lang.Language]func() *book{},
		rules:     sync.OnceValue(func() []rulePlace { return findRules(o.Project) }),
		bugs:      sync.OnceValue(func() map[string]plantedBug { return readBugs(o.Project) }),
	}

	mux := http.NewServeMux()
	first := "/" + o.Language.String() + "/"
	if o.Cluster != nil {
		first += "live"
		mux.Handle("/members/", o.Cluster)
	} else if o.File != nil {
		first += "playground?scene=" + fileScene
	}
	mux.Handle("GET /{$}", http.RedirectHandler(first, http.StatusFound))
	mux.Handle("GET /static/", http.FileServerFS(embedded))
	routes := map[string]func(*page){
		"{$}":        c.home,
		"playground": c.playground,
		"live":       c.live,
		"index.json": c.index,
		"run.json":   c.serveRun,
		"{path...}":  c.file,
	}
	for _, l := range lang.All {
		c.templates[l] = parseTemplates(l)
		c.books[l] = sync.OnceValue(func() *book { return readBook(o.Project, l) })
		for pattern, serve := range routes {
			mux.HandleFunc("GET /"+l.String()+"/"+pattern, func(w http.ResponseWriter, r *http.Request) {
				serve(c.newPage(w, r, l))
			})
		}
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { c.newPage(w, r, o.Language).notFound() })
	return guard(mux)
}

// guard keeps other sites out. Their forms and scripts are told by their origin; a site whose name resolves to
// 127.0.0.1 (DNS rebinding) by its Host.
const contentSecurityPolicy = "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

// guard protects a handler from other web sites that are open in the same browser, which could otherwise kill
// members or write keys. Their forms and scripts are recognized by their origin. A site that makes its own name
// resolve to 127.0.0.1 (DNS rebinding) passes that check, but is recognized by the Host header.
func guard(next http.Handler) http.Handler {
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		if host != "localhost" && !net.ParseIP(host).IsLoopback() {
			http.Error(w, "the companion is available only at localhost or 127.0.0.1", http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Security-Policy", contentSecurityPolicy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "same-origin")
		next.ServeHTTP(w, r)
	}))
}

func parseTemplates(l lang.Language) *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"t": func(en, zh string) string { return lang.Text{EN: en, ZH: zh}.In(l) },
	}).ParseFS(embedded, "pages/*.html"))
}

// page is one request, and what pages/frame.html puts around every response.
type page struct {
	w        http.ResponseWriter
	r        *http.Request
	template *template.Template
	book     *book

	In      lang.Language
	Site    bool
	Title   string
	Tab     string   // of the bar: map, read, playground
	Modules []string // of static/, beside page.js
	Content any      // for the page's own template

	path func(lang.Language) string // of the same page in a language, after that language
}

func (c *companion) newPage(w http.ResponseWriter, r *http.Request, l lang.Language) *page {
	path := strings.TrimPrefix(r.URL.Path, "/"+l.String()+"/")
	return &page{
		w:        w,
		r:        r,
		template: c.templates[l],
		book:     c.books[l](),
		In:       l,
		Site:     c.Site,
		path:     func(lang.Language) string { return path },
	}
}

// Link returns the address of a path in the language of the page.
func (p *page) Link(path string) string { return "/" + p.In.String() + "/" + path }

// HTMLLang returns the tag by which a browser chooses its fonts.
func (p *page) HTMLLang() string { return [...]string{"en", "zh-Hant", "zh-Hans"}[p.In] }

// link is a text that leads somewhere.
type link struct {
	Text, URL string
	Current   bool
}

// Languages leads to the same page in every language.
func (p *page) Languages() (links []link) {
	for _, l := range lang.All {
		url := "/" + l.String() + "/" + strings.TrimPrefix(p.path(l), "/")
		links = append(links, link{Text: l.Name(), URL: url, Current: l == p.In})
	}
	return links
}

// Contents leads to the guide of the whole project.
func (p *page) Contents() string { return p.Link(p.In.Document("README")) }

// render responds with a template of pages/.
func (p *page) render(status int, name string) {
	var html bytes.Buffer
	if err := p.template.ExecuteTemplate(&html, name+".html", p); err != nil {
		http.Error(p.w, err.Error(), http.StatusInternalServerError)
		return
	}
	p.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	p.w.WriteHeader(status)
	_, _ = p.w.Write(html.Bytes())
}

var (
	noPage    = lang.Text{EN: "There is no page %s.", ZH: "沒有%s這個頁面。"}
	noSources = lang.Text{
		EN: "The project's files were not found. Start the program in the project's folder, or specify that folder with -root.",
		ZH: "找不到本專案的檔案。請在專案的資料夾中啟動程式，或用-root指定這個資料夾。",
	}
)

func (p *page) notFound() {
	asked := strings.TrimSpace(lang.Fit(strings.ToValidUTF8(p.r.URL.Path, "�"), 80))
	p.fail(http.StatusNotFound, fmt.Sprintf(noPage.In(p.In), asked))
}

// fail responds with a page that says what is wrong, and leads on.
func (p *page) fail(status int, message string) {
	p.Title, p.Content = http.StatusText(status), message
	p.render(status, "message")
}
