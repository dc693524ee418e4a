package simcluster

import (
	"cmp"
	"fmt"
	"io"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"insideetcd/ch07-server/etcdserver"
	"insideetcd/final/test/storm"
)

// Failures describes the violations in v and the first violation of the cluster's own rules. The earliest comes
// first, because the others are often its consequences. The result is empty if the cluster has passed. Call it after
// [Cluster.Close].
func (c *Cluster) Failures(v storm.Verdict) (failures []string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	violations := slices.Clone(v.Violations)
	if c.broken != nil {
		// The storm learns of this violation from Err, and repeats it for every member.
		isRepetition := func(v storm.Violation) bool { return strings.Contains(v.Detail, c.broken.Error()) }
		own := storm.Violation{Rule: "simulation", At: c.brokeAt, Detail: c.broken.Error()}
		violations = append([]storm.Violation{own}, slices.DeleteFunc(violations, isRepetition)...)
	}
	slices.SortStableFunc(violations, func(a, b storm.Violation) int { return cmp.Compare(a.At, b.At) })

	for _, v := range violations {
		failures = append(failures, strings.TrimSpace(v.Rule+" "+v.Member)+": "+v.Detail)
	}
	if v.GaveUp != nil {
		failures = append(failures, "the storm gave up: "+v.GaveUp.Error())
	}
	return failures
}

// WriteState writes each member's Raft status, followed by the stacks of all goroutines. The goroutines of a server
// are labeled with its member's name.
func (c *Cluster) WriteState(w io.Writer) {
	// Take the stacks first, because time passes if a member does not report its status.
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1) // a Builder never fails

	fmt.Fprintf(w, "at %v\n", time.Since(c.began))
	for _, m := range c.members {
		fmt.Fprintf(w, "%s: %s\n", m.Name, m.status())
	}
	fmt.Fprintf(w, "\n%s", &stacks)
}

// status describes the member's Raft status in one line. It waits for a second at most, because the goroutine that
// knows the status may be the one that is stuck.
func (m *member) status() string {
	var server *etcdserver.EtcdServer
	m.cluster.mu.Lock()
	if m.process != nil && m.process.exit == nil {
		server = m.process.server
	}
	m.cluster.mu.Unlock()
	if server == nil {
		return "not running"
	}

	status := make(chan string, 1)
	go func() {
		status <- fmt.Sprintf("has applied entry %d, Raft status %v", server.AppliedIndex(), server.RaftStatus())
	}()
	select {
	case text := <-status:
		return text
	case <-time.After(time.Second):
		return "the Raft node does not respond"
	}
}
