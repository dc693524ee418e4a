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

// store is the store under test.
type store struct {
	*model.Store
	*explain.Story // the steps of the test so far
}

// expect fails the test with an explanation unless want and got print the same.
var expect = explain.Expect

// These labels say which value a failed call to expect was checking.
var (
	labelError          = lang.Text{EN: "error", ZH: "錯誤"}
	labelEvents         = lang.Text{EN: "events", ZH: "事件"}
	labelHeaderRevision = lang.Text{EN: "revision in the header", ZH: "Header中的revision"}
	labelNewChanges     = lang.Text{EN: "new changes", ZH: "新追加的變更"}
	labelSucceeded      = lang.Text{EN: "succeeded", ZH: "條件是否成立"}
)

// start returns an empty store.
func start(t testing.TB) *store {
	t.Helper()
	s := &store{model.New(), explain.Begin(t)}
	s.Tell(lang.Text{EN: "a new store, at revision 1", ZH: "創建一個空的儲存，revision是1"})
	return s
}

// example returns a store at revision 6 in which the keys a and c exist and b has been deleted.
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

// longer returns the example store with one more revision. Revision 7 creates b again, with an empty value and
// lease 9, and also creates d with an empty value.
func longer(t testing.TB) *store {
	t.Helper()
	s := example(t)
	s.do(&pb.LeaseGrantRequest{ID: 9}, lang.Text{EN: "grant lease 9", ZH: "申請租約9"})
	b := written("b", "", 7, 7, 1)
	b.Kv.Lease = 9
	*s.history() = append(*s.history(), b, written("d", "", 7, 7, 1))
	s.Tell(lang.Text{
		EN: `revision 7 is added: put b = "" with lease 9, put d = ""`,
		ZH: `再填入revision 7：寫入b = ""，帶上租約9；寫入d = ""`,
	})
	return s
}

// history returns a pointer to the store's private list of changes. The tests fill the list directly, so that
// the other tasks can be tested before put is implemented.
func (s *store) history() *[]*mvccpb.Event {
	return (*[]*mvccpb.Event)(reflect.ValueOf(s.Store).Elem().FieldByName("history").Addr().UnsafePointer())
}

// written returns the event for a put.
func written(key, value string, create, mod, version int64) *mvccpb.Event {
	return &mvccpb.Event{Kv: &mvccpb.KeyValue{
		Key: []byte(key), Value: []byte(value),
		CreateRevision: create, ModRevision: mod, Version: version,
	}}
}

// deleted returns the event for a deletion.
func deleted(key string, rev int64) *mvccpb.Event {
	return &mvccpb.Event{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: []byte(key), ModRevision: rev}}
}

// show formats key-value pairs as "a=z (create 2, mod 5, version 3)", followed by the lease if there is one. It
// returns "none" if there are no pairs.
func show(kvs ...*mvccpb.KeyValue) string {
	var texts []string
	for _, kv := range kvs {
		if kv == nil {
			continue
		}
		text := fmt.Sprintf("%s=%s (create %d, mod %d, version %d)",
			kv.Key, kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version)
		if kv.Lease != 0 {
			text += fmt.Sprintf(" lease %d", kv.Lease)
		}
		texts = append(texts, text)
	}
	return list(texts)
}

// changes formats events as "5 PUT a, 6 DELETE b". It returns "none" if there are none.
func changes(events []*mvccpb.Event) string {
	var texts []string
	for _, e := range events {
		texts = append(texts, fmt.Sprintf("%d %v %s", e.Kv.ModRevision, e.Type, e.Kv.Key))
	}
	return list(texts)
}

// list joins texts with commas. It returns "none" for an empty list.
func list(texts []string) string {
	if len(texts) == 0 {
		return "none"
	}
	return strings.Join(texts, ", ")
}

// interval formats the range [key, end), or just the key if end is empty.
func interval(key, end []byte) string {
	if len(end) == 0 {
		return string(key)
	}
	return fmt.Sprintf("[%s, %s)", key, strings.ReplaceAll(string(end), "\x00", `"\x00"`))
}

// do executes a request that must succeed, and returns the response. The format and its arguments describe
// the request in the test's story.
func (s *store) do(request any, format explain.Words, args ...any) any {
	s.T.Helper()
	s.Tell(format, args...)
	response, err := s.Do(request)
	expect(s, ruleValid, labelError, nil, err)
	return response
}

// put writes a key.
func (s *store) put(key, value string) *pb.PutResponse {
	s.T.Helper()
	r := &pb.PutRequest{Key: []byte(key), Value: []byte(value)}
	return s.do(r, lang.Text{EN: "put %s = %q", ZH: "寫入%s = %q"}, key, value).(*pb.PutResponse)
}

// delete deletes the keys in [key, end), or just the key if end is empty.
func (s *store) delete(key, end string) *pb.DeleteRangeResponse {
	s.T.Helper()
	r := &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
	return s.do(r, lang.Text{EN: "delete %s", ZH: "刪除%s"}, interval(r.Key, r.RangeEnd)).(*pb.DeleteRangeResponse)
}

// compact compacts the history at rev.
func (s *store) compact(rev int64) {
	s.T.Helper()
	s.do(&pb.CompactionRequest{Revision: rev}, lang.Text{EN: "compact at %d", ZH: "壓縮到revision %d"}, rev)
}

// read returns all keys at a revision in the format of show. If the read fails, it returns the error's text.
func (s *store) read(rev int64) string {
	r, err := s.Range(&pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}, Revision: rev})
	if err != nil {
		return err.Error()
	}
	return show(r.Kvs...)
}

// get returns the current state of a key, or nil if the key does not exist.
func (s *store) get(key string) *mvccpb.KeyValue {
	s.T.Helper()
	r, err := s.Range(&pb.RangeRequest{Key: []byte(key)})
	expect(s, ruleValid, labelError, nil, err)
	if len(r.Kvs) == 0 {
		return nil
	}
	return r.Kvs[0]
}

// putOp returns a put for use in a transaction.
func putOp(key, value string) *pb.RequestOp {
	put := &pb.PutRequest{Key: []byte(key), Value: []byte(value)}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}}
}

// versionIs returns a compare that tests whether the keys in [key, end) have the given version.
func versionIs(key, end string, version int64) *pb.Compare {
	return &pb.Compare{Key: []byte(key), RangeEnd: []byte(end), TargetUnion: &pb.Compare_Version{Version: version}}
}

// succeeds runs a transaction that executes the operations in then if c holds, and reports whether c held.
// The what argument describes the transaction.
func (s *store) succeeds(what explain.Words, c *pb.Compare, then ...*pb.RequestOp) bool {
	s.T.Helper()
	txn := &pb.TxnRequest{Compare: []*pb.Compare{c}, Success: then}
	response := s.do(txn, lang.Text{EN: "txn: if %s", ZH: "交易：如果%s"}, explain.Phrase(what))
	return response.(*pb.TxnResponse).Succeeded
}

// watch returns a watcher for [key, end) that starts at revision from.
func (s *store) watch(key, end string, from int64) *model.Watcher {
	s.T.Helper()
	r := &pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(end), StartRevision: from}
	s.Tell(lang.Text{
		EN: "watch %s from revision %d",
		ZH: "從revision %[2]d開始watch %[1]s",
	}, interval(r.Key, r.RangeEnd), from)

	w, err := s.Watch(r)
	expect(s, ruleValid, labelError, nil, err)
	return &w
}

// events calls Events once, advances the watcher, and returns the events.
func (s *store) events(w *model.Watcher) []*mvccpb.Event {
	s.T.Helper()
	s.Tell(lang.Text{EN: "Events is called with Next = %d", ZH: "呼叫Events，Next = %d"}, w.Next)
	events, next, err := s.Events(*w)
	expect(s, ruleEnded, labelError, nil, err)
	expect(s, ruleNext, "Request", w.Request, next.Request)

	*w = next
	return events
}
