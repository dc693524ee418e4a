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

// The interfaces in this file describe what the services need from a member. etcdserver.EtcdServer
// implements all of these interfaces, and each service depends only on the ones that it uses.

// RaftKV executes key-value requests that have already been validated. Writes go through the Raft
// log. Reads wait for a ReadIndex round first, unless they are serializable.
type RaftKV interface {
	Range(ctx context.Context, r *pb.RangeRequest) (*apply.RangeResponse, error)
	Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error)
	DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error)
	Txn(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error)
	Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error)
}

// RaftStatus reports the current state of the member and its cluster.
type RaftStatus interface {
	ID() ids.ID
	ClusterID() ids.ID
	Leader() ids.ID // returns 0 if no leader is known
	AppliedTerm() uint64
	CommittedIndex() uint64
	AppliedIndex() uint64
	IsLearner() bool
	EmulatedVersion() version.Version
	Alarms() []*pb.AlarmMember
}

// Membership lists the cluster's members and changes them through the Raft log. Every method returns
// the resulting list of members, in order of ID.
type Membership interface {
	Members(ctx context.Context, linearizable bool) ([]*membership.Member, error)
	AddMember(ctx context.Context, m membership.Member) ([]*membership.Member, error)
	RemoveMember(ctx context.Context, id ids.ID) ([]*membership.Member, error)
	UpdateMember(ctx context.Context, id ids.ID, peerURLs []string) ([]*membership.Member, error)
	PromoteMember(ctx context.Context, id ids.ID) ([]*membership.Member, error)
}

// Leadership lets an operator transfer the leadership to another member.
type Leadership interface {
	MoveLeader(ctx context.Context, to ids.ID) error
}

// Storage gives access to the member's key-value store and to the database underneath it.
type Storage interface {
	KV() mvcc.KV
	Backend() backend.Backend
	QuotaBytes() int64 // returns -1 if the size of the database is not limited

	// Snapshot and Defrag call the backend's methods of the same names. Unlike direct calls to the
	// backend, these two are safe even while a snapshot from the leader is replacing the backend.
	Snapshot() backend.Snapshot
	Defrag() error
}

// AlarmService lists, raises and clears alarms through the Raft log.
type AlarmService interface {
	Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error)
}

// EtcdServer combines everything that the services need from a member.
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

	// MaxTxnOps and MaxRequestBytes return the configured limits on the size of a request.
	MaxTxnOps() int
	MaxRequestBytes() int

	// StoppingNotify returns a channel that is closed when the member begins to stop. From then on,
	// requests fail with ErrStopped.
	StoppingNotify() <-chan struct{}
}
