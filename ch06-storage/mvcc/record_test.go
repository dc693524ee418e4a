package mvcc

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestARevisionParsesAsItself(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rev := Revision{
			Main:      rapid.Int64Min(1).Draw(t, "main"),
			Sub:       rapid.Int32Min(0).Draw(t, "sub"),
			Tombstone: rapid.Bool().Draw(t, "tombstone"),
		}
		got, err := ParseRevision(rev.AppendTo(nil))
		require.NoError(t, err)
		require.Equal(t, rev, got)
	})
}

// On disk, a revision is the main part in eight big-endian bytes, an underscore, and the sub part in eight
// more bytes. A deletion adds a "t", for tombstone.
func TestRevisionBytes(t *testing.T) {
	put := Revision{Main: 7, Sub: 2}.AppendTo(nil)
	require.Equal(t, "\x00\x00\x00\x00\x00\x00\x00\x07_\x00\x00\x00\x00\x00\x00\x00\x02", string(put))
	require.Equal(t, string(put)+"t", string(Revision{Main: 7, Sub: 2, Tombstone: true}.AppendTo(nil)))
}

func TestByteOrderIsRevisionOrder(t *testing.T) {
	draw := rapid.Custom(func(t *rapid.T) Revision {
		return Revision{Main: rapid.Int64Min(0).Draw(t, "main"), Sub: rapid.Int32Min(0).Draw(t, "sub")}
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := draw.Draw(t, "a"), draw.Draw(t, "b")
		require.Equal(t, a.Compare(b), bytes.Compare(a.AppendTo(nil), b.AppendTo(nil)))
	})
}

// A valid revision has eight bytes for the main part, an underscore, eight bytes for the sub part, and a "t"
// if it is a tombstone. Each case breaks that format in one way.
func TestParseRevisionRefusesEverythingElse(t *testing.T) {
	good := Revision{Main: 7, Sub: 2}.AppendTo(nil)
	change := func(at int, to byte) []byte { b := bytes.Clone(good); b[at] = to; return b }
	for name, b := range map[string][]byte{
		"empty": {}, "short": good[:16], "long": append(bytes.Clone(good), "tt"...),
		"other mark": append(bytes.Clone(good), 'x'), "other separator": change(8, '-'),
		"negative main": change(0, 0xff), "negative sub": change(9, 0xff), "sub beyond 31 bits": change(12, 1),
	} {
		_, err := ParseRevision(b)
		require.Error(t, err, name)
	}
}
