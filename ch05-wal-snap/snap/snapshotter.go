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
	"insideetcd/ch01-intro/chanlock"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap/snappb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// ErrNoSnapshot means that the directory has no usable snapshot, in which case a member starts from
// the beginning of its log.
var ErrNoSnapshot = errors.New("snap: no available snapshot")

const (
	snapSuffix   = ".snap"
	brokenSuffix = ".broken"

	// TempPrefix is the name prefix of files that are still being written. Any such file found at
	// startup was left by a crash, and is never read.
	TempPrefix = "tmp"
)

// A Snapshotter saves and loads the snapshot files in one directory. It also manages the databases
// that arrive with snapshots from the leader (see db.go).
//
// Invariants:
//  1. A file whose name ends in .snap is complete and synced.
//  2. Load returns only snapshots that pass their checksum. A file that fails is renamed, so that it
//     is not read again but can still be examined.
type Snapshotter struct {
	lg  *slog.Logger
	dir string
	fs  fileutil.FS

	mu       chanlock.Mutex // held while a .snap.db file is created or removed
	received uint64         // number of databases received, used to make temporary names unique
}

// New returns a Snapshotter for dir, which must exist before the first SaveSnap.
func New(lg *slog.Logger, dir string) *Snapshotter { return NewOn(fileutil.OS, lg, dir) }

// NewOn is like [New], but uses the given file system.
func NewOn(fsys fileutil.FS, lg *slog.Logger, dir string) *Snapshotter {
	if lg == nil {
		lg = slog.Default()
	}
	return &Snapshotter{mu: chanlock.NewMutex(), lg: lg, dir: dir, fs: fsys}
}

// FileName returns the file name for the snapshot with the given term and index.
func FileName(term, index uint64) string {
	return fmt.Sprintf("%016x-%016x%s", term, index, snapSuffix)
}

// SaveSnap writes a snapshot file and makes it durable. It does nothing for an empty snapshot, whose
// index is 0. The caller should then record the snapshot in the log, with WAL.SaveSnapshot.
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

// write creates the named file atomically, so that it is either complete or absent.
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

// LoadNewestAvailable is like Load, but considers only the snapshots in walSnaps, which should be the
// result of wal.ValidSnapshotEntries.
func (s *Snapshotter) LoadNewestAvailable(walSnaps []walpb.Snapshot) (*raftpb.Snapshot, error) {
	return s.loadMatching(func(m raftpb.SnapshotMetadata) bool {
		return slices.ContainsFunc(walSnaps, func(w walpb.Snapshot) bool {
			return w.Index == m.Index && w.Term == m.Term
		})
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

// snapNames returns the names of the snapshot files, oldest first.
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

// loadSnap reads one snapshot file. If the file is corrupt, loadSnap renames it and returns nil with
// no error. If the file cannot be read at all, the problem may be temporary, so loadSnap leaves the
// file alone and returns the error.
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

	s.lg.Warn("a snapshot file cannot be read and is set aside",
		"path", path, "reason", reason, "as", path+brokenSuffix)
	if err := s.fs.Rename(path, path+brokenSuffix); err != nil {
		return nil, fmt.Errorf("snap: set a broken file aside: %w", err)
	}
	return nil, nil
}

// Purge removes the oldest snapshot files and returns their paths. The keep argument says how many
// files to leave, and valid identifies the snapshot that a restart would use. Purge never removes
// that snapshot or any newer one.
func (s *Snapshotter) Purge(valid walpb.Snapshot, keep uint) (removed []string, err error) {
	names, err := s.snapNames()
	if err != nil {
		return nil, err
	}
	older, _ := slices.BinarySearch(names, FileName(valid.Term, valid.Index))
	return fileutil.PurgeOnce(s.fs, s.dir, snapSuffix, max(keep, uint(len(names)-older)))
}

// Read returns the snapshot in the file at path. Unlike Load, it does not rename a corrupt file.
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
	// ErrEmptySnapshot means that a snapshot file is empty, or contains no snapshot.
	ErrEmptySnapshot = errors.New("snap: empty snapshot")

	// ErrCRCMismatch means that a snapshot file has changed since it was written.
	ErrCRCMismatch = errors.New("snap: crc mismatch")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// unknownField is an encoded protobuf field that raftpb.Snapshot does not define, so decoders skip it.
var unknownField = wire.AppendVarint(nil, 15, 0)

// encode returns the contents of a snapshot file. etcd 3.4 mistakes a checksum of 0 for a missing
// one, and rejects the file. One snapshot in 2^32 really has that checksum, so in that case encode
// adds a meaningless field to change the checksum.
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

// decode parses and verifies the contents of a snapshot file. Unlike etcd 3.4, it accepts a checksum
// of 0. That is safe because a file that is all zeros is rejected anyway, and a file in which only
// the checksum was zeroed fails the checksum comparison.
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
