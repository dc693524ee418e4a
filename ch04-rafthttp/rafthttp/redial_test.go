package rafthttp

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/memnet"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// A refused stream is dialed every defaultRetryInterval (100 ms), however long the peer has been refusing it
// (invariant 2 of streamReader). The streams therefore open within that time once the peer is ready.
func TestARefusedStreamIsDialedAtASteadyRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := start(t, n, 0xa), start(t, n, 0xb)
		defer stopAll(a, b)
		b.tr.AddPeer(a.id, []string{a.url()}) // a does not know b: 404
		time.Sleep(10 * time.Second)
		require.InDelta(t, 100, a.dialsOf("/raft/stream/msgapp/b"), 1)

		a.tr.AddPeer(b.id, []string{b.url()})
		synctest.Sleep(defaultRetryInterval)
		require.True(t, a.streaming(b))
	})
}

// A peer is down at first, which is no reason for a warning. It then starts as a member of another cluster, and
// keeps stopping and starting. Each side warns of the mismatch once.
func TestEachReasonForAnUnreachablePeerIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := start(t, n, 0xa), start(t, n, 0xb)
		defer stopAll(a, b)
		b.halt()
		b.tr.ClusterID = testCluster + 1
		a.tr.AddPeer(b.id, []string{b.url()})
		time.Sleep(time.Second + defaultRetryInterval/2) // so that the peer starts and stops between two dials
		require.NotContains(t, a.log.String(), "inactive")

		for range 10 {
			b.serve()
			a.send(b, pb.Message{Type: pb.MsgVote, Term: 1})
			time.Sleep(time.Second)
			b.halt()
			time.Sleep(time.Second)
		}
		for _, m := range []*member{a, b} {
			require.Equal(t, 1, strings.Count(m.log.String(), "cluster ID mismatch"), m.log.String())
		}
	})
}

// Before etcd 2.1, the URL path of a stream had a different meaning, so status 200 alone does not prove that a
// stream is open. The response must also carry a version of at least 2.1.0. The peer counts as active only if
// its stream was accepted.
func TestAStreamFromAnOldServerIsRefused(t *testing.T) {
	for _, c := range []struct {
		version  string
		accepted bool
	}{{"", false}, {"2.0.9", false}, {"no version", false}, {"2.1.0", true}, {"3.4.23", true}} {
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			a := start(t, n, 0xa)
			defer a.stop()
			l, err := n.Host("old").Listen("old:1")
			require.NoError(t, err)
			server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if c.version != "" {
					w.Header().Set(versionHeader, c.version)
				}
				w.WriteHeader(http.StatusOK)
				_ = http.NewResponseController(w).Flush()
				<-r.Context().Done()
			})}
			go func() { _ = server.Serve(l) }()
			defer server.Close()
			a.tr.AddPeer(0xb, []string{"http://old:1"})
			time.Sleep(time.Second)
			require.Equal(t, c.accepted, !a.tr.ActiveSince(0xb).IsZero(),
				"a stream from a server of version %q", c.version)
		})
	}
}
