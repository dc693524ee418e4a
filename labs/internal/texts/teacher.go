package texts

import "insideetcd/ch01-intro/support/lang"

// These texts are used by the run command.
var (
	Compiling = lang.Text{EN: "Compiling. The first time may take a minute.", ZH: "正在編譯，第一次可能需要一分鐘。"}
	Running   = lang.Text{EN: "Compiling and running with your code: go run %s", ZH: "正在用你的程式碼編譯並執行：go run %s"}
	Ran       = lang.Text{
		EN: "That ran on your code, as does every `go run` in this workspace. In the clone, the same command runs the reference solution.",
		ZH: "剛才跑的是你的程式碼。在這個工作區裡，所有`go run`命令用的都是你的程式碼；回到原專案目錄，同樣的命令用的就是參考實作。",
	}
	RunFailed = lang.Text{
		EN: "The program failed. Run `go run ./labs check` to find out more. If all checks pass, you lose no points for this. The program expects exactly the behavior of the reference solution, and your solution may differ from it.",
		ZH: "程式出錯了，可以用`go run ./labs check`查找原因。如果檢查全部通過，就不會扣分：這個示範要求行為與參考實作完全一致，而你的寫法可能略有不同。",
	}
)

// These texts are used by the gradebook command.
var (
	FlagTimetable = lang.Text{
		EN: "the `file` with the timetable that gives the weights",
		ZH: "課表所在的`檔案`，各項比重取自這份課表",
	}
	NoTimetable = lang.Text{
		EN: "The timetable cannot be read: %v\nPass an edited copy of labs/TEACHERS.md to -timetable, or leave out the flag.",
		ZH: "無法讀取課表：%v\n把labs/TEACHERS.md複製一份，修改後用-timetable指定。不加-timetable則使用預設的課表。",
	}
	GradebookUsage = lang.Text{
		EN: "usage: go run ./labs gradebook -class CSV [-timetable FILE] -o FILE DIR",
		ZH: "用法：go run ./labs gradebook -class 名單 [-timetable 課表] -o 檔案 目錄",
	}
	GradebookColumns = lang.Text{EN: "student|name|grade", ZH: "學號|姓名|總成績"}
	CourseworkColumn = lang.Text{EN: "coursework", ZH: "平時成績"}
	WrongWeights     = lang.Text{
		EN: "The weights in the timetable add up to %g instead of 100. These were found: %s\nEach assignment's row should end like this, and there should be no row for the total:\n  | 2A | 10%% |",
		ZH: "課表中各項比重之和是%g，應該是100。讀到的各項是：%s\n不要寫合計行，每項成績的那一行都要以這樣的格式結尾：\n  | 2A | 10%% |",
	}
	NotGradedYet = lang.Text{EN: "There is no %s, so it counts as 0.", ZH: "沒有%s，這一項以0分計算。"}
	Summary      = lang.Text{
		EN: "%s: column %d%s counts. %d marks, lowest %g, mean %g, highest %g.",
		ZH: "%s：按第%d列%s計分，共%d個分數，最低%g，平均%g，最高%g。",
	}
	Heading = lang.Text{EN: " (%.40q)", ZH: "（%.40q）"}
	NoMarks = lang.Text{EN: "%s: column %d%s counts, and has no marks.", ZH: "%s：按第%d列%s計分，這一列還沒有分數。"}
	Held    = lang.Text{EN: "held", ZH: "待定"}
	HeldLab = lang.Text{
		EN: "%s: the points of these students are held: %s\nUnless another note says how to release them, read the notes in %[1]s.csv. Then grade again, or enter the points that you award in %[3]s, with your number in place of POINTS:\n  id,assignment,points,penalty\n  %[4]s,%[1]s,POINTS,",
		ZH: "%s：這些學生的成績待定：%s\n如果其他提示沒有說明處理辦法，就先看%[1]s.csv裡的備註，然後重新評分，或者把你決定給的分數寫進%[3]s，格式如下，POINTS要換成分數：\n  id,assignment,points,penalty\n  %[4]s,%[1]s,POINTS,",
	}
	HeldExam = lang.Text{
		EN: "%s: the points of these students are held, because their mark is missing, deferred or in doubt: %s\nGive each of them one mark in %[1]s.csv. For an absence, write \"absent\", and remove any remark about a deferral. A 0 next to a remark or to other columns may stand for an unmarked paper, so enter a real 0 in %[3]s, where you can also give any other points. That file takes precedence, so replace any ? there too. Put your number in place of POINTS:\n  id,assignment,points,penalty\n  %[4]s,%[1]s,POINTS,",
		ZH: "%s：這些學生因為缺少分數、緩考或者分數存疑，成績待定：%s\n在%[1]s.csv裡給每人填一個分數；缺考的填「缺考」，並刪掉同一行裡有關緩考的備註。0分旁邊如果有備註或者別的列，可能只是還沒批改，所以確實得0分的要寫進%[3]s，其他分數也可以寫在那裡。成績以那個檔案為準，所以其中的問號也要改成分數。格式如下，POINTS要換成分數：\n  id,assignment,points,penalty\n  %[4]s,%[1]s,POINTS,",
	}
	HeldWithoutFile = lang.Text{
		EN: "These assignments have no file, and are held because their marks may be in a file that does not count: %s\nIf one of the following has such marks, save it as CSV under that assignment's name, such as exam.csv. Move the others out of the folder:\n  %s",
		ZH: "這些項目沒有成績檔案，而它們的分數可能就在某個沒有計入的檔案裡，所以成績待定：%s\n下面的檔案裡如果有這些項目的分數，就把它存成CSV並按項目命名，例如exam.csv；其餘的移出這個目錄：\n  %s",
	}
	PenaltyWithoutPoints = lang.Text{
		EN: "%s: %s has a penalty but no points, and is held. Move the penalty in decisions.csv to the assignment that was handed in, or delete it.",
		ZH: "%s：%s有扣分記錄，卻沒有分數，所以成績待定。在decisions.csv裡把這條扣分改到實際交的那項作業上，或者刪掉。",
	}
	Decided = lang.Text{
		EN: "%s: your decision changes the points of %s from %s to %s.",
		ZH: "%s：按你的決定，%s的分數由%s改為%s。",
	}
)

// saveAsCSV says how to turn a spreadsheet into a file that the gradebook reads.
var saveAsCSV = lang.Text{
	EN: "In Excel or WPS, choose Save As, and then CSV UTF-8 or CSV.",
	ZH: "在Excel或WPS中選擇「另存為」，類型選「CSV UTF-8」或「CSV」。",
}

// These texts say why the gradebook refuses one of the teacher's files, or leaves something in it out.
var (
	Warning = lang.Text{EN: "Check: ", ZH: "需要核對："}
	AtLine  = lang.Text{EN: "%s, line %d: %v", ZH: "%s第%d行：%v"}
	NotText = lang.Text{EN: "%s is not a text file. " + saveAsCSV.EN, ZH: "%s不是純文字檔案。" + saveAsCSV.ZH}
	NotRead = lang.Text{
		EN: "%q was not read. Each assignment has one file, whose name ends in .csv. " + saveAsCSV.EN,
		ZH: "沒有讀取%q。每項成績只能有一個檔案，檔名以.csv結尾。" + saveAsCSV.ZH,
	}
	DoesNotCount = lang.Text{
		EN: "%q does not count toward the grade. Each assignment has one file, which is named as in the timetable, such as oral.csv. Decisions belong in decisions.csv. If this file should count, rename it or merge it into one of those.",
		ZH: "%q不計入總成績。每項成績只能有一個檔案，按課表命名，例如oral.csv；調整記錄則是decisions.csv。需要計入的話，就改名，或者合併到那個檔案裡。",
	}
	StrayQuote = lang.Text{
		EN: `A quotation mark (") is misplaced or not closed. Remove it.`,
		ZH: `英文引號（"）的位置不對，或者沒有成對，需要刪掉。`,
	}
	HeadingsTwice = lang.Text{
		EN: "This line has a second set of headings. If the headings take two rows, combine them into one. Otherwise, first make one table, with a row for each student and all points in the same columns. Then delete the extra headings.",
		ZH: "這一行也是表頭。如果表頭佔了兩行，就合併成一行；否則先把所有學生排成一張表，每人一行，各列對齊，再刪掉多餘的表頭；只刪表頭會算錯分。",
	}
	AboveHeadings = lang.Text{
		EN: "%.80q is above the headings. Move it below them, or delete it if it is not about a student.",
		ZH: "%.80q寫在了表頭上面，需要移到表頭下面。如果與學生無關，就刪掉它。",
	}

	NoStudentRow = lang.Text{
		EN: "If %.80q is not a student, delete this line. %v",
		ZH: "如果%.80q不是學生，就刪掉這一行。%v",
	}
	SeveralIDHeadings = lang.Text{
		EN: "%.120q has several headings for IDs. Keep that of the IDs that your students hand in, and rename or delete the others. If two lists stand side by side, put one below the other.",
		ZH: "%.120q中有好幾列都像是學號。只保留學生交作業時用的那一列，其餘的改名或刪除。如果是左右並排的兩份名單，就改成上下排列。",
	}

	NoIDs = lang.Text{
		EN: "%s has no ID from the class list. Give each student a row like %s,85: the ID, a comma, and 0 to 100 points. If the file is not about this class, or has no students yet, move it out of the folder. If grading wrote it, grade again with this class list.",
		ZH: "%s裡沒有名單上的任何一個學號。每位學生應該佔一行，格式如%s,85：學號、逗號、0到100之間的分數。如果它不是這個班的成績，或者還沒有填，就先移出這個目錄；如果是評分生成的，就用這份名單重新評分。",
	}
	WhichColumn = lang.Text{
		EN: "It is not clear which column of %.120q counts. Head exactly one column \"points\", and the IDs \"id\". That column must be out of 100, because nothing is scaled, so convert it first if it is not.",
		ZH: "無法確定%.120q中哪一列應該計分。把要計分的那一列的表頭改成「points」（只能有一列），學號列的表頭寫「學號」。這一列必須是百分制；程式不做換算，不是百分制的要先換算好。",
	}
	WhichIDs = lang.Text{
		EN: "Columns %d and %d both have IDs of the class, and disagree about whose row this is. Head the right column \"id\", and rename the other. If they are already headed so, look for a missing or mistyped ID.",
		ZH: "第%d列和第%d列裡都有本班的學號，無法確定這一行是誰的成績。把正確的那一列的表頭寫成「學號」，另一列改用別的表頭。如果表頭本來就是這樣，就檢查有沒有漏填或者填錯的學號。",
	}
	HeadingsMoved = lang.Text{
		EN: "The headings %.120q do not match the columns below them. Give every column exactly one heading, even if it is empty. If a heading spans several columns, split it, and head only the total \"points\".",
		ZH: "表頭%.120q和下面各行的列數對不上。給每一列都寫一個表頭，不多不少，空列也要寫。跨了幾列的表頭要拆開，只把總分那一列寫成「points」。",
	}
	NotOutOf100 = lang.Text{
		EN: "%.120q gives the column that counts a maximum other than 100. Nothing is scaled, so add a column that is out of 100, head it \"points\", and then delete this line. If the marks are already out of 100, just delete the line.",
		ZH: "從%.120q來看，計分的那一列滿分不是100。程式不做換算，所以要另加一列百分制的分數，表頭寫「points」，再刪掉這一行。如果分數已經是百分制，直接刪掉這一行即可。",
	}
	LowMarks = lang.Text{
		EN: "The best mark in %s is %g. Marks count as points out of 100, so convert them if they have another scale.",
		ZH: "%s裡的最高分只有%g。所有分數都按百分制計算，如果不是百分制，需要先換算。",
	}
	HeldWithoutRow = lang.Text{
		EN: "%s has no row for these students, who are held unless decisions.csv gives them points: %s\nIf grading wrote the file, first put their submissions into the folder with the others, for example if they come from another section. Then grade again with the current class list. If you typed it, correct the ID in the row that has their points, or give them 0 with a row that has only the ID.",
		ZH: "%s裡沒有這些學生的記錄，除非decisions.csv裡給了分數，否則成績待定：%s\n如果這個檔案是評分生成的，先把他們的作業（例如轉班之前交的）和其他作業放進同一個目錄，再用現在的名單重新評分。如果是手工填寫的，就改正他們的分數所在行的學號；沒交作業的，加一行只寫學號，按0分計算。",
	}
	NoRows = lang.Text{
		EN: "%s has no row for these students, who get 0 unless you decide otherwise: %s",
		ZH: "%s裡沒有這些學生的成績，除非另有調整，否則以0分計算：%s",
	}

	NoDecisionHeadings = lang.Text{
		EN: "%s must begin with this row, and have each of its headings only once: id,assignment,points,penalty",
		ZH: "%s的表頭必須有學號、作業、分數、扣分比例這四列（或者用英文：id,assignment,points,penalty），其中扣分比例是百分數。",
	}
	DecidedTwice = lang.Text{
		EN: "There are several rows for %s and %s. Combine them into one.",
		ZH: "學生%s的作業%s出現了多次，需要合併成一行。",
	}
)

// These texts are about several rows of a file. Their arguments are the file and the number of rows. A list of
// the rows follows the text.
var (
	BadMarks = lang.Text{
		EN: "%s has marks that cannot be read (%d in all). Write a number from 0 to 100, \"absent\", or ? for a deferred or unmarked paper. If the marks are in another column, head that one \"points\".",
		ZH: "%s裡有%d個分數無法識別。要填0到100之間的數字或「缺考」；緩考或者還沒批改，就填問號。如果成績在別的列，就把那一列的表頭寫成「points」。",
	}
	BadDecisions = lang.Text{
		EN: "%s has rows that are not a valid decision (%d in all). Each needs an assignment as the timetable names it, such as 2A or exam, and points, a penalty, or both, as numbers from 0 to 100 and under their headings. Points replace the mark, so write the new total, not +5. The penalty is a percentage, so a fifth is 20, not 0.2.",
		ZH: "%s裡有%d行無法識別。作業要寫課表裡的名稱，如2A或exam；分數和扣分比例至少要填一項，都是0到100之間的數字，並且對準表頭。這裡的分數會取代原來的分數，所以要寫加分後的結果，不能寫+5。扣兩成要寫20，不能寫0.2。",
	}
	UnknownInDecisions = lang.Text{
		EN: "%s has rows whose ID is not in the class (%d in all). Correct the ID, or delete the row.",
		ZH: "%s裡有%d行的學號不在名單裡。核對學號，或者刪掉這一行。",
	}
	WrongNames = lang.Text{
		EN: "%s has rows with one student's ID and another's name (%d in all). If only some columns were sorted, the marks may have moved too. Correct the rows from the papers, or from an earlier copy of the file. If these IDs are someone else's, such as a partner's, rename their column, and head the students' own \"id\".",
		ZH: "%s裡有%d行的學號和姓名不屬於同一位學生。如果排序時只選了部分列，分數也可能錯位。對照試卷或者排序前的檔案，改正這些行。如果這一列學號是別人的，例如同組同學的，就給它換個表頭，再把學生本人那一列的表頭寫成「學號」。",
	}
	IDsAsNumbers = lang.Text{
		EN: "%[1]s has IDs that match no student, because a spreadsheet has treated them as numbers, in this file or in the class list. Format the column to keep IDs as text, and enter them again. If grading wrote this file, do that only in the class list, and grade again.",
		ZH: "%[1]s裡有學號對不上任何學生：這個檔案或名單裡的學號被Excel或WPS當成了數字，丟了開頭的0，或者變成了科學計數法。把這一列的格式設為「文本」，再重新填入學號。如果這個檔案是評分生成的，就不要改它，確認名單無誤後重新評分。",
	}
	NotInClass = lang.Text{
		EN: "These rows do not count, because they have no ID from the class list (%[2]d in all). Each ID is listed once, even if it is in several files. If a row with points is a student's, correct its ID. If a row names a submission that was not graded, follow the note in that row, and grade again.",
		ZH: "下面%[2]d行裡沒有名單上的學號，所以沒有計入成績。同一個學號即使出現在幾個檔案裡，也只列出一次。有分數的行如果屬於本班的學生，就改正學號；如果某一行是未評分的作業，就按它的備註處理，再重新評分。",
	}
	SkippedRows = lang.Text{
		EN: "These rows of %[1]s were skipped, because they do not look like students. If one is, give it a valid ID and a name.",
		ZH: "%[1]s的這些行看起來不是學生，已經跳過。如果其中有學生，就補上正確的學號和姓名。",
	}
	EmptyMarks = lang.Text{
		EN: "These rows of %[1]s count as 0, because their cell for the points is empty. If the points are in another cell, move them.",
		ZH: "%[1]s的這些行沒有填分數，按0分計算。如果分數填錯了列，就把它移回來。",
	}
	UnusualRows = lang.Text{
		EN: "These rows of %[1]s do not have their numbers where most rows do. They count as they are, so check that no mark has slipped into another column. A resit or a corrected mark belongs in decisions.csv.",
		ZH: "%[1]s的這些行中，數字的位置和多數行不同，目前仍按計分的那一列計算。核對一下分數有沒有填錯列。補考或複核後的分數要寫進decisions.csv才會生效。",
	}
	ShiftedRows = lang.Text{
		EN: "The marks in these rows of %[1]s are held, because a missing or surplus comma seems to have moved them. Give each row one cell for each heading.",
		ZH: "%[1]s的這些行似乎多了或少了逗號，數字錯了位，所以分數待定。把每一行的列數改成和表頭一致。",
	}
	RepeatedRows = lang.Text{
		EN: "These rows of %[1]s give a student a second mark. For a lab or a stage, the best one counts, unless one is ?. Otherwise the points are held until one mark is left. A resit belongs in decisions.csv.",
		ZH: "%[1]s的這些行給同一位學生又記了一個分數。實驗和階段作業按最高分計算（有問號則待定）；其他成績待定，直到只剩一個分數。補考成績應該寫進decisions.csv。",
	}
)
