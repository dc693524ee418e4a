package stats

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// The JSON has the same form as that of Debian's etcd 3.4.23. The test checks it without a follower, with a
// new follower, after two successful sends and a failed one, and after the follower is forgotten. Latencies
// are in milliseconds, and the minimum starts at 2^63.
func TestLeaderJSON(t *testing.T) {
	ls := NewLeaderStats("a1")
	require.JSONEq(t, `{"leader":"a1","followers":{}}`, string(ls.JSON()))
	ls.Follower("b2")
	require.JSONEq(t, `{"leader":"a1","followers":{"b2":{"latency":{"current":0,"average":0,"standardDeviation":0,
		"minimum":9223372036854775808,"maximum":0},"counts":{"fail":0,"success":0}}}}`, string(ls.JSON()))
	ls.Follower("b2").Succ(time.Millisecond)
	ls.Follower("b2").Succ(3 * time.Millisecond)
	ls.Follower("b2").Fail()
	require.JSONEq(t, `{"leader":"a1","followers":{"b2":{"latency":{"current":3,"average":2,"standardDeviation":1,
		"minimum":1,"maximum":3},"counts":{"fail":1,"success":2}}}}`, string(ls.JSON()))
	ls.Forget("b2")
	require.JSONEq(t, `{"leader":"a1","followers":{}}`, string(ls.JSON()))
}

// For ten seconds, the server receives an append of 50 bytes every 10 ms, so it must report being a follower
// that receives 100 appends and 5,000 bytes per second. When it later sends an append, it must report being
// the leader.
func TestServerJSON(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ss := NewServerStats("m1", "a1")
		show := func() (m map[string]any) {
			require.NoError(t, json.Unmarshal(ss.JSON(), &m))
			return m
		}
		require.NotContains(t, show(), "recvPkgRate", "a rate of 0 is left out")
		for range 1000 {
			time.Sleep(10 * time.Millisecond)
			ss.RecvAppendReq("b2", 50)
		}
		m := show()
		require.Equal(t, "StateFollower", m["state"])
		require.Equal(t, "b2", m["leaderInfo"].(map[string]any)["leader"])
		require.Equal(t, "9.99s", m["leaderInfo"].(map[string]any)["uptime"]) // counted from the first append
		require.EqualValues(t, 1000, m["recvAppendRequestCnt"])
		require.InDelta(t, 100, m["recvPkgRate"], 1)
		require.InDelta(t, 5000, m["recvBandwidthRate"], 50)

		time.Sleep(11 * time.Second)
		ss.SendAppendReq(1)
		m = show()
		require.NotContains(t, m, "recvPkgRate", "after a silence there is no rate")
		require.Equal(t, "StateLeader", m["state"])
		require.Equal(t, "a1", m["leaderInfo"].(map[string]any)["leader"])
		require.EqualValues(t, 1, m["sendAppendRequestCnt"])
	})
}
