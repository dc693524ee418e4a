package demo

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/apply"
)

var (
	executing = lang.Text{
		EN: "1. v3 entries are applied, each with its index, the revision after it, and its result:",
		ZH: "1. 依序套用v3的條目，每行是索引、請求、套用後的revision和結果：",
	}
	competing = lang.Text{
		EN: "2. Two clients have read a with mod_revision 3. Each writes it only if that has not changed:",
		ZH: "2. 兩個客戶端都讀到a的mod_revision是3，也都只在它沒變時才寫入：",
	}
	ranging = lang.Text{
		EN: "3. A read of all keys with a limit. It does not go through the log:",
		ZH: "3. 讀取所有的鍵，但限制數量。讀取不是條目：",
	}
	readingThePast = lang.Text{
		EN: "4. A txn reads a compacted revision, and writes. It is applied whole, then without the read:",
		ZH: "4. 一筆交易讀取已被壓縮的revision，接著寫入。先完整地套用它，再去掉讀取套用一次：",
	}
)

// applyV3 runs the demo that applies puts, transactions and a compaction, and shows which of them
// succeed.
func applyV3(story lang.Story, m machine) error {
	a, b := &pb.PutRequest{Key: []byte("a")}, &pb.PutRequest{Key: []byte("b")}
	m.film = revisionsFilm(story, m, v3Captions)
	story.Title(executing)
	m.tell(story, "put a", &pb.InternalRaftRequest{Put: a})
	m.tell(story, "txn: put a, put b", txnOf(a, b))
	m.tell(story, "txn: put a, put b with lease 7", txnOf(a, &pb.PutRequest{Key: b.Key, Lease: 7}))

	story.Title(competing)
	swap := txnOf(a)
	swap.Txn.Compare = []*pb.Compare{{
		Key:         a.Key,
		Target:      pb.Compare_MOD,
		TargetUnion: &pb.Compare_ModRevision{ModRevision: 3},
	}}
	m.tell(story, "txn: if mod(a) = 3, put a", swap)
	m.tell(story, "txn: if mod(a) = 3, put a", swap)

	story.Title(ranging)
	found, err := apply.Range(m.KV(), &pb.RangeRequest{Key: a.Key, RangeEnd: []byte{0}, Limit: 1})
	play.Must(err)
	kvs := play.Get(found.Proto()).Kvs
	story.Show("range, limit 1: keys=%d  more=%t  count=%d", len(kvs), found.More, found.Count)
	m.film.next(outcome(err))

	story.Title(readingThePast)
	m.tell(story, "compact at 4", &pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: 4}})
	whole := txnOf(b)
	get := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: a.Key, Revision: 2}}}
	whole.Txn.Success = append([]*pb.RequestOp{get}, whole.Txn.Success...)
	refused := m.tell(story, "txn: get a at revision 2, put b", whole)
	executed := m.tell(story, "txn: put b", txnOf(b))
	play.Check(refused.Err != nil && executed.Err == nil, "the read decides whether the put happens")
	return nil
}

// tell applies r as the next entry, prints a line with the result, and draws a frame.
func (m machine) tell(story lang.Story, what string, r *pb.InternalRaftRequest) apply.Result {
	res := m.commit(r.MarshalVTStrict)
	result := outcome(res.Err)
	if txn, ok := res.Resp.(*pb.TxnResponse); ok && !txn.Succeeded {
		result += ", succeeded=false"
	}
	story.Show("%2d  %-32s revision=%d  %s", m.Applied().Index, what, m.KV().Rev(), result)
	m.film.notes["header"] = r.Header
	m.film.next(result)
	return res
}

// txnOf returns an unconditional transaction that consists of the given puts.
func txnOf(puts ...*pb.PutRequest) *pb.InternalRaftRequest {
	txn := &pb.TxnRequest{}
	for _, put := range puts {
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	return &pb.InternalRaftRequest{Txn: txn}
}
