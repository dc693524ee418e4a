// Package companion is a web site that shows the book's walks, the code and animated pictures side by side.
// It is served to a browser on the local machine. A walk is a Markdown page that leads through the code in a
// series of stops, each of which is about one declaration. A cue is a link in a walk that moves the picture
// to a particular step of a demo.
//
// A URL consists of a language and the path of a file in the project, as in /en/ch02-raft/book/en/2.2.md.
// Relative links in the Markdown therefore work unchanged, and the same text serves both here and on a code
// hosting site. Pages are rendered on the server and can be read without JavaScript, which only adds the
// interactive parts. The scripts need no build step, and the pages make no requests to any other host.
//
// Start reading with companion.go, which routes the requests. The other files are:
//
//	serve.go      opens the port and the browser
//	guard.go      rejects requests from other web sites
//	files.go      serves the project's documents, folders and source files
//	read.go       renders a walk together with the code at its stops
//	source.go     formats code as HTML
//	etcd.go       downloads and serves the source of the real etcd
//	versions.go   finds etcd's code for a section of a walk, and puts our notes next to its lines
//	names.go      looks up the name that a reader has clicked in the book's etcd
//	lines.go      shows which lines of the book's etcd ran during a recorded event
//	paths.go      leads through the functions of such an event in the order in which they run
//	cues.go       adds the picture to a walk; words.go has its labels
//	raft.go       serves the runs of Raft for chapter 2 and the playground; playground/ executes them
//	game.go       renders the game "Lose a write"; game/ holds its levels and plays the moves
//	frames.go     serves the recorded demos for the other chapters
//	without.go    adds the variants of a demo in which a bug has been planted
//	simulator.go  compiles the Raft simulator to WebAssembly, with or without a planted bug
//	rules.go      finds the code that implements each rule of the Raft paper
//	home.go       renders the front door, a map on which a put travels through the lessons
//	live.go       renders the page that shows a running cluster
//	drill.go      renders the page that shows a running drill
//	contents.go   renders the table of contents
//	search.go     builds the index that the browser searches
//	site/         writes all pages as static files
//	pages/        holds the templates, in which {{t "English" "中文"}} selects a language
//	static/       holds the style sheet (look.css) and the JavaScript; page.js runs on every page, place.js
//	              keeps the reader's place, player.js animates a picture, and drawings/ draws its frames
package companion

import (
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/language"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/drill/incident"
	"insideetcd/final/course/planted"
	"insideetcd/final/course/upstream"
	"insideetcd/final/course/walk"
)

//go:embed pages static
var embedded embed.FS

// Options configures what the companion shows.
type Options struct {
	// Project holds the project's files; see OpenProject. It is nil if they are not on this machine.
	Project fs.FS

	// Root is any folder within the project. The go command needs it to compile the simulator; see simulator.go.
	Root string

	// ShowEtcd makes the pages show etcd's source, which is downloaded when a reader first needs it. Otherwise
	// they only link to it. It has no effect without Project.
	ShowEtcd bool

	// Recorded, if not nil, returns the reader's latest recording of the book's etcd, with one element for each member.
	Recorded func() []upstream.Recording

	// Language is the language for addresses that name none. If it is English only by default, so that
	// IsLanguageChosen is false, the browser's preference is used instead.
	Language         lang.Language
	IsLanguageChosen bool

	// Cluster handles the requests under /members/, which come from the page that shows a running cluster; see
	// final/cmd/cluster/web.go. It is nil if no cluster is running.
	Cluster http.Handler

	// Drill, if not nil, returns the state of the drill that is running; see final/course/drill.
	Drill func() incident.Report

	// File, if not nil, is a recorded failure or trace to show on the Raft playground page.
	File *record.Recording

	// Host, if not empty, is a host name that is accepted in addition to localhost, for readers behind a port
	// forwarder. It includes the port if the browser's address bar does.
	Host string

	// Site is true if the pages are being rendered for a static site; see package site.
	Site bool
}

// companion holds the state that all requests share. The functions in its fields compute their result on the
// first call, and cache it.
type companion struct {
	Options
	templates map[lang.Language]*template.Template
	books     map[lang.Language]func() *book
	rules     func() []rulePlace
	bugs      func() (map[string]planted.Bug, error)
	bridge    func() walk.Bridge
	functions func() []walk.Function
	comments  func() walk.Comments
	declared  func() []walk.Place // must not be called while etcd's source is missing
	etcd      etcdSource
	etcdNames etcdNames
	played    sync.Map // caches the playground.Run of each demo that a walk refers to, by the demo's name

	compiling sync.Mutex // held while a simulator is being compiled
	compiled  sync.Map   // holds the content of each file under /static/wasm/, by the file's name
}

// New returns a handler that serves all pages. It rejects requests that come from other web sites.
func New(o Options) http.Handler {
	o.ShowEtcd = o.ShowEtcd && o.Project != nil
	c := &companion{
		Options:   o,
		templates: map[lang.Language]*template.Template{},
		books:     map[lang.Language]func() *book{},
		rules:     sync.OnceValue(func() []rulePlace { return findRules(o.Project) }),
		bugs:      sync.OnceValues(func() (map[string]planted.Bug, error) { return planted.ByID(o.Project) }),
		bridge:    sync.OnceValue(func() walk.Bridge { return readBridge(o.Project) }),
		functions: sync.OnceValue(func() []walk.Function { return readFunctions(o.Project) }),
		comments:  sync.OnceValue(func() walk.Comments { return walk.ReadComments(o.Project) }),
		etcd:      etcdSource{project: o.Project},
	}
	c.declared = sync.OnceValue(func() []walk.Place { return declaredIn(c.etcd.current().files) })
	for _, l := range lang.All {
		c.templates[l] = parseTemplates(l)
		c.books[l] = sync.OnceValue(func() *book { return readBook(o.Project, l) })
	}
	return guard(c.newMux(), o.Host)
}

// newMux routes all requests. Each page is served once under the prefix of each language.
func (c *companion) newMux() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, c.firstPage(c.languageFor(r)), http.StatusFound)
	})
	mux.HandleFunc("GET /game", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "/"+c.languageFor(r).String()+r.URL.RequestURI(), http.StatusFound)
	})
	mux.Handle("GET /static/", http.FileServerFS(embedded))
	mux.HandleFunc("GET /static/wasm/{file}", c.serveCompiled)
	mux.HandleFunc("POST /compile", c.serveCompile)
	if c.Cluster != nil {
		mux.Handle("/members/", c.Cluster)
	}
	if c.ShowEtcd {
		mux.HandleFunc("POST /download", c.serveDownload)
		mux.HandleFunc("POST /index", c.serveIndexing)
	}

	for pattern, serve := range c.pageRoutes() {
		for _, l := range lang.All {
			mux.HandleFunc("GET /"+l.String()+"/"+pattern, func(w http.ResponseWriter, r *http.Request) {
				serve(c.newPage(w, r, l))
			})
		}
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { c.newPage(w, r, c.languageFor(r)).notFound() })
	return mux
}

// languageFor returns the language for a request whose address names none. See Options.Language.
func (c *companion) languageFor(r *http.Request) lang.Language {
	l := c.Language
	if c.IsLanguageChosen || l != lang.English {
		return l
	}

	preferred, _, _ := language.ParseAcceptLanguage(r.Header.Get("Accept-Language")) // an invalid header is ignored
	for _, tag := range preferred {
		if l.Set(tag.String()) == nil {
			break
		}
	}
	return l
}

// firstPage returns the address to which the browser is sent first.
func (c *companion) firstPage(l lang.Language) string {
	home := "/" + l.String() + "/"
	switch {
	case c.Cluster != nil:
		return home
	case c.Drill != nil:
		return home + "live"
	case c.File != nil:
		return home + "playground?demo=" + fileDemo
	}
	return home
}

// pageRoutes returns the function that serves each page, by the pattern that follows the language prefix.
func (c *companion) pageRoutes() map[string]func(*page) {
	routes := map[string]func(*page){
		"{$}":              c.home,
		"playground":       c.playground,
		"game":             c.game,
		"live":             c.live,
		"contents":         c.contents,
		"index.json":       c.index,
		"source.json":      c.serveDeclarations,
		"conversions.json": serveConversions,
		"run.json":         c.serveRun,
		"{path...}":        c.file,
	}
	if c.ShowEtcd {
		routes["etcd/{path...}"] = c.etcdFile
		routes["lines/{event}"] = c.functionsThatRan
		routes["lines.json"] = c.serveLines
		routes["name"] = c.lookUpName
	}
	if c.Drill != nil {
		routes["live"] = c.drill
	}
	if c.Site {
		routes["code"] = func(p *page) { p.render(http.StatusOK, "code") }
	}
	return routes
}

func parseTemplates(l lang.Language) *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"t": func(en, zh string) string { return lang.Text{EN: en, ZH: zh}.In(l) },
	}).ParseFS(embedded, "pages/*.html"))
}

// A page holds the state of one HTTP request that is being served, and is also the data for the templates. Its
// exported fields and methods are used by pages/frame.html, the layout that surrounds the content of every page.
type page struct {
	w        http.ResponseWriter
	r        *http.Request
	template *template.Template
	book     *book
	etcd     *etcdSource // nil if the pages only link to etcd's source

	In      lang.Language
	Site    bool
	Title   string
	Tab     string   // the active tab in the navigation bar, such as "map" or "read"
	Modules []string // the scripts in static/ to load in addition to page.js
	Content any      // the data for the page's own template

	// Missing is not nil if the page would show etcd's source, but it has not been downloaded.
	Missing *missingSource

	// Description summarizes the page for search engines and link previews. It may be empty.
	Description string

	// path returns the URL path of this page's translation into the given language, without the language prefix.
	path func(lang.Language) string
}

func (c *companion) newPage(w http.ResponseWriter, r *http.Request, l lang.Language) *page {
	path := strings.TrimPrefix(r.URL.Path, "/"+l.String()+"/")
	p := &page{
		w:        w,
		r:        r,
		template: c.templates[l],
		book:     c.books[l](),
		In:       l,
		Site:     c.Site,
		path:     func(lang.Language) string { return path },
	}
	if c.ShowEtcd {
		p.etcd = &c.etcd
	}
	return p
}

// Link returns the URL of a path, in the language of the page.
func (p *page) Link(path string) string { return "/" + p.In.String() + "/" + path }

// LanguageTags returns the names by which browsers and search engines know the languages in lang.All.
func (p *page) LanguageTags() []string { return []string{"en", "zh-Hant", "zh-Hans"} }

// A link holds the data that a template needs to render a hyperlink.
type link struct {
	Text, URL string
	Current   bool // whether the link points to the page on which it appears
}

// Languages returns links to this page in every language.
func (p *page) Languages() (links []link) {
	for _, l := range lang.All {
		url := "/" + l.String() + "/" + strings.TrimPrefix(p.path(l), "/")
		links = append(links, link{Text: l.Name(), URL: url, Current: l == p.In})
	}
	return links
}

// render executes the named template from pages/, and sends the result with the given HTTP status.
func (p *page) render(status int, name string) {
	var html strings.Builder
	if err := p.template.ExecuteTemplate(&html, name+".html", p); err != nil {
		http.Error(p.w, err.Error(), http.StatusInternalServerError)
		return
	}
	if slices.Contains(p.Modules, "game.js") {
		p.w.Header().Set("Content-Security-Policy", contentSecurityPolicy+allowWebAssembly)
	}
	p.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	p.w.WriteHeader(status)
	_, _ = io.WriteString(p.w, p.withLocalLinks(html.String()))
}

// sendJSON responds with v, encoded as JSON.
func (p *page) sendJSON(v any) {
	p.w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(p.w).Encode(v) // fails only if the browser has disconnected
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

// fail responds with an error page.
func (p *page) fail(status int, message string) {
	p.Title, p.Content = http.StatusText(status), message
	p.render(status, "message")
}
