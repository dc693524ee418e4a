package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch07-server/etcdserver/servertest"
)

// A member stops when it finds that a peer began with different data. The exception is an empty peer whose cluster
// has never run: in the case "r ee", the empty members stop, and the restored one keeps waiting.
//
// In the field "starts", each letter starts one member: r is restored from a snapshot, R is restored with a
// different revision, and e is empty. A space lets ten seconds pass. In the field "want", each character is the
// final state of one member, which is serving (+), waiting (.) or stopped (!).
func TestMembersThatStartWithDifferentDataDoNotFormACluster(t *testing.T) {
	for _, c := range []struct{ starts, want string }{
		{"rr r", "+++"},
		{"rre", "++!"},
		{"rr e", "++!"},
		{"r ee", ".!!"},
		{"ee r", "++!"},
		{"rr R", "++!"},
	} {
		t.Run(c.starts, func(t *testing.T) {
			dir, names := t.TempDir(), []string{"m1", "m2", "m3"}
			for i, kind := range strings.ReplaceAll(c.starts, " ", "") {
				flags := fmt.Sprintf("--name %s --initial-advertise-peer-urls http://%[1]s:2380 --initial-cluster-token test "+
					"--initial-cluster m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380", names[i])
				if kind == 'R' {
					flags += " --bump-revision 1 --mark-compacted"
				}
				if kind != 'e' {
					args := []string{"snapshot", "restore", savedBy37(t), "--data-dir", filepath.Join(dir, names[i])}
					prints(t, exitSuccess, append(args, strings.Fields(flags)...)...)
				}
			}
			synctest.Test(t, func(t *testing.T) {
				cluster := servertest.New()
				defer time.Sleep(time.Minute)
				defer cluster.Close()
				var members []*etcdserver.EtcdServer
				for _, kind := range c.starts + " " {
					if kind == ' ' {
						time.Sleep(10 * time.Second)
						continue
					}
					name := names[len(members)]
					s, err := cluster.Start(cluster.Config(filepath.Join(dir, name), name, names...))
					require.NoError(t, err)
					members = append(members, s)
				}
				got := ""
				for _, s := range members {
					got += stateOf(t, s)
				}
				require.Equal(t, c.want, got, "one origin: members with different keys do not form a cluster")
			})
		})
	}
}

func stateOf(t *testing.T, s *etcdserver.EtcdServer) string {
	if err := s.Err(); err != nil {
		require.ErrorContains(t, err, "the same file for every member")
		return "!"
	}
	select {
	case <-s.ReadyNotify():
		return "+"
	default:
		return "."
	}
}
