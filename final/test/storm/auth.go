package storm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/metadata"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/ch08-client/v3rpc/stub"
)

// password is the first password of every user.
const password = "storm"

// authSetup holds the requests that enable authentication.
var authSetup = []any{
	&pb.AuthUserAddRequest{Name: "root", Password: password},
	&pb.AuthUserGrantRoleRequest{User: "root", Role: "root"},
	&pb.AuthEnableRequest{},
}

func (s *storm) enableAuth(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.limit)
	defer cancel()
	for _, request := range slices.Concat(holderSetup, authSetup) {
		if _, err := changeAuth(ctx, s.roaming, request); err != nil {
			return fmt.Errorf("enabling authentication: %w", err)
		}
	}
	return nil
}

// changeAuth sends a request that changes users or roles, and returns the store's revision at the time of
// the change.
func changeAuth(ctx context.Context, c *clientv3.Client, request any) (revision int64, err error) {
	method := methodOf(request)
	if method != "AuthEnable" {
		method = strings.TrimPrefix(method, "Auth")
	}
	var response pb.AuthEnableResponse // the responses to all of these requests consist of a header
	err = c.ActiveConnection().Invoke(ctx, "/etcdserverpb.Auth/"+method, request, &response)
	return response.Header.GetRevision(), err
}

// An account is a user whose permissions keep changing, together with the model of those permissions.
type account struct {
	name   string // the name of both the user and its role
	token  string
	states []authState // one for each change, oldest first
}

// An authState is the model's view of an account after one change.
type authState struct {
	*model.Store
	isTokenVoid bool
}

// auth creates a user and a role, changes their permissions a few times, and deletes them. During and after
// each change, the user sends requests, whose outcomes must agree with the model.
//
// A change that gets no response may take effect at any later time, so the client then starts over with a new
// user.
func (c *client) auth(ctx context.Context) {
	a := &account{name: fmt.Sprint("user", c.serial.Add(1)), states: []authState{{Store: model.New()}}}
	for _, request := range authSetup {
		_, _ = a.states[0].Do(request) // these requests cannot fail on an empty model
	}

	for _, request := range c.authChanges(a.name) {
		sleep(ctx, c.upTo(c.Pause/2))
		if !c.changeAccount(ctx, a, request) {
			return
		}
		for range 2 {
			c.checkAttempt(a, c.attempt(ctx, a, c.userRequest()), 1)
		}

		if a.token == "" {
			err := c.ask(ctx, func(ctx context.Context) error {
				r, err := c.anonymous.Authenticate(ctx, a.name, password)
				a.token = (*pb.AuthenticateResponse)(r).GetToken()
				return err
			})
			if err != nil {
				return
			}
		}
	}
}

// authChanges returns a series of requests that creates, changes and deletes a user and a role with the given name.
func (c *client) authChanges(name string) []any {
	grantRole := &pb.AuthUserGrantRoleRequest{User: name, Role: name}
	changes := []any{
		&pb.AuthUserAddRequest{Name: name, Password: password},
		&pb.AuthRoleAddRequest{Name: name},
		grantRole,
	}
	for range 4 {
		p := &authpb.Permission{PermType: authpb.Permission_Type(c.IntN(3)), Key: c.userKey()}
		if c.oneIn(2) {
			p.Key, p.RangeEnd = []byte("user/"), []byte("user0")
		}
		changes = append(changes, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: p})

		switch c.IntN(4) {
		case 0, 1:
			changes = append(changes, &pb.AuthRoleRevokePermissionRequest{Role: name, Key: p.Key, RangeEnd: p.RangeEnd})
		case 2:
			changes = append(changes, &pb.AuthUserRevokeRoleRequest{Name: name, Role: name}, grantRole)
		}
	}

	ending := []any{
		&pb.AuthUserChangePasswordRequest{Name: name, Password: "another"},
		&pb.AuthRoleDeleteRequest{Role: name},
		&pb.AuthUserDeleteRequest{Name: name},
	}
	c.Shuffle(len(ending), func(i, j int) { ending[i], ending[j] = ending[j], ending[i] })
	return append(changes, ending...)
}

// changeAccount makes one change in both the cluster and the model, while some of the user's requests race
// with it. It reports whether the change was acknowledged.
func (c *client) changeAccount(ctx context.Context, a *account, request any) bool {
	before := a.states[len(a.states)-1]
	_, changesPassword := request.(*pb.AuthUserChangePasswordRequest)
	after := authState{before.Clone(), before.isTokenVoid || changesPassword}
	_, _ = after.Do(model.Call{User: model.Root, Request: request}) // the changes are valid
	a.states = append(a.states, after)

	var racing sync.WaitGroup
	attempts := make([]attempt, 3)
	for i := range attempts {
		delay, userRequest := c.upTo(5*time.Millisecond), c.userRequest()
		racing.Go(func() {
			sleep(ctx, delay)
			attempts[i] = c.attempt(ctx, a, userRequest)
		})
	}
	var changedAt int64
	err := c.ask(ctx, func(ctx context.Context) (err error) {
		changedAt, err = changeAuth(ctx, c.via(), request)
		return err
	})
	racing.Wait()

	for _, t := range attempts {
		if err == nil && t.created > changedAt { // the revisions prove that the write came after the change
			c.checkAttempt(a, t, 1)
		} else {
			c.checkAttempt(a, t, 2)
		}
	}
	return err == nil
}

func (c *client) userKey() []byte { return fmt.Append(nil, "user/", c.IntN(2)) }

// userRequest returns a random request for a user to attempt.
func (c *client) userRequest() any {
	put := &pb.PutRequest{Key: c.userKey(), Value: []byte(c.uniqueValue()), PrevKv: c.oneIn(3)}
	get := &pb.RangeRequest{Key: c.userKey(), Serializable: c.oneIn(4)}
	if c.oneIn(3) {
		get.RangeEnd = []byte("user0")
	}

	requests := []any{
		put,
		get,
		&pb.DeleteRangeRequest{Key: c.userKey(), PrevKv: c.oneIn(3)},
		&pb.WatchCreateRequest{Key: get.Key, RangeEnd: get.RangeEnd},
		&pb.TxnRequest{
			Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}},
			Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestRange{RequestRange: get}}},
		},
	}
	return requests[c.IntN(len(requests))]
}

// An attempt is a user's request, together with its outcome.
type attempt struct {
	request any
	err     error
	created int64 // the revision that the request created, or 0
}

// attempt sends a request to any member, with the account's token.
func (s *storm) attempt(ctx context.Context, a *account, request any) attempt {
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(ctx, "token", a.token), time.Second)
	defer cancel()

	kv := stub.NewKVClient(s.anonymous.ActiveConnection())
	var response any
	var err error
	switch r := request.(type) {
	case *pb.PutRequest:
		response, err = kv.Put(ctx, r)
	case *pb.RangeRequest:
		response, err = kv.Range(ctx, r)
	case *pb.DeleteRangeRequest:
		response, err = kv.DeleteRange(ctx, r)
	case *pb.TxnRequest:
		response, err = kv.Txn(ctx, r)
	case *pb.WatchCreateRequest:
		first := <-s.anonymous.Watch(ctx, string(r.Key), s.watchOptions(r, false)...)
		err = cmp.Or(first.Err(), ctx.Err())
	}

	t := attempt{request: request, err: rpctypes.Error(err)}
	if err == nil && hasChanged(response) {
		t.created = revisionOf(response)
	}
	return t
}

// checkAttempt checks that one of the account's last n states explains the outcome of an attempt.
func (s *storm) checkAttempt(a *account, t attempt, n int) {
	if t.err != nil && !errors.Is(t.err, rpctypes.ErrPermissionDenied) {
		return // the request was lost, or its member has forgotten the token in a restart
	}

	// As in etcd, watches and serializable reads rely on the member's own state, which can be out of date.
	_, isWatch := t.request.(*pb.WatchCreateRequest)
	read, _ := t.request.(*pb.RangeRequest)
	if isWatch || read.GetSerializable() {
		n = len(a.states)
	}

	explains := func(state authState) bool {
		isAllowed := !state.isTokenVoid && state.Authorize(a.name, t.request) == nil
		return isAllowed == (t.err == nil)
	}
	if !slices.ContainsFunc(a.states[len(a.states)-n:], explains) {
		s.history.report(Violation{Rule: "permission", revision: t.created},
			"the model disagrees with the outcome of %s's request %s{%s} at %v, whose error was %v",
			a.name, methodOf(t.request), shorten(t.request, 200), s.history.now(), t.err)
	}
}
