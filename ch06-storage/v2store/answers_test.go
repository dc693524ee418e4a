package v2store

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The files in testdata were recorded from Debian's etcd 3.4.23. requests.jsonl holds requests to
// /v2/keys and their responses, one per line. requests.json is the data of a Raft snapshot that the
// same etcd took partway through. record_test.go repeats the requests with the installed etcd.
// members.json is the data of a snapshot from another cluster, whose membership has changed.
const (
	conversationFile = "testdata/requests.jsonl"
	savedFile        = "testdata/requests.json"
)

// step is one line of requests.jsonl: a request, or the next event of an earlier watch.
type step struct {
	Why   string            `json:"why,omitempty"`
	Do    string            `json:"do,omitempty"` // an HTTP method, or SNAPSHOT
	Key   string            `json:"key,omitempty"`
	Form  map[string]string `json:"form,omitempty"`
	Times int               `json:"times,omitempty"` // how often to send it; only the last response is compared
	As    string            `json:"as,omitempty"`    // name for the watch that the request starts
	Hear  string            `json:"hear,omitempty"`  // name of a watch whose next event is expected
	End   string            `json:"end,omitempty"`   // name of a watch that is expected to have ended
	// Differs says why this store behaves differently from etcd 3.4.
	Differs string  `json:"differs,omitempty"`
	Answer  *answer `json:"answer,omitempty"`
}

// answer is a response from etcd.
type answer struct {
	Status int             `json:"status,omitempty"`
	Index  uint64          `json:"index,omitempty"` // X-Etcd-Index
	Body   json.RawMessage `json:"body,omitempty"`
}

func readConversation(t *testing.T) (steps []step) {
	f, err := os.Open(conversationFile)
	require.NoError(t, err)
	defer f.Close()
	lines := bufio.NewReader(f)
	for {
		line, err := lines.ReadBytes('\n')
		if err == io.EOF {
			require.Greater(t, len(steps), 100)
			return steps
		}
		require.NoError(t, err)
		var s step
		require.NoError(t, json.Unmarshal(line, &s), string(line))
		steps = append(steps, s)
	}
}

// TestResponsesAndHistoryMatchEtcd sends the recorded requests to this store. Every response must be
// the same as etcd's, including error texts and indexes. So must every watch event, and the tree and
// history at the time of the snapshot.
func TestResponsesAndHistoryMatchEtcd(t *testing.T) {
	saved, err := os.ReadFile(savedFile)
	require.NoError(t, err)
	r := &replay{T: t, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), watches: make(map[string]Watcher)}
	r.store = newStore(func() time.Time { return r.now }, "/0", "/1")
	replayInternalWrites(t, r.store, saved)
	for i, s := range readConversation(t) {
		place := "line " + strconv.Itoa(i+1) + " of " + conversationFile
		switch {
		case s.Differs != "": // etcd sent an event twice here, but this store must send it only once.
			e, _ := receive(r.watches[s.Hear])
			require.Nil(t, e, "%s: %s", place, s.Differs)
		case s.Do == "SNAPSHOT":
			got, err := r.store.Save()
			require.NoError(t, err)
			require.Equal(t, string(beforeStats(saved)), string(beforeStats(got)))
		case s.Do != "": // The request is sent s.Times times, and the last response is compared.
			for range s.Times - 1 {
				_, err := do(r.store, s, time.Time{})
				require.NoError(t, err, place)
			}
			r.request(s, place)
		case s.Hear != "": // The watch with this name must get the recorded event.
			r.compareEvent(s, place)
		case s.End != "": // The watch with this name must have ended.
			_, open := receive(r.watches[s.End])
			require.False(t, open, "%s: %s still waits", place, s.End)
		}
	}
}

// replay is a store that receives the requests at the times when they were recorded.
type replay struct {
	*testing.T
	store   *store
	now     time.Time
	watches map[string]Watcher
}

// recorded holds the parts of a response that the replay needs: its error and its nodes.
type recorded struct {
	ErrorCode int         `json:"errorCode"`
	Cause     string      `json:"cause"`
	Node      *NodeExtern `json:"node"`
	PrevNode  *NodeExtern `json:"prevNode"`
}

// setClock sets the clock to the time of the response, which it derives from a node's expiry time and
// remaining TTL.
func (r *replay) setClock(was recorded) {
	for _, n := range []*NodeExtern{was.Node, was.PrevNode} {
		if n != nil && n.Expiration != nil {
			r.now = n.Expiration.Add(-time.Duration(n.TTL) * time.Second)
			return
		}
	}
}

func (r *replay) request(s step, place string) {
	var was recorded
	if len(s.Answer.Body) > 0 {
		require.NoError(r, json.Unmarshal(s.Answer.Body, &was), place)
	}
	r.setClock(was)
	var e *Event
	var err error
	switch {
	// The HTTP layer reports these errors without calling the store.
	case was.ErrorCode >= 200 && was.ErrorCode != EcodeEventIndexCleared:
		err = NewError(was.ErrorCode, was.Cause, 0)
	case s.Form["wait"] == "true":
		var w Watcher
		since, _ := strconv.ParseUint(s.Form["waitIndex"], 10, 64)
		w, err = r.store.Watch("/1"+s.Key, s.Form["recursive"] == "true", s.Form["stream"] == "true", since)
		if err == nil {
			r.watches[s.As] = w
			require.Equal(r, s.Answer.Index, w.StartIndex(), place)
			return
		}
	default:
		var expires time.Time
		if s.Form["ttl"] != "" && was.Node != nil && was.Node.Expiration != nil {
			expires = *was.Node.Expiration
		}
		e, err = do(r.store, s, expires)
	}
	r.compare(s, e, err, place)
}

// compareEvent compares the next event of a watch with the recorded one. If there is no event yet, it first
// expires the node that the recorded event is about.
func (r *replay) compareEvent(s step, place string) {
	var was recorded
	require.NoError(r, json.Unmarshal(s.Answer.Body, &was), place)
	e, _ := receive(r.watches[s.Hear])
	if e == nil && was.PrevNode != nil && was.PrevNode.Expiration != nil {
		r.setClock(was)
		r.store.DeleteExpiredKeys(*was.PrevNode.Expiration)
		e, _ = receive(r.watches[s.Hear])
	}
	require.NotNil(r, e, "%s: there is no event", place)
	got := answered(e, nil)
	require.JSONEq(r, string(s.Answer.Body), got, place)
}

func (r *replay) compare(s step, e *Event, err error, place string) {
	var refusal *Error
	index, status := uint64(0), http.StatusOK
	if err != nil {
		require.ErrorAs(r, err, &refusal, place)
		index, status = refusal.Index, refusal.StatusCode()
	} else {
		index = e.EtcdIndex
		if e.IsCreated() {
			status = http.StatusCreated
		}
	}
	require.JSONEq(r, sorted(s.Answer.Body), answered(e, err), place)
	require.Equal(r, s.Answer.Index, index, place)
	require.Equal(r, s.Answer.Status, status, place)
}

// sorted returns the JSON of a response with its directory listings sorted. etcd sorts them only if the
// request asks for it.
func sorted(body json.RawMessage) string {
	var e Event
	if err := json.Unmarshal(body, &e); err != nil || e.Node == nil {
		return string(body)
	}
	sortNodes(e.Node)
	return outcome(&e, nil)
}

func sortNodes(n *NodeExtern) {
	slices.SortFunc(n.Nodes, func(a, b *NodeExtern) int { return cmp.Compare(a.Key, b.Key) })
	for _, child := range n.Nodes {
		sortNodes(child)
	}
}

// do executes a v2 request like the HTTP layer.
func do(s *store, r step, expires time.Time) (*Event, error) {
	key, value, dir := "/1"+r.Key, r.Form["value"], r.Form["dir"] == "true"
	opts := TTLOptionSet{ExpireTime: expires, Refresh: r.Form["refresh"] == "true"}
	prevValue := r.Form["prevValue"]
	prevIndex, _ := strconv.ParseUint(r.Form["prevIndex"], 10, 64)
	compares := prevValue != "" || prevIndex != 0
	switch {
	case r.Do == "GET":
		return s.Get(key, r.Form["recursive"] == "true")
	case r.Do == "POST":
		return s.Create(key, dir, value, true, opts)
	case r.Do == "DELETE" && compares:
		return s.CompareAndDelete(key, prevValue, prevIndex)
	case r.Do == "DELETE":
		return s.Delete(key, dir, r.Form["recursive"] == "true")
	case r.Form["prevExist"] == "false":
		return s.Create(key, dir, value, false, opts)
	case compares:
		return s.CompareAndSwap(key, prevValue, prevIndex, value, opts)
	case r.Form["prevExist"] == "true":
		return s.Update(key, value, opts)
	default:
		return s.Set(key, dir, value, opts)
	}
}

// replayInternalWrites repeats the three writes that the server made before the first request. They
// store its member, the member's attributes and the cluster version.
func replayInternalWrites(t *testing.T, s *store, saved []byte) {
	var was store
	require.NoError(t, json.Unmarshal(saved, &was))
	for _, e := range was.WatcherHub.EventHistory.Queue.Events[:3] {
		require.True(t, strings.HasPrefix(e.Node.Key, "/0/"), e.Node.Key)
		var err error
		if e.Action == Create {
			_, err = s.Create(e.Node.Key, false, *e.Node.Value, false, TTLOptionSet{})
		} else {
			_, err = s.Set(e.Node.Key, false, *e.Node.Value, TTLOptionSet{})
		}
		require.NoError(t, err)
	}
}

// beforeStats returns a saved store without its statistics, because the recorded statistics include
// reads made by the HTTP layer.
func beforeStats(saved []byte) []byte {
	i := bytes.LastIndex(saved, []byte(`"Stats":`))
	if i < 0 {
		return nil
	}
	return saved[:i]
}
