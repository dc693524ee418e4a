package embed

import (
	"context"
	"fmt"
	"math"
	"net"
	"net/http"
	"net/http/pprof"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/api/v2auth"
	"insideetcd/ch07-server/api/v2http"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/gateway"
)

// gatewayBufferBytes is the buffer size, in each direction, of the in-memory connection from the JSON
// gateway to the gRPC server. The buffer does not limit the size of a message, since a writer waits for
// space.
const gatewayBufferBytes = 64 << 10

// protect wraps h in a handler that rejects requests from other sites' web pages. If Config.NoWebPages is
// not set, protect returns h unchanged.
func (e *Etcd) protect(h http.Handler) http.Handler {
	if e.cfg.NoWebPages {
		return etcdhttp.NoWebPages(e.cfg.logger(), h)
	}
	return h
}

// clientHTTP returns the handler for all requests to the client URLs other than gRPC calls.
func (e *Etcd) clientHTTP() http.Handler {
	v2Users := v2auth.NewStore(e.Server, v2auth.Options{
		Logger:            e.cfg.logger(),
		BcryptCost:        e.cfg.BcryptCost,
		TrustCertificates: e.cfg.ClientTLSInfo.ClientCertAuth,
	})

	mux := http.NewServeMux()
	mux.Handle("/", etcdhttp.NewHandler(e.cfg.logger(), e.Server))
	isRoot := func(r *http.Request) bool { return e.isRoot(r, v2Users) }
	if e.cfg.LogLevelVar != nil {
		mux.Handle(etcdhttp.LogLevelPath, etcdhttp.LogLevelHandler(e.cfg.logger(), e.cfg.LogLevelVar, isRoot))
	}
	if e.cfg.Inside != nil {
		mux.Handle(etcdhttp.InsidePath, etcdhttp.Inside(isRoot, e.cfg.Inside(e.Server)))
	}
	if e.cfg.EnablePprof {
		mux.HandleFunc("/debug/pprof/", pprof.Index)
		mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
		mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
		mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
		mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	}

	h := etcdhttp.CleanPaths(mux)
	if e.cfg.EnableV2 {
		h = e.withV2(v2Users, h)
	}
	if e.self != nil {
		// Allow twice the maximum request size, to cover base64 and field names. The extra 1 MiB lets a
		// request that is too large reach the server, which returns the error that clients expect.
		h = gateway.NewHandler(e.self, 2*int64(e.cfg.MaxRequestBytes)+1<<20, h)
	}
	return etcdhttp.Hosts(e.cfg.logger(), e.cfg.HostWhitelist, etcdhttp.CORS(e.cfg.CORS, h))
}

// isRoot reports whether r comes from the root user. If authentication is off, every request counts as
// coming from root. If v3 authentication is on, only the v3 root user counts, because anyone could make
// themselves the v2 root user while the v2 API is unprotected.
func (e *Etcd) isRoot(r *http.Request, v2Users *v2auth.Store) bool {
	if !e.Server.AuthEnabled() && e.cfg.EnableV2 && !v2Users.MayManage(r) {
		return false
	}

	c := auth.Credentials{Token: r.Header.Get("Authorization")}
	if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
		c.CommonName = r.TLS.VerifiedChains[0][0].Subject.CommonName
	}
	return e.Server.MustBeRoot(auth.WithCredentials(r.Context(), c)) == nil
}

// withV2 returns a handler that serves the v2 API, and passes all other requests to h.
func (e *Etcd) withV2(v2Users *v2auth.Store, h http.Handler) http.Handler {
	v2 := v2http.NewHandler(e.cfg.logger(), e.Server, v2Users, v2auth.NewHandler(v2Users), e.serving)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/v2/") {
			v2.ServeHTTP(w, r)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// dialSelf sets up the JSON gateway's connection to this server. Going through gRPC subjects the gateway's
// calls to the same checks and metrics as any other client's. The connection is in memory, so it needs no
// port and no client certificate. It is established on first use.
func (e *Etcd) dialSelf() (err error) {
	if !e.cfg.EnableGRPCGateway {
		return nil
	}

	listener := bufconn.Listen(gatewayBufferBytes)
	e.selfListener = listener
	e.self, err = grpc.NewClient("passthrough:///grpc",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return listener.DialContext(ctx)
		}),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(codec.Codec{}),
			grpc.MaxCallRecvMsgSize(math.MaxInt32), grpc.MaxCallSendMsgSize(math.MaxInt32)))
	if err != nil {
		return fmt.Errorf("connecting the JSON gateway: %w", err)
	}
	return nil
}

func (e *Etcd) closeSelf() {
	if e.self != nil {
		_ = e.self.Close() // no calls are in progress
	}
}
