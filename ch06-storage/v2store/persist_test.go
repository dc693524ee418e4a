package v2store

import (
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestAStoreSavedByEtcdSurvivesRecovery recovers the stores of real snapshots and saves them
// again: all bytes are the same.
func TestAStoreSavedByEtcdSurvivesRecovery(t *testing.T) {
	for _, file := range []string{"testdata/members.json", "testdata/requests.json"} {
		t.Run(file, func(t *testing.T) {
			want, err := os.ReadFile(file)
			require.NoError(t, err)
			s := New("/0", "/1")
			require.NoError(t, s.Recovery(want))
			got, err := s.Save()
			require.NoError(t, err)
			require.Equal(t, string(want), string(got))
		})
	}
}

// A recovered store must accept writes. Its index continues, nodes can be removed from their parents,
// and new events are added to the history.
func TestARecoveredStoreCanBeWritten(t *testing.T) {
	saved, err := os.ReadFile("testdata/members.json")
	require.NoError(t, err)
	s := New("/0", "/1")
	require.NoError(t, s.Recovery(saved))
	require.EqualValues(t, 7, s.Index()) // The snapshot was taken after seven writes.

	_, err = s.Delete("/0/members", true, true)
	require.NoError(t, err)
	_, err = s.Get("/0/members", false)
	require.True(t, IsKeyNotFound(err))
	require.EqualValues(t, 8, s.Index())

	again, err := s.Save()
	require.NoError(t, err)
	require.Contains(t, string(again), `"StartIndex":1,"LastIndex":8}`)
}

// An empty store is saved as a root with the directories /0 and /1, and an event history whose 1,000 slots are
// all null.
func TestAnEmptyStoreSavesItsNamespaces(t *testing.T) {
	saved, err := New("/0", "/1").Save()
	require.NoError(t, err)
	const namespace = `"CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001-01-01T00:00:00Z","Value":"","Children":{`
	require.Contains(t, string(saved), `{"Root":{"Path":"/",`+namespace+
		`"0":{"Path":"/0",`+namespace+`}},"1":{"Path":"/1",`+namespace+`}}}}`)
	require.Contains(t, string(saved), `"Size":0,"Front":0,"Back":0,"Capacity":1000},"StartIndex":0,"LastIndex":0}},"CurrentIndex":0,`)
	require.Equal(t, 1000, strings.Count(string(saved), "null"))
}

// Recovery refuses a state with which a later operation would fail. It gives a reason, and leaves the store
// unchanged. Each case damages a real snapshot by replacing the text d.old with the text d.new.
func TestDamagedStateIsRefused(t *testing.T) {
	saved, err := os.ReadFile("testdata/members.json")
	require.NoError(t, err)
	damage := []struct{ name, old, new, reason string }{
		{"cut off", `"CurrentVersion":2}`, ``, "decode"},
		{"empty object", string(saved), `{}`, "missing"},
		{"no tree", `{"Root":`, `{"Tree":`, "missing"},
		{"other layout", `"CurrentVersion":2}`, `"CurrentVersion":3}`, "version 3"},
		{"a namespace is missing", `"1":{"Path":"/1"`, `"9":{"Path":"/9"`, "namespace /1"},
		{"a namespace is a file", `"Value":"","Children":{}}}}`, `"Value":"","Children":null}}}`, "namespace /1"},
		{"a namespace has an expiry", `"1":{"Path":"/1","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001`, `"1":{"Path":"/1","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"2001`, "namespace /1"},
		{"the root has an expiry", `"Path":"/","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001`, `"Path":"/","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"2001`, "namespace /"},
		{"a wrong path", `"Path":"/0/version"`, `"Path":"/0/other"`, "/0/version"},
		{"a name that is a path", `"1":{"Path":"/1","C`, `"1/2":{"Path":"/1/2","C`, "impossible name"},
		{"a child is null", `"Children":{"0":`, `"Children":{"2":null,"0":`, "without content"},
		{"front outside the ring", `"Front":0`, `"Front":1000`, "event queue"},
		{"a wrong back", `"Back":7`, `"Back":8`, "event queue"},
		{"size beyond the ring", `"Size":7`, `"Size":1001`, "event queue"},
		{"missing slots", `,null,null]`, `]`, "event queue"},
		{"an event is null", `"Events":[`, `"Events":[null,`, "event queue"},
		{"an event without a node", `"Events":[{"action":"create","node":`,
			`"Events":[{"action":"create","gone":`, "event queue"},
	}
	for _, d := range damage {
		t.Run(d.name, func(t *testing.T) {
			state := strings.Replace(string(saved), d.old, d.new, 1)
			require.NotEqual(t, string(saved), state, "the damage must change something")
			s := New("/0", "/1")
			_, err := s.Set("/1/mine", false, "kept", TTLOptionSet{})
			require.NoError(t, err)

			require.ErrorContains(t, s.Recovery([]byte(state)), d.reason)
			e, err := s.Get("/1/mine", false)
			require.NoError(t, err)
			require.Equal(t, "kept", *e.Node.Value)
		})
	}
}

// Changing the original does not affect its clone, and changing the clone does not affect the original.
func TestACloneDoesNotChange(t *testing.T) {
	s := New("/0", "/1")
	_, err := s.Set("/1/dir/a", false, "old", TTLOptionSet{})
	require.NoError(t, err)
	c := s.Clone()
	before, err := c.SaveNoCopy()
	require.NoError(t, err)

	_, err = s.Update("/1/dir/a", "new", TTLOptionSet{})
	require.NoError(t, err)
	_, err = s.Set("/1/dir/b", false, "", TTLOptionSet{})
	require.NoError(t, err)

	// Even a failed read changes the original, because the store's statistics count it.
	_, err = s.Get("/1/none", false)
	require.Error(t, err)

	after, err := c.SaveNoCopy()
	require.NoError(t, err)
	require.Equal(t, withoutFreeSlots(before), withoutFreeSlots(after))

	_, err = c.Delete("/1/dir", true, true)
	require.NoError(t, err)
	_, err = s.Get("/1/dir/b", false)
	require.NoError(t, err, "changing the clone should not change the original")
}

// withoutFreeSlots shortens a saved store for comparison.
func withoutFreeSlots(saved []byte) string { return strings.ReplaceAll(string(saved), ",null", "") }

// Any UTF-8 text in names and values must survive saving and recovery.
func TestUTF8TextSurvivesRecovery(t *testing.T) {
	s := New("/1")
	for _, text := range []string{
		"\x00\x01\x7f", "\t\r\n", `"\'`, "<&>", "\u2028\u2029", "日本", "😀", "\ufffd", " ", "%2F", "...",
	} {
		require.NoError(t, CheckSavable("/1/"+text, text))
		_, err := s.Set("/1/"+text, false, text, TTLOptionSet{})
		require.NoError(t, err)
	}
	recovered := New("/1")
	recoverFrom(t, recovered, s)
	before, err := s.Get("/1", true)
	require.NoError(t, err)
	after, err := recovered.Get("/1", true)
	require.NoError(t, err)
	require.Equal(t, before, after)
}

// CheckSavable refuses invalid UTF-8. The test stores such names anyway, to show that they do not survive
// recovery. CheckSavable also limits the depth and length of a path, and the deepest allowed path must
// survive.
func TestCheckSavableRejectsUnrecoverableInput(t *testing.T) {
	s := New("/1")
	for _, text := range []string{"\xff", "a\xc3"} {
		require.True(t, IsCode(CheckSavable("/1/"+text, ""), EcodeInvalidField))
		require.True(t, IsCode(CheckSavable("/1/a", text), EcodeInvalidField))
		_, err := s.Set("/1/"+text, false, text, TTLOptionSet{})
		require.NoError(t, err)
	}
	recovered := New("/1")
	recoverFrom(t, recovered, s)
	_, err := recovered.Get("/1/\xff", false)
	require.True(t, IsKeyNotFound(err))

	deepest := "/1" + strings.Repeat("/a", maxDepth-1)
	require.NoError(t, CheckSavable(deepest, ""))
	require.True(t, IsCode(CheckSavable(deepest+"/a", ""), EcodeInvalidField))
	require.NoError(t, CheckSavable("/"+strings.Repeat("a", maxPathBytes-1), ""))
	require.True(t, IsCode(CheckSavable("/"+strings.Repeat("a", maxPathBytes), ""), EcodeInvalidField))
	set(t, s, deepest)
	recoverFrom(t, recovered, s)
	_, err = recovered.Get(deepest, false)
	require.NoError(t, err)
}

// The deepest tree that Save accepts must be recoverable. Save must refuse a deeper one, because no
// member could start from that snapshot.
func TestATreeTooDeepToReadIsNotSaved(t *testing.T) {
	s, recovered := New("/1"), New("/1")
	deepest := "/1" + strings.Repeat("/d", maxSavedDepth-1)
	_, err := s.Set(deepest, true, "", TTLOptionSet{})
	require.NoError(t, err)
	recoverFrom(t, recovered, s)
	_, err = recovered.Get(deepest, false)
	require.NoError(t, err)

	_, err = s.Set(deepest+"/e/f", false, "", TTLOptionSet{})
	require.NoError(t, err)
	_, err = s.Save()
	require.ErrorIs(t, err, ErrTooDeep, "a tree that cannot be read back is not saved")
}

// An entry from another member may have a path with a huge number of directories. The directories must share the
// path's memory. If each had a copy of its own path, the 20,000 directories here would take 20 KB each on average.
func TestALongPathUsesLinearMemory(t *testing.T) {
	const levels = 20_000
	s, long := New("/1"), "/1"+strings.Repeat("/d", levels)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := s.Set(long, false, "", TTLOptionSet{})
	runtime.ReadMemStats(&after)
	require.NoError(t, err)
	kibEach := (after.TotalAlloc - before.TotalAlloc) / levels / 1024
	require.Zero(t, kibEach, "each node and its map should take less than 1 KiB")

	// Each node's path is a prefix of the long path, and only the last node is a file.
	for n := s.(*store).Root.Children["1"]; n != nil; n = n.Children["d"] {
		require.True(t, strings.HasPrefix(long, n.Path), n.Path)
		levelsBelow := (len(long) - len(n.Path)) / len("/d")
		require.Equal(t, levelsBelow == 0, !n.isDir(), n.Path)
	}
}

// For any input, Recovery must either fail or succeed, and must leave a working store in both cases.
func FuzzRecovery(f *testing.F) {
	for _, file := range []string{"testdata/members.json", "testdata/requests.json"} {
		saved, err := os.ReadFile(file)
		require.NoError(f, err)
		f.Add(saved)
	}
	f.Add([]byte(`{}`))
	f.Fuzz(func(t *testing.T, state []byte) {
		s := New("/0", "/1")
		recovered := s.Recovery(state)
		index := s.Index()
		_, err := s.Set("/1/fuzz/a", false, "v", TTLOptionSet{})
		if err == nil {
			_, err = s.Delete("/1/fuzz", true, true)
			require.NoError(t, err)
			require.Equal(t, index+2, s.Index())
		}
		if w, err := s.Watch("/", true, true, 1); err == nil {
			require.NotPanics(t, w.Remove)
		}
		s.DeleteExpiredKeys(time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC))
		require.False(t, s.HasTTLKeys())
		require.NoError(t, s.(*store).check(s.(*store).readonlySet))
		_, _ = s.Get("/", true)
		saved, err := s.Save()
		require.NoError(t, err)
		require.NoError(t, s.Recovery(saved), "recovered before: %v", recovered)
	})
}
