// Command host turns a student's node into a member of a real cluster. It gives the node a real clock,
// real files and real sockets, and puts etcd's gRPC API in front of it.
//
// The host accepts etcd's flags, so that final/cmd/cluster can run it like any other etcd. It reads the
// node's command line from the environment variable [cmdline.Variable]. `go run ./labs cluster` arranges both.
//
//	etcdctl ─ gRPC ─ api.go, watch.go ─┐                      ┌─ a directory
//	                                   ├─ serve.go ═ the node ┤
//	other members ─ HTTP ─ peers.go ───┘                      └─ a timer
//
// Everything that requires consensus is up to the node. Whatever can be derived from the node's
// responses is done here, to spare the student the work. The host forwards requests to the leader,
// implements the Lock service, computes hashes, handles keys-only reads, and applies the watch options
// for filters and previous values. It also reports on members and leases, as shared.go explains.
package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"insideetcd/ch07-server/membership"
	"insideetcd/final/embed"
	"insideetcd/labs/internal/cmdline"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()

	cfg, err := parseConfig(os.Getenv(cmdline.Variable), os.Args[1:])
	if err == nil {
		err = Run(ctx, cfg)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "member:", err)
		os.Exit(1)
	}
}

// parseConfig returns the configuration for a node's command line and etcd's flags.
func parseConfig(commandLine string, args []string) (Config, error) {
	words, err := cmdline.Split(commandLine)
	if err != nil {
		return Config{}, fmt.Errorf("set %s to the command that starts the node", cmdline.Variable)
	}
	variables, words := cmdline.CutVariables(words)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = append(os.Environ(), variables...)
	cmd.Stderr = os.Stderr

	flags := embed.NewConfig()
	if err := flags.FlagSet().Parse(args); err != nil {
		return Config{}, err
	}
	if err := flags.Validate(); err != nil {
		return Config{}, err
	}

	cfg := Config{
		Command:       cmd,
		Name:          flags.Name,
		Dir:           flags.Dir,
		SharedDir:     filepath.Join(filepath.Dir(flags.Dir), "shared"),
		ClientAddr:    flags.ListenClientUrls[0].Host,
		PeerAddr:      flags.ListenPeerUrls[0].Host,
		Tick:          time.Duration(flags.TickMs) * time.Millisecond,
		ElectionTicks: int(flags.ElectionMs / flags.TickMs),
	}
	for member := range strings.SplitSeq(flags.InitialCluster, ",") {
		name, url, _ := strings.Cut(member, "=")
		id := membership.NewMember(name, []string{url}, flags.InitialClusterToken, nil).ID
		cfg.Members = append(cfg.Members, Member{Name: name, PeerURL: url, ID: id})
	}
	if !slices.ContainsFunc(cfg.Members, func(m Member) bool { return m.Name == cfg.Name }) {
		return Config{}, fmt.Errorf("--initial-cluster must include --name %q", cfg.Name)
	}
	return cfg, nil
}
