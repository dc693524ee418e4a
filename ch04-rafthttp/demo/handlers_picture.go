package demo

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// These are the steps of each handler, in the order of its code. The checks come first, and then the handler's work.
var (
	pipelineSteps = []string{"method", "version", "cluster", "body", "recipient", "type", "sender", "raft"}
	streamSteps   = []string{"method", "version", "cluster", "path", "sender", "peer", "recipient", "writer"}
	snapshotSteps = []string{"method", "version", "cluster", "busy", "type", "recipient", "sender", "save", "raft"}
)

// stepByResponse maps the beginning of a response to the step that sends it.
var stepByResponse = map[string]string{
	"405":                   "method",
	"412 incompatible":      "version",
	"412 cluster":           "cluster",
	"400 error":             "body",
	"404 invalid":           "path",
	"503":                   "busy",
	"412 to field":          "recipient",
	"400 wrong":             "type",
	"403":                   "sender",
	"410":                   "sender",
	"404 error sender":      "peer",
	"200":                   "writer",
	"204":                   "raft",
	"500 failed to process": "raft",
}

// requestInChinese translates the description of a request, such as "MsgVote from S1 to S2".
var requestInChinese = strings.NewReplacer(
	" from ", "，來自", " to ", "，送往", " index ", "，索引",
	"version ", "版本", "cluster ", "叢集", "body ", "內容",
)

// An inspection describes how far a request has gotten in a handler, for the view "checks".
type inspection struct {
	Title   lang.Text      `json:"title"`
	Steps   []string       `json:"steps"`
	Reached int            `json:"reached"` // the step that has responded, or that is still running
	Values  map[string]any `json:"values"`  // the part of the request that each check examines
	Syncing bool           `json:"syncing"` // whether the member is syncing a database
}

// drawRequest adds a frame that shows how m has handled the latest request from world.ask.
func (m *stubMember) drawRequest(steps []string, name string) {
	w := m.w
	f := m.capture(m)

	step := "save" // the only step that takes time, so a request without a response must be there
	for prefix, responder := range stepByResponse {
		if strings.HasPrefix(f.Response, prefix) {
			step = responder
		}
	}

	header := w.asked.Header.Get
	values := map[string]any{
		"method":    w.asked.Method,
		"version":   header("X-Server-Version"),
		"cluster":   header("X-Etcd-Cluster-ID"),
		"path":      strings.TrimPrefix(w.asked.URL.Path, "/raft/stream/"),
		"body":      fmt.Sprint(w.asked.ContentLength, " B"),
		"sender":    header("X-Server-From"),
		"peer":      header("X-Server-From"),
		"recipient": cmp.Or(header("X-Raft-To"), fmt.Sprint(w.posted.To)),
		"type":      w.posted.Type.String(),
	}

	f.View = "checks"
	f.Request = cmp.Or(f.Request, w.askedFor)
	title := lang.Text{EN: f.Request, ZH: requestInChinese.Replace(f.Request)}
	f.Details = inspection{title, steps, slices.Index(steps, step), values, m.syncing.Load()}
	w.addFrame(name, f)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.flights = nil
}
