package backend

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	bolt "go.etcd.io/bbolt"
)

// ErrInUse is returned by Open if another process holds the file.
var ErrInUse = errors.New("data directory in use by another process")

// Backend is the file. Its methods are safe for concurrent use.
type Backend interface {
	// ReadTx returns a handle that is not locked yet; Lock pins the newest state.
	ReadTx() ReadTx
	// ConcurrentReadTx returns a handle already locked; the caller must Unlock it.
	ConcurrentReadTx() ReadTx
	BatchTx() BatchTx

	// Snapshot commits and returns this state of the file, for streaming. The caller closes it.
	Snapshot() Snapshot
	// Hash commits and returns a CRC-32C over all buckets: names and pairs, in order. Pairs for
	// which ignore returns true are left out; ignore may be nil.
	Hash(ignore func(bucket, key []byte) bool) (uint32, error)
	// Size is the number of bytes of the file, free pages included.
	Size() int64
	// SizeInUse is Size without the free pages.
	SizeInUse() int64
	// ConsistentIndex is the raft index up to which entries have been applied to the batch: Open
	// reads it from the file, BatchTx.UnsafeSetConsistentIndex changes it.
	ConsistentIndex() uint64
	// Defrag rewrites the file without free pages, while readers and writers continue. Calls that
	// arrive during a run wait for one further run, and all return its result. A snapshot that is
	// open continues to read the old file, whose disk space is freed when the snapshot is closed.
	// Windows cannot replace an open file, so there Defrag and all requests wait for the snapshot.
	Defrag() error
	// DefragStep is one step of Defrag, for a caller that decides when each happens. It begins a
	// defragmentation if none runs; an error ends it.
	DefragStep() (done bool, err error)
	// StopDefrag ends a running defragmentation, and all later ones, with ErrDefragStopped. It MUST
	// be called BEFORE another file is moved to this one's path. Close and Abandon call it.
	StopDefrag()
	// ForceCommit writes everything pending to disk.
	ForceCommit()
	// Close commits and closes the file. All read transactions and snapshots must have
	// ended. A second call does nothing.
	Close() error
	// Abandon closes the file without a commit, so that it is as after a crash. All read
	// transactions and snapshots must have ended.
	Abandon() error
}

// Config says how to open a file. Only Path is required.
type Config struct {
	Path          string
	BatchInterval time.Duration // time from the first change in a batch to its commit
	BatchLimit    int           // number of changes that triggers an immediate commit
	DefragChunk   int           // number of bytes that one step of Defrag copies
	DiskReserve   int64         // bytes of disk space that Defrag must leave free (Linux only)
	FreelistType  string        // "array" (the default) or "map"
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

// backend connects the batch, the readers and the committing goroutine.
//
// Lock order: oneDefrag, defragMu, batch (the batch lock), mu. mu is held for a few instructions,
// except while no readers are allowed (excludeReaders).
type backend struct {
	cfg   Config
	db    *bolt.DB // replaced by a defragmentation only, under defragMu, the batch lock and mu
	batch *batchTx

	mu        sync.Mutex // guards view and published:
	view      *boltView
	published [numBuckets]bucketBuffer

	consistentIndex atomic.Uint64
	size, sizeInUse atomic.Int64

	defragSem  chan struct{} // held for a whole run of Defrag; guards defragErr
	defragRuns atomic.Int64  // number of runs that Defrag has started
	defragErr  error         // result of the last run

	defragMu      sync.Mutex // held for one step of a run; guards defragStopped
	defragStopped bool
	closeToRename bool // Windows renames no file that is open

	kick      chan struct{} // the batch has something to commit
	stop      chan struct{}
	stopped   chan struct{}
	closeOnce sync.Once
	closeErr  error

	// For tests: step is called between steps, where a crash may happen.
	step           func(name string)
	freeBytes      func(path string) int64
	oldFileTimeout time.Duration
}

// Open opens the file, or creates it, and removes what an interrupted Defrag has left. It refuses
// a file that is damaged (ErrDamaged), that a later version has written (ErrLaterVersion), or
// that is in use (ErrInUse), and does not change it.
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
	// AFTER the file's lock is held: another process may be defragmenting.
	if err := removeDefragLeftovers(cfg); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	b := &backend{
		cfg:            cfg,
		db:             db,
		defragSem:      make(chan struct{}, 1),
		closeToRename:  runtime.GOOS == "windows",
		kick:           make(chan struct{}, 1),
		stop:           make(chan struct{}),
		stopped:        make(chan struct{}),
		step:           func(string) {},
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
			"the file is damaged, restore it from a snapshot", b.cfg.Path, len(value), value)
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

// beginView gives readers a view of the last commit, with empty buffers. The caller holds mu, or
// b is not in use yet, and has released the previous view.
//
// It is called AFTER the next write transaction has begun. At that moment bbolt frees the pages
// that no reader needs, and there is no new reader yet.
func (b *backend) beginView() {
	tx, err := b.db.Begin(false)
	if err != nil {
		panic(fmt.Sprintf("backend: cannot begin a read transaction on %s: %v", b.cfg.Path, err))
	}
	b.view = newBoltView(tx)
	b.published = [numBuckets]bucketBuffer{}
}

// publish makes the writer's buffer visible to new readers.
func (b *backend) publish() {
	b.mu.Lock()
	b.batch.buf.publish(&b.published)
	b.mu.Unlock()
}

// mapMayMove reports whether committing the batch may make the file larger than the reserved
// address space. Then bbolt moves its memory map, and waits for all read transactions first; it
// would deadlock on a view that stays open. If the address space is certainly large enough,
// reads continue during the commit.
func (b *backend) mapMayMove(newBytes int64, changes int) bool {
	growth := maxGrowth(b.SizeInUse(), newBytes, changes, b.db.Info().PageSize)
	return b.Size() > initialMmap(b.cfg)-growth
}

// excludeReaders takes mu, so that no new readers can begin, and ends the view after its last
// reader. The caller begins the next view and unlocks mu.
func (b *backend) excludeReaders() {
	b.mu.Lock()
	b.view.release()
	<-b.view.closed
}

// scheduleCommit wakes the committing goroutine, which waits for the batch interval.
func (b *backend) scheduleCommit() {
	select {
	case b.kick <- struct{}{}:
	default:
	}
}

// run commits each batch one interval after its first change. An idle backend
// has no timer running.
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

// closeAfter calls endBatch and then closes the file.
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
		if err := b.db.Close(); err != nil {
			b.closeErr = fmt.Errorf("backend: cannot close %s: %w", b.cfg.Path, err)
		}
	})
	return b.closeErr
}

func (b *backend) Size() int64             { return b.size.Load() }
func (b *backend) SizeInUse() int64        { return b.sizeInUse.Load() }
func (b *backend) ConsistentIndex() uint64 { return b.consistentIndex.Load() }

// recordSizes measures the file at the beginning of a batch; tx is nil after the last one.
func (b *backend) recordSizes(tx *bolt.Tx) {
	if tx == nil {
		return
	}
	stats := b.db.Stats()
	size := tx.Size()
	inUse := size - int64(stats.FreePageN)*int64(b.db.Info().PageSize)
	b.size.Store(size)
	b.sizeInUse.Store(inUse)
	observeSizes(size, inUse, stats.OpenTxN)
}
