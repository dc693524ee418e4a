// Command etcd runs one member of an etcd cluster. Without flags, it serves clients on localhost:2379 and
// peers on localhost:2380, and keeps its data in ./default.etcd.
//
// The command builds an embed.Config from its flags, the environment or a file (flags.go), opens the log
// (log.go), chooses the address to advertise (advertise.go), and starts the server with package embed, which
// also declares most of the flags. It notifies systemd when the server is ready (systemd.go), and shuts down
// when it gets a signal (signal_*.go).
//
// A configuration error is reported in one line on standard error, before anything on disk has changed.
// It follows the warnings about settings that were ignored, since a misspelled one may be its cause.
// The exit status is 2 for an unknown or malformed flag, and 1 otherwise. After SIGINT or SIGTERM, the
// server shuts down cleanly and then dies from the same signal, so that the parent process
// can see why the server exited. A member that has been removed from its cluster exits with
// status 0, and does so again if restarted.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"

	"github.com/spf13/pflag"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/final/embed"
)

func main() {
	if os.Getenv("GOGC") == "" {
		paceGC() // only tunes the garbage collector, so a reader can skip it
	}
	os.Exit(run(os.Args[1:], os.Environ(), os.Stdout, os.Stderr))
}

// run is the body of main. It returns the exit status.
func run(args, environ []string, stdout, stderr io.Writer) int {
	o, err := parse(args, environ)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		printUsage(stdout)
		return 0
	case err != nil:
		o.refuse(stderr, fmt.Errorf("%w; see 'etcd --help'", err))
		if errors.Is(err, errUsage) {
			return 2
		}
		return 1
	case o.showVersion:
		printVersion(stdout)
		return 0
	}

	lg, level, err := newLogger(o.log, stdout, stderr)
	if err != nil {
		o.refuse(stderr, err)
		return 1
	}
	o.cfg.Logger, o.cfg.LogLevelVar = lg, level
	for _, w := range o.warnings {
		lg.Warn(w)
	}
	advertiseHost(lg, o.cfg, defaultHost())

	e, err := embed.StartEtcd(o.cfg)
	if err != nil {
		o.log.reportEnd(lg, stderr, err)
		return 1
	}

	if o.configFile != "" {
		lg.Info("the configuration was read from a file", "path", o.configFile)
	}
	return serve(e, o, environ, stderr)
}

// serve waits for a signal or a fatal error, shuts the server down, and returns the exit status.
// Before serve is called, a signal simply kills the process, because the startup cannot be interrupted
// and may take a long time.
func serve(e *embed.Etcd, o *options, environ []string, stderr io.Writer) int {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, stopSignals...)

	lg := o.cfg.Logger
	tell := func(state string) {
		if err := notify(environ, state); err != nil {
			lg.Warn("the service manager was not notified and may restart this server", "error", err)
		}
	}
	for ready := e.ReadyNotify(); ; {
		select {
		case <-ready:
			tell(readyState)
			ready = nil
		case sig := <-signals:
			// Let Ctrl-C kill the process immediately. SIGTERM must not, because it often arrives
			// twice: from the service manager, and from a start script that passes it on.
			signal.Reset(os.Interrupt)

			lg.Info("received a signal, shutting down", "signal", sig.String())
			tell(stoppingState)
			e.Close()
			lg.Info("stopped")
			return endBy(sig)
		case err := <-e.Err():
			e.Close()
			if errors.Is(err, etcdserver.ErrRemoved) {
				lg.Warn("this member was removed from its cluster and is exiting; keep its data, " +
					"which may be the best copy, and move it aside before you add the member again")
				return 0 // otherwise a service manager would keep restarting the process
			}
			o.log.reportEnd(lg, stderr, err)
			return 1
		}
	}
}

// refuse reports an error that was found before the logger exists, along with the warnings so far.
func (o *options) refuse(stderr io.Writer, err error) {
	for _, w := range o.warnings {
		fmt.Fprintln(stderr, "etcd: warning:", w)
	}
	fail(stderr, err)
}

func fail(stderr io.Writer, err error) { fmt.Fprintln(stderr, "etcd:", err) }
