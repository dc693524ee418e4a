package v2http

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/v2store"
)

func fullEvent(text string) *v2store.Event {
	at := time.Date(2026, 1, 2, 3, 4, 5, 60_000, time.UTC)
	return &v2store.Event{
		Action: "get",
		Node: &v2store.NodeExtern{
			Key: "/1/d" + text, Dir: true, Expiration: &at, TTL: -3, ModifiedIndex: 7,
			Nodes: []*v2store.NodeExtern{
				{Key: "/1/d/a", Value: &text, ModifiedIndex: 1<<64 - 1, CreatedIndex: 3}, {}, {Key: "/1", Dir: true},
			},
		},
		PrevNode: &v2store.NodeExtern{Key: "/1/d", Value: new(string)},
	}
}

// The handwritten encoder produces the same output as encoding/json, except that it strips the key prefix
// and writes \b and \f as \u0008 and \u000c. That is how Go escaped them when etcd 3.4 was built.
func TestEventEncodingMatchesTheStructTags(t *testing.T) {
	var all strings.Builder
	for c := range rune(0x300) {
		all.WriteRune(c)
	}
	all.WriteString("\u2027\u2028\u2029\u202a\ufffd\U0010ffff")
	for c := range 256 {
		all.WriteString(string([]byte{'x', byte(c), 'y'}))
	}
	events := []*v2store.Event{fullEvent(all.String()), fullEvent(""), {Action: "set"}, {Node: &v2store.NodeExtern{}}}
	for _, e := range events {
		want, err := json.Marshal(e)
		require.NoError(t, err)

		// The first two pairs strip the prefix /1, which leaves the root without a key. The last pair keeps an
		// escaped backslash that is followed by b or f from being mistaken for \b or \f.
		replacer := strings.NewReplacer(`"/1/`, `"/`, `"key":"/1",`, ``, `\b`, `\u0008`, `\f`, `\u000c`, `\\`, `\\`)
		shown := replacer.Replace(string(want))
		require.Equal(t, shown+"\n", string(appendEvent(nil, e)))
	}
}

// The encoding of any string must be valid JSON. If the string is valid UTF-8, decoding must return it
// unchanged.
func FuzzString(f *testing.F) {
	f.Add("a\x00\xff<\u2028")
	f.Fuzz(func(t *testing.T, s string) {
		var back string
		require.NoError(t, json.Unmarshal(appendString(nil, s), &back))
		if utf8.ValidString(s) {
			require.Equal(t, s, back)
		}
	})
}
