package snap

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

// pages is a fake database that writes its content one page at a time.
type pages struct {
	content  []byte
	announce int64
	fail     error // returned by WriteTo after the content
	closing  error
	closed   int
}

func (p *pages) Size() int64 { return p.announce }

func (p *pages) WriteTo(w io.Writer) (n int64, err error) {
	for b := p.content; len(b) > 0; {
		k, err := w.Write(b[:min(len(b), 4096)])
		n, b = n+int64(k), b[k:]
		if err != nil {
			return n, err
		}
	}
	return n, p.fail
}

func (p *pages) Close() error { p.closed++; return p.closing }

func database(n int) *pages {
	return &pages{content: bytes.Repeat([]byte("bolt"), n/4), announce: int64(n)}
}

func TestADatabaseIsReadAsItWasWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := database(100_000)
		s := NewDBStream(db)
		require.NoError(t, iotest.TestReader(s, db.content))

		// Closing the stream twice must close the database only once.
		require.NoError(t, s.Close())
		require.NoError(t, s.Close())
		require.Equal(t, 1, db.closed)
	})
}

// The test streams one member's database into another member's file, as a snapshot transfer does.
func TestADatabaseIsSentToAnotherMember(t *testing.T) {
	db := database(100_000)
	stream := NewDBStream(db)
	s := New(quiet, t.TempDir())
	n, err := s.SaveDBFrom(stream, 9)
	require.NoError(t, err)
	require.NoError(t, stream.Close())
	require.Equal(t, db.Size(), n)
	path, err := s.DBFilePath(9)
	require.NoError(t, err)
	require.Equal(t, string(db.content), content(t, path))
}

// A transfer fails if the database writes fewer or more bytes than its Size announced, or if it returns an
// error. The receiver must then keep no file.
func TestAStreamHasTheAnnouncedLength(t *testing.T) {
	broken := errors.New("page 7 has changed")
	for _, row := range []struct {
		name string
		edit func(*pages)
		want error
	}{
		{"too short", func(p *pages) { p.announce++ }, ErrStreamLength},
		{"too long", func(p *pages) { p.announce-- }, ErrStreamLength},
		{"unreadable", func(p *pages) { p.fail = broken }, broken},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db := database(8192)
				row.edit(db)
				s := NewDBStream(db)
				dir := t.TempDir()
				_, err := New(quiet, dir).SaveDBFrom(s, 1)
				require.ErrorIs(t, err, row.want)
				require.Empty(t, ls(t, dir), "the receiver keeps no file")
				require.NoError(t, s.Close())
				require.Equal(t, 1, db.closed)
			})
		})
	}
}

// The stream is closed after only some of its bytes have been read. Close must close the database and return
// the database's error, and later reads must fail.
func TestAStreamCanBeClosedEarly(t *testing.T) {
	for _, read := range []int{0, 1, 5000} {
		synctest.Test(t, func(t *testing.T) { // This fails if the stream leaks a goroutine.
			db := database(100_000)
			db.closing = errors.New("rollback failed")
			s := NewDBStream(db)
			_, err := io.ReadFull(s, make([]byte, read))
			require.NoError(t, err)
			require.ErrorIs(t, s.Close(), db.closing)
			require.Equal(t, 1, db.closed, "the transaction does not stay open")
			_, err = s.Read(make([]byte, 1))
			require.Error(t, err)
		})
	}
}
