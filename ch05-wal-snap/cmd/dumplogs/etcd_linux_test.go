package main

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap"
	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

var etcdMegabytes = flag.Int("etcd.megabytes", 0, "MB of large values that Debian's etcd stores in addition: 64 fill a segment")

// etcd is a process of Debian's etcd, together with the requests that the test has sent to it.
type etcd struct {
	*testenv.Server
	t      *testing.T
	client string   // URL
	wrote  []string // the requests so far, in the format of describeEntry
}

func newEtcd(t *testing.T, data string, flags ...string) *etcd {
	p := testenv.NewReference(t, data, append([]string{"--enable-v2", "--max-wals", "0", "--max-snapshots", "0",
		"--unsafe-no-fsync"}, flags...)...) // safe because these tests do not cut the power
	return &etcd{Server: p, t: t, client: "http://" + p.ClientAddr}
}

func startEtcd(t *testing.T, data string, flags ...string) *etcd {
	e := newEtcd(t, data, flags...)
	require.NoError(t, e.Start())
	return e
}

func (e *etcd) send(request *http.Request) []byte {
	response, err := http.DefaultClient.Do(request)
	require.NoError(e.t, err)
	defer response.Body.Close()
	b, err := io.ReadAll(response.Body)
	require.NoError(e.t, err)
	require.Less(e.t, response.StatusCode, 300, "%s %s: %s", request.Method, request.URL, b)
	return b
}

// v3 sends a request to the JSON gateway and returns the response. The argument want describes the log
// entry that the request should create, and is empty if there should be none.
func (e *etcd) v3(want, path string, body map[string]any) map[string]any {
	b, err := json.Marshal(body)
	require.NoError(e.t, err)
	request, err := http.NewRequest("POST", e.client+"/v3/"+path, bytes.NewReader(b))
	require.NoError(e.t, err)
	var answer map[string]any
	require.NoError(e.t, json.Unmarshal(e.send(request), &answer))
	if want != "" {
		e.wrote = append(e.wrote, want)
	}
	return answer
}

// v2 sends a request to the v2 API.
func (e *etcd) v2(want, method, path string, form url.Values) {
	request, err := http.NewRequest(method, e.client+"/v2/keys"+path, strings.NewReader(form.Encode()))
	require.NoError(e.t, err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	e.send(request)
	e.wrote = append(e.wrote, want)
}

func text(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }

// round sends a request of every kind.
func (e *etcd) round(i int) {
	key, value := fmt.Sprintf("key-%03d", i), fmt.Sprintf("value %d\x00\xff", i)
	e.v3(fmt.Sprintf(`put:{key:%q value:%q}`, key, value), "kv/put",
		map[string]any{"key": text(key), "value": text(value)})
	e.v2(fmt.Sprintf("v2 PUT \"/1/dir/%d\" value=`v2 value %d`", i, i), "PUT", fmt.Sprintf("/dir/%d", i),
		url.Values{"value": {fmt.Sprintf("v2 value %d", i)}})
	txn := fmt.Sprintf(`txn:{compare:{result:GREATER key:%q version:0} `, key) +
		`success:{request_put:{key:"t" value:"yes"}} success:{request_delete_range:{key:"u"}} ` +
		`failure:{request_put:{key:"u" value:"no"}}}`
	e.v3(txn, "kv/txn", map[string]any{
		"compare": []any{map[string]any{"target": "VERSION", "result": "GREATER", "key": text(key), "version": "0"}},
		"success": []any{map[string]any{"request_put": map[string]any{"key": text("t"), "value": text("yes")}},
			map[string]any{"request_delete_range": map[string]any{"key": text("u")}}},
		"failure": []any{map[string]any{"request_put": map[string]any{"key": text("u"), "value": text("no")}}},
	})
	e.v2(fmt.Sprintf("v2 PUT \"/1/dir/%d\" value=`swapped` prevValue=`v2 value %d`", i, i), "PUT",
		fmt.Sprintf("/dir/%d?prevValue=v2+value+%d", i, i), url.Values{"value": {"swapped"}})
	e.v2(fmt.Sprintf("v2 POST \"/1/queue\" value=`%d`", i), "POST", "/queue", url.Values{"value": {strconv.Itoa(i)}})
	id := int64(1000 + i)
	e.v3(fmt.Sprintf("lease_grant:{TTL:6000 ID:%d}", id), "lease/grant", map[string]any{"ID": id, "TTL": 6000})
	e.v3(fmt.Sprintf(`put:{key:"leased" value:"%d" lease:%d}`, i, id), "kv/put",
		map[string]any{"key": text("leased"), "value": text(strconv.Itoa(i)), "lease": id})
	if i%3 == 0 {
		e.v3(fmt.Sprintf(`delete_range:{key:"key-" range_end:%q}`, key), "kv/deleterange",
			map[string]any{"key": text("key-"), "range_end": text(key)})
		e.v2(fmt.Sprintf(`v2 DELETE "/1/dir/%d"`, i), "DELETE", fmt.Sprintf("/dir/%d", i), nil)
		e.v3(fmt.Sprintf("lease_revoke:{ID:%d}", id), "kv/lease/revoke", map[string]any{"ID": id})
	}
	if i == 7 {
		e.v3("compaction:{revision:5 physical:true}", "kv/compaction", map[string]any{"revision": 5, "physical": true})
	}
}

// waitForClusterVersion waits until etcd has decided on its cluster version, which it does in the background.
// Every later snapshot contains that version.
func (e *etcd) waitForClusterVersion() {
	request, err := http.NewRequest("GET", e.client+"/version", nil)
	require.NoError(e.t, err)
	decided := func() bool { return bytes.Contains(e.send(request), []byte(`"etcdcluster":"3.4.0"`)) }
	require.Eventually(e.t, decided, time.Minute, 10*time.Millisecond, "etcd has no cluster version")
}

// waitForSnapshots waits until the log records n snapshots. etcd saves snapshots in the background, and
// on a busy disk that can be long after it has responded to the requests.
func (e *etcd) waitForSnapshots(n int) {
	require.Eventually(e.t, func() bool {
		named, err := wal.ValidSnapshotEntries(quiet, filepath.Join(e.Dir, "member", "wal"))
		return err == nil && len(named) > n // The log also records the empty snapshot at index 0.
	}, time.Minute, 20*time.Millisecond, "etcd should have recorded %d snapshots", n)
}

// contents returns everything that clients can see of both stores.
func (e *etcd) contents() string {
	all := e.v3("", "kv/range", map[string]any{"key": text("\x00"), "range_end": text("\x00")})
	kvs, err := json.MarshalIndent(all["kvs"], "", " ")
	require.NoError(e.t, err)
	request, err := http.NewRequest("GET", e.client+"/v2/keys/?recursive=true&sorted=true", nil)
	require.NoError(e.t, err)
	return fmt.Sprintf("%s\n%s\nrevision %v\n", kvs, e.send(request), all["header"].(map[string]any)["revision"])
}

// applied returns the index of the last entry that the server has applied.
func (e *etcd) applied() uint64 {
	status := e.v3("", "maintenance/status", map[string]any{})
	index, err := strconv.ParseUint(status["raftAppliedIndex"].(string), 10, 64)
	require.NoError(e.t, err)
	return index
}

// etcdRun is the data directory of an etcd that has served v2 and v3 requests, taken snapshots, and
// stopped. With -etcd.megabytes, its log can have several segments.
type etcdRun struct {
	dir      string
	wrote    []string
	contents string
	applied  uint64
}

func runEtcd(t *testing.T) etcdRun {
	dir := filepath.Join(t.TempDir(), "data")
	e := startEtcd(t, dir, "--snapshot-count", "15")
	e.waitForClusterVersion()
	for i := range 12 {
		e.round(i)
	}
	megabyte := strings.Repeat("0123456789abcde\n", 1<<16)
	for i := range *etcdMegabytes {
		value := fmt.Sprint(i, " ", megabyte)
		e.v3(fmt.Sprintf(`put:{key:"big" value:%q}`, value), "kv/put",
			map[string]any{"key": text("big"), "value": text(value)})
		if i%16 == 15 {
			t.Logf("%d of %d MB", i+1, *etcdMegabytes)
		}
	}
	w := etcdRun{dir: dir, wrote: e.wrote, contents: e.contents(), applied: e.applied()}
	e.waitForSnapshots(4)
	e.Kill()
	return w
}

var (
	ownEntry      = regexp.MustCompile(`^(empty|v2 SYNC|v2 QGET|v2 PUT "/0/)`)
	requestHeader = regexp.MustCompile(` header:\{.*\}$`)
)

// requests describes the entries, except those that the server writes itself.
func requests(ents []raftpb.Entry) (all []string) {
	for _, e := range ents {
		description := singleSpaced(describeEntry(e))
		if e.Type == raftpb.EntryNormal && !ownEntry.MatchString(description) {
			all = append(all, requestHeader.ReplaceAllString(description, ""))
		}
	}
	return all
}

// Every write request that was sent to Debian's etcd must be found in its log, in order. The test reads the
// log from its beginning and then from each of its snapshots. Finally, the log's listing must have a line for
// each entry.
func TestDebianEtcdsLogIsReadCompletely(t *testing.T) {
	w := runEtcd(t)
	walDir, snapDir := filepath.Join(w.dir, "member", "wal"), filepath.Join(w.dir, "member", "snap")
	_, st, ents := readLog(t, walDir, walpb.Snapshot{})
	require.Equal(t, w.wrote, requests(ents))

	named, err := wal.ValidSnapshotEntries(quiet, walDir)
	require.NoError(t, err)
	named = named[1:] // The first record is that of the empty log.
	require.GreaterOrEqual(t, len(named), 4, "etcd should have saved several snapshots")
	for _, s := range named {
		file, err := snap.Read(filepath.Join(snapDir, snap.FileName(s.Term, s.Index)))
		require.NoError(t, err)
		require.Len(t, file.Metadata.ConfState.Voters, 1)
		require.Contains(t, string(file.Data), `"Value":"3.4.0"`, "the cluster version")
		_, _, after := readLog(t, walDir, s)
		require.Equal(t, ents[s.Index:], after, "from the snapshot of index %d", s.Index)
	}
	newest, err := snap.New(quiet, snapDir).LoadNewestAvailable(named)
	require.NoError(t, err)
	// etcd saves its snapshots concurrently, so on a slow disk the newest is not always the last in the log.
	highest := slices.MaxFunc(named, func(a, b walpb.Snapshot) int { return cmp.Compare(a.Index, b.Index) })
	require.Equal(t, highest.Index, newest.Metadata.Index)

	// The flag -etcd.megabytes adds large values, and every 64 MB of them fill another segment.
	require.GreaterOrEqual(t, countSegments(t, w.dir), 1+*etcdMegabytes/64)

	// The log must reach both the commit index and the last index that etcd applied.
	require.NoError(t, wal.CheckComplete(ents[len(ents)-1].Index, st.Commit, w.applied))
	var out strings.Builder
	require.NoError(t, dump(&out, w.dir))
	require.Equal(t, len(ents), strings.Count(out.String(), "  entry  "), "a line for each entry")
}

func countSegments(t *testing.T, dataDir string) int {
	segments, err := filepath.Glob(filepath.Join(dataDir, "member", "wal", "*.wal"))
	require.NoError(t, err)
	return len(segments)
}

func readLog(t *testing.T, dir string, from walpb.Snapshot) ([]byte, raftpb.HardState, []raftpb.Entry) {
	w, err := wal.Config{Logger: quiet}.Open(dir, from)
	require.NoError(t, err)
	defer w.Close()
	metadata, st, ents, err := w.ReadAll()
	require.NoError(t, err)
	return metadata, st, ents
}

// The test rewrites etcd's data directory with packages wal and snap, using segments of 1 KB. etcd must start
// on the result with the same v2 keys, v3 keys and revision, and must be able to keep writing to it.
func TestEtcdStartsOnALogThatWeRewrote(t *testing.T) {
	theirs := runEtcd(t)
	ours := filepath.Join(t.TempDir(), "data")
	copyWithOurWriters(t, filepath.Join(theirs.dir, "member"), filepath.Join(ours, "member"))
	require.Greater(t, countSegments(t, ours), 5, "the log should have many segments")

	e := startEtcd(t, ours, "--snapshot-count", "15")
	require.Equal(t, theirs.contents, e.contents())
	e.wrote = nil
	for i := range 5 {
		e.round(20 + i)
	}
	e.Kill()
	_, _, ents := readLog(t, filepath.Join(ours, "member", "wal"), walpb.Snapshot{})
	require.Equal(t, append(slices.Clone(theirs.wrote), e.wrote...), requests(ents))
}

func copyWithOurWriters(t *testing.T, from, to string) {
	require.NoError(t, os.MkdirAll(filepath.Join(to, "snap"), 0o700))
	files := snap.New(quiet, filepath.Join(to, "snap"))
	db, err := os.ReadFile(filepath.Join(from, "snap", "db"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(to, "snap", "db"), db, 0o600))

	metadata, _, _ := readLog(t, filepath.Join(from, "wal"), walpb.Snapshot{})
	w, err := wal.Config{Logger: quiet, SegmentBytes: 1024}.Create(filepath.Join(to, "wal"), metadata)
	require.NoError(t, err)
	defer w.Close()
	w.SetUnsafeNoFsync()
	var last walpb.Snapshot
	require.NoError(t, wal.Scan(quiet, filepath.Join(from, "wal"), func(_ wal.Location, rec walpb.Record) error {
		switch rec.Type {
		case wal.EntryType:
			var e raftpb.Entry
			require.NoError(t, e.Unmarshal(rec.Data))
			return w.Save(raftpb.HardState{}, []raftpb.Entry{e})
		case wal.StateType:
			var st raftpb.HardState
			require.NoError(t, st.Unmarshal(rec.Data))
			return w.Save(st, nil)
		case wal.SnapshotType:
			require.NoError(t, last.Unmarshal(rec.Data))
			if last.Index == 0 {
				return nil
			}
			s, err := snap.Read(filepath.Join(from, "snap", snap.FileName(last.Term, last.Index)))
			require.NoError(t, err)
			require.NoError(t, files.SaveSnap(*s))
			return w.SaveSnapshot(last)
		}
		return nil // the writer writes crc and metadata itself
	}))
}

// Package wal writes a log of many segments from scratch. etcd must find the member's identity and all
// keys in it.
func TestEtcdStartsOnOurLog(t *testing.T) {
	const node, cluster = 0xa11ce, 0xc1
	data := filepath.Join(t.TempDir(), "data")
	metadata := pb.Metadata{NodeID: node, ClusterID: cluster}.AppendTo(nil)
	w, err := wal.Config{Logger: quiet, SegmentBytes: 1024}.Create(filepath.Join(data, "member", "wal"), metadata)
	require.NoError(t, err)
	join := raftpb.ConfChange{NodeID: node, Context: fmt.Appendf(nil, `{"id":%d,"peerURLs":["http://127.0.0.1:1"],"name":"default"}`, node)}
	ents := []raftpb.Entry{{Type: raftpb.EntryConfChange, Term: 1, Index: 1, Data: join.AppendTo(nil)}}
	for i := uint64(2); i <= 200; i++ {
		r := pb.InternalRaftRequest{
			Header: &pb.RequestHeader{ID: i},
			Put:    &pb.PutRequest{Key: fmt.Appendf(nil, "k%03d", i), Value: bytes.Repeat([]byte{'v'}, 200)},
		}
		b, err := r.MarshalVTStrict()
		require.NoError(t, err)
		ents = append(ents, raftpb.Entry{Term: 1, Index: i, Data: b})
	}
	for i := range ents {
		require.NoError(t, w.Save(raftpb.HardState{Term: 1, Vote: node, Commit: uint64(i + 1)}, ents[i:i+1]))
	}
	require.NoError(t, w.Close())
	require.Greater(t, countSegments(t, data), 10)
	require.NoError(t, os.MkdirAll(filepath.Join(data, "member", "snap"), 0o700))

	e := startEtcd(t, data)
	all := e.v3("", "kv/range", map[string]any{"key": text("\x00"), "range_end": text("\x00")})

	// Entries 2 to 200 are 199 puts, and each of them raises the revision, which starts at 1.
	require.Equal(t, "199", all["count"], "%s", e.Log())
	require.Equal(t, "200", all["header"].(map[string]any)["revision"])
	require.Equal(t, strconv.Itoa(node), all["header"].(map[string]any)["member_id"])
	require.Equal(t, strconv.Itoa(cluster), all["header"].(map[string]any)["cluster_id"])
	e.round(0)
	e.Kill()
	readLog(t, filepath.Join(data, "member", "wal"), walpb.Snapshot{})
}
