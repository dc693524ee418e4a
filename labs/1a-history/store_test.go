package history

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/explain"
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
	s.Tell(lang.Text{EN: "a new store, at revision 1", ZH: "創建一個空的儲存，revision是1"})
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
	s.Tell(lang.Text{EN: "it gets this history:\n%s", ZH: "給它填入這段歷史：\n%s"}, strings.TrimSpace(s.Timeline()))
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
func (s *store) do(request any, format explain.Words, args ...any) any {
	s.T.Helper()
	s.Tell(format, args...)
	response, err := s.Do(request)
	expect(s, ruleValid, lang.Text{EN: "error", ZH: "錯誤"}, nil, err)
	return response
}

func (s *store) put(key, value string) *pb.PutResponse {
	s.T.Helper()
	return s.do(&pb.PutRequest{Key: []byte(key), Value: []byte(value)}, lang.Text{EN: "put %s = %q", ZH: "寫入%s = %q"}, key, value).(*pb.PutResponse)
}

// delete deletes the keys from key to before end; with the end "", only key.
func (s *store) delete(key, end string) *pb.DeleteRangeResponse {
	s.T.Helper()
	r := &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	return s.do(r, lang.Text{EN: "delete %s", ZH: "刪除%s"}, interval(r.Key, r.RangeEnd)).(*pb.DeleteRangeResponse)
}

func (s *store) compact(rev int64) {
	s.T.Helper()
	s.do(&pb.CompactionRequest{Revision: rev}, lang.Text{EN: "compact at %d", ZH: "壓縮到revision %d"}, rev)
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
	expect(s, ruleValid, lang.Text{EN: "error", ZH: "錯誤"}, nil, err)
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
func (s *store) succeeds(what explain.Words, c *pb.Compare, then ...*pb.RequestOp) bool {
	s.T.Helper()
	return s.do(&pb.TxnRequest{Compare: []*pb.Compare{c}, Success: then}, lang.Text{EN: "txn: if %s", ZH: "交易：如果%s"}, explain.Phrase(what)).(*pb.TxnResponse).Succeeded
}

func (s *store) watch(key, end string, from int64) *model.Watcher {
	s.T.Helper()
	r := &pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(end), StartRevision: from}
	s.Tell(lang.Text{EN: "watch %s from revision %d", ZH: "從revision %[2]d開始watch %[1]s"}, interval(r.Key, r.RangeEnd), from)
	w, err := s.Watch(r)
	expect(s, ruleValid, lang.Text{EN: "error", ZH: "錯誤"}, nil, err)
	return &w
}

// events calls Events once, and advances the watcher.
func (s *store) events(w *model.Watcher) []*mvccpb.Event {
	s.T.Helper()
	s.Tell(lang.Text{EN: "Events is called with Next = %d", ZH: "呼叫Events，Next = %d"}, w.Next)
	events, next, err := s.Events(*w)
	expect(s, ruleEnded, lang.Text{EN: "error", ZH: "錯誤"}, nil, err)
	expect(s, ruleNext, lang.Text{EN: "the returned watcher has its Request", ZH: "傳回的watcher是否保留了Request"}, true, next.Request != nil)
	*w = next
	return events
}
