package e2e

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// A proxyRow is one way to put a proxy in front of a member. In its configuration $FRONT is the
// proxy's address, and $PLAIN and $TLS are the member's.
type proxyRow struct {
	name   string
	secure bool // clients use TLS
	config string
}

const (
	haproxyBegin = "defaults\n timeout connect 30s\n timeout client 1m\n timeout server 1m\n"
	haproxyTLS   = "bind $FRONT ssl crt $PEM alpn h2,http/1.1\n"
	haproxyHTTP  = "mode http\n http-reuse always\n" // gRPC and HTTP share its connections to the member
	toTLS        = "server m $TLS ssl ca-file $CA crt $PEM"

	nginxBegin = `daemon off; master_process off; pid $DIR/pid; error_log stderr; events {}
		http { access_log off; client_max_body_size 2m; client_body_temp_path $DIR/b; proxy_temp_path $DIR/p;
		fastcgi_temp_path $DIR/f; uwsgi_temp_path $DIR/u; scgi_temp_path $DIR/s; proxy_buffering off;
		ssl_certificate $PEM; ssl_certificate_key $PEM;
		proxy_ssl_certificate $PEM; proxy_ssl_certificate_key $PEM;` +
		` grpc_ssl_certificate $PEM; grpc_ssl_certificate_key $PEM;`
	nginxTLS = "listen $FRONT ssl http2; "
)

var haproxyRows = []proxyRow{
	{"TCP, plain", false, "bind $FRONT\n server m $PLAIN"},
	{"TCP, TLS passes through", true, "bind $FRONT\n server m $TLS"},
	{"TCP, TLS to plain", true, haproxyTLS + "server m $PLAIN"},
	{"TCP, plain to TLS", false, "bind $FRONT\n" + toTLS},
	{"HTTP, plain to plain", false, haproxyHTTP + "bind $FRONT\n server m $PLAIN"},
	{"HTTP, plain to plain, proto h2", false, haproxyHTTP + "bind $FRONT\n server m $PLAIN proto h2"},
	{"HTTP, TLS to plain, proto h2", true, haproxyHTTP + haproxyTLS + "server m $PLAIN proto h2"},
	{"HTTP, plain to TLS", false, haproxyHTTP + "bind $FRONT\n" + toTLS},
	{"HTTP, plain to TLS, alpn h2", false, haproxyHTTP + "bind $FRONT\n" + toTLS + " alpn h2"},
	{"HTTP, plain to TLS, alpn h2,http/1.1", false, haproxyHTTP + "bind $FRONT\n" + toTLS + " alpn h2,http/1.1"},
	{"HTTP, TLS to TLS, alpn http/1.1", true, haproxyHTTP + haproxyTLS + toTLS + " alpn http/1.1"},
	{"HTTP, TLS to TLS, alpn h2", true, haproxyHTTP + haproxyTLS + toTLS + " alpn h2"},
	{"HTTP, TLS to TLS, alpn h2,http/1.1", true, haproxyHTTP + haproxyTLS + toTLS + " alpn h2,http/1.1"},
}

var nginxRows = []proxyRow{
	{"proxy_pass, plain to plain, HTTP/1.0", false, "listen $FRONT; location / { proxy_pass http://$PLAIN; }"},
	{"proxy_pass, TLS to plain", true, nginxTLS + "location / { proxy_http_version 1.1; proxy_pass http://$PLAIN; }"},
	{"proxy_pass, TLS to TLS", true, nginxTLS + "location / { proxy_http_version 1.1; proxy_pass https://$TLS; }"},
	{"grpc_pass, plain to plain", false, "listen $FRONT http2; location / { grpc_pass grpc://$PLAIN; }"},
	{"grpc_pass, TLS to plain", true, nginxTLS + "location / { grpc_pass grpc://$PLAIN; }"},
	{"grpc_pass, TLS to TLS", true, nginxTLS + "location / { grpc_pass grpcs://$TLS; }"},
	{"both by path, TLS to plain", true, nginxTLS + "location /etcdserverpb. { grpc_pass grpc://$PLAIN; } location / { proxy_pass http://$PLAIN; }"},
	{"both by path, TLS to TLS", true, nginxTLS + "location /etcdserverpb. { grpc_pass grpcs://$TLS; } location / { proxy_pass https://$TLS; }"},
}

// Everything that works with etcd 3.4 behind haproxy or nginx must also work with our server. With -v,
// the test prints the results as a table.
func TestBehindProxies(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	debian, own := testenv.Reference(t, "haproxy", "nginx"), ours(t)
	id := newIdentity(t, testcert.NewCA(t, "ca"), "proxy")
	config, err := transport.TLSInfo{CertFile: id.cert, KeyFile: id.key, TrustedCAFile: id.ca}.ClientConfig()
	require.NoError(t, err)
	references, members := behindProxies(t, debian, id), behindProxies(t, own, id)

	table := fmt.Sprintf("%-48s", "3.4 and ours: + works, - does not")
	for _, use := range proxyUses {
		table += fmt.Sprintf("%-12s", use.name)
	}
	for i, front := range members {
		theirs, got := references[i].try(t, config), front.try(t, config)
		table += fmt.Sprintf("\n%-48s", front.name)
		for j, use := range proxyUses {
			sign := map[bool]string{true: "+", false: "-"}
			table += fmt.Sprintf("%-12s", sign[theirs[j] == nil]+sign[got[j] == nil])
			if theirs[j] == nil && got[j] != nil {
				t.Errorf("%s: %s works only with 3.4: %v", front.name, use.name, got[j])
			}
		}
		require.Contains(t, theirs, nil, "%s: nothing works with 3.4, so nothing is compared", front.name)
	}
	t.Log("\n" + table)
}

// A proxyFront is an address at which clients reach a member.
type proxyFront struct {
	name, addr string
	secure     bool
}

// behindProxies starts a member, whose TLS port requires certificates, and both proxies.
func behindProxies(t *testing.T, binary string, id identity) []proxyFront {
	s, err := NewServer(binary, t.TempDir(), Options{})
	require.NoError(t, err)
	s.closeAfter(t)
	s.TLSAddr = FreeAddr()
	s.Args = append(s.Args, "--enable-v2", "--listen-client-urls", "http://"+s.ClientAddr+",https://"+s.TLSAddr,
		"--cert-file", id.cert, "--key-file", id.key, "--trusted-ca-file", id.ca)
	require.NoError(t, s.Start())

	fronts := []proxyFront{{"no proxy, plain", s.ClientAddr, false}, {"no proxy, TLS", s.TLSAddr, true}}
	values := map[string]string{
		"PLAIN": s.ClientAddr, "TLS": s.TLSAddr, "CA": id.ca,
		"PEM": testcert.Join(t, id.cert, id.key), "DIR": t.TempDir(),
	}
	expand := func(text string) string { return os.Expand(text, func(name string) string { return values[name] }) }
	sections := func(program string, rows []proxyRow, format string) (text string) {
		for i, row := range rows {
			values["FRONT"] = FreeAddr()
			fronts = append(fronts, proxyFront{program + ": " + row.name, values["FRONT"], row.secure})
			text += fmt.Sprintf(format, i, expand(row.config))
		}
		return text
	}
	haproxy := fileWith(t, haproxyBegin+sections("haproxy", haproxyRows, "listen row%d\n %s\n"))
	startProxy(t, values["FRONT"], "haproxy", "-db", "-n", "100", "-f", haproxy)
	nginx := fileWith(t, expand(nginxBegin)+sections("nginx", nginxRows, "server { server_name row%d; %s }\n")+"}")
	startProxy(t, values["FRONT"], "nginx", "-e", "stderr", "-c", nginx)
	return fronts
}

// startProxy returns when the program listens at the last of its addresses.
func startProxy(t *testing.T, last, program string, args ...string) {
	p := testenv.Launch(t, &testenv.Process{Binary: program, Args: args})
	require.NoError(t, p.Await(func(context.Context) error {
		c, err := net.Dial("tcp", last)
		if err == nil {
			_ = c.Close()
		}
		return err
	}))
}

// proxyClient holds a client's connections to one proxyFront.
type proxyClient struct {
	grpc *grpc.ClientConn
	http *http.Transport // uses HTTP/2 where TLS offers it, as curl and browsers do
	url  string
}

// proxyUses are the columns of the table. gRPC comes first and last, so that a proxy has to use a
// connection for the other kind of request in both directions.
var proxyUses = []struct {
	name    string
	isWatch bool // a watch is skipped if the previous use has failed, because it might wait forever
	try     func(context.Context, proxyClient) error
}{
	{"gRPC", false, putAndGetAMegabyte},
	{"gRPC watch", true, watchOverGRPC},
	{"JSON", false, httpUse("POST", "/v3/kv/put", `{"key":"ag==","value":"dg=="}`, `"revision"`)},
	{"JSON watch", true, httpUse("POST", "/v3/watch", `{"create_request":{"key":"ag==","start_revision":1}}`, `"dg=="`)},
	{"v2", false, httpUse("PUT", "/v2/keys/k?value=v", "", `"set"`)},
	{"v2 watch", true, httpUse("GET", "/v2/keys/k?wait=true&waitIndex=1", "", `"set"`)},
	{"/health", false, httpUse("GET", "/health", "", `"true"`)},
	{"/metrics", false, httpUse("GET", "/metrics", "", "etcd_server_has_leader 1")},
	{"/readyz", false, httpUse("GET", "/readyz", "", "ok")},
	{"gRPC error", false, getAnErrorOverGRPC},
}

// try returns the result of each of proxyUses.
func (f proxyFront) try(t *testing.T, config *tls.Config) (results []error) {
	scheme, creds := "http://", insecure.NewCredentials()
	if f.secure {
		scheme, creds = "https://", credentials.NewTLS(config)
	}
	conn, err := grpc.NewClient("passthrough:///"+f.addr, grpc.WithTransportCredentials(creds), grpc.WithNoProxy())
	require.NoError(t, err)
	defer conn.Close()
	c := proxyClient{conn, &http.Transport{TLSClientConfig: config.Clone(), ForceAttemptHTTP2: true}, scheme + f.addr}
	for _, use := range proxyUses {
		ctx, cancel := context.WithTimeout(t.Context(), readyTimeout)
		if err == nil || !use.isWatch {
			err = use.try(ctx, c)
		}
		cancel()
		results = append(results, err)
	}
	return results
}

func putAndGetAMegabyte(ctx context.Context, c proxyClient) error {
	kv, value := stub.NewKVClient(c.grpc), strings.Repeat("v", 1<<20)
	if _, err := kv.Put(ctx, &pb.PutRequest{Key: []byte("g"), Value: []byte(value)}); err != nil {
		return err
	}
	read, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("g")})
	if err == nil && string(read.Kvs[0].Value) != value {
		return errors.New("another value was read")
	}
	return err
}

func watchOverGRPC(ctx context.Context, c proxyClient) error {
	watch, err := stub.NewWatchClient(c.grpc).Watch(ctx)
	if err != nil {
		return err
	}
	_ = watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{ // Recv returns the error
		CreateRequest: &pb.WatchCreateRequest{Key: []byte("w")}}})
	if _, err = watch.Recv(); err != nil {
		return err
	}
	if _, err = stub.NewKVClient(c.grpc).Put(ctx, &pb.PutRequest{Key: []byte("w")}); err != nil {
		return err
	}
	_, err = watch.Recv()
	return err
}

func getAnErrorOverGRPC(ctx context.Context, c proxyClient) error {
	if _, err := stub.NewKVClient(c.grpc).Put(ctx, &pb.PutRequest{}); rpctypes.Error(err) != rpctypes.ErrEmptyKey {
		return fmt.Errorf("a put without a key: %v", err)
	}
	return nil
}

// httpUse returns a request that works if a line of its response contains want.
func httpUse(method, path, body, want string) func(context.Context, proxyClient) error {
	return func(ctx context.Context, c proxyClient) error {
		request, err := http.NewRequestWithContext(ctx, method, c.url+path, strings.NewReader(body))
		if err != nil {
			return err
		}
		// Unlike a Transport, a single connection does not retry a refused request.
		conn, err := c.http.NewClientConn(ctx, request.URL.Scheme, request.URL.Host)
		if err != nil {
			return err
		}
		defer conn.Close()
		response, err := conn.RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		for lines := bufio.NewScanner(response.Body); response.StatusCode < 300 && lines.Scan(); {
			if strings.Contains(lines.Text(), want) {
				return nil
			}
		}
		rest, _ := io.ReadAll(io.LimitReader(response.Body, 200))
		return fmt.Errorf("%s, without %s: %q", response.Status, want, rest)
	}
}
