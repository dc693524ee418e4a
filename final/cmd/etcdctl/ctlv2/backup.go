package ctlv2

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/durable"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/membership"
	"insideetcd/final/cmd/etcdctl/console"
)

// A backup holds the state of the backup command. The command copies a data directory, keeping the keys
// but not the membership, so that "etcd --force-new-cluster" can start a new cluster from the copy. With
// --with-v3, the v3 database is copied too, and the member must be stopped. Without that
// flag, the member may keep running.
//
// Invariants:
//  1. Nothing is written until the whole log has been read, and an existing backup is never
//     overwritten.
//  2. Every entry keeps its index, so the consistent index in the database still matches the log.
//     An entry that must be left out is therefore replaced by an empty one. (etcd 3.4 removes such
//     entries instead.)
type backup struct {
	dataDir, walDir         string
	backupDir, backupWALDir string
	withV3                  bool

	// These fields are filled in by the read method.
	snapshot raftpb.Snapshot // has index 0 if the member has not taken a snapshot yet
	state    raftpb.HardState
	entries  []raftpb.Entry // the entries that follow the snapshot
}

func (c *ctl) backupCommand() *command {
	var b backup
	cmd := &command{
		name:  "backup",
		short: "copy a data directory, without the members, for etcd --force-new-cluster",
		flags: newFlags(),
	}
	cmd.run = func([]string) error {
		if err := b.run(); err != nil {
			return fmt.Errorf("%s%w", console.LogPrefix('I'), err)
		}
		return nil
	}

	cmd.flags.StringVar(&b.dataDir, "data-dir", "", "the member's data directory")
	cmd.flags.StringVar(&b.walDir, "wal-dir", "", "directory of the log, if it is outside the data directory")
	cmd.flags.StringVar(&b.backupDir, "backup-dir", "", "data directory to create")
	cmd.flags.StringVar(&b.backupWALDir, "backup-wal-dir", "", "where to put the log, if not in --backup-dir")
	cmd.flags.BoolVar(&b.withV3, "with-v3", false, "also copy the keys of the v3 API; the member must be stopped")
	return cmd.strict(0)
}

var quiet = slog.New(slog.DiscardHandler)

func snapDir(dataDir string) string { return filepath.Join(dataDir, "member", "snap") }

func logDir(dataDir, walDir string) string {
	if walDir != "" {
		return walDir
	}
	return filepath.Join(dataDir, "member", "wal")
}

func (b *backup) run() error {
	if err := b.read(); err != nil {
		return err
	}
	if err := checkEmpty(snapDir(b.backupDir)); err != nil {
		return err
	}

	for i := range b.entries {
		if what := b.excluded(b.entries[i]); what != "" {
			fmt.Fprintln(os.Stderr, console.LogPrefix('I')+"ignoring "+what)
			b.entries[i].Type = raftpb.EntryNormal
			b.entries[i].Data = nil
		}
	}
	return etcdserver.WriteDataDir(b.backupDir, b.write)
}

// read loads the newest intact snapshot that the write-ahead log refers to. It then loads the log's
// hard state and the entries that follow the snapshot.
func (b *backup) read() error {
	dir := logDir(b.dataDir, b.walDir)
	for _, needed := range []string{snapDir(b.dataDir), dir} {
		if _, err := fileutil.ReadDir(needed); err != nil {
			return err
		}
	}

	named, err := wal.ValidSnapshotEntries(quiet, dir)
	if err != nil {
		return err
	}
	// Snapshots may be recorded out of order, so sort them to try the newest first.
	slices.SortFunc(named, func(a, b walpb.Snapshot) int { return cmp.Compare(b.Index, a.Index) })
	for _, s := range named {
		found, err := snap.Read(filepath.Join(snapDir(b.dataDir), snap.FileName(s.Term, s.Index)))
		if errors.Is(err, os.ErrPermission) {
			return err
		}
		if err == nil {
			b.snapshot = *found
			break
		}
	}

	log, err := wal.OpenForRead(quiet, dir, b.logSnapshot())
	if err != nil {
		return err
	}
	defer log.Close()
	_, b.state, b.entries, err = log.ReadAll()
	if err != nil {
		return err
	}

	found := durable.Found{Snapshot: b.snapshot, Entries: b.entries}
	if err := found.CheckFallback(named); err != nil {
		return fmt.Errorf("%w; back up another member, or only the v3 keys: "+
			"use 'etcdctl snapshot save' if this member is running, and copy its file snap/db if it is stopped", err)
	}
	return wal.CheckComplete(found.LastIndex(), b.state.Commit, 0)
}

func (b *backup) logSnapshot() walpb.Snapshot {
	return walpb.Snapshot{Index: b.snapshot.Metadata.Index, Term: b.snapshot.Metadata.Term}
}

func checkEmpty(dir string) error {
	files, err := fileutil.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) || (err == nil && len(files) == 0) {
		return nil
	}
	if err == nil {
		err = fmt.Errorf("expected %q to be empty, got %q", dir, names(files))
	}
	return fmt.Errorf("failed creating backup snapshot dir %s: %w", dir, err)
}

func names(files []os.DirEntry) (all []string) {
	for _, f := range files {
		all = append(all, f.Name())
	}
	return all
}

// excluded returns a description of e if the backup must leave it out, and "" otherwise. Entries
// about members are left out because the new cluster would otherwise wait for the old members forever.
// Unless the v3 database is being copied, v3 requests are left out as well.
func (b *backup) excluded(e raftpb.Entry) string {
	if e.Type != raftpb.EntryNormal {
		return "EntryConfChange raft entry"
	}
	if len(e.Data) == 0 {
		return ""
	}

	_, v2, err := pb.DecodeRaftEntry(e.Data)
	switch {
	case err != nil:
		return fmt.Sprintf("raft entry %d: %v", e.Index, err)
	case v2 == nil && !b.withV3:
		return "v3 raft entry"
	case v2 != nil && v2.Method == "PUT" && isMemberAttributes(v2.Path):
		return "member attribute update on " + v2.Path
	}
	return ""
}

func isMemberAttributes(key string) bool {
	matches, err := path.Match(membership.StoreClusterPrefix+"/members/*/attributes", key)
	return matches && err == nil
}

// write creates the database, the snapshot and the log in the backup directory.
func (b *backup) write() error {
	if err := fileutil.TouchDirAll(snapDir(b.backupDir)); err != nil {
		return err
	}
	if err := b.writeDatabase(); err != nil {
		return err
	}
	if err := snap.New(quiet, snapDir(b.backupDir)).SaveSnap(b.snapshot); err != nil {
		return err
	}

	// Pick new IDs, so that members of the old cluster cannot communicate with the new one.
	metadata, err := pb.Metadata{NodeID: rand.Uint64(), ClusterID: rand.Uint64()}.Marshal()
	if err != nil {
		return err
	}
	dir := logDir(b.backupDir, b.backupWALDir)
	if err := fileutil.TouchDirAll(filepath.Dir(dir)); err != nil {
		return err
	}
	log, err := wal.Create(quiet, dir, metadata)
	if err != nil {
		return err
	}
	err = log.SaveSnapshot(b.logSnapshot())
	if err == nil {
		err = log.Save(b.state, b.entries)
	}
	return errors.Join(err, log.Close())
}

// writeDatabase creates the backup's v3 database. With --with-v3, that is a copy of the member's
// database without the membership. Otherwise it is an empty database in which all committed entries
// are marked as applied. Even an empty database is needed, because etcd would otherwise assume that a
// leader had sent a database along with the Raft snapshot, and would look for that file.
func (b *backup) writeDatabase() error {
	path := filepath.Join(snapDir(b.backupDir), "db")
	if b.withV3 {
		if err := copyDatabase(filepath.Join(snapDir(b.dataDir), "db"), path); err != nil {
			return err
		}
	}

	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		if b.withV3 {
			return deleteMembership(tx)
		}
		return initEmpty(tx, b.state.Commit)
	})
	return errors.Join(err, db.Close())
}

// initEmpty sets up a new database that has no keys and the given consistent index.
func initEmpty(tx *bolt.Tx, consistentIndex uint64) error {
	meta, err := tx.CreateBucket(backend.BucketMeta.Name())
	if err != nil {
		return err
	}
	return meta.Put(backend.MetaConsistentIndex, binary.BigEndian.AppendUint64(nil, consistentIndex))
}

// deleteMembership removes the buckets that describe the old cluster and its members.
func deleteMembership(tx *bolt.Tx) error {
	buckets := []backend.Bucket{backend.BucketMembers, backend.BucketMembersRemoved, backend.BucketCluster}
	for _, bucket := range buckets {
		err := tx.DeleteBucket(bucket.Name())
		if err != nil && !errors.Is(err, bolterrors.ErrBucketNotFound) {
			return err
		}
	}
	return nil
}

// copyDatabase copies the committed contents of a database to a new file. It fails if the member is
// running, because the member keeps its database locked.
func copyDatabase(from, to string) error {
	db, err := backend.OpenFile(from, time.Second)
	if errors.Is(err, backend.ErrInUse) {
		return fmt.Errorf("%s is in use: stop the member, or set ETCDCTL_API to 3 and save the v3 keys with 'etcdctl snapshot save'", from)
	}
	if err != nil {
		return err
	}
	defer db.Close()

	file, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = db.View(func(tx *bolt.Tx) error {
		_, err := tx.WriteTo(file)
		return err
	})
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	return db.RepairFreelist(to, slog.Default())
}
