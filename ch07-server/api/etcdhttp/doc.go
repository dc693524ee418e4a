// Package etcdhttp serves the paths on the client URLs that are not part of the v2 or v3 API:
// health checks, the version, metrics and debugging (book §7.3.2).
//
// This package is separate from v2http, which is an API for applications and can be disabled. The
// paths here are for operators, load balancers, the kubelet and monitoring, and are always
// available. The response text is the same as etcd's, byte for byte, because probes match on it.
//
//	/version           GET  {"etcdserver":"3.4.45","etcdcluster":"3.4.0"}
//	/health            GET  200 {"health":"true"} or 503 {"health":"false"}
//	/livez, /readyz    GET  200 "ok" or 503 and the checks that failed
//	/metrics           any  metrics in the Prometheus text format
//	/debug/vars        GET  memory statistics, the command line and the Raft status, as JSON
//	/config/local/log  PUT  {"Level":"DEBUG"} changes the log level
//
// The three health checks answer different questions:
//
//	/livez   Is the process alive? If not, restart it.
//	/readyz  Should this member get traffic? If not, use another member and wait.
//	/health  Is the cluster healthy? If not, call an operator.
//
// A member that cannot reach a majority still counts as alive. It must not be killed, because the
// others will need it when they come back.
//
// Start reading with handler.go, which registers the paths. The health checks are in health.go and
// the debugging aids in debug.go. Finally, limit_hosts.go keeps out scripts on other sites' web
// pages.
package etcdhttp
