package demo

import (
	"fmt"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/auth"
)

var (
	revoking = lang.Text{
		EN: "1. Authentication is on. The user app proposes two puts, and another entry comes between them:",
		ZH: "1. 已啟用身分驗證。使用者app提議了兩個put，但日誌中有另一個條目排在兩者之間：",
	}
	peeking = lang.Text{
		EN: "2. The user app may write the key a, but not read it. It asks for the previous value:",
		ZH: "2. 使用者app可以寫入鍵a，但不能讀取。它要求傳回寫入之前的值：",
	}
	replaying = lang.Text{
		EN: "3. The member crashes as soon as a permission is in its database, and then replays that entry:",
		ZH: "3. 一項權限剛寫入資料庫，成員就當機了，之後重新套用這個條目：",
	}
)

// These requests let the role "writer" write the key a, and give that role to the user app.
var (
	mayWrite = &pb.AuthRoleGrantPermissionRequest{
		Name: "writer",
		Perm: &authpb.Permission{PermType: authpb.Permission_WRITE, Key: []byte("a")},
	}
	appIsWriter = &pb.AuthUserGrantRoleRequest{User: "app", Role: "writer"}
)

// permissions runs the "auth" demo, which shows how permissions are checked when an entry is applied.
func permissions(story lang.Story, m machine) error {
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "root", Password: "r"}},
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "app", Password: "a"}},
		{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}},
		{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: "writer"}},
		{AuthRoleGrantPermission: mayWrite},
		{AuthUserGrantRole: appIsWriter},
		{AuthEnable: &pb.AuthEnableRequest{}},
	} {
		play.Must(m.commit(r.MarshalVTStrict).Err)
	}

	m.film = authFilm(story, m)
	put := &pb.InternalRaftRequest{
		Header: m.header("app"),
		Put:    &pb.PutRequest{Key: []byte("a"), Value: []byte("secret")},
	}
	tellPut := func() { m.tell(story, fmt.Sprintf("app, auth revision %d: put a", put.Header.AuthRevision), put) }

	story.Title(revoking)
	tellPut()
	m.tell(story, "root: revoke the role of app", &pb.InternalRaftRequest{
		Header: m.header("root"), AuthUserRevokeRole: &pb.AuthUserRevokeRoleRequest{Name: "app", Role: "writer"},
	})
	tellPut()

	story.Title(peeking)
	peekAtValue(story, m)

	story.Title(replaying)
	entry := &pb.InternalRaftRequest{Header: m.header("root"), AuthRoleGrantPermission: mayWrite}
	index := m.Applied().Index + 1

	// Simulate the crash by doing only the auth store's part of the entry.
	play.Must(m.Accounts().RoleGrantPermission(auth.At{Index: index}, mayWrite))
	put.Header = m.header("app") // the auth revision that the other members have after this entry
	story.Show("crash in entry %d: consistent index=%d  auth revision=%d",
		index, m.Backend().ConsistentIndex(), m.Accounts().Revision())
	m.film.notes["index"] = index
	m.film.next("")

	play.Must(m.commit(entry.MarshalVTStrict).Err)
	story.Show("after the replay: auth revision=%d", m.Accounts().Revision())
	m.film.next("")
	tellPut()
	return nil
}

// peekAtValue gives app its role back. Then app, which may only write the key a, tries to read it by
// asking for the previous value, first in a plain put and then in a transaction.
func peekAtValue(story lang.Story, m machine) {
	regrant := &pb.InternalRaftRequest{Header: m.header("root"), AuthUserGrantRole: appIsWriter}
	play.Must(m.commit(regrant.MarshalVTStrict).Err)
	m.film.notes["header"] = regrant.Header
	m.film.next("OK")

	who := &auth.Info{Username: "app", Revision: m.Accounts().Revision()}
	peek := &pb.PutRequest{Key: []byte("a"), PrevKv: true}
	err := apply.Permitted(m.Accounts(), m.Lessor(), who, &pb.InternalRaftRequest{Put: peek})
	story.Show("put a, prev_kv: %s", outcome(err))

	txn := txnOf(peek)
	txn.Header = m.header("app")
	m.film.notes = facts{"header": txn.Header, "lacks": "READ a"}
	if err := apply.Permitted(m.Accounts(), m.Lessor(), who, txn); err != nil {
		story.Show("txn: put a, prev_kv: %s", err)
		m.film.next(outcome(err))
	} else {
		resp := m.commit(txn.MarshalVTStrict).Resp.(*pb.TxnResponse)
		previous := resp.Responses[0].GetResponsePut().GetPrevKv().GetValue()
		story.Show("txn: put a, prev_kv: OK, the value was %q", previous)
		m.film.next("OK, prev_kv=" + string(previous))
	}
}

// header returns the header of a request that the user proposes at the current auth revision.
func (m machine) header(user string) *pb.RequestHeader {
	return &pb.RequestHeader{Username: user, AuthRevision: m.Accounts().Revision()}
}
