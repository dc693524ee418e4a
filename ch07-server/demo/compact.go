package demo

import (
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

var leasing = lang.Text{
	EN: "A lease and a compaction. Each line shows an entry's index, request, revision and result:",
	ZH: "關於租約和歷史的條目，每行是索引、請求、套用後的revision和結果：",
}

// compact runs the demo that applies lease and compaction entries, and shows which of them create a
// new revision.
func compact(story lang.Story, m machine) error {
	m.film = revisionsFilm(story, m, compactCaptions)
	story.Title(leasing)
	m.tell(story, "grant lease 7", &pb.InternalRaftRequest{LeaseGrant: &pb.LeaseGrantRequest{ID: 7, TTL: 60}})
	for _, key := range []string{"a", "b"} {
		put := &pb.PutRequest{Key: []byte(key), Lease: 7}
		m.tell(story, "put "+key+" with lease 7", &pb.InternalRaftRequest{Put: put})
	}
	m.tell(story, "revoke lease 7", &pb.InternalRaftRequest{LeaseRevoke: &pb.LeaseRevokeRequest{ID: 7}})

	compaction := &pb.InternalRaftRequest{Compaction: &pb.CompactionRequest{Revision: 4}}
	m.tell(story, "compact at 4", compaction)
	m.tell(story, "compact at 4", compaction)
	play.Check(m.KV().Rev() == 4, "a revocation creates one revision, and a grant or a compaction creates none")
	return nil
}
