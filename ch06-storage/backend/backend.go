package backend

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"
)

// ErrInUse is returned by Open if another process holds the file.
var ErrInUse = errors.New("data directory in use by another process")

// A Backend is an open database file. Writes accumulate in one long-running transaction, called the
// batch, which is committed periodically. The methods of a Backend are safe for concurrent use.
type Backend interface {
	// ReadTx returns a new read transaction, which the caller must Lock before using it.
	ReadTx() ReadTx

	// ConcurrentReadTx is like ReadTx, but the transaction is already locked. The caller must
	// Unlock it.
	ConcurrentReadTx() ReadTx

	// BatchTx returns the write transaction, which is shared by all writers.
	BatchTx() BatchTx

	// Snapshot commits the batch and returns the resulting state of the file, for streaming. The
	// caller must close the snapshot.
	Snapshot() Snapshot

	// Hash commits the batch and returns a CRC-32C of the names, keys and values of all buckets, in
	// order. If ignore is not nil, the key-value pairs for which it returns true are left out.
	Hash(ignore func(bucket, key []byte) bool) (uint32, error)

	// Size returns the size of the database in bytes, including free pages.
	Size() int64

	// SizeInUse is like Size, but does not count free pages. A page is free as soon as a commit has
	// released it, even if an older reader still needs it.
	SizeInUse() int64

	// ConsistentIndex returns the index of the last Raft entry that has been applied to the batch.
	// Open reads the index from the file, and BatchTx.UnsafeSetConsistentIndex advances the index.
	ConsistentIndex() uint64

	// Defrag shrinks the file by rewriting it without its free pages, while reads and writes
	// continue. Calls to Defrag that arrive during a defragmentation wait until that one has finished.
	// One more defragmentation then runs on behalf of all the waiting calls, which share its result.
	//
	// An open snapshot keeps reading the old file, whose disk space is freed when the snapshot is
	// closed.
	Defrag() error

	// DefragStep performs a single step of Defrag, for callers that need to control the timing. It
	// starts a defragmentation if none is in progress. An error aborts the defragmentation.
	DefragStep() (done bool, err error)

	// StopDefrag makes any running defragmentation, and all later ones, fail with ErrDefragStopped.
	// Vacate, Close and Abandon call StopDefrag.
	StopDefrag()

	// Vacate must be called before another file is moved to the backend's path. It calls StopDefrag,
	// because a defragmentation could overwrite that file. The backend remains usable until it is closed.
	//
	// Windows cannot replace an open file, so there Vacate also gives the backend's file a temporary
	// name. Close, or the next Open after a crash, deletes that file.
	Vacate()

	// ForceCommit writes all pending changes to disk.
	ForceCommit()

	// Close commits the batch and closes the file. All read transactions and snapshots must already
	// be closed. Calling Close again has no effect.
	Close() error

	// Abandon is like Close, but discards the batch, which leaves the file as a crash would.
	Abandon() error
}

// Config holds the settings for [Open]. Only Path is required. A duration, limit or size that is
// zero is replaced by the corresponding default, such as [DefaultBatchInterval].
type Config struct {
	Path          string
	BatchInterval time.Duration // time from the first change in a batch to its commit
	BatchLimit    int           // number of changes that triggers an immediate commit
	DefragChunk   int           // number of bytes that one step of Defrag copies
	DiskReserve   int64         // bytes of disk space that Defrag must leave free (Linux only)
	FreelistType  string        // how bbolt tracks free pages: "array" (the default) or "map"
	MmapSize      int64         // bytes of address space to reserve for the file; see MmapSizeFor
	LockTimeout   time.Duration // how long to wait for another process to close the file
	Logger        *slog.Logger  // defaults to slog.Default()

	// UnsafeNoFsync disables syncs, so a power failure may corrupt the file.
	UnsafeNoFsync bool

	// Manual disables the goroutine that commits after BatchInterval. A batch is then committed
	// only when it is full, or by a call such as ForceCommit.
	Manual bool
}

func (c *Config) fillDefaults() {
	if c.BatchInterval == 0 {
		c.BatchInterval = DefaultBatchInterval
	}
	if c.BatchLimit == 0 {
		c.BatchLimit = DefaultBatchLimit
	}
	if c.DefragChunk == 0 {
		c.DefragChunk = DefaultDefragChunk
	}
	if c.LockTimeout == 0 {
		c.LockTimeout = DefaultLockTimeout
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
}

// backend implements Backend. It coordinates the batch, the readers and the goroutine that commits.
//
// Locks are acquired in this order: defragSem, defragMu, the batch's mutex, mu. Normally mu is held
// for only a few instructions. The exception is [backend.excludeReaders], which holds mu to block new
// readers.
type backend struct {
	cfg   Config
	db    *bolt.DB // a defragmentation replaces it while holding defragMu, the batch lock and mu
	batch *batchTx

	// snapshots counts the open snapshots of db, and is replaced along with it. Closing db waits for
	// them here rather than on bbolt's mutex, because a wait for a mutex stops the clock of a simulation
	// in virtual time, and a snapshot that is being sent needs that clock to advance.
	snapshots *sync.WaitGroup

	mu        sync.Mutex               // guards view and published
	view      *boltView                // the last commit, as new readers see it
	published [numBuckets]bucketBuffer // the changes since that commit, as of the batch's last Unlock

	consistentIndex atomic.Uint64
	size, sizeInUse atomic.Int64

	defragSem  chan struct{} // held for a whole run of Defrag; guards defragErr
	defragRuns atomic.Int64  // number of defragmentations that Defrag has started
	defragErr  error         // result of the last defragmentation

	defragMu      sync.Mutex // held for one step of a defragmentation; guards defragStopped
	defragStopped bool
	closeToRename bool   // set on Windows, which cannot rename an open file
	vacatedTo     string // the temporary name that Vacate has given to the file, if any

	kick      chan struct{} // signals that the batch has something to commit
	stop      chan struct{}
	stopped   chan struct{}
	closeOnce sync.Once
	closeErr  error

	// Tests replace the following fields.
	crashPoint     func(name string) // called at each point where a test may simulate a crash
	freeBytes      func(path string) int64
	oldFileTimeout time.Duration
}

// Open opens or creates the database file, and removes any temporary files left by a crash. If
// the file is damaged, was written by a later version of etcd, or is in use, Open leaves it
// unchanged and returns an error that wraps [ErrDamaged], [ErrLaterVersion] or [ErrInUse].
func Open(cfg Config) (Backend, error) { return newBackend(cfg) }

func newBackend(cfg Config) (*backend, error) {
	cfg.fillDefaults()
	opts, err := boltOptions(cfg)
	if err != nil {
		return nil, err
	}
	if err := prepare(cfg); err != nil {
		return nil, err
	}
	db, err := openBolt(cfg.Path, opts)
	if err != nil {
		return nil, err
	}

	// This is safe only now that we hold the file's lock. Until then, the temporary files might have
	// belonged to another process that was in the middle of a defragmentation.
	if err := removeLeftovers(cfg); err != nil {
		return nil, errors.Join(err, db.Close())
	}

	b := &backend{
		cfg:            cfg,
		db:             db,
		snapshots:      new(sync.WaitGroup),
		defragSem:      make(chan struct{}, 1),
		closeToRename:  runtime.GOOS == "windows",
		kick:           make(chan struct{}, 1),
		stop:           make(chan struct{}),
		stopped:        make(chan struct{}),
		crashPoint:     func(string) {},
		freeBytes:      freeBytes,
		oldFileTimeout: oldFileTimeout,
	}
	b.batch = &batchTx{backend: b}
	b.batch.begin()
	if err := b.readConsistentIndex(); err != nil {
		return nil, errors.Join(err, b.batch.tx.Rollback(), db.Close())
	}
	b.beginView()
	b.recordSizes(b.batch.tx)

	if cfg.Manual {
		close(b.stopped)
	} else {
		go b.run()
	}
	return b, nil
}

func (b *backend) readConsistentIndex() error {
	value := b.batch.UnsafeGet(BucketMeta, MetaConsistentIndex)
	if value == nil {
		return nil
	}
	if len(value) != 8 {
		return fmt.Errorf("backend: consistent index in %s has %d bytes (%x), want 8: "+
			"the file is damaged; replace this member, or rebuild the cluster", b.cfg.Path, len(value), value)
	}
	b.batch.index = binary.BigEndian.Uint64(value)
	b.consistentIndex.Store(b.batch.index)
	return nil
}

func (b *backend) BatchTx() BatchTx { return b.batch }

func (b *backend) ReadTx() ReadTx { return &concurrentReadTx{backend: b} }

func (b *backend) ConcurrentReadTx() ReadTx {
	tx := &concurrentReadTx{backend: b}
	tx.Lock()
	return tx
}

// beginView opens the bbolt read transaction that new readers will share, called the view, and
// empties the published buffers, in which those readers find uncommitted changes. The caller must have
// released the previous view, and must hold b.mu unless b is not yet in use.
//
// The caller should begin the next write transaction first. That is when bbolt reclaims the pages that
// no reader needs, and an open view could keep some of them from being reclaimed.
func (b *backend) beginView() {
	tx, err := b.db.Begin(false)
	if err != nil {
		panic(fmt.Sprintf("backend: cannot begin a read transaction on %s: %v", b.cfg.Path, err))
	}
	b.view = newBoltView(tx)
	b.published = [numBuckets]bucketBuffer{}
}

// publish makes the writer's uncommitted changes visible to new readers.
func (b *backend) publish() {
	b.mu.Lock()
	b.batch.buf.publish(&b.published)
	b.mu.Unlock()
}

// mapMayMove reports whether committing the batch could grow the file beyond its reserved address
// space. bbolt then has to remap the file, and first waits for all read transactions to end, so a
// commit would deadlock if the read transaction that readers share (b.view) were still open. When
// mapMayMove returns false, reads can safely continue during the commit.
func (b *backend) mapMayMove(newBytes int64, changes int) bool {
	growth := maxGrowth(b.SizeInUse(), newBytes, changes, b.db.Info().PageSize)
	return b.Size() > initialMmap(b.cfg)-growth
}

// excludeReaders locks b.mu to keep new readers out, and waits for the current readers to finish.
// The caller must later call [backend.beginView] and then unlock b.mu.
func (b *backend) excludeReaders() {
	b.mu.Lock()
	b.view.release()
	<-b.view.closed
}

// scheduleCommit tells the background goroutine, [backend.run], to commit the batch once the batch
// interval has passed.
func (b *backend) scheduleCommit() {
	select {
	case b.kick <- struct{}{}:
	default:
	}
}

// run commits each batch one BatchInterval after the batch's first change. No timer runs while the
// backend is idle.
func (b *backend) run() {
	defer close(b.stopped)
	for {
		select {
		case <-b.kick:
		case <-b.stop:
			return
		}
		timer := time.NewTimer(b.cfg.BatchInterval)
		select {
		case <-timer.C:
			b.batch.Commit()
		case <-b.stop:
			timer.Stop()
			return
		}
	}
}

func (b *backend) ForceCommit() { b.batch.Commit() }

func (b *backend) Close() error { return b.closeAfter(b.batch.CommitAndStop) }

func (b *backend) Abandon() error { return b.closeAfter(b.batch.abandon) }

// closeAfter stops all background work, calls endBatch, and closes the file. Only the first call has
// any effect.
func (b *backend) closeAfter(endBatch func()) error {
	b.closeOnce.Do(func() {
		b.StopDefrag()
		close(b.stop)
		<-b.stopped
		endBatch()

		b.mu.Lock()
		b.view.release()
		b.view = nil
		b.mu.Unlock()

		b.snapshots.Wait()
		if err := b.db.Close(); err != nil {
			b.closeErr = fmt.Errorf("backend: cannot close %s: %w", b.cfg.Path, err)
		}
		if b.vacatedTo != "" {
			_ = os.Remove(b.vacatedTo) // if this fails, the next Open tries again
		}
	})
	return b.closeErr
}

func (b *backend) Size() int64             { return b.size.Load() }
func (b *backend) SizeInUse() int64        { return b.sizeInUse.Load() }
func (b *backend) ConsistentIndex() uint64 { return b.consistentIndex.Load() }

// recordSizes updates the database's cached sizes and their metrics. It reads the sizes from tx, a
// write transaction that has just begun. If tx is nil, as it is after the final commit, recordSizes
// does nothing.
func (b *backend) recordSizes(tx *bolt.Tx) {
	if tx == nil {
		return
	}
	stats := b.db.Stats()
	size := tx.Size()

	// Pending pages have been freed too, although bbolt does not reuse them while a reader may need them.
	freePages := stats.FreePageN + stats.PendingPageN
	inUse := size - int64(freePages)*int64(b.db.Info().PageSize)
	b.size.Store(size)
	b.sizeInUse.Store(inUse)
	observeSizes(size, inUse, stats.OpenTxN)
}
