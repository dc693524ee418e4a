package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// A stalledClient sends the beginning of a request and then does nothing more, but keeps its connection
// open. Tests check that such clients cannot exhaust the server's resources.
type stalledClient struct {
	name string
	addr func(*Server) string // selects the port to connect to
	send []byte               // everything that the client ever sends
}

// stalledClients returns one client for each point at which a request can stall. The last two clients
// send a complete request that has a large response, but never let the server deliver that response.
func stalledClients() []stalledClient {
	client := func(s *Server) string { return s.ClientAddr }
	secure := func(s *Server) string { return s.TLSAddr }
	peer := func(s *Server) string { return s.PeerAddr }
	crlf := func(text string) []byte { return []byte(strings.ReplaceAll(text, "\n", "\r\n")) }

	return []stalledClient{
		{"idle", client, nil},
		{"idle at the peer port", peer, nil},
		{"silent in TLS", secure, halfClientHello()},
		{"half a header", client, crlf("GET /health HTTP/1.1\nHost: ")},
		{"half a header at the peer port", peer, crlf("GET /members HTTP/1.1\nHost: ")},
		{"half a body", client, crlf("POST /v3/kv/range HTTP/1.1\nHost: x\nContent-Length: 100\n\n{")},
		{"HTTP/2 preface", client, clientPreface(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 1 << 16})},
		{"half a gRPC header", client, halfHeaders()},
		{"half a gRPC request", client, stalledCall("/etcdserverpb.KV/Put", make([]byte, 10), 1<<20)},
		{"unread answer", client, stalledCall("/etcdserverpb.KV/Range", allBigKeys(), 0)},
		{"unread snapshot", client, stalledCall("/etcdserverpb.Maintenance/Snapshot", nil, 0)},
	}
}

// bigKeys is the key prefix under which a test stores large values, so that a request for these keys
// produces a large response.
const bigKeys = "big/"

// allBigKeys returns an encoded request that reads all keys under bigKeys.
func allBigKeys() []byte {
	b, _ := proto.Marshal(&pb.RangeRequest{Key: []byte(bigKeys), RangeEnd: []byte("big0"), Serializable: true})
	return b
}

// halfClientHello returns the beginning of a client's first TLS message.
func halfClientHello() []byte {
	near, far := net.Pipe()
	defer far.Close()
	go tls.Client(near, &tls.Config{ServerName: "x"}).Handshake() // returns when far is closed
	b := make([]byte, 40)
	io.ReadFull(far, b)
	return b
}

// clientPreface returns what an HTTP/2 client sends first.
func clientPreface(settings ...http2.Setting) []byte {
	var b bytes.Buffer
	b.WriteString(http2.ClientPreface)
	http2.NewFramer(&b, nil).WriteSettings(settings...)
	return b.Bytes()
}

// prefaceWithoutWindow returns an HTTP/2 client preface that sets the flow-control window to zero, which
// prevents the server from sending the body of any response.
func prefaceWithoutWindow() []byte {
	return clientPreface(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 0})
}

// headers returns the encoded HTTP/2 headers of a gRPC call.
func headers(method string) []byte {
	fields := []hpack.HeaderField{
		{Name: ":method", Value: "POST"},
		{Name: ":scheme", Value: "http"},
		{Name: ":path", Value: method},
		{Name: ":authority", Value: "x"},
		{Name: "content-type", Value: "application/grpc"},
		{Name: "te", Value: "trailers"},
	}

	var b bytes.Buffer
	e := hpack.NewEncoder(&b)
	for _, f := range fields {
		e.WriteField(f)
	}
	return b.Bytes()
}

// halfHeaders returns an HTTP/2 client preface followed by the first few bytes of a gRPC call's headers.
func halfHeaders() []byte {
	b := bytes.NewBuffer(clientPreface())
	fragment := headers("/etcdserverpb.KV/Range")[:10]
	http2.NewFramer(b, nil).WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: fragment})
	return b.Bytes()
}

// stalledCall returns the bytes that an HTTP/2 client sends to make one gRPC call without ever accepting
// the response. If missing is greater than 0, the call also overstates the length of its request by that
// many bytes, so the server keeps waiting for the rest.
func stalledCall(method string, request []byte, missing int) []byte {
	b := bytes.NewBuffer(prefaceWithoutWindow())
	f := http2.NewFramer(b, nil)
	f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: headers(method), EndHeaders: true})

	// A gRPC message begins with a compression flag and the length of the payload.
	message := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(request)+missing))
	f.WriteData(1, missing == 0, append(message, request...))
	return b.Bytes()
}

// connectUntil connects to the server, sends the client's bytes, and waits for the server to close the
// connection. It then pauses for a second and starts over, until ctx is canceled.
func (s stalledClient) connectUntil(ctx context.Context, server *Server) {
	for ctx.Err() == nil {
		if conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.addr(server)); err == nil {
			stop := context.AfterFunc(ctx, func() { conn.Close() })
			conn.Write(s.send)
			io.Copy(io.Discard, conn)
			stop()
			conn.Close()
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}
