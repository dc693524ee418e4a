package v2http

import (
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/membership"
)

// Events are encoded by hand, because nearly every response is an event, and encoding/json would
// need a copy of the event with the /1 prefix removed from every key. The output is the same as that
// of etcd 3.4, and follows the struct tags of v2store.Event.

// eventSize estimates the length of e's encoding. The actual length can be greater if characters
// need escaping.
func eventSize(e *v2store.Event) int { return 64 + nodeSize(e.Node) + nodeSize(e.PrevNode) }

func nodeSize(n *v2store.NodeExtern) int {
	if n == nil {
		return 0
	}
	size := 96 + len(n.Key)
	if n.Value != nil {
		size += len(*n.Value)
	}
	for _, child := range n.Nodes {
		size += nodeSize(child)
	}
	return size
}

// appendEvent appends e to b as one line of JSON. It removes the internal /1 prefix from the keys.
func appendEvent(b []byte, e *v2store.Event) []byte {
	b = appendString(append(b, `{"action":`...), e.Action)
	if e.Node != nil {
		b = appendNode(append(b, `,"node":`...), e.Node)
	}
	if e.PrevNode != nil {
		b = appendNode(append(b, `,"prevNode":`...), e.PrevNode)
	}
	return append(b, "}\n"...)
}

// appendNode appends n to b as a JSON object. It writes a comma before every field and list
// element, and afterward overwrites the first comma with the opening brace or bracket.
func appendNode(b []byte, n *v2store.NodeExtern) []byte {
	start := len(b)
	if key := strings.TrimPrefix(n.Key, membership.StoreKeysPrefix); key != "" {
		b = appendString(append(b, `,"key":`...), key)
	}
	if n.Value != nil {
		b = appendString(append(b, `,"value":`...), *n.Value)
	}
	if n.Dir {
		b = append(b, `,"dir":true`...)
	}
	if n.Expiration != nil {
		b = n.Expiration.AppendFormat(append(b, `,"expiration":"`...), time.RFC3339Nano)
		b = append(b, '"')
	}
	if n.TTL != 0 {
		b = strconv.AppendInt(append(b, `,"ttl":`...), n.TTL, 10)
	}
	if len(n.Nodes) > 0 {
		b = append(b, `,"nodes":`...)
		first := len(b)
		for _, child := range n.Nodes {
			b = appendNode(append(b, ','), child)
		}
		b = append(b, ']')
		b[first] = '['
	}
	if n.ModifiedIndex != 0 {
		b = strconv.AppendUint(append(b, `,"modifiedIndex":`...), n.ModifiedIndex, 10)
	}
	if n.CreatedIndex != 0 {
		b = strconv.AppendUint(append(b, `,"createdIndex":`...), n.CreatedIndex, 10)
	}

	if len(b) == start {
		return append(b, "{}"...)
	}
	b[start] = '{'
	return append(b, '}')
}

// appendString appends s to b as a JSON string, exactly as encoding/json did when etcd 3.4 was
// built. It escapes the characters that are unsafe in HTML, and replaces invalid UTF-8 with U+FFFD.
func appendString(b []byte, s string) []byte {
	const hex = "0123456789abcdef"
	b = append(b, '"')
	plain := 0 // s[plain:i] needs no escaping and has not been appended yet
	for i := 0; i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			i++
			if c >= ' ' && c != '"' && c != '\\' && c != '<' && c != '>' && c != '&' {
				continue
			}
			b = append(b, s[plain:i-1]...)
			plain = i
			switch c {
			case '"', '\\':
				b = append(b, '\\', c)
			case '\n':
				b = append(b, `\n`...)
			case '\r':
				b = append(b, `\r`...)
			case '\t':
				b = append(b, `\t`...)
			default:
				b = append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
			}
			continue
		}

		r, size := utf8.DecodeRuneInString(s[i:])
		i += size
		escape := ""
		switch {
		case r == utf8.RuneError && size == 1:
			escape = `\ufffd`
		case r == '\u2028': // JavaScript treats U+2028 and U+2029 as line breaks
			escape = `\u2028`
		case r == '\u2029':
			escape = `\u2029`
		default:
			continue
		}
		b = append(append(b, s[plain:i-size]...), escape...)
		plain = i
	}
	return append(append(b, s[plain:]...), '"')
}
