package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"

	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// A RepairReport describes what [Config.Repair] did. The zero value means that there was nothing to repair.
type RepairReport struct {
	Repaired bool
	File     string // path of the segment
	Backup   string // path of the copy made before the repair
	Offset   int64  // byte offset at which the segment was truncated
	Reason   error  // why the record at Offset could not be read
}

// String returns a one-line summary for an operator.
func (r RepairReport) String() string {
	if !r.Repaired {
		return "nothing to repair"
	}
	return fmt.Sprintf("cut %s off at byte %d (%v); the original is in %s", r.File, r.Offset, r.Reason, r.Backup)
}

// Repair is like [Config.Repair], but has the same result as etcd's function. It returns true if it has repaired
// the log or found nothing to repair. Otherwise it logs the error and returns false.
func Repair(lg *slog.Logger, dir string) bool {
	c := Config{Logger: lg}.withDefaults()
	_, err := c.Repair(dir)
	if err != nil {
		c.Logger.Warn("cannot repair the write-ahead log", "error", err)
	}
	return err == nil
}

// Repair removes a torn (partly written) record, and anything after it, from the log in dir. It first
// saves a copy of the last segment with ".broken" added to its name. If that segment has any other kind
// of damage, Repair changes nothing and returns a [*DamageError]. The log must not be open.
func (c Config) Repair(dir string) (RepairReport, error) {
	c = c.withDefaults()
	names, err := readWalNames(c.Logger, c.FS, dir)
	if err != nil {
		return RepairReport{}, err
	}
	path := filepath.Join(dir, names[len(names)-1].String())
	f, err := openSegment(c.FS, path)
	if err != nil {
		return RepairReport{}, fmt.Errorf("wal: repair: %w", err)
	}
	defer f.Close()

	damage, err := findDamage(f, path)
	if err != nil {
		return RepairReport{}, err
	}
	if damage == nil {
		return RepairReport{}, nil
	}

	discarded, err := usedBytesFrom(f, damage.Offset)
	if err != nil {
		return RepairReport{}, fmt.Errorf("wal: repair %s: %w", path, err)
	}

	report := RepairReport{
		Repaired: true,
		File:     path,
		Backup:   path + ".broken",
		Offset:   damage.Offset,
		Reason:   damage.Reason,
	}
	if err := c.cutOff(f, report); err != nil {
		return RepairReport{}, fmt.Errorf("wal: repair %s: %w", path, err)
	}
	c.Logger.Warn("repaired the write-ahead log by discarding a torn record and everything after it; "+
		"a crash causes this, but a faulty disk that has lost synced writes looks the same",
		"path", path, "cut_off_at_byte", report.Offset, "discarded_bytes", discarded,
		"reason", report.Reason, "backup", report.Backup)
	return report, nil
}

// usedBytesFrom returns the number of bytes from offset to the end of a segment, without the zeros that fill
// its unused space.
func usedBytesFrom(f fileutil.File, offset int64) (int, error) {
	tail, err := io.ReadAll(io.NewSectionReader(f, offset, math.MaxInt64))
	return len(bytes.TrimRight(tail, "\x00")), err
}

// findDamage scans a segment for damage. If the segment ends in a torn (partly written) record, the
// first result describes that record. Any other damage is returned in the second result. Both
// results are nil if the segment is intact.
func findDamage(f fileutil.File, path string) (*DamageError, error) {
	size, err := f.Size()
	if err != nil {
		return nil, fmt.Errorf("wal: repair: %w", err)
	}
	d := newDecoder(source{ReaderAt: f, path: path, size: size})
	err = scan(d, func(walpb.Record) error { return nil })
	if damage, ok := errors.AsType[*DamageError](err); ok && damage.Torn {
		return damage, nil
	}
	return nil, err
}

// cutOff truncates the segment at r.Offset. It first makes a durable backup, so that a crash in
// the middle of the repair loses nothing.
func (c Config) cutOff(f fileutil.File, r RepairReport) error {
	if err := c.keepCopy(f, r.Backup); err != nil {
		return err
	}
	if err := c.FS.SyncDir(filepath.Dir(r.Backup)); err != nil {
		return err
	}
	if err := f.Truncate(r.Offset); err != nil {
		return err
	}
	return f.Sync()
}

func (c Config) keepCopy(from fileutil.File, to string) error {
	size, err := from.Size()
	if err != nil {
		return err
	}
	out, err := c.FS.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, fileutil.PrivateFileMode)
	if err != nil {
		return err
	}

	_, err = io.Copy(io.NewOffsetWriter(out, 0), io.NewSectionReader(from, 0, size))
	if err == nil {
		err = out.Sync()
	}
	err = errors.Join(err, out.Close())
	if err != nil {
		_ = c.FS.Remove(to) // an incomplete copy is of no use
	}
	return err
}
