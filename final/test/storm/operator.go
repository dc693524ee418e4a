package storm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/stub"
)

// This file holds the faults that are really routine tasks of an operator.

// maintenance returns a stub for the member's Maintenance service. The client library would open a new connection
// for each call.
func (m *member) maintenance() stub.MaintenanceClient {
	return stub.NewMaintenanceClient(m.ActiveConnection())
}

// status returns a member's status, or nil if the member does not respond promptly.
func (m *member) status(ctx context.Context) *pb.StatusResponse {
	ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	status, _ := m.maintenance().Status(ctx, &pb.StatusRequest{})
	return status
}

// leader returns a member that believes it is the leader, or nil if there is none.
func (s *storm) leader(ctx context.Context) *member {
	for _, m := range s.members {
		if status := m.status(ctx); status.GetLeader() != 0 && status.Leader == status.Header.GetMemberId() {
			return m
		}
	}
	return nil
}

// repeatedly runs a task over and over for the duration of the fault, with random pauses. A single run takes only
// a moment on such a small store, and would rarely overlap with another fault.
func (in *Injection) repeatedly(ctx context.Context, task func(context.Context) error) (description string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, in.duration)
	defer cancel()
	for count := 1; ctx.Err() == nil; sleep(ctx, in.millis(50, 1000)) {
		if task(ctx) == nil {
			description = fmt.Sprintf("%s ×%d", in.victim.Name, count)
			count++
		}
	}
	return description, nil
}

// compact compacts the store at recent revisions.
func compact(ctx context.Context, in *Injection) (string, error) {
	return in.repeatedly(ctx, func(ctx context.Context) error {
		return errorOf(in.victim.Compact(ctx, in.history.allowCompaction(in.Int64N(30))))
	})
}

func defrag(ctx context.Context, in *Injection) (string, error) {
	return in.repeatedly(ctx, func(ctx context.Context) error {
		return errorOf(in.victim.maintenance().Defragment(ctx, &pb.DefragmentRequest{}))
	})
}

// backup downloads a member's database slowly.
func backup(ctx context.Context, in *Injection) (string, error) {
	return in.repeatedly(ctx, func(ctx context.Context) error {
		stream, err := in.victim.maintenance().Snapshot(ctx, &pb.SnapshotRequest{})
		for err == nil {
			sleep(ctx, in.millis(1, 100))
			_, err = stream.Recv()
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
}

// transfer asks the leader to transfer its leadership to the victim or, if that is the leader, to another member.
// If that fails, it tries again for a while.
func transfer(ctx context.Context, in *Injection) (description string, _ error) {
	_ = eventually(ctx, time.Second+in.duration, func(ctx context.Context) error {
		from, to := in.leader(ctx), in.victim
		if from == to {
			to = in.other
		}
		id := to.status(ctx).GetHeader().GetMemberId()
		if from == nil || id == 0 {
			return errors.New("the members are not ready")
		}

		ctx, cancel := context.WithTimeout(ctx, 2*electionTimeout)
		defer cancel()
		_, err := from.MoveLeader(ctx, id)
		if err == nil {
			description = from.Name + "→" + to.Name
		}
		return err
	})
	return description, nil
}

// makeSpace does what an operator does about the NOSPACE alarm. It compacts the store, defragments all members,
// and clears the alarm.
func (s *storm) makeSpace(ctx context.Context, via *member) error {
	_, _ = via.Compact(ctx, s.history.allowCompaction(0), clientv3.WithCompactPhysical()) // it may be done already
	for _, m := range s.members {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		_, _ = m.maintenance().Defragment(ctx, &pb.DefragmentRequest{}) // the member may be down
		cancel()
	}
	return errorOf(via.AlarmDisarm(ctx, &clientv3.AlarmMember{}))
}

// rolling shuts down and restarts each member in turn, as an upgrade would.
func rolling(ctx context.Context, in *Injection) (string, error) {
	in.duration = in.millis(10, 500)
	for _, m := range in.members {
		if _, err := in.crash(ctx, in.cluster.Stop, m); err != nil || ctx.Err() != nil {
			return "", err
		}

		// Move on even if the member does not become healthy. Another fault may be the cause. If the
		// member stays unhealthy, awaitRecovery will report it at the end of the round.
		_ = eventually(ctx, 5*time.Second, func(ctx context.Context) error { return getOnce(ctx, m) })
		sleep(ctx, 2*electionTimeout)
	}
	return "all", nil
}

// emptyDisk restarts a member without its data, as a service manager would after the disk was swapped.
// The member has forgotten its votes and its log, but it must not harm the cluster. After a while,
// emptyDisk replaces the member properly.
func emptyDisk(ctx context.Context, in *Injection) (string, error) {
	return in.replaceAfter(ctx, func(name string) error {
		in.cluster.Kill(name)
		if err := in.cluster.Erase(name); err != nil {
			return err
		}
		if err := in.cluster.Start(name); err != nil {
			return err
		}
		sleep(ctx, in.duration/2)
		in.cluster.Kill(name)
		return nil
	})
}

// replace replaces a member that is either dead or still running.
func replace(ctx context.Context, in *Injection) (string, error) {
	return in.replaceAfter(ctx, func(name string) error {
		if in.IntN(2) == 0 {
			in.cluster.Kill(name)
		}
		return nil
	})
}

// UndialableJoiner replaces a member with one that its peers cannot dial. It needs a [Simulation].
var UndialableJoiner = Fault{Name: "undialable-joiner", Do: undialableJoiner, isAlone: true}

func undialableJoiner(ctx context.Context, in *Injection) (string, error) {
	return in.replaceAfter(ctx, func(name string) error {
		in.cluster.Kill(name)
		in.simulation.BlockDials(name)
		return nil
	})
}

// replaceAfter calls harm with the victim's name. It then removes the victim from the cluster, and adds a new,
// empty member at the same address.
func (in *Injection) replaceAfter(ctx context.Context, harm func(name string) error) (string, error) {
	oldID := in.victim.status(ctx).GetHeader().GetMemberId()
	if len(in.members) < 3 || oldID == 0 || !in.claim(in.victim) {
		return "", nil
	}
	defer in.victim.busy.Unlock()
	if err := harm(in.victim.Name); err != nil {
		return "", err
	}

	r := &replacement{Injection: in, oldID: oldID, asLearner: in.IntN(2) == 0}
	ctx, cancel := in.withLimit(ctx, 90*time.Second)
	defer cancel()
	if err := eventually(ctx, time.Hour, r.step); err != nil {
		return "", fmt.Errorf("%s could not be replaced: %w", in.victim.Name, err)
	}
	return in.victim.Name, nil
}

// A replacement holds the state of replacing the victim of a fault.
type replacement struct {
	*Injection
	oldID     uint64
	asLearner bool
	hasJoined bool
}

// step takes the next step in the replacement, and returns nil once the new member is healthy. A request that
// fails may still have taken effect, so step consults the member list to see which steps remain.
func (r *replacement) step(ctx context.Context) error {
	victim, other := r.victim, r.other

	list, err := other.MemberList(ctx)
	if err != nil {
		return err
	}

	i := slices.IndexFunc(list.Members, func(m *pb.Member) bool { return slices.Contains(m.PeerURLs, victim.PeerURL) })
	switch {
	case i < 0 && r.asLearner: // the old member has been removed
		_, err = other.MemberAddAsLearner(ctx, []string{victim.PeerURL})
	case i < 0:
		_, err = other.MemberAdd(ctx, []string{victim.PeerURL})
	case list.Members[i].ID == r.oldID:
		_, err = other.MemberRemove(ctx, r.oldID)
	case !r.hasJoined || r.cluster.Err(victim.Name) != nil:
		// This case can be reached more than once, because a new member exits if it cannot reach a peer that
		// knows about it.
		r.hasJoined = true
		r.cluster.Kill(victim.Name)
		if err := r.cluster.Erase(victim.Name); err != nil {
			return permanent{err}
		}
		err = r.cluster.Join(victim.Name, ids.ID(list.Members[i].ID))
	case list.Members[i].IsLearner:
		_, err = other.MemberPromote(ctx, list.Members[i].ID)
	default:
		return getOnce(ctx, victim)
	}
	return cmp.Or(err, errors.New("the replacement is not finished"))
}
