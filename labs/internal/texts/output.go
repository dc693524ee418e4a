package texts

import "insideetcd/ch01-intro/support/lang"

// These texts explain why a file, such as the one after -o, was not written.
var (
	OutputIsInput = lang.Text{
		EN: "%s was not written, because that would change %s, which this command reads. Give -o another path.",
		ZH: "沒有寫入%s，因為這會改動本命令要讀取的%s。在-o後面換一個路徑。",
	}
	OutputIsPrecious = lang.Text{
		EN: "%s was not written, because it looks like a course key, a teacher's decisions or Go source code. Give -o another name.",
		ZH: "沒有寫入%s，因為它看起來是課程金鑰、教師的decisions.csv或者Go原始碼。在-o後面換一個檔名。",
	}
	OutputIsForAnother = lang.Text{
		EN: "%s was not written, because it is named after another assignment than %s. Name the file %[2]s.csv.",
		ZH: "沒有寫入%s，因為這是另一項成績的檔名，而現在評的是%s。把檔案命名為%[2]s.csv。",
	}
	OutputHasMorePoints = lang.Text{
		EN: "Nothing was graded, because %s has points for students who have no submission in %s: %s\nPut all work, including late work, into one folder. Delete the old file only if you have removed or renamed those submissions on purpose.",
		ZH: "沒有開始評分。%s裡有這些學生的分數，%s裡卻沒有他們的作業：%s\n把所有作業（包括遲交的）放進同一個目錄。如果這些作業是你有意移走或改名的，就先刪掉舊的成績檔案，再重新評分。",
	}
	OutputIsForAnotherClass = lang.Text{
		EN: "Nothing was graded, because %s has points, and most of its students are not in %s.\nFor another course, write the results into another folder. For sections of one course, merge their class lists and their folders of submissions, and grade them together.",
		ZH: "沒有開始評分。%s裡已經有分數，而其中多數學生不在%s裡。\n如果是另一門課，就把結果寫到別的目錄；如果是同一門課的幾個班，就把名單合併成一份，作業放進同一個目錄，一起評分。",
	}
	OutputIsForClass = lang.Text{
		EN: "%s was not written, because it has the results of a whole class. To add late work, put it into the folder with the other submissions, and use -all. Otherwise give -o a path outside the folder of points.",
		ZH: "沒有寫入%s，因為裡面是全班的成績。要補評遲交的作業，就把它和其他作業放在同一個目錄裡，再用-all評分；否則在-o後面換一個成績目錄以外的路徑。",
	}
	Interrupted = lang.Text{
		EN: "Grading was interrupted. Run the same command again to finish it.",
		ZH: "評分被中斷了。再執行一次同樣的命令即可評完。",
	}
	NotWritten = lang.Text{
		EN: "%s was not written: %v\nIts folder must be writable, the disk must have room, and no other program may have it open. Fix that, and run the command again.",
		ZH: "沒有寫入%s：%v\n檢查所在目錄是否可寫、磁碟是否已滿、檔案是否被其他程式佔用，然後重新執行命令。",
	}
	CannotWrite = lang.Text{
		EN: "%s was not written: %v\nIts folder must exist and be writable, the disk must have room, and no other program may have it open. Give -o another path, or fix that and run the command again.",
		ZH: "沒有寫入%s：%v\n檢查所在目錄是否存在且可寫、磁碟是否已滿、檔案是否被其他程式佔用，然後重新執行命令；也可以在-o後面換一個路徑。",
	}
)
