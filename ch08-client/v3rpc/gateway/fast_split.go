package gateway

import (
	"bytes"
	"encoding/json"
)

// value is one value in a JSON text. It finds the parts of an object or a list by their positions,
// without reading or copying the text inside them. Messages may be nested a thousand deep, and each
// contains the text of all inside it.
type value struct {
	text json.RawMessage // valid, without blanks around it
	// sizes has, at the position of each '{' and '[' of text, the length in bytes up to the closing
	// bracket.
	sizes []int32
}

// newValue requires a text that is valid for encoding/json.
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

// countValues returns about the number of elements and members in a valid text, at all levels.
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

// stringSize returns the length of the string at the beginning of text, with its quotes.
func stringSize(text []byte) int {
	for i := 1; ; i++ {
		i += bytes.IndexAny(text[i:], `"\`)
		if text[i] == '"' {
			return i + 1
		}
		i++ // skip the escaped character
	}
}

// at returns the value that begins at a position.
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

// parts calls yield for each element of a list, and for each name and value of an object.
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

// members returns the values of an object by name; a null has none. For any other value the error has
// the text of encoding/json.
func (v value) members() (map[string]value, error) {
	if v.text[0] != '{' {
		var none map[string]json.RawMessage
		return nil, json.Unmarshal(v.text, &none)
	}
	given := map[string]value{}
	var name *string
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

// elements returns the elements of a list, in the same way.
func (v value) elements() (list []value, err error) {
	if v.text[0] != '[' {
		var none []json.RawMessage
		return nil, json.Unmarshal(v.text, &none)
	}
	v.parts(func(part value) { list = append(list, part) })
	return list, nil
}
