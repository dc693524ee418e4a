package e2e

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protowire"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// greedyClient is a kind of client that tries to use up a member's resources. The test runs count such
// clients for each member. Each calls once repeatedly, with a pause in between, and none has a token.
type greedyClient struct {
	name  string
	count int
	once  func(context.Context, *Server)
}

func (b *limitedCluster) greedyClients() []greedyClient {
	const long = 1_500_000
	alarm, compares := new(pb.AlarmRequest), new(pb.TxnRequest)
	unknownTag := protowire.AppendTag(nil, 99, protowire.BytesType)
	alarm.ProtoReflect().SetUnknown(protowire.AppendBytes(unknownTag, make([]byte, long)))
	compares.ProtoReflect().SetUnknown(bytes.Repeat([]byte{0x0a, 0}, 1_000_000)) // the encoding of empty compares
	comparesInJSON := `{"compare":[{}` + strings.Repeat(",{}", 1_000_000) + `]}`
	silent := bytes.NewBuffer(clientPreface())
	openWatch := http2.HeadersFrameParam{StreamID: 1, BlockFragment: headers(watchMethod), EndHeaders: true}
	http2.NewFramer(silent, nil).WriteHeaders(openWatch)
	clientAddr := func(s *Server) string { return s.ClientAddr }
	const longPoll = "GET /v2/keys/a?wait=true HTTP/1.1\r\nHost: x\r\n\r\n"
	return []greedyClient{
		{"silent watches", 880, stalledClient{addr: clientAddr, send: silent.Bytes()}.connectUntil},
		{"unknown fields", 1, withClient(func(ctx context.Context, conn *grpc.ClientConn) {
			for range 10 {
				stub.NewMaintenanceClient(conn).Alarm(ctx, alarm)
			}
		})},
		{"a million compares", 1, withClient(func(ctx context.Context, conn *grpc.ClientConn) {
			stub.NewKVClient(conn).Txn(ctx, compares)
		})},
		{"a million compares in JSON", 1, func(ctx context.Context, s *Server) {
			sendHTTP(ctx, s, http.MethodPost, "/v3/kv/txn", comparesInJSON)
		}},
		{"long polls of v2", 300, stalledClient{addr: clientAddr, send: []byte(longPoll)}.connectUntil},
		{"wrong passwords", 1, withClient(func(ctx context.Context, conn *grpc.ClientConn) {
			var all sync.WaitGroup
			for range 400 {
				all.Go(func() {
					stub.NewAuthClient(conn).Authenticate(ctx, &pb.AuthenticateRequest{Name: "root", Password: "wrong"})
				})
			}
			all.Wait()
		})},
	}
}

const watchMethod = "/etcdserverpb.Watch/Watch"

// greedy returns all greedy clients, for every member.
func (b *limitedCluster) greedy() (clients []func(context.Context)) {
	for _, kind := range b.greedyClients() {
		if !strings.Contains(kind.name, *stalledKinds) {
			continue
		}
		for _, s := range slices.Repeat(b.members, kind.count) {
			clients = append(clients, func(ctx context.Context) {
				for ; ctx.Err() == nil; time.Sleep(time.Second) {
					kind.once(ctx, s)
				}
			})
		}
	}
	return clients
}

// prepareForGreedy switches authentication on.
func (b *limitedCluster) prepareForGreedy() {
	ctx, s := b.t.Context(), b.members[0]
	accounts := stub.NewAuthClient(s.Conn)
	_, err := accounts.UserAdd(ctx, &pb.AuthUserAddRequest{Name: "root", Password: "secret"})
	require.NoError(b.t, err)
	_, err = accounts.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"})
	require.NoError(b.t, err)
	_, err = accounts.AuthEnable(ctx, &pb.AuthEnableRequest{})
	require.NoError(b.t, err)
	signedIn, err := accounts.Authenticate(ctx, &pb.AuthenticateRequest{Name: "root", Password: "secret"})
	require.NoError(b.t, err)
	b.token = signedIn.Token
}

func sendHTTP(ctx context.Context, s *Server, method, path, body string) error {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+s.ClientAddr+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}

// withClient calls use with a new connection.
func withClient(use func(context.Context, *grpc.ClientConn)) func(context.Context, *Server) {
	return func(ctx context.Context, s *Server) {
		if conn, err := dial(s.ClientAddr); err == nil {
			defer conn.Close()
			use(ctx, conn)
		}
	}
}
