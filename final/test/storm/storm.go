package storm

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch08-client/clientv3"
)

// Flags are the etcd flags that the members should run with. They make elections faster and snapshots
// more frequent, so that more of both happen during a storm.
var Flags = []string{"--heartbeat-interval=50", "--election-timeout=500", "--snapshot-count=1000"}

// electionTimeout is the election timeout that Flags sets.
const electionTimeout = 500 * time.Millisecond

// Config describes a storm.
type Config struct {
	// For is how long the storm runs. A round that has begun is always finished, and there is always
	// at least one round.
	For time.Duration

	// Seed determines the faults and their timing, but not the order in which goroutines and processes
	// run. Two storms with the same seed can therefore turn out differently.
	Seed uint64

	// Faults lists the faults to choose from. It may be empty.
	Faults []Fault

	// Clients lists the kinds of clients to run; see ClientNames. The kind "v2" requires members that
	// were started with --enable-v2.
	Clients []string
	Habits

	// Auth makes the storm enable authentication, and add clients that test permissions.
	Auth bool

	// Retention is the period for which the members' automatic compaction keeps revisions, or 0 if it is off.
	Retention time.Duration

	// NotifiesProgress is true if the members send progress notifications to idle watchers every few seconds.
	NotifiesProgress bool

	// ShedsLoad is true if the members' queues are so short that they drop or reject requests even without a
	// fault. The rules latency, majority and renewal are then not checked.
	ShedsLoad bool

	// Settle is how long the members get to connect to each other after they have begun to serve.
	Settle time.Duration

	// Log, if not nil, receives a line whenever a fault or a phase of a round begins or ends.
	Log *slog.Logger

	// Stuck, if not nil, is called when the cluster first breaks a rule about progress. If a time limit is
	// about to run out, the requests that are stuck have not been canceled yet.
	Stuck func()

	// Continue keeps the storm going after a round with a violation.
	Continue bool

	// Progress, if not nil, is called after each round with a description of each fault in that round,
	// and with the verdict so far.
	Progress func(faults []string, v Verdict)
}

// Habits describes how the clients behave. The zero value is valid.
type Habits struct {
	Pause      time.Duration // the longest pause between two requests of a client; the default is 3 ms
	ValueBytes int           // the minimum size of a value
	LeaseTTL   int64         // in seconds; the default is 2
	Watchers   int           // the number of watchers that share one stream for a whole round
	Stall      time.Duration // the longest that a slow client stops reading its watches; 0 means no such client
	Burst      int           // how many renewals and lookups of its lease a client sometimes sends concurrently

	// KeptLeases is the number of leases that one client renews over one stream for a whole round, and
	// RenewalTime is the longest that one renewal should take while there is no fault.
	KeptLeases  int
	RenewalTime time.Duration
}

// A Verdict summarizes the rounds that have been checked. The cluster has passed if Violations is empty
// and GaveUp is nil, although that proves little if few requests were answered.
type Verdict struct {
	Rounds     int
	Answered   int            // the number of requests that succeeded
	Unanswered int            // the number of requests that failed or timed out
	Events     int            // the number of events that watches received
	Faults     map[string]int // how often each fault was injected, by name
	Took       time.Duration  // the total running time
	Checking   time.Duration  // the part of Took that was spent checking

	Violations []Violation // earliest first
	GaveUp     error       // the reason why the storm could not continue, or nil

	lastRound recorded
}

// storm holds the state of one call to Run.
type storm struct {
	Config
	cluster    Cluster
	simulation Simulation    // the same as cluster, or nil if the members are processes
	limit      time.Duration // the time limit for each of the rules about progress
	history    *history

	members   []*member
	roaming   *clientv3.Client // is free to use any member
	anonymous *clientv3.Client // like roaming, but has no credentials of its own
	holder    *clientv3.Client // like roaming, but is not root; nil without authentication
	web       http.Client      // for the v2 API

	serial      atomic.Int64           // the source of unique values and names
	settledTerm atomic.Uint64          // the Raft term in which all members worked at the end of the last round
	lastV2      atomic.Pointer[nodeV2] // a state of the v2 key that some client has already seen
}

// Run runs a storm, which is a series of rounds in which clients use the cluster while faults are injected.
// The cluster must be healthy and empty, and nobody else may write to it. If ctx is canceled, Run undoes
// the current faults and returns the verdict for the rounds that were completed.
func Run(ctx context.Context, cluster Cluster, cfg Config) Verdict {
	s := newStorm(cluster, cfg)
	v := Verdict{Faults: map[string]int{}}
	defer s.disconnect()
	v.GaveUp = s.connect(ctx)
	defer s.followAutoCompaction(ctx)()

	checker := newChecker()
	for v.GaveUp == nil && (v.Rounds == 0 || v.Took < cfg.For) && (cfg.Continue || len(v.Violations) == 0) {
		faults, err := s.runRound(ctx, v.Rounds+1)
		if ctx.Err() != nil {
			break
		}
		v.GaveUp = err

		began := time.Now()
		v.lastRound = s.history.endRound()
		v.Violations = append(v.Violations, checker.check(v.lastRound)...)
		v.count(v.lastRound, faults)
		v.Checking += time.Since(began)
		v.Took = s.history.now()

		if cfg.Progress != nil {
			cfg.Progress(faults, v)
		}
	}

	if v.GaveUp == nil && v.Rounds == 0 {
		v.GaveUp = errors.New("no round was completed")
	}
	return v
}

func newStorm(cluster Cluster, cfg Config) *storm {
	cfg.Pause = cmp.Or(cfg.Pause, 3*time.Millisecond)
	cfg.LeaseTTL = cmp.Or(cfg.LeaseTTL, 2)
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	if cfg.Stuck == nil {
		cfg.Stuck = func() {}
	}
	cfg.Stuck = sync.OnceFunc(cfg.Stuck)

	s := &storm{Config: cfg, cluster: cluster, limit: time.Minute, history: newHistory()}
	if simulation, ok := cluster.(Simulation); ok {
		s.simulation, s.limit = simulation, 20*time.Second
	}
	return s
}

// isPunctual reports whether the rules latency, majority and renewal apply.
func (s *storm) isPunctual() bool { return s.simulation != nil && !s.ShedsLoad }

// count adds a round to the statistics. Each description in faults begins with the fault's name.
func (v *Verdict) count(round recorded, faults []string) {
	v.Rounds++
	for _, description := range faults {
		name, _, _ := strings.Cut(description, " ")
		v.Faults[name]++
	}
	for _, op := range round.operations {
		if op.response != nil {
			v.Answered++
		} else {
			v.Unanswered++
		}
	}
	for _, w := range round.watches {
		for _, r := range w.responses {
			v.Events += len(r.Events)
		}
	}
}

// runRound runs one round, and returns a description of each fault that it injected. An error means
// that the cluster is not fit for another round.
func (s *storm) runRound(ctx context.Context, number int) (descriptions []string, err error) {
	random := rand.New(rand.NewPCG(s.Seed, uint64(number)))
	faults := s.chooseFaults(random)
	if number == 1 && time.Duration(s.KeptLeases)*s.RenewalTime > time.Second {
		faults = nil // first see whether the cluster can keep up with so many renewals at all
	}
	s.Log.Info("a round begins", "round", number)

	began := s.history.now()
	r := s.beginRound(ctx, random, faults)
	defer r.end()

	stopClients := s.startClients(ctx, random.Uint64())
	if s.simulation != nil && random.IntN(5) == 0 { // new requests could hide that an idle cluster gets stuck
		defer time.AfterFunc(time.Duration(1+random.IntN(3))*time.Second, stopClients).Stop()
	}
	descriptions, err = r.injectFaults(ctx, random, faults)
	sleep(ctx, 700*time.Millisecond) // let the clients see the start of the recovery
	stopClients()
	r.stopStalling()
	if len(faults) == 0 && s.isPunctual() {
		s.checkLatency(began)
	}

	s.Log.Info("the faults are over, and the cluster has to recover")
	return descriptions, errors.Join(err, r.awaitRecovery(ctx))
}

// A round holds the clients that start before the faults of a round and stay until its recovery, because
// what is tested is whether they live through the faults.
type round struct {
	*storm
	firstRevision int64
	stopWatches   func()
	stopStalling  func()      // makes the slow client read without further pauses
	leases        *keptLeases // root's
	heldLeases    *keptLeases // the holder's
	queue         *lockQueue  // nil if the storm has no lock clients
}

func (s *storm) beginRound(ctx context.Context, random *rand.Rand, faults []Fault) *round {
	// The balancer may retry a call on the same cut-off member many times, and each attempt waits for the request
	// timeout. A call that requires a leader fails there immediately, so only such a call can meet a time limit.
	queueCtx := ctx
	if isSingleLoss(faults) {
		queueCtx = clientv3.WithRequireLeader(ctx)
	}

	_, head := s.history.revisions()
	stalling, stopStalling := context.WithCancel(ctx)
	return &round{
		storm:         s,
		firstRevision: head,
		stopWatches:   s.startWatches(ctx, stalling, random.Uint64()),
		stopStalling:  stopStalling,
		queue:         s.queueForLock(queueCtx, random.IntN(3) == 0),
		leases:        s.keepRootLeases(ctx, faults),
		heldLeases:    s.keepHeldLeases(ctx, random.Uint64(), faults),
	}
}

func (r *round) end() {
	r.leases.stop()
	r.heldLeases.stop()
	r.queue.stop()
	r.stopWatches()
}

// sleep is like time.Sleep, but returns early if ctx is canceled.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// repeat calls each function in an endless loop, in a goroutine of its own. Calling stop cancels the
// functions' context and waits for the goroutines to exit.
func repeat(ctx context.Context, functions []func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	for _, f := range functions {
		all.Go(func() {
			for ctx.Err() == nil {
				f(ctx)
			}
		})
	}
	return func() {
		cancel()
		all.Wait()
	}
}
