package simmember

import (
	"slices"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch07-server/auth"
)

// Permissions by the model (invariant 4). Members have the same rules, but apply a change of
// permissions late: so they check a request before it is proposed, and refuse its entry if the
// auth store has changed.

// isRefused reports whether an entry was refused because its user has no permission, or because the
// auth store has changed since the check. The user gets neither error: the member checks again.
func (o *oracle) isRefused(before moment, r *pb.InternalRaftRequest, request any, refusal error) bool {
	switch refusal {
	case auth.ErrAuthOldRevision, auth.ErrUserEmpty:
		return before.keys.Enabled() && r.Header.GetAuthRevision() < before.authRevision
	}
	return lacksRight(before.keys, r.Header.GetUsername(), request, refusal)
}

// lacksRight reports whether an entry was refused because its user has no permission. An entry has
// the name of its user but not the token: a user that was deleted and added again is checked as the
// new user.
func lacksRight(keys *model.Store, user string, request any, refusal error) bool {
	isDenial := refusal == auth.ErrPermissionDenied || refusal == auth.ErrUserNotFound
	return isDenial && keys.Authorize(user, request) != nil
}

// ending is an entry that invalidates all tokens of a user; "" means all
// users.
type ending struct {
	index uint64
	user  string
}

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

// isTokenValid reports whether a token is still valid after entry `at`.
func (o *oracle) isTokenValid(t token, at uint64) bool {
	return !slices.ContainsFunc(o.endings, func(e ending) bool {
		return t.index < e.index && e.index <= at && (e.user == t.user || e.user == "")
	})
}

// may returns an error unless the user of a token has permission for a request after entry `at`.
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

// judgeRight checks the permission for the newest entry, which has executed a request, even if the
// user no longer waits.
func (o *oracle) judgeRight(c *call) error {
	if isPermitted, reason := o.isPermitted(c, nil, o.now()-1); !isPermitted {
		return c.violation("entry %d executes it, but it has been forbidden since entry %d: %v", o.now(), c.oldestAuthState(), reason)
	}
	return nil
}

// oldestAuthState returns the oldest entry whose auth store a member may use to
// check a call.
func (c *call) oldestAuthState() uint64 {
	if isAboutLease(c.request) { // a member that does not know yet that authentication is on accepts them from all clients
		return min(c.knownToUsers, c.knownToMember)
	}
	return c.knownToUsers
}

// isPermitted reports whether the user had permission for the request at some moment of the call,
// until entry `to`. reason is why not, or the refusal if it was right at some moment.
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
