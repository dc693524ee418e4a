package demo

import (
	"fmt"
	"net/http"
	"time"
)

// A field is a named part of a write to a stream.
type field struct {
	Name string `json:"name"`
	Size int    `json:"size"`
}

// fieldsByLength lists the fields of the four kinds of write in the demo "writer", which all differ in length: a
// long append, a short append, a heartbeat and a link heartbeat.
var fieldsByLength = map[int][]field{
	47: {{"form", 1}, {"length", 8}, {"header", 12}, {"entry", 8}, {"rest", 18}},
	31: {{"form", 1}, {"count", 8}, {"length", 8}, {"entry", 6}, {"commit", 8}},
	38: {{"length", 8}, {"header", 12}, {"rest", 18}},
	1:  {{"form", 1}},
}

// recordWrite makes a write to a stream the subject of the view "bytes".
func (w *world) recordWrite(stream string, b []byte) {
	w.frame.Details = map[string]any{"stream": stream, "hex": fmt.Sprintf("% x", b), "fields": fieldsByLength[len(b)]}
}

// A signal is the response to a request for a stream or, if Status is 0, a write to that stream.
type signal struct {
	Seconds float64 `json:"seconds"`
	Status  int     `json:"status"`
}

// recordSignals returns a filter that collects the signals of the msgapp stream for the view "dialing".
func (w *world) recordSignals() filter {
	var signals []signal
	record := func(_ *http.Request, status int) {
		w.mu.Lock()
		defer w.mu.Unlock()
		signals = append(signals, signal{time.Since(w.began).Seconds(), status})
		w.frame.Details = signals
	}
	return filter{prefix: "/raft/stream/msgapp", status: record, write: func([]byte) { record(nil, 0) }}
}
