package history

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/labs/explain"
)

// store is the store that a test looks at.
type store struct {
	*model.Store
	*explain.Story // what was done to it
}

// expect ends the test with an explanation unless got is want.
var expect = explain.Expect

// start makes an empty store.
func start(t testing.TB) *store {
	t.Helper()
	s := &store{model.New(), explain.Begin(t)}
	s.Tell("a new store, at revision 1")
	return s
}

// example makes a store at revision 6, with the keys a and c.
func example(t testing.TB) *store {
	t.Helper()
	s := start(t)
	*s.history() = []*mvccpb.Event{
		written("a", "x", 2, 2, 1),
		written("a", "y", 2, 3, 2),
		written("c", "x", 4, 4, 1), written("b", "x", 4, 4, 1),
		written("a", "z", 2, 5, 3),
		deleted("b", 6),
	}
	s.Tell("it gets this history:\n%s", strings.TrimSpace(s.Timeline()))
	return s
}

// history is the private list of the store. Tests fill it directly, so that no task needs the put of another.
func (s *store) history() *[]*mvccpb.Event {
	return (*[]*mvccpb.Event)(reflect.ValueOf(s.Store).Elem().FieldByName("history").Addr().UnsafePointer())
}

func written(key, value string, create, mod, version int64) *mvccpb.Event {
	return &mvccpb.Event{Kv: &mvccpb.KeyValue{Key: []byte(key), Value: []byte(value), CreateRevision: create, ModRevision: mod, Version: version}}
}

func deleted(key string, rev int64) *mvccpb.Event {
	return &mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: []byte(key), ModRevision: rev}}
}

// show prints keys as "a=z (create 2, mod 5, version 3)", or "none".
func show(kvs ...*mvccpb.KeyValue) string {
	var texts []string
	for _, kv := range kvs {
		if kv != nil {
			texts = append(texts, fmt.Sprintf("%s=%s (create %d, mod %d, version %d)", kv.Key, kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version))
		}
	}
	return list(texts)
}

// changes prints events as "5 PUT a, 6 DELETE b", or "none".
func changes(events []*mvccpb.Event) string {
	var texts []string
	for _, e := range events {
		texts = append(texts, fmt.Sprintf("%d %v %s", e.Kv.ModRevision, e.Type, e.Kv.Key))
	}
	return list(texts)
}

func list(texts []string) string {
	if len(texts) == 0 {
		return "none"
	}
	return strings.Join(texts, ", ")
}

// interval prints a single key, or the keys from key to before end.
func interval(key, end []byte) string {
	if len(end) == 0 {
		return string(key)
	}
	return fmt.Sprintf("[%s, %s)", key, end)
}

// do executes a request that must not be refused, and tells what it is.
func (s *store) do(request any, format string, args ...any) any {
	s.T.Helper()
	s.Tell(format, args...)
	response, err := s.Do(request)
	expect(s, ruleValid, "error", nil, err)
	return response
}

func (s *store) put(key, value string) *pb.PutResponse {
	s.T.Helper()
	return s.do(&pb.PutRequest{Key: []byte(key), Value: []byte(value)}, "put %s = %q", key, value).(*pb.PutResponse)
}

// delete deletes the keys from key to before end; with the end "", only key.
func (s *store) delete(key, end string) *pb.DeleteRangeResponse {
	s.T.Helper()
	r := &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	return s.do(r, "delete %s", interval(r.Key, r.RangeEnd)).(*pb.DeleteRangeResponse)
}

func (s *store) compact(rev int64) {
	s.T.Helper()
	s.do(&pb.CompactionRequest{Revision: rev}, "compact at %d", rev)
}

// read returns all keys at a revision as show prints them, or the text of the error.
func (s *store) read(rev int64) string {
	r, err := s.Range(&pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: rev})
	if err != nil {
		return err.Error()
	}
	return show(r.Kvs...)
}

// get returns a key as it is now; nil if it does not exist.
func (s *store) get(key string) *mvccpb.KeyValue {
	s.T.Helper()
	r, err := s.Range(&pb.RangeRequest{Key: []byte(key)})
	expect(s, ruleValid, "error", nil, err)
	if len(r.Kvs) == 0 {
		return nil
	}
	return r.Kvs[0]
}

func putOp(key, value string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: []byte(value)}}}
}

// versionIs compares the version of the keys of an interval.
func versionIs(key, end string, version int64) *pb.Compare {
	return &pb.Compare{Key: []byte(key), RangeEnd: []byte(end), TargetUnion: &pb.Compare_Version{Version: version}}
}

// succeeds reports whether a transaction with this compare succeeds.
func (s *store) succeeds(what string, c *pb.Compare, then ...*pb.RequestOp) bool {
	s.T.Helper()
	return s.do(&pb.TxnRequest{Compare: []*pb.Compare{c}, Success: then}, "txn: if %s", explain.Phrase(what)).(*pb.TxnResponse).Succeeded
}

func (s *store) watch(key, end string, from int64) *model.Watcher {
	s.T.Helper()
	r := &pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(end), StartRevision: from}
	s.Tell("watch %s from revision %d", interval(r.Key, r.RangeEnd), from)
	w, err := s.Watch(r)
	expect(s, ruleValid, "error", nil, err)
	return &w
}

// events calls Events once, and advances the watcher.
func (s *store) events(w *model.Watcher) []*mvccpb.Event {
	s.T.Helper()
	s.Tell("Events is called with Next = %d", w.Next)
	events, next, err := s.Events(*w)
	expect(s, ruleEnded, "error", nil, err)
	expect(s, ruleNext, "the returned watcher has its Request", true, next.Request != nil)
	*w = next
	return events
}
