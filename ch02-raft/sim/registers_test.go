package sim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A state machine may have durable state of its own. It starts from that state or from the snapshot,
// whichever is newer.
func TestAStateMachineStartsFromTheNewerState(t *testing.T) {
	found := Stored{Snapshot: Snapshot{Index: 5, Term: 1, State: []byte("a=5\n")}, Entries: entries(6, 9, 1)}
	// The snapshot is at index 5 and holds a=5. The state machine's own state holds a=7. That state is used if
	// it is at index 7, but the snapshot is used if it is at index 3.
	for kept, want := range map[uint64]uint64{7: 7, 3: 5} {
		m := replica{kept: image{index: kept, store: Store{pairs: []pair{{"a", "7"}}}}}
		applied, err := m.Start(found)
		require.NoError(t, err)
		require.Equal(t, want, applied)
		require.Equal(t, map[uint64]string{7: "7", 5: "5"}[want], m.store.Get("a"))
	}
}
