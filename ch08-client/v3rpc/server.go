package v3rpc

import (
	"context"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
)

// The interfaces to the server. etcdserver.EtcdServer implements all of them; each service uses only
// those that it needs.

// RaftKV executes checked key-value requests: writes through the log, reads after a
// ReadIndex round unless they are serializable.
type RaftKV interface {
	Range(ctx context.Context, r *pb.RangeRequest) (*apply.RangeResponse, error)
	Put(ctx context.Context, r *pb.PutRequest) (*apply.PutResponse, error)
	DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*apply.DeleteRangeResponse, error)
	Txn(ctx context.Context, r *pb.TxnRequest) (*apply.TxnResponse, error)
	Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error)
}

// RaftStatus is the current state of the member and its cluster.
type RaftStatus interface {
	ID() ids.ID
	ClusterID() ids.ID
	Leader() ids.ID // 0: none known
	Term() uint64
	CommittedIndex() uint64
	AppliedIndex() uint64
	IsLearner() bool
	EmulatedVersion() version.Version
	Alarms() []*pb.AlarmMember
}

// Membership lists the members by ascending ID, and changes them through the log. A change returns the
// new list.
type Membership interface {
	Members(ctx context.Context, linearizable bool) ([]*membership.Member, error)
	AddMember(ctx context.Context, m membership.Member) ([]*membership.Member, error)
	RemoveMember(ctx context.Context, id ids.ID) ([]*membership.Member, error)
	UpdateMember(ctx context.Context, id ids.ID, peerURLs []string) ([]*membership.Member, error)
	PromoteMember(ctx context.Context, id ids.ID) ([]*membership.Member, error)
}

// Leadership is moved by an operator.
type Leadership interface {
	MoveLeader(ctx context.Context, to ids.ID) error
}

// Storage gives read access to the stores.
type Storage interface {
	KV() mvcc.KV
	Backend() backend.Backend
	// Snapshot and Defrag call the backend. They are safe while a received snapshot replaces it.
	Snapshot() backend.Snapshot
	Defrag() error
}

// AlarmService reads, raises and ends alarms, through the log.
type AlarmService interface {
	Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error)
}

// EtcdServer is all that the services need of a member.
type EtcdServer interface {
	Lessor
	Authorizer
	AuthService
	AlarmService
	RaftKV
	RaftStatus
	Membership
	Leadership
	Storage

	// The configured limits of a request.
	MaxTxnOps() int
	MaxRequestBytes() int
	// StoppingNotify is closed when the member begins to stop; after that it returns ErrStopped.
	StoppingNotify() <-chan struct{}
}
