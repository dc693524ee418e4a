package simcluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftpb"
)

// Each case makes m1 break a rule once, in a way that no client notices.
func TestACauseIsReportedBeforeItDoesHarm(t *testing.T) {
	send := func(p *process, m raftpb.Message) {
		m.To, m.Term = 99, p.server.Term()
		checkedTransport{p.transport, p}.Send([]raftpb.Message{m})
	}
	for want, misbehave := range map[string]func(*process){
		"not on its disk: .*MsgVoteResp": func(p *process) { send(p, raftpb.Message{Type: raftpb.MsgVoteResp}) },
		"not on its disk: .*MsgAppResp":  func(p *process) { send(p, raftpb.Message{Type: raftpb.MsgAppResp, Index: 999}) },
		"m1 has the peers .*stranger":    func(p *process) { p.transport.AddPeer(99, []string{"http://stranger:2380"}) },
	} {
		_, failures := simulate(t, plainConditions("put"), t.TempDir(), func(c *Cluster) error {
			misbehave(c.member("m1").process)
			time.Sleep(time.Second)
			return nil
		})
		require.NotEmpty(t, failures, want)
		require.Regexp(t, want, failures[0])
	}
}
