package corruption

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
)

// The hashes that a member can report in TestTheInitialCheck.
var (
	same      = peerhttp.Hash{Sum: 1, Revision: 9, CompactRevision: 3}
	other     = peerhttp.Hash{Sum: 2, Revision: 9, CompactRevision: 3}
	third     = peerhttp.Hash{Sum: 3, Revision: 9, CompactRevision: 3}
	compacted = peerhttp.Hash{Sum: 4, Revision: 9, CompactRevision: 8} // It cannot be compared with the rest.
)

// scriptedPeer reports its hashes one after the other, and then repeats the last one.
type scriptedPeer struct {
	peerhttp.Member
	hashes []peerhttp.Hash
}

func (p *scriptedPeer) HashHere(int64) (peerhttp.Hash, error) {
	hash := p.hashes[0]
	if len(p.hashes) > 1 {
		p.hashes = p.hashes[1:]
	}
	return hash, nil
}

// peersByHost passes each request to the handler of its host.
type peersByHost map[string]http.Handler

func (p peersByHost) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	p[r.URL.Hostname()].ServeHTTP(w, r)
	return w.Result(), nil
}

// ownStore is a fake store that always reports the hash in the variable same.
type ownStore struct {
	mvcc.KV
	keys int64
}

func (ownStore) Rev() int64 { return same.Revision }

func (ownStore) HashByRev(int64) (sum uint32, revision, compactRevision int64, err error) {
	return same.Sum, same.Revision, same.CompactRevision, nil
}

func (s ownStore) Range(interval.Interval, mvcc.RangeOptions) (mvcc.RangeResult, error) {
	return mvcc.RangeResult{Count: s.keys}, nil
}

// Member m1 may start only if its hash agrees with the majority's. If both peers agree on another hash, m1 gives
// up immediately. If the difference is less certain, m1 first waits and asks again. It also waits if its store has
// no keys, because etcd 3.4 reports a temporary hash while it compacts such a store.
func TestTheInitialCheck(t *testing.T) {
	type hashes = []peerhttp.Hash

	// Each row lists the successive hashes that m2 and m3 report. The hash "same" equals that of m1, and "other" and
	// "third" differ from it. The hash "compacted" cannot be compared, so the peer's previous hash still counts.
	for _, row := range []struct {
		name          string
		keys          int64
		m2, m3        hashes
		starts, waits bool
	}{
		{name: "all agree", keys: 1, m2: hashes{same}, m3: hashes{same}, starts: true},
		{name: "the others agree with each other", keys: 1, m2: hashes{other, compacted}, m3: hashes{other, compacted}},
		{name: "one other member differs", keys: 1, m2: hashes{same}, m3: hashes{other}, starts: true},
		{
			name:  "all differ, and then compact",
			keys:  1,
			m2:    hashes{other, compacted},
			m3:    hashes{third, compacted},
			waits: true,
		},
		{
			name:  "the only comparable member differs, and then compacts",
			keys:  1,
			m2:    hashes{other, compacted},
			m3:    hashes{compacted},
			waits: true,
		},
		{name: "a 3.4 member is compacting", m2: hashes{other, same}, m3: hashes{compacted}, starts: true, waits: true},
		{
			name:   "two 3.4 members are compacting",
			m2:     hashes{other, same},
			m3:     hashes{other, same},
			starts: true,
			waits:  true,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				lg := slog.New(slog.DiscardHandler)
				urls := map[string][]string{
					"m1": {"http://m1:2380"}, "m2": {"http://m2:2380"}, "m3": {"http://m3:2380"},
				}
				cluster, err := membership.NewClusterFromURLsMap(lg, "test", urls)
				require.NoError(t, err)
				peers := peersByHost{
					"m2": peerhttp.NewPeerHandler(lg, cluster, &scriptedPeer{hashes: row.m2}, nil),
					"m3": peerhttp.NewPeerHandler(lg, cluster, &scriptedPeer{hashes: row.m3}, nil),
				}
				c := &Checker{
					Log: lg, ID: cluster.MemberByName("m1").ID, Cluster: cluster, KV: ownStore{keys: row.keys},
					Client: &http.Client{Transport: peers}, RetryDelay: time.Minute,
				}

				began := time.Now()
				err = c.CheckBeforeServing(t.Context(), time.Second)
				require.Equal(t, row.starts, err == nil, "the result is: %v", err)
				require.Equal(t, row.waits, time.Since(began) > 0)
			})
		})
	}
}
