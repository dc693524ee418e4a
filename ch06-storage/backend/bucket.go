package backend

import (
	"fmt"
	"math"
	"runtime"
	"time"

	bolt "go.etcd.io/bbolt"
)

// Bucket names one of the top-level buckets of the file.
type Bucket uint8

// The buckets of etcd 3.4 and their contents. The package that uses a bucket defines the formats
// of its keys and values.
const (
	BucketKey            Bucket = iota // revision → mvccpb.KeyValue (mvcc)
	BucketMeta                         // consistent_index, scheduledCompactRev, finishedCompactRev
	BucketLease                        // lease ID → leasepb.Lease
	BucketAlarm                        // marshalled AlarmMember → nothing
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

// Name is the bucket's name in the file.
func (b Bucket) Name() []byte { return bucketNames[b] }

// String is Name as text, for messages.
func (b Bucket) String() string { return string(bucketNames[b]) }

// Keys of the meta bucket.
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
	// DefaultDefragSlice is the number of bytes that one step of a defragmentation copies; but
	// it copies at least 16 pairs.
	DefaultDefragChunk = 128 << 10

	// DefaultLockTimeout is how long Open waits for another process to close the file.
	DefaultLockTimeout = time.Second
	// DefaultMmapSize is the address space, in bytes, that is reserved for the file.
	DefaultMmapSize = 10 << 30

	// maxFreelist is the largest number of free pages that a commit lists in the file (64 KiB).
	maxFreelist = 8 << 10

	// keyFillPercent is high because revisions only increase: nothing is added to a page after it
	// was split.
	keyFillPercent = 0.9
)

// MmapSizeFor returns the address space, in bytes, to reserve for a quota in bytes; 0 or less
// means no quota.
func MmapSizeFor(quota int64) int64 {
	if quota <= 0 {
		return DefaultMmapSize
	}
	return max(DefaultMmapSize, 3*quota)
}

// boltOptions is used by Open and Defrag, so that a defragmented file has the same options.
func boltOptions(cfg Config) (*bolt.Options, error) {
	opts := &bolt.Options{
		Timeout:         cfg.LockTimeout,
		InitialMmapSize: int(initialMmap(cfg)),
		NoFreelistSync:  true, // the file may have no freelist; each batch decides, see maxFreelist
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

// initialMmap returns the reserved address space in bytes. It is 0 on Windows, where the file
// would become as large as the mapping, and on 32-bit systems: there bbolt maps memory as the
// file grows.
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
