package gateway

import (
	"bytes"
	"encoding/json"
)

// value is a JSON value that can be split into its parts without scanning or copying their contents.
// That matters because messages may be nested a thousand levels deep. Splitting each level with
// encoding/json would read the innermost text a thousand times.
type value struct {
	text json.RawMessage // valid JSON, with no surrounding white space

	// If an object or array starts at text[i], sizes[i] is its length in bytes, including the brackets.
	sizes []int32
}

// newValue returns a value for text, which must be valid JSON. It precomputes the size of every object
// and array in the text.
func newValue(text json.RawMessage) value {
	v := value{text: text, sizes: make([]int32, len(text))}
	var open []int
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i += stringSize(text[i:]) - 1
		case '{', '[':
			open = append(open, i)
		case '}', ']':
			begin := open[len(open)-1]
			open = open[:len(open)-1]
			v.sizes[begin] = int32(i + 1 - begin)
		}
	}
	return v
}

// countValues estimates how many array elements and object members text contains, at all levels of
// nesting. The text must be valid JSON.
func countValues(text json.RawMessage) (n int) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i += stringSize(text[i:]) - 1
		case ',', '{', '[':
			n++
		}
	}
	return n
}

// stringSize returns the length of the JSON string at the start of text, including its quotes.
func stringSize(text []byte) int {
	for i := 1; ; i++ {
		i += bytes.IndexAny(text[i:], `"\`)
		if text[i] == '"' {
			return i + 1
		}
		i++ // skip the escaped character
	}
}

// at returns the value that starts at offset begin in v.
func (v value) at(begin int) value {
	end := begin
	switch v.text[begin] {
	case '"':
		end += stringSize(v.text[begin:])
	case '{', '[':
		end += int(v.sizes[begin])
	default:
		end += bytes.IndexAny(v.text[begin:], ",]} \t\r\n")
	}
	return value{text: v.text[begin:end:end], sizes: v.sizes[begin:end]}
}

// parts calls yield for each element if v is an array. If v is an object, it calls yield for the name
// and then the value of each member.
func (v value) parts(yield func(value)) {
	for i := 1; i < len(v.text)-1; i++ {
		if bytes.IndexByte([]byte(" \t\r\n,:"), v.text[i]) >= 0 {
			continue
		}
		part := v.at(i)
		yield(part)
		i += len(part.text) - 1
	}
}

// members returns the members of a JSON object, indexed by name. If v is null, it returns no members.
// For any other kind of value, it returns the error from encoding/json.
func (v value) members() (map[string]value, error) {
	if v.text[0] != '{' {
		var none map[string]json.RawMessage
		return nil, json.Unmarshal(v.text, &none)
	}

	given := map[string]value{}
	var name *string // the name whose value comes next, if any
	var err error
	v.parts(func(part value) {
		if name == nil {
			name = new(string)
			if e := json.Unmarshal(part.text, name); e != nil {
				err = e
			}
			return
		}
		given[*name] = part
		name = nil
	})
	return given, err
}

// elements returns the elements of a JSON array. If v is null, it returns no elements. For any other
// kind of value, it returns the error from encoding/json.
func (v value) elements() (list []value, err error) {
	if v.text[0] != '[' {
		var none []json.RawMessage
		return nil, json.Unmarshal(v.text, &none)
	}
	v.parts(func(part value) { list = append(list, part) })
	return list, nil
}
