package peerhttp

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Ask must return all keys of a lease even if the leader's response is very large. Here it is about 10 MB.
func TestAllKeysOfALeaseArrive(t *testing.T) {
	want := &pb.LeaseTimeToLiveResponse{ID: 7}
	for range 100 {
		want.Keys = append(want.Keys, bytes.Repeat([]byte("k"), 100<<10))
	}
	leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		b, _ := want.MarshalVT()
		_, _ = w.Write(b)
	}))
	defer leader.Close()
	var response pb.LeaseTimeToLiveResponse
	require.NoError(t, Ask(t.Context(), leader.Client(), leader.URL, nil, &response))
	require.Len(t, response.Keys, len(want.Keys))
}
