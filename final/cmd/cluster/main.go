// Command cluster starts a local etcd cluster and lets you break it.
//
//	go run ./final/cmd/cluster                        start three members; type help for the commands
//	go run ./final/cmd/cluster -open                  also show them in a browser
//	go run ./final/cmd/cluster -lang zh               print messages in Chinese
//	go run ./final/cmd/cluster -n 5 -v                start five members, and show their logs
//	go run ./final/cmd/cluster -use book              build and run the book's etcd, 3.3.8
//	go run ./final/cmd/cluster -use latest            build and run today's etcd
//	go run ./final/cmd/cluster -use 2=/usr/bin/etcd   use another etcd as the second member
//	go run ./final/cmd/cluster -use /usr/bin/etcd     use another etcd as every member
//	go run ./final/cmd/cluster storm -for 10m         inject random faults, and check every response
//	go run ./final/cmd/cluster drill                  list the incidents that you can practice repairing
//	go run ./final/cmd/cluster drill random           repair one of them without knowing which
//
// Each member runs in a separate process, so that it can be stopped, killed or disconnected from the
// others. That process is this same program, started as "cluster member". After each action the command
// reports what happens, such as which member becomes the leader and whether writes are still possible.
// When the command exits, it stops all members, and removes their data unless -dir was given.
//
// The command also serves the book's companion web site (final/course/companion), whose live page shows the members
// in a browser.
//
// Start reading with main.go. In the terminal, commands.go executes what the user types, and watch.go polls
// the members for changes. Both print through screen.go, using the texts in words.go. storm.go and drill.go
// implement the two subcommands. upstream.go builds the real etcd, and lines.go records which of its lines run.
//
// Requests such as "put a 1" take the same path from the terminal and from the browser: request.go parses
// them, console.go sends them, trace.go follows them through the members, and timeline.go lays out their steps.
//
// The live page talks to web.go. Its data comes from package inside, which runs within each member.
// history.go keeps the last minute of that data, strip.go turns it into a timeline, and sentence.go describes
// it in words.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/walk"
	"insideetcd/final/embed"
	"insideetcd/final/localcluster"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "member" {
		os.Exit(runMember(os.Args[2:], os.Stderr, true))
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if len(os.Args) > 1 && os.Args[1] == "storm" {
		os.Exit(runStorm(ctx, os.Args[2:], os.Stdout))
	}

	command, args := run, os.Args[1:]
	if len(args) > 0 && args[0] == "drill" {
		command, args = runDrill, args[1:]
	}
	err := command(ctx, args, os.Stdin, os.Stdout)
	if err != nil && !errors.Is(err, flag.ErrHelp) && ctx.Err() == nil { // after Ctrl-C, any step may fail
		fmt.Fprintln(os.Stderr, "cluster:", err)
		stop()
		os.Exit(1)
	}
}

// options holds the settings from the command line.
type options struct {
	members int
	dir     string
	port    int
	host    string
	root    string
	open    bool
	verbose bool
	use     map[int]string // the programs from -use, by member number
	flags   []string       // extra etcd flags for all members

	language         lang.Language
	isLanguageChosen bool // whether -lang was given
}

// allRun reports whether every member runs the given program.
func (o options) allRun(program string) bool {
	for i := 1; i <= o.members; i++ {
		if o.use[i] != program {
			return false
		}
	}
	return true
}

// goRun returns the beginning of a command that runs one of the project's programs.
func (o options) goRun() string {
	if o.root != "." { // the user is outside the project, for example in a workspace
		return `go run -C "` + o.root + `"`
	}
	return "go run"
}

const maxMembers = 9

// emulatedVersion is the version that this project's members report to clients. They need to claim a recent
// version because the official client of etcd 3.7 rejects servers older than 3.6 if its RejectOldCluster
// option is set.
const emulatedVersion = "3.6.14"

// parse defines the flags that the interactive command and the subcommands have in common, and then
// parses args. port is the default for -port.
func parse(fs *flag.FlagSet, args []string, port int, out io.Writer) (o options, err error) {
	if slices.Contains(args, "-node") {
		return o, errors.New("-node was removed; run `go run ./labs cluster` in your workspace (see labs/own/README.md)")
	}

	o.use = map[int]string{}
	fs.SetOutput(out)
	fs.IntVar(&o.members, "n", 3, "number of members, from 1 to 9")
	fs.StringVar(&o.dir, "dir", "",
		"keep the data in this `directory`, and reuse any data that is there; a drill needs an empty one "+
			"(default: a temporary directory)")
	fs.IntVar(&o.port, "port", port,
		"client `port` of the first member; the others follow in steps of 100, and the page is one below. "+
			"With 0, they use any free ports. An existing cluster in -dir keeps its ports")
	fs.StringVar(&o.root, "root", ".", "the project's `folder`, from which the browser shows the walks and the code")
	companion.HostFlag(fs, &o.host)
	fs.BoolVar(&o.open, "open", false, "open the page in a browser")
	fs.BoolVar(&o.verbose, "v", false, "show the members' logs")
	fs.Bool("labs", false, "used by the labs program to separate the flags that you typed from those that it adds")
	o.language = lang.Preferred()
	fs.Var(&o.language, "lang", "language: en, zh-CN or zh-TW")
	var useForAll string
	const useHelp = "run another etcd `PROGRAM` as every member, or as one, as in 2=/usr/bin/etcd; " +
		"the names book and latest build etcd 3.3.8 and today's etcd"
	fs.Func("use", useHelp, func(s string) error {
		number, program, _ := strings.Cut(s, "=")
		i, err := strconv.Atoi(number)
		switch {
		case err != nil:
			useForAll = s
		case program == "":
			return errors.New("want PROGRAM or I=PROGRAM, for example 2=/usr/bin/etcd")
		default:
			o.use[i] = program
		}
		return nil
	})
	if err := fs.Parse(args); err != nil {
		return o, err
	}
	o.isLanguageChosen = lang.IsChosen(fs)

	if fs.NArg() > 0 {
		return o, fmt.Errorf("%q is not a flag; write storm or drill NAME before the flags, or %s",
			fs.Arg(0), releaseHint)
	}
	if versionNumber.MatchString(useForAll) {
		return o, fmt.Errorf("-use %s: want a program, not a version; %s", useForAll, releaseHint)
	}
	if o.members < 1 || o.members > maxMembers {
		return o, fmt.Errorf("-n %d: want 1 to %d members", o.members, maxMembers)
	}
	if useForAll != "" {
		for i := 1; i <= o.members; i++ {
			o.use[i] = cmp.Or(o.use[i], useForAll)
		}
	}
	return o, checkPrograms(o)
}

// checkPrograms returns an error if -use names a member that does not exist, or programs that cannot share a cluster.
func checkPrograms(o options) error {
	for i, program := range o.use {
		isRelease := program == useBook || program == useLatest
		if isRelease && !o.allRun(program) {
			return fmt.Errorf("%s cannot share a cluster with any other server; pass only -use %[1]s", program)
		}
		if i < 1 || i > o.members {
			return fmt.Errorf("-use %d=%s: the members are numbered 1 to %d", i, o.use[i], o.members)
		}
	}
	return checkMixture(o)
}

// checkMixture returns an error if etcd 3.6 or later would share the cluster with etcd 3.4 or with this
// project's server. A program that does not print its version in etcd's format gets the benefit of the doubt.
func checkMixture(o options) error {
	if o.allRun(o.use[1]) {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	has34 := len(o.use) < o.members // the other members run this project's server
	tooNew := ""
	for _, program := range o.use {
		out, _ := exec.CommandContext(ctx, program, "--version").Output()
		var v version.Version
		if _, err := fmt.Sscanf(string(out), "etcd Version: %d.%d", &v.Major, &v.Minor); err != nil {
			continue
		}
		has34 = has34 || v == version.MustParse(version.Cluster)
		if !v.Less(version.MustParse(version.TooNew)) {
			tooNew = program
		}
	}

	if has34 && tooNew != "" {
		return fmt.Errorf("%s is etcd 3.6 or later, which cannot share a cluster with etcd 3.4 or this project's server; "+
			"to run it as every member, pass only -use %[1]s", tooNew)
	}
	return nil
}

// run implements the interactive command.
func run(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	o, err := parse(flag.NewFlagSet("cluster", flag.ContinueOnError), args, 2379, out)
	if err != nil {
		return err
	}

	s := newScreen(out, o)
	return withCluster(ctx, o, s, s, newWeb, func(c *controller, page string, hasSources bool) {
		greet(s, o, c.cluster, page, hasSources)
		if o.open || isTerminal(in) { // a script has no use for the game
			go prepareGame(page)
		}
		if isTerminal(in) && isTerminal(out) {
			s.showHint(hint)
		}
		readCommands(ctx, c, s, in)
		s.removeHint()
		s.say(stopping)
	})
}

// withCluster starts a cluster, waits until it is healthy, and serves a web page that shows it. It then
// calls use with the cluster's controller and the page's URL, and shuts everything down when use returns.
//
// The web argument creates the handler for the page's API. Changes in the cluster, such as a new leader,
// are printed to news, and all other output goes to s.
func withCluster(ctx context.Context, o options, s, news *screen,
	web func(*controller) http.Handler,
	use func(c *controller, page string, hasSources bool),
) error {
	c, clean, err := startCluster(ctx, o, s)
	if err != nil {
		return err
	}
	defer clean()
	defer c.Close()

	waiting, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if err := awaitHealthy(waiting, c); err != nil {
		for _, m := range c.Members() {
			if m.State() == localcluster.Ended {
				s.sayEnded(m.Name)
			}
		}
		return err
	}

	control := &controller{cluster: c, past: new(history), watches: make(chan struct{}, maxWatches)}
	control.isLatest = o.allRun(useLatest)
	project, errProject := companion.OpenProject(o.root) // the live page also works without the sources
	site := companion.Options{Project: project, Cluster: web(control)}
	if o.allRun(useBook) {
		control.lines = &lineRecorder{cluster: c}
		site.Recorded = control.lines.recorded
	}
	page, stopServing, err := servePages(o, site, s)
	if err != nil {
		return err
	}
	defer stopServing()

	watching, stopWatching := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stopWatching()
	watcher.Go(func() { watch(watching, c, news, control.past) })

	use(control, page, errProject == nil)
	return nil
}

// awaitHealthy waits until each member is healthy or has exited, and fails if all have exited. A member that was
// removed from the cluster is started like any other, and exits as soon as it finds out. That can happen before or
// during the wait, which must make no difference.
func awaitHealthy(ctx context.Context, c *localcluster.Cluster) error {
	var exits []error
	for _, m := range c.Members() {
		err := m.Healthy(ctx)
		if err == nil {
			continue
		}
		exits = append(exits, err)
		if m.State() == localcluster.Running || len(exits) == len(c.Members()) {
			return errors.Join(exits...)
		}
	}
	return nil
}

// greet prints the address of the web page and the list of commands.
func greet(s *screen, o options, c *localcluster.Cluster, page string, hasSources bool) {
	endpoints := strings.ReplaceAll(strings.Join(c.Endpoints(), ","), "127.0.0.1:", ":") // to fit in 80 columns
	s.show(fmt.Sprintf(welcome.In(s.in), s.help, endpoints, page, o.goRun()))
	s.show("")
	if len(o.use) < o.members {
		s.say(emulating, emulatedVersion)
	}
	if o.allRun(useBook) {
		s.say(runningBook)
	}
	if o.allRun(useLatest) {
		s.say(runningLatest, walk.TodayTag)
	}
	if !hasSources {
		s.say(noSources)
	}
}

// startCluster starts a cluster. Calling clean removes the cluster's data directory, if that
// directory is temporary.
func startCluster(ctx context.Context, o options, s *screen) (c *localcluster.Cluster, clean func(), err error) {
	program, err := os.Executable()
	if o.allRun(useBook) || o.allRun(useLatest) {
		program, err = buildRelease(ctx, o.use[1], o.root, s)
	}
	if err != nil {
		return nil, nil, err
	}

	cfg := localcluster.Config{Dir: o.dir, BasePort: o.port, Flags: o.flags, Output: s.log}
	clean = func() {}
	if cfg.Dir == "" {
		cfg.Dir, err = os.MkdirTemp("", "etcd-cluster-")
		if err != nil {
			return nil, nil, err
		}
		clean = func() { os.RemoveAll(cfg.Dir) }
	} else if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, nil, err
	}

	for i := range o.members {
		command, err := memberCommand(o, program, cfg.Dir, i+1)
		if err != nil {
			clean()
			return nil, nil, err
		}
		cfg.Commands = append(cfg.Commands, command)
	}

	s.say(starting, o.members, cfg.Dir)
	c, err = localcluster.Start(cfg)
	if err != nil {
		clean()
		return nil, nil, o.withPortAdvice(err)
	}
	return c, clean, nil
}

// withPortAdvice suggests another port if err says that a port is taken. It does not advise stopping the
// program that has the port, because that may be the cluster whose pages the user is reading.
func (o options) withPortAdvice(err error) error {
	if !errors.Is(err, localcluster.ErrPorts) {
		return err
	}
	return fmt.Errorf(portIsTaken.In(o.language), err, o.port+10000, o.port)
}

// memberCommand returns the command that starts the member with the given number, in a cluster whose data is in dir.
// program is the path of the release that has been built, or else of this program's executable.
func memberCommand(o options, program, dir string, number int) ([]string, error) {
	switch use := o.use[number]; {
	case use == "":
		return []string{program, "member", "--enable-v2", "--emulated-etcd-version=" + emulatedVersion}, nil
	case use == useBook:
		return bookCommand(program, filepath.Join(dir, fmt.Sprintf("m%d.counters", number)))
	case use != useLatest:
		program = use
	}

	// These flags keep other web sites from reading the member's data, but not from writing to it.
	// etcd 3.4.23 requires the origin to include a port.
	return []string{program, "--cors=http://none.invalid:1", "--host-whitelist=127.0.0.1,localhost"}, nil
}

// runMember is the main function of a member's process, and returns its exit status. withInside enables the
// endpoints that expose the member's internals for display in a browser. withInside is false only in
// the benchmark that measures the cost of those endpoints.
func runMember(args []string, out io.Writer, withInside bool) int {
	cfg := embed.NewConfig()
	if err := cfg.FlagSet().Parse(args); err != nil {
		fmt.Fprintln(out, "member:", err)
		return 2
	}

	cfg.Logger = slog.New(slog.NewTextHandler(out, &slog.HandlerOptions{ReplaceAttr: withoutTime}))
	cfg.CORS = nil
	cfg.NoWebPages = true
	if withInside {
		recorder := &trail.Recorder{Member: cfg.Name}
		cfg.Hop = recorder.Hook
		cfg.Inside = func(s *etcdserver.EtcdServer) http.Handler { return inside.Handler(s, recorder) }
	}

	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		fmt.Fprintln(out, "member:", err)
		return 1
	}
	defer e.Close()

	select {
	case <-signals:
		return 0
	case err := <-e.Err():
		fmt.Fprintln(out, "member:", err)
		return 1
	}
}

// withoutTime removes the timestamp from log lines. The lines of all members are shown in order anyway.
func withoutTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}
