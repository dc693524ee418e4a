package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
)

// filter watches or delays the requests whose path begins with a prefix. Each function may be nil.
type filter struct {
	prefix string
	before func(*http.Request)             // is called before the handler
	status func(r *http.Request, code int) // before the status is written
	write  func([]byte)                    // before bytes of the body are written
}

func filtered(h http.Handler, filters []filter) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for _, f := range filters {
			if !strings.HasPrefix(r.URL.Path, f.prefix) {
				continue
			}
			if f.before != nil {
				f.before(r)
			}
			w = filteredAnswer{w, r, f}
		}
		h.ServeHTTP(w, r)
	}
}

type filteredAnswer struct {
	http.ResponseWriter
	r *http.Request
	filter
}

func (a filteredAnswer) WriteHeader(code int) {
	if a.status != nil {
		a.status(a.r, code)
	}
	a.ResponseWriter.WriteHeader(code)
}

func (a filteredAnswer) Write(b []byte) (int, error) {
	if a.write != nil {
		a.write(b)
	}
	return a.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController find Flush and the deadlines.
func (a filteredAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }

// request returns a request as a Transport would make it, so that a scene can change it.
func request(from, to ids.ID, method, path string, body []byte) *http.Request {
	r, err := http.NewRequest(method, url(to)+path, bytes.NewReader(body))
	must(err)
	r.Header.Set("X-Server-From", from.String())
	r.Header.Set("X-Server-Version", version.Compatible)
	r.Header.Set("X-Min-Cluster-Version", version.MinCluster)
	r.Header.Set("X-Etcd-Cluster-ID", clusterID.String())
	r.Header.Set("X-PeerURLs", url(from))
	return r
}

func withHeader(r *http.Request, name, value string) *http.Request {
	r.Header.Set(name, value)
	return r
}

// ask makes a request and notes the answer. If the answer is a stream, it returns its body.
func (w *world) ask(what string, r *http.Request) (stream io.ReadCloser) {
	rt := &http.Transport{DialContext: w.net.Host("client").DialContext, DisableKeepAlives: true}
	answer, err := rt.RoundTrip(r)
	must(err)
	if answer.StatusCode == http.StatusOK {
		w.note("%s → %d", what, answer.StatusCode)
		return answer.Body
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must(err)
	w.note("%s", strings.TrimSpace(fmt.Sprintf("%s → %d %s", what, answer.StatusCode, text)))
	return http.NoBody
}
