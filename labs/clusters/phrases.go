package clusters

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		"the last %d events of %d:\n%s": "最後%d個事件（共%d個）：\n%s",
		"%d servers, %s":                "%d個節點，%s",
		"every invariant of the simulator holds, and when all faults end a leader is elected": "模擬器的每個不變量都成立，而且所有故障結束之後能選出Leader",

		"S1 is server 1; → sends to, ← receives from, ✗ does not receive from\n": `S1是節點1；→：送給對方；←：收到對方的訊息；✗：沒收到（loss：遺失；cut：斷線；down：已當機）
term：任期；votes for：投給；granted：同意；refused：拒絕；IS LEADER：當選；follower of：跟隨
starts：啟動；crashes：當機；fault：故障；all faults end：所有故障結束；VIOLATION：違反不變量
log up to、last：日誌的最後一個條目；appends：追加；writes：開始寫入；has it on disk：已寫入磁碟
commits：提交；applies、applied：套用；snapshot：快照；is asked：收到請求；answers：回覆；rule：規則
`,
	})
}
