package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/fileutil"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/membership"
	"insideetcd/final/embed"
)

// restoreFlags describes the member that "snapshot restore" creates.
type restoreFlags struct {
	dataDir, walDir      string
	name, cluster, token string
	peerURLs             string
	skipHash             bool
	bump                 uint64 // how much to add to the snapshot's revision
	markCompacted        bool

	// The resolve method derives these fields from the flags.
	memberWAL  string                  // the directory for the write-ahead log
	memberSnap string                  // the directory for the database and the Raft snapshot
	planned    *membership.RaftCluster // the cluster that --initial-cluster describes
	self       *membership.Member      // the member of that cluster that is being restored
}

func (f *restoreFlags) declare(fs *pflag.FlagSet) {
	fs.StringVar(&f.dataDir, "data-dir", "", "data directory to create (default NAME.etcd)")
	fs.StringVar(&f.walDir, "wal-dir", "", "directory for the log, if it should be outside the data directory")
	fs.StringVar(&f.name, "name", "default", "name of this member")
	fs.StringVar(&f.cluster, "initial-cluster", "default=http://localhost:2380",
		"members of the new cluster, as NAME=URL,…")
	fs.StringVar(&f.token, "initial-cluster-token", "etcd-cluster", "tells apart clusters that use the same URLs")
	fs.StringVar(&f.peerURLs, "initial-advertise-peer-urls", "http://localhost:2380", "peer URLs of this member")
	fs.Uint64Var(&f.bump, "bump-revision", 0,
		"skip this many revisions, at least as many as were created after the snapshot (requires --mark-compacted)")
	fs.BoolVar(&f.markCompacted, "mark-compacted", false,
		"make watches and reads of old revisions fail with a compaction error (requires --bump-revision)")
	fs.BoolVar(&f.skipHash, "skip-hash-check", false, "accept a file without a hash, such as a copied database")
}

func (c *ctl) restoreCommand() *cobra.Command {
	var f restoreFlags
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Build a new member's data directory from a backup file",
		Long: `Creates the data directory for one member of a new cluster. Restore the same file for
each member, with the same --initial-cluster and --initial-cluster-token.

Clients that watched the old cluster, such as Kubernetes' controllers, have seen revisions that are
newer than the snapshot, and would silently miss events. To make them read everything again, pass
--mark-compacted and a --bump-revision that ends above every revision that they may have seen. The
runbook derives such a number from the current time.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("snapshot restore requires exactly one argument")
			}
			if err := f.resolve(); err != nil {
				return err
			}
			if err := f.restore(args[0]); err != nil {
				return err
			}
			c.printRestored(&f, args[0])
			return nil
		},
	}
	f.declare(cmd.Flags())
	return cmd
}

// resolve validates the flags, and works out the member's identity and directories. It does not
// write anything.
func (f *restoreFlags) resolve() error {
	if (f.bump > 0) != f.markCompacted {
		return badArgs("--bump-revision and --mark-compacted must be used together, so that clients notice the missing revisions")
	}

	members, err := embed.ParseInitialCluster(f.cluster)
	if err != nil {
		return cmp.Or(errors.Unwrap(err), err) // for an invalid URL, etcdctl 3.4 prints only what is wrong with it
	}
	own, err := embed.ParsePeerURLs(f.peerURLs)
	if err != nil {
		return err
	}
	urls, ok := members[f.name]
	if !ok {
		return fmt.Errorf("couldn't find local name %q in the initial cluster configuration", f.name)
	}

	var advertised []string
	for i := range own {
		advertised = append(advertised, own[i].String())
	}
	ctx, cancel := context.WithTimeout(context.Background(), membership.ResolveTimeout)
	defer cancel()
	same, err := membership.SameURLs(ctx, urls, advertised)
	if err != nil {
		return fmt.Errorf("cannot tell whether --initial-cluster and --initial-advertise-peer-urls agree: %w", err)
	}
	if !same {
		return fmt.Errorf("--initial-cluster has %s but missing from --initial-advertise-peer-urls=%s (resolved urls: %q != %q)",
			f.name+"="+strings.Join(urls, ","+f.name+"="), f.peerURLs,
			strings.Join(advertised, ","), strings.Join(urls, ","))
	}

	f.planned, err = membership.NewClusterFromURLsMap(quiet, f.token, members)
	if err != nil {
		return err
	}
	f.self = f.planned.MemberByName(f.name)

	if f.dataDir == "" {
		f.dataDir = f.name + ".etcd"
	}
	f.memberSnap = filepath.Join(f.dataDir, "member", "snap")
	f.memberWAL = filepath.Join(f.dataDir, "member", "wal")
	if f.walDir != "" {
		f.memberWAL = f.walDir
	}

	err = checkUnused("data-dir", f.dataDir)
	if err == nil && f.walDir != "" {
		err = checkUnused("wal-dir", f.walDir)
	}
	return err
}

// checkUnused returns an error unless path, the value of the named flag, does not exist or is an empty
// directory. Restoring into an empty directory is allowed, because it may be the mount point of a new disk.
func checkUnused(flag, path string) error {
	entries, err := fileutil.ReadDir(path)
	switch {
	case err != nil && !os.IsNotExist(err):
		return fmt.Errorf("cannot use %s %q: %w", flag, path, err)
	case slices.ContainsFunc(entries, isData):
		return fmt.Errorf("%s %q exists", flag, path)
	}
	return nil
}

// isData reports whether e is anything but the lost+found directory that a new file system contains.
func isData(e os.DirEntry) bool { return e.Name() != "lost+found" }

// restore creates the data directory from the snapshot file at path. If it fails, it removes
// whatever it has written, so that the user can run the command again.
func (f *restoreFlags) restore(path string) error {
	undoLog, undoData := remover(f.walDir), remover(f.dataDir)
	if err := etcdserver.WriteDataDir(f.dataDir, func() error { return f.write(path) }); err != nil {
		return errors.Join(err, undoLog(), undoData())
	}
	return nil
}

// remover returns a function that removes everything written to dir from now on. When remover is
// called, dir must be empty or not exist. If dir exists, the returned function empties dir instead of
// deleting it, because dir may be a mount point.
func remover(dir string) func() error {
	if _, err := os.Stat(dir); err != nil {
		return func() error { return os.RemoveAll(dir) }
	}
	return func() error {
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			if isData(e) {
				err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
			}
		}
		return err
	}
}

// write verifies the snapshot file at path, and then writes the member's database, Raft snapshot
// and log.
func (f *restoreFlags) write(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	size, err := checkHash(file, f.skipHash)
	if err != nil {
		return err
	}
	source, err := backend.OpenFile(path, 0) // fails if the database is damaged
	if err != nil {
		return err
	}
	defer source.Close()

	if err := f.restoreDatabase(source, io.NewSectionReader(file, 0, size)); err != nil {
		return fmt.Errorf("restoring the database: %w", err)
	}
	state, err := f.addMembers()
	if err != nil {
		return fmt.Errorf("restoring the members: %w", err)
	}
	if err := f.restoreLog(state); err != nil {
		return fmt.Errorf("restoring the log: %w", err)
	}
	return nil
}

// commonFlags returns the optional flags that must be repeated when the other members are restored,
// as a string to append to a command line. Each flag is preceded by a space.
func (f *restoreFlags) commonFlags() (flags string) {
	if f.skipHash {
		flags += " --skip-hash-check"
	}
	if f.bump > 0 {
		flags += fmt.Sprintf(" --bump-revision %d --mark-compacted", f.bump)
	}
	return flags
}

// printRestored logs the IDs and URLs of the new cluster's members to standard error, as etcdctl 3.4
// does. It then suggests the commands that restore the other members.
func (c *ctl) printRestored(f *restoreFlags, path string) {
	log := jsonLogger(os.Stderr, slog.LevelInfo)
	for _, m := range f.planned.Members() {
		log.Info("added member", "cluster-id", f.planned.ID().String(), "local-member-id", "0",
			"added-peer-id", m.ID.String(), "added-peer-peer-urls", m.PeerURLs)
	}
	log.Info("restored snapshot", "path", path, "wal-dir", f.memberWAL, "data-dir", f.dataDir, "snap-dir", f.memberSnap)

	for _, m := range f.planned.Members() {
		if m.ID != f.self.ID {
			c.hint("restore the same file for %s: etcdctl snapshot restore %s --name %s "+
				"--initial-cluster %s --initial-cluster-token %s --initial-advertise-peer-urls %s%s",
				m.Name, path, m.Name, f.cluster, f.token, strings.Join(m.PeerURLs, ","), f.commonFlags())
		}
	}
}

func (f *restoreFlags) databasePath() string { return filepath.Join(f.memberSnap, "db") }

// restoreDatabase copies a snapshot's database into the data directory and adapts it to the new
// cluster. The content reader supplies the database's bytes without the snapshot's trailing hash, and
// source is the same database, opened for reading.
func (f *restoreFlags) restoreDatabase(source *backend.File, content io.Reader) error {
	if err := fileutil.TouchDirAll(f.memberSnap); err != nil {
		return err
	}
	db, err := os.OpenFile(f.databasePath(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(db, content)
	if err == nil {
		err = db.Sync()
	}
	if err := cmp.Or(err, db.Close()); err != nil {
		return err
	}

	if err := source.RepairFreelist(f.databasePath(), jsonLogger(os.Stderr, slog.LevelWarn)); err != nil {
		return err
	}
	return f.forgetOldCluster()
}

// forgetOldCluster removes the old cluster's members from the database. It also sets the consistent
// index (the index of the last applied entry) to the end of the new Raft log, which has one entry per
// member. forgetOldCluster uses bbolt directly, because package backend never lets that index go backward.
//
// Unlike this program, etcd 3.4's restore leaves the old members in the database, where a later version
// of etcd would find them and treat them as members that never respond.
func (f *restoreFlags) forgetOldCluster() error {
	db, err := bolt.Open(f.databasePath(), 0o600, &bolt.Options{NoFreelistSync: true})
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bolt.Tx) error {
		if err := backend.RemoveLaterVersion(tx); err != nil {
			return err
		}

		for _, b := range []backend.Bucket{backend.BucketMembers, backend.BucketMembersRemoved} {
			if err := tx.DeleteBucket(b.Name()); err != nil && !errors.Is(err, bolterrors.ErrBucketNotFound) {
				return err
			}
			if _, err := tx.CreateBucket(b.Name()); err != nil {
				return err
			}
		}

		meta, err := tx.CreateBucketIfNotExists(backend.BucketMeta.Name())
		if err != nil {
			return err
		}
		index := binary.BigEndian.AppendUint64(nil, uint64(len(f.planned.Members())))
		if err := meta.Put(backend.MetaConsistentIndex, index); err != nil {
			return err
		}

		if f.bump == 0 {
			return nil
		}
		return raiseRevision(tx, f.bump)
	})
	return cmp.Or(err, db.Close())
}

// addMembers records the new members both in the database and in a new v2 store. It returns the v2
// store as JSON, which becomes the data of the Raft snapshot.
func (f *restoreFlags) addMembers() ([]byte, error) {
	be, err := backend.Open(backend.Config{Path: f.databasePath(), Logger: quiet})
	if err != nil {
		return nil, err
	}
	defer be.Close()

	tree := v2store.New(membership.StoreClusterPrefix, membership.StoreKeysPrefix)
	cluster := membership.NewCluster(quiet, f.token)
	cluster.SetStore(tree)
	cluster.SetBackend(be)
	for _, m := range f.planned.Members() {
		cluster.AddMember(m)
	}
	be.ForceCommit()
	return tree.Save()
}

// restoreLog writes the Raft log that a new cluster would have, with one committed entry to add each
// member. It also writes a Raft snapshot that covers these entries. The state argument becomes the
// snapshot's data.
func (f *restoreFlags) restoreLog(state []byte) error {
	metadata, err := pb.Metadata{NodeID: uint64(f.self.ID), ClusterID: uint64(f.planned.ID())}.Marshal()
	if err != nil {
		return err
	}
	if err := fileutil.TouchDirAll(filepath.Dir(f.memberWAL)); err != nil {
		return err
	}
	log, err := wal.Create(quiet, f.memberWAL, metadata)
	if err != nil {
		return err
	}
	defer log.Close()

	entries, voters, err := f.firstEntries()
	if err != nil {
		return err
	}
	last := uint64(len(entries))
	hardState := raftpb.HardState{Term: 1, Vote: voters[0], Commit: last}
	if err := log.Save(hardState, entries); err != nil {
		return err
	}

	// Save the snapshot before the log refers to it.
	snapshot := raftpb.Snapshot{
		Data:     state,
		Metadata: raftpb.SnapshotMetadata{Index: last, Term: 1, ConfState: raftpb.ConfState{Voters: voters}},
	}
	if err := snap.New(quiet, f.memberSnap).SaveSnap(snapshot); err != nil {
		return err
	}
	return log.SaveSnapshot(walpb.Snapshot{Index: last, Term: 1})
}

// firstEntries returns the configuration changes that add the new members, and the members' IDs.
func (f *restoreFlags) firstEntries() (entries []raftpb.Entry, voters []uint64, err error) {
	for i, m := range f.planned.Members() {
		member, err := json.Marshal(m)
		if err != nil {
			return nil, nil, err
		}
		change := raftpb.ConfChange{Type: raftpb.ConfChangeAddNode, NodeID: uint64(m.ID), Context: member}
		data, err := change.Marshal()
		if err != nil {
			return nil, nil, err
		}
		entries = append(entries, raftpb.Entry{Type: raftpb.EntryConfChange, Term: 1, Index: uint64(i + 1), Data: data})
		voters = append(voters, uint64(m.ID))
	}
	return entries, voters, nil
}

// raiseRevision increases the database's revision by the given amount, in the same way as etcd 3.4.27.
// A starting member takes its revision from the newest record in the database, so raiseRevision writes
// an empty record at the new revision. It also schedules a compaction at that revision. The member runs
// the compaction when it starts.
func raiseRevision(tx *bolt.Tx, by uint64) error {
	records, err := tx.CreateBucketIfNotExists(backend.BucketKey.Name())
	if err != nil {
		return err
	}

	var newest mvcc.Revision
	if last, _ := records.Cursor().Last(); last != nil { // the records are sorted by revision
		newest, err = mvcc.ParseRevision(last)
		if err != nil {
			return err
		}
	}
	if by > uint64(math.MaxInt64-newest.Main) {
		return fmt.Errorf("--bump-revision=%d is too large: the newest revision is %d, and the maximum is %d",
			by, newest.Main, int64(math.MaxInt64))
	}

	raised := mvcc.Revision{Main: newest.Main + int64(by), Sub: newest.Sub}
	if err := records.Put(raised.AppendTo(nil), nil); err != nil {
		return err
	}
	compactAt := mvcc.Revision{Main: raised.Main}
	return tx.Bucket(backend.BucketMeta.Name()).Put(backend.MetaScheduledCompactRev, compactAt.AppendTo(nil))
}
