package upstream

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/walk"
)

// useSmallProxy makes the go command download from a folder, into an empty module cache. In that folder, each of
// etcd's modules has a single file, README, which contains text. The result is a project whose programs require
// those modules, and whose go.sum files expect each README to contain "genuine".
func useSmallProxy(t *testing.T, text string) (project fs.FS) {
	proxy := fstest.MapFS{}
	goMod, goSum := "module program\ngo 1.27\n", ""
	for _, m := range modules {
		version := "v3.0.1"
		if m.program == BookProgram {
			version += "+incompatible"
		}
		readme := m.path + "@" + version + "/README"
		ownGoMod := "module " + m.path + "\n"

		published := m.path + "/@v/" + version
		proxy[published+".info"] = &fstest.MapFile{Data: fmt.Appendf(nil, `{"Version": %q}`, version)}
		proxy[published+".mod"] = &fstest.MapFile{Data: []byte(ownGoMod)}
		proxy[published+".zip"] = &fstest.MapFile{Data: zipOf(t, readme, text)}

		goMod += fmt.Sprintf("require %s %s\n", m.path, version)
		goSum += fmt.Sprintf("%s %s %s\n", m.path, version, hashOf(readme, "genuine"))
		goSum += fmt.Sprintf("%s %s/go.mod %s\n", m.path, version, hashOf("go.mod", ownGoMod))
	}

	folder := t.TempDir()
	require.NoError(t, os.CopyFS(folder, proxy))
	t.Setenv("GOPROXY", "file:///"+strings.TrimPrefix(filepath.ToSlash(folder), "/"))
	t.Setenv("GONOPROXY", "none")
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw")

	files := fstest.MapFS{}
	for _, program := range []string{BookProgram, TodayProgram} {
		files[program+"/go.mod"] = &fstest.MapFile{Data: []byte(goMod)}
		files[program+"/go.sum"] = &fstest.MapFile{Data: []byte(goSum)}
	}
	return files
}

// zipOf returns an archive with a single file.
func zipOf(t *testing.T, name, text string) []byte {
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	file, err := archive.Create(name)
	require.NoError(t, err)
	fmt.Fprint(file, text)
	require.NoError(t, archive.Close())
	return data.Bytes()
}

// hashOf returns the hash that go.sum has for a module with a single file.
func hashOf(name, text string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%x  %s\n", sha256.Sum256([]byte(text)), name))
	return "h1:" + base64.StdEncoding.EncodeToString(sum[:])
}

// The proxy has every module, but Cached must not ask it for them.
func TestOnlyDownloadAsksTheProxy(t *testing.T) {
	project := useSmallProxy(t, "genuine")
	assert.Nil(t, Cached(project))

	source, err := Download(project, func(float64) {})
	require.NoError(t, err)
	text, err := fs.ReadFile(source, walk.TodayTag+"/client/pkg/README")
	require.NoError(t, err)
	assert.Equal(t, "genuine", string(text))
	assert.Equal(t, source, Cached(project))
}

// The proxy serves a forged copy of etcd, which does not match the hash in go.sum. The copy must not reach the cache.
func TestADownloadWithTheWrongHashIsRejected(t *testing.T) {
	project := useSmallProxy(t, "forged")

	_, err := Download(project, func(float64) {})
	assert.ErrorContains(t, err, "checksum mismatch")
	assert.Nil(t, Cached(project))
}

// A walk links to the same file that the companion shows, so the tags in package walk must be the versions that the
// programs require.
func TestTheLinksLeadToTheVersionsThatAreBuilt(t *testing.T) {
	for _, m := range modules {
		goMod, err := os.ReadFile("../../../" + m.program + "/go.mod")
		require.NoError(t, err)
		required := regexp.MustCompile(regexp.QuoteMeta(m.path) + ` (v[\d.]+)`).FindStringSubmatch(string(goMod))
		require.NotNil(t, required, "%s does not require %s", m.program, m.path)

		tag, file, _ := strings.Cut(m.folder+"/LICENSE", "/")
		assert.Contains(t, walk.Place{Tag: tag, Path: file}.URL(), "/blob/"+required[1]+"/", m.path)
	}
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
insideetcd/final/test/interop/etcd33/main.go:1.1,2.2 1 1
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
		"renewal":    {"lease/lessor.go", 281},           // Renew
		"bootstrap":  {"raft/node.go", 210},              // StartNode
		"segment":    {"wal/wal.go", 404},                // cut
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
		assert.False(t, ran(event, "raft/status.go", 36), "%s includes the polling of the members", event)
	}
}

// The winner of an election has had all three roles. A member that was down has had none.
func TestARecordingKnowsTheRolesOfItsMember(t *testing.T) {
	roles := map[string][]string{}
	for _, r := range Saved() {
		roles[r.ID()] = r.Roles()
	}
	assert.Len(t, roles, len(Saved()), "the IDs must be unique")
	assert.Equal(t, []string{Leader}, roles["put-leader"])
	assert.Equal(t, []string{Follower}, roles["put-follower"])
	assert.Equal(t, []string{Follower, Candidate, Leader}, roles["election-leader"])
	assert.Equal(t, []string{Follower}, roles["election-follower"])
	assert.Empty(t, Recording{}.Roles())
}

// If a stop names a recording, that recording must exist, and must include a line to which the stop links.
func TestAStopsRecordingRunsItsLines(t *testing.T) {
	saved := map[string]Lines{}
	for _, r := range Saved() {
		saved[r.ID()] = r.Lines
	}
	walks, err := walk.Read(thisProject, lang.English)
	require.NoError(t, err)

	links := regexp.MustCompile(`https://[^\s)]+`)
	named := 0
	for _, w := range walks {
		for _, stop := range w.Stops {
			if stop.Recording == "" {
				continue
			}
			named++
			hasRun := func(url string) bool {
				place, _ := walk.PlaceAt(url)
				return place.Tag == walk.BookTag && saved[stop.Recording].Has(place.Path, place.Line)
			}
			urls := links.FindAllString(w.SectionAt(stop.Line).Text.Markdown, -1)
			assert.True(t, slices.ContainsFunc(urls, hasRun), "%s:%d: %s", w.File(), stop.Line, stop.Recording)
		}
	}
	assert.NotZero(t, named)
}
