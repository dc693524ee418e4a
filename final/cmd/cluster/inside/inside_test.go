package inside

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// withMember runs test against a member in this process. The function do takes the results of a request,
// and fails the test if there is an error.
func withMember(t *testing.T, test func(s *etcdserver.EtcdServer, c *clientv3.Client, do func(any, error))) {
	require.NoError(t, v3rpctest.Serve(nil, func(s *etcdserver.EtcdServer, addr string) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}})
		require.NoError(t, err)
		defer c.Close()
		test(s, c, func(_ any, err error) { t.Helper(); require.NoError(t, err) })
		return nil
	}))
}

// lives returns a line for each key that lists its values, newest first. A dagger marks a deletion.
func lives(space Keyspace) (lines []string) {
	for _, k := range space.Keys {
		line := k.Name + ":"
		for _, v := range k.Values {
			line += fmt.Sprintf(" %s@%d", map[bool]string{false: v.Text, true: "†"}[v.Deleted], v.Revision)
		}
		lines = append(lines, line)
	}
	return lines
}

func TestAMemberReportsItsLogAndItsKeys(t *testing.T) {
	withMember(t, func(s *etcdserver.EtcdServer, c *clientv3.Client, do func(any, error)) {
		ctx := t.Context()
		do(c.Put(ctx, "a", "1"))
		do(c.Put(ctx, "b", "1"))
		do(c.Delete(ctx, "a"))
		lease, err := c.Grant(ctx, 600)
		require.NoError(t, err)
		do(c.Txn(ctx).Then(clientv3.OpPut("b", "2", clientv3.WithLease(lease.ID))).Commit())
		do(c.Put(ctx, "a", "2"))
		do(c.RoleAdd(ctx, "secret"))

		reader := stateReader{server: s}
		log := reader.read(ctx)
		var texts []string
		for _, e := range log.Entries {
			if !strings.HasPrefix(e.Text, "v2") { // The entry that sets the cluster version can be anywhere.
				texts = append(texts, e.Text)
			}
		}
		require.Equal(t, []string{
			"conf change", "no-op", "publish", "put a", "put b", "del a", "lease grant", "txn", "put a",
			"auth role add",
		}, texts)
		require.Equal(t, "leader", log.Role)

		space := reader.read(ctx).Keyspace
		// Each line lists the history of a key as value@revision, newest first. A dagger is a deletion.
		require.Equal(t, []string{"a: 2@6 †@4 1@2", "b: 2@5 1@3"}, lives(space))
		require.Equal(t, []bool{false, true}, []bool{space.Keys[0].Leased, space.Keys[1].Leased})

		do(c.Compact(ctx, 5))
		require.Equal(t, []string{"a: 2@6", "b: 2@5"}, lives(reader.read(ctx).Keyspace))
	})
}

// The report limits the number of entries, keys and revisions, and it escapes and shortens long texts. A second
// report reuses what the first has already decoded.
func TestAMembersReportIsLimitedInSize(t *testing.T) {
	withMember(t, func(s *etcdserver.EtcdServer, c *clientv3.Client, do func(any, error)) {
		for i := range MaxEntries {
			do(c.Put(t.Context(), fmt.Sprint("key", i), ""))
		}
		for range 5 {
			do(c.Put(t.Context(), "large\xff\n", strings.Repeat("x", 1<<20)))
		}
		reader := stateReader{server: s}
		entries := reader.read(t.Context()).Entries
		require.Len(t, entries, MaxEntries)

		space := reader.read(t.Context()).Keyspace
		require.Len(t, space.Keys, MaxKeys)
		require.EqualValues(t, MaxEntries+1, space.Count)
		require.EqualValues(t, MaxRevisions, space.Revision-space.From+1)
		require.Equal(t, `large\xff\x0a`, space.Keys[0].Name)
		require.Equal(t, strings.Repeat("x", maxTextBytes)+"…", space.Keys[0].Values[0].Text)

		isLarge := func(e Entry) bool { return strings.HasPrefix(e.Text, "put large") }
		again := reader.read(t.Context()).Entries
		first, second := slices.IndexFunc(entries, isLarge), slices.IndexFunc(again, isLarge)
		require.Same(t, &entries[first].keys[0], &again[second].keys[0], "an entry must be decoded only once")

		spaceAgain := reader.read(t.Context()).Keyspace
		require.Same(t, &space.Keys[0].Values[0], &spaceAgain.Keys[0].Values[0], "a revision must be read only once")
	})
}
