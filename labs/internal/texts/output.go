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

// These texts say what grading again would lose, or has changed. OutputHasMorePoints encloses the five that follow it.
var (
	OutputHasMorePoints = lang.Text{
		EN: "Nothing was graded, because points in %s would be lost.\n\n%s\n\nThen grade again. If this message returns, but lists only rows that you have dealt with, or submissions that you have removed or renamed on purpose, delete %[1]s and grade once more.",
		ZH: "沒有開始評分，否則%s裡的一些分數會遺失。\n\n%s\n\n處理完再重新評分。如果這條提示仍然出現，但列出的只有已經處理過的行，或者你有意移走、改名的作業，就刪除%[1]s，然後再評一次。",
	}
	EditedRows = lang.Text{
		EN: "These rows of %[1]s seem to have been changed by hand, because their points are not the sum of their parts:",
		ZH: "%[1]s的這些行似乎被手工改過，因為總分不等於各項之和：",
	}
	ColumnsChanged = lang.Text{
		EN: "Columns have been added or moved, so grading cannot tell which points were changed by hand. Check every row, and copy any column that you want to keep.",
		ZH: "表中的列有增加或移動，無法判斷哪些分數被手工改過。需要逐行核對；自己加的列如果還有用，先另外保存。",
	}
	KeepEdits = lang.Text{
		EN: "Enter the points that should count in decisions.csv in the same folder, under the ID that is now in the class list. If a student has several rows, enter the points of the best one. The rows stay in this list even after that. Put your values in place of ID and POINTS:\n  id,assignment,points,penalty\n  ID,%s,POINTS,",
		ZH: "把應該計入的分數寫進同一目錄下的decisions.csv，學號以現在的名單為準。一位學生有多行的，取分數最高的那一行。寫入之後，這些行仍然會列在這裡。格式如下，ID和POINTS要換成學號和分數：\n  id,assignment,points,penalty\n  ID,%s,POINTS,",
	}
	LostOwners = lang.Text{
		EN: "These IDs have points, but are no longer in the class list: %s\nAnd these files in %s have no owner:%s\nIf you have corrected an ID, rename that student's file to the new ID, as in ID.zip. Move the other files, such as a dropout's, out of the folder.",
		ZH: "這些學號有分數，但已經不在名單裡：%s\n同時，%s裡的這些檔案找不到對應的學生：%s\n如果更正過學號，就把這位學生的檔案改名為「新學號.zip」。其餘的檔案（例如退課學生的作業）移出這個目錄。",
	}
	LostSubmissions = lang.Text{
		EN: "These students have points, but no submission in %s: %s\nPut all work, including late work, into one folder. If their file is there but has no owner, rename it to their ID.",
		ZH: "這些學生有分數，%s裡卻沒有他們的作業：%s\n把所有作業（包括遲交的）放進同一個目錄。如果作業就在目錄裡，只是找不到對應的學生，就把檔名改成學號。",
	}
	DroppedIDs = lang.Text{
		EN: "These IDs had points in %s, and have lost their rows because they are no longer in the class list: %s\nIf you have corrected one of them, compare its points with those of the new ID.",
		ZH: "這些學號在%s裡原本有分數，因為已經不在名單裡，新的結果中不再有它們：%s\n如果其中有更正過的學號，就和新學號的分數核對一下。",
	}
	DamagedIDs = lang.Text{
		EN: "A spreadsheet had turned these IDs in %s into numbers, so their earlier points were not compared with the new ones: %s\nIf you had corrected one of them by hand, enter it in decisions.csv.",
		ZH: "%s裡的這些學號曾被Excel或WPS當成了數字，所以沒有和新的分數比較，原來的分數是：%s\n如果其中有你手工改過的分數，就把它寫進decisions.csv。",
	}
	ChangedPoints = lang.Text{
		EN: "These points differ from the earlier ones in %s:%s\nIf you had corrected one of them by hand, enter it in decisions.csv, which grading never changes.",
		ZH: "這些分數和%s裡原來的不同：%s\n如果其中有你手工改過的分數，就把它寫進decisions.csv，評分不會改動那個檔案。",
	}
)
