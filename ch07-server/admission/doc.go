// Package admission decides whether a client's request may be proposed or read, and prepares it.
//
// All members must execute an entry of the log in the same way, including those of etcd 3.4. So the
// rules that are stricter than in etcd 3.4 are checked before the proposal: whether the user has
// permission, whether the database has space, and what the request reads at old revisions. This
// package never blocks, and needs no context, clock or socket. A request is processed in steps: a
// Step says what to do next; the caller does it, passes the result back, and receives the next
// Step.
//
//	w, step := control.Write(request)
//	for {
//		switch step.Do {
//		case admission.CatchUp:
//			step = w.CaughtUp(err)
//		case admission.Identify:
//			step = w.Identified(who, err)
//		case admission.CheckPassword:
//			step = w.PasswordChecked(hash, err)
//		case admission.Propose: // step.Data, and wait for the result of request step.ID
//			step = w.Applied(result, err)
//		case admission.Done:
//			return step.Result, step.Err
//		}
//	}
//
// The server adds only this loop (etcdserver/propose.go). The simulator performs the same steps as
// events, and other events can come between them: a permission is revoked, a revision is compacted,
// the database becomes full.
//
// Write is for requests that go through the log, Read for those that a member answers from its own
// stores.
//
// The files, in the order of reading:
//
//	write.go          the steps of a write; its arguments; signing in
//	read.go           the steps of a read
//	control.go        the Control that starts both, and the Step
//	limit_unknown.go  removes protobuf fields that no member knows
package admission
