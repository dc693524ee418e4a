package main

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/final/cmd/cluster/inside"
	"insideetcd/final/localcluster"
)

// A moment is the state of the cluster at one point in time. A moment never changes once it
// has been added to the [history].
type moment struct {
	At      int64    `json:"at"`     // in milliseconds since 1970
	Leader  string   `json:"leader"` // the leader that a connected majority follows, or ""
	Term    uint64   `json:"term"`   // the leader's term
	Members []member `json:"members"`
	Looked  bool     `json:"looked"` // whether lookInside was called, which happens only while a web page is open
	Locked  bool     `json:"locked"` // whether a member withheld its internal state because authentication is enabled
}

// A member is the state of one member of the cluster at one point in time; see [moment].
type member struct {
	Name    string             `json:"name"`
	State   localcluster.State `json:"state"`
	Cut     bool               `json:"cut"`  // whether the member is partitioned from the others
	Role    string             `json:"role"` // a Raft role, or one of the constants down, silent and leaderless
	Term    uint64             `json:"term"`
	Follows string             `json:"follows"` // the leader, as far as this member knows
	Commit  uint64             `json:"commit"`
	Match   uint64             `json:"match"`  // the member's match index, according to the leader
	Inside  *inside.State      `json:"inside"` // the member's internal state, or nil if it has not reported any

	id ids.ID
}

// These values of member.Role are used in addition to Raft's roles.
const (
	down       = "down"
	silent     = "silent"     // the process is running, but does not respond
	leaderless = "leaderless" // a candidate or a follower without a leader; the status does not say which
)

// newMoment builds a [moment] from the members' Raft statuses. It uses only information that every implementation
// of etcd reports.
func newMoment(all []memberStatus, now time.Time) moment {
	m := moment{At: now.UnixMilli()}
	m.Leader, m.Term = leaderOf(connected(all))
	for _, s := range all {
		one := member{
			Name:   s.name,
			State:  s.state,
			Cut:    s.cut,
			Role:   roleOf(s),
			Term:   s.Term,
			Commit: s.Commit,
			id:     s.id,
		}
		if i := slices.IndexFunc(all, func(other memberStatus) bool { return other.id == s.Leader }); i >= 0 {
			one.Follows = all[i].name
		}
		m.Members = append(m.Members, one)
	}
	return m
}

func roleOf(a memberStatus) string {
	switch {
	case a.state != localcluster.Running:
		return down
	case a.err != nil:
		return silent
	case a.Leader == a.id:
		return "leader"
	case a.Leader == 0:
		return leaderless
	}
	return "follower"
}

func (m member) responds() bool { return m.Role != down && m.Role != silent }

// holders returns the names of the members that are known to have the log entry with the given index and
// term, or nil if index is 0. The entry must be committed, because holders assumes that any member whose
// commit index has reached index has the entry.
func (m moment) holders(index, term uint64) (names []string) {
	if index == 0 {
		return nil
	}

	matches := func(e inside.Entry) bool { return e.Index == index && e.Term == term }
	for _, one := range m.Members {
		inLog := one.Inside != nil && slices.ContainsFunc(one.Inside.Entries, matches)
		if one.State != removed && (inLog || one.Commit >= index) {
			names = append(names, one.Name)
		}
	}
	return names
}

// lookInside asks all responsive members for their internal state, and adds it to the moment.
func (m *moment) lookInside(ctx context.Context, c *localcluster.Cluster) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	codes := make([]int, len(m.Members))
	var requests sync.WaitGroup
	for i := range m.Members {
		if one := &m.Members[i]; one.responds() {
			url := c.Member(one.Name).ClientURL + inside.StatePath
			requests.Go(func() { one.Inside, codes[i] = getJSON[inside.State](ctx, url) })
		}
	}
	requests.Wait()
	m.Looked = true
	m.Locked = slices.Contains(codes, http.StatusUnauthorized)

	leader := slices.IndexFunc(m.Members, func(one member) bool { return one.Name == m.Leader && one.Inside != nil })
	for i := range m.Members {
		one := &m.Members[i]
		if one.Inside != nil {
			one.Role = cmp.Or(one.Inside.Role, silent) // a member that is shutting down has no role
			one.Term = one.Inside.Term
			one.Commit = one.Inside.Commit
		}
		if leader >= 0 && i != leader {
			one.Match = m.Members[leader].Inside.Match[one.id]
		}
	}
}

// getJSON fetches a URL and decodes the JSON response. The result is nil if either step fails. code is the HTTP
// status code, or 0 if there was no response at all.
func getJSON[T any](ctx context.Context, url string) (result *T, code int) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, 0
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, 0
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body) // read it all, so that the connection can be reused
	if err != nil || response.StatusCode != http.StatusOK {
		return nil, response.StatusCode
	}
	if err := json.Unmarshal(body, &result); err != nil {
		return nil, response.StatusCode
	}
	return result, response.StatusCode
}

const (
	historyLength = time.Minute
	pageTimeout   = 2 * time.Second // a web page is assumed to be closed if it has sent no request for this long
	maxTraces     = 20
)

// A history holds the states of the cluster during the last minute, and the most recent request traces. It is
// shared by all open web pages, and is safe for concurrent use.
type history struct {
	mu       sync.Mutex
	moments  []moment // oldest first
	traces   []requestTrace
	lastRead time.Time

	// lastInside maps the name of each member to the last *inside.State that it reported.
	lastInside sync.Map
}

// saveInside asks a member that is about to be stopped for its internal state. Otherwise, a web page that is
// opened later could not show the member's log, because logs are polled only while a page is open.
func (h *history) saveInside(ctx context.Context, m *localcluster.Member) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	if state, _ := getJSON[inside.State](ctx, m.ClientURL+inside.StatePath); state != nil {
		h.lastInside.Store(m.Name, state)
	}
}

// addTrace records a trace. If the history then holds too many traces, addTrace drops the oldest.
func (h *history) addTrace(t requestTrace) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.traces = append(h.traces, t)
	if len(h.traces) > maxTraces {
		h.traces = h.traces[1:]
	}
}

// traceAt returns the trace of the request that was sent at the given time. If there is no such trace, it
// returns the zero requestTrace.
func (h *history) traceAt(at int64) requestTrace {
	h.mu.Lock()
	defer h.mu.Unlock()
	if i := slices.IndexFunc(h.traces, func(t requestTrace) bool { return t.at() == at }); i >= 0 {
		return h.traces[i]
	}
	return requestTrace{}
}

// add records the state of the cluster at one moment, and drops the moments that are too old. For a member that
// did not respond, add carries over the term and the log that the member last reported. A removed member stays
// removed, even if no other member is left to confirm that.
func (h *history) add(m moment) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range m.Members {
		one := &m.Members[i]
		if !one.responds() && len(h.moments) > 0 {
			before := h.moments[len(h.moments)-1].Members[i]
			one.Term, one.Commit = before.Term, before.Commit
			if one.Role == down && before.State == removed {
				one.State = removed
			}
		}

		last, isKnown := h.lastInside.Load(one.Name)
		switch {
		case m.Locked:
			h.lastInside.Clear()
		case one.Inside != nil:
			h.lastInside.Store(one.Name, one.Inside)
		case isKnown && m.Looked:
			one.Inside = last.(*inside.State)
			one.Commit = max(one.Commit, one.Inside.Commit)
		}
	}

	h.moments = append(h.moments, m)
	for m.At-h.moments[0].At > historyLength.Milliseconds() {
		h.moments = h.moments[1:]
	}
}

// read returns the recorded states of the cluster, oldest first. It also notes that a web page is open; see
// [history.isWanted].
func (h *history) read(now time.Time) []moment {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastRead = now
	return h.moments
}

// isWanted reports whether a web page has read the history recently. If not, the caller can skip asking
// the members for their logs and keys.
func (h *history) isWanted(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return now.Sub(h.lastRead) < pageTimeout
}

// momentAt returns the last moment at or before the given time. If all moments are later than that, it returns
// the oldest.
func momentAt(all []moment, at int64) moment {
	for _, m := range slices.Backward(all) {
		if m.At <= at {
			return m
		}
	}
	return all[0]
}
