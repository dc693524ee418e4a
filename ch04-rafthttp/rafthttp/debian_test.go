//go:build linux

package rafthttp

import (
	"context"
	"crypto/sha1"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/transport"
)

// mixed is a cluster that consists of Debian's etcd and our node. With one member of each kind, every
// commit needs both.
type mixed struct {
	t       *testing.T
	cluster ids.ID
	theirs  []*debian
	ours    *node
	start   func() // starts our node

	membersOfCluster string // the JSON that our node serves at /members
}

// debian is one of Debian's members.
type debian struct {
	*testenv.Server
	id              ids.ID
	clientURL, peer string
}

// etcdMemberID derives a member ID from a peer URL and a cluster token, the way etcd does.
func etcdMemberID(url, token string) ids.ID {
	sum := sha1.Sum([]byte(url + token))
	return ids.ID(binary.BigEndian.Uint64(sum[:8]))
}

func etcdClusterID(members ...ids.ID) ids.ID {
	slices.Sort(members)
	var b []byte
	for _, id := range members {
		b = binary.BigEndian.AppendUint64(b, uint64(id))
	}
	sum := sha1.Sum(b)
	return ids.ID(binary.BigEndian.Uint64(sum[:8]))
}

// mix holds the options for a mixed cluster.
type mix struct {
	theirs int               // number of Debian's members
	wait   bool              // ours is started later
	tls    transport.TLSInfo // between members
	store  SnapshotStore
	flags  []string // further flags of Debian's members
}

// startWithDebian starts Debian's members, and ours unless mix.wait is set.
func startWithDebian(t *testing.T, mix mix) *mixed {
	testenv.Reference(t, "etcdctl")
	const token = "mixed"
	l, ourURL := listen(t)
	ourURL = mix.scheme(ourURL)
	ourID := etcdMemberID(ourURL, token)
	d := &mixed{t: t}
	urls, names := map[ids.ID]string{ourID: ourURL}, map[ids.ID]string{ourID: "ours"}
	initial := "ours=" + ourURL
	for i := range mix.theirs {
		etcd := testenv.NewReference(t, t.TempDir(), "--heartbeat-interval", "100", "--election-timeout", "1000")
		m := &debian{Server: etcd, clientURL: "http://" + etcd.ClientAddr, peer: mix.scheme("http://" + etcd.PeerAddr)}
		m.id = etcdMemberID(m.peer, token)
		d.theirs = append(d.theirs, m)
		urls[m.id], names[m.id] = m.peer, fmt.Sprintf("debian%d", i)
		initial += "," + names[m.id] + "=" + m.peer
	}
	members := slices.Sorted(maps.Keys(urls))
	d.cluster = etcdClusterID(members...)
	var peers []raft.Peer
	var all []string
	for _, id := range members {
		m := fmt.Sprintf(`{"id":%d,"peerURLs":[%q],"name":%q}`, uint64(id), urls[id], names[id])
		peers, all = append(peers, raft.Peer{ID: uint64(id), Context: []byte(m)}), append(all, m)
	}
	d.membersOfCluster = "[" + strings.Join(all, ",") + "]\n"
	d.start = func() {
		d.ours = startNode(t, ourID, d.cluster, l, peers, urls, mix.tls, d.handler, mix.store)
	}
	t.Cleanup(d.stop)
	if !mix.wait {
		d.start()
	}
	for _, m := range d.theirs {
		m.Args = slices.Concat(m.Args, []string{
			"--name", names[m.id], "--listen-peer-urls", m.peer, "--initial-advertise-peer-urls", m.peer,
			"--initial-cluster", initial, "--initial-cluster-token", token,
		}, mix.tlsFlags(), mix.flags)
		require.NoError(t, m.Launch())
	}
	return d
}

func (m mix) scheme(url string) string {
	if m.tls.Empty() {
		return url
	}
	return "https" + strings.TrimPrefix(url, "http")
}

func (m mix) tlsFlags() []string {
	if m.tls.Empty() {
		return nil
	}
	return []string{"--peer-cert-file", m.tls.CertFile, "--peer-key-file", m.tls.KeyFile,
		"--peer-trusted-ca-file", m.tls.TrustedCAFile, "--peer-client-cert-auth"}
}

// handler adds the endpoints /version and /members, which a full server would provide, to h.
func (d *mixed) handler(h http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/raft", h)
	mux.Handle("/raft/", h)
	mux.HandleFunc("/version", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"etcdserver":%q,"etcdcluster":%q}`, version.Compatible, version.Cluster)
	})
	mux.HandleFunc("/members", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(clusterIDHeader, d.cluster.String())
		_, _ = io.WriteString(w, d.membersOfCluster)
	})
	return mux
}

func (d *mixed) stop() {
	for _, m := range d.theirs {
		m.Kill()
	}
	if d.ours != nil {
		d.ours.stop()
		d.ours = nil
	}
}

func at(path string) *url.URL { return &url.URL{Path: path} }

// ctl runs Debian's etcdctl against Debian's etcd.
func (d *mixed) ctl(args ...string) string {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), 20*time.Second)
	defer cancel()
	flags := []string{"--endpoints", d.theirs[0].clientURL, "--command-timeout", "15s"}
	cmd := testenv.Command(ctx, "etcdctl", append(flags, args...)...)
	cmd.Env = append(cmd.Env, "ETCDCTL_API=3")
	out, err := cmd.CombinedOutput()
	require.NoError(d.t, err, "etcdctl %v: %s", args, out)
	return strings.TrimSpace(string(out))
}

// awaitReady waits until Debian's etcd can serve a linearizable read, which means that there is a
// leader.
func (d *mixed) awaitReady() {
	d.t.Helper()
	etcd := d.theirs[0]
	require.NoError(d.t, etcd.Await(etcd.CheckHealth))
}

// Debian's etcd 3.4.23 and a raft node that uses this transport can form a cluster. Whichever of them
// leads, writes and linearizable reads on Debian's member must succeed, and our node must receive
// the entries.
func TestDebiansEtcdIsAPeer(t *testing.T) {
	testenv.Long(t)
	t.Run("http", func(t *testing.T) { leadInTurn(t, mix{theirs: 1}) })
	t.Run("https", func(t *testing.T) { leadInTurn(t, mix{theirs: 1, tls: testTLS(t)}) })
}

func leadInTurn(t *testing.T, mix mix) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	d := startWithDebian(t, mix)
	d.awaitReady()
	ourName := d.ours.id.String()

	for _, leader := range []ids.ID{d.ours.id, d.theirs[0].id, d.ours.id} {
		if d.ours.leader() != leader {
			d.ours.raft.TransferLeadership(t.Context(), uint64(d.ours.leader()), uint64(leader))
			d.ours.wait("the transfer", func() bool { return d.ours.leader() == leader })
		}
		key := fmt.Sprintf("written-under-%s-%d", leader, time.Now().UnixNano())
		require.Equal(t, "OK", d.ctl("put", key, "value"), "a put, forwarded or not")
		d.ours.waitFor(key)
		require.Equal(t, key+"\nvalue", d.ctl("get", key), "a linearizable read under leader %s", leader)
	}
	require.Contains(t, d.ctl("member", "list"), ourName)

	streaming := func() bool { return d.ours.streaming(d.theirs[0].id) }
	require.Eventually(t, streaming, 5*time.Second, 20*time.Millisecond, "Debian's etcd has dialed both streams")
	require.False(t, d.ours.tr.ActiveSince(d.theirs[0].id).IsZero())
	stream := d.ours.tr.streamProber.statusOf(d.theirs[0].id)
	if !stream.Healthy { // probes begin after four seconds
		require.Eventually(t, func() bool {
			stream = d.ours.tr.streamProber.statusOf(d.theirs[0].id)
			return stream.Healthy
		}, 10*time.Second, 100*time.Millisecond)
	}
	require.Less(t, stream.ClockSkew.Abs(), time.Second, "both use the same clock")
	d.stop()
	http.DefaultClient.CloseIdleConnections()
}

func (n *node) streaming(to ids.ID) bool {
	return n.tr.Channel(to, pb.MsgApp) == ChannelMsgApp && n.tr.Channel(to, pb.MsgHeartbeat) == ChannelMessage
}

// Debian's etcd and our transport must give the same responses to requests like those in TestHandlerResponses.
func TestResponsesMatchDebiansEtcd(t *testing.T) {
	d := startWithDebian(t, mix{theirs: 1})
	d.awaitReady()
	ours, theirs := d.ours.tr, d.theirs[0].id
	fromUs := func(r *http.Request) *http.Request {
		ours.setHeaders(r.Header)
		r.Header.Set(toHeader, theirs.String())
		return r
	}
	request := func(method, path, body string) *http.Request {
		r, err := http.NewRequest(method, path, strings.NewReader(body))
		require.NoError(t, err)
		return fromUs(r)
	}
	vote := pb.Message{Type: pb.MsgVote, From: uint64(ours.ID), To: uint64(theirs), Term: 1}
	const unknown = "1234"
	for _, c := range []struct {
		name string
		r    *http.Request
	}{
		{"a message", request("POST", "/raft", wire(vote))},
		{"wrong method", request("GET", "/raft", "")},
		{"wrong method, stream", request("POST", "/raft/stream/message/"+unknown, "")},
		{"wrong method, snapshot", request("GET", "/raft/snapshot", "")},
		{"no version", with(request("POST", "/raft", ""), versionHeader, "")},
		{"an old version", with(request("POST", "/raft", ""), versionHeader, "2.3.0")},
		{"a peer that requires a later version", with(request("POST", "/raft", ""), minVersionHeader, "3.5.0")},
		{"wrong cluster", with(request("POST", "/raft", ""), clusterIDHeader, "77")},
		{"wrong cluster, stream", with(request("GET", "/raft/stream/message/"+unknown, ""), clusterIDHeader, "77")},
		{"wrong cluster, snapshot", with(request("POST", "/raft/snapshot", ""), clusterIDHeader, "77")},
		{"invalid protobuf", request("POST", "/raft", "\xff\xff")},
		{"no such stream", request("GET", "/raft/stream/x/"+unknown, "")},
		{"no hexadecimal ID", request("GET", "/raft/stream/message/xyz", "")},
		{"an unknown member's stream", request("GET", "/raft/stream/message/"+unknown, "")},
		{"a stream of another member",
			with(request("GET", "/raft/stream/message/"+ours.ID.String(), ""), toHeader, "77")},
		{"half a message", request("POST", "/raft/snapshot", "\x00\x00\x00\x00\x00\x00\x00\x09123")},
		{"no snapshot", request("POST", "/raft/snapshot", withLength(vote))},
		{"another path", request("GET", "/raft/other", "")},
	} {
		// For Debian's etcd the requests come from our node. For our node the same requests must
		// come from the other member, so sender and recipient are exchanged.
		theirAnswer := d.ask(c.r, d.theirs[0].peer)
		ourAnswer := d.ask(reversed(c.r, d), d.ours.tr.URLs[0])
		require.Equal(t, theirAnswer, ourAnswer, c.name)
	}
	d.stop()
	http.DefaultClient.CloseIdleConnections()
}

// reversed returns the same request in the other direction: only the IDs are exchanged.
func reversed(r *http.Request, d *mixed) *http.Request {
	ourID, theirID := d.ours.id.String(), d.theirs[0].id.String()
	swap := strings.NewReplacer(ourID, theirID, theirID, ourID)
	body := ""
	if r.GetBody != nil {
		b, _ := r.GetBody()
		text, _ := io.ReadAll(b)
		body = string(text)
	}
	var m pb.Message
	if r.URL.Path == "/raft" && m.Unmarshal([]byte(body)) == nil && m.To != 0 {
		m.From, m.To = m.To, m.From
		body = wire(m)
	}
	o, _ := http.NewRequest(r.Method, swap.Replace(r.URL.Path), strings.NewReader(body))
	for name, values := range r.Header {
		o.Header[name] = []string{swap.Replace(values[0])}
	}
	return o
}

type answer struct {
	Code        int
	Body        string
	ContentType string
	Allow       string
	ClusterID   string
	HasVersion  bool
}

func (d *mixed) ask(r *http.Request, url string) answer {
	ctx, cancel := context.WithTimeout(d.t.Context(), 5*time.Second)
	defer cancel()
	o, err := http.NewRequestWithContext(ctx, r.Method, url+r.URL.Path, r.Body)
	require.NoError(d.t, err)
	o.Header = r.Header.Clone()
	resp, err := http.DefaultClient.Do(o)
	require.NoError(d.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if !errors.Is(err, context.DeadlineExceeded) {
		require.NoError(d.t, err)
	}
	return answer{
		resp.StatusCode, string(body), resp.Header.Get("Content-Type"), resp.Header.Get("Allow"),
		resp.Header.Get(clusterIDHeader), resp.Header.Get(versionHeader) != "",
	}
}

// Debian's members respond to probes with the current time, in the format that this package parses. Our
// responses must have the same content type as theirs.
func TestDebiansEtcdRespondsToProbes(t *testing.T) {
	d := startWithDebian(t, mix{theirs: 1})
	d.awaitReady()
	got := d.ask(&http.Request{Method: "GET", URL: at(ProbingPrefix), Header: http.Header{}}, d.theirs[0].peer)
	var probe probeResponse
	require.NoError(t, json.Unmarshal([]byte(got.Body), &probe))
	require.True(t, probe.OK)
	require.WithinDuration(t, time.Now(), probe.Now, time.Minute)
	ours := d.ask(&http.Request{Method: "GET", URL: at(ProbingPrefix), Header: http.Header{}}, d.ours.tr.URLs[0])
	require.Equal(t, ours.ContentType, got.ContentType)
}

// received is a SnapshotStore that keeps the last database in memory.
type received struct {
	mu    sync.Mutex
	index uint64
	db    []byte
}

func (s *received) SaveDBFrom(r io.Reader, index uint64) (int64, error) {
	b, err := io.ReadAll(r)
	if err != nil {
		return 0, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.index, s.db = index, b
	return int64(len(b)), nil
}

// Our member starts after the others have compacted the beginning of the log. Debian's leader sends
// its snapshot and database, and then the entries after it. Then our member leads, and sends this
// snapshot to one of Debian's members that has lost its disk.
func TestDebiansEtcdSendsAndReceivesASnapshot(t *testing.T) {
	testenv.Long(t)
	store := &received{}
	d := startWithDebian(t, mix{theirs: 2, store: store, wait: true, flags: []string{"--snapshot-count", "10"}})
	d.awaitReady()
	const writes, keptByEtcd = 5600, 5000 // When etcd compacts its log, it keeps the last 5,000 entries.
	d.put(writes)
	d.start() // Our member starts only now.
	d.ours.wait("a snapshot", func() bool { store.mu.Lock(); defer store.mu.Unlock(); return store.index > 0 })
	require.Equal(t, "OK", d.ctl("put", "afterwards", "v"))
	d.ours.waitFor("afterwards")
	store.mu.Lock()
	defer store.mu.Unlock()
	t.Logf("a snapshot at index %d with a database of %d bytes", store.index, len(store.db))
	require.Greater(t, store.index, uint64(writes-keptByEtcd))
	require.Contains(t, string(store.db), fmt.Sprintf("key-%d", writes-keptByEtcd), "the database is complete")

	// Bytes 16 to 19 of a bbolt file hold its magic number.
	require.Equal(t, []byte{0xed, 0xda, 0x0c, 0xed}, store.db[16:20], "it is a bbolt file")
	snapshot, err := d.ours.storage.Snapshot()
	require.NoError(t, err)
	require.Equal(t, store.index, snapshot.Metadata.Index, "raft has the snapshot")
	require.Len(t, snapshot.Metadata.ConfState.Voters, 3)
	require.True(t, json.Valid(snapshot.Data), "3.4 sends the v2 store as JSON")
	d.sendBack(store.db)
	http.DefaultClient.CloseIdleConnections()
}

// sendBack lets our node lead and send the database to Debian's follower, which starts again
// with an empty disk.
func (d *mixed) sendBack(database []byte) {
	d.ours.mu.Lock()
	d.ours.database = database
	d.ours.mu.Unlock()

	// The follower must stop before our node leads. If it acknowledged an entry first, our next heartbeat
	// would tell it to commit an entry that it has lost, which makes etcd panic.
	lost := d.theirs[0]
	if lost.id == d.ours.leader() {
		lost = d.theirs[1]
	}
	lost.Kill()
	d.ours.raft.TransferLeadership(d.t.Context(), uint64(d.ours.leader()), uint64(d.ours.id))
	d.ours.wait("to lead", func() bool { return d.ours.leader() == d.ours.id })

	lost.Args = append(lost.Args, "--data-dir", d.t.TempDir(), "--initial-cluster-state", "existing")
	require.NoError(d.t, lost.Launch())
	text := func() string {
		answer, err := http.Post(lost.clientURL+"/v3/kv/range", "application/json", strings.NewReader(
			fmt.Sprintf(`{"key":%q,"range_end":"AA==","serializable":true,"count_only":true}`, base64.StdEncoding.EncodeToString([]byte{0}))))
		if err != nil {
			return err.Error()
		}
		defer answer.Body.Close()
		body, _ := io.ReadAll(answer.Body)
		return string(body)
	}
	hasAllKeys := func() bool { return strings.Contains(text(), `"count":"5601"`) }
	require.Eventually(d.t, hasAllKeys, 30*time.Second, 100*time.Millisecond,
		"all keys are at the member that had lost them")
	require.Positive(d.t, d.ours.snapshots.Load(), "with a snapshot from our node")
	require.Equal(d.t, "OK", d.ctl("put", "at last", "v"))
}

// put writes keys through all of Debian's members, 32 at a time.
func (d *mixed) put(n int) {
	var clients sync.WaitGroup
	var failed atomic.Int64
	for c := range 32 {
		clients.Go(func() {
			for i := c; i < n; i += 32 {
				body := fmt.Sprintf(`{"key":%q,"value":"dg=="}`,
					base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "key-%d", i)))
				endpoint := d.theirs[i%len(d.theirs)].clientURL + "/v3/kv/put"
				answer, err := http.Post(endpoint, "application/json", strings.NewReader(body))
				if err != nil {
					failed.Add(1)
					continue
				}
				_, _ = io.Copy(io.Discard, answer.Body)
				_ = answer.Body.Close()
			}
		})
	}
	clients.Wait()
	require.Zero(d.t, failed.Load(), "writes that failed")
}
