package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/final/course/companion"
)

// call sends body in a POST request, or sends a GET request if body is empty. It returns the response.
func call(t *testing.T, url, body string) (code int, text string) {
	t.Helper()
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	read, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(read)
}

// send runs a line in the page's console. Like [program.insist], it tries again until the request succeeds.
func send(t *testing.T, page, line string) (result reply) {
	t.Helper()
	for begin := time.Now(); ; {
		code, text := call(t, page+"members/console", line)
		if code == http.StatusOK {
			require.NoError(t, json.Unmarshal([]byte(text), &result), text)
			return result
		}
		require.Less(t, time.Since(begin), stepTimeout, text)
	}
}

// awaitView polls the cluster as the live page does, and returns the first view that satisfies is.
func awaitView(t *testing.T, page string, is func(view) bool) view {
	t.Helper()
	var seen *view
	require.Eventually(t, func() bool {
		seen, _ = getJSON[view](t.Context(), page+"members/moment")
		return seen != nil && is(*seen)
	}, stepTimeout, 20*time.Millisecond)
	return *seen
}

// With -host box.test, the web server must accept requests for that host name, and still refuse a foreign one.
func TestTheHostFlagReachesThePages(t *testing.T) {
	o, err := parse(flag.NewFlagSet("", flag.ContinueOnError), []string{"-host", "box.test"}, 0, io.Discard)
	require.NoError(t, err)
	cluster := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	page, stop, err := servePages(o, companion.Options{Cluster: cluster}, nil)
	require.NoError(t, err)
	defer stop()

	for host, want := range map[string]int{"box.test": http.StatusOK, "evil.test": http.StatusForbidden} {
		request, err := http.NewRequest("POST", page+"members/m1/kill", nil)
		require.NoError(t, err)
		request.Host = host
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		response.Body.Close()
		require.Equal(t, want, response.StatusCode, host)
	}
}

// The -root directory is empty, so there are no sources to show. The live page must still serve its scripts, the
// timeline of a request and the member's log and keys, and reject bad console input. Once authentication is
// enabled, it shows only the member's status.
func TestTheLivePageWorksWithoutSources(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1", "-root", t.TempDir())
	page := c.page()
	c.await(`--emulated-etcd-version`)
	c.await(`the browser shows only the cluster`)
	_, versions := call(t, "http://"+c.endpoint()+"/version", "")
	require.Contains(t, versions, `"etcdserver":"`+emulatedVersion+`"`)
	_, html := call(t, page, "")
	require.Contains(t, html, "/static/home.js")
	_, html = call(t, page+"en/live", "")
	require.Contains(t, html, "/static/live.js")

	var f waterfall
	_, text := call(t, fmt.Sprint(page, "members/timeline?traceID=", send(t, page, "put a <b>").TraceID), "")
	require.NoError(t, json.Unmarshal([]byte(text), &f), text)
	require.Equal(t, "put a <b>", f.Typed)
	for _, h := range f.Hops {
		require.NotEmpty(t, h.Walk, h.Step)
		require.FileExists(t, "../../../"+h.File)
	}
	told := awaitView(t, page, func(v view) bool {
		return v.Members[0].Inside != nil && v.Members[0].Inside.Keyspace.Revision >= f.Revision
	}).Members[0].Inside
	newest := told.Keyspace.Keys[0].Values[0]
	require.Equal(t, "<b>", newest.Text)
	require.Equal(t, f.Revision, newest.Revision)
	require.Contains(t, told.Entries, inside.Entry{Index: f.Index, Term: f.Term, Text: "put a"})

	_, text = call(t, page+"members/console?lang=zh-TW", "rm -rf")
	require.Contains(t, text, `無法識別"rm"`)
	code, _ := call(t, page+"members/console", "put a "+strings.Repeat("x", maxRequestBytes))
	require.Equal(t, http.StatusRequestEntityTooLarge, code)

	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.endpoint()}})
	require.NoError(t, err)
	defer client.Close()
	do := func(_ any, err error) { t.Helper(); require.NoError(t, err) }
	do(client.UserAdd(t.Context(), "root", "secret"))
	do(client.UserGrantRole(t.Context(), "root", "root"))
	do(client.AuthEnable(t.Context()))
	v := awaitView(t, page, func(v view) bool { return v.Locked })
	require.Equal(t, "m1", v.Leader, "the command finds the leader without a user")
	require.Nil(t, v.Members[0].Inside)
	require.NotContains(t, c.do("trace put a 1"), "The path of")
	c.quit()
}

// The member runs the real etcd, which cannot report its log and keys (Inside) or trace a request. The live page
// must still show its status, and the console must work.
func TestADifferentEtcdIsShownWithItsStatusOnly(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1", "-use", "1="+testenv.Reference(t))
	page := c.await(`browser:\s+(http\S+)|exited unexpectedly`)[1]
	require.NotEmpty(t, page, "the member failed to start")
	hasCommitted := func(v view) bool { return v.Looked && v.Leader == "m1" && v.Members[0].Commit > 0 }
	m := awaitView(t, page, hasCommitted).Members[0]
	require.Equal(t, "leader", m.Role)
	require.Nil(t, m.Inside)

	put := send(t, page, "put a 1")
	require.Equal(t, "OK\n", put.Output)
	require.Zero(t, put.TraceID)
	c.quit()
}
