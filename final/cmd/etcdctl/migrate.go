package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
)

// migration converts the v2 keys of a stopped member to v3 keys. It rebuilds the v2 tree from snapshot
// and log. Each key becomes a revision of the database with the number of its modifiedIndex.
// Directories and hidden keys (_name) are omitted.
type migration struct {
	dataDir, walDir string
	transformer     string // program that converts the keys instead
	noTTL           bool
}

func migrateCommand() *cobra.Command {
	var m migration
	cmd := &cobra.Command{
		Use:   "migrate",
		Short: "Copy a stopped member's v2 keys into its v3 database",
		Long: `Run it for each member, after all of them have stopped. A transformer reads the v2 nodes as
JSON from its standard input, one object after the other, and writes for each key that is to be:
the length in 8 bytes, little endian, and a mvccpb.KeyValue.`,
		RunE: func(*cobra.Command, []string) error { return m.run() },
	}
	cmd.Flags().StringVar(&m.dataDir, "data-dir", "", "data directory of the member")
	cmd.Flags().StringVar(&m.walDir, "wal-dir", "", "directory of its log, if not in the data directory")
	cmd.Flags().StringVar(&m.transformer, "transformer", "", "program that converts v2 nodes to v3 keys")
	cmd.Flags().BoolVar(&m.noTTL, "no-ttl", false, "omit keys with a TTL")
	return cmd
}

func (m *migration) run() error {
	transform := m.external
	if m.transformer == "" {
		printLine("using default transformer\n")
		transform = keysOf
	}
	tree, last, err := m.rebuild()
	if err != nil {
		return err
	}
	all, err := tree.Get(membership.StoreKeysPrefix, true)
	if v2store.IsKeyNotFound(err) {
		printLine("no v2 keys to migrate\n")
		return nil
	}
	if err != nil {
		return err
	}
	kvs, err := transform(m.nodes(all.Node, nil))
	if err != nil {
		return err
	}
	if err := m.store(kvs, last); err != nil {
		return err
	}
	printLine("finished transforming keys\n")
	return nil
}

func (m *migration) snapDir() string { return filepath.Join(m.dataDir, "member", "snap") }

// rebuild returns the v2 tree after the last entry, and that entry's index. This includes entries that
// may not be committed: a member does not always save its commit index when it stops, and the result
// has to be the same on all members.
func (m *migration) rebuild() (v2store.Store, uint64, error) {
	if _, err := os.ReadDir(m.snapDir()); err != nil {
		return nil, 0, err
	}
	if m.walDir == "" {
		m.walDir = filepath.Join(m.dataDir, "member", "wal")
	}
	recorded, err := wal.ValidSnapshotEntries(quiet, m.walDir)
	if err != nil {
		return nil, 0, err
	}
	shot, err := snap.New(quiet, m.snapDir()).LoadNewestAvailable(recorded)
	if errors.Is(err, snap.ErrNoSnapshot) {
		shot, err = &raftpb.Snapshot{}, nil
	}
	if err != nil {
		return nil, 0, err
	}
	tree := v2store.New(membership.StoreClusterPrefix, membership.StoreKeysPrefix)
	if len(shot.Data) > 0 {
		if err := tree.Recovery(shot.Data); err != nil {
			return nil, 0, err
		}
	}
	log, err := wal.OpenForRead(quiet, m.walDir, walpb.Snapshot{Index: shot.Metadata.Index, Term: shot.Metadata.Term})
	if err != nil {
		return nil, 0, err
	}
	defer log.Close()
	_, _, entries, err := log.ReadAll()
	if err != nil {
		return nil, 0, err
	}
	last, err := replay(tree, entries)
	return tree, max(last, shot.Metadata.Index), err
}

// replay applies the entries for the v2 tree: requests, and changes of members, which are stored in it
// and increase its index.
func replay(tree v2store.Store, entries []raftpb.Entry) (last uint64, err error) {
	cluster := membership.NewCluster(quiet, "")
	cluster.SetStore(tree)
	if err := cluster.Recover(nil); err != nil {
		return 0, err
	}
	applier := apply.NewApplierV2(quiet, tree, cluster, nil)
	for _, e := range entries {
		if err := replayEntry(applier, cluster, e); err != nil {
			return last, fmt.Errorf("entry %d of the log: %w", e.Index, err)
		}
		last = e.Index
	}
	return last, nil
}

func replayEntry(applier apply.ApplierV2, cluster *membership.RaftCluster, e raftpb.Entry) error {
	if e.Type == raftpb.EntryConfChange {
		var cc raftpb.ConfChange
		if err := cc.Unmarshal(e.Data); err != nil {
			return err
		}
		if cluster.ValidateConfigurationChange(cc) != nil {
			return nil // the members refused it as well
		}
		return cluster.Apply(cc)
	}
	if len(e.Data) == 0 {
		return nil
	}
	_, v2, err := pb.DecodeRaftEntry(e.Data)
	if err == nil && v2 != nil {
		_, err = apply.ApplyV2Request(applier, v2)
	}
	return err
}

// nodes lists a tree, parents first, without the prefix of v2 clients' keys.
func (m *migration) nodes(n *v2store.NodeExtern, list []*v2store.NodeExtern) []*v2store.NodeExtern {
	alone := *n
	alone.Nodes = nil
	if alone.Key = n.Key[len(membership.StoreKeysPrefix):]; alone.Key == "" {
		alone.Key = "/"
	}
	if !m.noTTL || n.TTL == 0 {
		list = append(list, &alone)
	}
	for _, child := range n.Nodes {
		list = m.nodes(child, list)
	}
	return list
}

// keysOf is the default transformer.
func keysOf(nodes []*v2store.NodeExtern) (kvs []*mvccpb.KeyValue, err error) {
	for _, n := range nodes {
		if !n.Dir {
			kvs = append(kvs, &mvccpb.KeyValue{Key: []byte(n.Key), Value: []byte(*n.Value),
				CreateRevision: int64(n.CreatedIndex), ModRevision: int64(n.ModifiedIndex), Version: 1})
		}
	}
	return kvs, nil
}

// external converts the keys with another program.
func (m *migration) external(nodes []*v2store.NodeExtern) (kvs []*mvccpb.KeyValue, err error) {
	var in bytes.Buffer
	for _, n := range nodes {
		b, err := json.Marshal(n)
		if err != nil {
			return nil, err
		}
		in.Write(b)
	}
	cmd := exec.Command(m.transformer)
	cmd.Stdin, cmd.Stderr = &in, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("transformer %s: %w", m.transformer, err)
	}
	for r := bytes.NewReader(out); r.Len() > 0; {
		var size uint64
		if err := binary.Read(r, binary.LittleEndian, &size); err != nil || size > uint64(r.Len()) {
			return nil, fmt.Errorf("transformer %s: its output ends within key %d", m.transformer, len(kvs)+1)
		}
		b := make([]byte, size)
		_, _ = io.ReadFull(r, b) // the size is known
		kv := new(mvccpb.KeyValue)
		if err := kv.UnmarshalVT(b); err != nil {
			return nil, fmt.Errorf("transformer %s: key %d is not an mvccpb.KeyValue: %w", m.transformer, len(kvs)+1, err)
		}
		kvs = append(kvs, kv)
	}
	return kvs, nil
}

// store writes the keys in one transaction of the database, each with its revision. A failed migration
// changes nothing.
func (m *migration) store(kvs []*mvccpb.KeyValue, last uint64) error {
	path := filepath.Join(m.snapDir(), "db")
	be, err := backend.Open(backend.Config{Path: path, BatchLimit: len(kvs) + 1, Logger: quiet})
	if err != nil {
		return err
	}
	tx := be.BatchTx()
	tx.Lock()
	tx.UnsafeCreateBucket(backend.BucketKey)
	err = storeRevisions(tx, kvs)
	if err == nil {
		tx.UnsafeSetConsistentIndex(last) // the database now includes these entries
	}
	tx.Unlock()
	return errors.Join(err, be.Close())
}

// storeRevisions checks all keys before it writes the first.
func storeRevisions(tx backend.BatchTx, kvs []*mvccpb.KeyValue) error {
	type record struct{ revision, kv []byte }
	var records []record
	for _, kv := range kvs {
		b, err := kv.MarshalVT()
		if err != nil {
			return err
		}
		r := record{mvcc.Revision{Main: kv.ModRevision}.AppendTo(nil), b}
		if old := tx.UnsafeGet(backend.BucketKey, r.revision); old != nil && !bytes.Equal(old, r.kv) {
			return fmt.Errorf("revision %d, which the v2 key %s would get, has a v3 key already: "+
				"migrate requires a member without v3 keys", kv.ModRevision, kv.Key)
		}
		records = append(records, r)
	}
	for _, r := range records {
		tx.UnsafePut(backend.BucketKey, r.revision, r.kv)
	}
	return nil
}
