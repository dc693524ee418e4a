package growth

import (
	"slices"

	"google.golang.org/grpc/metadata"

	"insideetcd/ch08-client/clientv3"
)

// A dimension is one kind of data that a member can hold a lot of.
type dimension struct {
	name string
	n    int                     // the smaller of the two sizes
	fill func(f *fixture, n int) // adds n items to the member

	// perItem names the operations that have to touch every item. Their cost is divided by the size.
	perItem []string
}

// pageReads are the operations that count all keys in a directory (see [getPage]).
var pageReads = []string{"get-page", "get-page-ascending"}

var dimensions = []dimension{
	{name: "keys", n: 10_000, fill: addKeys, perItem: pageReads},
	{name: "deleted-keys", n: 10_000, fill: addDeletedKeys, perItem: pageReads},
	{name: "revisions", n: 5_000, fill: addRevisions},
	{name: "other-watchers", n: 1_000, fill: addWatchersOfOtherKeys},
	{name: "same-watchers", n: 250, fill: addWatchersOfSameKey, perItem: []string{"event", "event-after-auth-change"}},
	{name: "watch-streams", n: 250, fill: addWatchStreams},
	{name: "leases", n: 2_500, fill: addLeases, perItem: []string{"lease-list"}},
	{name: "keys-per-lease", n: 1_000, fill: addKeysToLease, perItem: []string{"lease-revoke"}},
	{name: "users", n: 250, fill: addUsers},
	{name: "permissions", n: 1_000, fill: addPermissions},
}

func addKeys(f *fixture, n int) {
	f.putKeys(numbered(directory, n))
}

// addDeletedKeys leaves the directory as a queue or a lock would: most of its keys are deleted, but
// not yet compacted.
func addDeletedKeys(f *fixture, n int) {
	for keys := range slices.Chunk(numbered(directory, n), keysPerTxn) {
		f.putKeys(keys)
		f.must(f.client.Delete(f.ctx, keys[0], clientv3.WithRange(directory+"last-")))
	}
}

// addRevisions gives a long history to the key that the operations read and write.
func addRevisions(f *fixture, n int) {
	f.concurrently(n, func() error {
		_, err := f.client.Put(f.ctx, busyKey, value)
		return err
	})
}

// addWatchersOfOtherKeys adds watchers that never get an event to the stream that the operations use.
// Half of them watch a single key, and the others watch a prefix.
func addWatchersOfOtherKeys(f *fixture, n int) {
	for _, key := range numbered("app/quiet/", n/2) {
		f.watch(f.ctx, key)
		f.watch(f.ctx, key, clientv3.WithPrefix())
	}
}

func addWatchersOfSameKey(f *fixture, n int) {
	for range n {
		events, _ := f.watch(f.ctx, watchedKey)
		f.watchers = append(f.watchers, events)
	}
}

// addWatchStreams adds watchers that never get an event, each on a stream of its own. The client opens
// one stream for each distinct set of metadata.
func addWatchStreams(f *fixture, n int) {
	for _, key := range numbered("app/quiet/", n) {
		f.watch(metadata.AppendToOutgoingContext(f.ctx, "stream", key), key)
	}
}

func addLeases(f *fixture, n int) {
	f.concurrently(n, func() error {
		_, err := f.client.Grant(f.ctx, leaseTTL)
		return err
	})
}

// addKeysToLease attaches keys to the lease that the operations use. The keys are in two places, so no
// single permission of the ordinary user covers all of them.
func addKeysToLease(f *fixture, n int) {
	keys := slices.Concat(numbered("app/leased/", n/2), numbered("jobs/leased/", n/2))
	f.putKeys(keys, clientv3.WithLease(f.lease))
	f.keysPerLease = n
}

// addUsers adds users that each have a role of their own, with one permission.
func addUsers(f *fixture, n int) {
	names := numbered("tenant-", n)
	for _, name := range names {
		f.addRole(name, name+"/")
	}
	for _, name := range names {
		f.must(f.admin.UserAddWithOptions(f.ctx, name, "", noPassword))
		f.must(f.admin.UserGrantRole(f.ctx, name, name))
	}
}

// addPermissions gives more permissions to both root and the ordinary user, in roles of 100 each.
func addPermissions(f *fixture, n int) {
	var roles []string
	for prefixes := range slices.Chunk(numbered("archive/", n), 100) {
		for i := range prefixes {
			prefixes[i] += "/" // Without this, adjacent prefixes would merge into one interval.
		}
		f.addRole(prefixes[0], prefixes...)
		roles = append(roles, prefixes[0])
	}
	for _, role := range roles {
		f.must(f.admin.UserGrantRole(f.ctx, root, role))
		f.must(f.admin.UserGrantRole(f.ctx, ordinaryUser, role))
	}
}
