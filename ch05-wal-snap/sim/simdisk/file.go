package simdisk

import (
	"io"
	"os"
	"syscall"
)

// file is an open file.
type file struct {
	disk     *Disk
	content  *content
	path     string
	epoch    uint64 // the disk's restart count when the file was opened
	readOnly bool
	closed   bool
}

// begin is like Disk.begin, but also checks that the file is still usable.
func (f *file) begin(op Op, bytes, offset int64) error {
	c := Call{Op: op, Path: f.path, Bytes: bytes, Offset: offset}
	if err := f.disk.begin(c); err != nil {
		return err
	}
	return f.usable(c)
}

func (f *file) usable(c Call) error {
	switch {
	case f.closed:
		return pathError(c, os.ErrClosed)
	case f.disk.stopped || f.epoch != f.disk.epoch:
		return pathError(c, ErrStopped)
	case f.readOnly && c.Op != "read" && c.Op != "stat":
		return pathError(c, syscall.EBADF)
	}
	return nil
}

func (f *file) ReadAt(b []byte, offset int64) (int, error) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if err := f.usable(Call{Op: "read", Path: f.path}); err != nil {
		return 0, err
	}
	n := f.content.seen.readAt(b, offset)
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func (f *file) Size() (int64, error) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	return f.content.seen.size, f.usable(Call{Op: "stat", Path: f.path})
}

// WriteAt implements io.WriterAt. If the disk is full, it writes as much as fits and returns ENOSPC.
func (f *file) WriteAt(b []byte, offset int64) (int, error) {
	err := f.begin(Write, int64(len(b)), offset)
	defer f.disk.mu.Unlock()
	if err != nil || len(b) == 0 {
		return 0, err
	}

	growth := max(0, offset+int64(len(b))-f.content.reserved)
	lack := growth - f.disk.available(growth)
	fits := max(0, int64(len(b))-lack)
	if fits > 0 {
		f.content.write(b[:fits], offset)
	}
	if lack > 0 {
		return int(fits), pathError(Call{Op: Write, Path: f.path}, syscall.ENOSPC)
	}
	return len(b), nil
}

func (f *file) Preallocate(bytes int64) error {
	err := f.begin(Preallocate, bytes, 0)
	defer f.disk.mu.Unlock()
	if err != nil {
		return err
	}
	if more := max(0, bytes-f.content.reserved); f.disk.available(more) < more {
		return pathError(Call{Op: Preallocate, Path: f.path}, syscall.ENOSPC)
	}
	if bytes > f.content.seen.size {
		f.content.resize(bytes)
	}
	return nil
}

func (f *file) Truncate(bytes int64) error {
	err := f.begin(Truncate, bytes, 0)
	defer f.disk.mu.Unlock()
	if err == nil {
		f.content.resize(bytes)
	}
	return err
}

func (f *file) Sync() error     { return f.flush(Sync) }
func (f *file) Datasync() error { return f.flush(Datasync) }

func (f *file) flush(op Op) error {
	err := f.begin(op, 0, 0)
	defer f.disk.mu.Unlock()
	switch {
	case err == nil:
		f.content.sync()
	case !f.disk.stopped && f.epoch == f.disk.epoch && !f.closed:
		// The sync itself failed, as opposed to being cut short by a crash.
		random := mix(f.disk.seed, f.content.id, f.disk.epoch, uint64(len(f.content.pending)))
		f.content.failSync(f.disk.FailedSync, random)
	}
	return err
}

// Close closes the file and releases its lock. It works even after a simulated crash.
func (f *file) Close() error {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if f.closed {
		return pathError(Call{Op: "close", Path: f.path}, os.ErrClosed)
	}
	f.closed = true
	if f.content.lockedBy == f {
		f.content.lockedBy = nil
	}
	return nil
}
