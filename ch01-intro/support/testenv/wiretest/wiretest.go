// Package wiretest checks hand-written protobuf messages against the protobuf library. A test
// describes the message's layout in proto2 source, from which the library builds a dynamic message.
// The two implementations must then agree:
//
//   - When encoding, they must produce the same bytes, including every field that etcd 3.4 always
//     writes.
//   - When decoding, they must produce the same values, even for random input. The hand-written
//     decoder must accept whatever the library accepts, unless a known field has the wrong wire
//     type.
//
// Go fields are matched to proto fields by name, ignoring case and underscores, so NodeID matches
// node_id.
package wiretest

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/quick"

	"github.com/bufbuild/protocompile"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"insideetcd/ch01-intro/api/wire"
)

// Message is the type constraint for a pointer to a hand-written protobuf message. T is the message's
// struct type.
type Message[T any] interface {
	*T
	wire.Message
	Marshal() ([]byte, error)
	Unmarshal(b []byte) error
}

// A Schema describes the layout of a set of messages.
type Schema struct{ file protoreflect.FileDescriptor }

// Compile compiles proto2 definitions of messages and enums. The source must omit the syntax line.
func Compile(t testing.TB, source string) Schema {
	t.Helper()
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{
		Accessor: protocompile.SourceAccessorFromMap(map[string]string{
			"layout.proto": "syntax = \"proto2\";\n" + source,
		}),
	}}
	files, err := compiler.Compile(context.Background(), "layout.proto")
	require.NoError(t, err)
	return Schema{files[0]}
}

func (s Schema) message(t testing.TB, name string) protoreflect.MessageDescriptor {
	t.Helper()
	md := s.file.Messages().ByName(protoreflect.Name(name))
	require.NotNil(t, md, "no message %s in the layout", name)
	return md
}

// CheckWriting checks that the hand-written code and the library produce the same encoding, both
// for the given values and for random ones that are generated from seed.
func CheckWriting[T any, M Message[T]](t *testing.T, s Schema, name string, seed int64, values ...T) {
	t.Helper()
	md := s.message(t, name)
	random := rand.New(rand.NewSource(seed))
	for range 300 {
		v, ok := quick.Value(reflect.TypeFor[T](), random)
		require.True(t, ok)
		values = append(values, v.Interface().(T))
	}

	for i, v := range values {
		hint := fmt.Sprintf("value %d of seed %d: %+v", i, seed, v)
		dynamic := dynamicpb.NewMessage(md)
		fillMessage(dynamic, reflect.ValueOf(v))
		want, err := proto.MarshalOptions{Deterministic: true}.Marshal(dynamic)
		require.NoError(t, err)
		checkForms[T, M](t, v, want, hint)
	}
}

// CheckBytes decodes b, which a real server wrote, and checks that every encoding method reproduces b
// exactly. It returns the decoded message.
func CheckBytes[T any, M Message[T]](t *testing.T, b []byte) T {
	t.Helper()
	var v T
	require.NoError(t, M(&v).Unmarshal(b), "%x", b)
	checkForms[T, M](t, v, b, fmt.Sprintf("%+v", v))
	return v
}

// checkForms checks that every encoding method turns v into want, and that decoding and reencoding
// those bytes leaves them unchanged.
func checkForms[T any, M Message[T]](t *testing.T, v T, want []byte, hint string) {
	t.Helper()
	m := M(&v)
	got, err := m.Marshal()
	require.NoError(t, err)
	require.Equal(t, want, got, "Marshal of %s", hint)
	require.Equal(t, len(want), m.Size(), "Size of %s", hint)
	require.Equal(t, append([]byte("before"), want...), m.AppendTo([]byte("before")), "AppendTo of %s", hint)

	var back T
	require.NoError(t, M(&back).Unmarshal(got), hint)
	for i := range got {
		got[i] = 0xee // this would corrupt a message that aliases its input
	}
	again, err := M(&back).Marshal()
	require.NoError(t, err)
	require.Equal(t, want, again, "read and written again: %s", hint)
}

// FuzzReading checks that the hand-written code and the library agree when they decode arbitrary
// bytes.
func FuzzReading[T any, M Message[T]](f *testing.F, s Schema, name string, seeds ...[]byte) {
	md := s.message(f, name)
	for _, seed := range seeds {
		f.Add(seed)
		f.Add(append(seed[:len(seed):len(seed)], 0x0b, 0x08, 0x01, 0x0c)) // an unknown group, or a wrong wire type
		f.Add(seed[:len(seed)/2])
	}
	random := rand.New(rand.NewSource(1))
	for range 20 {
		v, _ := quick.Value(reflect.TypeFor[T](), random)
		value := v.Interface().(T)
		f.Add(M(&value).AppendTo(nil))
	}

	f.Fuzz(func(t *testing.T, b []byte) {
		var got T
		err := M(&got).Unmarshal(b)
		dynamic := dynamicpb.NewMessage(md)
		libraryErr := proto.Unmarshal(b, dynamic)
		switch {
		case err == nil && libraryErr != nil:
			t.Fatalf("decoded by hand as %+v, but the library fails: %v\n%x", got, libraryErr, b)
		case err != nil && libraryErr == nil && !errors.Is(err, wire.ErrWireType):
			t.Fatalf("the library reads %v, but by hand: %v\n%x", dynamic, err, b)
		case err == nil:
			var want T
			fillStruct(reflect.ValueOf(&want).Elem(), dynamic)
			require.Equal(t, want, got, "%x", b)
			encoded, _ := M(&got).Marshal()
			var again T
			require.NoError(t, M(&again).Unmarshal(encoded))
			require.Equal(t, got, again)
		}
	})
}

// fillMessage copies the fields of a Go struct into a dynamic message, skipping nil pointers and
// nil byte slices.
func fillMessage(to protoreflect.Message, from reflect.Value) {
	fields := to.Descriptor().Fields()
	for i := range fields.Len() {
		fd := fields.Get(i)
		v := goField(from, fd)
		switch {
		case fd.IsList():
			list := to.Mutable(fd).List()
			for j := range v.Len() {
				if fd.Message() != nil {
					fillMessage(list.AppendMutable().Message(), v.Index(j))
				} else {
					list.Append(protoreflect.ValueOf(v.Index(j).Interface()))
				}
			}
		case fd.Message() != nil:
			fillMessage(to.Mutable(fd).Message(), v)
		case fd.Enum() != nil:
			to.Set(fd, protoreflect.ValueOfEnum(protoreflect.EnumNumber(v.Int())))
		case v.Kind() == reflect.Pointer:
			if !v.IsNil() {
				to.Set(fd, protoreflect.ValueOf(v.Elem().Interface()))
			}
		case v.Kind() == reflect.Slice && v.IsNil():
		default:
			to.Set(fd, protoreflect.ValueOf(v.Interface()))
		}
	}
}

// fillStruct is the inverse of fillMessage. Like the hand-written decoders, it leaves absent fields
// at their zero values.
func fillStruct(to reflect.Value, from protoreflect.Message) {
	from.Range(func(fd protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		v := goField(to, fd)
		switch {
		case fd.IsList():
			for j := range value.List().Len() {
				element := reflect.New(v.Type().Elem()).Elem()
				if fd.Message() != nil {
					fillStruct(element, value.List().Get(j).Message())
				} else {
					element.Set(reflect.ValueOf(value.List().Get(j).Interface()))
				}
				v.Set(reflect.Append(v, element))
			}
		case fd.Message() != nil:
			fillStruct(v, value.Message())
		case fd.Enum() != nil:
			v.SetInt(int64(value.Enum()))
		case v.Kind() == reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
			v.Elem().Set(reflect.ValueOf(value.Interface()))
		default:
			v.Set(reflect.ValueOf(value.Interface()))
		}
		return true
	})
}

func goField(v reflect.Value, fd protoreflect.FieldDescriptor) reflect.Value {
	name := strings.ReplaceAll(string(fd.Name()), "_", "")
	field := v.FieldByNameFunc(func(s string) bool { return strings.EqualFold(s, name) })
	if !field.IsValid() {
		panic(fmt.Sprintf("wiretest: %s has no field for %s", v.Type(), fd.FullName()))
	}
	return field
}

// Recorded reads a file of messages that a real server wrote. Each line holds the kind of a message
// followed by its bytes in hexadecimal. Lines that begin with # are comments. The result groups the
// messages by kind, in file order.
func Recorded(t testing.TB, path string) map[string][][]byte {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)

	recorded := map[string][][]byte{}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		kind, digits, _ := strings.Cut(line, " ")
		b, err := hex.DecodeString(digits)
		require.NoError(t, err, line)
		recorded[kind] = append(recorded[kind], b)
	}
	return recorded
}
