package inside

import (
	"bufio"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/trace/trail"
)

func TestHopsAreSentWhileAClientReadsThem(t *testing.T) {
	recorder := &trail.Recorder{Member: "m1"}
	server := httptest.NewServer(trailHandler(recorder))
	defer server.Close()
	recorder.Hook(hop.Saved, hop.IDs{Index: 1}) // No client is reading yet, so this hop is dropped.
	answer, err := http.Get(server.URL)
	require.NoError(t, err)
	recorder.Hook(hop.Saved, hop.IDs{Index: 2})
	line, err := bufio.NewReader(answer.Body).ReadBytes('\n')
	require.NoError(t, err)
	var heard hop.Hop
	require.NoError(t, json.Unmarshal(line, &heard))
	require.Equal(t, "m1", heard.Member)
	require.Equal(t, hop.IDs{Index: 2}, heard.IDs)

	// Only one client may read the hops at a time.
	another, err := http.Get(server.URL)
	require.NoError(t, err)
	require.NoError(t, another.Body.Close())
	require.Equal(t, http.StatusConflict, another.StatusCode)
	require.NoError(t, answer.Body.Close())
}
