package lock

import (
	"context"
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/concurrency"
	"insideetcd/labs/internal/explain"
)

// These are the possible results of a call, apart from errors.
const (
	ok      = "no error"
	waiting = "has not returned"
)

// A user is a session with its mutex. Like a paused program, it does not notice when its lease expires.
type user struct {
	*concurrency.Mutex
	server  *server
	session *concurrency.Session
	name    string
	result  any                // the result of the last call: ok, waiting or an error
	stop    context.CancelFunc // cancels the context of that call
}

// newUser returns a user that is named after its lease ID. For example, lease 0xa gives user a, whose key is jobs/a.
func (s *server) newUser(lease int64) *user {
	must(s.store.LeaseGrant(&pb.LeaseGrantRequest{ID: lease, TTL: 60}))
	session := must(concurrency.NewSession(s.client, concurrency.WithLease(clientv3.LeaseID(lease))))
	return &user{
		Mutex:   concurrency.NewMutex(session, "jobs"),
		server:  s,
		session: session,
		name:    fmt.Sprintf("%x", lease),
	}
}

// call runs method in a new goroutine, until it returns or blocks. The result is stored in u.result.
func (u *user) call(name explain.Words, method func(context.Context) error) {
	ctx, stop := context.WithCancel(u.server.client.Ctx())
	u.result, u.stop = waiting, stop

	what := explain.Sprintf(lang.Text{EN: "%s calls %s", ZH: "%s呼叫%s"}, u.name, explain.Phrase(name))
	u.server.step(what, func() {
		go func() {
			u.result = method(ctx)
			if u.result == nil {
				u.result = ok
			}
		}()
	})
}

// callCanceled is like call, but passes method a context that has already been canceled.
func (u *user) callCanceled(name string, method func(context.Context) error) {
	what := explain.Sprintf(lang.Text{EN: "%s with a canceled context", ZH: "%s（context已取消）"}, name)
	u.call(what, func(ctx context.Context) error {
		u.stop()
		return method(ctx)
	})
}

func (u *user) lock()    { u.call("Lock", u.Lock) }
func (u *user) tryLock() { u.call("TryLock", u.TryLock) }
func (u *user) unlock()  { u.call("Unlock", u.Unlock) }

// cancel cancels the user's current call.
func (u *user) cancel() {
	u.server.step(explain.Sprintf(lang.Text{EN: "%s cancels its call", ZH: "%s取消了這次呼叫"}, u.name), u.stop)
}

// expire revokes the user's lease without telling the user. It does nothing if the lease has already expired.
func (u *user) expire() {
	u.server.step(explain.Sprintf(lang.Text{EN: "the lease of %s expires", ZH: "%s的租約到期"}, u.name), func() {
		_, _ = u.server.store.LeaseRevoke(&pb.LeaseRevokeRequest{ID: int64(u.session.Lease())})
	})
}

// write makes a put that is guarded by IsOwner, and reports whether it was executed.
func (u *user) write() (executed bool) {
	c := u.server.client
	what := explain.Sprintf(lang.Text{
		EN: "%s puts the key data if IsOwner",
		ZH: "%s以IsOwner為條件，對鍵data發起put",
	}, u.name)
	u.server.step(what, func() {
		r, err := c.Txn(c.Ctx()).If(u.IsOwner()).Then(clientv3.OpPut("data", u.name)).Commit()
		expect(u.server, ruleFence, lang.Text{EN: "error of the transaction", ZH: "交易傳回的錯誤"}, nil, err)
		executed = r.Succeeded
	})
	return executed
}

// expect checks the result of the user's last call, and its fencing token.
func (u *user) expect(rule string, result any, token int64) {
	u.server.T.Helper()
	label := explain.Sprintf(lang.Text{
		EN: "the call of %s",
		ZH: "%s的呼叫結果（no error表示成功，has not returned表示還在等待）",
	}, u.name)
	expect(u.server, rule, label, result, u.result)
	label = explain.Sprintf(lang.Text{EN: "the token of %s", ZH: "%s的token"}, u.name)
	expect(u.server, rule, label, token, u.FencingToken())
}

// expectHeader checks the revision in the header that the user has stored.
func (u *user) expectHeader(rev int64) {
	u.server.T.Helper()
	label := explain.Sprintf(lang.Text{EN: "revision of %s's header", ZH: "%s記下的header中的revision"}, u.name)
	expect(u.server, ruleHeader, label, rev, u.Header().GetRevision())
}
