// Package admission decides whether a client's request may proceed, and prepares it for the log.
//
// All members must execute an entry in the same way, including any that run etcd 3.4. Rules that are
// stricter than those of etcd 3.4 therefore have to be enforced before the request is proposed. They
// concern the user's permissions, the space in the database, and reads of old revisions.
//
// This package never blocks, and uses no context, clock or socket. Instead it processes a request in
// steps. Each [Step] says what to do next. The caller does that, passes the result back, and gets the
// next Step:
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
//		case admission.Propose: // propose step.Data, and wait for the result with step.ID
//			step = w.Applied(result, err)
//		case admission.Done:
//			return step.Result, step.Err
//		}
//	}
//
// The server adds little more than this loop (see etcdserver/propose.go). The simulator runs each
// step as a separate event, so that other things can happen in between. For example, a permission
// may be revoked, a revision compacted, or the database filled.
//
// Start reading with write.go, which handles the requests that go through the log, and read.go, which
// handles those that a member serves from its own stores. Both begin at the [Control] in control.go.
// Finally, limit_unknown.go strips protobuf fields that no member understands.
package admission
