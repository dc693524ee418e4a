package texts

import "insideetcd/ch01-intro/support/lang"

// These texts are used by the "Build your own etcd" course. The texts that describe the rules for a
// student's node, and how a node broke them, are in package judge.
var (
	FlagIn = lang.Text{
		EN: "for own: the programming `language` of the starter code: go, python, javascript, java, rust, cpp or none",
		ZH: "用於own：起始程式的`語言`：go、python、javascript、java、rust、cpp或none",
	}
	FlagThorough = lang.Text{EN: "run each check six times as often", ZH: "執行六倍的次數"}
	FlagSeed     = lang.Text{
		EN: "start at this `seed`; with STAGE/CHECK, run only this seed",
		ZH: "從這個`種子`開始；指定「階段/檢查」時，只執行這一個",
	}
	FlagRuns = lang.Text{EN: "`number` of times to run each check", ZH: "每項檢查的執行`次數`"}
	FlagOpen = lang.Text{EN: "replay the failure in your browser", ZH: "在瀏覽器裡逐步播放這次失敗"}
	FlagHTML = lang.Text{EN: "write the failure to a self-contained HTML `file`", ZH: "把這次失敗寫成一個HTML`檔案`"}

	TrackStarted = lang.Text{
		EN: "Your workspace is ready. Next:\n\n  cd %s\n  go run ./labs next\n\nThe guide:\n  %s",
		ZH: "工作區已經創建。接下來：\n\n  cd %s\n  go run ./labs next\n\n指南：\n  %s",
	}
	Track       = lang.Text{EN: "%s  %s (about %d hours)", ZH: "%s  %s（約%d小時）"}
	TrackListed = lang.Text{
		EN: "Or build your own etcd from scratch: go run ./labs start own DIR",
		ZH: "或是從空白檔案寫出自己的etcd：go run ./labs start own 目錄",
	}
	TrackPacked = lang.Text{
		EN: "Make sure that your node needs only these files: %s\n\n`go run ./labs grade -lab own.N` shows your points for a stage. Hand in this file:\n  %s",
		ZH: "請確認你的節點只需要這些檔案：%s\n\n`go run ./labs grade -lab own.N`會顯示某個階段的分數。請繳交這個檔案：\n  %s",
	}
	RunsPassed  = lang.Text{EN: "✓ %d runs, %.1f s", ZH: "✓ %d次，%.1f秒"}
	StagePassed = lang.Text{
		EN: "\nStage %s passes. Commit your work, then continue with:",
		ZH: "\n階段%s通過了。請把成果commit，然後繼續：",
	}
	LastSteps = lang.Text{
		EN: "\nThe last changes, each with its tick (nodes: %d). │ marks your log.\n",
		ZH: "\n最後的幾個變化（節點數：%d），左邊是tick。│ 後面是你的日誌訊息。\n",
	}
	RuleBroken = lang.Text{EN: "Broken rule: %s. %s", ZH: "違反的規則：%s。%s"}
	StageHints = lang.Text{
		EN: "\nFor hints on how to design the whole stage:\n  go run ./labs hint %s",
		ZH: "\n想看整個階段該怎樣設計的提示：\n  go run ./labs hint %s",
	}
	ShowRoutine = lang.Text{EN: "also show events that changed nothing", ZH: "也顯示沒有造成任何變化的事件"}

	NoStage = lang.Text{
		EN: "Specify one of the stages own.1 to own.%d. For grade, use the flag -lab.",
		ZH: "請指定own.1到own.%d中的一個階段。grade用-lab指定。",
	}
	OnlyForLabs = lang.Text{
		EN: "`%s` is only for the labs. On the track, use `check` to test your node and your machine.",
		ZH: "`%s`只適用於實驗。在own的各個階段，用`check`檢查節點和電腦。",
	}
	NoTrackWorkspace = lang.Text{
		EN: "Run this command in your workspace for the track. To create one:\n  go run ./labs start own DIR",
		ZH: "請在own的工作區裡執行這個命令。創建工作區的方法：\n  go run ./labs start own 目錄",
	}
	NoCheck   = lang.Text{EN: "Stage %s has no check %q.", ZH: "階段%s沒有%q這項檢查。"}
	NoStarter = lang.Text{
		EN: "There is no language %q. Choose one of %s, or none for an empty workspace.",
		ZH: "沒有%q這個語言。請從%s之中選擇，或用none創建空的工作區。",
	}
	NoNodeLine = lang.Text{
		EN: "Write one line in %s: either your language (%s), or the command that starts your node.",
		ZH: "請在%s裡寫一行：你使用的語言（%s），或是啟動節點的命令。",
	}
	NoLanguage = lang.Text{
		EN: "%s says %.60q, but only these languages can be graded: %s. Name one of them there, or ask your teacher to add yours.",
		ZH: "%s的內容是%.60q，但是只有這些可以評分：%s。請改用其中一種，或請教師加入你的語言。",
	}
	WrongModule = lang.Text{
		EN: "Your Go module must be named myetcd, because it is graded under that name. If you have no go.mod yet, run:\n  go mod init myetcd\n  go work use .",
		ZH: "評分時使用的Go模組名稱是myetcd，所以你的模組也必須用這個名稱。如果還沒有go.mod，請執行：\n  go mod init myetcd\n  go work use .",
	}
	NoRuntime = lang.Text{
		EN: "Cannot run %s: %v.\nInstall the following, and try again in a new terminal:\n  %s",
		ZH: "無法執行%s：%v。\n請安裝下列程式，然後在新的終端機裡重試：\n  %s",
	}
	TooLarge = lang.Text{
		EN: "A node may have at most %d source files, with a total of %d MiB.",
		ZH: "節點最多可以有%d個原始碼檔案，總共%d MiB。",
	}
	DoesNotBuild = lang.Text{EN: "Your node does not build:%s", ZH: "你的節點無法建置：%s"}
	StarterFails = lang.Text{
		EN: "Not graded: the starter code for %s does not build in the sandbox. Install that language where all users can read it, and grade again.\n%v",
		ZH: "尚未評分：%s的起始程式無法在沙箱裡建置。把這種語言安裝到所有使用者都能讀取的位置，然後重新評分。\n%v",
	}
	NodeImports   = lang.Text{EN: "The node imports: %.500s", ZH: "這個節點匯入了：%.500s"}
	ImportRefused = lang.Text{
		EN: "A node that imports %.100s gets no points for this stage.",
		ZH: "匯入%.100s的節點，在這個階段沒有分數。",
	}
	CentralFailed = lang.Text{
		EN: "The stage earns no points until its central check, %q, passes.",
		ZH: "%q是這個階段的核心檢查。它沒有通過，整個階段就沒有分數。",
	}
	StageTooSlow = lang.Text{
		EN: "Not graded: the checks did not finish within %v. Grade it again when the machine is less busy, or use -submission, which has no time limit.",
		ZH: "尚未評分：檢查沒有在%v之內結束。請等電腦比較空閒時重新評分，或者改用沒有時間限制的-submission。",
	}
	NotDeterministic = lang.Text{
		EN: "Two runs with the same seed behaved differently, so failures may not be reproducible. This costs no points.",
		ZH: "同一個種子的兩次執行不一樣，所以失敗不一定能重現。這不會扣分。",
	}
)
