package compactor

import "time"

const (
	// maxCompactInterval is the longest time between two periodic compactions. If the retention
	// period is shorter, there is one compaction per retention period instead.
	maxCompactInterval = time.Hour

	// samplesPerInterval is how many times the revision is sampled between two compactions.
	samplesPerInterval = 10

	// minSampleInterval is the shortest time between two samples. Without this minimum, a very short
	// retention period would cause a busy loop, as happens in etcd 3.4.
	minSampleInterval = 10 * time.Millisecond
)

// periodic is the schedule that keeps the history for a fixed length of time, the retention period.
//
// Invariants:
//  1. The samples slice holds the most recently sampled revisions, oldest first. Its length never
//     exceeds the capacity field.
//  2. Once the slice is full, its first sample is older than the retention period whenever the due
//     method is called. Everything that a compaction removes was therefore overwritten before that
//     period began.
//  3. The first compaction happens no earlier than one retention period after the start.
type periodic struct {
	retention time.Duration
	samples   []int64
	capacity  int

	since     time.Time     // time of the last compaction, or of the start
	wait      time.Duration // how long after that the next compaction is due
	compacted int64         // the last compacted revision, or 0 if there is none
}

func newPeriodic(retention time.Duration, now time.Time) *periodic {
	p := &periodic{retention: retention, since: now, wait: retention}
	p.capacity = int(retention/p.interval()) + 1
	return p
}

func (p *periodic) interval() time.Duration {
	return max(p.compactInterval()/samplesPerInterval, minSampleInterval)
}

func (p *periodic) compactInterval() time.Duration { return min(p.retention, maxCompactInterval) }

// record adds the current revision to the samples.
func (p *periodic) record(rev int64) {
	p.samples = append(p.samples, rev)
	if len(p.samples) > p.capacity {
		p.samples = p.samples[1:]
	}
}

// due returns the oldest sampled revision if it is time to compact. It returns false if that revision
// has already been compacted, which happens when the cluster is idle. (etcd 3.4 proposes the
// compaction again, which makes the log of an idle cluster grow.)
func (p *periodic) due(now time.Time, _ int64) (rev int64, ok bool) {
	if now.Sub(p.since) < p.wait || len(p.samples) == 0 {
		return 0, false
	}

	p.wait = p.compactInterval()
	rev = p.samples[0]
	if rev == p.compacted {
		p.since = now
		return 0, false
	}
	return rev, true
}

func (p *periodic) done(rev int64, now time.Time) { p.compacted, p.since = rev, now }

// revisionInterval is the time between two attempts to compact in revision mode.
const revisionInterval = 5 * time.Minute

// revision is the schedule that keeps a fixed number of revisions.
type revision struct {
	keep      int64
	compacted int64 // the last compacted revision, or 0 if there is none
}

func (r *revision) interval() time.Duration { return revisionInterval }

func (r *revision) record(int64) {}

func (r *revision) due(_ time.Time, current int64) (rev int64, ok bool) {
	rev = current - r.keep
	return rev, rev > 0 && rev != r.compacted
}

func (r *revision) done(rev int64, _ time.Time) { r.compacted = rev }
