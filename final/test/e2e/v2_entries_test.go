package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	modelv2 "insideetcd/ch01-intro/model/v2"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap/snappb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// The tests in this file check that both servers store and replicate v2 data in the same way. They
// compare snapshots, which contain a member's v2 tree, the index of its last change, and the last
// thousand events.

// syncEntries is how many more entries a test waits for after a key should have expired. Twice a second,
// a server proposes an entry with the current time, which is what expires v2 keys.
const syncEntries = 4

// Debian's etcd writes v2 keys with short and long TTLs, either to the log alone or also to a snapshot.
// It then continues with its data directory, and our server continues with a copy. Both must end up with
// the same tree and the same events. Finally, Debian's etcd continues with our server's directory.
func TestV2KeysInADataDirectory(t *testing.T) {
	debian, own := reference(t), ours(t)
	for _, from := range []struct{ what, snapshotCount string }{{"the log", "100000"}, {"a snapshot", "10"}} {
		t.Run("from "+from.what, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "data")
			flags := []string{"--enable-v2", "--snapshot-count", from.snapshotCount}
			s := open(t, debian, dir, Options{FixedIdentity: true, Flags: flags})
			randomV2Requests(t, s, 7) // 7 is the seed.
			ends := writeExpiringNodes(func(c v2Call) {
				a, _, err := sendV2(t.Context(), s.ClientAddr, c, nil)
				require.NoError(t, err)
				require.NotNil(t, a.Event, "%v: %v", c, a)
			})
			s.Kill()
			s.Close()
			copied := filepath.Join(t.TempDir(), "data")
			require.NoError(t, os.CopyFS(copied, os.DirFS(dir)))

			want, got := treeAfterExpiry(t, debian, dir, ends), treeAfterExpiry(t, own, copied, ends)
			require.Equal(t, want, got, "our server must have the same tree as Debian's etcd")

			// The keys in /short have expired, but /long has not. The v2 store keeps the keys of clients under /1.
			require.Equal(t, expiringNodes, strings.Count(got.text, `{"action":"expire"`))
			require.NotContains(t, got.text, `"Path":"/1/short/`)
			require.Contains(t, got.text, `"Path":"/1/long"`)

			want, got = treeAfterExpiry(t, debian, dir, ends), treeAfterExpiry(t, debian, copied, ends)
			require.Equal(t, want, got, "Debian's etcd after ours")
		})
	}
}

// randomV2Requests sends 120 random requests and compares the answers with the model.
func randomV2Requests(t *testing.T, s *Server, seed uint64) {
	t.Helper()
	h := &v2History{t: t, s: s, seed: seed, Rand: rand.New(rand.NewPCG(seed, 3))}
	h.begin()
	for range 120 {
		h.compareRequest(h.request())
	}
}

// expiringNodes is the number of nodes of writeExpiringNodes that expire soon: three files, and a
// directory with a file.
const expiringNodes = 4

// writeExpiringNodes writes nodes with a short TTL and a key with a long one. It returns the time
// at which the last short one will have expired.
func writeExpiringNodes(send func(v2Call)) time.Time {
	for _, c := range []v2Call{
		{"PUT", "/short/a", url.Values{"value": {"v"}, "ttl": {"3"}}},
		{"PUT", "/short/b", url.Values{"value": {"v"}, "ttl": {"2"}}},
		{"POST", "/short", url.Values{"value": {"v"}, "ttl": {"3"}}},
		{"PUT", "/short/dir/x", url.Values{"value": {"v"}, "ttl": {"1000"}}},
		{"PUT", "/short/dir", url.Values{"dir": {"true"}, "ttl": {"2"}, "prevExist": {"true"}}},
		{"PUT", "/long", url.Values{"value": {"v"}, "ttl": {"1000"}}},
	} {
		send(c)
	}
	return time.Now().Add(3 * time.Second)
}

// treeAfterExpiry runs a server on dir until the keys have expired, and returns the tree of its
// last snapshot.
func treeAfterExpiry(t *testing.T, binary, dir string, ends time.Time) v2Tree {
	t.Helper()
	s := open(t, binary, dir, Options{FixedIdentity: true, Flags: []string{"--snapshot-count", "10"}})
	defer s.Close()
	var from uint64
	require.Eventually(t, func() bool {
		index := call(t, s, func(ctx context.Context) (*pb.StatusResponse, error) {
			return stub.NewMaintenanceClient(s.Conn).Status(ctx, &pb.StatusRequest{})
		}).RaftAppliedIndex
		if from == 0 && time.Now().After(ends) {
			from = index
		}
		return from > 0 && index >= from+syncEntries
	}, clusterTimeout, 5*pollInterval, "%s proposes no entries with the time", binary)
	for i := range 12 { // so that there is a snapshot afterwards
		put(t, s, "k", fmt.Sprint(i))
	}
	stop(t, s)
	tree, err := readV2Tree(dir)
	require.NoError(t, err)
	return tree
}

// v2Tree is the v2 tree of a snapshot file.
type v2Tree struct {
	text  string // as JSON, without the parts that may differ between members
	index uint64 // the index of the last change
}

var secondsLeft = regexp.MustCompile(`"ttl":-?\d+,`)

// readV2Tree reads the newest snapshot file of a data directory. It removes the counts of
// operations and the remaining seconds of events, which may differ between members.
func readV2Tree(dir string) (tree v2Tree, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "member", "snap", "*.snap"))
	if err != nil || len(files) == 0 {
		return tree, fmt.Errorf("no snapshot in %s: %w", dir, err)
	}
	file, err := os.ReadFile(slices.Max(files))
	if err != nil {
		return tree, err
	}
	var framed snappb.Snapshot
	var snapshot raftpb.Snapshot
	if err := errors.Join(framed.Unmarshal(file), snapshot.Unmarshal(framed.Data)); err != nil {
		return tree, fmt.Errorf("%s, perhaps still being written: %w", slices.Max(files), err)
	}
	var saved struct{ CurrentIndex uint64 }
	if err := json.Unmarshal(snapshot.Data, &saved); err != nil {
		return tree, err
	}
	text, _, found := strings.Cut(string(snapshot.Data), `"Stats":`)
	if !found {
		return tree, fmt.Errorf("no tree in %s", slices.Max(files))
	}
	return v2Tree{secondsLeft.ReplaceAllString(text, ""), saved.CurrentIndex}, nil
}

// Clients of the v2 API send requests to all members while one of ours is the leader, and after that leader
// has been restarted. Keys must expire, which requires our leader to propose the current time. As in etcd 3.4,
// writing a key that ends in /0/members/ID/attributes must rename that member. At the end, all members must
// have the same tree and the same events.
func TestV2TrafficInAMixedCluster(t *testing.T) {
	reference(t)

	// Each letter is a member: o runs our server, and d runs Debian's etcd.
	for _, makes := range []string{"odd", "ood"} {
		t.Run(makes, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, makes, "--snapshot-count", "20")
			v := c.v2Clients(rand.New(rand.NewPCG(*modelSeed, 5)))
			leader := c.makeLeader(oursKind)
			v.work(60) // This sends 60 random requests.
			c.restart(leader)
			v.work(30)
			v.expireUnderOurLeader()
			v.rename(c.Member("m1"), "renamed")
			require.Contains(t, c.memberList(c.Member("m1")), "renamed")
			v.work(30)
			v.requireSameTree()
			c.requireSameData()
		})
	}
}

// v2Clients send requests of the v2 API to all members, one after the other.
type v2Clients struct {
	*testCluster
	history *v2History // generates the requests; its tree only approximates the cluster's
	sent    int
}

func (c *testCluster) v2Clients(random *rand.Rand) *v2Clients {
	return &v2Clients{
		testCluster: c,
		history:     &v2History{t: c.t, Rand: random, tree: modelv2.New(5, time.Now())},
	}
}

// next returns the client address of the next member.
func (v *v2Clients) next() string {
	v.sent++
	all := v.Members()
	return strings.TrimPrefix(all[v.sent%len(all)].ClientURL, "http://")
}

// send sends a request to one member after the other until one answers it.
func (v *v2Clients) send(call v2Call) (a v2Answer) {
	v.t.Helper()
	v.eventually(call.String(), func() error {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		addr := v.next()
		var err error
		a, _, err = sendV2(ctx, addr, call, nil)
		if err == nil && a.Error != nil && a.Error.Code >= 300 {
			err = fmt.Errorf("%s: %v", addr, a)
		}
		return err
	})
	return a
}

// work sends n random requests. It does not check the answers.
func (v *v2Clients) work(n int) {
	v.t.Helper()
	for range n {
		r := v.history.request()
		v.send(overHTTP(r))
		v.history.model(r)
	}
}

// expireUnderOurLeader calls expireNodes under a leader of ours. It repeats that if the leader
// changes, as it may on a busy machine.
func (v *v2Clients) expireUnderOurLeader() {
	v.t.Helper()
	for range 10 {
		leader := v.makeLeader(oursKind)
		v.expireNodes()
		if v.leader() == leader {
			return
		}
	}
	require.FailNow(v.t, "no leader of ours has stayed for three seconds")
}

// expireNodes writes nodes with a TTL, and waits until they have expired.
func (v *v2Clients) expireNodes() {
	v.t.Helper()
	begin := time.Now() // before the first key is written; the longest short TTL is three seconds
	writeExpiringNodes(func(c v2Call) { v.send(c) })
	v.eventually("the short keys expire", func() error {
		a := v.send(v2Call{"GET", "/short", url.Values{"recursive": {"true"}, "quorum": {"true"}}})
		if a.Event == nil || len(a.Event.Node.Nodes) > 0 {
			return fmt.Errorf("still there: %v", a)
		}
		return nil
	})
	require.True(v.t, time.Since(begin) > 2*time.Second, "they do not expire early")
	a := v.send(v2Call{"GET", "/long", nil})
	require.NotNil(v.t, a.Event, "%v", a)
}

// rename writes a v2 key that etcd 3.4 interprets as the attributes of a member. The answer is an
// error, because such a request produces no event.
func (v *v2Clients) rename(m *localcluster.Member, name string) {
	v.t.Helper()
	attributes := fmt.Sprintf(`{"name":%q,"clientURLs":[%q]}`, name, m.ClientURL)
	call := v2Call{"PUT", "/x/0/members/" + m.ID.String() + "/attributes", url.Values{"value": {attributes}}}
	v.eventually("the new name", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		_, _, err := sendV2(ctx, v.next(), call, nil)
		for _, other := range v.running() {
			if list := v.memberList(other); !strings.Contains(list, name) {
				return fmt.Errorf("%s knows of %s; the answer was %v", other.Name, list, err)
			}
		}
		return nil
	})
}

// requireSameTree makes every member write a snapshot, and compares the trees. A tree may still
// change in the meantime, because a restarted member publishes its attributes.
func (v *v2Clients) requireSameTree() {
	v.t.Helper()
	_, index, err := sendV2(v.t.Context(), v.next(), v2Call{"GET", "/", url.Values{"quorum": {"true"}}}, nil)
	require.NoError(v.t, err)
	var trees []v2Tree
	v.eventually("snapshots of every member at one index", func() error {
		v.write(25)
		trees = nil
		for _, m := range v.running() {
			tree, err := readV2Tree(m.Dir)
			if err == nil && (tree.index < index || len(trees) > 0 && tree.index != trees[0].index) {
				err = fmt.Errorf("index %d after %d", tree.index, index)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", m.Name, err)
			}
			trees = append(trees, tree)
		}
		return nil
	})
	for i, m := range v.running() {
		require.Equal(v.t, trees[0].text, trees[i].text, "the tree of %s, %s", m.Name, m.Command[0])
	}
}
