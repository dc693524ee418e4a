package gateway_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net/textproto"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// Eight clients request a large value and do not read the response. Another client's read must take no virtual
// time, which shows that it did not wait. An hour later, the eight can still read their whole responses.
func TestUnreadResponsesNeitherDelayOthersNorAreCutOff(t *testing.T) {
	// The limit of 100 connections is never reached. "bGFyZ2U=" is base64 for "large", a key with 300 KiB.
	withLimits(t, 100, func(m *limited) {
		var readers []*bufio.Reader
		for range 8 {
			readers = append(readers, bufio.NewReader(m.dial(post("/v3/kv/range", `{"key":"bGFyZ2U="}`, 0))))
		}

		conn := m.client("clients")
		defer conn.Close()
		start := time.Now()
		_, err := stub.NewKVClient(conn).Range(m.t.Context(), &pb.RangeRequest{Key: []byte("large")})
		require.NoError(m.t, err)
		require.Zero(m.t, time.Since(start))

		time.Sleep(time.Hour)
		for _, reader := range readers {
			m.skipHeader(reader)
			require.True(m.t, json.Valid(m.readChunk(reader)), "the whole response arrives")
		}
	})
}

// The memory of a large response is reused for later ones, but only after it has been sent.
func TestConcurrentLargeResponsesDoNotOverwriteEachOther(t *testing.T) {
	// The limit of 100 connections is never reached.
	withLimits(t, 100, func(m *limited) {
		conn := m.client("clients")
		defer conn.Close()
		kv := stub.NewKVClient(conn)

		var readers sync.WaitGroup
		for _, key := range [][]byte{{'a'}, {'b'}, {'c'}, {'d'}} {
			value := bytes.Repeat(key, valueBytes)
			_, err := kv.Put(m.t.Context(), &pb.PutRequest{Key: key, Value: value})
			require.NoError(m.t, err)
			readers.Go(func() {
				for range 20 {
					resp, err := kv.Range(m.t.Context(), &pb.RangeRequest{Key: key})
					if err != nil || !bytes.Equal(resp.Kvs[0].Value, value) {
						m.t.Errorf("the value of %s is wrong; error: %v", key, err)
					}
				}
			})
		}
		readers.Wait()
	})
}

// Some clients, such as OpenStack's etcd3gw, parse each HTTP chunk of a stream as one JSON value. Even a large
// message must therefore be a single chunk. Each request here receives the 300 KiB value of the key "large"
// ("bGFyZ2U=" in base64) or a part of a snapshot. The v3 watch first receives a confirmation.
func TestEachMessageOfAStreamIsOneChunk(t *testing.T) {
	for _, c := range []struct {
		name     string
		request  []byte
		messages int // the number of messages up to and including the large one
	}{
		{"v3 watch", post("/v3/watch", `{"create_request":{"key":"bGFyZ2U=","start_revision":1}}`, 0), 2},
		{"v3 snapshot", post("/v3/maintenance/snapshot", "{}", 0), 1},
		{"v2 long poll", get("/v2/keys/large?wait=true&waitIndex=1"), 1},
		{"v2 stream", get("/v2/keys/large?wait=true&waitIndex=1&stream=true"), 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			// The limit of 100 connections is never reached.
			withLimits(t, 100, func(m *limited) {
				response := bufio.NewReader(m.dial(c.request))
				m.skipHeader(response)
				var chunk []byte
				for range c.messages {
					chunk = m.readChunk(response)
					require.True(m.t, json.Valid(chunk), "a chunk of %d bytes is not a whole message", len(chunk))
				}
				require.Greater(m.t, len(chunk), 32<<10)
			})
		})
	}
}

// skipHeader reads the status line and the header of a chunked response.
func (m *limited) skipHeader(r *bufio.Reader) {
	text := textproto.NewReader(r)
	statusLine, err := text.ReadLine()
	require.NoError(m.t, err)
	require.Equal(m.t, "HTTP/1.1 200 OK", statusLine)
	header, err := text.ReadMIMEHeader()
	require.NoError(m.t, err)
	require.Equal(m.t, "chunked", header.Get("Transfer-Encoding"))
}

// readChunk returns the data of the next HTTP chunk. The client of net/http would hide where it ends.
func (m *limited) readChunk(r *bufio.Reader) []byte {
	line, err := textproto.NewReader(r).ReadLine()
	require.NoError(m.t, err)
	size, err := strconv.ParseInt(line, 16, 0)
	require.NoError(m.t, err)
	chunk := make([]byte, size+2) // with the final CRLF
	_, err = io.ReadFull(r, chunk)
	require.NoError(m.t, err)
	return chunk[:size]
}
