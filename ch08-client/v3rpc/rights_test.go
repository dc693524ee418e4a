package v3rpc

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

var (
	rightsSeed  = flag.Uint64("rights.seed", 1, "seed of the first history of changed permissions")
	rightsSeeds = flag.Int("rights.seeds", 1, "number of histories")
	rightsSteps = flag.Int("rights.steps", 60, "changes of permissions in each")
)

// A history uses three intervals of keys, with the prefixes "s0/" to "s2/". Each has one key that is
// written and deleted, and one that is attached to a lease.
const intervals = 3

func plain(i int) []byte  { return fmt.Appendf(nil, "s%d/plain", i) }
func leased(i int) []byte { return fmt.Appendf(nil, "s%d/leased", i) }
func leaseOf(i int) int64 { return int64(100 + i) }

// use is a call that uses the keys of an interval.
type use struct {
	name   string
	writes bool // whether the call needs permission to write, rather than to read
	local  bool // whether a member checks it against its own state, which may be out of date
	do     func(ctx context.Context, c *grpc.ClientConn, i int) error
}

func opPut(i int) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: plain(i)}}}
}

func opDelete(i int) *pb.RequestOp {
	return &pb.RequestOp{
		Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: plain(i)}},
	}
}

func opRange(i int) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: plain(i)}}}
}

func opTxn(ops ...*pb.RequestOp) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: ops}}}
}

func txnOf(op func(i int) *pb.RequestOp) func(context.Context, *grpc.ClientConn, int) error {
	return func(ctx context.Context, c *grpc.ClientConn, i int) error {
		_, err := stub.NewKVClient(c).Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{op(i)}})
		return err
	}
}

var uses = []use{
	{"put", true, false, func(ctx context.Context, c *grpc.ClientConn, i int) error {
		_, err := stub.NewKVClient(c).Put(ctx, &pb.PutRequest{Key: plain(i)})
		return err
	}},
	{"delete", true, false, func(ctx context.Context, c *grpc.ClientConn, i int) error {
		_, err := stub.NewKVClient(c).DeleteRange(ctx, &pb.DeleteRangeRequest{Key: plain(i)})
		return err
	}},
	{"put in a transaction", true, false, txnOf(opPut)},
	{"put in a nested transaction", true, false, txnOf(func(i int) *pb.RequestOp { return opTxn(opPut(i)) })},
	{"delete two levels down", true, false, txnOf(func(i int) *pb.RequestOp { return opTxn(opTxn(opDelete(i))) })},
	{"put in a nested branch that is not taken", true, false,
		func(ctx context.Context, c *grpc.ClientConn, i int) error {
			_, err := stub.NewKVClient(c).Txn(ctx, &pb.TxnRequest{Failure: []*pb.RequestOp{opTxn(opPut(i))}})
			return err
		}},
	{"get", false, false, func(ctx context.Context, c *grpc.ClientConn, i int) error {
		_, err := stub.NewKVClient(c).Range(ctx, &pb.RangeRequest{Key: plain(i)})
		return err
	}},
	{"get in a nested transaction", false, false, txnOf(func(i int) *pb.RequestOp { return opTxn(opRange(i)) })},
	{"serializable get", false, true, func(ctx context.Context, c *grpc.ClientConn, i int) error {
		_, err := stub.NewKVClient(c).Range(ctx, &pb.RangeRequest{Key: plain(i), Serializable: true})
		return err
	}},
	{"watch", false, true, watchOnce},
	{"renew a lease", true, true, renewOnce},
	{"end a lease that is granted again", true, true, func(ctx context.Context, c *grpc.ClientConn, i int) error {
		_, err := stub.NewLeaseClient(c).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: leaseOf(i)})
		return err
	}},
	{"list the keys of a lease", false, true, func(ctx context.Context, c *grpc.ClientConn, i int) error {
		_, err := stub.NewLeaseClient(c).LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: leaseOf(i), Keys: true})
		return err
	}},
}

// watchOnce opens a watch, and returns the error if it is refused.
func watchOnce(ctx context.Context, c *grpc.ClientConn, i int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := stub.NewWatchClient(c).Watch(ctx)
	if err != nil {
		return err
	}
	_ = stream.Send(create(&pb.WatchCreateRequest{Key: plain(i)})) // after an error, Recv returns it
	r, err := stream.Recv()
	if err != nil || !r.Canceled {
		return err
	}
	for _, code := range []codes.Code{codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument} {
		if strings.Contains(r.CancelReason, "code = "+code.String()) {
			return status.Error(code, r.CancelReason)
		}
	}
	return status.Error(codes.Unknown, r.CancelReason)
}

func renewOnce(ctx context.Context, c *grpc.ClientConn, i int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := stub.NewLeaseClient(c).LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: leaseOf(i)}) // after an error, Recv returns it
	r, err := stream.Recv()
	if err == nil && r.TTL <= 0 {
		return status.Error(codes.NotFound, "the lease has ended")
	}
	return err
}

// A write of keys or a linearizable read obeys every change of permissions acknowledged before it began, even on
// a follower whose messages are delayed. As in etcd, any other call obeys a change once its member has applied
// that change. The random calls are sequential, so each has exactly one correct result, which useRights checks.
func TestPermissionsAreLinearizable(t *testing.T) {
	for seed := *rightsSeed; seed < *rightsSeed+uint64(*rightsSeeds); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inLateCluster(t, func(t *testing.T, c *cluster) {
				h := &rightsHistory{t: t, c: c, seed: seed, random: rand.New(rand.NewPCG(seed, 0))}
				h.begin()
				for range *rightsSteps {
					h.changeRights()
					for range 1 + h.random.IntN(3) {
						h.useRights()
					}
				}
			})
		})
	}
}

// rightsHistory makes random changes to the permissions of the user al, and tracks what al may do as a result.
type rightsHistory struct {
	t      *testing.T
	c      *cluster
	seed   uint64
	random *rand.Rand
	steps  []string

	root, token string
	ended       []string // tokens of al that are no longer valid
	holdsRole   bool
	permitted   [intervals]authpb.Permission_Type // the constant nothing if the role has no permission
}

const nothing authpb.Permission_Type = -1

func with(ctx context.Context, token string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "token", token)
}

// member returns the index of a random member. At least half of the time, it is the late one.
func (h *rightsHistory) member() int {
	if h.random.IntN(2) == 0 {
		return h.c.late
	}
	return h.random.IntN(len(h.c.conns))
}

func (h *rightsHistory) logStep(format string, args ...any) {
	h.steps = append(h.steps, fmt.Sprintf(format, args...))
}

// fail prints the end of the history, and the command to repeat it.
func (h *rightsHistory) fail(format string, args ...any) {
	h.t.Helper()
	h.t.Fatalf("permissions must be linearizable: %s\nm%d is late. The history ends with:\n  %s\nto replay: go test ./ch08-client/v3rpc -run TestPermissionsAreLinearizable --rights.seed=%d",
		fmt.Sprintf(format, args...), h.c.late, strings.Join(h.steps[max(0, len(h.steps)-8):], "\n  "), h.seed)
}

// must fails the test if a change by root was refused.
func (h *rightsHistory) must(err error) {
	h.t.Helper()
	if err != nil {
		h.fail("root was refused: %v", err)
	}
}

func (h *rightsHistory) signIn(via int, name, password string) string {
	h.t.Helper()
	r, err := stub.NewAuthClient(h.c.conns[via]).Authenticate(h.t.Context(), &pb.AuthenticateRequest{
		Name: name, Password: password,
	})
	h.must(err)
	return r.Token
}

func (h *rightsHistory) begin() {
	ctx, a := h.t.Context(), stub.NewAuthClient(h.c.conns[0])
	for _, name := range []string{"root", "al"} {
		_, err := a.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: "old"})
		h.must(err)
	}
	_, err := a.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"})
	h.must(err)
	_, err = a.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: "r"})
	h.must(err)
	_, err = a.AuthEnable(ctx, &pb.AuthEnableRequest{})
	h.must(err)
	h.root, h.token = h.signIn(0, "root", "old"), h.signIn(0, "al", "old")
	time.Sleep(time.Second) // leases are not checked until the member knows that authentication is enabled
	for i := range intervals {
		h.permitted[i] = nothing
		h.lease(i)
	}
}

// lease creates the lease of an interval and its key, if it does not exist.
func (h *rightsHistory) lease(i int) {
	ctx, leader := with(h.t.Context(), h.root), h.c.conns[(h.c.late+1)%3]
	_, err := stub.NewLeaseClient(leader).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: leaseOf(i), TTL: 100000})
	if status.Code(err) == codes.FailedPrecondition {
		return
	}
	h.must(err)
	_, err = stub.NewKVClient(leader).Put(ctx, &pb.PutRequest{Key: leased(i), Lease: leaseOf(i)})
	h.must(err)
}

// changeRights lets root change al's permissions, through any member.
func (h *rightsHistory) changeRights() {
	via, i := h.member(), h.random.IntN(intervals)
	a, ctx := stub.NewAuthClient(h.c.conns[via]), with(h.t.Context(), h.root)
	var err error
	switch change := h.random.IntN(10); {
	case change < 4:
		h.permitted[i] = authpb.Permission_Type(h.random.IntN(3))
		h.logStep("via m%d: r may %v s%d/", via, h.permitted[i], i)
		_, err = a.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: "r", Perm: &authpb.Permission{
			PermType: h.permitted[i], Key: fmt.Appendf(nil, "s%d/", i), RangeEnd: fmt.Appendf(nil, "s%d0", i)}})
	case change < 6 && h.permitted[i] != nothing:
		h.permitted[i] = nothing
		h.logStep("via m%d: r may do nothing with s%d/", via, i)
		_, err = a.RoleRevokePermission(ctx, &pb.AuthRoleRevokePermissionRequest{
			Role: "r", Key: fmt.Appendf(nil, "s%d/", i), RangeEnd: fmt.Appendf(nil, "s%d0", i)})
	case change < 8 && h.holdsRole:
		h.holdsRole = false
		h.logStep("via m%d: al loses r", via)
		_, err = a.UserRevokeRole(ctx, &pb.AuthUserRevokeRoleRequest{Name: "al", Role: "r"})
	case change < 9:
		h.holdsRole = true
		h.logStep("via m%d: al has r", via)
		_, err = a.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: "al", Role: "r"})
	default:
		password := fmt.Sprint("new", len(h.steps))
		h.logStep("via m%d: al gets another password", via)
		_, err = a.UserChangePassword(ctx, &pb.AuthUserChangePasswordRequest{Name: "al", Password: password})
		h.must(err)
		h.ended = append(h.ended, h.token)
		h.token = h.signIn(h.member(), "al", password)
	}
	h.must(err)
}

// useRights makes a call as al, through any member, and compares the result with al's permissions.
func (h *rightsHistory) useRights() {
	via, i, u := h.member(), h.random.IntN(intervals), uses[h.random.IntN(len(uses))]
	token, may := h.token, h.holdsRole && h.permitted[i] != nothing
	enough := authpb.Permission_READ
	if u.writes {
		enough = authpb.Permission_WRITE
	}
	may = may && (h.permitted[i] == enough || h.permitted[i] == authpb.Permission_READWRITE)
	if len(h.ended) > 0 && h.random.IntN(6) == 0 {
		token, may = h.ended[len(h.ended)-1], false
	}
	h.logStep("via m%d: al does %q with s%d/ (ended token: %t)", via, u.name, i, token != h.token)
	if u.local {
		h.must(h.c.members[via].LinearizableReadNotify(h.t.Context()))
	}
	ctx, cancel := context.WithTimeout(with(h.t.Context(), token), time.Minute)
	defer cancel()
	err := u.do(ctx, h.c.conns[via], i)
	refusals := []codes.Code{codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument}
	refused := slices.Contains(refusals, status.Code(err))
	switch {
	case may && err != nil:
		h.fail("the call is permitted, but the error is: %v", err)
	case !may && !refused:
		h.fail("the call is no longer permitted, but the error is: %v", err)
	case strings.HasPrefix(u.name, "end a lease") && err == nil:
		h.lease(i)
	}
}
