package apply

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/v2store"
)

// Chapter 6 has a recording of curl requests to Debian's etcd 3.4.23. This file holds the tree that etcd
// saved partway through. The .jsonl file next to it has one step and its response on each line.
const recordedV2 = "../../ch06-storage/v2store/testdata/requests.json"

// v2Step is a request over HTTP, or an event that a watch receives.
type v2Step struct {
	Do, Key, Hear string
	Form          map[string]string
	Times         int
	Answer        struct {
		Status int
		Index  uint64
		Body   json.RawMessage
	}
}

// v2Response is the body of a recorded response, which is either an event or an error.
type v2Response struct {
	v2store.Event
	ErrorCode int
}

// TestV2EntriesMatchARecordingOfEtcd turns the recorded requests into entries, as the HTTP layer of etcd
// 3.4 does, and applies them. Every response, error and index must match the recording, and so must the
// tree that was saved partway through. That holds in every time zone, so members in different zones agree.
func TestV2EntriesMatchARecordingOfEtcd(t *testing.T) {
	defer func(local *time.Location) { time.Local = local }(time.Local)
	for zone, hours := range map[string]int{"UTC": 0, "Shanghai": 8, "New York": -5} {
		time.Local = time.FixedZone(zone, hours*3600)
		t.Run(zone, replayRecording)
	}
}

func replayRecording(t *testing.T) {
	saved, err := os.ReadFile(recordedV2)
	require.NoError(t, err)
	lines, err := os.ReadFile(recordedV2 + "l") // The .jsonl file has one recorded step per line.
	require.NoError(t, err)
	m := newV2Member(t)
	m.begin(saved)
	requests := 0
	for i, line := range bytes.Split(bytes.TrimSpace(lines), []byte("\n")) {
		var s v2Step
		require.NoError(t, json.Unmarshal(line, &s))
		place := "line " + strconv.Itoa(i+1)
		var recorded v2Response
		if len(s.Answer.Body) > 0 {
			require.NoError(t, json.Unmarshal(s.Answer.Body, &recorded), place)
		}
		m.setClock(recorded)
		switch {
		case s.Do == "SNAPSHOT":
			got, err := m.tree.Save()
			require.NoError(t, err)
			require.Equal(t, withoutCounts(saved), inUTC(t, withoutCounts(got)), place)
		case s.Hear != "" && recorded.Action == v2store.Expire && recorded.Index() > m.tree.Index():
			// A watch reported that a key expired, so etcd must have applied a SYNC entry at this point.
			m.do(&pb.Request{Method: "SYNC", Time: recorded.PrevNode.Expiration.UnixNano()})
			require.Equal(t, recorded.Index(), m.tree.Index(), place)
		case s.Do == "" || s.Form["wait"] == "true" || recorded.ErrorCode >= 200:
			// Watches produce no entry. Nor do requests that the HTTP layer refuses, with codes from 200 up.
		default:
			requests++
			m.replay(s, recorded, place)
		}
	}
	require.Greater(t, requests, 100)
}

// begin repeats what the recorded server wrote before its first request: the conf
// change of its one member, and two v2 requests of its own.
func (m *v2Member) begin(saved []byte) {
	var was struct {
		WatcherHub struct {
			EventHistory struct {
				Queue struct{ Events []v2store.Event }
			}
		}
	}
	require.NoError(m.t, json.Unmarshal(saved, &was))
	events := was.WatcherHub.EventHistory.Queue.Events
	m.addMember(events[0].Node)
	for _, e := range events[1:3] {
		res := m.do(&pb.Request{Method: "PUT", Path: e.Node.Key, Val: *e.Node.Value})
		require.Equal(m.t, Result{}, res, "these requests have no caller")
	}
	require.EqualValues(m.t, 3, m.tree.Index())
}

// setClock sets the member's clock to the time of a response, if the response has a node with both an
// expiration time and a TTL to compute it from.
func (m *v2Member) setClock(recorded v2Response) {
	for _, n := range []*v2store.NodeExtern{recorded.Node, recorded.PrevNode} {
		if n != nil && n.Expiration != nil {
			m.now = n.Expiration.Add(-time.Duration(n.TTL) * time.Second)
			return
		}
	}
}

// replay applies a recorded request, and checks that the response matches the recorded one.
func (m *v2Member) replay(s v2Step, recorded v2Response, place string) {
	r := entryOf(s, recorded)
	for range s.Times - 1 {
		require.NoError(m.t, m.do(r).Err, place)
	}
	res := m.do(r)
	var refusal *v2store.Error
	var answer any
	index, status := uint64(0), http.StatusOK
	if res.Err != nil {
		require.ErrorAs(m.t, res.Err, &refusal, place)
		index, status, answer = refusal.Index, refusal.StatusCode(), refusal
	} else {
		e := *res.Resp.(*v2store.Event)
		e.Refresh = false // responses do not include this flag
		index, answer = e.EtcdIndex, &e
		if e.IsCreated() {
			status = http.StatusCreated
		}
	}
	got, err := json.Marshal(answer)
	require.NoError(m.t, err)
	require.JSONEq(m.t, inOrder(s.Answer.Body, recorded), withoutPrefix(string(got)), place)
	require.Equal(m.t, s.Answer.Index, index, place)
	require.Equal(m.t, s.Answer.Status, status, place)
}

// entryOf returns the entry that an HTTP request turns into. A key's expiration time is taken from the
// recorded response, because the request has only a TTL.
func entryOf(s v2Step, recorded v2Response) *pb.Request {
	r := &pb.Request{
		Method: s.Do, Path: "/1" + s.Key, Val: s.Form["value"], PrevValue: s.Form["prevValue"],
		Dir: s.Form["dir"] == "true", Recursive: s.Form["recursive"] == "true",
	}
	if s.Do == http.MethodGet {
		r.Method = "QGET"
	}
	r.PrevIndex, _ = strconv.ParseUint(s.Form["prevIndex"], 10, 64)
	for name, field := range map[string]**bool{"prevExist": &r.PrevExist, "refresh": &r.Refresh} {
		if word := s.Form[name]; word != "" {
			*field = new(word == "true")
		}
	}
	if s.Form["ttl"] != "" && recorded.Node != nil && recorded.Node.Expiration != nil {
		r.Expiration = recorded.Node.Expiration.UnixNano()
	}
	return r
}

// inOrder returns a recorded response with its directory listings sorted. The recorded server sorted them
// only if the request asked for that.
func inOrder(body json.RawMessage, recorded v2Response) string {
	if recorded.Node == nil {
		return string(body)
	}
	var order func(n *v2store.NodeExtern)
	order = func(n *v2store.NodeExtern) {
		slices.SortFunc(n.Nodes, func(a, b *v2store.NodeExtern) int { return cmp.Compare(a.Key, b.Key) })
		for _, child := range n.Nodes {
			order(child)
		}
	}
	order(recorded.Node)
	out, err := json.Marshal(recorded.Event)
	if err != nil {
		return err.Error()
	}
	return string(out)
}

// withoutPrefix removes the /1 prefix from the paths in a response, as the HTTP layer does.
func withoutPrefix(answer string) string {
	return strings.NewReplacer(
		`"key":"/1",`, ``, `"cause":"/1",`, ``, // the root has no name
		`"key":"/1`, `"key":"`, `"cause":"/1`, `"cause":"`).Replace(answer)
}

// withoutCounts returns a saved tree without its statistics, because the recorded statistics include reads
// that did not go through the log.
func withoutCounts(saved []byte) string {
	tree, _, found := strings.Cut(string(saved), `"Stats":`)
	if !found {
		return ""
	}
	return tree
}

// inUTC converts the times in a saved tree to UTC. Like etcd, a member saves them in its own time zone.
func inUTC(t *testing.T, tree string) string {
	withOffset := regexp.MustCompile(`[\d-]+T[\d:.]+[+-]\d\d:\d\d`)
	return withOffset.ReplaceAllStringFunc(tree, func(text string) string {
		instant, err := time.Parse(time.RFC3339Nano, text)
		require.NoError(t, err)
		return instant.UTC().Format(time.RFC3339Nano)
	})
}
