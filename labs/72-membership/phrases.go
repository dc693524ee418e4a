package reconfig

import "insideetcd/labs/explain"

func init() {
	explain.Chinese(map[string]string{
		"member %s was removed":                  "成員%s已被移除",
		"member %s starts":                       "成員%s啟動",
		"members: %s":                            "成員：%s",
		"members":                                "成員",
		"add %s":                                 "新增%s",
		"promote %s":                             "升級%s",
		"remove %s":                              "移除%s",
		"update %s to %+v":                       "把%s更新為%+v",
		"a client gives %s the URLs %v":          "客戶端要把%s的URL改成%v",
		"error of decoding the context":          "解碼Context的錯誤",
		"Type, NodeID and the ID in the context": "Type、NodeID和Context裡的ID",
		"validate: %s":                           "驗證：%s",
		"apply: %s":                              "套用：%s",
		"the cluster stays locked":               "叢集一直被鎖住",
		"a restart reads the v2 tree":            "重新啟動，從v2樹讀回成員",
		"URLs in the context":                    "Context裡的URL",
		"the caller's list":                      "呼叫者的清單",
		"error":                                  "錯誤",
		"%s, with a damaged context":             "%s，但Context已損壞",
		"the error contains %q":                  "錯誤訊息包含%q",
		"it is refused":                          "被拒絕",
		"the backend knows of the removal":       "backend記下了這次移除",
		"committed entry %d: %s":                 "已提交的條目%d：%s",
	})
}
