package gateway

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// shortBodyBytes is the size up to which the HTTP/1 body of a stream is read before the call begins.
const shortBodyBytes = 64 << 10

// download calls a method that has one request and a stream of responses.
func (h *Handler) download(ctx context.Context, w http.ResponseWriter, in *input, rt route) error {
	req, err := in.only(rt.request)
	if err != nil {
		return err
	}

	stream, err := h.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, rt.method)
	if err != nil {
		return err
	}

	// If SendMsg returns io.EOF, the stream has failed, and RecvMsg will return the real error.
	if err := stream.SendMsg(req.Interface()); err != nil && err != io.EOF {
		return err
	}
	if err := stream.CloseSend(); err != nil {
		return err
	}
	return forward(w, stream, rt.response)
}

// bidi calls a method that streams in both directions. It reads the first request before it responds,
// so that it can still report an invalid request with an HTTP error status. The remaining requests are
// read while the responses are being written.
func (h *Handler) bidi(
	ctx context.Context, cancel context.CancelFunc, w http.ResponseWriter, r *http.Request, rt route,
) error {
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex() // without it, responses start only after the body has ended

	body, isComplete := streamBody(w, r)
	in := newInput(body, h.maxBodyBytes)
	first, err := in.next(rt.request)
	if err != nil && err != io.EOF {
		return err // not a gRPC status, so the code is Unknown, as in etcd 3.4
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
		if in.failed != nil { // this may be the only sign that the client has disconnected
			cancel()
		}
	}()

	err = forward(w, stream, rt.response)
	select {
	case <-sent:
	default:
		// The stream ended before the upload did. A deadline in the past interrupts a pending read, but
		// it also makes an HTTP/1 connection unusable.
		if !isComplete {
			_ = control.SetReadDeadline(time.Unix(1, 0))
		}
		cancel()
		<-sent
	}
	return err
}

// streamBody returns the body of a stream's request, and reports whether all of it has already been read.
//
// A stream may end before its body does. An HTTP/1 connection must then be closed, or the rest of the
// body would be mistaken for the next request. But clients such as Patroni cannot end a watch whose
// response says "Connection: close". A short body is therefore read in advance, so that its connection
// can stay open. An HTTP/2 connection always stays open, because a proxy may be using it for other clients.
func streamBody(w http.ResponseWriter, r *http.Request) (body io.Reader, isComplete bool) {
	if r.ProtoMajor != 1 {
		return r.Body, false
	}

	if r.ContentLength >= 0 && r.ContentLength <= shortBodyBytes {
		data, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler) // the client has gone, and net/http closes the connection
		}
		return bytes.NewReader(data), true
	}

	w.Header().Set("Connection", "close")
	return r.Body, false
}

// upload sends the request m on the gRPC stream, followed by the remaining requests from the HTTP body.
// It stops at the end of the body, at the first invalid request, or when the stream fails.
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

// forward copies the responses from the gRPC stream to w, as one line of JSON each, and flushes w after
// every line. Each line is written with a single Write, so that net/http sends it as one HTTP chunk.
// Some clients depend on that, because they parse each chunk as a complete JSON value.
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
			return nil // the client is gone, and returning cancels the gRPC call
		}
		_ = control.Flush() // if this fails, so will the next write
	}
}
