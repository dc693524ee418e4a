package drill

import (
	"context"
	_ "embed" // for paymentsSource
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/localcluster"
)

//go:embed payments/main.go
var paymentsSource []byte

const paymentsKey = "/services/payments"

// outageLimit is how long the registry may list a frozen service, and how long the service may take to register again.
const outageLimit = 15 * time.Second

// A service is the payments service, a program that the reader may edit. It is a [localcluster.Unit].
type service struct {
	drill *Drill

	mu       sync.Mutex
	process  *testenv.Process // replaced by each Start
	leftover *mvccpb.KeyValue // the entry that was in the registry before that process started, if any
	tested   *testenv.Process // the latest process that has been through an outage
	verdict  lang.Text        // on that process; empty if it has passed
}

// loseLease starts the service, and freezes it until its lease has expired.
func (d *Drill) loseLease(ctx context.Context) error {
	s := &service{drill: d, process: new(testenv.Process)}
	d.units["payments"] = s
	d.shop.needs = paymentsKey
	d.meanwhile, d.unresolved = s.repeatOutages, s.unresolved

	if err := os.WriteFile(d.path("payments.go"), paymentsSource, 0o600); err != nil {
		return err
	}
	if err := s.Start(); err != nil {
		return err
	}
	if err := s.await(ctx, s.process, isLeased); err != nil {
		return err
	}
	return s.freeze(ctx, s.process)
}

var doesNotCompile = lang.Text{EN: "%scompiling payments.go: %w", ZH: "%spayments.go編譯失敗：%w"}

// Start compiles the reader's copy of the program, and runs it.
func (s *service) Start() error {
	if s.State() == localcluster.Running {
		return nil
	}

	d := s.drill
	build := exec.Command("go", "build", "-o", d.path("bin/payments"), d.path("payments.go"))
	build.Dir = d.Root                                  // so that the program can import this project's client
	build.Env = append(os.Environ(), "GOTMPDIR="+d.Dir) // where an interrupted build leaves its files
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf(doesNotCompile.In(d.Language), output, err)
	}

	leftover, _ := s.entry(context.Background()) // nil if the cluster is down
	process := &testenv.Process{
		Binary:  d.path("bin/payments"),
		Environ: []string{"ENDPOINTS=" + d.endpoints()},
		LogFile: d.path("payments.log"),
	}
	if err := process.Launch(); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.process, s.leftover = process, leftover
	return nil
}

func (s *service) current() *testenv.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.process
}

// Stop kills the service.
func (s *service) Stop() { s.current().Kill() }

// State returns whether the service is running or stopped.
func (s *service) State() localcluster.State {
	process := s.current()
	if process.Done() == nil || process.ExitStatus() != "" {
		return localcluster.Stopped
	}
	return localcluster.Running
}

// entry returns the service's entry in the registry, or nil if there is none. It asks the first member that responds.
func (s *service) entry(ctx context.Context) (entry *mvccpb.KeyValue, err error) {
	for _, m := range s.drill.cluster.Members() {
		err = withClient(m, func(c *clientv3.Client) error {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			found, err := c.Get(ctx, paymentsKey)
			if err == nil && len(found.Kvs) > 0 {
				entry = found.Kvs[0]
			}
			return err
		})
		if err == nil {
			break
		}
	}
	return entry, err
}

func isLeased(entry *mvccpb.KeyValue) bool { return entry.GetLease() != 0 }
func isGone(entry *mvccpb.KeyValue) bool   { return entry == nil }

// await waits until the service's entry meets a condition. It gives up after outageLimit, or when the process exits.
func (s *service) await(ctx context.Context, process *testenv.Process, condition func(*mvccpb.KeyValue) bool) error {
	ctx, cancel := context.WithTimeout(ctx, outageLimit)
	defer cancel()
	return process.Poll(ctx, checkInterval, func(ctx context.Context) error {
		entry, err := s.entry(ctx)
		if err == nil && !condition(entry) {
			return errors.New("the registry has not changed")
		}
		return err
	})
}

// freeze suspends the service until it has left the registry. It returns an error if that does not happen.
func (s *service) freeze(ctx context.Context, process *testenv.Process) error {
	if err := process.Pause(); err != nil {
		return err
	}
	return errors.Join(s.await(ctx, process, isGone), process.Resume())
}

var (
	unlisted = lang.Text{
		EN: "The cluster is healthy, but payments is not in the registry.",
		ZH: "叢集是健康的，但註冊中心裡沒有payments。",
	}
	frozen = lang.Text{
		EN: "Payments has started and registered. The drill now repeats the outage, and freezes its host…",
		ZH: "payments啟動並註冊了。演練現在重現故障，讓它的主機卡住幾秒……",
	}
	thawed = lang.Text{
		EN: "The host is running again. Will payments return to the registry?",
		ZH: "主機恢復了。payments會重新註冊嗎？",
	}
	notRunning    = lang.Text{EN: "Payments is stopped, or is being compiled.", ZH: "payments已停止，或者正在編譯。"}
	listedTooLong = lang.Text{
		EN: "Payments was frozen for 15 seconds, and the registry kept sending customers to it. Change it, and restart it.",
		ZH: "payments卡住了15秒，註冊中心卻一直把顧客引向它。修改之後，重新啟動它。",
	}
	vanishedAgain = lang.Text{
		EN: "The host has been running for 15 seconds, and payments has not registered again.",
		ZH: "主機已經恢復了15秒，payments仍未重新註冊。",
	}
)

// repeatOutages puts each new process of the service through an outage, as soon as it has registered.
func (s *service) repeatOutages(ctx context.Context) {
	for sleep(ctx, checkInterval) {
		s.mu.Lock()
		process, leftover, tested := s.process, s.leftover, s.tested
		s.mu.Unlock()

		isNew := func(entry *mvccpb.KeyValue) bool {
			return entry != nil && entry.ModRevision != leftover.GetModRevision()
		}
		if process != tested && s.await(ctx, process, isNew) == nil {
			s.test(ctx, process)
		}
	}
}

// test puts one process through an outage. The registry must drop the service, and then list it again.
func (s *service) test(ctx context.Context, process *testenv.Process) {
	judge := func(verdict lang.Text) {
		_, err := s.entry(ctx)

		s.mu.Lock()
		defer s.mu.Unlock()
		s.tested, s.verdict = process, verdict
		if err != nil { // the cluster is down, which is not the service's fault, so test it again later
			s.tested = nil
		}
	}

	judge(frozen)
	if s.freeze(ctx, process) != nil {
		judge(listedTooLong)
		return
	}
	judge(thawed)
	if s.await(ctx, process, isLeased) != nil {
		judge(vanishedAgain)
		return
	}
	judge(lang.Text{})
}

// unresolved says why the service is not repaired yet.
func (s *service) unresolved() (lang.Text, bool) {
	if s.State() != localcluster.Running {
		return notRunning, true
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tested != s.process {
		return unlisted, true
	}
	return s.verdict, s.verdict != lang.Text{}
}
