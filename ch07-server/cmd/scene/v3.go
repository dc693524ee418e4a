package main

import (
	"fmt"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/lang"
)

var (
	executing = lang.Text{
		EN: "1. v3 entries are applied, each with its index, the revision after it, and its result:",
		ZH: "1. 依序套用v3的條目，每行是索引、請求、套用後的revision和結果：",
	}
	revoking = lang.Text{
		EN: "2. Authentication is on. Two puts of alice were permitted, but another entry comes between them:",
		ZH: "2. 啟用身分驗證。alice的兩個put在提議前都通過檢查，但日誌中有另一個條目排在兩者之間：",
	}
)

func applyV3(story lang.Story, m machine) error {
	tell := func(what string, r *pb.InternalRaftRequest) {
		res := m.commit(r.MarshalVTStrict)
		story.Show("%2d  %-32s revision=%d  %s", m.Applied().Index, what, m.KV().Rev(), outcome(res.Err))
	}
	header := func(user string) *pb.RequestHeader {
		return &pb.RequestHeader{Username: user, AuthRevision: m.Accounts().Revision()}
	}
	a, b := &pb.PutRequest{Key: []byte("a")}, &pb.PutRequest{Key: []byte("b")}

	story.Scene(executing)
	tell("put a", &pb.InternalRaftRequest{Put: a})
	tell("txn: put a, put b", txnOf(a, b))
	tell("txn: put a, put b with lease 7", txnOf(a, &pb.PutRequest{Key: b.Key, Lease: 7}))
	story.Show("consistent index=%d", m.Backend().ConsistentIndex())

	story.Scene(revoking)
	if err := enableAuth(m); err != nil {
		return err
	}
	put := &pb.InternalRaftRequest{Header: header("alice"), Put: a}
	what := fmt.Sprintf("alice, auth revision %d: put a", put.Header.AuthRevision)
	tell(what, put)
	tell("root: revoke the role of alice", &pb.InternalRaftRequest{
		Header: header("root"), AuthUserRevokeRole: &pb.AuthUserRevokeRoleRequest{Name: "alice", Role: "root"},
	})
	tell(what, put)
	return nil
}

// txnOf returns a transaction without compares.
func txnOf(puts ...*pb.PutRequest) *pb.InternalRaftRequest {
	txn := &pb.TxnRequest{}
	for _, put := range puts {
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	return &pb.InternalRaftRequest{Txn: txn}
}

// enableAuth creates two users who may do everything, and switches authentication on.
func enableAuth(m machine) error {
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "root", Password: "r"}},
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "alice", Password: "a"}},
		{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}},
		{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "alice", Role: "root"}},
		{AuthEnable: &pb.AuthEnableRequest{}},
	} {
		if res := m.commit(r.MarshalVTStrict); res.Err != nil {
			return res.Err
		}
	}
	return nil
}
