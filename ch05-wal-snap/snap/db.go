package snap

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
)

// If a leader's log no longer has the entries that a follower needs, the leader sends two things:
// the .snap, and the database as of that entry. The database is saved to a file of its own, because
// it arrives first and is used last:
//
//	SaveDBFrom      INDEX.snap.db, whole and synced       a peer's HTTP handler
//	HoldDB          raft has the snapshot; the file is in use
//	SaveSnap        TERM-INDEX.snap
//	wal             snapshot record, HardState            a restart begins here from now on
//	  Install       INDEX.snap.db becomes db              the apply loop
//	ReleaseSnapDBs  removes older files                   after each snapshot
//
// Invariants
//
//	D1  A file whose name ends in .snap.db is complete and synced.
//	D2  From when the log names a snapshot until its database is installed, the file exists:
//	    a restart at any moment finds either the old db with the file, or the new db.
//	D3  A file that is in use is locked, and a locked file is never removed, neither for a
//	    newer snapshot nor by the purge.

const (
	dbSuffix  = ".snap.db"
	copyBytes = 256 * 1024 // copied at a time
)

var (
	// ErrNoDBSnapshot: no database was received for that entry, or it is already installed.
	ErrNoDBSnapshot = errors.New("snap: no database was received with this snapshot")
	// ErrEmptyDB: the stream of a database ended before its first byte.
	ErrEmptyDB = errors.New("snap: a database of 0 bytes")
)

// DBFileName returns the name of the database that was received with the snapshot of an entry.
func DBFileName(index uint64) string { return fmt.Sprintf("%016x%s", index, dbSuffix) }

// SaveDBFrom saves the database that r yields until io.EOF, and returns its length in bytes. When
// it returns nil, the file survives a power failure; raft MUST get the snapshot only AFTER that.
// An existing database of the same entry is kept. If r returns any error but io.EOF, no file is
// left; so r must not report a broken connection as io.EOF.
func (s *Snapshotter) SaveDBFrom(r io.Reader, index uint64) (n int64, err error) {
	begun := time.Now()
	name := DBFileName(index)
	n, err = s.receive(r, name)
	if err != nil {
		return n, fmt.Errorf("snap: save %s: %w", filepath.Join(s.dir, name), err)
	}
	took := time.Since(begun)
	dbSaveSeconds.Observe(took.Seconds())
	s.lg.Info("saved a database received from a peer", "path", filepath.Join(s.dir, name), "bytes", n, "took", took)
	return n, nil
}

func (s *Snapshotter) receive(r io.Reader, name string) (n int64, err error) {
	tmp := s.tempName(name)
	n, err = s.writeFrom(r, tmp)
	if err == nil {
		err = s.publish(tmp, name)
	}
	if err != nil {
		_ = s.fs.Remove(tmp)
	}
	return n, err
}

// tempName returns a new name for each stream, even for two streams of one index.
func (s *Snapshotter) tempName(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received++
	return filepath.Join(s.dir, fmt.Sprintf("%s.%s.%d", TempPrefix, name, s.received))
}

func (s *Snapshotter) writeFrom(r io.Reader, path string) (n int64, err error) {
	f, err := s.fs.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, fileutil.PrivateFileMode)
	if err != nil {
		return 0, err
	}
	n, err = io.CopyBuffer(io.NewOffsetWriter(f, 0), r, make([]byte, copyBytes))
	if err == nil && n == 0 {
		err = ErrEmptyDB
	}
	if err == nil {
		err = timed(dbFsyncSeconds, f.Sync)
	}
	return n, errors.Join(err, f.Close())
}

// publish renames the finished file, so that it can be found. An existing database is kept.
func (s *Snapshotter) publish(tmp, name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	exists, err := s.has(name)
	if err != nil {
		return err
	}
	if exists {
		return s.fs.Remove(tmp)
	}
	if err := s.fs.Rename(tmp, filepath.Join(s.dir, name)); err != nil {
		return err
	}
	return s.fs.SyncDir(s.dir)
}

func (s *Snapshotter) has(name string) (bool, error) {
	entries, err := s.fs.ReadDir(s.dir)
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name && !e.IsDir() }), err
}

// DBFilePath returns the path of the database that was received with the snapshot of an entry; if
// there is none, the error wraps ErrNoDBSnapshot. Call HoldDB to use the file.
func (s *Snapshotter) DBFilePath(index uint64) (string, error) {
	path := filepath.Join(s.dir, DBFileName(index))
	exists, err := s.has(DBFileName(index))
	if err != nil {
		return "", fmt.Errorf("snap: %w", err)
	}
	if !exists {
		return "", fmt.Errorf("%w: %s", ErrNoDBSnapshot, path)
	}
	return path, nil
}

// HeldDB is a received database that is in use: its file is not removed until it is installed or
// closed (D3).
type HeldDB struct {
	s    *Snapshotter
	path string
	file fileutil.File // locked; nil after Install or Close
}

// HoldDB locks the database that was received with the snapshot of an entry. It MUST be called
// BEFORE the log names that snapshot, or the purge could remove the file (D2). So the loop that
// saves snapshots calls it, not the apply loop, which may be far behind.
func (s *Snapshotter) HoldDB(index uint64) (*HeldDB, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	path, err := s.DBFilePath(index)
	if err != nil {
		return nil, err
	}
	f, err := s.fs.TryLockFile(path, os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		err = fmt.Errorf("%w: %s", ErrNoDBSnapshot, path)
	}
	if err != nil {
		return nil, fmt.Errorf("snap: hold: %w", err)
	}
	// The purge may have removed it before it was locked.
	if _, err := s.DBFilePath(index); err != nil {
		f.Close()
		return nil, err
	}
	return &HeldDB{s: s, path: path, file: f}, nil
}

// Path returns the path of the file.
func (d *HeldDB) Path() string { return d.path }

// Install replaces the database of that name in the same directory. No process may have the old
// one open (Windows), or write to it (other systems). When Install returns nil, the change
// survives a power failure. The file is unlocked in any case.
func (d *HeldDB) Install(name string) error {
	d.s.mu.Lock()
	defer d.s.mu.Unlock()
	path := filepath.Join(d.s.dir, name)
	err := fileutil.RenameLocked(d.s.fs, d.file, d.path, path)
	d.file = nil
	if err == nil {
		err = d.s.fs.SyncDir(d.s.dir)
	}
	if err != nil {
		return fmt.Errorf("snap: install %s as %s: %w", d.path, path, err)
	}
	d.s.lg.Info("installed the database of a snapshot", "path", path, "from", d.path)
	return nil
}

// Close unlocks the file, so that it can be removed. After Install, and for nil, it does nothing.
func (d *HeldDB) Close() error {
	if d == nil || d.file == nil {
		return nil
	}
	err := d.file.Close()
	d.file = nil
	if err != nil {
		return fmt.Errorf("snap: %w", err)
	}
	return nil
}

// ReleaseSnapDBs removes the received databases that are older than the valid snapshot with this
// index: a restart does not need them. Databases that are in use stay (D3).
func (s *Snapshotter) ReleaseSnapDBs(index uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries, err := s.fs.ReadDir(s.dir)
	if err != nil {
		return fmt.Errorf("snap: %w", err)
	}
	for _, e := range entries {
		dbIndex, ok := parseDBName(e.Name())
		if !ok || e.IsDir() || dbIndex >= index {
			continue
		}
		path := filepath.Join(s.dir, e.Name())
		err := fileutil.RemoveUnlocked(s.fs, path)
		if errors.Is(err, fileutil.ErrLocked) {
			continue
		}
		if err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("snap: release: %w", err)
		}
		s.lg.Info("removed a received database that is no longer needed", "path", path)
	}
	return nil
}

// parseDBName is the inverse of DBFileName.
func parseDBName(name string) (index uint64, ok bool) {
	digits, ok := strings.CutSuffix(name, dbSuffix)
	if !ok {
		return 0, false
	}
	index, err := strconv.ParseUint(digits, 16, 64)
	return index, err == nil && DBFileName(index) == name
}

// RecoverDB makes the database of that name match the snapshot from which a member starts, and
// reports whether it was replaced. consistentIndex is the index of the last entry in the
// database. If it is below the snapshot, the member stopped after the log named a snapshot from
// the leader and before its database was installed; that database still exists (D2). RecoverDB
// MUST be called BEFORE the database is opened.
func (s *Snapshotter) RecoverDB(
	snapshot raftpb.Snapshot, consistentIndex uint64, name string,
) (replaced bool, err error) {
	want := snapshot.Metadata.Index
	if consistentIndex >= want {
		return false, nil
	}
	d, err := s.HoldDB(want)
	if err != nil {
		return false, fmt.Errorf("%s holds what was written up to index %d, "+
			"and this member starts from the snapshot at %d; "+
			"restore it from a backup, or remove it from the cluster and add it again empty: %w",
			filepath.Join(s.dir, name), consistentIndex, want, err)
	}
	if err := d.Install(name); err != nil {
		return false, err
	}
	return true, nil
}

// RemoveLeftovers removes unfinished files that a crash has left. It MUST be called at the start,
// BEFORE the first SaveSnap or SaveDBFrom: it would also remove files that are being written.
func (s *Snapshotter) RemoveLeftovers() error {
	isTemporary := func(name string) bool { return strings.HasPrefix(name, TempPrefix) }
	return fileutil.RemoveMatchingIn(s.fs, s.lg, s.dir, isTemporary)
}

// ErrStreamLength: a database had another number of bytes than announced.
var ErrStreamLength = errors.New("snap: the length of the database differs from the announced length")

// Database is a consistent copy of a database: a read transaction of the backend (ch06) that can
// write all of it. Close ends the transaction. While it is open the database file cannot reuse
// pages and grows, so it MUST be closed soon after the last byte.
type Database interface {
	io.WriterTo
	Size() int64 // bytes that WriteTo will write
	Close() error
}

// DBStream is a database that is being sent to a peer. It makes an io.Reader, as the body of an
// HTTP request needs it, from a database that writes itself (WriteTo). Its length is known in
// advance, so the receiver can tell whether it has everything.
//
// Invariants
//
//	T1  Read returns io.EOF only after exactly Size bytes. Every other end is an error.
//	T2  The database is closed exactly once, when the copy has ended for any reason.
type DBStream struct {
	size int64
	pipe *io.PipeReader
	done chan struct{} // closed when the database is
	err  error         // of closing the database; valid after done is closed
}

// NewDBStream begins to copy db, which the stream closes. Close MUST be called, even after
// io.EOF.
func NewDBStream(db Database) *DBStream {
	r, w := io.Pipe()
	s := &DBStream{size: db.Size(), pipe: r, done: make(chan struct{})}
	go s.copy(db, w)
	return s
}

func (s *DBStream) copy(db Database, w *io.PipeWriter) {
	defer close(s.done)
	n, err := db.WriteTo(w)
	if err == nil && n != s.size {
		err = fmt.Errorf("%w: %d bytes, not %d", ErrStreamLength, n, s.size)
	}
	s.err = db.Close()
	w.CloseWithError(err) // nil is io.EOF
}

// Size returns the length of the whole database in bytes.
func (s *DBStream) Size() int64 { return s.size }

// Read implements io.Reader.
func (s *DBStream) Read(b []byte) (int, error) { return s.pipe.Read(b) }

// Close ends the copy and returns after the database is closed.
func (s *DBStream) Close() error {
	s.pipe.Close()
	<-s.done
	if s.err != nil {
		return fmt.Errorf("snap: close the database that was sent: %w", s.err)
	}
	return nil
}
