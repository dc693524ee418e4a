// Package stats collects statistics about the messages between members. The v2 API serves them at
// /v2/stats/self and /v2/stats/leader, as JSON that uses the same names and units as etcd's. All types
// are safe for concurrent use.
package stats

import (
	"encoding/json"
	"math"
	"sync"
	"time"
)

// LeaderStats holds a leader's statistics about each of its followers.
type LeaderStats struct {
	mu        sync.Mutex
	leader    string
	followers map[string]*FollowerStats
}

// NewLeaderStats returns empty statistics for the member with the given hexadecimal ID.
func NewLeaderStats(id string) *LeaderStats {
	return &LeaderStats{leader: id, followers: map[string]*FollowerStats{}}
}

// Follower returns the statistics for the given member, creating them if necessary.
func (ls *LeaderStats) Follower(id string) *FollowerStats {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	fs := ls.followers[id]
	if fs == nil {
		fs = &FollowerStats{}
		fs.latency.Minimum = math.MaxInt64 + 1.0 // 2^63, which is larger than any real latency
		ls.followers[id] = fs
	}
	return fs
}

// Forget discards the statistics for a member that has left the cluster.
func (ls *LeaderStats) Forget(id string) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	delete(ls.followers, id)
}

// JSON returns the response body for /v2/stats/leader.
func (ls *LeaderStats) JSON() []byte {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	b, err := json.Marshal(struct {
		Leader    string                    `json:"leader"`
		Followers map[string]*FollowerStats `json:"followers"`
	}{ls.leader, ls.followers})
	if err != nil {
		panic("stats: unexpected error from json.Marshal: " + err.Error())
	}
	return b
}

// FollowerStats counts the MsgApps sent to one follower, and records how long they took to send.
type FollowerStats struct {
	mu         sync.Mutex
	latency    latency
	count      counts
	sumSquares float64 // the sum of the squared latencies, for the standard deviation
}

// latency summarizes the time taken to send messages, in milliseconds.
type latency struct {
	Current           float64 `json:"current"`
	Average           float64 `json:"average"`
	StandardDeviation float64 `json:"standardDeviation"`
	Minimum           float64 `json:"minimum"`
	Maximum           float64 `json:"maximum"`
}

type counts struct {
	Fail    uint64 `json:"fail"`
	Success uint64 `json:"success"`
}

// Succ counts a message that was sent successfully, and adds its latency d to the statistics.
func (fs *FollowerStats) Succ(d time.Duration) {
	fs.mu.Lock()
	defer fs.mu.Unlock()

	ms := float64(d) / float64(time.Millisecond)
	n := float64(fs.count.Success)
	total := n*fs.latency.Average + ms
	fs.sumSquares += ms * ms
	fs.count.Success++

	l := &fs.latency
	l.Current, l.Average = ms, total/(n+1)
	l.Minimum, l.Maximum = min(l.Minimum, ms), max(l.Maximum, ms)
	l.StandardDeviation = math.Sqrt(max(0, fs.sumSquares/(n+1)-l.Average*l.Average))
}

// Fail counts a message that could not be sent.
func (fs *FollowerStats) Fail() {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.count.Fail++
}

// MarshalJSON implements json.Marshaler.
func (fs *FollowerStats) MarshalJSON() ([]byte, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return json.Marshal(struct {
		Latency latency `json:"latency"`
		Counts  counts  `json:"counts"`
	}{fs.latency, fs.count})
}

// The names of a member's roles in /v2/stats/self.
const (
	StateFollower = "StateFollower"
	StateLeader   = "StateLeader"
)

// ServerStats counts the appends that a member receives as a follower and sends as a leader.
type ServerStats struct {
	mu        sync.Mutex
	name, id  string
	start     time.Time
	state     string
	leader    string
	since     time.Time // when the leader last changed
	received  window
	sent      window
	recvCount uint64
	sendCount uint64
}

// NewServerStats returns empty statistics for the member with the given name and hexadecimal ID.
func NewServerStats(name, id string) *ServerStats {
	now := time.Now()
	return &ServerStats{name: name, id: id, start: now, since: now, state: StateFollower}
}

// Follow sets the current leader, which may be this member itself.
func (ss *ServerStats) Follow(leader string) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	state := StateFollower
	if leader == ss.id {
		state = StateLeader
	}
	ss.become(state, leader)
}

// RecvAppendReq records a MsgApp received from the leader, which implies that this member is a follower.
func (ss *ServerStats) RecvAppendReq(leader string, bytes int) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	ss.become(StateFollower, leader)
	ss.recvCount++
	ss.received.add(time.Now(), bytes)
}

// SendAppendReq records a MsgApp sent to a follower, which implies that this member is the leader.
func (ss *ServerStats) SendAppendReq(bytes int) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	ss.become(StateLeader, ss.id)
	ss.sendCount++
	ss.sent.add(time.Now(), bytes)
}

func (ss *ServerStats) become(state, leader string) {
	ss.state = state
	if leader != ss.leader {
		ss.leader, ss.since = leader, time.Now()
	}
}

type leaderInfo struct {
	Leader string    `json:"leader"`
	Uptime string    `json:"uptime"`
	Since  time.Time `json:"startTime"`
}

type serverJSON struct {
	Name          string     `json:"name"`
	ID            string     `json:"id"`
	State         string     `json:"state"`
	StartTime     time.Time  `json:"startTime"`
	LeaderInfo    leaderInfo `json:"leaderInfo"`
	RecvCount     uint64     `json:"recvAppendRequestCnt"`
	RecvRate      float64    `json:"recvPkgRate,omitempty"`
	RecvBandwidth float64    `json:"recvBandwidthRate,omitempty"`
	SendCount     uint64     `json:"sendAppendRequestCnt"`
	SendRate      float64    `json:"sendPkgRate,omitempty"`
	SendBandwidth float64    `json:"sendBandwidthRate,omitempty"`
}

// JSON returns the response body for /v2/stats/self.
func (ss *ServerStats) JSON() []byte {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	now := time.Now()
	j := serverJSON{
		Name:       ss.name,
		ID:         ss.id,
		State:      ss.state,
		StartTime:  ss.start,
		LeaderInfo: leaderInfo{Leader: ss.leader, Uptime: now.Sub(ss.since).String(), Since: ss.since},
		RecvCount:  ss.recvCount,
		SendCount:  ss.sendCount,
	}
	j.RecvRate, j.RecvBandwidth = ss.received.rates(now)
	j.SendRate, j.SendBandwidth = ss.sent.rates(now)

	b, err := json.Marshal(j)
	if err != nil {
		panic("stats: unexpected error from json.Marshal: " + err.Error())
	}
	return b
}

// A window is a ring buffer of the last windowLen requests, from which their rate is computed.
type window struct {
	at    [windowLen]time.Time
	bytes [windowLen]int
	total int // the number of requests ever added
	sum   int // the total size of the requests still in the buffer
}

const (
	windowLen = 200
	stale     = 10 * time.Second // after this long without a request, the rates are reported as 0
)

func (w *window) add(now time.Time, bytes int) {
	i := w.total % windowLen
	w.sum += bytes - w.bytes[i]
	w.at[i], w.bytes[i] = now, bytes
	w.total++
}

// rates returns the number of requests per second and the number of bytes per second, averaged over the
// requests in the window.
func (w *window) rates(now time.Time) (requests, bytes float64) {
	n := min(w.total, windowLen)
	if n == 0 || now.Sub(w.at[(w.total-1)%windowLen]) > stale {
		return 0, 0
	}
	seconds := now.Sub(w.at[(w.total-n)%windowLen]).Seconds()
	if seconds <= 0 {
		return 0, 0
	}
	return float64(n) / seconds, float64(w.sum) / seconds
}
