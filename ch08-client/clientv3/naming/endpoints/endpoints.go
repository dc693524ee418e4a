// Package endpoints stores the addresses of a service's servers in etcd. Clients can look them up by the
// service's name (see package resolver), and are notified when a server is added or removed.
//
// Each server has one key under the service's name. The value is JSON, in the same format that etcd's own
// client uses:
//
//	orders/1   {"Op":0,"Addr":"10.0.0.1:8080","Metadata":"eu"}
//	orders/2   {"Op":0,"Addr":"10.0.0.2:8080","Metadata":null}
//
// A server should register itself with a lease, so that its address disappears if it dies:
//
//	m, _ := endpoints.NewManager(client, "orders")
//	lease, _ := client.Grant(ctx, 10)
//	alive, _ := client.KeepAlive(ctx, lease.ID)
//	m.AddEndpoint(ctx, "orders/1", endpoints.Endpoint{Addr: "10.0.0.1:8080"}, clientv3.WithLease(lease.ID))
//
// A listed address proves only that its lease has not expired, not that the server is responding. Also,
// service names must not be nested, because the service "a" would include the servers of "a/b".
package endpoints

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

// Endpoint is one server of a service.
type Endpoint struct {
	Addr string // host:port

	// Metadata is any value that can be encoded as JSON. It is decoded again into the generic types of
	// encoding/json, such as string, float64 and map[string]any.
	Metadata any
}

// Operation is the kind of change that an [Update] makes.
type Operation uint8

// These are the kinds of change that an [Update] can make.
const (
	Add    Operation = iota // adds an endpoint, or replaces the one with the same key
	Delete                  // removes an endpoint; the Update's Endpoint field is unused
)

// Update is a change to one endpoint. Key is the full etcd key, in the form SERVICE/NAME.
type Update struct {
	Op       Operation
	Key      string
	Endpoint Endpoint
}

// UpdateWithOpts is an [Update] together with options, such as a lease, for the underlying put or delete.
type UpdateWithOpts struct {
	Update
	Opts []clientv3.OpOption
}

// NewAddUpdateOpts returns an update that adds an endpoint. The options apply to the underlying put.
func NewAddUpdateOpts(key string, endpoint Endpoint, opts ...clientv3.OpOption) *UpdateWithOpts {
	return &UpdateWithOpts{Update{Op: Add, Key: key, Endpoint: endpoint}, opts}
}

// NewDeleteUpdateOpts returns an update that removes an endpoint. The options apply to the underlying delete.
func NewDeleteUpdateOpts(key string, opts ...clientv3.OpOption) *UpdateWithOpts {
	return &UpdateWithOpts{Update{Op: Delete, Key: key}, opts}
}

// WatchChannel delivers batches of changes, in order. The changes of one revision are in the same batch.
type WatchChannel <-chan []*Update

// Key2EndpointMap maps etcd keys to the endpoints stored under them.
type Key2EndpointMap map[string]Endpoint

// Manager reads and changes the endpoints of one service.
type Manager interface {
	// Update applies several changes in a single transaction.
	Update(ctx context.Context, updates []*UpdateWithOpts) error

	AddEndpoint(ctx context.Context, key string, endpoint Endpoint, opts ...clientv3.OpOption) error
	DeleteEndpoint(ctx context.Context, key string, opts ...clientv3.OpOption) error
	List(ctx context.Context) (Key2EndpointMap, error)

	// NewWatchChannel returns a channel that delivers the current endpoints, if there are any, and then
	// every change. The current endpoints are already in the channel when NewWatchChannel returns. The
	// channel is closed when ctx is done or the underlying watch fails.
	NewWatchChannel(ctx context.Context) (WatchChannel, error)
}

type manager struct {
	client *clientv3.Client
	prefix string // the service's name followed by a slash
}

// NewManager returns a Manager for the service named target.
func NewManager(client *clientv3.Client, target string) (Manager, error) {
	if client == nil {
		return nil, errors.New("endpoints: no etcd client")
	}
	if target == "" {
		return nil, errors.New("endpoints: a service needs a name")
	}
	return &manager{client, target + "/"}, nil
}

// stored is the JSON form of an endpoint in etcd. Op is always Add, because an endpoint is removed by
// deleting its key.
type stored struct {
	Op       Operation
	Addr     string
	Metadata any
}

func (m *manager) Update(ctx context.Context, updates []*UpdateWithOpts) error {
	ops := make([]clientv3.Op, 0, len(updates))
	for _, u := range updates {
		op, err := m.op(u)
		if err != nil {
			return err
		}
		ops = append(ops, op)
	}
	_, err := m.client.Txn(ctx).Then(ops...).Commit()
	return err
}

func (m *manager) op(u *UpdateWithOpts) (clientv3.Op, error) {
	if !strings.HasPrefix(u.Key, m.prefix) {
		return clientv3.Op{}, invalid("key %q does not begin with %q, so no client would find it", u.Key, m.prefix)
	}

	switch u.Op {
	case Add:
		value, err := json.Marshal(stored{Add, u.Endpoint.Addr, u.Endpoint.Metadata})
		if err != nil {
			return clientv3.Op{}, invalid("metadata of %s: %v", u.Key, err)
		}
		return clientv3.OpPut(u.Key, string(value), u.Opts...), nil
	case Delete:
		return clientv3.OpDelete(u.Key, u.Opts...), nil
	}
	return clientv3.Op{}, invalid("unknown operation %d on %s (want Add or Delete)", u.Op, u.Key)
}

// invalid returns an error with the status code InvalidArgument, which etcd's package uses too.
func invalid(format string, args ...any) error {
	return status.Errorf(codes.InvalidArgument, "endpoints: "+format, args...)
}

func (m *manager) AddEndpoint(ctx context.Context, key string, endpoint Endpoint, opts ...clientv3.OpOption) error {
	return m.Update(ctx, []*UpdateWithOpts{NewAddUpdateOpts(key, endpoint, opts...)})
}

func (m *manager) DeleteEndpoint(ctx context.Context, key string, opts ...clientv3.OpOption) error {
	return m.Update(ctx, []*UpdateWithOpts{NewDeleteUpdateOpts(key, opts...)})
}

func (m *manager) List(ctx context.Context) (Key2EndpointMap, error) {
	present, _, err := m.read(ctx)
	if err != nil {
		return nil, err
	}

	list := Key2EndpointMap{}
	for _, u := range present {
		list[u.Key] = u.Endpoint
	}
	return list, nil
}

// read returns the service's endpoints, and the revision at which it read them. The read is
// serializable, so that clients can still find the service while etcd has no leader.
func (m *manager) read(ctx context.Context) (present []*Update, rev int64, err error) {
	r, err := m.client.Get(ctx, m.prefix, clientv3.WithPrefix(), clientv3.WithSerializable())
	if err != nil {
		return nil, 0, err
	}

	for _, kv := range r.Kvs {
		if u := parseStored(kv); u != nil {
			present = append(present, u)
		}
	}
	return present, r.Header.GetRevision(), nil
}

// parseStored decodes the endpoint in kv. It returns nil instead of an error if the value is invalid, so
// that one misbehaving server cannot hide all the others.
func parseStored(kv *mvccpb.KeyValue) *Update {
	var s stored
	if json.Unmarshal(kv.Value, &s) != nil {
		return nil
	}
	return &Update{Op: Add, Key: string(kv.Key), Endpoint: Endpoint{Addr: s.Addr, Metadata: s.Metadata}}
}

func (m *manager) NewWatchChannel(ctx context.Context) (WatchChannel, error) {
	present, rev, err := m.read(ctx)
	if err != nil {
		return nil, err
	}

	changes := make(chan []*Update, 1)
	if len(present) > 0 {
		changes <- present
	}
	go m.watch(ctx, rev+1, changes)
	return changes, nil
}

func (m *manager) watch(ctx context.Context, rev int64, changes chan<- []*Update) {
	defer close(changes)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for r := range m.client.Watch(ctx, m.prefix, clientv3.WithPrefix(), clientv3.WithRev(rev)) {
		var updates []*Update
		for _, e := range r.Events {
			if e.Type == clientv3.EventTypeDelete {
				updates = append(updates, &Update{Op: Delete, Key: string(e.Kv.Key)})
			} else if u := parseStored(e.Kv); u != nil {
				updates = append(updates, u)
			}
		}
		if len(updates) == 0 {
			continue
		}
		select {
		case changes <- updates:
		case <-ctx.Done():
			return
		}
	}
}
