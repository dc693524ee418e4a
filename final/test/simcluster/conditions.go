package simcluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"insideetcd/final/test/storm"
)

// Conditions describes a simulated cluster, and the storm that it has to weather.
type Conditions struct {
	Members   int
	RoundTrip time.Duration // the round trip of the slowest link; the others are up to a tenth faster
	SyncTime  time.Duration // how long a healthy disk takes to sync
	LoadTime  time.Duration // how long it takes to replay the log, or to install a snapshot

	// HasWALDisk is true if the write-ahead log has a disk of its own, which is then the only one to get slow.
	HasWALDisk bool

	// HasUndialableFounder is true if nobody can dial one of the members until it has heard from a leader.
	HasUndialableFounder bool

	// MessageBytes limits the entries that Raft sends in one message. If it is 0, etcd's limit applies.
	MessageBytes uint64

	// OutboxBytes limits the responses that wait in a watch stream. If it is 0, the server's own limit applies.
	OutboxBytes int
	Queues      Queues

	Flags []string // etcd flags for all members
	Storm storm.Config
}

// Queues holds limits of the server that a short run would never reach, unless they are lowered. A field that is 0
// leaves its limit alone. etcdserver.ServerConfig has fields of the same names.
type Queues struct {
	MaxInflightMsgs   int    // the appends that a follower has not acknowledged
	PeerQueueMessages int    // the messages that wait to be sent to a peer, or to be passed to Raft
	MaxWaitingBytes   int    // the entries that wait for the apply loop
	MaxBacklog        uint64 // the number of those entries above which writes are rejected
	SnapshotBytes     int    // the entries between two snapshots
	CatchUpBytes      int    // the entries that are kept from before a snapshot
}

// Choose returns the conditions for a seed.
func Choose(seed uint64) Conditions {
	r := rand.New(rand.NewPCG(seed, 0))
	c := Conditions{
		Members:      oneOf(r, 3, 3, 3, 3, 5),
		RoundTrip:    oneOf(r, 200*time.Microsecond, 2*time.Millisecond, 20*time.Millisecond, 80*time.Millisecond),
		SyncTime:     oneOf(r, 100*time.Microsecond, 2*time.Millisecond, 10*time.Millisecond),
		LoadTime:     oneOf(r, 0, 1500*time.Millisecond, 2*time.Second),
		MessageBytes: oneOf[uint64](r, 0, 100),
		HasWALDisk:   r.IntN(2) == 0,
		Storm:        chooseStorm(r, seed),
	}

	// A follower forwards each renewal to the leader, which first applies what is committed, and now and then confirms
	// its leadership. It may also have to wait for a checkpoint to be committed, and then clear it through the log.
	// Under load, each of these commits can take ten syncs, because snapshots and new segments share the disk.
	hasCheckpoints := r.IntN(3) == 0
	c.Storm.RenewalTime = c.RoundTrip + c.RoundTrip/4 + c.SyncTime
	if hasCheckpoints {
		c.Storm.RenewalTime += 3*c.RoundTrip + 20*c.SyncTime
	}

	// Some seeds have as many leases as their stream can renew in a few seconds.
	maxLeases := int(2600 * time.Millisecond / c.Storm.RenewalTime)
	c.Storm.KeptLeases = min(maxLeases, oneOf(r, 3, 3, 3, 3, 3, 30, 30, 30, 110, 110, 300, 1000))

	c.Flags = chooseFlags(r, c.Storm, hasCheckpoints)
	c.OutboxBytes = chooseOutbox(r, c.Storm)
	if r.IntN(4) == 0 {
		c.shortenQueues(r)
	}
	c.addPartialFaults(r, hasCheckpoints)
	return c
}

// addPartialFaults gives some seeds a member that only half works. Such a fault is the only one in its round, so it
// is listed several times to come up often enough.
func (c *Conditions) addPartialFaults(r *rand.Rand, hasCheckpoints bool) {
	c.HasUndialableFounder = r.IntN(5) == 0
	if c.HasUndialableFounder {
		// A dropped dial takes 1.5 s to time out, even after the fault has ended. Until the next dial, the founder
		// has only its pipeline, which drops a burst of proposals, as in etcd.
		c.Storm.Settle = 3 * time.Second
	}

	var partial []storm.Fault
	switch choice := r.IntN(5); {
	case choice == 0:
		partial = append(partial, storm.UndialableJoiner)
	case choice < 3 && !hasCheckpoints: // as in etcd, a renewal that clears a checkpoint waits for the disk
		partial = append(partial, storm.SlowLeader)
	}
	c.Storm.Faults = append(c.Storm.Faults, slices.Repeat(partial, 1+2*len(c.Storm.Faults))...)
}

// chooseOutbox chooses the size of the watch streams' outboxes. With a single byte, they hold one response at a time.
func chooseOutbox(r *rand.Rand, cfg storm.Config) int {
	bytes := oneOf(r, 0, 0, 1, 500, 20_000)

	// As in etcd, a periodic progress notification is dropped if it does not fit, so leave room for one per watcher.
	if bytes > 0 && cfg.NotifiesProgress {
		bytes = max(bytes, 100*cfg.Watchers)
	}
	return bytes
}

// shortenQueues lowers some of the server's limits so far that the storm's few clients reach them.
func (c *Conditions) shortenQueues(r *rand.Rand) {
	c.Queues = Queues{
		MaxInflightMsgs:   oneOf(r, 0, 1, 4),
		PeerQueueMessages: oneOf(r, 0, 4, 16),
		MaxWaitingBytes:   oneOf(r, 0, 500, 10_000),
		MaxBacklog:        oneOf[uint64](r, 0, 20),
		SnapshotBytes:     oneOf(r, 0, 10_000),
		CatchUpBytes:      oneOf(r, 0, 500),
	}
	c.Flags = append(c.Flags, fmt.Sprint("--backend-batch-limit=", oneOf(r, 5, 10_000)))
	if r.IntN(3) == 0 {
		c.Flags = append(c.Flags, "--max-concurrent-streams=40")
	}
	c.Storm.ShedsLoad = true
	c.Storm.Burst = oneOf(r, 0, 70)

	// With tiny messages or a flood of leases, a healthy cluster would need longer to recover than the storm allows.
	c.MessageBytes = 0
	c.Storm.KeptLeases = min(c.Storm.KeptLeases, 30)
}

// chooseStorm chooses the clients and the faults. Most seeds leave some of them out, so that the others meet
// more often.
func chooseStorm(r *rand.Rand, seed uint64) storm.Config {
	cfg := storm.Config{
		For:              30 * time.Second,
		Seed:             seed,
		Auth:             r.IntN(2) == 0,
		Retention:        oneOf(r, 0, 0, 6*time.Second),
		NotifiesProgress: r.IntN(3) == 0,
		Habits: storm.Habits{
			Pause:      oneOf[time.Duration](r, 200, 700, 700, 2000, 2000) * time.Millisecond,
			ValueBytes: oneOf(r, 0, 0, 0, 4000),
			LeaseTTL:   oneOf[int64](r, 2, 5),
			Watchers:   oneOf(r, 2, 2, 2, 2, 2, 2, 2, 20, 20, 200),
			Stall:      oneOf(r, 0, 0, 10*time.Second),
		},
	}

	hasAllClients := r.IntN(8) == 0
	for _, name := range storm.ClientNames {
		if hasAllClients || name == "put" || r.IntN(2) != 0 {
			cfg.Clients = append(cfg.Clients, name)
		}
	}

	leftOut := oneOf(r, 0, 0.5, 0.7)
	for _, f := range slices.Concat(storm.Faults, storm.SimulatedFaults) {
		if f.Name != "pause" && r.Float64() >= leftOut {
			cfg.Faults = append(cfg.Faults, f)
		}
	}
	for range r.IntN(4) {
		cfg.Faults = append(cfg.Faults, storm.Ambush)
	}
	return cfg
}

// chooseFlags chooses the members' flags, which have to agree with what the storm expects.
func chooseFlags(r *rand.Rand, cfg storm.Config, hasCheckpoints bool) []string {
	flags := append(slices.Clone(storm.Flags),
		"--enable-v2",
		"--bcrypt-cost=4",
		fmt.Sprint("--pre-vote=", r.IntN(2) == 0),
		fmt.Sprint("--snapshot-count=", oneOf(r, 5, 10, 30, 1000)),
		fmt.Sprint("--snapshot-catchup-entries=", oneOf(r, 1, 1, 5, 500)),
		fmt.Sprint("--max-snapshots=", oneOf(r, 1, 5)),
		fmt.Sprint("--max-wals=", oneOf(r, 1, 5)),
		fmt.Sprint("--backend-batch-interval=", oneOf(r, "100ms", "2s")),
		fmt.Sprint("--quota-backend-bytes=", oneOf(r, 1<<20, 1<<27, 1<<27)),
		fmt.Sprint("--auto-compaction-retention=", cfg.Retention),
		fmt.Sprint("--compaction-batch-limit=", oneOf(r, 10, 1000)),
		fmt.Sprint("--experimental-enable-lease-checkpoint=", hasCheckpoints),
		fmt.Sprint("--experimental-enable-lease-checkpoint-persist=", hasCheckpoints && r.IntN(2) == 0),

		// A token has to outlast the request timeout of 6 seconds. Otherwise a client can go around in a circle.
		// Its read times out at a member that is cut off, the next member rejects the token, and the third one
		// issues a new token.
		fmt.Sprint("--auth-token-ttl=", oneOf(r, 8, 300)))
	if cfg.NotifiesProgress {
		flags = append(flags, "--watch-progress-notify-interval=2s")
	}
	if r.IntN(3) == 0 {
		flags = append(flags,
			"--experimental-initial-corrupt-check", "--corrupt-check-time=3s",
			"--experimental-compact-hash-check-enabled", "--compact-hash-check-time=3s")
	}
	return flags
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// String describes the conditions in one line.
func (c Conditions) String() string {
	const format = "%d members, round trip %v, sync %v, load %v, outbox %d, queues %+v, auth %t, habits %+v, flags %v"
	return fmt.Sprintf(format,
		c.Members, c.RoundTrip, c.SyncTime, c.LoadTime, c.OutboxBytes, c.Queues, c.Storm.Auth, c.Storm.Habits, c.Flags)
}
