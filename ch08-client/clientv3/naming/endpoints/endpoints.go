// Package endpoints stores the addresses of a service in etcd. Its clients find them by the name of
// the service (package resolver), and are notified when a server is added or removed.
//
// Each server has one key below the name of the service. The value is JSON, which clients in other
// languages and etcd's own client read, too:
//
//	orders/1   {"Op":0,"Addr":"10.0.0.1:8080","Metadata":"eu"}
//	orders/2   {"Op":0,"Addr":"10.0.0.2:8080","Metadata":null}
//
// A server registers itself under a lease, so that its address is removed when it dies:
//
//	m, _ := endpoints.NewManager(client, "orders")
//	lease, _ := client.Grant(ctx, 10)
//	alive, _ := client.KeepAlive(ctx, lease.ID)
//	m.AddEndpoint(ctx, "orders/1", endpoints.Endpoint{Addr: "10.0.0.1:8080"}, clientv3.WithLease(lease.ID))
//
// Limits: a listed address shows that its lease has not ended, not that the server answers. The name
// of a service may not begin with that of another followed by "/": the service "a" would include the
// servers of the service "a/b".
package endpoints

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

// Endpoint is one server of a service.
type Endpoint struct {
	Addr string // host:port
	// Metadata is any value for JSON. It is read back as a string, a float64, a map and so on.
	Metadata any
}

// Operation is the type of a change.
type Operation uint8

const (
	Add    Operation = iota // adds or replaces
	Delete                  // the Endpoint of such an Update is empty
)

// Update is a change of one endpoint. Key is the whole key: SERVICE/NAME.
type Update struct {
	Op       Operation
	Key      string
	Endpoint Endpoint
}

// UpdateWithOpts is an Update with options of its put or delete, such as a lease.
type UpdateWithOpts struct {
	Update
	Opts []clientv3.OpOption
}

// NewAddUpdateOpts and NewDeleteUpdateOpts return updates for Manager.Update.
func NewAddUpdateOpts(key string, endpoint Endpoint, opts ...clientv3.OpOption) *UpdateWithOpts {
	return &UpdateWithOpts{Update{Op: Add, Key: key, Endpoint: endpoint}, opts}
}

// NewDeleteUpdateOpts returns an update that removes an endpoint; opts are options of its delete.
func NewDeleteUpdateOpts(key string, opts ...clientv3.OpOption) *UpdateWithOpts {
	return &UpdateWithOpts{Update{Op: Delete, Key: key}, opts}
}

// WatchChannel delivers changes in order; those of one revision together.
type WatchChannel <-chan []*Update

// Key2EndpointMap has the endpoints of a service by their keys.
type Key2EndpointMap map[string]Endpoint

// Manager reads and changes the endpoints of one service.
type Manager interface {
	// Update makes several changes in one transaction.
	Update(ctx context.Context, updates []*UpdateWithOpts) error
	AddEndpoint(ctx context.Context, key string, endpoint Endpoint, opts ...clientv3.OpOption) error
	DeleteEndpoint(ctx context.Context, key string, opts ...clientv3.OpOption) error
	List(ctx context.Context) (Key2EndpointMap, error)
	// NewWatchChannel sends the current endpoints (if any), and then every change. The channel is
	// closed when ctx ends, or when the watch has ended.
	NewWatchChannel(ctx context.Context) (WatchChannel, error)
}

type manager struct {
	client *clientv3.Client
	prefix string // of the keys: the service and a slash
}

// NewManager returns the Manager of the service target.
func NewManager(client *clientv3.Client, target string) (Manager, error) {
	if client == nil {
		return nil, errors.New("endpoints: no etcd client")
	}
	if target == "" {
		return nil, errors.New("endpoints: a service needs a name")
	}
	return &manager{client, target + "/"}, nil
}

// stored is the JSON of an endpoint. Op is always 0: a deleted endpoint has no value.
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
		return clientv3.Op{}, fmt.Errorf("endpoints: key %q does not begin with %q, so no client would find it",
			u.Key, m.prefix)
	}
	switch u.Op {
	case Add:
		value, err := json.Marshal(stored{Add, u.Endpoint.Addr, u.Endpoint.Metadata})
		if err != nil {
			return clientv3.Op{}, fmt.Errorf("endpoints: metadata of %s: %w", u.Key, err)
		}
		return clientv3.OpPut(u.Key, string(value), u.Opts...), nil
	case Delete:
		return clientv3.OpDelete(u.Key, u.Opts...), nil
	}
	return clientv3.Op{}, fmt.Errorf("endpoints: unknown operation %d on %s (want Add or Delete)", u.Op, u.Key)
}

func (m *manager) AddEndpoint(ctx context.Context, key string, endpoint Endpoint, opts ...clientv3.OpOption) error {
	return m.Update(ctx, []*UpdateWithOpts{NewAddUpdateOpts(key, endpoint, opts...)})
}

func (m *manager) DeleteEndpoint(ctx context.Context, key string, opts ...clientv3.OpOption) error {
	return m.Update(ctx, []*UpdateWithOpts{NewDeleteUpdateOpts(key, opts...)})
}

func (m *manager) List(ctx context.Context) (Key2EndpointMap, error) {
	r, err := m.client.Get(ctx, m.prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	list := Key2EndpointMap{}
	for _, kv := range r.Kvs {
		if u := parseStored(kv); u != nil {
			list[u.Key] = u.Endpoint
		}
	}
	return list, nil
}

// parseStored returns the endpoint of a key, or nil if the value is invalid: one broken server must
// not hide the others.
func parseStored(kv *mvccpb.KeyValue) *Update {
	var s stored
	if json.Unmarshal(kv.Value, &s) != nil {
		return nil
	}
	return &Update{Op: Add, Key: string(kv.Key), Endpoint: Endpoint{Addr: s.Addr, Metadata: s.Metadata}}
}

func (m *manager) NewWatchChannel(ctx context.Context) (WatchChannel, error) {
	r, err := m.client.Get(ctx, m.prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	var present []*Update
	for _, kv := range r.Kvs {
		if u := parseStored(kv); u != nil {
			present = append(present, u)
		}
	}
	changes := make(chan []*Update, 1)
	if len(present) > 0 {
		changes <- present
	}
	go m.watch(ctx, r.Header.GetRevision()+1, changes)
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
