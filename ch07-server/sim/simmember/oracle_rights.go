package simmember

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch07-server/auth"
)

// This file checks permissions against the reference model (invariant 4 of oracle). The members follow
// the same rules as the model, but may learn of a change late. They therefore check a request before
// proposing it, and reject its entry if the auth store has changed in the meantime.

// isRefused reports whether an entry was rightly rejected, either because its user lacked
// permission or because the auth store had changed since the permission was checked.
func (o *oracle) isRefused(before moment, r *pb.InternalRaftRequest, request any, refusal error) bool {
	switch refusal {
	case auth.ErrAuthOldRevision, auth.ErrUserEmpty:
		return before.keys.Enabled() && r.Header.GetAuthRevision() < before.authRevision
	}
	return lacksRight(before.keys, r.Header.GetUsername(), request, refusal)
}

// lacksRight reports whether refusal is a permission error, and the reference model also denies the
// request. An entry carries its user's name but not the token, so a user who was deleted and then
// added again is checked as the new user.
func lacksRight(keys *model.Store, user string, request any, refusal error) bool {
	isDenial := refusal == auth.ErrPermissionDenied || refusal == auth.ErrUserNotFound
	return isDenial && keys.Authorize(user, request) != nil
}

// An ending is an entry that invalidated all tokens of one user or, if user is empty, of all users.
type ending struct {
	index uint64
	user  string
}

// endTokens updates the oracle after a successful request. It stores any new password, and notes
// which tokens the request has invalidated.
func (o *oracle) endTokens(before *model.Store, request any) {
	switch r := request.(type) {
	case *pb.AuthUserAddRequest:
		o.passwords[r.Name] = r.Password
	case *pb.AuthUserDeleteRequest:
		o.endings = append(o.endings, ending{o.now(), r.Name})
	case *pb.AuthUserChangePasswordRequest:
		o.passwords[r.Name] = r.Password
		o.endings = append(o.endings, ending{o.now(), r.Name})
	case *pb.AuthDisableRequest:
		if before.Enabled() {
			o.endings = append(o.endings, ending{o.now(), ""})
		}
	}
}

// isTokenValid reports whether t is still valid after the entry at the given index.
func (o *oracle) isTokenValid(t token, at uint64) bool {
	return !slices.ContainsFunc(o.endings, func(e ending) bool {
		return t.index < e.index && e.index <= at && (e.user == t.user || e.user == "")
	})
}

// may returns an error unless the token's user has permission for request, as of the log entry with
// the given index.
func (o *oracle) may(t token, request any, at uint64) error {
	if _, signsIn := request.(*pb.AuthenticateRequest); signsIn {
		return nil
	}
	keys := o.moments[at].keys
	if keys.Enabled() && t.user != "" && !o.isTokenValid(t, at) {
		return model.ErrInvalidAuthToken
	}
	return keys.Authorize(t.user, request)
}

// judgeRight checks that the user who made call c had permission for it. The newest log entry must
// be the one that executed c. The check is made even if the user has stopped waiting for the
// response.
func (o *oracle) judgeRight(c *call) error {
	if isPermitted, reason := o.isPermitted(c, nil, o.now()-1); !isPermitted {
		return c.violation("entry %d executes it, but it has been forbidden since entry %d: %v",
			o.now(), c.oldestAuthState(), reason)
	}
	return nil
}

// oldestAuthState returns the index of the oldest state of the auth store against which a member
// may check this call.
func (c *call) oldestAuthState() uint64 {
	switch c.request.(type) {
	case *pb.PutRequest, *pb.DeleteRangeRequest, *pb.TxnRequest, *pb.RangeRequest:
		if !c.acceptsOldData() {
			return c.knownToUsers
		}
	}

	// As in etcd, all other calls may rely on the member's own state, which can be out of date.
	return min(c.knownToUsers, c.knownToMember)
}

// isPermitted reports whether the user had permission for the request at any point during the call,
// up to the log entry with the given index. If not, reason says why. The refusal argument is the error
// that the user received, if any. isPermitted searches backward through the log, and stops early if
// it finds a state that justifies that error. In that case, reason matches refusal.
func (o *oracle) isPermitted(c *call, refusal error, to uint64) (ever bool, reason error) {
	if c.isProbe {
		return true, nil
	}

	for at := to + 1; at > min(c.oldestAuthState(), to); at-- {
		reason = o.may(c.token, c.request, at-1)
		switch {
		case reason == nil:
			return true, nil
		case sameRefusal(reason, refusal):
			return false, reason
		case lacksRight(o.moments[at-1].keys, c.token.user, c.request, refusal):
			return false, refusal
		}
	}
	return false, reason
}
