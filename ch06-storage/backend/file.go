package backend

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"insideetcd/ch06-storage/backend/pages"
)

// ErrDamaged means that a file is not a complete and consistent database.
var ErrDamaged = pages.ErrDamaged

// A File is a database file that is open for reading only. It is used by offline tools, and by [Open]
// to check a file before writing to it. While a File is open, other processes can read the file but
// not write it.
type File struct {
	path string
	db   *bolt.DB
	info pages.Info
}

// OpenFile opens path for reading and checks its pages. It waits up to lockTimeout for a shared
// lock, or up to [DefaultLockTimeout] if lockTimeout is zero. The error wraps [ErrInUse] if a server
// has the file open, and [ErrDamaged] if the file cannot be read safely.
func OpenFile(path string, lockTimeout time.Duration) (*File, error) {
	if lockTimeout == 0 {
		lockTimeout = DefaultLockTimeout
	}
	db, err := openBolt(path, &bolt.Options{ReadOnly: true, Timeout: lockTimeout})
	if errors.Is(err, ErrInUse) || errors.Is(err, ErrDamaged) {
		return nil, err
	}
	if err != nil {
		// bbolt's error may be a mere symptom of damage. For example, it tries to write to an empty file.
		if _, damage := checkFile(path); errors.Is(damage, ErrDamaged) {
			err = fmt.Errorf("backend: cannot open %s: %w", path, damage)
		}
		return nil, err
	}

	info, err := checkFile(path)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("backend: %s: %w", path, err), db.Close())
	}
	return &File{path: path, db: db, info: info}, nil
}

func checkFile(path string) (pages.Info, error) {
	file, err := os.Open(path)
	if err != nil {
		return pages.Info{}, err
	}
	defer file.Close()
	stat, err := file.Stat()
	if err != nil {
		return pages.Info{}, err
	}
	if stat.IsDir() { // on Windows, it would otherwise pass for an empty file
		return pages.Info{}, &os.PathError{Op: "read", Path: path, Err: syscall.EISDIR}
	}
	return pages.Check(file, stat.Size())
}

// View calls fn with a transaction that sees the newest committed state.
func (f *File) View(fn func(tx *bolt.Tx) error) error { return f.db.View(fn) }

// Close closes the file.
func (f *File) Close() error { return f.db.Close() }

// prepare checks the database file before the file is opened for writing, and repairs an interrupted
// creation or a damaged freelist. A file that prepare rejects is never modified.
func prepare(cfg Config) error {
	stat, err := os.Stat(cfg.Path)
	if err != nil || stat.Size() == 0 {
		return nil // bbolt will either create the file or report the error
	}
	if err := finishCreation(cfg.Path, stat.Size(), cfg.Logger); err != nil {
		return err
	}

	f, err := OpenFile(cfg.Path, cfg.LockTimeout)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.View(checkVersion); err != nil {
		return fmt.Errorf("backend: %s: %w", cfg.Path, err)
	}
	return f.RepairFreelist(cfg.Path, cfg.Logger) // f's lock keeps other writers out
}

// RepairFreelist repairs a damaged list of free pages, and logs a warning. It does nothing if f's list
// is intact. The repair is written to the file at path, which must be f itself or an exact copy of it.
//
// The repair writes a new meta page that points to the same tree but to no freelist. When bbolt opens
// such a file for writing, it rebuilds the freelist from the pages that the tree does not use.
func (f *File) RepairFreelist(path string, lg *slog.Logger) error {
	if f.info.FreelistErr == nil {
		return nil
	}
	lg.Warn("rebuilding the damaged list of free pages; check the disk", "path", f.path, "error", f.info.FreelistErr)

	metaPage, offset := f.info.WithoutFreelist()
	return overwrite(path, metaPage, offset)
}

// overwrite writes data at the given offset of an existing file, and syncs the file.
func overwrite(path string, data []byte, offset int64) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return explainOpenError(path, err)
	}
	_, err = file.WriteAt(data, offset)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return fmt.Errorf("backend: cannot repair %s: %w", path, err)
	}
	return nil
}

// sector is the unit in which a disk writes.
const sector = 512

// finishCreation repairs a new file whose creation was interrupted by a power failure, by repeating
// bbolt's initial write of four pages. It recognizes such a file by three signs: the file is at most
// four pages long, it has no valid meta page, and each of its sectors is either correctly written or
// still zero. No data can be lost, because any commit would have added a fifth page.
func finishCreation(path string, size int64, lg *slog.Logger) error {
	image := pages.InitialImage(os.Getpagesize())
	if size > int64(len(image)) {
		return nil
	}
	found, err := os.ReadFile(path)
	if err != nil {
		return explainOpenError(path, err)
	}
	if _, err := pages.NewestMeta(bytes.NewReader(found), size); err == nil || !isPartOf(image, found) {
		return nil
	}

	lg.Warn("creation of the database was interrupted before anything was stored; creating it again", "path", path)
	return overwrite(path, image, 0)
}

// isPartOf reports whether found could be a partly written copy of image, meaning that each sector of
// found either matches image or is all zeros.
func isPartOf(image, found []byte) bool {
	zeros := make([]byte, sector)
	for at := 0; at < len(found); at += sector {
		end := min(at+sector, len(found))
		part := found[at:end]
		if !bytes.Equal(part, image[at:end]) && !bytes.Equal(part, zeros[:len(part)]) {
			return false
		}
	}
	return true
}

// openBolt is like bolt.Open, but its errors tell the operator what to do.
func openBolt(path string, opts *bolt.Options) (*bolt.DB, error) {
	db, err := bolt.Open(path, 0o600, opts)
	if err != nil {
		return nil, explainOpenError(path, err)
	}
	return db, nil
}

func explainOpenError(path string, err error) error {
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return fmt.Errorf("backend: %w: %s is locked; stop the other process, or use another data directory", ErrInUse, path)
	case errors.Is(err, bolterrors.ErrInvalid), errors.Is(err, bolterrors.ErrChecksum),
		errors.Is(err, bolterrors.ErrVersionMismatch), errors.Is(err, io.EOF):
		return fmt.Errorf("backend: cannot open %s: %w", path, pages.Damaged(0, err))
	}
	return fmt.Errorf("backend: cannot open %s: %w", path, err)
}
