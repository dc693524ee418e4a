package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/cmd/cluster/inside"
)

// The command starts its members by running its own executable. In a test, that is the test binary, so
// TestMain has to act as a member when it is started that way.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "member" {
		os.Exit(runMember(os.Args[2:], os.Stderr, true))
	}
	if len(os.Args) > 1 && strings.HasPrefix(os.Args[1], "--cors") { // It was started through -use.
		os.Exit(runMember(os.Args[1:], os.Stderr, false))
	}
	os.Exit(m.Run())
}

// stepTimeout limits one step of a test. It allows for a busy machine, and only a failing test waits this
// long.
const stepTimeout = 2 * time.Minute

// A program is a running cluster command. Tests type on its keyboard and read its screen.
type program struct {
	t        testing.TB
	keyboard io.Writer
	ended    chan error
	typed    int // how many lines do has typed

	mu     sync.Mutex
	screen strings.Builder
}

// start runs the command with its data in dir.
func start(t testing.TB, dir string, args ...string) *program {
	return launch(t, run, append([]string{"-lang", "en", "-dir", dir, "-port", "0"}, args...)...)
}

// launch runs the command, or one of its subcommands, in the background.
func launch(t testing.TB, main func(context.Context, []string, io.Reader, io.Writer) error, args ...string) *program {
	in, keyboard := io.Pipe()
	c := &program{t: t, keyboard: keyboard, ended: make(chan error, 1)}
	go func() { c.ended <- main(t.Context(), args, in, c) }()
	return c
}

func (c *program) quit() {
	fmt.Fprintln(c.keyboard, "quit")
	require.NoError(c.t, <-c.ended)
}

func (c *program) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.screen.Write(b)
}

func (c *program) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.screen.String()
}

// await waits until the screen matches a pattern, and returns the match.
func (c *program) await(pattern string) (found []string) {
	c.t.Helper()
	require.Eventually(c.t, func() bool {
		found = regexp.MustCompile(pattern).FindStringSubmatch(c.String())
		return found != nil
	}, stepTimeout, 5*time.Millisecond, "never shown: %s\n%s", pattern, c)
	return found
}

func (c *program) page() string     { return c.await(`browser:\s+(http\S+)`)[1] }
func (c *program) endpoint() string { return "127.0.0.1" + c.await(`--endpoints (:\d+)`)[1] }

// do types a line and returns what the command prints in response. To find the end of that output, it
// also types an unknown command and waits for the resulting error.
func (c *program) do(line string) string {
	c.t.Helper()
	c.page()
	c.typed++
	before, end := len(c.String()), fmt.Sprintf(`There is no command "#%d"`, c.typed)
	fmt.Fprintf(c.keyboard, "%s\n#%d\n", line, c.typed)
	c.await(end)
	shown, _, _ := strings.Cut(c.String()[before:], end)
	return shown
}

// insist types a line repeatedly until the response matches a pattern, and returns the match. Use it for
// commands that need a leader. On a busy machine the members may hold an election at any time, and such a
// command then correctly reports a failure.
func (c *program) insist(line, pattern string) (found []string) {
	c.t.Helper()
	for begin := time.Now(); found == nil; {
		require.Less(c.t, time.Since(begin), stepTimeout, "%s was never answered with %s\n%s", line, pattern, c)
		found = regexp.MustCompile(pattern).FindStringSubmatch(c.do(line))
	}
	return found
}

// The test traces a put, shows a log, and then kills (k1), tries to stop (s 1) and restarts (r1) m1 from the
// keyboard. Finally it disconnects m2 through the HTTP interface that the live page uses, and stops m3.
func TestMembersFailAndReturn(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir())
	c.insist("status", `m\d .*running .*leader`)
	// The trace must show that a follower received the entry before the entry was committed.
	c.insist("trace put k v", `(?s)The path of one request \(put k v\).*kvServer.*Process.*from the leader.*it is committed.*The client has the response`)
	require.NotContains(t, c.String(), "m1 | ", "logs are shown when they are asked for")
	require.Equal(t, 3, strings.Count(c.do("log m1 3"), "m1 | level="))

	c.await(`is the leader`) // The cluster program must have polled m1 before m1 is killed.
	require.Contains(t, c.do("k1"), "m1 was killed")
	c.await(`m[23] is the (new )?leader`) // m1 may have been a follower
	require.Regexp(t, `m1 +[0-9a-f]{16} +killed`, c.do("status"))
	require.Contains(t, c.do("s 1"), "m1 is not running")
	require.Contains(t, c.do("r1"), "m1 is starting")
	c.await(`(?s)m1 was killed.*m1 is back in the cluster`)

	code, _ := call(t, c.page()+"members/m2/partition", "-") // Any nonempty body makes the request a POST.
	require.Equal(t, http.StatusOK, code)
	_, text := call(t, c.page()+"members/", "")
	require.Regexp(t, `^m1 .*\nm2 .*disconnected.*\nm3 .*\n$`, text)
	_, text = call(t, c.page()+"members/kill", "-")
	require.Contains(t, text, "POST /members/NAME/ACTION performs kill, stop, restart, partition or heal")

	stopped := "m3 has stopped"
	if runtime.GOOS == "windows" {
		stopped = "m3 was killed, because Windows"
	}
	require.Contains(t, c.do("s3"), stopped)
	c.quit()
}

// A valid request that is typed in the terminal prints its result, and an invalid line prints what is wrong with
// it. Only a few watches may run at a time, and the command "unwatch" makes room for more.
func TestRequestsCanBeTyped(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	for line, message := range map[string]string{
		"put a":         "Usage: put",
		"trace put a":   "Usage: put",
		"watch k -- ls": `"--" is not supported`,
		"m2 put a 1":    "m2 is not running",
		"trace":         "There is no request",
		"status m1":     "There is no command",
		"rm 1":          "There is no command",
		"kk1":           "There is no command",
		"kill m1 m2":    "There is no command",
	} {
		assert.Contains(t, c.do(line), message, line)
	}
	c.insist("trace watch a", `(?s)The path of one request \(watch a\).*creates a watcher`)
	require.Contains(t, c.do("r"), `no member that "r" applies to`)
	c.insist("get a", `\[m1, revision 1]\nNo key was found`) // nothing has been written
	c.insist(`put a "one two\x1b"`, `]\nOK\n`)
	c.insist("m1 get a", `]\na\none two\\x1b\n`)
	c.insist("del a", `]\n[01]\n`) // a del that has failed may have taken effect
	c.await(`]\nDELETE\na\n`)

	// The watch of the key a is still running, and counts toward the limit.
	for range maxWatches - 1 {
		c.insist("watch b", "Watching for changes")
	}
	require.Contains(t, c.do("watch b"), "3 watches are already running")
	c.do("unwatch")
	c.insist("watch b", "Watching for changes")
	c.quit()
}

// The test kills or disconnects the member that serves the watch, and later kills the leader. The watch must
// show every put exactly once. Without a member's name, "k" kills the leader, "r" restarts the killed member,
// and "h" reconnects the disconnected one.
func TestATypedWatchContinuesWhileMembersFail(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	c := start(t, t.TempDir())
	c.insist("watch a", `starting at revision 2`)
	put := func() (watched string) {
		revision := c.insist("put a 1", `revision (\d+)]\nOK`)[1]
		return c.await(`(m\d), revision ` + revision + `]\nPUT\n`)[1]
	}
	first := put()
	require.Contains(t, c.do("kill "+first), first+" was killed")
	second := put()
	require.Contains(t, c.do("r"), first+" is starting")
	require.Contains(t, c.do("partition "+second), second+" is disconnected")
	put()

	killed := c.insist("k", `(m\d) was killed`)[1]
	require.NotEqual(t, second, killed, "a disconnected member does not lead")
	require.Contains(t, c.do("log "+killed+" 1000"), "became leader")
	require.Contains(t, c.do("get a"), "Not sent: there is no leader. Reads and writes need 2 of 3")
	require.Contains(t, c.do("h"), second+" is connected again")
	put()

	for i, event := range regexp.MustCompile(`revision (\d+)]\nPUT`).FindAllStringSubmatch(c.String(), -1) {
		require.Equal(t, fmt.Sprint(2+i), event[1], "no event is lost, or shown twice\n%s", c)
	}
	c.quit()
}

// Any web page that the reader visits can make the browser send requests to any loopback port. The cluster must
// refuse a form that another site posts, and a request with a foreign Host header, which DNS rebinding would
// produce.
func TestAWebPageCanDoNothingToTheCluster(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1", "-v")
	page, client, peer := c.page(), "http://"+c.endpoint(), c.await(`listen-peer-urls=\S*(http://[0-9.:]+)`)[1]
	send := func(target string, r http.Request) *http.Response {
		r.URL, _ = url.Parse(target)
		response, err := http.DefaultClient.Do(&r)
		require.NoError(t, err)
		response.Body.Close()
		return response
	}
	for _, target := range []string{
		page + "members/m1/kill", page + "members/console",
		client + "/v3/kv/range", client + "/debug/inside/trace", client + inside.StatePath, peer + "/members/promote/1",
	} {
		form := http.Request{
			Method: "POST",
			Header: http.Header{"Origin": {"http://evil.example"}, "Content-Type": {"text/plain"}},
		}
		require.Equal(t, http.StatusForbidden, send(target, form).StatusCode, target)
		rebound := send(target, http.Request{Host: "rebound.example"})
		require.Contains(t, []int{http.StatusForbidden, http.StatusMisdirectedRequest}, rebound.StatusCode, target)
	}
	image := http.Request{Header: http.Header{"Sec-Fetch-Site": {"cross-site"}}}
	require.Equal(t, http.StatusForbidden, send(client+"/debug/inside/trace", image).StatusCode,
		"another site must not occupy the trace endpoint, which serves only one client")

	version := send(client+"/version", http.Request{})
	require.Equal(t, http.StatusOK, version.StatusCode)
	require.Empty(t, version.Header.Get("Access-Control-Allow-Origin"), "other sites must not read the response")
	c.quit()
}

// The members serve the v2 API to programs, but not to the pages of other sites. A form can write without asking
// first, because v2 accepts a plain POST. Even a read whose response the browser hides must be refused, because a
// page can tell whether an embedded URL has loaded, and thus whether a key exists.
func TestAWebPageCanNeitherReadNorWriteThroughV2(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	defer c.quit()
	keys := "http://" + c.endpoint() + "/v2/keys"
	code, _ := call(t, keys+"/dir?value=secret", "a body makes this a POST")
	require.Equal(t, http.StatusCreated, code)
	_, before := call(t, keys+"?recursive=true", "")
	require.Contains(t, before, "secret")

	for _, attack := range []struct{ name, method, header, value string }{
		{"a form", "POST", "Origin", "http://evil.example"},
		{"a form on another port", "POST", "Sec-Fetch-Site", "same-site"},
		{"a script's read", "GET", "Origin", "http://evil.example"},
		{"an embedded URL", "GET", "Sec-Fetch-Site", "cross-site"},
		{"the preflight of a PUT or DELETE", "OPTIONS", "Origin", "http://evil.example"},
		{"a read after DNS rebinding", "GET", "Host", "rebound.example"},
		{"a write after DNS rebinding", "PUT", "Host", "rebound.example"},
	} {
		request, err := http.NewRequest(attack.method, keys+"/"+attack.method+"?value=evil", nil)
		require.NoError(t, err)
		request.Header.Set(attack.header, attack.value)
		request.Host = request.Header.Get("Host") // package http ignores a Host in the Header
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		response.Body.Close()
		assert.Contains(t, []int{http.StatusForbidden, http.StatusMisdirectedRequest}, response.StatusCode, attack.name)
	}

	_, after := call(t, keys+"?recursive=true", "")
	require.Equal(t, before, after)
}

// The cluster that has the port may be serving the page that the user is reading, so the error must not say to stop it.
func TestATakenPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	port := l.Addr().(*net.TCPAddr).Port

	err = run(t.Context(), []string{"-lang", "en", "-port", strconv.Itoa(port)}, nil, io.Discard)
	require.ErrorContains(t, err, fmt.Sprintf("use -port %d", port+10000))
	require.NotContains(t, err.Error(), "stop")
}

// The data directories contain the peer URLs, so a restarted cluster must use the same ports. The first start
// picks free ports, and the second must keep them despite -port 2379. A start with a different number of members
// is refused.
func TestAClusterKeepsItsAddresses(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	dir := t.TempDir()
	var endpoints []string
	for _, port := range []string{"0", "2379"} {
		c := start(t, dir, "-port", port)
		endpoints = append(endpoints, c.await(`--endpoints (\S+)`)[1])
		c.quit()
	}
	require.Equal(t, endpoints[0], endpoints[1])
	require.ErrorContains(t, <-start(t, dir, "-n", "5").ended, "has 3 members, not 5")
}

// A cluster has 1 to 9 members, and 3 by default, so there is no member 4. The program "x" does not exist, "2="
// names no program, and "strom" is a misspelled subcommand.
func TestInvalidFlagsAreRefused(t *testing.T) {
	for _, args := range [][]string{
		{"-n", "0"}, {"-n", "10"}, {"-use", "x"}, {"-use", "2="}, {"-use", "4=/bin/etcd"}, {"-port", "x"},
		{"strom"},
	} {
		require.Error(t, run(t.Context(), args, nil, io.Discard), args)
	}
}

// fakeEtcd returns a program that only prints the given version.
func fakeEtcd(t *testing.T, version string) string {
	path := filepath.Join(t.TempDir(), "etcd-"+version)
	script := "#!/bin/sh\necho etcd Version: " + version
	if runtime.GOOS == "windows" {
		path += ".bat"
		script = "@echo etcd Version: " + version
	}
	require.NoError(t, os.WriteFile(path, []byte(script+"\n"), 0o700))
	return path
}

// etcd 3.6 can share a cluster with 3.5, but not with 3.4 or with this project's server. "-use 2=PROGRAM" selects
// the program of m2, and "-use PROGRAM" that of all other members. By default, a member runs this project's
// server.
func TestUseRejectsVersionsThatCannotShareACluster(t *testing.T) {
	etcd34, etcd35, etcd36 := fakeEtcd(t, "3.4.23"), fakeEtcd(t, "3.5.33"), fakeEtcd(t, "3.6.14")
	parseArgs := func(args ...string) (options, error) {
		return parse(flag.NewFlagSet("cluster", flag.ContinueOnError), args, 0, io.Discard)
	}

	_, err := parseArgs("-use", "2="+etcd36)
	require.ErrorContains(t, err, "pass only -use "+etcd36)
	_, err = parseArgs("-use", etcd36, "-use", "2="+etcd34)
	require.ErrorContains(t, err, "cannot share a cluster")

	_, err = parseArgs("-use", "1="+etcd34, "-use", "2="+etcd35)
	require.NoError(t, err)
	o, err := parseArgs("-use", "2="+etcd35, "-use", etcd36, "-n", "4")
	require.NoError(t, err)
	require.Equal(t, map[int]string{1: etcd36, 2: etcd35, 3: etcd36, 4: etcd36}, o.use)
}

func TestARemovedMemberNoLongerCounts(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "4")
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.endpoint()}})
	require.NoError(t, err)
	defer client.Close()
	remove := func(name string) {
		id, err := strconv.ParseUint(c.insist("status", name+` +([0-9a-f]{16})`)[1], 16, 64)
		require.NoError(t, err)
		require.Eventually(t, func() bool { // a new cluster rejects changes during its first seconds
			_, err := client.MemberRemove(t.Context(), id)
			return err == nil || errors.Is(err, rpctypes.ErrMemberNotFound)
		}, stepTimeout, 100*time.Millisecond)
		c.await(name + " was removed from the cluster")
	}

	// One member is removed while it is running, and another while it is down.
	remove("m4")
	c.do("k3")
	remove("m3")

	c.insist("put a 1", "OK") // two members would not be a majority of four
	require.Regexp(t, `m4 +[0-9a-f]{16} +removed`, c.do("status"))
	require.Contains(t, c.do("r"), `no member that "r" applies to`)
	page := awaitView(t, c.page(), func(v view) bool { return v.Leader != "" && v.Members[2].State == removed })
	require.Contains(t, page.Sentence.Trouble, "m3 was removed")
	require.Contains(t, page.Sentence.Why, "2 of 2")

	c.do("k2")
	c.await(`At least 2 of 2 members`)
	require.NotContains(t, c.String(), "unexpectedly")
	c.quit()
}

func TestMistakenWaysToRunTheBooksEtcdGetAHint(t *testing.T) {
	for _, args := range []string{"-use 3.3", "-use v3.3.8", "book"} {
		_, err := parse(flag.NewFlagSet("", flag.ContinueOnError), strings.Fields(args), 0, io.Discard)
		require.ErrorContains(t, err, "pass -use book", args)
	}
}
