package simmember

import (
	"errors"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"time"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/draw"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/statemachine"
)

// users implements [allClients]. It chooses the requests of the simulated users, and holds the users'
// tokens and the oracle that checks the responses.
type users struct {
	oracle *oracle
	tokens map[string]token // each user's newest token
	chosen task             // the request that the choose method picked most recently

	// withAccounts reports whether this run creates users and roles. Half of the runs do not.
	withAccounts bool
}

// A task is a request that a user is about to make.
type task struct {
	user    string // empty for an anonymous client
	request any

	// isProbe marks a write with which the simulator tests whether the cluster is available. Such a
	// write runs as root.
	isProbe bool
}

// A token is an auth token, together with its user and the index of the entry that created it.
type token struct {
	text, user string
	index      uint64
}

func newAllClients(c sim.Case) allClients {
	return &users{oracle: newOracle(), tokens: map[string]token{}, withAccounts: c.Seed%2 == 0}
}

// choose picks a random request that makes sense in the current state of the reference model.
func (u *users) choose(op *sim.Op, _ []sim.Op) {
	u.chosen = u.drawTask(op.Draw, u.oracle.moments[u.oracle.now()])
	op.Key = u.chosen.user
}

func (u *users) drawTask(seed uint64, now moment) task {
	random := rand.New(rand.NewPCG(seed, 1))
	if random.IntN(6) == 0 {
		r := draw.V2(random, now.tree, time.Unix(random.Int64N(20), 0))
		r.Path = membership.StoreKeysPrefix + r.Path
		return task{request: &r}
	}

	if u.withAccounts {
		if request := drawRights(random, now.keys); request != nil {
			return task{user: model.Root, request: request}
		}
	}

	for {
		request := draw.Request(random, now.keys, draw.Options{Accounts: u.withAccounts})
		call, ok := request.(model.Call)
		if !ok {
			call.Request = request
		}
		if _, unknown := now.keys.UserRoles(call.User); unknown != nil && random.IntN(8) > 0 {
			call.User = "u" // otherwise hardly any request would be permitted
		}
		if r, ok := call.Request.(*pb.LeaseGrantRequest); ok && random.IntN(2) == 0 {
			r.TTL = random.Int64N(15) // so that many expire in a run
		}
		if r, ok := call.Request.(*pb.PutRequest); ok && random.IntN(4) == 0 {
			call.Request = nestPut(r)
		}
		if model.Check(call.Request) == nil && isModeled(call.Request) {
			return task{user: call.User, request: call.Request}
		}
	}
}

func (u *users) judge([]sim.Op) error { return nil }

// callers implements [memberClients]. It runs the simulated users' requests at one member.
type callers struct {
	*users
	m *member
}

func (u *users) at(m *member) memberClients { return &callers{u, m} }

func (c *callers) started() { c.oracle.begin(c.m) }

func (c *callers) applied(e *raftpb.Entry, out statemachine.Outcome, replayed bool) error {
	return c.oracle.applied(c.m, e, out, replayed)
}

var errNoLeader = errors.New("the member knows no leader")

// ask starts the request that [users.choose] picked. If this member knows of no leader, it usually
// rejects the request, as it would for a client that uses WithRequireLeader.
func (c *callers) ask(op *sim.Op) error {
	if c.m.Leader() == 0 && op.Draw%8 != 0 {
		return errNoLeader
	}

	one := &call{callers: c, task: c.chosen, number: op.ID, dice: rand.New(rand.NewPCG(op.Draw, 2))}
	if r, ok := one.request.(*pb.Request); ok && r.Expiration != 0 {
		own := *r
		own.Expiration += c.m.now().UnixNano()
		one.request = &own
	}

	if op.Kind == sim.Put {
		one.task = task{isProbe: true, request: &pb.PutRequest{Key: []byte(op.Key), Value: []byte(op.New)}}
	}
	return one.begin()
}

func (c *callers) control() *admission.Control {
	return &admission.Control{
		Log:             slog.New(slog.DiscardHandler),
		Member:          c.m,
		State:           c.m.state,
		IDs:             c.m.ids,
		MaxRequestBytes: 1 << 20,
	}
}

// isModeled reports whether the reference model supports a request. The model cannot know the
// remaining TTLs of leases, because those depend on the leader's clock.
func isModeled(request any) bool {
	switch request.(type) {
	case *pb.LeaseTimeToLiveRequest, *pb.LeaseLeasesRequest:
		return false
	}
	return true
}

// drawRequests randomly chooses when requests arrive, and at which members. Requests come in bursts,
// so that some are concurrent. Each request gets only a random number here, and its content is
// derived from that number when the request begins.
func drawRequests(c sim.Case) (actions []sim.Action) {
	random := rand.New(rand.NewPCG(c.Seed, 3))
	end := c.Rates.Ticks * sim.Tick
	for left := 250 + random.IntN(200); left > 0; {
		at := random.Int64N(end)
		for range min(left, []int{1, 1, 5, 20}[random.IntN(4)]) {
			a := sim.Action{At: at + random.Int64N(2*sim.Tick), Kind: sim.Request, Arg: random.Uint64() >> 12}
			if random.IntN(2) == 0 {
				a.Node = 1 + random.Uint64N(uint64(c.Nodes))
			}
			actions = append(actions, a)
			left--
		}
	}
	return actions
}

// fields lists the indexes of the InternalRaftRequest fields that can hold a client request supported
// by the reference model. Authenticate is left out, because its entry does not contain the password.
var fields = func() (list []int) {
	entry := reflect.TypeFor[pb.InternalRaftRequest]()
	for i := range entry.NumField() {
		switch f := entry.Field(i); f.Name {
		case "Header", "Alarm", "LeaseCheckpoint", "Authenticate":
		default:
			if f.IsExported() && f.Type.Kind() == reflect.Pointer {
				list = append(list, i)
			}
		}
	}
	return list
}()

// inEntry wraps a request in an InternalRaftRequest. It returns nil if the request is not supported.
func inEntry(request any) *pb.InternalRaftRequest {
	entry := new(pb.InternalRaftRequest)
	r := reflect.ValueOf(request)
	for _, i := range fields {
		if field := reflect.ValueOf(entry).Elem().Field(i); field.Type() == r.Type() {
			field.Set(r)
			return entry
		}
	}
	return nil
}

// requestIn is the inverse of inEntry. It returns nil if the entry holds no supported request.
func requestIn(entry *pb.InternalRaftRequest) any {
	for _, i := range fields {
		if field := reflect.ValueOf(entry).Elem().Field(i); !field.IsNil() {
			return field.Interface()
		}
	}
	return nil
}

// drawRights occasionally returns a request by root that changes the permissions of user "u", and
// returns nil otherwise. With purely random requests, a user would rarely gain a permission and then
// lose it again. Root therefore gives this user access to some keys, one step at a time, and then
// sometimes takes part of that access away.
func drawRights(random *rand.Rand, now *model.Store) any {
	next := missing(now)
	switch {
	case next != nil && random.IntN(3) == 0:
		return next
	case next != nil || random.IntN(12) > 0:
		return nil
	}

	all := permission()
	return []any{
		&pb.AuthRoleRevokePermissionRequest{Role: "r", Key: all.Key, RangeEnd: all.RangeEnd},
		&pb.AuthUserRevokeRoleRequest{Name: "u", Role: "r"},
		&pb.AuthRoleDeleteRequest{Role: "r"},
		&pb.AuthUserDeleteRequest{Name: "u"},
		&pb.AuthUserChangePasswordRequest{Name: "u", Password: []string{"1", "2"}[random.IntN(2)]},
	}[random.IntN(5)]
}

func permission() *authpb.Permission {
	return &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte("a"), RangeEnd: []byte{0}}
}

// missing returns the next request in the sequence that gives user "u" a permission and enables
// authentication. It returns nil once both have been done.
func missing(now *model.Store) any {
	rootRoles, noRoot := now.UserRoles(model.Root)
	roles, noUser := now.UserRoles("u")
	permissions, noRole := now.RolePermissions("r")
	switch {
	case noRole != nil:
		return &pb.AuthRoleAddRequest{Name: "r"}
	case len(permissions) == 0:
		return &pb.AuthRoleGrantPermissionRequest{Name: "r", Perm: permission()}
	case noUser != nil:
		return &pb.AuthUserAddRequest{Name: "u", Password: "1"}
	case !slices.Contains(roles, "r"):
		return &pb.AuthUserGrantRoleRequest{User: "u", Role: "r"}
	case noRoot != nil:
		return &pb.AuthUserAddRequest{Name: model.Root, Password: "1"}
	case !slices.Contains(rootRoles, model.Root):
		return &pb.AuthUserGrantRoleRequest{User: model.Root, Role: model.Root}
	case !now.Enabled():
		return &pb.AuthEnableRequest{}
	}
	return nil
}

// nestPut wraps a put in a nested transaction, where etcd 3.4 does not check its permissions.
func nestPut(r *pb.PutRequest) *pb.TxnRequest {
	in := func(t *pb.TxnRequest) []*pb.RequestOp {
		return []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: t}}}
	}
	put := []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: r}}}
	return &pb.TxnRequest{Success: in(&pb.TxnRequest{Success: put})}
}
