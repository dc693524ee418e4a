package demo

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	intro "insideetcd/ch01-intro/demo"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/scene"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/membership"
)

// table draws the picture numbers of chapter 1: a column for each request, with what a member has after it.
type table struct {
	sheet   *intro.Sheet
	columns []column // that are still to come
	result  string   // of the last request
}

// column has a sentence that is true if a row has a certain value. Otherwise that cell is red.
type column struct {
	head     string // two short lines: "put|a"
	holds    string // "m1 result=OK"
	sentence lang.Text
}

// newTable returns a table with the given columns and rows, plus a row for the results.
func newTable(story lang.Story, columns []column, rows ...*intro.Row) *table {
	t := &table{columns: columns}
	at := 0
	for rows[at].Owner == "raft" { // the drawing expects the log first
		at++
	}
	t.sheet = intro.NewSheet(story, "request", rows[:at], []*intro.Row{row("m1", "result", func() any { return t.result })}, rows[at:])
	story.Drawing("numbers", tableWords)
	return t
}

func row(owner, name string, ask func() any) *intro.Row {
	return &intro.Row{Owner: owner, Name: name, Ask: ask}
}

// next draws the frame "request N" after a request, which has this outcome or has found this value.
func (t *table) next(result string) {
	c := t.columns[0]
	t.columns, t.result = t.columns[1:], short(result)
	name, want, _ := strings.Cut(c.holds, "=")
	for _, r := range t.sheet.Rows {
		if strings.TrimSpace(r.Owner+" "+r.Name) == name && fmt.Sprint(r.Ask()) != want {
			r.Broken, c.sentence = append(r.Broken, len(r.Cells)), differs.With(name, cmp.Or(fmt.Sprint(r.Ask()), "–"), cmp.Or(want, "–"))
		}
	}
	request, detail, _ := strings.Cut(c.head, "|")
	t.sheet.Add(request, detail, c.sentence)
}

// short returns a word for a cell.
func short(result string) string {
	for _, e := range errorWords {
		if strings.Contains(result, e.text) {
			return e.word
		}
	}
	first, _, _ := strings.Cut(result, " ")
	switch {
	case strings.HasSuffix(result, "succeeded=false"):
		return "false"
	case first == result || strings.Contains(result, "(version"):
		return first
	}
	return "error"
}

// errorWords has what a cell has room for, by a part of the error's text.
var errorWords = []struct{ text, word string }{
	{"already exists", "exists"}, {"lease not found", "no lease"}, {"has been compacted", "too old"}, {"header is old", "too old"},
	{"permission denied", "denied"}, {"no space", "full"}, {"corrupt cluster", "corrupt"}, {"ID removed", "removed"},
	{"not enough started", "too few"}, {"in sync with leader", "behind"}, {"unhealthy cluster", "unhealthy"},
}

var differs = lang.Text{EN: "%s is %q here. With the rule it is %q.", ZH: "%s在這裡是%q，有這條規則時是%q。"}

var tableWords = map[string]lang.Text{
	"hint": {EN: "A bar lasts until its value changes. Drag the handle along the requests.", ZH: "一個長條延續到它的值改變為止。把手可以沿著請求拖動。"},
	"raft": {EN: "Raft log", ZH: "Raft日誌"},
	"v3":   {EN: "v3 store", ZH: "v3資料庫"},
	"v2":   {EN: "v2 store", ZH: "v2儲存"},
	"m1":   {EN: "Member m1", ZH: "成員m1"},
	"m2":   {EN: "Member m2", ZH: "成員m2"},
	"key":  {EN: "v3 key {}", ZH: "v3的鍵{}"},
	"now":  {EN: "Now", ZH: "現在"},
}

// newTable has the log above some rows.
func (m machine) newTable(story lang.Story, columns []column, rows ...*intro.Row) *table {
	return newTable(story, columns, append([]*intro.Row{
		row("raft", "term", func() any { return m.Applied().Term }), row("raft", "index", func() any { return m.Applied().Index }),
	}, rows...)...)
}

func (m machine) revision() *intro.Row {
	return row("v3", "revision", func() any { return m.KV().Rev() })
}

func (m machine) modRevision(key string) *intro.Row {
	return row(key, "mod_revision", func() any {
		for _, kv := range scene.Get(apply.Range(m.KV(), &pb.RangeRequest{Key: []byte(key)})).Kvs {
			return kv.ModRevision()
		}
		return ""
	})
}

// v2Value returns the row of a key of the tree.
func v2Value(path string, get func(string) (*v2store.Event, error)) *intro.Row {
	return row("v2", path, func() any {
		if e, err := get(path); err == nil {
			return *e.Node.Value
		}
		return ""
	})
}

func (m *member) valueOfK() *intro.Row {
	return row("k", "value", func() any { return strings.TrimSuffix(short(m.get(serializable)), "error") })
}

func (m *member) versionOfK() *intro.Row {
	return row("k", "version", func() any {
		for _, kv := range scene.Get(apply.Range(m.KV(), &pb.RangeRequest{Key: []byte("k")})).Kvs {
			return kv.Version()
		}
		return ""
	})
}

func when(holds bool, cell string) any {
	if holds {
		return cell
	}
	return ""
}

func v2Table(story lang.Story, m machine) *table {
	get := func(path string) (*v2store.Event, error) { return m.Tree().Get(path, false) }
	return m.newTable(story, []column{
		{"PUT|one", "v2 /1/k=one", lang.Text{EN: "A v2 put changes the tree. The v3 revision stays at 1.", ZH: "v2的put改變的是樹，v3的revision仍是1。"}},
		{"PUT|two", "v2 /1/k=two", lang.Text{EN: "The condition is tested when the entry is applied, and holds.", ZH: "條件在套用條目時才判斷，這次成立。"}},
		{"POST|job", "m1 result=OK", lang.Text{EN: "POST creates a key of its own below /1/q.", ZH: "POST在/1/q之下建立一個新的鍵。"}},
		{"QGET|k", "v2 /1/k=two", lang.Text{EN: "A quorum read changes nothing, but takes an index.", ZH: "quorum讀取不改變任何東西，卻佔用一個索引。"}},
		{"DELETE|k", "v2 /1/k=", lang.Text{EN: "/1/k is deleted. The v3 store has seen none of this.", ZH: "/1/k被刪除了，v3資料庫完全不受影響。"}},
		{"PUT|version", "m1 version=3.4.0", lang.Text{EN: "The cluster version is a v2 key too.", ZH: "叢集版本也是一個v2的鍵。"}},
		{"A locks|till 10 s", "v2 /1/lock=A", lang.Text{EN: "A takes the lock. The entry says: until 12:00:10.", ZH: "A取得鎖，條目中寫著：到12:00:10為止。"}},
		{"SYNC:|now 5 s", "v2 /1/lock=A", lang.Text{EN: "By the log it is 12:00:05, so A keeps the lock.", ZH: "依照日誌，現在是12:00:05，所以鎖仍屬於A。"}},
		{"B locks", "v2 /1/lock=A", lang.Text{EN: "B is refused: the key exists.", ZH: "B被拒絕：這個鍵已經存在。"}},
		{"SYNC:|now 10 s", "v2 /1/lock=", lang.Text{EN: "By the log it is 12:00:10. The lock ends at this index.", ZH: "依照日誌，現在是12:00:10，鎖在這個索引結束。"}},
		{"B locks", "m1 result=OK", lang.Text{EN: "The same request of B succeeds now.", ZH: "B的同一個請求，這次成功了。"}},
	}, row("m1", "version", func() any {
		if v := m.Cluster().Version(); v != nil {
			return v
		}
		return ""
	}), v2Value("/1/k", get), v2Value("/1/lock", get), m.revision())
}

func v3Table(story lang.Story, m machine) *table {
	return m.newTable(story, []column{
		{"put|a", "v3 revision=2", lang.Text{EN: "Entry 1 puts a, at revision 2.", ZH: "條目1寫入a，產生revision 2。"}},
		{"txn|a, b", "v3 revision=3", lang.Text{EN: "A transaction puts two keys at one revision.", ZH: "一筆交易在同一個revision寫入兩個鍵。"}},
		{"txn|lease 7", "v3 revision=3", lang.Text{EN: "There is no lease 7. The entry keeps its index, and writes nothing.", ZH: "租約7不存在。條目佔用了索引，卻什麼也沒寫入。"}},
		{"1st put|if rev. 3", "a mod_revision=4", lang.Text{EN: "a still has mod_revision 3, so the first client writes it.", ZH: "a的mod_revision仍是3，所以第一個客戶端寫入成功。"}},
		{"2nd put|if rev. 3", "m1 result=false", lang.Text{EN: "Now a has mod_revision 4. The second client gets succeeded=false.", ZH: "a的mod_revision已經是4，第二個客戶端得到succeeded=false。"}},
		{"range", "raft index=5", lang.Text{EN: "A range takes neither an index nor a revision.", ZH: "range既不佔用索引，也不產生revision。"}},
		{"compact|at 4", "v3 revision=4", lang.Text{EN: "A compaction takes an index, but no revision.", ZH: "壓縮佔用索引，但不產生revision。"}},
		{"get a@2|put b", "b mod_revision=3", lang.Text{EN: "Revision 2 is compacted. The read fails, so b is not written.", ZH: "revision 2已被壓縮。讀取失敗，所以b沒有寫入。"}},
		{"only|put b", "b mod_revision=5", lang.Text{EN: "Without its read, the same transaction writes b.", ZH: "去掉讀取，同一筆交易就寫入了b。"}},
	}, m.revision(), m.modRevision("a"), m.modRevision("b"))
}

func compactTable(story lang.Story, m machine) *table {
	return m.newTable(story, []column{
		{"grant|lease 7", "v3 revision=1", lang.Text{EN: "A grant is an entry, but makes no revision.", ZH: "授予租約是一個條目，但不產生revision。"}},
		{"put|a", "a mod_revision=2", lang.Text{EN: "a is put with lease 7.", ZH: "寫入a，綁定租約7。"}},
		{"put|b", "b mod_revision=3", lang.Text{EN: "b is put with the same lease.", ZH: "寫入b，綁定同一個租約。"}},
		{"revoke|lease 7", "v3 revision=4", lang.Text{EN: "The revoke deletes both keys at one revision.", ZH: "撤銷租約，在同一個revision刪除兩個鍵。"}},
		{"compact|at 4", "m1 result=OK", lang.Text{EN: "A compaction is an entry, and makes no revision.", ZH: "壓縮是一個條目，不產生revision。"}},
		{"compact|at 4", "m1 result=too old", lang.Text{EN: "The same compaction again is an error, and still an entry.", ZH: "重複同樣的壓縮會得到錯誤，但仍然是一個條目。"}},
	}, row("m1", "lease 7", func() any { return when(m.Lessor().Lookup(7) != nil, "✓") }), m.revision(), m.modRevision("a"), m.modRevision("b"))
}

func authTable(story lang.Story, m machine) *table {
	return m.newTable(story, []column{
		{"app|put a", "m1 result=OK", lang.Text{EN: "The put was proposed at auth revision 7, which still holds.", ZH: "這個put提議時的auth revision是7，現在仍然是7。"}},
		{"revoke|role", "auth revision=8", lang.Text{EN: "root revokes the role. That moves the auth revision.", ZH: "root撤銷角色，auth revision因此增加。"}},
		{"app|put a", "m1 result=too old", lang.Text{EN: "This put was proposed at 7 too, and is refused as too old.", ZH: "這個put提議時也是7，因為太舊而被拒絕。"}},
		{"grant|role", "auth revision=9", lang.Text{EN: "app gets its role back. It may write a, but not read it.", ZH: "app重新取得角色：可以寫入a，但不能讀取。"}},
		{"txn|prev_kv", "m1 result=denied", lang.Text{EN: "A put with prev_kv reads too, so it is refused.", ZH: "帶prev_kv的put也是讀取，所以被拒絕。"}},
		{"crash in|a grant", "auth revision=10", lang.Text{EN: "A permission is in the database when the member crashes.", ZH: "一項權限剛寫入資料庫，成員就當機了。"}},
		{"replay|grant", "auth revision=10", lang.Text{EN: "The replay skips that entry: the consistent index includes it.", ZH: "重新套用時跳過這個條目：consistent index已經包含它。"}},
		{"app|put a", "m1 result=OK", lang.Text{EN: "A put that was proposed at auth revision 10 is executed.", ZH: "在auth revision 10提議的put執行了。"}},
	}, row("auth revision", "", func() any { return m.Accounts().Revision() }),
		row("consistent index", "", func() any { return m.Backend().ConsistentIndex() }), m.revision())
}

func fullTable(story lang.Story, m *member) *table {
	alarm := func(kind pb.AlarmType) *intro.Row {
		return row("m1", kind.String(), func() any {
			return when(slices.ContainsFunc(m.Alarms(), func(a *pb.AlarmMember) bool { return a.Alarm == kind }), "on")
		})
	}
	return newTable(story, []column{
		{"put k|one", "m1 result=OK", lang.Text{EN: "The database is almost empty.", ZH: "資料庫幾乎是空的。"}},
		{"put big|often", "m1 NOSPACE=on", lang.Text{EN: "The history of one key reaches the quota, and raises NOSPACE.", ZH: "一個鍵的歷史用完了配額，引發NOSPACE警報。"}},
		{"get k", "m1 result=one", lang.Text{EN: "Reads continue under the alarm.", ZH: "警報期間仍然可以讀取。"}},
		{"restart", "m1 NOSPACE=on", lang.Text{EN: "The alarm is in the database, so a restart does not end it.", ZH: "警報存在資料庫中，重新啟動也不會解除。"}},
		{"nested|put", "m1 result=full", lang.Text{EN: "A put inside two transactions is refused too.", ZH: "包在兩層交易裡的put也被拒絕。"}},
		{"delete|big", "m1 result=OK", lang.Text{EN: "A delete is allowed, but frees nothing.", ZH: "可以刪除，但是不會釋放空間。"}},
		{"compact", "m1 result=OK", lang.Text{EN: "A compaction removes the history. The file keeps its size.", ZH: "壓縮清除了歷史，檔案大小卻不變。"}},
		{"defrag", "m1 file=0 MiB", lang.Text{EN: "Only a defragmentation shrinks the file.", ZH: "只有碎片整理才能縮小檔案。"}},
		{"put k|two", "m1 result=full", lang.Text{EN: "The put is still refused: the alarm decides, not the size.", ZH: "put仍然被拒絕：決定的是警報，不是檔案大小。"}},
		{"disarm", "m1 NOSPACE=", lang.Text{EN: "The operator ends the alarm.", ZH: "管理者解除警報。"}},
		{"put k|two", "m1 result=OK", lang.Text{EN: "Now the put succeeds.", ZH: "現在put成功了。"}},
		{"delete|k", "m1 result=corrupt", lang.Text{EN: "Under CORRUPT even a delete is refused.", ZH: "在CORRUPT警報下，連刪除也被拒絕。"}},
		{"get k", "m1 result=two", lang.Text{EN: "Reads continue under CORRUPT too.", ZH: "在CORRUPT警報下也可以讀取。"}},
	}, row("m1", "file", func() any { return fmt.Sprintf("%.0f MiB", float64(m.Backend().Size())/mib) }),
		alarm(pb.AlarmType_NOSPACE), alarm(pb.AlarmType_CORRUPT), m.valueOfK())
}

func membersTable(story lang.Story, m *member, m2 ids.ID) *table {
	role := map[bool]string{false: "voter", true: "learner"}
	listed := func(name string, of func(*membership.Member) string) *intro.Row {
		return row("m2", name, func() any {
			if found := m.Cluster().Member(m2); found != nil {
				return of(found)
			}
			return ""
		})
	}
	return newTable(story, []column{
		{"add m2|paused", "m2 raft=", lang.Text{EN: "Entry 5 adds m2, and is committed. Nothing has changed yet.", ZH: "新增m2的條目5已經提交，但還沒有任何改變。"}},
		{"add m2|applied", "m2 raft=learner", lang.Text{EN: "The entry is applied. Now RaftCluster and raft know m2.", ZH: "條目套用之後，RaftCluster和raft才知道m2。"}},
		{"update|m2", "m2 RaftCluster=learner", lang.Text{EN: "m2 has another address, and is still a learner.", ZH: "m2換了位址，仍然是Learner。"}},
		{"remove|m2", "m2 raft=", lang.Text{EN: "m2 is removed from both.", ZH: "兩邊都移除了m2。"}},
		{"add m2|again", "m1 applied=8", lang.Text{EN: "A removed ID is refused at apply, so this took index 8.", ZH: "已移除的ID在套用時才被拒絕，所以佔用了索引8。"}},
		{"remove|m1", "m1 applied=8", lang.Text{EN: "Removing the last voter is refused before the proposal: no index.", ZH: "移除最後一個有投票權的成員，提議之前就被拒絕，不佔用索引。"}},
	}, row("m1", "committed", func() any { return m.CommittedIndex() }), row("m1", "applied", func() any { return m.AppliedIndex() }),
		listed("host", func(l *membership.Member) string { return scene.Get(url.Parse(l.PeerURLs[0])).Hostname() }),
		listed("RaftCluster", func(l *membership.Member) string { return role[l.IsLearner] }),
		row("m2", "raft", func() any {
			progress, known := m.RaftStatus().Progress[uint64(m2)]
			return when(known, role[progress.IsLearner])
		}))
}

func replaceTable(story lang.Story, g *group) *table {
	m := g.m["m1"]
	running := func() any {
		n := 0
		for _, other := range g.m {
			select {
			case <-other.StopNotify():
			default:
				n++
			}
		}
		return n
	}
	voters := func() int { return len(m.Cluster().VotingMembers()) }
	return newTable(story, []column{
		{"add|m6", "m1 result=OK", lang.Text{EN: "m5 is lost. m6 is added as a learner, so the majority stays at 3.", ZH: "m5永久故障。m6以Learner的身分加入，所以多數仍是3。"}},
		{"promote|m6", "m1 result=behind", lang.Text{EN: "m6 has not caught up, and is not promoted.", ZH: "m6還沒有追上，不能提升。"}},
		{"start,|promote", "m1 voters=6", lang.Text{EN: "m6 runs and is promoted. A majority is 4 now.", ZH: "m6啟動後提升，多數變成4。"}},
		{"remove|m5", "m1 voters=5", lang.Text{EN: "Removing the lost member lowers the majority to 3 again.", ZH: "移除故障的成員，多數又降回3。"}},
	}, row("m1", "learners", func() any { return len(m.Cluster().Members()) - voters() }),
		row("m1", "voters", func() any { return voters() }), row("m1", "majority", func() any { return voters()/2 + 1 }), row("members up", "", running))
}

func openTable(story lang.Story, m *member) *table {
	return newTable(story, []column{
		{"open|new dir", "m1 applied=0", lang.Text{EN: "NewServer has opened an empty directory. Nothing is applied.", ZH: "NewServer開啟了空的目錄，還沒有套用任何條目。"}},
		{"Start", "m1 members=1", lang.Text{EN: "The first entries add the member, and publish it.", ZH: "最初的幾個條目加入這個成員，並發布它的資訊。"}},
		{"put|v2, v3", "consistent index=6", lang.Text{EN: "A v2 key and a v3 key are written, by entries 5 and 6.", ZH: "條目5和6分別寫入一個v2的鍵和一個v3的鍵。"}},
		{"restart:|open", "v2 /1/color=", lang.Text{EN: "After NewServer the v3 key is there. The v2 key and the members are not.", ZH: "NewServer之後，v3的鍵還在，v2的鍵和成員卻都沒有。"}},
		{"Start", "k version=1", lang.Text{EN: "The replay brings back the tree and the members, and skips the put of k.", ZH: "重新套用日誌：樹和成員都回來了，k的put則被跳過。"}},
	}, row("m1", "applied", func() any { return m.AppliedIndex() }), row("m1", "members", func() any { return len(m.Cluster().Members()) }),
		v2Value("/1/color", func(path string) (*v2store.Event, error) { return m.GetV2(path, false) }),
		row("consistent index", "", func() any { return m.Backend().ConsistentIndex() }), m.valueOfK(), m.versionOfK())
}

func startTable(story lang.Story, m *member) *table {
	return newTable(story, []column{
		{"put k|one", "k value=one", lang.Text{EN: "The first put is in the log and in the database.", ZH: "第一個put在日誌中，也在資料庫中。"}},
		{"put k|two", "k value=two", lang.Text{EN: "The second put is acknowledged too.", ZH: "第二個put也已回覆OK。"}},
		{"power|failure", "k value=one", lang.Text{EN: "After a power failure the database lacks that put. The log has it.", ZH: "斷電之後，資料庫遺失了那個put，日誌中還有。"}},
		{"get|serial.", "m1 result=one", lang.Text{EN: "A serializable read finds the old value.", ZH: "serializable讀取得到舊的值。"}},
		{"get|linear.", "m1 result=waits", lang.Text{EN: "A linearizable read waits: this member has applied nothing yet.", ZH: "linearizable讀取會等待：這個成員還沒有套用任何條目。"}},
		{"Start", "m1 result=two", lang.Text{EN: "The log is applied. Only then does the waiting read get its value.", ZH: "日誌套用完畢，等待中的讀取才得到值。"}},
	}, row("m1", "applied", func() any { return m.AppliedIndex() }),
		row("consistent index", "", func() any { return m.Backend().ConsistentIndex() }), m.valueOfK())
}
