// Package texts holds the messages of the labs command in English and Chinese. Most are format strings,
// and both versions take the same arguments.
//
// The names of tests, files and commands are not translated, and neither is the output of the Go tools.
// The tasks, hints and rules of a lab are kept in that lab's directory.
package texts

import (
	"errors"
	"fmt"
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

// In returns the error's message in the given language.
func (e *Error) In(l lang.Language) string { return fmt.Sprintf(e.text.In(l), e.args...) }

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

// These texts describe the commands and their flags.
var (
	Usage   = lang.Text{EN: "usage: go run ./labs COMMAND", ZH: "用法：go run ./labs 命令"}
	UsageOf = lang.Text{EN: "usage: go run ./labs %s\n%s", ZH: "用法：go run ./labs %s\n%s"}
	Flags   = lang.Text{
		EN: "Flags of a command: go run ./labs COMMAND -h\nChinese:            go run ./labs COMMAND -lang zh",
		ZH: "命令的旗標：go run ./labs 命令 -h\n英文：      go run ./labs 命令 -lang en",
	}

	Commands = map[string]lang.Text{
		"list":   {EN: "list the labs and your progress", ZH: "所有實驗，以及你的進度"},
		"doctor": {EN: "check this machine and the reference code", ZH: "檢查這台電腦和參考程式碼"},
		"start":  {EN: "create a workspace for a lab, or for the track (own)", ZH: "為一個實驗或own創建工作區"},
		"next":   {EN: "show the next task and what to read for it", ZH: "下一個任務，以及該先讀什麼"},
		"check":  {EN: "run the tests and explain the first failure", ZH: "執行測試，說明第一個沒有通過的測試"},
		"hint":   {EN: "get a hint for the task; repeat for more", ZH: "這個任務的提示；每次多說一點"},
		"trace":  {EN: "show the failed test step by step", ZH: "逐步顯示沒有通過的測試"},
		"run":    {EN: "run one of the demo programs on your code", ZH: "在書中的程式裡看你的程式碼運作"},
		"cluster": {
			EN: "run your node as three real processes, or test them in a storm",
			ZH: "用你的節點啟動三個真正的行程；或是對它們發動風暴",
		},
		"question":  {EN: "show your personal trace and the questions about it", ZH: "你專屬的執行記錄，以及相關的問題"},
		"grade":     {EN: "show your points, or export them for a teaching platform", ZH: "你的分數；也能產生教學平台使用的檔案"},
		"reveal":    {EN: "compare your passing code with the reference solution", ZH: "通過測試之後，比較你的程式碼和參考實作"},
		"without":   {EN: "remove a rule to see what it is for", ZH: "拿掉一條規則，看看它有什麼用"},
		"pack":      {EN: "create the zip file that you hand in", ZH: "產生要繳交的zip檔"},
		"key":       {EN: "for teachers: create the secret key for a course", ZH: "給教師：創建課程的金鑰"},
		"gradebook": {EN: "for teachers: combine all points and grades in one table", ZH: "給教師：把所有分數和總成績彙整成一張表"},
		"export":    {EN: "for teachers: create the autograder zip for Gradescope", ZH: "給教師：產生gradescope的自動評分zip檔"},
		"verify":    {EN: "for authors: prove that the labs are sound", ZH: "給作者：證明實驗本身沒有問題"},
		"bugs":      {EN: "for authors: plant bugs and check that the tests catch them", ZH: "給作者：植入錯誤，確認測試會發現"},
	}

	FlagWatch      = lang.Text{EN: "check again whenever a file is saved", ZH: "每次存檔後重新檢查"}
	FlagRun        = lang.Text{EN: "run only this `test`", ZH: "只執行這個`測試`"}
	FlagSubmission = lang.Text{EN: "directory or zip `file` that contains the student's work", ZH: "學生繳交的目錄或zip`檔案`"}
	FlagLab        = lang.Text{
		EN: "`name` of the stage, such as own.3, or of the lab if the submission has no .lab.json",
		ZH: "階段的`名稱`，例如own.3；作業沒有.lab.json時，也用它指定實驗",
	}
	FlagStudent = lang.Text{EN: "`ID` of the student", ZH: "學生的`學號`"}
	FlagKey     = lang.Text{EN: "`file` that contains the teacher's secret key", ZH: "存放教師金鑰的`檔案`"}
	FlagFormat  = lang.Text{EN: "`format` of the report: %s", ZH: "報告的`格式`：%s"}
	FlagOutput  = lang.Text{EN: "write the report to this `file`", ZH: "把報告寫入這個`檔案`"}
	FlagAll     = lang.Text{EN: "verify every lab, resuming an interrupted run", ZH: "證明所有實驗；中斷後可以接續"}
	FlagLabBy   = lang.Text{
		EN: "verify one lab, chosen by hashing this `text` (such as a commit hash)",
		ZH: "決定選出哪個實驗的`文字`，例如commit的雜湊值",
	}
	FlagEffort = lang.Text{
		EN: "`level` of effort: slice, usual, or everything (adds 200 repetitions, -race and the chapter's tests)",
		ZH: "`程度`：slice、usual或everything（重複200次，使用-race，並執行該章的測試）",
	}
	FlagProof  = lang.Text{EN: "run only the proof with this `number`", ZH: "只做這個`編號`的證明"}
	FlagList   = lang.Text{EN: "list the bugs without planting them", ZH: "只列出錯誤，不植入"}
	FlagSample = lang.Text{EN: "plant only this `number` of bugs (see -by)", ZH: "只植入這個`數量`的錯誤，見-by"}
	FlagBy     = lang.Text{
		EN: "choose the sample by hashing this `text` (such as a commit hash)",
		ZH: "決定選出哪些錯誤的`文字`，例如commit的雜湊值",
	}
	FlagWorkers = lang.Text{EN: "`number` of bugs to test in parallel", ZH: "同時測試的錯誤`數量`"}
)

// These texts are error messages.
var (
	NoCommand   = lang.Text{EN: "There is no command %q.", ZH: "沒有%q這個命令。"}
	NearCommand = lang.Text{EN: "There is no command %q. Did you mean %s?", ZH: "沒有%q這個命令。你要找的是%s嗎？"}
	NoModule    = lang.Text{
		EN: "%s is not inside the insideetcd module. Change to your clone of it, or to a workspace.",
		ZH: "%s不在insideetcd模組裡。請切換到你的clone，或是工作區。",
	}
	NoWorkspace = lang.Text{
		EN: "This is not a workspace. Create one with `go run ./labs start LAB DIR`, and change to that directory.",
		ZH: "這裡不是工作區。請用`go run ./labs start 實驗 目錄`創建一個，再切換過去。",
	}
	CloneMoved = lang.Text{
		EN: "This workspace was created from a clone at %s, which is no longer there. Move it back, or put its new path in %s.",
		ZH: "這個工作區來自%s的clone，但是clone已經不在那裡。請把它移回去，或是把新的路徑寫入%s。",
	}
	Renamed = lang.Text{
		EN: "Files or functions may have been renamed since commit %.7s, when this workspace was created. Either start a new workspace and copy your functions into it, or switch the clone to that commit before you check or grade:\n  git switch --detach %[1]s",
		ZH: "工作區創建於commit %.7s，之後檔案或函式可能已經改名。請創建新的工作區，把你的函式複製過去；或是把clone切換到那個commit，再檢查和評分：\n  git switch --detach %[1]s",
	}
	NoLab = lang.Text{
		EN: "There is no lab %q. Run `go run ./labs list` to see all labs.",
		ZH: "沒有%q這個實驗；`go run ./labs list`會列出所有實驗。",
	}
	StartUsage = lang.Text{
		EN: "usage: go run ./labs start LAB DIR, for example: start 2A ../raft-lab",
		ZH: "用法：go run ./labs start 實驗 目錄，例如：start 2A ../raft-lab",
	}
	DirNotEmpty = lang.Text{EN: "%s is not empty. Choose a new or empty directory.", ZH: "%s不是空的。請指定空的目錄，或是新的目錄。"}
	DirInClone  = lang.Text{
		EN: "%s is inside %s, so the workspace would contain itself. Choose a directory outside the clone.",
		ZH: "%s在%s裡面，工作區會包含自己。請指定外面的目錄。",
	}
	FileMissing = lang.Text{EN: "A file that this lab needs is missing: %v", ZH: "缺少這個實驗的檔案：%v"}
	WhichLab    = lang.Text{
		EN: "%s has no .lab.json, so you need to specify the lab with -lab.",
		ZH: "%s沒有.lab.json，請用-lab指定實驗。",
	}
	NoTest      = lang.Text{EN: "This lab has no test %q.", ZH: "這個實驗沒有%q這個測試。"}
	VerifyUsage = lang.Text{
		EN: "Specify a lab, or use -all or -by. For details, run `go run ./labs verify -h`.",
		ZH: "請指定實驗，或使用-all、-by；請見`go run ./labs verify -h`。",
	}
	NoFormat = lang.Text{EN: "There is no format %q. The formats are %s.", ZH: "沒有%q這個格式；可以使用%s。"}
	NoBug    = lang.Text{
		EN: "There is no planted bug %q. Run `go run ./labs bugs -list` to see them all.",
		ZH: "沒有%q這個植入的錯誤；`go run ./labs bugs -list`會列出所有錯誤。",
	}
)

// These texts are used by the list, doctor, start, next and hint commands.
var (
	Lab       = lang.Text{EN: "%s  %s (book §%s, about %d hours)", ZH: "%s  %s（書中§%s，約%d小時）"}
	Comma     = lang.Text{EN: ", ", ZH: "、"}
	Hours     = lang.Text{EN: "about %d hours", ZH: "約%d小時"}
	BeginWith = lang.Text{
		EN: "To get started, run: go run ./labs start %s DIR",
		ZH: "開始第一個實驗：go run ./labs start %s 目錄",
	}

	GoCommand    = lang.Text{EN: "go command: %s, %d cores", ZH: "go命令：%s，%d個核心"}
	Temporary    = lang.Text{EN: "temporary files: %s", ZH: "暫存檔目錄：%s"}
	Clone        = lang.Text{EN: "clone: %s", ZH: "clone：%s"}
	ReferenceRun = lang.Text{EN: "lab %s: the reference passes its tests", ZH: "實驗%s：參考實作通過測試"}

	Started = lang.Text{
		EN: "The workspace for lab %s, %s, is ready. Next:\n\n  cd %s\n  go run ./labs check\n\nRead %s first. These are the files that you will edit:",
		ZH: "實驗%s「%s」的工作區已經創建。接下來：\n\n  cd %s\n  go run ./labs check\n\n請先閱讀%s。你要寫的檔案：",
	}
	Read     = lang.Text{EN: "read", ZH: "閱讀"}
	Write    = lang.Text{EN: "write", ZH: "撰寫"}
	Then     = lang.Text{EN: "then", ZH: "然後"}
	FuncIn   = lang.Text{EN: "%s in %s", ZH: "%s，位於%s"}
	AllGreen = lang.Text{EN: "All tasks pass their tests.", ZH: "所有任務的測試都通過了。"}
	MoreWork = lang.Text{
		EN: "There are two more ways to earn points. Write your own test in %[1]s/%[2]s, and answer the questions from `go run ./labs question` in %[1]s/%[3]s.",
		ZH: "另外兩個計分項目：在%[1]s/%[2]s寫自己的測試，並回答`go run ./labs question`的問題，答案寫在%[1]s/%[3]s。",
	}
	Hint   = lang.Text{EN: "%s, hint %d of %d", ZH: "%s，提示%d（共%d個）"}
	NoTask = lang.Text{
		EN: "This lab has no task %q. Run `go run ./labs list` to see its tasks.",
		ZH: "這個實驗沒有任務%q；`go run ./labs list`會列出所有任務。",
	}
)

// These texts are used by the check and trace commands.
var (
	Waiting    = lang.Text{EN: "Waiting for you to save a file. Press Ctrl-C to stop.", ZH: "等待你存檔。按Ctrl-C結束。"}
	NotBuilt   = lang.Text{EN: "Your code does not compile:", ZH: "你的程式碼無法編譯："}
	CheckedAll = lang.Text{
		EN: "All tests pass, including the checkpoint. Use `go run ./labs run` to see your code in action, `go run ./labs next` to find out how to earn the remaining points, and `go run ./labs reveal` to compare your code with the reference solution.",
		ZH: "所有測試都通過了，包括綜合測試。`go run ./labs run`讓你看到自己的程式碼運作，`go run ./labs next`說明還有哪些分數，`go run ./labs reveal`比較你的程式碼和參考實作。",
	}
	OnlyThese = lang.Text{
		EN: "\nOnly these files from your workspace are used, so put any helper functions in them:\n  %s",
		ZH: "\n工作區裡只有這些檔案會被使用，輔助函式請寫在其中：\n  %s",
	}
	Printed = lang.Text{
		EN: "\nYour code printed this in %s (last %d of %d lines):",
		ZH: "\n你的程式在%s印出（最後%d行，共%d行）：",
	}
	NothingFailed = lang.Text{
		EN: "No test failed at the last check. Run `go run ./labs check` again.",
		ZH: "上次檢查沒有失敗的測試。請重新執行`go run ./labs check`。",
	}

	Statuses = map[string]lang.Text{
		"passed":   {EN: "passed", ZH: "通過"},
		"failed":   {EN: "failed", ZH: "未通過"},
		"todo":     {EN: "todo", ZH: "待完成"},
		"timeout":  {EN: "timeout", ZH: "逾時"},
		"output":   {EN: "output", ZH: "輸出過多"},
		"memory":   {EN: "memory", ZH: "記憶體不足"},
		"vanished": {EN: "vanished", ZH: "中途結束"},
		"unsafe":   {EN: "unsafe", ZH: "違反安全性"},
		"refused":  {EN: "refused", ZH: "拒絕執行"},
		"skipped":  {EN: "skipped", ZH: "未執行"},
		"survived": {EN: "survived", ZH: "沒有發現"},
	}
	TaskIs   = lang.Text{EN: "task", ZH: "任務"}
	Given    = lang.Text{EN: "given", ZH: "情況"}
	Expected = lang.Text{EN: "expected", ZH: "預期"}
	Got      = lang.Text{EN: "got", ZH: "實際"}
	Rule     = lang.Text{EN: "rule", ZH: "規則"}
	Watch    = lang.Text{EN: "watch", ZH: "看圖"}
	Where    = lang.Text{EN: "where", ZH: "位置"}
	Replay   = lang.Text{EN: "replay", ZH: "重新執行"}
	Steps    = lang.Text{EN: "steps", ZH: "逐步顯示"}
	Help     = lang.Text{EN: "help", ZH: "提示"}

	StillTodo    = lang.Text{EN: "task %s has not been written yet", ZH: "任務%s還沒有完成"}
	StillRunning = lang.Text{
		EN: "it was still running after %s: look for an endless loop, or a wait for something that never happens",
		ZH: "經過%s還沒有結束：可能是無窮迴圈，或是在等待永遠不會發生的事",
	}
	TooMuchOutput = lang.Text{
		EN: "it printed more output than a test is allowed to: remove your debugging output",
		ZH: "輸出超過測試的上限：請移除除錯用的輸出",
	}
	NotPassed = lang.Text{EN: "the process exited before the test had passed", ZH: "測試還沒有通過，程式就結束了"}
)

// These texts are used by the "without" command, which shows how a program behaves if a rule is removed.
var (
	WithoutWhich = lang.Text{
		EN: "Pick one of these rules to remove: go run ./labs without NAME",
		ZH: "選一條規則拿掉：go run ./labs without 名稱",
	}
	NotShown = lang.Text{
		EN: "There is no rule %q, or no program that shows its effect. Run `go run ./labs without` to see the rules that you can remove.",
		ZH: "沒有%q這條規則，或是沒有命令能顯示它的作用；`go run ./labs without`會列出可以拿掉的規則。",
	}
	SameOutput = lang.Text{EN: "The program's output is the same without this rule.", ZH: "沒有這條規則，程式的輸出仍然相同。"}

	Consequences = map[string]lang.Text{
		"timeout": {EN: "Without this rule, the program never finishes.", ZH: "沒有這條規則，程式不會結束。"},
		"output":  {EN: "Without this rule, the program never stops printing.", ZH: "沒有這條規則，程式會不停地輸出。"},
		"memory":  {EN: "Without this rule, the program runs out of memory.", ZH: "沒有這條規則，程式會用盡記憶體。"},
	}
)

// These texts are used by the grade, question and reveal commands.
var (
	Graded     = lang.Text{EN: "Lab %s, %s", ZH: "實驗%s，%s"}
	Points     = lang.Text{EN: "%d of %d points in %s", ZH: "%d分，滿分%d分，費時%s"}
	Written    = lang.Text{EN: "The report is in %s", ZH: "報告已寫入%s"}
	HiddenSeed = lang.Text{EN: "%s with a hidden seed", ZH: "%s，使用隱藏的種子"}
	Mutant     = lang.Text{EN: "kill mutant %s", ZH: "找出錯誤%s"}
	NoHidden   = lang.Text{
		EN: "Another %d points come from hidden seeds, which only your teacher can grade.",
		ZH: "另有%d分來自隱藏的種子，由教師用金鑰評分",
	}
	Imports = lang.Text{
		EN: "%s imports %q, which is not allowed in grading. This file may import %s.",
		ZH: "%s匯入了%q，評分時會被拒絕。這個檔案可以匯入%s。",
	}
	PassFirst = lang.Text{
		EN: "Your own test must pass on the reference solution first. It is compiled with %s, but without the lab's tests:\n%s",
		ZH: "你自己的測試必須先在參考實作上通過。它和%s一起編譯，不包含實驗本身的測試：\n%s",
	}
	Survived = lang.Text{
		EN: "Your own test still passes with the bug %s planted. See %s.",
		ZH: "植入%s之後，你自己的測試仍然通過；請見%s。",
	}
	ByAssertion = lang.Text{
		EN: "Your own test must fail on an assertion, not by crashing or hanging:\n%s",
		ZH: "你自己的測試必須因為斷言不成立而失敗：\n%s",
	}

	Answer    = lang.Text{EN: "Write your answers between the quotes in %s/%s.", ZH: "請把答案寫在%s/%s的引號之間。"}
	NoAnswers = lang.Text{
		EN: `%s should look like {"answers": ["1", "2"]}: %v`,
		ZH: `%s的格式應該是{"answers": ["1", "2"]}：%v`,
	}
	WrongAnswer = lang.Text{
		EN: "%.60q is not the right answer. Run `go run ./labs question` to see the trace again.",
		ZH: "答案不是%.60q。請看`go run ./labs question`。",
	}
	NotYet = lang.Text{EN: "%s: not shown until it passes `check`", ZH: "%s：通過check之後才會顯示"}
	Same   = lang.Text{EN: "Your finished tasks are identical to the reference solution.", ZH: "已完成的任務與參考實作相同。"}
)

// These texts are used by the verify and bugs commands.
var (
	Proofs = []lang.Text{
		{EN: "the reference solution earns all points", ZH: "參考實作得到滿分"},
		{EN: "the starter code compiles, passes go vet, and earns no points", ZH: "起始程式碼可以編譯、通過go vet，而且沒有分數：全部待完成"},
		{EN: "emptying one task makes its own tests fail, and no others", ZH: "清空一個任務的程式碼，只有它的測試會失敗"},
		{
			EN: "each planted bug is caught, and the first failure names its rule",
			ZH: "每個植入的錯誤都會被發現，第一個失敗的測試會指出它違反的規則",
		},
		{EN: "a different correct solution also passes", ZH: "另一個正確的解答也能通過"},
		{EN: "no test is flaky when repeated in random order, on 1 and 8 threads", ZH: "測試結果穩定：重複執行、隨機順序、使用1個和8個執行緒"},
		{EN: "both languages agree, and everything that the texts mention exists", ZH: "兩種語言的文字一致，提到的命令、檔案和名稱都存在"},
		{EN: "each task's own tests check everything that later steps rely on", ZH: "後面的步驟對某個任務的要求，都由該任務自己的測試檢查"},
	}
	Story         = lang.Text{EN: "story", ZH: "說明"}
	Items         = lang.Text{EN: "%d of %d points, %d items", ZH: "%d分，滿分%d分，共%d項"}
	AllTodo       = lang.Text{EN: "%d items are todo", ZH: "%d項待完成"}
	Cut           = lang.Text{EN: "tried %d of %d tasks", ZH: "試了%d個任務（共%d個）"}
	Others        = lang.Text{EN: "solutions tried: %d, points for each: %d", ZH: "解答：%d個，每個都得到%d分"}
	Runs          = lang.Text{EN: "ran all tests %d times; race detector used: %t", ZH: "所有測試執行%d次；也使用race detector：%t"}
	Names         = lang.Text{EN: "checked %d texts", ZH: "檢查了%d段文字"}
	ChapterPasses = lang.Text{EN: "they also pass the chapter's own tests", ZH: "也通過該章本身的測試"}
	Omissions     = lang.Text{
		EN: "left out %d statements and conditions in turn; %d of them are not needed by any test",
		ZH: "逐一省略%d個敘述和條件；其中%d個沒有測試需要",
	}
	Resumed  = lang.Text{EN: "from an earlier run", ZH: "沿用先前的結果"}
	CaughtBy = lang.Text{EN: "caught by %s (seeds: %d, time: %s)", ZH: "由%s發現（種子：%d，時間：%s）"}
	Verdicts = map[string]lang.Text{
		"survived": {EN: "NOT CAUGHT: the test still passes with the bug", ZH: "沒有發現：有錯誤時測試仍然通過"},
		"stale": {
			EN: "STALE: the code has changed, so the bug cannot be planted",
			ZH: "已過期：程式碼改變了，無法植入這個錯誤",
		},
		"does not build": {EN: "DOES NOT BUILD: the code does not compile with the bug", ZH: "無法編譯：植入錯誤之後，程式碼無法編譯"},
		"timeout": {
			EN: "TIMEOUT: the test does not finish, which does not count as catching the bug",
			ZH: "逾時：測試沒有結束，不算發現",
		},
		"rule not named": {
			EN: "RULE NOT NAMED: the test fails, but no assertion names the rule",
			ZH: "沒有指出規則：測試失敗了，但是訊息裡沒有規則的名稱",
		},
		"flaky":        {EN: "FLAKY: the second run failed differently from the first", ZH: "結果不穩定：第二次執行與第一次不同"},
		"fails anyway": {EN: "FAILS ANYWAY: the test fails even without the bug", ZH: "本來就失敗：沒有錯誤時測試也不通過"},
	}
	KillRate = lang.Text{EN: "kill rate: %d of %d planted bugs caught, %.0f %%", ZH: "發現率：%d個（共植入%d個錯誤），%.0f %%"}
)
