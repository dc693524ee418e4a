// Package alarm keeps the alarms of the cluster until an operator deactivates them (book §7.5).
//
// Vocabulary. An alarm is a pair (member, type): which member is affected, and by what. NOSPACE
// says that a member's database has reached its quota: writes that need space are refused,
// everywhere, while reads, deletes and compactions are accepted (regression Q2). CORRUPT says that
// a member's data differ from the others': all changes of keys and leases are refused, so that the
// damage does not spread.
//
// The life of an alarm. The member that detects a problem proposes an AlarmRequest; Raft commits
// it; each member's apply loop calls AlarmStore.Apply, so all members have the same alarms at the
// same raft index. An alarm never ends by itself: an operator solves the problem, and then
// proposes DEACTIVATE. Alarms survive restarts: they are in the database, in the bucket "alarm",
// in etcd 3.4's format.
//
// The apply loop calls Active for each entry to decide whether an alarm forbids it. Etcd 3.4
// differs: until its next restart it enforces only the alarm that was activated last. There, after
// NOSPACE is activated while CORRUPT is on, a put is still refused, but a delete is accepted; after
// a restart CORRUPT applies again. After either is deactivated, everything is accepted until the
// next restart.
package alarm
