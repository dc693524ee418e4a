package site

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

var firstPage = regexp.MustCompile(`http://127\.0\.0\.1:\d+/`)

// recordCluster runs final/cmd/cluster, and saves what it answers to a live page.
func (s site) recordCluster() error {
	cluster := s.goCommand("run", "./final/cmd/cluster", "-port", "0", "-lang", "en")
	keyboard, err1 := cluster.StdinPipe()
	screen, err2 := cluster.StdoutPipe()
	if err := cmp.Or(err1, err2, cluster.Start()); err != nil {
		return err
	}
	r := &recorder{views: map[lang.Language][]json.RawMessage{}}
	for lines := bufio.NewScanner(screen); r.page == "" && lines.Scan(); {
		r.page = firstPage.FindString(lines.Text())
	}
	go func() { _, _ = io.Copy(io.Discard, screen) }()
	r.play()
	for _, l := range lang.All {
		recording, _ := json.Marshal(map[string]any{"way": r.ask("GET", "way", l, ""), "views": r.views[l]}) // they were JSON
		r.err = cmp.Or(r.err, s.save(l.String()+"/cluster.json", recording))
	}
	fmt.Fprintln(keyboard, "quit")
	if err := errors.Join(r.err, cluster.Wait()); err != nil {
		return fmt.Errorf("record final/cmd/cluster: %w", err)
	}
	return nil
}

// recorder does what a reader of the live page does. After an error it does nothing.
type recorder struct {
	page  string
	way   json.RawMessage // names the request that is followed
	views map[lang.Language][]json.RawMessage
	err   error
}

// view is a part of that in final/cmd/cluster.
type view struct {
	Leader  string
	Looked  bool
	Members []struct{ Commit uint64 }
}

func (r *recorder) play() {
	for _, request := range []string{"put /config/color blue", "put /config/replicas 3", "put /flags/beta on", "put /config/color red"} {
		r.way = r.ask("POST", "follow", lang.English, request)
	}
	r.watch(0, func(v view) bool { return v.Looked })
	clear(r.views) // the members had not been asked yet
	old := r.watch(6, func(v view) bool { return v.Leader != "" }).Leader
	r.ask("POST", old+"/kill", lang.English, "")
	r.watch(3, func(v view) bool { return v.Leader != "" && v.Leader != old })
	r.ask("POST", "follow", lang.English, "put /config/replicas 5")
	r.watch(5, func(view) bool { return true })
	r.ask("POST", old+"/restart", lang.English, "")
	r.watch(3, func(v view) bool { return len(slices.Compact(v.Members)) == 1 })
}

// watch saves a view each half second, until the cluster has been as wanted in more than so many.
func (r *recorder) watch(views int, wanted func(view) bool) (v view) {
	for tries := 0; views >= 0 && r.err == nil; tries++ {
		time.Sleep(500 * time.Millisecond)
		for _, l := range lang.All {
			r.views[l] = append(r.views[l], r.ask("GET", "moment", l, ""))
		}
		if r.err = cmp.Or(r.err, json.Unmarshal(r.views[0][len(r.views[0])-1], &v)); wanted(v) {
			views--
		} else if tries > 120 {
			r.err = errors.New("the members have not recovered in a minute")
		}
	}
	return v
}

func (r *recorder) ask(method, path string, l lang.Language, body string) json.RawMessage {
	request, err := http.NewRequest(method, fmt.Sprintf("%smembers/%s?lang=%s&way=%s", r.page, path, l, strings.TrimSpace(string(r.way))), strings.NewReader(body))
	if r.err = cmp.Or(r.err, err); r.err != nil {
		return nil
	}
	response, err := http.DefaultClient.Do(request)
	if r.err = err; err != nil {
		return nil
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if r.err = err; response.StatusCode != http.StatusOK {
		r.err = fmt.Errorf("%s: %s", path, text)
	}
	return text
}
