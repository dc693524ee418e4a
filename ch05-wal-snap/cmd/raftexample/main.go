// Command raftexample runs the replicated store of book §3.3 on top of this chapter's log and
// snapshots. It can be killed at any moment without losing a write that it has acknowledged.
//
//	go run ./ch05-wal-snap/cmd/raftexample
//
// That starts a cluster of one member, with its data in the directory raftexample-1. Use it from a second
// terminal (on Windows, type curl.exe):
//
//	curl --noproxy 127.0.0.1 -X PUT --data-binary hello http://127.0.0.1:9121/kv/greeting
//	curl --noproxy 127.0.0.1 http://127.0.0.1:9121/kv/greeting
//
// A cluster of three members is a different cluster, so it needs its own ports and directories. Start each
// member in its own terminal:
//
//	go run ./ch05-wal-snap/cmd/raftexample -id 1 -dir raftexample-b1 -cluster "1=http://127.0.0.1:9131,2=http://127.0.0.1:9132,3=http://127.0.0.1:9133"
//	go run ./ch05-wal-snap/cmd/raftexample -id 2 -dir raftexample-b2 -cluster "1=http://127.0.0.1:9131,2=http://127.0.0.1:9132,3=http://127.0.0.1:9133"
//	go run ./ch05-wal-snap/cmd/raftexample -id 3 -dir raftexample-b3 -cluster "1=http://127.0.0.1:9131,2=http://127.0.0.1:9132,3=http://127.0.0.1:9133"
//	curl --noproxy 127.0.0.1 -X PUT --data-binary hi http://127.0.0.1:9131/kv/greeting
//
// To add a fourth member, first tell the cluster about it, and then start it:
//
//	curl --noproxy 127.0.0.1 -X POST -d http://127.0.0.1:9134 http://127.0.0.1:9131/members/4
//	go run ./ch05-wal-snap/cmd/raftexample -id 4 -dir raftexample-b4 -join -cluster "1=http://127.0.0.1:9131,2=http://127.0.0.1:9132,3=http://127.0.0.1:9133,4=http://127.0.0.1:9134"
//	curl --noproxy 127.0.0.1 http://127.0.0.1:9134/kv/greeting
//
// Restart a member with the command that first started it. Its log records the later changes to the cluster.
//
// Clients and peers share one address, with no TLS or passwords, so use this command only on a
// network that you trust. A member that has lost its directory must not restart under its old ID.
// Remove it with DELETE /members/ID, and add a member with a new ID instead.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch03-etcdraft/raftexample"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "raftexample:", err)
		os.Exit(1)
	}
}

// options holds the command-line flags.
type options struct {
	id        uint64
	cluster   map[uint64]string
	dir       string
	listen    string
	join      bool
	snapCount uint64
	tick      time.Duration
	timeout   time.Duration
	verbose   bool
	traceFile string
}

// owner names the member and its cluster, in the form of the flags that select them.
func (o options) owner() string {
	var members []string
	for _, id := range slices.Sorted(maps.Keys(o.cluster)) {
		members = append(members, fmt.Sprintf("%d=%s", id, o.cluster[id]))
	}
	return fmt.Sprintf("-id %d -cluster %s", o.id, strings.Join(members, ","))
}

func parse(args []string, stderr io.Writer) (o options, err error) {
	f := flag.NewFlagSet("raftexample", flag.ContinueOnError)
	f.SetOutput(stderr)
	f.Uint64Var(&o.id, "id", 1, "ID of this member, which must be positive")
	cluster := f.String("cluster", "1=http://127.0.0.1:9121", "the members at the first start: ID=URL,ID=URL")
	f.StringVar(&o.dir, "dir", "", "data directory of this member (default raftexample-ID)")
	f.StringVar(&o.listen, "listen", "", "host:port to listen on (default: this member's address in -cluster)")
	f.BoolVar(&o.join, "join", false, "join a running cluster, after adding this member with POST /members/ID")
	f.Uint64Var(&o.snapCount, "snap-count", 10_000, "number of entries between snapshots")
	f.DurationVar(&o.tick, "tick", 100*time.Millisecond,
		"time between heartbeats; the election timeout is 10 to 20 ticks")
	f.DurationVar(&o.timeout, "timeout", 5*time.Second, "how long a request may take")
	f.BoolVar(&o.verbose, "v", false, "log debug messages")
	f.StringVar(&o.traceFile, "trace-file", "",
		"record what the member does in this file; view it with go run ./ch02-raft trace FILE")

	if err := f.Parse(args); err != nil {
		return o, err
	}
	if f.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q; all settings are flags, see -help", f.Arg(0))
	}

	if o.cluster, err = parseCluster(*cluster); err != nil {
		return o, err
	}
	own, listed := o.cluster[o.id]
	if !listed {
		return o, fmt.Errorf("-cluster has no member %d; add %d=http://HOST:PORT to it, or choose another -id", o.id, o.id)
	}
	if o.listen == "" {
		u, _ := url.Parse(own) // parseCluster has checked it
		o.listen = u.Host
	}
	if o.dir == "" {
		o.dir = fmt.Sprintf("raftexample-%d", o.id)
	}
	return o, nil
}

func parseCluster(s string) (map[uint64]string, error) {
	members := map[uint64]string{}
	for word := range strings.SplitSeq(s, ",") {
		number, address, _ := strings.Cut(word, "=")
		id, err := strconv.ParseUint(number, 10, 64)
		u, urlErr := url.Parse(address)
		if err != nil || id == 0 || urlErr != nil || u.Scheme != "http" || u.Port() == "" {
			return nil, fmt.Errorf("-cluster: %q is not of the form ID=http://HOST:PORT, with an ID above 0", word)
		}
		if _, twice := members[id]; twice {
			return nil, fmt.Errorf("-cluster names member %d twice; each ID belongs to one member", id)
		}
		members[id] = strings.TrimSuffix(address, "/")
	}
	return members, nil
}

// run starts a member and serves requests until ctx is done or the member fails.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) (err error) {
	o, err := parse(args, stderr)
	if err != nil {
		return err
	}

	lg := logger(stderr, o.verbose)
	listener, err := net.Listen("tcp", o.listen)
	if err != nil {
		return fmt.Errorf("cannot listen; choose another address with -listen, or in -cluster: %w", err)
	}
	defer listener.Close()

	log, err := openLog(lg, o.dir, o.owner())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()

	transport := raftexample.NewHTTPTransport(lg, nil)
	hook, closeTrace, err := openTrace(o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeTrace()) }()

	member, err := raftexample.Start(raftexample.Config{
		ID:             o.id,
		Peers:          o.cluster,
		Join:           o.join,
		Log:            log,
		Transport:      transport,
		Logger:         lg,
		Hop:            hook,
		Tick:           o.tick,
		RequestTimeout: o.timeout,
		SnapCount:      o.snapCount,
		CatchUpEntries: o.snapCount / 2,
	})
	if err != nil {
		return err
	}
	defer member.Stop() // runs before the log is closed

	go log.KeepPrepared(ctx)
	go func() {
		if err := log.KeepPurged(ctx); err != nil {
			lg.Error("old files are no longer purged", "error", err)
		}
	}()
	fmt.Fprintf(stdout, "member %d of %d listens on http://%s, with its log in %s\n",
		o.id, len(o.cluster), listener.Addr(), o.dir)
	return serve(ctx, listener, member, transport)
}

// openTrace opens the file named by -trace-file. If that flag is not set, it returns a nil hook.
func openTrace(o options) (hook hop.Hook, close func() error, err error) {
	if o.traceFile == "" {
		return nil, func() error { return nil }, nil
	}
	file, err := hop.OpenFile(o.traceFile, fmt.Sprint(o.id))
	if err != nil {
		return nil, nil, fmt.Errorf("-trace-file: %w", err)
	}
	return file.Hook, file.Close, nil
}

func logger(w io.Writer, verbose bool) *slog.Logger {
	level := slog.LevelWarn
	if verbose {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: level}))
}

func serve(
	ctx context.Context, listener net.Listener, member *raftexample.Server, transport *raftexample.HTTPTransport,
) error {
	mux := http.NewServeMux()
	mux.Handle("/", raftexample.NewHTTPHandler(member))
	mux.Handle("/raft", transport.Handler())
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}

	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	defer server.Close()

	select {
	case <-ctx.Done():
		return nil
	case err := <-failed:
		return err
	case <-member.Done():
		return member.Err()
	}
}
