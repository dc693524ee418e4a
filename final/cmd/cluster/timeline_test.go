package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/lang"
)

// hopsOf parses a list of member:step pairs, such as "client:sent m1:checked".
func hopsOf(texts string) (hops []hop.Hop) {
	for i, text := range strings.Fields(texts) {
		member, step, _ := strings.Cut(text, ":")
		hops = append(hops, hop.Hop{At: time.UnixMilli(int64(i)), Member: member, Step: hop.Step(step)})
	}
	return hops
}

// The leader m2 commits after m3 has acknowledged the entry, but before m1 has saved it. The timeline must
// say that m1 was not waited for, and must draw a reply only from m3. The last column of a row names the walk
// (a guided reading of the code) that explains the row.
func TestTheLeaderDoesNotWaitForTheSlowerFollower(t *testing.T) {
	hops := hopsOf(`client:sent m2:saving m2:replicated m3:received m1:received m2:saved m3:saved
		m3:acknowledged m2:committed m1:saved m1:acknowledged client:returned`)
	// The cluster has 3 members, and none of them is untraced.
	f := newTimeline(hops, 3, nil, lang.English)
	require.Equal(t, []row{
		{"client", "", "has the response", "8.2.3a"},
		{"m2", "raft", "committed: 2 of 3 disks suffice", "2.2#stop4"},
		{"m2", "WAL", "on disk", "5.1.4"},
		{"m1", "WAL", "on disk, not waited for", "5.1.4"},
		{"m3", "WAL", "on disk", "5.1.4"},
	}, f.Rows)
	var links []string
	for _, l := range f.Links {
		links = append(links, fmt.Sprint(hops[l.From].Member, " ", l.Kind, " ", hops[l.To].Member))
	}
	require.Equal(t, []string{
		"client wait client", "m2 disk m2", "m2 request m3", "m2 request m1", "m3 disk m3",
		"m1 disk m1", "m3 reply m2",
	}, links)
}

// The client has sent its request to the follower m1, and the leader is another etcd that records no hops.
// Although m3 acknowledges the entry just before m1 commits it, the timeline must not draw a reply from m3 to
// m1.
func TestAFollowerGetsNoReplyFromAnotherFollower(t *testing.T) {
	for _, l := range linksOf(hopsOf(`client:sent m1:received m3:received m1:saved m3:saved m3:acknowledged m1:committed`)) {
		require.NotEqual(t, "reply", l.Kind)
	}
}
