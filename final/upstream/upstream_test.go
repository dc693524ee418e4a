package upstream

import (
	"archive/zip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// useProxy makes the go command download from handler, into an empty module cache.
func useProxy(t *testing.T, handler http.HandlerFunc) {
	proxy := httptest.NewServer(handler)
	t.Cleanup(proxy.Close)
	t.Setenv("GOPROXY", proxy.URL)
	t.Setenv("GONOPROXY", "none")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw")
}

// The module proxy serves a forged copy of etcd, which does not match the hash in modules.sum. The copy must not
// reach the cache.
func TestADownloadWithTheWrongHashIsRejected(t *testing.T) {
	useProxy(t, func(w http.ResponseWriter, r *http.Request) {
		switch path.Ext(r.URL.Path) {
		case ".info":
			fmt.Fprint(w, `{"Version": "v3.3.8+incompatible"}`)
		case ".mod":
			fmt.Fprintln(w, "module github.com/coreos/etcd")
		case ".zip":
			archive := zip.NewWriter(w)
			file, _ := archive.Create("github.com/coreos/etcd@v3.3.8+incompatible/forged.go")
			fmt.Fprintln(file, "package forged")
			archive.Close()
		}
	})

	_, err := Download(func(float64) {})
	assert.ErrorContains(t, err, "checksum mismatch")
	assert.Nil(t, Cached())
}

func TestOnlyDownloadAsksTheProxy(t *testing.T) {
	requests := make(chan string, 100)
	useProxy(t, func(w http.ResponseWriter, r *http.Request) {
		requests <- r.URL.Path
		http.Error(w, "out of order", http.StatusBadGateway)
	})

	assert.Nil(t, Cached())
	assert.Empty(t, requests)

	_, err := Download(func(float64) {})
	assert.ErrorContains(t, err, "502 Bad Gateway")
}

// The source serves the directory "book" under the name v3.3.8. It must open a file in that directory, but refuse
// every path that could lead elsewhere, for example to the file "private".
func TestASourceOpensNothingOutsideItsModules(t *testing.T) {
	cache := t.TempDir()
	book := filepath.Join(cache, "book")
	require.NoError(t, os.Mkdir(book, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(book, "LICENSE"), nil, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(cache, "private"), nil, 0o600))

	file, err := Source{book}.Open("v3.3.8/LICENSE")
	require.NoError(t, err)
	file.Close()
	for _, name := range []string{"v3.3.8/../private", "v3.3.8//private", "private", "v3.3.80/LICENSE", "."} {
		_, err := Source{book}.Open(name)
		assert.Error(t, err, name)
	}
}

// Each line of the profile is a block of code, and its last number says how often the block ran. The result has the
// line ranges of etcd that ran, with overlapping ranges merged. Generated code and other modules are left out.
func TestParseProfile(t *testing.T) {
	lines := ParseProfile(`mode: atomic
github.com/coreos/etcd/raft/log.go:20.5,21.9 1 1
github.com/coreos/etcd/raft/log.go:10.30,12.16 2 35
github.com/coreos/etcd/raft/log.go:12.16,14.3 1 0
github.com/coreos/etcd/raft/log.go:21.9,23.3 1 2
github.com/coreos/etcd/raft/raftpb/raft.pb.go:1.1,2.2 1 1
insideetcd/final/interop/etcd33/main.go:1.1,2.2 1 1
`)
	assert.Equal(t, Lines{"raft/log.go": {{10, 12}, {20, 23}}}, lines)
}

// A saved recording lists the lines of etcd that ran during one event, such as a put. For each event, the table
// names a line that must have run, and that an idle cluster must not run. The comments name the functions that
// contain those lines.
func TestTheSavedRecordingsShowTheirEvents(t *testing.T) {
	typical := map[string]struct {
		file string
		line int
	}{
		"put":        {"mvcc/kvstore_txn.go", 151},       // put
		"get":        {"etcdserver/v3_server.go", 678},   // linearizableReadNotify
		"txn":        {"etcdserver/apply.go", 432},       // applyCompare
		"watch":      {"mvcc/watchable_store.go", 504},   // send
		"catch-up":   {"mvcc/watchable_store.go", 402},   // kvsToEvents
		"lease":      {"lease/lessor.go", 241},           // Revoke
		"v2":         {"store/store.go", 190},            // Set
		"compaction": {"mvcc/kvstore_compaction.go", 22}, // scheduleCompaction
		"election":   {"raft/raft.go", 670},              // becomeLeader
		"restart":    {"etcdserver/raft.go", 435},        // restartNode
		"member":     {"etcdserver/server.go", 1120},     // AddMember
		"snapshot":   {"raft/raft.go", 1213},             // restore
	}

	ran := func(event, file string, line int) (found bool) {
		for _, r := range Saved() {
			found = found || r.Event == event && r.Lines.Has(file, line)
		}
		return found
	}

	// Each event in the table, and the idle cluster, has one recording of a leader and one of a follower.
	assert.Len(t, Saved(), 2*(len(typical)+1))
	for event, place := range typical {
		assert.True(t, ran(event, place.file, place.line), event)
		assert.False(t, ran(IdleEvent, place.file, place.line), event)
	}
}
