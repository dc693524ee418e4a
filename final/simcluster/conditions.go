package simcluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"insideetcd/final/storm"
)

// Conditions describes a simulated cluster, and the storm that it has to weather.
type Conditions struct {
	Members   int
	RoundTrip time.Duration // between the most distant members; each link gets between half of this and all of it
	SyncTime  time.Duration // how long a healthy disk takes to sync
	Flags     []string      // etcd flags for all members
	Storm     storm.Config
}

// checkpointInterval replaces etcd's five minutes between two checkpoints of a lease, which no round would reach.
const checkpointInterval = time.Second

// Choose returns the conditions for a seed.
func Choose(seed uint64) Conditions {
	r := rand.New(rand.NewPCG(seed, 0))
	c := Conditions{
		Members:   oneOf(r, 3, 3, 3, 3, 5),
		RoundTrip: oneOf(r, 200*time.Microsecond, 2*time.Millisecond, 20*time.Millisecond, 80*time.Millisecond),
		SyncTime:  oneOf(r, 100*time.Microsecond, 2*time.Millisecond, 10*time.Millisecond),
		Storm: storm.Config{
			For:              time.Minute,
			Seed:             seed,
			Clients:          storm.ClientNames,
			Faults:           slices.Concat(storm.Faults, storm.SimulatedFaults),
			Auth:             r.IntN(2) == 0,
			Retention:        oneOf(r, 0, 0, 6*time.Second),
			NotifiesProgress: r.IntN(3) == 0,
			Habits: storm.Habits{
				Pause:      oneOf[time.Duration](r, 200, 700, 700, 2000, 2000) * time.Millisecond,
				ValueBytes: oneOf(r, 0, 0, 0, 4000),
				LeaseTTL:   oneOf[int64](r, 2, 5),
				Watchers:   oneOf(r, 3, 3, 3, 3, 20, 200),
				KeptLeases: oneOf(r, 3, 3, 3, 3, 10, 10, 30, 100, 300, 1000),
			},
		},
	}

	// Half of the seeds leave out some of the faults, so that the others meet more often.
	isLeftOut := func(f storm.Fault) bool { return f.Name == "pause" || seed%2 == 0 && r.IntN(2) == 0 }
	c.Storm.Faults = slices.DeleteFunc(c.Storm.Faults, isLeftOut)

	// A follower forwards each renewal to the leader, which may have to clear a checkpoint through the log.
	hasCheckpoints := r.IntN(2) == 0
	c.Storm.RenewalTime = c.RoundTrip + c.RoundTrip/4
	if hasCheckpoints {
		c.Storm.RenewalTime += c.RoundTrip + 4*c.SyncTime
	}
	c.Storm.KeptLeases = min(c.Storm.KeptLeases, int(4*time.Second/c.Storm.RenewalTime))

	c.Flags = append(slices.Clone(storm.Flags),
		"--enable-v2",
		"--bcrypt-cost=4",
		fmt.Sprint("--pre-vote=", r.IntN(2) == 0),
		fmt.Sprint("--snapshot-count=", oneOf(r, 10, 50, 1000)),
		fmt.Sprint("--snapshot-catchup-entries=", oneOf(r, 2, 20, 500)),
		fmt.Sprint("--max-snapshots=", oneOf(r, 1, 5)),
		fmt.Sprint("--quota-backend-bytes=", oneOf(r, 1<<20, 1<<27, 1<<27)),
		fmt.Sprint("--auto-compaction-retention=", c.Storm.Retention),
		fmt.Sprint("--compaction-batch-limit=", oneOf(r, 10, 1000)),
		fmt.Sprint("--experimental-enable-lease-checkpoint=", hasCheckpoints),
		fmt.Sprint("--experimental-enable-lease-checkpoint-persist=", hasCheckpoints && r.IntN(2) == 0),
		fmt.Sprint("--auth-token-ttl=", oneOf(r, 5, 300)))
	if c.Storm.NotifiesProgress {
		c.Flags = append(c.Flags, "--watch-progress-notify-interval=2s")
	}
	if r.IntN(3) == 0 {
		c.Flags = append(c.Flags,
			"--experimental-initial-corrupt-check", "--corrupt-check-time=3s",
			"--experimental-compact-hash-check-enabled", "--compact-hash-check-time=3s")
	}
	return c
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// String describes the conditions in one line.
func (c Conditions) String() string {
	return fmt.Sprintf("%d members, round trip %v, sync %v, auth %t, habits %+v, flags %v",
		c.Members, c.RoundTrip, c.SyncTime, c.Storm.Auth, c.Storm.Habits, c.Flags)
}
