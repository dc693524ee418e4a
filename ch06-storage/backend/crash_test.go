package backend_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

var (
	crashSeeds = flag.Int("crash.seeds", 1, "how many logs the crash test applies")
	crashSeed  = flag.Uint64("crash.seed", 1, "the seed of the first log")
	crashEvery = flag.Int("crash.every", testenv.Size(47, 9), "kill at every nth step; 1 means at every step")
	crashLimit = flag.Duration("crash.limit", 10*time.Minute, "stop after this time, between two kills")
)

const crashEntries = 40

// TestRegression_S1_KilledAnywhere starts a process that applies a log to a store, with commits, compactions and
// defragmentations. The process is killed with SIGKILL at a chosen step. The file must then contain exactly the
// result of the entries up to its consistent index. A second process continues and is killed at a random moment,
// and a third one finishes the log. See S1 in final/test/REGRESSIONS.md.
//
//	go test ./ch06-storage/backend -run KilledAnywhere -v --crash.seeds 20 --crash.every 1
func TestRegression_S1_KilledAnywhere(t *testing.T) {
	begin, total := time.Now(), crashCounts{}
	for seed := *crashSeed; seed < *crashSeed+uint64(*crashSeeds); seed++ {
		run := crashRun{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 1))}
		steps := run.steps()
		for at := 1 + int(seed)%*crashEvery; at <= steps && time.Since(begin) < *crashLimit; at += *crashEvery {
			run.killTwice(at)
		}
		total.add(run.counts)
		t.Logf("seed %d: %d steps, %v after %s", seed, steps, run.counts, time.Since(begin).Round(time.Second))
	}
	t.Logf("%d logs of %d entries: %v", *crashSeeds, crashEntries, total)

	// Both kinds of kill must have been tried: at a chosen step, and at a random moment.
	require.Positive(t, total.atStep)
	require.Positive(t, total.anytime)
}

// crashCounts counts where processes were killed.
type crashCounts struct{ atStep, anytime, inCompaction, inDefrag, finished int }

func (c *crashCounts) add(o crashCounts) {
	c.atStep += o.atStep
	c.anytime += o.anytime
	c.inCompaction += o.inCompaction
	c.inDefrag += o.inDefrag
	c.finished += o.finished
}

func (c crashCounts) String() string {
	return fmt.Sprintf("killed %d times at a step (%d in a defragmentation) and %d times at any moment, %d files with an unfinished compaction, %d runs to the end",
		c.atStep, c.inDefrag, c.anytime, c.inCompaction, c.finished)
}

type crashRun struct {
	t      *testing.T
	seed   uint64
	random *rand.Rand
	counts crashCounts
}

// steps applies the whole log and returns the number of steps at which the process could be killed.
func (r *crashRun) steps() int {
	path := filepath.Join(r.t.TempDir(), "db")
	steps := r.process(path, 0, 0)
	r.check(path)
	return len(strings.Fields(steps))
}

func (r *crashRun) killTwice(at int) {
	path := filepath.Join(r.t.TempDir(), "db")
	steps := strings.Fields(r.process(path, at, 0))
	if len(steps) < at { // the number depends on the timing of goroutines
		require.EqualValues(r.t, crashEntries, r.check(path))
		return
	}
	r.counts.atStep++
	if last := steps[len(steps)-1]; last == "chunk" || last == "copied" || last == "renamed" {
		r.counts.inDefrag++
	}
	r.check(path)
	r.process(path, 0, time.Duration(r.random.Int64N(int64(3*time.Millisecond))))
	r.counts.anytime++
	r.check(path)
	r.process(path, 0, 0)
	r.counts.finished++
	require.EqualValues(r.t, crashEntries, r.check(path), "seed %d: the log was applied to its end", r.seed)
}

// process starts a process that applies the rest of the log to the file, and returns the names of the
// steps that it reached. If at is not 0, the process kills itself at that step. If delay is not 0, it
// is killed that long after its first step.
func (r *crashRun) process(path string, at int, delay time.Duration) (steps string) {
	command, err := json.Marshal(crashCommand{Path: path, Seed: r.seed, KillAt: at})
	require.NoError(r.t, err)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), crashCommandVariable+"="+string(command))
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	require.NoError(r.t, err)
	require.NoError(r.t, cmd.Start())
	var output strings.Builder
	buf := make([]byte, 1<<16)
	var once sync.Once
	for {
		n, err := out.Read(buf)
		output.Write(buf[:n])
		if n > 0 && delay > 0 {
			once.Do(func() { time.AfterFunc(delay, func() { _ = cmd.Process.Kill() }) }) // It may have exited already.
		}
		if err != nil {
			break
		}
	}
	err = cmd.Wait()
	if killed := delay > 0 || (at > 0 && len(strings.Fields(output.String())) == at); !killed {
		require.NoError(r.t, err,
			"seed %d: the process failed without being killed; its output: %s", r.seed, output.String())
	}
	return output.String()
}

// check compares a copy of the file with the log, and returns the index of the last applied entry.
func (r *crashRun) check(path string) (index uint64) {
	image := filepath.Join(r.t.TempDir(), "db")
	data, err := os.ReadFile(path)
	require.NoError(r.t, err)
	require.NoError(r.t, os.WriteFile(image, data, 0o600))
	if isHalfCompacted(r.t, image) {
		r.counts.inCompaction++
	}
	after := openCrashStore(r.t, image)
	defer after.close()
	index = after.ConsistentIndex()
	want := openCrashStore(r.t, filepath.Join(r.t.TempDir(), "replayed"))
	defer want.close()
	log := crashLog(r.seed)
	for i := uint64(1); i <= index; i++ {
		want.apply(i, log[i-1], true)
	}
	if after.FirstRev() > want.FirstRev() {
		// The next entry must be a compaction, because only a compaction reaches the disk before its
		// index.
		require.Equal(r.t, "compact", log[index].kind,
			"seed %d: compacted at %d, but entry %d is not a compaction", r.seed, after.FirstRev(), index+1)
		want.compact(log[index], true)
	}
	after.compacted()
	require.Equal(r.t, want.contents(), after.contents(), "seed %d: the file says that it holds entries 1..%d", r.seed, index)
	return index
}

// isHalfCompacted reports whether the file has an unfinished compaction.
func isHalfCompacted(t *testing.T, path string) (unfinished bool) {
	f, err := backend.OpenFile(path, 0)
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	require.NoError(t, f.View(func(tx *bolt.Tx) error {
		if meta := tx.Bucket(backend.BucketMeta.Name()); meta != nil {
			scheduled := meta.Get(backend.MetaScheduledCompactRev)
			finished := meta.Get(backend.MetaFinishedCompactRev)
			unfinished = !bytes.Equal(scheduled, finished)
		}
		return nil
	}))
	return unfinished
}

// crashEntry is one entry of the log.
type crashEntry struct {
	kind string // put, lease, compact, defrag, nothing
	ops  []crashOp
	back int64 // how many revisions a compaction keeps
}

type crashOp struct {
	key    string
	value  string
	delete bool
}

// crashLog returns a random log.
func crashLog(seed uint64) []crashEntry {
	random := rand.New(rand.NewPCG(seed, 0))
	log := make([]crashEntry, crashEntries)
	kinds := []string{"put", "put", "put", "put", "put", "lease", "compact", "compact", "defrag", "nothing"}
	for i := range log {
		log[i].kind = kinds[random.IntN(10)]
		log[i].back = random.Int64N(4)
		for range 1 + random.IntN(4) {
			log[i].ops = append(log[i].ops, crashOp{
				key:    string(rune('a' + random.IntN(6))),
				value:  strings.Repeat("x", random.IntN(300)),
				delete: random.IntN(3) == 0,
			})
		}
	}
	return log
}

// crashStore is a store to which a log is applied.
type crashStore struct {
	t require.TestingT
	b backend.Backend
	*mvcc.Store
	defragments bool // whether to run a defragmentation step before each entry
}

// mmapSize is small, so that the file exceeds it often.
const mmapSize = 1

func openCrashStore(t require.TestingT, path string) *crashStore {
	quiet := slog.New(slog.DiscardHandler)
	b, err := backend.Open(backend.Config{
		Path: path, BatchLimit: 6, BatchInterval: time.Millisecond, DefragChunk: 600,
		MmapSize: mmapSize, UnsafeNoFsync: true, Logger: quiet,
	})
	require.NoError(t, err)
	tx := b.BatchTx()
	tx.Lock()
	tx.UnsafeCreateBucket(backend.BucketLease)
	tx.Unlock()
	s, err := mvcc.NewStore(quiet, b, mvcc.Config{CompactionBatchLimit: 3, CompactionSleepInterval: time.Microsecond})
	require.NoError(t, err)
	return &crashStore{t: t, b: b, Store: s}
}

func (s *crashStore) close() {
	require.NoError(s.t, s.Store.Close())
	require.NoError(s.t, s.b.Close())
}

// apply applies the entry with the given index. Compactions and defragmentations may continue while
// later entries are applied. If wait is set, apply waits for a compaction to finish.
func (s *crashStore) apply(index uint64, e crashEntry, wait bool) {
	if s.defragments {
		done, err := s.b.DefragStep()
		require.NoError(s.t, err)
		s.defragments = !done
	}
	switch e.kind {
	case "put":
		txn := s.Write()
		defer txn.Abort()
		txn.SetConsistentIndex(index)
		for _, op := range e.ops {
			if op.delete {
				txn.DeleteRange(interval.Point([]byte(op.key)))
			} else {
				txn.Put([]byte(op.key), []byte(op.value), 0)
			}
		}
		txn.End()
		return
	case "lease":
		tx := s.b.BatchTx()
		tx.Lock()
		defer tx.Unlock()
		for _, op := range e.ops {
			tx.UnsafePut(backend.BucketLease, []byte(op.key), []byte(op.value))
		}
		tx.UnsafeSetConsistentIndex(index)
		return
	case "compact":
		s.compact(e, wait)
	case "defrag":
		s.defragments = true
	}
	s.SetConsistentIndex(index)
}

func (s *crashStore) compact(e crashEntry, wait bool) {
	done, err := s.Compact(s.Rev() - e.back)
	if !errors.Is(err, mvcc.ErrCompacted) { // ErrCompacted means that it ran before the crash.
		require.NoError(s.t, err)
	}
	if wait {
		<-done
	}
}

// compacted waits until an unfinished compaction is done.
func (s *crashStore) compacted() {
	done, err := s.Compact(s.FirstRev())
	require.ErrorIs(s.t, err, mvcc.ErrCompacted)
	<-done
}

// contents returns everything in the store, and its hashes.
func (s *crashStore) contents() []string {
	s.Commit() // This also writes the consistent index.
	list := []string{fmt.Sprintf("revision %d, compacted at %d", s.Rev(), s.FirstRev())}
	tx := s.b.ConcurrentReadTx()
	defer tx.Unlock()
	for _, bucket := range []backend.Bucket{backend.BucketKey, backend.BucketLease, backend.BucketMeta} {
		require.NoError(s.t, tx.UnsafeForEach(bucket, func(k, v []byte) error {
			list = append(list, fmt.Sprintf("%s %x: %d bytes, %08x", bucket, k, len(v), crc32.ChecksumIEEE(v)))
			return nil
		}))
	}
	for rev := max(1, s.FirstRev()+1); rev <= s.Rev(); rev++ {
		sum, _, _, err := s.HashByRev(rev)
		require.NoError(s.t, err)
		list = append(list, fmt.Sprintf("hash at %d: %d", rev, sum))
	}
	return list
}

// crashCommand tells a process what to do.
type crashCommand struct {
	Path   string
	Seed   uint64
	KillAt int
	// Disk limits the size of files from the start. DefragIn limits it for a final defragmentation.
	// Zero means no limit.
	Disk, DefragIn int64
}

const crashCommandVariable = "INSIDEETCD_CRASH"

func TestMain(m *testing.M) {
	if command, ok := os.LookupEnv(crashCommandVariable); ok {
		runCommand(command)
	}
	os.Exit(m.Run())
}

// runCommand runs in the process that is killed.
func runCommand(text string) {
	var command crashCommand
	if err := json.Unmarshal([]byte(text), &command); err != nil {
		panic(err)
	}
	t := panicking{}
	s := openCrashStore(t, command.Path)
	if command.Disk > 0 {
		limitFiles(command.Disk)
		for range 4 { // Make sure that other goroutines are about to commit when the disk fills up.
			go func() {
				for {
					s.b.ForceCommit()
				}
			}()
		}
	}
	var mu sync.Mutex
	steps := 0
	backend.Instrument(s.b, func(name string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Print(name, " ") // not buffered
		steps++
		if steps == command.KillAt {
			killMyself()
		}
	})
	log := crashLog(command.Seed)
	for i := s.ConsistentIndex() + 1; i <= crashEntries; i++ {
		s.apply(i, log[i-1], false)
	}
	s.compacted()
	if command.DefragIn > 0 {
		s.Commit()
		limitFiles(command.DefragIn)
		fmt.Println(s.b.Defrag())
	}
	s.close()
	os.Exit(0)
}

func killMyself() {
	self, err := os.FindProcess(os.Getpid())
	if err == nil {
		err = self.Kill()
	}
	if err != nil {
		panic(err)
	}
	select {} // wait for the kill
}

// panicking stands in for *testing.T in the child process, and panics on a failure.
type panicking struct{}

func (panicking) Errorf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (panicking) FailNow()                          { panic("failed") }
