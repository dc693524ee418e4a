package demo

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch07-server/auth"
)

// authFilm shows how far each request gets through the two checks, and the state that they consult.
func authFilm(story lang.Story, m machine) *film {
	f := newFilm(story, "checks", authWords, authCaptions)
	f.observe = func() facts {
		granted := play.Get(m.Accounts().RolePermissions("writer"))[0]

		state := m.observe()
		state["refusals"] = []string{auth.ErrAuthOldRevision.Error(), auth.ErrPermissionDenied.Error()}
		state["authRevision"] = m.Accounts().Revision()
		state["consistent"] = m.Backend().ConsistentIndex()
		state["hasRole"] = m.Accounts().HasRole("app", "writer")
		state["permission"] = fmt.Sprintf("%s %s", granted.PermType, granted.Key)
		return state
	}
	f.begin()
	return f
}

var authWords = map[string]lang.Text{
	"current":   {EN: "Still current?", ZH: "是否仍有效？"},
	"permitted": {EN: "Permitted?", ZH: "是否有權限？"},
	"user":      {EN: "user\napp", ZH: "使用者\napp"},
	"role":      {EN: "role\nwriter", ZH: "角色\nwriter"},
	"lacks":     {EN: "also needs {}", ZH: "還需要{}"},
	"crash":     {EN: "written, then a crash", ZH: "寫入後當機"},
}

var authCaptions = []caption{{
	Request: "app:\nput a",
	EN:      "The put was proposed at auth revision 7, which still holds.",
	ZH:      "這個put提議時的auth revision是7，現在仍然是7。",
}, {
	Request: "root:\nrevoke-role",
	EN:      "root revokes the role. That moves the auth revision.",
	ZH:      "root撤銷角色，auth revision因此增加。",
}, {
	Request: "app:\nput a",
	EN:      "This put was proposed at 7 too, and is refused as too old.",
	ZH:      "這個put提議時也是7，因為太舊而被拒絕。",
	Expect:  facts{"result": auth.ErrAuthOldRevision},
}, {
	Request: "root:\ngrant-role",
	EN:      "app gets its role back. It may write a, but not read it.",
	ZH:      "app重新取得角色：可以寫入a，但不能讀取。",
}, {
	Request: "app: txn put a\nprev_kv",
	EN:      "A put with prev_kv reads too, so it is refused.",
	ZH:      "帶prev_kv的put也是讀取，所以被拒絕。",
	Expect:  facts{"result": auth.ErrPermissionDenied},
}, {
	Request: "root:\ngrant-permission",
	EN:      "A permission is in the database when the member crashes.",
	ZH:      "一項權限剛寫入資料庫，成員就當機了。",
}, {
	EN:     "The replay skips that entry: the consistent index includes it.",
	ZH:     "重新套用時跳過這個條目：consistent index已經包含它。",
	Expect: facts{"authRevision": 10},
}, {
	Request: "app:\nput a",
	EN:      "A put that was proposed at auth revision 10 is executed.",
	ZH:      "在auth revision 10提案的put執行了。",
	Expect:  facts{"result": "OK"},
}}
