package storm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// Fault is something that goes wrong, or that an operator does.
type Fault struct {
	Name  string
	Alone bool // in its round: it changes who is a member
	// Do returns when the fault is over, and says in a few words whom it has hit; "" if it could not be done. With an
	// error the storm gives up.
	Do func(context.Context, *Blow) (string, error)
}

// Faults are all that there are. Slow disks need Linux, strace and the right to trace a process.
var Faults = []Fault{
	{"kill", false, kill}, {"pause", false, pause}, {"partition", false, partition}, {"one-way", false, oneWay},
	{"slow-link", false, slowLink}, {"slow-disk", false, slowDisk}, {"compact", false, compact}, {"defrag", false, defrag},
	{"transfer", false, transfer}, {"rolling", false, rolling}, {"replace", true, replace}, {"empty-disk", true, emptyDisk},
}

// Blow is one use of a fault.
type Blow struct {
	*storm
	*rand.Rand
	lasts         time.Duration
	victim, other *member // the victim is the leader more often than not; in a cluster of one, it is also the other
}

// strike does up to three faults, which may overlap.
func (s *storm) strike(ctx context.Context, random *rand.Rand) ([]string, error) {
	var faults []Fault
	for _, i := range random.Perm(len(s.Faults))[:min(1+random.IntN(3), len(s.Faults))] {
		if f := s.Faults[i]; len(faults) == 0 || !f.Alone && !faults[0].Alone {
			faults = append(faults, f)
		}
	}
	done, errs := make([]string, len(faults)), make([]error, len(faults))
	var all sync.WaitGroup
	all.Go(func() { sleep(ctx, 2*time.Second) })
	for i, f := range faults {
		b := &Blow{storm: s, Rand: rand.New(rand.NewPCG(random.Uint64(), 0))}
		all.Go(func() {
			sleep(ctx, time.Duration(300+b.IntN(1500))*time.Millisecond)
			b.aim(ctx)
			if done[i], errs[i] = f.Do(ctx, b); done[i] != "" {
				done[i] = f.Name + " " + done[i]
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(done, func(d string) bool { return d == "" }), errors.Join(errs...)
}

func (b *Blow) aim(ctx context.Context) {
	n := len(b.members)
	victim, atLeader, step := b.IntN(n), b.IntN(2) == 0, 1+b.IntN(max(1, n-1))
	if leader := slices.Index(b.members, b.leader(ctx)); atLeader && leader >= 0 {
		victim = leader
	}
	b.lasts, b.victim, b.other = time.Duration(200+b.IntN(4000))*time.Millisecond, b.members[victim], b.members[(victim+step)%n]
}

// leader returns a member that believes that it leads, or nil.
func (s *storm) leader(ctx context.Context) *member {
	for _, m := range s.members {
		asking, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
		status, _ := stub.NewMaintenanceClient(m.conn).Status(asking, &pb.StatusRequest{})
		if cancel(); status.GetLeader() != 0 && status.Leader == status.Header.GetMemberId() {
			return m
		}
	}
	return nil
}

// hold lets the fault last.
func (b *Blow) hold(ctx context.Context, whom string) (string, error) {
	sleep(ctx, b.lasts)
	return fmt.Sprintf("%s %.1fs", whom, b.lasts.Seconds()), nil
}

// kill hits one member, two, or all.
func kill(ctx context.Context, b *Blow) (said string, err error) {
	victims := [][]*member{{b.victim}, {b.victim}, {b.victim}, {b.victim, b.other}, b.members}[b.IntN(5)]
	for _, m := range victims {
		if m.State() == localcluster.Running { // else another fault has it, or it has ended by itself, which must be noticed
			m.Kill()
			said += "+" + m.Name
			defer func() { err = errors.Join(err, m.Start()) }()
		}
	}
	if len(victims) > 1 {
		b.lasts /= 4 // clients can do nothing meanwhile
	}
	if said == "" {
		return "", nil
	}
	return b.hold(ctx, said[1:])
}

func pause(ctx context.Context, b *Blow) (string, error) {
	if b.victim.Pause() != nil { // it is down, or this is Windows
		return "", nil
	}
	defer func() { _ = b.victim.Resume() }()
	return b.hold(ctx, b.victim.Name)
}

// partition cuts all links of a member, or only one.
func partition(ctx context.Context, b *Blow) (string, error) {
	if b.IntN(3) == 0 {
		b.cluster.Cut(b.victim.Name, b.other.Name)
		defer b.cluster.Heal(b.victim.Name, b.other.Name)
		return b.hold(ctx, b.victim.Name+"|"+b.other.Name)
	}
	b.cluster.Partition(b.victim.Name)
	defer b.cluster.Rejoin(b.victim.Name)
	return b.hold(ctx, b.victim.Name)
}

// oneWay makes a member deaf, or mute.
func oneWay(ctx context.Context, b *Blow) (string, error) {
	way := b.IntN(2)
	for _, m := range b.members {
		ends := []string{b.victim.Name, m.Name}
		b.cluster.CutOneWay(ends[way], ends[1-way])
		defer b.cluster.Heal(b.victim.Name, m.Name)
	}
	return b.hold(ctx, []string{"from ", "to "}[way]+b.victim.Name)
}

func slowLink(ctx context.Context, b *Blow) (string, error) {
	b.cluster.Slow(b.victim.Name, time.Duration(20+b.IntN(400))*time.Millisecond)
	defer b.cluster.Slow(b.victim.Name, 0)
	return b.hold(ctx, b.victim.Name)
}

func slowDisk(ctx context.Context, b *Blow) (string, error) {
	strace := testenv.Command(context.Background(), "strace", "-f", "-qq", "-o", os.DevNull, "-p", fmt.Sprint(b.victim.PID()),
		"-e", "trace=fsync,fdatasync", "-e", fmt.Sprint("inject=fsync,fdatasync:delay_enter=", 20_000+b.IntN(800_000)))
	if strace.Start() != nil {
		return "", nil
	}
	said, _ := b.hold(ctx, b.victim.Name)
	_ = strace.Process.Kill()
	if exit := new(exec.ExitError); errors.As(strace.Wait(), &exit) && exit.ExitCode() == 1 { // it could not attach
		return "", nil
	}
	return said, nil
}

// compact follows the writes closely, but never passes what the storm has yet to learn from a watch.
func compact(ctx context.Context, b *Blow) (said string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, b.lasts)
	defer cancel()
	for ; ctx.Err() == nil; sleep(ctx, 300*time.Millisecond) {
		var at int64
		b.history.with(func() { at = max(b.history.head-b.Int64N(100), b.history.compacted); b.history.compacted = at })
		if _, err := stub.NewKVClient(b.victim.conn).Compact(ctx, &pb.CompactionRequest{Revision: max(at, 1)}); err == nil {
			said = fmt.Sprint("up to ", at)
		}
	}
	return said, nil
}

// defrag repeats, because one takes milliseconds here: writes, kills and snapshots are to fall into it.
func defrag(ctx context.Context, b *Blow) (said string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, b.lasts)
	defer cancel()
	for n := 0; ctx.Err() == nil; {
		if _, err := stub.NewMaintenanceClient(b.victim.conn).Defragment(ctx, &pb.DefragmentRequest{}); err != nil {
			sleep(ctx, 100*time.Millisecond)
			continue
		}
		n++
		said = fmt.Sprintf("%s %d times", b.victim.Name, n)
	}
	return said, nil
}

func transfer(ctx context.Context, b *Blow) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if from := b.leader(ctx); from != nil && from != b.other {
		if _, err := stub.NewMaintenanceClient(from.conn).MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: uint64(b.other.ID)}); err == nil {
			return from.Name + "→" + b.other.Name, nil
		}
	}
	return "", nil
}

// rolling stops each member in turn, as an upgrade does. If one is not healthy soon, another fault is the reason, or calm reports it.
func rolling(ctx context.Context, b *Blow) (string, error) {
	for _, m := range b.members {
		if m.State() != localcluster.Running || ctx.Err() != nil {
			continue
		}
		m.Stop()
		if err := m.Start(); err != nil {
			return "", err
		}
		waiting, cancel := context.WithTimeout(ctx, 5*time.Second)
		_ = m.Healthy(waiting)
		cancel()
	}
	return "all", nil
}

// emptyDisk starts a member again without its data, as a service manager would. It must do no harm until it is replaced.
func emptyDisk(ctx context.Context, b *Blow) (string, error) {
	if len(b.members) < 3 {
		return "", nil
	}
	b.victim.Kill()
	if err := errors.Join(os.RemoveAll(b.victim.Dir), b.victim.Start()); err != nil {
		return "", err
	}
	sleep(ctx, b.lasts/2)
	return replace(ctx, b)
}

// replace removes a member, and adds one without data at the same address. A request whose response was lost is sent
// again, so the list of members decides what is left to do.
func replace(ctx context.Context, b *Blow) (string, error) {
	if len(b.members) < 3 {
		return "", nil
	}
	members, old := stub.NewClusterClient(b.other.conn), uint64(b.victim.ID)
	b.victim.Kill()
	if err := os.RemoveAll(b.victim.Dir); err != nil {
		return "", err
	}
	err := eventually(ctx, func(ctx context.Context) error {
		list, err := members.MemberList(ctx, &pb.MemberListRequest{})
		switch at := slices.IndexFunc(list.GetMembers(), func(m *pb.Member) bool { return slices.Contains(m.PeerURLs, b.victim.PeerURL) }); {
		case err != nil:
		case at < 0:
			_, err = members.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{b.victim.PeerURL}})
		case list.Members[at].ID == old:
			_, err = members.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: old})
		default:
			if b.victim.State() != localcluster.Running { // also if it has asked a member that did not know it yet, and ended
				err = b.cluster.Join(b.victim.Member, ids.ID(list.Members[at].ID))
			}
			return cmp.Or(err, b.victim.Healthy(ctx))
		}
		return cmp.Or(err, errors.New("it is not done"))
	})
	if err != nil {
		err = fmt.Errorf("%s could not be replaced: %w", b.victim.Name, err)
	}
	return b.victim.Name, err
}
