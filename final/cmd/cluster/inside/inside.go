// Package inside lets a member show the cluster command what etcd's APIs do not: the end of its log, the recent
// history of a few keys, and the steps of a request. Its handlers run within the member, on the client port.
package inside

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/trace/trail"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/etcdserver"
)

// These are the URL paths at which a member exposes its internals; see [Handler].
const (
	StatePath = etcdhttp.InsidePath + "state"
	TrailPath = etcdhttp.InsidePath + "trace"
)

// Handler serves both paths for this project's server. It never changes the member's state, and does no work
// between requests.
func Handler(s *etcdserver.EtcdServer, hops *trail.Recorder) http.Handler {
	reader := &stateReader{server: s}
	mux := http.NewServeMux()
	mux.Handle(TrailPath, trailHandler(hops))
	mux.Handle(StatePath, StateHandler(reader.read))
	return mux
}

// StateHandler returns a handler for [StatePath] that responds with the result of read.
func StateHandler(read func(context.Context) State) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(read(r.Context())) // fails only if the client has disconnected
	}
}

// These constants limit how long one trace may last, and how many hops (steps of a request) it may report.
const (
	trailTime = 10 * time.Second
	trailHops = 10_000
)

// trailHandler returns a handler that streams this member's hops as JSON, one per line. A hop is one step
// that a request takes through the server, and contains no keys or values. The stream ends when the client
// disconnects, when trailTime has passed, or when trailHops hops have been sent.
func trailHandler(r *trail.Recorder) http.Handler {
	return etcdhttp.OnlyGET(func(w http.ResponseWriter, request *http.Request) {
		hops, end, ok := r.Open(trailHops)
		if !ok {
			http.Error(w, "another trace is already in progress", http.StatusConflict)
			return
		}
		defer end()

		// Send the header now, because the client waits for the header before sending the request to be traced.
		flush := http.NewResponseController(w).Flush
		if flush() != nil {
			return
		}
		timeout := time.After(trailTime)
		lines := json.NewEncoder(w)
		for range trailHops {
			select {
			case h := <-hops:
				if lines.Encode(h) != nil || flush() != nil {
					return
				}
			case <-timeout:
				return
			case <-request.Context().Done():
				return
			}
		}
	})
}

// A State is what a member reports at StatePath: its Raft status, the end of its log, and a few keys.
type State struct {
	Role     string            `json:"role"`
	Term     uint64            `json:"term"`
	Commit   uint64            `json:"commit"`
	Timer    float64           `json:"timer"`    // the fraction of the election timeout that remains
	Snapshot uint64            `json:"snapshot"` // the index of the last entry that was compacted
	Entries  []Entry           `json:"entries"`
	Match    map[ids.ID]uint64 `json:"match,omitempty"` // each member's match index; only on the leader
	Keyspace Keyspace          `json:"keyspace"`
}

// An Entry summarizes a Raft entry that is on the member's disk.
type Entry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Text  string `json:"text"` // a short description, such as "put a"

	keys [][]byte // the keys that the entry may change
}

var roles = map[raft.StateType]string{
	raft.StateFollower:     "follower",
	raft.StatePreCandidate: "pre-candidate",
	raft.StateCandidate:    "candidate",
	raft.StateLeader:       "leader",
}

// A stateReader collects a member's internal state. Log entries and values can be megabytes long, so
// the stateReader reuses whatever has not changed since its last read.
type stateReader struct {
	server *etcdserver.EtcdServer
	mu     sync.Mutex
	last   State
}

// read returns the member's current state.
func (r *stateReader) read(ctx context.Context) State {
	r.mu.Lock()
	defer r.mu.Unlock()
	status := r.server.RaftStatus()
	storage := r.server.RaftStorage()
	first, _ := storage.FirstIndex() // a MemoryStorage never fails

	// Read the revision before the log, so that s.Entries includes the entry that created the revision.
	store := r.server.KV()
	revision := store.Rev()
	s := State{
		Role:     roles[status.RaftState],
		Term:     status.Term,
		Commit:   status.Commit,
		Timer:    1 - float64(status.ElectionElapsed)/float64(max(1, status.ElectionTimeout)),
		Snapshot: first - 1,
		Entries:  lastEntries(storage, r.last.Entries),
		Match:    map[ids.ID]uint64{},
		Keyspace: r.last.Keyspace,
	}
	for id, progress := range status.Progress {
		s.Match[ids.ID(id)] = progress.Match
	}
	if revision != s.Keyspace.Revision || store.FirstRev() > s.Keyspace.From {
		s.Keyspace = newKeyspace(store, revision, s.Entries)
	}
	r.last = s

	if status.RaftState == raft.StateLeader { // only the leader knows when a lease expires
		s.Keyspace.Keys = withTTLs(ctx, r.server, s.Keyspace.Keys)
	}
	return s
}

// MaxEntries limits the number of entries in a [State].
const MaxEntries = 40

// lastEntries summarizes the last MaxEntries entries of the log. If known already has the summary of an
// entry, lastEntries reuses it instead of decoding the entry again.
func lastEntries(storage *raft.MemoryStorage, known []Entry) []Entry {
	first, _ := storage.FirstIndex()
	last, _ := storage.LastIndex()
	after := max(first-1, last-min(last, MaxEntries))
	saved, _ := storage.EntriesAfter(after) // empty if a compaction has just removed those entries

	entries := []Entry{}
	for _, e := range saved[max(0, len(saved)-MaxEntries):] {
		if i := slices.IndexFunc(known, func(k Entry) bool { return k.Index == e.Index && k.Term == e.Term }); i >= 0 {
			entries = append(entries, known[i])
		} else {
			text, keys := explain(e)
			entries = append(entries, Entry{Index: e.Index, Term: e.Term, Text: text, keys: keys})
		}
	}
	return entries
}

// explain describes what a log entry does, and returns the keys that the entry may change. For most kinds of
// request, the description is just the name of the kind, so that the description can never
// reveal a password or a token.
func explain(e raftpb.Entry) (text string, keys [][]byte) {
	if e.Type != raftpb.EntryNormal {
		return "conf change", nil
	}
	if len(e.Data) == 0 {
		return "no-op", nil
	}

	r, v2, err := pb.DecodeRaftEntry(e.Data)
	switch {
	case err != nil:
		return "?", nil
	case v2 != nil && strings.HasSuffix(v2.Path, "/attributes"): // a starting member publishes its name and URLs
		return "publish", nil
	case v2 != nil:
		return "v2 " + Printable([]byte(strings.ToLower(v2.Method)+" "+v2.Path)), nil
	case r.Put != nil:
		return "put " + Printable(r.Put.Key), [][]byte{r.Put.Key}
	case r.DeleteRange != nil:
		return "del " + Printable(r.DeleteRange.Key), [][]byte{r.DeleteRange.Key}
	case r.Txn != nil:
		for _, op := range slices.Concat(r.Txn.Success, r.Txn.Failure) {
			// At most one of the two getters returns a key.
			keys = append(keys, slices.Concat(op.GetRequestPut().GetKey(), op.GetRequestDeleteRange().GetKey()))
		}
		return "txn", keys
	default:
		return nameOf(r), nil
	}
}

// nameOf returns the kind of a request, such as "lease grant". It uses the name of the field that is set.
func nameOf(r *pb.InternalRaftRequest) (name string) {
	r.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		if field.Message() != nil && field.Name() != "header" {
			name = strings.ReplaceAll(string(field.Name()), "_", " ")
		}
		return true
	})
	return name
}

// maxTextBytes is the length at which a key or a value is truncated for display.
const maxTextBytes = 80

// Printable returns the beginning of data as text. It escapes any byte that is not part of a printable
// character or a space, for example as \xff.
func Printable(data []byte) string { return PrintableUpTo(data, maxTextBytes) }

// PrintableUpTo is like [Printable], but truncates the text after about limit bytes.
func PrintableUpTo(data []byte, limit int) string {
	var text strings.Builder
	for len(data) > 0 && text.Len() < limit {
		r, size := utf8.DecodeRune(data)
		if r != utf8.RuneError && unicode.IsGraphic(r) {
			text.WriteRune(r)
		} else {
			fmt.Fprintf(&text, `\x%02x`, data[0])
			size = 1
		}
		data = data[size:]
	}
	if len(data) > 0 {
		text.WriteString("…")
	}
	return text.String()
}
