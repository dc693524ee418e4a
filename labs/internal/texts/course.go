package texts

import "insideetcd/ch01-intro/support/lang"

// These texts are used by the key, start and pack commands.
var (
	FlagClass = lang.Text{
		EN: "CSV `file` that lists the students in a column headed id",
		ZH: "學生名單的CSV`檔案`，欄位標題是id或學號",
	}
	KeyUsage = lang.Text{
		EN: "usage: go run ./labs key FILE, for example: key ../course.key",
		ZH: "用法：go run ./labs key 檔案，例如：key ../course.key",
	}
	KeyWritten = lang.Text{
		EN: "The key is in %s. Keep it secret, and make a backup, because you will need it for grading.",
		ZH: "金鑰已寫入%s。請保密並備份，評分時會用到。",
	}
	KeyExists = lang.Text{
		EN: "%s already exists. A key is never overwritten, because the hidden seeds depend on it.",
		ZH: "%s已經存在。隱藏的種子由金鑰決定，所以不會覆寫它。",
	}
	KeyTooShort = lang.Text{
		EN: "%s has fewer than %d characters. Create a key with `go run ./labs key FILE`.",
		ZH: "%s不到%d個字元。請用`go run ./labs key 檔案`創建金鑰。",
	}
	NoClass = lang.Text{
		EN: "%s needs a heading row with a column named id, followed by one row for each student. Save it as CSV in UTF-8.",
		ZH: "%s要有一行含有id或學號這個標題，之後每位學生一行，並存成UTF-8的CSV檔。",
	}
	NoStudentID = lang.Text{
		EN: "%q is not a valid ID. An ID begins with a letter or digit, and may also contain . _ @ -",
		ZH: "%q不能當作學號。學號以字母或數字開頭，之後還可以有 . _ @ -",
	}
	StudentTwice  = lang.Text{EN: "%s appears twice in the class list.", ZH: "%s在名單裡出現了兩次。"}
	NoAssignments = lang.Text{
		EN: "Labs no longer have variants, so you do not need an assignment file. Start a new workspace with your ID:\n  go run ./labs start LAB DIR -student ID",
		ZH: "實驗已經沒有變化題，不再需要作業檔。用你的學號創建新的工作區即可：\n  go run ./labs start 實驗 目錄 -student 學號",
	}
	NewStudent = lang.Text{
		EN: "Your ID is now %s. The trace from `go run ./labs question` depends on the ID, so check your answers against it, and pack again if they change.",
		ZH: "學號已設為%s。`go run ./labs question`的執行記錄由學號決定，請重新核對答案；如有修改，再打包一次。",
	}
	WhichStudent = lang.Text{EN: "Specify the student with -student ID.", ZH: "請用-student指定學號。"}
	Unfinished   = lang.Text{EN: "This step has not passed `go run ./labs check` yet: %s", ZH: "這一步還沒有通過`go run ./labs check`：%s"}
	Packed       = lang.Text{
		EN: "`go run ./labs grade` shows your points, including those for your own test and your answers. Hand in this file:\n  %s",
		ZH: "`go run ./labs grade`會顯示你的分數，包括自己的測試和問答。請繳交這個檔案：\n  %s",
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
	NoSubmission = lang.Text{EN: "This is neither a directory nor a zip file: %v", ZH: "這不是目錄，也不是zip檔：%v"}
	OtherCommit  = lang.Text{
		EN: "Graded at commit %.7q, but the workspace was created at %.7q.",
		ZH: "評分使用的commit是%.7q，工作區卻來自%.7q。",
	}
	OtherLab = lang.Text{EN: "Not graded: it is for lab %.10q.", ZH: "未評分：這是實驗%.10q的作業。"}
	NoOwner  = lang.Text{
		EN: "Not graded: it does not match any student in the class. Rename it to the student's ID.",
		ZH: "未評分：無法對應到名單裡的學生。請把名稱改成學號。",
	}
	NotHandedIn   = lang.Text{EN: "Nothing was handed in.", ZH: "沒有繳交。"}
	HandedInTwice = lang.Text{
		EN: "%d submissions claim to be from this student. Remove or rename the wrong ones.",
		ZH: "有%d份作業記載這個學號。請把不對的移除或改名。",
	}
	PointsColumns = lang.Text{EN: "student|points", ZH: "學號|總分"}
	PartColumns   = map[string]lang.Text{
		"public":   {EN: "tasks", ZH: "任務"},
		"hidden":   {EN: "seeds", ZH: "隱藏種子"},
		"mutant":   {EN: "mutants", ZH: "自己的測試"},
		"question": {EN: "questions", ZH: "問答"},
	}
	ShareColumns = lang.Text{EN: "solution|other|with", ZH: "同解答|同他人|對象"}
	FileColumn   = lang.Text{EN: "file", ZH: "檔案"}
	NotesColumn  = lang.Text{EN: "notes", ZH: "備註"}
	Published    = lang.Text{EN: "a published solution", ZH: "公開的解答"}
	Shares       = lang.Text{EN: "Shares code (%d%%) with %s: %.300s", ZH: "有%d%%和%s相同：%.300s"}
	AboutShares  = lang.Text{
		EN: "The last columns show what percentage of the student's code also appears in a published solution, and in the most similar other submission. A question mark after the points means that they are held until you decide. Similar code is not proof of copying, so talk to the student first.",
		ZH: "最後幾欄是學生的程式碼有百分之幾也出現在公開的解答裡，以及最相似的另一份作業裡。分數後面的問號表示成績待定，要由你決定。程式碼相似不等於抄襲，請先向學生了解情況。",
	}
)
