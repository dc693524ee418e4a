package v2http

import (
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/v2store"
)

// A client sees neither the prefix /1, which leaves the root without a key, nor the Refresh field. The
// event itself must not change, because the store's history shares it.
func TestAnEncodedEventHidesWhatIsInternal(t *testing.T) {
	file := &v2store.NodeExtern{Key: "/1/d/a", Value: new(string), ModifiedIndex: 7}
	dir := &v2store.NodeExtern{Key: "/1/d", Dir: true, Nodes: []*v2store.NodeExtern{file}}
	e := &v2store.Event{
		Action:   "update",
		Node:     dir,
		PrevNode: &v2store.NodeExtern{Key: "/1", Dir: true},
		Refresh:  true,
	}

	want := `{"action":"update",` +
		`"node":{"key":"/d","dir":true,"nodes":[{"key":"/d/a","value":"","modifiedIndex":7}]},` +
		`"prevNode":{"dir":true}}` + "\n"
	require.Equal(t, want, string(encodeEvent(e)))
	require.Equal(t, "/1/d", dir.Key)
	require.Equal(t, "/1/d/a", dir.Nodes[0].Key)
}

// The map gives, for each value, the bytes that etcd 3.4.23 sends for it.
func TestValuesAreEscapedAsInEtcd(t *testing.T) {
	for value, want := range map[string]string{
		"\b":         `\u0008`,
		"\f":         `\u000c`,
		`\b\f`:       `\\b\\f`,
		"\\\b":       `\\\u0008`,
		"\x00\n\t\"": `\u0000\n\t\"`,
		"<&\u2028":   `\u003c\u0026\u2028`,
	} {
		e := &v2store.Event{Action: "get", Node: &v2store.NodeExtern{Value: &value}}
		require.Equal(t, `{"action":"get","node":{"value":"`+want+`"}}`+"\n", string(encodeEvent(e)))
	}
}

// As in etcd, each byte that is not valid UTF-8 becomes U+FFFD. Whether that character is escaped depends on
// the version of Go.
func TestInvalidUTF8IsReplaced(t *testing.T) {
	e := &v2store.Event{Action: "get", Node: &v2store.NodeExtern{Value: new("a\xff\xfe")}}
	body := encodeEvent(e)
	require.True(t, utf8.Valid(body))
	require.JSONEq(t, `{"action":"get","node":{"value":"a\ufffd\ufffd"}}`, string(body))
}
