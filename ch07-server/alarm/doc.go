// Package alarm stores the cluster's alarms until an operator deactivates them (book §7.5).
//
// An alarm consists of a member ID and a type. NOSPACE means that the member's database has reached
// its quota. All members then reject writes that need space, but still accept reads, deletes and
// compactions (regression Q2). CORRUPT means that the member's data differs from that of the
// others. All changes to keys and leases are then rejected, so that the damage does not spread.
//
// The member that detects a problem proposes an AlarmRequest. Once the request is committed, every
// apply loop calls [AlarmStore.Apply], so all members have the same alarms at the same Raft index.
// An alarm never clears itself. An operator has to fix the problem and then send a DEACTIVATE
// request. Alarms survive restarts, because they are stored in the database's "alarm" bucket, in
// the format of etcd 3.4.
//
// For each entry, the apply loop calls [AlarmStore.Active] to find out whether an alarm forbids it.
// etcd 3.4 behaves differently when both alarms are active, because until its next restart it
// enforces only the most recent one. If NOSPACE is raised after CORRUPT, etcd 3.4 still rejects puts
// but accepts deletes. And once either alarm is deactivated, etcd 3.4 accepts everything.
package alarm
