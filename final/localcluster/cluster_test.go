package localcluster

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func threeMembers() *Cluster {
	members := []*Member{{Name: "m1"}, {Name: "m2"}, {Name: "m3"}}
	return &Cluster{links: newLinks(), partitioned: map[string]func(){}, members: members}
}

// flows reports whether data from one member reaches another.
func (c *Cluster) flows(from, to string) bool {
	gone := make(chan struct{})
	close(gone)
	return c.links.pass(pair{from, to}, gone)
}

// Partition cuts a member off from all others, and Rejoin ends that. Data flows between two members only if neither
// of them is partitioned.
func TestPartitionsAreHealedIndependently(t *testing.T) {
	c := threeMembers()
	c.Partition("m2")
	c.Partition("m2") // one Rejoin undoes both calls
	c.Partition("m3")
	require.False(t, c.IsPartitioned("m1"), "m1 has no working link, but was not partitioned itself")

	c.Rejoin("m2")
	require.True(t, c.IsPartitioned("m3"))
	require.True(t, c.flows("m1", "m2") && c.flows("m2", "m1"))
	require.False(t, c.flows("m2", "m3") || c.flows("m3", "m2"))
}

// A cut blocks one direction of a link, and a partition blocks all links of a member. If several of them block the
// same link, data must flow again only after all of them have ended.
func TestOverlappingCutsDoNotHealEachOther(t *testing.T) {
	c := threeMembers()
	healFirst := c.Cut("m1", "m2")
	healSecond := c.Cut("m1", "m2")
	c.Partition("m1")
	c.Rejoin("m1")
	require.False(t, c.flows("m1", "m2"), "the end of a partition healed a cut")
	require.True(t, c.flows("m2", "m1"))

	healFirst()
	require.False(t, c.flows("m1", "m2"), "the end of one cut healed another")

	c.Partition("m1")
	healSecond()
	require.False(t, c.flows("m1", "m2"), "the end of a cut healed a partition")

	c.Rejoin("m1")
	require.True(t, c.flows("m1", "m2"))
}
