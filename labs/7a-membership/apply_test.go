package reconfig

import (
	"path/filepath"
	"testing"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"

	"github.com/stretchr/testify/require"
)

var (
	errorLabel   = lang.Text{EN: "error", ZH: "錯誤"}
	membersLabel = lang.Text{EN: "members", ZH: "成員列表"}
)

// Each change builds on the previous one, and must survive a restart. A change that cannot be decoded is an error.
func TestEachChangeIsApplied(t *testing.T) {
	c := clusterOf(t, "VL") // voter 1 has the URL u1, and learner 2 has the URL u2
	for _, step := range []struct {
		change
		want string
	}{
		{update(learner(2, "u9")), "1[u1], 2[u9] learner"},
		{promote(2), "1[u1], 2[u9]"},
		{add(learner(3, "u3")), "1[u1], 2[u9], 3[u3] learner unstarted"},
		{add(voter(4, "u4")), "1[u1], 2[u9], 3[u3] learner unstarted, 4[u4] unstarted"},
	} {
		expect(c, ruleApply, errorLabel, nil, c.apply(step.change))
		expect(c, ruleApply, membersLabel, step.want, show(c.Members()...))
		c.restart()
		expect(c, ruleApply, membersLabel, step.want, show(c.Members()...))
	}

	err := c.apply(damaged(add(voter(5, "u5"))))
	expect(c, ruleApply, refusedLabel, true, err != nil)
}

// A removal must be recorded in memory, in the v2 tree, and in the backend.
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
	c := clusterOf(t, "VV")
	c.SetBackend(b)

	expect(c, ruleApply, errorLabel, nil, c.apply(remove(2)))
	// The first iteration checks the memory. The second checks the v2 tree, from which restart reloads the members.
	for range 2 {
		expect(c, rulePlaces, membersLabel, "1[u1]", show(c.Members()...))
		expect(c, rulePlaces, "IsIDRemoved(2)", true, c.IsIDRemoved(2))
		c.restart()
	}

	tx := b.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	recorded := tx.UnsafeGet(backend.BucketMembersRemoved, []byte("2")) != nil
	label := lang.Text{EN: "the backend has recorded the removal", ZH: "backend記下了這次移除"}
	expect(c, rulePlaces, label, true, recorded)
}
