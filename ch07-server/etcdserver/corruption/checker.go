// Package corruption detects members whose data differs from that of the others.
//
// Members that have applied the same entries should hold the same data. If one does not, because of a
// damaged disk, a bug or a manual edit of the database, some clients silently get wrong results. To
// catch that, the members compare hashes of their history.
//
// Start reading with compare.go, which decides from a set of hashes which members are wrong. Then
// checker.go collects the hashes and raises the alarm, and compactions.go keeps the hashes computed
// during compactions, which can be compared later at almost no cost.
package corruption

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/membership"
)

const (
	// hashTimeout is how long a member may take to compute a hash, for which it has to read its whole
	// database.
	hashTimeout = time.Minute

	// A member that has not applied the requested revision yet is asked up to lagAttempts times,
	// with a pause of lagRetry in between.
	lagRetry    = 100 * time.Millisecond
	lagAttempts = 20

	// maxRepeats limits how many times a comparison is repeated while the hashes keep changing.
	maxRepeats = 10
)

// A Checker compares this member's data with that of the other members.
//
// Invariants:
//  1. Two hashes are compared only if they cover the same range of revisions, which means that both
//     members were last compacted at the same revision.
//  2. A member that does not respond is not reported as corrupt.
//  3. A member whose hash differs is asked again before an alarm is raised. While an etcd 3.4 member
//     compacts a store in which every key is deleted, its hash includes the records that it has not
//     removed yet.
//  4. Only a new hash can clear a member of suspicion. If the member cannot be compared again, for
//     example because there was a compaction in between, its first hash stands.
type Checker struct {
	Log     *slog.Logger
	ID      ids.ID
	DataDir string // used only in error messages
	Server  Server
	Cluster *membership.RaftCluster
	KV      mvcc.KV
	Client  *http.Client // sends requests to the other members

	// RetryDelay is how long to wait before asking the members again after their hashes have
	// differed. It should be long enough for a slow disk to commit twice.
	RetryDelay time.Duration

	compactions compactionHashes
	compared    int64 // the latest compaction that CheckCompaction has compared on all members
}

// Server is the part of a cluster member that a [Checker] uses.
type Server interface {
	LinearizableReadNotify(ctx context.Context) error
	Alarms() []*pb.AlarmMember
	Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error)
}

// HashHere implements peerhttp.Hasher. For the revision of a recent compaction, it returns the hash
// that was computed just before that compaction. Revision 0 always means the current revision, even
// if there was a compaction at revision 0.
func (c *Checker) HashHere(revision int64) (peerhttp.Hash, error) {
	if hash, ok := c.compactions.at(revision); ok && revision != 0 {
		hash.Revision = c.KV.Rev()
		return hash, nil
	}
	sum, current, compacted, err := c.KV.HashByRev(revision)
	return peerhttp.Hash{Sum: sum, Revision: current, CompactRevision: compacted}, err
}

// compareWith compares this member's hash with those of all the other members. If any hash differs,
// it repeats the comparison to confirm the difference.
func (c *Checker) compareWith(ctx context.Context, hash peerhttp.Hash) []finding {
	return c.confirm(ctx, hash, hashTimeout, c.compareOnce(ctx, hash, hashTimeout))
}

// confirm repeats a comparison that has found a difference, until the difference disappears or the
// hashes stop changing (invariants 3 and 4 of [Checker]). It returns the final findings. The timeout
// applies to each comparison separately.
func (c *Checker) confirm(ctx context.Context, hash peerhttp.Hash, timeout time.Duration,
	findings []finding) []finding {
	for repeats := 0; repeats < maxRepeats && len(of(findings, different)) > 0; repeats++ {
		c.Log.Info("the hashes of the members differ; asking again", "in", c.RetryDelay, "members", list(findings))
		select {
		case <-time.After(c.RetryDelay):
		case <-ctx.Done():
			return findings
		}

		before := findings
		findings = update(before, c.compareOnce(ctx, hash, timeout))
		if slices.EqualFunc(before, findings, func(a, b finding) bool { return a.sum == b.sum }) {
			break
		}
	}
	return findings
}

// compareOnce asks all other members for their hashes, concurrently, and compares them with hash. The
// first finding in the result is this member's.
func (c *Checker) compareOnce(ctx context.Context, hash peerhttp.Hash, timeout time.Duration) []finding {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	own := memberHash{member: c.ID, sum: hash.Sum, compactRevision: hash.CompactRevision}
	members := c.Cluster.Members()
	others := slices.DeleteFunc(slices.Clone(members), func(m *membership.Member) bool { return m.ID == c.ID })

	hashes := make([]memberHash, len(others))
	var asked sync.WaitGroup
	for i, m := range others {
		asked.Go(func() { hashes[i] = c.hashOf(ctx, m, hash) })
	}
	asked.Wait()
	return compareHashes(own, hashes, len(members))
}

// hashOf asks member m for the hash of its history up to own.Revision. It retries for a while if m
// has not reached that revision yet.
func (c *Checker) hashOf(ctx context.Context, m *membership.Member, own peerhttp.Hash) memberHash {
	out := memberHash{member: m.ID}
	for range lagAttempts {
		hash, err := c.askHash(ctx, m, own)
		out.err = err
		if err == nil {
			out.sum, out.compactRevision = hash.Sum, hash.CompactRevision
			return out
		}

		// A lagging member returns ErrFutureRev, except that etcd 3.4 with its old logger closes the
		// connection instead.
		if !errors.Is(err, mvcc.ErrFutureRev) && !errors.Is(err, io.EOF) {
			return out
		}
		select {
		case <-time.After(lagRetry):
		case <-ctx.Done():
			return out
		}
	}
	return out
}

func (c *Checker) askHash(ctx context.Context, m *membership.Member,
	own peerhttp.Hash) (hash peerhttp.Hash, err error) {
	revision := own.Revision
	if revision <= own.CompactRevision {
		revision = 0 // etcd 3.4.23 rejects the compacted revision itself, even if it is the newest.
	}

	err = fmt.Errorf("member %s has no peer URL", m.ID)
	for _, u := range m.PeerURLs {
		hash, err = peerhttp.AskHash(ctx, c.Client, u, c.Cluster.ID(), revision)
		if err == nil {
			break
		}
	}

	switch {
	case err != nil || revision != 0 || hash.Revision == own.Revision:
		return hash, err
	case hash.Revision < own.Revision:
		return hash, mvcc.ErrFutureRev
	}
	return hash, fmt.Errorf("at revision %d already", hash.Revision)
}

// CheckBeforeServing returns an error if this member must not take part in the cluster, because its data
// differs from that of the others. Call it once the entries that were committed at startup have been applied.
// Peers that are down or cannot provide a hash do not keep this member from starting.
func (c *Checker) CheckBeforeServing(ctx context.Context, timeout time.Duration) error {
	if len(c.Cluster.Members()) <= 1 { // a new member knows of no others yet
		return nil
	}
	hash, err := c.HashHere(0)
	if err != nil {
		return fmt.Errorf("hashing the data in %s for the initial corruption check: %w", c.DataDir, err)
	}

	// If the other members agree with each other, this member stops without asking again, unless its
	// store is empty, in which case their hashes may be temporary (invariant 3).
	findings := c.compareOnce(ctx, hash, timeout)
	isCertain := othersAgree(findings) && c.hasKeys(hash.Revision)
	if findings[0].verdict == different && !isCertain {
		findings = c.confirm(ctx, hash, timeout, findings)
	}

	differ, unsure := of(findings, different), of(findings, unknown)
	switch {
	case findings[0].verdict == different:
		return fmt.Errorf("found data inconsistency with peers: data directory %s differs from those of other members (%s). "+
			"This member may still be the one that is right. Before you discard anything, save every member's data, "+
			"and compare the keys. See 'Inconsistent data' in final/deploy/RUNBOOK.md",
			c.DataDir, list(findings))
	case len(differ) > 0:
		c.Log.Warn("the data of some members differs from that of the majority and of this member", "members", list(differ))
	case len(unsure) > 0:
		c.Log.Warn("could not compare the data of all members", "members", list(unsure))
	default:
		c.Log.Info("the data is the same on all members")
	}
	return nil
}

// hasKeys reports whether any key existed at the given revision. It returns false if that revision
// can no longer be read.
func (c *Checker) hasKeys(revision int64) bool {
	result, err := c.KV.Range(interval.All(), mvcc.RangeOptions{Rev: revision, Count: true})
	return err == nil && result.Count > 0
}

// CheckData compares the current data of all members, and raises the CORRUPT alarm for each member
// whose data differs. The alarm blocks all writes until an operator disarms it. CheckData is called
// on the leader.
func (c *Checker) CheckData(ctx context.Context) {
	if len(c.Cluster.Members()) <= 1 {
		return
	}
	if err := c.Server.LinearizableReadNotify(ctx); err != nil {
		return // probably no longer the leader
	}
	hash, err := c.HashHere(0)
	if err != nil {
		c.Log.Warn("could not hash this member's data for the corruption check", "error", err)
		return
	}

	findings := c.compareWith(ctx, hash)
	if unsure := of(findings, unknown); len(unsure) > 0 {
		c.Log.Warn("could not compare the data of all members", "members", list(unsure))
	}
	c.raiseAlarms(ctx, findings)
}

// raiseAlarms raises the CORRUPT alarm for each member whose data differs.
func (c *Checker) raiseAlarms(ctx context.Context, findings []finding) {
	for _, id := range differingMembers(findings) {
		c.raiseAlarm(ctx, id, findings)
	}
}

func (c *Checker) raiseAlarm(ctx context.Context, id ids.ID, findings []finding) {
	known := func(a *pb.AlarmMember) bool { return a.Alarm == pb.AlarmType_CORRUPT && a.MemberID == uint64(id) }
	if slices.ContainsFunc(c.Server.Alarms(), known) {
		return
	}

	c.Log.Error("members hold different data: keys cannot be written until the alarm CORRUPT is disarmed. "+
		"The suspect may be the one that is right. Before you discard anything, save every member's data, "+
		"and compare the keys. See 'Inconsistent data' in final/deploy/RUNBOOK.md",
		"suspect", id.String(), "members", list(findings))
	_, err := c.Server.Alarm(ctx, &pb.AlarmRequest{
		MemberID: uint64(id),
		Action:   pb.AlarmRequest_ACTIVATE,
		Alarm:    pb.AlarmType_CORRUPT,
	})
	if err != nil && ctx.Err() == nil {
		c.Log.Warn("failed to raise the CORRUPT alarm", "error", err)
	}
}
