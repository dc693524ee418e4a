// Package storm attacks a cluster of any etcd with faults while clients use it, and checks all that they were told.
//
// A storm is a row of rounds, so that it needs no more memory in an hour than in a minute:
//
//	clients  ├─────────────────────────────────┤
//	faults       ├─ kill ───┤  ├ partition ─┤   │ calm: each member takes a put, │ check: the history
//	watches  ├──────────────────────────────────┤ and all have the same hash ────┤ against the model
//
// It reports these rules:
//
//	linearizable  each response is that of chapter 1's model, in an order that agrees with real time
//	once          every revision was made by one request, or by the end of a lease
//	watch         events are ordered, unique, complete and atomic, and a progress notification is true
//	lease         a lease does not end before its time, and does end after it
//	fencing       a register that asks for the lock's token never accepts an older one
//	v2            a quorum read has the last acknowledged write
//	hash          all members hold the same history
//	health        no member ends by itself, and after the faults all serve again without help
//
// Package consistency checks the first four rules, and explains how.
//
// A killed process loses nothing that it has written, synced or not. Power failures are for the simulator of chapter 7.
//
//	storm.go    the rounds          clients.go  what clients send      history.go  what is recorded
//	faults.go   what goes wrong     watches.go  and what they watch    check.go    what is checked; picture.go draws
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

// Flags make members elect sooner, and send snapshots more often.
var Flags = []string{"--heartbeat-interval=50", "--election-timeout=500", "--snapshot-count=1000"}

// patience is the time in which a cluster must recover, also on a loaded machine.
const patience = time.Minute

// Config describes a storm.
type Config struct {
	For     time.Duration // no round begins after it, but there is one at least
	Seed    uint64        // decides the faults and their times; what the members do meanwhile differs in each run
	Faults  []Fault       // may be empty
	Clients []string      // some of ClientNames; "v2" needs members with --enable-v2
	GoOn    bool          // after a violation
	// Progress is called after each round, with what its faults have done. It may be nil.
	Progress func(done []string, sofar Verdict)
}

// Verdict is about the rounds that were checked. It is a success if it has neither Violations nor GaveUp.
type Verdict struct {
	Rounds, Answered, Unanswered, Events int
	Faults                               map[string]int
	Took, Checking                       time.Duration
	Violations                           []Violation
	GaveUp                               error
}

type storm struct {
	Config
	cluster *localcluster.Cluster
	members []*member
	history *history
	isOver  bool         // with this round
	serial  atomic.Int64 // makes values and lease IDs unique
	lastV2  atomic.Pointer[nodeV2]
}

type member struct {
	*localcluster.Member
	conn *grpc.ClientConn
}

// Run attacks a healthy, empty cluster that nobody else writes to. When ctx ends it heals the faults, and drops that round.
func Run(ctx context.Context, cluster *localcluster.Cluster, cfg Config) Verdict {
	s := &storm{Config: cfg, cluster: cluster, history: newHistory()}
	v, judge := Verdict{Faults: map[string]int{}}, newChecker()
	defer s.disconnect()
	v.GaveUp = s.connect(ctx)
	for !s.isOver && v.GaveUp == nil && (cfg.GoOn || v.Violations == nil) {
		done, err := s.round(ctx, v.Rounds+1)
		if ctx.Err() != nil {
			break
		}
		began, past := time.Now(), s.history.take()
		v.Violations = append(v.Violations, judge.check(past)...)
		v.add(past, done)
		v.Took, v.Checking, v.GaveUp = s.history.now(), v.Checking+time.Since(began), err
		if cfg.Progress != nil {
			cfg.Progress(done, v)
		}
	}
	if v.GaveUp == nil && v.Rounds == 0 {
		v.GaveUp = errors.New("no round has ended")
	}
	return v
}

func (v *Verdict) add(past recorded, done []string) {
	v.Rounds++
	for _, fault := range done {
		v.Faults[strings.Fields(fault)[0]]++
	}
	for _, op := range past.operations {
		if op.response != nil {
			v.Answered++
		} else {
			v.Unanswered++
		}
	}
	for _, w := range past.watches {
		for _, r := range w.responses {
			v.Events += len(r.Events)
		}
	}
}

func (s *storm) connect(ctx context.Context) error {
	for _, m := range s.cluster.Members() {
		conn, err := grpc.NewClient("passthrough:///"+strings.TrimPrefix(m.ClientURL, "http://"),
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)),
			grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: time.Second, Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1, MaxDelay: 50 * time.Millisecond}}))
		if err != nil {
			return err
		}
		s.members = append(s.members, &member{m, conn})
	}
	return eventually(ctx, func(ctx context.Context) error {
		r, err := stub.NewKVClient(s.members[0].conn).Range(ctx, &pb.RangeRequest{Key: []byte{0}})
		if err == nil && r.Header.GetRevision() != 1 {
			return final{errors.New("the cluster has been written to; a storm needs a new one")}
		}
		return err
	})
}

func (s *storm) disconnect() {
	for _, m := range s.members {
		m.conn.Close()
	}
}

// round returns what its faults have done. With an error no further round is possible.
func (s *storm) round(ctx context.Context, number int) (done []string, err error) {
	random := rand.New(rand.NewPCG(s.Seed, uint64(number)))
	defer s.follow(ctx)()
	stopClients := s.startClients(ctx, random.Uint64())
	done, err = s.strike(ctx, random)
	sleep(ctx, 700*time.Millisecond)
	stopClients()
	s.isOver = s.history.now() >= s.For
	return done, errors.Join(err, s.calm(ctx))
}

// calm waits until the members have recovered and agree. A new leader begins all leases anew, so only after the last
// round is it known that they must end.
func (s *storm) calm(ctx context.Context) error {
	var revision int64
	steps := []struct {
		rule string
		do   func(context.Context, *member) error
	}{
		{"health", func(ctx context.Context, m *member) error {
			if m.State() != localcluster.Running {
				return final{fmt.Errorf("it has ended by itself: %s", m.ExitStatus())}
			}
			r, err := s.do(ctx, 0, m, &pb.PutRequest{Key: []byte("calm"), Value: s.unique()})
			revision = max(revision, revisionOf(r))
			return err
		}},
		{"watch", func(_ context.Context, m *member) error { return s.history.hasFollowed(m.Name, revision) }},
		{"hash", func(ctx context.Context, _ *member) error { return s.compareHashes(ctx, revision) }},
		{"lease", s.leasesHaveEnded},
	}
	for _, step := range steps {
		for _, m := range s.members {
			if err := eventually(ctx, func(ctx context.Context) error { return step.do(ctx, m) }); err != nil {
				s.history.report(Violation{Rule: step.rule, Member: m.Name, Detail: err.Error(), revision: revision})
				if step.rule == "hash" {
					break // it is about all members
				}
				return errors.New("the cluster has not recovered")
			}
		}
	}
	return nil
}

func (s *storm) compareHashes(ctx context.Context, revision int64) error {
	hashes, compacted := map[uint32][]string{}, map[int64]bool{}
	for _, m := range s.members {
		r, err := stub.NewMaintenanceClient(m.conn).HashKV(ctx, &pb.HashKVRequest{Revision: revision})
		if err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		hashes[r.Hash], compacted[r.CompactRevision] = append(hashes[r.Hash], m.Name), true
	}
	if len(compacted) > 1 {
		return fmt.Errorf("the members have compacted at different revisions: %v", slices.Sorted(maps.Keys(compacted)))
	} else if len(hashes) > 1 {
		return final{fmt.Errorf("the hashes at revision %d, compacted at %v, differ: %v", revision, slices.Collect(maps.Keys(compacted)), hashes)}
	}
	return nil
}

// final is an error that trying again does not mend.
type final struct{ error }

// eventually tries until it succeeds, or patience is over.
func eventually(ctx context.Context, try func(context.Context) error) error {
	for end := time.Now().Add(patience); ; sleep(ctx, 50*time.Millisecond) {
		once, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := try(once)
		cancel()
		if err == nil || errors.As(err, new(final)) || ctx.Err() != nil {
			return err
		} else if time.Now().After(end) {
			return fmt.Errorf("for %v: %w", patience, err)
		}
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// repeat calls each function again and again, in a goroutine of its own, until stop is called.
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
	return func() { cancel(); all.Wait() }
}
