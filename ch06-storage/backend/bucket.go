package backend

import (
	"fmt"
	"math"
	"runtime"
	"time"

	bolt "go.etcd.io/bbolt"
)

// A Bucket identifies one of the file's top-level buckets, each of which is a separate key space.
type Bucket uint8

// These are the buckets of etcd 3.4. The format of a bucket's keys and values is defined by the
// package that uses the bucket.
const (
	BucketKey            Bucket = iota // revision → mvccpb.KeyValue (mvcc)
	BucketMeta                         // consistent_index, scheduledCompactRev, finishedCompactRev
	BucketLease                        // lease ID → leasepb.Lease
	BucketAlarm                        // marshaled AlarmMember → empty value
	BucketAuth                         // authEnabled, authRevision
	BucketAuthUsers                    // user name → authpb.User
	BucketAuthRoles                    // role name → authpb.Role
	BucketCluster                      // clusterVersion
	BucketMembers                      // member ID as hex text → member as JSON
	BucketMembersRemoved               // member ID as hex text → "removed"
	numBuckets
)

var bucketNames = [numBuckets][]byte{
	BucketKey:            []byte("key"),
	BucketMeta:           []byte("meta"),
	BucketLease:          []byte("lease"),
	BucketAlarm:          []byte("alarm"),
	BucketAuth:           []byte("auth"),
	BucketAuthUsers:      []byte("authUsers"),
	BucketAuthRoles:      []byte("authRoles"),
	BucketCluster:        []byte("cluster"),
	BucketMembers:        []byte("members"),
	BucketMembersRemoved: []byte("members_removed"),
}

// Name returns the bucket's name in the file.
func (b Bucket) Name() []byte { return bucketNames[b] }

// String returns the bucket's name as a string.
func (b Bucket) String() string { return string(bucketNames[b]) }

// These are the keys in [BucketMeta].
var (
	MetaConsistentIndex     = []byte("consistent_index")    // uint64, big endian
	MetaScheduledCompactRev = []byte("scheduledCompactRev") // revision, 17 bytes
	MetaFinishedCompactRev  = []byte("finishedCompactRev")  // revision, 17 bytes
)

const (
	// DefaultBatchInterval is the time from the first change of a batch to its commit.
	DefaultBatchInterval = 100 * time.Millisecond

	// DefaultBatchLimit is the number of changes after which a batch is committed.
	DefaultBatchLimit = 10_000

	// DefaultDefragChunk is the number of bytes that one step of a defragmentation copies. If values
	// are large, a step copies more, so that it includes at least 16 key-value pairs.
	DefaultDefragChunk = 128 << 10

	// DefaultLockTimeout is how long Open waits for another process to close the file.
	DefaultLockTimeout = time.Second

	// DefaultMmapSize is the address space, in bytes, that is reserved for the file.
	DefaultMmapSize = 10 << 30

	// maxFreelist is the largest number of free pages for which a commit writes the list of free
	// pages to the file. A list of this length takes 64 KiB.
	maxFreelist = 8 << 10

	// keyFillPercent is how full bbolt leaves a page of the key bucket when it splits the page. The
	// value can be high because revisions only increase, so nothing is ever inserted into an older page.
	keyFillPercent = 0.9
)

// MmapSizeFor returns how many bytes of address space to reserve for a database with the given
// quota in bytes. A quota of zero or less means that there is no quota.
func MmapSizeFor(quota int64) int64 {
	// Some operators set a huge quota in order to have no limit. That much address space does not exist.
	const maxMappedQuota = 1 << 40
	return max(DefaultMmapSize, 3*min(max(quota, 0), maxMappedQuota))
}

// boltOptions returns the bbolt options for cfg. Both Open and Defrag call boltOptions, so that a file
// keeps the same options when it is defragmented.
func boltOptions(cfg Config) (*bolt.Options, error) {
	opts := &bolt.Options{
		Timeout:         cfg.LockTimeout,
		InitialMmapSize: int(initialMmap(cfg)),
		NoFreelistSync:  true, // batchTx.begin decides this again for each batch
		NoSync:          cfg.UnsafeNoFsync,
		NoGrowSync:      cfg.UnsafeNoFsync,
	}
	switch cfg.FreelistType {
	case "", "array":
		opts.FreelistType = bolt.FreelistArrayType
	case "map", "hashmap":
		opts.FreelistType = bolt.FreelistMapType
	default:
		return nil, fmt.Errorf("backend: unknown freelist type %q, use \"array\" or \"map\"", cfg.FreelistType)
	}
	return opts, nil
}

// initialMmap returns how many bytes of address space to reserve for the file. A result of 0 makes
// bbolt map memory as the file grows. The result is 0 on Windows, where the file would become as
// large as the mapping, and also if the size is too large for a 32-bit system.
func initialMmap(cfg Config) int64 {
	size := cfg.MmapSize
	if size == 0 {
		size = DefaultMmapSize
	}
	if runtime.GOOS == "windows" || size > math.MaxInt {
		return 0
	}
	return size
}
