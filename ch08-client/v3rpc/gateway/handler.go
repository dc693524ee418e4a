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

// Handler serves the JSON API under /v3/, and under /v3beta/ for older clients. It passes requests for
// any other path to the next handler.
type Handler struct {
	conn         grpc.ClientConnInterface
	maxBodyBytes int64
	next         http.Handler
	routes       map[string]route
}

// NewHandler returns a Handler that calls the server through conn. Each JSON value in a request body
// is limited to maxBodyBytes. Because base64 expands keys and values, maxBodyBytes should be about 4/3
// of the server's request size limit.
func NewHandler(conn grpc.ClientConnInterface, maxBodyBytes int64, next http.Handler) *Handler {
	return &Handler{conn: conn, maxBodyBytes: maxBodyBytes, next: next, routes: newRoutes()}
}

// ServeHTTP implements [http.Handler].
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

// call translates an HTTP request into a call of the gRPC method that rt describes.
func (h *Handler) call(w http.ResponseWriter, r *http.Request, rt route) {
	ctx, cancel, err := outgoing(r)
	if err != nil {
		writeError(w, err)
		return
	}
	defer cancel()

	switch {
	case rt.clientStreams:
		err = h.bidi(ctx, cancel, w, r, rt)
	case rt.serverStreams:
		err = h.download(ctx, w, newInput(r.Body, h.maxBodyBytes), rt)
	default:
		var response []byte
		response, err = h.unary(ctx, w, newInput(r.Body, h.maxBodyBytes), rt)
		if err == nil {
			_, _ = w.Write(response) // fails only if the client is gone
		}
	}
	if err != nil {
		writeError(w, err)
	}
}

// unary calls a method that has one request and one response, and returns the response as JSON.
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

// writeHeader sets the HTTP headers of a successful response. Like etcd 3.4, it passes the gRPC
// metadata along under the prefix Grpc-Metadata-, with the codec's name removed from the content type.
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

// outgoing returns the context for the gRPC call that serves r. The context carries the caller's token
// and metadata. It is canceled when r is canceled or r's Grpc-Timeout expires. As in etcd, the metadata
// key grpcgateway-accept marks the call as coming from a gateway.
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

// input reads a series of JSON values from a request body, and limits the size of each value.
type input struct {
	body    io.Reader
	decoder *json.Decoder
	max     int64 // size limit for each value, in bytes
	left    int64 // how many more bytes may be read for the current value
	failed  error // the read error, if any; never io.EOF
}

// errTooLarge has the code with which gRPC refuses a message that is too large.
var errTooLarge = status.Error(codes.ResourceExhausted, "the JSON value is too large")

// maxValues limits the number of JSON values in a request. A 4 MiB body could contain a million values,
// and decoding each one takes about 256 bytes of memory. Only a transaction with far too many
// operations comes close to this limit.
const maxValues = 1 << 17

func newInput(body io.Reader, maxBytes int64) *input {
	in := &input{body: body, max: maxBytes}
	in.decoder = json.NewDecoder(in)
	return in
}

// Read implements [io.Reader] for the decoder. It enforces the size limit and records any failure.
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

// next reads the next message from the body. It returns io.EOF if there are no more.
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

// only reads the sole request message of a method whose requests are not streamed. An empty body counts
// as an empty message.
func (in *input) only(kind protoreflect.MessageType) (protoreflect.Message, error) {
	m, err := in.next(kind)
	switch {
	case err == io.EOF:
		return kind.New(), nil
	case errors.Is(err, errTooLarge):
		return nil, errTooLarge
	case err != nil:
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	return m, nil
}

// timeoutUnits maps the last letter of a gRPC timeout to its unit. For example, "10S" is ten seconds.
var timeoutUnits = map[byte]time.Duration{
	'H': time.Hour, 'M': time.Minute, 'S': time.Second,
	'm': time.Millisecond, 'u': time.Microsecond, 'n': time.Nanosecond,
}

// parseTimeout parses a gRPC timeout, and reports whether it is valid. The result is clamped to the
// range from zero to the largest Duration.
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
