// Package concurrency builds distributed locks, leader elections and automatically retried transactions
// out of keys, leases and watches (book §8.2.3). It uses the same keys as etcd's own package, so
// etcdctl and programs that use either package can compete for the same lock.
//
// Start with a [Session], which is a lease that is kept alive in the background. Then use it to create a
// [Mutex] or an [Election]:
//
//	session, err := concurrency.NewSession(client)
//	if err != nil {
//		return err
//	}
//	defer session.Close()
//
//	mutex := concurrency.NewMutex(session, "jobs")
//	if err := mutex.Lock(ctx); err != nil {
//		return err
//	}
//	defer mutex.Unlock(ctx)
//
// To update several keys atomically without a lock, use [NewSTM], which needs no session.
//
// # How a lock works
//
// A lock is a queue of keys under a common prefix. A session that wants the lock adds a key, attached to
// its lease. The session with the oldest key holds the lock, and each of the others waits for the key
// just ahead of its own to be deleted:
//
//	jobs/694d…01   create revision 12   holds the lock
//	jobs/694d…07   create revision 15   watches the key created at 12
//	jobs/694d…04   create revision 19   watches the key created at 15
//
// Releasing the lock therefore wakes only one waiter, however many there are. An election uses the same
// kind of queue, and the value of the oldest key identifies the leader.
//
// # A lock is not enough
//
// If a session fails to renew its lease in time, its key is deleted and the next waiter gets the lock.
// The former holder may not notice right away, perhaps because of a long garbage collection, swapping or
// a slow network. Two programs then believe that they hold the lock. No lock service can prevent this.
//
// The remedy is a fencing token, a number that increases from one holder to the next. Here it is the
// create revision of the holder's key ([Mutex.FencingToken], [Election.Rev]). Send the token with every
// write, and have the storage system reject any token that is older than the newest one it has seen.
//
//	holder 1, token 12 ──────── paused ─────────────▶ write(12) refused: 15 was seen
//	holder 2, token 15 ─────────────▶ write(15) done
//
// If the protected data is in etcd itself, simply make the write conditional on holding the lock:
//
//	client.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpPut("data", "new")).Commit()
//
// [Session.Done] and [Session.Ctx] give a program an early warning that it should stop, but they are no
// substitute for the token.
//
// # Reading the code
//
//	session.go   a lease that is kept alive
//	queue.go     joining the queue and waiting to reach its head
//	mutex.go     locks
//	election.go  elections, and observing their leaders
//	removal.go   deleting a waiter's key, even after its caller has given up
//	stm.go       transactions that are retried after a conflict
package concurrency
