package sim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// history numbers the given requests and makes all of them use the key x.
func history(ops ...Op) []Op {
	for i := range ops {
		ops[i].ID, ops[i].Key = uint64(i+1), "x"
	}
	return ops
}

func put(value string, call, end int64, seen string) Op {
	return Op{Kind: "put", New: value, Call: call, Return: end, Outcome: Answered, Seen: seen}
}

func get(call, end int64, seen string) Op {
	return Op{Kind: "get", Call: call, Return: end, Outcome: Answered, Seen: seen}
}

func cas(old, value string, call, end int64, seen string) Op {
	return Op{Kind: "cas", Old: old, New: value, Call: call, Return: end, Outcome: Answered, Seen: seen}
}

func unanswered(o Op, outcome Outcome) Op {
	o.Outcome, o.Return, o.Seen = outcome, 0, ""
	return o
}

// A history is linearizable if its requests can be put in one order that explains every response and agrees with
// their timing. A request without a response may take effect late or never, unless it was refused.
func TestLinearizable(t *testing.T) {
	// put("2", 3, 4, "1") writes "2", is called at time 3, responds at time 4, and finds the value "1". A get
	// has only the last three arguments, and a cas starts with the value that it expects. Finding "" means that
	// the key did not exist.
	for _, c := range []struct {
		name string
		ops  []Op
		ok   bool
	}{
		{"one after the other", history(put("1", 1, 2, ""), get(3, 4, "1")), true},
		{"a stale read", history(put("1", 1, 2, ""), put("2", 3, 4, "1"), get(5, 6, "1")), false},
		{"a read concurrent with a write may or may not see it",
			history(put("1", 1, 2, ""), put("2", 3, 9, "1"), get(4, 5, "1"), get(6, 7, "2")), true},
		{"a later read cannot see an older value",
			history(put("1", 1, 2, ""), put("2", 3, 9, "1"), get(4, 5, "2"), get(6, 7, "1")), false},
		{"a value that was never written", history(get(1, 2, "7")), false},
		{"a value whose write was refused", history(unanswered(put("1", 1, 0, ""), Refused), get(3, 4, "1")), false},
		{"a write that timed out and was seen", history(unanswered(put("1", 1, 0, ""), Unknown), get(3, 4, "1")), true},
		{"a timed-out write is never seen", history(unanswered(put("1", 1, 0, ""), Unknown), get(3, 4, "")), true},
		{"a timed-out write is seen late",
			history(unanswered(put("1", 1, 0, ""), Unknown), get(3, 4, ""), get(5, 6, "1")), true},
		{"a timed-out write is seen and then disappears",
			history(unanswered(put("1", 1, 0, ""), Unknown), get(3, 4, "1"), get(5, 6, "")), false},
		{"a write that is still waiting is seen",
			history(unanswered(put("1", 1, 0, ""), Waiting), get(3, 4, "1")), true},
		{"a swap", history(put("1", 1, 2, ""), cas("1", "2", 3, 4, "1"), get(5, 6, "2")), true},
		{"a swap that found something else",
			history(put("1", 1, 2, ""), cas("7", "2", 3, 4, "1"), get(5, 6, "1")), true},
		{"two swaps of one value",
			history(put("1", 1, 2, ""), cas("1", "2", 3, 9, "1"), cas("1", "3", 3, 9, "1")), false},
		{"a swap that timed out and was seen",
			history(put("1", 1, 2, ""), unanswered(cas("1", "2", 3, 0, ""), Unknown), get(5, 6, "2")), true},
		{"a timed-out swap is seen although it cannot have succeeded",
			history(put("1", 1, 2, ""), unanswered(cas("7", "2", 3, 0, ""), Unknown), get(5, 6, "2")), false},
		{"a read that timed out says nothing", history(put("1", 1, 2, ""), unanswered(get(3, 0, ""), Unknown)), true},
	} {
		err := Linearizable(c.ops)
		require.Equal(t, c.ok, err == nil, "%s: %v", c.name, err)
	}
}

// The third request reads "1" after "2" has replaced it, so no order can explain its response. The error must
// list the requests up to that one, and leave out the fourth. The numbers in a request are the times of its
// call and its response.
func TestLinearizableShowsTheOffendingResponse(t *testing.T) {
	ops := history(put("1", 1, 2, ""), put("2", 3, 4, "1"), get(5, 6, "1"), get(7, 8, "2"))
	require.EqualError(t, Linearizable(ops), "no order of the requests of key x explains their answers:\n"+
		"    events 1 to 2: S0 #1 put x 1 = ok\n    events 3 to 4: S0 #2 put x 2 = ok\n    events 5 to 6: S0 #3 get x = 1")
}

// A Command must survive being encoded as text and parsed again, even with empty values, which are written as
// "-". ParseCommand must refuse malformed text. The fields of a Command are the ID, the operation, the key,
// the old value and the new value.
func TestCommandsAreText(t *testing.T) {
	for _, c := range []Command{
		{1, "put", "a", "", "5"}, {2, "cas", "a", "5", "6"}, {3, "cas", "a", "", "6"},
		{4, "put", "a", "", ""},
	} {
		again, ok := ParseCommand(c.Encode())
		require.True(t, ok)
		require.Equal(t, c, again)
	}
	require.Equal(t, "#2 cas a - 6", string(Command{2, "cas", "a", "", "6"}.Encode()))
	for _, text := range []string{
		"", "#", "#1", "#x put a 5", "#1 put a", "#1 put a 5 6", "#1 cas a 5", "#1 del a 5",
		"#1 cas a 5 6 7", "put a 5 6",
	} {
		_, ok := ParseCommand([]byte(text))
		require.False(t, ok, "%q", text)
	}
}

// Marshal sorts the keys, so its result does not depend on the order of the writes. The second cas fails and
// "hello" is not a command, so neither changes the store. UnmarshalStore must restore the store, and refuse
// other text.
func TestEqualStoresMarshalIdentically(t *testing.T) {
	var s Store
	for _, text := range []string{"#1 put b 5", "#2 put a 6", "#3 cas a 6 7", "#4 cas a 6 8", "hello"} {
		s.Apply([]byte(text))
	}
	require.Equal(t, "a=7\nb=5\n", string(s.Marshal()))
	again, err := UnmarshalStore(s.Marshal())
	require.NoError(t, err)
	require.Equal(t, s, again)
	_, err = UnmarshalStore([]byte("nonsense"))
	require.ErrorContains(t, err, `"nonsense", which is not a key=value pair`)
}
