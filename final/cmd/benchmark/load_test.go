package main

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/v3rpc/stub"
)

// fakeKV is a KV service that keeps its keys in a map and counts the requests that it receives.
type fakeKV struct {
	stub.UnimplementedKVServer
	mu       sync.Mutex
	revision int64
	kvs      map[string]*mvccpb.KeyValue
	watchers []func(*mvccpb.KeyValue)

	puts, gets, serializable, swapped, notSwapped, withoutValues, created int

	refuse error
}

func (k *fakeKV) Put(_ context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.puts++
	err := k.put(r)
	return &pb.PutResponse{Header: &pb.ResponseHeader{Revision: k.revision}}, err
}

func (k *fakeKV) put(r *pb.PutRequest) error {
	k.revision++
	kv := &mvccpb.KeyValue{Key: r.Key, Value: r.Value, ModRevision: k.revision}
	k.kvs[string(r.Key)] = kv
	for _, tell := range k.watchers {
		tell(kv)
	}
	return k.refuse
}

func (k *fakeKV) Range(_ context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.gets++
	if r.Serializable {
		k.serializable++
	}
	if len(r.RangeEnd) > 0 {
		return k.list(r), k.refuse
	}
	return k.get(r), k.refuse
}

func (k *fakeKV) list(r *pb.RangeRequest) *pb.RangeResponse {
	answer := &pb.RangeResponse{Header: &pb.ResponseHeader{Revision: k.revision}}
	for _, key := range slices.Sorted(maps.Keys(k.kvs)) {
		if key >= string(r.Key) && key < string(r.RangeEnd) {
			answer.Kvs = append(answer.Kvs, k.kvs[key])
		}
	}
	answer.Count = int64(len(answer.Kvs))
	if r.KeysOnly {
		k.withoutValues++
	}
	return answer
}

func (k *fakeKV) get(r *pb.RangeRequest) *pb.RangeResponse {
	answer := &pb.RangeResponse{}
	if kv := k.kvs[string(r.Key)]; kv != nil {
		answer.Kvs = append(answer.Kvs, kv)
	}
	return answer
}

func (k *fakeKV) Txn(_ context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range r.Compare {
		if kv := k.kvs[string(c.Key)]; kv.GetModRevision() != c.GetModRevision() {
			k.notSwapped++
			found := k.get(r.Failure[0].GetRequestRange())
			return &pb.TxnResponse{Responses: []*pb.ResponseOp{
				{Response: &pb.ResponseOp_ResponseRange{ResponseRange: found}}}}, nil
		}
		k.swapped++
	}
	for _, op := range r.Success {
		if err := k.put(op.GetRequestPut()); err != nil {
			return nil, err
		}
	}
	return &pb.TxnResponse{Succeeded: true, Header: &pb.ResponseHeader{Revision: k.revision}}, nil
}

// fakeWatch serves watches on the keys of a fakeKV. Each stream has a large buffer, so that puts do not
// have to wait for it.
type fakeWatch struct {
	stub.UnimplementedWatchServer
	k *fakeKV
}

func (t fakeWatch) Watch(stream stub.Watch_WatchServer) error {
	answers := make(chan *pb.WatchResponse, 100_000)
	go func() {
		for id := int64(0); ; id++ {
			r, err := stream.Recv()
			if err != nil {
				close(answers)
				return
			}
			t.k.mu.Lock()
			t.k.created++
			from, end := string(r.GetCreateRequest().Key), string(r.GetCreateRequest().RangeEnd)
			t.k.watchers = append(t.k.watchers, func(kv *mvccpb.KeyValue) {
				if key := string(kv.Key); stream.Context().Err() == nil && (key == from || from < key && key < end) {
					answers <- &pb.WatchResponse{WatchId: id, Events: []*mvccpb.Event{{Kv: kv}}}
				}
			})
			answers <- &pb.WatchResponse{WatchId: id, Created: true}
			t.k.mu.Unlock()
		}
	}()
	for answer := range answers {
		if err := stream.Send(answer); err != nil {
			return err
		}
	}
	return nil
}

// start serves k and returns its URL.
func (k *fakeKV) start(t *testing.T) string {
	t.Helper()
	k.kvs = map[string]*mvccpb.KeyValue{}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := grpc.NewServer()
	stub.RegisterKVServer(server, k)
	stub.RegisterWatchServer(server, fakeWatch{k: k})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return "http://" + listener.Addr().String()
}

// named returns the scenario with the given name.
func named(name string) scenario {
	return scenarios[slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == name })]
}

// small returns the options for a load that finishes quickly.
func small() *options {
	return &options{
		clients:      5,
		conns:        2,
		total:        300,
		warmup:       40,
		valueSize:    10,
		keySpaceSize: 150,
		watchers:     7,
		timeout:      time.Minute,
	}
}

func newLoad(t *testing.T, k *fakeKV, name string, o *options) *load {
	t.Helper()
	conns, err := dial(t.Context(), []string{k.start(t)}, o.conns)
	require.NoError(t, err)
	s := named(name)
	adapted := s.adapted(*o, 1)
	return &load{scenario: s, options: &adapted, conns: conns, members: 1}
}

// Each scenario must send the expected number and kind of requests to the server. Its result must count only the
// measured operations, not the warm-up, and must count a watched put once for each watcher.
//
// There are normally 300 measured and 40 warm-up operations. Expensive scenarios run fewer: 1 and 1 for "list", 3
// and 1 for "list-keys", 5 and 1 for "watch", and 200 and 27 for "watch-own".
func TestScenariosSendExactlyTheExpectedRequests(t *testing.T) {
	o := small()
	all := o.total + o.warmup
	for name, check := range map[string]func(t *testing.T, k *fakeKV){
		"put": func(t *testing.T, k *fakeKV) {
			require.Equal(t, all, k.puts)
			require.Greater(t, len(k.kvs), o.keySpaceSize/2, "keys are spread")
			require.LessOrEqual(t, len(k.kvs), o.keySpaceSize)
			for key, kv := range k.kvs {
				require.Len(t, key, 16)
				require.Len(t, kv.Value, o.valueSize)
			}
		},
		"get": func(t *testing.T, k *fakeKV) {
			require.Equal(t, all, k.gets)
			require.Zero(t, k.serializable)
			require.Len(t, k.kvs, o.keySpaceSize)
		},
		"txn-cas": func(t *testing.T, k *fakeKV) {
			require.Equal(t, all, k.swapped)
			require.Zero(t, k.notSwapped, "clients do not change the same keys")
		},
		"mixed": func(t *testing.T, k *fakeKV) {
			require.Equal(t, all, k.gets+k.puts)
			require.InDelta(t, 0.8, float64(k.gets)/float64(all), 0.1)
		},
		"list":      func(t *testing.T, k *fakeKV) { require.Equal(t, 2, k.gets) },
		"list-keys": func(t *testing.T, k *fakeKV) { require.Equal(t, 4, k.withoutValues) },
		"watch": func(t *testing.T, k *fakeKV) {
			require.Equal(t, 6, k.puts)
			require.Equal(t, o.watchers, k.created)
		},
		"watch-own": func(t *testing.T, k *fakeKV) { require.Equal(t, o.keySpaceSize, k.created) },
	} {
		t.Run(name, func(t *testing.T) {
			var k fakeKV
			o := *o
			want := o.total
			switch name {
			case "list":
				want = 1 // The total of 300 is divided by the scenario's weight of 200.
			case "list-keys":
				want = 3
			case "watch":
				want = 5 * o.watchers
			case "watch-own":
				want = 200
			}
			l := newLoad(t, &k, name, &o)
			require.NoError(t, l.run(t.Context(), new(side)))
			require.Equal(t, want, l.options.total*l.scenario.counted(l.options))
			check(t, &k)
		})
	}
}

func TestEveryScenarioCanBeRunAgain(t *testing.T) {
	for _, s := range scenarios {
		if slices.Contains(scenariosOfLeases, s.name) {
			continue // TestLeaseScenarios covers these.
		}
		var k fakeKV
		l := newLoad(t, &k, s.name, small())
		for range 2 {
			err := l.run(t.Context(), new(side))
			require.NoError(t, err, s.name)
		}
		require.Zero(t, k.notSwapped, s.name)
	}
}

func TestOneClientRotatesThroughAllMembers(t *testing.T) {
	var members [3]fakeKV
	conns, err := dial(t.Context(), []string{members[0].start(t), members[1].start(t), members[2].start(t)}, 2)
	require.NoError(t, err)
	o := small()
	o.clients, o.total, o.warmup = 1, 30, 0
	err = (&load{scenario: named("put"), options: o, conns: conns, members: 3}).run(t.Context(), new(side))
	require.NoError(t, err)
	require.Equal(t, []int{10, 10, 10}, []int{members[0].puts, members[1].puts, members[2].puts})
}

func TestAFailedCompareAndSwapIsAnError(t *testing.T) {
	l := newLoad(t, new(fakeKV), "txn-cas", small())
	require.NoError(t, l.run(t.Context(), new(side)))

	l.clients = nil // new clients do not know the revisions of the keys
	require.ErrorContains(t, l.run(t.Context(), new(side)), "was changed by another client")
}

func TestTheFirstErrorEndsTheLoad(t *testing.T) {
	for _, name := range []string{"put", "get"} { // The get scenario already fails while it writes its keys.
		// Each load gets a new server, because calls from the previous load may still arrive.
		k := fakeKV{refuse: errors.New("disk on fire")}
		err := newLoad(t, &k, name, small()).run(t.Context(), new(side))
		require.ErrorContains(t, err, "disk on fire")
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := newLoad(t, new(fakeKV), "put", small()).run(ctx, new(side))
	require.ErrorIs(t, err, context.Canceled)
}

// An incomplete list must end the load with an error, because the time measured for it would be
// misleading. The first run writes 150 keys, and the test then deletes one of them.
func TestIncompleteListsAreErrors(t *testing.T) {
	for name, want := range map[string]string{
		"list": "149 keys, want 150", "list-keys": "149 keys",
	} {
		var k fakeKV
		l := newLoad(t, &k, name, small())
		require.NoError(t, l.run(t.Context(), new(side)))
		delete(k.kvs, "benchmk/00000007")
		// Keep the second run from creating the deleted key again.
		l.scenario.readsKeys = false
		err := l.run(t.Context(), new(side))
		require.ErrorContains(t, err, want, name)
	}
}

func TestTheTimeoutEndsTheLoad(t *testing.T) {
	o := small()
	o.total, o.timeout = 10_000_000, 200*time.Millisecond
	err := newLoad(t, new(fakeKV), "put", o).run(t.Context(), new(side))
	require.ErrorContains(t, err, "not done after 200ms")
}

func TestInvalidArgumentsAreRejected(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"fly", "unknown command"},
		{"compare fly", `invalid argument "fly"`},
		{"latency fly", `invalid argument "fly"`},
		{"latency put --rounds 0", "must be at least 1"},
		{"compare put --rounds 0", "must be at least 1"},
		{"compare put --total 0 --ours x --reference=", "must be at least 1"},
		{"compare put --ours x --reference /no/such/etcd", "/no/such/etcd"},
	} {
		cmd := command()
		cmd.SetArgs(strings.Fields(c.args))
		cmd.SetOut(new(bytes.Buffer))
		cmd.SetErr(new(bytes.Buffer))
		require.ErrorContains(t, cmd.ExecuteContext(t.Context()), c.want, c.args)
	}
}
