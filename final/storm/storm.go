// Package storm tests a running cluster by injecting faults while clients use it, and then checking
// everything that the clients were told. The members can be any implementation of etcd.
//
// A storm is a series of rounds. Each round is checked as soon as it is over, so an hour-long storm
// needs no more memory than a short one. A round looks like this:
//
//	clients  ├─────────────────────────────────┤
//	faults       ├─ kill ───┤  ├ partition ─┤   │ recovery: each member accepts a │ check the history
//	watches  ├──────────────────────────────────┤ put, and all have the same hash ┤ against the model
//
// Every violation names one of the following rules. Package consistency checks most of the first four,
// and explains how.
//
//	linearizable  each response is the one that chapter 1's model gives, in an order that agrees with real time
//	once          every revision was created by exactly one request, or by the end of a lease
//	watch         events are ordered, unique, complete and atomic, and progress notifications are accurate
//	lease         a lease does not end early, and does end once it is no longer renewed
//	fencing       a key that is guarded by a lock is never written by an earlier owner after a later one
//	v2            a quorum read in the v2 API returns the last acknowledged write
//	hash          all members hold the same history
//	health        no member exits on its own, and all of them recover from the faults without help
//
// A storm cannot find a missing fsync, because a killed process loses nothing that it has written,
// whether it was synced or not. Chapter 7's simulator tests power failures.
//
// Start reading with storm.go, which runs the rounds. During a round, clients.go and watches.go send
// requests, faults.go breaks things, and history.go records what happens. Afterward check.go checks
// the record, and picture.go draws any violation.
package storm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// Flags are the etcd flags that the members should run with. They make elections faster and snapshots
// more frequent, so that more of both happen during a storm.
var Flags = []string{"--heartbeat-interval=50", "--election-timeout=500", "--snapshot-count=1000"}

// recoveryTimeout is how long a cluster may take for each step of its recovery. It is generous, so that
// a busy machine does not cause false alarms.
const recoveryTimeout = time.Minute

// Config describes a storm.
type Config struct {
	// For is how long the storm runs. A round that has begun is always finished, and there is always
	// at least one round.
	For time.Duration

	// Seed determines the faults and their timing. The members are real processes, so two storms with
	// the same seed can still turn out differently.
	Seed uint64

	// Faults lists the faults to choose from. It may be empty.
	Faults []Fault

	// Clients lists the kinds of clients to run; see ClientNames. The kind "v2" requires members that
	// were started with --enable-v2.
	Clients []string

	// Continue keeps the storm going after a round with a violation.
	Continue bool

	// Progress, if not nil, is called after each round with a description of each fault in that round,
	// and with the verdict so far.
	Progress func(faults []string, v Verdict)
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

	Violations []Violation
	GaveUp     error // the reason why the storm could not continue, or nil
}

// storm holds the state of one call to Run.
type storm struct {
	Config
	cluster *localcluster.Cluster
	members []*member
	history *history

	isLastRound bool
	serial      atomic.Int64           // the source of unique values and lease IDs
	lastV2      atomic.Pointer[nodeV2] // a state of the v2 key that some client has already seen
}

// A member is a member of the cluster, together with the storm's connection to it.
type member struct {
	*localcluster.Member
	conn *grpc.ClientConn
}

// Run runs a storm, which is a series of rounds in which clients use the cluster while faults are injected.
// The cluster must be healthy and empty, and nobody else may write to it. If ctx is canceled, Run undoes
// the current faults and returns the verdict for the rounds that were completed.
func Run(ctx context.Context, cluster *localcluster.Cluster, cfg Config) Verdict {
	s := &storm{Config: cfg, cluster: cluster, history: newHistory()}
	v := Verdict{Faults: map[string]int{}}
	defer s.disconnect()
	v.GaveUp = s.connect(ctx)

	checker := newChecker()
	for !s.isLastRound && v.GaveUp == nil && (cfg.Continue || len(v.Violations) == 0) {
		faults, err := s.runRound(ctx, v.Rounds+1)
		if ctx.Err() != nil {
			break
		}
		v.GaveUp = err

		began := time.Now()
		round := s.history.endRound()
		v.Violations = append(v.Violations, checker.check(round)...)
		v.count(round, faults)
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

// reconnectQuickly replaces gRPC's exponential backoff, so that clients reach a member as soon as it
// has restarted.
var reconnectQuickly = grpc.ConnectParams{
	MinConnectTimeout: time.Second,
	Backoff:           backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1, MaxDelay: 50 * time.Millisecond},
}

// connect opens a connection to each member, and checks that the cluster is empty.
func (s *storm) connect(ctx context.Context) error {
	for _, m := range s.cluster.Members() {
		conn, err := grpc.NewClient("passthrough:///"+strings.TrimPrefix(m.ClientURL, "http://"),
			grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)),
			grpc.WithConnectParams(reconnectQuickly))
		if err != nil {
			return err
		}
		s.members = append(s.members, &member{m, conn})
	}

	return eventually(ctx, func(ctx context.Context) error {
		r, err := stub.NewKVClient(s.members[0].conn).Range(ctx, &pb.RangeRequest{Key: []byte{0}})
		if err == nil && r.Header.GetRevision() != 1 {
			return permanent{errors.New("the cluster has already been written to, but a storm needs an empty one")}
		}
		return err
	})
}

func (s *storm) disconnect() {
	for _, m := range s.members {
		m.conn.Close()
	}
}

// runRound runs one round, and returns a description of each fault that it injected. An error means
// that the cluster is not fit for another round.
func (s *storm) runRound(ctx context.Context, number int) (faults []string, err error) {
	random := rand.New(rand.NewPCG(s.Seed, uint64(number)))
	stopWatches := s.watchAllKeys(ctx)
	defer stopWatches()

	stopClients := s.startClients(ctx, random.Uint64())
	faults, err = s.injectFaults(ctx, random)
	sleep(ctx, 700*time.Millisecond) // let the clients see the start of the recovery
	stopClients()

	s.isLastRound = s.history.now() >= s.For
	return faults, errors.Join(err, s.awaitRecovery(ctx))
}

// awaitRecovery waits until all members are working again and agree with each other. If a member fails to
// recover, awaitRecovery records a violation and returns an error. If the members' hashes differ,
// awaitRecovery records a violation but does not return an error.
func (s *storm) awaitRecovery(ctx context.Context) error {
	var revision int64 // the revision of the last put below

	// onEveryMember retries a check on each member in turn, and reports whether all of them passed.
	onEveryMember := func(rule string, check func(context.Context, *member) error) bool {
		for _, m := range s.members {
			err := eventually(ctx, func(ctx context.Context) error { return check(ctx, m) })
			if err != nil {
				s.history.report(Violation{Rule: rule, Member: m.Name, Detail: err.Error(), revision: revision})
				return false
			}
		}
		return true
	}
	acceptsPut := func(ctx context.Context, m *member) error {
		if m.State() != localcluster.Running {
			return permanent{fmt.Errorf("the member exited unexpectedly: %s", m.ExitStatus())}
		}
		r, err := s.do(ctx, 0, m, &pb.PutRequest{Key: []byte("calm"), Value: s.uniqueValue()})
		revision = max(revision, revisionOf(r))
		return err
	}
	watchCaughtUp := func(_ context.Context, m *member) error { return s.history.checkWatched(m.Name, revision) }
	hashesAgree := func(ctx context.Context, _ *member) error { return s.compareHashes(ctx, revision) }

	if !onEveryMember("health", acceptsPut) || !onEveryMember("watch", watchCaughtUp) {
		return errNotRecovered
	}
	onEveryMember("hash", hashesAgree)

	// Every new leader gives all leases their full TTL again, so a lease is certain to expire only
	// when no more faults follow.
	if s.isLastRound && !onEveryMember("lease", checkLeasesExpired) {
		return errNotRecovered
	}
	return nil
}

var errNotRecovered = errors.New("the cluster has not recovered")

// compareHashes checks that all members have the same history up to the given revision. Hashes are
// comparable only once all members have applied the same compaction. Until then, compareHashes returns
// an error that is not marked as permanent, so that the caller tries again.
func (s *storm) compareHashes(ctx context.Context, revision int64) error {
	membersByHash := map[uint32][]string{}
	compacted := map[int64]bool{}
	for _, m := range s.members {
		r, err := stub.NewMaintenanceClient(m.conn).HashKV(ctx, &pb.HashKVRequest{Revision: revision})
		if err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		membersByHash[r.Hash] = append(membersByHash[r.Hash], m.Name)
		compacted[r.CompactRevision] = true
	}

	compactedAt := slices.Sorted(maps.Keys(compacted))
	if len(compactedAt) > 1 {
		return fmt.Errorf("the members have compacted at different revisions: %v", compactedAt)
	}
	if len(membersByHash) > 1 {
		const format = "the hashes differ at revision %d (compacted at %d): %v"
		return permanent{fmt.Errorf(format, revision, compactedAt[0], membersByHash)}
	}
	return nil
}

// A permanent wraps an error to tell [eventually] that retrying will not help.
type permanent struct{ error }

// eventually calls try until it succeeds or returns a permanent error. It gives up with the last error
// after recoveryTimeout, or when ctx is canceled.
func eventually(ctx context.Context, try func(context.Context) error) error {
	deadline := time.Now().Add(recoveryTimeout)
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := try(attempt)
		cancel()

		if err == nil || errors.As(err, new(permanent)) || ctx.Err() != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("still failing after %v: %w", recoveryTimeout, err)
		}
		sleep(ctx, 50*time.Millisecond)
	}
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
