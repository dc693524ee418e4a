package peerhttp

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch06-storage/mvcc"
)

// hashed is a fake member that reports the hashes that the test gives it.
type hashed struct {
	Member
	hashes map[int64]Hash
	err    error // for all other revisions
}

func (h hashed) HashHere(revision int64) (Hash, error) {
	if hash, ok := h.hashes[revision]; ok {
		return hash, nil
	}
	return Hash{}, h.err
}

// The /members/hashkv handler must respond as etcd 3.4.23 does with --logger=zap. The client function AskHash must
// turn those responses into a hash or an error.
func TestPeersServeAndFetchHashes(t *testing.T) {
	// The member has a hash for revision 3, and returns err for any other revision. Its cluster ID, recorded.id,
	// is 257ba440f5157e3.
	member := hashed{
		hashes: map[int64]Hash{3: {Sum: 4113788180, Revision: 5, CompactRevision: -1}}, err: mvcc.ErrFutureRev,
	}
	h := NewPeerHandler(nil, recorded, member, nil)

	// The second column is the cluster ID that the request carries, if any.
	for _, c := range []struct {
		method, cluster, body string
		status                int
		response              string
	}{
		{"GET", "", `{"revision":3}`, 200, `{"header":{"revision":5},"hash":4113788180,"compact_revision":-1}`},
		{"GET", "257ba440f5157e3", `{"revision":3}`, 200,
			`{"header":{"revision":5},"hash":4113788180,"compact_revision":-1}`},
		{"GET", "77", `{"revision":3}`, 412, "cluster ID mismatch\n"},
		{"GET", "", `{"revision":99}`, 400, "mvcc: required revision is a future revision\n"},
		{"GET", "", `{`, 400, "error unmarshalling request\n"},
		{"GET", "", `{"revision":3` + strings.Repeat(" ", maxHashMessage) + `}`, 400, "error reading body\n"},
		{"POST", "", `{"revision":3}`, 405, "Method Not Allowed\n"},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(c.method, "/members/hashkv", strings.NewReader(c.body))
		r.Header.Set(clusterIDHeader, c.cluster)
		h.ServeHTTP(w, r)
		require.Equal(t, c.status, w.Code, "%.40s", c.body)
		require.Equal(t, c.response, w.Body.String())
	}

	server := httptest.NewServer(h)
	defer server.Close()
	hash, err := AskHash(t.Context(), http.DefaultClient, server.URL, recorded.id, 3)
	require.NoError(t, err)
	require.Equal(t, member.hashes[3], hash)
	_, err = AskHash(t.Context(), http.DefaultClient, server.URL, recorded.id, 99)
	require.Equal(t, mvcc.ErrFutureRev, err)
	_, err = AskHash(t.Context(), http.DefaultClient, server.URL, 7, 3) // 7 is the ID of another cluster.
	require.ErrorContains(t, err, "cluster ID mismatch")
}
