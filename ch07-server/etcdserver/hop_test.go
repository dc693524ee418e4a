package etcdserver

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/trace/trail"
)

// The trace of a put must list every step (hop) that the put takes through the server, in order. Each expected
// line names a goroutine and its steps. Every hop must also name the function that contains the hop's source line.
func TestAPutIsTracedFromItsCallToItsResult(t *testing.T) {
	recorder := &trail.Recorder{Member: "m"}
	cfg := config(t.TempDir())
	cfg.Hop = recorder.Hook
	s := started(t, cfg)
	hops := followed(t, recorder, func(ctx context.Context) error {
		_, err := s.Put(ctx, &pb.PutRequest{Key: []byte("k")})
		return err
	})
	require.Equal(t, []string{
		"testing.tRunner: accepted, proposed",
		"raft.(*node).run: appended",
		"etcdserver.(*raftNode).run: saving",
		"etcdserver.(*raftNode).saveLoop: saved, committed",
		"etcdserver.(*EtcdServer).applyLoop: applying, stored, applied",
		"testing.tRunner: answered",
	}, byGoroutine(hops))
	for _, h := range hops {
		require.Equal(t, functionAt(t, h), h.Function)
	}
}

// The trace of a request to the leader must include its steps (hops) on the followers too. Hops on different
// members are linked by the log entry of a put, or by the heartbeat of a read. The two strings in each case are
// the expected steps on the leader and on each follower.
func TestARequestIsTracedThroughAllMembers(t *testing.T) {
	var recorders []*trail.Recorder
	configure := func(cfg ServerConfig) ServerConfig {
		r := &trail.Recorder{Member: cfg.Name}
		recorders, cfg.Hop = append(recorders, r), r.Hook
		return cfg
	}
	inClusterOf(t, 3, configure, func(t *testing.T, _ *testCluster, members []*EtcdServer) {
		leader, followers := leaderOf(members)
		for kind, request := range map[string]struct {
			do                   func(context.Context) error
			ofLeader, ofFollower string
		}{
			"put": {
				func(ctx context.Context) error {
					_, err := leader.Put(ctx, &pb.PutRequest{Key: []byte("k")})
					return err
				},
				"accepted proposed appended replicated saving saved committed applying stored applied answered",
				"received saved acknowledged",
			},
			"get": {
				func(ctx context.Context) error {
					_, err := leader.Range(ctx, &pb.RangeRequest{Key: []byte("k")})
					return err
				},
				"admitted waiting asked confirming confirmed caught-up woken read",
				"questioned",
			},
		} {
			hops, err := trail.Record(func() error {
				err := request.do(hop.With(t.Context(), 1))
				synctest.Wait() // a follower may finish after the response has been sent
				return err
			}, recorders...)
			require.NoError(t, err)
			steps := map[string]string{}
			for _, h := range trail.Follow(hops, 1) {
				steps[h.Member] = strings.TrimSpace(steps[h.Member] + " " + string(h.Step))
			}
			require.Equal(t, map[string]string{
				leader.Cfg.Name:       request.ofLeader,
				followers[0].Cfg.Name: request.ofFollower,
				followers[1].Cfg.Name: request.ofFollower,
			}, steps, kind)
		}
	})
}

// followed calls do twice and returns the hops of the second call, which must not be confused with those of
// the first.
func followed(t *testing.T, recorder *trail.Recorder, do func(context.Context) error) []hop.Hop {
	const call, another = 1, 2
	hops, err := trail.Record(func() error {
		if err := do(hop.With(context.Background(), another)); err != nil {
			return err
		}
		return do(hop.With(context.Background(), call))
	}, recorder)
	require.NoError(t, err)
	return trail.Follow(hops, call)
}

// byGoroutine summarizes hops, starting a new line whenever the request moves to another goroutine.
func byGoroutine(hops []hop.Hop) (lines []string) {
	last := ""
	for _, h := range hops {
		if h.Goroutine == last {
			lines[len(lines)-1] += ", " + string(h.Step)
			continue
		}
		last = h.Goroutine
		lines = append(lines, last+": "+string(h.Step))
	}
	return lines
}

// functionAt returns the name of the function that contains a hop's source line, in the form "(*T).F" or "F".
func functionAt(t *testing.T, h hop.Hop) string {
	files := token.NewFileSet()
	path := filepath.Join("..", "..", filepath.FromSlash(h.File))
	file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	require.NoError(t, err)
	for _, d := range file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok || files.Position(f.Pos()).Line > h.Line || files.Position(f.End()).Line < h.Line {
			continue
		}
		if f.Recv == nil {
			return f.Name.Name
		}
		return "(" + types.ExprString(f.Recv.List[0].Type) + ")." + f.Name.Name
	}
	return "no function"
}
