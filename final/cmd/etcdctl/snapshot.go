package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"insideetcd/ch06-storage/backend"
)

func (c *ctl) snapshotCommand() *cobra.Command {
	save := &cobra.Command{
		Use:   "save FILE",
		Short: "Download one member's database into a backup file",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("snapshot save expects one argument")
			}
			return c.snapshotSave(args[0])
		},
	}
	status := &cobra.Command{
		Use:   "status FILE",
		Short: "Check a backup file and summarize its contents",
		Long:  "The default output shows the file's checksum, its revision, its number of records and its size.",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("snapshot status requires exactly one argument")
			}
			if err := c.chooseDisplay(); err != nil {
				return err
			}
			s, err := readSnapshotStatus(args[0])
			if err != nil {
				return err
			}
			return c.display.SnapshotStatus(s)
		},
	}
	return group("snapshot", "Back up a cluster and restore it", save, status, c.restoreCommand())
}

// snapshotSave downloads a snapshot to path. It writes to a temporary file and renames the file when
// the download is done, so a file at path is always complete. The temporary file has a random name,
// because another save to the same path may be running. If the download fails or is interrupted, the
// temporary file is removed.
func (c *ctl) snapshotSave(path string) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return badArgs("%s is not a regular file (%s) and would be overwritten; choose another name", path, info.Mode())
	}

	client, err := c.open()
	if err != nil {
		return err
	}
	defer client.Close()
	if len(client.Endpoints()) != 1 {
		return fmt.Errorf("snapshot must be requested to one selected node, not multiple %v", client.Endpoints())
	}

	removeStaleParts(path)
	ctx, stop := signal.NotifyContext(context.Background(), stopSignals()...)
	defer stop()
	snapshot, err := firstResponse(ctx, c, client, client.SnapshotWithVersion)
	if err != nil {
		return fail(exitInterrupted, err)
	}
	defer snapshot.Snapshot.Close()

	part := fmt.Sprintf("%s.%08x.part", path, rand.Uint32())
	if err := writeSnapshot(snapshot.Snapshot, part); err != nil {
		return err
	}
	if err := os.Rename(part, path); err != nil {
		err = failf(exitInterrupted, "could not save the snapshot at %s (%w)", path, err)
		return errors.Join(err, os.Remove(part))
	}
	printf("Snapshot saved at %s\n", path)
	return nil
}

// partSuffix matches what snapshotSave appends to a path to name its temporary file.
var partSuffix = regexp.MustCompile(`^\.[0-9a-f]{8}\.part$`)

// removeStaleParts removes the temporary files that killed saves to path have left behind. It keeps those that were
// written in the last hour, because their saves may still be running. Errors are ignored, because a backup matters
// more than the cleanup.
func removeStaleParts(path string) {
	dir, name := filepath.Split(path)
	entries, _ := os.ReadDir(cmp.Or(dir, "."))
	for _, e := range entries {
		suffix, ok := strings.CutPrefix(e.Name(), name)
		if !ok || !partSuffix.MatchString(suffix) {
			continue
		}
		info, err := e.Info()
		if err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > time.Hour {
			_ = os.Remove(path + suffix)
		}
	}
}

// writeSnapshot writes a snapshot to a new file at path, verifies its hash and syncs the file. If any of
// these steps fails, writeSnapshot removes the file.
func writeSnapshot(snapshot io.Reader, path string) error {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return failf(exitInterrupted, "could not open %s (%w)", path, err)
	}

	_, err = io.Copy(file, snapshot)
	if err == nil {
		_, err = checkHash(file, false)
	}
	if err == nil {
		err = file.Sync()
	}
	err = errors.Join(err, file.Close())
	if err != nil {
		return fail(exitInterrupted, errors.Join(err, os.Remove(path)))
	}
	return nil
}

// checkContent returns an error unless file is a nonempty regular file that is not compressed. Without this
// check, bbolt would silently turn an empty file into a new database, and call a compressed one damaged.
// Reading from a named pipe could block forever.
func checkContent(file fs.FileInfo, path string) error {
	switch {
	case !file.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file (%s)", path, file.Mode())
	case file.Size() == 0:
		return fmt.Errorf("%s is empty", path)
	case isCompressed(path):
		return fmt.Errorf("%s is compressed: unpack it first", path)
	}
	return nil
}

// isCompressed reports whether the file at path begins like a gzip, zip, zstd, xz or bzip2 file.
func isCompressed(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false // the caller reports this when it opens the file
	}
	defer file.Close()

	var head [2]byte
	_, _ = file.Read(head[:])
	return slices.Contains([]string{"\x1f\x8b", "PK", "\x28\xb5", "\xfd7", "BZ"}, string(head[:]))
}

// checkHash verifies the SHA-256 hash at the end of a snapshot file, and returns the size of the
// database that precedes it. If skip is set, the hash is not verified and may be missing.
func checkHash(file *os.File, skip bool) (size int64, err error) {
	info, err := file.Stat()
	if err != nil {
		return 0, err
	}
	if err := checkContent(info, file.Name()); err != nil {
		return 0, err
	}
	size = info.Size()
	if size < sha256.Size {
		return 0, fmt.Errorf("%s has only %d bytes, so it is not a complete snapshot", file.Name(), size)
	}

	// A database consists of whole pages, each a multiple of 512 bytes, so any remainder is the hash.
	hasHash := size%512 == sha256.Size
	if hasHash {
		size -= sha256.Size
	}
	if skip {
		return size, nil
	}
	if !hasHash {
		return 0, errors.New("snapshot missing hash but --skip-hash-check=false")
	}

	want := make([]byte, sha256.Size)
	if _, err := file.ReadAt(want, size); err != nil {
		return 0, err
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, io.NewSectionReader(file, 0, size)); err != nil {
		return 0, err
	}
	if got := hash.Sum(nil); !bytes.Equal(want, got) {
		return 0, fmt.Errorf("expected sha256 %v, got %v", want, got)
	}
	return size, nil
}

// readSnapshotStatus summarizes a snapshot file. It returns an error, instead of crashing, if the
// file is truncated or damaged.
func readSnapshotStatus(path string) (s snapshotStatus, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return s, err
	}
	if err := checkContent(info, path); err != nil {
		return s, err
	}

	// bbolt trusts the pages that it reads, so a damaged one could crash it or make it loop forever.
	// OpenFile checks them first.
	db, err := backend.OpenFile(path, 0)
	if errors.Is(err, bolterrors.ErrInvalid) {
		return s, bolterrors.ErrInvalid // not a database at all, which etcd reports in bbolt's words
	}
	if err != nil {
		return s, err
	}
	defer db.Close()

	err = db.View(func(tx *bolt.Tx) error {
		s, err = statusOf(tx)
		return err
	})
	return s, err
}

// statusOf reads every record of a database to compute its checksum, revision and number of records.
func statusOf(tx *bolt.Tx) (snapshotStatus, error) {
	s := snapshotStatus{TotalSize: tx.Size()}
	hash := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	buckets := tx.Cursor()
	for name, _ := buckets.First(); name != nil; name, _ = buckets.Next() {
		b := tx.Bucket(name)
		if b == nil {
			return s, fmt.Errorf("cannot get hash of bucket %s", name)
		}
		hash.Write(name)
		err := b.ForEach(func(k, v []byte) error {
			hash.Write(k)
			hash.Write(v)
			s.TotalKey++
			if string(name) == "key" && len(k) >= 8 {
				s.Revision = int64(binary.BigEndian.Uint64(k)) // the last record has the newest revision
			}
			return nil
		})
		if err != nil {
			return s, fmt.Errorf("cannot write %s (%w)", name, err)
		}
	}
	s.Hash = hash.Sum32()
	return s, nil
}
