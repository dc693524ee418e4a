package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// accepted lists every supported flag of etcd 3.3 to 3.7, with a value other than its default. Each line
// is a separate command line.
const accepted = `
--name=m1 --initial-cluster=m1=http://localhost:2380
--data-dir=d
--wal-dir=w
--snapshot-count=10000
--snapshot-catchup-entries=100
--heartbeat-interval=50
--election-timeout=5000
--initial-election-tick-advance=false
--listen-peer-urls=http://127.0.0.1:12380
--listen-client-urls=http://127.0.0.1:12379 --advertise-client-urls=http://10.0.0.1:12379
--listen-client-http-urls=http://127.0.0.1:12381
--listen-metrics-urls=http://127.0.0.1:2381
--initial-advertise-peer-urls=http://10.0.0.1:2380
--initial-cluster-state=existing
--initial-cluster-token=t
--strict-reconfig-check=false
--pre-vote
--force-new-cluster
--max-snapshots=7
--max-wals=7
--quota-backend-bytes=8589934592
--backend-batch-interval=7ms
--backend-batch-limit=7
--backend-bbolt-freelist-type=array
--experimental-backend-bbolt-freelist-type=array
--bootstrap-defrag-threshold-megabytes=7
--experimental-bootstrap-defrag-threshold-megabytes=7
--unsafe-no-fsync
--auto-compaction-mode=revision --auto-compaction-retention=1000
--compaction-batch-limit=7
--experimental-compaction-batch-limit=7
--compaction-sleep-interval=7ms
--experimental-compaction-sleep-interval=7ms
--max-txn-ops=1024
--max-request-bytes=10485760
--max-concurrent-streams=7
--grpc-keepalive-min-time=7s
--grpc-keepalive-interval=7s
--grpc-keepalive-timeout=7s
--cors=http://a.example
--host-whitelist=a.example,b.example
--enable-v2
--enable-grpc-gateway=false
--enable-pprof
--metrics=extensive
--cert-file=c --key-file=k --trusted-ca-file=a --client-cert-auth --client-crl-file=r --client-cert-allowed-hostname=h --listen-metrics-urls=https://127.0.0.1:1
--auto-tls
--peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=a --peer-client-cert-auth --peer-crl-file=r --peer-cert-allowed-cn=n --listen-peer-urls=https://127.0.0.1:1
--peer-client-cert-file=c --peer-client-key-file=k
--peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=a --peer-cert-allowed-hostname=h --listen-peer-urls=https://127.0.0.1:1
--peer-skip-client-san-verification
--experimental-peer-skip-client-san-verification
--peer-auto-tls
--self-signed-cert-validity=7
--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305
--tls-min-version=TLS1.3
--tls-max-version=TLS1.2
--auth-token=jwt,sign-method=HS256,priv-key=k
--auth-token-ttl=7
--bcrypt-cost=4
--logger=zap
--log-outputs=stdout
--log-output=stdout
--log-level=panic
--log-format=json
--debug
--feature-gates=InitialCorruptCheck=true,LeaseCheckpoint=true
--experimental-initial-corrupt-check
--experimental-corrupt-check-time=4h
--corrupt-check-time=4h
--experimental-compact-hash-check-enabled
--experimental-compact-hash-check-time=7s
--compact-hash-check-time=7s
--experimental-enable-lease-checkpoint --experimental-enable-lease-checkpoint-persist
--experimental-watch-progress-notify-interval=5s
--watch-progress-notify-interval=5s
--experimental-warning-apply-duration=7s
--warning-apply-duration=7s
--experimental-warning-unary-request-duration=7s
--warning-unary-request-duration=7s
`

// withoutEffect lists the flags that are accepted with a warning.
const withoutEffect = `
--client-cert-file=c --client-key-file=k
--discovery-fallback exit
--discovery-proxy http://a
--discovery-dial-timeout=7s
--discovery-request-timeout=7s
--discovery-keepalive-time=7s
--discovery-keepalive-timeout=7s
--discovery-insecure-transport=false
--discovery-insecure-skip-tls-verify
--discovery-cert=c --discovery-key=k --discovery-cacert=a
--discovery-user=u --discovery-password=p
--proxy-failure-wait 7
--proxy-refresh-interval=7
--proxy-dial-timeout=7
--proxy-write-timeout=7
--proxy-read-timeout=7
--v2-deprecation=write-only
--socket-reuse-address
--log-package-levels=etcdserver=DEBUG
--log-rotation-config-json={"maxsize":100}
--downgrade-check-time=7s
--experimental-downgrade-check-time=7s
--experimental-txn-mode-write-with-shared-buffer=false
--distributed-tracing-address=a
--distributed-tracing-service-name=a
--distributed-tracing-instance-id=a
--distributed-tracing-sampling-rate=7
--experimental-distributed-tracing-address=a
--experimental-distributed-tracing-service-name=a
--experimental-distributed-tracing-instance-id=a
--experimental-distributed-tracing-sampling-rate=7
--cluster-active-size=7 --cluster-remove-delay=7 --cluster-sync-interval=7 --config=f --force --max-result-buffer=7
--max-retry-attempts=7 --peer-heartbeat-interval=7 --peer-election-timeout=7 --retry-interval=7 --snapshot -v -vv
`

// refused lists the flags that keep the server from starting.
const refused = `
--discovery=http://a
--discovery-srv=a.example
--discovery-srv-name=a
--discovery-token=t
--discovery-endpoints=a
--proxy=on
--ca-file=a
--peer-ca-file=a
--max-learners=2
--memory-mlock
--experimental-memory-mlock
--socket-reuse-port
--raft-read-timeout=7s
--raft-write-timeout=7s
--enable-log-rotation
--enable-distributed-tracing
--experimental-enable-distributed-tracing
--experimental-enable-v2v3=/v2
--experimental-stop-grpc-service-on-defrag
--experimental-set-member-localaddr
--next-cluster-version-compatible
`

// lines splits each line of a table into command-line arguments.
func lines(table string) [][]string {
	var out [][]string
	for line := range strings.Lines(strings.TrimSpace(table)) {
		out = append(out, strings.Fields(line))
	}
	return out
}

func TestFlagsOfAllVersionsAreRecognized(t *testing.T) {
	for _, args := range lines(accepted) {
		o, err := parse(args, nil)
		require.NoError(t, err, args)
		require.Empty(t, o.warnings, args)
	}
	for _, args := range lines(withoutEffect) {
		o, err := parse(args, nil)
		require.NoError(t, err, args)
		require.Len(t, o.warnings, 1, args)
		require.Contains(t, o.warnings[0], "no effect here", args)
	}
	for _, args := range lines(refused) {
		_, err := parse(args, nil)
		require.ErrorContains(t, err, "not supported", args)
	}
}

// A single error must name all the flags that the operator has to remove.
func TestOneErrorNamesAllRefusedFlags(t *testing.T) {
	var all []string
	for _, args := range lines(refused) {
		all = append(all, args...)
	}
	_, err := parse(all, nil)
	for _, args := range lines(refused) {
		_, alone := parse(args, nil)
		named, _, _ := strings.Cut(strings.TrimPrefix(alone.Error(), "not supported: "), "; remove")
		require.ErrorContains(t, err, named, "one error must name every refused flag")
	}
	require.NotContains(t, err.Error(), "http://a", "values may be secret") // This is the value of --discovery.

	// Unknown flags are also reported together, and so are conflicting or invalid environment variables.
	_, err = parse([]string{"--bogus", "--name=a", "--other=7", "-third"}, nil)
	require.ErrorIs(t, err, errUsage)
	require.ErrorContains(t, err, "unknown flag: --bogus, --other, --third")
	_, err = parse([]string{"--name=a", "--data-dir=b"}, []string{"ETCD_NAME=a", "ETCD_DATA_DIR=b", "ETCD_MAX_WALS=x"})
	for _, name := range []string{"ETCD_NAME", "ETCD_DATA_DIR", "ETCD_MAX_WALS"} {
		require.ErrorContains(t, err, name)
	}
}
