package texts

import "insideetcd/ch01-intro/support/lang"

// These texts are used by the key, start and pack commands.
var (
	FlagClass = lang.Text{
		EN: "CSV `file` that lists the students in a column headed id",
		ZH: "學生名單的CSV`檔案`，表頭中要有「id」或「學號」",
	}
	KeyUsage = lang.Text{
		EN: "usage: go run ./labs key FILE, for example: key ../course.key",
		ZH: "用法：go run ./labs key 檔案，例如：key ../course.key",
	}
	KeyWritten = lang.Text{
		EN: "The key is in %s. Keep it secret, and make a backup, because you will need it for grading.",
		ZH: "金鑰已寫入%s。評分時要用到它，注意保密並做好備份。",
	}
	KeyExists = lang.Text{
		EN: "%s already exists. A key is never overwritten, because the hidden seeds depend on it.",
		ZH: "%s已經存在。評分用的保密種子由金鑰決定，所以不能覆寫已有的金鑰。",
	}
	KeyTooShort = lang.Text{
		EN: "%s has fewer than %d characters. Create a key with `go run ./labs key FILE`.",
		ZH: "%s的內容不足%d個字元。可以用`go run ./labs key 檔案`創建金鑰。",
	}
	NoClass = lang.Text{
		EN: "%s needs a heading row with a column named id, followed by one row for each student.",
		ZH: "%s的表頭中要有「id」或「學號」，下面每位學生佔一行。",
	}
	NoStudentID = lang.Text{
		EN: "%q is not a valid ID. An ID begins with a letter or digit, and may also contain . _ @ -, but no full-width characters.",
		ZH: "%q不是合法的學號。學號必須以字母或數字開頭，不能用全形字元，只能包含字母、數字和這些符號：. _ @ -",
	}
	StudentTwice = lang.Text{EN: "%s appears twice in the class list.", ZH: "%s在名單裡出現了兩次。"}
	NewStudent   = lang.Text{
		EN: "Your ID is now %s. The trace from `go run ./labs question` depends on the ID, so check your answers against it, and pack again if they change.",
		ZH: "學號已設為%s。`go run ./labs question`給出的執行軌跡因學號而異，所以要重新核對答案。如果改了答案，就再打包一次。",
	}
	WhichStudent = lang.Text{EN: "Specify the student with -student ID.", ZH: "需要用-student指定學號。"}
	Unfinished   = lang.Text{
		EN: "This step has either failed or not been checked yet: %s\nRun `go run ./labs check` to find out which.",
		ZH: "這一步還沒有檢查過，或者沒有通過：%s\n執行`go run ./labs check`就能知道是哪種情況。",
	}
	Unanswered = lang.Text{
		EN: "\nWarning: these questions have no answer, and earn no points: %s\nRun `go run ./labs question`, write the answers in %s/%s, and pack again.",
		ZH: "\n注意：這些問答題還沒有作答，不能得分：%s\n執行`go run ./labs question`查看題目，把答案寫在%s/%s中，然後重新打包。",
	}
	OwnTestUnchecked = lang.Text{
		EN: "\nWarning: your own test is worth %d points, but `check` has not seen this version of it catch every mutant. Run this, and pack again after any fix:",
		ZH: "\n注意：自己寫的測試佔%d分，但現在這一版還沒有經`check`確認能發現全部缺陷。先執行下面的命令，如果有問題，改好之後重新打包：",
	}
	ChangedSinceCheck = lang.Text{
		EN: "\nWarning: your code has changed, and may no longer pass. Run this, and pack again after any fix:",
		ZH: "\n注意：程式碼後來又改過，不一定還能通過檢查。先執行下面的命令，如果有問題，改好之後重新打包：",
	}
	Packed = lang.Text{
		EN: "`go run ./labs grade` shows your points, including those for your own test and your answers. Hand in this file:\n  %s",
		ZH: "用`go run ./labs grade`可以查看得分，其中包括「自己寫測試」和問答題兩項。要繳交的檔案是：\n  %s",
	}
)

// These texts are used when a teacher grades submissions.
var (
	FlagGradeAll = lang.Text{EN: "grade all submissions in this `directory`", ZH: "為這個`目錄`裡的所有作業評分"}
	FlagFeedback = lang.Text{
		EN: "with -all, write a report for each student to this `directory`",
		ZH: "和-all一起使用，把每位學生的評分報告寫入這個`目錄`",
	}
	FeedbackUsage = lang.Text{
		EN: "-feedback requires -all. Use -o to save a single report.",
		ZH: "-feedback必須和-all一起使用。單份報告用-o寫入檔案。",
	}
	GradeAllUsage = lang.Text{
		EN: "-all requires -lab, -key and -class, and its -format is text or csv.",
		ZH: "-all必須和-lab、-key、-class一起使用，-format只能是text或csv。",
	}
	OtherCommit = lang.Text{
		EN: "Graded at commit %.7q, but the workspace was created at %.7q.",
		ZH: "評分用的是commit %.7q，而工作區是從commit %.7q創建的。",
	}
	OtherLab = lang.Text{EN: "Not graded: it is for lab %.10q.", ZH: "未評分：這是實驗%.10q的作業。"}
	NoOwner  = lang.Text{
		EN: "Not graded: it does not match any student in the class. Add its student to the class list, or rename it to their ID, and grade again. If they have dropped out, remove it. If it holds the whole class's work, unpack it, so that each submission is directly in this folder.",
		ZH: "未評分：在名單中找不到這份作業對應的學生。把這位學生加進名單，或者把檔名改成他的學號，再重新評分。已經退課的，把作業移走即可。如果裡面是全班的作業，就先解壓，把每份作業直接放在這個目錄下。",
	}
	GuessedOwner = lang.Text{
		EN: "Credited to %s only because the name of the submission contains that ID.",
		ZH: "這份作業記在%s名下，唯一的依據是檔名中含有這個學號。",
	}
	TwoOwners = lang.Text{
		EN: "The name of the submission says %s, but the ID inside it is %s. Check whose work it is. The ID inside counts, unless the name is only an ID, such as %[1]s.zip.",
		ZH: "檔名中的學號是%s，作業裡記錄的卻是%s。需要核實這是誰的作業。檔名只有學號時（如%[1]s.zip）以檔名為準，否則以作業裡的記錄為準。",
	}
	NotHandedIn   = lang.Text{EN: "Nothing was handed in.", ZH: "未交作業。"}
	HandedInTwice = lang.Text{
		EN: "%d submissions claim to be from this student. Remove or rename the wrong ones.",
		ZH: "有%d份作業用了這個學號。把不屬於這位學生的刪除或改名。",
	}
	PointsColumns = lang.Text{EN: "student|points", ZH: "學號|總分"}
	PartColumns   = map[string]lang.Text{
		"public":   {EN: "tasks", ZH: "任務"},
		"hidden":   {EN: "seeds", ZH: "保密種子"},
		"mutant":   {EN: "mutants", ZH: "自己的測試"},
		"question": {EN: "questions", ZH: "問答"},
	}
	FileColumn  = lang.Text{EN: "file", ZH: "檔案"}
	NotesColumn = lang.Text{EN: "notes", ZH: "備註"}
)
