// Package compactor compacts the history automatically, as configured by --auto-compaction-mode and
// --auto-compaction-retention. It is EtcdServer.compactor in book §7.3.
//
// Every change to a key adds a revision, and only a compaction removes revisions. A [Policy] specifies
// how much history to keep. In revision mode, that is a number of revisions. In periodic mode, it is a
// length of time, called the retention.
//
// The store does not know when a revision was written. The periodic schedule therefore samples the
// current revision ten times per hour (or per retention period, if that is shorter), and compacts at
// the revision that it sampled one retention period ago:
//
//	now             0    6m   12m  …  54m   60m   66m  …  120m
//	recorded        1    20   35      170   200   210     400
//	retention 1h                            ↑ compact 1   ↑ compact 170
//
// The sample that is used is always at least as old as the retention, so the history never gets
// shorter than requested.
//
// All members run the schedule and take samples, but only the leader compacts. The server calls
// Pause and Resume when leadership changes, so a new leader already has the samples it needs and
// can continue immediately. If two members do compact at the same time, the second merely learns
// that the revision has already been compacted.
//
// The schedules in schedule.go are plain values without a clock. The [Compactor] in compactor.go runs
// one of them in a goroutine, and policy.go parses the flags.
package compactor
