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
	"insideetcd/final/localcluster"
)

// moment is the cluster at one time. It does not change once it is in the history.
type moment struct {
	At      int64    `json:"at"`     // milliseconds since 1970
	Leader  string   `json:"leader"` // that a connected majority follows; "": none
	Term    uint64   `json:"term"`   // of that leader
	Members []member `json:"members"`
	Looked  bool     `json:"looked"` // inside the members: a page was open
	Locked  bool     `json:"locked"` // authentication is on, so they tell nothing
}

type member struct {
	Name    string             `json:"name"`
	State   localcluster.State `json:"state"`
	Cut     bool               `json:"cut"`
	Role    string             `json:"role"` // one of roles, or of the constants below
	Term    uint64             `json:"term"`
	Follows string             `json:"follows"`
	Commit  uint64             `json:"commit"`
	Match   uint64             `json:"match"`  // as the leader knows it
	Inside  *state             `json:"inside"` // nil if it has not told it

	id ids.ID
}

// The roles that raft does not have.
const (
	down       = "down"
	silent     = "silent"     // it runs, and does not answer
	leaderless = "leaderless" // Status does not tell a candidate from a follower that knows no leader
)

// newMoment builds a moment from the members' statuses, which every etcd reports.
func newMoment(all []memberStatus, now time.Time) moment {
	m := moment{At: now.UnixMilli()}
	m.Leader, m.Term = leaderOf(connected(all))
	for _, a := range all {
		one := member{Name: a.name, State: a.state, Cut: a.cut, Role: roleOf(a), Term: a.Term, Commit: a.Commit, id: a.id}
		if at := slices.IndexFunc(all, func(b memberStatus) bool { return b.id == a.Leader }); at >= 0 {
			one.Follows = all[at].name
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

func (m member) answers() bool { return m.Role != down && m.Role != silent }

// holders returns the members that are known to have an entry, which was committed at some time.
func (m moment) holders(index, term uint64) (names []string) {
	isIt := func(e entry) bool { return e.Index == index && e.Term == term }
	for _, one := range m.Members {
		if index > 0 && (one.Commit >= index || one.Inside != nil && slices.ContainsFunc(one.Inside.Entries, isIt)) {
			names = append(names, one.Name)
		}
	}
	return names
}

// lookInside adds what the members tell at statePath.
func (m *moment) lookInside(ctx context.Context, c *localcluster.Cluster) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	codes := make([]int, len(m.Members))
	var asking sync.WaitGroup
	for i := range m.Members {
		if one := &m.Members[i]; one.answers() {
			asking.Go(func() { one.Inside, codes[i] = ask[state](ctx, c.Member(one.Name).ClientURL+statePath) })
		}
	}
	asking.Wait()
	m.Looked, m.Locked = true, slices.Contains(codes, http.StatusUnauthorized)
	leader := slices.IndexFunc(m.Members, func(one member) bool { return one.Name == m.Leader && one.Inside != nil })
	for i := range m.Members {
		one := &m.Members[i]
		if one.Inside != nil {
			one.Role, one.Term, one.Commit = cmp.Or(one.Inside.Role, silent), one.Inside.Term, one.Inside.Commit // no role: it is stopping
		}
		if leader >= 0 && i != leader {
			one.Match = m.Members[leader].Inside.Match[one.id]
		}
	}
}

// ask returns what a member tells at a URL, or nil; and the HTTP status, or 0.
func ask[T any](ctx context.Context, url string) (told *T, code int) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, 0
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, 0
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body) // to its end, so that the connection is used again
	if err != nil || response.StatusCode != http.StatusOK || json.Unmarshal(body, &told) != nil {
		return nil, response.StatusCode
	}
	return told, response.StatusCode
}

const (
	remembered = time.Minute
	pageGone   = 2 * time.Second // after its last request
	mostWays   = 20
)

// history has the moments of the last minute, and the last requests that were followed. All pages read the same.
type history struct {
	mu      sync.Mutex
	moments []moment // the oldest first
	ways    []way
	asked   time.Time
}

func (h *history) addWay(w way) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ways = append(h.ways[max(0, len(h.ways)+1-mostWays):], w)
}

// way returns the request that was sent at a time. It has no hops if it is not remembered.
func (h *history) way(at int64) way {
	h.mu.Lock()
	defer h.mu.Unlock()
	if i := slices.IndexFunc(h.ways, func(w way) bool { return w.at() == at }); i >= 0 {
		return h.ways[i]
	}
	return way{}
}

// add keeps a moment. A member that does not answer has the term and the log that it told last.
func (h *history) add(m moment) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range m.Members {
		if one := &m.Members[i]; !one.answers() && len(h.moments) > 0 {
			before := h.moments[len(h.moments)-1].Members[i]
			one.Term, one.Commit, one.Inside = before.Term, before.Commit, before.Inside
		}
	}
	h.moments = append(h.moments, m)
	for m.At-h.moments[0].At > remembered.Milliseconds() {
		h.moments = h.moments[1:]
	}
}

// read returns the moments to a page.
func (h *history) read(now time.Time) []moment {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.asked = now
	return h.moments
}

// isWanted reports whether a page is open. If none is, no member is asked for more than its status.
func (h *history) isWanted(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return now.Sub(h.asked) < pageGone
}

// momentAt returns the last moment that is not after a time, or the first.
func momentAt(all []moment, at int64) moment {
	for _, m := range slices.Backward(all) {
		if m.At <= at {
			return m
		}
	}
	return all[0]
}
