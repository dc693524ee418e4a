package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"

	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// Handler answers requests below /v3/ and, for older clients, /v3beta/. All others go to the next
// handler.
type Handler struct {
	conn         grpc.ClientConnInterface
	maxBodyBytes int64
	next         http.Handler
	routes       map[string]route
}

// NewHandler returns a Handler that calls the server through conn. A JSON value may have
// maxBodyBytes; a request of N bytes needs about 4/3 N, because of base64.
func NewHandler(conn grpc.ClientConnInterface, maxBodyBytes int64, next http.Handler) *Handler {
	return &Handler{conn: conn, maxBodyBytes: maxBodyBytes, next: next, routes: newRoutes()}
}

// ServeHTTP answers one request.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path, ok := strings.CutPrefix(r.URL.Path, "/v3beta/")
	if !ok {
		path, ok = strings.CutPrefix(r.URL.Path, "/v3/")
	}
	if !ok {
		h.next.ServeHTTP(w, r)
		return
	}
	route, known := h.routes["/"+path]
	switch {
	case !known:
		http.Error(w, http.StatusText(http.StatusNotFound), http.StatusNotFound)
	case r.Method != http.MethodPost:
		http.Error(w, http.StatusText(http.StatusMethodNotAllowed), http.StatusMethodNotAllowed)
	default:
		h.call(w, r, route)
	}
}

func (h *Handler) call(w http.ResponseWriter, r *http.Request, rt route) {
	ctx, cancel, err := outgoing(r)
	if err != nil {
		writeError(w, err)
		return
	}
	defer cancel()
	in := newInput(r.Body, h.maxBodyBytes)
	switch {
	case rt.clientStreams:
		// In HTTP/1 the rest of a body must not be read as the next request. In HTTP/2 a proxy may be
		// sending the requests of other clients on this connection.
		if r.ProtoMajor == 1 {
			w.Header().Set("Connection", "close")
		}
		err = h.bidi(ctx, cancel, w, in, rt)
	case rt.serverStreams:
		err = h.download(ctx, w, in, rt)
	default:
		var response []byte
		response, err = h.unary(ctx, w, in, rt)
		if err == nil {
			_, _ = w.Write(response) // fails only if the client is gone
		}
	}
	if err != nil {
		writeError(w, err)
	}
}

// unary makes a call with one request and one response, and returns that in JSON.
func (h *Handler) unary(ctx context.Context, w http.ResponseWriter, in *input, rt route) ([]byte, error) {
	req, err := in.only(rt.request)
	if err != nil {
		return nil, err
	}
	resp := rt.response.New()
	var header metadata.MD
	if err := h.conn.Invoke(ctx, rt.method, req.Interface(), resp.Interface(), grpc.Header(&header)); err != nil {
		return nil, err
	}
	writeHeader(w, header)
	return appendMessage(nil, resp), nil
}

// writeHeader writes the header of a successful response: JSON, and the metadata of the gRPC response
// under 3.4's names, without the codec.
func writeHeader(w http.ResponseWriter, md metadata.MD) {
	for name, values := range md {
		for _, v := range values {
			if name == "content-type" {
				v = "application/grpc"
			}
			w.Header().Add("Grpc-Metadata-"+name, v)
		}
	}
	w.Header().Set("Content-Type", "application/json")
}

// outgoing returns the context of the gRPC call. It ends with the HTTP request or after its
// Grpc-Timeout, and has the caller's token. grpcgateway-accept shows the server that the call comes
// from a gateway, whose TLS certificate is not the caller's.
func outgoing(r *http.Request) (context.Context, context.CancelFunc, error) {
	md := metadata.Pairs("grpcgateway-accept", r.Header.Get("Accept"))
	for name, values := range r.Header {
		if name == "Authorization" {
			md.Append("authorization", values...)
		} else if key, ok := strings.CutPrefix(name, "Grpc-Metadata-"); ok && key != "" {
			md.Append(key, values...)
		}
	}
	ctx := limit.Forward(metadata.NewOutgoingContext(r.Context(), md))
	if text := r.Header.Get("Grpc-Timeout"); text != "" {
		timeout, ok := parseTimeout(text)
		if !ok {
			return nil, nil, status.Error(codes.InvalidArgument, "invalid grpc-timeout: "+text)
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		return ctx, cancel, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	return ctx, cancel, nil
}

// input reads JSON values from a body.
type input struct {
	body    io.Reader
	decoder *json.Decoder
	max     int64
	left    int64 // bytes left for the current value
	failed  error // why the body cannot be read further; nil at its end
}

var errTooLarge = errors.New("the JSON value is too large")

// maxValues limits the number of values in a request. A text of 4 MiB could contain a million of them,
// and decoding takes about 256 bytes for each. Only a transaction with far too many operations comes
// near the limit.
const maxValues = 1 << 17

func newInput(body io.Reader, maxBytes int64) *input {
	in := &input{body: body, max: maxBytes}
	in.decoder = json.NewDecoder(in)
	return in
}

// Read reads from the body, and stores its error.
func (in *input) Read(p []byte) (int, error) {
	if in.left <= 0 {
		in.failed = errTooLarge
		return 0, errTooLarge
	}
	n, err := in.body.Read(p[:min(int64(len(p)), in.left)])
	in.left -= int64(n)
	if err != nil && err != io.EOF {
		in.failed = err
	}
	return n, err
}

// next reads the next message; io.EOF after the last one.
func (in *input) next(kind protoreflect.MessageType) (protoreflect.Message, error) {
	in.left = in.max
	var text json.RawMessage
	if err := in.decoder.Decode(&text); err != nil {
		return nil, err
	}
	if countValues(text) > maxValues {
		return nil, errors.New(rpctypes.ErrorDesc(rpctypes.ErrGRPCTooManyOps))
	}
	m := kind.New()
	return m, decodeMessage(newValue(text), m, 1)
}

// only reads the message of a call without a stream of requests. An empty body is the empty message.
func (in *input) only(kind protoreflect.MessageType) (protoreflect.Message, error) {
	m, err := in.next(kind)
	switch {
	case err == io.EOF:
		return kind.New(), nil
	case err != nil:
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	return m, nil
}

// timeoutUnits are the letters of a gRPC timeout ("10S" is ten seconds).
var timeoutUnits = map[byte]time.Duration{
	'H': time.Hour, 'M': time.Minute, 'S': time.Second,
	'm': time.Millisecond, 'u': time.Microsecond, 'n': time.Nanosecond,
}

// parseTimeout parses a number and a unit. A timeout above the largest Duration is reduced to it.
func parseTimeout(text string) (time.Duration, bool) {
	if len(text) < 2 {
		return 0, false
	}
	unit, known := timeoutUnits[text[len(text)-1]]
	n, err := strconv.ParseInt(text[:len(text)-1], 10, 64)
	if !known || err != nil {
		return 0, false
	}
	if n > math.MaxInt64/int64(unit) {
		return math.MaxInt64, true
	}
	return max(0, time.Duration(n)*unit), true
}
