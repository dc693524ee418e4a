package backend

import (
	"errors"
	"fmt"

	"insideetcd/ch01-intro/version"

	bolt "go.etcd.io/bbolt"
)

// ErrLaterVersion is returned by Open for a file that a later etcd has written.
var ErrLaterVersion = errors.New("the database was written by a later version of etcd")

// laterVersionKeys are keys that only later versions write. 3.4 would not update them when the
// data change, and a later etcd that opens the file again would rely on them: in 3.5 whether a
// downgrade is under way, in 3.6 the version of the file format. So a file with one of them is
// not written.
var laterVersionKeys = []struct {
	bucket Bucket
	key    string
	since  string
}{
	{BucketMeta, "storageVersion", "3.6"},
	{BucketCluster, "downgrade", "3.5"},
}

// termAndConfState are keys of 3.5 that belong to the entry with the consistent index: its term,
// and the members as of that entry. They are also in every directory that the tools of 3.5
// restore from a snapshot, which 3.4 can use. They are wrong as soon as the index changes, so
// they are deleted then.
var termAndConfState = [][]byte{[]byte("term"), []byte("confState")}

// clusterVersion, in the bucket cluster, is the version on which all members have agreed. In a
// restored directory it is the old cluster's version, so 3.5 is accepted here; the version of the
// new cluster is in its log.
const (
	clusterVersion     = "clusterVersion"
	maxRestoredVersion = "3.5.0"
)

// checkVersion refuses a file that a server of 3.4 must not write.
func checkVersion(tx *bolt.Tx) error {
	const wayOut = "open it with that version, or start a new cluster from it with 'etcdctl snapshot restore'"
	for _, mark := range laterVersionKeys {
		if bucket := tx.Bucket(mark.bucket.Name()); bucket != nil && bucket.Get([]byte(mark.key)) != nil {
			return fmt.Errorf("%w: %s/%s is kept since %s, and would be wrong after a change by %s; %s",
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

// RemoveLaterVersion turns a copy of a later version's file into one of 3.4, for a new cluster. Keys,
// leases, users and alarms have the same format up to 3.7; only the marks of the version have to go.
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
