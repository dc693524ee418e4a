// Command cluster starts a local etcd cluster and lets you break it.
//
//	go run ./final/cmd/cluster            three members; help lists what can be typed
//	go run ./final/cmd/cluster -open      and their page in the browser
//	go run ./final/cmd/cluster -lang zh   in Chinese
//	go run ./final/cmd/cluster -n 5 -v    five, with all lines that they log
//	go run ./final/cmd/cluster -use 2=/usr/bin/etcd      the second member is another etcd
//	go run ./final/cmd/cluster -node ./mynode            the members are a student's own etcd (labs/own)
//	go run ./final/cmd/cluster storm -for 10m            faults and clients at random, and a verdict
//
// Each member is a process of its own (this program again, as "cluster member"), so it can
// be stopped, killed, and disconnected from the others. The command says what happens then: which
// member leads, and whether anything can be written. At the end all members are stopped, and their
// data are removed unless -dir says where to keep them.
//
// The command also serves the companion (final/companion), whose live page shows the members.
//
//	main.go         starts everything
//	commands.go     carries out what is typed
//	keys.go         sends put, get, del and watch
//	watch.go        looks for changes of the cluster
//	trace.go        follows a request
//	storm.go        the command storm; package storm does the work
//	node.go         a member that runs a student's node
//	screen.go       prints; words.go has the sentences of the terminal
//
// For the live page:
//
//	web.go          what the page and scripts can ask
//	inside.go       runs in a member, and tells its log; inside_keys.go adds its keys
//	history.go      the moments of the last minute, and the last requests; strip.go makes lanes of the moments
//	sentence.go     says what is true at a moment
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/final/companion"
	"insideetcd/final/embed"
	"insideetcd/final/localcluster"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "member" {
		os.Exit(runMember(os.Args[2:], os.Stderr, true))
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(os.Args) > 2 && os.Args[1] == "node" {
		os.Exit(runNode(ctx, os.Args[2], os.Args[3:]))
	}
	if len(os.Args) > 1 && os.Args[1] == "storm" {
		os.Exit(runStorm(ctx, os.Args[2:], os.Stdout))
	}
	if err := run(ctx, os.Args[1:], os.Stdin, os.Stdout); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "cluster:", err)
		stop()
		os.Exit(1)
	}
}

// options are the settings of the command line.
type options struct {
	members int
	dir     string
	port    int
	root    string
	open    bool
	verbose bool
	use     map[int]string
	node    string
	flags   []string // of etcd, for every member

	language lang.Language
}

const maxMembers = 9

// emulatedVersion is the version that this command's own members report to clients. With
// RejectOldCluster, the official client of etcd 3.7 rejects anything older than 3.6.
const emulatedVersion = "3.6.14"

// parse adds the flags of every cluster to fs. port is the default of -port.
func parse(fs *flag.FlagSet, args []string, port int, out io.Writer) (o options, err error) {
	o.use = map[int]string{}
	fs.SetOutput(out)
	fs.IntVar(&o.members, "n", 3, "number of members, from 1 to 9")
	fs.StringVar(&o.dir, "dir", "",
		"keep the data in this `directory`, and reuse any data that is there (default: a temporary directory)")
	fs.IntVar(&o.port, "port", port,
		"client `port` of the first member; the others follow in steps of 100. With 0, the members and the page "+
			"use any free ports. An existing cluster in -dir keeps its ports")
	fs.StringVar(&o.root, "root", ".", "the project's `folder`, from which the browser shows the walks and the code")
	fs.BoolVar(&o.open, "open", false, "open the page in a browser")
	fs.BoolVar(&o.verbose, "v", false, "show the members' logs")
	fs.StringVar(&o.node, "node", "",
		"run this `PROGRAM` as every member; it must speak the protocol of labs/own, and may include arguments")
	o.language = lang.Preferred()
	fs.Var(&o.language, "lang", "language: en, zh-CN or zh-TW")
	fs.Func("use", "`I=PROGRAM`: run another etcd as member I, for example 2=/usr/bin/etcd", func(s string) error {
		number, program, ok := strings.Cut(s, "=")
		i, err := strconv.Atoi(number)
		if !ok || err != nil || program == "" {
			return errors.New("want I=PROGRAM, for example 2=/usr/bin/etcd")
		}
		o.use[i] = program
		return nil
	})
	if err := fs.Parse(args); err != nil {
		return o, err
	}
	if fs.NArg() > 0 {
		return o, fmt.Errorf("%q is not a flag; the only subcommand is storm, and it must come first", fs.Arg(0))
	}
	if o.members < 1 || o.members > maxMembers {
		return o, fmt.Errorf("-n %d: want 1 to %d members", o.members, maxMembers)
	}
	if o.node != "" && len(o.use) > 0 {
		return o, errors.New("-node cannot be combined with -use, because a node does not speak etcd's peer protocol")
	}
	for i := range o.use {
		if i < 1 || i > o.members {
			return o, fmt.Errorf("-use %d=%s: the members are numbered 1 to %d", i, o.use[i], o.members)
		}
	}
	return o, nil
}

func run(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	o, err := parse(flag.NewFlagSet("cluster", flag.ContinueOnError), args, 2379, out)
	if err != nil {
		return err
	}
	s := newScreen(out, o)
	return withCluster(ctx, o, s, s, newWeb, func(c *localcluster.Cluster, page string, hasSources bool) {
		greet(s, o, c, page, hasSources)
		if isTerminal(in) && isTerminal(out) {
			s.showHint(hint)
		}
		readCommands(ctx, c, s, in)
		s.removeHint()
		s.say(stopping)
	})
}

// withCluster calls use while healthy members run and their page is served. What changes among them is said on news.
func withCluster(ctx context.Context, o options, s, news *screen,
	web func(*localcluster.Cluster, *history) http.Handler,
	use func(c *localcluster.Cluster, page string, hasSources bool),
) error {
	c, clean, err := startCluster(o, s)
	if err != nil {
		return err
	}
	defer clean()
	defer c.Close()

	waiting, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if err := c.Healthy(waiting); err != nil {
		for _, m := range c.Members() {
			if m.State() == localcluster.Ended {
				s.sayEnded(m.Name)
			}
		}
		return err
	}
	past := new(history)
	project, errProject := companion.OpenProject(o.root) // the live page also works without the sources
	page, stopServing, err := servePages(o, project, web(c, past))
	if err != nil {
		return err
	}
	defer stopServing()
	if o.open {
		if err := companion.OpenBrowser(page); err != nil {
			s.show(err.Error())
		}
	}
	watching, stopWatching := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stopWatching()
	watcher.Go(func() { watch(watching, c, news, past) })
	use(c, page, errProject == nil)
	return nil
}

// greet says where the page is, and what can be typed.
func greet(s *screen, o options, c *localcluster.Cluster, page string, hasSources bool) {
	endpoints := strings.ReplaceAll(strings.Join(c.Endpoints(), ","), "127.0.0.1:", ":") // short, for 80 columns
	s.show(fmt.Sprintf(welcome.In(s.in), help.In(s.in), endpoints, page))
	s.show("")
	if o.node == "" && len(o.use) < o.members {
		s.say(emulating, emulatedVersion)
	}
	if !hasSources {
		s.say(noSources)
	}
}

// startCluster starts the members. clean removes a temporary directory.
func startCluster(o options, s *screen) (c *localcluster.Cluster, clean func(), err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	cfg := localcluster.Config{Dir: o.dir, BasePort: o.port, Flags: o.flags, Output: s.log}
	for i := range o.members {
		cfg.Commands = append(cfg.Commands, memberCommand(o, self, i+1))
	}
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
	s.say(starting, o.members, cfg.Dir)
	c, err = localcluster.Start(cfg)
	if err != nil {
		clean()
		return nil, nil, err
	}
	return c, clean, nil
}

// runMember is one member of the cluster, in a process of its own. Only a benchmark starts one without its inside.
func memberCommand(o options, self string, number int) []string {
	if o.node != "" {
		return []string{self, "node", o.node}
	}
	if program := o.use[number]; program != "" {
		// These flags keep web pages from reading the member's data, although they can still write to it.
		// etcd 3.4.23 requires the origin to include a port.
		return []string{program, "--cors=http://none.invalid:1", "--host-whitelist=127.0.0.1,localhost"}
	}
	return []string{self, "member", "--emulated-etcd-version=" + emulatedVersion}
}

// runMember is the main function of a member's process, and returns its exit status. withInside enables the
// endpoints for the live page. It is false only in the benchmark that measures what they cost.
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
		cfg.Inside = func(s *etcdserver.EtcdServer) http.Handler { return inside(s, recorder) }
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

// withoutTime leaves the time of a line out: all members' lines come in order here.
func withoutTime(_ []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}
