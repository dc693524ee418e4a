package repocheck

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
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

// bookFiles lists the files of etcd 3.3 that chapters 3 to 8 of the book go through function by function.
var bookFiles = strings.Fields(`
	raft/storage.go raft/log_unstable.go raft/log.go raft/raft.go raft/progress.go raft/read_only.go raft/node.go
	contrib/raftexample/raft.go contrib/raftexample/httpapi.go contrib/raftexample/kvstore.go

	rafthttp/transport.go rafthttp/peer.go rafthttp/pipeline.go rafthttp/stream.go rafthttp/snapshot_sender.go
	rafthttp/http.go

	wal/wal.go wal/encoder.go wal/decoder.go wal/file_pipeline.go wal/repair.go snap/snapshotter.go

	store/node.go store/event_history.go store/watcher.go store/watcher_hub.go store/store.go
	mvcc/backend/backend.go mvcc/backend/batch_tx.go mvcc/backend/read_tx.go mvcc/backend/tx_buffer.go
	mvcc/key_index.go mvcc/index.go mvcc/kvstore.go mvcc/kvstore_txn.go mvcc/watchable_store.go
	mvcc/watcher_group.go mvcc/watcher.go lease/lessor.go

	etcdserver/raft.go etcdserver/membership/cluster.go etcdserver/server.go etcdserver/apply_v2.go
	etcdserver/apply.go alarm/alarms.go

	etcdserver/api/v3rpc/key.go etcdserver/v3_server.go clientv3/client.go clientv3/health_balancer.go
	clientv3/kv.go clientv3/watch.go client/keys.go client/client.go
`)

// bookInterfaces lists the interfaces that those chapters discuss, by file.
var bookInterfaces = map[string][]string{
	"raft/storage.go":          {"Storage"},
	"raft/node.go":             {"Node"},
	"rafthttp/transport.go":    {"Transporter", "Raft"},
	"rafthttp/peer.go":         {"Peer"},
	"store/store.go":           {"Store"},
	"store/watcher.go":         {"Watcher"},
	"mvcc/backend/backend.go":  {"Backend"},
	"mvcc/backend/batch_tx.go": {"BatchTx"},
	"mvcc/backend/read_tx.go":  {"ReadTx"},
	"mvcc/kv.go":               {"KV", "ReadView", "WriteView", "TxnRead", "TxnWrite"},
	"mvcc/watcher.go":          {"WatchStream"},
	"lease/lessor.go":          {"Lessor"},
	"etcdserver/apply_v2.go":   {"ApplierV2"},
	"etcdserver/apply.go":      {"applierV3"},
	"etcdserver/v3_server.go":  {"RaftKV"},
	"clientv3/kv.go":           {"KV"},
	"client/keys.go":           {"KeysAPI"},
	"client/client.go":         {"httpClient"},
}

// A function needs a note if it has at least notedLines, and notes on its phases if it has more than phasedLines.
// Its doc comment does not count.
const (
	notedLines  = 10
	phasedLines = 60
)

// Every function of some length in the book's files must have a note, and so must every method of the book's
// interfaces. Each note must be on a function that etcd declares at that line.
func TestTheNotesOnFunctionsMatchEtcdsSource(t *testing.T) {
	source := etcdSource(t)
	functions, err := walk.ReadFunctions(os.DirFS("."))
	require.NoError(t, err)

	for _, problem := range problemsOfNotes(t, source, functions, bookFiles, bookInterfaces) {
		t.Error(problem)
	}
	t.Logf("%d functions and methods of interfaces have a note", len(functions))
}

// problemsOfNotes describes each note that is missing, repeated or not where it claims to be.
func problemsOfNotes(t *testing.T, source fs.FS, noted []walk.Function, files []string,
	interfaces map[string][]string,
) (problems []string) {
	report := func(p walk.Place, problem string) {
		problems = append(problems, fmt.Sprintf("%s:%s:%d %s", p.Path, p.Symbol, p.Line, problem))
	}

	hasNote := map[walk.Place]bool{}
	for _, f := range noted {
		lines, exists := functionsIn(t, source, f.Path)[f.Place]
		switch {
		case !exists:
			report(f.Place, "is not a function of etcd")
		case hasNote[f.Place]:
			report(f.Place, "has two notes")
		case lines > phasedLines && len(f.Phases) < 2:
			report(f.Place, "needs notes on its phases")
		}
		hasNote[f.Place] = true
		for _, phase := range f.Phases {
			if phase.Line < f.Line || phase.Line >= f.Line+lines {
				report(phase.Place, "is a phase outside of its function")
			}
		}
	}

	for _, file := range files {
		for place, lines := range functionsIn(t, source, file) {
			if lines >= notedLines && !hasNote[place] {
				report(place, "has no note")
			}
		}
	}
	for file, names := range interfaces {
		var found []string
		for place := range functionsIn(t, source, file) {
			owner, _, _ := strings.Cut(place.Symbol, ".")
			found = append(found, owner)
			if slices.Contains(names, owner) && !hasNote[place] {
				report(place, "has no note")
			}
		}
		assert.Subset(t, found, names, "the interfaces in %s", file)
	}
	slices.Sort(problems)
	return problems
}

// functionsIn returns the number of lines of each function, and of each method of an interface, in a file of the
// book's etcd.
func functionsIn(t *testing.T, source fs.FS, path string) map[walk.Place]int {
	text, err := fs.ReadFile(source, walk.BookTag+"/"+path)
	require.NoError(t, err)
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, text, parser.SkipObjectResolution)
	require.NoError(t, err)

	lines := map[walk.Place]int{}
	add := func(owner string, name *ast.Ident, end token.Pos) {
		symbol := strings.TrimPrefix(owner+"."+name.Name, ".")
		first := files.Position(name.Pos()).Line
		place := walk.Place{Tag: walk.BookTag, Path: path, Symbol: symbol, Line: first}
		lines[place] = files.Position(end).Line - first + 1
	}
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.FuncDecl:
			add(receiverOf(node), node.Name, node.End())
		case *ast.TypeSpec:
			if declared, ok := node.Type.(*ast.InterfaceType); ok {
				for _, method := range declared.Methods.List {
					for _, name := range method.Names { // an embedded interface has no name
						add(node.Name.Name, name, method.End())
					}
				}
			}
		}
	}
	return lines
}

// receiverOf returns the name of a method's type, or "" if f is not a method.
func receiverOf(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return ""
	}
	return strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*")
}

// In the sample file, the function short has nine lines, T.enough has ten, and long has 61.
func TestTheCheckOfNotesCanFail(t *testing.T) {
	function := func(name string, lines int) string {
		return "func " + name + "() {" + strings.Repeat("\n", lines-1) + "}\n"
	}
	text := "package p\ntype I interface{ Do() }\n" + function("short", 9) + function("(*T) enough", 10) +
		function("long", 61)
	source := fstest.MapFS{walk.BookTag + "/a.go": {Data: []byte(text)}}
	note := func(symbol string, line int) walk.Note {
		return walk.Note{Place: walk.Place{Tag: walk.BookTag, Path: "a.go", Symbol: symbol, Line: line}}
	}
	problems := func(noted ...walk.Function) []string {
		return problemsOfNotes(t, source, noted, []string{"a.go"}, map[string][]string{"a.go": {"I"}})
	}

	do, enough := walk.Function{Note: note("I.Do", 2)}, walk.Function{Note: note("T.enough", 12)}
	long := walk.Function{Note: note("long", 22), Phases: []walk.Note{note("long", 23), note("long", 50)}}
	assert.Empty(t, problems(do, enough, long))
	assert.Equal(t, []string{"a.go:I.Do:2 has no note", "a.go:T.enough:12 has no note"}, problems(long))
	assert.Equal(t, []string{"a.go:I.Do:2 has two notes"}, problems(do, do, enough, long))
	assert.Equal(t, []string{"a.go:short:4 is not a function of etcd"},
		problems(do, enough, long, walk.Function{Note: note("short", 4)}))
	assert.Equal(t, []string{"a.go:long:22 needs notes on its phases"},
		problems(do, enough, walk.Function{Note: long.Note}))

	long.Phases[1].Line = 83
	assert.Equal(t, []string{"a.go:long:83 is a phase outside of its function"}, problems(do, enough, long))
}

// titledLink captures the URL of a link to GitHub, and whatever follows the URL within the parentheses.
var titledLink = regexp.MustCompile(`\]\((https://github[^\s)]+)\s+([^)]*)\)`)

// The title of a link into etcd is a note on that line. It must be well-formed, and exist in both languages.
func TestNotesOnEtcdsLinesAreInBothLanguages(t *testing.T) {
	titledIn := func(l lang.Language) (titled []string) {
		for _, w := range walksIn(t, l) {
			for _, s := range w.Sections {
				for _, m := range titledLink.FindAllStringSubmatch(s.Text.Prose(), -1) {
					assert.Regexp(t, `^"[^"|(]+"$`, m[2], "the title of a link in %s", w.File())
					titled = append(titled, w.ID+" "+m[1])
				}
			}
		}
		return titled
	}
	assert.ElementsMatch(t, titledIn(lang.English), titledIn(lang.Traditional))
}
