package apply

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"regexp"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/membership"
)

// These errors can appear in the result of a v2 entry, in addition to the store's own errors, which
// are of type [*v2store.Error].
var (
	// ErrUnknownMethod is the result of a request with an unknown method. Its text matches etcd 3.4.
	ErrUnknownMethod = errors.New("etcdserver: unknown method")

	// ErrNoAttributes is the result of an invalid update of a member's attributes, which would make
	// etcd 3.4 panic.
	ErrNoAttributes = errors.New("apply: a v2 request for a member's attributes")
)

// An ApplierV2 executes requests on the v2 tree, with one method for each kind of request
// (book §7.4.1). The Resp in a result is a [*v2store.Event].
//
// The requests come from v2 clients and from the server itself. As in etcd 3.4, a PUT under /0
// publishes a member's name and client URLs or sets the cluster version, and a SYNC carries the
// leader's time.
type ApplierV2 interface {
	// Put creates or updates a node. An ordinary failure is reported in the Result. If Put returns
	// a non-nil error, this member must stop.
	Put(r *pb.Request) (Result, error)

	// Post creates a node that is named after the index at which it was created.
	Post(r *pb.Request) Result

	// Delete deletes a node.
	Delete(r *pb.Request) Result

	// QGet reads a node. Going through the log makes the read linearizable.
	QGet(r *pb.Request) Result

	// Sync removes the nodes that have expired. It takes the time from the entry, so replaying the
	// log removes the same nodes at the same index.
	Sync(r *pb.Request) Result
}

// ApplyV2Request calls the applier's method that corresponds to r.Method. If ApplyV2Request returns
// an error, this member must stop. A request that merely fails reports its error in the Result instead.
func ApplyV2Request(a ApplierV2, r *pb.Request) (Result, error) {
	switch r.Method {
	case "PUT":
		return a.Put(r)
	case "POST":
		return a.Post(r), nil
	case "DELETE":
		return a.Delete(r), nil
	case "QGET":
		return a.QGet(r), nil
	case "SYNC":
		return a.Sync(r), nil
	}
	return Result{Err: fmt.Errorf("%w: %q", ErrUnknownMethod, r.Method)}, nil
}

// applierV2store implements ApplierV2 on the v2 tree and the membership that is stored in it.
type applierV2store struct {
	lg        *slog.Logger
	store     v2store.Store
	cluster   *membership.RaftCluster
	onVersion func(version.Version) // called whenever the cluster version is set
}

// NewApplierV2 returns an applier for store and for the cluster whose membership is kept in store.
// If onVersion is not nil, it is called whenever the cluster version is set. If lg is nil,
// slog.Default() is used.
func NewApplierV2(lg *slog.Logger, store v2store.Store, cluster *membership.RaftCluster,
	onVersion func(version.Version)) ApplierV2 {
	if lg == nil {
		lg = slog.Default()
	}
	return &applierV2store{lg: lg, store: store, cluster: cluster, onVersion: onVersion}
}

// Put chooses an operation based on the conditions and the path in r.
func (a *applierV2store) Put(r *pb.Request) (Result, error) {
	opts := ttlOptions(r)
	switch {
	case r.PrevExist != nil && !*r.PrevExist:
		return resultV2(a.store.Create(r.Path, r.Dir, r.Val, false, opts)), nil
	case compares(r):
		return resultV2(a.store.CompareAndSwap(r.Path, r.PrevValue, r.PrevIndex, r.Val, opts)), nil
	case r.PrevExist != nil:
		return resultV2(a.store.Update(r.Path, r.Val, opts)), nil
	case IsAttributesPath(r.Path):
		return a.putAttributes(r), nil
	case r.Path == membership.StoreClusterVersionKey():
		return Result{}, a.putVersion(r.Val)
	}
	return resultV2(a.store.Set(r.Path, r.Dir, r.Val, opts)), nil
}

func (a *applierV2store) Post(r *pb.Request) Result {
	return resultV2(a.store.Create(r.Path, r.Dir, r.Val, true, ttlOptions(r)))
}

func (a *applierV2store) Delete(r *pb.Request) Result {
	if compares(r) {
		return resultV2(a.store.CompareAndDelete(r.Path, r.PrevValue, r.PrevIndex))
	}
	return resultV2(a.store.Delete(r.Path, r.Dir, r.Recursive))
}

func (a *applierV2store) QGet(r *pb.Request) Result {
	return resultV2(a.store.Get(r.Path, r.Recursive))
}

func (a *applierV2store) Sync(r *pb.Request) Result {
	a.store.DeleteExpiredKeys(time.Unix(0, r.Time))
	return Result{}
}

// IsAttributesPath reports whether an unconditional PUT to path is treated as an update of a
// member's attributes. A client's key that matches must never be proposed, because an etcd 3.4
// member panics if the path names a member that does not exist.
func IsAttributesPath(path string) bool { return attributesPath.MatchString(path) }

// attributesPath is the pattern that etcd 3.4 uses to recognize an update of a member's attributes.
// It is not anchored, so it also matches a client's key such as
// /1/a/0/members/8e9e05c52164694d/attributesX. We have to make the same mistake, because all
// members must agree on what an entry does.
var attributesPath = regexp.MustCompile("/0/members/[[:xdigit:]]{1,16}/attributes")

// putAttributes stores the attributes of the member whose ID is the next-to-last element of the path.
// If that element is not the ID of a member, or the value is not valid JSON, nothing changes and the
// result holds ErrNoAttributes. An etcd 3.4 member panics in those cases.
func (a *applierV2store) putAttributes(r *pb.Request) Result {
	id, err := ids.Parse(path.Base(path.Dir(r.Path)))
	var attributes membership.Attributes
	if err == nil {
		err = json.Unmarshal([]byte(r.Val), &attributes)
	}
	if err == nil {
		err = a.cluster.UpdateAttributes(id, attributes)
	}
	if err != nil {
		err = fmt.Errorf("%w: PUT %q: %w", ErrNoAttributes, r.Path, err)
		a.lg.Warn("refused a v2 request that would crash an etcd 3.4 member", "error", err)
		return Result{Err: err}
	}
	return Result{}
}

func (a *applierV2store) putVersion(value string) error {
	v, err := version.Parse(value)
	if err != nil {
		return fmt.Errorf("apply: cluster version: %w", err)
	}
	return a.cluster.SetVersion(v, a.onVersion)
}

// compares reports whether r is conditional on the node's value or index. An empty value and an index
// of 0 mean that there is no condition.
func compares(r *pb.Request) bool { return r.PrevValue != "" || r.PrevIndex != 0 }

// ttlOptions returns the expiry settings of r. The member that proposed r has already converted the
// client's TTL into an absolute time.
func ttlOptions(r *pb.Request) v2store.TTLOptionSet {
	opts := v2store.TTLOptionSet{Refresh: r.Refresh != nil && *r.Refresh}
	if r.Expiration != 0 {
		opts.ExpireTime = time.Unix(0, r.Expiration)
	}
	return opts
}

func resultV2(e *v2store.Event, err error) Result {
	if err != nil {
		return Result{Err: err}
	}
	return Result{Resp: e}
}
