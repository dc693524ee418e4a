// Package texts holds the messages of the labs command in English and Chinese. Most are format strings,
// and both versions take the same arguments.
//
// The names of tests, files and commands are not translated, and neither is the output of the Go tools.
// The tasks, hints and rules of a lab are kept in that lab's directory.
package texts

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// Error is an error whose message can be shown in the user's language.
type Error struct {
	text lang.Text
	args []any
}

// Errorf returns an [*Error] that formats text with the given arguments.
func Errorf(text lang.Text, args ...any) error { return &Error{text, args} }

// In returns the error's message in the given language. An argument that is an [*Error] is translated too.
func (e *Error) In(l lang.Language) string {
	args := slices.Clone(e.args)
	for i, arg := range args {
		if inner, ok := arg.(*Error); ok {
			args[i] = inner.In(l)
		}
	}
	return fmt.Sprintf(e.text.In(l), args...)
}

// Error returns the error's message in English.
func (e *Error) Error() string { return e.In(lang.English) }

// Of returns the message of err. If err is or wraps an [*Error], the message is in language l.
func Of(err error, l lang.Language) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.In(l)
	}
	return err.Error()
}

// Is reports whether err is or wraps an [*Error] that was created from text.
func Is(err error, text lang.Text) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.text == text
}

// PageColumns is the width at which output is wrapped.
const PageColumns = 80

// Page wraps text at [PageColumns], giving list items a hanging indent. Lines that begin with a space
// hold commands or paths and are left alone, so that users can copy them.
func Page(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if item, ok := strings.CutPrefix(line, "- "); ok {
			lines[i] = "- " + strings.Join(lang.Fold(item, PageColumns-2), "\n  ")
		} else if !strings.HasPrefix(line, " ") {
			lines[i] = strings.Join(lang.Fold(line, PageColumns), "\n")
		}
	}
	return strings.Join(lines, "\n")
}

// markup matches inline code, a link, or an asterisk that marks emphasis. It captures the text of the first two.
var markup = regexp.MustCompile("`(.*?)`|\\[([^[]*?)]\\(.*?\\)|\\*")

// Plain converts the Markdown of a task or a hint to text for a terminal. A table may be wider than the
// page, so each of its rows becomes a paragraph, with a line of the form "heading: cell" for each cell.
func Plain(markdown string) (text string) {
	var headings []string // the first row of the current table
	for line := range strings.Lines(markup.ReplaceAllString(markdown, "$1$2")) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		switch {
		case line[0] != '|':
			headings = nil
			text += line
		case headings == nil:
			headings = cells
		case len(cells) == len(headings): // the row of dashes has no spaces, so it counts as a single cell
			text = strings.TrimSpace(text) + "\n\n"
			for i, cell := range cells {
				text += headings[i] + ": " + cell + "\n"
			}
		}
	}
	return text
}

// These texts describe the commands and their flags.
var (
	Usage   = lang.Text{EN: "usage: go run ./labs COMMAND", ZH: "用法：go run ./labs 命令"}
	UsageOf = lang.Text{EN: "usage: go run ./labs %s\n%s", ZH: "用法：go run ./labs %s\n%s"}
	Flags   = lang.Text{
		EN: "Flags of a command: go run ./labs COMMAND -h\nChinese:            go run ./labs COMMAND -lang zh",
		ZH: "查看命令的參數：go run ./labs 命令 -h\n改用英文顯示：  go run ./labs 命令 -lang en",
	}

	Commands = map[string]lang.Text{
		"list":   {EN: "list the labs and your progress", ZH: "列出所有實驗和你的進度"},
		"doctor": {EN: "check this machine and the reference code", ZH: "檢查本地環境，確認參考實作能通過測試"},
		"start":  {EN: "create a workspace for a lab, or for the track (own)", ZH: "為某個實驗或「自己動手做」系列（own）創建工作區"},
		"next":   {EN: "show the next task and what to read for it", ZH: "顯示下一個任務，以及要先讀哪一課"},
		"check":  {EN: "run the tests and explain the first failure", ZH: "執行測試，並解釋第一個失敗的測試"},
		"hint":   {EN: "get a hint for the task; repeat for more", ZH: "給出目前任務的提示，再次執行會更詳細"},
		"trace":  {EN: "show the failed test step by step", ZH: "顯示失敗測試的執行軌跡"},
		"run":    {EN: "play a demo on your code", ZH: "用你的程式碼跑一個示範"},
		"cluster": {
			EN: "run your node as three real processes, or test them in a storm",
			ZH: "用你的節點啟動真實的三節點叢集，或者做風暴測試",
		},
		"question":  {EN: "show your personal trace and the questions about it", ZH: "顯示你要分析的執行軌跡和問題"},
		"grade":     {EN: "show your points, or export them for a teaching platform", ZH: "顯示得分，也可以導出給教學平台"},
		"reveal":    {EN: "compare your passing code with the reference solution", ZH: "通過測試後，對比你的程式碼和參考實作"},
		"without":   {EN: "remove a rule to see what it is for", ZH: "拿掉一條規則，看看它有什麼用"},
		"pack":      {EN: "create the zip file that you hand in", ZH: "把作業打包成zip檔案"},
		"key":       {EN: "for teachers: create the secret key for a course", ZH: "教師用：創建課程的金鑰"},
		"gradebook": {EN: "for teachers: combine all points and grades in one table", ZH: "教師用：把各項得分和總成績彙總成一張表"},
		"export":    {EN: "for teachers: create the autograder zip for Gradescope", ZH: "教師用：生成Gradescope的自動評分包"},
		"verify":    {EN: "for authors: prove that the labs are sound", ZH: "實驗作者用：驗證實驗本身沒有問題"},
		"bugs":      {EN: "for authors: plant bugs and check that the tests catch them", ZH: "實驗作者用：植入缺陷，確認測試能發現它們"},
	}

	FlagWatch      = lang.Text{EN: "check again whenever a file is saved", ZH: "每次存檔後自動重新檢查"}
	FlagRun        = lang.Text{EN: "run only this `test`", ZH: "只執行這個`測試`"}
	FlagSubmission = lang.Text{EN: "directory or zip `file` that contains the student's work", ZH: "學生作業所在的目錄或zip`檔案`"}
	FlagLab        = lang.Text{
		EN: "`name` of the stage, such as own.3, or of the lab if the submission has no .lab.json",
		ZH: "階段的`名稱`，例如own.3；如果作業裡沒有.lab.json，也用它指定實驗",
	}
	FlagStudent = lang.Text{EN: "`ID` of the student", ZH: "學生的`ID`，也就是學號"}
	FlagKey     = lang.Text{EN: "`file` that contains the teacher's secret key", ZH: "存放教師金鑰的`檔案`"}
	FlagFormat  = lang.Text{
		EN: "`format` of the report: %s (default text, or csv with -all and -o NAME.csv)",
		ZH: "報告的`格式`：%s（預設為text；使用-all且-o的檔名以.csv結尾時，預設為csv）",
	}
	FlagOutput = lang.Text{EN: "write the report to this `file`", ZH: "把報告寫入這個`檔案`"}
	FlagAll    = lang.Text{EN: "verify every lab, resuming an interrupted run", ZH: "驗證所有實驗；如果上次中斷了，就從中斷處繼續"}
	FlagLabBy  = lang.Text{
		EN: "verify one lab, chosen by hashing this `text` (such as a commit hash)",
		ZH: "按這個`字串`（例如commit ID）的雜湊值抽取一個實驗來驗證",
	}
	FlagEffort = lang.Text{
		EN: "`level` of effort: slice, usual, or everything (adds 200 repetitions, -race and the chapter's tests)",
		ZH: "驗證的`強度`：slice、usual或everything（最後一種還會重複200次、加上-race，並執行該章的測試）",
	}
	FlagProof  = lang.Text{EN: "run only the proof with this `number`", ZH: "只做指定`編號`的那一項驗證"}
	FlagList   = lang.Text{EN: "list the bugs without planting them", ZH: "只列出缺陷，不植入"}
	FlagSample = lang.Text{EN: "plant only this `number` of bugs (see -by)", ZH: "只抽取指定`數量`的缺陷來植入，參見-by"}
	FlagBy     = lang.Text{
		EN: "choose the sample by hashing this `text` (such as a commit hash)",
		ZH: "按這個`字串`（例如commit ID）的雜湊值抽取缺陷",
	}
	FlagWorkers = lang.Text{EN: "`number` of bugs to test in parallel", ZH: "同時測試的缺陷`數量`"}
)

// These texts are error messages.
var (
	NoCommand   = lang.Text{EN: "There is no command %q.", ZH: "沒有%q這個命令。"}
	NearCommand = lang.Text{EN: "There is no command %q. Did you mean %s?", ZH: "沒有%q這個命令。你要找的是%s嗎？"}
	NoModule    = lang.Text{
		EN: "%s is not inside the insideetcd module. Change to your clone of it, or to a workspace.",
		ZH: "%s不在insideetcd模組中。先切換到本專案的目錄或者某個工作區。",
	}
	NoWorkspace = lang.Text{
		EN: "This is not a workspace. Create one with `go run ./labs start LAB DIR`, and change to that directory.",
		ZH: "這個目錄不是工作區。先用`go run ./labs start 實驗 目錄`創建一個，再切換過去。",
	}
	CloneMoved = lang.Text{
		EN: "This workspace was created from a clone at %s, which is no longer there. Move it back, or put its new path in %s.",
		ZH: "找不到原專案目錄%s，而這個工作區要用到它。把它移回原處，或者把新路徑寫入%s。",
	}
	DoesNotFit = lang.Text{
		EN: "This workspace no longer fits the clone at %s:\n  %s\nYour files are unchanged, and `go run ./labs pack` can still pack them. The other commands need the version of the project from which the workspace was created.",
		ZH: "這個工作區和原專案目錄%s已經對不上了：\n  %s\n你的檔案都還在，仍然可以用`go run ./labs pack`打包。要使用其他命令，需要把專案恢復到創建工作區時的版本。",
	}
	LabChanged    = lang.Text{EN: "The files of lab %s have changed.", ZH: "實驗%s的檔案有變動。"}
	NoFilesListed = lang.Text{
		EN: "%s does not list the files to hand in. Start a new workspace, and copy your work into it.",
		ZH: "%s裡沒有列出要繳交的檔案。新建一個工作區，把寫好的內容複製過去即可。",
	}
	Renamed = lang.Text{
		EN: "Files or functions may have been renamed since commit %.7s, when this workspace was created. Either start a new workspace and copy your functions into it, or switch the clone to that commit before you check or grade:\n  git switch --detach %[1]s",
		ZH: "這個工作區是從commit %.7s創建的，此後可能有檔案或函式改了名。你可以新建一個工作區，把寫好的函式複製過去；也可以在檢查和評分之前，把原專案目錄切換到那個commit：\n  git switch --detach %[1]s",
	}
	NoLab = lang.Text{
		EN: "There is no lab %q. Run `go run ./labs list` to see all labs.",
		ZH: "沒有%q這個實驗。用`go run ./labs list`可以查看所有實驗。",
	}
	StartUsage = lang.Text{
		EN: "usage: go run ./labs start LAB DIR, for example: start 2A ../raft-lab",
		ZH: "用法：go run ./labs start 實驗 目錄，例如：start 2A ../raft-lab",
	}
	DirNotEmpty = lang.Text{EN: "%s is not empty. Choose a new or empty directory.", ZH: "%s不是空目錄。換一個空目錄，或者還不存在的目錄。"}
	DirInside   = lang.Text{
		EN: "%s is inside %s. A workspace must be outside the clone and outside other workspaces. Choose another directory, such as:\n  %s",
		ZH: "%s位於%s之內。工作區不能放在專案目錄或者其他工作區裡面。換一個目錄，例如：\n  %s",
	}
	MarkedAsWorkspace = lang.Text{
		EN: "%v\nIf the outer folder is not a workspace, and you only unpacked a submission there, delete this hidden file instead:\n  %s",
		ZH: "%v\n如果外層目錄並不是工作區，只是在那裡解壓過作業，那麼刪掉下面這個隱藏檔案即可：\n  %s",
	}
	FileMissing = lang.Text{EN: "A file that this lab needs is missing: %v", ZH: "缺少本實驗需要的檔案：%v"}
	WhichLab    = lang.Text{
		EN: "%s has no .lab.json, so you need to specify the lab with -lab.",
		ZH: "%s中沒有.lab.json，需要用-lab指定實驗。",
	}
	NoTest = lang.Text{
		EN: "This lab has no test %q that `check` can run. If you have added it yourself, for example for a bonus, use:\n  go test ./%s -run %[1]q -v",
		ZH: "本實驗自帶的測試中沒有%q。如果這是你自己新加的測試，比如為拓展練習寫的，就用下面的命令執行：\n  go test ./%s -run %[1]q -v",
	}
	VerifyUsage = lang.Text{
		EN: "Specify a lab, or use -all or -by. For details, run `go run ./labs verify -h`.",
		ZH: "需要指定一個實驗，或者使用-all或-by。詳見`go run ./labs verify -h`。",
	}
	NoFormat = lang.Text{EN: "There is no format %q. The formats are %s.", ZH: "不支援%q格式。可用的格式有%s。"}
	NoBug    = lang.Text{
		EN: "There is no planted bug %q. Run `go run ./labs bugs -list` to see them all.",
		ZH: "沒有名為%q的缺陷。用`go run ./labs bugs -list`可以查看所有缺陷。",
	}
)

// These texts are used by the list, doctor, start, next and hint commands.
var (
	Lab       = lang.Text{EN: "%s  %s (book §%s, about %d hours)", ZH: "%s  %s（對應書中§%s，約%d小時）"}
	Comma     = lang.Text{EN: ", ", ZH: "、"}
	Hours     = lang.Text{EN: "about %d hours", ZH: "約%d小時"}
	BeginWith = lang.Text{
		EN: "To get started, run: go run ./labs start %s DIR",
		ZH: "開始第一個實驗：go run ./labs start %s 目錄",
	}

	GoCommand    = lang.Text{EN: "go command: %s, %d cores", ZH: "go命令：%s，CPU核數：%d"}
	Temporary    = lang.Text{EN: "temporary files: %s", ZH: "暫存檔目錄：%s"}
	Clone        = lang.Text{EN: "clone: %s", ZH: "原專案目錄：%s"}
	ReferenceRun = lang.Text{EN: "lab %s: the reference passes its tests", ZH: "實驗%s：參考實作通過測試"}

	Started = lang.Text{
		EN: "The workspace for lab %s, %s, is ready. Next:\n\n  cd \"%s\"\n  go run ./labs check\n\nRead %s first. These are the files that you will edit:",
		ZH: "已為實驗%s「%s」創建工作區。接下來執行：\n\n  cd \"%s\"\n  go run ./labs check\n\n動手之前先讀%s。你要修改的檔案有：",
	}
	Read          = lang.Text{EN: "read", ZH: "閱讀"}
	ForMore       = lang.Text{EN: "for more", ZH: "延伸閱讀"}
	Write         = lang.Text{EN: "write", ZH: "實作"}
	Then          = lang.Text{EN: "then", ZH: "然後"}
	FuncIn        = lang.Text{EN: "%s in %s", ZH: "%s，位於%s"}
	AllGreen      = lang.Text{EN: "All tasks pass their tests.", ZH: "所有任務的測試都通過了。"}
	TryingMutants = lang.Text{
		EN: "Your test passes on the reference solution. Now it runs on each mutant, which takes a while.\n",
		ZH: "沒有缺陷時，你的測試能通過。下面逐個植入缺陷，看它能否發現，需要等一會兒。\n",
	}
	MoreWork = lang.Text{
		EN: "There are two more ways to earn points. Write your own test in %[1]s/%[2]s, and answer the questions from `go run ./labs question` in %[1]s/%[3]s.",
		ZH: "還有兩項也計分。一是在%[1]s/%[2]s中自己寫測試；二是回答`go run ./labs question`提出的問題，把答案寫在%[1]s/%[3]s中。",
	}
	OwnTestDone = lang.Text{
		EN: "Your own test catches every mutant. Once you have answered the questions from `go run ./labs question` in %s/%s, hand in the file that `go run ./labs pack` creates.",
		ZH: "你寫的測試已經能發現全部缺陷。回答完`go run ./labs question`提出的問題（答案寫在%s/%s中），就可以用`go run ./labs pack`打包繳交了。",
	}
	Hint   = lang.Text{EN: "%s, hint %d of %d", ZH: "%s，提示%d（共%d個）"}
	NoTask = lang.Text{
		EN: "This lab has no task %q. Run `go run ./labs list` to see its tasks.",
		ZH: "本實驗沒有任務%q。用`go run ./labs list`可以查看所有任務。",
	}
)

// These texts are used by the check and trace commands.
var (
	Waiting    = lang.Text{EN: "Waiting for you to save a file. Press Ctrl-C to stop.", ZH: "你每次存檔，都會自動重新檢查。按Ctrl-C退出。"}
	NotBuilt   = lang.Text{EN: "Your code does not compile:", ZH: "你的程式碼無法編譯："}
	CheckedAll = lang.Text{
		EN: "All tests pass, including the checkpoint. Use `go run ./labs run` to see your code in action, `go run ./labs next` to find out how to earn the remaining points, and `go run ./labs reveal` to compare your code with the reference solution.",
		ZH: "所有測試都通過了，包括綜合測試。接下來可以用`go run ./labs run`看看你的程式碼跑起來的效果，用`go run ./labs next`查看還有哪些得分項，用`go run ./labs reveal`對比參考實作。",
	}
	OnlyThese = lang.Text{
		EN: "\nOnly these files from your workspace are used, so put any helper functions in them:\n  %s",
		ZH: "\n測試只會用到工作區中的下列檔案，所以輔助函式也要寫在這些檔案裡：\n  %s",
	}
	Printed = lang.Text{
		EN: "\nYour code printed this in %s (last %d of %d lines):",
		ZH: "\n你的程式碼在%s中的輸出（最後%d行，共%d行）：",
	}
	NoSimulation = lang.Text{
		EN: "Only the labs of chapters 2 and 3 have a replay in the browser. `go run ./labs trace` prints the steps of the failed test.",
		ZH: "只有第2、3章的實驗能在瀏覽器中回放。用`go run ./labs trace`可以查看失敗測試的每一步。",
	}
	NoReplay = lang.Text{
		EN: "There is nothing to replay, because the checkpoint found no simulated cluster that breaks one of Raft's guarantees. " +
			"`go run ./labs trace` prints the steps of any failed test.",
		ZH: "綜合測試沒有發現違反Raft保證的模擬叢集，所以沒有可以回放的內容。用`go run ./labs trace`可以查看失敗測試的每一步。",
	}
	NoReplayYet = lang.Text{
		EN: "There is nothing to replay, because the checkpoint needs a task that is not written yet. " +
			"`go run ./labs trace` prints the steps of any failed test.",
		ZH: "綜合測試要用到的任務還沒寫完，所以沒有可以回放的內容。用`go run ./labs trace`可以查看失敗測試的每一步。",
	}
	NothingFailed = lang.Text{
		EN: "No test failed at the last check. Run `go run ./labs check` again.",
		ZH: "上次檢查時沒有測試失敗。可以再執行一次`go run ./labs check`。",
	}

	Statuses = map[string]lang.Text{
		"passed":   {EN: "passed", ZH: "通過"},
		"failed":   {EN: "failed", ZH: "未通過"},
		"todo":     {EN: "todo", ZH: "待完成"},
		"timeout":  {EN: "timeout", ZH: "逾時"},
		"output":   {EN: "output", ZH: "輸出過多"},
		"memory":   {EN: "memory", ZH: "記憶體不足"},
		"vanished": {EN: "vanished", ZH: "中途退出"},
		"unsafe":   {EN: "unsafe", ZH: "違反安全性"},
		"refused":  {EN: "refused", ZH: "拒絕執行"},
		"skipped":  {EN: "skipped", ZH: "未執行"},
		"survived": {EN: "survived", ZH: "未發現"},
	}
	TaskIs   = lang.Text{EN: "task", ZH: "任務"}
	Given    = lang.Text{EN: "given", ZH: "情況"}
	Expected = lang.Text{EN: "expected", ZH: "預期"}
	Got      = lang.Text{EN: "got", ZH: "實際"}
	Rule     = lang.Text{EN: "rule", ZH: "規則"}
	Watch    = lang.Text{EN: "watch", ZH: "看回放"}
	Where    = lang.Text{EN: "where", ZH: "位置"}
	Replay   = lang.Text{EN: "replay", ZH: "重新執行"}
	Steps    = lang.Text{EN: "steps", ZH: "執行軌跡"}
	Help     = lang.Text{EN: "help", ZH: "提示"}

	StillTodo    = lang.Text{EN: "task %s has not been written yet", ZH: "任務%s還沒有完成"}
	StillRunning = lang.Text{
		EN: "it was still running after %s: look for an endless loop, or a wait for something that never happens",
		ZH: "過了%s還沒有結束：檢查是否有無窮迴圈，或者在等一件永遠不會發生的事",
	}
	TooMuchOutput = lang.Text{
		EN: "it printed more output than a test is allowed to: remove your debugging output",
		ZH: "輸出量超過了測試的上限：刪掉除錯用的輸出再試",
	}
	NotPassed = lang.Text{EN: "the process exited before the test had passed", ZH: "測試還沒有通過，行程就退出了"}
)

// These texts are used by the "without" command, which shows how a program behaves if a rule is removed.
var (
	WithoutWhich = lang.Text{
		EN: "Pick one of these rules to remove: go run ./labs without NAME",
		ZH: "從下面選一條規則，看看拿掉它會怎樣：go run ./labs without 名稱",
	}
	NotShown = lang.Text{
		EN: "There is no rule %q, or no program that shows its effect. Run `go run ./labs without` to see the rules that you can remove.",
		ZH: "沒有%q這條規則，或者它沒有配套的示範。用`go run ./labs without`可以查看哪些規則可以拿掉。",
	}
	NoPicture = lang.Text{
		EN: "No picture shows what goes wrong without this rule, so here is its effect as text.",
		ZH: "沒有配圖能展示拿掉這條規則的後果，下面改用文字說明。",
	}
	SameOutput = lang.Text{EN: "The program's output is the same without this rule.", ZH: "拿掉這條規則後，程式的輸出沒有變化。"}

	Consequences = map[string]lang.Text{
		"timeout": {EN: "Without this rule, the program never finishes.", ZH: "拿掉這條規則後，程式一直無法結束。"},
		"output":  {EN: "Without this rule, the program never stops printing.", ZH: "拿掉這條規則後，程式會不停地輸出。"},
		"memory":  {EN: "Without this rule, the program runs out of memory.", ZH: "拿掉這條規則後，程式會耗盡記憶體。"},
	}
)

// These texts are used by the grade, question and reveal commands.
var (
	Graded     = lang.Text{EN: "Lab %s, %s", ZH: "實驗%s，%s"}
	Points     = lang.Text{EN: "%d of %d points in %s", ZH: "得%d分，滿分%d分，用時%s"}
	Written    = lang.Text{EN: "The report is in %s", ZH: "報告已寫入%s"}
	HiddenSeed = lang.Text{EN: "%s with a hidden seed", ZH: "%s（使用保密的種子）"}
	Mutant     = lang.Text{EN: "kill mutant %s", ZH: "發現缺陷%s"}
	NoHidden   = lang.Text{
		EN: "Another %d points come from hidden seeds, which only your teacher can grade.",
		ZH: "另有%d分要用保密的種子測試，只能由教師評分。",
	}
	Imports = lang.Text{
		EN: "%s imports %q, which is not allowed in grading. This file may import %s.",
		ZH: "%s匯入了%q，評分時不允許使用這個套件。該檔案可以匯入的套件有%s。",
	}
	WouldRefuse = lang.Text{
		EN: "Grading refuses to run this code, so it earns no points, even if the tests pass in your workspace.",
		ZH: "評分時不會執行這樣的程式碼，所以即使在工作區中通過了測試，也不能得分。",
	}
	PassFirst = lang.Text{
		EN: "Your own test must pass on the reference solution first. It is compiled with %s, but without the lab's tests:\n%s",
		ZH: "沒有植入缺陷時，參考實作必須能通過你寫的測試。你的測試只和%s一起編譯，不能引用實驗自帶的測試：\n%s",
	}
	Survived = lang.Text{
		EN: "Your own test still passes with the bug %s planted. See %s.",
		ZH: "植入缺陷%s之後，你寫的測試仍然通過，沒能發現它。這個缺陷的說明見%s。",
	}
	ByAssertion = lang.Text{
		EN: "Your own test must fail on an assertion, not by crashing or hanging:\n%s",
		ZH: "你寫的測試必須靠斷言發現缺陷，崩潰或卡死都不算：\n%s",
	}

	Answer    = lang.Text{EN: "Write your answers between the quotes in %s/%s.", ZH: "把答案填在%s/%s中的引號裡。"}
	NoAnswers = lang.Text{
		EN: `%s cannot be read, so the answers earn no points. It should look like {"answers": ["1", "2"]}, with no full-width punctuation: %s`,
		ZH: `無法讀取%s，所以問答題不能得分。它的格式應該是{"answers": ["1", "2"]}，引號和逗號都要用英文標點：%s`,
	}
	NoAnswerList   = lang.Text{EN: `"answers" is missing, or is not a list of strings`, ZH: `缺少"answers"，或者它的值不是字串列表`}
	UnknownStudent = lang.Text{
		EN: "No student ID could be read from %s. The questions depend on the ID, so correct answers may have been marked wrong. Hand in the file that `go run ./labs pack` creates.",
		ZH: "沒能從%s中讀到學號。問答題的答案因學號而異，所以答對的題也可能被判錯。需要用`go run ./labs pack`重新打包並繳交。",
	}
	OtherTrace = lang.Text{
		EN: "The answers are about the trace for the ID %s, but were graded against the trace for %s, so correct ones may have been marked wrong. If both IDs are this student's, the teacher can see what the answers earn with `grade -submission FILE -student %[1]s -key KEY`, and enter the corrected total in decisions.csv.",
		ZH: "問答題是按學號%s的執行軌跡作答的，評分用的卻是%s的軌跡，所以答對的題也可能被判錯。如果兩個學號確實是同一位學生的，教師可以用`grade -submission 檔案 -student %[1]s -key 金鑰`查看問答題應得的分數，再把更正後的總分寫進decisions.csv。",
	}
	WrongForm = lang.Text{
		EN: "Answer %d in %s is %.60q, which earns no points because it is not in the form that the question asks for. Write only the value, without brackets or a unit, and any number in digits.",
		ZH: "第%d題在%s中的答案是%.60q，不符合題目要求的格式，所以不能得分。只寫答案本身，不要帶括號或單位；數值要用0到9書寫。",
	}
	WrongAnswer = lang.Text{
		EN: "%.60q is not the right answer. Run `go run ./labs question` to see the trace again.",
		ZH: "%.60q不是正確答案。用`go run ./labs question`可以再看一遍執行軌跡。",
	}
	NotYet = lang.Text{EN: "%s: not shown until it passes `check`", ZH: "%s：通過`check`之後才能查看"}
	Same   = lang.Text{EN: "Your finished tasks are identical to the reference solution.", ZH: "在已完成的任務中，你的程式碼與參考實作完全相同。"}
)

// These texts are used by the verify and bugs commands.
var (
	Proofs = []lang.Text{
		{EN: "the reference solution earns all points", ZH: "參考實作得到滿分"},
		{EN: "the starter code compiles, passes go vet, and earns no points", ZH: "起始程式碼能通過編譯和go vet，並且得0分"},
		{EN: "emptying one task makes its own tests fail, and no others", ZH: "清空某個任務的程式碼後，只有該任務的測試失敗"},
		{
			EN: "each planted bug is caught, the first failure names its rule, and central bugs fail the checkpoint",
			ZH: "植入的每個缺陷都能被發現，第一條失敗資訊就指出了它違反的規則，而且有核心缺陷就通不過綜合測試",
		},
		{EN: "a different correct solution also passes", ZH: "換一種正確的寫法也能通過"},
		{EN: "no test is flaky when repeated in random order, on 1 and 8 threads", ZH: "分別用1個和8個執行緒、按隨機順序反覆測試，結果都穩定"},
		{EN: "both languages agree, and everything that the texts mention exists", ZH: "中英文內容一致，提到的命令、檔案和名稱都存在"},
		{EN: "each task's own tests check everything that later steps rely on", ZH: "每個任務的測試都覆蓋了後續步驟所依賴的行為"},
	}
	Story         = lang.Text{EN: "story", ZH: "說明"}
	Items         = lang.Text{EN: "%d of %d points, %d items", ZH: "得%d分，滿分%d分，共%d項"}
	AllTodo       = lang.Text{EN: "%d items are todo", ZH: "%d項待完成"}
	Cut           = lang.Text{EN: "tried %d of %d tasks", ZH: "試了%d個任務（共%d個）"}
	Others        = lang.Text{EN: "solutions tried: %d, points for each: %d", ZH: "試了%d種寫法，每種都得%d分"}
	Runs          = lang.Text{EN: "ran all tests %d times; race detector used: %t", ZH: "全部測試跑了%d遍；是否啟用資料競爭檢測：%t"}
	Names         = lang.Text{EN: "checked %d texts", ZH: "檢查了%d段文字"}
	ChapterPasses = lang.Text{EN: "they also pass the chapter's own tests", ZH: "也通過了該章原有的測試"}
	Omissions     = lang.Text{
		EN: "left out %d statements and conditions in turn; %d of them are not needed by any test",
		ZH: "逐一刪去了%d處語句或條件，其中%d處刪去後不影響任何測試",
	}
	Resumed  = lang.Text{EN: "from an earlier run", ZH: "沿用先前的結果"}
	CaughtBy = lang.Text{EN: "caught by %s (seeds: %d, time: %s)", ZH: "被%s發現（種子數：%d，用時：%s）"}
	Verdicts = map[string]lang.Text{
		"survived": {EN: "NOT CAUGHT: the test still passes with the bug", ZH: "未發現：植入缺陷後，測試仍然通過"},
		"stale": {
			EN: "STALE: the code has changed, so the bug cannot be planted",
			ZH: "已失效：程式碼改動過，無法再植入這個缺陷",
		},
		"does not build": {EN: "DOES NOT BUILD: the code does not compile with the bug", ZH: "無法編譯：植入缺陷後，程式碼編譯不通過"},
		"timeout": {
			EN: "TIMEOUT: the test does not finish, which does not count as catching the bug",
			ZH: "逾時：測試一直沒有結束，這不算發現了缺陷",
		},
		"rule not named": {
			EN: "RULE NOT NAMED: the test fails, but no assertion names the rule",
			ZH: "未指出規則：測試失敗了，但失敗資訊中沒有提到這條規則",
		},
		"flaky":        {EN: "FLAKY: the second run failed differently from the first", ZH: "結果不穩定：兩次測試失敗的情況不一樣"},
		"fails anyway": {EN: "FAILS ANYWAY: the test fails even without the bug", ZH: "本來就失敗：不植入缺陷，測試也無法通過"},
	}
	KillRate = lang.Text{EN: "kill rate: %d of %d planted bugs caught, %.0f %%", ZH: "發現了%d個缺陷，共植入%d個，發現率%.0f%%"}
)
