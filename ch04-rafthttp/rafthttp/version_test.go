package rafthttp

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A versionWriter replaces the version in the header of a response.
type versionWriter struct {
	http.ResponseWriter
	version string
}

func (w versionWriter) WriteHeader(status int) {
	w.Header().Set(versionHeader, w.version)
	w.ResponseWriter.WriteHeader(status)
}

func (w versionWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// claimVersion makes m's requests to other, and its responses, look like those of the given etcd version.
func (m *member) claimVersion(version string, other *member) {
	own, others := m.server.Handler, other.server.Handler
	m.server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		own.ServeHTTP(versionWriter{w, version}, r)
	})
	other.server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set(versionHeader, version)
		others.ServeHTTP(w, r)
	})
}

// A peer's messages arrive on a stream that this member has dialed or, failing that, in the peer's requests.
// If the peer runs etcd 3.6 or later, both must be refused, and the log must tell the operator how to remove
// that peer.
func TestNoMessageIsAcceptedFromAPeerThatIsTooNew(t *testing.T) {
	for version, isAccepted := range map[string]bool{"3.5.33": true, "3.6.0": false, "3.7.5": false} {
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			a, b := start(t, n, 0xa), start(t, n, 0xb)
			defer stopAll(a, b)
			b.claimVersion(version, a)
			connectAll(a, b)

			for range 10 {
				time.Sleep(time.Second)
				b.send(a, pb.Message{Type: pb.MsgProp})
			}
			synctest.Wait()

			if isAccepted {
				require.Len(t, a.received(), 10, version)
				return
			}
			require.Empty(t, a.received(), version)
			require.Contains(t, a.log.String(), "etcdctl member remove")
		})
	}
}
