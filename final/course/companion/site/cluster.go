package site

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

var pageURL = regexp.MustCompile(`http://127\.0\.0\.1:\d+/`)

// recordCluster runs the program final/cmd/cluster, takes the cluster through a short scenario in which the
// leader fails, and saves the program's HTTP responses. A static site has no cluster to show, so it replays
// those responses instead.
func (s site) recordCluster() error {
	cluster := exec.Command("go", "run", "./final/cmd/cluster", "-port", "0", "-lang", "en")
	cluster.Dir = s.top
	cluster.Stderr = os.Stderr
	stdin, err := cluster.StdinPipe()
	if err != nil {
		return err
	}
	stdout, err := cluster.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cluster.Start(); err != nil {
		return err
	}

	r := &recorder{views: map[lang.Language][]json.RawMessage{}}
	lines := bufio.NewScanner(stdout)
	for r.page == "" && lines.Scan() {
		r.page = pageURL.FindString(lines.Text())
	}
	go func() { _, _ = io.Copy(io.Discard, stdout) }()

	r.play()
	for _, l := range lang.All {
		trace := r.send("GET", "timeline", l, "")
		// This cannot fail, because the parts are JSON already.
		recording, _ := json.Marshal(map[string]any{"timeline": trace, "views": r.views[l]})
		r.keep(s.save(l.String()+"/cluster.json"+gzipped, recording))
	}

	fmt.Fprintln(stdin, "quit")
	if err := errors.Join(r.err, cluster.Wait()); err != nil {
		return fmt.Errorf("recording final/cmd/cluster: %w", err)
	}
	return nil
}

// A recorder sends the same HTTP requests as the web page that shows a running cluster, and keeps the responses. After
// the first error, it sends no more requests.
type recorder struct {
	page    string // the URL of the web site that final/cmd/cluster serves
	traceID string // identifies the traced request that the page shows
	views   map[lang.Language][]json.RawMessage
	err     error
}

// keep saves err in r.err, unless r.err already holds an error.
func (r *recorder) keep(err error) { r.err = cmp.Or(r.err, err) }

// A view describes the cluster at one point in time. It is a subset of the type of the same name in final/cmd/cluster,
// with only the fields that the recorder needs.
type view struct {
	Leader  string
	Looked  bool
	Members []struct{ Commit uint64 }
}

// play runs the scenario to be recorded. It writes a few keys, kills the leader, writes again, and
// restarts the old leader.
func (r *recorder) play() {
	for _, request := range []string{
		"put /config/color blue",
		"put /config/replicas 3",
		"put /flags/beta on",
		"put /config/color red",
	} {
		var reply struct{ TraceID json.Number }
		r.keep(json.Unmarshal(r.send("POST", "console", lang.English, request), &reply))
		r.traceID = reply.TraceID.String()
	}

	// The cluster program collects logs and keys only while a browser is watching. Discard the earlier
	// views, which have neither.
	r.recordUntil(1, func(v view) bool { return v.Looked })
	clear(r.views)

	old := r.recordUntil(7, func(v view) bool { return v.Leader != "" }).Leader
	r.send("POST", old+"/kill", lang.English, "")
	r.recordUntil(4, func(v view) bool { return v.Leader != "" && v.Leader != old })

	r.send("POST", "console", lang.English, "put /config/replicas 5")
	r.recordUntil(6, func(view) bool { return true })

	r.send("POST", old+"/restart", lang.English, "")
	haveSameCommit := func(v view) bool { return len(slices.Compact(v.Members)) == 1 }
	r.recordUntil(4, haveSameCommit)
}

// recordUntil records a view of the cluster every half second, until count of those views have satisfied the
// condition. It returns the last view.
func (r *recorder) recordUntil(count int, condition func(view) bool) (v view) {
	for tries := 0; count > 0 && r.err == nil; tries++ {
		time.Sleep(500 * time.Millisecond)
		for _, l := range lang.All {
			r.views[l] = append(r.views[l], r.send("GET", "moment", l, ""))
		}

		english := r.views[lang.English]
		r.keep(json.Unmarshal(english[len(english)-1], &v))
		if condition(v) {
			count--
		} else if tries > 120 {
			r.keep(errors.New("the members did not recover within a minute"))
		}
	}
	return v
}

// send sends a request for a path under /members/, and returns the body of the response.
func (r *recorder) send(method, path string, l lang.Language, body string) json.RawMessage {
	url := fmt.Sprintf("%smembers/%s?lang=%s&traceID=%s", r.page, path, l, r.traceID)
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	r.keep(err)
	if r.err != nil {
		return nil
	}

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		r.keep(err)
		return nil
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", path, text)
	}
	r.keep(err)
	return text
}
