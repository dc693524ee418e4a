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

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch07-server/membership"
)

// A raft node must remember its votes and the entries that it acknowledged (Raft, Figure 2:
// persistent state). A member whose disk was emptied has forgotten both, and looks exactly like
// one that starts for the first time. An example of what it can do:
//
//	m1, m2 and m3 run; m2 stops; m1 and m3 acknowledge a write; all stop; m3's disk is emptied
//	m2 and m3 start: m2 asks for a vote, and m3, which has forgotten the write, grants it
//	m2 leads without the write, which is lost
//
// The other members know. A member announces its client URLs only after its log has an entry of a
// leader. So a member whose client URLs are known, and whose log has no such entry, has lost its
// log.

// initialTerm is the term of the first entries, which each member of a new or restored cluster
// writes by itself. The term of a leader is always higher.
const initialTerm = 1

// past says whether a member without an entry of a leader in its log has run before.
type past int

const (
	pastUnknown past = iota // the sender has not answered
	neverRan                // a new member
	hasRun                  // its log is lost
)

// pastOf derives the past of member self from the responses of peer URLs (nil: no response). One
// member that knows client URLs of self is enough for hasRun. For neverRan, sender itself must
// have answered, because self would vote for sender or follow its log.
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

// unaskedURLs returns the URLs of sender that are in the responses and were not asked yet.
func unaskedURLs(sender ids.ID, heard map[string]*peerCluster) (urls []string) {
	for _, c := range heard {
		for _, u := range c.urlsOf(sender) {
			if _, asked := heard[u]; !asked && !slices.Contains(urls, u) {
				urls = append(urls, u)
			}
		}
	}
	return urls
}

// lostLogError explains that member id has lost its log, and what the operator can do, the safest
// first.
func lostLogError(cfg *ServerConfig, id, cluster ids.ID) error {
	remains := cfg.MemberDir()
	if cfg.DedicatedWALDir != "" {
		remains += " and " + cfg.DedicatedWALDir
	}
	return fmt.Errorf("member %s has already been bootstrapped: cluster %s knows that it has run, but data directory %s has no data of it. "+
		"If its data is elsewhere, give that --data-dir. "+
		"If it is lost, run 'etcdctl member remove %s' and 'etcdctl member add %s --peer-urls=%s' against another member, "+
		"delete %s, and start with --initial-cluster-state=existing. "+
		"If no majority is left to do that, start a member that has its data with --force-new-cluster. "+
		"With --unsafe-rejoin-empty this member takes part as it is, and acknowledged writes may be lost",
		id, cluster, cfg.DataDir, id, cfg.Name, strings.Join(cfg.InitialPeerURLsMap[cfg.Name], ","), remains)
}

// lostEntriesError explains that this member or its leader has lost acknowledged entries. Unlike
// after lostLogError, this member still has data that may be worth keeping.
func lostEntriesError(cfg *ServerConfig, c *raft.Contradiction) error {
	return fmt.Errorf("member %s or its leader %s has lost entries that it had acknowledged, or was restored from a copy: %s. "+
		"This member is stopping before it makes the loss permanent. "+
		"If the leader is right, keep a copy of %s, remove this member, add it again, "+
		"and start it with an empty data directory and --initial-cluster-state=existing",
		ids.ID(c.Node), ids.ID(c.Leader), c.Text, cfg.DataDir)
}

// lostLogCheck keeps a member that has lost its log out of raft: it checks the messages of other
// members before the raft node gets them. A member has passed it, for good, when its log has an
// entry of a leader.
//
// Invariants
//  1. Until it is passed, raft receives messages only from members that have confirmed, since this
//     one started, that it never ran. That includes responses: with them this member could win an
//     election.
//  2. It is passed AFTER that entry is durable, and the client URLs are announced AFTER that. So
//     no new member is ever taken for one that has lost its log.
type lostLogCheck struct {
	cfg     *ServerConfig
	self    ids.ID
	cluster ids.ID
	origin  string          // see findOrigin
	urls    func() []string // known peer URLs of the other members
	stop    func(error)     // stops this member

	passed   chan struct{} // closed when it is passed
	passOnce sync.Once

	warnLostEntries sync.Once // one warning is enough

	asking  chan struct{}   // holds a token while the members are asked: one round at a time
	cleared map[uint64]bool // members that have confirmed that this one never ran; guarded by asking
}

var errPastUnknown = errors.New("it is not known yet whether this member has run before: " +
	"the sender must be reachable at its peer URL")

func newLostLogCheck(cfg *ServerConfig, self, cluster ids.ID, origin string, urls func() []string, stop func(error)) *lostLogCheck {
	return &lostLogCheck{
		cfg: cfg, self: self, cluster: cluster, origin: origin, urls: urls, stop: stop,
		passed: make(chan struct{}), asking: make(chan struct{}, 1), cleared: map[uint64]bool{},
	}
}

// entrySaved passes the check if the last durable entry, of this term, is from a
// leader.
func (l *lostLogCheck) entrySaved(term uint64) {
	if term > initialTerm && !l.hasPassed() {
		l.pass()
	}
}

// lastTerm is the term of the last entry of a log, or of the snapshot before it.
func lastTerm(log *raft.MemoryStorage) uint64 {
	last, _ := log.LastIndex() // a MemoryStorage has no errors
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

// admit returns nil if raft may receive messages of sender. It stops this member if its log is
// lost.
func (l *lostLogCheck) admit(ctx context.Context, sender uint64) error {
	if l.hasPassed() || l.cfg.UnsafeRejoinEmpty {
		return nil
	}
	select {
	case l.asking <- struct{}{}:
		defer func() { <-l.asking }()
	case <-l.passed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
	if l.cleared[sender] {
		return nil
	}
	heard := l.askMembers(ctx, ids.ID(sender))
	if err := l.checkOrigins(ids.ID(sender), heard); err != nil {
		return err
	}
	verdict := pastOf(l.self, ids.ID(sender), heard)
	switch {
	case l.hasPassed(): // passed in the meantime: this member may have announced itself by now
	case verdict == neverRan:
		l.cleared[sender] = true
	case verdict == hasRun:
		err := lostLogError(l.cfg, l.self, l.cluster)
		l.stop(err)
		return err
	default:
		return errPastUnknown
	}
	return nil
}

// askMembers asks all known members for the member list, and sender also at the URLs that the
// others name.
func (l *lostLogCheck) askMembers(ctx context.Context, sender ids.ID) map[string]*peerCluster {
	heard := map[string]*peerCluster{}
	l.askURLs(ctx, l.urls(), heard)
	l.askURLs(ctx, unaskedURLs(sender, heard), heard)
	return heard
}

func (l *lostLogCheck) askURLs(ctx context.Context, urls []string, heard map[string]*peerCluster) {
	var all sync.WaitGroup
	var mu sync.Mutex
	for _, u := range urls {
		all.Go(func() {
			// A member that hangs delays the first message from each of the others by this timeout.
			c, err := askPeer(ctx, l.cfg, l.cfg.peerDialTimeout(), u)
			if err == nil && c.id != l.cluster {
				err = fmt.Errorf("it belongs to cluster %s, not %s", c.id, l.cluster)
			}
			if err != nil {
				l.cfg.logger().Debug("a peer does not say whether this member has run before", "peer-url", u, "error", err)
				c = nil
			}
			mu.Lock()
			defer mu.Unlock()
			heard[u] = c
		})
	}
	all.Wait()
}

// PeerView is the membership as this member reports it to the others. It includes announcements
// that are in the log and not applied yet: a member that made one has run, whether or
// not the entry is ever committed, and a member that has just restarted does not know how much of
// its log is committed.
type PeerView struct {
	*membership.RaftCluster
	server *EtcdServer
}

// ForPeers returns what this member reports to the others about the cluster.
func (s *EtcdServer) ForPeers() PeerView { return PeerView{s.Cluster(), s} }

// Members returns copies of all members, by ascending ID; none if this member stops.
func (v PeerView) Members() []*membership.Member {
	waiting, err := v.server.unapplied() // BEFORE the members are read: no entry may fall between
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

// unapplied returns the entries of the log that are not applied yet. A snapshot may have replaced
// some of them; unapplied waits until it is applied, because only then is it known what they
// announced.
func (s *EtcdServer) unapplied() ([]raftpb.Entry, error) {
	for {
		entries, err := s.r.raftStorage.EntriesAfter(s.AppliedIndex())
		if err == nil {
			return entries, nil
		}
		first, _ := s.r.raftStorage.FirstIndex() // a MemoryStorage has no errors
		if err := s.waitApplied(first - 1); err != nil {
			return nil, err
		}
	}
}

// announced returns the latest attributes that a member has published in entries; nil if there are
// none.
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

// An origin says which keys a member had before the first entry of a leader. Raft cannot see it: the
// log of a restored member and that of a new one end at the same index and term. So if a snapshot is
// restored on one member only, all members accept the same entries and hold different keys. lostLogCheck
// compares origins before that happens.
//
// A member may know only the beginning of its origin, or nothing of it: a member of etcd 3.4, and one
// that joins or starts from a later snapshot. So two origins agree if one begins with the other.
const (
	originEmpty    = "no keys"
	originRestored = "a restored snapshot"
)

// findOrigin MUST be called BEFORE an entry is saved or applied.
func (b *bootstrapped) findOrigin() string {
	sn, _ := b.raftStorage.Snapshot() // a MemoryStorage has no errors
	revision := b.machine.KV().Rev()
	switch {
	case sn.Metadata.Index == 0 && b.commit > 0:
		return originEmpty
	case sn.Metadata.Term != initialTerm || revision == 1:
		return ""
	case lastTerm(b.raftStorage) == initialTerm:
		return fmt.Sprintf("%s (revision %d)", originRestored, revision)
	}
	return originRestored
}

// Origin is reported to the other members.
func (v PeerView) Origin() string { return v.server.r.lostLog.origin }

// checkOrigins stops this member if another one began with other keys. But a restored member does not
// stop because of an empty one: it only refuses its messages, and the empty one stops, unless it has
// already run.
func (l *lostLogCheck) checkOrigins(sender ids.ID, heard map[string]*peerCluster) error {
	for url, c := range heard {
		if c == nil || strings.HasPrefix(c.origin, l.origin) || strings.HasPrefix(l.origin, c.origin) {
			continue
		}
		err := fmt.Errorf("this member began with %s, and the member at %s with %s, so their keys would differ: "+
			"run 'etcdctl snapshot restore' with the same file for every member, each into a new data directory", l.origin, url, c.origin)
		hasRun := slices.ContainsFunc(c.members, func(m *membership.Member) bool { return len(m.ClientURLs) > 0 })
		if c.origin != originEmpty || hasRun {
			l.stop(err)
			return err
		}
		if slices.Contains(c.urlsOf(sender), url) {
			return err
		}
	}
	return nil
}

// A member stops if its leader contradicts its log: one of the two has lost acknowledged entries
// (raft.Contradiction). So the message must really be from the leader. Messages of a stream are,
// because this member has opened the stream at the peer's own URL. A posted message can be from any
// process that reaches the port, if the port requires no client certificate. Raft can do without
// it, because everything important is sent again, over the stream.

// checkPosted refuses a posted message that would stop this member.
func (r *raftNode) checkPosted(ctx context.Context, m raftpb.Message) error {
	if !rafthttp.IsPosted(ctx) || m.Term < r.term.Load() { // raft only answers with the newer term
		return nil
	}
	switch m.Type {
	case raftpb.MsgHeartbeat:
		if last, err := r.raftStorage.LastIndex(); err == nil && m.Commit > last {
			return fmt.Errorf("a posted heartbeat in the name of %s says that entry %d is committed; the log of this member ends at %d", ids.ID(m.From), m.Commit, last)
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

// checkCommitted refuses a committed entry with another term. Compacted entries cannot be
// compared, neither here nor in raft.
func (r *raftNode) checkCommitted(m raftpb.Message, index, term uint64) error {
	if index > r.committedIndex.Load() {
		return nil
	}
	if known, err := r.raftStorage.Term(index); err == nil && known != term {
		return fmt.Errorf("a posted message in the name of %s has entry %d of term %d; this member has committed it with term %d",
			ids.ID(m.From), index, term, known)
	}
	return nil
}
