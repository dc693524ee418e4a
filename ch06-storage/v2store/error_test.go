package v2store

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each of the 32 error codes must have a message, and the same HTTP status as in etcd, because clients depend on
// that status. The map lists the codes whose status is not 400.
func TestStatusCodesMatchEtcd(t *testing.T) {
	other := map[int]int{100: 404, 101: 412, 102: 403, 105: 412, 108: 403, 110: 401, 300: 500, 301: 500}
	for code := range codes {
		want, ok := other[code]
		if !ok {
			want = 400
		}
		e := NewError(code, "", 0)
		require.Equal(t, want, e.StatusCode(), "code %d", code)
		require.NotEmpty(t, e.Message, "code %d", code)
	}
	require.Len(t, codes, 32)
}

// An error's JSON is the body of the HTTP response. An empty cause is omitted. The test also checks the error's
// text, and that IsKeyNotFound recognizes a wrapped error.
func TestAnErrorEncodesAsItsResponse(t *testing.T) {
	body, err := json.Marshal(NewError(EcodeNotFile, "", 7))
	require.NoError(t, err)
	require.Equal(t, `{"errorCode":102,"message":"Not a file","index":7}`, string(body))
	wrapped := fmt.Errorf("apply: %w", NewError(EcodeKeyNotFound, "/a", 7))
	require.EqualError(t, wrapped, "apply: Key not found (/a)")
	require.True(t, IsKeyNotFound(wrapped))
	require.False(t, IsKeyNotFound(fmt.Errorf("other")))
}
