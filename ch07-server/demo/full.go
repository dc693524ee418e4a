package demo

import (
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

var (
	filling = lang.Text{
		EN: "1. The quota is %d MiB. One key is written again and again, and its history fills the database:",
		ZH: "1. 配額是%d MiB。反覆寫入同一個鍵，直到它的歷史佔滿資料庫：",
	}
	freeing = lang.Text{
		EN: "2. An operator frees space, and then disarms the alarm:",
		ZH: "2. 管理者先釋放空間，再解除警報：",
	}
	corrupting = lang.Text{
		EN: "3. The CORRUPT alarm is raised, in this case by hand:",
		ZH: "3. 手動發出CORRUPT警報：",
	}
)

const (
	mib        = 1 << 20
	quotaBytes = 8 * mib
	valueBytes = 16 << 10
)

// full runs the demo that fills the database to its quota. It shows which requests still succeed
// while the NOSPACE or CORRUPT alarm is active.
func full(story lang.Story, m *member) error {
	m.cfg.QuotaBackendBytes = quotaBytes
	if err := m.start(); err != nil {
		return err
	}

	film := fullFilm(story, m)
	tell := func(what, response string) {
		var alarms []pb.AlarmType
		for _, a := range m.Alarms() {
			alarms = append(alarms, a.Alarm)
		}
		story.Show("%-14s %-20s %.0f MiB  alarms=%v", what, response, float64(m.Backend().Size())/mib, alarms)
		film.next(response)
	}

	story.Title(filling, quotaBytes/mib)
	tell("put k one", outcome(m.put("k", "one")))
	tell("put big, often", outcome(fill(m)))
	tell("get k", m.get(linearizable))
	if err := m.start(); err != nil {
		return err
	}
	tell("restart", "")

	inner := txnOf(&pb.PutRequest{Key: []byte("big"), Value: make([]byte, valueBytes)}).Txn
	_, err := m.Txn(ctx, &pb.TxnRequest{
		// This comparison is always true. If there were no comparison, apply.BindToAuthRevision
		// would add a top-level put, which would count toward the quota.
		Compare: []*pb.Compare{{Key: []byte("missing")}},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: inner}}},
	})
	tell("nested put big", outcome(err))

	story.Title(freeing)
	_, err = m.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte("big")})
	tell("delete big", outcome(err))
	_, err = m.Compact(ctx, &pb.CompactionRequest{Revision: m.KV().Rev(), Physical: true})
	tell("compact", outcome(err))
	tell("defragment", outcome(m.Defrag()))
	tell("put k two", outcome(m.put("k", "two")))
	_, err = m.Alarm(ctx, &pb.AlarmRequest{
		Action: pb.AlarmRequest_DEACTIVATE, MemberID: uint64(m.ID()), Alarm: pb.AlarmType_NOSPACE,
	})
	tell("disarm", outcome(err))
	tell("put k two", outcome(m.put("k", "two")))

	story.Title(corrupting)
	_, err = m.Alarm(ctx, &pb.AlarmRequest{
		Action: pb.AlarmRequest_ACTIVATE, MemberID: uint64(m.ID()), Alarm: pb.AlarmType_CORRUPT,
	})
	play.Must(err)
	_, err = m.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: []byte("k")})
	tell("delete k", outcome(err))
	tell("get k", m.get(linearizable))
	play.Check(err != nil, "CORRUPT refuses deletes too")
	return nil
}

// fill overwrites one key until a put fails, and returns that error. It gives up after writing
// twice the quota.
func fill(m *member) error {
	value := strings.Repeat("x", valueBytes)
	for range 2 * quotaBytes / valueBytes {
		if err := m.put("big", value); err != nil {
			return err
		}
		m.Backend().ForceCommit() // the database updates its size only when it commits
	}
	return nil
}
