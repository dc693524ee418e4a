package gateway

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strconv"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// appendMessage appends m in etcd 3.4's JSON format, with no spaces and with the fields in the order
// of the proto file.
func appendMessage(b []byte, m protoreflect.Message) []byte {
	b = append(b, '{')
	fields := m.Descriptor().Fields()
	first := true
	for i := range fields.Len() {
		fd := fields.Get(i)
		if !m.Has(fd) {
			continue
		}
		if !first {
			b = append(b, ',')
		}
		first = false

		b = append(b, '"')
		b = append(b, fd.Name()...)
		b = append(b, '"', ':')
		if fd.IsList() {
			b = appendList(b, fd, m.Get(fd).List())
		} else {
			b = appendValue(b, fd, m.Get(fd))
		}
	}
	return append(b, '}')
}

func appendList(b []byte, fd protoreflect.FieldDescriptor, list protoreflect.List) []byte {
	b = append(b, '[')
	for i := range list.Len() {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendValue(b, fd, list.Get(i))
	}
	return append(b, ']')
}

// appendValue appends a single value. It handles neither floats nor maps, which etcd does not use.
func appendValue(b []byte, fd protoreflect.FieldDescriptor, v protoreflect.Value) []byte {
	switch fd.Kind() {
	case protoreflect.MessageKind:
		return appendMessage(b, v.Message())
	case protoreflect.Int64Kind:
		b = strconv.AppendInt(append(b, '"'), v.Int(), 10)
		return append(b, '"')
	case protoreflect.Uint64Kind:
		b = strconv.AppendUint(append(b, '"'), v.Uint(), 10)
		return append(b, '"')
	case protoreflect.Int32Kind:
		return strconv.AppendInt(b, v.Int(), 10)
	case protoreflect.Uint32Kind:
		return strconv.AppendUint(b, v.Uint(), 10)
	case protoreflect.BoolKind:
		return strconv.AppendBool(b, v.Bool())
	case protoreflect.BytesKind:
		b = base64.StdEncoding.AppendEncode(append(b, '"'), v.Bytes())
		return append(b, '"')
	case protoreflect.StringKind:
		return append(b, quote(v.String())...)
	case protoreflect.EnumKind:
		if known := fd.Enum().Values().ByNumber(v.Enum()); known != nil {
			return append(b, quote(string(known.Name()))...)
		}
		return strconv.AppendInt(b, int64(v.Enum()), 10)
	}
	panic(unsupportedKind(fd))
}

// quote returns s as a JSON string. Like etcd 3.4, it escapes <, > and &.
func quote(s string) []byte {
	b, err := json.Marshal(s)
	if err != nil {
		panic("gateway: encoding a string: " + err.Error()) // cannot happen, even for invalid UTF-8
	}
	return b
}

// httpStatus maps gRPC status codes to the HTTP statuses that the official builds of etcd 3.4 use.
// (Debian's build uses an older gateway library, which sends 412 for FailedPrecondition.)
var httpStatus = map[codes.Code]int{
	codes.OK:                 http.StatusOK,
	codes.Canceled:           http.StatusRequestTimeout,
	codes.InvalidArgument:    http.StatusBadRequest,
	codes.DeadlineExceeded:   http.StatusGatewayTimeout,
	codes.NotFound:           http.StatusNotFound,
	codes.AlreadyExists:      http.StatusConflict,
	codes.PermissionDenied:   http.StatusForbidden,
	codes.ResourceExhausted:  http.StatusTooManyRequests,
	codes.FailedPrecondition: http.StatusBadRequest,
	codes.Aborted:            http.StatusConflict,
	codes.OutOfRange:         http.StatusBadRequest,
	codes.Unimplemented:      http.StatusNotImplemented,
	codes.Unavailable:        http.StatusServiceUnavailable,
	codes.Unauthenticated:    http.StatusUnauthorized,
}

// statusOf returns the HTTP status for c. Codes that are not in httpStatus, such as Internal, get 500.
func statusOf(c codes.Code) int {
	if s, ok := httpStatus[c]; ok {
		return s
	}
	return http.StatusInternalServerError
}

// writeError writes the response for a call that failed before it had sent anything.
func writeError(w http.ResponseWriter, err error) {
	s := status.Convert(err)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(statusOf(s.Code()))
	writeJSON(w, struct {
		Error   string     `json:"error"` // the same as Message, for older clients
		Message string     `json:"message"`
		Code    codes.Code `json:"code"`
	}{Error: s.Message(), Message: s.Message(), Code: s.Code()})
}

// streamError is the last line of a stream that failed.
type streamError struct {
	Error struct {
		GRPCCode   codes.Code `json:"grpc_code"`
		HTTPCode   int        `json:"http_code"`
		Message    string     `json:"message"`
		HTTPStatus string     `json:"http_status"`
	} `json:"error"`
}

func newStreamError(err error) (e streamError) {
	s := status.Convert(err)
	e.Error.GRPCCode, e.Error.Message = s.Code(), s.Message()
	e.Error.HTTPCode = statusOf(s.Code())
	e.Error.HTTPStatus = http.StatusText(e.Error.HTTPCode)
	return e
}

func writeJSON(w http.ResponseWriter, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		panic("gateway: encoding an error: " + err.Error()) // cannot happen with strings and numbers
	}
	_, _ = w.Write(b) // fails only if the client is gone
}
