package leases

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		// What happens.
		"%gs: %s":                        "%g秒：%s",
		"%s is promoted, with extend %v": "%s成為primary，extend是%v",
		"%s is demoted":                  "%s卸任",
		"%s gets a Leadership":           "%s設定了Leadership",
		"%s is asked to renew lease %d":  "%s收到租約%d的續約請求",
		"%s revokes lease %d":            "%s撤銷租約%d",
		"%s looks for expired leases":    "%s尋找到期的租約",
		"result: %s":                     "結果：%s",
		"S1 is demoted":                  "S1卸任",
		"S1 is not primary":              "S1不是primary",
		"S1 is cut off":                  "S1被隔離",
		"S1 turns checkpoints off":       "S1關閉checkpoint",
		"a key is deleted, %d remain":    "刪除一個鍵，還剩%d個",
		"expired panics":                 "expired發生panic",
		"DeleteRange panics":             "DeleteRange發生panic",

		"lease %d is granted with TTL %d and keys %v":                 "授予租約%d，TTL是%d，附上的鍵是%v",
		"501 leases are granted with TTL 10; the limit is 500":        "授予501個租約，TTL都是10；limit是500",
		"the proposal to revoke lease %d is lost":                     "撤銷租約%d的提議遺失了",
		"the checkpoint of lease %d becomes %d":                       "租約%d的checkpoint變成%d",
		"%s turns checkpoints on, with an interval of %v":             "%s開啟checkpoint，間隔是%v",
		"a checkpoint is sent, but not applied yet":                   "checkpoint已送出，但還沒套用",
		"checkpoints are off at S1, but were on at an earlier leader": "S1的checkpoint是關閉的，但先前的Leader曾經開啟",
		"while beginDelete waits, another call revokes the lease":     "beginDelete等待期間，另一個呼叫撤銷了租約",

		"while beginDelete waits, another transaction detaches a and attaches c":         "beginDelete等待期間，另一筆交易把a移出租約，並附上c",
		"the clock is set back, so that more than one TTL is left, as after a promotion": "把時鐘往回調，讓剩餘時間超過一個TTL，就像剛成為primary時一樣",

		// Checks of expiry.
		"expiry":                            "到期時間",
		"time left, without an overflow":    "剩餘時間（不能溢位）",
		"offered leases":                    "交出的租約",
		"number of offers":                  "交出的租約數",
		"number of offers in the next call": "下一次呼叫交出的租約數",
		"the snapshot":                      "租約的snapshot",
		"the lease exists and is expired":   "租約存在，而且已到期",
		"lease %d is offered before %gs":    "租約%d在第%g秒之前就被交出",
		"leases left at %s":                 "%s上剩下的租約數",

		// Checks of revocations.
		"error":                                    "錯誤",
		"bucket":                                   "記錄所在的bucket",
		"transactions":                             "交易數",
		"ended transactions":                       "以End結束的交易數",
		"keys of each ended transaction":           "以End結束的各筆交易所刪除的鍵",
		"keys of the lease":                        "租約的鍵",
		"keys deleted at %s":                       "%s上刪除的鍵",
		"deleted records":                          "刪除的記錄",
		"a single key is deleted":                  "一次只刪除一個鍵",
		"the backend is locked twice":              "backend被重複上鎖",
		"the backend is still locked":              "backend還沒解鎖",
		"the lease is forgotten before End":        "租約在End之前已從記憶體移除",
		"the panic that the caller sees":           "呼叫者看到的panic",
		"increase of revokedTotal":                 "revokedTotal的增加量",
		"the record is deleted in the transaction": "記錄是在交易中刪除的",

		// Checks of renewals.
		"result":                           "結果",
		"Renew":                            "Renew（應該返回，卻不斷重試）",
		"l.remaining":                      "l.remaining的值",
		"confirmations":                    "確認Leader身分的次數",
		"proposed checkpoints":             "提議的checkpoint數",
		"proposals of the last renewal":    "上一次續約的提議數",
		"a checkpoint is still due at 10s": "第10秒仍有該送出的checkpoint",

		// The trace.
		"S1 is cut off, and still primary": "S1被隔離，但仍是primary",
		"all proposals of S2 are lost":     "S2的所有提議都遺失了",
	})
}
