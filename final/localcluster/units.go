package localcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

// A Unit is a program that can be started and stopped, such as a [Member]. The name comes from systemd.
type Unit interface {
	Start() error // does nothing if the unit is running
	Stop()        // does nothing unless the unit is running
	State() State
}

// startupTime is how long a started unit is observed. Most mistakes make a member exit within this time.
const startupTime = time.Second

// ServeUnits lets the command in systemctl/ start and stop the given units, by name, until stop is called. It
// listens on a Unix socket at the given path, which web pages cannot reach. Once stop has returned, no
// command is in progress. The errors that the command prints are in language l.
func ServeUnits(socket string, units map[string]Unit, l lang.Language) (stop func(), err error) {
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return nil, fmt.Errorf("%w; if the path is too long for a socket, choose a shorter directory", err)
	}

	var oneAtATime sync.Mutex
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		oneAtATime.Lock()
		defer oneAtATime.Unlock()
		if err := systemctl(w, units, r.URL.Query()["arg"], l); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	})
	go func() { _ = server.Serve(listener) }() // returns when the server is shut down
	return func() { _ = server.Shutdown(context.Background()) }, nil
}

var (
	unitsUsage = lang.Text{
		EN: "usage: systemctl start|stop|restart|status UNIT...\n" +
			"       systemctl enable|disable --now UNIT...\nThe units are: %s",
		ZH: "用法：systemctl start|stop|restart|status UNIT...\n" +
			"      systemctl enable|disable --now UNIT...\n可用的UNIT：%s",
	}
	unitExited = lang.Text{
		EN: "%s has exited; for the reason, run: tail %[1]s.log",
		ZH: "%s已經退出，查看原因：tail %[1]s.log",
	}
)

// systemctl executes a command such as "restart m1 m2".
func systemctl(out io.Writer, units map[string]Unit, args []string, l lang.Language) error {
	all := slices.Sorted(maps.Keys(units))
	usage := fmt.Errorf(unitsUsage.In(l), strings.Join(all, " "))
	args = simplify(args)
	if len(args) == 1 && args[0] == "status" {
		args = append(args, all...)
	}
	isUnknown := func(name string) bool { return units[name] == nil }
	if len(args) < 2 || slices.ContainsFunc(args[1:], isUnknown) {
		return usage
	}

	verb, names := args[0], args[1:]
	for _, name := range names {
		switch verb {
		case "status":
			fmt.Fprintf(out, "%-8s %s\n", name, activeStates[units[name].State()])
		case "stop", "restart":
			units[name].Stop()
		case "start":
		default:
			return usage
		}
	}
	if verb == "start" || verb == "restart" {
		return startUnits(units, names, l)
	}
	return nil
}

// simplify turns "enable --now" into "start", and "disable --now" into "stop", because these units never see a
// reboot. It drops --no-block, because no command waits for a unit to become ready.
func simplify(args []string) []string {
	args = slices.DeleteFunc(args, func(arg string) bool { return arg == "--no-block" })
	if len(args) < 2 || args[1] != "--now" {
		return args
	}
	switch args[0] {
	case "enable":
		return slices.Replace(args, 0, 2, "start")
	case "disable":
		return slices.Replace(args, 0, 2, "stop")
	}
	return args
}

// activeStates gives systemd's word for each state.
var activeStates = map[State]string{Running: "active", Stopped: "inactive", Killed: "failed", Ended: "failed"}

// startUnits starts the named units, and returns an error for each one that exits right away.
func startUnits(units map[string]Unit, names []string, l lang.Language) error {
	for _, name := range names {
		if err := units[name].Start(); err != nil {
			return err
		}
	}

	time.Sleep(startupTime)
	var errs []error
	for _, name := range names {
		if units[name].State() != Running {
			errs = append(errs, fmt.Errorf(unitExited.In(l), name))
		}
	}
	return errors.Join(errs...)
}
