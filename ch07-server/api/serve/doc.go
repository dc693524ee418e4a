// Package serve runs the gRPC and HTTP servers on a member's listeners (book §7.3.2). It owns the
// sockets and their goroutines, and knows nothing about keys or Raft.
//
//	client URL ──▶ listener ──▶ first bytes? ── a gRPC client ───▶ gRPC ◀──────────────────┐ application/grpc
//	                                         └─ anything else ───▶ net/http: /health … ────┘
//	peer URL ────▶ listener ──────────────────────────────────────▶ net/http: /members /version
//	metrics URL ─▶ listener ──────────────────────────────────────▶ net/http: /health /metrics
//
// A single client port serves both gRPC and HTTP, because clients, load balancers and curl all use
// the same address. The first bytes of a connection decide where it goes. A gRPC client is handed
// to grpc-go's own transport, because a call through the HTTP/2 server in net/http takes more than
// twice the CPU time. Everything else goes to net/http. There each request is routed by its content
// type, because a proxy may send both kinds on one connection.
//
// Start reading with server.go, which has the [Server] for clients. Then split.go divides one
// listener between two protocols, protocol.go recognizes those protocols, and ports.go has the
// servers for peers and for monitoring.
package serve
