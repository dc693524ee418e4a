package peerhttp

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// The headers are spelled out, because members of different releases have to agree on them.
func TestOriginsContradictEachOtherOnlyInWhatIsKnown(t *testing.T) {
	own := Origin{Kind: OriginRestored, Revision: 7}
	for _, peer := range []struct {
		kind, revision string
		contradicts    bool
	}{
		{"", "", false},
		{"of a later release", "8", false},
		{"restored", "0", false},
		{"restored", "7", false},
		{"restored", "70", true},
		{"empty", "0", true},
	} {
		other := ReadOrigin(http.Header{
			"X-Inside-Origin-Kind":     {peer.kind},
			"X-Inside-Origin-Revision": {peer.revision},
		})
		require.Equal(t, peer.contradicts, own.Contradicts(other), peer)
		require.Equal(t, peer.contradicts, other.Contradicts(own), peer)
	}
}
