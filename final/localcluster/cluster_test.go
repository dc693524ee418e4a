package localcluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPartitionsAreHealedIndependently(t *testing.T) {
	c := &Cluster{links: newLinks(), partitioned: map[string]bool{}, members: []*Member{{Name: "m1"}, {Name: "m2"}, {Name: "m3"}}}
	c.Partition("m2")
	c.Partition("m3")
	require.False(t, c.IsPartitioned("m1"), "it has no link left, and was not cut off")
	c.Rejoin("m2")
	require.True(t, c.IsPartitioned("m3"))
	c.CutOneWay("m2", "m1")
	require.Equal(t, map[pair]bool{{"m1", "m2"}: false, {"m2", "m1"}: true, {"m1", "m3"}: true, {"m3", "m1"}: true, {"m2", "m3"}: true, {"m3", "m2"}: true}, c.links.cut)
}
