package admission

import (
	"errors"
	"log/slog"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/statemachine"
)

// Refusals of this package; the texts are those of etcd 3.4. After one of them it is certain that
// the request has changed nothing.
var (
	ErrRequestTooLarge = errors.New("etcdserver: request is too large")
	ErrTooManyRequests = errors.New("etcdserver: too many requests")
)

// maxBacklog is how many committed entries may wait to be applied before new
// requests are refused.
const maxBacklog = 5000

// Control checks the requests that arrive at one member. It only reads the state, and is safe for
// concurrent use.
type Control struct {
	Log             *slog.Logger
	Member          Member
	State           *statemachine.Machine
	IDs             *ids.Generator // of requests
	MaxRequestBytes int            // of an encoded request
}

// Member is the member at which the requests arrive.
type Member interface {
	ID() ids.ID
	Leader() ids.ID // 0: none is known
	CommittedIndex() uint64
	AppliedIndex() uint64
}

// Permitted returns an error unless the caller has permission for r, by the auth store that this
// member knows. While authentication is off, every request is permitted.
func (c *Control) Permitted(who *auth.Info, r *pb.InternalRaftRequest) error {
	if !c.State.Accounts().Enabled() {
		return nil
	}
	return apply.Permitted(c.State.Accounts(), c.State.Lessor(), who, r)
}

// NoSpaceAlarm is the request that raises the alarm NOSPACE, after which no
// client can write.
func (c *Control) NoSpaceAlarm() *pb.InternalRaftRequest {
	return &pb.InternalRaftRequest{Alarm: &pb.AlarmRequest{
		MemberID: uint64(c.Member.ID()), Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE,
	}}
}

// encode sets the ID and the user of r, and encodes it; nil is no user.
func (c *Control) encode(r *pb.InternalRaftRequest, who *auth.Info) (id uint64, data []byte, err error) {
	id = c.IDs.Next()
	r.Header = &pb.RequestHeader{ID: id}
	if who != nil {
		r.Header.Username, r.Header.AuthRevision = who.Username, who.Revision
	}
	data, err = r.MarshalVTStrict()
	if err != nil {
		return 0, nil, err
	}
	if len(data) > c.MaxRequestBytes {
		return 0, nil, ErrRequestTooLarge
	}
	return id, data, nil
}

// Step is the next action for a request.
type Step struct {
	Do Action

	// Propose: the payload of an entry, and the request ID of its result.
	ID   uint64
	Data []byte

	// Done: the result. After an error a proposed request may still take effect: its entry can be
	// committed later.
	Result apply.Result
	Err    error
}

// Action is what a Step asks for.
type Action uint8

const (
	// CatchUp: wait until this member has applied everything that was acknowledged before, at any
	// member.
	CatchUp Action = iota + 1
	// Identify: find out the user of the call.
	Identify
	// CheckPassword: compare the password in an Authenticate request with the user's stored hash.
	CheckPassword
	// Propose: propose an entry, and wait until it is applied.
	Propose
	// Done: the request is finished.
	Done
)

// String is the action in lower-case words, for traces and failures of tests.
func (a Action) String() string {
	return [...]string{"nothing", "catch up", "identify", "check password", "propose", "done"}[a]
}

func refuse(err error) Step { return Step{Do: Done, Err: err} }
