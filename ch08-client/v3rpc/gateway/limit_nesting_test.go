package gateway

import (
	"encoding/json"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Splitting a JSON object or array into its parts gives the same parts and errors as encoding/json.
func TestSplitAgreesWithEncodingJSON(t *testing.T) {
	for _, text := range []string{
		`{}`, `[]`, `null`, `[ ]`, `{ }`, `[null,true , -1.5e3,"",{},[[]]]`, "[\n\t1 ,\r2 ]",
		`{"a":1,"b" : {"c":[{"d":"}]"}]} , "a":"last\\"}`, `{"\u0061\"":"\"{[,:", "":[]}`,
		`"text"`, `7`, `true`,
	} {
		var object map[string]json.RawMessage
		err := json.Unmarshal([]byte(text), &object)
		members, got := newValue([]byte(text)).members()
		require.Equal(t, err, got, text)
		require.Len(t, members, len(object), text)
		for name, want := range object {
			require.Equal(t, string(want), string(members[name].text), text)
		}
		var list []json.RawMessage
		err = json.Unmarshal([]byte(text), &list)
		elements, got := newValue([]byte(text)).elements()
		require.Equal(t, err, got, text)
		require.Len(t, elements, len(list), text)
		for i, want := range list {
			require.Equal(t, string(want), string(elements[i].text), text)
		}
	}
}

// The decoder must not copy the rest of the request at every level of nesting. When it did, a request of
// 2 MB that was 900 levels deep took 3 GB of memory and half a minute.
func TestADeepRequestIsReadOnce(t *testing.T) {
	const levels = 450
	text := strings.Repeat(`{"success":[{"request_txn":`, levels) +
		`{"success":[{"request_put":{"key":"YQ==","value":"` + strings.Repeat("A", 2<<20) + `"}}]}` + strings.Repeat("}]}", levels)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	require.NoError(t, decodeMessage(newValue([]byte(text)), new(pb.TxnRequest).ProtoReflect(), 1))
	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(20*len(text)))
}

// Decoding a million JSON values would take hundreds of megabytes. The gateway counts the values first, and
// refuses the request, although the body is below the size limit of 4 MiB.
func TestAMillionValuesAreNotDecoded(t *testing.T) {
	text := `{"compare":[{}` + strings.Repeat(",{}", 1_000_000) + `]}`
	_, err := newInput(strings.NewReader(text), 4<<20).only(new(pb.TxnRequest).ProtoReflect().Type())
	require.ErrorContains(t, err, "too many operations in txn request")
}
