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
		EN: "%s was not replaced, because it has points, and most of its students are not in %s.\nFor another course, write the results into another folder. For sections of one course, merge their class lists and their folders of submissions, and grade them together.",
		ZH: "沒有覆蓋%s，因為裡面已經有分數，而其中多數學生不在%s裡。\n如果是另一門課，就把結果寫到別的目錄；如果是同一門課的幾個班，就把名單合併成一份，作業放進同一個目錄，一起評分。",
	}
	OutputIsUnreadable = lang.Text{
		EN: "%s was not replaced, because it cannot be read.\n%v\n\nIf grading wrote this file, it may have zero bytes (NUL) from a student's work, or be a text table. You can delete it and grade again, but that skips the comparison with the earlier points. So first check that the inbox has the right version of everybody's work, and enter any corrections that you had made in decisions.csv.",
		ZH: "沒有覆蓋%s，因為無法讀取這個檔案。\n%v\n\n如果它是評分時生成的，裡面可能混入了學生作業中的空位元組（NUL），也可能是一張文字表格，而不是CSV。你可以刪除它再重新評分，但這樣就不會和原來的分數比較了。所以要先確認作業目錄裡每位學生的作業都在、版本正確，並把你手工改過的分數寫進decisions.csv。",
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
	NotCopied = lang.Text{
		EN: "%s was not replaced, because it could not be copied into the folder \"earlier\" beside it: %v\nThe file must be readable, both folders must be writable, the disk must have room, and no file may be named \"earlier\". Fix that, and run the command again.",
		ZH: "沒有覆蓋%s，因為無法把它備份到旁邊的earlier目錄：%v\n檢查這個檔案是否可讀、兩個目錄是否可寫、磁碟是否已滿，以及是否有別的檔案佔用了earlier這個名字，然後重新執行命令。",
	}
	CannotWrite = lang.Text{
		EN: "%s was not written: %v\nIts folder must exist and be writable, the disk must have room, and no other program may have it open. Give -o another path, or fix that and run the command again.",
		ZH: "沒有寫入%s：%v\n檢查所在目錄是否存在且可寫、磁碟是否已滿、檔案是否被其他程式佔用，然後重新執行命令；也可以在-o後面換一個路徑。",
	}
)

// These texts say what grading again would lose or change, and what to do. OutputHasMorePoints encloses most of them.
var (
	OutputHasMorePoints = lang.Text{
		EN: "%s was not replaced, because points in it could be lost.\n\n%s\n\nLast, grade again. If this message returns, check every student and row that it lists. If all their new points are right, as after a worse version or a new key, or your decisions override them, delete %[1]s and grade once more. Its copy keeps anything that you have typed into it.",
		ZH: "沒有覆蓋%s，因為裡面的分數可能會遺失。\n\n%s\n\n最後，重新評分。如果這條提示仍然出現，就逐一核對它列出的學生和行。只有新分數都正確（例如學生新交的版本更差，或者你換了金鑰），或者已經在decisions.csv裡更正過，才刪除%[1]s，再評一次。你在裡面手工寫的內容，之後仍然可以在備份裡找到。",
	}
	LowerPoints = lang.Text{
		EN: "These points would be lower:%s\nTo see a student's whole report, run this with their submission for FILE, and their ID:\n  %s",
		ZH: "這些學生的分數會降低：%s\n要看某位學生的完整報告，就執行下面的命令，把FILE換成他的作業檔案，ID換成學號：\n  %s",
	}
	AddedPoints = lang.Text{
		EN: "These students had no points before, and have some now, which count only once the results are replaced:%s",
		ZH: "這些學生原來沒有分數，現在有了，但要等新的結果寫入之後才會計入成績：%s",
	}
	UncomparedRows = lang.Text{
		EN: "A spreadsheet has turned these IDs in %[1]s into numbers, so grading cannot compare their rows. Compare them yourself with the new points above:",
		ZH: "%[1]s裡的這些學號被Excel或WPS當成了數字，無法自動比較。需要你對照上面的新分數逐行核對：",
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
		EN: "First, if you had corrected any points by hand, and they should still count, enter them in decisions.csv in the same folder. Do not copy other earlier points there, because a decision also overrides later versions. If the results have several rows for that student, take the best one. If decisions.csv already has a row for the student and this assignment, change only its points, and keep its penalty. Otherwise add a row like this, with the student's correct ID and the points:\n  id,assignment,points,penalty\n  ID,%s,POINTS,",
		ZH: "首先，你手工改過、現在仍然有效的分數，要寫進同一目錄下的decisions.csv。其他的舊分數不要抄進去，否則學生以後再交新版本，成績也不會變。如果這位學生在評分結果裡佔了幾行，就取最高的那行。如果decisions.csv裡已經有他這項作業的記錄，就只改那一行的分數，保留扣分比例；否則按下面的格式加一行，把ID和POINTS換成正確的學號和分數：\n  id,assignment,points,penalty\n  ID,%s,POINTS,",
	}
	CheckInbox = lang.Text{
		EN: "Next, check that the class list is right, and that %s has the right version of everybody's work. If a submission is held, its note above says why.",
		ZH: "其次，確認名單無誤，而且%s裡每位學生的作業都是正確的版本。如果有作業顯示為「待定」，原因見上面的說明。",
	}
	LostSubmissions = lang.Text{
		EN: "These students would get 0, because they have no submission in %s: %s\nPut all work, including late work, into one folder.",
		ZH: "這些學生在%s裡沒有作業，會得0分：%s\n把所有作業（包括遲交的）放進同一個目錄。",
	}
	CheckClassList = lang.Text{
		EN: "Some students have no submission, and some files have no owner. A spreadsheet may have damaged the class list, for example by turning 0013 into 13. If so, format that column as text, enter the IDs again, and grade again before you rename or move any file.",
		ZH: "有的學生沒有作業，同時又有檔案找不到對應的學生。名單可能被Excel或WPS改壞了，例如0013變成了13。如果是這樣，先不要改名或移走任何檔案，而是把這一列的格式設為「文本」，重新填入學號，再重新評分。",
	}
	LostOwners = lang.Text{
		EN: "These files in %s have no owner:%s\nIf a file is a student's work for this assignment, rename it to their ID, as in ID.zip, but never over another file. If that name is taken, use ID-new.zip. Move out the rest, such as a dropout's work, a report or another lab's zip.",
		ZH: "%s裡的這些檔案找不到對應的學生：%s\n如果某個檔案是學生交的本次作業，就把它改名為「學號.zip」，但不要覆蓋別的檔案；這個名字已被佔用時，改用「學號-new.zip」。其餘的檔案移出這個目錄，例如退課學生的作業、實驗報告、其他實驗的zip檔案。",
	}
	DroppedIDs = lang.Text{
		EN: "These IDs have points in %s, but are no longer in the class list, so the new results leave them out: %s\nIf one of them was a wrong ID that you have corrected, compare its points with those of the new ID.",
		ZH: "這些學號在%s裡有分數，但已經不在名單裡，不會寫入新的結果：%s\n如果其中有更正過的學號，就和新學號的分數核對一下。",
	}
	ChangedPoints = lang.Text{
		EN: "These points differ from the earlier ones in %s:%s\nIf you had corrected one of them by hand, and the earlier value should still count, enter it in decisions.csv, which grading never changes.",
		ZH: "這些分數和%s裡原來的不同：%s\n其中你手工改過、現在仍然有效的分數，要寫進decisions.csv，評分不會改動那個檔案。",
	}
)

// These texts are about the copies of the results, and about the marker of an unfinished grading.
var (
	Copied = lang.Text{EN: "A copy of the old file, with any edits, is in %s", ZH: "原來的檔案（含手工修改）已備份到%s"}
	Marker = lang.Text{
		EN: "Grading is still running, or has stopped without writing the CSV file of this name. The gradebook holds the assignment until `grade -all` has written that file.\n",
		ZH: "評分還在進行，或者沒有寫入同名的CSV檔案就停止了。在`grade -all`成功寫入之前，這項作業在成績冊中一直是「待定」。\n",
	}
	MarkerLeft = lang.Text{
		EN: "%v\n\nUntil grading has written the results, the gradebook holds everybody's points for this assignment. The file %s marks that, and grading will remove it.",
		ZH: "%v\n\n在新的評分結果寫入之前，全班的這項作業在成績冊中都是「待定」。%s是用來標記這種情況的，寫入之後會自動刪除。",
	}
	MarkerNotLeft = lang.Text{
		EN: "%v\n\nThe marker that makes the gradebook hold this assignment could not be written: %v\nThe gradebook may use outdated points, so do not rely on it until grading has written the results.",
		ZH: "%v\n\n另外，讓這項作業顯示為「待定」的標記檔案沒能寫入：%v\n成績冊可能會用到過時的分數，所以在新的評分結果寫入之前，不要使用成績冊。",
	}
	MarkerNotRemoved = lang.Text{
		EN: "The results are written, but the gradebook holds them as long as %s exists: %v\nDelete that marker yourself.",
		ZH: "評分結果已經寫入，但只要%s還在，這項作業在成績冊中就是「待定」：%v\n需要手工刪除這個標記檔案。",
	}
	HeldByMarker = lang.Text{
		EN: "%s: everybody's points are held, because the last grading has not written its results. If it is still running, wait for it. If it was interrupted, failed or refused, grade this assignment again, with all work, including late work, in one folder, and follow any advice that it prints.\nIf you delete %s instead, only the old results count, without any work that has been handed in since. Do that only if you keep these results by hand.",
		ZH: "%s：全班的成績待定，因為最近一次評分還沒有寫入結果。如果評分還在進行，就等它結束。如果評分被中斷、出錯或者拒絕覆蓋，就把所有作業（包括遲交的）放進同一個目錄，重新給這項作業評分，並按它的提示處理。\n如果只是刪除%s，成績冊就只採用舊的結果，之後交的作業都不計分。只有這項成績由你手工維護時，才可以這樣做。",
	}
	MarkerMatchesNothing = lang.Text{
		EN: "%s marks a grading that has not written its results, but matches no assignment in the timetable, so it holds nothing. If those results should count, grade again, and name them after their assignment. Then delete this marker.",
		ZH: "%s表示有一次評分還沒有寫入結果，但課表裡沒有這項作業，所以沒有成績因它而待定。如果那次評分應該計入成績，就重新評分，結果檔案按作業名命名。之後可以刪除這個標記檔案。",
	}
)
