package gateway_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/api/serve"
	"insideetcd/ch07-server/api/v2auth"
	"insideetcd/ch07-server/api/v2http"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/v3rpc"
	"insideetcd/ch08-client/v3rpc/gateway"
	"insideetcd/ch08-client/v3rpc/stub"
)

// valueBytes is the size of the value of the key "large", in both APIs.
const valueBytes = 300 << 10

// limited is a member that runs in virtual time and serves gRPC, JSON and the v2 API. It accepts only a
// few connections at a time.
type limited struct {
	t       *testing.T
	member  *etcdserver.EtcdServer
	limiter *limit.Limiter
	v2Users *v2auth.Store
	front   *serve.Server
	host    memnet.Host
	conns   []net.Conn // the connections that dial has opened
}

func withLimits(t *testing.T, maxConns int, test func(*limited)) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		quiet, cluster := slog.New(slog.DiscardHandler), servertest.New()
		defer time.Sleep(time.Second) // see servertest.Cluster.Close
		defer cluster.Close()
		cfg := cluster.Config(dir, "m1", "m1")
		tokens, err := auth.NewTokenProvider("simple", time.Minute)
		require.NoError(t, err)
		cfg.TokenProvider, cfg.BcryptCost = tokens, auth.MinBcryptCost
		member, err := cluster.Start(cfg)
		require.NoError(t, err)
		<-member.ReadyNotify()
		m := &limited{
			t:       t,
			member:  member,
			limiter: limit.NewLimiter(quiet, maxConns),
			host:    cluster.Network().Host("m1"),
		}
		m.v2Users = v2auth.NewStore(member, v2auth.Options{Logger: quiet, BcryptCost: auth.MinBcryptCost})
		selfListener := bufconn.Listen(64 << 10) // as in package embed
		self, err := grpc.NewClient("passthrough:///self", grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
				return selfListener.DialContext(ctx)
			}))
		require.NoError(t, err)
		defer self.Close()
		options := v3rpc.Options{AdditionalGRPCOptions: []grpc.ServerOption{grpc.Creds(serve.Credentials())}}
		grpcServer := v3rpc.NewServer(member, options)
		v2Handler := v2http.NewHandler(quiet, member, m.v2Users, v2auth.NewHandler(m.v2Users), t.Context())
		front := serve.New(quiet, grpcServer, gateway.NewHandler(self, 4<<20, v2Handler))
		defer front.Stop()
		m.front = front
		front.ServeGRPC(selfListener)
		front.ServeClients(m.limiter.Listener(m.listen("clients")))
		defer m.hangUp()
		_, err = member.Put(t.Context(), &pb.PutRequest{Key: []byte("large"), Value: make([]byte, valueBytes)})
		require.NoError(t, err)
		_, err = member.DoV2(t.Context(), &pb.Request{
			Method: "PUT", Path: "/1/large", Val: strings.Repeat("x", valueBytes),
		})
		require.NoError(t, err)
		test(m)
	})
}

func (m *limited) listen(addr string) net.Listener {
	l, err := m.host.Listen(addr)
	require.NoError(m.t, err)
	return l
}

func (m *limited) client(addr string) *grpc.ClientConn {
	conn, err := grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			return m.host.DialContext(ctx, "mem", addr)
		}))
	require.NoError(m.t, err)
	return conn
}

// dial opens a connection and sends the given bytes on it. It does not read the response.
func (m *limited) dial(send []byte) net.Conn {
	conn, err := m.host.DialContext(m.t.Context(), "mem", "clients")
	require.NoError(m.t, err)
	m.conns = append(m.conns, conn)
	go func() { _, _ = conn.Write(send) }()
	synctest.Wait()
	return conn
}

func (m *limited) hangUp() {
	for _, conn := range m.conns {
		_ = conn.Close()
	}
}

// calls returns the bytes that a gRPC client sends to open n streams and to send the requests on each.
// The last missing bytes of each stream are left out. The client's flow control window is zero, so the
// server cannot send it any messages.
func calls(n int, method string, missing int, requests ...proto.Message) []byte {
	var data []byte
	for _, r := range requests {
		data = binary.BigEndian.AppendUint32(append(data, 0), uint32(proto.Size(r)))
		data, _ = proto.MarshalOptions{}.MarshalAppend(data, r)
	}
	out := bytes.NewBufferString(http2.ClientPreface)
	frames := http2.NewFramer(out, nil)
	_ = frames.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 0})
	for id := uint32(1); id < uint32(2*n); id += 2 {
		var header bytes.Buffer
		for _, f := range [][2]string{
			{":method", "POST"}, {":path", "/etcdserverpb." + method},
			{":authority", "x"}, {"content-type", "application/grpc"},
		} {
			_ = hpack.NewEncoder(&header).WriteField(hpack.HeaderField{Name: f[0], Value: f[1]})
		}
		_ = frames.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: header.Bytes(), EndHeaders: true})
		for rest := data[:len(data)-missing]; len(rest) > 0; {
			n := min(len(rest), 16<<10)
			_ = frames.WriteData(id, n == len(rest) && missing == 0 && strings.HasPrefix(method, "KV/"), rest[:n])
			rest = rest[n:]
		}
	}
	return out.Bytes()
}

// post returns an HTTP request with the given body. Its Content-Length is too high by the value of missing, so
// that the server waits for more.
func post(path, body string, missing int) []byte {
	return fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n%s", path, len(body)+missing, body)
}

func get(path string, headers ...string) []byte {
	return fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: x\r\n%s\r\n", path, strings.Join(headers, ""))
}

func watchOf(key []byte, rev int64) *pb.WatchRequest {
	create := &pb.WatchCreateRequest{Key: key, StartRevision: rev}
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
}

func (m *limited) enableAuth() {
	ctx := m.t.Context()
	_, err := m.member.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "root", Password: "secret"})
	require.NoError(m.t, err)
	_, err = m.member.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"})
	require.NoError(m.t, err)
	_, err = m.member.AuthEnable(ctx, &pb.AuthEnableRequest{})
	require.NoError(m.t, err)
}

// Two clients without a token occupy both connections that the member allows. The member must close one of the
// connections to let root in, even though both have open streams. In the table, calls(1, ...) opens one gRPC
// stream. The number after a method or a body is how many bytes of the request the client holds back.
func TestOnlyAuthenticatedStreamsProtectTheirConnections(t *testing.T) {
	for name, send := range map[string][]byte{
		"a watch without a request": calls(1, "Watch/Watch", 0),
		"a refused watcher":         calls(1, "Watch/Watch", 0, watchOf([]byte("a"), 0)),
		"an incomplete call":        calls(1, "KV/Put", 1, &pb.PutRequest{Key: []byte("a")}),
		"a watch in JSON":           post("/v3/watch", `{"create_request":{"key":"YQ=="}}`, 0),
		"an empty watch in JSON":    post("/v3/watch", "", 0),
		"an incomplete JSON watch":  post("/v3/watch", `{"create_request":{"key":"YQ=="}}`, 1),
		"an incomplete body":        post("/v2/keys/a", "value=", 1),
		"a long poll of v2":         get("/v2/keys/a?wait=true"),
		"a stream of v2":            get("/v2/keys/a?wait=true&stream=true"),
		"an unread tree of v2":      get("/v2/keys/?recursive=true"),
		"unread errors":             bytes.Repeat(get("/v2/keys/"+strings.Repeat("x", 10<<10)), 100),
		"an unread range in JSON":   post("/v3/kv/range", `{"key":"bGFyZ2U="}`, 0),
	} {
		t.Run(name, func(t *testing.T) {
			withLimits(t, 2, func(m *limited) {
				m.enableAuth()
				m.dial(send)
				m.dial(send)
				root := m.client("clients")
				defer root.Close()
				ctx, cancel := context.WithTimeout(m.t.Context(), 5*time.Second)
				defer cancel()
				_, err := stub.NewAuthClient(root).Authenticate(ctx, &pb.AuthenticateRequest{
					Name: "root", Password: "secret",
				})
				require.NoError(m.t, err, "places: a stream without a user does not keep its connection")
			})
		})
	}
}

// Many HTTP clients do not repeat a request when they find that a pooled connection has been closed. So an idle
// connection must stay open as long as the member is below its limit, which is two connections here.
func TestAnIdleConnectionStaysOpenWhileThereIsRoom(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		request := get("/v2/keys/missing")
		conn := m.dial(request)
		responses := bufio.NewReader(conn)
		resp, err := http.ReadResponse(responses, nil)
		require.NoError(m.t, err)
		require.NoError(m.t, resp.Body.Close())

		time.Sleep(time.Hour)
		_, err = conn.Write(request)
		require.NoError(m.t, err)
		_, err = http.ReadResponse(responses, nil)
		require.NoError(m.t, err)
	})
}

// While authentication is off, any open watch protects its connection from being closed to make room for a new
// client. Here a gRPC watch and two JSON watches occupy the only three connections that the member allows.
func TestAWatcherKeepsItsConnection(t *testing.T) {
	withLimits(t, 3, func(m *limited) {
		const create = `{"create_request":{"key":"YQ=="}}`
		m.dial(calls(1, "Watch/Watch", 0, watchOf([]byte("a"), 0))) // one stream with a complete request
		m.dial(post("/v3/watch", create, 0))
		m.dial(post("/v3/watch", create, 1<<20)) // The body lacks 1 MiB, so it stays open.
		m.requireNoRoom()
	})
}

// An authenticated long poll occupies the only connection that the member allows. The member must not close it
// to make room for a new client.
func TestAV2UsersLongPollKeepsItsConnection(t *testing.T) {
	withLimits(t, 1, func(m *limited) {
		m.enableV2Auth()
		password := base64.StdEncoding.EncodeToString([]byte("root:secret"))
		m.dial(get("/v2/keys/a?wait=true", "Authorization: Basic "+password+"\r\n"))
		m.requireNoRoom()
	})
}

// An authenticated v2 stream occupies the only connection that the member allows. Even after the stream has
// delivered an event, the member must not close it to make room for a new client.
func TestAV2UsersStreamKeepsItsConnectionAfterAnEvent(t *testing.T) {
	withLimits(t, 1, func(m *limited) {
		m.enableV2Auth()
		password := base64.StdEncoding.EncodeToString([]byte("root:secret"))
		conn := m.dial(get("/v2/keys/a?wait=true&stream=true", "Authorization: Basic "+password+"\r\n"))
		go func() { _, _ = io.Copy(io.Discard, conn) }()
		// The v2 store keeps the key /a under the path /1/a.
		_, err := m.member.DoV2(m.t.Context(), &pb.Request{Method: "PUT", Path: "/1/a", Val: "1"})
		require.NoError(m.t, err)
		m.requireNoRoom()
	})
}

func (m *limited) enableV2Auth() {
	for _, request := range []*http.Request{
		httptest.NewRequest("PUT", "/v2/auth/users/root", strings.NewReader(`{"user":"root","password":"secret"}`)),
		httptest.NewRequest("PUT", "/v2/auth/enable", nil),
	} {
		response := httptest.NewRecorder()
		v2auth.NewHandler(m.v2Users).ServeHTTP(response, request)
		require.Less(m.t, response.Code, 300, response.Body.String())
	}
}

// requireNoRoom asserts that no connection is closed for a new client.
func (m *limited) requireNoRoom() {
	other := m.client("clients")
	defer other.Close()
	ctx, cancel := context.WithTimeout(m.t.Context(), 10*time.Second)
	defer cancel()
	_, err := stub.NewKVClient(other).Put(ctx, &pb.PutRequest{Key: []byte("b")})
	require.Error(m.t, err, "the new client has to wait, as in etcd 3.4")
}

// A connection may compute only one password hash at a time. A sign-in waits while another hash is in progress, and
// gives up when its context expires. The handler calls RunBcrypt to hold the connection's semaphore, and tries to
// sign in while holding it.
func TestASignInWaitsForThePasswordSemaphore(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		m.enableAuth()
		l := m.limiter.Listener(m.listen("other:80"))
		signIn := &pb.AuthenticateRequest{Name: "root", Password: "secret"}
		server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), time.Second)
			defer cancel()
			_ = limit.RunBcrypt(ctx, func() {
				if _, err := m.member.Authenticate(ctx, signIn); err != context.DeadlineExceeded {
					m.t.Errorf("a sign-in should wait while its connection is hashing another password; got %v", err)
				}
			})
		})}
		go func() { _ = server.Serve(l) }()
		defer server.Close()
		web := &http.Transport{DialContext: m.host.DialContext, DisableKeepAlives: true}
		resp, err := (&http.Client{Transport: web}).Get("http://other")
		require.NoError(m.t, err)
		require.NoError(m.t, resp.Body.Close())
	})
}

// A snapshot prevents pages of the database from being reused. The server therefore disconnects a client
// that does not read its snapshot, even if no other client needs the connection.
func TestAnUnreadSnapshotTimesOut(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		request := calls(1, "Maintenance/Snapshot", 0, &pb.SnapshotRequest{})
		// The extra bytes are an empty DATA frame that ends the request on stream 1.
		conn := m.dial(append(request, 0, 0, 0, byte(http2.FrameData), byte(http2.FlagDataEndStream), 0, 0, 0, 1))
		time.Sleep(6 * time.Minute)
		require.NoError(m.t, conn.SetReadDeadline(time.Now().Add(time.Second)))
		// Copy returns nil at EOF. If the connection were still open, it would fail at the deadline.
		_, err := io.Copy(io.Discard, conn)
		require.NoError(m.t, err, "the server has closed the connection")
	})
}

// A socket's buffers can hold megabytes, and make room for more in large steps. A client that steadily reads
// 30 kB per second therefore looks to the server like one that pauses for minutes.
func TestASlowClientGetsItsWholeSnapshot(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		conn := m.client("clients")
		defer conn.Close()
		stream, err := stub.NewMaintenanceClient(conn).Snapshot(m.t.Context(), &pb.SnapshotRequest{})
		require.NoError(m.t, err)

		time.Sleep(3 * time.Minute)
		for err == nil {
			_, err = stream.Recv()
		}
		require.ErrorIs(m.t, err, io.EOF)
	})
}

// The flow control windows are fixed, so the server sends neither pings nor window updates while 200 kB arrive.
func TestTheServerIsSilentDuringAnUpload(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		conn := m.dial(calls(1, "KV/Put", 1, &pb.PutRequest{Key: []byte("k"), Value: make([]byte, 200_000)}))
		require.NoError(m.t, conn.SetReadDeadline(time.Now().Add(time.Second)))

		frames := http2.NewFramer(nil, conn)
		received := map[http2.FrameType]int{}
		for frame, err := frames.ReadFrame(); err == nil; frame, err = frames.ReadFrame() {
			received[frame.Header().Type]++
		}
		handshake := map[http2.FrameType]int{http2.FrameSettings: 2, http2.FrameWindowUpdate: 1}
		require.Equal(m.t, handshake, received)
	})
}
