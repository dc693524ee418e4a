package storm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// A Fault is something that can go wrong in a cluster, or something disruptive that an operator does.
type Fault struct {
	// Name identifies the fault. It must not contain spaces.
	Name string

	// Alone is true if the fault changes the membership, and must therefore be the only fault in its round.
	Alone bool

	// Do injects the fault, and returns once it is over. The result describes in a few words which
	// members were affected, or is "" if the fault could not be injected. An error ends the storm.
	Do func(context.Context, *Injection) (string, error)
}

// Faults lists all built-in faults. The slow-disk fault has an effect only on Linux, and only if strace is
// installed and is permitted to trace a process.
var Faults = []Fault{
	{Name: "kill", Do: kill},
	{Name: "pause", Do: pause},
	{Name: "partition", Do: partition},
	{Name: "one-way", Do: oneWay},
	{Name: "slow-link", Do: slowLink},
	{Name: "slow-disk", Do: slowDisk},
	{Name: "compact", Do: compact},
	{Name: "defrag", Do: defrag},
	{Name: "transfer", Do: transfer},
	{Name: "rolling", Do: rolling},
	{Name: "replace", Do: replace, Alone: true},
	{Name: "empty-disk", Do: emptyDisk, Alone: true},
}

// An Injection is a single occurrence of a [Fault]. It holds the random choices that were made for that
// occurrence.
type Injection struct {
	*storm
	*rand.Rand
	duration time.Duration // how long the fault should last
	victim   *member       // the member to attack, which is the leader more often than not
	other    *member       // a different member, unless the cluster has only one
}

// chooseFaults returns up to three different faults for a round.
func (s *storm) chooseFaults(random *rand.Rand) (faults []Fault) {
	order := random.Perm(len(s.Faults))
	count := min(1+random.IntN(3), len(order))
	for _, i := range order[:count] {
		f := s.Faults[i]
		if len(faults) == 0 || (!f.Alone && !faults[0].Alone) {
			faults = append(faults, f)
		}
	}
	return faults
}

// injectFaults injects the faults of one round at random times, so that they may overlap. Once they are
// all over, it returns a description of each one that took place.
func (s *storm) injectFaults(ctx context.Context, random *rand.Rand) ([]string, error) {
	faults := s.chooseFaults(random)
	descriptions := make([]string, len(faults))
	errs := make([]error, len(faults))

	var all sync.WaitGroup
	all.Go(func() { sleep(ctx, 2*time.Second) }) // give the clients some time even if there are no faults
	for i, f := range faults {
		in := &Injection{storm: s, Rand: rand.New(rand.NewPCG(random.Uint64(), 0))}
		all.Go(func() {
			sleep(ctx, in.millis(300, 1800))
			in.aim(ctx)

			var affected string
			affected, errs[i] = f.Do(ctx, in)
			if affected != "" {
				descriptions[i] = f.Name + " " + affected
			}
		})
	}
	all.Wait()

	return slices.DeleteFunc(descriptions, func(d string) bool { return d == "" }), errors.Join(errs...)
}

// millis returns a random duration of at least low and less than high milliseconds.
func (in *Injection) millis(low, high int) time.Duration {
	return time.Duration(low+in.IntN(high-low)) * time.Millisecond
}

// aim chooses the members to attack, and the duration of the fault.
func (in *Injection) aim(ctx context.Context) {
	n := len(in.members)
	victim := in.IntN(n)
	preferLeader := in.IntN(2) == 0
	if leader := in.leader(ctx); preferLeader && leader != nil {
		victim = slices.Index(in.members, leader)
	}
	other := (victim + 1 + in.IntN(max(1, n-1))) % n

	in.victim, in.other = in.members[victim], in.members[other]
	in.duration = in.millis(200, 4200)
}

// leader returns a member that believes it is the leader, or nil if there is none.
func (s *storm) leader(ctx context.Context) *member {
	for _, m := range s.members {
		attempt, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
		status, err := stub.NewMaintenanceClient(m.conn).Status(attempt, &pb.StatusRequest{})
		cancel()
		if err == nil && status.Leader != 0 && status.Leader == status.Header.GetMemberId() {
			return m
		}
	}
	return nil
}

// hold waits for the duration of the fault. It then returns the description that [Fault.Do] needs,
// which names the affected members and the duration, as in "m1 2.5s".
func (in *Injection) hold(ctx context.Context, affected string) (string, error) {
	sleep(ctx, in.duration)
	return fmt.Sprintf("%s %.1fs", affected, in.duration.Seconds()), nil
}

// kill kills one member, two members or all of them, and later restarts them.
func kill(ctx context.Context, in *Injection) (_ string, err error) {
	victims := []*member{in.victim}
	switch in.IntN(5) {
	case 3:
		victims = append(victims, in.other)
	case 4:
		victims = in.members
	}
	if len(victims) > 1 {
		in.duration /= 4 // keep the outage short, because clients can do little while it lasts
	}

	var killed []string
	for _, m := range victims {
		// If a member is down, either another fault has stopped it or it has exited on its own.
		// Leave it alone, because restarting it would hide an unexpected exit.
		if m.State() != localcluster.Running {
			continue
		}
		m.Kill()
		killed = append(killed, m.Name)
		defer func() { err = errors.Join(err, m.Start()) }()
	}

	if len(killed) == 0 {
		return "", nil
	}
	return in.hold(ctx, strings.Join(killed, "+"))
}

// pause suspends a member's process.
func pause(ctx context.Context, in *Injection) (string, error) {
	if err := in.victim.Pause(); err != nil { // the member is down, or this is Windows
		return "", nil
	}
	defer func() { _ = in.victim.Resume() }()
	return in.hold(ctx, in.victim.Name)
}

// partition cuts a member off from all of its peers, or sometimes from just one of them.
func partition(ctx context.Context, in *Injection) (string, error) {
	victim, other := in.victim.Name, in.other.Name
	if in.IntN(3) == 0 {
		healOutgoing := in.cluster.Cut(victim, other)
		defer healOutgoing()
		healIncoming := in.cluster.Cut(other, victim)
		defer healIncoming()
		return in.hold(ctx, victim+"|"+other)
	}

	in.cluster.Partition(victim)
	defer in.cluster.Rejoin(victim)
	return in.hold(ctx, victim)
}

// oneWay blocks either all traffic from a member to its peers, or all traffic from its peers to it.
func oneWay(ctx context.Context, in *Injection) (string, error) {
	victim := in.victim.Name
	outgoing := in.IntN(2) == 0
	for _, m := range in.members {
		from, to := m.Name, victim
		if outgoing {
			from, to = to, from
		}
		heal := in.cluster.Cut(from, to)
		defer heal()
	}

	if outgoing {
		return in.hold(ctx, "from "+victim)
	}
	return in.hold(ctx, "to "+victim)
}

// slowLink delays all traffic between a member and its peers.
func slowLink(ctx context.Context, in *Injection) (string, error) {
	in.cluster.Slow(in.victim.Name, in.millis(20, 420))
	defer in.cluster.Slow(in.victim.Name, 0)
	return in.hold(ctx, in.victim.Name)
}

// slowDisk uses strace to delay every fsync and fdatasync that a member makes.
func slowDisk(ctx context.Context, in *Injection) (string, error) {
	delayMicros := 20_000 + in.IntN(800_000)
	strace := testenv.Command(context.Background(), "strace", "-f", "-qq", "-o", os.DevNull,
		"-p", fmt.Sprint(in.victim.PID()),
		"-e", "trace=fsync,fdatasync",
		"-e", fmt.Sprint("inject=fsync,fdatasync:delay_enter=", delayMicros))
	if err := strace.Start(); err != nil {
		return "", nil
	}

	description, _ := in.hold(ctx, in.victim.Name)
	_ = strace.Process.Kill()
	_ = strace.Wait()
	if strace.ProcessState.ExitCode() == 1 { // strace could not attach
		return "", nil
	}
	return description, nil
}

// compact repeatedly compacts the store at a recent revision. It never compacts beyond the last revision
// in the storm's history, because that would discard events that the checker still needs.
func compact(ctx context.Context, in *Injection) (description string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, in.duration)
	defer cancel()

	h := in.history
	for ctx.Err() == nil {
		// Record the compaction first, since it may take effect even if the request fails.
		var revision int64
		h.locked(func() {
			h.compacted = max(h.compacted, h.head-in.Int64N(100))
			revision = h.compacted
		})

		_, err := stub.NewKVClient(in.victim.conn).Compact(ctx, &pb.CompactionRequest{Revision: max(revision, 1)})
		if err == nil {
			description = fmt.Sprint("up to ", revision)
		}
		sleep(ctx, 300*time.Millisecond)
	}
	return description, nil
}

// defrag defragments a member over and over. A single defragmentation takes only milliseconds on such a
// small store, and would rarely overlap with a write, a kill or a snapshot.
func defrag(ctx context.Context, in *Injection) (description string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, in.duration)
	defer cancel()

	count := 0
	for ctx.Err() == nil {
		if _, err := stub.NewMaintenanceClient(in.victim.conn).Defragment(ctx, &pb.DefragmentRequest{}); err != nil {
			sleep(ctx, 100*time.Millisecond)
			continue
		}
		count++
		description = fmt.Sprintf("%s %d times", in.victim.Name, count)
	}
	return description, nil
}

// transfer asks the leader to transfer its leadership to another member.
func transfer(ctx context.Context, in *Injection) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	from, to := in.leader(ctx), in.other
	if from == nil || from == to {
		return "", nil
	}

	_, err := stub.NewMaintenanceClient(from.conn).MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: uint64(to.ID)})
	if err != nil {
		return "", nil
	}
	return from.Name + "→" + to.Name, nil
}

// rolling shuts down and restarts each member in turn, as an upgrade would.
func rolling(ctx context.Context, in *Injection) (string, error) {
	for _, m := range in.members {
		if m.State() != localcluster.Running || ctx.Err() != nil {
			continue
		}
		m.Stop()
		if err := m.Start(); err != nil {
			return "", err
		}

		// Move on even if the member does not become healthy. Another fault may be the cause. If the
		// member stays unhealthy, awaitRecovery will report it at the end of the round.
		waiting, cancel := context.WithTimeout(ctx, 5*time.Second)
		_ = m.Healthy(waiting)
		cancel()
	}
	return "all", nil
}

// emptyDisk restarts a member without its data, as a service manager would after the disk was swapped.
// The member has forgotten its votes and its log, but it must not harm the cluster. After a while,
// emptyDisk replaces the member properly.
func emptyDisk(ctx context.Context, in *Injection) (string, error) {
	if len(in.members) < 3 {
		return "", nil
	}

	in.victim.Kill()
	if err := os.RemoveAll(in.victim.Dir); err != nil {
		return "", err
	}
	if err := in.victim.Start(); err != nil {
		return "", err
	}
	sleep(ctx, in.duration/2)
	return replace(ctx, in)
}

// replace removes a member from the cluster, and adds a new, empty member at the same address.
func replace(ctx context.Context, in *Injection) (string, error) {
	if len(in.members) < 3 {
		return "", nil
	}

	oldID := uint64(in.victim.ID)
	in.victim.Kill()
	if err := os.RemoveAll(in.victim.Dir); err != nil {
		return "", err
	}

	err := eventually(ctx, func(ctx context.Context) error { return in.replaceStep(ctx, oldID) })
	if err != nil {
		err = fmt.Errorf("%s could not be replaced: %w", in.victim.Name, err)
	}
	return in.victim.Name, err
}

// replaceStep takes the next step in replacing the member in.victim, and returns nil once the new member
// is healthy. A request that fails may still have taken effect, so replaceStep consults the member list
// to see which steps remain.
func (in *Injection) replaceStep(ctx context.Context, oldID uint64) error {
	victim := in.victim
	client := stub.NewClusterClient(in.other.conn)
	list, err := client.MemberList(ctx, &pb.MemberListRequest{})
	if err != nil {
		return err
	}

	i := slices.IndexFunc(list.Members, func(m *pb.Member) bool { return slices.Contains(m.PeerURLs, victim.PeerURL) })
	switch {
	case i < 0: // the old member has been removed
		_, err = client.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{victim.PeerURL}})
	case list.Members[i].ID == oldID:
		_, err = client.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: oldID})
	case victim.State() != localcluster.Running:
		// This case can be reached more than once, because a new member exits if it contacts a peer
		// that does not know about the new member yet.
		err = in.cluster.Join(victim.Member, ids.ID(list.Members[i].ID))
	default:
		return victim.Healthy(ctx)
	}

	if err != nil {
		return err
	}
	return errors.New("the replacement is not finished")
}
