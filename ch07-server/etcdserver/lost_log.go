package etcdserver

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/singleflight"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
)

// A Raft node must remember its votes and the entries that it has acknowledged (Raft, Figure 2). A
// member whose disk has been wiped has forgotten both, yet it looks exactly like a member that is
// starting for the first time. Here is how that can lose data:
//
//  1. While m2 is down, m1 and m3 acknowledge a write. Then they stop too, and m3's disk is wiped.
//  2. m2 and m3 start. m2 asks for a vote, and m3, which has forgotten the write, grants it.
//  3. m2 becomes the leader without the write, which is now lost.
//
// The other members can tell the difference, however. A member publishes its client URLs only after
// its log contains an entry from a leader. If the cluster knows a member's client URLs but that
// member has no such entry, it must have lost its log.

// initialTerm is the term of the first entries in a new or restored cluster, which every member
// writes on its own. An elected leader always has a higher term.
const initialTerm = 1

// The past type records whether a member has run before. The answer is in doubt only if the member's log
// has no entry from a leader, in which case the member either is new or has lost its log.
type past int

const (
	pastUnknown past = iota // the peers have not confirmed either of the other two cases
	neverRan                // the member is new
	hasRun                  // the member has lost its log
)

// pastOf works out whether this member (self) has run before, in order to decide whether the member
// may accept a message from sender. The heard map holds the response from each peer URL, or nil if
// there was no response.
//
// If any peer knows client URLs for this member, the result is hasRun. The result is neverRan only
// if the sender itself has responded, because this member is about to vote for or follow the sender.
func pastOf(self, sender ids.ID, heard map[string]*peerCluster) past {
	verdict := pastUnknown
	for url, c := range heard {
		me := c.member(self)
		switch {
		case me == nil:
		case len(me.ClientURLs) > 0:
			return hasRun
		case slices.Contains(c.urlsOf(sender), url):
			verdict = neverRan
		}
	}
	return verdict
}

// unaskedURLs returns the other members' peer URLs that have not been queried yet. It finds them in
// heard, which maps each queried URL to its response.
func unaskedURLs(self ids.ID, heard map[string]*peerCluster) (urls []string) {
	for _, c := range heard {
		if c == nil {
			continue
		}
		for _, u := range urlsExcept(self, c.members) {
			if _, asked := heard[u]; !asked && !slices.Contains(urls, u) {
				urls = append(urls, u)
			}
		}
	}
	return urls
}

// lostLogError returns the error for a member that has lost its log. The message lists the operator's
// options, starting with the safest.
func lostLogError(cfg *ServerConfig, id, cluster ids.ID) error {
	remains := cfg.MemberDir()
	if cfg.DedicatedWALDir != "" {
		remains += " and " + cfg.DedicatedWALDir
	}
	return fmt.Errorf("member %s has already been bootstrapped: cluster %s knows that it has run before, "+
		"but data directory %s has none of its data. "+
		"If its data is elsewhere, set --data-dir to that directory. "+
		"If it is lost, run 'etcdctl member remove %s' and 'etcdctl member add %s --peer-urls=%s' against another member, "+
		"move %s aside, and start with --initial-cluster-state=existing. "+
		"If a majority cannot be started again, see 'Rebuild the cluster' in final/deploy/RUNBOOK.md. "+
		"With --unsafe-rejoin-empty, this member rejoins without its data, and acknowledged writes may be lost",
		id, cluster, cfg.DataDir, id, cfg.Name, strings.Join(cfg.InitialPeerURLsMap[cfg.Name], ","), remains)
}

// lostEntriesError returns the error to report when either this member or its leader has lost
// acknowledged entries. The advice differs from that in lostLogError, because this member still has
// data that may be worth keeping.
func lostEntriesError(cfg *ServerConfig, c *raft.Contradiction) error {
	return fmt.Errorf("member %s or its leader %s has lost entries that it had acknowledged, or was restored from a copy: %s. "+
		"This member is stopping before it makes the loss permanent. "+
		"If the leader is right, keep a copy of %s, remove this member, add it again, "+
		"and start it with an empty data directory and --initial-cluster-state=existing",
		ids.ID(c.Node), ids.ID(c.Leader), c.Text, cfg.DataDir)
}

// A lostLogCheck keeps a member that has lost its log out of Raft, by screening the messages from
// other members before the Raft node sees them. Once the member's log contains an entry from a
// leader, the member has passed the check, and messages are no longer screened.
//
// Invariants:
//  1. Until the check is passed, Raft receives messages only from members that have confirmed, since
//     this process started, that this member has never run. That applies to responses too, because
//     they could let this member win an election.
//  2. The check is passed only after the leader's entry is durable, and the client URLs are published
//     only after that. A new member is therefore never mistaken for one that has lost its log.
//  3. All waiting messages share one round of queries. A sender that cannot be reached, or a flood of
//     forged senders, therefore delays any other message by that one round at most.
type lostLogCheck struct {
	running context.Context // canceled when the server stops
	cfg     *ServerConfig
	self    ids.ID
	cluster ids.ID
	origin  peerhttp.Origin // whether this member began empty or from a backup; see findOrigin
	urls    func() []string // returns the known peer URLs of the other members
	stop    func(error)     // stops this member

	passed   chan struct{} // closed when the check has been passed
	passOnce sync.Once

	warnLostEntries sync.Once // used by raftNode.expectsLostEntries

	rounds  singleflight.Group
	cleared sync.Map // the IDs of the peers that have confirmed that this member is new

	refusal atomic.Pointer[error] // why the latest message was rejected; see EtcdServer.obstacle
}

var errPastUnknown = errors.New("the sender has not confirmed that this member has never run. " +
	"Check the sender's peer URL, any firewall, and that this member's peer certificate allows clientAuth")

// queryResults holds the outcome of one round of queries.
type queryResults struct {
	heard    map[string]*peerCluster // the response from each peer URL, or nil if there was none
	failures []string                // the errors of the other queries, which name their URLs
}

func newLostLogCheck(running context.Context, cfg *ServerConfig, self, cluster ids.ID, origin peerhttp.Origin,
	urls func() []string, stop func(error)) *lostLogCheck {
	return &lostLogCheck{
		running: running,
		cfg:     cfg,
		self:    self,
		cluster: cluster,
		origin:  origin,
		urls:    urls,
		stop:    stop,
		passed:  make(chan struct{}),
	}
}

// entrySaved is called with the term of the last durable entry. It marks the check as passed if that
// entry came from an elected leader.
func (l *lostLogCheck) entrySaved(term uint64) {
	if term > initialTerm && !l.hasPassed() {
		l.pass()
	}
}

// lastTerm returns the term of the last entry in log, or the term of the log's snapshot if there are
// no entries.
func lastTerm(log *raft.MemoryStorage) uint64 {
	last, _ := log.LastIndex() // cannot fail for a MemoryStorage
	term, _ := log.Term(last)
	return term
}

func (l *lostLogCheck) pass() { l.passOnce.Do(func() { close(l.passed) }) }

func (l *lostLogCheck) hasPassed() bool {
	select {
	case <-l.passed:
		return true
	default:
		return false
	}
}

// admit returns nil if Raft may receive messages from sender. If it discovers that this member has
// lost its log, it stops the member.
func (l *lostLogCheck) admit(ctx context.Context, sender uint64) error {
	if l.hasPassed() || l.cfg.UnsafeRejoinEmpty {
		return nil
	}
	if _, isCleared := l.cleared.Load(sender); isCleared {
		return nil
	}

	var results *queryResults
	select {
	case round := <-l.rounds.DoChan("", func() (any, error) { return l.askMembers(), nil }):
		results = round.Val.(*queryResults)
	case <-l.passed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := l.checkOrigins(ids.ID(sender), results.heard); err != nil {
		l.refusal.Store(&err)
		return err
	}

	verdict := pastOf(l.self, ids.ID(sender), results.heard)
	switch {
	case l.hasPassed():
		// The verdict is out of date, because this member may have just published its client URLs.
	case verdict == neverRan:
		l.cleared.Store(sender, true)
	case verdict == hasRun:
		err := lostLogError(l.cfg, l.self, l.cluster)
		l.stop(err)
		return err
	default:
		err := fmt.Errorf("%w. Failed queries: [%s]", errPastUnknown, strings.Join(results.failures, "; "))
		l.refusal.Store(&err)
		return err
	}
	return nil
}

// askMembers asks all known peers for the member list. If their responses reveal further peer URLs,
// such as those of a member that was added later, it queries those URLs too.
func (l *lostLogCheck) askMembers() *queryResults {
	results := &queryResults{heard: map[string]*peerCluster{}}
	l.askURLs(l.urls(), results)
	l.askURLs(unaskedURLs(l.self, results.heard), results)
	slices.Sort(results.failures)
	return results
}

// askURLs queries the given peer URLs concurrently, and adds the outcomes to results.
func (l *lostLogCheck) askURLs(urls []string, results *queryResults) {
	var all sync.WaitGroup
	var mu sync.Mutex
	for _, u := range urls {
		all.Go(func() {
			// Keep the timeout short. A peer that hangs delays the first message from every other
			// peer.
			c, err := askPeer(l.running, l.cfg, l.cfg.peerDialTimeout(), u)
			if err == nil && c.id != l.cluster {
				c, err = nil, fmt.Errorf("%s belongs to cluster %s, not %s", u, c.id, l.cluster)
			}

			mu.Lock()
			defer mu.Unlock()
			results.heard[u] = c
			if err != nil {
				results.failures = append(results.failures, err.Error())
			}
		})
	}
	all.Wait()
}

// A PeerView is the membership as this member reports it to its peers. The peers take a member's
// client URLs as proof that the member has run before. The view includes client URLs from log entries
// that have not been applied yet, because a member that proposed such an entry has run even if the
// entry is never committed. Besides, right after a restart this member does not know how much of its
// log is committed.
type PeerView struct {
	*membership.RaftCluster
	server *EtcdServer
}

// ForPeers returns the view of the cluster that this member reports to its peers.
func (s *EtcdServer) ForPeers() PeerView { return PeerView{s.Cluster(), s} }

// Members returns copies of all members, sorted by ID. It may return nil if the server is stopping.
func (v PeerView) Members() []*membership.Member {
	// Read the log before the member list. In the opposite order, an entry that is applied between
	// the two reads would be missing from both.
	waiting, err := v.server.unapplied()
	if err != nil {
		return nil
	}

	members := v.RaftCluster.Members()
	for _, m := range members {
		if len(m.ClientURLs) == 0 {
			if a := announced(m.ID, waiting); a != nil {
				m.Attributes = *a
			}
		}
	}
	return members
}

// unapplied returns the log entries that have not been applied yet. If a snapshot has replaced some
// of them, unapplied waits for the snapshot to be applied, because the contents of the replaced
// entries are unknown until then.
func (s *EtcdServer) unapplied() ([]raftpb.Entry, error) {
	for {
		entries, err := s.r.raftStorage.EntriesAfter(s.AppliedIndex())
		if err == nil {
			return entries, nil
		}
		first, _ := s.r.raftStorage.FirstIndex() // cannot fail for a MemoryStorage
		if err := s.waitApplied(first - 1); err != nil {
			return nil, err
		}
	}
}

// announced returns the last attributes (name and client URLs) that the given member published in
// entries, or nil if there are none.
func announced(id ids.ID, entries []raftpb.Entry) (found *membership.Attributes) {
	path := membership.MemberAttributesStorePath(id)
	for i := range entries {
		if !bytes.Contains(entries[i].Data, []byte(path)) { // most entries need no decoding
			continue
		}
		var a membership.Attributes
		_, v2, err := pb.DecodeRaftEntry(entries[i].Data)
		if err == nil && v2 != nil && v2.Path == path && json.Unmarshal([]byte(v2.Val), &a) == nil {
			found = &a
		}
	}
	return found
}

// findOrigin returns the data that this member began with, as far as the member can still tell. It must
// be called before any entry is saved or applied.
//
// Raft cannot see a difference in origins, because the log of a restored member and the log of a
// new one end at the same index and term. If an operator restored a snapshot on just one member,
// all members would accept the same entries but hold different keys. lostLogCheck compares origins
// to prevent that.
func (b *bootstrapped) findOrigin() peerhttp.Origin {
	sn, _ := b.raftStorage.Snapshot() // cannot fail for a MemoryStorage
	revision := b.machine.KV().Rev()
	switch {
	case sn.Metadata.Index == 0 && b.commit > 0:
		return peerhttp.Origin{Kind: peerhttp.OriginEmpty}
	case sn.Metadata.Term != initialTerm || revision == 1:
		return peerhttp.Origin{}
	case lastTerm(b.raftStorage) == initialTerm:
		return peerhttp.Origin{Kind: peerhttp.OriginRestored, Revision: revision}
	}
	return peerhttp.Origin{Kind: peerhttp.OriginRestored}
}

// Origin describes the data that this member began with (no keys, or a restored snapshot), so that
// peers can check that they began with the same data.
func (s *EtcdServer) Origin() peerhttp.Origin { return s.r.lostLog.origin }

// checkOrigins returns an error and stops this member if a peer began with different data, for
// example because only one of the two was restored from a snapshot. There is one exception. If the
// peer began empty and its cluster has never run, it is the peer that has to stop, so this member
// only rejects that peer's messages.
func (l *lostLogCheck) checkOrigins(sender ids.ID, heard map[string]*peerCluster) error {
	for url, c := range heard {
		if c == nil || !c.origin.Contradicts(l.origin) {
			continue
		}

		err := fmt.Errorf("this member was initialized from %s, but the member at %s from %s, so their keys would differ: "+
			"run 'etcdctl snapshot restore' with the same file for every member, each into a new data directory",
			l.origin, url, c.origin)
		hasRun := slices.ContainsFunc(c.members, func(m *membership.Member) bool { return len(m.ClientURLs) > 0 })
		if c.origin.Kind != peerhttp.OriginEmpty || hasRun {
			l.stop(err)
			return err
		}
		if slices.Contains(c.urlsOf(sender), url) {
			return err
		}
	}
	return nil
}

// A member stops if the leader contradicts the member's log, because one of the two must have lost
// acknowledged entries (see raft.Contradiction). It is therefore important that a contradicting
// message really comes from the leader. A message on a stream can be trusted, because this member
// opened the stream to the peer's own URL. A message sent by HTTP POST, however, can come from any
// process that can reach the port, unless client certificates are required. Dropping such a message
// is safe, because Raft sends everything important again over the stream.

// checkPosted returns an error if m arrived by HTTP POST and contradicts this member's log. Such a
// message may be forged, and would make the member stop.
func (r *raftNode) checkPosted(ctx context.Context, m raftpb.Message) error {
	// Raft does not act on a message from an older term, except to reply with the current term.
	if !rafthttp.IsPosted(ctx) || m.Term < r.term.Load() {
		return nil
	}

	switch m.Type {
	case raftpb.MsgHeartbeat:
		if last, err := r.raftStorage.LastIndex(); err == nil && m.Commit > last {
			return fmt.Errorf("a heartbeat that claims to be from %s says that entry %d is committed; the log of this member ends at %d",
				ids.ID(m.From), m.Commit, last)
		}
	case raftpb.MsgApp:
		if err := r.checkCommitted(m, m.Index, m.LogTerm); err != nil {
			return err
		}
		for i := range m.Entries {
			if err := r.checkCommitted(m, m.Entries[i].Index, m.Entries[i].Term); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkCommitted returns an error if the entry that this member has committed at index is not from
// the given term. It ignores entries that have been compacted, because their terms are no longer known.
func (r *raftNode) checkCommitted(m raftpb.Message, index, term uint64) error {
	if index > r.committedIndex.Load() {
		return nil
	}
	if known, err := r.raftStorage.Term(index); err == nil && known != term {
		return fmt.Errorf("a message that claims to be from %s has entry %d of term %d; this member has committed it with term %d",
			ids.ID(m.From), index, term, known)
	}
	return nil
}
