package texts

import "insideetcd/ch01-intro/support/lang"

// These texts are about the sandbox, and about submissions that are broken or suspicious.
var (
	FlagSandbox = lang.Text{
		EN: "`level` of protection against submitted code: full, user or none",
		ZH: "學生程式碼的隔離`等級`：full、user或none",
	}
	NoSandbox = lang.Text{
		EN: "Nothing was graded, because the sandbox %q failed to start:\n%s\nIt requires Linux and bubblewrap (apt-get install bubblewrap). Alternatively, use the container described in labs/REFERENCE.md. With -sandbox none, submitted code runs with all of your permissions.",
		ZH: "沙箱%q啟動失敗，所以沒有評分：\n%s\n沙箱需要Linux和bubblewrap（apt-get install bubblewrap）。也可以按labs/REFERENCE.md的說明改用容器。如果加上-sandbox none，學生的程式碼將擁有你的全部權限。",
	}
	WeakSandbox = map[string]lang.Text{
		"none": {EN: "Graded without a sandbox.", ZH: "評分時沒有使用沙箱。"},
		"user": {
			EN: "Graded without the full sandbox. The code ran as an unprivileged user with resource limits, but it had access to the network.",
			ZH: "評分時沒有使用完整的沙箱：程式以普通使用者的身分運行，資源用量也受到限制，但仍然可以存取網路。",
		},
	}

	Ignored   = lang.Text{EN: "Your changes to %.200q are not graded.", ZH: "你對%.200q的修改不參與評分。"}
	PackAgain = lang.Text{
		EN: "Fix this, run `go run ./labs check`, and then hand in the file that `go run ./labs pack` creates.",
		ZH: "改好之後先執行`go run ./labs check`，再用`go run ./labs pack`重新打包並繳交。",
	}
	KeepPackage = lang.Text{EN: "Do not change the `package …` line.", ZH: "不要修改`package …`這一行。"}
	RunItAgain  = lang.Text{
		EN: "To reproduce this in your workspace: go run ./labs check -run %s",
		ZH: "在工作區中重現：go run ./labs check -run %s",
	}
	OutOfMemory = lang.Text{
		EN: "it needs more memory than a test is allowed to use: look for a loop or recursion that keeps allocating, or for a size that is not checked",
		ZH: "記憶體用量超過了測試的上限：檢查是否有迴圈或遞迴在不停地分配記憶體，或者分配之前沒有校驗長度",
	}
	NoProcesses = lang.Text{
		EN: "it starts a process, which is not allowed in grading: use a goroutine instead",
		ZH: "評分時不允許啟動新的行程：可以改用goroutine",
	}
	HiddenFailed = lang.Text{
		EN: "%s does not pass. Its output is not shown, because it would reveal the seed. Run `go run ./labs check`, and then try some seeds of your own:\n  go test ./%s -run %[1]s --lab.seed=1000",
		ZH: "%s沒有通過。為了不洩露種子，不顯示它的輸出。先執行`go run ./labs check`，再自己換幾個種子試試：\n  go test ./%s -run %[1]s --lab.seed=1000",
	}
)

// These texts are used by the export command.
var (
	ExportUsage = lang.Text{
		EN: "usage: go run ./labs export gradescope LAB [-o FILE]",
		ZH: "用法：go run ./labs export gradescope 實驗 [-o 檔案]",
	}
	FlagZip  = lang.Text{EN: "name of the zip `file`", ZH: "zip`檔案`的名稱"}
	Exported = lang.Text{EN: "The autograder for commit %.7s is in %s", ZH: "commit %.7s的自動評分程式已寫入%s"}
)
