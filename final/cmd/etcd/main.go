// Command etcd runs one server.
//
// It turns flags, the environment or a file into an embed.Config (flags.go; package embed
// declares most flags), opens the log (log.go), and starts the server with package embed. It notifies
// the service manager when the server is ready (systemd.go), and stops the server after a signal
// (signal_*.go). Without flags it serves clients on 127.0.0.1:2379 and peers on 127.0.0.1:2380, and
// keeps its data in ./default.etcd.
//
// An error in the configuration is one line on standard error, and the exit status is 1, or 2 for a
// wrong flag; nothing on disk has changed then. SIGINT and SIGTERM stop the server cleanly, and the
// parent process sees that the signal has ended the process. A member that was removed from its
// cluster ends with exit status 0, also at each later start.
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
		paceGC()
	}
	os.Exit(run(os.Args[1:], os.Environ(), os.Stdout, os.Stderr))
}

// run returns the exit status.
func run(args, environ []string, stdout, stderr io.Writer) int {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, stopSignals...)

	o, err := parse(args, environ)
	switch {
	case errors.Is(err, pflag.ErrHelp):
		printUsage(stdout)
		return 0
	case err != nil:
		fail(stderr, fmt.Errorf("%w; see 'etcd --help'", err))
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
		fail(stderr, err)
		return 1
	}
	o.cfg.Logger, o.cfg.LogLevel = lg, level

	e, err := embed.StartEtcd(o.cfg)
	if err != nil {
		o.log.reportEnd(lg, stderr, err)
		return 1
	}
	if o.configFile != "" {
		lg.Info("the configuration was read from a file; other flags and variables are ignored", "path", o.configFile)
	}
	for _, w := range o.warnings {
		lg.Warn(w)
	}
	return serve(e, o, environ, stderr, signals)
}

// serve waits until a signal or a fault ends the server, and returns the exit status.
func serve(e *embed.Etcd, o *options, environ []string, stderr io.Writer, signals chan os.Signal) int {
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
			signal.Stop(signals) // so that a second signal ends the process at once
			lg.Info("received a signal, shutting down", "signal", sig.String())
			tell(stoppingState)
			e.Close()
			lg.Info("stopped")
			return endBy(sig)
		case err := <-e.Err():
			e.Close()
			if errors.Is(err, etcdserver.ErrRemoved) {
				lg.Warn("this member was removed from its cluster and is exiting; to add it again, delete its data directory first")
				return 0 // otherwise a service manager would keep restarting it
			}
			o.log.reportEnd(lg, stderr, err)
			return 1
		}
	}
}

func fail(stderr io.Writer, err error) { fmt.Fprintln(stderr, "etcd:", err) }
