package snap

import (
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"insideetcd/ch01-intro/api/wire"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap/snappb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// ErrNoSnapshot: the directory has no snapshot that can be used. A member then starts from the
// beginning of its log.
var ErrNoSnapshot = errors.New("snap: no available snapshot")

const (
	snapSuffix   = ".snap"
	brokenSuffix = ".broken"

	// TempPrefix begins the name of a file that is still being written. Such a file that exists
	// at the start is left from a crash; it is never read.
	TempPrefix = "tmp"
)

// Snapshotter saves and loads the snapshot files of one directory. The databases that peers send
// with snapshots are in db.go.
//
// Invariants
//
//  1. A file whose name ends in .snap is complete and synced.
//  2. What Load returns has passed its checksum. A file that has not is renamed, so that it is
//     not read again, and kept for examination.
type Snapshotter struct {
	lg  *slog.Logger
	dir string
	fs  fileutil.FS

	mu       fileutil.Mutex // held while a .snap.db file is created or removed
	received uint64         // databases so far; gives each a temporary name of its own
}

// New returns a Snapshotter for dir, which must exist before the first SaveSnap.
func New(lg *slog.Logger, dir string) *Snapshotter { return NewOn(fileutil.OS, lg, dir) }

// NewOn is New on another file system.
func NewOn(fsys fileutil.FS, lg *slog.Logger, dir string) *Snapshotter {
	if lg == nil {
		lg = slog.Default()
	}
	return &Snapshotter{mu: fileutil.NewMutex(), lg: lg, dir: dir, fs: fsys}
}

// FileName returns the name of the snapshot file of an entry.
func FileName(term, index uint64) string {
	return fmt.Sprintf("%016x-%016x%s", term, index, snapSuffix)
}

// SaveSnap writes a snapshot file; when it returns nil, the file survives a power failure. An
// empty snapshot (index 0) is not saved. wal.SaveSnapshot MUST be called AFTER it.
func (s *Snapshotter) SaveSnap(snapshot raftpb.Snapshot) error {
	if snapshot.Metadata.Index == 0 {
		return nil
	}
	name := FileName(snapshot.Metadata.Term, snapshot.Metadata.Index)
	err := timed(saveSeconds, func() error {
		var b []byte
		_ = timed(marshalSeconds, func() error {
			b = encode(snapshot)
			return nil
		})
		return s.write(name, b)
	})
	if err != nil {
		return fmt.Errorf("snap: save %s: %w", filepath.Join(s.dir, name), err)
	}
	return nil
}

// write creates a complete file, or none.
func (s *Snapshotter) write(name string, b []byte) error {
	tmp := filepath.Join(s.dir, TempPrefix+"."+name+".part")
	err := s.writeSynced(tmp, b)
	if err == nil {
		err = s.fs.Rename(tmp, filepath.Join(s.dir, name))
	}
	if err != nil {
		_ = s.fs.Remove(tmp)
		return err
	}
	return s.fs.SyncDir(s.dir)
}

func (s *Snapshotter) writeSynced(path string, b []byte) error {
	f, err := s.fs.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(b, 0)
	if err == nil {
		err = timed(fsyncSeconds, f.Sync)
	}
	return errors.Join(err, f.Close())
}

// Load returns the newest snapshot that can be read, or ErrNoSnapshot.
func (s *Snapshotter) Load() (*raftpb.Snapshot, error) {
	return s.loadMatching(func(raftpb.SnapshotMetadata) bool { return true })
}

// LoadNewestAvailable returns the newest snapshot that can be read and that the log names, or
// ErrNoSnapshot. walSnaps is the result of wal.ValidSnapshotEntries.
func (s *Snapshotter) LoadNewestAvailable(walSnaps []walpb.Snapshot) (*raftpb.Snapshot, error) {
	return s.loadMatching(func(m raftpb.SnapshotMetadata) bool {
		return slices.ContainsFunc(walSnaps, func(w walpb.Snapshot) bool { return w.Index == m.Index && w.Term == m.Term })
	})
}

func (s *Snapshotter) loadMatching(wanted func(raftpb.SnapshotMetadata) bool) (*raftpb.Snapshot, error) {
	names, err := s.snapNames()
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Backward(names) {
		snapshot, err := s.loadSnap(name)
		if err != nil {
			return nil, err
		}
		if snapshot != nil && wanted(snapshot.Metadata) {
			return snapshot, nil
		}
	}
	return nil, ErrNoSnapshot
}

// snapNames lists the snapshot files from old to new.
func (s *Snapshotter) snapNames() ([]string, error) {
	entries, err := s.fs.ReadDir(s.dir) // sorted by name
	if err != nil {
		return nil, fmt.Errorf("snap: %w", err)
	}
	var names []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), snapSuffix) && !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// loadSnap returns nil for a damaged file, and renames it. If the disk returns an error, the file is
// not renamed.
func (s *Snapshotter) loadSnap(name string) (*raftpb.Snapshot, error) {
	path := filepath.Join(s.dir, name)
	b, err := fileutil.ReadFile(s.fs, path)
	if err != nil {
		return nil, fmt.Errorf("snap: %w", err)
	}
	snapshot, reason := decode(b)
	if reason == nil {
		return snapshot, nil
	}
	s.lg.Warn("a snapshot file cannot be read and is set aside", "path", path, "reason", reason, "as", path+brokenSuffix)
	if err := s.fs.Rename(path, path+brokenSuffix); err != nil {
		return nil, fmt.Errorf("snap: set a broken file aside: %w", err)
	}
	return nil, nil
}

// Purge removes the oldest snapshot files until keep are left. It never removes the file of the
// valid snapshot, from which a restart begins, or a newer one.
func (s *Snapshotter) Purge(valid walpb.Snapshot, keep uint) (removed []string, err error) {
	names, err := s.snapNames()
	if err != nil {
		return nil, err
	}
	older, _ := slices.BinarySearch(names, FileName(valid.Term, valid.Index))
	return fileutil.PurgeOnce(s.fs, s.dir, snapSuffix, max(keep, uint(len(names)-older)))
}

// Read returns the snapshot of one file. It changes nothing.
func Read(path string) (*raftpb.Snapshot, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("snap: %w", err)
	}
	snapshot, err := decode(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, path)
	}
	return snapshot, nil
}

var (
	// ErrEmptySnapshot: the file, or the snapshot in it, is empty.
	ErrEmptySnapshot = errors.New("snap: empty snapshot")
	// ErrCRCMismatch: the file is not what was written.
	ErrCRCMismatch = errors.New("snap: crc mismatch")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// unknownField is a field that every reader skips.
var unknownField = wire.AppendVarint(nil, 15, 0)

// encode returns the bytes of a snapshot file. 3.4 reads a checksum of 0 as a missing one and
// refuses the file. One snapshot in 2^32 has this checksum; it gets an additional field, which
// changes it.
func encode(s raftpb.Snapshot) []byte {
	data := s.AppendTo(make([]byte, 0, s.Size()))
	crc := crc32.Checksum(data, castagnoli)
	if crc == 0 {
		data = append(data, unknownField...)
		crc = crc32.Checksum(data, castagnoli)
	}
	outer := snappb.Snapshot{Crc: crc, Data: data}
	return outer.AppendTo(make([]byte, 0, outer.Size()))
}

// decode reads the bytes of a snapshot file. A checksum of 0 is valid here: a file of zeros has
// no data, and if a file has lost its checksum, the checksum of its data is not 0.
func decode(b []byte) (*raftpb.Snapshot, error) {
	if len(b) == 0 {
		return nil, ErrEmptySnapshot
	}
	var outer snappb.Snapshot
	if err := outer.Unmarshal(b); err != nil {
		return nil, fmt.Errorf("snap: %w", err)
	}
	if len(outer.Data) == 0 {
		return nil, ErrEmptySnapshot
	}
	if crc := crc32.Checksum(outer.Data, castagnoli); crc != outer.Crc {
		return nil, fmt.Errorf("%w: the file has checksum %08x, but its data gives %08x", ErrCRCMismatch, outer.Crc, crc)
	}
	var s raftpb.Snapshot
	if err := s.Unmarshal(outer.Data); err != nil {
		return nil, fmt.Errorf("snap: %w", err)
	}
	return &s, nil
}
