package main

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/final/companion"
	"insideetcd/final/localcluster"
)

// servePages starts the companion, which keeps other sites away from members, and returns its address.
func servePages(o options, project fs.FS, members http.Handler) (url string, stop func(), err error) {
	pages := companion.New(companion.Options{Project: project, Language: o.language, Cluster: members})
	if o.port != 0 {
		if url, stop, err = companion.Serve(companion.DefaultPort, pages); err == nil {
			return url, stop, nil
		}
	}
	return companion.Serve(0, pages)
}

// web answers the live page and scripts. Sentences are in the language of the parameter lang, or in English.
type web struct {
	cluster *localcluster.Cluster
	past    *history
}

func newWeb(c *localcluster.Cluster, past *history) http.Handler {
	h := web{c, past}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /members/{$}", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, status(r.Context(), c)) })
	mux.HandleFunc("POST /members/{name}/{action}", h.act)
	mux.HandleFunc("GET /members/moment", h.moment)
	mux.HandleFunc("POST /members/follow", h.follow)
	mux.HandleFunc("GET /members/way", h.way)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "GET /members/ shows the members, POST /members/NAME/ACTION does kill, stop, restart, partition or heal", http.StatusNotFound)
	})
	return mux
}

func (h web) act(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	if h.cluster.Member(name) == nil {
		http.Error(w, fmt.Sprintf("there is no member %q", printable([]byte(name))), http.StatusNotFound)
		return
	}
	said, err := act(h.cluster, name, r.PathValue("action"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	fmt.Fprintf(w, said.In(languageOf(r))+"\n", name)
}

// view is all that the live page draws, except for the way of a request.
type view struct {
	moment
	Sentence sentence `json:"sentence"`
	Holders  []string `json:"holders"` // of the entry that is followed
	Strip    strip    `json:"strip"`
}

// moment responds with the view at the time in the parameter at, or with the newest. The parameter way names the
// request that the page follows. It asks no member, so the number of pages does not matter to them.
func (h web) moment(w http.ResponseWriter, r *http.Request) {
	all := h.past.read(time.Now())
	if len(all) == 0 {
		http.Error(w, "the members have not answered yet", http.StatusServiceUnavailable)
		return
	}
	m, in := all[len(all)-1], languageOf(r)
	if at := timeOf(r, "at"); at != 0 {
		m = momentAt(all, at)
	}
	e := trail.Made(h.past.way(timeOf(r, "way")).hops)
	respond(w, view{m, describe(m, e.Index, e.Term, in), m.holders(e.Index, e.Term), newStrip(all, in)})
}

const longestRequest = 1000 // bytes

// follow sends the request in the body, such as "put a 1", and responds with the time that names its way.
func (h web) follow(w http.ResponseWriter, r *http.Request) {
	in := languageOf(r)
	typed, err := io.ReadAll(http.MaxBytesReader(w, r.Body, longestRequest))
	if err != nil {
		http.Error(w, fmt.Sprintf(tooLong.In(in), longestRequest), http.StatusRequestEntityTooLarge)
		return
	}
	way, err := follow(r.Context(), h.cluster, in, strings.TrimSpace(string(typed)))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	h.past.addWay(way)
	respond(w, way.at())
}

// waterfall is what the live page shows of a request that was followed.
type waterfall struct {
	trail.Timeline
	At    int64  `json:"at"`
	Typed string `json:"typed"`
}

// way responds with the waterfall of a request that was followed. So a page that is loaded again sends nothing again.
func (h web) way(w http.ResponseWriter, r *http.Request) {
	way, in := h.past.way(timeOf(r, "way")), languageOf(r)
	if way.hops == nil {
		http.Error(w, fmt.Sprintf(forgotten.In(in), mostWays), http.StatusNotFound)
		return
	}
	timeline := trail.NewTimeline(way.hops, len(h.cluster.Members()), way.untraced, in)
	respond(w, waterfall{Timeline: timeline, At: way.at(), Typed: way.typed})
}

var (
	tooLong   = lang.Text{EN: "A request may have %d bytes here. Send a longer one with etcdctl.", ZH: "這裡的請求最多%d個位元組。更長的請求請用etcdctl送出。"}
	forgotten = lang.Text{EN: "This cluster does not remember that request. It keeps the last %d.", ZH: "這個叢集不記得那個請求。它只保留最近%d個。"}
)

// timeOf returns 0 if the parameter is missing, or no number.
func timeOf(r *http.Request, parameter string) int64 {
	millis, _ := strconv.ParseInt(r.URL.Query().Get(parameter), 10, 64)
	return millis
}

func languageOf(r *http.Request) (in lang.Language) {
	_ = in.Set(r.URL.Query().Get("lang")) // it stays English
	return in
}

func respond(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(value) // the client has left
}
