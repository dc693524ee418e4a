package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"insideetcd/ch07-server/membership"
	"insideetcd/final/embed"
	"insideetcd/final/node"
	"insideetcd/final/node/cmdline"
	"insideetcd/final/node/serve"
)

// runNode is a member whose work a student's node does. args are the flags of etcd.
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

func nodeConfig(flags *embed.Config, program string) serve.Config {
	cfg := serve.Config{
		Command: nodeCommand(program), Name: flags.Name, Dir: flags.Dir, ClientAddr: flags.ListenClientUrls[0].Host, PeerAddr: flags.ListenPeerUrls[0].Host,
		Tick: time.Duration(flags.TickMs) * time.Millisecond, ElectionTicks: int(flags.ElectionMs / flags.TickMs), InsidePath: statePath, Inside: insideNode,
	}
	for member := range strings.SplitSeq(flags.InitialCluster, ",") {
		name, url, _ := strings.Cut(member, "=")
		cfg.Members = append(cfg.Members, serve.Member{Name: name, PeerURL: url, ID: membership.NewMember(name, []string{url}, flags.InitialClusterToken, nil).ID})
	}
	return cfg
}

// nodeCommand reads the name of a file, or a command line. That may have double quotes, and begin with variables.
func nodeCommand(program string) *exec.Cmd {
	words, err := cmdline.Split(program)
	if _, errFile := os.Stat(program); err != nil || errFile == nil {
		words = []string{program}
	}
	variables, words := cmdline.CutVariables(words)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env, cmd.Stderr = append(os.Environ(), variables...), os.Stderr
	return cmd
}

// insideNode tells the live page what a node's status and a serializable range show: its entries are its own.
func insideNode(s *serve.Server, w http.ResponseWriter, r *http.Request) {
	status := s.NodeStatus()
	told := state{Role: status.Role, Term: uint64(status.Term), Commit: uint64(status.Commit), Snapshot: uint64(status.Snapshot), Entries: []entry{}}
	for i := max(0, len(status.Terms)-mostEntries); i < len(status.Terms); i++ {
		told.Entries = append(told.Entries, entry{Index: uint64(status.Snapshot + i + 1), Term: uint64(status.Terms[i])})
	}
	found, _ := s.Ask(r.Context(), node.Request{Op: "range", Key: "\x00", End: "\x00", Limit: 25 * mostKeys, Serializable: true}) // else there are no keys
	told.Keyspace = keyspace{From: max(1, found.Revision-mostRevisions+1), Revision: found.Revision, Count: found.Count, Keys: []key{}}
	slices.SortStableFunc(found.KVs, func(a, b node.KV) int { return cmp.Compare(b.Mod, a.Mod) })
	for _, kv := range found.KVs[:min(len(found.KVs), mostKeys)] {
		newest := value{kv.Mod, false, printable([]byte(kv.Value)), len(kv.Value), kv.Version, kv.Create}
		told.Keyspace.Keys = append(told.Keyspace.Keys, key{Name: printable([]byte(kv.Key)), Values: []value{newest}, Leased: kv.Lease != 0})
	}
	respond(w, told)
}
