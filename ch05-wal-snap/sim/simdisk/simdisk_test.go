package simdisk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch05-wal-snap/fileutil"
)

// bench is a disk with one file on it.
type bench struct {
	*testing.T
	*Disk
	f fileutil.File
}

const path = "/d/f"

// newBench returns a disk with one empty file. The file and its directory already survive a power cut.
func newBench(t *testing.T, seed uint64) *bench {
	b := &bench{T: t, Disk: New(seed)}
	require.NoError(t, b.MkdirAll("/d"))
	b.reopen(os.O_RDWR | os.O_CREATE)
	require.NoError(t, b.SyncDir("/"))
	require.NoError(t, b.SyncDir("/d"))
	return b
}

func (b *bench) reopen(flag int) {
	var err error
	b.f, err = b.TryLockFile(path, flag, 0o600)
	require.NoError(b, err)
}

func (b *bench) write(s string, offset int64) {
	n, err := b.f.WriteAt([]byte(s), offset)
	require.NoError(b, err)
	require.Equal(b, len(s), n)
}

func (b *bench) content() string {
	c, err := fileutil.ReadFile(b, path)
	require.NoError(b, err)
	return string(c)
}

func (b *bench) names() (names []string) {
	entries, err := b.ReadDir("/d")
	require.NoError(b, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// outcomes runs story with many seeds and cuts the power after each run. It counts how often look
// returns each result.
func outcomes(t *testing.T, loss Loss, story func(*bench), look func(*bench) string) map[string]int {
	counts := map[string]int{}
	for seed := range uint64(200) {
		b := newBench(t, seed)
		story(b)
		b.Stop()
		b.PowerCut(loss)
		counts[look(b)]++
	}
	return counts
}

func TestWhatWasSyncedSurvives(t *testing.T) { // invariant 1
	for _, loss := range []Loss{InOrder, AnyOrder} {
		got := outcomes(t, loss, func(b *bench) {
			b.write("synced", 0)
			require.NoError(b, b.f.Datasync())
			b.write(" lost", 6)
		}, (*bench).content)
		for content := range got {
			require.Equal(t, "synced", content[:6], "invariant 1")
		}
		require.Greater(t, len(got), 1, "the unsynced bytes should survive only sometimes: %v", got)
	}
}

// The power fails during a write of three sectors. With InOrder, only a prefix of the sectors can
// survive. With AnyOrder, any subset can. The same goes for WholeSectors, which never keeps a part of a sector.
func TestSectorsSurviveIndependently(t *testing.T) {
	story := func(b *bench) {
		require.NoError(b, b.f.Preallocate(3*sectorBytes))
		require.NoError(b, b.f.Sync())
		b.write(string(bytes.Repeat([]byte("x"), 3*sectorBytes)), 0)
	}

	// look describes each sector as "+" if it survived, "-" if it was lost, and "~" if only a part survived.
	look := func(b *bench) (s string) {
		c := b.content()
		for i := range 3 {
			piece := c[i*sectorBytes : (i+1)*sectorBytes]
			switch n := len(piece) - len(bytes.TrimRight([]byte(piece), "\x00")); n {
			case 0:
				s += "+"
			case sectorBytes:
				s += "-"
			default:
				s += "~" // torn
			}
		}
		return s
	}
	inOrder := outcomes(t, InOrder, story, look)
	for _, s := range []string{"---", "+--", "++-", "+++"} {
		delete(inOrder, s)
	}
	for s := range inOrder {
		require.Contains(t, []string{"~--", "+~-", "++~"}, s, "nothing should survive after a torn sector")
	}
	require.NotEmpty(t, inOrder)
	any := outcomes(t, AnyOrder, story, look)
	whole := outcomes(t, WholeSectors, story, look)
	require.Len(t, whole, 8)
	for _, s := range []string{"---", "+--", "-+-", "--+", "++-", "+-+", "-++", "+++"} {
		require.NotZero(t, any[s], "%s in %v", s, any)
		require.NotZero(t, whole[s], "%s in %v", s, whole)
	}
}

// After a power cut, a sector holds one of the versions that it had since the last sync. Here those are "aa",
// "bb" and "bc". The second argument of write is the offset.
func TestASectorHoldsOneOfItsVersions(t *testing.T) {
	got := outcomes(t, AnyOrder, func(b *bench) {
		b.write("aa", 0)
		require.NoError(b, b.f.Sync())
		b.write("bb", 0)
		b.write("c", 1)
	}, (*bench).content)
	delete(got, "ba") // The write of "bb" may also be torn after its first byte.
	require.NotContains(t, got, "ac", "the second write must not survive without the first")
	require.Len(t, got, 3, "%v", got)
}

// A synced file is truncated and then extended again, without another sync. A power cut may undo the extension
// or both steps, but the extended part must never hold a mix of zeros and truncated data. Each of the file's
// three states must occur for some seed.
func TestTruncatedDataDoesNotReturn(t *testing.T) {
	got := outcomes(t, AnyOrder, func(b *bench) {
		b.write("abcdef", 0)
		require.NoError(b, b.f.Sync())
		require.NoError(b, b.f.Truncate(3))
		require.NoError(b, b.f.Preallocate(6))
	}, (*bench).content)
	want := map[string]int{"abcdef": got["abcdef"], "abc": got["abc"], "abc\x00\x00\x00": got["abc\x00\x00\x00"]}
	require.Equal(t, want, got)
	require.Len(t, got, 3)
}

// A power cut may undo a rename or the creation of a file, even if the files themselves were synced. Here "f"
// is renamed to "g", and "new" is created. Once the directory is synced, both changes survive for all 200
// seeds.
func TestNamesNeedTheirDirectorySynced(t *testing.T) {
	story := func(b *bench) {
		require.NoError(b, b.f.Sync())
		require.NoError(b, b.Rename(path, "/d/g"))
		g, err := b.OpenFile("/d/new", os.O_RDWR|os.O_CREATE, 0o600)
		require.NoError(b, err)
		require.NoError(b, g.Sync())
	}
	look := func(b *bench) string { return fmt.Sprint(b.names()) }
	got := outcomes(t, InOrder, story, look)
	require.Len(t, got, 4, "each change to the directory should survive independently: %v", got)
	for _, names := range []string{"[f]", "[g]", "[f new]", "[g new]"} {
		require.NotZero(t, got[names], names)
	}
	synced := outcomes(t, InOrder, func(b *bench) { story(b); require.NoError(b, b.SyncDir("/d")) }, look)
	require.Equal(t, map[string]int{"[g new]": 200}, synced)
}

// Restart simulates a killed process. Its open files stop working (invariant 3 of Disk) and its locks are
// released, but the next process still reads the unsynced data. After Stop, every call fails.
func TestAKilledProcessLosesNothingButItsLocks(t *testing.T) {
	b := newBench(t, 1)
	b.write("written", 0)
	_, err := b.TryLockFile(path, os.O_RDWR, 0)
	require.ErrorIs(t, err, fileutil.ErrLocked)
	b.Restart()
	_, err = b.f.WriteAt([]byte("x"), 0)
	require.ErrorIs(t, err, ErrStopped, "invariant 3")
	require.NoError(t, b.f.Close())
	b.reopen(os.O_RDWR)
	require.Equal(t, "written", b.content())
	b.Stop()
	require.ErrorIs(t, b.f.Sync(), ErrStopped)
	_, err = b.ReadDir("/d")
	require.ErrorIs(t, err, ErrStopped)
}

// A failed sync drops the dirty pages, so the next sync succeeds without writing anything. The failed sync
// may have written the data, so the data must survive a power cut for some seeds but not for all.
func TestASyncAfterAFailedSyncSavesNothing(t *testing.T) {
	kept := 0
	for seed := range uint64(50) {
		b := newBench(t, seed)
		b.write("data", 0)
		broken := errors.New("I/O error")
		b.SetBefore(func(c Call) error { return map[Op]error{Datasync: broken}[c.Op] })
		require.ErrorIs(t, b.f.Datasync(), broken)
		b.SetBefore(nil)
		require.NoError(t, b.f.Datasync())
		require.Equal(t, "data", b.content(), "the data should still be in the cache")
		b.PowerCut(InOrder)
		if b.content() == "data" {
			kept++
		}
	}
	require.Positive(t, kept)
	require.Less(t, kept, 50)
}

// All files share the 100 bytes of the disk, so only 70 bytes of a write at offset 30 fit. Removing the file
// frees its space for another one.
func TestAFullDiskReturnsENOSPC(t *testing.T) {
	b := newBench(t, 1)
	b.SetCapacity(100)
	require.NoError(t, b.f.Preallocate(60))
	n, err := b.f.WriteAt(make([]byte, 90), 30)
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.Equal(t, 70, n, "the part that fits should be written")
	other, err := b.OpenFile("/d/other", os.O_RDWR|os.O_CREATE, 0o600)
	require.NoError(t, err)
	require.ErrorIs(t, other.Preallocate(1), syscall.ENOSPC)
	require.NoError(t, b.Remove(path))
	require.NoError(t, other.Preallocate(100))
}

func TestTheSameSeedGivesTheSameDisk(t *testing.T) {
	run := func(extra bool) string {
		b := newBench(t, 7)
		// Another goroutine may create a file at any moment. That must not change the result.
		if extra {
			_, err := b.OpenFile("/d/0.tmp", os.O_CREATE|os.O_RDWR, 0)
			require.NoError(t, err)
		}
		b.write("something", 700)
		b.write("more", 100)
		b.PowerCut(AnyOrder)
		return b.content()
	}
	require.Equal(t, run(false), run(false))
	require.Equal(t, run(false), run(true))
}

// The simulated disk returns the errors of a real file system for missing and existing files, for a write to
// a read-only file, and for a second Close. A gap before a write reads as zeros, and RemoveAll removes a
// whole tree.
func TestBehavesAsAFileSystem(t *testing.T) {
	b := newBench(t, 1)
	_, err := b.OpenFile("/d/none", os.O_RDONLY, 0)
	require.ErrorIs(t, err, os.ErrNotExist)
	require.ErrorContains(t, err, filepath.FromSlash("/d/none"))
	_, err = b.OpenFile("/d", os.O_RDONLY, 0)
	require.Error(t, err)
	_, err = b.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0)
	require.ErrorIs(t, err, os.ErrExist)
	require.Error(t, b.MkdirAll(path+"/below"))
	require.Error(t, b.Remove("/d"), "a directory that is not empty cannot be removed")
	require.ErrorIs(t, b.Remove("/d/none"), os.ErrNotExist)
	require.NoError(t, b.RemoveAll("/none/at/all"))
	require.Error(t, b.Rename(path, "/f")) // A rename into another directory is not simulated.
	b.write("abc", 2)
	buf := make([]byte, 10)
	n, err := b.f.ReadAt(buf, 1)
	require.Equal(t, io.EOF, err)
	require.Equal(t, "\x00abc", string(buf[:n]))
	r, err := b.OpenFile(path, os.O_RDONLY, 0)
	require.NoError(t, err)
	_, err = r.WriteAt(buf, 0)
	require.ErrorIs(t, err, syscall.EBADF)
	require.NoError(t, r.Close())
	require.ErrorIs(t, r.Close(), os.ErrClosed)
	require.NoError(t, b.RemoveAll("/d"))
	entries, err := b.ReadDir("/")
	require.NoError(t, err)
	require.Empty(t, entries)
}

// After a failed sync, the cache cannot be trusted either. A page may be evicted before the next
// process reads it, and that process then sees the old content.
func TestAfterAFailedSyncTheOldContentMayReturn(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(50) {
		b := newBench(t, seed)
		b.write("old", 0)
		require.NoError(t, b.f.Datasync())
		b.write("new", 0)
		broken := errors.New("I/O error")
		b.SetBefore(func(c Call) error { return map[Op]error{Datasync: broken}[c.Op] })
		require.ErrorIs(t, b.f.Datasync(), broken)
		b.SetBefore(nil)
		b.Stop()
		b.f.Close()
		b.Restart()
		b.reopen(os.O_RDWR)
		seen[b.content()]++
	}
	require.Positive(t, seen["new"], "%v", seen)
	require.Positive(t, seen["old"], "%v", seen)
}
