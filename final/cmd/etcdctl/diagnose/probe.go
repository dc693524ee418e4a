package diagnose

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"insideetcd/ch08-client/clientv3"
)

// identify describes why gRPC could not use an endpoint, and how to fix the problem. If the error
// suggests a wrong port or scheme, identify probes the endpoint to find out what is really listening there.
func (v *visit) identify(ctx context.Context, failure *clientv3.EndpointError) (seen, advice string) {
	seen, advice = failure.Err.Error(), Advice(failure)
	switch {
	case errors.Is(failure, clientv3.ErrNotHTTP2):
		if name, urls := v.peerPort(ctx); name != "" {
			return "this is the peer port of " + name, endpointsFlag(urls)
		}
		if resp, _, err := v.get(ctx, v.scheme(), "/"); err == nil && resp.Header.Get("Server") != "" {
			seen += fmt.Sprintf(" (%s)", resp.Header.Get("Server"))
		}
	case errors.Is(failure, clientv3.ErrWantsTLS):
		if v.speaksTLS(ctx) {
			return "the server wants TLS", "--endpoints=https://" + v.address() + " --cacert=FILE"
		}
	case errors.Is(failure, clientv3.ErrNoTLS):
		if _, _, err := v.get(ctx, "http", "/version"); err == nil {
			advice = "--endpoints=http://" + v.address() + ", without --cacert, --cert and --key"
			return "the server does not speak TLS on this port", advice
		}
	}
	return seen, advice
}

func (v *visit) scheme() string {
	if v.secure() {
		return "https"
	}
	return "http"
}

// peerPort checks whether the endpoint is a member's peer port, by requesting the list of members
// that etcd serves on that port. If the endpoint is a peer port, peerPort returns the member's name and
// client URLs. Otherwise it returns an empty name.
func (v *visit) peerPort(ctx context.Context) (name string, clientURLs []string) {
	_, body, err := v.get(ctx, v.scheme(), "/members")
	if err != nil {
		return "", nil
	}
	var members []struct {
		Name                 string
		PeerURLs, ClientURLs []string
	}
	if json.Unmarshal(body, &members) != nil || len(members) == 0 {
		return "", nil
	}

	for _, m := range members {
		if hasAddress(m.PeerURLs, v.address()) {
			return m.Name, m.ClientURLs
		}
	}

	// The member advertises a different peer address, so we cannot tell which member it is.
	return "a member", members[0].ClientURLs
}

// speaksTLS reports whether the endpoint responds to a TLS handshake. Rejecting the handshake with a
// TLS alert counts as a response.
func (v *visit) speaksTLS(ctx context.Context) bool {
	ctx, cancel := v.withTimeout(ctx)
	defer cancel()

	// No data is sent over this connection, so there is no need to verify the server.
	dialer := &tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(ctx, "tcp", v.address())
	if err == nil {
		_ = conn.Close()
	}
	return err == nil || strings.Contains(err.Error(), "remote error: tls")
}

// get sends an HTTP GET request to the endpoint, and returns the response and the first MiB of its
// body. All of etcd's HTTP pages are smaller than that limit.
func (v *visit) get(ctx context.Context, scheme, path string) (*http.Response, []byte, error) {
	ctx, cancel := v.withTimeout(ctx)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+v.address()+path, nil)
	if err != nil {
		return nil, nil, err
	}

	transport := &http.Transport{TLSClientConfig: v.cfg.TLS.Clone(), DisableKeepAlives: true}
	resp, err := transport.RoundTrip(request)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	return resp, body, err
}

const (
	// maxSkew is the largest acceptable difference between the server's clock and the local one. The
	// limit is generous because the server's time comes from the HTTP Date header, which is rounded to
	// seconds and takes time to arrive.
	maxSkew = 5 * time.Second

	// expiresSoon is how long before a certificate expires the diagnosis starts to warn about it.
	expiresSoon = 30 * 24 * time.Hour

	// maxFsync is the fsync time above which a disk is considered slow. It equals the default
	// heartbeat interval, because a leader with a slower disk sends its heartbeats late.
	maxFsync = 100 * time.Millisecond
)

// machine checks the member's certificate, clock and disk, using a single HTTP request for /metrics.
// It skips any check for which it cannot get the data, for example because the endpoint is a Unix
// socket or the metrics are served on another port.
func (v *visit) machine(ctx context.Context) bool {
	if strings.HasPrefix(v.endpoint, "unix") {
		return true
	}
	resp, body, err := v.get(ctx, v.scheme(), "/metrics")
	if err != nil {
		return true
	}

	if resp.TLS != nil && len(resp.TLS.PeerCertificates) > 0 {
		expiry := resp.TLS.PeerCertificates[0].NotAfter
		if time.Until(expiry) < expiresSoon {
			v.add("certificate", Warning, "the server's certificate expires on "+formatTime(expiry),
				"issue a new one; the server reloads --cert-file automatically")
		}
	}

	if serverTime, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		skew := time.Until(serverTime).Round(time.Second)
		if skew.Abs() > maxSkew {
			v.add("clock", Failed, fmt.Sprintf("differs from this machine's by %s", skew),
				"synchronize both with a time server: timedatectl set-ntp true")
		} else {
			v.ok("clock", "agrees with this machine's")
		}
	}

	if p99, ok := fsyncTime(string(body)); ok {
		if p99 > maxFsync {
			v.add("disk", Warning, "more than 1% of the log's fsyncs take longer than "+maxFsync.String(),
				"move --data-dir to a faster disk, or to one that only etcd uses")
		} else {
			v.ok("disk", "99%% of the log's fsyncs take at most %s", p99)
		}
	}
	return true
}

// fsyncTime returns the 99th percentile of the member's WAL fsync durations since it started, given
// the text of its /metrics page. The metrics contain only a histogram, so the result is rounded up to
// the upper bound of a bucket. The boolean result is false if no fsyncs have been recorded.
func fsyncTime(metrics string) (time.Duration, bool) {
	type bucket struct{ bound, count float64 }
	var buckets []bucket
	for line := range strings.Lines(metrics) {
		rest, found := strings.CutPrefix(line, `etcd_disk_wal_fsync_duration_seconds_bucket{le="`)
		if !found {
			continue
		}
		boundText, countText, _ := strings.Cut(rest, `"} `)
		bound, boundErr := strconv.ParseFloat(boundText, 64)
		count, countErr := strconv.ParseFloat(strings.TrimSpace(countText), 64)
		if boundErr == nil && countErr == nil {
			buckets = append(buckets, bucket{bound, count})
		}
	}
	if len(buckets) == 0 || buckets[len(buckets)-1].count == 0 {
		return 0, false
	}

	// The counts are cumulative, so the last bucket holds the total.
	enough := 0.99 * buckets[len(buckets)-1].count
	i := slices.IndexFunc(buckets, func(b bucket) bool { return b.count >= enough })
	if math.IsInf(buckets[i].bound, 1) {
		return math.MaxInt64, true
	}
	return time.Duration(buckets[i].bound * float64(time.Second)), true
}
