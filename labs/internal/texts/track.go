package texts

import "insideetcd/ch01-intro/support/lang"

// These texts are used by the "Build your own etcd" course. The texts that describe the rules for a
// student's node, and how a node broke them, are in package judge.
var (
	FlagIn = lang.Text{
		EN: "for own: the programming `language` of the starter code: go, python, javascript, java, rust, cpp or none",
		ZH: "僅用於own，指定起始程式碼的`語言`：go、python、javascript、java、rust、cpp或none",
	}
	FlagThorough = lang.Text{
		EN: "run each check six times as often as grading does, but stop after about ten minutes in all",
		ZH: "每項檢查跑的遍數增加到評分時的六倍，但總共最多跑十分鐘左右",
	}
	FlagSeed = lang.Text{
		EN: "start at this `seed`; with STAGE/CHECK, run only this seed",
		ZH: "從這個`種子`開始；如果指定了「階段/檢查」，就只跑這一個種子",
	}
	FlagRuns = lang.Text{EN: "`number` of times to run each check", ZH: "每項檢查跑的`遍數`"}
	FlagOpen = lang.Text{EN: "replay the failure in your browser", ZH: "在瀏覽器中回放這次失敗"}
	FlagHTML = lang.Text{EN: "write the failure to a self-contained HTML `file`", ZH: "把這次失敗的執行軌跡存成HTML`檔案`"}

	NoTrackReplay = lang.Text{
		EN: "There is nothing to replay. A replay needs a cluster of several nodes that have all started, and a failure " +
			"that can be repeated exactly and quickly. `go run ./labs trace` prints the steps of this failure.",
		ZH: "沒有可以回放的內容。叢集有多個節點且都已啟動，失敗又能很快原樣重現，才有回放。用`go run ./labs trace`可以查看這次失敗的每一步。",
	}

	TrackStarted = lang.Text{
		EN: "Your workspace is ready. Next:\n\n  cd \"%s\"\n  go run ./labs next\n\nThe guide:\n  %s",
		ZH: "工作區已創建。接下來執行：\n\n  cd \"%s\"\n  go run ./labs next\n\n使用指南：\n  %s",
	}
	Track       = lang.Text{EN: "%s  %s (about %d hours)", ZH: "%s  %s（約%d小時）"}
	TrackListed = lang.Text{
		EN: "Or build your own etcd from scratch: go run ./labs start own DIR",
		ZH: "也可以從零寫一個自己的etcd：go run ./labs start own 目錄",
	}
	TrackPacked = lang.Text{
		EN: "Make sure that your node needs only these files: %s\n\n`go run ./labs grade -lab own.N` shows your points for a stage. Hand in this file:\n  %s",
		ZH: "只打包了下列檔案，確認一下有沒有遺漏：%s\n\n用`go run ./labs grade -lab own.N`可以查看階段N的得分。要繳交的檔案是：\n  %s",
	}
	RunsPassed     = lang.Text{EN: "✓ %d runs, %.1f s", ZH: "✓ %d遍，%.1f秒"}
	LeftToThorough = lang.Text{
		EN: "\nThis quick check made %d runs, so it can miss rare bugs. Grading makes %d runs, and -thorough up to %d.",
		ZH: "\n這次是快速檢查，只跑了%d遍，可能漏掉少見的缺陷。評分時要跑%d遍，加上-thorough則最多跑%d遍。",
	}
	ThoroughTime = lang.Text{
		EN: "This takes about %.0f minutes at most. A slow node gets fewer runs.",
		ZH: "最多需要%.0f分鐘左右。節點越慢，能跑的遍數越少。",
	}
	OutOfTime = lang.Text{
		EN: "    Its time is up. Grading makes %d runs. To try more:\n" +
			"    go run ./labs check own.%d/%s -thorough -seed %d",
		ZH: "    這一項的時間用完了（評分時跑%d遍）。想接著跑，就執行：\n" +
			"    go run ./labs check own.%d/%s -thorough -seed %d",
	}
	StagePassed = lang.Text{
		EN: "\nStage %s passes. Commit your work, then continue with:",
		ZH: "\n階段%s通過了。先用git提交程式碼，再接著執行：",
	}
	LastSteps = lang.Text{
		EN: "\nThe last changes, each with its tick (nodes: %d). │ marks your log. Messages that changed no status are left out, but `go run ./labs trace` has them all.\n",
		ZH: "\n下面是失敗前的最後幾步（共%d個節點）。左邊的數字是tick，│後面是你的除錯資訊。沒有改變節點狀態的訊息已略去，用`go run ./labs trace`可以看到全部。\n",
	}
	RuleBroken = lang.Text{EN: "Broken rule: %s. %s", ZH: "違反的規則：%s。%s"}
	StageHints = lang.Text{
		EN: "\nFor hints on how to design the whole stage:\n  go run ./labs hint %s",
		ZH: "\n查看整個階段的設計提示：\n  go run ./labs hint %s",
	}
	WayBack = lang.Text{
		EN: "\nIf you cannot finish stage 3, labs can replace it and the later stages. See:\n  %s",
		ZH: "\n如果做不完階段3，可以用實驗代替它和後面的階段，詳見：\n  %s",
	}
	ShowRoutine = lang.Text{EN: "also show events that changed nothing", ZH: "同時顯示沒有引起任何變化的事件"}

	NoStage = lang.Text{
		EN: "Specify one of the stages own.1 to own.%d. For grade, use the flag -lab.",
		ZH: "需要指定一個階段，範圍是own.1到own.%d。grade命令要用-lab來指定。",
	}
	OnlyForLabs = lang.Text{
		EN: "`%s` is only for the labs. On the track, use `check` to test your node and your machine.",
		ZH: "`%s`只適用於實驗。在「自己動手做」系列中，用`check`就能檢查你的節點和本地環境。",
	}
	NoTrackWorkspace = lang.Text{
		EN: "Run this command in your workspace for the track. To create one:\n  go run ./labs start own DIR",
		ZH: "這個命令要在「自己動手做」系列的工作區中執行。如果還沒有，先創建一個：\n  go run ./labs start own 目錄",
	}
	NoCheck   = lang.Text{EN: "Stage %s has no check %q.", ZH: "階段%s沒有%q這項檢查。"}
	NoStarter = lang.Text{
		EN: "There is no language %q. Choose one of %s, or none for an empty workspace.",
		ZH: "不支援%q這種語言。可選的有%s；也可以用none創建空的工作區。",
	}
	NoNodeLine = lang.Text{
		EN: "Write one line in %s: either your language (%s), or the command that starts your node.",
		ZH: "需要在%s中寫一行內容：你使用的語言（%s），或者啟動節點的命令。",
	}
	NoLanguage = lang.Text{
		EN: "%s says %.60q, but only these languages can be graded: %s. Name one of them there, or ask your teacher to add yours.",
		ZH: "%s的內容是%.60q，但評分只支援這些語言：%s。把它改成其中一種，或者請教師把你用的語言加進去。",
	}
	WrongModule = lang.Text{
		EN: "Your Go module must be named myetcd, because it is graded under that name. If you have no go.mod yet, run:\n  go mod init myetcd\n  go work use .",
		ZH: "你的Go模組必須命名為myetcd，因為評分時用的就是這個名字。如果還沒有go.mod，就執行：\n  go mod init myetcd\n  go work use .",
	}
	NoRuntime = lang.Text{
		EN: "Cannot run %s: %v.\nInstall the following, and try again in a new terminal:\n  %s",
		ZH: "無法執行%s：%v。\n先安裝下面的程式，再新開一個終端機重試：\n  %s",
	}
	TooLarge = lang.Text{
		EN: "A node may have at most %d source files, with a total of %d MiB.",
		ZH: "節點的原始碼最多只能有%d個檔案，總大小不能超過%d MiB。",
	}
	FullestFolder = lang.Text{
		EN: "%v\nThe folder with the most files is %q. Move whatever is not part of your node out of the workspace.",
		ZH: "%v\n檔案最多的目錄是%q。把不屬於節點的檔案移出工作區。",
	}
	DoesNotBuild = lang.Text{EN: "Your node does not build:%s", ZH: "你的節點建置失敗：%s"}
	StarterFails = lang.Text{
		EN: "Not graded: the starter code for %s does not build in the sandbox. Install that language where all users can read it, and grade again.\n%v",
		ZH: "尚未評分：%s的起始程式碼在沙箱中建置失敗。把這種語言的工具鏈安裝到所有使用者都能讀取的位置，然後重新評分。\n%v",
	}
	NodeImports   = lang.Text{EN: "The node imports: %.500s", ZH: "這個節點匯入了：%.500s"}
	ImportRefused = lang.Text{
		EN: "A node that imports %.100s gets no points for this stage.",
		ZH: "節點匯入了%.100s，所以本階段不得分。",
	}
	CentralFailed = lang.Text{
		EN: "The stage earns no points until its central check, %q, passes.",
		ZH: "本階段的核心檢查%q沒有通過，所以整個階段不得分。",
	}
	StageTooSlow = lang.Text{
		EN: "Not graded: the checks did not finish within %v. Grade it again when the machine is less busy, or use -submission, which has no time limit.",
		ZH: "尚未評分：檢查沒能在%v內完成。可以等機器空閒時重新評分，或者改用-submission，它沒有時間限制。",
	}
	NotDeterministic = lang.Text{
		EN: "Two runs with the same seed behaved differently, so failures may not be reproducible. This costs no points.",
		ZH: "用同一個種子跑了兩遍，節點的行為卻不一樣，所以失敗不一定能重現。這不會扣分。",
	}
)
