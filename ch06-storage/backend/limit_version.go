package backend

import (
	"errors"
	"fmt"

	"insideetcd/ch01-intro/version"

	bolt "go.etcd.io/bbolt"
)

// ErrLaterVersion is returned by Open for a file that was written by a later version of etcd.
var ErrLaterVersion = errors.New("the database was written by a later version of etcd")

// laterVersionKeys lists keys that only later versions of etcd write. Version 3.5 records whether a
// downgrade is in progress, and 3.6 records the version of the file format. We would not keep these
// keys up to date, yet a later etcd that reopened the file would trust them. Open therefore rejects
// a file that contains any of them.
var laterVersionKeys = []struct {
	bucket Bucket
	key    string
	since  string
}{
	{BucketMeta, "storageVersion", "3.6"},
	{BucketCluster, "downgrade", "3.5"},
}

// termAndConfState lists two keys in which etcd 3.5 stores the Raft term and the membership as of the
// last applied entry. The 3.5 tools also write these keys when restoring a snapshot, and 3.4 can use
// the restored file, so Open accepts the keys. They become stale as soon as another entry is applied,
// however, so the backend deletes them whenever it writes the consistent index.
var termAndConfState = [][]byte{[]byte("term"), []byte("confState")}

const (
	// clusterVersion is the key in BucketCluster that holds the version all members have agreed on.
	clusterVersion = "clusterVersion"

	// maxRestoredVersion is the highest cluster version that Open accepts. It is 3.5 rather than 3.4
	// because a database restored from a 3.5 snapshot still holds the old cluster's version. At that
	// point, the new cluster's version is only in the write-ahead log.
	maxRestoredVersion = "3.5.0"
)

// checkVersion returns an error if the file comes from a later version of etcd. A 3.4 server must not
// write to such a file.
func checkVersion(tx *bolt.Tx) error {
	const wayOut = "open it with that version, or start a new cluster from it with 'etcdctl snapshot restore'"
	for _, mark := range laterVersionKeys {
		if bucket := tx.Bucket(mark.bucket.Name()); bucket != nil && bucket.Get([]byte(mark.key)) != nil {
			return fmt.Errorf("%w: %s/%s has been maintained since etcd %s, and would become incorrect if %s changed the data; %s",
				ErrLaterVersion, mark.bucket, mark.key, mark.since, version.Cluster, wayOut)
		}
	}

	bucket := tx.Bucket(BucketCluster.Name())
	if bucket == nil {
		return nil
	}
	text := bucket.Get([]byte(clusterVersion))
	if text == nil {
		return nil
	}

	agreed, err := version.Parse(string(text))
	if err != nil {
		return fmt.Errorf("%w: %s/%s is %q: %w", ErrDamaged, BucketCluster, clusterVersion, text, err)
	}
	release := version.Version{Major: agreed.Major, Minor: agreed.Minor}
	if version.MustParse(maxRestoredVersion).Less(release) {
		return fmt.Errorf("%w: its cluster has agreed on version %s; %s", ErrLaterVersion, text, wayOut)
	}
	return nil
}

// RemoveLaterVersion converts a copy of a file from a later version of etcd to the 3.4 format, so
// that a new cluster can start from it. Keys, leases, users and alarms have the same format up to
// 3.7, so only the version markers have to be removed.
func RemoveLaterVersion(tx *bolt.Tx) (err error) {
	if !errors.Is(checkVersion(tx), ErrLaterVersion) {
		return nil
	}

	remove := func(from Bucket, key string) {
		if bucket := tx.Bucket(from.Name()); bucket != nil {
			err = errors.Join(err, bucket.Delete([]byte(key)))
		}
	}
	for _, mark := range laterVersionKeys {
		remove(mark.bucket, mark.key)
	}
	remove(BucketCluster, clusterVersion)
	return err
}
