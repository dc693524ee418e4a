package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"insideetcd/ch07-server/membership"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/final/embed"
	"insideetcd/final/node"
	"insideetcd/final/node/cmdline"
	"insideetcd/final/node/serve"
)

// runNode is the main function of a member that runs a student's node, and returns its exit status. args
// holds the usual etcd flags.
func runNode(ctx context.Context, program string, args []string) int {
	flags := embed.NewConfig()
	err := flags.FlagSet().Parse(args)
	if err == nil {
		err = serve.Run(ctx, nodeConfig(flags, program))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "member:", err)
		return 1
	}
	return 0
}

// nodeConfig translates etcd's flags into the configuration for package serve.
func nodeConfig(flags *embed.Config, program string) serve.Config {
	cfg := serve.Config{
		Command:       nodeCommand(program),
		Name:          flags.Name,
		Dir:           flags.Dir,
		SharedDir:     filepath.Join(filepath.Dir(flags.Dir), "shared"),
		ClientAddr:    flags.ListenClientUrls[0].Host,
		PeerAddr:      flags.ListenPeerUrls[0].Host,
		Tick:          time.Duration(flags.TickMs) * time.Millisecond,
		ElectionTicks: int(flags.ElectionMs / flags.TickMs),
		Inside:        insideNode,
		InsidePath:    inside.StatePath,
	}
	for member := range strings.SplitSeq(flags.InitialCluster, ",") {
		name, url, _ := strings.Cut(member, "=")
		id := membership.NewMember(name, []string{url}, flags.InitialClusterToken, nil).ID
		cfg.Members = append(cfg.Members, serve.Member{Name: name, PeerURL: url, ID: id})
	}
	return cfg
}

// nodeCommand returns the command to run for the value of the -node flag. The value is either a file path or a
// command line. A path may contain spaces. A command line may use double quotes, and may begin with environment
// variables.
func nodeCommand(program string) *exec.Cmd {
	_, errStat := os.Stat(program)
	words, err := cmdline.Split(program)
	if errStat == nil || err != nil {
		words = []string{program}
	}
	variables, words := cmdline.CutVariables(words)

	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = append(os.Environ(), variables...)
	cmd.Stderr = os.Stderr
	return cmd
}

// insideNode is the HTTP handler for inside.StatePath on a member that runs a student's node. Only the node knows
// what its log entries contain, so the response holds just the node's status and a few of its keys.
func insideNode(s *serve.Server, w http.ResponseWriter, r *http.Request) {
	status := s.NodeStatus()
	entries := []inside.Entry{}
	for i := max(0, len(status.Terms)-inside.MaxEntries); i < len(status.Terms); i++ {
		entries = append(entries, inside.Entry{Index: uint64(status.Snapshot + i + 1), Term: uint64(status.Terms[i])})
	}

	respond(w, inside.State{
		Role:     status.Role,
		Term:     uint64(status.Term),
		Commit:   uint64(status.Commit),
		Snapshot: uint64(status.Snapshot),
		Entries:  entries,
		Keyspace: nodeKeyspace(r.Context(), s),
	})
}

// nodeKeyspace returns the current values of a node's most recently written keys. A node cannot sort keys by
// modification revision, so nodeKeyspace considers only the first few hundred keys. If the read fails, the
// result has no keys.
func nodeKeyspace(ctx context.Context, s *serve.Server) inside.Keyspace {
	found, _ := s.Ask(ctx, node.Request{Op: "range", Key: "\x00", End: "\x00", Limit: 25 * inside.MaxKeys, Serializable: true})
	slices.SortStableFunc(found.KVs, func(a, b node.KV) int { return cmp.Compare(b.Mod, a.Mod) })

	keys := []inside.Key{}
	for _, kv := range found.KVs[:min(len(found.KVs), inside.MaxKeys)] {
		newest := inside.NewValue([]byte(kv.Value), kv.Mod, kv.Version, kv.Create)
		keys = append(keys, inside.Key{Name: inside.Printable([]byte(kv.Key)), Values: []inside.Value{newest}, Leased: kv.Lease != 0})
	}
	from := max(1, found.Revision-inside.MaxRevisions+1)
	return inside.Keyspace{From: from, Revision: found.Revision, Count: found.Count, Keys: keys}
}
