package gateway

import (
	"context"
	"io"
	"net/http"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// download makes a call with one request and many responses.
func (h *Handler) download(ctx context.Context, w http.ResponseWriter, in *input, rt route) error {
	req, err := in.only(rt.request)
	if err != nil {
		return err
	}
	stream, err := h.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, rt.method)
	if err != nil {
		return err
	}
	if err := stream.SendMsg(req.Interface()); err != nil && err != io.EOF { // after EOF, RecvMsg returns the error
		return err
	}
	if err := stream.CloseSend(); err != nil {
		return err
	}
	return forward(w, stream, rt.response)
}

// bidi makes a call with many requests and many responses. It reads the first request before it answers,
// so that an invalid one gets its own HTTP status. The others are read during the responses.
func (h *Handler) bidi(
	ctx context.Context, cancel context.CancelFunc, w http.ResponseWriter, in *input, rt route,
) error {
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex() // if unsupported, the responses begin after the end of the body
	first, err := in.next(rt.request)
	if err != nil && err != io.EOF {
		return err // not a gRPC status, so the code is Unknown, as in 3.4
	}
	emptyBody := err == io.EOF

	stream, err := h.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, rt.method)
	if err != nil {
		return err
	}
	if emptyBody {
		if err := stream.CloseSend(); err != nil {
			return err
		}
		return forward(w, stream, rt.response)
	}
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		upload(stream, first, in, rt.request)
		if in.failed != nil { // the client is disconnected, and only this shows it
			cancel()
		}
	}()
	err = forward(w, stream, rt.response)
	select {
	case <-sent:
	default: // the stream ended before the body, whose rest is not read
		_ = control.SetReadDeadline(time.Unix(1, 0))
		cancel()
		<-sent
	}
	return err
}

// upload sends requests until the body ends, a request is invalid, or the stream ends.
func upload(stream grpc.ClientStream, m protoreflect.Message, in *input, kind protoreflect.MessageType) {
	var err error
	for err == nil {
		if stream.SendMsg(m.Interface()) != nil {
			return // RecvMsg will report the error
		}
		m, err = in.next(kind)
	}
	_ = stream.CloseSend()
}

// forward writes each response as one line and flushes it. Each line must be passed to a single Write,
// which net/http sends as a single HTTP chunk, because some clients parse every chunk as JSON.
func forward(w http.ResponseWriter, stream grpc.ClientStream, kind protoreflect.MessageType) error {
	header, err := stream.Header()
	if err != nil {
		return err
	}
	writeHeader(w, header)
	w.Header().Set("Transfer-Encoding", "chunked")
	control := http.NewResponseController(w)
	var line []byte
	for begun := false; ; begun = true {
		m := kind.New()
		err := stream.RecvMsg(m.Interface())
		if err == io.EOF {
			return nil
		}
		if err != nil {
			e := newStreamError(err)
			if !begun {
				w.WriteHeader(e.Error.HTTPCode)
			}
			writeJSON(w, e)
			return nil
		}
		line = append(line[:0], `{"result":`...)
		line = appendMessage(line, m)
		line = append(line, '}', '\n')
		if _, err := w.Write(line); err != nil {
			return nil // the client is disconnected; the end of its request ends the call
		}
		_ = control.Flush() // the next write returns an error
	}
}
