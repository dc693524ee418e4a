// Package quota limits the size of the database to the value of --quota-backend-bytes. In
// book §7.4.2, it is the field q of quotaApplierV3 and applierV3Capped.
//
// bbolt never returns pages to the file system, and once the file has filled the disk, the server
// can no longer free any space. Writes are therefore rejected long before that, and the NOSPACE
// alarm (see package alarm) tells all members to do the same. To recover, an operator compacts,
// defragments and then disarms the alarm.
//
// A request is checked twice, by different rules.
//
// Before a request is proposed, [Quota.Available] checks its [Cost], an upper bound on what its
// puts or its lease will write. This is stricter than etcd 3.4, which overlooks both the puts in
// nested transactions (regression Q1) and the old value that a put with ignore_value writes again.
// Being stricter is safe at this point, because a rejected request never reaches the log.
//
// When the entry is applied, [Quota.AvailableAtApply] checks its [ApplyCost], which follows the
// rule of etcd 3.4. That check cannot decide whether the entry is executed, because the members'
// database files differ in size and an entry must have the same effect on all of them. The entry is
// executed regardless. If there was no room for it, the alarm is proposed and, as in etcd 3.4, the
// client gets ErrNoSpace even though its write took effect. Entries are rejected only once the
// alarm is active, which all members learn through the log. Even then, a transaction whose only
// puts are nested is executed, because the etcd 3.4 members of a mixed cluster execute it too.
//
// Reads, compactions, lease revocations and deletions cost nothing, even though a deletion writes a
// tombstone for each key. These requests are allowed even above the limit, because otherwise no
// client could free any space (regression Q2).
package quota
