package reconfig

import (
	"path/filepath"
	"reflect"
	"sync"
	"testing"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

var (
	errorLabel   = lang.Text{EN: "error", ZH: "錯誤"}
	membersLabel = lang.Text{EN: "members", ZH: "成員列表"}
)

// Each change builds on the previous one, and must survive a restart. Apply does not ask whether a change is
// safe. A change that cannot be decoded is an error, and changes nothing.
func TestEachChangeIsApplied(t *testing.T) {
	c := clusterOf(t, "VL") // voter 1 has the URL u1, and learner 2 has the URL u2
	for _, step := range []struct {
		change
		want string
	}{
		{update(learner(2, "u8", "u9")), "1[u1], 2[u8 u9] learner"},
		{promote(2), "1[u1], 2[u8 u9]"},
		{add(learner(3, "u3", "u7")), "1[u1], 2[u8 u9], 3[u3 u7] learner unstarted"},
		{promoting(raftpb.ConfChangeAddLearnerNode, learner(3)), "1[u1], 2[u8 u9], 3[u3 u7] unstarted"},
		{promoting(raftpb.ConfChangeUpdateNode, learner(3, "u3")), "1[u1], 2[u8 u9], 3[u3] learner unstarted"},
		{update(voter(3, "u3")), "1[u1], 2[u8 u9], 3[u3] unstarted"},
		{add(voter(4, "u4")), "1[u1], 2[u8 u9], 3[u3] unstarted, 4[u4] unstarted"},
	} {
		expect(c, ruleApply, errorLabel, nil, c.apply(step.change))
		expect(c, ruleApply, membersLabel, step.want, show(c.Members()...))
		c.restart()
		expect(c, ruleApply, membersLabel, step.want, show(c.Members()...))
	}

	expect(c, ruleApply, refusedLabel, true, c.apply(damaged(add(voter(5, "u5")))) != nil)
	expect(c, ruleApply, refusedLabel, true, c.apply(damaged(update(voter(4, "u9")))) != nil)

	// AddMember must get the whole member from the context, including the name that makes it count as started.
	named := voter(6, "u6")
	named.Name = "m6"
	expect(c, ruleApply, errorLabel, nil, c.apply(add(named)))
	expect(c, ruleApply, membersLabel, "1[u1], 2[u8 u9], 3[u3] unstarted, 4[u4] unstarted, 6[u6]", show(c.Members()...))
}

// Every removal must be recorded in memory, in the v2 tree, and in the backend, all while c.mu is held.
func TestARemovalIsRecordedInMemoryAndBothStores(t *testing.T) {
	b, err := backend.Open(backend.Config{
		Path:          filepath.Join(t.TempDir(), "db"),
		MmapSize:      1 << 20,
		BatchInterval: time.Hour,
		UnsafeNoFsync: true,
		Logger:        quiet,
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, b.Close()) }()
	c := clusterOf(t, "VVlv")
	c.SetBackend(b)

	gone := []ids.ID{2, 3, 4}
	for _, id := range gone {
		expect(c, ruleApply, errorLabel, nil, c.apply(remove(id)))

		tx := b.BatchTx()
		tx.Lock()
		recorded := tx.UnsafeGet(backend.BucketMembersRemoved, []byte(id.String())) != nil
		tx.Unlock()
		label := lang.Text{EN: "the backend has recorded the removal", ZH: "backend記下了這次移除"}
		expect(c, rulePlaces, label, true, recorded)
	}

	// The first iteration checks the memory. The second checks the v2 tree, from which restart reloads the members.
	for range 2 {
		expect(c, rulePlaces, membersLabel, "1[u1]", show(c.Members()...))
		for _, id := range gone {
			expect(c, rulePlaces, "IsIDRemoved("+id.String()+")", true, c.IsIDRemoved(id))
		}
		c.restart()
	}

	expectAtomicRemoval(t, b)
}

// expectAtomicRemoval removes a member, and checks that a reader cannot see the removal half finished.
func expectAtomicRemoval(t *testing.T, b backend.Backend) {
	c := clusterOf(t, "VV")
	fields := reflect.ValueOf(c.RaftCluster).Elem()
	mu := (*sync.RWMutex)(fields.FieldByName("mu").Addr().UnsafePointer())

	// Both stores report each write, so that the test can check that c.mu is held at that moment.
	written := map[string]bool{}
	unlocked := false
	write := func(place string) {
		written[place] = true
		if mu.TryRLock() {
			unlocked = true
			mu.RUnlock()
		}
	}
	c.SetStore(watchedTree{c.tree, write})
	c.SetBackend(watchedBackend{b, write})
	clear(written) // SetBackend has created the buckets

	// The test holds a read lock, so the removal blocks whenever it locks c.mu. The test then looks at the cluster,
	// and lets the removal run until it unlocks c.mu.
	c.Tell(lang.Text{
		EN: "RemoveMember(2) runs, and a reader looks at the cluster whenever c.mu is unlocked",
		ZH: "執行RemoveMember(2)；只要c.mu沒有鎖住，另一個goroutine就來讀成員列表",
	})
	mu.RLock()
	call := explain.Go(func() { c.RemoveMember(2) })
	for call.Blocked() {
		deleted := fields.FieldByName("members").Len() == 1
		recorded := fields.FieldByName("removed").Len() == 1
		finished := deleted && recorded && len(written) == 2
		begun := deleted || recorded || len(written) > 0
		label := lang.Text{EN: "the reader sees a half-finished removal", ZH: "讀到了只做了一半的移除"}
		expect(c, ruleAtomic, label, false, begun && !finished)

		mu.RUnlock()
		mu.RLock()
	}

	label := lang.Text{EN: "a store was written without c.mu.Lock", ZH: "沒有用c.mu.Lock加鎖就修改了v2樹或backend"}
	expect(c, ruleAtomic, label, false, unlocked)
}

// A watchedTree is a v2 tree that calls write before each deletion.
type watchedTree struct {
	v2store.Store
	write func(place string)
}

func (w watchedTree) Delete(path string, dir, recursive bool) (*v2store.Event, error) {
	w.write("tree")
	return w.Store.Delete(path, dir, recursive)
}

// A watchedBackend is a backend that calls write before it hands out its write transaction.
type watchedBackend struct {
	backend.Backend
	write func(place string)
}

func (w watchedBackend) BatchTx() backend.BatchTx {
	w.write("backend")
	return w.Backend.BatchTx()
}
