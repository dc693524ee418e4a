package drill

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
)

// healthyCluster returns what the members of a healthy cluster say. m1 is its leader.
func healthyCluster() observation {
	data := map[string]string{orderKey(1): "tea for 88.00"}
	for i, product := range products {
		data[pricePrefix+product] = today[i]
	}

	var o observation
	for i, name := range []string{"m1", "m2", "m3"} {
		header := &pb.ResponseHeader{ClusterId: 7, MemberId: uint64(i + 1)}
		status := &clientv3.StatusResponse{Header: header, Leader: 1, DbSize: 80}
		o.members = append(o.members, memberView{
			name:   name,
			status: status,
			voters: []uint64{1, 2, 3},
			size:   3,
			quota:  100,
			data:   maps.Clone(data),
			hash:   &clientv3.HashKVResponse{Hash: 5},
		})
	}
	return o
}

// A drill must notice and describe a problem even if only one member has it. Each case gives m3 one problem, and
// the map's key is a part of the expected description.
func TestEveryProblemOfAMemberKeepsTheIncidentOpen(t *testing.T) {
	_, hasProblem := healthyCluster().problem()
	require.False(t, hasProblem)

	// In healthyCluster, each database is at exactly 80% of its quota, so one more byte makes it nearly full.
	for want, spoil := range map[string]func(m3 *memberView){
		"There is no response from m3.":       func(m3 *memberView) { m3.status = nil },
		"There is no leader for m3.":          func(m3 *memberView) { m3.status.Leader = 0 },
		"m3 is still a learner":               func(m3 *memberView) { m3.status.IsLearner = true },
		"exactly three members":               func(m3 *memberView) { m3.size = 4 },
		"does not have the same leader as m3": func(m3 *memberView) { m3.status.Header.ClusterId = 8 },
		"There is an alarm":                   func(m3 *memberView) { m3.status.Errors = []string{"alarm:CORRUPT"} },
		"Reads fail on m3.":                   func(m3 *memberView) { m3.data = nil },
		"nearly full on m3":                   func(m3 *memberView) { m3.status.DbSize++ },
		"databases still differ":              func(m3 *memberView) { m3.hash.Hash++ },
		"the same data":                       func(m3 *memberView) { m3.data[orderKey(2)] = "rice for 20.00" },
	} {
		o := healthyCluster()
		spoil(&o.members[2])
		sentence, hasProblem := o.problem()
		require.True(t, hasProblem, want)
		require.Contains(t, sentence.EN, want)
	}
}

// Two members that call themselves the leader are not always a split, because one of them may not have heard of
// the latest election. In each case, m3 is such a second leader, while m2 still follows m1.
func TestOnlyALeaderWithAMajorityCounts(t *testing.T) {
	for name, test := range map[string]struct {
		voters []uint64 // in m3's member list
		want   []string
	}{
		"m3 was deposed":                    {[]uint64{1, 2, 3}, []string{"m1"}},
		"m3 has just removed itself":        {[]uint64{1}, []string{"m1"}},
		"m3 did not return its member list": {nil, []string{"m1"}},
		"m3 was forced to be a new cluster": {[]uint64{3}, []string{"m1", "m3"}},
	} {
		o := healthyCluster()
		o.members[2].status.Leader = 3
		o.members[2].voters = test.voters
		require.Equal(t, test.want, o.leaders(), name)
	}
}
