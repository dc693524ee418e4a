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

// When a leader's log no longer has the entries that a follower needs, the leader sends a Raft
// snapshot together with a copy of its database as of that snapshot. The database arrives first but
// is used last, so it waits in a file of its own. The follower goes through these steps:
//
//  1. The peer HTTP handler calls SaveDBFrom, which writes and syncs INDEX.snap.db.
//  2. Once Raft has accepted the snapshot, HoldDB locks that file.
//  3. SaveSnap writes TERM-INDEX.snap.
//  4. The snapshot record and the HardState are written to the log. From now on, a restart begins
//     at this snapshot.
//  5. The apply loop calls Install, which renames INDEX.snap.db to db.
//  6. ReleaseSnapDBs later removes any older databases that were never installed.
//
// Invariants:
//
//	D1  A file whose name ends in .snap.db is complete and synced.
//	D2  INDEX.snap.db exists from the time the log records its snapshot until it is installed. A
//	    restart therefore always finds either the new db, or the old db together with INDEX.snap.db.
//	D3  A file that is in use is locked, and a locked file is never removed.

const (
	dbSuffix  = ".snap.db"
	copyBytes = 256 * 1024 // size of the buffer for receiving a database
)

var (
	// ErrNoDBSnapshot means that no database was received for a snapshot, or that it has already
	// been installed.
	ErrNoDBSnapshot = errors.New("snap: no database was received with this snapshot")

	// ErrEmptyDB means that a peer sent a database of zero bytes.
	ErrEmptyDB = errors.New("snap: a database of 0 bytes")
)

// DBFileName returns the file name for the database that accompanies the snapshot at index.
func DBFileName(index uint64) string { return fmt.Sprintf("%016x%s", index, dbSuffix) }

// SaveDBFrom reads a database from r and saves it for the snapshot at index. It returns the number
// of bytes read. The snapshot must not be passed to Raft until SaveDBFrom has succeeded, at which
// point the file is on disk. If there is already a database for this index, the existing one is kept.
//
// If r fails with any error other than io.EOF, no file is left behind. The reader must therefore not
// report a broken connection as io.EOF, or an incomplete database would be saved.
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

// tempName returns a temporary path for the database file called name. Each call returns a different
// path, because the same database may be received twice concurrently.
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

// publish gives the finished file tmp its final name. If that name already exists, tmp is discarded.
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

// DBFilePath returns the path of the database that was received for the snapshot at index. If there
// is none, the error wraps [ErrNoDBSnapshot]. To keep the file from being removed, use HoldDB
// instead.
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

// A HeldDB is a database file that was received from the leader. The file is locked, which protects
// it from removal until it is installed or the HeldDB is closed (invariant D3).
type HeldDB struct {
	s    *Snapshotter
	path string
	file fileutil.File // holds the lock; nil after Install or Close
}

// HoldDB locks the database that was received for the snapshot at index. HoldDB must be called before
// the log records that snapshot, or a purge could remove a file that a restart needs (invariant D2).
// For that reason, the server calls HoldDB from the loop that saves snapshots rather than from the
// loop that applies entries, which may be far behind.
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

	// A purge may have removed the file after we opened it but before we got the lock.
	if _, err := s.DBFilePath(index); err != nil {
		f.Close()
		return nil, err
	}
	return &HeldDB{s: s, path: path, file: f}, nil
}

// Install renames the held database to name, in the same directory, replacing the old database. No
// process may be writing to the old database or, on Windows, even have it open. If Install succeeds,
// the change survives a power failure. The lock is released in either case.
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

// Close unlocks the database file, so that the file can be removed. Close does nothing if d is nil or
// has been installed.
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

// ReleaseSnapDBs removes the databases received for snapshots older than index, which must be the
// index of the snapshot that a restart would use. No restart will need those databases.
// ReleaseSnapDBs skips any database that is locked by [Snapshotter.HoldDB] (invariant D3).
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

// RecoverDB makes sure that the database with the given name is at least as new as the snapshot that
// the member is starting from, and reports whether the database had to be replaced. RecoverDB must be
// called while the database is closed.
//
// The consistentIndex argument is the last log index applied to the database. If it is below the
// snapshot's index, the member crashed after recording a snapshot from the leader but before
// installing the database that came with the snapshot. The received database still exists (invariant
// D2), so RecoverDB installs it now. If there is none, the error wraps [ErrNoDBSnapshot].
func (s *Snapshotter) RecoverDB(
	snapshot raftpb.Snapshot, consistentIndex uint64, name string,
) (replaced bool, err error) {
	want := snapshot.Metadata.Index
	if consistentIndex >= want {
		return false, nil
	}
	d, err := s.HoldDB(want)
	if err == nil {
		err = d.Install(name)
	}
	return err == nil, err
}

// RemoveLeftovers removes the unfinished files left by a crash. It must be called at startup, before
// the first SaveSnap or SaveDBFrom, because it would also remove files that are still being written.
func (s *Snapshotter) RemoveLeftovers() error {
	isTemporary := func(name string) bool { return strings.HasPrefix(name, TempPrefix) }
	return fileutil.RemoveMatchingIn(s.fs, s.lg, s.dir, isTemporary)
}

// ErrStreamLength means that a [Database] wrote more or fewer bytes than its Size method reported.
var ErrStreamLength = errors.New("snap: the length of the database differs from the announced length")

// A Database is a consistent view of a database that can write itself out, such as a snapshot of the
// backend in chapter 6. The view should be closed promptly after its last byte has been written. As
// long as the view is open, the database file cannot reuse the view's pages, and keeps growing.
type Database interface {
	io.WriterTo
	Size() int64 // number of bytes that WriteTo will write
	Close() error
}

// A DBStream turns a [Database] into an io.Reader, so that it can be sent to a peer as the body of an
// HTTP request. The stream's length is known in advance, so the receiver can tell whether it got
// everything.
//
// Invariants:
//
//	T1  Read returns io.EOF only if the database wrote exactly size bytes.
//	T2  The database is closed exactly once, when copying stops for any reason.
type DBStream struct {
	size int64
	pipe *io.PipeReader
	done chan struct{} // closed once the database has been closed
	err  error         // result of closing the database, valid once done is closed
}

// NewDBStream starts copying db, and takes over the responsibility for closing it. The caller must
// close the stream, even after reading it to the end.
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
	w.CloseWithError(err) // if err is nil, the reader gets io.EOF
}

// Read implements io.Reader.
func (s *DBStream) Read(b []byte) (int, error) { return s.pipe.Read(b) }

// Close stops the copying, and waits until the database has been closed.
func (s *DBStream) Close() error {
	s.pipe.Close()
	<-s.done
	if s.err != nil {
		return fmt.Errorf("snap: close the database that was sent: %w", s.err)
	}
	return nil
}
