package gateway_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/api/serve"
	"insideetcd/ch07-server/api/v2http"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch08-client/v3rpc"
	"insideetcd/ch08-client/v3rpc/gateway"
	"insideetcd/ch08-client/v3rpc/stub"
)

const (
	budgetBytes = 2 << 20
	valueBytes  = 300 << 10 // of the key "large", in both APIs
)

// limited is a member in virtual time with a small budget for gRPC, JSON and the v2 API.
type limited struct {
	t      *testing.T
	member *etcdserver.EtcdServer
	budget *limit.Budget
	front  *serve.Server
	host   memnet.Host
	conns  []net.Conn // those of dial
}

func withLimits(t *testing.T, places int, test func(*limited)) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		quiet, cluster := slog.New(slog.DiscardHandler), servertest.New()
		defer time.Sleep(time.Second) // a paused read notices that its connection is closed
		defer cluster.Close()
		cfg := cluster.Config(dir, "m1", "m1")
		tokens, err := auth.NewTokenProvider("simple", time.Minute)
		require.NoError(t, err)
		cfg.TokenProvider, cfg.BcryptCost = tokens, auth.MinBcryptCost
		member, err := cluster.Start(cfg)
		require.NoError(t, err)
		<-member.ReadyNotify()
		m := &limited{t: t, member: member, budget: limit.NewBudget(quiet, places, budgetBytes), host: cluster.Network().Host("m1")}
		self := m.client("self")
		defer self.Close()
		front := serve.New(quiet, v3rpc.NewServer(member, v3rpc.Options{AdditionalGRPCOptions: []grpc.ServerOption{grpc.Creds(serve.Credentials())}}),
			gateway.NewHandler(self, 4<<20, v2http.NewHandler(quiet, member, nil, nil, t.Context())))
		defer front.Stop()
		m.front = front
		front.ServeGRPC(m.listen("self"))
		front.ServeClients(m.budget.Listener(m.listen("clients")))
		defer m.hangUp()
		_, err = member.Put(t.Context(), &pb.PutRequest{Key: []byte("large"), Value: make([]byte, valueBytes)})
		require.NoError(t, err)
		_, err = member.DoV2(t.Context(), &pb.Request{Method: "PUT", Path: "/1/large", Val: strings.Repeat("x", valueBytes)})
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
		grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) { return m.host.DialContext(ctx, "mem", addr) }))
	require.NoError(m.t, err)
	return conn
}

// dial sends bytes on a new connection, and reads nothing.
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

// calls returns the bytes of a gRPC client that accepts no response: n streams with these messages,
// the last one without its last missing bytes.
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
		for _, f := range [][2]string{{":method", "POST"}, {":path", "/etcdserverpb." + method}, {":authority", "x"}, {"content-type", "application/grpc"}} {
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

func post(path, body string, missing int) []byte {
	return fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n%s", path, len(body)+missing, body)
}

func watchOf(key []byte, rev int64) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: key, StartRevision: rev}}}
}

const longKeys = "watchers with long keys"

// bound returns what a kind of client may hold. A watcher is twice as large as its request, and all
// requests that fit into the budget may have been read before the first becomes a watcher.
func bound(kind string, usual int64) int64 {
	if kind == longKeys {
		return 3 * budgetBytes
	}
	return usual
}

// Each kind of client wants several times the budget. Its memory is counted and bounded, a normal
// client is served beside it, and all memory is free when it has left.
func TestClientsShareOneBudgetOfMemory(t *testing.T) {
	long := make([]byte, 60<<10) // within the window of a new stream
	get := &pb.RangeRequest{Key: []byte("large")}
	getOp := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: get}}
	putOp := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("a")}}}
	longInJSON := base64.StdEncoding.EncodeToString(make([]byte, valueBytes))
	for _, c := range []struct {
		name  string
		conns int
		send  []byte
	}{
		{"incomplete calls", 1, calls(100, "KV/Put", 1, &pb.PutRequest{Key: long})},
		{"incomplete messages of streams", 1, calls(100, "Watch/Watch", 1, watchOf(long, 0))},
		{longKeys, 1, calls(100, "Watch/Watch", 0, watchOf(long, 0))},
		{"streams without messages", 1, calls(600, "Watch/Watch", 0)},
		{"unread ranges on one connection", 1, calls(20, "KV/Range", 0, get)},
		{"unread ranges on many", 20, calls(1, "KV/Range", 0, get)},
		{"unread transactions", 20, calls(1, "KV/Txn", 0, &pb.TxnRequest{Success: []*pb.RequestOp{getOp}})},
		{"unread transactions that write", 20, calls(1, "KV/Txn", 0, &pb.TxnRequest{Success: []*pb.RequestOp{putOp, getOp}})},
		{"unread events", 20, calls(1, "Watch/Watch", 0, watchOf(get.Key, 1))},
		{"incomplete JSON", 20, post("/v3/kv/put", `{"key":"`+longInJSON, 1)},
		{"watchers with long keys in JSON", 6, post("/v3/watch", `{"create_request":{"key":"`+longInJSON+`"}}`, 1)},
		{"unread JSON", 10, post("/v3/kv/range", `{"key":"bGFyZ2U="}`, 0)},
		{"unread JSON after its timeout", 10, bytes.Replace(post("/v3/kv/range", `{"key":"bGFyZ2U="}`, 0), []byte("Host:"), []byte("Grpc-Timeout: 1m\r\nHost:"), 1)},
		{"incomplete forms of v2", 20, post("/v2/keys/a", "value="+longInJSON, 1)},
		{"unread trees of v2", 20, []byte("GET /v2/keys/?recursive=true HTTP/1.1\r\nHost: x\r\n\r\n")},
	} {
		t.Run(c.name, func(t *testing.T) {
			withLimits(t, 100, func(m *limited) {
				for range c.conns {
					m.dial(c.send)
				}
				time.Sleep(time.Second)
				require.Greater(m.t, m.budget.Used(), int64(budgetBytes/2), "budget: what a client holds is counted")
				require.Less(m.t, m.budget.Used(), bound(c.name, 2*budgetBytes), "budget: what clients hold is bounded") // requests that were read still grow

				honest := m.client("clients")
				defer honest.Close()
				ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
				defer cancel()
				start := time.Now()
				_, err := stub.NewKVClient(honest).Put(ctx, &pb.PutRequest{Key: []byte("small")})
				require.NoError(m.t, err)
				require.Zero(m.t, time.Since(start), "a small request does not wait")
				_, err = stub.NewKVClient(honest).Range(ctx, get)
				require.NoError(m.t, err)

				m.hangUp()
				time.Sleep(time.Minute)
				require.Zero(m.t, m.budget.Used())
			})
		})
	}
}

var compareAndReadThePast = &pb.TxnRequest{
	Compare: []*pb.Compare{{Key: []byte("large"), Result: pb.Compare_GREATER, Target: pb.Compare_VERSION}},
	Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("large"), Revision: 2}}}},
	Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("a")}}}},
}

// Normal clients that want more than the budget at once wait, and are not refused.
func TestLargeRequestsAndResponsesTakeTurns(t *testing.T) {
	withLimits(t, 100, func(m *limited) {
		conn := m.client("clients")
		defer conn.Close()
		web := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return m.host.DialContext(ctx, "mem", "clients")
		}}
		defer web.CloseIdleConnections()
		fetch := func(method, path, body string) error {
			r, _ := http.NewRequest(method, "http://x"+path, strings.NewReader(body))
			resp, err := web.RoundTrip(r)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			time.Sleep(time.Second)
			if n, err := io.Copy(io.Discard, resp.Body); n < valueBytes {
				return fmt.Errorf("%s: %d bytes of %s: %v", path, n, resp.Status, err)
			}
			return nil
		}
		watch, err := stub.NewWatchClient(conn).Watch(m.t.Context()) // the connection is never without a call
		require.NoError(m.t, err)
		require.NoError(m.t, watch.Send(watchOf([]byte("other"), 0)))
		errs := make(chan error, 40)
		var all sync.WaitGroup
		for range cap(errs) / 4 {
			all.Go(func() {
				resp, err := stub.NewKVClient(conn).Txn(m.t.Context(), compareAndReadThePast)
				if err == nil && !resp.Succeeded {
					err = errors.New("a compare has failed for lack of memory")
				}
				errs <- err
			})
			all.Go(func() {
				_, err := stub.NewKVClient(conn).Range(m.t.Context(), &pb.RangeRequest{Key: []byte("large")})
				errs <- err
			})
			all.Go(func() { errs <- fetch("POST", "/v3/kv/range", `{"key":"bGFyZ2U="}`) })
			all.Go(func() { errs <- fetch("GET", "/v2/keys/large", "") })
		}
		all.Wait()
		for range cap(errs) {
			require.NoError(m.t, <-errs)
		}
		for range 10 {
			_, err := stub.NewKVClient(conn).Put(m.t.Context(), &pb.PutRequest{Key: []byte("a"), Value: make([]byte, valueBytes)})
			require.NoError(m.t, err)
		}
		synctest.Wait()
		require.Zero(m.t, m.budget.Used(), "memory is released while the connections stay open")
	})
}

// The bytes of a refused call do not stay counted on a connection that also has a stream.
func TestRefusedCallsLeaveNothingCounted(t *testing.T) {
	withLimits(t, 100, func(m *limited) {
		m.enableAuth()
		conn := m.client("clients")
		defer conn.Close()
		_, err := stub.NewWatchClient(conn).Watch(m.t.Context())
		require.NoError(m.t, err)
		for range 10 {
			err := conn.Invoke(m.t.Context(), "/etcdserverpb.Maintenance/Defragment", &pb.PutRequest{Key: make([]byte, 60<<10)}, new(pb.DefragmentResponse))
			require.Error(m.t, err)
		}
		synctest.Wait()
		require.Zero(m.t, m.budget.Used())
	})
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

// Clients without a token take all places. Their streams do not keep root out.
func TestOnlyTheStreamsOfUsersKeepTheirPlaces(t *testing.T) {
	for name, send := range map[string][]byte{
		"a watch without a request": calls(1, "Watch/Watch", 0),
		"a refused watcher":         calls(1, "Watch/Watch", 0, watchOf([]byte("a"), 0)),
		"an incomplete call":        calls(1, "KV/Put", 1, &pb.PutRequest{Key: []byte("a")}),
		"a watch in JSON":           post("/v3/watch", `{"create_request":{"key":"YQ=="}}`, 0),
		"an empty watch in JSON":    post("/v3/watch", "", 0),
		"an incomplete body":        post("/v2/keys/a", "value=", 1),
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
				_, err := stub.NewAuthClient(root).Authenticate(ctx, &pb.AuthenticateRequest{Name: "root", Password: "secret"})
				require.NoError(m.t, err, "places: a stream without a user does not keep its connection")
			})
		})
	}
}

func TestAWatcherKeepsItsPlace(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		m.dial(calls(1, "Watch/Watch", 0, watchOf([]byte("a"), 0)))
		m.dial(post("/v3/watch", `{"create_request":{"key":"YQ=="}}`, 1))
		other := m.client("clients")
		defer other.Close()
		ctx, cancel := context.WithTimeout(m.t.Context(), 10*time.Second)
		defer cancel()
		_, err := stub.NewKVClient(other).Put(ctx, &pb.PutRequest{Key: []byte("b")})
		require.Error(m.t, err, "the new client waits, as in 3.4")
	})
}

// While all turns for passwords are taken, a sign-in waits, and ends with its caller.
func TestASignInWaitsForItsTurn(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		m.enableAuth()
		l := m.budget.Listener(m.listen("other:80"))
		signIn := &pb.AuthenticateRequest{Name: "root", Password: "secret"}
		server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), time.Second)
			defer cancel()
			_ = limit.InTurn(ctx, func() {
				if _, err := m.member.Authenticate(ctx, signIn); err != context.DeadlineExceeded {
					m.t.Errorf("turns: a sign-in waits for the other password of its connection; got %v", err)
				}
			})
		})}
		limit.CountRequests(server, false)
		go func() { _ = server.Serve(l) }()
		defer server.Close()
		web := &http.Transport{DialContext: m.host.DialContext, DisableKeepAlives: true}
		resp, err := (&http.Client{Transport: web}).Get("http://other")
		require.NoError(m.t, err)
		require.NoError(m.t, resp.Body.Close())
	})
}

// A snapshot keeps pages of the database in use, so it has a time limit even if nothing is short.
func TestAnUnreadSnapshotEnds(t *testing.T) {
	withLimits(t, 2, func(m *limited) {
		request := calls(1, "Maintenance/Snapshot", 0, &pb.SnapshotRequest{})
		conn := m.dial(append(request, 0, 0, 0, byte(http2.FrameData), byte(http2.FlagDataEndStream), 0, 0, 0, 1))
		time.Sleep(time.Minute)
		require.NoError(m.t, conn.SetReadDeadline(time.Now().Add(time.Second)))
		_, err := io.Copy(io.Discard, conn)
		require.NoError(m.t, err, "the server has closed the connection")
	})
}
