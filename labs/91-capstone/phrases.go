package capstone

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// The office.
		"%s of the other office": "另一個售票處的%s",
		"%s is called":           "呼叫%s",
		"%s returns %d, %v":      "%s傳回%d, %v",
		"a seat":                 "一個座位",
		"  request %d: %s":       "  第%d個請求：%s",
		"  this request is lost": "  這個請求遺失了",
		"  it is executed, but its answer is lost":                 "  請求執行了，但回覆遺失了",
		"  this request is delayed; meanwhile, at another office:": "  這個請求延遲了；同時在另一個售票處：",
		"  the delayed request of the first office arrives":        "  原售票處延遲的請求送達",
		"no seat is sold": "還沒有賣出任何座位",
		"%d seats are sold, and the store is at revision %d": "已賣出%d個座位，目前的revision是%d",
		"ann/12 has seat 37": "ann/12的座位是37",
		"the office's member has not applied this sale yet": "售票處連線的成員還沒套用這筆銷售",
		"seat":                           "座位",
		"seat (-1: ErrLimit)":            "座位（-1表示ErrLimit）",
		"their seats":                    "兩人的座位",
		"value of %s":                    "%s的值",
		"ann and bob have the same seat": "ann和bob的座位相同",
		"exactly one of the last two orders is refused": "最後兩張訂單恰好有一張被拒絕",
		"the request has the caller's context":          "請求帶有呼叫者的context",
		"a seat, because no request has failed":         "一個座位，因為沒有請求失敗",
		"an answer":                                     "得到回覆",
		"more than %d requests":                         "超過%d個請求",

		// The incidents.
		"$A is %s, $B is %s, $C is %s; %s leads":                             "$A是%s，$B是%s，$C是%s；Leader是%s",
		"$A is down, and its disk is empty":                                  "$A停止了，磁碟是空的",
		"$B is down; payments so far: %d":                                    "$B停止了；到目前有%d筆付款",
		"$C is down; payments so far: %d":                                    "$C停止了；到目前有%d筆付款",
		"$C runs again":                                                      "$C重新啟動",
		"$A and $B are down, and their disks are empty; $C has all payments": "$A和$B停止了，磁碟都是空的；$C有全部的付款記錄",
		"old revisions of the key poster fill the database: alarm NOSPACE":   "poster的舊revision塞滿了資料庫：警報NOSPACE",

		// The runbooks.
		"%s begins":                                 "開始執行%s",
		"line %d: %s":                               "第%d行：%s",
		"the runbook ends":                          "維運手冊執行完畢",
		"%s has data":                               "%s有資料",
		"%s runs":                                   "%s正在執行",
		"%s answers":                                "%s有回應",
		"%v; it is %s, and has logged: %v":          "%v；它的狀態是%s，最後輸出：%v",
		"%s, which this command needs, runs":        "這個命令需要的%s正在執行",
		"%s is in the member list":                  "%s在成員名單裡",
		"%s starts as a new member":                 "%s以新成員的身分啟動",
		"it was removed, and not added again":       "它被移除之後沒有重新加入",
		"its disk has the data of a removed member": "它的磁碟上還有已移除成員的資料",
		"it has an empty disk and its old ID":       "它的磁碟是空的，卻沿用舊的ID",
		"at most %d KiB in each database":           "每個資料庫最多%d KiB",
		"%d KiB at %s":                              "%[2]s有%[1]d KiB",
		"exit status 0":                             "結束狀態0",
		"more than half of the voters run":          "過半數的投票成員正在執行",
		"%d of %d":                                  "%d個，共%d個",
		"acknowledged payments at %s":               "%s上已確認的付款筆數",
		"running members that vote":                 "正在執行的投票成員",
		"an alarm is on":                            "還有警報",
	})
}
