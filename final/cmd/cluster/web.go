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
		if url, stop, err := companion.Serve(companion.DefaultPort, pages); err == nil {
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
	mux.HandleFunc("GET /members/{$}", h.status)
	mux.HandleFunc("POST /members/{name}/{action}", h.act)
	mux.HandleFunc("GET /members/moment", h.moment)
	mux.HandleFunc("POST /members/follow", h.follow)
	mux.HandleFunc("GET /members/way", h.waterfall)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		const usage = "GET /members/ shows the members; POST /members/NAME/ACTION performs kill, stop, restart, partition or heal"
		http.Error(w, usage, http.StatusNotFound)
	})
	return mux
}

func (h web) status(w http.ResponseWriter, r *http.Request) {
	fmt.Fprint(w, status(r.Context(), h.cluster))
}

// act performs an action on a member.
func (h web) act(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	if h.cluster.Member(name) == nil {
		http.Error(w, fmt.Sprintf("there is no member %q", printable([]byte(name))), http.StatusNotFound)
		return
	}
	result, err := act(h.cluster, name, r.PathValue("action"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	fmt.Fprintf(w, result.In(languageOf(r))+"\n", name)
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
		http.Error(w, "the members have not responded yet", http.StatusServiceUnavailable)
		return
	}
	m := all[len(all)-1]
	if at := timeOf(r, "at"); at != 0 {
		m = momentAt(all, at)
	}
	in := languageOf(r)
	entry := trail.Made(h.past.traceAt(timeOf(r, "way")).hops)
	respond(w, view{
		moment:   m,
		Sentence: describe(m, entry.Index, entry.Term, in),
		Holders:  m.holders(entry.Index, entry.Term),
		Strip:    newStrip(all, in),
	})
}

const maxRequestBytes = 1000

// follow sends the request in the body, such as "put a 1", and responds with the time that names its way.
func (h web) follow(w http.ResponseWriter, r *http.Request) {
	in := languageOf(r)
	typed, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequestBytes))
	if err != nil {
		http.Error(w, fmt.Sprintf(tooLong.In(in), maxRequestBytes), http.StatusRequestEntityTooLarge)
		return
	}
	t, err := follow(r.Context(), h.cluster, in, strings.TrimSpace(string(typed)))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	h.past.addTrace(t)
	respond(w, t.at())
}

// waterfall is what the live page shows of a request that was followed.
type waterfall struct {
	trail.Timeline
	At    int64  `json:"at"`
	Typed string `json:"typed"`
}

// way responds with the waterfall of a request that was followed. So a page that is loaded again sends nothing again.
func (h web) waterfall(w http.ResponseWriter, r *http.Request) {
	in := languageOf(r)
	t := h.past.traceAt(timeOf(r, "way"))
	if t.hops == nil {
		http.Error(w, fmt.Sprintf(forgotten.In(in), maxTraces), http.StatusNotFound)
		return
	}
	timeline := trail.NewTimeline(t.hops, len(h.cluster.Members()), t.untraced, in)
	respond(w, waterfall{Timeline: timeline, At: t.at(), Typed: t.typed})
}

var (
	tooLong = lang.Text{
		EN: "Requests are limited to %d bytes here. Use etcdctl to send a longer one.",
		ZH: "這裡的請求最多%d個位元組。更長的請求請用etcdctl送出。",
	}
	forgotten = lang.Text{
		EN: "This cluster no longer remembers that request. It keeps only the last %d.",
		ZH: "這個叢集不記得那個請求。它只保留最近%d個。",
	}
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
