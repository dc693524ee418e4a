package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// scenarioTimeout is the time limit for one scenario, including any restarts of the server.
const scenarioTimeout = time.Minute

// A Server describes the server that scenarios run against.
type Server struct {
	Endpoint   string // its client address, as host:port; for the scenario faults, a comma-separated list
	RestartURL string // a POST to this URL restarts the server, and returns once it is running again
}

func (s Server) restart() error {
	response, err := http.Post(s.RestartURL, "", nil)
	if err != nil {
		return fmt.Errorf("restarting the server: %w", err)
	}
	return response.Body.Close()
}

// An env holds the state of one running scenario, including the transcript so far.
type env struct {
	ctx    context.Context
	server Server
	client *clientv3.Client
	more   []*clientv3.Client // additional clients that the scenario has opened
	prefix string             // all keys of the scenario begin with this
	base   int64              // revisions are recorded relative to this one
	random *rand.Rand
	lines  []string // the transcript
}

// aborted is the panic value that stops a scenario after an unexpected error. [Scenario.Play] recovers
// from the panic and returns the error.
type aborted struct{ error }

// setUp opens a client for the named scenario, and deletes any keys left over from earlier runs.
func setUp(ctx context.Context, server Server, name string) (*env, error) {
	s := &env{ctx: ctx, server: server, prefix: "interop/" + name + "/", random: rand.New(rand.NewPCG(*seed, 0))}
	client, err := clientv3.New(s.config())
	if err != nil {
		return nil, fmt.Errorf("creating a client for %s: %w", server.Endpoint, err)
	}
	s.client = client

	r, err := client.Delete(ctx, s.prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, errors.Join(fmt.Errorf("clearing %s: %w", s.prefix, err), client.Close())
	}
	s.base = r.Header.Revision
	return s, nil
}

// tearDown deletes the scenario's keys, and closes its clients. A key that stayed behind could expire with
// its lease during a later scenario, and so change the revisions in that transcript.
func (s *env) tearDown() {
	_, _ = s.client.Delete(s.ctx, s.prefix, clientv3.WithPrefix()) // the scenario may have run out of time
	for _, c := range append(s.more, s.client) {
		_ = c.Close() // any error only says that the client's context is done
	}
}

func (s *env) config() clientv3.Config {
	endpoints := strings.Split(s.server.Endpoint, ",")
	return clientv3.Config{Endpoints: endpoints, DialTimeout: scenarioTimeout / 2, Context: s.ctx}
}

// newClient returns a client with its own connection. The client is closed when the scenario ends.
func (s *env) newClient() *clientv3.Client {
	c, err := clientv3.New(s.config())
	s.must(err)
	s.more = append(s.more, c)
	return c
}

// must aborts the scenario if err is not nil. Use it for errors that are unexpected, and so should not
// be recorded in the transcript.
func (s *env) must(err error) {
	if err != nil {
		panic(aborted{err})
	}
}

// next receives a value from c, and reports whether c was still open. If the scenario's time limit
// passes first, next aborts the scenario.
func next[T any](s *env, c <-chan T) (v T, ok bool) {
	select {
	case v, ok = <-c:
		return v, ok
	case <-s.ctx.Done():
		panic(aborted{fmt.Errorf("nothing received: %w", s.ctx.Err())})
	}
}

// record adds a line to the transcript, removing the scenario's prefix from any keys in the line.
func (s *env) record(format string, args ...any) {
	s.lines = append(s.lines, strings.ReplaceAll(fmt.Sprintf(format, args...), s.prefix, ""))
}

// outcome describes err for the transcript. A nil error becomes "ok", and an error from etcd is shown
// with its gRPC code.
func outcome(err error) string {
	if err == nil {
		return "ok"
	}
	var known rpctypes.EtcdError
	if errors.As(err, &known) {
		return fmt.Sprintf("[%s] %s", known.Code(), known.Error())
	}
	return err.Error()
}

func (s *env) key(name string) string { return s.prefix + name }

// choose returns one of the choices at random.
func (s *env) choose(choices ...string) string { return choices[s.random.IntN(len(choices))] }

// rev formats a revision relative to s.base, as in "+3". Zero, which means no revision, stays "0".
func (s *env) rev(revision int64) string {
	if revision == 0 {
		return "0"
	}
	return fmt.Sprintf("%+d", revision-s.base)
}

// countFromHere makes the transcript show revisions relative to the store's current revision from now
// on. A scenario calls it after operations whose number of writes may vary between client libraries.
func (s *env) countFromHere() {
	r, err := s.client.Get(s.ctx, s.prefix)
	s.must(err)
	s.base = r.Header.Revision
}

// at returns the absolute revision that appears as +n in the transcript. It is the inverse of [env.rev].
func (s *env) at(n int64) int64 { return s.base + n }

func (s *env) kv(kv *mvccpb.KeyValue) string {
	if kv == nil {
		return "nothing"
	}
	text := fmt.Sprintf("%s=%q create %s mod %s version %d",
		kv.Key, kv.Value, s.rev(kv.CreateRevision), s.rev(kv.ModRevision), kv.Version)
	if kv.Lease != 0 {
		text += " leased"
	}
	return text
}

// put writes a key and adds the result to the transcript.
func (s *env) put(name, value string, opts ...clientv3.OpOption) {
	r, err := s.client.Put(s.ctx, s.key(name), value, opts...)
	if err != nil {
		s.record("put %s: %s", name, outcome(err))
		return
	}
	s.record("put %s at %s%s", name, s.rev(r.Header.Revision), s.before(r.PrevKv))
}

// get reads keys and adds the result to the transcript under the given label.
func (s *env) get(label, name string, opts ...clientv3.OpOption) {
	r, err := s.client.Get(s.ctx, s.key(name), opts...)
	if err != nil {
		s.record("get %s: %s", label, outcome(err))
		return
	}
	s.recordRange("get "+label, r)
}

func (s *env) recordRange(label string, r *clientv3.GetResponse) {
	s.record("%s: count %d more %t, as of %s", label, r.Count, r.More, s.rev(r.Header.GetRevision()))
	for _, kv := range r.Kvs {
		s.record("  %s", s.kv(kv))
	}
}

// delete deletes keys and adds the result to the transcript under the given label.
func (s *env) delete(label, name string, opts ...clientv3.OpOption) {
	r, err := s.client.Delete(s.ctx, s.key(name), opts...)
	if err != nil {
		s.record("delete %s: %s", label, outcome(err))
		return
	}
	s.record("delete %s: %d at %s", label, r.Deleted, s.rev(r.Header.Revision))
	for _, kv := range r.PrevKvs {
		s.record("  %s", s.kv(kv))
	}
}

// watch opens a watch on a key, waits until the server has created the watch, and notes the creation in
// the transcript.
func (s *env) watch(ctx context.Context, label, name string, opts ...clientv3.OpOption) clientv3.WatchChan {
	w := s.client.Watch(ctx, s.key(name), append(opts, clientv3.WithCreatedNotify())...)
	s.created(label, w)
	return w
}

// events receives the next n events from w and adds them to the transcript. It ignores how they are
// batched into responses, since that depends on timing.
func (s *env) events(label string, w clientv3.WatchChan, n int) {
	for n > 0 {
		r, ok := next(s, w)
		if !ok {
			s.record("%s is over", label)
			return
		}
		if err := r.Err(); err != nil {
			s.record("%s ended: %s, compact revision %s", label, outcome(err), s.rev(r.CompactRevision))
			return
		}
		for _, e := range r.Events {
			s.record("%s %s: %s%s", label, e.Type, s.kv(e.Kv), s.before(e.PrevKv))
			n--
		}
	}
	if n < 0 {
		s.record("%s has %d events too many", label, -n)
	}
}

// before formats a key's previous value as a suffix for a transcript line. It returns "" if prev is nil.
func (s *env) before(prev *mvccpb.KeyValue) string {
	if prev == nil {
		return ""
	}
	return ", before: " + s.kv(prev)
}

// created receives the first response from w, and notes in the transcript whether the watch was created.
func (s *env) created(label string, w clientv3.WatchChan) {
	r, ok := next(s, w)
	s.record("%s created %t, open %t", label, r.Created, ok)
}
