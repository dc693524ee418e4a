package texts

import "insideetcd/ch01-intro/support/lang"

// These texts describe the two steps that follow the tasks of every lab: the checkpoint, which is a
// randomized test of all the student's functions, and the test that the student writes.
var (
	Checkpoint     = lang.Text{EN: "Checkpoint", ZH: "綜合測試"}
	CheckpointText = lang.Text{
		EN: "There is nothing new to write in this step. It tests your functions together, in many randomly generated situations.",
		ZH: "這一步不必寫新的函式。測試用種子產生許多情況，讓你寫的函式一起運作。",
	}
	CheckpointHints = []lang.Text{
		{
			EN: "`go run ./labs trace` shows the events that led up to the failure. What is the first event that you did not expect, and which part of your code was running at that point?",
			ZH: "`go run ./labs trace`會顯示失敗之前的事件。第一個出乎你意料的事件是哪一個？當時執行的是你寫的哪個部分？",
		},
		{
			EN: "The checkpoint calls your functions many times on the same state. Reread the tasks in the README. Is there a requirement that your code meets only on the first call, or only for small numbers?",
			ZH: "綜合測試會對同一份狀態反覆呼叫你的函式。請重讀README裡的任務：有沒有哪一句，你的程式只在第一次呼叫或數字很小時才符合？",
		},
		{
			EN: "Print the arguments and results of the function that you suspect, and `go run ./labs check` will show the last lines of that output. If that does not help, `go run ./labs reveal` compares your code with the reference solution.",
			ZH: "把那個函式的參數和結果印出來，`go run ./labs check`會顯示最後幾行。如果還是找不到，`go run ./labs reveal`可以比較你的程式碼和參考實作。",
		},
	}

	OwnTest      = lang.Text{EN: "Your own test", ZH: "自己寫測試"}
	OwnTestHints = []lang.Text{
		{
			EN: "The lab's README lists the mutants, which are the bugs that your test has to find. For each one, what is the simplest situation in which it behaves differently from the reference solution?",
			ZH: "實驗的README列出了會植入的錯誤。對每個錯誤想一想：要讓它和參考實作表現不同，最簡單的情況是什麼？",
		},
		{
			EN: "Your test runs on the reference solution, not on your own code. It can use the helpers listed in the README, but it cannot call the lab's tests. A panic does not count as finding a mutant.",
			ZH: "你的測試執行的是參考實作，不是你寫的程式碼。它可以使用README列出的輔助函式，但不能呼叫實驗本身的測試。panic不算找到錯誤。",
		},
		{
			EN: "Write a few lines for each mutant: set up the situation, take one step, and call `expect`. `go run ./labs check -run TestMutant` runs your test on the reference solution, and `go run ./labs grade` runs it on each mutant.",
			ZH: "每個缺陷寫幾行：構造場景、執行一步、呼叫`expect`。`go run ./labs check -run TestMutant`用參考實作執行你的測試，`go run ./labs grade`則逐一植入錯誤再執行。",
		},
	}
)
