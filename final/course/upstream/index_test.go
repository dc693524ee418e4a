package upstream

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/walk"
)

// enclosing returns the function or type that encloses each mention.
func enclosing(mentions []*Mention) (symbols []string) {
	for _, m := range mentions {
		symbols = append(symbols, m.Within)
	}
	return symbols
}

func TestTheIndexResolvesNamesInTheBooksEtcd(t *testing.T) {
	testenv.Long(t)
	source := CachedOrSkip(t, os.DirFS("../../.."))
	var fractions []float64
	start := time.Now()
	index, err := NewIndex(source, func(fraction float64) { fractions = append(fractions, fraction) })
	require.NoError(t, err)
	t.Log("indexing took", time.Since(start))
	assert.Greater(t, len(fractions), 100)
	assert.True(t, slices.IsSorted(fractions))

	// click looks up the first name that follows a dot in the given declaration.
	click := func(file, symbol, name string) Name {
		declared, err := walk.Declarations(source, walk.BookTag+"/"+file)
		require.NoError(t, err)
		text, err := fs.ReadFile(source, walk.BookTag+"/"+file)
		require.NoError(t, err)
		for i, line := range strings.Split(string(text), "\n") {
			if at := strings.Index(line, "."+name); at >= 0 && i+1 >= declared[symbol].Line {
				return index.Lookup(fmt.Sprintf("%s:%d:%d", file, i+1, at+2))
			}
		}
		require.FailNow(t, "no such name", "%s in %s", name, symbol)
		return Name{}
	}

	method := click("etcdserver/apply.go", "applierV3backend.Txn", "applyTxn")
	require.NotNil(t, method.Declaration)
	assert.Equal(t, "etcdserver/apply.go:502:28", method.Declaration.String())
	assert.Equal(t, []string{"applierV3backend.Txn", "applierV3backend.applyTxn"}, enclosing(method.Uses))

	// Two types in package raft have a method with this name.
	assert.Equal(t, "raftLog.maybeCommit", click("raft/raft.go", "raft.maybeCommit", "maybeCommit").Declaration.Within)

	field := click("etcdserver/raft.go", "raftNode.start", "CommittedEntries")
	assert.Equal(t, "Ready", field.Declaration.Within, "a field in another package")

	asserted := click("mvcc/index.go", "treeIndex.Tombstone", "tombstone")
	assert.Equal(t, "keyIndex.tombstone", asserted.Declaration.Within, "a method of a value from a B-tree")

	// The type remote also has a method send, but it lacks the other methods of Peer.
	abstract := click("rafthttp/transport.go", "Transport.Send", "send")
	assert.Equal(t, "Peer", abstract.Declaration.Within)
	require.Equal(t, []string{"peer.send"}, enclosing(abstract.Implementations))
	assert.Equal(t, []string{"Peer"}, enclosing(index.Lookup(abstract.Implementations[0].String()).Implements))

	// MemoryStorage embeds a mutex, whose methods are unknown. That must not make it implement every interface.
	first := click("raft/log.go", "raftLog.firstIndex", "FirstIndex")
	require.Equal(t, []string{"MemoryStorage.FirstIndex"}, enclosing(first.Implementations))
	assert.Equal(t, []string{"Storage"}, enclosing(index.Lookup(first.Implementations[0].String()).Implements))

	unknown := click("wal/wal.go", "WAL.Save", "Lock")
	assert.Nil(t, unknown.Declaration, "a method of sync.Mutex")
	assert.Contains(t, enclosing(unknown.Candidates), "ReadTx")

	assert.Zero(t, click("wal/wal.go", "WAL.sync", "Now"), "a function of package time")
	assert.Zero(t, index.Lookup("../go.mod:1:1"))
}
