package peerhttp

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// The keys of a lease can exceed the usual size limit of a response, and yet all of them must arrive.
func TestAllKeysOfALeaseArrive(t *testing.T) {
	told := &pb.LeaseTimeToLiveResponse{ID: 7}
	for range 100 {
		told.Keys = append(told.Keys, bytes.Repeat([]byte("k"), 100<<10))
	}
	leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		b, _ := told.MarshalVT()
		_, _ = w.Write(b)
	}))
	defer leader.Close()
	var answer pb.LeaseTimeToLiveResponse
	require.NoError(t, Ask(t.Context(), leader.Client(), leader.URL, nil, &answer))
	require.Len(t, answer.Keys, len(told.Keys))
}
